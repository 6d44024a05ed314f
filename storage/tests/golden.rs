//! The bytes of every stored type. A change of them makes existing databases unreadable.

use std::sync::Arc;

use pygmy_storage::{
    disk::{Level, codec},
    model::{
        Amendment, BatchOutcome, BatchRefusal, Cancellation, Change, ChangeAction, ChangeKind,
        ChannelCall, ChannelOrder, Charged, ChargedLine, Command, CreateItem, Currency,
        DismissedSkus, IgnoredReports, ImportOutcome, ImportRefusal, Item, KeyHash, KeyRecord,
        LedgerRow, LeftOut, Metadata, NameKind, Order, OrderCharge, OrderLine, Outcome,
        PriceHistory, PriceSpan, RefusedLine, Rejection, ReportedUnits, Reservation,
        ReservationStatus, Return, Sender, Shelf, StockFact, StockPolicy, StockReason,
        StockroomRefusal, WrongState,
    },
    packed::{Chunk, Summary},
    state::ItemPage,
};
use serde::{Serialize, de::DeserializeOwned};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|b| format!("{b:02x}")).collect()
}

fn check<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(value: &T, golden: &str) {
    let bytes = codec::encode(value);
    assert_eq!(hex(&bytes), golden, "{value:?}");
    assert_eq!(codec::decode::<T>(&bytes, "golden").unwrap(), *value);
}

/// For records that the first release does not support: the golden bytes start with their level.
fn check_sealed<T>(value: &T, golden: &str)
where
    T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug,
{
    let sealed = codec::seal(value);
    let (level, body) = codec::unseal_body(&sealed, "golden").unwrap();
    assert_eq!(format!("{:02x}{}", level.number(), hex(body)), golden, "{value:?}");
    assert_eq!(codec::unseal::<T>(&sealed, "golden").unwrap(), *value);
}

fn item() -> Item {
    Item {
        id: 1,
        title: "T".into(),
        topic: "X".into(),
        price_cents: 2,
        stock: 3,
        reserved: 0,
        received: 5,
        sold: 1,
        written_off: 1,
        version: 6,
        created_index: 5,
        created_ms: 7,
        updated_ms: 300,
        ..Item::default()
    }
}

/// The same item with a field that feature level 2 added.
fn item_with_sku() -> Item {
    Item { sku: Some("S".into()), ..item() }
}

#[test]
fn former_sku_has_golden_bytes() {
    let codes = Some(codec::decode(b"\x01\x01S\x00", "one former SKU").unwrap());
    let golden = "100101540158020300050101060507fb2c0100000000000000000000000000000001010153000000";
    check_sealed(&Item { codes, ..item() }, golden);
}

#[test]
fn withheld_units_have_golden_bytes() {
    let bytes = b"\x05\x04\x02\x01\x01t\x09\x03\x06\x07\x08\x0c\x0d\x0e\x01\x01\x01u\x0a\x0b";
    let discrepancies = Some(codec::decode(bytes, "a count").unwrap());
    let item = Item { discrepancies, ..item() };
    assert_eq!(item.withheld(), 5);
    let golden = "100101540158020300050101060507fb2c0100000000000000000000000000000000\
                  0105040201017409030607080c0d0e010101750a0b00";
    check_sealed(&item, golden);
    let mut which = pygmy_storage::model::Dismissal::from(7);
    (which.location, which.counted_ms) = (Some("t".to_owned()), Some(9));
    check_sealed(&Command::DismissWithheld(which), "1029070101740109");
    let location = pygmy_storage::model::Location {
        withholds_found: Some(true),
        ..pygmy_storage::model::Location::default()
    };
    check_sealed(&location, "100000000101");
}

