//! A channel order in Valkey: three calls of Lua functions, each in one round trip.

use std::{cell::Cell, rc::Rc, time::Duration};

use anyhow::Result;
use pygmy_bench::{CART_ITEMS, Carts, Fault, Items, Operation, STOCK, Session, Target};
use redis::RedisError;

use super::{Valkey, connection::Connection};
use crate::{
    channel::orders::{reference, sku},
    checkout::{Books, Shop},
    cpu_time::Servers,
    credentials::Credentials,
    measured::within,
};

const FUNCTIONS: &str = include_str!("channel.lua");
const BOOKS: &str = include_str!("books.lua");

/// The ordered, shipped and restocked units of a line.
const PAID: [u32; 3] = [1, 0, 0];
const SHIPPED: [u32; 3] = [1, 1, 0];

fn item_key(item: u64) -> String {
    format!("item:{}", sku(item))
}

/// Creates the functions and the items.
pub(super) async fn create(admin: &mut Connection, items: Items) -> Result<()> {
    let mut pipeline = redis::pipe();
    pipeline.cmd("FUNCTION").arg("LOAD").arg(FUNCTIONS);
    for item in (0..items.count).map(|position| items.id(position)) {
        let texts = [("title", format!("Benchmark item {item}")), ("topic", "Benchmark".into())];
        let numbers = [("price_cents", 100), ("stock", STOCK), ("available", STOCK)];
        pipeline.cmd("HSET").arg(item_key(item)).arg(&texts).arg(&numbers);
    }
    Ok(pipeline.exec_async(&mut admin.client).await?)
}

impl Target for Valkey {
    type Session = ChannelSession;

    fn session(&self, _client: u32) -> ChannelSession {
        self.open_sessions.update(|count| count + 1);
        ChannelSession {
            open_sessions: Rc::clone(&self.open_sessions),
            port: self.port,
            credentials: self.credentials.clone(),
            timeout: self.timeout,
            carts: Carts::new(self.items, self.sessions.replace(self.sessions.get() + 1)),
            open: None,
        }
    }
}

impl Shop for Valkey {
    fn target(&self) -> &impl Target {
        self
    }

    async fn books(&self) -> Result<Books> {
        let mut admin = Connection::open(self.port, &self.credentials).await?;
        let mut script = redis::cmd("EVAL_RO");
        Books::from_sums(script.arg(BOOKS).arg(0).arg(STOCK).query_async(&mut admin.client).await?)
    }

    async fn servers(&self) -> Result<Servers> {
        let replicas = (1..).zip(&self.replicas).map(|(n, one)| (format!("replica{n}"), one));
        let all = replicas.chain([("primary".to_owned(), &self.primary)]);
        Ok(all.filter_map(|(name, process)| Some((name, process.id()?))).collect())
    }
}

/// A client whose operations are whole channel orders.
pub(crate) struct ChannelSession {
    port: u16,
    credentials: Credentials,
    timeout: Duration,
    carts: Carts,
    open: Option<Connection>,
    open_sessions: Rc<Cell<u32>>,
}

impl Drop for ChannelSession {
    fn drop(&mut self) {
        self.open_sessions.update(|count| count - 1);
    }
}

impl Session for ChannelSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let timeout = self.timeout;
        let sale = async { self.sell(operation.item()).await.map_err(fault) };
        let result = within(timeout, sale).await;
        if result.as_ref().is_err_and(|fault| fault.is_outage) {
            self.open = None;
        }
        result
    }
}

impl ChannelSession {
    async fn sell(&mut self, item: u64) -> Result<()> {
        let connection = match &mut self.open {
            Some(open) => open,
            closed => closed.insert(Connection::open(self.port, &self.credentials).await?),
        };
        let order = format!("order:{}", reference(&mut rand::rng()));
        let items = self.carts.fill(item).map(item_key);
        let call = |function: &str| {
            let mut call = redis::cmd("FCALL");
            call.arg(function).arg(1 + CART_ITEMS).arg(&order).arg(&items);
            call
        };
        let is_alone = || self.open_sessions.get() == 1;
        let mut hold = call("hold");
        hold.arg(&[1; CART_ITEMS]);
        connection.write(hold, is_alone()).await?;
        for (revision, line) in [(1, PAID), (2, SHIPPED)] {
            let mut report = call("report");
            report.arg(revision).arg([line; CART_ITEMS].as_flattened());
            connection.write(report, is_alone()).await?;
        }
        Ok(())
    }
}

fn fault(error: anyhow::Error) -> Fault {
    match error.downcast_ref().and_then(RedisError::code) {
        Some(code) => Fault::refusal(format!("valkey {code}"), format!("{error:#}")),
        None => Fault::outage("connection lost", format!("{error:#}")),
    }
}
