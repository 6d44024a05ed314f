//! Live feeds of changes.

use std::{io::Write, time::Duration};

use axum::body::{Body, BodyDataStream};
use futures_util::{StreamExt, future::join_all};
use http::Request;
use pygmy_client::api::{ChangeDetails, header};
use pygmy_http::{
    problem::Code,
    serve::{Limits, serve},
};
use pygmy_storage::model::Command;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpSocket},
};

use crate::fixtures::store::{Store, TIMEOUT, TestRequest, buy, get, post, put, request, settings};

/// A subscriber.
struct Feed {
    chunks: BodyDataStream,
    text: String,
}

/// A block of a feed: its id, the name of the event, and its data.
#[derive(Debug, Default, PartialEq, Eq)]
struct Block {
    id: Option<u64>,
    name: Option<String>,
    data: Option<String>,
}

impl Feed {
    async fn open(store: &Store, query: &str, last_seen: Option<u64>) -> Self {
        let mut request =
            Request::get(format!("/v1/changes{query}")).header("accept", "text/event-stream");
        if let Some(last_seen) = last_seen {
            request = request.header("last-event-id", last_seen);
        }
        let request = request.body(Body::empty()).unwrap();
        let reply = store.app.answer(request).await;
        assert_eq!(reply.status(), 200, "{reply:?}");
        assert_eq!(reply.headers()["content-type"], "text/event-stream");
        assert_eq!(reply.headers()["cache-control"], "no-store");
        for name in [header::NODE, header::REQUEST_ID, header::INDEX] {
            assert!(reply.headers().contains_key(&name), "{name}: {reply:?}");
        }
        Self { chunks: reply.into_body().into_data_stream(), text: String::new() }
    }

    /// The next block, or `None` at the end.
    async fn block(&mut self) -> Option<Block> {
        while !self.text.contains("\n\n") {
            let chunk = tokio::time::timeout(TIMEOUT, self.chunks.next());
            match chunk.await.expect("the feed sends a chunk or ends") {
                Some(bytes) => self.text += std::str::from_utf8(&bytes.unwrap()).unwrap(),
                None if self.text.is_empty() => return None,
                None => panic!("the feed ended inside {:?}", self.text),
            }
        }
        let (block, rest) = self.text.split_once("\n\n").unwrap();
        let mut found = Block::default();
        for line in block.lines() {
            match line.split_once(": ") {
                Some(("id", id)) => found.id = Some(id.parse().unwrap()),
                Some(("event", name)) => found.name = Some(name.to_owned()),
                Some(("data", data)) => found.data = Some(data.to_owned()),
                _ => assert_eq!(line, ":"),
            }
        }
        self.text = rest.to_owned();
        Some(found)
    }

    /// The next event: its id and its changes.
    async fn event(&mut self) -> (u64, Vec<ChangeDetails>) {
        loop {
            let block = self.block().await.expect("the feed has not ended");
            if let Some(data) = block.data {
                return (block.id.unwrap(), serde_json::from_str(&data).unwrap());
            }
        }
    }
}

/// The changes after an index, read page by page.
async fn pages(store: &Store, after: u64, more: &str) -> Vec<ChangeDetails> {
    let (mut after, mut found) = (after, Vec::new());
    loop {
        let page = store.get(&format!("/v1/changes?after={after}{more}")).await.json();
        let changes: Vec<ChangeDetails> = serde_json::from_value(page["changes"].clone()).unwrap();
        let next = page["next_after"].as_u64().unwrap();
        if next == after {
            return found;
        }
        found.extend(changes);
        after = next;
    }
}

#[tokio::test]
async fn feed_sends_one_event_for_each_index() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let mut all = Feed::open(&store, "", None).await;
    let mut orders = Feed::open(&store, "?kinds=order", None).await;
    for feed in [&mut all, &mut orders] {
        // A client that is disconnected before the first change can resume.
        let opening = Block { id: Some(start), ..Block::default() };
        assert_eq!(feed.block().await, Some(opening));
    }
    let restocked = store.send(request("POST", "/restock/")).await.index();
    let sold = store.send(buy(1, 1)).await.index();
    let change = |index: u64, kind: &str, id: u64, what: &str, event: &str| -> ChangeDetails {
        let row = json!({ "index": index, "kind": kind, "id": id, "what": what, "event": event });
        serde_json::from_value(row).unwrap()
    };
    let received = change(restocked, "item", 3, "changed", "stock_changed");
    assert_eq!(all.event().await, (restocked, vec![received]));
    let placed = change(sold, "order", 1, "created", "placed");
    let sale = vec![change(sold, "item", 1, "changed", "sold"), placed.clone()];
    assert_eq!(all.event().await, (sold, sale));
    assert_eq!(orders.event().await, (sold, vec![placed]));
}

