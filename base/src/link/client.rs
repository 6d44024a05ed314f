//! The client of a connection: sends calls and receives their answers.

use std::{
    collections::HashMap,
    future::Future,
    hash::{BuildHasherDefault, Hasher},
    pin::pin,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Buf;
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter},
    sync::{mpsc, oneshot},
    task::AbortHandle,
    time::{Instant, sleep},
};

use super::{
    ANSWER_HEAD_BYTES, Answer, BUFFER_BYTES, CALL_HEAD_BYTES, GOAWAY, REPLY, WRITE_MAX, Writes,
    head, reader::FrameReader, within,
};

/// The idle time after which the client closes the connection. Shorter than the server's, so that
/// no call meets a connection that the server is closing.
const CLIENT_IDLE_MAX: Duration = Duration::from_secs(30);

/// The client of a connection.
#[derive(Debug)]
pub struct Link {
    /// Unbounded: each queued call belongs to a caller that waits for the answer, and the callers
    /// have limits of their own.
    calls: mpsc::UnboundedSender<(u64, Vec<u8>)>,
    pending: Arc<Pending>,
    next: AtomicU64,
    task: AbortHandle,
}

/// The calls that wait for their answers.
#[derive(Debug, Default)]
struct Calls {
    by_number: HashMap<u64, oneshot::Sender<Answer>, BuildHasherDefault<NumberHasher>>,
    /// Whether the server accepts no more calls.
    goaway: bool,
}

/// Hashes the numbers of calls. The client counts them itself, so no peer can choose collisions.
#[derive(Default)]
struct NumberHasher(u64);

