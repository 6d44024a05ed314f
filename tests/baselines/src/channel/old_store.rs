//! The old store of the benchmark: years of channel orders from one location.

use std::path::{Path, PathBuf};

use anyhow::Result;
use pygmy_bench::{Items, STOCK};
use pygmy_storage::model::{
    BookStock, ChannelCall, Command, PlaceOrder, PlaceOrderLine, PutItem, RecordedSale,
    ReportedUnits, StockChange, StockFact, StockReason,
};

use super::{
    orders::{OldOrder, sku},
    replica::{self, Replica},
};

/// 3,000 orders a day.
const ORDER_INTERVAL_MS: u64 = 28_800;
/// An ordinary order and a delivery follow this many channel orders, for journal and ledger.
pub(super) const OTHER_WORK_INTERVAL: u64 = 100;

/// Returns a backup at the feature level of `program`. Writes it unless `directory` has it.
pub(crate) async fn backup(
    program: &Path,
    directory: &Path,
    items: u32,
    orders: u64,
) -> Result<PathBuf> {
    let history = (&*format!("items-{items}-orders-{orders}"), orders * ORDER_INTERVAL_MS);
    let fill = async |replica: &mut Replica| fill(replica, Items { count: items }, orders).await;
    replica::backup(program, directory, history, fill).await
}

async fn fill(replica: &mut Replica, items: Items, orders: u64) -> Result<()> {
    for position in 0..items.count {
        replica.apply(Command::PutItem(item(items.id(position))))?;
    }
    for number in 0..orders {
        replica.stamp_ms += ORDER_INTERVAL_MS;
        let OldOrder { reference, customer, cart } = OldOrder::new(number, items);
        let lines = cart.map(|item| (sku(item), ReportedUnits::new(1, 1, 0))).into();
        let call = ChannelCall::Report { revision: 2, lines, is_baseline: false };
        let mut report = replica.new_order(reference, call)?;
        report.customer = Some(customer);
        replica.apply(Command::ChannelOrder(report))?;
        if (number + 1).is_multiple_of(OTHER_WORK_INTERVAL) {
            replica.apply(ordinary_order(number, &cart))?;
            replica.apply(delivery(number, &cart))?;
            // Lets a signal end the program.
            tokio::task::yield_now().await;
        }
    }
    Ok(())
}

pub(super) fn item(id: u64) -> PutItem {
    PutItem {
        id,
        title: format!("Benchmark item {id}"),
        topic: "Benchmark".into(),
        price_cents: 100,
        stock: Some(STOCK),
        sku: Some(sku(id)),
        ..PutItem::default()
    }
}

/// It is handed over, so that the open orders do not grow with the store.
pub(super) fn ordinary_order(number: u64, cart: &[u64]) -> Command {
    let line = |&item| PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() };
    let (lines, reference) = (cart.iter().map(line).collect(), Some(format!("web-{number}")));
    let recorded = Some(RecordedSale::HandedOver);
    Command::PlaceOrder(PlaceOrder { lines, reference, recorded, ..PlaceOrder::default() })
}

/// Replaces the units of the ordinary order.
fn delivery(number: u64, cart: &[u64]) -> Command {
    let reference = Some(format!("note-{number}"));
    let mut sheet = BookStock::new(StockReason::Received, reference, StockFact::default());
    sheet.lines.extend(cart.iter().map(|item| ((*item, None), StockChange::Delta(1))));
    Command::BookStock(sheet)
}