#[tokio::test]
async fn resumed_feed_has_no_gaps_or_duplicates() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let selling = async {
        for _ in 0..200 {
            store.send(request("POST", "/restock/")).await;
            assert_eq!(store.send(buy(2, 1)).await.status, 201);
        }
    };
    // Reads three events from each connection: from the history, from the window, and live.
    let following = async {
        let (mut at, mut received, mut orders) = (start, Vec::new(), 0);
        while orders < 200 {
            // `Last-Event-ID` has precedence over `after`.
            let mut feed = Feed::open(&store, &format!("?after={start}"), Some(at)).await;
            for _ in 0..3 {
                if orders == 200 {
                    break;
                }
                let (index, changes) = feed.event().await;
                assert!(index > at && changes.iter().all(|change| change.index == index));
                at = index;
                orders += changes.iter().filter(|change| change.kind == "order").count();
                received.extend(changes);
            }
        }
        received
    };
    let ((), received) = tokio::join!(selling, following);
    assert_eq!(received, pages(&store, start, "").await);
    // `next_after` advances although all changes of the page are of other kinds.
    let items = store.get(&format!("/v1/changes?after={start}&kinds=order&limit=1")).await.json();
    assert_eq!(items["changes"], Value::Array(Vec::new()), "the first change is a restock");
    assert_eq!(items["next_after"], start + 1);
    assert_eq!(pages(&store, start, "&kinds=order&limit=1").await.len(), 200);
}

#[tokio::test]
async fn compressed_feed_has_the_same_events() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let open = async |after: u64| {
        let request = Request::get(format!("/v1/changes?after={after}"))
            .header("accept", "text/event-stream")
            .header("accept-encoding", "gzip");
        let request = request.body(Body::empty()).unwrap();
        let reply = store.app.answer(request).await;
        assert_eq!(reply.headers()["content-encoding"], "gzip");
        reply.into_body().into_data_stream()
    };
    // One stream begins at the start, the others in the middle of a shared chunk.
    let mut packed = vec![(start, open(start).await)];
    for _ in 0..4 {
        for _ in 0..10 {
            store.send(request("POST", "/restock/")).await;
            assert_eq!(store.send(buy(2, 1)).await.status, 201);
        }
        let (now, _) = store.position();
        packed.push((now - 5, open(now - 5).await));
    }
    let mut plain = Feed::open(&store, &format!("?after={start}"), None).await;
    let (last, _) = store.position();
    let mut all = vec![plain.event().await];
    while all.last().unwrap().0 < last {
        all.push(plain.event().await);
    }
    let expected = |after: u64| {
        let events = all.iter().filter(|(index, _)| *index > after);
        let text = events.map(|(index, changes)| {
            format!("id: {index}\ndata: {}\n\n", serde_json::to_string(changes).unwrap())
        });
        format!(":\nid: {after}\n\n{}", text.collect::<String>())
    };
    let mut unfinished = Vec::new();
    for (after, mut chunks) in packed {
        let mut unpacked = flate2::write::GzDecoder::new(Vec::new());
        while unpacked.get_ref().len() < expected(after).len() {
            let chunk = tokio::time::timeout(TIMEOUT, chunks.next()).await.expect("more data");
            unpacked.write_all(&chunk.expect("the stream has not ended").unwrap()).unwrap();
            unpacked.flush().unwrap();
        }
        assert_eq!(std::str::from_utf8(unpacked.get_ref()).unwrap(), expected(after));
        unfinished.push((chunks, unpacked));
    }
    store.drain.send_replace(true);
    for (mut chunks, mut unpacked) in unfinished {
        while let Some(chunk) = chunks.next().await {
            unpacked.write_all(&chunk.unwrap()).unwrap();
        }
        unpacked.finish().expect("the checksum is correct");
    }
}

#[tokio::test]
async fn all_subscribers_get_all_events() {
    let mut many = settings();
    many.max_feeds = 50;
    let store = Store::start_with(many).await;
    let (start, _) = store.position();
    let kinds = ["", "&kinds=order", "&kinds=item"];
    let mut feeds = Vec::new();
    for n in 0..48 {
        let query = format!("?after={start}{}", kinds[n % 3]);
        feeds.push(Feed::open(&store, &query, None).await);
    }
    let selling = async {
        for _ in 0..8 {
            assert_eq!(store.send(buy(1, 1)).await.status, 201);
        }
    };
    let following = join_all(feeds.iter_mut().map(async |feed| {
        let mut received = Vec::new();
        for _ in 0..8 {
            received.extend(feed.event().await.1);
        }
        received
    }));
    let ((), received) = tokio::join!(selling, following);
    for (n, received) in received.into_iter().enumerate() {
        assert_eq!(received, pages(&store, start, kinds[n % 3]).await);
    }
}

