//! A shop with a shelf and a bank account beside the store. It follows the manual, and shares no
//! code with `apply`. After each random command, both must agree.
//!
//! Commands are retried at random, also much later. Orders grow old, so that they are changed in
//! the archive, and the store is restarted from checkpoints and snapshots.

use std::collections::{BTreeMap, BTreeSet};

use pygmy_storage::{
    model::{
        Applied, ChangeOrder, ChangeStock, Charges, Command, EntryKind, Fulfillment, FullOrder,
        ImportStock, LineCharge, LineName, OrderChange, OrderCharge, Outcome, PatchItem,
        PlaceOrder, Precondition, Proposal, PutItem, PutItems, PutItemsRow, RefundAmounts,
        ReplaceLines, Reserve, StockChange, StockReason,
    },
    query::{OrderListing, journal::Entry},
};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Machine, at, journal, keyed, plain_order, put, reserve, stock_policy};

const ITEMS: u64 = 3;
const BACKORDER_LIMIT: u64 = 6;
const CUSTOMERS: [&str; 3] = ["ada", "bob", "eve"];
const SHIPPING_CENTS: u64 = 490;

/// The price of a unit.
fn price(item: u64) -> u64 {
    item * 1000
}

/// The tax that is added to it. The first item is exempt.
fn tax(item: u64) -> u64 {
    (item - 1) * 70
}

#[derive(Debug, Clone, Copy)]
struct Line {
    item: u64,
    quantity: u64,
    /// What the customer has paid for a unit.
    unit_cents: u64,
    /// Units that the shop still has to send, and those of them that it does not have.
    due: u64,
    waiting: u64,
    /// Units that the customer has.
    kept: u64,
    /// Whether the item has had a limit for each customer ever since the sale.
    is_counted: bool,
}

#[derive(Debug, Clone, Copy)]
struct Hold {
    item: u64,
    units: u64,
    customer: &'static str,
    is_counted: bool,
}

#[derive(Debug, Clone, Default)]
struct Sale {
    lines: Vec<Line>,
    commits: bool,
    is_cancelled: bool,
    /// The payment less the refunds.
    left_cents: u64,
    label: Option<String>,
    customer: &'static str,
}

#[derive(Default)]
struct Shop {
    shelf: BTreeMap<u64, u64>,
    /// The reserved units on the shelf.
    aside: BTreeMap<u64, u64>,
    bank_cents: i128,
    commits: bool,
    sales: BTreeMap<u64, Sale>,
    holds: BTreeMap<u64, Hold>,
    limits: BTreeMap<u64, u64>,
}

impl Shop {
    fn due(&self, item: u64) -> u64 {
        let lines = self.sales.values().flat_map(|sale| &sale.lines);
        lines.filter(|line| line.item == item).map(|line| line.due).sum()
    }

    fn reserved(&self, item: u64) -> u64 {
        self.holds.values().filter(|hold| hold.item == item).map(|hold| hold.units).sum()
    }

    /// The units that count against a customer's limit.
    fn counted(&self, item: u64, customer: &str) -> u64 {
        let sales = self.sales.values().filter(|sale| sale.customer == customer);
        let lines = sales.flat_map(|sale| &sale.lines).filter(|l| l.is_counted && l.item == item);
        let holds = self.holds.values().filter(|hold| hold.is_counted);
        let holds = holds.filter(|hold| (hold.item, hold.customer) == (item, customer));
        lines.map(|line| line.due + line.kept).chain(holds.map(|hold| hold.units)).sum()
    }

    /// Whether a customer may have further units.
    fn allows(&self, item: u64, customer: &str, units: u64) -> bool {
        let limit = self.limits.get(&item);
        units == 0 || limit.is_none_or(|limit| self.counted(item, customer) + units <= *limit)
    }

    fn can_promise(&self, item: u64, units: u64) -> bool {
        self.due(item) + self.reserved(item) + units <= self.shelf[&item] + BACKORDER_LIMIT
    }

