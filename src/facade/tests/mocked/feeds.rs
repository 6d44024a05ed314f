//! Live feeds of changes through the facade.

use axum::{body::Body, extract::Request};

use super::mock::{FacadeClient, Store};

async fn refused(client: &FacadeClient, last_seen: u64) -> String {
    let request = Request::get("/v1/changes")
        .header("accept", "text/event-stream")
        .header("last-event-id", last_seen);
    client.send(request.body(Body::empty()).unwrap()).await.problem().code
}

#[tokio::test]
async fn feed_ends_with_its_replica_and_resumes_elsewhere() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let start = store.state().index;
    let (mut at, mut served) = (start, Vec::new());
    for _ in 0..2 {
        let (name, mut feed) = client.follow(at).await;
        for _ in 0..3 {
            store.sell_elsewhere(5);
            at += 1;
            assert_eq!(feed.next().await, Some(at));
        }
        let node = store.nodes.iter().find(|node| node.name == name).unwrap();
        node.kill().await;
        assert_eq!(feed.next().await, None, "the facade does not continue a feed");
        // A change without a subscriber is not lost.
        store.sell_elsewhere(5);
        served.push(name);
        let (_, mut again) = client.follow(at).await;
        at += 1;
        assert_eq!(again.next().await, Some(at));
    }
    assert_ne!(served[0], served[1]);
}

#[tokio::test]
async fn feeds_have_their_own_limit() {
    let store = Store::of_three().await;
    let client = store
        .facade(|settings| {
            settings.max_in_flight = 1;
            settings.max_feeds = 2;
        })
        .await;
    let start = store.state().index;
    let (_, first) = client.follow(start).await;
    let (_, mut second) = client.follow(start).await;
    assert_eq!(refused(&client, start).await, "overloaded");
    assert_eq!(
        client.get("/lookup/5").await.status,
        200,
        "feeds do not count as requests in flight"
    );
    drop(first);
    let (_, _third) = client.follow(start).await;
    store.sell_elsewhere(5);
    assert_eq!(second.next().await, Some(start + 1));
}

#[tokio::test]
async fn shutdown_ends_feeds() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let start = store.state().index;
    let (_, mut feed) = client.follow(start).await;
    store.sell_elsewhere(5);
    assert_eq!(feed.next().await, Some(start + 1));
    client.facade.begin_shutdown();
    assert_eq!(feed.next().await, None);
}

#[tokio::test]
async fn feed_of_lost_replica_ends() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let start = store.state().index;
    let (name, mut feed) = client.follow(start).await;
    store.state().members.get_mut(&name).unwrap().up = false;
    assert_eq!(feed.next().await, None);
}

#[tokio::test]
async fn feed_after_pruned_history_is_refused() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.state().pruned_up_to = 5;
    assert_eq!(refused(&client, 4).await, "history_gone");
}
