//! Random sequences of commands: invariants hold after each one, and restarts and snapshots in
//! between do not change the result.

use std::{collections::BTreeMap, sync::Arc};

use proptest::prelude::*;
use pygmy_storage::{
    disk::{
        DirVolume, Level, MemoryVolume, Volume,
        level::{FACTS, ONE_MEANING, STOCK_AND_MONEY},
    },
    model::{
        AbsentFields, AmendOrder, Author, Booking, ChangeOrder, ChangeStock, Changes, ChannelCall,
        Charges, Command, ConfirmCharged, CreateItem, Currency, DeleteItem, EditOrder, ImportStock,
        Item, ItemFlags, KeyClaim, LineCharge, LineName, Metadata, MetadataPatch, Order,
        OrderChange, OrderCharge, Outcome, PatchItem, PersonalFields, PlaceOrder, PlaceOrders,
        Policy, Precondition, Proposal, PutItem, PutItems, PutItemsRow, RecordedSale,
        RefundAmounts, RegistryChange, Rejection, ReplaceLines, ReportedUnits, ReservationChange,
        Reserve, ReturnUnits, Sold, StockChange, StockFact, StockPolicy, StockReason, TokenChange,
        TokenHash,
    },
    persist::store,
    query::{OrderFilter, View, search::Listing},
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{
    Machine, batch, cancel, channel_orders, fingerprint,
    locations::{self, NAMES},
    order, plain_order, put, reserve, stock_policy,
};

/// A random command and the event after it. The numbers are small, so that commands affect each
/// other.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    pub(super) kind: u8,
    pub(super) item: u64,
    pub(super) units: u64,
    /// The number of another item, an order or a reservation, or a price, depending on the command.
    pub(super) other: u64,
    pub(super) key: Option<u8>,
    pub(super) wait_ms: u64,
    event: Event,
}

/// An event between two entries.
#[derive(Debug, Clone, Copy)]
enum Event {
    Nothing,
    Checkpoint,
    /// The state is dropped, and the log is replayed from the last checkpoint.
    Crash,
    /// The state is replaced by a snapshot of itself.
    Snapshot,
}

/// Number of values for the kind of a command.
pub(super) const KINDS: u8 = 66;

/// The kind that sets a policy.
pub(super) const SETS_POLICY: u8 = 19;

impl Step {
    /// A step without an event after it.
    pub(super) fn plain(kind: u8, item: u64, units: u64, other: u64) -> Self {
        Self { kind, item, units, other, key: None, wait_ms: 0, event: Event::Nothing }
    }

    pub(super) fn after(self, wait_ms: u64) -> Self {
        Self { wait_ms, ..self }
    }
}

