//! The watchdog of a connection: the notes of its socket and its requests, and the verdict on them.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use tokio::time::Instant;

use super::Limits;

/// A time that may be unset: milliseconds since the connection was accepted, plus one.
#[derive(Debug, Default)]
struct Mark(AtomicU64);

impl Mark {
    fn clear(&self) {
        self.0.store(0, Ordering::Relaxed);
    }

    fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed) != 0
    }
}

/// Notes of one connection. Written by the tasks that serve it, read by its watchdog.
///
/// - `active` counts the requests between their header section and the end of their reply.
/// - `head` is set while a part of a header section has arrived.
/// - `idle` is set while there is no request.
/// - `blocked` is set while the client reads nothing.
#[derive(Debug)]
pub(super) struct Activity {
    start: Instant,
    active: AtomicUsize,
    had_request: AtomicBool,
    http2: AtomicBool,
    head: Mark,
    idle: Mark,
    blocked: Mark,
    /// Whether a reply that ends with the connection is incomplete.
    unfinished: AtomicBool,
    /// Whether a request was refused before it was read to its end.
    has_unread: AtomicBool,
    /// The HTTP/2 streams with a chunk that the client does not read, and since when. HTTP/2 has
    /// flow control for each stream, so the socket does not show this.
    blocked_streams: Mutex<BTreeMap<u64, Instant>>,
    streams: AtomicU64,
}

/// The action for a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Keep,
    /// The connection is idle, or one of its streams is blocked: close it gracefully.
    Close,
    /// The client has exceeded a time limit: close it at once.
    Abort(&'static str),
}

impl Activity {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self {
            start: Instant::now(),
            active: AtomicUsize::new(0),
            had_request: AtomicBool::new(false),
            http2: AtomicBool::new(false),
            head: Mark::default(),
            idle: Mark::default(),
            blocked: Mark::default(),
            unfinished: AtomicBool::new(false),
            has_unread: AtomicBool::new(false),
            blocked_streams: Mutex::default(),
            streams: AtomicU64::new(0),
        })
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX - 1)
    }

    fn set(&self, mark: &Mark) {
        if !mark.is_set() {
            mark.0.store(self.now_ms() + 1, Ordering::Relaxed);
        }
    }

    fn longer_than(&self, mark: &Mark, limit: Duration) -> bool {
        let since = mark.0.load(Ordering::Relaxed);
        since != 0 && Duration::from_millis((self.now_ms() + 1).saturating_sub(since)) > limit
    }

    /// Notes bytes from the client.
    pub(super) fn bytes_read(&self) {
        // On HTTP/2 there are also frames between requests, for example pings.
        if self.active.load(Ordering::Relaxed) == 0 && !self.http2.load(Ordering::Relaxed) {
            self.set(&self.head);
        }
    }

    /// Notes that the client reads nothing.
    pub(super) fn write_blocked(&self) {
        self.set(&self.blocked);
    }

    /// Notes that the client has read bytes.
    pub(super) fn write_resumed(&self) {
        if self.blocked.is_set() {
            self.blocked.clear();
        }
    }

    /// Notes that all replies are sent and the connection ends regularly.
    pub(super) fn finished(&self) {
        self.unfinished.store(false, Ordering::Relaxed);
    }

    /// Whether a client could take a truncated reply for a complete one, if the connection closes
    /// now.
    pub(super) fn is_unfinished(&self) -> bool {
        self.unfinished.load(Ordering::Relaxed)
    }

    /// Notes that a request was refused while the client may still be sending it.
    pub(super) fn leave_unread(&self) {
        self.has_unread.store(true, Ordering::Relaxed);
    }

    /// Whether the client may still be sending a refused request.
    pub(super) fn has_unread(&self) -> bool {
        self.has_unread.load(Ordering::Relaxed)
    }

    /// Whether there is neither a request nor a part of one.
    pub(super) fn is_between_requests(&self) -> bool {
        self.active.load(Ordering::Relaxed) == 0 && !self.head.is_set()
    }

    /// Whether a part of a header section has arrived, and no request is active.
    pub(super) fn in_head(&self) -> bool {
        self.head.is_set() && self.active.load(Ordering::Relaxed) == 0
    }

    /// Starts a request: its header section is complete. It ends when the returned value is
    /// dropped.
    pub(super) fn start_request(self: &Arc<Self>, http2: bool) -> ActiveRequest {
        self.active.fetch_add(1, Ordering::Relaxed);
        self.had_request.store(true, Ordering::Relaxed);
        self.http2.store(http2, Ordering::Relaxed);
        self.head.clear();
        self.idle.clear();
        let stream = http2.then(|| self.streams.fetch_add(1, Ordering::Relaxed));
        ActiveRequest { activity: Arc::clone(self), stream }
    }

    /// Compares the notes with the limits.
    pub(super) fn verdict(&self, limits: &Limits) -> Verdict {
        if self.longer_than(&self.blocked, limits.write_timeout) {
            return Verdict::Abort("the client does not read its reply");
        }
        if self.active.load(Ordering::Relaxed) > 0 {
            let streams = self.blocked_streams.lock();
            let is_blocked = streams.values().any(|since| since.elapsed() > limits.write_timeout);
            return if is_blocked { Verdict::Close } else { Verdict::Keep };
        }
        if self.longer_than(&self.head, limits.header_timeout) {
            return Verdict::Abort("the header section took too long");
        }
        if !self.had_request.load(Ordering::Relaxed) && !self.head.is_set() {
            return match self.start.elapsed() > limits.first_byte_timeout {
                true => Verdict::Abort("the client sent nothing"),
                false => Verdict::Keep,
            };
        }
        match self.longer_than(&self.idle, limits.idle_timeout) {
            true => Verdict::Close,
            false => Verdict::Keep,
        }
    }
}

