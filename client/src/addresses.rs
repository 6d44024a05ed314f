//! The addresses of a store: which one gets the next call.

use std::{
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use reqwest::Url;

use crate::{api::ClusterStatus, error::ClientError};

/// Time between two requests for the leader's name while a leader is known.
const REFRESH_INTERVAL: Duration = Duration::from_secs(5);
/// The same while none is known.
const SEARCH_INTERVAL: Duration = Duration::from_millis(500);
/// In place of an address: none.
const NONE: usize = usize::MAX;

/// The addresses of a store, at least one. They are named by their position in the list.
#[derive(Debug)]
pub(super) struct Addresses {
    all: Vec<Url>,
    /// Gets reads, and writes while the leader is unknown.
    current: AtomicUsize,
    /// Gets writes; [`NONE`] while the leader is unknown.
    leader: AtomicUsize,
    /// The last request for the leader's name.
    refreshed: Mutex<Option<Instant>>,
    /// The last time at which all addresses belonged to one cluster.
    checked: Mutex<Option<Instant>>,
    /// Whether another address is used since that time.
    has_moved: AtomicBool,
}

impl Addresses {
    /// Parses addresses that are separated by commas. `scheme` is for those without one.
    pub(super) fn parse(text: &str, scheme: &str) -> Result<Self, ClientError> {
        let all: Vec<Url> =
            text.split(',').map(|one| parse_one(one.trim(), scheme)).collect::<Result<_, _>>()?;
        if all.iter().any(|url| url.scheme() != all[0].scheme()) {
            let reason = "all addresses or none must begin with https://".to_owned();
            return Err(ClientError::Address { url: text.into(), reason });
        }
        let (current, leader) = (AtomicUsize::new(0), AtomicUsize::new(NONE));
        let (refreshed, checked) = (Mutex::default(), Mutex::default());
        Ok(Self { all, current, leader, refreshed, checked, has_moved: AtomicBool::new(false) })
    }

    /// The first address as a string.
    pub(super) fn text(&self) -> &str {
        self.all.first().map_or("", |url| url.as_str().trim_end_matches('/'))
    }

    /// The scheme of all addresses.
    pub(super) fn scheme(&self) -> &str {
        self.url(0).scheme()
    }

    /// The address for the next call.
    pub(super) fn choose(&self, is_write: bool) -> usize {
        let leader = self.leader.load(Ordering::Relaxed);
        if is_write && leader != NONE { leader } else { self.current.load(Ordering::Relaxed) }
    }

    /// The number of addresses.
    pub(super) fn count(&self) -> usize {
        self.all.len()
    }

    /// The URL of an address.
    pub(super) fn url(&self, address: usize) -> &Url {
        // Every position comes from this type, so that the remainder changes none.
        &self.all[address % self.all.len()]
    }

    /// Replaces host and port of a request's URL by those of an address.
    pub(super) fn redirect(&self, address: usize, url: &mut Url) {
        let to = self.url(address);
        // Neither can fail: both URLs have a host and the same scheme.
        let _ = url.set_host(to.host_str());
        let _ = url.set_port(to.port());
    }

    /// Moves from an unreachable or unavailable address to the next one.
    pub(super) fn leave(&self, address: usize) {
        let next = (address + 1) % self.all.len();
        self.has_moved.store(true, Ordering::Relaxed);
        let _ = self.current.compare_exchange(address, next, Ordering::Relaxed, Ordering::Relaxed);
        let _ = self.leader.compare_exchange(address, NONE, Ordering::Relaxed, Ordering::Relaxed);
    }

    /// Whether to request the leader's name now. If so, the next request is due after an interval.
    /// A single address gets all calls.
    pub(super) fn begin_refresh(&self) -> bool {
        if self.all.len() == 1 {
            return false;
        }
        let is_known = self.leader.load(Ordering::Relaxed) != NONE;
        let interval = if is_known { REFRESH_INTERVAL } else { SEARCH_INTERVAL };
        let mut refreshed = self.refreshed.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = refreshed.is_none_or(|at| at.elapsed() >= interval);
        if is_due {
            *refreshed = Some(Instant::now());
        }
        is_due
    }

    /// Whether to compare the clusters of all addresses: before the first call, and after calls
    /// have moved to another address, at most once in [`REFRESH_INTERVAL`].
    pub(super) fn is_check_due(&self) -> bool {
        let checked = *self.checked.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = checked.is_none_or(|at| {
            self.has_moved.load(Ordering::Relaxed) && at.elapsed() >= REFRESH_INTERVAL
        });
        self.all.len() > 1 && is_due
    }

    /// Records that the reachable addresses belong to one cluster. The others are compared once
    /// calls move to them.
    pub(super) fn set_checked(&self) {
        self.has_moved.store(false, Ordering::Relaxed);
        *self.checked.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }

    /// Sets the leader. It stays unknown if it is not among the addresses.
    pub(super) fn set_leader(&self, cluster: &ClusterStatus) {
        let name = cluster.leader.as_ref();
        let member = name.and_then(|name| cluster.members.iter().find(|m| m.name == *name));
        let address = member.and_then(|member| {
            let leader = parse_one(&member.api, self.scheme()).ok()?;
            self.all.iter().position(|url| url.origin() == leader.origin())
        });
        self.leader.store(address.unwrap_or(NONE), Ordering::Relaxed);
    }
}

fn parse_one(text: &str, scheme: &str) -> Result<Url, ClientError> {
    let refuse = |reason: String| ClientError::Address { url: text.into(), reason };
    let full = if text.contains("://") { text.to_owned() } else { format!("{scheme}://{text}") };
    let url = Url::parse(&full).map_err(|error| refuse(error.to_string()))?;
    if !matches!(url.scheme(), "http" | "https") || !url.has_host() {
        return Err(refuse("a store speaks http:// or https://".into()));
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;

    use super::*;
    use crate::{
        Client, Timeouts,
        api::{NewOrderBody, NewOrderLineBody},
        mock::{Mock, MockReply, MockRequest, closed_address, item, order},
        request::{GetItem, PlaceOrder, Request},
    };

    fn one_unit() -> NewOrderBody {
        NewOrderBody::new([NewOrderLineBody::of_item(5, 1)])
    }

    fn client(addresses: &[&str]) -> Client {
        let timeouts = Timeouts::within(Duration::from_secs(20));
        Client::with_timeouts(&addresses.join(","), timeouts).expect("addresses")
    }

    #[test]
    fn addresses_are_separated_by_commas() {
        let parsed = Addresses::parse("a:1, http://b:2", "http").expect("two");
        assert_eq!(parsed.text(), "http://a:1");
        assert_eq!((parsed.url(1).host_str(), parsed.url(1).port()), (Some("b"), Some(2)));
        for wrong in ["", "a:1,", "a:1,https://b:2"] {
            assert!(Addresses::parse(wrong, "http").is_err(), "{wrong}");
        }
    }

    #[tokio::test]
    async fn calls_move_on_from_unreachable_addresses() {
        let mock = Mock::start(|seen| match seen.line.as_str() {
            "GET /v1/items/5" => MockReply::json(200, item(5, "T", 4)),
            "POST /v1/orders" => MockReply::json(201, order(1, 5)),
            "GET /v1/cluster" => MockReply::problem(503, "no_leader", None, true),
            other => panic!("{other}"),
        })
        .await;
        let (first, second) = (closed_address(), closed_address());
        let store = client(&[&first, &second, &mock.url]);
        assert_eq!(store.execute(GetItem::new(5)).await.expect("an item").id, 5);
        // The second call goes to the same address at once.
        assert_eq!(store.execute(GetItem::new(5)).await.expect("an item").id, 5);
        let store = client(&[&first, &mock.url]);
        assert_eq!(store.place_order(&one_unit()).await.expect("an order").id, 1);
    }

    #[tokio::test]
    async fn addresses_of_two_clusters_are_refused() {
        let of = |cluster: &'static str| {
            Mock::start(move |seen| match seen.line.as_str() {
                "GET /v1/cluster" => MockReply::json(
                    200,
                    json!({"cluster_id": cluster, "leader": null, "term": 1,
        "level": 17, "available_level": 17, "members": [],
                        "maintenance": false}),
                ),
                "GET /v1/items/5" => MockReply::json(200, item(5, "T", 4)),
                "POST /v1/orders" => MockReply::json(201, order(1, 5)),
                other => panic!("{other}"),
            })
        };
        let (one, same, another) = (of("c1").await, of("c1").await, of("c2").await);
        let store = client(&[&one.url, &same.url, &closed_address()]);
        store.place_order(&one_unit()).await.expect("an order");
        store.execute(GetItem::new(5)).await.expect("an item");
        let checks = same.seen().iter().filter(|seen| seen.line == "GET /v1/cluster").count();
        assert_eq!(checks, 1);

        let store = client(&[&one.url, &another.url]);
        let read = store.execute(GetItem::new(5)).await.map(drop).map_err(ClientError::from);
        let written = store.place_order(&one_unit()).await.map(drop);
        let backup = store.backup().await.map(drop);
        for refused in [read, written, backup] {
            let error = refused.expect_err("either cluster may be meant").to_string();
            assert!(
                error.contains(&format!("c1 at {}; c2 at {}", one.url, another.url)),
                "{error}"
            );
        }
        assert!(another.seen().iter().all(|seen| seen.line == "GET /v1/cluster"));
    }

    #[tokio::test]
    async fn writes_follow_the_leader_and_reads_stay() {
        let leader = Arc::new(Mutex::new(String::new()));
        let reported_leader = leader.clone();
        let apis = Arc::new(Mutex::new(Vec::<String>::new()));
        let reported_apis = apis.clone();
        let cluster = move || {
            let member = |(id, api): (usize, &String)| {
                json!({
                    "name": format!("node{id}"), "id": id, "roles": ["catalog"], "kind": "voter",
                    "api": api, "peer": "p:1", "up": true, "last_heard_ms": 1,
                    "applied_index": 1, "lag": 0, "version": null,
                })
            };
            let apis = reported_apis.lock().expect("free");
            let members: Vec<_> = apis.iter().enumerate().map(member).collect();
            let leader = reported_leader.lock().expect("free").clone();
            json!({"cluster_id": "c", "leader": leader, "term": 1,
        "level": 17, "available_level": 17, "maintenance": false,
                "members": members})
        };
        let answer = move |request: &MockRequest| match request.line.as_str() {
            "GET /v1/cluster" => MockReply::json(200, cluster()),
            "GET /v1/items/5" => MockReply::json(200, item(5, "T", 4)),
            "POST /v1/orders" => MockReply::json(201, order(1, 5)),
            other => panic!("{other}"),
        };
        let first = Mock::start(answer.clone()).await;
        let second = Mock::start(answer).await;
        // At first the third member leads, and is unreachable.
        let third = closed_address();
        let of = |mock: &Mock| mock.url.trim_start_matches("http://").to_owned();
        *apis.lock().expect("free") = vec![of(&first), of(&second), third.clone()];
        *leader.lock().expect("free") = "node2".to_owned();
        let store = client(&[&first.url, &second.url, &third]);
        store.execute(PlaceOrder::new(&one_unit()).with_key("k-1")).await.expect("an order");
        let seen = |mock: &Mock, line: &str| {
            mock.seen().into_iter().filter(|seen| seen.line == line).collect::<Vec<_>>()
        };
        let bought = seen(&first, "POST /v1/orders");
        assert_eq!(bought.len(), 1, "the client moved on from the third member");
        assert_eq!(bought[0].headers["idempotency-key"], "k-1");
        *leader.lock().expect("free") = "node1".to_owned();
        // The client soon learns the new leader.
        while seen(&second, "POST /v1/orders").is_empty() {
            store.place_order(&one_unit()).await.expect("an order");
        }
        store.execute(GetItem::new(5)).await.expect("an item");
        assert_eq!(seen(&first, "GET /v1/items/5").len(), 1);
        assert!(seen(&second, "GET /v1/items/5").is_empty());
    }
}