#[test]
fn stockroom_has_golden_bytes() {
    use pygmy_storage::model::{
        BookStock, Booking, CountPart, FinishCount, NewCodes, StockFact, StockroomRefusal,
    };
    let expected = Some(codec::decode(b"\x01\x01r\x01t\x05\x02", "an expected line").unwrap());
    let item = Item { expected, ..item() };
    assert_eq!(item.incoming(Some("t")), 3);
    let golden = "100101540158020300050101060507fb2c0100000000000000000000000000000000\
                  000101017201740502";
    check_sealed(&item, golden);
    let [reference, location, name] = ["r", "t", "a"].map(str::to_owned);
    let part = CountPart { reference, location, name, lines: vec![(1, 2, 3)] };
    check_sealed(&Command::SetCountPart(part), "102a01720174016101010203");
    let mut sheet = BookStock::new(StockReason::Received, None, StockFact::default());
    (sheet.booking, sheet.replaces) = (Booking::Expected(()), true);
    sheet.times.insert((1, None), 9);
    sheet.finishes = Some(FinishCount { version: 7, is_last: true });
    sheet.fact.new_goods = Some(true);
    check_sealed(&sheet, "10000300000000000001010101000901010701");
    check(&NewCodes::Offered(vec!["c".into()]), "02010163");
    check_sealed(&Rejection::Stockroom(StockroomRefusal::CountBooked("r".into())), "1032080172");
}

#[test]
fn full_counts_and_named_orders_have_golden_bytes() {
    use pygmy_storage::model::{BookStock, Locations, StockFact, StockroomRefusal};
    let mut sheet = BookStock::new(StockReason::Recount, None, StockFact::default());
    sheet.coverage.left_out.insert(1);
    sheet.coverage.recount.insert((2, "t".into()));
    sheet.coverage.full_ms = Some(9);
    sheet.coverage.end_ms = Some(10);
    sheet.coverage.last_parts.insert(3, 11);
    sheet.order = Some("o".to_owned());
    check_sealed(&sheet, "1100000d000000000000000000000101010201740109010a01030b01016f");
    let expected = codec::decode_form(
        Level::new(17),
        b"\x01\x01r\x01t\x05\x02\x09\x01\x01d",
        "an expected line",
    );
    let discrepancies = codec::decode_form(
        Level::new(17),
        b"\0\0\0\0\0\x01\x01t\x09\x01\x01u\x08\0\x01",
        "a recount",
    );
    let (expected, discrepancies) = (Some(expected.unwrap()), Some(discrepancies.unwrap()));
    check_sealed(
        &Item { expected, discrepancies, ..item() },
        "110101540158020300050101060507fb2c0100000000000000000000000000000000\
         01000000000001017409010175080001\
         01010172017405020901016400",
    );
    let locations: Locations =
        codec::decode_form(Level::new(17), b"\0\0\0\0\0\x01\x01t\x01r\x09\x0a\x07", "locations")
            .unwrap();
    check_sealed(&locations, "1100000000000101740172090a07");
    let (name, location) = ("n".to_owned(), "t".to_owned());
    let undated = StockroomRefusal::TransferNeedsTime { name, location, counted_ms: 9 };
    check_sealed(&Rejection::Stockroom(undated), "11320b016e017409");
}

#[test]
fn skipped_downtime_has_golden_bytes() {
    check_sealed(&Command::SkipDowntime(7), "102d07");
}

#[test]
fn senders_have_golden_bytes() {
    check_sealed(&Command::BookUnknownSkus(7), "102b07");
    let noted = codec::decode(b"\x01t\x01\x01c\x01x\x01d\x02", "a refusal").unwrap();
    check_sealed(&Command::NoteRefusals(vec![noted]), "102c0101740101630178016402");
}

#[test]
fn times_of_channel_orders_have_golden_bytes() {
    let mut call = ChannelOrder::new("r".into(), ChannelCall::Hold { lines: vec![], ttl_ms: 1 });
    call.created_ms = Some(7);
    call.add_dated("S", Some("t"), 9, ReportedUnits::new(3, 2, 1));
    check_sealed(&call, "100172000000000100000000000001070101530101090101740201000000000000");
    check_sealed(&Rejection::ReferenceReused(()), "1031");
    let hold = reservation(ReservationStatus::Held, None);
    check_sealed(
        &Reservation { order_created_ms: Some(7), ..hold },
        "10010102015403040000000c000101630005060700000000000000000000010700",
    );
}

