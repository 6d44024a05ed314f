//! The server of a connection: reads calls, runs their handlers, and writes the answers.
//!
//! Back-pressure: it reads no further call while too many are in flight, or while the client does
//! not read the answers.

use std::{
    future::Future,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::Poll,
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    sync::{Notify, OwnedSemaphorePermit, Semaphore, mpsc},
    time::sleep,
};

use super::{
    BUFFER_BYTES, CALL_HEAD_BYTES, GOAWAY, REFUSAL, REPLY, WRITE_MAX, Writes, head,
    reader::FrameReader, within, write_timeout::StallTimeout,
};

/// The idle time after which the server closes the connection.
const SERVER_IDLE_MAX: Duration = Duration::from_secs(90);

/// The bytes of unwritten answers above which no further calls are read.
const UNWRITTEN_BYTES_MAX: usize = 16 << 20;

/// The bytes of unwritten answers above which the answers of running calls are replaced by
/// refusals, so that memory is bounded.
const UNWRITTEN_BYTES_REFUSED: usize = 64 << 20;

/// The number of a GOAWAY frame. No call has it, because calls are counted from 0.
const GOAWAY_NUMBER: u64 = u64::MAX;

/// The limits of one connection.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The most concurrent calls. A call counts until its answer is written; further calls are left
    /// unread.
    pub calls_max: usize,
    /// The most bytes of a call's body. A longer one closes the connection, unread.
    pub call_bytes_max: usize,
    /// The most bytes of an answer's body. The client gets a refusal instead of a longer one.
    pub answer_bytes_max: usize,
    /// When answers are written.
    pub writes: Writes,
}

/// An answer that is not written yet.
struct PendingAnswer {
    number: u64,
    kind: u8,
    body: Vec<u8>,
    /// The permit of its call, held until the answer is written. GOAWAY has none.
    _permit: Option<OwnedSemaphorePermit>,
}

/// The answers of a connection that are not written yet. The channel is unbounded, but each answer
/// holds one of `calls_max` permits, and their bytes are limited: see [`UNWRITTEN_BYTES_MAX`] and
/// [`UNWRITTEN_BYTES_REFUSED`].
struct AnswerQueue {
    answers: mpsc::UnboundedSender<PendingAnswer>,
    bytes: AtomicUsize,
    /// Notified when answers were written.
    written: Notify,
    answer_bytes_max: usize,
}

impl AnswerQueue {
    fn push(&self, number: u64, answer: Result<Vec<u8>, Vec<u8>>, permit: OwnedSemaphorePermit) {
        let (kind, body) = match answer {
            Ok(body) if body.len() > self.answer_bytes_max => {
                (REFUSAL, b"the answer exceeds the limit of a frame".to_vec())
            }
            Ok(body) if self.bytes.load(Ordering::Relaxed) > UNWRITTEN_BYTES_REFUSED => {
                drop(body);
                (REFUSAL, b"too many answers are unread by the client".to_vec())
            }
            Ok(body) => (REPLY, body),
            Err(refusal) => (REFUSAL, refusal),
        };
        self.bytes.fetch_add(body.len(), Ordering::Relaxed);
        // The receiver is gone if the connection was closed.
        let _ = self.answers.send(PendingAnswer { number, kind, body, _permit: Some(permit) });
    }

    fn note_written(&self, bytes: usize) {
        self.bytes.fetch_sub(bytes, Ordering::Relaxed);
        self.written.notify_one();
    }

    /// Waits until the client has read enough of its answers.
    async fn wait_for_room(&self) {
        while self.bytes.load(Ordering::Relaxed) > UNWRITTEN_BYTES_MAX {
            self.written.notified().await;
        }
    }
}

