//! The node as the handlers use it: the state that they share, reads, and writes.

pub(crate) mod clients;

use std::{
    ops::Deref,
    pin::pin,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use axum::response::{IntoResponse, Response};
use http::{HeaderMap, HeaderValue, StatusCode};
use pygmy_client::api::{BATCH_LINES_MAX, Identity, header};
use pygmy_http::{
    header_value,
    metrics::{History, RequestMetrics},
    outcome::{Date, KeyMaker, is_generated},
    problem::{ApiError, Code},
    reply_budget::ReplyBudget,
    request_headers::{timeout, write_key},
    traces::CommitSpan,
};
use pygmy_raft::{
    member::ClusterId,
    node::Freshness,
    proposal::{LevelTooLow, Proposed, Reply, WriteError},
};
use pygmy_storage::{
    disk::Level,
    model::{
        Author, Command, KeyClaim, LogIndex, Outcome, Rejection, TOKENS_MAX, Token, TokenHash,
    },
    query::View,
    state::State,
};
use quick_cache::sync::Cache;
use serde::Serialize;
use tokio::sync::{Semaphore, watch};

use crate::{
    Node, Settings,
    attention::{self, Attention},
    blocking::read_blocking,
    cluster_settings::TokenRequirement,
    errors::{check_divergence, level_error, not_applied, read_error, rejection, write_error},
    facts::confine,
    feed::Feeds,
    pause::watch_pauses,
    refusal_log::{RefusalLog, Sent},
    render::json_reply,
    sales_upkeep,
};

/// The memory for request bodies, unless [`LONGEST_BODIES_MIN`] bodies need more.
const BODY_BUDGET_BYTES: usize = 32 << 20;
const LONGEST_BODIES_MIN: usize = 4;

/// Concurrent exports. Each keeps a view in memory until its client has read everything.
const EXPORTS_MAX: usize = 4;
/// Concurrent backups. Each costs CPU time, and disk space for a file as large as the state.
pub(super) const BACKUPS_MAX: usize = 2;
/// Concurrent full checks. Each reads all data.
const VERIFICATIONS_MAX: usize = 1;

/// The most lines of longer batches between their write and their reply. A line takes up to 4 kB:
/// in its order, and twice in the reply.
const BATCH_LINES_IN_FLIGHT_MAX: usize = 2 * BATCH_LINES_MAX;

/// An older replica is not sampled: catching up would look like a peak of orders.
const STALENESS_MAX: Duration = Duration::from_secs(2);

/// The state that the handlers share. Clones refer to the same state.
#[derive(Clone)]
pub(super) struct Api(Arc<Shared>);

/// See [`Api`]. Each semaphore bounds one kind of work. A request that gets no permit is refused
/// with `overloaded`; only long batches wait for one.
pub(super) struct Shared {
    pub(super) node: Arc<Node>,
    pub(super) settings: Settings,
    token_requirement: TokenRequirement,
    /// The client of each used token, with the record from which it was derived.
    pub(super) identities: Cache<TokenHash, (Arc<Token>, Arc<Identity>)>,
    cluster_header: OnceLock<(ClusterId, HeaderValue)>,
    /// The node's name, for the header `Pygmy-Node`.
    pub(super) name: HeaderValue,
    pub(super) metrics: RequestMetrics,
    pub(super) order_history: History<1>,
    pub(super) refusals: RefusalLog,
    pub(super) attention: Attention,
    pub(super) feeds: Arc<Feeds>,
    pub(super) in_flight: Semaphore,
    /// Bytes of request bodies.
    pub(super) bodies: Arc<Semaphore>,
    /// Lines of long batches.
    pub(super) batch_lines: Arc<Semaphore>,
    pub(super) replies: ReplyBudget,
    pub(super) imports: Arc<Semaphore>,
    pub(super) exports: Arc<Semaphore>,
    pub(super) backups: Arc<Semaphore>,
    pub(super) verifications: Semaphore,
}

impl Deref for Api {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Api {
    /// Must be called within a tokio runtime. `draining` ends the live feeds.
    pub(super) fn new(
        node: Arc<Node>,
        settings: Settings,
        metrics: RequestMetrics,
        draining: watch::Receiver<bool>,
    ) -> Self {
        // The configuration accepts only names that are valid header values.
        let name = HeaderValue::from_str(node.name())
            .unwrap_or_else(|_| HeaderValue::from_static("unnamed"));
        let feeds = Feeds::new(
            Arc::clone(&node),
            settings.max_feeds,
            settings.feed_comment_interval,
            draining,
        );
        watch_pauses();
        sales_upkeep::start(&node);
        Self(Arc::new(Shared {
            token_requirement: TokenRequirement::default(),
            identities: Cache::new(TOKENS_MAX),
            cluster_header: OnceLock::new(),
            name,
            metrics,
            order_history: sample_orders(&node),
            refusals: RefusalLog::default(),
            attention: Attention::start(&node),
            feeds,
            in_flight: Semaphore::new(settings.max_in_flight),
            bodies: body_budget(settings.body_limit_bytes),
            batch_lines: Arc::new(Semaphore::new(BATCH_LINES_IN_FLIGHT_MAX)),
            replies: ReplyBudget::default(),
            imports: Arc::new(Semaphore::new(settings.max_imports)),
            exports: Arc::new(Semaphore::new(EXPORTS_MAX)),
            backups: Arc::new(Semaphore::new(BACKUPS_MAX)),
            verifications: Semaphore::new(VERIFICATIONS_MAX),
            settings,
            node,
        }))
    }

    /// The id of this node's cluster, as `Pygmy-Cluster-Id` has it.
    pub(super) fn cluster_header(&self) -> Option<HeaderValue> {
        let id = self.node.cluster()?;
        let render = || HeaderValue::try_from(id.to_string()).expect("an id has only hex digits");
        let (first, value) = self.cluster_header.get_or_init(|| (id, render()));
        Some(if *first == id { value.clone() } else { render() })
    }

    /// See [`attention::lacks_backup`].
    pub(super) fn lacks_backup(&self) -> bool {
        attention::lacks_backup(&self.node, self.requires_token())
    }

    /// Whether the file of this member or the cluster requires tokens.
    pub(super) fn requires_token(&self) -> bool {
        self.settings.require_token || self.token_requirement.holds(&self.node)
    }
}

/// A view to answer a read from. Replies that it makes carry the headers that describe the view.
pub(super) struct ReadReply {
    pub(super) view: Arc<View>,
    point: ReadPoint,
}

impl Deref for ReadReply {
    type Target = ReadPoint;

    fn deref(&self) -> &ReadPoint {
        &self.point
    }
}

/// The log index and the age of the state that a read has seen.
pub(super) struct ReadPoint {
    index: LogIndex,
    staleness_ms: Option<u64>,
}

impl ReadPoint {
    /// A JSON reply.
    pub(super) fn json(&self, body: &impl Serialize) -> Response {
        self.with_headers(json_reply(StatusCode::OK, body))
    }

    /// Adds the headers that describe the view.
    pub(super) fn with_headers(&self, mut response: Response) -> Response {
        let headers = response.headers_mut();
        headers.insert(header::INDEX, header_value::number(self.index));
        if let Some(staleness_ms) = self.staleness_ms {
            headers.insert(header::STALENESS_MS, header_value::number(staleness_ms));
        }
        response
    }

    /// An error that follows from the view, such as a missing item.
    pub(super) fn error(&self, error: ApiError) -> Response {
        self.with_headers(error.into_response())
    }
}

/// Reads.
impl Api {
    /// Returns a view with the requested freshness, within the configured request timeout.
    pub(super) async fn read(&self, freshness: Freshness) -> Result<ReadReply, ApiError> {
        self.read_until(freshness, Instant::now() + self.settings.request_timeout).await
    }

    /// Returns a view with the requested freshness, or an error at the deadline.
    pub(super) async fn read_until(
        &self,
        freshness: Freshness,
        deadline: Instant,
    ) -> Result<ReadReply, ApiError> {
        let staleness_ms = self.await_fresh(freshness, deadline).await?;
        let view = self.node.newest_view().map_err(|error| read_error(&error, freshness))?;
        Ok(ReadReply { point: ReadPoint { index: view.index(), staleness_ms }, view })
    }

    /// Like [`read`](Self::read), for a few records that `read` clones. See [`Node::peek`].
    pub(super) async fn peek<R>(
        &self,
        freshness: Freshness,
        read: impl FnOnce(&State) -> R,
    ) -> Result<(ReadPoint, R), ApiError> {
        let deadline = Instant::now() + self.settings.request_timeout;
        let staleness_ms = self.await_fresh(freshness, deadline).await?;
        let point = |state: &State| ReadPoint { index: state.applied().unwrap_or(0), staleness_ms };
        let found = self.node.peek(|state| (point(state), read(state)));
        found.map_err(|error| read_error(&error, freshness))
    }

    /// Waits until the state has the requested freshness. Returns its age for a stale read.
    pub(super) async fn await_fresh(
        &self,
        freshness: Freshness,
        deadline: Instant,
    ) -> Result<Option<u64>, ApiError> {
        check_divergence(&self.node)?;
        match freshness {
            Freshness::AtIndex(index) => self.await_index(index, deadline).await?,
            Freshness::Linearizable | Freshness::Stale(_) => self
                .node
                .await_fresh(freshness, remaining(deadline))
                .await
                .map_err(|error| read_error(&error, freshness))?,
        }
        let Freshness::Stale(bound) = freshness else { return Ok(None) };
        // Taken before the view, which can only be newer: the reported age is an upper bound. The
        // state has just met the requested bound, so a pause since then must not exceed it.
        let age = [self.node.staleness(), bound].into_iter().flatten().min();
        Ok(age.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX)))
    }

    /// Waits until the state includes an index which the client names.
    ///
    /// A replica that has not applied the index also asks for the read index. No member has ever
    /// shown an index above that one, so a greater index does not exist: the request is refused
    /// instead of waiting for it.
    pub(super) async fn await_index(
        &self,
        index: LogIndex,
        deadline: Instant,
    ) -> Result<(), ApiError> {
        let timeout = remaining(deadline);
        let at_index = Freshness::AtIndex(index);
        let mut reached = pin!(self.node.await_fresh(at_index, timeout));
        // Boxed, so that it does not enlarge the future of each read.
        let confirm = async { Box::pin(self.node.read(Freshness::Linearizable, timeout)).await };
        let confirmed = tokio::select! {
            biased;
            reached = &mut reached => {
                return reached.map_err(|error| read_error(&error, at_index));
            }
            confirmed = confirm => confirmed,
        };
        match confirmed {
            Ok(view) if view.index() < index => {
                let last = view.index();
                let detail = format!(
                    "The log ends at index {last}; the request names index {index}, which does not \
                     exist in this store. Read again without an index, and continue from the \
                     Pygmy-Index of that reply."
                );
                Err(ApiError::new(Code::IndexAhead, detail).index(last))
            }
            Ok(_) => Ok(()),
            // Without a leader the replica may still learn that the index is committed.
            Err(_) => reached.await.map_err(|error| read_error(&error, at_index)),
        }
    }
}