#[tokio::test]
async fn comments_advance_the_resume_position() {
    let mut often = settings();
    often.feed_comment_interval = Duration::from_millis(20);
    let store = Store::start_with(often).await;
    let mut feed = Feed::open(&store, "?kinds=order", None).await;
    for _ in 0..3 {
        let block = feed.block().await.unwrap();
        assert_eq!((block.id, block.data), (Some(store.position().0), None));
    }
    let restocked = store.send(request("POST", "/restock/")).await.index();
    while feed.block().await.unwrap().id != Some(restocked) {}
}

#[tokio::test]
async fn feed_after_pruned_index_is_refused() {
    let store = Store::start().await;
    // More changes than the policy retains: 1,000 orders and their item each time.
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let batch = json!({ "atomic": true, "orders": vec![order; 1000] });
    let stock = json!({ "set": 1_000_000, "reason": "count" });
    assert_eq!(store.send(post("/v1/items/1/stock", &stock)).await.status, 200);
    let mut policy = store.node.view().state.policy().clone();
    policy.change_history = 1;
    store.node.write(None, Command::SetPolicy(policy), TIMEOUT).await.unwrap();
    while store.node.view().state.changes_complete_after() == 0 {
        assert_eq!(store.send(post("/v1/orders/batch", &batch)).await.status, 200);
    }
    let oldest = store.node.view().state.changes_complete_after();
    let feed = |after: u64| get(&format!("/v1/changes?after={after}"));
    let accept = |request: TestRequest| request.header("accept", "text/event-stream");
    for request in [feed(oldest - 1), accept(feed(oldest - 1))] {
        let reply = store.send(request).await;
        let problem = reply.problem(Code::HistoryGone, None);
        assert_eq!(problem.oldest_after, Some(oldest));
        assert_eq!(reply.index(), store.position().0);
    }
    let sold = store.send(buy(1, 1)).await.index();
    let mut kept = Feed::open(&store, &format!("?after={oldest}"), None).await;
    while kept.event().await.0 != sold {}
    for (query, place) in [
        ("?after=x", "after"),
        ("?kinds=item,book", "kinds"),
        ("?kinds=", "kinds"),
        ("?limit=5", "limit"),
        ("?wait_ms=5", "wait_ms"),
    ] {
        let reply = store.send(accept(get(&format!("/v1/changes{query}")))).await;
        assert_eq!(reply.problem(Code::Malformed, None).errors[0].pointer, place);
    }
    let reply = store.send(accept(feed(0)).header("last-event-id", "x")).await;
    assert_eq!(reply.problem(Code::Malformed, None).errors[0].pointer, "Last-Event-ID");
}

#[tokio::test]
async fn closed_feed_frees_its_permit() {
    let mut few = settings();
    few.max_feeds = 2;
    few.max_in_flight = 0;
    let store = Store::start().await.with_settings(few);
    let first = Feed::open(&store, "", None).await;
    let _second = Feed::open(&store, "?kinds=item", None).await;
    let third = || get("/v1/changes").header("accept", "text/event-stream");
    store.send(third()).await.problem(Code::Overloaded, None);
    drop(first);
    Feed::open(&store, "", None).await;
}

#[tokio::test]
async fn draining_node_ends_its_feeds() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let mut feeds = Vec::new();
    for query in ["", "?kinds=item"] {
        let mut feed = Feed::open(&store, query, None).await;
        feed.block().await.expect("the feed has started");
        feeds.push(feed);
    }
    store.drain.send_replace(true);
    for mut feed in feeds {
        assert_eq!(feed.block().await, None);
    }
    let reply = store.send(get("/v1/changes").header("accept", "text/event-stream")).await;
    reply.problem(Code::ShuttingDown, None);
    // Pages are still answered.
    assert!(pages(&store, start, "").await.is_empty());
}

