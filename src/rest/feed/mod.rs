//! Live feeds of changes (server-sent events). Events are rendered once and sent to many
//! subscribers.
//!
//! Subscribers with the same [`FeedOptions`] share a [`Channel`]. Its task reads new changes,
//! renders and compresses them, and wakes the subscribers, which all send the same bytes. A
//! subscriber stores its position in the log only: nothing is buffered for a slow one, and it is
//! disconnected when the shared window no longer has its next event. The task pauses between its
//! iterations, for longer the more subscribers there are, so that feeds do not slow down writes.
//!
//! An event has all changes of one log index, so that a client can resume from every `id`.

mod events;
mod gzip;
mod window;

use std::{collections::BTreeMap, io, pin::pin, sync::Arc, time::Duration};

use axum::body::Body;
use bytes::Bytes;
use futures_util::stream;
use parking_lot::Mutex;
use pygmy_client::api::PAGE_LIMIT_MAX;
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::model::{LogIndex, SourceFilter};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, watch},
    time::{Instant, sleep, sleep_until},
};

pub(super) use self::events::{Kinds, Selection, read_changes};
use self::{
    events::{Renderer, read_slice},
    gzip::{Checksum, Compressor},
    window::{Chunk, End, Next, Segment, Window},
};
use crate::Node;

/// The minimum pause between two segments.
const PAUSE_MIN: Duration = Duration::from_millis(5);

/// The pause for each subscriber. Waking one and sending it a chunk costs about 20 µs, also for a
/// single event. With this pause all subscribers together use at most 2 % of a CPU, and 1,000
/// subscribers get their events once a second.
const PAUSE_PER_SUBSCRIBER: Duration = Duration::from_millis(1);

/// A segment ends at this size. The next one follows without a pause.
const SEGMENT_BYTES_MAX: usize = 256 << 10;

/// The most changes that a subscriber reads from the history at a time, also within one event. It
/// keeps them until its client has read them, in less than 100 bytes each.
const SLICE_CHANGES: usize = 256;
/// Each filter by actor or channel has a task and a window of its own.
const FILTERED_MAX: usize = 32;

/// Feeds end after this time without a quorum, or after two election timeouts if that is longer.
/// The other members may be applying changes meanwhile.
const QUORUM_SILENCE_MAX: Duration = Duration::from_secs(3);

/// The interval at which that is checked.
const QUORUM_CHECK: Duration = Duration::from_millis(500);

/// All live feeds of a node.
pub(super) struct Feeds {
    node: Arc<Node>,
    comment_interval: Duration,
    /// One permit for each subscriber.
    permits: Arc<Semaphore>,
    draining: watch::Receiver<bool>,
    channels: Mutex<BTreeMap<FeedOptions, Arc<Channel>>>,
}

/// The options of a subscriber.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FeedOptions {
    pub(super) wanted: Selection,
    /// Whether the stream is compressed.
    pub(super) gzip: bool,
}

/// The shared part of all subscribers with the same options.
struct Channel {
    window: Mutex<Window>,
    /// Wakes the subscribers. The value is the number of comments so far.
    wake: watch::Sender<u64>,
}

