//! The change feed, through lost connections and restores.

use futures_util::StreamExt;

use super::*;

fn change(index: u64, kind: &str, id: u64) -> serde_json::Value {
    json!({"index": index, "kind": kind, "id": id, "what": "changed"})
}

fn feed(text: &str) -> MockReply {
    MockReply::text(200, text).with("content-type", "text/event-stream")
}

#[tokio::test]
async fn feed_resumes_after_last_complete_event() {
    let sale = json!([change(7, "item", 2), change(7, "order", 1)]);
    let next = json!([change(8, "item", 2)]);
    let mock = Mock::script(vec![
        // The connection is lost within an event.
        feed(&format!(":\nid: 5\n\nid: 7\ndata: {sale}\n\nid: 8\ndata: {next}\n")),
        MockReply::problem(503, "shutting_down", None, true),
        feed(&format!(":\nid: 7\n\nid: 8\ndata: {next}\n\n:\nid: 9\n\n")),
        MockReply::problem(410, "history_gone", None, false),
    ])
    .await;
    let store = client(&mock, long()).await;
    let mut changes = store.follow(None, &["item", "order"]);
    let mut received = Vec::new();
    let mut positions = Vec::new();
    let refused = loop {
        match changes.next().await.expect("not the end") {
            Ok(change) => {
                received.push((change.index, change.kind));
                positions.push(changes.position());
            }
            Err(error) => break error,
        }
    };
    let received: Vec<_> = received.iter().map(|(index, kind)| (*index, kind.as_str())).collect();
    assert_eq!(received, [(7, "item"), (7, "order"), (8, "item")]);
    // The position does not move between the changes of one index.
    assert_eq!(positions, [Some(5), Some(7), Some(8)]);
    assert_eq!(changes.position(), Some(9));
    assert!(
        matches!(&refused, ClientError::Refused(problem) if problem.status == 410),
        "{refused:?}"
    );
    assert!(changes.next().await.is_none());
    assert_eq!(store.session_index(), 9, "a read after a change sees it");
    let seen = mock.seen();
    assert!(seen.iter().all(|seen| seen.line == "GET /v1/changes?kinds=item%2Corder"), "{seen:?}");
    assert!(seen.iter().all(|seen| seen.headers["accept"] == "text/event-stream"), "{seen:?}");
    assert!(seen.iter().all(|seen| seen.headers["accept-encoding"] == "gzip"), "{seen:?}");
    let from: Vec<_> =
        seen.iter().map(|seen| seen.headers.get("last-event-id").map(String::as_str)).collect();
    assert_eq!(from, [None, Some("7"), Some("7"), Some("9")]);
}

#[tokio::test]
async fn feed_ends_with_store_error_or_timeout() {
    let gone = json!({
        "type": "about:blank#history_gone", "title": "History gone", "status": 410,
        "detail": "gone", "code": "history_gone", "retryable": false, "oldest_after": 40,
    });
    let mock = Mock::script(vec![feed(&format!("event: error\ndata: {gone}\n\n"))]).await;
    let mut changes = client(&mock, long()).await.follow(Some(3), &[]);
    let error = changes.next().await.expect("an error").expect_err("an error");
    assert_eq!(error.problem().and_then(|problem| problem.oldest_after), Some(40), "{error:?}");
    assert!(changes.next().await.is_none());
    assert_eq!(changes.position(), Some(3));

    let mock =
        Mock::script(vec![MockReply::json(200, json!({"changes": [], "next_after": 1}))]).await;
    let mut changes = client(&mock, long()).await.follow(None, &[]);
    let error = changes.next().await.expect("an error").expect_err("an error");
    assert!(matches!(error, ClientError::Unexpected { .. }), "{error:?}");

    let unreachable = Client::with_timeouts("127.0.0.1:1", short()).expect("a valid address");
    let mut changes = unreachable.follow(None, &[]);
    let error = changes.next().await.expect("an error").expect_err("an error");
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error:?}");
    assert!(changes.next().await.is_none());
}

#[tokio::test]
async fn feed_ends_when_store_is_restored() {
    let at =
        |index, cluster| feed(&format!(":\nid: {index}\n\n")).with("pygmy-cluster-id", cluster);
    let mock = Mock::script(vec![at(5, "old"), at(6, "old"), at(9, "new")]).await;
    let mut changes = client(&mock, long()).await.follow(None, &[]);
    let error = changes.next().await.expect("an error").expect_err("an error");
    assert_eq!(error.problem().map(|problem| problem.code.as_str()), Some("history_gone"));
    assert_eq!(changes.position(), Some(6));
}

#[tokio::test]
async fn resumed_feed_refuses_position_of_other_cluster() {
    let at =
        |index, cluster| feed(&format!(":\nid: {index}\n\n")).with("pygmy-cluster-id", cluster);
    for (stored, reached) in [("old", 5), ("", 5), ("new", 9)] {
        let mock = Mock::script(vec![at(9, "new"), at(12, "newer")]).await;
        let mut changes = client(&mock, long()).await.resume_feed(stored, 5, &[]);
        let error = changes.next().await.expect("an error").expect_err("an error");
        assert_eq!(error.problem().map(|problem| problem.code.as_str()), Some("history_gone"));
        assert_eq!(changes.position(), Some(reached), "{stored}");
    }
}