    /// Missing units are reserved ones first, then those of the newest orders. Free units go to the
    /// oldest orders, then to reservations. Without the policy they are sent at once.
    fn share_shelf(&mut self, item: u64) {
        let (reserved, shelf) = (self.reserved(item), self.shelf.get_mut(&item).unwrap());
        let mut lines: Vec<(bool, &mut Line)> = Vec::new();
        for Sale { commits, lines: all, .. } in self.sales.values_mut() {
            lines.extend(all.iter_mut().filter(|line| line.item == item).map(|l| (*commits, l)));
        }
        lines.iter_mut().for_each(|(_, line)| line.waiting = line.waiting.min(line.due));
        let packed: u64 = lines.iter().map(|(_, line)| line.due - line.waiting).sum();
        let (mut missing, unsold) = (packed.saturating_sub(*shelf), shelf.saturating_sub(packed));
        for (_, line) in lines.iter_mut().rev() {
            let units = missing.min(line.due - line.waiting);
            (line.waiting, missing) = (line.waiting + units, missing - units);
        }
        let aside = self.aside.entry(item).or_default();
        *aside = reserved.min(unsold).min(*aside);
        let mut free = unsold - *aside;
        for (commits, line) in lines {
            let units = free.min(line.waiting);
            (line.waiting, free) = (line.waiting - units, free - units);
            if !commits {
                let sent = line.due - line.waiting;
                (*shelf, line.due, line.kept) = (*shelf - sent, line.waiting, line.kept + sent);
            }
        }
        *aside = reserved.min(*aside + free);
    }

    fn sell(&mut self, id: u64, customer: &'static str, lines: Vec<Line>, shipping_cents: u64) {
        let goods: u64 = lines.iter().map(|line| line.quantity * line.unit_cents).sum();
        let left_cents = goods + shipping_cents;
        self.bank_cents += i128::from(left_cents);
        self.sales.insert(
            id,
            Sale { lines, commits: self.commits, left_cents, customer, ..Sale::default() },
        );
    }

    fn pay_back(&mut self, id: u64, cents: u64) {
        let left_cents = &mut self.sales.get_mut(&id).unwrap().left_cents;
        let cents = cents.min(*left_cents);
        *left_cents -= cents;
        self.bank_cents -= i128::from(cents);
    }

    fn shelve(&mut self, item: u64, units: u64) {
        *self.shelf.get_mut(&item).unwrap() += units;
    }
}

struct Run {
    random: ChaCha8Rng,
    store: Machine,
    shop: Shop,
    /// Each request with its outcome, and the order that its reply has shown.
    requests: Vec<(Proposal, Applied, Option<FullOrder>)>,
    journal: Vec<Entry>,
    accepted: BTreeSet<&'static str>,
}

impl Run {
    fn new(seed: u64) -> Self {
        let (mut store, mut shop) = (Machine::latest(), Shop::default());
        for item in 1..=ITEMS {
            let Command::PutItem(put) = put(item, price(item), 5) else { unreachable!() };
            let (sku, backorder_limit) = (Some(format!("S{item}")), Some(BACKORDER_LIMIT));
            store.run(Command::PutItem(PutItem { sku, backorder_limit, ..put }));
            shop.shelf.insert(item, 5);
        }
        let (requests, journal, accepted) = Default::default();
        Self { random: ChaCha8Rng::seed_from_u64(seed), store, shop, requests, journal, accepted }
    }

    /// Sends a command with a key. Returns its outcome if the shop expects it to be accepted.
    fn send(&mut self, name: &'static str, command: Command, is_valid: bool) -> Option<Outcome> {
        let now_ms = self.store.state().log_time_ms() + 1;
        let proposal = keyed(&format!("key {}", self.requests.len()), now_ms, command);
        let applied = self.store.apply(&proposal);
        let is_accepted = !matches!(applied.outcome, Outcome::Rejected(_));
        assert_eq!(is_accepted, is_valid, "{proposal:?}: {applied:?}");
        self.accepted.extend(is_accepted.then_some(name));
        let shown = self.shown(&applied.outcome);
        self.requests.push((proposal, applied.clone(), shown));
        is_accepted.then_some(applied.outcome)
    }

