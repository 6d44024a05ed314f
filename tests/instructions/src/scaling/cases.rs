//! The cases of each command. Both states have the records that they name.

use pygmy_storage::{
    disk::Level,
    model::{
        AbsentFields, BatchOrder, BookStock, CancelOrder, ChangeOrder, ChangeStock, ChannelCall,
        ChannelOrder, Command, ConfirmCharged, CreateItem, Currency, DeleteItem, EditOrder,
        ImportStock, KeyClaim, LineName, OrderChange, PastLine, PastOrder, PatchItem,
        PersonalFields, PlaceOrderLine, PlaceOrderOfBatch, PlaceOrders, Policy, Precondition,
        PutItem, PutItems, PutItemsRow, RecordedSale, RegistryChange, ReplaceLines, ReportedUnits,
        ReservationChange, ReturnUnits, Sold, StockChange, StockFact, StockPolicy, StockReason,
        TokenChange, TokenHash,
    },
    query::View,
};

use super::{
    Case, INDEX,
    fixture::{NOW_MS, TTL_MS, label, order, put, reprice, reserve, sku},
};

/// The number of a placed order and a held reservation, and of their item.
const OPEN: u64 = 51;
/// The number of a cancelled order and a released reservation, and of their item.
const ENDED: u64 = 50;
/// A number that no record has, and more units than any item has.
const UNKNOWN: u64 = 1 << 40;

/// Lists the cases by command. It does not compile while a command is missing.
macro_rules! by_command {
    ($($variant:ident => [$($case:expr),+ $(,)?],)*) => {{
        let name_of = |command: &Command| match command {
            $(Command::$variant { .. } => stringify!($variant),)*
        };
        let all = vec![$($((stringify!($variant), $case),)+)*];
        for (name, case) in &all {
            assert_eq!(*name, name_of(&case.entry.command));
        }
        all
    }};
}

fn accepted(name: &'static str, command: Command) -> Case {
    Case::new(name, false, command)
}

fn refused(name: &'static str, command: Command) -> Case {
    Case::new(name, true, command)
}