/// Answers the calls on a connection until it closes, or until `answer` returns `None`. An error of
/// `answer` is sent as a refusal. When `shutdown` resolves, the server sends GOAWAY and continues
/// until the client closes the connection. A client that does not read its answers is disconnected.
pub async fn serve(
    stream: impl AsyncRead + AsyncWrite + Send + 'static,
    limits: Limits,
    shutdown: impl Future<Output = ()> + Send,
    answer: impl Fn(Bytes) -> Option<BoxFuture<'static, Result<Vec<u8>, Vec<u8>>>>,
) {
    let (input, output) = tokio::io::split(stream);
    let (answers, answered) = mpsc::unbounded_channel();
    let queue = Arc::new(AnswerQueue {
        answers,
        bytes: AtomicUsize::new(0),
        written: Notify::new(),
        answer_bytes_max: limits.answer_bytes_max,
    });
    // One permit for each call in progress.
    let permits = Arc::new(Semaphore::new(limits.calls_max));
    let goaway = async {
        shutdown.await;
        let goaway =
            PendingAnswer { number: GOAWAY_NUMBER, kind: GOAWAY, body: Vec::new(), _permit: None };
        // The receiver is gone if the connection was closed.
        let _ = queue.answers.send(goaway);
        std::future::pending().await
    };
    // Reads and writes in one task, so that immediate answers are written in the same iteration.
    // When it ends, answers of running calls are dropped.
    let ended = tokio::select! {
        biased;
        ended = read_calls(input, (limits, &permits), &queue, answer) => ended,
        ended = write_answers(output, answered, (limits, &permits), &queue) => ended,
        ended = goaway => ended,
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a connection for calls was closed");
    }
}

async fn read_calls(
    input: impl AsyncRead + Unpin,
    (limits, permits): (Limits, &Arc<Semaphore>),
    queue: &Arc<AnswerQueue>,
    answer: impl Fn(Bytes) -> Option<BoxFuture<'static, Result<Vec<u8>, Vec<u8>>>>,
) -> std::io::Result<()> {
    let mut input = FrameReader::new(input, CALL_HEAD_BYTES, limits.call_bytes_max);
    let mut timer = pin!(sleep(SERVER_IDLE_MAX));
    loop {
        queue.wait_for_room().await;
        let Some((number, body)) = input.take()? else {
            match within(timer.as_mut(), SERVER_IDLE_MAX, input.fill()).await {
                Some(filled) => filled?,
                // A long call may still be running.
                None if permits.available_permits() < limits.calls_max => {}
                None => return Ok(()),
            }
            continue;
        };
        let Ok(permit) = permits.clone().acquire_owned().await else { return Ok(()) };
        // As a `Vec`, the body has memory of its own: a slice would keep the whole read buffer.
        let Some(mut reply) = answer(Vec::from(body).into()) else { return Ok(()) };
        // Polled here once, in the order of arrival: an append reaches the Raft core before the
        // next one is read.
        match futures_util::poll!(&mut reply) {
            Poll::Ready(reply) => queue.push(number, reply, permit),
            Poll::Pending => {
                let queue = queue.clone();
                tokio::spawn(async move { queue.push(number, reply.await, permit) });
            }
        }
    }
}

async fn write_answers(
    output: impl AsyncWrite + Unpin,
    mut answered: mpsc::UnboundedReceiver<PendingAnswer>,
    (limits, permits): (Limits, &Semaphore),
    queue: &AnswerQueue,
) -> std::io::Result<()> {
    let mut output = BufWriter::with_capacity(BUFFER_BYTES, StallTimeout::new(output));
    let mut answers = Vec::new();
    while answered.recv_many(&mut answers, WRITE_MAX).await > 0 {
        let others = limits.calls_max - permits.available_permits() > answers.len();
        limits.writes.coalesce(others, &mut answered, &mut answers).await;
        let bytes = answers.iter().map(|reply| reply.body.len()).sum();
        for PendingAnswer { number, kind, body, .. } in &answers {
            output.write_all(&head(*number, *kind, body, limits.answer_bytes_max)?).await?;
            output.write_all(body).await?;
        }
        output.flush().await?;
        answers.clear();
        queue.note_written(bytes);
    }
    Ok(())
}

#[cfg(test)]
pub(super) mod tests {
    use std::sync::atomic::AtomicBool;

    use tokio::time::{Instant, timeout};

    use super::{
        super::{Answer, Link, write_timeout::WRITE_TIMEOUT},
        *,
    };

    pub(in crate::link) const LIMITS: Limits = Limits {
        calls_max: 1024,
        call_bytes_max: 1 << 20,
        answer_bytes_max: 1 << 20,
        writes: Writes::Coalesced,
    };

