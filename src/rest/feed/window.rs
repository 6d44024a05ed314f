//! The newest events of a channel, rendered. Subscribers that keep up send them from here.

use std::{collections::VecDeque, sync::Arc};

use bytes::Bytes;
use pygmy_storage::model::LogIndex;

use super::gzip::Checksum;

/// The maximum size of a window. On a busy store it holds the events of several seconds. A
/// subscriber that lags further behind is disconnected.
pub(super) const WINDOW_BYTES_MAX: usize = 4 << 20;

/// The rendered events of a range of the log.
#[derive(Debug, Clone, Default)]
pub(super) struct Segment {
    /// The log index of its first event.
    pub(super) first: LogIndex,
    /// The last log index that it covers.
    pub(super) last: LogIndex,
    pub(super) chunk: Chunk,
}

/// Bytes that subscribers send unchanged.
#[derive(Debug, Clone, Default)]
pub(super) struct Chunk {
    pub(super) bytes: Bytes,
    /// The checksum of the uncompressed data.
    pub(super) checksum: Arc<Checksum>,
}

/// Why a channel ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum End {
    /// The node is shutting down, or is cut off. Another one may continue the feed.
    Draining,
    /// Reading the changes failed. The text is the error event for the subscribers.
    Failed(String),
}

/// What a subscriber finds after its position.
#[derive(Debug)]
pub(super) enum Next {
    /// The chunk to send, and the last log index that it covers.
    Chunk(Chunk, LogIndex),
    /// The position is inside a segment. The subscriber must read the rest, up to this log index,
    /// from the history.
    Partial(LogIndex),
    /// No event yet. All changes up to this log index are of other kinds.
    UpToDate(LogIndex),
    /// The next events have been evicted from the window.
    Evicted,
    /// The channel has ended, and no event is left.
    Ended(End),
}

/// The newest segments. Changes between two segments are of other kinds.
#[derive(Debug)]
pub(super) struct Window {
    /// The window covers the log after this index ...
    after: LogIndex,
    /// ... up to and including this one.
    last: LogIndex,
    segments: VecDeque<Segment>,
    bytes: usize,
    end: Option<End>,
}

impl Window {
    pub(super) fn new(after: LogIndex) -> Self {
        Self { after, last: after, segments: VecDeque::new(), bytes: 0, end: None }
    }

    /// Appends a segment and evicts the oldest ones above the maximum size. One segment always
    /// stays.
    pub(super) fn push(&mut self, segment: Segment) {
        self.last = segment.last;
        if segment.chunk.bytes.is_empty() {
            return;
        }
        self.bytes += segment.chunk.bytes.len();
        self.segments.push_back(segment);
        while self.bytes > WINDOW_BYTES_MAX && self.segments.len() > 1 {
            let Some(oldest) = self.segments.pop_front() else { break };
            self.bytes -= oldest.chunk.bytes.len();
            self.after = oldest.last;
        }
    }

    pub(super) fn end(&mut self, end: End) {
        self.end = Some(end);
    }

    /// The next events for a subscriber that has everything up to an index.
    pub(super) fn next_after(&self, after: LogIndex) -> Next {
        if self.end == Some(End::Draining) {
            return Next::Ended(End::Draining);
        }
        if after < self.after {
            return Next::Evicted;
        }
        let position = self.segments.partition_point(|segment| segment.last <= after);
        match (self.segments.get(position), &self.end) {
            (Some(segment), _) if after < segment.first => {
                Next::Chunk(segment.chunk.clone(), segment.last)
            }
            (Some(segment), _) => Next::Partial(segment.last),
            (None, Some(end)) => Next::Ended(end.clone()),
            (None, None) => Next::UpToDate(self.last),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn segment(first: LogIndex, last: LogIndex, text: &str) -> Segment {
        let bytes = Bytes::copy_from_slice(text.as_bytes());
        Segment { first, last, chunk: Chunk { bytes, checksum: Arc::default() } }
    }

    /// The next events after an index, in short.
    fn next(window: &Window, after: LogIndex) -> String {
        match window.next_after(after) {
            Next::Chunk(chunk, last) => {
                format!("{} to {last}", std::str::from_utf8(&chunk.bytes).unwrap())
            }
            Next::Partial(last) => format!("partial to {last}"),
            Next::UpToDate(last) => format!("up to date to {last}"),
            Next::Evicted => "evicted".to_owned(),
            Next::Ended(End::Draining) => "draining".to_owned(),
            Next::Ended(End::Failed(error)) => error,
        }
    }

    #[test]
    fn window_finds_next_events_for_any_position() {
        let mut window = Window::new(10);
        assert_eq!(next(&window, 10), "up to date to 10");
        window.push(segment(12, 14, "abc"));
        window.push(segment(20, 20, "d"));
        assert_eq!(next(&window, 9), "evicted");
        for before in [10, 11] {
            assert_eq!(next(&window, before), "abc to 14");
        }
        for inside in [12, 13] {
            assert_eq!(next(&window, inside), "partial to 14");
        }
        assert_eq!(next(&window, 14), "d to 20");
        // A segment without events only moves the end of the window.
        window.push(segment(0, 30, ""));
        assert_eq!(next(&window, 14), "d to 20");
        // A subscriber that has seen newer events at another node waits.
        for ahead in [20, 99] {
            assert_eq!(next(&window, ahead), "up to date to 30");
        }
        window.push(segment(31, 31, "e"));
        assert_eq!(next(&window, 20), "e to 31");
    }

    #[test]
    fn window_evicts_oldest_segments() {
        let mut window = Window::new(0);
        let text = "x".repeat(WINDOW_BYTES_MAX / 4);
        for index in 1..=9 {
            window.push(segment(index, index, &text));
        }
        assert!(window.bytes <= WINDOW_BYTES_MAX && window.segments.len() == 4);
        assert_eq!(next(&window, 4), "evicted");
        assert!(next(&window, 5).ends_with(" to 6"));
        // The newest segment stays, whatever its size.
        window.push(segment(10, 10, &"x".repeat(2 * WINDOW_BYTES_MAX)));
        assert!(next(&window, 9).ends_with(" to 10"));
    }

    #[test]
    fn failure_follows_remaining_events_but_drain_does_not() {
        let mut window = Window::new(0);
        window.push(segment(1, 1, "a"));
        window.end(End::Failed("error".to_owned()));
        assert_eq!(next(&window, 0), "a to 1");
        assert_eq!(next(&window, 1), "error");
        window.end(End::Draining);
        assert_eq!(next(&window, 0), "draining");
    }
}
