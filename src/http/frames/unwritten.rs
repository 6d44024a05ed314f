//! A budget for the answers that the clients of all connections for frames have not read yet.
//!
//! Each connection bounds its own answers, but not their sum over all connections.

use std::{
    io,
    pin::Pin,
    sync::{
        Arc,
        atomic::{
            AtomicUsize,
            Ordering::{Acquire, Relaxed, Release},
        },
    },
    task::{Context, Poll, ready},
};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// From this many unwritten bytes on all connections, answers to reads are refused.
const READ_BUDGET_BYTES: usize = 16 << 20;
/// The same for writes. It is higher, so that unread pages cost no write its reply.
const WRITE_BUDGET_BYTES: usize = 48 << 20;
/// This much on a connection is never refused, so that a stalled facade leaves others their orders.
const FREE_BYTES: usize = 128 << 10;

/// The unwritten bytes of one connection, which are part of a total.
pub(super) struct Unwritten {
    own: AtomicUsize,
    total: Arc<AtomicUsize>,
}

impl Unwritten {
    pub(super) fn new(total: Arc<AtomicUsize>) -> Arc<Self> {
        Arc::new(Self { own: AtomicUsize::new(0), total })
    }

    pub(super) fn has_room(&self, bytes: usize, is_read: bool) -> bool {
        let budget = if is_read { READ_BUDGET_BYTES } else { WRITE_BUDGET_BYTES };
        self.total.load(Relaxed) < budget || self.own.load(Relaxed) + bytes <= FREE_BYTES
    }

    /// Counts an answer until it is written.
    pub(super) fn add(&self, bytes: usize) {
        self.total.fetch_add(bytes, Relaxed);
        self.own.fetch_add(bytes, Release);
    }

    /// Refusals and the headers of frames are written too, but were not counted.
    fn note_written(&self, bytes: usize) {
        // Only the task of the connection subtracts, so the count does not fall meanwhile.
        let bytes = bytes.min(self.own.load(Acquire));
        self.own.fetch_sub(bytes, Relaxed);
        self.total.fetch_sub(bytes, Relaxed);
    }
}

impl Drop for Unwritten {
    fn drop(&mut self) {
        self.note_written(usize::MAX);
    }
}

/// A stream that lowers the count of its connection at each flush: answers are written in batches,
/// and stay in memory until then.
pub(super) struct CountedStream<S> {
    inner: S,
    unflushed: usize,
    unwritten: Arc<Unwritten>,
}

impl<S> CountedStream<S> {
    pub(super) fn new(inner: S, unwritten: Arc<Unwritten>) -> Self {
        Self { inner, unflushed: 0, unwritten }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for CountedStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CountedStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.inner).poll_write(cx, buf))?;
        self.unflushed += written;
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.inner).poll_flush(cx))?;
        let flushed = std::mem::take(&mut self.unflushed);
        self.unwritten.note_written(flushed);
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, sink};

    use super::*;

    #[tokio::test]
    async fn connections_share_budget_until_written_or_closed() {
        let total = Arc::default();
        let [stalled, other] = [(); 2].map(|()| Unwritten::new(Arc::clone(&total)));
        let fits = |bytes| other.has_room(bytes, true);
        stalled.add(READ_BUDGET_BYTES);
        assert!(!fits(FREE_BYTES + 1) && fits(FREE_BYTES));
        other.add(FREE_BYTES);
        assert!(!fits(1));
        assert!(other.has_room(1, false), "writes have a higher budget");

        let mut stream = CountedStream::new(sink(), Arc::clone(&other));
        stream.write_all(&vec![0; 2 * FREE_BYTES]).await.unwrap();
        assert!(!fits(1));
        stream.flush().await.unwrap();
        assert_eq!(total.load(Relaxed), READ_BUDGET_BYTES);
        drop(stalled);
        assert!(fits(FREE_BYTES + 1));
    }
}
