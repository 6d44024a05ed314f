//! Live change feeds as server-sent events, each on its own connection.

use std::{net::SocketAddr, time::Duration};

use bytes::Bytes;
use http::{Request, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use pygmy_client::api::ChangeDetails;
use tokio::time::timeout;

use super::{Connection, connect};
use crate::history::LogIndex;

/// The timeout for the start of a feed.
const BEGIN_TIMEOUT: Duration = Duration::from_secs(2);
/// The end of an event.
const END: &[u8] = b"\n\n";

/// A live feed. Dropping it closes its connection.
#[derive(Debug)]
pub struct Events {
    _connection: Connection,
    body: Incoming,
    unread: Vec<u8>,
}

impl Events {
    /// Subscribes to the changes of reservations after an index. `None` if the node starts no feed.
    pub async fn begin(node: SocketAddr, after: LogIndex) -> Option<Self> {
        let request = Request::get("/v1/changes?kinds=reservation")
            .header(header::HOST, "localhost")
            .header(header::ACCEPT, "text/event-stream")
            .header("last-event-id", after)
            .body(Full::<Bytes>::default())
            .expect("the request is valid");
        let begin = async {
            let mut connection = connect(node).await.ok()?;
            let reply = connection.sender.send_request(request).await.ok()?;
            if reply.status() != 200 {
                return None;
            }
            let body = reply.into_body();
            Some(Self { _connection: connection, body, unread: Vec::new() })
        };
        timeout(BEGIN_TIMEOUT, begin).await.ok()?
    }

    /// The index and the changes of the next event. `None` if the feed has ended, or if no event
    /// arrives within this time.
    pub async fn next(&mut self, silence_max: Duration) -> Option<(LogIndex, Vec<ChangeDetails>)> {
        timeout(silence_max, self.read()).await.ok()?
    }

    async fn read(&mut self) -> Option<(LogIndex, Vec<ChangeDetails>)> {
        loop {
            while let Some(end) = self.unread.windows(END.len()).position(|bytes| bytes == END) {
                let event: Vec<u8> = self.unread.drain(..end + END.len()).collect();
                if let Some(event) = parse(&event) {
                    return Some(event);
                }
            }
            if let Ok(data) = self.body.frame().await?.ok()?.into_data() {
                self.unread.extend_from_slice(&data);
            }
        }
    }
}

/// The index and the changes of an event. `None` for comments, and for events with an index only.
fn parse(event: &[u8]) -> Option<(LogIndex, Vec<ChangeDetails>)> {
    let text = std::str::from_utf8(event).ok()?;
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name));
    Some((field("id: ")?.parse().ok()?, serde_json::from_str(field("data: ")?).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn event_is_parsed_with_index_and_changes() {
        let change = r#"{"index":15,"kind":"reservation","id":1,"what":"created"}"#;
        let (index, changes) = parse(format!("id: 15\ndata: [{change}]\n\n").as_bytes()).unwrap();
        assert_eq!((index, changes[0].id, changes[0].what.as_str()), (15, 1, "created"));
        assert!(parse(b":\n\n").is_none() && parse(b"id: 0\n\n").is_none());
    }
}
