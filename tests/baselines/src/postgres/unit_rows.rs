//! Measures a hot item that has a row for each free unit.

use anyhow::{Result, ensure};
use pygmy_bench::Plan;

use super::{Postgres, signed};
use crate::{
    checkout::{Shop, measure_checked},
    measured::Measured,
};

pub(super) const SCHEMA: &str = include_str!("unit_rows.sql");

/// The rows for each second of load: more than PostgreSQL sells.
const ROWS_PER_SECOND: u64 = 20_000;

impl Postgres {
    /// Measures a shop of this server. With unit rows, they are refilled and vacuumed beforehand,
    /// so that the measurement pays for neither.
    pub(crate) async fn measure_shop(&self, shop: &impl Shop, plan: &Plan) -> Result<Measured> {
        if !self.has_unit_rows {
            return measure_checked(shop, plan).await;
        }
        let admin = self.admin().await?;
        let hot = signed(self.items.id(0));
        let rows = signed(ROWS_PER_SECOND * (plan.warm_up + plan.length).as_secs());
        admin.client.execute("CALL refill($1, $2)", &[&hot, &rows]).await?;
        admin.client.batch_execute("VACUUM (ANALYZE) unit").await?;
        let measured = measure_checked(shop, plan).await?;
        let left = admin.client.query_one("SELECT count(*) FROM unit", &[]).await?.get::<_, i64>(0);
        ensure!(left > 0, "all {rows} unit rows are sold; raise ROWS_PER_SECOND in {}", file!());
        ensure!(left < rows, "no unit row is sold, so the hot item is not the one with the rows");
        Ok(measured)
    }
}
