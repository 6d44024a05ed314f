//! Every struct and enum of `pygmy::api` and `pygmy::client`, built from all its fields.

use std::{collections::BTreeMap, fmt::Debug, ops::RangeInclusive, time::Duration};

use http::HeaderName;
use pygmy::{
    api::{
        AMOUNT_MAX, BATCH_LINES_MAX, BATCH_ORDERS_MAX, CANCEL_REASON_BYTES_MAX, CancelOrder,
        Change, ChangePage, ChangeStock, Check, Cluster, Consistency, FieldError, HashAt,
        IDEMPOTENCY_KEY_BYTES_MAX, IMPORT_PROBLEMS_MAX, IMPORT_ROW_BYTES_MAX, Import, Item,
        ItemPage, ItemRow, LedgerPage, LedgerRow, Maintenance, Member, NewBatchOrder, NewItem,
        NewOrder, NewOrderBatch, NewOrderLine, NewReservation, ORDER_LINES_MAX, Order, OrderBatch,
        OrderLine, OrderPage, OrderResult, OrderResultStatus, PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX,
        PatchItem, Policy, Price, Prices, Problem, PutItem, QUANTITY_MAX, REFERENCE_BYTES_MAX,
        RESERVATION_TTL_SECONDS_DEFAULT, Reservation, ReservationPage, RowProblem, TITLE_BYTES_MAX,
        TOPIC_BYTES_MAX, Topic, Topics, Verification, WriteOutcome, header, policy_range,
    },
    client::{
        ChangeQuery, Exported, FileFormat, ImportOptions, ItemQuery, LedgerQuery, Lookup,
        OrderQuery, PolicyInForce, Precondition, Purchase, Readiness, ReservationQuery,
        SearchReply, Timeouts,
    },
};
use serde::{Serialize, de::DeserializeOwned};

/// Builds all types, and checks them as far as possible without a store.
pub(crate) fn check() {
    requests();
    replies();
    queries();
    names();
    limits();
}

/// Checks a JSON type: programs store such values, compare them and send them to other threads.
fn json<T>(value: T)
where
    T: Clone + Debug + Eq + Serialize + DeserializeOwned + Send + Sync + 'static,
{
    let text = serde_json::to_string(&value).expect("serializes");
    assert_eq!(serde_json::from_str::<T>(&text).expect("parses"), value.clone(), "{text}");
}

/// Checks a type of the client, which programs compare and send to other threads.
fn plain<T: Clone + Debug + Eq + Send + Sync + 'static>(value: T) -> T {
    assert_eq!(value, value.clone());
    value
}

fn text(text: &str) -> Option<String> {
    Some(text.to_owned())
}

pub(crate) fn line(item: u64, quantity: u64) -> NewOrderLine {
    NewOrderLine { item, quantity, expected_price_cents: None }
}

fn requests() {
    let (title, topic) = ("Raft in Rhymes".to_owned(), "Misc".to_owned());
    json(NewOrderLine { item: 5, quantity: 2, expected_price_cents: Some(1999) });
    json(NewOrder { lines: vec![line(5, 2)], customer: text("ada"), reference: text("4711") });
    let order = NewBatchOrder {
        lines: vec![line(5, 2)],
        customer: text("ada"),
        reference: None,
        idempotency_key: text("order-4711"),
    };
    json(NewOrderBatch { atomic: true, orders: vec![order] });
    json(CancelOrder { reason: text("sent back") });
    json(CancelOrder::default());
    json(NewReservation {
        lines: vec![line(5, 1)],
        ttl_seconds: 600,
        customer: None,
        reference: text("cart"),
    });
    json(PutItem {
        title: title.clone(),
        topic: topic.clone(),
        price_cents: 1250,
        stock: Some(40),
    });
    json(NewItem { title: title.clone(), topic: topic.clone(), price_cents: 1250, stock: 40 });
    json(PatchItem {
        title: Some(title.clone()),
        topic: Some(topic.clone()),
        price_cents: Some(99),
    });
    json(PatchItem::default());
    json(ChangeStock { delta: Some(-3), set: None, reason: "damaged".into(), reference: None });
    json(ItemRow { id: 5, title, topic, price_cents: 1250, stock: Some(40) });
    json(Maintenance { on: false });
    json(policy());
}