#[test]
fn bound_promises_have_golden_bytes() {
    let mut call = ChannelOrder::new("r".into(), ChannelCall::Hold { lines: vec![], ttl_ms: 1 });
    (call.pickup_location, call.is_in_hand) = (Some(Some("t".into())), true);
    call.reservation = Some(9);
    call.backorders.insert("S".into(), true);
    check_sealed(&call, "100172000000000100000000000000000101017401010901015301");
    let pickup =
        Some(codec::decode(b"\x01t\x01\x01\x01r\x09\x00\x00", "in hand at t, claimed").unwrap());
    check_sealed(
        &Reservation { pickup, ..reservation(ReservationStatus::Held, None) },
        "10010102015403040000000c0001016300050607000000000000000000000001017401010172090000",
    );
    let bytes = b"\x01t\x01\x0a\x00\x00\x00\x01\x00\x01\x01\x02\x02\x03\x04";
    let shelf: Shelf = codec::decode_form(Level::SERVED, bytes, "a shelf").unwrap();
    assert_eq!((shelf.units, shelf.bound()), (5, 10));
    check_sealed(&shelf, &format!("10{}", hex(bytes)));
}

#[test]
fn items_ledger_rows_and_orders_have_golden_bytes() {
    check(&item(), "0101540158020300050101060507fb2c01");
    check_sealed(&item(), "010101540158020300050101060507fb2c01");
    check_sealed(&item_with_sku(), "020101540158020300050101060507fb2c01010153");
    let metadata = [("k", "v")].into_iter().collect();
    let labelled = Item { metadata, ..item() };
    check_sealed(&labelled, "040101540158020300050101060507fb2c01000101016b01760000");
    let backorders = Item { backorder_limit: Some(5), ..item() };
    check_sealed(&backorders, "040101540158020300050101060507fb2c010000010500");
    check(
        &LedgerRow {
            item: 1,
            delta: -2,
            reason: StockReason::Count,
            reference: Some("r".into()),
            index: 3,
            at_ms: 4,
            order: Some(5),
            counted: None,
            shelf: None,
            other_location: None,
            takes_back: false,
            is_left_out: false,
            note: None,
            source: Default::default(),
        },
        "01030101017203040105",
    );
    let order = Order {
        imported: None,
        id: 1,
        lines: vec![OrderLine {
            item: 2,
            title: "T".into(),
            quantity: 3,
            unit_price_cents: 4,
            is_untracked: false,
            sku: None,
            requires_shipping: None,
        }],
        total_cents: 12,
        customer: None,
        reference: Some("r".into()),
        index: 5,
        placed_ms: 6,
        reservation: Some(7),
        charged: None,
        currency: None,
        metadata: Metadata::default(),
        backordered: None,
        commits: false,
        is_recorded: false,
        credit: None,
        source: Default::default(),
        leaves_at_booking: false,
        is_stock_only: false,
        pickup_location: None,
    };
    check(&order, "010102015403040c0001017205060107");
    let chunk = Chunk { first: 1024, rows: vec![Arc::new(order)] };
    check(&chunk, "fb000401010102015403040c0001017205060107");
}

#[test]
fn customer_limits_have_golden_bytes() {
    let limited = Item { customer_limit: 2, ..item() };
    check_sealed(&limited, "0b0101540158020300050101060507fb2c01000000000000000002");
    let over =
        RefusedLine::CustomerLimit { line: 1, item: 7, requested: 3, available: 0, limit: 2 };
    check_sealed(&over, "0b040107030002");
    check_sealed(&Rejection::from(over), "0b220107030002");
    check_sealed(&Rejection::CustomerMissing { line: 1, item: 7 }, "0b230107");
    check_sealed(&Rejection::TooManyCustomerCounts { limit: 9 }, "0b2409");
}

/// Records with fields that feature level 4 added. Without them they have the bytes above.
#[test]
fn order_with_amounts_needs_level_4() {
    let line = OrderLine {
        item: 2,
        title: "T".into(),
        quantity: 3,
        unit_price_cents: 4,
        is_untracked: false,
        sku: None,
        requires_shipping: None,
    };
    let amounts =
        OrderCharge { discount_cents: 1, shipping_cents: 490, tax_cents: 2, tax_included: false };
    let charged = Charged {
        lines: vec![ChargedLine { unit_price_cents: 3, discount_cents: 1, tax_cents: None }],
        order: amounts,
        total_cents: 499,
    };
    let order = Order {
        imported: None,
        id: 1,
        lines: vec![line],
        total_cents: 12,
        customer: None,
        reference: None,
        index: 5,
        placed_ms: 6,
        reservation: None,
        charged: Some(Box::new(charged)),
        currency: Currency::parse("EUR"),
        metadata: [("gift", "yes")].into_iter().collect(),
        backordered: None,
        commits: false,
        is_recorded: false,
        credit: None,
        source: Default::default(),
        leaves_at_booking: false,
        is_stock_only: false,
        pickup_location: None,
    };
    let metadata = Metadata::default();
    let plain = Order { charged: None, currency: None, metadata, ..order.clone() };
    for (order, level) in [(order, 4), (plain, 1)] {
        let sealed = codec::seal(&order);
        assert_eq!(sealed[0], level, "{order:?}");
        assert_eq!(codec::unseal::<Order>(&sealed, "golden").unwrap(), order);
    }
}

