//! Clients that place orders, record each outcome and compare the store with them.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};

use futures_util::future::join_all;
use pygmy_client::api::OrderDetailsPage;
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    http::{Http, Reply},
    until,
};

/// Before the next order after a connection failure.
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// The outcome of each order, by the order's reference.
#[derive(Debug, Default)]
pub struct Outcomes {
    /// Confirmed orders, as the reply showed them.
    pub confirmed: RefCell<BTreeMap<String, Value>>,
    /// Errors with the outcome `not_applied`.
    pub not_applied: RefCell<BTreeMap<String, String>>,
    /// Errors with the outcome `unknown`, and requests without a reply.
    pub unknown: RefCell<BTreeMap<String, String>>,
}

/// Running buyers. They end with `stop`, or with their `LocalSet`.
pub struct Buyers {
    pub outcomes: Rc<Outcomes>,
    stop: Rc<Cell<bool>>,
    tasks: Vec<tokio::task::JoinHandle<()>>,
}

impl Buyers {
    /// Starts `count` buyers inside a `LocalSet`. Each orders one unit at a time and alternates
    /// between the items and between the stores, which are base URLs.
    pub fn start(count: usize, stores: &[String], items: &[u64]) -> Self {
        let (outcomes, stop) = (Rc::new(Outcomes::default()), Rc::new(Cell::new(false)));
        let tasks = (0..count)
            .map(|buyer| {
                let (outcomes, stop) = (outcomes.clone(), stop.clone());
                let (stores, items) = (stores.to_vec(), items.to_vec());
                tokio::task::spawn_local(async move {
                    let http = Http::new();
                    let run: u32 = rand::random();
                    for n in 0.. {
                        if stop.get() {
                            return;
                        }
                        let reference = format!("{run:08x}-{buyer}-{n}");
                        let store = &stores[(buyer + n) % stores.len()];
                        let item = items[n % items.len()];
                        let reply = buy(&http, store, item, &reference).await;
                        outcomes.record(&reference, reply);
                    }
                })
            })
            .collect();
        Self { outcomes, stop, tasks }
    }

    /// Waits until `more` further orders are confirmed. The deadline is for each next order, so
    /// that a slow machine does not reach it.
    pub async fn await_confirmed(&self, more: usize) {
        let confirmed = || self.outcomes.confirmed.borrow().len();
        let wanted = confirmed() + more;
        while confirmed() < wanted {
            let before = confirmed();
            until("another order is confirmed", async || {
                for task in &self.tasks {
                    assert!(!task.is_finished(), "a buyer has ended");
                }
                (confirmed() > before).then_some(())
            })
            .await;
        }
    }

    /// Waits for the pending orders and returns all outcomes.
    pub async fn stop(self) -> Rc<Outcomes> {
        self.stop.set(true);
        for ended in join_all(self.tasks).await {
            ended.expect("a buyer does not panic");
        }
        self.outcomes
    }
}

async fn buy(http: &Http, store: &str, item: u64, reference: &str) -> Result<Reply, String> {
    let order = json!({ "lines": [{ "item": item, "quantity": 1 }], "reference": reference });
    let url = format!("{store}/v1/orders");
    let reply = http.send(Method::POST, &url, Some(&order), Some(reference)).await;
    if reply.is_err() {
        // A stopped store refuses at once: do not spin.
        tokio::time::sleep(RETRY_DELAY).await;
    }
    reply.map_err(|error| format!("{error:?}"))
}

impl Outcomes {
    fn record(&self, reference: &str, reply: Result<Reply, String>) {
        let reference = reference.to_owned();
        match reply {
            Ok(reply) if reply.status == 201 => {
                self.confirmed.borrow_mut().insert(reference, reply.json());
            }
            Ok(reply) if reply.json()["outcome"] == "not_applied" => {
                self.not_applied.borrow_mut().insert(reference, reply.body);
            }
            Ok(reply) => drop(self.unknown.borrow_mut().insert(reference, format!("{reply:?}"))),
            Err(error) => drop(self.unknown.borrow_mut().insert(reference, error)),
        }
    }

    /// Compares a store with the outcomes: every confirmed order exists as the reply showed it, no
    /// order with the outcome `not_applied` exists, and none exists twice.
    pub async fn check(&self, http: &Http, store: &str) {
        let mut found: BTreeMap<String, Value> = BTreeMap::new();
        let mut cursor = String::new();
        loop {
            let url = format!("{store}/v1/orders?limit=1000{cursor}");
            let reply = http.get(&url).await;
            assert_eq!(reply.status, 200, "{reply:?}");
            let page: OrderDetailsPage = serde_json::from_str(&reply.body).unwrap();
            for order in page.orders {
                let Some(reference) = order.reference.clone() else { continue };
                let other = found.insert(reference.clone(), serde_json::to_value(order).unwrap());
                assert!(other.is_none(), "{reference} was placed twice");
            }
            match page.next_cursor {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        let confirmed = self.confirmed.borrow();
        let lost: Vec<_> =
            confirmed.iter().filter(|(reference, _)| !found.contains_key(*reference)).collect();
        assert!(
            lost.is_empty(),
            "{} of {} confirmed orders are lost, the first is {:?}",
            lost.len(),
            confirmed.len(),
            lost[0]
        );
        for (reference, order) in confirmed.iter() {
            assert_eq!(&found[reference], order, "the order {reference} has changed");
        }
        for (reference, why) in self.not_applied.borrow().iter() {
            assert!(!found.contains_key(reference), "{reference} was placed in spite of: {why}");
        }
    }
}