fn policy() -> Policy {
    Policy {
        key_retention_hours: 24,
        key_limit: 1_000_000,
        restock_quantity: 50,
        restock_interval_s: Some(30),
        change_history: 1_000_000,
        price_history: 100,
        reservation_limit: 100_000,
        reservation_history: 100_000,
        reservation_ttl_max_s: 86_400,
    }
}

fn problem() -> Problem {
    Problem {
        kind: "about:blank#out_of_stock".into(),
        title: "Out of stock".into(),
        status: 409,
        detail: "Item 5 has 1 left.".into(),
        instance: text("request-1"),
        code: "out_of_stock".into(),
        outcome: Some(WriteOutcome::NotApplied),
        retryable: false,
        item: Some(5),
        line: Some(0),
        requested: Some(2),
        available: Some(1),
        current_version: None,
        state: None,
        oldest_after: None,
        errors: vec![FieldError { pointer: "/lines/0".into(), detail: "too many".into() }],
    }
}

fn replies() {
    let at = || "2025-01-02T03:04:05Z".to_owned();
    let title = || "Raft in Rhymes".to_owned();
    let item = Item {
        id: 5,
        title: title(),
        topic: "Misc".into(),
        price_cents: 1250,
        stock: 40,
        reserved: 1,
        available: 39,
        version: 77,
        created_at: at(),
        updated_at: at(),
    };
    json(ItemPage { items: vec![item], next_cursor: text("next") });
    json(Topics { topics: vec![Topic { topic: "Misc".into(), items: 1 }] });
    let price = Price { price_cents: 1250, from: at(), to: None };
    json(Prices { prices: vec![price], lowest_30_days_cents: Some(1250) });
    let row = LedgerRow {
        delta: -1,
        reason: "sold".into(),
        reference: None,
        order: Some(1),
        reservation: Some(1),
        index: 78,
        at: at(),
    };
    json(LedgerPage { rows: vec![row], next_cursor: None });
    let row = RowProblem { line: 2, pointer: "price_cents".into(), detail: "is missing".into() };
    json(Import {
        dry_run: true,
        rows: 3,
        created: 1,
        replaced: 0,
        unchanged: 1,
        refused: 1,
        problems: vec![row],
        problems_left_out: 0,
    });
    json(Import::default());

    let line = OrderLine { item: 5, title: title(), quantity: 1, unit_price_cents: 1250 };
    let order = Order {
        id: 1,
        lines: vec![line.clone()],
        total_cents: 1250,
        status: "cancelled".into(),
        customer: text("ada"),
        reference: None,
        placed_at: at(),
        index: 78,
        reservation: Some(1),
        cancelled_at: Some(at()),
        cancel_reason: text("sent back"),
    };
    json(OrderPage { orders: vec![order.clone()], next_cursor: None });
    let status = OrderResultStatus::Placed;
    let placed = OrderResult { status, replayed: true, order: Some(order), problem: None };
    let status = OrderResultStatus::Refused;
    let refused = OrderResult { status, replayed: false, order: None, problem: Some(problem()) };
    json(OrderBatch { results: vec![placed, refused] });
    let reservation = Reservation {
        id: 1,
        lines: vec![line],
        total_cents: 1250,
        status: "confirmed".into(),
        order: Some(1),
        customer: None,
        reference: None,
        created_at: at(),
        expires_at: at(),
        ended_at: Some(at()),
        index: 76,
    };
    json(ReservationPage { reservations: vec![reservation], next_cursor: None });

    let change = Change { index: 78, kind: "order".into(), id: 1, what: "created".into() };
    json(ChangePage { changes: vec![change], next_after: 78 });
    let member = Member {
        name: "node1".into(),
        id: 1,
        roles: vec!["catalog".into(), "order".into()],
        kind: "voter".into(),
        api: "127.0.0.1:8101".into(),
        peer: "127.0.0.1:9101".into(),
        up: true,
        last_heard_ms: Some(3),
        applied_index: Some(78),
        lag: Some(0),
        version: text("0.1.0"),
    };
    json(Cluster {
        cluster_id: "c".into(),
        leader: text("node1"),
        term: 1,
        maintenance: false,
        members: vec![member],
    });
    json(Verification {
        node: "node1".into(),
        index: 78,
        ok: true,
        state_hash: "ff".into(),
        hash_ring: vec![HashAt { index: 0, hash: "00".into() }],
        checks: vec![Check { name: "stock".into(), ok: true, detail: "1 item".into() }],
    });

    let lookup = Lookup {
        item_number: "5".into(),
        title: title(),
        topic: "Misc".into(),
        cost: "12.50".into(),
        stock: "39".into(),
        time: "Thu, 02 Jan 2025 03:04:05 GMT".into(),
    };
    json(lookup.clone());
    json(SearchReply { items: BTreeMap::from([(title(), "5".to_owned())]) });
    for purchase in [Purchase::Bought(lookup), Purchase::OutOfStock, Purchase::NoSuchItem] {
        let item = match plain(purchase) {
            Purchase::Bought(item) => Some(item.item_number),
            Purchase::OutOfStock | Purchase::NoSuchItem => None,
        };
        assert!(item.is_none_or(|number| number == "5"));
    }
    plain(PolicyInForce { version: 7, policy: policy() });
    plain(Readiness { ready: true, detail: "ok".into() });
}