/// The command of a step for a machine in its current state.
pub(super) fn command(m: &Machine, step: Step) -> Command {
    let Step { item, units, other, .. } = step;
    let precondition = match other % 5 {
        0 => Precondition::Exists,
        1 => m.view().item(item).map_or(Precondition::Absent, |i| Precondition::Version(i.version)),
        _ => Precondition::None,
    };
    let sku = (other % 3 < 2).then(|| format!("SKU {}", units % 3));
    let metadata: Metadata = [(format!("key {}", units % 3), "value")].into_iter().collect();
    // A leader refuses these below their level.
    let is_latest = m.state().level() >= STOCK_AND_MONEY;
    let flag = |every: u64| (is_latest && other % every == 0).then_some(units > 2);
    let mut flags = ItemFlags::new(flag(7), flag(9));
    flags.requires_shipping = flag(3).map(|is_on| (item < 5).then_some(!is_on));
    let customer_limit = (is_latest && other % 3 == 1).then_some(other % 4 * 2);
    let row = |id, price_cents, stock| PutItemsRow {
        id,
        title: format!("Title {other}"),
        topic: "Topic 1".to_owned(),
        price_cents,
        stock,
        sku: sku.clone().filter(|_| id == item),
        by_sku: sku.is_some() && id == item && units == 5,
        metadata: (other % 4 == 0).then(|| metadata.clone()),
        backorder_limit: (other % 7 == 0).then_some(units),
        absent: AbsentFields { title: other % 5 == 0, topic: other % 6 == 0, price: other == 9 },
        flags,
        customer_limit,
        codes: None,
        takes: false,
    };
    let state = m.state();
    match step.kind {
        0 => put(item, other, units * 3),
        1 => {
            let Command::PutItem(put) = put(item, other, units * 3) else { unreachable!() };
            let metadata = (units % 2 == 0).then_some(metadata);
            let backorder_limit = (other % 2 == 0).then_some(other % 5);
            Command::PutItem(PutItem { sku, metadata, backorder_limit, customer_limit, ..put })
        }
        2 => Command::CreateItem(CreateItem {
            title: "Created".to_owned(),
            topic: "Topic 1".to_owned(),
            price_cents: other,
            stock: units,
            sku,
            metadata,
            backorder_limit: other % 4,
            flags,
            customer_limit: customer_limit.unwrap_or(0),
            ..CreateItem::default()
        }),
        3 => Command::PatchItem(PatchItem {
            id: item,
            title: (units % 2 == 0).then(|| format!("Title {item}")),
            topic: (units % 3 == 0).then(|| "Topic 2".to_owned()),
            price_cents: (units % 4 < 3).then_some(other),
            precondition,
            sku: (other % 4 < 3).then_some(sku),
            metadata: (units % 2 == 0).then(|| {
                let value = (other % 2 == 0).then(|| "patched".to_owned());
                (other > 2).then(|| MetadataPatch::from([(format!("key {}", other % 3), value)]))
            }),
            backorder_limit: (other % 5 == 0).then_some(units % 3),
            stock: (other % 6 == 0).then_some(units),
            flags,
            on_hand: None,
            codes: None,
            customer_limit,
            takes: state.level() >= ONE_MEANING && units > 2,
        }),
        4 => Command::DeleteItem(DeleteItem { id: item, precondition }),
        5 => Command::PutItems(PutItems {
            rows: vec![
                row(item, other, Some(units)),
                row(item + 1, 5, None),
                row(item, 7, Some(2)),
            ],
            stock: if units % 2 == 0 { ImportStock::OnlyNew } else { ImportStock::Set },
        }),
        6 => Command::ChangeStock(ChangeStock {
            item,
            change: match units % 2 {
                0 => StockChange::Set(other),
                _ => StockChange::Delta(i64::try_from(other).unwrap() - 8),
            },
            reason: StockReason::Correction,
            reference: None,
            precondition,
            fact: Default::default(),
        }),
        7 => Command::Restock,
        8 => {
            let Command::PlaceOrder(mut order) = order(&[(item, units), (item, 1)]) else {
                unreachable!()
            };
            order.lines[0].sku = sku;
            Command::PlaceOrder(order)
        }
        9 | 10 => order(&[(item, units), (other, 1), (item, 1)]),
        11 => Command::PlaceOrders(PlaceOrders {
            orders: batch(&[(Some("a"), item, 1), (None, other, units)]).orders,
        }),
        12 | 13 if state.order_count() > 0 => {
            cancel(&m.view(), other % state.order_count() + 1, Some("why"))
        }
        14 => reserve(&[(item, units), (other, 1)], units * 40),
        15 => {
            let Command::Reserve(reserve) = reserve(&[(item, units)], units * 40) else {
                unreachable!()
            };
            Command::Reserve(Reserve { customer: Some(some_customer(other)), metadata, ..reserve })
        }
        16 => Command::ConfirmReservation { id: some_reservation(m, other) },
        17 => Command::ReleaseReservation { id: some_reservation(m, other) },
        18 => Command::SetMaintenance(units % 4 == 0 && !state.maintenance()),
        SETS_POLICY => Command::SetPolicy(Policy {
            key_retention_ms: other * 50,
            key_limit: units * 4,
            restock_quantity: units,
            restock_interval_ms: None,
            change_history: other * 10,
            price_history: units,
            reservation_limit: other,
            reservation_history: units,
            reservation_ttl_max_ms: 30 * other,
            currency: None,
        }),
        20 => Command::ReserveNodeId { at_least: other },
        30.. if !is_latest && units < 3 => Command::RaiseLevel(Level::LATEST),
        30.. if is_latest => latest_command(m, step),
        21 if units > 3 && state.level() > FACTS => Command::DismissWithheld(item.into()),
        21 | 22 if units > 1 && state.level() > FACTS => {
            super::stockroom::random(m, item, units, other)
        }
        21 if units == 2 => Command::Purge(()),
        22 => Command::PlaceOrder(PlaceOrder {
            charges: Some(charges(other, units)),
            separate_lines: is_latest && units > 3,
            customer: Some(some_customer(other)),
            metadata,
            ..plain_order(&[(item, units), (other, 1), (item, 1)])
        }),
        23 => Command::ConfirmCharged(ConfirmCharged {
            id: some_reservation(m, other),
            items: vec![item],
            charges: (units % 3 > 0).then(|| charges(other, units)),
            expected_total_cents: (units % 4 == 0).then_some(other),
            customer: None,
            names: Vec::new(),
            reference: None,
            after_expiry: false,
            metadata: Default::default(),
            unique: None,
        }),
        24 => Command::SetCurrency(match units % 4 {
            0 | 2 => Currency::parse("EUR"),
            1 => Currency::parse("JPY").and_then(|yen| yen.with_decimals(0)),
            _ => None,
        }),
        25 if state.order_count() > 0 => {
            let order = some_order(m, other);
            let label = (units % 2 == 0).then(|| format!("label {}", other % 2));
            let value = (other % 2 == 0).then(|| "amended".to_owned());
            let patch = MetadataPatch::from([(format!("key {}", other % 3), value)]);
            Command::AmendOrder(AmendOrder {
                order: order.id,
                label: (units % 3 < 2).then_some(label),
                metadata: (units > 2).then(|| (other > 2).then_some(patch)),
                sold: order.metadata.clone(),
            })
        }
        26 if state.order_count() > 0 => {
            let order = some_order(m, other);
            Command::ReturnUnits(ReturnUnits {
                order: order.id,
                lines: vec![(order.lines.first().map_or(item, |line| line.item), units % 3 + 1)],
                restock: units % 2 == 0,
                refund_cents: (units == 5).then_some(other),
                reason: None,
                sold: Sold::of(&order),
            })
        }
        27 => Command::ExtendReservation { id: some_reservation(m, other), ttl_ms: units * 60 },
        28 => {
            let (reference, metadata) = (units % 2 == 0, units % 3 == 0);
            let fields = PersonalFields {
                customer: true,
                reference,
                metadata,
                reasons: is_latest && other % 3 == 0,
            };
            let planned = m.view().plan_erasure(&some_customer(other), fields, None);
            Command::Erase(planned.unwrap().0)
        }
        29 if other % 2 == 1 => {
            let version = m.view().state.registry().get("a").map(|record| record.version);
            let value = (units % 3 != 0).then(|| other.to_string());
            Command::ChangeRegistry(RegistryChange::new("a", version, value.as_deref()))
        }
        29 => {
            let (name, scopes) = (format!("token {}", other % 3), vec!["read".to_owned()]);
            Command::ChangeToken(match units % 3 {
                0 => TokenChange::Revoke(name),
                _ => TokenChange::Create {
                    hash: TokenHash::of(&name),
                    name,
                    scopes,
                    ttl_ms: (other % 4 == 0).then_some(1000),
                    channel: None,
                    location: None,
                    link_ttl_ms: None,
                },
            })
        }
        _ => Command::Tick,
    }
}