/// What a request adds to the claims of its keys.
#[derive(Debug, Clone, Copy)]
pub(super) struct KeyTerms {
    pub(super) since: Option<LogIndex>,
    /// Whether an earlier attempt may have been applied.
    pub(super) is_retry: bool,
}

impl KeyTerms {
    /// A claim of this key, or of one that is derived from it.
    pub(super) fn applied_to(self, key: &str, claim: KeyClaim) -> KeyClaim {
        let is_generated = is_generated(key);
        KeyClaim { since: self.since, is_generated, ..claim }
    }
}

/// Writes.
impl Api {
    /// Writes one command under the request's idempotency key.
    pub(super) async fn write(
        &self,
        headers: &HeaderMap,
        command: Command,
    ) -> Result<Reply, ApiError> {
        let claim = self.claim(headers, &command).map_err(not_applied)?;
        let timeout = self.timeout(headers).map_err(not_applied)?;
        self.write_within(headers, claim, command, timeout).await
    }

    /// The claim of the request's key for a command.
    pub(super) fn claim(
        &self,
        headers: &HeaderMap,
        command: &Command,
    ) -> Result<Option<KeyClaim>, ApiError> {
        let (key, terms) = (write_key(headers)?, self.key_terms(headers)?);
        Ok(key.map(|key| terms.applied_to(key, KeyClaim::new(key, command))))
    }