#[test]
fn amendment_has_golden_bytes() {
    let returned = Return {
        lines: vec![(7, 2)],
        restocked: true,
        refund_cents: 9,
        reason: None,
        index: 3,
        at_ms: 4,
        ..Default::default()
    };
    let amendment = Amendment {
        order: 1,
        index: 2,
        label: Some("L".into()),
        returns: vec![returned],
        ..Amendment::default()
    };
    check(&amendment, "010201014c00010107020109000304000000");
}

fn cancellation() -> Cancellation {
    Cancellation {
        imported_ms: None,
        order: 1,
        reason: Some("r".into()),
        index: 2,
        at_ms: 3,
        currency: None,
        refund: None,
        source: Default::default(),
    }
}

fn reservation(status: ReservationStatus, ended: Option<(u64, u64)>) -> Reservation {
    Reservation {
        id: 1,
        lines: vec![OrderLine {
            item: 2,
            title: "T".into(),
            quantity: 3,
            unit_price_cents: 4,
            is_untracked: false,
            sku: None,
            requires_shipping: None,
        }],
        total_cents: 12,
        status,
        customer: Some("c".into()),
        reference: None,
        index: 5,
        created_ms: 6,
        expires_ms: 7,
        ended,
        currency: None,
        metadata: Metadata::default(),
        changed: None,
        missing: Vec::new(),
        order_created_ms: None,
        order_revision: None,
        pickup: None,
        is_stock_only: false,
        source: Default::default(),
    }
}

#[test]
fn pages_reservations_and_changes_have_golden_bytes() {
    let span = |price_cents, index| PriceSpan { price_cents, from_ms: 300, index };
    let prices = PriceHistory { spans: vec![span(9, 5), span(2, 6)] };
    let page = ItemPage {
        items: vec![Arc::new(item())],
        prices: vec![(1, Arc::new(prices))],
        deleted: Vec::new(),
    };
    check(&page, "010101540158020300050101060507fb2c0101010209fb2c010502fb2c0106");
    check(&reservation(ReservationStatus::Held, None), "010102015403040c000101630005060700");
    let statuses = [
        (ReservationStatus::Confirmed(9), "0109"),
        (ReservationStatus::Released, "02"),
        (ReservationStatus::Expired, "03"),
    ];
    for (status, golden) in statuses {
        let golden = format!("010102015403040c{golden}01016300050607010809");
        check(&reservation(status, Some((8, 9))), &golden);
    }
    check(&cancellation(), "010101720203");
    let kinds = [
        (ChangeKind::Item, ChangeAction::Created, "fb2c01000200"),
        (ChangeKind::Item, ChangeAction::Deleted, "fb2c01000202"),
        (ChangeKind::Policy, ChangeAction::Changed, "fb2c01030201"),
        (ChangeKind::Order, ChangeAction::Cancelled, "fb2c01010203"),
        (ChangeKind::Reservation, ChangeAction::Confirmed, "fb2c01020204"),
        (ChangeKind::Reservation, ChangeAction::Released, "fb2c01020205"),
        (ChangeKind::Reservation, ChangeAction::Expired, "fb2c01020206"),
    ];
    for (kind, action, golden) in kinds {
        check(&Change { index: 300, kind, id: 2, action, event: None }, golden);
    }
}