impl Feeds {
    /// Accepts at most `subscribers_max` subscribers. All feeds end when `draining` becomes true or
    /// its sender is dropped.
    pub(super) fn new(
        node: Arc<Node>,
        subscribers_max: usize,
        comment_interval: Duration,
        draining: watch::Receiver<bool>,
    ) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(subscribers_max.min(Semaphore::MAX_PERMITS)));
        let channels = Mutex::default();
        Arc::new(Self { node, comment_interval, permits, draining, channels })
    }

    /// Returns the body of a live feed that begins after an index.
    pub(super) async fn subscribe(
        self: &Arc<Self>,
        options: FeedOptions,
        after: LogIndex,
    ) -> Result<Body, ApiError> {
        if *self.draining.borrow() || self.draining.has_changed().is_err() {
            let detail = "This node is shutting down. Follow the changes at another node.";
            return Err(ApiError::new(Code::ShuttingDown, detail));
        }
        if self.is_cut_off() {
            let detail = "This node has no contact with a leader, and may miss changes. Follow \
                          them at another node, or retry.";
            return Err(ApiError::new(Code::NoLeader, detail));
        }
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
            let detail =
                "This node is at its limit of live feeds. Follow the changes at another node.";
            return Err(ApiError::new(Code::Overloaded, detail));
        };
        // If the history no longer has the index, the reply is an error instead of a feed.
        read_changes(&self.node, after, 1).await?;
        let (channel, wake) = self.join(&options)?;
        let comments = *wake.borrow();
        let subscriber = Subscriber {
            node: Arc::clone(&self.node),
            options,
            channel,
            wake,
            comments,
            position: after,
            stage: Stage::Opening,
            checksum: Checksum::default(),
            skip: 0,
            renderer: Renderer::default(),
            _permit: permit,
        };
        let events = stream::unfold(subscriber, |mut subscriber| async {
            let next = match subscriber.next_bytes().await {
                Some(bytes) => Ok(bytes),
                // Like a lost connection, this makes the client discard the incomplete event.
                None if std::mem::take(&mut subscriber.renderer).is_open() => {
                    Err(io::Error::other("cannot read the rest of an event"))
                }
                None => return None,
            };
            Some((next, subscriber))
        });
        Ok(Body::from_stream(events))
    }

    fn is_cut_off(&self) -> bool {
        let election = self.node.settings().timing.election_max;
        self.node.quorum_silence() > QUORUM_SILENCE_MAX.max(election * 2)
    }

    async fn until_cut_off(&self) {
        while !self.is_cut_off() {
            sleep(QUORUM_CHECK).await;
        }
    }

    /// Returns the channel for these options. Creates it and starts its task for the first
    /// subscriber.
    fn join(
        self: &Arc<Self>,
        options: &FeedOptions,
    ) -> Result<(Arc<Channel>, watch::Receiver<u64>), ApiError> {
        let mut channels = self.channels.lock();
        let is_filtered = |one: &&FeedOptions| one.wanted.source != SourceFilter::default();
        if is_filtered(&options)
            && channels.keys().filter(is_filtered).count() >= FILTERED_MAX
            && !channels.contains_key(options)
        {
            let detail = "This node is at its limit of different filters for live feeds. Follow \
                          the changes without actor and channel, or in pages.";
            return Err(ApiError::new(Code::Overloaded, detail));
        }
        let channel = channels.entry(options.clone()).or_insert_with(|| {
            let newest = self.node.view().index();
            let window = Mutex::new(Window::new(newest));
            let channel = Arc::new(Channel { window, wake: watch::Sender::new(0) });
            tokio::spawn(Arc::clone(self).run(options.clone(), Arc::clone(&channel), newest));
            channel
        });
        Ok((Arc::clone(channel), channel.wake.subscribe()))
    }

    /// The task of a channel: appends new events to its window. Ends after the last subscriber has
    /// left, when the node drains or is cut off, and after a failed read.
    async fn run(
        self: Arc<Self>,
        options: FeedOptions,
        channel: Arc<Channel>,
        mut position: LogIndex,
    ) {
        let read_views = Arc::clone(self.node.read_views());
        let mut draining = self.draining.clone();
        let mut last_sent = Instant::now();
        let mut compressor = options.gzip.then(Compressor::new);
        let mut cut_off = pin!(self.until_cut_off());
        loop {
            tokio::select! {
                () = read_views.wait_past(position) => {}
                () = &mut cut_off => return self.end(options, &channel, End::Draining),
                () = sleep_until(last_sent + self.comment_interval) => {}
                () = channel.wake.closed() => {
                    let mut channels = self.channels.lock();
                    // A new subscriber may have joined since.
                    if channel.wake.receiver_count() == 0 {
                        channels.remove(&options);
                        return;
                    }
                }
                // An error means that the sender was dropped, which also ends all feeds.
                _ = draining.wait_for(|draining| *draining) => {
                    return self.end(options, &channel, End::Draining);
                }
            }
            let next = self.next_segment(&options.wanted, position, compressor.as_mut()).await;
            let (segment, is_full) = match next {
                Ok(found) => found,
                Err(error) => {
                    return self.end(options, &channel, End::Failed(error_event(&error)));
                }
            };
            position = segment.last;
            let has_events = !segment.chunk.bytes.is_empty();
            channel.window.lock().push(segment);
            if has_events || last_sent.elapsed() >= self.comment_interval {
                last_sent = Instant::now();
                channel.wake.send_modify(|comments| *comments += u64::from(!has_events));
            }
            if is_full {
                continue;
            }
            let subscribers = u32::try_from(channel.wake.receiver_count()).unwrap_or(u32::MAX);
            let pause = PAUSE_MIN.max(PAUSE_PER_SUBSCRIBER.saturating_mul(subscribers));
            tokio::select! {
                () = sleep(pause.min(self.comment_interval)) => {}
                _ = draining.wait_for(|draining| *draining) => {}
            }
        }
    }

    /// Renders the changes after an index, and whether the segment has reached its maximum size.
    async fn next_segment(
        &self,
        wanted: &Selection,
        after: LogIndex,
        compressor: Option<&mut Compressor>,
    ) -> Result<(Segment, bool), ApiError> {
        let mut segment = Segment { last: after, ..Segment::default() };
        let (mut bytes, mut first) = (Vec::new(), None);
        let is_full = loop {
            let page = read_changes(&self.node, segment.last, PAGE_LIMIT_MAX).await?;
            segment.last = page.next_after;
            let index = Renderer::default().render(&page.changes, wanted, segment.last, &mut bytes);
            first = first.or(index);
            let is_full = bytes.len() >= SEGMENT_BYTES_MAX;
            if is_full || page.changes.len() < PAGE_LIMIT_MAX {
                break is_full;
            }
        };
        if let Some(first) = first {
            segment.first = first;
            segment.chunk = match compressor {
                Some(compressor) => {
                    let checksum = Arc::new(Checksum::of(&bytes));
                    Chunk { bytes: compressor.compress(&bytes), checksum }
                }
                None => Chunk { bytes: bytes.into(), checksum: Arc::default() },
            };
        }
        Ok((segment, is_full))
    }

    fn end(&self, options: FeedOptions, channel: &Channel, end: End) {
        self.channels.lock().remove(&options);
        channel.window.lock().end(end);
        channel.wake.send_modify(|_| {});
    }
}