/// All cases, each with the name of its command. A command without a refused case has no refusal
/// of its own.
pub(super) fn all(view: &View) -> Vec<(&'static str, Case)> {
    use Command as C;
    let buy = |quantity| C::PlaceOrder(order(OPEN, quantity));
    let policy_if = |version| C::SetPolicyIf { version, policy: Policy::default() };
    let low_limits = Policy { key_limit: 1, reservation_history: 1, ..Policy::default() };
    let taken = || Some(sku(1));
    let take_sku = PatchItem { sku: Some(taken()), ..reprice(OPEN, 5) };
    let extend = |id| C::ExtendReservation { id, ttl_ms: 2 * TTL_MS };
    let replace = |quantity| C::ReplaceLines(ReplaceLines::new(OPEN, order(ENDED, quantity).lines));
    let limit = |id, units| {
        C::PatchItem(PatchItem { id, customer_limit: Some(units), ..Default::default() })
    };
    let delete = |id| C::DeleteItem(DeleteItem { id, precondition: Precondition::None });
    let fields = PersonalFields { customer: true, reference: true, metadata: true, reasons: false };
    let (erase, _) = view.plan_erasure(&format!("customer {OPEN}"), fields, None).unwrap();
    let revoke = || C::ChangeToken(TokenChange::Revoke("shop".to_owned()));
    let change = |order, change| C::ChangeOrder(ChangeOrder::new(order, None, change));
    let ship = || OrderChange::Ship { lines: Vec::new(), reference: None };
    let release_if =
        |version| C::ChangeReservationIf { id: OPEN, version, change: ReservationChange::Release };
    let count =
        |item| C::ChangeStockOfSku { sku: sku(item), change: stock(0, StockChange::Set(1)) };
    let patch = |item| C::PatchItemOfSku { sku: sku(item), patch: Box::new(reprice(0, 5)) };
    let location = |location| C::SetLocation { name: "van".to_owned(), location };
    by_command! {
        PlaceOrder => [
            accepted("placed", buy(1)),
            accepted("unique", reported(view, 1)),
            refused("reference-taken", reported(view, 1)).after(reported(view, 1)),
            accepted("taking-all", reported(view, 5_000)),
            accepted("replayed", buy(1)).with_key_of(buy(1)),
            refused("key-reused", buy(1)).with_key_of(buy(2)),
            refused("out-of-stock", buy(UNKNOWN)),
            refused("unknown-item", C::PlaceOrder(order(UNKNOWN, 1))),
            accepted("counted", buy(1)).after(limit(OPEN, 1)),
            refused("customer-limit", buy(2)).after(limit(OPEN, 1)),
            refused("maintenance", buy(1)).after(C::SetMaintenance(true)),
        ],
        PlaceOrders => [accepted("placed", batch(1)), refused("out-of-stock", batch(UNKNOWN))],
        PlaceOrderOfBatch => [
            accepted("placed", of_batch(1)),
            refused("out-of-stock", of_batch(UNKNOWN)),
        ],
        PutItem => [
            accepted("created", C::PutItem(put(UNKNOWN))),
            accepted("replaced", C::PutItem(PutItem { topic: "New".to_owned(), ..put(ENDED) })),
            refused("sku-taken", C::PutItem(PutItem { sku: taken(), ..put(UNKNOWN) })),
        ],
        CreateItem => [
            accepted("created", C::CreateItem(CreateItem::default())),
            refused("sku-taken", C::CreateItem(CreateItem { sku: taken(), ..Default::default() })),
        ],
        PatchItem => [
            accepted("changed", C::PatchItem(reprice(OPEN, 5))),
            refused("unknown-item", C::PatchItem(reprice(UNKNOWN, 5))),
            refused("sku-taken", C::PatchItem(take_sku)),
        ],
        DeleteItem => [accepted("deleted", delete(ENDED)), refused("reserved", delete(OPEN))],
        BookStock => [
            accepted("counted", sheet(view, 1)),
            accepted("repeated", sheet(view, 1)).after(sheet(view, 1)),
            refused("booked-otherwise", sheet(view, 2)).after(sheet(view, 1)),
        ],
        SetLocation => [
            accepted("created", location(Some(Default::default()))),
            refused("unknown", location(None)),
        ],
        ChannelOrder => [
            accepted("held", of_channel(view, hold())),
            accepted("reported", of_channel(view, report(1))).after(of_channel(view, hold())),
            refused("conflict", of_channel(view, report(2))).after(of_channel(view, report(1))),
        ],
        PutItems => [
            accepted("created", import(UNKNOWN, false)),
            accepted("changed", import(OPEN, true)),
            refused("unknown-sku", import(UNKNOWN, true)),
        ],
        ChangeStock => [
            accepted("received", change_stock(OPEN, StockChange::Delta(5))),
            accepted("counted", change_stock(OPEN, StockChange::Set(0))),
            accepted("serving", change_stock(OPEN, StockChange::Delta(5)))
                .after(change_stock(OPEN, StockChange::Set(0))),
            refused("too-low", change_stock(OPEN, StockChange::Delta(-5_000))),
        ],
        Restock => [
            accepted("none", C::Restock),
            accepted("one", C::Restock).after(change_stock(ENDED, StockChange::Set(0))),
        ],
        CancelOrder => [
            accepted("cancelled", cancel(view, OPEN)),
            refused("cancelled-before", cancel(view, ENDED)),
        ],
        AmendOrder => [
            accepted("labelled", label(OPEN, "shipped")),
            refused("unknown-order", label(UNKNOWN, "shipped")),
        ],
        ReturnUnits => [
            accepted("returned", give_back(view, 1)).after(change(OPEN, ship())),
            refused("too-many", give_back(view, UNKNOWN)),
        ],
        ChangeOrder => [
            accepted("shipped", change(OPEN, ship())),
            accepted("grown", change(OPEN, add_unit())),
            accepted("units-cancelled", change(OPEN, cancel_unit())),
            accepted("unshipped", change(OPEN, OrderChange::Unship { shipment: INDEX }))
                .after(change(OPEN, ship())),
            refused("cancelled-before", change(ENDED, ship())),
        ],
        ChangeReservationIf => [
            accepted("released", release_if(view.reservation(OPEN).unwrap().version())),
            refused("version", release_if(UNKNOWN)),
        ],
        ChangeStockOfSku => [accepted("counted", count(OPEN)), refused("unknown", count(UNKNOWN))],
        PatchItemOfSku => [accepted("changed", patch(OPEN)), refused("unknown", patch(UNKNOWN))],
        ImportOrders => [accepted("imported", C::ImportOrders(vec![past_order()]))],
        SetStockPolicy => [accepted("set", C::SetStockPolicy(StockPolicy::default()))],
        Erase => [accepted("erased", C::Erase(erase))],
        Reserve => [
            accepted("held", reserve(OPEN, 1, TTL_MS)),
            refused("out-of-stock", reserve(OPEN, UNKNOWN, TTL_MS)),
        ],
        ConfirmReservation => [
            accepted("sold", C::ConfirmReservation { id: OPEN }),
            refused("ended", C::ConfirmReservation { id: ENDED }),
        ],
        ConfirmCharged => [accepted("sold", confirm(None)), refused("total", confirm(Some(1)))],
        ReleaseReservation => [
            accepted("released", C::ReleaseReservation { id: OPEN }),
            refused("ended", C::ReleaseReservation { id: ENDED }),
        ],
        ExtendReservation => [accepted("extended", extend(OPEN)), refused("ended", extend(ENDED))],
        ReplaceLines => [
            accepted("replaced", replace(1)),
            refused("out-of-stock", replace(UNKNOWN)),
        ],
        Tick => [accepted("idle", C::Tick), accepted("expiry", C::Tick).at(NOW_MS + TTL_MS / 2)],
        SetPolicy => [
            accepted("set", C::SetPolicy(Policy::default())),
            accepted("pruning", C::SetPolicy(low_limits)),
        ],
        SetPolicyIf => [
            accepted("set", policy_if(view.state.policy_index().unwrap())),
            refused("version", policy_if(UNKNOWN)),
        ],
        SetCurrency => [accepted("set", C::SetCurrency(Currency::parse("EUR")))],
        SetMaintenance => [accepted("set", C::SetMaintenance(true))],
        ChangeToken => [
            accepted("created", create_token()),
            accepted("revoked", revoke()).after(create_token()),
            refused("missing", revoke()),
        ],
        ChangeRegistry => [
            accepted("set", C::ChangeRegistry(RegistryChange::new("a", None, Some("b")))),
            refused("version", C::ChangeRegistry(RegistryChange::new("a", Some(UNKNOWN), None))),
        ],
        SkipNumbers => [
            accepted("skipped", C::SkipNumbers { last_order: 1 << 40, last_reservation: 1 << 40 }),
        ],
        // The first announcement of a jump changes each held reservation.
        SkipTime => [accepted("repeated", C::SkipTime(NOW_MS))],
        SkipDowntime => [accepted("repeated", C::SkipDowntime(NOW_MS))],
        SetCountPart => [
            accepted("one line", count_part("main")),
            refused("unknown location", count_part("x")),
        ],
        DismissWithheld => [
            accepted("none withheld", C::DismissWithheld(OPEN.into())),
            refused("unknown item", C::DismissWithheld(UNKNOWN.into())),
        ],
        BookUnknownSkus => [accepted("none due", C::BookUnknownSkus(OPEN))],
        DismissUnknownSkus => [accepted("none waits", C::DismissUnknownSkus(Default::default()))],
        NoteRefusals => [accepted("one", C::NoteRefusals(vec![Default::default()]))],
        RaiseLevel => [accepted("raised", C::RaiseLevel(Level::LATEST))],
        Purge => [accepted("started", C::Purge(()))],
        ReserveNodeId => [accepted("reserved", C::ReserveNodeId { at_least: 4 })],
    }
}