    pub(super) fn key_terms(&self, headers: &HeaderMap) -> Result<KeyTerms, ApiError> {
        let date = Date::of(headers)?;
        Ok(KeyTerms {
            since: date.map(|date| date.since),
            is_retry: date.is_some_and(|date| date.is_retry),
        })
    }

    fn end_span(&self, span: Option<CommitSpan>, reply: Option<&Reply>) {
        if let (Some(span), Some(Reply { applied, .. })) = (span, reply) {
            // The index of a replay is that of an earlier request.
            span.end(applied.index, self.node.sync_of(applied.index).filter(|_| !applied.replayed));
        }
    }

    /// Writes one command and waits for its outcome. Every write of a single command comes here.
    pub(super) async fn write_within(
        &self,
        headers: &HeaderMap,
        mut claim: Option<KeyClaim>,
        mut command: Command,
        mut timeout: Duration,
    ) -> Result<Reply, ApiError> {
        self.refuse_in_maintenance(headers, claim.as_ref(), &command)?;
        let author = self.author(headers).map_err(not_applied)?;
        confine(&author, &mut claim, &mut command)?;
        if self.node.needs_search(&command) {
            timeout = Box::pin(self.search_facts(vec![&mut command], &author, timeout)).await?;
        }
        let (span, sent) = (CommitSpan::begin(headers), Sent::of(&command));
        let written = self.node.write_as(Proposed { key: claim, command, author }, timeout).await;
        written.iter().for_each(|reply| self.note_outcome(headers, sent, &reply.applied.outcome));
        self.end_span(span, written.as_ref().ok());
        written.map_err(|error| self.write_error(&error))
    }

