//! Buys through a facade, as a shop does: it gives an order up after `not_applied`, and retries an
//! `unknown` as the reply advises. The checks of orders then find one that exists although it was
//! refused, that is missing although it was confirmed, or that exists twice.

use std::{rc::Rc, time::Duration};

use http::HeaderMap;
use pygmy_client::api::header;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::{
    Shared,
    buyer::{buy_body, buy_path, choose_lines},
    retries::Retries,
};
use crate::{
    client::{Client, Reply},
    history::{Attempt, BuyReply, Key, Lines, NodeIndex, Series, Span},
};

/// The timeout of a request at the client. The facade gets a far shorter one.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);

/// A client of a facade.
pub(super) struct FacadeBuyer {
    pub(super) id: u32,
    pub(super) shared: Rc<Shared>,
    pub(super) client: Client,
    pub(super) rng: ChaCha8Rng,
}

impl FacadeBuyer {
    /// Buys until the load ends.
    pub(super) async fn run(mut self) -> Vec<Attempt> {
        let mut attempts = Vec::new();
        let mut key = Key { series: Series::Buy, client: self.id, number: 0 };
        while !self.shared.has_ended() {
            key.number += 1;
            let lines = choose_lines(&self.shared.items, &mut self.rng);
            self.shared.add_demand(lines);
            let mut retries = Retries::without_limit(&self.shared);
            let mut since = None;
            loop {
                let attempt = self.send(key, lines, &mut since).await;
                let is_unknown = attempt.reply == BuyReply::Unknown;
                attempts.push(attempt);
                if !is_unknown || !retries.again(&mut self.rng, &key).await {
                    break;
                }
            }
            tokio::time::sleep(self.shared.pause).await;
        }
        attempts
    }

    /// Makes one attempt. `since` is set once an attempt may have been applied.
    async fn send(&mut self, key: Key, lines: Lines, since: &mut Option<u64>) -> Attempt {
        let mut headers = HeaderMap::new();
        headers.insert(header::TIMEOUT_MS, self.rng.random_range(300..900_u64).into());
        headers.extend(since.map(|index| (header::RETRY_SINCE, index.into())));
        self.client.set_headers(headers);
        let (start, before) = (self.shared.clock.now(), self.shared.newest_index.get());
        let sent = self.client.post(0, buy_path(key), &key.to_string(), buy_body(key, lines)).await;
        let sent = sent.map(|reply| Reply { is_from_facade: true, ..reply });
        let span = Span { start, end: self.shared.clock.now() };
        self.shared.count_operation();
        let mut inspector = self.shared.inspector.borrow_mut();
        let reply = inspector.buy(sent.as_ref().map_err(|failure| *failure), key, lines);
        let mut violation = |rule| inspector.violations.add(rule, || format!("{key}: {sent:?}"));
        match (reply, &sent) {
            (BuyReply::Confirmed { index, .. } | BuyReply::Refused { index, .. }, _) => {
                self.shared.count_confirmed(&self.shared.writes_confirmed, index);
            }
            (BuyReply::NotApplied, Ok(_)) if since.is_some() => {
                violation("not_applied after an attempt that may have been applied");
            }
            (BuyReply::Unknown, Ok(unknown)) => {
                if unknown.key != Some(key.to_string()) || unknown.retry_since.is_none() {
                    violation("outcome unknown without its key and Pygmy-Retry-Since");
                }
                *since = since.or(unknown.retry_since);
            }
            (BuyReply::Unknown, Err(_)) => *since = since.or(Some(before)),
            (BuyReply::NotApplied | BuyReply::Applied, _) => {}
        }
        Attempt { key, lines, node: NodeIndex::new(0), span, reply }
    }
}
