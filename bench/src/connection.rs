//! An HTTP connection that the task of its client drives.

use std::{
    future::poll_fn,
    net::SocketAddr,
    pin::{Pin, pin},
    sync::Arc,
    task::Poll,
};

use bytes::Bytes;
use http::{HeaderValue, Request, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::{body::Incoming, client::conn::http1};
use hyper_rustls::MaybeHttpsStream;
use hyper_util::rt::TokioIo;
use pygmy_client::{api::header, tls::explain};
use rustls::{ClientConfig, pki_types::ServerName};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::target::Fault;

/// The longest body that is stored. The rest is read and discarded.
const BODY_BYTES_MAX: usize = 1 << 20;

/// The used parts of a reply.
#[derive(Debug)]
pub(super) struct Reply {
    pub(super) status: StatusCode,
    /// The log index in `Pygmy-Index`, or 0.
    pub(super) index: u64,
    /// The number at the end of `Location`, or 0.
    pub(super) created: u64,
    /// The body of a failure, or of a reply that is needed; else empty.
    pub(super) body: Vec<u8>,
}

/// The address of a server.
#[derive(Debug)]
pub(super) struct Endpoint {
    pub(super) socket: SocketAddr,
    pub(super) token: Option<pygmy_client::Bearer>,
    /// With TLS: the configuration, and the name that the certificate must have.
    pub(super) tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
}

type Sender = http1::SendRequest<Full<Bytes>>;
type Driver = Pin<Box<http1::Connection<MaybeHttpsStream<TokioIo<TcpStream>>, Full<Bytes>>>>;

/// A connection that is established for the first request, and again after it was closed.
#[derive(Debug, Default)]
pub(super) struct Connection {
    open: Option<(Sender, Driver)>,
}

impl Connection {
    pub(super) fn close(&mut self) {
        self.open = None;
    }

    /// Sends a request and reads its reply. After a cancelled call the connection must be closed.
    pub(super) async fn exchange(
        &mut self,
        address: &Endpoint,
        mut request: Request<Full<Bytes>>,
        needs_body: bool,
    ) -> Result<Reply, Fault> {
        if let Some(token) = &address.token {
            request.headers_mut().insert(http::header::AUTHORIZATION, token.header_value());
        }
        if let Some((_, driver)) = &mut self.open {
            // It was not driven since the last reply, and the server may have closed it.
            let ended = poll_fn(|context| Poll::Ready(driver.as_mut().poll(context).is_ready()));
            if ended.await {
                self.open = None;
            }
        }
        if self.open.is_none() {
            // Boxed, so that the handshake does not enlarge the future of each request.
            self.open = Some(Box::pin(connect(address)).await?);
        }
        let Some((sender, driver)) = &mut self.open else {
            return Err(no_connection("it was closed at once"));
        };
        let mut ended = false;
        let reply = {
            let mut reply = pin!(send(sender, request, needs_body));
            poll_fn(|context| {
                if let Poll::Ready(reply) = reply.as_mut().poll(context) {
                    return Poll::Ready(reply);
                }
                if !ended {
                    // The request gets its error, too.
                    ended = driver.as_mut().poll(context).is_ready();
                }
                reply.as_mut().poll(context)
            })
            .await
        };
        if ended || reply.is_err() {
            self.open = None;
        }
        reply.map_err(|error| Fault::outage("connection lost", innermost(&error)))
    }
}

async fn connect(address: &Endpoint) -> Result<(Sender, Driver), Fault> {
    let stream = TcpStream::connect(address.socket)
        .await
        .map_err(|error| no_connection(error.to_string()))?;
    // This option only affects the speed, so that an error is ignored.
    let _ = stream.set_nodelay(true);
    let stream = TokioIo::new(stream);
    let stream = match address.tls.clone() {
        None => MaybeHttpsStream::Http(stream),
        Some((config, name)) => {
            let made = TlsConnector::from(config).connect(name, TokioIo::new(stream));
            let stream = made.await.map_err(|error| {
                no_connection(explain(&error).unwrap_or_else(|| error.to_string()))
            })?;
            MaybeHttpsStream::Https(TokioIo::new(stream))
        }
    };
    let made = http1::handshake(stream).await;
    let (sender, driver) = made.map_err(|error| no_connection(innermost(&error)))?;
    Ok((sender, Box::pin(driver)))
}

fn no_connection(why: impl Into<String>) -> Fault {
    Fault::outage("no connection", why)
}

/// The innermost error, which names the cause.
fn innermost(error: &hyper::Error) -> String {
    let mut cause: &dyn std::error::Error = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string()
}

async fn send(
    sender: &mut Sender,
    request: Request<Full<Bytes>>,
    needs_body: bool,
) -> Result<Reply, hyper::Error> {
    sender.ready().await?;
    let (head, body) = sender.send_request(request).await?.into_parts();
    let number = |value: Option<&HeaderValue>| {
        value.and_then(|value| value.to_str().ok()?.rsplit('/').next()?.parse().ok()).unwrap_or(0)
    };
    let index = number(head.headers.get(header::INDEX));
    let created = number(head.headers.get(http::header::LOCATION));
    let needs_body = needs_body || !head.status.is_success();
    Ok(Reply { status: head.status, index, created, body: read(body, needs_body).await? })
}

/// Reads a body to its end, and returns it if it is needed.
async fn read(mut body: Incoming, is_needed: bool) -> Result<Vec<u8>, hyper::Error> {
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        let frame = frame?;
        if let (true, Some(data)) = (is_needed, frame.data_ref()) {
            let left = BODY_BYTES_MAX - bytes.len();
            bytes.extend_from_slice(&data[..data.len().min(left)]);
        }
    }
    Ok(bytes)
}
