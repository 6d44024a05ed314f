//! The log format, byte for byte.

use super::*;
use crate::model::{
    LineCharge, MetadataPatch, OrderCharge, Policy, RefundAmounts, Sold, StockReason, WrongState,
};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|b| format!("{b:02x}")).collect()
}

/// A change of these bytes makes every existing log unreadable.
#[test]
fn log_format_has_golden_bytes() {
    let order = Command::PlaceOrder(PlaceOrder {
        lines: vec![PlaceOrderLine {
            item: 5,
            quantity: 2,
            expected_price_cents: Some(700),
            ..PlaceOrderLine::default()
        }],
        customer: Some("ada".to_owned()),
        ..PlaceOrder::default()
    });
    let key = KeyClaim::of(KeyHash([1; 16]), [2; 16]);
    let put = Command::PutItem(PutItem {
        id: 7,
        title: "T".to_owned(),
        topic: "X".to_owned(),
        price_cents: 9,
        stock: Some(3),
        precondition: Precondition::Absent,
        ..PutItem::default()
    });
    let change = Command::ChangeStock(ChangeStock {
        item: 7,
        change: StockChange::Delta(-2),
        reason: StockReason::Damaged,
        reference: None,
        precondition: Precondition::Version(4),
        fact: Default::default(),
    });
    let settings = Policy {
        key_retention_ms: 1,
        key_limit: 2,
        restock_quantity: 3,
        restock_interval_ms: Some(4),
        change_history: 5,
        price_history: 6,
        reservation_limit: 7,
        reservation_history: 8,
        reservation_ttl_max_ms: 9,
        currency: None,
    };
    let policy = Command::SetPolicy(settings.clone());
    let policy_if = Command::SetPolicyIf { version: 4, policy: settings };
    let plain = PlaceOrder {
        lines: vec![PlaceOrderLine { item: 5, quantity: 2, ..PlaceOrderLine::default() }],
        reference: Some("r".to_owned()),
        ..PlaceOrder::default()
    };
    let batch = Command::PlaceOrders(PlaceOrders {
        orders: vec![
            BatchOrder { key: Some(key), order: plain.clone() },
            BatchOrder { key: None, order: plain.clone() },
        ],
    });
    let of = Command::PlaceOrderOfBatch(PlaceOrderOfBatch { batch: key, order: plain });
    let create = Command::CreateItem(CreateItem {
        title: "T".to_owned(),
        topic: "X".to_owned(),
        price_cents: 9,
        stock: 3,
        ..CreateItem::default()
    });
    let patch = Command::PatchItem(PatchItem {
        id: 7,
        title: Some("T".to_owned()),
        topic: None,
        price_cents: Some(9),
        precondition: Precondition::Exists,
        ..PatchItem::default()
    });
    let delete = Command::DeleteItem(DeleteItem { id: 7, precondition: Precondition::None });
    let row = PutItemsRow {
        id: 7,
        title: "T".to_owned(),
        topic: "X".to_owned(),
        price_cents: 9,
        stock: Some(3),
        ..PutItemsRow::default()
    };
    let only_new = PutItems { rows: vec![row], stock: ImportStock::OnlyNew };
    let set = PutItems { rows: Vec::new(), stock: ImportStock::Set };
    let cancel = Command::CancelOrder(CancelOrder {
        order: 3,
        lines: vec![(5, 2)],
        placed_index: 6,
        reason: Some("r".to_owned()),
    });
    let reserve = Command::Reserve(Reserve {
        lines: vec![PlaceOrderLine { item: 5, quantity: 2, ..PlaceOrderLine::default() }],
        ttl_ms: 9,
        customer: Some("ada".to_owned()),
        ..Reserve::default()
    });
    let proposal =
        |key, command| Proposal { stamp_ms: 1000, key, command, author: Default::default() };
    let cases = [
        (
            proposal(Some(key), order),
            "01fbe8030101010101010101010101010101010101020202020202020202020202020202020001050201fb\
             bc02010361646100",
        ),
        (proposal(None, put), "01fbe8030001070154015809010303"),
        (proposal(None, change), "01fbe803000207000302000104"),
        (proposal(None, Command::Restock), "01fbe8030003"),
        (proposal(None, policy), "01fbe803000401020301040506070809"),
        (proposal(None, Command::ReserveNodeId { at_least: 4 }), "01fbe803000504"),
        (
            proposal(None, batch),
            "01fbe803000602010101010101010101010101010101010102020202020202020202020202020202010502\
             0000010172000105020000010172",
        ),
        (
            proposal(Some(key), of),
            "01fbe803010101010101010101010101010101010102020202020202020202020202020202070101010101\
             0101010101010101010101020202020202020202020202020202020105020000010172",
        ),
        (proposal(None, create), "01fbe8030008015401580903"),
        (proposal(None, patch), "01fbe80300090701015400010902"),
        (proposal(None, delete), "01fbe803000a0700"),
        (proposal(None, Command::PutItems(only_new)), "01fbe803000b01070154015809010300"),
        (proposal(None, Command::PutItems(set)), "01fbe803000b0001"),
        (proposal(None, cancel), "01fbe803000c0301050206010172"),
        (proposal(None, reserve), "01fbe803000d0105020009010361646100"),
        (proposal(None, Command::ConfirmReservation { id: 4 }), "01fbe803000e04"),
        (proposal(None, Command::ReleaseReservation { id: 4 }), "01fbe803000f04"),
        (proposal(None, Command::SetMaintenance(true)), "01fbe803001001"),
        (proposal(None, Command::Tick), "01fbe8030011"),
        (proposal(None, Command::Purge(())), "08fbe803001b"),
        // A record that contains a level has the form of that level.
        (proposal(None, Command::RaiseLevel(Level::new(2))), "02fbe803001302"),
        (proposal(None, policy_if), "01fbe80300120401020301040506070809"),
    ];
    for (proposal, golden) in cases {
        let bytes = proposal.encode();
        assert_eq!(hex(&bytes), golden, "{proposal:?}");
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
    }
}

