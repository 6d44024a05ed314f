//! The stores of `make routes`: one year of a chain of shops, at any multiple of the usual size.
//!
//! The usual chain has 10,000 items, `main` and 4 branches, 200,000 channel orders and 500 papers.
//! A larger one has more *regions*, each with as many items, branches, orders and papers. So a
//! branch has the same work in both. The first item is a best seller that all branches have. The
//! numbers of items to reorder and of open deliveries are the same at any size. Some orders stay
//! unshipped, one in each chunk of the history, which is the worst case for their lists.

use std::path::{Path, PathBuf};

use anyhow::Result;
use pygmy_bench::{CART_ITEMS, Items};
use pygmy_storage::model::{
    Author, BookStock, Booking, ChangeStock, ChannelCall, ChannelOrder, Command, Location,
    Precondition, ReportedUnits, StockChange, StockFact, StockReason,
};

use super::{
    old_store::{OTHER_WORK_INTERVAL, item, ordinary_order},
    orders::{OldOrder, sku},
    replica::{self, Replica},
};

const YEAR_MS: u64 = 365 * 86_400_000;
/// The sizes of one region.
const ITEMS: u32 = 10_000;
const BRANCHES: u32 = 4;
const ORDERS: u64 = 200_000;
const PAPERS: u64 = 500;

const PAPER_LINES: u32 = 20;
const BRANCH_UNITS: i64 = 1_000_000;
const ITEMS_TO_REORDER: u32 = 10;
const OPEN_DELIVERIES: u64 = 10;
/// One of this many orders has the best seller, and one gets a return.
const BEST_SELLER_INTERVAL: u64 = 19;
const RETURN_INTERVAL: u64 = 23;
/// One of this many orders is never shipped, and one is followed by a theft.
const FORGOTTEN_INTERVAL: u64 = 1009;
const THEFT_INTERVAL: u64 = 2003;
/// A return comes up to this share of a year after its order, which is a month.
const RETURN_DELAY_SHARE: u64 = 12;

/// Returns a backup at the feature level of `program`. Writes it unless `directory` has it.
pub async fn backup(program: &Path, directory: &Path, regions: u32) -> Result<PathBuf> {
    let fill = async |replica: &mut Replica| Chain { regions }.fill(replica).await;
    replica::backup(program, directory, (&format!("chain-{regions}"), YEAR_MS), fill).await
}

#[derive(Clone, Copy)]
struct Chain {
    regions: u32,
}

impl Chain {
    async fn fill(self, replica: &mut Replica) -> Result<()> {
        self.open(replica)?;
        let orders = ORDERS * u64::from(self.regions);
        for number in 0..orders {
            replica.stamp_ms += YEAR_MS / orders;
            let (branch, order) = self.order(number);
            replica.author = till(branch);
            let is_forgotten = number % FORGOTTEN_INTERVAL == FORGOTTEN_INTERVAL / 2;
            let call = if is_forgotten { paid(&order.cart) } else { shipped(&order.cart, 0) };
            let mut report = replica.new_order(order.reference, call)?;
            report.customer = Some(order.customer);
            replica.apply(Command::ChannelOrder(report))?;
            if number.is_multiple_of(RETURN_INTERVAL) {
                let delay = number.wrapping_mul(7919) % (orders / RETURN_DELAY_SHARE);
                let (branch, sold) = self.order(number.saturating_sub(delay));
                replica.author = till(branch);
                let report = ChannelOrder::new(sold.reference, shipped(&sold.cart, 1));
                replica.search_and_apply(Command::ChannelOrder(report))?;
            }
            replica.author = Author::default();
            if number.is_multiple_of(THEFT_INTERVAL) {
                replica.apply(theft(branch, order.cart[1]))?;
            }
            if number.is_multiple_of(ORDERS / PAPERS) {
                self.book_paper(replica, number / (ORDERS / PAPERS))?;
            }
            if (number + 1).is_multiple_of(OTHER_WORK_INTERVAL) {
                replica.apply(ordinary_order(number, &order.cart))?;
                // Lets a signal end the program.
                tokio::task::yield_now().await;
            }
        }
        (0..OPEN_DELIVERIES).try_for_each(|number| {
            let mut order = self.sheet(StockReason::Received, format!("open-{number}"), 0, number);
            order.booking = Booking::Expected(());
            replica.search_and_apply(Command::BookStock(order))
        })
    }