    /// Writes several commands, each with its claim, as separate log entries that are in flight
    /// together.
    pub(super) async fn write_many(
        &self,
        headers: &HeaderMap,
        mut commands: Vec<(Option<KeyClaim>, Command)>,
        mut timeout: Duration,
    ) -> Result<Vec<Reply>, ApiError> {
        let author = self.author(headers).map_err(not_applied)?;
        for (claim, command) in &mut commands {
            confine(&author, claim, command)?;
            self.refuse_in_maintenance(headers, claim.as_ref(), command)?;
        }
        let unique = commands.iter_mut().map(|(_, command)| command);
        let unique: Vec<_> = unique.filter(|command| self.node.needs_search(command)).collect();
        if !unique.is_empty() {
            timeout = self.search_facts(unique, &author, timeout).await?;
        }
        let span = CommitSpan::begin(headers);
        let all_sent = Vec::from_iter(commands.iter().map(|(_, command)| Sent::of(command)));
        let written = self.node.write_many_as(&author, commands, timeout).await;
        for (sent, reply) in all_sent.into_iter().zip(written.iter().flatten()) {
            self.note_outcome(headers, sent, &reply.applied.outcome);
        }
        self.end_span(span, written.iter().flatten().last());
        written.map_err(|error| self.write_error(&error))
    }

    /// Shows a refusal in the view of the channels, if it is a fault.
    fn note_outcome(&self, headers: &HeaderMap, sent: Sent, outcome: &Outcome) {
        if let Outcome::Rejected(why) = outcome
            && let Ok(author) = self.author(headers)
        {
            self.refusals.note_command(&self.node, &author, sent, why);
        }
    }

