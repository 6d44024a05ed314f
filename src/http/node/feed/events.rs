//! Reads changes and renders them as server-sent events.

use std::sync::Arc;

use pygmy_storage::{
    changes::{Change, ChangeKind, ChangePage, Changes},
    ids::LogIndex,
};

use crate::{
    api,
    http::{
        node::{
            Node,
            blocking::{read_blocking, read_in_place},
            render,
        },
        problem::{ApiError, Code},
    },
};

/// A set of kinds of changes, one bit for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::http::node) struct Kinds(u32);

impl Kinds {
    fn bit(kind: ChangeKind) -> u32 {
        1 << kind as u32
    }

    pub(in crate::http::node) fn has(self, kind: ChangeKind) -> bool {
        self.0 & Self::bit(kind) != 0
    }
}

impl FromIterator<ChangeKind> for Kinds {
    fn from_iter<I: IntoIterator<Item = ChangeKind>>(kinds: I) -> Self {
        Self(kinds.into_iter().fold(0, |bits, kind| bits | Self::bit(kind)))
    }
}

/// Reads about `limit` changes after an index. All changes of one index are on the same page.
pub(in crate::http::node) async fn read_changes(
    node: &Arc<Node>,
    after: LogIndex,
    limit: usize,
) -> Result<ChangePage, ApiError> {
    crate::http::node::node_api::check_divergence(node)?;
    let view = node.view();
    let is_in_memory = view.state.changes_are_in_memory(after);
    let read = move || view.changes(after, limit);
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

/// Appends the changes of these kinds to `bytes`, as one event for each log index. Returns the
/// first index, or `None` if no change is of these kinds.
pub(super) fn render_events(
    changes: &[Change],
    kinds: Kinds,
    bytes: &mut Vec<u8>,
) -> Option<LogIndex> {
    let mut first_index = None;
    for changes in changes.chunk_by(|a, b| a.index == b.index) {
        let wanted = changes.iter().filter(|change| kinds.has(change.kind));
        let wanted: Vec<api::Change> = wanted.map(render::change).collect();
        let Some(first) = wanted.first() else { continue };
        first_index = first_index.or(Some(first.index));
        bytes.extend_from_slice(format!("id: {}\ndata: ", first.index).as_bytes());
        serde_json::to_writer(&mut *bytes, &wanted)
            .expect("a change has string keys and plain values, and a Vec accepts every write");
        bytes.extend_from_slice(b"\n\n");
    }
    first_index
}
