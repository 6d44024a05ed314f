//! Enumerates the fates of the attempts of each write, and compares each reply with the state:
//!
//! 1. `not_applied` has changed nothing.
//! 2. A success has happened once.
//! 3. An `unknown` that is retried as advised is settled, and has happened once.
//!
//! A sequence is extended only if another attempt follows it. The attempts after its last step run
//! out of time, so that facade and client must answer with what they know then.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
    time::Duration,
};

use axum::{
    Router,
    body::{Body, to_bytes},
    extract::Request,
};
use futures_util::stream;
use http::{HeaderMap, header::RETRY_AFTER};
use pygmy_client::{
    Client, ClientError, ImportFile, Timeouts,
    api::{WriteOutcome, header},
    attempts::Stated,
};
use pygmy_harness::sweep;
use pygmy_http::endpoints::operations;
use pygmy_rest::fixtures::refusing::RefusingNode;
use serde_json::json;
use tokio::{
    net::TcpListener,
    runtime::{Builder, Runtime},
    time::{self, Instant},
};

use super::{
    network::{Bug, Case, Network, Step},
    writes::{self, Write},
};
use crate::{Facade, Settings, route::Route, upstream::UpstreamRequest, view::ClusterView};

const ATTEMPTS_MAX: usize = 3;
/// The time of a call of the client. It suffices for all steps.
const CALL: Duration = Duration::from_secs(50);
/// The paused clock also advances while bytes are in a socket, but only by this much at a time.
const TICK: Duration = Duration::from_millis(50);

/// The sender of the write.
#[derive(Debug, Clone, Copy)]
enum Sender {
    /// The Rust client, with a key that it has generated.
    Client,
    /// A program that sends no key, and retries with nothing but that of the reply.
    Keyless,
}

/// The parts of the state that writes change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Observed {
    changes: u64,
    has_token: bool,
    maintenance: bool,
}

struct Fixture {
    network: Arc<Network>,
    facade: Arc<Facade>,
    client: Client,
    call_began: Arc<Mutex<Instant>>,
    cases: u64,
}

