//! Multiplexed calls on one connection, as frames.
//!
//! A call is `bytes of the body: u32 | number: u64 | body`, an answer `bytes of the body: u32 |
//! number: u64 | kind: u8 | body`, all little-endian. Any number of calls are in flight at once,
//! and answers come in any order. The server starts the calls in the order in which they were sent:
//! each one before it reads the next.
//!
//! A server that shuts down sends GOAWAY: the client starts no new calls, waits for the pending
//! answers, and closes the connection.

mod client;
mod reader;
mod server;
mod write_timeout;

use std::{pin::Pin, time::Duration};

use tokio::{
    sync::mpsc,
    time::{Instant, Sleep},
};

pub use self::{
    client::Link,
    server::{Limits, serve},
};
use crate::coalesce::coalesce;

/// The most frames that are written together.
const WRITE_MAX: usize = 64;
const BUFFER_BYTES: usize = 64 << 10;

const CALL_HEAD_BYTES: usize = 12;
const ANSWER_HEAD_BYTES: usize = 13;

const REPLY: u8 = 0;
const REFUSAL: u8 = 1;
const GOAWAY: u8 = 2;

/// The answer to a call.
pub enum Answer {
    /// The reply.
    Reply(Vec<u8>),
    /// The server's reason for giving no reply.
    Refusal(Vec<u8>),
}

/// When queued frames are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writes {
    /// Immediately: other nodes wait for each frame.
    Immediate,
    /// While other calls are in flight, after one yield to the scheduler, together with the frames
    /// that were queued in between. For connections with many callers, where one system call can
    /// serve several.
    Coalesced,
}

impl std::fmt::Debug for Answer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Answer")
    }
}

impl Writes {
    /// Adds more queued frames to a write. `others` says whether other calls are in flight.
    async fn coalesce<T>(
        self,
        others: bool,
        sent: &mut mpsc::UnboundedReceiver<T>,
        frames: &mut Vec<T>,
    ) {
        if self == Self::Immediate || !others {
            return;
        }
        coalesce(frames, WRITE_MAX, || sent.try_recv().ok()).await;
    }
}

/// The head of an answer. Without its last byte, the kind, it is the head of a call.
fn head(
    number: u64,
    kind: u8,
    body: &[u8],
    body_bytes_max: usize,
) -> std::io::Result<[u8; ANSWER_HEAD_BYTES]> {
    let length = u32::try_from(body.len()).ok().filter(|_| body.len() <= body_bytes_max);
    let length = length
        .ok_or_else(|| std::io::Error::other("a body exceeds the limit of the connection"))?;
    let mut head = [kind; ANSWER_HEAD_BYTES];
    head[..4].copy_from_slice(&length.to_le_bytes());
    head[4..CALL_HEAD_BYTES].copy_from_slice(&number.to_le_bytes());
    Ok(head)
}

/// A timeout that reuses a timer: postponing one costs much less than starting and ending one.
async fn within<T>(
    mut timer: Pin<&mut Sleep>,
    time: Duration,
    work: impl Future<Output = T>,
) -> Option<T> {
    timer.as_mut().reset(Instant::now() + time);
    tokio::select! {
        biased;
        done = work => Some(done),
        () = timer => None,
    }
}