/// A command that needs the level of committed stock.
fn latest_command(m: &Machine, Step { kind, item, units, other, .. }: Step) -> Command {
    let order = (m.state().order_count() + 1).saturating_sub(other % 5);
    let lines = match other % 4 {
        0 => Vec::new(),
        1 => vec![(LineName::Item(item), 1)],
        2 => vec![(LineName::Sku(format!("SKU {}", units % 3)), 1)],
        _ => vec![(LineName::Position(0), units % 2 + 1)],
    };
    let refund = RefundAmounts::new((units > 3).then_some(other), (units == 5).then_some(1));
    let reason = Some("why".to_owned());
    let change = match kind {
        30 | 31 => {
            let mut policy = StockPolicy::default();
            (policy.commits, policy.open_order_limit) = (units > 1, other + 1);
            return Command::SetStockPolicy(policy);
        }
        32 => {
            let id = some_reservation(m, other);
            let version = m.view().reservation(id).map_or(0, |row| row.version()) + units / 5;
            let confirm =
                ConfirmCharged { customer: Some(some_customer(item)), ..Default::default() };
            let change = ReservationChange::Confirm(Box::new(confirm));
            return Command::ChangeReservationIf { id, version, change };
        }
        33 => {
            let Some(row) = m.view().full_order(order).unwrap() else { return Command::Tick };
            let fields =
                PersonalFields { customer: true, reference: true, metadata: true, reasons: true };
            return Command::Erase(m.view().plan_order_erasure(&row, fields).unwrap());
        }
        40 | 41 => {
            let lines = plain_order(&[(item, units), (other % 5 + 1, 1)]).lines;
            let mut replace = ReplaceLines::new(some_reservation(m, other), lines);
            replace.separate_lines = units > 3;
            return Command::ReplaceLines(replace);
        }
        42 | 43 => {
            let Command::PutItem(put) = put(item, other, 20) else { unreachable!() };
            return Command::PutItem(PutItem { customer_limit: Some(other % 7), ..put });
        }
        44 | 45 => {
            let customer = Some(some_customer(other));
            return Command::PlaceOrder(PlaceOrder {
                customer,
                ..plain_order(&[(item, units % 2 + 1)])
            });
        }
        46 | 47 => {
            let how = if kind == 46 { RecordedSale::Promised } else { RecordedSale::HandedOver };
            return Command::PlaceOrder(PlaceOrder {
                customer: (units > 2).then(|| some_customer(other)),
                reference: Some(format!("sale {other}")),
                recorded: Some(how),
                unique: Some(Default::default()),
                separate_lines: true,
                ..plain_order(&[(item, units * 2), (item, 1)])
            });
        }
        48 | 49 => {
            let id = some_reservation(m, other);
            return Command::ConfirmCharged(ConfirmCharged {
                id,
                after_expiry: true,
                ..Default::default()
            });
        }
        54 | 55 => return channel_orders::put_with_sku(item % 3 + 1, other),
        56..=61 => {
            let shipped = other % (units + 1);
            let lines =
                [(item % 3 + 1, [units, shipped, item % (shipped + 1)]), (other % 4, [1, 0, 0])];
            return match kind {
                56 | 57 => channel_orders::hold(other % 3, &lines.into()),
                _ => channel_orders::report(
                    other % 3,
                    m.view().index() + units,
                    &lines.into(),
                    item == 5,
                ),
            };
        }
        62..=65 => {
            let mut edit = Box::<EditOrder>::default();
            (edit.add, edit.remove, edit.refund) =
                (plain_order(&[(item, units), (item, 1)]).lines, lines, refund);
            edit.charges = (other % 3 == 0).then(|| charges(other, units));
            (edit.has_tax, edit.is_recorded) = (other % 6 == 0, kind == 62);
            edit.reservation = (kind < 65).then(|| some_reservation(m, units));
            OrderChange::Edit(edit)
        }
        50 | 51 => OrderChange::CancelUnits { lines, refund, reason },
        52 => OrderChange::Refund {
            lines,
            has_shipping: item > 3,
            reference: reason.clone(),
            refund,
            reason,
        },
        53 => {
            let last = m.state().amendment(order).and_then(|row| row.shipments.last());
            OrderChange::Unship { shipment: last.map_or(0, |one| one.index) }
        }
        34 if units > 3 => {
            let placed_ms = m.state().log_time_ms().saturating_sub(other);
            let mut order = super::past_orders::past(other % 7, placed_ms);
            order.customer = Some(some_customer(item));
            order.refunds =
                (item..4).map(|units| super::past_orders::change(placed_ms, units - 1)).collect();
            return Command::ImportOrders(vec![order]);
        }
        35 if item > 3 => OrderChange::RecordShipment { lines, reference: None },
        34 | 35 => OrderChange::Ship { lines, reference: Some("parcel".to_owned()) },
        36 => OrderChange::Cancel { refund, reason },
        37 | 38 => OrderChange::Return { lines, restock: item % 2 == 0, refund, reason },
        _ => {
            let customer = Some((units > 1).then(|| some_customer(item)));
            OrderChange::Patch { label: None, metadata: None, customer, reference: Some(reason) }
        }
    };
    Command::ChangeOrder(ChangeOrder::new(order, None, change))
}