    /// The order in the reply to a change.
    fn shown(&self, outcome: &Outcome) -> Option<FullOrder> {
        let Outcome::OrderChanged(revision) = outcome else { return None };
        let mut row = self.store.view().full_order(revision.order).unwrap()?.at(revision);
        // No reply shows it.
        row.amendment.iter_mut().for_each(|one| std::sync::Arc::make_mut(one).cancel_refund = None);
        Some(row)
    }

    fn step(&mut self) {
        let (item, units) = (self.random.random_range(1..=ITEMS), self.random.random_range(1..=4));
        match self.random.random_range(0..23) {
            0..=3 => self.order(item, units),
            4 | 5 => self.reserve_or_end(item, units),
            6 | 7 => self.move_stock(item, units),
            8 => self.count(item),
            9 => {
                self.shop.commits = self.random.random_bool(0.7);
                self.send("policy", stock_policy(self.shop.commits), true);
            }
            10 | 11 if !self.requests.is_empty() => {
                let place = self.random.random_range(0..self.requests.len());
                let (proposal, first, shown) = self.requests[place].clone();
                assert_eq!(
                    self.store.apply(&proposal),
                    Applied { replayed: true, ..first.clone() }
                );
                assert_eq!(self.shown(&first.outcome), shown);
            }
            20 | 21 => self.replace_lines(item, units),
            22 => self.limit(item, units),
            _ => self.change_order(units),
        }
        (1..=ITEMS).for_each(|item| self.shop.share_shelf(item));
    }