    /// Searches the history for the unique references of these commands, so that `apply` need not.
    /// Returns the time that is left for their write, which gets at least about half of it.
    async fn search_facts(
        &self,
        commands: Vec<&mut Command>,
        author: &Author,
        timeout: Duration,
    ) -> Result<Duration, ApiError> {
        let (deadline, author) = (Instant::now() + timeout, author.clone());
        let view =
            self.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?.view;
        let mut copies: Vec<Command> =
            commands.iter().map(|command| Command::clone(command)).collect();
        let search =
            read_blocking(move || view.search_facts(&mut copies, &author).map(|()| copies));
        let Ok(searched) = tokio::time::timeout(remaining(deadline) * 3 / 4, search).await else {
            let detail = "The search in the history took too long. Nothing was changed. Retry \
                          with a smaller batch, or raise api.request_timeout_ms.";
            return Err(not_applied(ApiError::new(Code::Overloaded, detail)));
        };
        let searched = searched.map_err(not_applied)?;
        commands.into_iter().zip(searched).for_each(|(command, searched)| *command = searched);
        Ok(remaining(deadline))
    }

    /// The error of a write that got no outcome. A diverged node refuses writes like one that shuts
    /// down, but needs other advice.
    fn write_error(&self, error: &WriteError) -> ApiError {
        match (error, check_divergence(&self.node)) {
            (WriteError::ShuttingDown, Err(diverged)) => not_applied(diverged),
            _ => write_error(error),
        }
    }

    /// Refuses a request that needs a feature level, although its command does not show that.
    pub(super) fn require_level(&self, level: Level, view: &View) -> Result<(), ApiError> {
        let cluster = view.state.level();
        if cluster >= level {
            return Ok(());
        }
        let (needed, cluster) = (level.number(), cluster.number());
        Err(level_error(&WriteError::LevelTooLow(LevelTooLow { needed, cluster })))
    }

    /// The timeout of a write: the configured one, or the request's if that is shorter.
    pub(super) fn timeout(&self, headers: &HeaderMap) -> Result<Duration, ApiError> {
        timeout(headers, self.settings.request_timeout)
    }

    /// Refuses new writes during maintenance without a log entry. A request with a key may repeat
    /// an earlier one, whose reply is in the log's state only: applying the entry decides.
    fn refuse_in_maintenance(
        &self,
        headers: &HeaderMap,
        claim: Option<&KeyClaim>,
        command: &Command,
    ) -> Result<(), ApiError> {
        let is_own = || headers.get(header::KEY_MADE).is_some_and(|by| by == KeyMaker::Node.mark());
        let has_key = claim.is_some_and(|claim| !claim.is_generated || !is_own())
            || match command {
                Command::PlaceOrders(batch) => batch.orders.iter().any(|one| one.key.is_some()),
                _ => false,
            };
        match has_key
            || command.is_allowed_in_maintenance()
            || !self.node.peek(State::maintenance).unwrap_or(false)
        {
            true => Ok(()),
            false => {
                let outcome = Outcome::Rejected(Rejection::Maintenance);
                self.note_outcome(headers, Sent::of(command), &outcome);
                Err(rejection(&Rejection::Maintenance))
            }
        }
    }
}

/// The time left until a deadline.
pub(super) fn remaining(deadline: Instant) -> Duration {
    deadline.saturating_duration_since(Instant::now())
}

/// Starts to sample the number of orders.
fn sample_orders(node: &Arc<Node>) -> History<1> {
    let node = Arc::downgrade(node);
    History::start(move || {
        let node = node.upgrade()?;
        let is_current = node.staleness()? <= STALENESS_MAX;
        node.peek(|state| [state.order_count()]).ok().filter(|_| is_current)
    })
}

/// The budget for request bodies, with a permit for each byte.
fn body_budget(body_limit_bytes: usize) -> Arc<Semaphore> {
    let bytes = BODY_BUDGET_BYTES.max(body_limit_bytes.saturating_mul(LONGEST_BODIES_MIN));
    Arc::new(Semaphore::new(bytes.min(Semaphore::MAX_PERMITS)))
}
