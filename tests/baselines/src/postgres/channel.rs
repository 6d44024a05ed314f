//! A channel order in PostgreSQL: three prepared calls of functions, each in one round trip.

use anyhow::Result;
use pygmy_bench::{CART_ITEMS, Carts, Fault, Items, Operation, STOCK, Session, Target};
use tokio_postgres::{Client, Statement};

use super::{Connection, Postgres, PostgresSession, fault};
use crate::{
    channel::orders::{reference, sku},
    checkout::{Books, Shop},
    cpu_time::Servers,
    measured::within,
};

const SCHEMA: &str = include_str!("channel.sql");
const HOLD: &str = "SELECT * FROM hold($1, $2, $3)";
const REPORT: &str = "SELECT * FROM report($1, $2, $3, $4, $5, $6)";
/// Only the orders know the promised units of an item with unit rows.
const BOOKS: &str = "
    WITH hot (promised) AS (
        SELECT coalesce(sum((
            SELECT sum(units_of(sku, held_skus, held) + units_of(sku, skus, quantities)
                - units_of(sku, skus, shipped))
            FROM channel_order)), 0)
        FROM item WHERE has_unit_rows)
    SELECT (SELECT count(*) FROM channel_order WHERE revision > 0),
        (sum($1 - stock) - (SELECT count(*) FROM unit) - (TABLE hot))::bigint,
        (sum(promised) + (TABLE hot))::bigint, (
            SELECT coalesce(sum(units - sent), 0)::bigint
            FROM channel_order, unnest(quantities, shipped) line (units, sent)
            WHERE quantities <> shipped)
    FROM item";

/// Creates the tables, the items, and this many shipped orders.
pub(super) async fn create(admin: &Client, items: Items, old_orders: u64) -> Result<()> {
    let (first, count) = (items.id(0), items.count);
    let catalog = format!(
        "INSERT INTO item SELECT id, 'B-' || id, 'Benchmark item ' || id, 'Benchmark', 100, {STOCK}
        FROM generate_series({first}, {first} + {count} - 1) id"
    );
    admin.batch_execute(SCHEMA).await?;
    admin.batch_execute(&catalog).await?;
    if old_orders == 0 {
        return Ok(());
    }
    // The references have the digits of new ones, so new entries go to all pages of the index.
    let skus = [0, 1, 2].map(|line| format!("'B-' || {first} + (n + {line}) % {count}")).join(",");
    let orders = format!(
        "ALTER TABLE channel_order DROP CONSTRAINT channel_order_pkey;
        INSERT INTO channel_order (reference, revision, skus, quantities, shipped, restocked)
        SELECT 'shop:' || translate(
                upper(left(encode(sha256(int8send(n)), 'base64'), 26)), 'ILOU+/', '012345'),
            2, ARRAY[{skus}], '{{1,1,1}}', '{{1,1,1}}', '{{0,0,0}}'
        FROM generate_series(1, {old_orders}::bigint) n;
        ALTER TABLE channel_order ADD PRIMARY KEY (reference)"
    );
    admin.batch_execute(&orders).await?;
    // Otherwise autovacuum would do this during a measurement.
    Ok(admin.batch_execute("VACUUM (FREEZE, ANALYZE) channel_order").await?)
}

/// A server with the tables for channel orders.
pub(crate) struct PostgresChannel<'a>(pub(crate) &'a Postgres);

impl Target for PostgresChannel<'_> {
    type Session = ChannelSession;

    fn session(&self, client: u32) -> ChannelSession {
        let plain = self.0.target.session(client);
        let carts = Carts::new(self.0.items, self.0.target.sessions.get());
        ChannelSession { plain, carts, open: None }
    }
}

impl Shop for PostgresChannel<'_> {
    fn target(&self) -> &impl Target {
        self
    }

    async fn books(&self) -> Result<Books> {
        self.0.read_books(BOOKS).await
    }

    async fn servers(&self) -> Result<Servers> {
        self.0.servers().await
    }
}

/// A client whose operations are whole channel orders.
pub(crate) struct ChannelSession {
    /// Has the address.
    plain: PostgresSession,
    carts: Carts,
    open: Option<(Connection, [Statement; 2])>,
}

impl Session for ChannelSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let timeout = self.plain.timeout;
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
        let (Connection { client, .. }, [hold, report]) = match &mut self.open {
            Some(open) => open,
            closed => {
                let made =
                    Connection::open(self.plain.primary, self.plain.credentials.as_ref()).await?;
                let both =
                    tokio::try_join!(made.client.prepare(HOLD), made.client.prepare(REPORT))?;
                closed.insert((made, both.into()))
            }
        };
        let mut skus = self.carts.fill(item).map(sku);
        skus.sort_unstable_by(|one, other| other.cmp(one));
        let (skus, all, none) = (&skus[..], &[1i32; CART_ITEMS][..], &[0i32; CART_ITEMS][..]);
        let name = reference(&mut rand::rng());
        client.query_one(&*hold, &[&name, &skus, &all]).await?;
        client.query_one(&*report, &[&name, &1i64, &skus, &all, &none, &none]).await?;
        client.query_one(&*report, &[&name, &2i64, &skus, &all, &all, &none]).await?;
        Ok(())
    }
}
