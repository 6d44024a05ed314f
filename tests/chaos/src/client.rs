//! Keep-alive HTTP/1.1 connections to the nodes, on the connection API of hyper.
//!
//! The checks need to know whether a request can have reached the node, which a connection pool
//! hides. So a failure is [`Failure::NotSent`] or [`Failure::Unknown`], the client never retries by
//! itself, and it closes a connection after any error.

mod events;
mod reply;

use std::{net::SocketAddr, sync::Arc, time::Duration};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use pygmy_client::api::header::IDEMPOTENCY_KEY;
use tokio::{net::TcpStream, task::AbortHandle};

pub use self::{events::Events, reply::Reply};

/// The largest accepted body. The longest reply is the export of the ledger.
const BODY_BYTES_MAX: usize = 2 << 30;

/// The reason why a request has no reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// No connection: the node did not receive the request.
    NotSent,
    /// Any other failure: the node may have received the request.
    Unknown,
}

/// The connections of one client, at most one to each node. It sends one request at a time.
#[derive(Debug)]
pub struct Client {
    nodes: Arc<[SocketAddr]>,
    connections: Vec<Option<Connection>>,
    /// For a request, from the connect to the last byte of the reply.
    timeout: Duration,
    /// Added to each request.
    headers: HeaderMap,
}

#[derive(Debug)]
struct Connection {
    sender: http1::SendRequest<Full<Bytes>>,
    driver: AbortHandle,
}

impl Drop for Connection {
    fn drop(&mut self) {
        // Closes the socket immediately, even if the node is stopped and will never reply.
        self.driver.abort();
    }
}

impl Client {
    /// A client of these nodes, without connections.
    pub fn new(nodes: Arc<[SocketAddr]>, timeout: Duration) -> Self {
        let connections = nodes.iter().map(|_| None).collect();
        Self { nodes, connections, timeout, headers: HeaderMap::new() }
    }

    /// The number of nodes.
    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// Sets the timeout of a request.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Sets the further headers of each request.
    pub fn set_headers(&mut self, headers: HeaderMap) {
        self.headers = headers;
    }

    /// Sends `GET` to one node.
    pub async fn get(&mut self, node: usize, path: &str) -> Result<Reply, Failure> {
        self.send(node, Method::GET, path, None, Bytes::new()).await
    }

    /// Sends `POST` with a JSON body to one node.
    pub async fn post(
        &mut self,
        node: usize,
        path: &str,
        key: &str,
        body: impl Into<Bytes>,
    ) -> Result<Reply, Failure> {
        self.send(node, Method::POST, path, Some(key), body.into()).await
    }

    /// Sends `POST` to one node, with a JSON body that contains the idempotency keys.
    pub async fn post_with_keys(
        &mut self,
        node: usize,
        path: &str,
        body: impl Into<Bytes>,
    ) -> Result<Reply, Failure> {
        self.send(node, Method::POST, path, None, body.into()).await
    }

    /// Sends `PUT` with a JSON body to one node.
    pub async fn put(
        &mut self,
        node: usize,
        path: &str,
        key: &str,
        body: impl Into<Bytes>,
    ) -> Result<Reply, Failure> {
        self.send(node, Method::PUT, path, Some(key), body.into()).await
    }

    /// Sends `DELETE` to one node.
    pub async fn delete(&mut self, node: usize, path: &str, key: &str) -> Result<Reply, Failure> {
        self.send(node, Method::DELETE, path, Some(key), Bytes::new()).await
    }

    /// Sends a request to one node, with a JSON body if it is a write.
    pub async fn send(
        &mut self,
        node: usize,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: Bytes,
    ) -> Result<Reply, Failure> {
        let address = self.nodes[node];
        let is_write = method != Method::GET;
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .body(Full::new(body))
            .expect("the load sends valid paths");
        let headers = request.headers_mut();
        headers.clone_from(&self.headers);
        headers.insert(header::HOST, HeaderValue::from_static("localhost"));
        if let Some(key) = key {
            let key = HeaderValue::from_str(key).expect("a key is visible ASCII");
            headers.insert(IDEMPOTENCY_KEY, key);
        }
        if is_write {
            headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }

        let slot = &mut self.connections[node];
        // Put back after a reply. Otherwise the connection is dropped, which closes it.
        let open = slot.take();
        let mut sent = false;
        let exchange = async {
            let mut connection = match open {
                Some(connection) if !connection.sender.is_closed() => connection,
                _ => connect(address).await?,
            };
            connection.sender.ready().await.map_err(|_| Failure::NotSent)?;
            sent = true;
            let reply = connection.sender.send_request(request).await;
            let (head, body) = reply.map_err(|_| Failure::Unknown)?.into_parts();
            let body = Limited::new(body, BODY_BYTES_MAX).collect().await;
            let body = body.map_err(|_| Failure::Unknown)?.to_bytes();
            Ok((connection, Reply::new(head.status.as_u16(), &head.headers, body)))
        };
        match tokio::time::timeout(self.timeout, exchange).await {
            Ok(Ok((connection, reply))) => {
                *slot = Some(connection);
                Ok(reply)
            }
            Ok(Err(failure)) => Err(failure),
            Err(_) if sent => Err(Failure::Unknown),
            Err(_) => Err(Failure::NotSent),
        }
    }
}

async fn connect(address: SocketAddr) -> Result<Connection, Failure> {
    let stream = TcpStream::connect(address).await.map_err(|_| Failure::NotSent)?;
    // An error only costs speed.
    let _ = stream.set_nodelay(true);
    let (sender, driver) =
        http1::handshake(TokioIo::new(stream)).await.map_err(|_| Failure::NotSent)?;
    let driver = tokio::spawn(async move {
        // The request returns the same error.
        let _ = driver.await;
    });
    Ok(Connection { sender, driver: driver.abort_handle() })
}