fn queries() {
    plain(ItemQuery {
        topic: text("Misc"),
        q: text("raft"),
        in_stock: Some(true),
        sort: text("-price"),
        limit: Some(10),
        cursor: None,
    });
    plain(LedgerQuery { limit: Some(10), cursor: None });
    plain(OrderQuery {
        item: Some(5),
        customer: text("ada"),
        status: text("placed"),
        from: text("2025-01-02T03:04:05Z"),
        to: None,
        limit: Some(10),
        cursor: None,
    });
    plain(ReservationQuery { status: text("held"), limit: Some(10), cursor: None });
    plain(ChangeQuery { after: Some(0), kinds: vec!["order".into()], limit: Some(10) });
    plain(ImportOptions { format: FileFormat::Ndjson, dry_run: true, set_stock: true });
    let second = Duration::from_secs(1);
    let timeouts =
        Timeouts { connect: second, attempt: second, total: second, nobody_there: second };
    assert_eq!(plain(timeouts), Timeouts::within(second));
    let defaults = (
        ItemQuery::default(),
        LedgerQuery::default(),
        OrderQuery::default(),
        ReservationQuery::default(),
        ChangeQuery::default(),
        ImportOptions::default(),
        Timeouts::default(),
    );
    assert_eq!((defaults.0.limit, defaults.5.format), (None, FileFormat::Csv));
}