/// Amounts for an order. With some of them a discount is too high.
fn charges(price_cents: u64, units: u64) -> Charges {
    Charges {
        lines: vec![LineCharge {
            unit_price_cents: Some(price_cents),
            discount_cents: units * 2,
            tax_cents: None,
            total_cents: None,
        }],
        order: OrderCharge {
            discount_cents: price_cents,
            shipping_cents: 5,
            tax_cents: units,
            tax_included: units.is_multiple_of(2),
        },
    }
}

fn some_customer(other: u64) -> String {
    format!("customer {}", other % 2)
}

/// One of the orders.
fn some_order(m: &Machine, other: u64) -> Arc<Order> {
    let view = m.view();
    view.order(other % view.state.order_count() + 1).unwrap().unwrap()
}

/// One of the newest reservations, or a number without one.
fn some_reservation(m: &Machine, other: u64) -> u64 {
    (m.state().reservation_count() + 1).saturating_sub(other % 8)
}

/// Gives some commands an author, a time and a unique reference.
fn add_facts(
    m: &Machine,
    Step { item, units, other, wait_ms, .. }: Step,
    command: &mut Command,
) -> Author {
    let happened_ms =
        (wait_ms % 2 == 0).then(|| m.state().log_time_ms().saturating_sub(other * 99));
    let (reference, is_unique) = (Some(format!("fact {units}")), item > 3);
    match command {
        Command::PlaceOrder(sale) if sale.recorded.is_some() => {
            sale.happened_ms = happened_ms;
            if sale.recorded == Some(RecordedSale::HandedOver) && units == 1 {
                sale.credit.get_or_insert_default().restock = item > 1;
            }
        }
        Command::ChangeOrder(change) => {
            (change.reference, change.is_unique, change.happened_ms) =
                (reference, is_unique, happened_ms)
        }
        Command::ChannelOrder(request) => {
            (request.happened_ms, request.customer) = (happened_ms, Some(some_customer(item)));
            for number in (0..wait_ms % 4).filter(|_| m.state().level() > FACTS) {
                let at_ms = (m.state().log_time_ms() / 200).saturating_sub(number) * 200;
                let moved = ReportedUnits::new(0, other % 3, number % 2);
                request.add_dated(&format!("SKU {}", item % 3 + 1), None, at_ms, moved);
            }
        }
        Command::ChangeStock(change) => {
            (change.reference, change.fact) = (reference, StockFact::new(happened_ms, is_unique))
        }
        _ => {}
    }
    let mut author = Author::default();
    author.actor = (wait_ms % 3 > 0).then(|| format!("token {item}").into());
    author.channel = (wait_ms % 3 > 1).then(|| format!("channel {}", item % 2).into());
    author.is_confined = author.channel.is_some() && units == 2;
    if m.state().locations().are_several() {
        author.location =
            NAMES.get(usize::try_from((wait_ms + other) % 5).unwrap()).map(|&name| name.into());
    }
    m.view().search_facts(std::slice::from_mut(command), &author).unwrap();
    author
}