/// Commands with a field that feature level 2 added. Without the field they have the bytes above.
#[test]
fn commands_with_sku_have_golden_bytes() {
    let sku = Some("S".to_owned());
    let put = PutItem { id: 7, sku: sku.clone(), ..PutItem::default() };
    let create = CreateItem { stock: 3, sku: sku.clone(), ..CreateItem::default() };
    let patch = PatchItem { id: 7, sku: Some(sku.clone()), ..PatchItem::default() };
    let remove = PatchItem { id: 7, sku: Some(None), ..PatchItem::default() };
    let row = PutItemsRow { id: 7, sku, ..PutItemsRow::default() };
    let import = PutItems { rows: vec![row], stock: ImportStock::Set };
    let cases = [
        (Command::PutItem(put), "02000001070000000000010153"),
        (Command::CreateItem(create), "0200000800000003010153"),
        (Command::PatchItem(patch), "02000009070000000001010153"),
        (Command::PatchItem(remove), "0200000907000000000100"),
        (Command::PutItems(import), "0200000b0107000000000101530001"),
    ];
    for (command, golden) in cases {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        let bytes = proposal.encode();
        assert_eq!(hex(&bytes), golden, "{proposal:?}");
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
    }
}

/// Commands that need feature level 4. Without the new fields they have the bytes above.
#[test]
fn commands_with_amounts_need_level_4() {
    let charges = Charges {
        lines: vec![LineCharge {
            unit_price_cents: Some(5),
            discount_cents: 1,
            tax_cents: None,
            total_cents: None,
        }],
        order: OrderCharge { shipping_cents: 490, ..OrderCharge::default() },
    };
    let order = PlaceOrder { charges: Some(charges.clone()), ..PlaceOrder::default() };
    let expecting = PlaceOrder { expected_total_cents: Some(5), ..PlaceOrder::default() };
    let confirm = ConfirmCharged {
        id: 3,
        items: vec![7],
        charges: Some(charges),
        expected_total_cents: Some(494),
        customer: None,
        names: Vec::new(),
        reference: None,
        after_expiry: false,
        metadata: Default::default(),
        unique: None,
    };
    let currency = Currency::parse("EUR");
    for command in [
        Command::PlaceOrder(order),
        Command::PlaceOrder(expecting),
        Command::ConfirmCharged(confirm),
        Command::SetCurrency(currency),
        Command::SetCurrency(None),
        Command::SetPolicy(Policy { currency, ..Policy::default() }),
    ] {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        let bytes = proposal.encode();
        assert_eq!(bytes[0], 4, "{proposal:?}");
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
    }
}