fn count_part(location: &str) -> Command {
    let [reference, location, name] = ["count", location, "aisle"].map(str::to_owned);
    let lines = vec![(OPEN, 1, 0)];
    Command::SetCountPart(pygmy_storage::model::CountPart { reference, location, name, lines })
}

/// A sale at a till with a unique reference, as its proposer sends it.
fn reported(view: &View, quantity: u64) -> Command {
    let mut sale = order(OPEN, quantity);
    (sale.reference, sale.unique) = (Some("till".to_owned()), Some(Default::default()));
    sale.recorded = Some(RecordedSale::HandedOver);
    let mut command = Command::PlaceOrder(sale);
    view.search_reference(&mut command).unwrap();
    command
}

fn cancel_unit() -> OrderChange {
    OrderChange::CancelUnits {
        lines: vec![(LineName::Position(0), 1)],
        refund: Default::default(),
        reason: None,
    }
}

fn batch(quantity: u64) -> Command {
    let orders = [ENDED, OPEN].map(|item| {
        let order = order(item, quantity);
        let key = KeyClaim::new(&sku(item), &Command::PlaceOrder(order.clone()));
        BatchOrder { key: Some(key), order }
    });
    Command::PlaceOrders(PlaceOrders { orders: orders.into() })
}

fn of_batch(quantity: u64) -> Command {
    let batch = KeyClaim::new("batch", &batch(quantity));
    Command::PlaceOrderOfBatch(PlaceOrderOfBatch { batch, order: order(OPEN, quantity) })
}

