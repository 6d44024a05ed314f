//! Every error of the client, matched without a wildcard, against servers with fixed replies.

use std::{sync::Arc, time::Duration};

use anyhow::{Context, ensure};
use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use futures_util::{FutureExt, future::BoxFuture};
use http::StatusCode;
use pygmy::{
    api::{NewOrder, Problem, WriteOutcome},
    client::{Client, ClientError, Failure, Timeouts},
    http::{
        app::{Answer, App},
        problem::{CONTENT_TYPE_PROBLEM, Code},
        serve::{Limits, serve},
    },
};
use tokio::net::TcpListener;

use crate::types::line;

/// For calls that fail without retries.
const DEADLINE: Duration = Duration::from_secs(60);
/// For calls that the client retries until this timeout.
const RETRIES: Duration = Duration::from_secs(1);

/// Describes an error with all its fields, and the next step of a program.
fn advice(error: &ClientError) -> String {
    match error {
        ClientError::Address { url, reason } => format!("address {url:?}: {reason}"),
        ClientError::Key => "key".to_owned(),
        ClientError::Refused(problem) => format!("refused {}", code(problem)),
        ClientError::Unavailable { url, attempts, waited_ms, last } => {
            let (_, _): (&u32, &u128) = (attempts, waited_ms);
            format!("retry {url}: {}", reason(last))
        }
        ClientError::OutcomeUnknown { url, key, attempts, waited_ms, last } => {
            let (_, _): (&u32, &u128) = (attempts, waited_ms);
            format!("ask {url} with {key}: {}", reason(last))
        }
        ClientError::Unexpected { url, last } => format!("check {url}: {}", reason(last)),
    }
}

fn reason(last: &Failure) -> String {
    match last {
        Failure::Problem(problem) => format!("problem {}", code(problem)),
        Failure::Status { status, body } => format!("status {status} {body}"),
        Failure::Transport(error) => {
            let error: &reqwest::Error = error;
            format!("transport {}", error.is_connect())
        }
        Failure::Body(text) => format!("body {text}"),
    }
}

/// Codes may be added, so a program must handle an unknown code.
fn code(problem: &Problem) -> &str {
    match Code::parse(&problem.code) {
        Some(Code::OutOfStock) => "sold out",
        Some(code) if code.retryable() => "later",
        Some(code) => code.as_str(),
        None => "new",
    }
}

/// A server that sends the same reply to every request.
struct Fixed(StatusCode, String);

impl Answer for Fixed {
    fn answer(&self, _: Request) -> BoxFuture<'static, Response> {
        let content_type = [(http::header::CONTENT_TYPE, CONTENT_TYPE_PROBLEM)];
        let reply = (self.0, content_type, self.1.clone()).into_response();
        async { reply }.boxed()
    }
}

/// Starts a server with a fixed reply, and returns a client for it.
async fn client_of(
    status: StatusCode,
    body: impl Into<String>,
    timeout: Duration,
) -> anyhow::Result<Client> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = listener.local_addr()?.to_string();
    let app = App::new(Fixed(status, body.into()));
    let forever = std::future::pending();
    tokio::spawn(serve(listener, app, Limits::default(), forever, Duration::ZERO));
    Ok(Client::with_timeouts(&url, Timeouts::within(timeout))?)
}

pub(crate) async fn check() -> anyhow::Result<()> {
    let expect = |error: Option<ClientError>, words: &str| {
        let error = error.context("no error")?;
        // Programs also pass errors as `dyn Error`.
        let shared: Arc<dyn std::error::Error + Send + Sync> = Arc::new(error);
        let error = shared.downcast_ref::<ClientError>().context("another type")?;
        let advice = advice(error);
        ensure!(advice.contains(words), "{words:?} is not in {advice:?}");
        Ok(error.problem().cloned())
    };
    let order = NewOrder { lines: vec![line(5, 1)], customer: None, reference: None };

    expect(Client::new("ftp://store").err(), "address \"ftp://store\"")?;
    let store = client_of(StatusCode::OK, "no JSON", DEADLINE).await?;
    expect(store.place_order_with_key(&order, "").await.err(), "key")?;
    expect(store.item(5).await.err(), "body ")?;
    expect(store.place_order_with_key(&order, "mine").await.err(), "with mine: body")?;

    let problem = |code: Code, outcome| Problem {
        kind: format!("about:blank#{}", code.as_str()),
        title: code.title().to_owned(),
        status: code.status().as_u16(),
        detail: "Told by a test.".to_owned(),
        instance: None,
        code: code.as_str().to_owned(),
        outcome,
        retryable: code.retryable(),
        item: None,
        line: None,
        requested: None,
        available: None,
        current_version: None,
        state: None,
        oldest_after: None,
        errors: Vec::new(),
    };
    let sold_out = problem(Code::OutOfStock, Some(WriteOutcome::NotApplied));
    let store =
        client_of(StatusCode::CONFLICT, serde_json::to_string(&sold_out)?, DEADLINE).await?;
    let seen = expect(store.place_order(&order).await.err(), "refused sold out")?;
    ensure!(seen == Some(sold_out), "{seen:?}");

    let store = client_of(StatusCode::NOT_FOUND, "another server", DEADLINE).await?;
    expect(store.item(5).await.err(), "status 404 another server")?;

    // These errors are retried until the timeout.
    let lost = problem(Code::LeadershipLost, Some(WriteOutcome::Unknown));
    let lost = (Code::LeadershipLost.status(), serde_json::to_string(&lost)?);
    let store = client_of(lost.0, lost.1, RETRIES).await?;
    // A server that closes every connection without a reply.
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = listener.local_addr()?.to_string();
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let closing = Client::with_timeouts(&url, Timeouts::within(RETRIES))?;
    let (write, read, closed) =
        tokio::join!(store.place_order_with_key(&order, "mine"), store.item(5), closing.item(5));
    expect(write.err(), "with mine: ")?;
    expect(read.err(), "retry ")?;
    expect(closed.err(), "transport ")?;
    Ok(())
}