#[test]
fn idempotency_records_have_golden_bytes() {
    let record = |outcome| KeyRecord {
        key: KeyHash([1; 16]),
        fingerprint: [2; 16],
        outcome,
        index: 3,
        at_ms: 4,
    };
    let around = |middle: &str| format!("{}{}{middle}0304", "01".repeat(16), "02".repeat(16));
    check(&record(Outcome::Ordered(9)), &around("0009"));
    check(
        &record(Outcome::Item(Arc::new(item()))),
        &around("010101540158020300050101060507fb2c01"),
    );
    check(&record(Outcome::Restocked(2)), &around("0202"));
    check(&record(Outcome::PolicySet), &around("03"));
    check(&record(Outcome::NodeId(4)), &around("0404"));
    let rejections = [
        (Rejection::UnknownItem { line: 1, item: 2 }, "000102"),
        (Rejection::OutOfStock { line: 1, item: 2, requested: 3, available: 4 }, "0101020304"),
        (
            Rejection::PriceChanged { line: 1, item: 2, expected_cents: 3, current_cents: 4 },
            "0201020304",
        ),
        (Rejection::VersionMismatch { current: Some(5) }, "030105"),
        (Rejection::StockTooLow { item: 1, stock: 2, reserved: 3, requested: 4 }, "0401020304"),
        (Rejection::Overflow, "05"),
        (Rejection::KeyReused, "06"),
        (WrongState::ItemReserved { item: 1, reserved: 2 }.into(), "07000102"),
        (WrongState::OrderCancelled { order: 1 }.into(), "070101"),
        (
            WrongState::ReservationEnded { reservation: 1, status: ReservationStatus::Expired }
                .into(),
            "07020103",
        ),
        (Rejection::UnknownOrder { order: 1 }, "0801"),
        (Rejection::UnknownReservation { reservation: 1 }, "0901"),
        (Rejection::TtlTooLong { ttl_ms: 2, max_ms: 1 }, "0a0201"),
        (Rejection::TooManyReservations { limit: 1 }, "0b01"),
        (Rejection::Maintenance, "0c"),
    ];
    for (rejection, golden) in rejections {
        check(&record(Outcome::Rejected(rejection)), &around(&format!("05{golden}")));
    }
    let taken = Rejection::SkuTaken { item: 1, sku: "S".into() };
    check_sealed(&taken, "020d010153");
    let lines = vec![
        RefusedLine::UnknownItem { line: 1, item: 2 },
        RefusedLine::OutOfStock { line: 1, item: 2, requested: 3, available: 4 },
        RefusedLine::PriceChanged { line: 1, item: 2, expected_cents: 3, current_cents: 4 },
    ];
    check_sealed(&Rejection::Lines { lines }, "040e0300010201010203040201020304");
    let too_large = Rejection::MetadataTooLarge { entries: 21, bytes: 5 };
    let unknown = Rejection::UnknownSku { line: 1, sku: "S".into() };
    let added = [
        too_large,
        unknown,
        WrongState::ItemOwed { item: 1, owed: 2 }.into(),
        Rejection::NotReturnable { order: 1, item: 2, requested: 3, left: 1 },
        Rejection::RefundTooHigh { refund_cents: 2, left_cents: 1 },
        Rejection::TooManyReturns { order: 1 },
    ];
    for added in added {
        let sealed = codec::seal(&added);
        assert_eq!(sealed[0], 4, "{added:?}");
        assert_eq!(codec::unseal::<Rejection>(&sealed, "golden").unwrap(), added);
    }
    let refusal = BatchRefusal { position: 2, reason: Rejection::Overflow, replayed: true };
    let batch = BatchOutcome { count: 4, first: 7, replayed: vec![(1, 5)], refused: vec![refusal] };
    check(&record(Outcome::Batch(Arc::new(batch))), &around("06040701010501020501"));
    check(&record(Outcome::Deleted { item: 1, version: 2 }), &around("070102"));
    let refusals = vec![ImportRefusal { position: 5, reason: Rejection::Overflow }];
    let import = ImportOutcome { created: 1, replaced: 2, unchanged: 3, refused: 4, refusals };
    check(&record(Outcome::Imported(Arc::new(import))), &around("0801020304010505"));
    check(&record(Outcome::Cancelled(Arc::new(cancellation()))), &around("09010101720203"));
    let held = reservation(ReservationStatus::Held, None);
    check(
        &record(Outcome::Reservation(Arc::new(held))),
        &around("0a010102015403040c000101630005060700"),
    );
    check(&record(Outcome::MaintenanceSet(true)), &around("0b01"));
    check(&record(Outcome::Ticked), &around("0c"));
    check(&record(Outcome::Level(Level::FIRST)), &around("0d01"));
    check_sealed(&Outcome::Amended(9), "040e09");
    check_sealed(&Outcome::Erased { orders: 2, reservations: 1 }, "040f0201");
    check_sealed(&Outcome::PurgeStarted(()), "0811");
}