/// An import of the SKUs of three items, from `first` on. A price list cannot create items.
fn import(first: u64, is_price_list: bool) -> Command {
    let absent = AbsentFields { title: is_price_list, topic: is_price_list, price: false };
    let row = |item| PutItemsRow {
        sku: Some(sku(item)),
        by_sku: true,
        price_cents: 5,
        absent,
        ..PutItemsRow::default()
    };
    let rows = (first..first + 3).map(row).collect();
    Command::PutItems(PutItems { rows, stock: ImportStock::Set })
}

fn past_order() -> PastOrder {
    let (mut order, mut line) = (PastOrder::default(), PastLine::default());
    (line.sku, line.quantity) = (Some(sku(OPEN)), 1);
    order.lines = vec![line];
    order
}

fn change_stock(item: u64, change: StockChange) -> Command {
    Command::ChangeStock(stock(item, change))
}

fn stock(item: u64, change: StockChange) -> ChangeStock {
    let (reason, precondition) = (StockReason::Count, Precondition::None);
    ChangeStock { item, change, reason, reference: None, precondition, fact: Default::default() }
}

fn of_channel(view: &View, call: ChannelCall) -> Command {
    let mut command = Command::ChannelOrder(ChannelOrder::new("north:1".to_owned(), call));
    view.search_reference(&mut command).unwrap();
    command
}

fn hold() -> ChannelCall {
    ChannelCall::Hold { lines: vec![(sku(OPEN), 1)], ttl_ms: TTL_MS }
}

fn report(units: u64) -> ChannelCall {
    let lines = [(sku(OPEN), ReportedUnits::new(units, 1, 0))].into();
    ChannelCall::Report { revision: 1, lines, is_baseline: false }
}

fn add_unit() -> OrderChange {
    let mut edit = Box::<EditOrder>::default();
    edit.add = vec![PlaceOrderLine { item: OPEN, quantity: 1, ..PlaceOrderLine::default() }];
    OrderChange::Edit(edit)
}

fn sheet(view: &View, units: u64) -> Command {
    let fact = StockFact::new(Some(NOW_MS - 1), true);
    let mut count = BookStock::new(StockReason::Count, Some("shelf".to_owned()), fact);
    count.lines.insert((OPEN, None), StockChange::Set(units));
    let mut command = Command::BookStock(count);
    view.search_reference(&mut command).unwrap();
    command
}

fn cancel(view: &View, id: u64) -> Command {
    Command::CancelOrder(CancelOrder::of(&view.order(id).unwrap().unwrap(), None))
}

fn give_back(view: &View, units: u64) -> Command {
    let sold = Sold::of(&view.order(OPEN).unwrap().unwrap());
    let lines = vec![(OPEN, units)];
    Command::ReturnUnits(ReturnUnits { order: OPEN, lines, sold, ..ReturnUnits::default() })
}

fn confirm(expected_total_cents: Option<u64>) -> Command {
    Command::ConfirmCharged(ConfirmCharged { id: OPEN, expected_total_cents, ..Default::default() })
}

fn create_token() -> Command {
    let (name, hash) = ("shop".to_owned(), TokenHash::of("secret"));
    Command::ChangeToken(TokenChange::Create {
        name,
        scopes: Vec::new(),
        hash,
        ttl_ms: None,
        channel: None,
        location: None,
        link_ttl_ms: None,
    })
}
