//! A whole checkout in PostgreSQL: four prepared statements, each in one round trip.

use anyhow::Result;
use pygmy_bench::{CART_ITEMS, Carts, Fault, Operation, STOCK, Session, Target};
use tokio_postgres::Statement;

use super::{Connection, Postgres, PostgresSession, fault, signed};
use crate::{
    checkout::{Books, Shop},
    cpu_time::Servers,
    measured::within,
};

pub(super) const SCHEMA: &str = include_str!("checkout.sql");

/// All data stays in memory, no checkpoint is forced, and no statement is planned twice.
pub(super) const SETTINGS: &str = "\
ssl = on
shared_buffers = 1GB
max_wal_size = 4GB
plan_cache_mode = force_generic_plan
";

const READ: &str =
    "SELECT id, title, topic, price_cents, stock, stock - promised FROM item WHERE id = ANY($1)";
const RESERVE: &str = "SELECT * FROM reserve($1, $2, $3, $4)";
/// It changes no item: the units stay promised.
const CONFIRM: &str = "
    WITH held AS (
        UPDATE reservation SET is_held = false WHERE id = $2 AND is_held AND expires_at > now()
        RETURNING id, customer, items, quantities, titles, prices_cents, total_cents)
    INSERT INTO orders (idempotency_key, reservation, customer, items, quantities, titles,
        prices_cents, total_cents)
    SELECT $1, * FROM held
    RETURNING *";
const SHIP: &str = "SELECT * FROM ship($1, $2)";
/// Only holds and orders know the promised units of an item with unit rows.
const BOOKS: &str = "
    WITH unshipped AS (
            SELECT items, quantities FROM orders
            WHERE NOT EXISTS (SELECT FROM shipment WHERE order_id = id)),
        hot (promised) AS (
            SELECT coalesce(sum(quantities[array_position(items, item.id)]), 0)
            FROM item, (
                TABLE unshipped
                UNION ALL SELECT items, quantities FROM reservation WHERE is_held) open
            WHERE has_unit_rows)
    SELECT (SELECT count(*) FROM orders),
        (sum($1 - stock) - (SELECT count(*) FROM unit) - (TABLE hot))::bigint,
        (sum(promised) + (TABLE hot))::bigint,
        (SELECT coalesce(sum(units), 0)::bigint FROM unshipped, unnest(quantities) units)
    FROM item";

impl Target for Postgres {
    type Session = CheckoutSession;

    fn session(&self, client: u32) -> CheckoutSession {
        let plain = self.target.session(client);
        let carts = Carts::new(self.items, self.target.sessions.get());
        CheckoutSession { plain, carts, open: None }
    }
}

impl Postgres {
    /// `query` returns the orders, and the shipped, promised and committed units.
    pub(super) async fn read_books(&self, query: &str) -> Result<Books> {
        let admin = self.admin().await?;
        // Autovacuum would take a minute to find the new items.
        admin.client.batch_execute("ANALYZE item").await?;
        let row = admin.client.query_one(query, &[&signed(STOCK)]).await?;
        Books::from_sums(std::array::from_fn(|column| row.get(column)))
    }
}

impl Shop for Postgres {
    fn target(&self) -> &impl Target {
        self
    }

    async fn books(&self) -> Result<Books> {
        self.read_books(BOOKS).await
    }

    async fn servers(&self) -> Result<Servers> {
        let standbys = (1..).zip(&self.standbys).map(|(n, one)| (format!("standby{n}"), one));
        let all = standbys.chain([("primary".to_owned(), &self.primary)]);
        Ok(all.filter_map(|(name, process)| Some((name, process.id()?))).collect())
    }
}

/// A client whose operations are whole checkouts.
pub(crate) struct CheckoutSession {
    /// Has the address and the keys.
    plain: PostgresSession,
    carts: Carts,
    open: Option<(Connection, [Statement; 4])>,
}

impl Session for CheckoutSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let timeout = self.plain.timeout;
        let checkout = async { self.checkout(operation).await.map_err(fault) };
        let result = within(timeout, checkout).await;
        if result.as_ref().is_err_and(|fault| fault.is_outage) {
            self.open = None;
        }
        result
    }
}

impl CheckoutSession {
    async fn checkout(&mut self, operation: &Operation<'_>) -> Result<()> {
        let (Connection { client, .. }, [read, reserve, confirm, ship]) = match &mut self.open {
            Some(open) => open,
            closed => {
                let made =
                    Connection::open(self.plain.primary, self.plain.credentials.as_ref()).await?;
                let prepare = |text| made.client.prepare(text);
                let all = tokio::try_join!(
                    prepare(READ),
                    prepare(RESERVE),
                    prepare(CONFIRM),
                    prepare(SHIP)
                )?;
                closed.insert((made, all.into()))
            }
        };
        let mut cart = self.carts.fill(operation.item()).map(signed);
        cart.sort_unstable_by(|one, other| other.cmp(one));
        let (cart, units) = (&cart[..], &[1i64; CART_ITEMS][..]);
        let key = format!("{}-{}", self.plain.key_prefix, operation.number);
        let customer = format!("customer-{}", operation.number);
        client.query(&*read, &[&cart]).await?;
        let held: i64 =
            client.query_one(&*reserve, &[&key, &customer, &cart, &units]).await?.get(0);
        let order: i64 = client.query_one(&*confirm, &[&key, &held]).await?.get(0);
        client.query_one(&*ship, &[&key, &order]).await?;
        Ok(())
    }
}