#[test]
fn chunk_summaries_have_golden_bytes() {
    let row = LedgerRow {
        item: 1,
        delta: 1,
        reason: StockReason::Count,
        reference: None,
        index: 3,
        at_ms: 4,
        order: None,
        counted: None,
        shelf: None,
        other_location: None,
        takes_back: false,
        is_left_out: false,
        note: None,
        source: Default::default(),
    };
    let ledger = Chunk { first: 1024, rows: vec![Arc::new(row)] };
    let golden = "fb00040404201000000000000010020000001000000000200000000080000000040080000000";
    check(&Summary::of(&ledger), golden);
    let line = OrderLine {
        item: 1,
        title: "T".into(),
        quantity: 3,
        unit_price_cents: 4,
        is_untracked: false,
        sku: None,
        requires_shipping: None,
    };
    let order = Order {
        imported: None,
        id: 1,
        lines: vec![line],
        total_cents: 12,
        customer: Some("ada".into()),
        reference: None,
        index: 5,
        placed_ms: 300,
        reservation: None,
        charged: None,
        currency: None,
        metadata: Metadata::default(),
        backordered: None,
        commits: false,
        is_recorded: false,
        credit: None,
        source: Default::default(),
        leaves_at_booking: false,
        is_stock_only: false,
        pickup_location: None,
    };
    let orders = Chunk { first: 0, rows: vec![Arc::new(order)] };
    let golden = "00fb2c01fb2c01209000000000001010060000001000002000200000000080010000040182000000";
    check(&Summary::of(&orders), golden);
}

#[test]
fn additions_of_level_17_have_golden_bytes() {
    let policy = StockPolicy { is_undecided: true, ..StockPolicy::default() };
    let mut fact = StockFact::default();
    fact.note = Some("n".into());
    let creation = CreateItem { is_stock_omitted: true, ..CreateItem::default() };
    let sender =
        Sender { ignored: Some(IgnoredReports { count: 2, last_ms: 3 }), ..Sender::default() };
    check_sealed(&policy, "1100fc40420f0001");
    check_sealed(&fact, "11000000000001016e");
    check_sealed(&creation, "1100000000000000000000000000000100");
    check_sealed(&sender, "110000000001020300");
    check_sealed(
        &Item { lacks_first_stock: true, ..item() },
        "110101540158020300050101060507fb2c0100000000000000000000000000000000000001",
    );
    let mut call = ChannelOrder::new("r".into(), ChannelCall::Hold { lines: vec![], ttl_ms: 1 });
    (call.hold_revision, call.ends_hold) = (Some(7), true);
    check_sealed(&call, "1101720000000001000000000000000000000000010701");
    let hold = reservation(ReservationStatus::Held, None);
    check_sealed(
        &Reservation { order_revision: Some(7), ..hold },
        "11010102015403040000000c00010163000506070000000000000000000000000107",
    );
    check_sealed(&Outcome::ReportIgnored(7), "111807");
    check_sealed(&Outcome::SkusDismissed(7), "111907");
    let left_out = LeftOut { count: 1, first_order: 2, last_order: 3, last_ms: 4 };
    check_sealed(
        &Sender { left_out: Some(left_out), ..Sender::default() },
        "1100000000000101020304",
    );
    let which = DismissedSkus { sku: "*".into(), token: Some("t".into()) };
    check_sealed(&Command::DismissUnknownSkus(which), "112e012a010174");
    let [text, name, written] = ["a", "b", "c"].map(str::to_owned);
    let taken =
        StockroomRefusal::NameTaken { text, item: 7, name, kind: NameKind::FormerSku, written };
    check_sealed(&taken, "110f0161070162020163");
    let moved =
        StockroomRefusal::NameMoved { name: "a".into(), former: "b".into(), is_replaceable: true };
    check_sealed(&moved, "11130161016201");
    let [sku, name, written] = ["a", "b", "A"].map(str::to_owned);
    let twin = StockroomRefusal::OtherCapitals { sku, item: 7, name, kind: NameKind::Sku, written };
    check_sealed(&twin, "11140161070162000141");
    check_sealed(&Rejection::OtherGoods(()), "1133");
    check_sealed(&Rejection::GoodsGone(()), "1134");
    check_sealed(&Rejection::HoldOutdated { newest: 7 }, "113507");
    check_sealed(&WrongState::ShippingUndecided { item: 7 }, "110f07");
}