    fn customer(&mut self) -> &'static str {
        CUSTOMERS[self.random.random_range(0..CUSTOMERS.len())]
    }

    /// Sets, changes or removes the limit for each customer.
    fn limit(&mut self, item: u64, units: u64) {
        let limit = (units - 1) * 3;
        let patch = PatchItem { id: item, customer_limit: Some(limit), ..PatchItem::default() };
        self.send("limit", Command::PatchItem(patch), true);
        self.shop.limits.insert(item, limit);
        if limit == 0 {
            self.shop.limits.remove(&item);
            let lines = self.shop.sales.values_mut().flat_map(|sale| &mut sale.lines);
            lines.for_each(|line| line.is_counted &= line.item != item);
            self.shop.holds.values_mut().for_each(|hold| hold.is_counted &= hold.item != item);
        }
    }

    fn replace_lines(&mut self, item: u64, units: u64) {
        let Some((&id, &hold)) = self.shop.holds.last_key_value() else { return };
        let held = if hold.item == item { hold.units } else { 0 };
        let counted = if hold.is_counted { held } else { 0 };
        let is_valid = (units <= held || self.shop.can_promise(item, units - held))
            && self.shop.allows(item, hold.customer, units.saturating_sub(counted));
        let replace = ReplaceLines::new(id, plain_order(&[(item, units)]).lines);
        if self.send("replace", Command::ReplaceLines(replace), is_valid).is_some() {
            let is_counted = self.shop.limits.contains_key(&item);
            self.shop.holds.insert(id, Hold { item, units, is_counted, ..hold });
        }
    }

    fn order(&mut self, item: u64, units: u64) {
        let customer = self.customer();
        let wanted = [(item, units), (self.random.random_range(1..=ITEMS), 1)];
        let lines = wanted.map(|(item, quantity)| {
            let unit_cents = price(item) + tax(item);
            let is_counted = self.shop.limits.contains_key(&item);
            Line {
                item,
                quantity,
                unit_cents,
                due: quantity,
                waiting: quantity,
                kept: 0,
                is_counted,
            }
        });
        let taxes = wanted.map(|(item, quantity)| tax(item) * quantity);
        let charge = |cents| LineCharge { tax_cents: Some(cents), ..LineCharge::default() };
        let (shipping_cents, tax_cents) = (SHIPPING_CENTS, taxes.iter().sum());
        let order = OrderCharge { shipping_cents, tax_cents, ..OrderCharge::default() };
        let charges = Some(Charges { lines: taxes.map(charge).into(), order });
        let command = PlaceOrder {
            charges,
            separate_lines: true,
            customer: Some(customer.to_owned()),
            ..plain_order(&wanted)
        };
        let of_item = |item| wanted.iter().filter(|one| one.0 == item).map(|one| one.1).sum();
        let is_valid = wanted.iter().all(|&(item, _)| {
            self.shop.can_promise(item, of_item(item))
                && self.shop.allows(item, customer, of_item(item))
        });
        if let Some(Outcome::Ordered(id)) =
            self.send("order", Command::PlaceOrder(command), is_valid)
        {
            self.shop.sell(id, customer, lines.into(), SHIPPING_CENTS);
        }
    }

    fn reserve_or_end(&mut self, item: u64, units: u64) {
        let ended = self.random.random_bool(0.5).then(|| self.shop.holds.pop_first()).flatten();
        let Some((id, Hold { item, units: quantity, customer, is_counted })) = ended else {
            let (customer, is_counted) = (self.customer(), self.shop.limits.contains_key(&item));
            let is_valid =
                self.shop.can_promise(item, units) && self.shop.allows(item, customer, units);
            let Command::Reserve(hold) = reserve(&[(item, units)], 3_600_000) else {
                unreachable!()
            };
            let hold = Command::Reserve(Reserve { customer: Some(customer.to_owned()), ..hold });
            if let Some(Outcome::Reservation(held)) = self.send("reserve", hold, is_valid) {
                self.shop.holds.insert(held.id, Hold { item, units, customer, is_counted });
            }
            return;
        };
        let is_allowed = is_counted || self.shop.allows(item, customer, quantity);
        if !is_allowed {
            self.send("confirm", Command::ConfirmReservation { id }, false);
        }
        if units == 1 || !is_allowed {
            self.send("release", Command::ReleaseReservation { id }, true);
        } else if let Some(Outcome::Ordered(order)) =
            self.send("confirm", Command::ConfirmReservation { id }, true)
        {
            let aside = self.shop.aside.entry(item).or_default();
            let waiting = quantity.saturating_sub(*aside);
            *aside -= quantity - waiting;
            let (unit_cents, is_counted) = (price(item), self.shop.limits.contains_key(&item));
            let line =
                Line { item, quantity, unit_cents, due: quantity, waiting, kept: 0, is_counted };
            self.shop.sell(order, customer, vec![line], 0);
        }
    }

    fn move_stock(&mut self, item: u64, units: u64) {
        let delta = i64::try_from(units).unwrap();
        if self.random.random_bool(0.8) {
            self.send("receive", change_stock(item, StockChange::Delta(3 * delta)), true);
            return self.shop.shelve(item, 3 * units);
        }
        let is_free =
            self.shop.due(item) + self.shop.reserved(item) + units <= self.shop.shelf[&item];
        if self.send("damage", change_stock(item, StockChange::Delta(-delta)), is_free).is_some() {
            *self.shop.shelf.get_mut(&item).unwrap() -= units;
        }
    }

    /// Units have been stolen or found. A clerk counts the shelf, or imports a list.
    fn count(&mut self, item: u64) {
        let found = self.random.random_range(0..=self.shop.shelf[&item] + 2);
        self.shop.shelf.insert(item, found);
        let mut row = PutItemsRow { id: item, stock: Some(found), ..PutItemsRow::default() };
        (row.absent.title, row.absent.topic, row.absent.price) = (true, true, true);
        let command = match self.random.random_bool(0.5) {
            true => change_stock(item, StockChange::Set(found)),
            false => Command::PutItems(PutItems { rows: vec![row], stock: ImportStock::Set }),
        };
        self.send("count", command, true);
    }

    fn change_order(&mut self, units: u64) {
        let skipped = self.random.random_range(0..12).min(self.shop.sales.len().saturating_sub(1));
        let Some((&id, sale)) = self.shop.sales.iter().nth_back(skipped) else { return };
        let (mut sale, refund, reason) = (sale.clone(), RefundAmounts::default(), None);
        let at = self.random.random_range(0..sale.lines.len());
        let Line { item, due, waiting, kept, unit_cents, .. } = sale.lines[at];
        let (units, is_alone) =
            (units.div_ceil(2), sale.lines.iter().filter(|l| l.item == item).count() == 1);
        let name = match self.random.random_range(0..3) {
            0 if is_alone => LineName::Item(item),
            1 if is_alone => LineName::Sku(format!("S{item}")),
            _ => LineName::Position(u32::try_from(at).unwrap()),
        };
        let lines = vec![(name, units)];
        // The units that reach the shelf or leave it, and the refund.
        let (mut moved, mut cents): (Vec<(u64, i64)>, u64) = (Vec::new(), 0);
        let signed = |units: u64| i64::try_from(units).unwrap();
        let (name, change, is_valid) = match self.random.random_range(0..12) {
            0..=3 => {
                (sale.lines[at].due, sale.lines[at].kept) =
                    (due.saturating_sub(units), kept + units);
                moved.push((item, -signed(units)));
                ("ship", OrderChange::Ship { lines, reference: None }, units <= due - waiting)
            }
            4 => {
                let lines = sale.lines.iter();
                let is_ready =
                    lines.clone().all(|l| l.waiting == 0) && lines.clone().any(|l| l.due > 0);
                for line in &mut sale.lines {
                    moved.push((line.item, -signed(line.due)));
                    (line.due, line.kept) = (0, line.kept + line.due);
                }
                ("ship all", OrderChange::Ship { lines: Vec::new(), reference: None }, is_ready)
            }
            5..=7 => {
                // Without the policy, a customer can give up units that have not arrived.
                let restock = self.random.random_bool(0.7);
                let given_up =
                    if sale.commits || !restock { 0 } else { units.saturating_sub(kept) };
                let back = units - given_up;
                (sale.lines[at].due, sale.lines[at].kept) =
                    (due.saturating_sub(given_up), kept.saturating_sub(back));
                moved.extend(restock.then_some((item, signed(back))));
                cents = units * unit_cents;
                let change = OrderChange::Return { lines, restock, refund, reason };
                ("return", change, back <= kept && given_up <= due)
            }
            8 => {
                cents = units * 700;
                let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(cents), None));
                let change = OrderChange::Return { lines, restock: false, refund, reason };
                ("refund", change, cents <= sale.left_cents)
            }
            9 => {
                let keeps = sale.commits && sale.lines.iter().any(|line| line.kept > 0);
                let due_cents: u64 = sale.lines.iter().map(|line| line.due * line.unit_cents).sum();
                cents = if keeps { due_cents } else { sale.left_cents };
                let is_valid = !sale.is_cancelled && (!keeps || due_cents > 0);
                for line in &mut sale.lines {
                    line.due = 0;
                    if !sale.commits {
                        moved.push((line.item, signed(std::mem::take(&mut line.kept))));
                    }
                }
                sale.is_cancelled = true;
                ("cancel", OrderChange::Cancel { refund, reason }, is_valid)
            }
            10 => {
                let (before, after) = (sale.customer, self.customer());
                let counted = |item| {
                    let lines = sale.lines.iter().filter(|l| l.is_counted && l.item == item);
                    lines.map(|line| line.due + line.kept).sum()
                };
                let fits = (1..=ITEMS).all(|item| self.shop.allows(item, after, counted(item)));
                sale.customer = after;
                let customer = Some(Some(after.to_owned()));
                let change =
                    OrderChange::Patch { label: None, metadata: None, customer, reference: None };
                ("correct", change, fits || before == after)
            }
            _ => {
                sale.label = (units > 1).then(|| format!("label {}", item % 2));
                let (label, metadata) = (Some(sale.label.clone()), None);
                (
                    "label",
                    OrderChange::Patch { label, metadata, customer: None, reference: None },
                    true,
                )
            }
        };
        let version = self.store.view().full_order(id).unwrap().unwrap().version();
        let wanted = [None, None, Some(version), Some(version), Some(version - 1)];
        let wanted = wanted[self.random.random_range(0..wanted.len())];
        let command = Command::ChangeOrder(ChangeOrder::new(id, wanted, change));
        if self.send(name, command, is_valid && wanted.is_none_or(|one| one == version)).is_some() {
            self.shop.sales.insert(id, sale);
            self.shop.pay_back(id, cents);
            for (item, units) in moved {
                let shelf = self.shop.shelf.get_mut(&item).unwrap();
                *shelf = shelf.checked_add_signed(units).unwrap();
            }
        }
    }

    fn compare(&mut self) {
        let (view, shop) = (self.store.view(), &self.shop);
        for (id, on_hand) in &shop.shelf {
            let (item, due, reserved) =
                (view.item(*id).unwrap(), shop.due(*id), shop.reserved(*id));
            assert_eq!(
                (item.on_hand(), item.committed(), item.reserved, item.available()),
                (*on_hand, due, reserved, on_hand.saturating_sub(due + reserved)),
            );
            for customer in CUSTOMERS {
                assert_eq!(view.state.counted_units(*id, customer), shop.counted(*id, customer));
            }
        }
        let mut open: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
        for (id, sale) in &shop.sales {
            let state = match sale.lines.iter().map(|line| (line.waiting, line.due)).max() {
                Some((1.., _)) => Fulfillment::Waiting,
                Some((0, 1..)) => Fulfillment::Ready,
                _ => continue,
            };
            open.entry(state.as_str()).or_default().push(*id);
        }
        for state in [Fulfillment::Waiting, Fulfillment::Ready] {
            let mut listing = OrderListing::default();
            listing.fulfillment = Some(state);
            let rows = view.list_orders(&listing, None, 1000).unwrap().rows;
            let ids: Vec<u64> = rows.iter().map(|row| row.order.id).collect();
            assert_eq!(ids, open.remove(state.as_str()).unwrap_or_default());
            for row in rows {
                let lines = shop.sales[&row.order.id].lines.iter();
                assert!(row.progress().iter().map(|l| l.waiting).eq(lines.map(|l| l.waiting)));
            }
        }
        let since_ms = self.journal.last().map_or(0, |entry| entry.at_ms + 1);
        self.journal.extend(journal(&view, since_ms));
        let signed = |entry: &Entry| match entry.kind {
            EntryKind::Sale => i128::from(entry.money.cents),
            _ => -i128::from(entry.money.cents),
        };
        assert_eq!(self.journal.iter().map(signed).sum::<i128>(), shop.bank_cents);
    }

    /// The checks that read the whole history.
    fn audit(&self) {
        self.store.assert_consistent();
        let view = self.store.view();
        assert!(journal(&view, 0) == self.journal, "earlier rows of the journal have changed");
        for label in ["label 0", "label 1"] {
            let mut listing = OrderListing::default();
            listing.filter.label = Some(label.to_owned());
            let rows = view.list_orders(&listing, None, 1000).unwrap().rows;
            let labelled =
                self.shop.sales.iter().filter(|(_, s)| s.label.as_deref() == Some(label));
            assert!(rows.iter().map(|row| row.order.id).eq(labelled.map(|(id, _)| *id)));
        }
    }
}