pub(super) fn propose(m: &Machine, step: Step) -> Proposal {
    let mut command = command(m, step);
    let author = if m.state().level() >= FACTS {
        add_facts(m, step, &mut command)
    } else {
        Author::default()
    };
    let key = step.key.map(|key| KeyClaim::new(&format!("key {key}"), &command));
    Proposal { stamp_ms: m.state().log_time_ms() + step.wait_ms, key, command, author }
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let event = prop_oneof![
        12 => Just(Event::Nothing),
        1 => Just(Event::Checkpoint),
        1 => Just(Event::Crash),
        1 => Just(Event::Snapshot),
    ];
    let wait_ms = prop_oneof![4 => 0..30u64, 1 => 30..1000u64];
    let key = prop::option::weighted(0.4, 0..12u8);
    let step = (0..KINDS, 1..6u64, 1..6u64, 0..20u64, key, wait_ms, event).prop_map(
        |(kind, item, units, other, key, wait_ms, event)| Step {
            kind,
            item,
            units,
            other,
            key,
            wait_ms,
            event,
        },
    );
    prop::collection::vec(step, 1..160)
}

/// Checks the invariants that clients rely on, with data from reads.
fn assert_invariants(m: &Machine) {
    let view = m.view();
    let mut held: BTreeMap<u64, u64> = BTreeMap::new();
    for id in 1..=m.state().reservation_count() {
        let Some(reservation) = view.reservation(id) else { continue };
        if reservation.ended.is_none() {
            assert!(reservation.expires_ms > view.state.log_time_ms(), "{reservation:?}");
            for line in reservation.lines.iter().filter(|line| !line.is_untracked) {
                *held.entry(line.item).or_default() += line.quantity;
            }
        }
    }
    for item in &view.items(None, None, 1000).rows {
        assert!(item.is_consistent(), "{item:?}");
        assert_eq!(item.reserved, held.remove(&item.id).unwrap_or(0), "{item:?}");
        let prices = view.prices(item.id).unwrap();
        assert_eq!(prices.prices.last().unwrap().price_cents, item.price_cents);
        assert!(prices.lowest_30_days_cents.is_none_or(|lowest| lowest <= item.price_cents));
        if let Some(sku) = &item.sku {
            let listing = Listing { sku: Some(sku.to_string()), ..Listing::default() };
            assert_eq!(view.listing(None, &listing, None, 2).rows, [Arc::clone(item)]);
        }
    }
    assert!(held.is_empty(), "{held:?}");
    for id in 1..=view.state.order_count() {
        let order = view.order(id).unwrap().unwrap();
        let total: u64 = order.lines.iter().map(|line| line.quantity * line.unit_price_cents).sum();
        assert_eq!((order.id, order.total_cents), (id, total));
    }
}

