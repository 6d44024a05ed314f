//! The change feed as a stream that reconnects.

use std::{
    collections::VecDeque,
    io::Write,
    pin::Pin,
    sync::atomic::Ordering,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use flate2::write::GzDecoder;
use futures_util::{
    StreamExt, TryStreamExt,
    stream::{self, BoxStream, Stream},
};
use reqwest::Url;
use reqwest::header::{ACCEPT, ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, HeaderValue};

use crate::{
    Client, SourceFilter, add_query,
    api::{ChangeDetails, ProblemDetails, header},
    error::{ClientError, Failure},
    event_stream::{CONTENT_TYPE_EVENTS, LAST_EVENT_ID},
    events::{Event, Events},
    refusal,
    send::{Reply, Verdict, judge, read_body},
};

/// A connection without an event for this long is lost: a store sends a comment every 15 seconds.
const SILENCE_MAX: Duration = Duration::from_secs(35);
/// The first pause before a new connection; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// The longest pause before a new connection.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// A subscription to the change feed of a store, from [`Client::follow`].
///
/// An error ends the stream. Then [`Self::position`] is the position to continue from. After
/// `history_gone`, which also reports a restored store, read the current state again instead.
#[non_exhaustive]
pub struct FollowDetails {
    events: BoxStream<'static, Result<(u64, Vec<ChangeDetails>), ClientError>>,
    /// Received changes that the stream has not returned yet.
    ready: VecDeque<ChangeDetails>,
    /// The position once `ready` is empty.
    ready_index: Option<u64>,
    position: Option<u64>,
}

impl FollowDetails {
    fn new(client: Client, cluster: Option<&str>, after: Option<u64>, kinds: &[&str]) -> Self {
        let kinds = (!kinds.is_empty()).then(|| kinds.join(","));
        let feed = Feed {
            client,
            kinds,
            position: after,
            cluster: cluster.map(Vec::from),
            connection: None,
            failing: None,
            was_connected: false,
            pause: PAUSE_MIN,
            is_over: false,
        };
        let events = stream::unfold(feed, |mut feed| async {
            let next = feed.next().await?;
            Some((next, feed))
        });
        let (events, ready) = (events.boxed(), VecDeque::new());
        Self { events, ready, ready_index: after, position: after }
    }

    /// The log index from which a later subscription continues, as its `after`. The stream has
    /// returned every change up to it: it moves after the last change of an index.
    pub fn position(&self) -> Option<u64> {
        self.position
    }

    /// Skips the changes of other sources. The position still moves past them.
    #[must_use]
    pub fn source(self, source: &SourceFilter) -> Self {
        let SourceFilter { actor, channel, location } = source.clone();
        let events = self.events.map_ok(move |(index, mut changes)| {
            changes.retain(|change| {
                (actor.is_none() || actor == change.actor)
                    && (channel.is_none() || channel == change.channel)
                    && (location.is_none() || location == change.location)
            });
            (index, changes)
        });
        Self { events: events.boxed(), ..self }
    }
}

impl Stream for FollowDetails {
    type Item = Result<ChangeDetails, ClientError>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            if let Some(change) = self.ready.pop_front() {
                if self.ready.is_empty() {
                    self.position = self.ready_index;
                }
                return Poll::Ready(Some(Ok(change)));
            }
            match std::task::ready!(self.events.poll_next_unpin(cx)) {
                None => return Poll::Ready(None),
                Some(Err(error)) => return Poll::Ready(Some(Err(error))),
                Some(Ok((index, changes))) => {
                    self.ready_index = Some(index);
                    if changes.is_empty() {
                        self.position = self.ready_index;
                    }
                    self.ready = changes.into();
                }
            }
        }
    }
}

impl std::fmt::Debug for FollowDetails {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FollowDetails").field("position", &self.position).finish_non_exhaustive()
    }
}

/// The state between two events.
struct Feed {
    client: Client,
    kinds: Option<String>,
    /// Every event up to this log index was received.
    position: Option<u64>,
    /// The cluster in which `position` is valid.
    cluster: Option<Vec<u8>>,
    connection: Option<Connection>,
    /// The time of the first failure since the last event, and the number of failures.
    failing: Option<(Instant, u32)>,
    was_connected: bool,
    pause: Duration,
    is_over: bool,
}

struct Connection {
    response: reqwest::Response,
    /// The liveness check of its server.
    livez: Url,
    /// Present if the store compresses the feed.
    gzip: Option<GzDecoder<Vec<u8>>>,
    events: Events,
}