/// Checks the names in the interface. Each enum is matched without a wildcard.
fn names() {
    for consistency in [Consistency::Linearizable, Consistency::Session, Consistency::Stale] {
        let name = match consistency {
            Consistency::Linearizable => "linearizable",
            Consistency::Session => "session",
            Consistency::Stale => "stale",
        };
        assert_eq!(consistency.as_str(), name);
        json(consistency);
    }
    assert_eq!(Consistency::default(), Consistency::Linearizable);
    for status in
        [OrderResultStatus::Placed, OrderResultStatus::Refused, OrderResultStatus::NotApplied]
    {
        let name = match status {
            OrderResultStatus::Placed => "placed",
            OrderResultStatus::Refused => "refused",
            OrderResultStatus::NotApplied => "not_applied",
        };
        assert_eq!(status.as_str(), name);
        json(status);
    }
    for outcome in [WriteOutcome::Applied, WriteOutcome::NotApplied, WriteOutcome::Unknown] {
        let name = match outcome {
            WriteOutcome::Applied => "applied",
            WriteOutcome::NotApplied => "not_applied",
            WriteOutcome::Unknown => "unknown",
        };
        assert_eq!(serde_json::to_value(outcome).expect("serializes"), name);
        json(outcome);
    }
    for format in [FileFormat::Csv, FileFormat::Ndjson] {
        let names = match format {
            FileFormat::Csv => ("csv", "text/csv"),
            FileFormat::Ndjson => ("ndjson", "application/x-ndjson"),
        };
        assert_eq!((format.as_str(), format.media_type()), names);
    }
    for what in [Exported::Items, Exported::Orders] {
        let name = match what {
            Exported::Items => "items",
            Exported::Orders => "orders",
        };
        assert_eq!(what.as_str(), name);
    }
    for condition in [Precondition::None, Precondition::Absent, Precondition::Version(7)] {
        let version = match plain(condition) {
            Precondition::None | Precondition::Absent => None,
            Precondition::Version(version) => Some(version),
        };
        assert!(version.is_none_or(|version| version == 7));
    }
    let headers: [(HeaderName, &str); 16] = [
        (header::INDEX, "pygmy-index"),
        (header::NODE, "pygmy-node"),
        (header::STALENESS_MS, "pygmy-staleness-ms"),
        (header::CONSISTENCY, "pygmy-consistency"),
        (header::MIN_INDEX, "pygmy-min-index"),
        (header::MAX_STALENESS_MS, "pygmy-max-staleness-ms"),
        (header::TIMEOUT_MS, "pygmy-timeout-ms"),
        (header::REQUEST_ID, "x-request-id"),
        (header::IDEMPOTENCY_KEY, "idempotency-key"),
        (header::KEY_MADE, "pygmy-key-made"),
        (header::IDEMPOTENT_REPLAYED, "idempotent-replayed"),
        (header::X_CACHE, "x-cache"),
        (header::CODE, "pygmy-code"),
        (header::RATE_LIMIT, "ratelimit"),
        (header::RATE_LIMIT_POLICY, "ratelimit-policy"),
        (header::OUTCOME, "pygmy-outcome"),
    ];
    for (header, name) in headers {
        assert_eq!(header.as_str(), name);
    }
}

/// Checks the limits, which may be raised and never lowered.
fn limits() {
    let counts: [(usize, usize); 11] = [
        (ORDER_LINES_MAX, 100),
        (BATCH_ORDERS_MAX, 1_000),
        (BATCH_LINES_MAX, 10_000),
        (TITLE_BYTES_MAX, 1_000),
        (TOPIC_BYTES_MAX, 200),
        (REFERENCE_BYTES_MAX, 200),
        (CANCEL_REASON_BYTES_MAX, 200),
        (IDEMPOTENCY_KEY_BYTES_MAX, 255),
        (PAGE_LIMIT_MAX, 1_000),
        (IMPORT_ROW_BYTES_MAX, 65_536),
        (IMPORT_PROBLEMS_MAX, 100),
    ];
    for (place, (today, released)) in counts.into_iter().enumerate() {
        assert!(today >= released, "limit {place}: {today} is less than {released}");
    }
    let amounts: [(u64, u64); 2] = [(QUANTITY_MAX, 1_000_000), (AMOUNT_MAX, 1_000_000_000_000)];
    assert!(amounts.into_iter().all(|(today, released)| today >= released));
    let defaults: (u64, usize) = (RESERVATION_TTL_SECONDS_DEFAULT, PAGE_LIMIT_DEFAULT);
    assert_eq!(defaults, (900, 100));

    let ranges: [(RangeInclusive<u64>, RangeInclusive<u64>); 9] = [
        (policy_range::KEY_RETENTION_HOURS, 1..=8760),
        (policy_range::KEY_LIMIT, 1..=100_000_000),
        (policy_range::RESTOCK_QUANTITY, 1..=1_000_000_000_000),
        (policy_range::RESTOCK_INTERVAL_S, 1..=86_400),
        (policy_range::CHANGE_HISTORY, 1..=100_000_000),
        (policy_range::PRICE_HISTORY, 1..=10_000),
        (policy_range::RESERVATION_LIMIT, 1..=10_000_000),
        (policy_range::RESERVATION_HISTORY, 0..=10_000_000),
        (policy_range::RESERVATION_TTL_MAX_S, 1..=31_536_000),
    ];
    for (today, released) in ranges {
        let contains = |value: &u64| today.contains(value);
        assert!(contains(released.start()) && contains(released.end()), "{today:?}");
    }
}