fn is_recorded(command: &Command) -> bool {
    match command {
        Command::PlaceOrder(sale) => sale.recorded.is_some(),
        Command::ChangeOrder(ChangeOrder { change: OrderChange::Edit(edit), .. }) => {
            edit.is_recorded
        }
        Command::ChangeOrder(request) => {
            matches!(request.change, OrderChange::RecordShipment { .. })
        }
        Command::ChannelOrder(request) => matches!(request.call, ChannelCall::Report { .. }),
        _ => false,
    }
}

/// Checks that no command promises more units than the limit of an item allows. A count promises
/// nothing, but it can find fewer units than are reserved.
fn assert_backorders_keep_limit(before: &View, after: &View) {
    for item in &after.items(None, None, 1000).rows {
        let counts = |item: &Arc<Item>| (item.backordered(), item.sold + item.reserved);
        let (earlier, promised) = before.item(item.id).map_or((0, 0), counts);
        let (backordered, promises) = counts(item);
        let limit = item.backorder_limit.unwrap_or(0);
        let keeps_limit = backordered <= limit.max(earlier);
        assert!(keeps_limit || promises <= promised, "{earlier} before {item:?}");
    }
}

/// Whether a call first books its order's sales of a SKU that was unknown. Those are facts.
pub(super) fn books_kept_sales(m: &Machine, command: &Command) -> bool {
    let Command::ChannelOrder(request) = command else { return false };
    let own = m.view().channel_order(&request.reference).unwrap();
    own.is_some_and(|row| {
        m.state().bookable_sales().map(|sale| sale.order).any(|order| order == row.order.id)
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 48,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn invariants_hold_and_recovery_gives_same_state(steps in steps()) {
        // First without events. Records the outcomes.
        let mut plain = Machine::memory();
        let mut entries = Vec::new();
        for step in &steps {
            let proposal = propose(&plain, *step);
            let (before, is_late) = (plain.view(), books_kept_sales(&plain, &proposal.command));
            let applied = plain.apply(&proposal);
            if !is_recorded(&proposal.command) && !is_late {
                assert_backorders_keep_limit(&before, &plain.view());
            }
            let expected = plain.state().maintenance()
                || applied.outcome != Outcome::Rejected(Rejection::Maintenance);
            prop_assert!(expected, "refused for maintenance, which is off");
            entries.push((proposal, applied));
            assert_invariants(&plain);
        }
        plain.assert_consistent();
        if plain.state().level() >= STOCK_AND_MONEY {
            super::sales::total(&plain.view());
        }

        // Then on each engine, with events between the entries.
        let dir = tempfile::tempdir().unwrap();
        let volumes: [Arc<dyn Volume>; 2] = [
            Arc::new(MemoryVolume::new()),
            Arc::new(DirVolume::open(dir.path(), 8 << 20).unwrap()),
        ];
        for volume in volumes {
            let mut m = Machine::open(volume).0;
            let mut events: Vec<Event> = steps.iter().map(|step| step.event).collect();
            let mut next = 0;
            while let Some((proposal, applied)) = entries.get(next) {
                prop_assert_eq!(&m.apply(proposal), applied);
                let event = std::mem::replace(&mut events[next], Event::Nothing);
                next += 1;
                match event {
                    Event::Nothing => continue,
                    Event::Checkpoint => m.checkpoint(),
                    Event::Crash => {
                        let volume = m.volume.clone();
                        drop(m);
                        m = Machine::open(volume).0;
                        let applied = m.state().applied();
                        next = applied.map_or(0, |index| usize::try_from(index).unwrap() + 1);
                    }
                    Event::Snapshot => {
                        let built = store::build_snapshot(&*m.volume, &m.view(), &mut || {});
                        let (file, _) = built.unwrap();
                        m.install(&file);
                    }
                }
                m.assert_consistent();
            }
            prop_assert_eq!(fingerprint(&m), fingerprint(&plain));
            assert_same_answers(&m, &plain);
        }
    }
}

/// A command that needs several locations.
pub(super) fn of_branches(item: u64, units: u64, random: &mut ChaCha8Rng) -> Command {
    let [name, to] = [(); 2].map(|()| NAMES[random.random_range(0..3usize)]);
    let book = |change, booking| Command::BookStock(locations::sheet(item, name, change, booking));
    match random.random_range(0..8) {
        0 => stock_policy(true),
        1 => Command::SetLocation { name: name.to_owned(), location: None },
        2..5 => locations::set(name, units > 2),
        5 => book(StockChange::Set(units - 1), Booking::SafetyStock),
        kind => book(
            StockChange::Delta(-units.cast_signed()),
            Booking::Transfer { to: to.to_owned(), has_moved: kind == 6 },
        ),
    }
}

/// A step that is often a report or an edit. With branches, it may change one of them first.
pub(super) fn shop_step(m: &mut Machine, has_branches: bool, random: &mut ChaCha8Rng) -> Step {
    let kind = match random.random_range(0..KINDS + 24) {
        18 | SETS_POLICY => 6,
        kind @ KINDS.. => 54 + kind % 12,
        kind => kind,
    };
    let [item, units, other] = [1..4, 1..6, 0..20].map(|range| random.random_range(range));
    if has_branches && random.random_bool(0.2) {
        m.run(of_branches(item, units, random));
    }
    Step::plain(kind, item, units, other)
}

/// Long runs on a stocked shop, so that reports, edits and locations meet the other commands often.
#[test]
fn growing_orders_keep_invariants() {
    for seed in 0..600 {
        let (mut m, mut random) = (Machine::latest(), ChaCha8Rng::seed_from_u64(seed));
        m.run(stock_policy(seed % 4 > 0));
        for _ in 0..200 {
            let step = shop_step(&mut m, seed >= 300, &mut random);
            let proposal = propose(&m, step.after(random.random_range(0..12)));
            let (before, is_late) = (m.view(), books_kept_sales(&m, &proposal.command));
            m.apply(&proposal);
            if !is_recorded(&proposal.command) && !is_late {
                assert_backorders_keep_limit(&before, &m.view());
            }
        }
        assert_invariants(&m);
        m.assert_consistent();
        super::sales::total(&m.view());
    }
}

/// Checks that two machines return the same data, whether it is in memory or packed.
fn assert_same_answers(one: &Machine, other: &Machine) {
    let (one, other) = (one.view(), other.view());
    assert_eq!(one.items(None, None, 1000), other.items(None, None, 1000));
    assert!(one.topics().eq(other.topics()));
    for id in 1..=one.state.order_count() {
        assert_eq!(one.order(id).unwrap(), other.order(id).unwrap());
        assert_eq!(one.state.order_status(id), other.state.order_status(id));
        assert_eq!(one.cancellation(id).unwrap(), other.cancellation(id).unwrap());
        assert_eq!(one.state.amendment(id), other.state.amendment(id));
    }
    for label in ["label 0", "label 1"] {
        let filter = OrderFilter { label: Some(label.to_owned()), ..OrderFilter::default() };
        let orders = one.list_orders(&filter.clone().into(), None, 1000).unwrap();
        assert_eq!(orders, other.list_orders(&filter.clone().into(), None, 1000).unwrap());
        assert!(orders.rows.iter().all(|row| row.label() == Some(label)));
    }
    for id in 1..=one.state.reservation_count() {
        assert_eq!(one.reservation(id), other.reservation(id));
    }
    let after = match one.changes(0, 10).unwrap() {
        Changes::Page(_) => 0,
        Changes::Gone { oldest } => oldest,
    };
    assert_eq!(one.changes(after, 10_000).unwrap(), other.changes(after, 10_000).unwrap());
}
