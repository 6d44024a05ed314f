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
use pygmy_client::api::{ProblemDetails, Scope, header};
use pygmy_http::{
    endpoints::{Endpoint, paths},
    problem::{ApiError, Code},
};
use pygmy_storage::model::{Author, Command, NotedRefusal, Rejection, StockroomRefusal, Token};

use crate::{Node, errors};

const WRITE_DELAY: Duration = Duration::from_secs(2);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The pairs of a token and a code in one entry.
const PAIRS_MAX: usize = 200;
const ERASABLE_FIELDS: [&str; 4] = ["customer", "reference", "metadata", "reason"];

/// The refusals that are not proposed yet, by token and code.
type Unwritten = Mutex<BTreeMap<(String, String), NotedRefusal>>;

/// What decides whether the refusal of a command is a fault.
#[derive(Clone, Copy)]
pub(super) struct Sent {
    /// Whether it tells of a sale that has happened, so that no refusal of it is an answer.
    is_sale: bool,
    /// Whether it tells of other units that have moved, or of a count.
    is_stock: bool,
    is_channel_order: bool,
    is_new_item: bool,
}

impl Sent {
    pub(super) fn of(command: &Command) -> Self {
        use Command::{BookStock, ChangeStock, ChangeStockOfSku};
        Self {
            is_sale: command.is_fact_of_sale(),
            is_stock: matches!(command, BookStock(_) | ChangeStock(_) | ChangeStockOfSku { .. }),
            is_channel_order: matches!(command, Command::ChannelOrder(_)),
            is_new_item: matches!(command, Command::CreateItem(_)),
        }
    }

    /// The error for a refusal, unless that is an answer. "Booked already" is one to a fact, and
    /// "out of stock" to the request for a promise.
    fn fault(self, why: &Rejection) -> Option<ApiError> {
        use Rejection::{TooManyOpenOrders, TooManyReservations, UnknownSku};
        use StockroomRefusal::{NameTaken, OtherCapitals};
        let error = match self.is_channel_order {
            true => errors::channel_rejection(why),
            false => errors::rejection(why),
        };
        let is_fault = match (error.code(), why) {
            (Code::ReferenceTaken | Code::VersionMismatch, _) => false,
            (Code::Invalid | Code::ReferenceReused | Code::IdempotencyKeyReused, _)
            | (_, UnknownSku { .. } | TooManyOpenOrders { .. } | TooManyReservations { .. }) => {
                true
            }
            // The shop may go on to sell its product under a text that means another item.
            (_, Rejection::Stockroom(NameTaken { .. } | OtherCapitals { .. })) => self.is_new_item,
            _ => self.is_sale || self.is_stock,
        };
        is_fault.then_some(error)
    }
}

#[derive(Default)]
pub(super) struct RefusalLog(Arc<Unwritten>);

impl RefusalLog {
    /// Notes the refusal of a command, if it shows a fault of a system that sells. The status of
    /// the reply does not matter, which for an order of a batch is 200.
    #[cold]
    pub(super) fn note_command(&self, node: &Arc<Node>, by: &Author, sent: Sent, why: &Rejection) {
        let token = by.actor.as_deref().unwrap_or_default();
        let sells = sent.is_sale
            || by.channel.is_some() && !by.is_clerk
            || !token.is_empty() && (sent.is_channel_order || has_reported(node, token));
        if let Some(error) = sent.fault(why).filter(|_| sells) {
            self.note(node, token, by.channel.as_deref(), &error);
        }
    }

    /// Notes a reply with a status from 400 to 499 whose request has not become a command.
    #[cold]
    pub(super) fn note_request(
        &self,
        node: &Arc<Node>,
        token: &Token,
        endpoint: &Endpoint,
        reply: &Response,
    ) {
        let is_fault = match reply.status() {
            StatusCode::UNAUTHORIZED => true,
            StatusCode::GONE | StatusCode::PRECONDITION_FAILED => false,
            _ => endpoint.writes() && !reply.headers().contains_key(header::INDEX),
        };
        let sells = || {
            has_sales_channel(token)
                || endpoint.path.starts_with(paths::CHANNEL_ORDER)
                || has_reported(node, &token.name)
        };
        if let Some(error) = reply.extensions().get::<ApiError>().filter(|_| is_fault && sells()) {
            self.note(node, &token.name, token.channel.as_deref(), error);
        }
    }

    fn note(&self, node: &Arc<Node>, token: &str, channel: Option<&str>, error: &ApiError) {
        let problem = error.to_problem();
        let (mut unwritten, key) = (self.0.lock(), (token.to_owned(), problem.code.clone()));
        if unwritten.is_empty() {
            tokio::spawn(write(Arc::downgrade(node), Arc::clone(&self.0)));
        }
        if unwritten.len() >= PAIRS_MAX && !unwritten.contains_key(&key) {
            return;
        }
        let noted = unwritten.entry(key).or_default();
        noted.set_detail(impersonal_detail(error.code(), &problem));
        (noted.token, noted.channel) = (token.to_owned(), channel.map(str::to_owned));
        (noted.code, noted.count) = (problem.code, noted.count + 1);
    }
}

/// The detail of a problem without the client's texts that may be personal, because no erasure
/// would reach them here.
fn impersonal_detail(code: Code, problem: &ProblemDetails) -> String {
    let ProblemDetails { title, detail, errors, .. } = problem;
    // A parser may quote any part of the body, and a missing route its path.
    if code == Code::Malformed || code == Code::NotFound && problem.line.is_none() {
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

fn has_reported(node: &Node, token: &str) -> bool {
    node.peek(|state| state.senders().get(token).is_some()).unwrap_or(false)
}

/// The channel of a clerk has only what is put aside.
pub(super) fn has_sales_channel(token: &Token) -> bool {
    let is_of_staff =
        |name: &String| [Scope::Clerk, Scope::Branch].map(Scope::as_str).contains(&&**name);
    token.channel.is_some() && !token.scopes.iter().any(is_of_staff)
}
