//! Measures channel orders at a Pygmy cluster, and checks its books.

use std::{cell::Cell, rc::Rc};

use anyhow::{Result, anyhow, ensure};
use http::Method;
use pygmy_bench::{Kind, Operation, Plan, Session, Store, Target, prepare};
use serde_json::{Value, json};

use super::{
    calls::{Calls, Channel, LOCATIONS},
    orders::{OldOrders, sku},
};
use crate::{
    checkout::{Shop, measure_checked, measure_counted},
    measured::{Measured, measure},
    phase::ChannelWork,
    secured_cluster::{OtherSales, SecuredCluster},
};

/// The connections of the till that resends reports.
const TILL_CLIENTS: u32 = 16;
/// The units of each item in a branch: more than a run sells.
const BRANCH_STOCK: u64 = 1_000_000;
const TRANSFER_LINES: usize = 1000;

/// A cluster that gets channel orders.
pub(crate) struct ChannelCluster {
    pub(crate) cluster: SecuredCluster,
    sessions: Cell<u64>,
    returned: Rc<Cell<u64>>,
    resent: Rc<Cell<u64>>,
}

impl ChannelCluster {
    pub(crate) fn new(cluster: SecuredCluster) -> Self {
        Self { cluster, sessions: Cell::new(0), returned: Rc::default(), resent: Rc::default() }
    }

    /// The target that sends these calls with the token of a web shop.
    fn channel(&self, calls: Calls) -> Channel<'_> {
        self.channel_at(&self.cluster.checkouts, calls)
    }

    fn channel_at<'a>(&'a self, store: &'a Store, calls: Calls) -> Channel<'a> {
        Channel { store, items: self.cluster.items, calls, sessions: &self.sessions }
    }

    pub(crate) async fn create_items(&self) -> Result<()> {
        let catalog = self.channel_at(&self.cluster.catalog, Calls::Sale);
        let prepared = prepare(&catalog, catalog.items, |_| {}).await;
        prepared.map_err(|fault| anyhow!("cannot create the items: {}", fault.detail))
    }

    /// Sells one order, because the first order after a restore skips numbers, and the check of the
    /// books counts new orders by their numbers.
    pub(crate) async fn pass_skipped_numbers(&self) -> Result<()> {
        let sale = Operation { kind: Kind::Buy, items: &[self.cluster.items.id(0)], number: 0 };
        let sold = self.channel(Calls::Sale).session(0).perform(&sale).await;
        sold.map_err(|fault| anyhow!("cannot sell in the old store: {}", fault.detail))
    }

    /// Adds the further locations, and moves units of each item there.
    pub(crate) async fn open_branches(&self) -> Result<()> {
        let (mut admin, items) = (self.cluster.catalog.session(0), self.cluster.items);
        let mut send = async |method, path: &str, body: Value| {
            let sent = admin.send(method, path, body.to_string()).await;
            sent.map_err(|fault| anyhow!("cannot open a branch: {path}: {}", fault.detail))
        };
        let line = |at| json!({ "sku": sku(items.id(at)), "quantity": BRANCH_STOCK });
        let lines: Vec<_> = (0..items.count).map(line).collect();
        for name in &LOCATIONS[1..] {
            send(Method::PUT, &format!("/v1/locations/{name}"), json!({ "pooled": true })).await?;
            for (part, lines) in lines.chunks(TRANSFER_LINES).enumerate() {
                let reference = format!("{name}-{part}");
                let body = json!({
                    "from": LOCATIONS[0], "to": name, "reference": reference, "lines": lines,
                });
                send(Method::POST, "/v1/transfers", body).await?;
            }
        }
        Ok(())
    }

    pub(crate) fn shop(&self, calls: Calls) -> impl Shop {
        OtherSales(&self.cluster, self.channel(calls))
    }

    pub(crate) async fn measure(
        &self,
        work: ChannelWork,
        plan: &Plan,
        old: OldOrders,
    ) -> Result<Measured> {
        match work {
            ChannelWork::New | ChannelWork::Old => {
                measure_checked(&self.shop(Calls::Sale), plan).await
            }
            ChannelWork::Branches => measure_checked(&self.shop(Calls::BranchSale), plan).await,
            ChannelWork::Returns => self.measure_returns(plan, old).await,
            ChannelWork::Resend => self.measure_beside_till(plan, old).await,
        }
    }

    async fn measure_returns(&self, plan: &Plan, old: OldOrders) -> Result<Measured> {
        let shop = self.shop(Calls::Return(old, Rc::clone(&self.returned)));
        let before = shop.books().await?;
        let (measured, counts) = measure_counted(&shop, &shop.servers().await?, plan).await?;
        let has_orders_left = self.returned.get() <= old.returnable();
        ensure!(has_orders_left, "each old order has had its return; raise --old-orders");
        shop.books().await?.check_returns(before, counts)?;
        Ok(measured)
    }

    /// The books must show the new orders alone, because the till repeats what is booked.
    async fn measure_beside_till(&self, plan: &Plan, old: OldOrders) -> Result<Measured> {
        let shop = self.shop(Calls::Sale);
        let till = self.channel(Calls::Resend(old, Rc::clone(&self.resent)));
        let till_plan = Plan { clients: TILL_CLIENTS, ..plan.clone() };
        let (before, servers) = (shop.books().await?, shop.servers().await?);
        let ((sales, counts), resent) =
            tokio::try_join!(measure_counted(&shop, &servers, plan), measure(&till, &till_plan))?;
        shop.books().await?.check(before, counts)?;
        // The CPU time is left out, because part of it is the till's.
        Ok(Measured { further: vec![("till", resent.outcome.json())], ..sales.outcome.into() })
    }
}