#[test]
fn currency_with_decimals_has_golden_bytes() {
    for (decimals, golden) in [(2, "04000015014a5059"), (0, "08000015014a505901")] {
        let currency = Currency::parse("JPY").unwrap().with_decimals(decimals);
        let proposal = Proposal {
            stamp_ms: 0,
            key: None,
            command: Command::SetCurrency(currency),
            author: Default::default(),
        };
        assert_eq!(hex(&proposal.encode()), golden);
        assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
    }
    let refusal = WrongState::DecimalsInUse { current: 2, wanted: 3 };
    assert_eq!(hex(&crate::disk::codec::encode(&refusal)), "04020308");
}

/// Commands with fields that feature level 4 added.
#[test]
fn commands_with_metadata_and_backorders_have_golden_bytes() {
    let metadata: Metadata = [("k", "v")].into_iter().collect();
    let put = PutItem { id: 7, metadata: Some(metadata.clone()), ..PutItem::default() };
    let create = CreateItem { stock: 3, metadata, backorder_limit: 5, ..CreateItem::default() };
    let removal = MetadataPatch::from([("k".to_owned(), None)]);
    let (metadata, stock) = (Some(Some(removal)), Some(3));
    let patch = PatchItem { id: 7, metadata, stock, ..PatchItem::default() };
    let absent = AbsentFields { title: true, topic: true, price: false };
    let row = PutItemsRow { id: 7, price_cents: 9, absent, ..PutItemsRow::default() };
    let import = PutItems { rows: vec![row], stock: ImportStock::Set };
    let cases = [
        (Command::PutItem(put), "0400000107000000000000010101016b017600"),
        (Command::CreateItem(create), "0400000800000003000101016b017605"),
        (Command::PatchItem(patch), "04000009070000000000010101016b00000103"),
        (Command::PutItems(import), "0400000b0107000009000000000001010001"),
    ];
    for (command, golden) in cases {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        let bytes = proposal.encode();
        assert_eq!(hex(&bytes), golden, "{proposal:?}");
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
    }
}

/// Commands on orders and reservations that feature level 4 added.
#[test]
fn commands_after_sale_have_golden_bytes() {
    let label = Some(Some("L".to_owned()));
    let amend = AmendOrder { order: 3, label, ..AmendOrder::default() };
    let lines = vec![(7, 2)];
    let returned = ReturnUnits { order: 3, lines, restock: true, ..ReturnUnits::default() };
    let erased = ErasedOrder {
        order: 3,
        before: PersonalFields::default(),
        hash_change: 5,
        is_former: false,
        stand_in: None,
    };
    let fields = PersonalFields { customer: true, ..PersonalFields::default() };
    let erase = Erase {
        fields,
        orders: vec![erased],
        reservations: vec![1],
        keys: Vec::new(),
        found_at: None,
    };
    let mut with_stand_in = erase.clone();
    with_stand_in.orders[0].stand_in = Some("e".to_owned());
    let cases = [
        (
            Command::Erase(with_stand_in),
            "1100001901000000010300000000050001016501010000000000000000",
        ),
        (Command::AmendOrder(amend), "04000016030101014c0000"),
        (Command::ReturnUnits(returned), "040000170301070201000000000000"),
        (Command::ExtendReservation { id: 3, ttl_ms: 9 }, "040000180309"),
        (Command::Erase(erase), "04000019010000010300000005010100"),
    ];
    for (command, golden) in cases {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        let bytes = proposal.encode();
        assert_eq!(hex(&bytes), golden, "{proposal:?}");
        assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
    }
}

#[test]
fn commands_of_stock_and_money_have_golden_bytes() {
    let text = || Some("t".to_owned());
    let names = [LineName::Item(7), LineName::Sku("S".into()), LineName::Position(1)];
    let lines = || names.clone().map(|name| (name, 2)).into();
    let refund = RefundAmounts::new(Some(9), Some(1));
    let (label, metadata, customer) = (Some(text()), None, Some(None));
    let change = |change| Command::ChangeOrder(ChangeOrder::new(3, Some(5), change));
    let held = |change| Command::ChangeReservationIf { id: 3, version: 5, change };
    let count = ChangeStock {
        item: 0,
        change: StockChange::Set(4),
        reason: crate::model::StockReason::Correction,
        reference: None,
        precondition: Precondition::None,
        fact: Default::default(),
    };
    let commands = [
        change(OrderChange::Patch { label, metadata, customer, reference: Some(text()) }),
        change(OrderChange::Cancel { refund, reason: text() }),
        change(OrderChange::Return { lines: lines(), restock: true, refund, reason: text() }),
        change(OrderChange::Ship { lines: lines(), reference: text() }),
        held(ReservationChange::Confirm(Box::default())),
        held(ReservationChange::Extend { ttl_ms: 9 }),
        held(ReservationChange::Release),
        Command::ChangeStockOfSku { sku: "S".into(), change: count },
        Command::SetStockPolicy(StockPolicy {
            commits: true,
            open_order_limit: 9,
            is_undecided: false,
        }),
    ];
    let encoded = commands.map(|command| {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
        hex(&proposal.encode())
    });
    assert_eq!(
        encoded,
        [
            "0800001c030105000101017400010001010174",
            "0800001c0301050101090101010174",
            "0800001c0301050203000702010153020201020101090101010174",
            "0800001c030105030300070201015302020102010174",
            "0800001d03050000000000000000",
            "0800001d03050109",
            "0800001d030502",
            "0800001e0153000104040000",
            "0800001f0109"
        ]
    );
}