    fn open(self, replica: &mut Replica) -> Result<()> {
        for position in 0..ITEMS * self.regions {
            let mut new = item(self.items().id(position));
            new.flags.reorder_point =
                Some(Some(if position < ITEMS_TO_REORDER { 1 << 40 } else { 5 }));
            replica.apply(Command::PutItem(new))?;
        }
        for branch in 0..BRANCHES * self.regions {
            let location = Location { is_pooled: true, ..Location::default() };
            replica.apply(Command::SetLocation { name: name(branch), location: Some(location) })?;
            let own = (0..ITEMS).map(|position| self.item_of(branch, position));
            for items in Vec::from_iter(own.chain([self.items().id(0)])).chunks(1000) {
                let mut sheet = BookStock::new(StockReason::Correction, None, StockFact::default());
                sheet.fact.location = Some(name(branch));
                let lines = items.iter().map(|id| ((*id, None), StockChange::Delta(BRANCH_UNITS)));
                sheet.lines.extend(lines);
                replica.apply(Command::BookStock(sheet))?;
            }
        }
        Ok(())
    }

    fn items(self) -> Items {
        Items { count: ITEMS * self.regions }
    }

    /// The items of the regions alternate, so that each region has old and new numbers.
    fn item_of(self, branch: u32, position: u32) -> u64 {
        self.items().id(position % ITEMS * self.regions + branch / BRANCHES)
    }

    fn branch_of(self, number: u64) -> u32 {
        u32::try_from(number % u64::from(BRANCHES * self.regions)).expect("it is a branch")
    }

    /// The branch that sells the order with a number, and that order.
    fn order(self, number: u64) -> (u32, OldOrder) {
        let (branch, region) = (self.branch_of(number), Items { count: ITEMS });
        let mut order = OldOrder::new(number, region);
        let position = |id| u32::try_from(id - region.id(0)).expect("it is an item");
        order.cart = order.cart.map(|id| self.item_of(branch, position(id)));
        let best_seller = self.items().id(0);
        if number.is_multiple_of(BEST_SELLER_INTERVAL) && !order.cart.contains(&best_seller) {
            order.cart[0] = best_seller;
        }
        (branch, order)
    }

    /// Each branch has three deliveries that were ordered, and a transfer, for each count.
    fn book_paper(self, replica: &mut Replica, number: u64) -> Result<()> {
        let (branch, turn) = (self.branch_of(number), number / u64::from(BRANCHES * self.regions));
        let (reason, kind) = match turn % 5 {
            0 => (StockReason::Count, "count"),
            1 => (StockReason::Transfer, "transfer"),
            _ => (StockReason::Received, "note"),
        };
        let mut sheet = self.sheet(reason, format!("{kind}-{number}"), branch, turn);
        let mut set_lines = |change| sheet.lines.values_mut().for_each(|line| *line = change);
        match reason {
            StockReason::Count => set_lines(StockChange::Set(BRANCH_UNITS.cast_unsigned() - 100)),
            StockReason::Transfer => {
                set_lines(StockChange::Delta(-5));
                sheet.booking = Booking::Transfer { to: name(branch), has_moved: false };
                sheet.fact.location = Some("main".to_owned());
            }
            _ => {
                let order = BookStock { booking: Booking::Expected(()), ..sheet.clone() };
                replica.search_and_apply(Command::BookStock(order))?;
            }
        }
        replica.search_and_apply(Command::BookStock(sheet))
    }

    /// A paper of a branch. Each turn has other items.
    fn sheet(self, reason: StockReason, reference: String, branch: u32, turn: u64) -> BookStock {
        let mut sheet = BookStock::new(reason, Some(reference), StockFact::new(None, true));
        sheet.fact.location = Some(name(branch));
        let first = u32::try_from(turn + 1).expect("a year has few papers") * PAPER_LINES;
        let items = (first..first + PAPER_LINES).map(|position| self.item_of(branch, position));
        sheet.lines.extend(items.map(|id| ((id, None), StockChange::Delta(5))));
        sheet
    }
}

fn name(branch: u32) -> String {
    if branch == 0 { "town".to_owned() } else { format!("branch-{branch}") }
}

fn till(branch: u32) -> Author {
    let name = Some(name(branch).into());
    Author { actor: name.clone(), channel: name.clone(), location: name, ..Author::default() }
}

fn theft(branch: u32, item: u64) -> Command {
    let mut fact = StockFact::default();
    fact.location = Some(name(branch));
    Command::ChangeStock(ChangeStock {
        item,
        change: StockChange::Delta(-1),
        reason: StockReason::Stolen,
        reference: None,
        precondition: Precondition::None,
        fact,
    })
}

/// The report of a cart that has not left.
fn paid(cart: &[u64; CART_ITEMS]) -> ChannelCall {
    let lines = cart.map(|item| (sku(item), ReportedUnits::new(1, 0, 0))).into();
    ChannelCall::Report { revision: 1, lines, is_baseline: false }
}

/// The report of a cart that has left, with some returned units of its first item.
fn shipped(cart: &[u64; CART_ITEMS], returned: u64) -> ChannelCall {
    let units = |item| ReportedUnits::new(1, 1, if item == cart[0] { returned } else { 0 });
    let lines = cart.map(|item| (sku(item), units(item))).into();
    ChannelCall::Report { revision: 2 + returned, lines, is_baseline: false }
}
