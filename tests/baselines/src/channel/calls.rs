//! The requests that a sales channel sends to Pygmy. None has an idempotency key.

use std::{cell::Cell, rc::Rc};

use http::Method;
use jiff::Timestamp;
use pygmy_bench::{
    CART_ITEMS, Carts, Fault, Items, Kind, Operation, STOCK, Session, Store, Target,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::orders::{OldOrder, OldOrders, reference, sku};

/// The locations of a store with branches.
pub(super) const LOCATIONS: [&str; 3] = ["main", "town", "port"];
const SHIPPED: &str = r#","shipped":1"#;

/// What one purchase sends.
#[derive(Debug, Clone)]
pub(crate) enum Calls {
    /// The three calls of a new order.
    Sale,
    /// The same with times, and with a random location for the parcel.
    BranchSale,
    /// The return of one unit of an old order. The cell counts the reports of all clients.
    Return(OldOrders, Rc<Cell<u64>>),
    /// The unchanged report of the next old order.
    Resend(OldOrders, Rc<Cell<u64>>),
}

/// A channel as a target. A put creates an item with its SKU.
pub(crate) struct Channel<'a> {
    pub(crate) store: &'a Store,
    pub(crate) items: Items,
    pub(crate) calls: Calls,
    /// Counts the sessions at one store, so that each has other references.
    pub(crate) sessions: &'a Cell<u64>,
}

impl Target for Channel<'_> {
    type Session = ChannelSession;

    fn session(&self, client: u32) -> ChannelSession {
        let number = self.sessions.replace(self.sessions.get() + 1);
        ChannelSession {
            http: self.store.session(client),
            items: self.items,
            calls: self.calls.clone(),
            carts: Carts::new(self.items, number),
            // Old orders have the low seeds.
            random: ChaCha8Rng::seed_from_u64(u64::MAX - number),
        }
    }
}

pub(crate) struct ChannelSession {
    http: <Store as Target>::Session,
    items: Items,
    calls: Calls,
    carts: Carts,
    random: ChaCha8Rng,
}

impl Session for ChannelSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let next = |count: &Cell<u64>| count.replace(count.get() + 1);
        match &self.calls {
            _ if operation.kind == Kind::Put => self.put_item(operation.item()).await,
            Calls::Sale | Calls::BranchSale => self.sell(operation.item()).await,
            Calls::Return(old, count) => {
                let returned = r#","shipped":1,"restocked":1"#;
                self.report_old(old.returned(next(count)), 3, returned).await
            }
            Calls::Resend(old, count) => self.report_old(old.resent(next(count)), 2, SHIPPED).await,
        }
    }
}

impl ChannelSession {
    async fn put_item(&mut self, item: u64) -> Result<(), Fault> {
        let body = serde_json::json!({
            "title": format!("Benchmark item {item}"), "topic": "Benchmark", "sku": sku(item),
            "price_cents": 100, "stock": STOCK,
        });
        self.http.send(Method::PUT, &format!("/v1/items/{item}"), body.to_string()).await
    }

    async fn sell(&mut self, item: u64) -> Result<(), Fault> {
        let is_dated = matches!(self.calls, Calls::BranchSale);
        let now = |field: &str| match is_dated {
            true => format!(r#","{field}":"{:.3}""#, Timestamp::now()),
            false => String::new(),
        };
        let skus = self.carts.fill(item).map(sku);
        let path = format!("/v1/channel-orders/{}", reference(&mut self.random));
        let (created, open) = (now("created_at"), lines(&skus, ["", "", ""]));
        let hold = format!("{{{open}{created}}}");
        self.http.send(Method::PUT, &format!("{path}/hold"), hold).await?;
        let paid = format!(r#"{{"revision":1,{open}{created}{}}}"#, now("happened_at"));
        self.http.send(Method::PUT, &path, paid).await?;

        let (happened, mut parcel) = (now("happened_at"), SHIPPED.to_owned());
        if is_dated {
            let location = LOCATIONS[self.random.random_range(0..LOCATIONS.len())];
            parcel += &format!(r#","location":"{location}"{happened}"#);
        }
        let lines = lines(&skus, [&parcel; CART_ITEMS]);
        let shipped = format!(r#"{{"revision":2,{lines}{created}{happened}}}"#);
        self.http.send(Method::PUT, &path, shipped).await
    }

    /// `first` has the further fields of the first line.
    async fn report_old(&mut self, number: u64, revision: u8, first: &str) -> Result<(), Fault> {
        let OldOrder { reference, customer, cart } = OldOrder::new(number, self.items);
        let lines = lines(&cart.map(sku), [first, SHIPPED, SHIPPED]);
        let body = format!(r#"{{"revision":{revision},"customer":"{customer}",{lines}}}"#);
        self.http.send(Method::PUT, &format!("/v1/channel-orders/{reference}"), body).await
    }
}

/// The field `lines`, with one unit of each SKU and the further fields of its line.
fn lines(skus: &[String; CART_ITEMS], further: [&str; CART_ITEMS]) -> String {
    let mut text = String::from(r#""lines":["#);
    for ((sku, further), end) in skus.iter().zip(further).zip(["},", "},", "}]"]) {
        text.extend([r#"{"sku":""#, sku, r#"","quantity":1"#, further, end]);
    }
    text
}