/// A retry may read the order from another view. Then the facts of the sale are still the same, but
/// erased data is not.
#[test]
fn claims_ignore_facts_of_sale() {
    let amend = |label: &str, sold: Metadata| {
        let label = Some(Some(label.to_owned()));
        Command::AmendOrder(AmendOrder { order: 3, label, sold, ..AmendOrder::default() })
    };
    let claim = |command| KeyClaim::new("k", &command);
    let sold = || [("gift", "yes")].into_iter().collect();
    assert_eq!(claim(amend("a", sold())), claim(amend("a", Metadata::default())));
    assert_ne!(claim(amend("a", sold())), claim(amend("b", sold())));
    let give_back = |units, paid_cents| {
        let sold = Sold { paid_cents, ..Sold::default() };
        let lines = vec![(7, units)];
        Command::ReturnUnits(ReturnUnits { order: 3, lines, sold, ..ReturnUnits::default() })
    };
    assert_eq!(claim(give_back(1, 500)), claim(give_back(1, 0)));
    assert_ne!(claim(give_back(1, 500)), claim(give_back(2, 500)));
}

#[test]
fn order_line_with_sku_needs_level_4() {
    let line = PlaceOrderLine { quantity: 2, sku: Some("S".to_owned()), ..Default::default() };
    let order = PlaceOrder { lines: vec![line], ..PlaceOrder::default() };
    let command = Command::PlaceOrder(order);
    let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
    let bytes = proposal.encode();
    assert_eq!(bytes[0], 4);
    assert_eq!(Proposal::decode(&bytes).unwrap(), proposal);
}

#[test]
fn claim_identifies_key_and_request() {
    let claim = KeyClaim::new("order-1", &Command::Restock);
    assert_eq!(hex(&claim.key.0).len(), 32);
    assert_eq!(claim, KeyClaim::new("order-1", &Command::Restock));
    assert_ne!(claim.key, KeyClaim::new("order-2", &Command::Restock).key);
    let other = KeyClaim::new("order-1", &Command::ReserveNodeId { at_least: 1 });
    assert_eq!(claim.key, other.key);
    assert_ne!(claim.fingerprint, other.fingerprint);
}

#[test]
fn cancellation_claim_ignores_fields_of_proposer() {
    let cancel = |order, reason: &str, lines, placed_index| {
        let reason = Some(reason.to_owned());
        Command::CancelOrder(CancelOrder { order, lines, placed_index, reason })
    };
    let claim = |command| KeyClaim::new("k", &command);
    let first = claim(cancel(1, "r", vec![(5, 2)], 7));
    assert_eq!(first, claim(cancel(1, "r", Vec::new(), 0)));
    assert_ne!(first, claim(cancel(2, "r", vec![(5, 2)], 7)));
    assert_ne!(first, claim(cancel(1, "s", vec![(5, 2)], 7)));
}

#[test]
fn batch_key_derives_key_for_each_position() {
    let order = |item| BatchOrder {
        key: None,
        order: PlaceOrder {
            lines: vec![PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() }],
            ..PlaceOrder::default()
        },
    };
    let claims = |items: &[u64], key: &str| -> Vec<KeyClaim> {
        let batch = PlaceOrders { orders: items.iter().map(|item| order(*item)).collect() };
        batch.into_single_orders(Some(key)).into_iter().filter_map(|(claim, _)| claim).collect()
    };
    let first = claims(&[1, 1, 2], "k");
    assert_eq!(first, claims(&[1, 1, 2], "k"), "a retry has the same keys");
    assert_eq!(first[0].key, KeyClaim::new("k", &Command::Restock).key);
    assert_ne!(first[1].key, first[2].key);
    let golden = "28fee09d9b650c3f38ffe99540365663";
    assert_eq!(hex(&first[1].key.0), golden, "a retry may reach another build");
    let other = claims(&[1, 1, 3], "k");
    for (one, other) in first.iter().zip(&other) {
        assert_eq!(one.key, other.key);
        assert_ne!(one.fingerprint, other.fingerprint, "a claim is for the whole batch");
    }
    assert!(claims(&[1, 1, 2], "l").iter().all(|claim| !first.contains(claim)));
}

