//! A shop with a shelf and a bank account beside the store. It follows the manual, and shares no
//! code with `apply`. After each random command, both must agree.
//!
//! Commands are retried at random, also much later. Orders grow old, so that they are changed in
//! the archive, and the store is restarted from checkpoints and snapshots.

mod branches;
mod late_reports;
mod order_changes;
mod shop;

use std::collections::{BTreeMap, BTreeSet};

use pygmy_storage::{
    model::{
        Applied, ChangeStock, Charges, Command, ConfirmCharged, EntryKind, Fulfillment, FullOrder,
        ImportStock, LineCharge, OrderCharge, Outcome, PatchItem, PlaceOrder, Precondition,
        Proposal, PutItem, PutItems, PutItemsRow, RecordedSale, ReplaceLines, Reserve,
        SourceFilter, StockChange, StockReason,
    },
    query::{LedgerPage, OrderListing, journal::Entry},
};
use rand::{RngExt, SeedableRng, seq::IteratorRandom};
use rand_chacha::ChaCha8Rng;

use self::shop::{Hold, Line, Shop};
use super::{Machine, at, journal, keyed, plain_order, put, reserve, stock_policy};

const ITEMS: u64 = 4;
/// This item is counted, and needs no shipment.
const TICKET: u64 = 3;
/// This one is packed, and not counted: its shelf never runs empty.
const GRAVEL: u64 = 4;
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
            let mut put = PutItem { sku, backorder_limit, ..put };
            (put.flags.is_tracked, put.flags.requires_shipping) =
                (Some(item != GRAVEL), Some(Some(item != TICKET)));
            store.run(Command::PutItem(put));
            shop.shelf.insert(item, if item == GRAVEL { 1 << 30 } else { 5 });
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
        match self.random.random_range(0..32) {
            0..=3 => self.order(item, units),
            4 | 5 | 23 => self.reserve_or_end(item, units),
            6 | 7 | 24 if item != GRAVEL => self.move_stock(item, units),
            8 if item != GRAVEL => self.count(item),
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
            25 | 26 => self.record_sale(item, units),
            27 => self.confirm_late(),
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
        let patch = Box::new(PatchItem { customer_limit: Some(limit), ..PatchItem::default() });
        self.send("limit", Command::PatchItemOfSku { sku: format!("S{item}"), patch }, true);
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
            let waiting =
                units.saturating_sub(held.saturating_sub(hold.waiting) + self.shop.available(item));
            *self.shop.aside.entry(hold.item).or_default() -=
                (hold.units - hold.waiting).saturating_sub(units.min(held));
            let lost = hold.lost.min(waiting).min(held);
            self.shop.holds.insert(id, Hold { item, units, is_counted, waiting, lost, ..hold });
        }
    }

    fn order(&mut self, item: u64, units: u64) {
        let customer = self.customer();
        let wanted = [(item, units), (self.random.random_range(1..=ITEMS), 1)];
        let lines =
            wanted.map(|(item, units)| self.shop.line(item, units, price(item) + tax(item)));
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
        let ended = self
            .random
            .random_bool(0.4)
            .then(|| self.shop.holds.keys().copied().choose(&mut self.random));
        let ended = ended.flatten().and_then(|id| self.shop.holds.remove_entry(&id));
        let Some((id, Hold { item, units: quantity, customer, is_counted, waiting, .. })) = ended
        else {
            let (customer, is_counted) = (self.customer(), self.shop.limits.contains_key(&item));
            let is_valid =
                self.shop.can_promise(item, units) && self.shop.allows(item, customer, units);
            let ttl_ms = if self.random.random_bool(0.25) { 1 } else { 3_600_000 };
            let Command::Reserve(hold) = reserve(&[(item, units)], ttl_ms) else { unreachable!() };
            let hold = Command::Reserve(Reserve { customer: Some(customer.to_owned()), ..hold });
            if let Some(Outcome::Reservation(held)) = self.send("reserve", hold, is_valid) {
                let waiting = units.saturating_sub(self.shop.available(item));
                let hold = Hold { item, units, customer, is_counted, waiting, lost: 0 };
                if ttl_ms == 1 {
                    self.send("expire", Command::Tick, true);
                    self.shop.expired.push((held.id, hold, false));
                } else {
                    self.shop.holds.insert(held.id, hold);
                }
            }
            return;
        };
        let is_allowed = is_counted || self.shop.allows(item, customer, quantity);
        if !is_allowed {
            self.send("confirm", Command::ConfirmReservation { id }, false);
        }
        if units == 1 || !is_allowed {
            self.send("release", Command::ReleaseReservation { id }, true);
            *self.shop.aside.entry(item).or_default() -= quantity - waiting;
        } else if let Some(Outcome::Ordered(order)) =
            self.send("confirm", Command::ConfirmReservation { id }, true)
        {
            *self.shop.aside.entry(item).or_default() -= quantity - waiting;
            let line = Line { waiting, ..self.shop.line(item, quantity, price(item)) };
            self.shop.sell(order, customer, vec![line], 0);
        }
    }

    /// A payment arrives after the expiry, perhaps a second time.
    fn confirm_late(&mut self) {
        let Some(place) = (0..self.shop.expired.len()).choose(&mut self.random) else { return };
        let (id, Hold { item, units, customer, .. }, is_sold) = self.shop.expired[place];
        let is_valid = !is_sold
            && self.shop.can_promise(item, units)
            && self.shop.allows(item, customer, units);
        self.send("confirm", Command::ConfirmReservation { id }, false);
        let late = ConfirmCharged { id, after_expiry: true, ..ConfirmCharged::default() };
        if let Some(Outcome::Ordered(order)) =
            self.send("confirm late", Command::ConfirmCharged(late), is_valid)
        {
            self.shop.expired[place].2 = true;
            self.shop.sell(order, customer, vec![self.shop.line(item, units, price(item))], 0);
        }
    }

    /// A till or a marketplace reports a sale, perhaps an old one again.
    fn record_sale(&mut self, item: u64, units: u64) {
        let (customer, reference) =
            (self.customer(), format!("sale {}", self.random.random_range(0..80)));
        let (name, how) = match self.random.random_bool(0.5) {
            true => ("till", RecordedSale::HandedOver),
            false => ("marketplace", RecordedSale::Promised),
        };
        let mut command = Command::PlaceOrder(PlaceOrder {
            customer: Some(customer.to_owned()),
            reference: Some(reference.clone()),
            recorded: Some(how),
            unique: Some(Default::default()),
            ..plain_order(&[(item, units)])
        });
        if self.random.random_bool(0.8) {
            self.store.view().search_reference(&mut command).unwrap();
        }
        let is_new = self.shop.references.insert(reference);
        let Some(Outcome::Ordered(id)) = self.send(name, command, is_new) else { return };
        let mut line = self.shop.line(item, units, price(item));
        if how == RecordedSale::HandedOver {
            (line.due, line.kept, line.ships) = (0, units, false);
            *self.shop.unbooked.entry(item).or_default() += units;
        } else {
            line.waiting = units.saturating_sub(
                self.shop.available(item) + self.shop.aside.get(&item).unwrap_or(&0),
            );
        }
        self.shop.sell(id, customer, vec![line], 0);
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
        let differs = (self.shop.shelf.insert(item, found) != Some(found))
            | (self.shop.unbooked.remove(&item) > Some(0));
        let mut row = PutItemsRow { id: item, stock: Some(found), ..PutItemsRow::default() };
        (row.absent.title, row.absent.topic, row.absent.price) = (true, true, true);
        let command = match self.random.random_bool(0.5) {
            true => change_stock(item, StockChange::Set(found)),
            false => Command::PutItems(PutItems { rows: vec![row], stock: ImportStock::Set }),
        };
        if differs || matches!(command, Command::ChangeStock(_)) {
            self.shop.counted_at.insert(item, self.store.view().index() + 1);
        }
        self.send("count", command, true);
    }

    fn compare(&mut self) {
        let (view, shop) = (self.store.view(), &self.shop);
        for (id, on_hand) in &shop.shelf {
            let (item, due, reserved) =
                (view.item(*id).unwrap(), shop.due(*id), shop.reserved(*id));
            assert_eq!(
                (item.on_hand(), item.committed(), item.reserved, item.available()),
                if *id == GRAVEL {
                    (5, 0, 0, 5)
                } else {
                    (*on_hand, due, reserved, shop.available(*id))
                },
            );
            for customer in CUSTOMERS {
                assert_eq!(view.state.counted_units(*id, customer), shop.counted(*id, customer));
            }
        }
        for (id, hold) in &shop.holds {
            let missing =
                view.reservation(*id).unwrap().missing_by_line().pop().unwrap_or_default();
            assert_eq!(
                (missing.waiting, missing.lost),
                (hold.waiting, hold.lost),
                "reservation {id}"
            );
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
            let listing = OrderListing { fulfillment: Some(state), ..OrderListing::default() };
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
        assert_eq!(super::sales::total(&view).0, self.shop.bank_cents);
        assert!(journal(&view, 0) == self.journal, "earlier rows of the journal have changed");
        let (mut sums, mut from) = (BTreeMap::<u64, i128>::new(), None);
        loop {
            let LedgerPage { rows, next } =
                view.movements((0..u64::MAX, &SourceFilter::default()), from, 100).unwrap();
            assert!(rows.is_sorted_by_key(|(_, row)| row.index));
            for (item, row) in rows {
                *sums.entry(item).or_default() += i128::from(row.delta);
            }
            from = next;
            if from.is_none() {
                break;
            }
        }
        for item in 1..GRAVEL {
            assert_eq!(
                sums[&item],
                i128::from(self.shop.shelf[&item]) - i128::from(self.shop.due(item))
            );
        }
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
    Command::ChangeStock(ChangeStock {
        item,
        change,
        reason,
        reference: None,
        precondition,
        fact: Default::default(),
    })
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
    assert_eq!(accepted.len(), 25, "only these commands were accepted: {accepted:?}");
}
