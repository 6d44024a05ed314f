//! The position of a shop in a list of changes: the parameter `since`.
//!
//! A position names its cluster, so a restored store starts the list again and says so. It also
//! has the log index of the last answer, so no replica answers from an older state.

use std::time::{Duration, Instant};

use pygmy_http::problem::{ApiError, Code};
use pygmy_raft::node::Freshness;
use pygmy_storage::model::LogIndex;

use crate::{
    extract::{Params, number},
    node_api::{Api, ReadReply},
    query::{Text, query_parameters, text},
};

/// How long a replica waits for an index that it has not applied. Shorter than a facade's timeout
/// for one replica, so that the facade still gets the error and can try the next one.
pub(crate) const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(750);

query_parameters! {
    /// A list of changes.
    pub(crate) SinceQuery {
        /// The `next_since` of the last reply. Without it, the list has everything.
        SINCE: Text = text("since").form_field();
    }
}

/// A position as a client has sent it.
pub(crate) struct Since<C> {
    cluster: String,
    seen: LogIndex,
    cursor: C,
}

/// The place in one kind of list.
pub(crate) trait Cursor: Sized {
    /// Keeps the position of one list out of another.
    const LIST: &str;

    fn numbers(&self) -> Vec<u64>;

    fn of_numbers(numbers: &[u64]) -> Option<Self>;
}

impl<C: Cursor> Since<C> {
    /// Takes the parameter.
    pub(crate) fn take(params: &mut Params) -> Option<Self> {
        let since = Self::parse(params.get(&SinceQuery::SINCE)?.trim());
        if since.is_none() {
            let detail = "is not a `next_since` of this list; leave it out to begin the list";
            params.refuse(&SinceQuery::SINCE, detail);
        }
        since
    }

    fn parse(text: &str) -> Option<Self> {
        let (cluster, numbers) = text.strip_prefix(C::LIST)?.strip_prefix('-')?.split_once('-')?;
        let numbers = numbers.split('-').map(number).collect::<Option<Vec<_>>>()?;
        let (seen, cursor) = numbers.split_first()?;
        Some(Self { cluster: cluster.to_owned(), seen: *seen, cursor: C::of_numbers(cursor)? })
    }
}

/// The state from which a page is read, and where that page begins.
pub(crate) struct Resumed<C> {
    pub(crate) reply: ReadReply,
    pub(crate) cluster: String,
    pub(crate) cursor: Option<C>,
    /// Whether the position was that of another cluster.
    pub(crate) is_restored: bool,
}

impl<C: Cursor> Resumed<C> {
    /// The position of the page that follows.
    pub(crate) fn next_since(&self, cursor: &C) -> String {
        let numbers = [self.reply.view.index()].into_iter().chain(cursor.numbers());
        let numbers = Vec::from_iter(numbers.map(|number| number.to_string()));
        format!("{}-{}-{}", C::LIST, self.cluster, numbers.join("-"))
    }
}

impl Api {
    /// The id of this node's cluster.
    pub(crate) fn cluster_id(&self) -> Result<String, ApiError> {
        let id = self.cluster_header().and_then(|id| id.to_str().ok().map(str::to_owned));
        id.ok_or_else(|| {
            ApiError::new(Code::NoLeader, "This node belongs to no cluster yet. Retry.")
        })
    }

    /// Waits for a state that is no older than the last answer to this client.
    pub(crate) async fn resume<C>(
        &self,
        mut since: Option<Since<C>>,
        freshness: Freshness,
    ) -> Result<Resumed<C>, ApiError> {
        let cluster = self.cluster_id()?;
        let is_restored = since.take_if(|since| since.cluster != cluster).is_some();
        let mut reply = self.read(freshness).await?;
        if let Some(since) = since.as_ref().filter(|since| since.seen > reply.view.index()) {
            let deadline = Instant::now() + CATCH_UP_TIMEOUT;
            reply = self.read_until(Freshness::AtIndex(since.seen), deadline).await?;
        }
        Ok(Resumed { reply, cluster, cursor: since.map(|since| since.cursor), is_restored })
    }
}