#[test]
fn proposal_of_newer_build_is_refused() {
    let error = Proposal::decode(&[Level::LATEST.number() + 1, 1, 2]).unwrap_err();
    assert!(error.to_string().contains("newer build"), "{error}");
    assert!(Proposal::decode(&[]).is_err());
}

#[test]
fn token_commands_have_golden_bytes() {
    let hash = crate::model::TokenHash::of("");
    let create = |ttl_ms| TokenChange::Create {
        name: "a".into(),
        scopes: vec!["b".into()],
        hash,
        ttl_ms,
        channel: None,
        location: None,
        link_ttl_ms: None,
    };
    let empty_blake3 = "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262";
    for (change, golden) in [
        (create(None), format!("0400001a000161010162{empty_blake3}")),
        (create(Some(5)), format!("0a00001a000161010162{empty_blake3}0105")),
        (TokenChange::Revoke("a".into()), "0400001a010161".to_owned()),
    ] {
        let proposal = Proposal {
            stamp_ms: 0,
            key: None,
            command: Command::ChangeToken(change),
            author: Default::default(),
        };
        assert_eq!(hex(&proposal.encode()), golden);
        assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
    }
}

#[test]
fn registry_command_has_golden_bytes() {
    let command = Command::ChangeRegistry(RegistryChange::new("a", Some(5), Some("b")));
    let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
    assert_eq!(hex(&proposal.encode()), "0a00002101610105010162");
    assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
}

#[test]
fn skip_of_numbers_has_golden_bytes() {
    let command = Command::SkipNumbers { last_order: 5, last_reservation: 6 };
    let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
    assert_eq!(hex(&proposal.encode()), "0a0000220506");
    assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
}

#[test]
fn skip_of_time_has_golden_bytes() {
    let proposal = Proposal {
        stamp_ms: 0,
        key: None,
        command: Command::SkipTime(7),
        author: Default::default(),
    };
    assert_eq!(hex(&proposal.encode()), "0f0000250700000000");
    assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
}

#[test]
fn commands_of_carts_have_golden_bytes() {
    let line = PlaceOrderLine { item: 7, quantity: 2, ..PlaceOrderLine::default() };
    let replace = ReplaceLines { version: Some(5), ..ReplaceLines::new(3, vec![line]) };
    let customer_limit = Some(2);
    let rows = vec![PutItemsRow { customer_limit, ..PutItemsRow::default() }];
    let commands = [
        Command::ReplaceLines(replace),
        Command::PutItem(PutItem { customer_limit, ..PutItem::default() }),
        Command::CreateItem(CreateItem { customer_limit: 2, ..CreateItem::default() }),
        Command::PatchItem(PatchItem { customer_limit, ..PatchItem::default() }),
        Command::PutItems(PutItems { rows, stock: ImportStock::Set }),
    ];
    let encoded = commands.map(|command| {
        let proposal = Proposal { stamp_ms: 0, key: None, command, author: Default::default() };
        assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
        hex(&proposal.encode())
    });
    assert_eq!(
        encoded,
        [
            "0b000023030105010702000000",
            "0b0000010000000000000000000000000102",
            "0b00000800000000000000000002",
            "0b0000090000000000000000000000000102",
            "0b00000b010000000000000000000000000000010201",
        ]
    );
}

#[test]
fn dated_claim_has_golden_bytes() {
    let claim = KeyClaim::of(KeyHash([1; 16]), [2; 16]);
    let key = Some(KeyClaim { since: Some(9), is_generated: true, ..claim });
    let proposal =
        Proposal { stamp_ms: 0, key, command: Command::Restock, author: Default::default() };
    let golden = format!("070001{}{}01090103", "01".repeat(16), "02".repeat(16));
    assert_eq!(hex(&proposal.encode()), golden);
    assert_eq!(Proposal::decode(&proposal.encode()).unwrap(), proposal);
}