impl Fixture {
    async fn start(network: Network) -> Self {
        let network = Arc::new(network);
        let stock = json!({ "set": 1_000_000, "reason": "count" });
        writes::send(&network, "POST", "/v1/items/1/stock", &stock);
        let facade = Facade::start(Settings { cache_entries: 0, ..Settings::default() }, None);
        facade.tasks.lock().drain(..).for_each(|task| task.abort());
        assert!(facade.core.network.set(Arc::clone(&network)).is_ok());
        facade.core.members.publish(ClusterView {
            cluster_id: network.node.node().cluster().map(|id| id.to_string()),
            cluster_header: network.node.node().cluster().map(|id| id.to_string().parse().unwrap()),
            leader: Some("a".to_owned()),
            ..ClusterView::of_seeds(&["a".to_owned(), "b".to_owned()])
        });
        let call_began = Arc::new(Mutex::new(Instant::now()));
        let shared = (Arc::clone(&facade), Arc::clone(&network), Arc::clone(&call_began));
        let answer = async move |request: Request| {
            let (facade, network, call_began) = &shared;
            let mut response = healthy(facade).app().answer(request).await;
            let is_over = {
                let case = network.case();
                case.is_exceeded && !case.is_healed
            };
            if is_over {
                // Too little time is left for the pause before a retry.
                let end = *call_began.lock().unwrap() + CALL - Duration::from_secs(1);
                time::advance(end.saturating_duration_since(Instant::now())).await;
                response.headers_mut().insert(RETRY_AFTER, 1.into());
            }
            response
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let timeouts = Timeouts { connect: CALL, attempt: CALL, total: CALL, nobody_there: CALL };
        let client = Client::with_timeouts(&listener.local_addr().unwrap().to_string(), timeouts);
        let router = Router::new().fallback(answer);
        tokio::spawn(axum::serve(listener, router).into_future());
        tokio::spawn(async {
            loop {
                time::sleep(TICK).await;
            }
        });
        Self { network, facade, client: client.unwrap(), call_began, cases: 0 }
    }

    fn observe(&self) -> Observed {
        let state = &self.network.node.node().view().state;
        let has_token = !state.tokens().list().is_empty();
        Observed { changes: state.change_count(), has_token, maintenance: state.maintenance() }
    }

    /// The outcome that the client returns.
    async fn call_client(&self, request: &UpstreamRequest, key: &str) -> WriteOutcome {
        *self.call_began.lock().unwrap() = Instant::now();
        let UpstreamRequest { method, target, body, .. } = request.clone();
        let result = match target.as_str() {
            "/v1/import" => {
                let file = stream::iter([Ok(body)]);
                self.client.import_file(file, &ImportFile::default(), key).await.map(drop)
            }
            _ => self.client.write_any(method, &target, &body, key).await,
        };
        match result {
            Ok(()) => WriteOutcome::Applied,
            Err(ClientError::OutcomeUnknown { .. }) => WriteOutcome::Unknown,
            Err(ClientError::Refused(problem)) => problem.outcome.unwrap(),
            Err(_) => WriteOutcome::NotApplied,
        }
    }

    /// The outcome in the reply of the facade. Adds the key of an `unknown` to the request.
    async fn call_keyless(&self, request: &mut UpstreamRequest) -> Result<WriteOutcome, String> {
        let builder = Request::builder().method(&request.method).uri(&request.target);
        let mut http = builder.body(Body::from(request.body.clone())).unwrap();
        *http.headers_mut() = request.headers.clone();
        let (head, body) = healthy(&self.facade).app().answer(http).await.into_parts();
        let body = to_bytes(body, usize::MAX).await.unwrap();
        if head.status.is_success() {
            return Ok(WriteOutcome::Applied);
        }
        let text = String::from_utf8_lossy(&body);
        let outcome =
            Stated::of(&head.headers, &body).outcome.ok_or(format!("no outcome: {text}"))?;
        if outcome == WriteOutcome::Unknown {
            if text.contains("Nothing was") {
                return Err(format!("it contradicts itself: {text}"));
            }
            let advised = advised_header(&request.target, &head.headers);
            request.headers.extend(advised.ok_or(format!("no key: {text}"))?);
        }
        Ok(outcome)
    }

    /// Runs one case until its outcome is settled. Returns that, and the state before and after.
    async fn run(
        &mut self,
        (write, sender): (Write, Sender),
        steps: &[Step],
    ) -> Result<(WriteOutcome, Observed, Observed), String> {
        self.cases += 1;
        let mut request = write(&self.network, self.cases);
        *self.network.case() = Case::default();
        self.network.case().steps.extend(steps);
        let (before, key) = (self.observe(), self.client.unused_key());
        for _ in 0..ATTEMPTS_MAX + 2 {
            let outcome = match sender {
                Sender::Client => self.call_client(&request, &key).await,
                Sender::Keyless => self.call_keyless(&mut request).await?,
            };
            self.network.deliver_late();
            let mut case = self.network.case();
            case.is_healed = case.is_exceeded;
            if outcome == WriteOutcome::Unknown {
                continue;
            }
            let is_right = match outcome {
                WriteOutcome::NotApplied => case.executions == 0,
                _ => case.executions == 1 || writes::is_repeatable(&request),
            };
            return match is_right {
                true => Ok((outcome, before, self.observe())),
                false => Err(format!("{outcome:?} after {} executions", case.executions)),
            };
        }
        Err("the outcome stays unknown".to_owned())
    }

    /// Runs all sequences of up to `length` steps. Returns the first violation.
    async fn enumerate(
        &mut self,
        write: Write,
        sender: Sender,
        length: usize,
    ) -> Result<(), String> {
        let UpstreamRequest { method, target, .. } = write(&self.network, 0);
        let named =
            |steps: &[Step], what| format!("{sender:?} {method} {target} {steps:?}: {what}");
        let effect = |before: Observed, after: Observed| Observed {
            changes: after.changes - before.changes,
            ..after
        };
        let (_, before, after) = self.run((write, sender), &[Step::Answered]).await?;
        let once = effect(before, after);
        let mut sequences: Vec<Vec<Step>> = Step::all().map(|step| vec![step]).collect();
        while let Some(steps) = sequences.pop() {
            let run = self.run((write, sender), &steps).await;
            let (outcome, before, after) = run.map_err(|what| named(&steps, what))?;
            let is_right = match outcome {
                WriteOutcome::NotApplied => after == before,
                _ => effect(before, after) == once,
            };
            if !is_right {
                return Err(named(&steps, format!("{outcome:?}, from {before:?} to {after:?}")));
            }
            if steps.len() < length && self.network.case().is_exceeded {
                sequences.extend(Step::all().map(|step| [&steps[..], &[step]].concat()));
            }
        }
        Ok(())
    }
}

/// The facade, after its health checks have found all members ready.
fn healthy(facade: &Arc<Facade>) -> &Arc<Facade> {
    facade.core.members.view().members.iter().for_each(|member| member.replica.check_succeeded());
    facade
}

/// The header that an `unknown` must give for its retry. Changes of machines have no key.
fn advised_header(target: &str, reply: &HeaderMap) -> Option<HeaderMap> {
    let keyless = ["/v1/cluster/members", "/v1/cluster/join-tokens", "/v1/cluster/secret"];
    let advised = match keyless.iter().any(|start| target.starts_with(start)) {
        true => (header::RETRY_SINCE, 0.into()),
        false => (header::IDEMPOTENCY_KEY, reply.get(header::IDEMPOTENCY_KEY)?.clone()),
    };
    Some(HeaderMap::from_iter([advised]))
}

/// Runs a test with a new node, on a paused clock.
fn with_fixture<T>(bug: Option<Bug>, test: impl AsyncFnOnce(Fixture) -> T) -> T {
    let real: Runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let network = Network::new(real.block_on(RefusingNode::start()), real.handle().clone(), bug);
    let paused = Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    paused.block_on(async { test(Fixture::start(network).await).await })
}

/// Each write has a node of its own, so two threads share them.
fn enumerate(writes: &[Write], sender: Sender, length: usize) {
    let next = AtomicUsize::new(0);
    let work = || {
        while let Some(write) = writes.get(next.fetch_add(1, Ordering::Relaxed)) {
            with_fixture(None, async |mut fixture| {
                fixture.enumerate(*write, sender, length).await.unwrap();
                println!("{} sequences", fixture.cases);
            });
        }
    };
    thread::scope(|scope| {
        scope.spawn(work);
        work();
    });
}

#[test]
fn client_tells_truth() {
    enumerate(&writes::ALL[..1], Sender::Client, ATTEMPTS_MAX);
    enumerate(&writes::ALL[1..], Sender::Client, sweep(1, ATTEMPTS_MAX));
}

/// Generated keys do not depend on the route, so only orders get the longest sequences.
#[test]
fn facade_tells_truth_without_key() {
    enumerate(&writes::ALL[..1], Sender::Keyless, ATTEMPTS_MAX);
    enumerate(&writes::ALL[1..], Sender::Keyless, sweep(1, 2));
}

/// The operations come from the endpoint table, so that a new route cannot be left out.
#[test]
fn every_write_route_is_enumerated() {
    let enumerated: BTreeSet<String> = with_fixture(None, async |fixture| {
        let operations = writes::ALL.map(|write| {
            let UpstreamRequest { method, target, .. } = write(&fixture.network, 1);
            let is_parameter = |part: &str| part == "shop" || part.parse::<u64>().is_ok();
            let path = target.split('?').next().unwrap();
            let parts = path.split('/').map(|part| if is_parameter(part) { "1" } else { part });
            format!("{method} {}", parts.collect::<Vec<_>>().join("/"))
        });
        operations.into()
    });
    // A link works once, so nothing repeats its use.
    let repeated = operations().filter(|(_, path)| path != "/v1/sign-in");
    let writes = repeated.filter(|(method, path)| {
        matches!(super::classified(method, &path.parse().unwrap()), Route::Write(_))
    });
    assert_eq!(enumerated, writes.map(|(method, path)| format!("{method} {path}")).collect());
}

/// Otherwise a case would test a refusal, and not its write.
#[test]
fn enumerated_writes_succeed() {
    let refused = writes::ALL.into_iter().enumerate().filter(|(_, write)| {
        with_fixture(None, async |mut fixture| {
            let run = fixture.run((*write, Sender::Keyless), &[Step::Answered]).await;
            run.unwrap().0 != WriteOutcome::Applied
        })
    });
    assert_eq!(refused.map(|(place, _)| place).collect::<Vec<_>>(), [1]);
}

#[test]
fn enumeration_detects_injected_bugs() {
    for bug in [Bug::LostCountsAsUnsent, Bug::RefusalSettles, Bug::KeyChanges] {
        for sender in [Sender::Client, Sender::Keyless] {
            let order = writes::ALL[0];
            let found = with_fixture(Some(bug), async |mut fixture| {
                fixture.enumerate(order, sender, 2).await
            });
            assert!(found.is_err_and(|what| what.contains("executions")), "{bug:?} {sender:?}");
        }
    }
}
