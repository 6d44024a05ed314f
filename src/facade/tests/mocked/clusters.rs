//! Seeds of two clusters, and clusters that are replaced.

use std::time::Duration;

use axum::{body::Body, extract::Request};
use pygmy_client::api::WriteOutcome;

use super::mock::{FacadeClient, LONG, Reply, Store, settings, until};
use crate::Settings;

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// A cluster of three members, a restored one of one member, and the addresses of all.
async fn old_and_new() -> (Store, Store, Vec<String>) {
    let old = Store::of_three().await;
    let new = Store::start(&[("n1", &["catalog", "order"])]).await;
    old.state().cluster_id = "old".into();
    new.state().cluster_id = "new".into();
    let nodes = new.nodes.iter().chain(&old.nodes);
    let addresses = nodes.map(|node| node.address.to_string()).collect();
    (old, new, addresses)
}

fn served(stores: [&Store; 2]) -> [usize; 2] {
    stores.map(|store| store.counts("/").iter().sum())
}

#[track_caller]
fn expect_refused(got: &Reply, words: &[&str]) {
    let problem = got.problem();
    assert_eq!((got.status, problem.code.as_str()), (503, "no_leader"), "{got:?}");
    assert!(words.iter().all(|word| problem.detail.contains(word)), "{got:?}");
}

#[tokio::test]
async fn seeds_of_two_clusters_are_refused_until_one_is_left() {
    let (old, new, seeds) = old_and_new().await;
    let client = FacadeClient::start(settings(seeds.clone()));
    let new_one = format!("new at {};", seeds[0]);
    let words = [new_one.as_str(), "old at ", &seeds[1], &seeds[3], "facade.cluster_id"];
    let ordered = client.order(5).await;
    expect_refused(&ordered, &words);
    assert_eq!(ordered.problem().outcome, NOT_APPLIED);
    for path in ["/readyz", "/clusterz", "/v1/items/5", "/lookup/5"] {
        expect_refused(&client.get(path).await, &words);
    }
    let import = Request::post("/v1/import").body(Body::from("id,title\n")).unwrap();
    expect_refused(&client.send(import).await, &words);
    let bought = client.get("/buy/5").await;
    assert_eq!((bought.status, &bought.body[..]), (503, &br#"{"Result": "0"}"#[..]));
    assert_eq!(served([&old, &new]), [0, 0]);

    new.nodes[0].kill().await;
    until("the other cluster is used", async || client.get("/readyz").await.status == 200).await;
    assert_eq!(client.order(5).await.status, 201);
    assert_eq!(old.state().sales, [5]);
}

#[tokio::test]
async fn dead_seed_delays_start_briefly() {
    let (old, new, seeds) = old_and_new().await;
    new.nodes[0].kill().await;
    let settings = Settings { deadline: Duration::from_secs(5), ..settings(seeds) };
    assert_eq!(FacadeClient::start(settings).order(5).await.status, 201);
    assert_eq!(old.state().sales, [5]);
}

#[tokio::test]
async fn pinned_cluster_is_used_beside_another() {
    let (old, new, seeds) = old_and_new().await;
    let pinned = |id: &str| {
        let cluster_id = Some(id.to_owned());
        FacadeClient::start(Settings { cluster_id, ..settings(seeds.clone()) })
    };
    assert_eq!(pinned("old").order(5).await.status, 201);
    assert_eq!(pinned("new").order(6).await.status, 201);
    assert_eq!((&old.state().sales, &new.state().sales), (&vec![5], &vec![6]));
    let words = ["lost (facade.cluster_id)", "new at", "old at", "restart the facade"];
    expect_refused(&pinned("lost").order(7).await, &words);
}

/// The cluster is replaced between two polls.
#[tokio::test]
async fn replacement_of_pinned_cluster_applies_no_write() {
    let store = Store::of_three().await;
    let client = store
        .facade(|settings| {
            settings.cluster_id = Some("mock".to_owned());
            settings.poll_interval = LONG;
        })
        .await;
    store.state().cluster_id = "restored".into();
    let got = client.order(5).await;
    expect_refused(&got, &["mock (facade.cluster_id)", "restored at"]);
    assert_eq!(got.problem().outcome, NOT_APPLIED);
    assert!(store.state().sales.is_empty());
}