/// A comment and an id without an event: it only moves the position from which a client resumes.
fn comment(position: LogIndex, wanted: &Selection) -> String {
    format!(":\nid: {position}{}\n\n", wanted.id_suffix)
}

/// The last event of a feed that ends with an error.
fn error_event(error: &ApiError) -> String {
    let problem = serde_json::to_string(&error.to_problem())
        .expect("a problem has string keys and plain values only");
    format!("event: error\ndata: {problem}\n\n")
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Nothing has been sent.
    Opening,
    /// The position is before the window: the subscriber reads changes from the history.
    CatchingUp,
    /// The subscriber sends the shared chunks.
    Live,
    /// Only the end of the stream is left to send.
    Ending,
    /// The stream has ended.
    Ended,
}

/// One connected client.
struct Subscriber {
    node: Arc<Node>,
    options: FeedOptions,
    channel: Arc<Channel>,
    wake: watch::Receiver<u64>,
    /// The number of comments of the channel that this subscriber has handled.
    comments: u64,
    /// All changes up to this index have been sent.
    position: LogIndex,
    stage: Stage,
    /// The checksum of all data sent, for a compressed stream.
    checksum: Checksum,
    /// The number of changes that were read of the index after `position`.
    skip: u64,
    renderer: Renderer,
    _permit: OwnedSemaphorePermit,
}

