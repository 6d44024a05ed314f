//! The connections from a facade to a real node, on which a script decides each attempt.
//!
//! The facade runs on a paused clock and the node on a real one. A call to the node blocks the
//! facade's thread, so that it takes no time there.

use std::{
    collections::VecDeque,
    sync::{Mutex, MutexGuard, mpsc},
    time::Duration,
};

use axum::body::{Body, to_bytes};
use http::{HeaderValue, Request};
use pygmy_client::api::header;
use pygmy_http::app::App;
use pygmy_rest::fixtures::refusing::{Refusal, RefusingNode};
use tokio::{runtime::Handle, time};

use crate::{
    Core,
    upstream::{ReplyBody, UpstreamError, UpstreamReply, UpstreamRequest},
    view::ClusterView,
};

/// What happens to one attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Answered,
    NotSent,
    /// It is applied, and the connection breaks.
    AnswerLost,
    /// It is applied, and times out.
    AnswerHeld,
    /// Another member leads. The attempt reaches the log after the client has its reply.
    LeaderChanged,
    Refused(Refusal),
}

impl Step {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        let others = [
            Self::Answered,
            Self::NotSent,
            Self::AnswerLost,
            Self::AnswerHeld,
            Self::LeaderChanged,
        ];
        others.into_iter().chain(Refusal::ALL.map(Self::Refused))
    }
}

/// A bug that the enumeration must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Bug {
    /// A broken connection counts as one that was never opened.
    LostCountsAsUnsent,
    /// Each refusal counts as the recorded outcome.
    RefusalSettles,
    /// Each attempt has another key.
    KeyChanges,
}

/// The script of one case, and what has happened so far.
#[derive(Default)]
pub(super) struct Case {
    pub(super) steps: VecDeque<Step>,
    /// Whether attempts after the last step are answered. Otherwise they run out of time.
    pub(super) is_healed: bool,
    /// Whether there was an attempt after the last step.
    pub(super) is_exceeded: bool,
    /// The successes of the node that were no replay.
    pub(super) executions: usize,
    late: Vec<UpstreamRequest>,
}

pub(crate) struct Network {
    pub(super) node: RefusingNode,
    runtime: Handle,
    bug: Option<Bug>,
    case: Mutex<Case>,
}

impl Network {
    /// `runtime` is that of the node.
    pub(super) fn new(node: RefusingNode, runtime: Handle, bug: Option<Bug>) -> Self {
        Self { node, runtime, bug, case: Mutex::default() }
    }

    pub(super) fn case(&self) -> MutexGuard<'_, Case> {
        self.case.lock().unwrap()
    }

    /// Replaces the exchange with a member. `stream` is the body of an import.
    pub(crate) async fn exchange(
        &self,
        core: &Core,
        request: &UpstreamRequest,
        stream: Option<Body>,
        timeout: Duration,
    ) -> Result<UpstreamReply, UpstreamError> {
        let mut request = request.clone();
        if let Some(stream) = stream {
            request.body = to_bytes(stream, usize::MAX).await.unwrap();
        }
        if self.bug == Some(Bug::KeyChanges) {
            request.headers.insert(header::IDEMPOTENCY_KEY, rand::random::<u64>().into());
        }
        let Some(step) = self.next_step() else {
            time::advance(core.settings.deadline).await;
            return Err(UpstreamError::NotSent);
        };
        match step {
            Step::Answered => Ok(self.deliver(&request)),
            Step::NotSent => Err(UpstreamError::NotSent),
            Step::AnswerLost => {
                self.deliver(&request);
                let is_hidden = self.bug == Some(Bug::LostCountsAsUnsent);
                Err(if is_hidden { UpstreamError::NotSent } else { UpstreamError::Disconnected })
            }
            Step::AnswerHeld => {
                self.deliver(&request);
                time::advance(timeout).await;
                Err(UpstreamError::TimedOut)
            }
            Step::LeaderChanged => {
                self.case().late.push(request);
                let old = core.members.view();
                let mut addresses = old.members.iter().map(|member| &member.replica.address);
                let leader =
                    addresses.find(|address| Some(*address) != old.leader.as_ref()).cloned();
                core.members.publish(ClusterView { term: old.term + 1, leader, ..(*old).clone() });
                tokio::task::yield_now().await;
                time::advance(timeout).await;
                Err(UpstreamError::TimedOut)
            }
            Step::Refused(refusal) => Ok(self.refuse(refusal, request)),
        }
    }

    fn next_step(&self) -> Option<Step> {
        let mut case = self.case();
        case.is_exceeded |= case.steps.is_empty();
        case.steps.pop_front().or(case.is_healed.then_some(Step::Answered))
    }

    fn refuse(&self, refusal: Refusal, mut request: UpstreamRequest) -> UpstreamReply {
        if self.bug != Some(Bug::RefusalSettles) {
            return self.call(self.node.app(Some(refusal)), &request);
        }
        request.headers.remove(header::RETRY_SINCE);
        let mut reply = self.call(self.node.app(Some(refusal)), &request);
        reply.headers.insert(header::RECORDED, HeaderValue::from_static("true"));
        reply
    }

    /// Delivers the attempts that a former leader has held.
    pub(super) fn deliver_late(&self) {
        let late = std::mem::take(&mut self.case().late);
        for request in late {
            self.deliver(&request);
        }
    }

    /// Sends a request to the node.
    pub(super) fn deliver(&self, request: &UpstreamRequest) -> UpstreamReply {
        let reply = self.call(self.node.app(None), request);
        let is_replay = reply.headers.contains_key(header::IDEMPOTENT_REPLAYED);
        self.case().executions += usize::from(reply.status.is_success() && !is_replay);
        reply
    }

    fn call(&self, app: &App, request: &UpstreamRequest) -> UpstreamReply {
        let builder = Request::builder().method(&request.method).uri(&request.target);
        let mut http = builder.body(Body::from(request.body.clone())).unwrap();
        *http.headers_mut() = request.headers.clone();
        let (app, (sender, reply)) = (app.clone(), mpsc::channel());
        self.runtime.spawn(async move {
            let (head, body) = app.answer(http).await.into_parts();
            let body = ReplyBody::Buffered(to_bytes(body, usize::MAX).await.unwrap());
            sender.send(UpstreamReply { status: head.status, headers: head.headers, body })
        });
        reply.recv().unwrap()
    }
}