impl Feed {
    /// The next log index, with its changes.
    async fn next(&mut self) -> Option<Result<(u64, Vec<ChangeDetails>), ClientError>> {
        while !self.is_over {
            let event = match &mut self.connection {
                Some(connection) => connection.next(&self.client).await,
                None => match self.connect().await {
                    Ok(connection) => {
                        self.connection = Some(connection);
                        continue;
                    }
                    Err(error) => return Some(Err(self.end(error))),
                },
            };
            match event {
                Ok(event) => match self.read(event) {
                    Ok(Some(next)) => return Some(Ok(next)),
                    Ok(None) => {}
                    Err(error) => return Some(Err(self.end(error))),
                },
                Err(failure) => {
                    self.connection = None;
                    if let Err(error) = self.failed(failure).await {
                        return Some(Err(self.end(error)));
                    }
                }
            }
        }
        None
    }

    fn end(&mut self, error: ClientError) -> ClientError {
        self.is_over = true;
        error
    }

    /// Decodes an event and moves the position to it. An incomplete event never gets here.
    fn read(&mut self, event: Event) -> Result<Option<(u64, Vec<ChangeDetails>)>, ClientError> {
        self.failing = None;
        self.was_connected = true;
        self.pause = PAUSE_MIN;
        let data = event.data.unwrap_or_default();
        if event.name.as_deref() == Some("error") {
            let problem: ProblemDetails =
                serde_json::from_str(&data).map_err(|_| self.undecodable(&data))?;
            return Err(ClientError::Refused(Box::new(problem)));
        }
        let Some(id) = event.id else { return Ok(None) };
        let index: u64 = id.parse().map_err(|_| self.undecodable(&id))?;
        let changes: Vec<ChangeDetails> = match data.as_str() {
            "" => Vec::new(),
            data => serde_json::from_str(data).map_err(|_| self.undecodable(data))?,
        };
        self.position = Some(index);
        self.client.session.fetch_max(index, Ordering::Relaxed);
        Ok(Some((index, changes)))
    }

    fn undecodable(&self, text: &str) -> ClientError {
        let text: String = text.chars().take(200).collect();
        let last = Failure::Body(format!("an event that cannot be decoded: {text:?}"));
        ClientError::Unexpected { url: self.client.url().to_owned(), last }
    }

    /// Pauses before the next attempt. After the call's timeout it returns an error.
    async fn failed(&mut self, last: Failure) -> Result<(), ClientError> {
        let addresses = &self.client.addresses;
        addresses.leave(addresses.choose(false));
        let (since, attempts) = self.failing.unwrap_or((Instant::now(), 0));
        let attempts = attempts + 1;
        self.failing = Some((since, attempts));
        let timeouts = &self.client.timeouts;
        let is_unreachable =
            !self.was_connected && matches!(&last, Failure::Transport(error) if error.is_connect());
        let limit = if is_unreachable { timeouts.nobody_there } else { timeouts.total };
        let waited = since.elapsed();
        if waited >= limit {
            let url = self.client.url().to_owned();
            let waited_ms = waited.as_millis();
            return Err(ClientError::Unavailable { url, attempts, waited_ms, last });
        }
        tokio::time::sleep(self.pause.mul_f64(rand::random_range(0.5..1.0))).await;
        self.pause = (self.pause * 2).min(PAUSE_MAX);
        Ok(())
    }

    async fn connect(&mut self) -> Result<Connection, ClientError> {
        self.client.check_cluster().await?;
        loop {
            let livez = self.client.livez();
            let connected = tokio::select! {
                connected = self.try_to_connect() => connected,
                failure = self.client.until_replaceable(&livez) => {
                    Err(Verdict::Retry(failure, None))
                }
            };
            match connected {
                Ok(response) => {
                    if let Some(cluster) = response.headers().get(header::CLUSTER_ID)
                        && self.cluster.get_or_insert_with(|| cluster.as_bytes().into())
                            != cluster.as_bytes()
                    {
                        let detail = "The store was restored or replaced, so the position of this \
                                      feed is not valid. Read the current state again.";
                        return Err(refusal(410, "history_gone", "History gone", detail.into()));
                    }
                    return Ok(Connection::new(response, livez));
                }
                Err(Verdict::Refused(problem)) => return Err(ClientError::Refused(problem)),
                Err(Verdict::Retry(failure, _)) => {
                    self.failed(failure).await?;
                }
                Err(Verdict::Failed(last)) => {
                    return Err(ClientError::Unexpected {
                        url: self.client.url().to_owned(),
                        last,
                    });
                }
                Err(Verdict::Done(reply)) => {
                    let last = Failure::Body(format!(
                        "status {} with a reply that is not a change feed",
                        reply.status.as_u16()
                    ));
                    return Err(ClientError::Unexpected {
                        url: self.client.url().to_owned(),
                        last,
                    });
                }
            }
        }
    }