impl Subscriber {
    /// The next bytes to send, or `None` at the end. Called only when the connection can send more,
    /// so nothing accumulates in memory.
    async fn next_bytes(&mut self) -> Option<Bytes> {
        match self.stage {
            Stage::Ended => return None,
            Stage::Ending => return self.end(),
            // Even a client that is disconnected before the first change can resume.
            Stage::Opening => {
                self.stage = Stage::CatchingUp;
                let header = if self.options.gzip { gzip::header() } else { Bytes::new() };
                let comment = self.encode(comment(self.position, &self.options.wanted).as_bytes());
                return Some([header, comment].concat().into());
            }
            Stage::CatchingUp | Stage::Live => {}
        }
        loop {
            if self.skip > 0 {
                match self.read_history(self.position + 1).await {
                    None if self.stage != Stage::Ended => continue,
                    bytes => return bytes,
                }
            }
            let comments = *self.wake.borrow_and_update();
            let is_comment_due = std::mem::replace(&mut self.comments, comments) != comments;
            let next = self.channel.window.lock().next_after(self.position);
            match next {
                Next::Chunk(chunk, last) => {
                    self.stage = Stage::Live;
                    self.position = last;
                    self.checksum.add(&chunk.checksum);
                    return Some(chunk.bytes);
                }
                // A comment keeps the connection open and moves the position to resume from.
                Next::UpToDate(last) if is_comment_due => {
                    self.position = self.position.max(last);
                    return Some(
                        self.encode(comment(self.position, &self.options.wanted).as_bytes()),
                    );
                }
                Next::UpToDate(_) => {
                    self.stage = Stage::Live;
                    if self.wake.changed().await.is_err() {
                        return self.end();
                    }
                }
                Next::Evicted if self.stage == Stage::Live => {
                    let position = self.position;
                    tracing::debug!(position, "a subscriber is too slow and is disconnected");
                    return self.end();
                }
                Next::Evicted => {
                    if let Some(bytes) = self.read_history(LogIndex::MAX).await {
                        return Some(bytes);
                    }
                }
                Next::Partial(last) => {
                    if let Some(bytes) = self.read_history(last).await {
                        return Some(bytes);
                    }
                }
                Next::Ended(End::Draining) => return self.end(),
                Next::Ended(End::Failed(event)) => {
                    self.stage = Stage::Ending;
                    return Some(self.encode(event.as_bytes()));
                }
            }
        }
    }

    /// Reads the next slice of the history, up to an index. `None` if there is nothing to send.
    async fn read_history(&mut self, last: LogIndex) -> Option<Bytes> {
        let mut slice = match read_slice(&self.node, self.position, self.skip, SLICE_CHANGES).await
        {
            Ok(slice) => slice,
            // The client gets the error when it resumes.
            Err(_) if self.renderer.is_open() => {
                self.stage = Stage::Ended;
                return None;
            }
            Err(error) => {
                self.stage = Stage::Ending;
                return Some(self.encode(error_event(&error).as_bytes()));
            }
        };
        slice.changes.retain(|change| change.index <= last);
        let complete = slice.next_after.min(last);
        if complete > self.position {
            (self.position, self.skip) = (complete, 0);
        }
        self.skip += slice.changes.iter().filter(|change| change.index > complete).count() as u64;
        let mut bytes = Vec::new();
        self.renderer.render(&slice.changes, &self.options.wanted, complete, &mut bytes);
        if bytes.is_empty() {
            tokio::task::yield_now().await;
            return None;
        }
        Some(self.encode(&bytes))
    }

    /// Encodes data for this stream only.
    fn encode(&mut self, bytes: &[u8]) -> Bytes {
        if !self.options.gzip {
            return Bytes::copy_from_slice(bytes);
        }
        self.checksum.add(&Checksum::of(bytes));
        gzip::stored(bytes)
    }

    fn end(&mut self) -> Option<Bytes> {
        self.stage = Stage::Ended;
        self.options.gzip.then(|| gzip::trailer(&self.checksum))
    }
}