impl Hasher for NumberHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    fn write_u64(&mut self, number: u64) {
        self.0 = (self.0 ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// The state that the tasks of a connection share with its callers.
#[derive(Debug)]
struct Pending {
    /// `None` once the connection is closed.
    calls: Mutex<Option<Calls>>,
    began: Instant,
    /// When the last bytes arrived, in milliseconds since `began`.
    heard_ms: AtomicU64,
    /// When bytes last arrived that did not complete their answer, likewise.
    receiving_ms: AtomicU64,
}

impl Pending {
    fn calls(&self) -> MutexGuard<'_, Option<Calls>> {
        // No code panics while holding the lock.
        self.calls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn since_began(&self, moment: Instant) -> u64 {
        let elapsed = moment.saturating_duration_since(self.began).as_millis();
        u64::try_from(elapsed).unwrap_or(u64::MAX)
    }

    /// Closes the connection for callers. Dropping the senders ends the pending calls.
    fn close(&self) {
        *self.calls() = None;
    }
}

impl Link {
    /// Starts the client on a connection, with bodies up to `body_bytes_max` bytes.
    pub fn new(
        stream: impl AsyncRead + AsyncWrite + Send + 'static,
        body_bytes_max: usize,
        writes: Writes,
    ) -> Self {
        let pending = Arc::new(Pending {
            calls: Mutex::new(Some(Calls::default())),
            began: Instant::now(),
            heard_ms: AtomicU64::new(0),
            receiving_ms: AtomicU64::new(0),
        });
        let (calls, sent) = mpsc::unbounded_channel();
        let (input, output) = tokio::io::split(stream);
        let shared = pending.clone();
        let task = tokio::spawn(async move {
            // Reads and writes in one task, so that calls which an answer triggers are written in
            // the same iteration.
            let ended = tokio::select! {
                biased;
                ended = read_answers(input, &shared, body_bytes_max) => ended,
                ended = write_calls(output, sent, &shared, (body_bytes_max, writes)) => ended,
            };
            shared.close();
            if let Err(error) = ended {
                tracing::debug!(%error, "a connection for calls was closed");
            }
        });
        Self { calls, pending, next: AtomicU64::new(0), task: task.abort_handle() }
    }

    /// Whether calls can be sent.
    pub fn is_open(&self) -> bool {
        self.pending.calls().as_ref().is_some_and(|calls| !calls.goaway)
    }

    /// Sends a call after all earlier ones. The answer is `None` if the connection closes first.
    ///
    /// Errors: the connection is closed. The call was not sent, and its body is returned.
    pub fn send(
        &self,
        body: Vec<u8>,
    ) -> Result<impl Future<Output = Option<Answer>> + Send + use<>, Vec<u8>> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let (sender, answer) = oneshot::channel();
        match self.pending.calls().as_mut() {
            Some(calls) if !calls.goaway => calls.by_number.insert(number, sender),
            Some(_) | None => return Err(body),
        };
        if let Err(mpsc::error::SendError((_, body))) = self.calls.send((number, body)) {
            self.pending.close();
            return Err(body);
        }
        let pending = self.pending.clone();
        Ok(async move {
            let _deregister = Deregister { pending, number };
            answer.await.ok()
        })
    }

    /// Whether a long answer has made progress after `moment`. Later answers wait behind it.
    pub fn was_receiving_since(&self, moment: Instant) -> bool {
        self.pending.receiving_ms.load(Ordering::Relaxed) > self.pending.since_began(moment)
    }

    /// Closes the connection unless bytes arrived after `moment`.
    pub fn close_if_silent_since(&self, moment: Instant) {
        let heard = self.pending.heard_ms.load(Ordering::Relaxed);
        if heard <= self.pending.since_began(moment) {
            self.pending.close();
            self.task.abort();
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Removes a call from the pending ones when its caller stops waiting.
struct Deregister {
    pending: Arc<Pending>,
    number: u64,
}

impl Drop for Deregister {
    fn drop(&mut self) {
        if let Some(calls) = self.pending.calls().as_mut() {
            calls.by_number.remove(&self.number);
        }
    }
}

async fn write_calls(
    output: impl AsyncWrite + Unpin,
    mut sent: mpsc::UnboundedReceiver<(u64, Vec<u8>)>,
    pending: &Pending,
    (body_bytes_max, writes): (usize, Writes),
) -> std::io::Result<()> {
    let mut output = BufWriter::with_capacity(BUFFER_BYTES, output);
    let mut frames = Vec::new();
    let mut timer = pin!(sleep(CLIENT_IDLE_MAX));
    loop {
        match within(timer.as_mut(), CLIENT_IDLE_MAX, sent.recv_many(&mut frames, WRITE_MAX)).await
        {
            Some(0) => return Ok(()),
            Some(_) => {
                let in_flight = pending.calls().as_ref().map_or(0, |calls| calls.by_number.len());
                let others = in_flight > frames.len();
                writes.coalesce(others, &mut sent, &mut frames).await;
            }
            None => {
                let mut calls = pending.calls();
                // A call is registered before it is sent, so an empty list means that none is
                // coming.
                if calls.as_ref().is_none_or(|calls| calls.by_number.is_empty()) {
                    *calls = None;
                    return Ok(());
                }
                continue;
            }
        }
        for (number, body) in frames.drain(..) {
            output.write_all(&head(number, 0, &body, body_bytes_max)?[..CALL_HEAD_BYTES]).await?;
            output.write_all(&body).await?;
        }
        output.flush().await?;
    }
}

async fn read_answers(
    input: impl AsyncRead + Unpin,
    pending: &Pending,
    body_bytes_max: usize,
) -> std::io::Result<()> {
    let mut input = FrameReader::new(input, ANSWER_HEAD_BYTES, body_bytes_max);
    let mut heard_ms = 0;
    loop {
        let Some((number, mut body)) = input.take()? else {
            if input.is_within_body() {
                pending.receiving_ms.store(heard_ms, Ordering::Relaxed);
            }
            input.fill().await?;
            heard_ms = pending.since_began(Instant::now());
            pending.heard_ms.store(heard_ms, Ordering::Relaxed);
            continue;
        };
        let kind = body.get_u8();
        let (caller, is_done) = match pending.calls().as_mut() {
            Some(calls) => {
                calls.goaway |= kind == GOAWAY;
                let caller = calls.by_number.remove(&number);
                (caller, calls.goaway && calls.by_number.is_empty())
            }
            None => return Ok(()),
        };
        // The caller may have stopped waiting.
        if let Some(caller) = caller {
            let _ = caller.send(match kind {
                REPLY => Answer::Reply(body.into()),
                _ => Answer::Refusal(body.into()),
            });
        }
        if is_done {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{
        super::server::{serve, tests::LIMITS},
        *,
    };

    /// A link to a server that echoes every call. The first byte of a call is the delay in
    /// milliseconds, or 255 for a refusal.
    fn echo() -> Link {
        echo_until(std::future::pending())
    }

    fn echo_until(shutdown: impl Future<Output = ()> + Send + 'static) -> Link {
        let (near, far) = tokio::io::duplex(1 << 10);
        tokio::spawn(serve(far, LIMITS, shutdown, |body| {
            Some(Box::pin(async move {
                let millis = body.first().copied().unwrap_or(0);
                if millis == 255 {
                    return Err(b"no".to_vec());
                }
                tokio::time::sleep(Duration::from_millis(millis.into())).await;
                Ok(body.to_vec())
            }))
        }));
        Link::new(near, LIMITS.call_bytes_max, Writes::Coalesced)
    }

    async fn reply(link: &Link, body: &[u8]) -> Vec<u8> {
        match link.send(body.to_vec()).unwrap().await {
            Some(Answer::Reply(reply)) => reply,
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_calls_get_their_own_answers() {
        let link = echo();
        let calls = (0..200u8).map(|n| {
            let body = vec![n; 1 + usize::from(n) * 50];
            let answer = link.send(body.clone()).unwrap();
            async move {
                match answer.await {
                    Some(Answer::Reply(reply)) => assert_eq!(reply, body),
                    other => panic!("{other:?}"),
                }
            }
        });
        futures_util::future::join_all(calls).await;
        assert_eq!(reply(&link, b"").await, b"");
        let refusal = link.send(vec![255]).unwrap().await;
        assert!(matches!(&refusal, Some(Answer::Refusal(why)) if why == b"no"), "{refusal:?}");
        assert!(link.pending.calls().as_ref().unwrap().by_number.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn calls_start_in_the_order_sent() {
        let (near, far) = tokio::io::duplex(1 << 20);
        let started = Arc::new(Mutex::new(Vec::new()));
        let record = started.clone();
        tokio::spawn(serve(far, LIMITS, std::future::pending(), move |body| {
            let record = record.clone();
            Some(Box::pin(async move {
                record.lock().unwrap().push(body[0]);
                tokio::task::yield_now().await;
                Ok(Vec::new())
            }))
        }));
        let link = Link::new(near, LIMITS.call_bytes_max, Writes::Coalesced);
        let calls: Vec<_> = (0..200).map(|n| link.send(vec![n]).unwrap()).collect();
        futures_util::future::join_all(calls).await;
        assert!(started.lock().unwrap().iter().copied().eq(0..200));
    }

    #[tokio::test(start_paused = true)]
    async fn closed_connection_ends_calls_and_accepts_none() {
        let (near, far) = tokio::io::duplex(1 << 10);
        let link = Link::new(near, LIMITS.call_bytes_max, Writes::Coalesced);
        let pending = link.send(b"call".to_vec()).unwrap();
        drop(far);
        assert!(pending.await.is_none());
        assert!(!link.is_open() && link.send(b"call".to_vec()).is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn only_silent_connection_is_closed() {
        let link = echo();
        let sent = Instant::now();
        let slow = link.send(vec![200]).unwrap();
        tokio::time::sleep(Duration::from_millis(50)).await;
        reply(&link, &[1]).await;
        link.close_if_silent_since(sent);
        assert!(slow.await.is_some(), "another answer arrived since then");
        let sent = Instant::now();
        let slow = link.send(vec![200]).unwrap();
        tokio::time::sleep(Duration::from_millis(50)).await;
        link.close_if_silent_since(sent);
        assert!(slow.await.is_none() && !link.is_open());
    }

    #[tokio::test(start_paused = true)]
    async fn client_closes_idle_connection() {
        let link = echo();
        reply(&link, &[1]).await;
        tokio::time::sleep(CLIENT_IDLE_MAX * 2).await;
        assert!(!link.is_open());
    }

    #[tokio::test(start_paused = true)]
    async fn goaway_stops_new_calls_and_answers_pending() {
        let (end, ended) = oneshot::channel::<()>();
        let link = echo_until(async { drop(ended.await) });
        let slow = link.send(vec![200]).unwrap();
        drop(end);
        while link.is_open() {
            tokio::task::yield_now().await;
        }
        assert!(link.send(b"call".to_vec()).is_err());
        assert!(matches!(slow.await, Some(Answer::Reply(_))));
        while link.pending.calls().is_some() {
            tokio::task::yield_now().await;
        }
    }
}