    async fn try_to_connect(&self) -> Result<reqwest::Response, Verdict> {
        let client = &self.client;
        let mut url = client.path(&["v1", "changes"]);
        add_query(&mut url, "kinds", self.kinds.as_deref());
        let mut request = client
            .http
            .get(url)
            .headers(self.client.credentials())
            // A feed has no end. A lost connection is detected by its silence.
            .timeout(Duration::MAX)
            .header(ACCEPT, HeaderValue::from_static(CONTENT_TYPE_EVENTS))
            .header(ACCEPT_ENCODING, HeaderValue::from_static("gzip"));
        if let Some(position) = self.position {
            request = request.header(LAST_EVENT_ID, position);
        }
        let late = || Failure::Body("no reply in time".to_owned());
        let response = match tokio::time::timeout(client.timeouts.attempt, request.send()).await {
            Ok(Ok(response)) => response,
            Ok(Err(error)) if error.is_builder() => {
                return Err(Verdict::Failed(Failure::Transport(error)));
            }
            Ok(Err(error)) => return Err(Verdict::Retry(Failure::Transport(error), None)),
            Err(_) => return Err(Verdict::Retry(late(), None)),
        };
        client.update_session(response.headers());
        let is_feed = response
            .headers()
            .get(CONTENT_TYPE)
            .is_some_and(|kind| kind.as_bytes().starts_with(CONTENT_TYPE_EVENTS.as_bytes()));
        let status = response.status();
        if status.is_success() && is_feed {
            return Ok(response);
        }
        let body = tokio::time::timeout(client.timeouts.attempt, read_body(response)).await;
        match body {
            Ok(Ok(body)) if status.is_success() => {
                Err(Verdict::Done(Reply { status, etag: None, body, write: None }))
            }
            Ok(Ok(body)) => Err(judge(status, None, &body)),
            Ok(Err(failure)) => Err(Verdict::Retry(failure, None)),
            Err(_) => Err(Verdict::Retry(late(), None)),
        }
    }
}

impl Connection {
    fn new(response: reqwest::Response, livez: Url) -> Self {
        let coding = response.headers().get(CONTENT_ENCODING);
        let gzip =
            coding.is_some_and(|coding| coding == "gzip").then(|| GzDecoder::new(Vec::new()));
        Self { response, livez, gzip, events: Events::default() }
    }

    fn decompress(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        let Some(gzip) = &mut self.gzip else { return self.events.push(bytes) };
        let result = gzip.write_all(bytes).and_then(|()| gzip.flush());
        // The bytes before an error are valid.
        self.events.push(&std::mem::take(gzip.get_mut()))?;
        result.map_err(|error| Failure::Body(format!("the feed cannot be decompressed: {error}")))
    }

    async fn next(&mut self, client: &Client) -> Result<Event, Failure> {
        loop {
            if let Some(event) = self.events.next() {
                return Ok(event);
            }
            let chunk = tokio::select! {
                chunk = tokio::time::timeout(SILENCE_MAX, self.response.chunk()) => chunk,
                failure = client.until_replaceable(&self.livez) => return Err(failure),
            };
            match chunk {
                Ok(Ok(Some(bytes))) => self.decompress(&bytes)?,
                Ok(Ok(None)) => return Err(Failure::Body("the feed ended".to_owned())),
                Ok(Err(error)) => return Err(Failure::Transport(error)),
                Err(_) => return Err(Failure::Body("the feed sent nothing".to_owned())),
            }
        }
    }
}

impl Client {
    /// Resolves when the server of a feed is silent, and there is another address to continue at.
    async fn until_replaceable(&self, livez: &Url) -> Failure {
        match self.addresses.count() {
            1 => std::future::pending().await,
            _ => self.until_silent(livez, || 0).await,
        }
    }

    /// Subscribes to the changes after a log index, or to those from now on. Without `kinds` it
    /// returns the changes of all kinds. It reconnects and continues after the last change, so that
    /// none is missed or repeated. If the store is unreachable for
    /// [`Timeouts::total`](crate::Timeouts::total), the stream returns an error and ends.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use futures_util::StreamExt;
    /// let mut changes = store.follow(None, &["order"]);
    /// while let Some(change) = changes.next().await {
    ///     let change = change?;
    ///     println!("order {} at index {}", change.id, change.index);
    ///     // Store this to continue from here after a restart.
    ///     let _after = changes.position();
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn follow(&self, after: Option<u64>, kinds: &[&str]) -> FollowDetails {
        FollowDetails::new(self.clone(), None, after, kinds)
    }

    /// Another name of [`Client::follow`].
    pub fn follow_details(&self, after: Option<u64>, kinds: &[&str]) -> FollowDetails {
        self.follow(after, kinds)
    }

    /// [`Client::follow`] from a stored position, which is valid only in its cluster. The stream
    /// ends with `history_gone` if the store was restored since then.
    ///
    /// Read the [`cluster_id`](Client::cluster_status) before the first position, and store both.
    pub fn resume_feed(&self, cluster_id: &str, after: u64, kinds: &[&str]) -> FollowDetails {
        FollowDetails::new(self.clone(), Some(cluster_id), Some(after), kinds)
    }
}