#[tokio::test]
async fn slow_subscriber_is_disconnected() {
    let mut many = settings();
    many.max_feeds = 2;
    let store = Store::start_with(many).await;
    let (start, _) = store.position();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let limits = Limits { write_timeout: Duration::from_millis(200), ..Limits::default() };
    let serving = serve(listener, None, store.app.clone(), limits, std::future::pending(), TIMEOUT);
    let serving = tokio::spawn(serving);

    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4096).unwrap();
    let mut idle = socket.connect(address).await.unwrap();
    let request = format!(
        "GET /v1/changes?after={start} HTTP/1.1\r\nhost: [::1]\r\naccept: text/event-stream\r\n\r\n"
    );
    idle.write_all(request.as_bytes()).await.unwrap();
    let mut reading = Feed::open(&store, &format!("?after={start}&kinds=order"), None).await;

    // The batch is one event of tens of kilobytes.
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let batch = json!({ "atomic": true, "orders": vec![order; 1000] });
    let stock = json!({ "set": 1_000_000, "reason": "count" });
    assert_eq!(store.send(post("/v1/items/1/stock", &stock)).await.status, 200);
    let mut received = 0;
    let mut cut = false;
    while !cut {
        let sold = store.send(post("/v1/orders/batch", &batch)).await;
        assert_eq!(sold.status, 200, "{sold:?}");
        assert_eq!(reading.event().await.1.len(), 1000, "the other subscriber gets all changes");
        received += 1;
        assert!(received < 500, "the slow subscriber is still connected");
        // After the disconnect its permit is free.
        let third = get("/v1/changes").header("accept", "text/event-stream");
        let reply = tokio::time::timeout(Duration::from_millis(50), store.send(third)).await;
        cut = match reply {
            Ok(refused) => {
                refused.problem(Code::Overloaded, None);
                false
            }
            // A feed has started, so the reply does not end.
            Err(_) => true,
        };
    }
    let mut rest = Vec::new();
    // The connection may be reset or closed.
    let _ = tokio::time::timeout(TIMEOUT, idle.read_to_end(&mut rest)).await.expect("the end");
    serving.abort();
}

/// Stores 60 events of 2 changes and two of 1,001. Returns the index before them.
async fn short_and_long_events(store: &Store) -> u64 {
    let item = json!({ "title": "t", "topic": "t", "price_cents": 1, "stock": 100_000 });
    let start = store.send(put("/v1/items/4", &item)).await.index();
    let order = json!({ "lines": [{ "item": 4, "quantity": 1 }] });
    for (atomic, count) in [(false, 60), (true, 1000), (true, 1000)] {
        let batch = json!({ "atomic": atomic, "orders": vec![&order; count] });
        assert_eq!(store.send(post("/v1/orders/batch", &batch)).await.status, 200);
    }
    start
}

/// Subscribers that read nothing keep a short chunk each, and delay no other one.
#[tokio::test]
async fn unread_history_is_bounded() {
    let mut many = settings();
    many.max_feeds = 200;
    let store = Store::start_with(many).await;
    let start = short_and_long_events(&store).await;
    let mut stalled = Vec::new();
    for _ in 0..150 {
        let mut feed = Feed::open(&store, "", Some(start)).await;
        feed.event().await;
        assert!(feed.text.len() < 25_600, "{} bytes", feed.text.len());
        stalled.push(feed);
    }
    for kinds in ["kinds=item,order", "kinds=order", "kinds=item"] {
        let mut feed = Feed::open(&store, &format!("?{kinds}"), Some(start)).await;
        let all = pages(&store, start, &format!("&{kinds}")).await;
        for expected in all.chunk_by(|a, b| a.index == b.index) {
            assert_eq!(feed.event().await, (expected[0].index, expected.to_vec()));
        }
    }
}

#[tokio::test]
async fn draining_feed_completes_its_event() {
    let store = Store::start().await;
    let start = short_and_long_events(&store).await;
    let mut feed = Feed::open(&store, "", Some(start)).await;
    feed.event().await;
    assert!(!feed.text.ends_with("\n\n"));
    store.drain.send_replace(true);
    // It panics at an end within a block.
    while feed.block().await.is_some() {}
}

#[tokio::test]
async fn feed_is_aborted_within_pruned_event() {
    let store = Store::start().await;
    let start = short_and_long_events(&store).await;
    let mut feed = Feed::open(&store, "", Some(start)).await;
    feed.event().await;
    let mut policy = store.node.view().state.policy().clone();
    policy.change_history = 1;
    store.node.write(None, Command::SetPolicy(policy), TIMEOUT).await.unwrap();
    assert!(store.node.view().state.changes_complete_after() > start);
    assert!(feed.chunks.next().await.unwrap().is_err());
}

#[tokio::test]
async fn feed_of_other_cluster_is_not_resumed() {
    let store = Store::start().await;
    let opening =
        Feed::open(&store, "?ids=cluster", None).await.chunks.next().await.unwrap().unwrap();
    let id = std::str::from_utf8(&opening).unwrap().trim().rsplit(' ').next().unwrap();
    for (id, status) in [(id, 200), (&id.replace('@', "@0"), 410)] {
        let request = Request::get("/v1/changes?ids=cluster").header("accept", "text/event-stream");
        let request = request.header("last-event-id", id).body(Body::empty()).unwrap();
        assert_eq!(store.app.answer(request).await.status(), status, "{id}");
    }
}

#[tokio::test]
async fn live_feed_selects_channel() {
    let store = Store::start().await;
    let mut feed = Feed::open(&store, "?channel=town&kinds=order", None).await;
    for channel in ["web", "town"] {
        store.send(post("/v1/orders", &super::facts::of(1, json!({ "channel": channel })))).await;
    }
    assert_eq!(feed.event().await.1[0].id, 2);
}