    #[tokio::test(start_paused = true)]
    async fn oversized_frame_closes_connection_unread() {
        let (mut near, far) = tokio::io::duplex(1 << 10);
        let called = Arc::new(AtomicBool::new(false));
        let seen = called.clone();
        let serving = tokio::spawn(serve(far, LIMITS, std::future::pending(), move |_| {
            seen.store(true, Ordering::Relaxed);
            None
        }));
        near.write_u32_le(u32::MAX).await.unwrap();
        near.write_u64_le(1).await.unwrap();
        serving.await.unwrap();
        assert!(!called.load(Ordering::Relaxed));
    }

    #[tokio::test(start_paused = true)]
    async fn idle_time_counts_from_last_call() {
        let (mut near, _) = sized(LIMITS);
        sleep(SERVER_IDLE_MAX / 2).await;
        call(&mut near, 1).await.unwrap();
        let called = Instant::now();
        tokio::io::copy(&mut near, &mut tokio::io::sink()).await.unwrap();
        assert_eq!(called.elapsed().as_secs(), SERVER_IDLE_MAX.as_secs());
    }

    #[tokio::test]
    async fn call_shares_no_memory_with_its_connection() {
        let (near, far) = tokio::io::duplex(1 << 10);
        tokio::spawn(serve(far, LIMITS, std::future::pending(), |body| {
            Some(Box::pin(async move { Ok(vec![body.is_unique().into()]) }))
        }));
        let link = Link::new(near, LIMITS.answer_bytes_max, Writes::Coalesced);
        let answer = link.send(vec![0; 100]).unwrap().await;
        assert!(matches!(answer, Some(Answer::Reply(is_unique)) if is_unique == [1]));
    }

    /// A connection to a server whose calls have four bytes: the length of the requested answer.
    fn sized(limits: Limits) -> (tokio::io::DuplexStream, Arc<AtomicUsize>) {
        let (near, far) = tokio::io::duplex(1 << 10);
        let started = Arc::new(AtomicUsize::new(0));
        let count = started.clone();
        tokio::spawn(serve(far, limits, std::future::pending(), move |body| {
            count.fetch_add(1, Ordering::Relaxed);
            let bytes = u32::from_le_bytes(body[..].try_into().unwrap());
            Some(Box::pin(async move { Ok(vec![0; bytes as usize]) }))
        }));
        (near, started)
    }

    async fn call(stream: &mut (impl AsyncWrite + Unpin), bytes: u32) -> std::io::Result<()> {
        stream.write_u32_le(4).await?;
        stream.write_u64_le(1).await?;
        stream.write_u32_le(bytes).await
    }

    #[tokio::test(start_paused = true)]
    async fn unread_answers_are_bounded_and_client_is_disconnected() {
        let limits = Limits { answer_bytes_max: 8 << 20, ..LIMITS };
        let (mut near, started) = sized(limits);
        let began = Instant::now();
        let flood = async { while call(&mut near, 1 << 20).await.is_ok() {} };
        timeout(WRITE_TIMEOUT * 3, flood).await.expect("the connection is closed");
        assert!(began.elapsed() >= WRITE_TIMEOUT, "{:?}", began.elapsed());
        let started = started.load(Ordering::Relaxed);
        assert!(started <= (UNWRITTEN_BYTES_MAX >> 20) + 2, "{started} answers were created");
    }

    #[tokio::test(start_paused = true)]
    async fn calls_are_bounded_until_answers_are_written() {
        let (mut near, started) = sized(Limits { calls_max: 10, ..LIMITS });
        let flood = async { while call(&mut near, 2000).await.is_ok() {} };
        timeout(WRITE_TIMEOUT * 3, flood).await.expect("the connection is closed");
        let started = started.load(Ordering::Relaxed);
        assert!(started <= 10, "{started} answers were created");
    }

    #[tokio::test(start_paused = true)]
    async fn oversized_answer_is_refused_on_open_connection() {
        let (near, _) = sized(LIMITS);
        let link = Link::new(near, LIMITS.answer_bytes_max, Writes::Coalesced);
        let ask =
            |bytes: usize| link.send(u32::try_from(bytes).unwrap().to_le_bytes().to_vec()).unwrap();
        let refused = ask(LIMITS.answer_bytes_max + 1).await;
        assert!(matches!(refused, Some(Answer::Refusal(_))), "{refused:?}");
        let whole = ask(LIMITS.answer_bytes_max).await;
        assert!(matches!(whole, Some(Answer::Reply(_))), "{whole:?}");
    }
}