/// An active request: its header section is complete, and its reply is not.
#[derive(Debug)]
pub(super) struct ActiveRequest {
    activity: Arc<Activity>,
    /// The number of its HTTP/2 stream.
    stream: Option<u64>,
}

impl ActiveRequest {
    pub(super) fn is_http2(&self) -> bool {
        self.stream.is_some()
    }

    /// Notes that only a regular end of the connection completes the reply.
    pub(super) fn reply_ends_with_connection(&self) {
        self.activity.unfinished.store(true, Ordering::Relaxed);
    }

    /// See [`Activity::leave_unread`].
    pub(super) fn leave_unread(&self) {
        self.activity.leave_unread();
    }

    /// Notes that a chunk of the reply is ready for the client.
    pub(super) fn chunk_ready(&self) {
        if let Some(stream) = self.stream {
            self.activity.blocked_streams.lock().insert(stream, Instant::now());
        }
    }

    /// Notes that the client can receive the next chunk.
    pub(super) fn chunk_taken(&self) {
        if let Some(stream) = self.stream {
            self.activity.blocked_streams.lock().remove(&stream);
        }
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        self.chunk_taken();
        if self.activity.active.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.activity.set(&self.activity.idle);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits() -> Limits {
        Limits {
            first_byte_timeout: Duration::from_secs(1),
            header_timeout: Duration::from_secs(2),
            idle_timeout: Duration::from_secs(10),
            write_timeout: Duration::from_secs(5),
            ..Limits::default()
        }
    }

    async fn after(activity: &Activity, seconds: u64) -> Verdict {
        tokio::time::advance(Duration::from_millis(seconds * 1000 + 2)).await;
        activity.verdict(&limits())
    }

    #[tokio::test(start_paused = true)]
    async fn silent_connection_is_aborted() {
        let activity = Activity::new();
        assert_eq!(activity.verdict(&limits()), Verdict::Keep);
        assert!(matches!(after(&activity, 1).await, Verdict::Abort(_)));
    }

    #[tokio::test(start_paused = true)]
    async fn slow_header_section_is_aborted() {
        let activity = Activity::new();
        activity.bytes_read();
        assert_eq!(after(&activity, 1).await, Verdict::Keep);
        activity.bytes_read();
        assert!(matches!(after(&activity, 1).await, Verdict::Abort(_)));
    }

    #[tokio::test(start_paused = true)]
    async fn connection_with_active_request_is_not_idle() {
        let activity = Activity::new();
        activity.bytes_read();
        let request = activity.start_request(false);
        assert_eq!(after(&activity, 100).await, Verdict::Keep);
        drop(request);
        assert_eq!(after(&activity, 9).await, Verdict::Keep);
        assert_eq!(after(&activity, 1).await, Verdict::Close);
    }

    #[tokio::test(start_paused = true)]
    async fn unread_reply_aborts_connection() {
        let activity = Activity::new();
        let _request = activity.start_request(false);
        activity.write_blocked();
        assert_eq!(after(&activity, 4).await, Verdict::Keep);
        activity.write_resumed();
        activity.write_blocked();
        assert_eq!(after(&activity, 4).await, Verdict::Keep);
        assert!(matches!(after(&activity, 1).await, Verdict::Abort(_)));
    }

    #[tokio::test(start_paused = true)]
    async fn http2_frames_between_requests_are_ignored() {
        let activity = Activity::new();
        activity.bytes_read();
        drop(activity.start_request(true));
        activity.bytes_read();
        assert_eq!(after(&activity, 3).await, Verdict::Keep);
        assert_eq!(after(&activity, 7).await, Verdict::Close);
    }
}
