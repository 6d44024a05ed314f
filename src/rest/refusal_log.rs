//! Collects the refused requests of the tokens that sell, and writes them to the log.
//!
//! A broken till may repeat a request many times a second, so a member adds up its refusals, and
//! proposes at most one entry in each [`WRITE_DELAY`]. Those of a failed proposal are lost.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use axum::response::Response;
use http::StatusCode;
use parking_lot::Mutex;
use pygmy_client::api::{ProblemDetails, Scope};
use pygmy_http::{
    endpoints::{Endpoint, paths},
    problem::{ApiError, Code},
};
use pygmy_storage::model::{Command, NotedRefusal, Token};

use crate::Node;

const WRITE_DELAY: Duration = Duration::from_secs(2);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The pairs of a token and a code in one entry.
const PAIRS_MAX: usize = 200;
const DETAIL_BYTES_MAX: usize = 300;
const ERASABLE_FIELDS: [&str; 4] = ["customer", "reference", "metadata", "reason"];

/// The refusals that are not proposed yet, by token and code.
type Unwritten = Mutex<BTreeMap<(String, String), NotedRefusal>>;

#[derive(Default)]
pub(super) struct RefusalLog(Arc<Unwritten>);

impl RefusalLog {
    /// Notes a reply with a status from 400 to 499, if it shows a fault of a system that sells.
    #[cold]
    pub(super) fn note(
        &self,
        node: &Arc<Node>,
        token: &Token,
        endpoint: &Endpoint,
        reply: &Response,
    ) {
        let Some(error) = reply.extensions().get::<ApiError>() else { return };
        let problem = error.to_problem();
        if !is_fault(endpoint, &problem) || !sells(node, token, endpoint) {
            return;
        }
        let (mut unwritten, key) = (self.0.lock(), (token.name.clone(), problem.code.clone()));
        if unwritten.is_empty() {
            tokio::spawn(write(Arc::downgrade(node), Arc::clone(&self.0)));
        }
        if unwritten.len() >= PAIRS_MAX && !unwritten.contains_key(&key) {
            return;
        }
        let mut detail = impersonal_detail(error.code(), &problem);
        let end = (0..=DETAIL_BYTES_MAX).rfind(|at| detail.is_char_boundary(*at));
        detail.truncate(end.unwrap_or_default());
        let noted = unwritten.entry(key).or_default();
        (noted.token, noted.channel) = (token.name.clone(), token.channel.clone());
        (noted.code, noted.detail, noted.count) = (problem.code, detail, noted.count + 1);
    }
}

/// The detail of a problem without the client's texts that may be personal, because no erasure
/// would reach them here.
fn impersonal_detail(code: Code, problem: &ProblemDetails) -> String {
    let ProblemDetails { title, detail, errors, .. } = problem;
    // A parser may quote any part of the body, and a missing route its path.
    if matches!(code, Code::Malformed | Code::NotFound) {
        return title.clone();
    }
    // The keys of metadata are parts of the pointers.
    if errors.iter().any(|error| error.pointer.contains("/metadata")) {
        return "The metadata exceeds a limit, or has a control character.".to_owned();
    }
    let is_about_person = ERASABLE_FIELDS.iter().any(|field| detail.contains(field));
    match detail.find('"').zip(detail.rfind('"')).filter(|_| is_about_person) {
        Some((first, last)) => format!("{}(left out){}", &detail[..first], &detail[last + 1..]),
        None => detail.clone(),
    }
}

async fn write(node: Weak<Node>, unwritten: Arc<Unwritten>) {
    tokio::time::sleep(WRITE_DELAY).await;
    let refusals = std::mem::take(&mut *unwritten.lock()).into_values().collect();
    let Some(node) = node.upgrade() else { return };
    if let Err(error) = node.write(None, Command::NoteRefusals(refusals), WRITE_TIMEOUT).await {
        tracing::debug!(%error, "some refusals are not recorded");
    }
}

/// "Out of stock" and "booked already" are answers, and no faults. A report never gets an answer.
fn is_fault(endpoint: &Endpoint, problem: &ProblemDetails) -> bool {
    let status = StatusCode::from_u16(problem.status).unwrap_or_default();
    let is_of_channel_order = endpoint.path.starts_with(paths::CHANNEL_ORDER);
    match status {
        StatusCode::UNAUTHORIZED => true,
        _ if !endpoint.writes() => false,
        StatusCode::CONFLICT => {
            endpoint.path == paths::CHANNEL_ORDER || problem.code == Code::ReferenceReused.as_str()
        }
        StatusCode::NOT_FOUND => is_of_channel_order,
        StatusCode::GONE | StatusCode::PRECONDITION_FAILED | StatusCode::TOO_MANY_REQUESTS => false,
        _ => true,
    }
}

fn sells(node: &Node, token: &Token, endpoint: &Endpoint) -> bool {
    has_sales_channel(token)
        || endpoint.path.starts_with(paths::CHANNEL_ORDER)
        || node.peek(|state| state.senders().get(&token.name).is_some()).unwrap_or(false)
}

/// The channel of a clerk has only what is put aside.
pub(super) fn has_sales_channel(token: &Token) -> bool {
    token.channel.is_some() && !token.scopes.iter().any(|name| name == Scope::Clerk.as_str())
}
