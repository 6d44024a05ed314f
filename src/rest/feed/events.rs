//! Reads changes and renders them as server-sent events.

use std::sync::Arc;

use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    model::{ChangeKind, ChangePage, ChangeRow, Changes, Event, LogIndex, Source, SourceFilter},
    query::View,
};

use crate::{
    Node,
    blocking::{read_blocking, read_in_place},
    render,
};

/// A set of kinds of changes, one bit for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Kinds(u32);

impl Kinds {
    fn bit(kind: ChangeKind) -> u32 {
        1 << kind as u32
    }

    pub(crate) fn has(self, kind: ChangeKind) -> bool {
        self.0 & Self::bit(kind) != 0
    }
}

/// The changes that a client wants, and the form of their ids.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Selection {
    pub(crate) kinds: Kinds,
    pub(crate) source: SourceFilter,
    /// Follows the log index in the id of an event.
    pub(crate) id_suffix: String,
    /// Whether the client must not learn who has made a change.
    pub(crate) hides_authors: bool,
}

impl Selection {
    pub(crate) fn shown(&self, row: &ChangeRow) -> pygmy_client::api::ChangeDetails {
        let mut shown = render::change(row);
        if self.hides_authors {
            (shown.actor, shown.channel) = (None, None);
        }
        shown
    }

    /// Each copy of an order must learn of its erasure, which does not know the channel.
    pub(crate) fn has(&self, row: &ChangeRow) -> bool {
        let is_of_source = self.source.matches(row.source.as_deref().unwrap_or(&Source::default()));
        self.kinds.has(row.kind) && (is_of_source || row.event == Some(Event::Erased))
    }
}

impl FromIterator<ChangeKind> for Kinds {
    fn from_iter<I: IntoIterator<Item = ChangeKind>>(kinds: I) -> Self {
        Self(kinds.into_iter().fold(0, |bits, kind| bits | Self::bit(kind)))
    }
}

/// Reads about `limit` changes after an index. All changes of one index are on the same page.
pub(crate) async fn read_changes(
    node: &Arc<Node>,
    after: LogIndex,
    limit: usize,
) -> Result<ChangePage, ApiError> {
    read(node, after, move |view| view.changes(after, limit)).await
}

/// Reads at most `limit` changes after an index, without the first `skip` of them.
pub(super) async fn read_slice(
    node: &Arc<Node>,
    after: LogIndex,
    skip: u64,
    limit: usize,
) -> Result<ChangePage, ApiError> {
    read(node, after, move |view| view.change_slice(after, skip, limit)).await
}

async fn read(
    node: &Arc<Node>,
    after: LogIndex,
    query: impl FnOnce(&View) -> pygmy_storage::Result<Changes> + Send + 'static,
) -> Result<ChangePage, ApiError> {
    crate::errors::check_divergence(node)?;
    let view = node.view();
    let is_in_memory = view.state.changes_are_in_memory(after);
    let read = move || query(&view);
    let found = match is_in_memory {
        true => read_in_place(read)?,
        false => read_blocking(read).await?,
    };
    match found {
        Changes::Page(page) => Ok(page),
        Changes::Gone { oldest } => {
            let detail = format!(
                "The changes after index {after} are no longer kept; the oldest possible value is \
                 after={oldest}. Read the current state, and continue from the Pygmy-Index of that \
                 reply."
            );
            Err(ApiError::new(Code::HistoryGone, detail).oldest_after(oldest))
        }
    }
}

/// Renders changes as one event for each log index. An event may continue in the next call.
#[derive(Default)]
pub(super) struct Renderer {
    /// The index of the event that is not complete yet.
    open: Option<LogIndex>,
}

impl Renderer {
    /// Appends the changes of these kinds to `bytes`, and ends the events up to the index
    /// `complete`. Returns the first index, or `None` if no change is of these kinds.
    pub(super) fn render(
        &mut self,
        changes: &[ChangeRow],
        wanted: &Selection,
        complete: LogIndex,
        bytes: &mut Vec<u8>,
    ) -> Option<LogIndex> {
        let mut first_index = None;
        for change in changes.iter().filter(|change| wanted.has(change)) {
            first_index = first_index.or(Some(change.index));
            if self.open == Some(change.index) {
                bytes.push(b',');
            } else {
                self.end_event(bytes);
                self.open = Some(change.index);
                bytes.extend_from_slice(
                    format!("id: {}{}\ndata: [", change.index, wanted.id_suffix).as_bytes(),
                );
            }
            serde_json::to_writer(&mut *bytes, &wanted.shown(change))
                .expect("a change has string keys and plain values, and a Vec accepts every write");
        }
        if self.open.is_some_and(|index| index <= complete) {
            self.end_event(bytes);
        }
        first_index
    }

    /// Whether the bytes so far end within an event.
    pub(super) fn is_open(&self) -> bool {
        self.open.is_some()
    }

    fn end_event(&mut self, bytes: &mut Vec<u8>) {
        if self.open.take().is_some() {
            bytes.extend_from_slice(b"]\n\n");
        }
    }
}