fn change_stock(item: u64, change: StockChange) -> Command {
    let (reason, precondition) = (StockReason::Correction, Precondition::None);
    Command::ChangeStock(ChangeStock { item, change, reason, reference: None, precondition })
}

/// `PYGMY_MODEL_SEEDS` sets the number of seeds.
#[test]
fn store_agrees_with_shelf_and_bank() {
    #[allow(clippy::disallowed_methods)]
    let seeds = std::env::var("PYGMY_MODEL_SEEDS").map_or(8, |text| text.parse().unwrap());
    let mut accepted = BTreeSet::new();
    for seed in 0..seeds {
        println!("seed {seed}");
        let mut run = Run::new(seed);
        for step in 1..=900 {
            run.step();
            run.compare();
            match step % 300 {
                100 => {
                    run.store.apply(&at(run.store.state().log_time_ms() + 1, Command::Tick));
                    run.store.age_orders();
                    run.compare();
                }
                30 | 110 | 150 => run.store.checkpoint(),
                120 => run.store = run.store.restarted(),
                135 => run.store.install_own_snapshot(),
                0 => run.audit(),
                _ => {}
            }
        }
        accepted.extend(run.accepted);
    }
    assert_eq!(accepted.len(), 17, "only these commands were accepted: {accepted:?}");
}
