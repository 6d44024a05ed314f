//! A right scene of each plot passes, and fails after any change of a reply or of the books.

use serde_json::{Value, json};

use crate::{
    check::scenes,
    history::{
        Answer, FinalItem, FinalOrder, History, Line, Lines, Movement, MovementKind, Payment, Plot,
        Replica, SCENE_ITEM_MIN as ITEM, Scene,
    },
};

/// A run with one scene about 4 units. The replies are in log order.
fn history(
    plot: Plot,
    replies: &[(&'static str, Value)],
    ledger: &[i64],
    journal: &[i128],
) -> History {
    let answers = (1..).zip(replies).map(|(index, (step, body))| Answer {
        step,
        index,
        body: body.to_string(),
    });
    let scene =
        Scene { plot, item: ITEM, units: 4, spare: ledger[0] - 4, answers: answers.collect() };
    let lines = Lines::from_slice(&[Line { item: ITEM, quantity: 4 }]).unwrap();
    let stock = ledger.iter().sum::<i64>().cast_unsigned();
    let replica = Replica {
        name: String::new(),
        orders: vec![FinalOrder {
            id: 1,
            index: 1,
            key: None,
            reservation: None,
            cancelled: false,
            lines,
            total_cents: 0,
        }],
        items: vec![FinalItem { id: ITEM, stock, reserved: 0, committed: 0 }],
        reservations: Vec::new(),
        verification: Err(String::new()),
    };
    let movement =
        |(index, &delta)| Movement { item: ITEM, delta, kind: MovementKind::Stock, index };
    let payment = |&cents| Payment { order: 1, index: 1, cause: None, cents };
    History {
        scenes: vec![scene],
        replicas: vec![replica],
        exported: (1..).zip(ledger).map(movement).collect(),
        journal: Some(journal.iter().map(payment).collect()),
        ..History::default()
    }
}

/// The JSON pointers of a value and of all its parts.
fn pointers(value: &Value, own: String) -> Vec<String> {
    let parts: Vec<(String, &Value)> = match value {
        Value::Object(fields) => fields.iter().map(|(name, part)| (name.clone(), part)).collect(),
        Value::Array(all) => (0..all.len()).map(|at| (at.to_string(), &all[at])).collect(),
        _ => Vec::new(),
    };
    let mut all: Vec<_> =
        parts.iter().flat_map(|(name, part)| pointers(part, format!("{own}/{name}"))).collect();
    all.push(own);
    all
}

#[track_caller]
fn expect_strict(plot: Plot, replies: &[(&'static str, Value)], ledger: &[i64], journal: &[i128]) {
    let right = || history(plot, replies, ledger, journal);
    let fails = |history: History| scenes(&history)[0].violations == 1;
    assert!(scenes(&right()).iter().all(|check| check.violations == 0), "{:?}", scenes(&right()));
    for (at, (step, body)) in replies.iter().enumerate() {
        for pointer in pointers(body, String::new()) {
            let mut changed = replies.to_vec();
            *changed[at].1.pointer_mut(&pointer).unwrap() = json!(77);
            assert!(fails(history(plot, &changed, ledger, journal)), "{step}{pointer}");
        }
        assert!(fails(history(plot, &replies[..at], ledger, journal)), "ends before {step}");
    }
    assert!(fails(history(plot, replies, &[ledger, &ledger[1..2]].concat(), journal)));
    assert!(fails(history(plot, replies, ledger, &journal[1..])));
}

#[test]
fn wrong_cancellation_or_refund_is_found() {
    let returns = [570, 0, 190, 0].map(|cents| json!({"tax_cents": cents}));
    let replies = [
        ("cancel", json!({"lines": [{"cancelled": 3}]})),
        ("cancel", json!({"code": "wrong_state"})),
        ("refund shipping", json!({"http": 200})),
        ("refund shipping", json!({"code": "wrong_state"})),
        ("order", json!({"status": "placed", "lines": [{"cancelled": 4}], "returns": returns})),
    ];
    expect_strict(Plot::Refunds, &replies, &[4, -4, 3, 1], &[5260, -3570, -500, -1190, 0]);
}

#[test]
fn refused_sale_or_wrong_hold_is_found() {
    let mut replies = vec![("sale", json!({"already_sold": true})); 3];
    replies.extend([
        ("short", json!({"reservations": [{"lines": [{"short": 3}]}]})),
        ("confirm", json!({"lines": [{"backordered": 3}]})),
        ("confirm", json!({"lines": [{"backordered": null}]})),
    ]);
    let journal = [2000, 2000, 4000, 1000, 2000];
    expect_strict(Plot::RecordedSales, &replies, &[6, -2, -2, -4, -1, -2], &journal);
}

#[test]
fn wrong_late_confirmation_is_found() {
    let sold = || ("confirm", json!({"metadata": {"paid": "late"}}));
    let again = || ("confirm", json!({"state": "confirmed"}));
    let gone = || ("confirm", json!({"code": "refund_required"}));
    let rival = || ("rival", json!({"http": 201}));
    let too_late = ("rival", json!({"code": "out_of_stock"}));
    expect_strict(Plot::LatePayment, &[sold(), too_late, again()], &[4, -4], &[4000]);
    expect_strict(Plot::LatePayment, &[rival(), gone(), gone()], &[4, -1], &[1500]);
    expect_strict(Plot::LatePayment, &[rival(), sold(), again()], &[24, -1, -4], &[1500, 4000]);
    let refused_early = history(Plot::LatePayment, &[gone(), rival(), gone()], &[4, -1], &[1500]);
    assert_eq!(scenes(&refused_early)[0].violations, 1);
}

#[test]
fn second_booking_or_patch_is_found() {
    let taken = json!({"code": "reference_taken", "order": {"lines": [{"item": ITEM}]}});
    for first in [json!({"http": 201, "lines": [{"item": ITEM}]}), taken.clone()] {
        let replies = [
            ("patch", json!({"id": ITEM})),
            ("patch", json!({"code": "not_found"})),
            ("report", first),
            ("report", taken.clone()),
            ("old report", json!({"code": "reference_taken"})),
        ];
        expect_strict(Plot::OwnNames, &replies, &[4, -1], &[1500]);
    }
}

#[test]
fn wrong_unshipping_is_found() {
    let ready = json!({"fulfillment": "ready", "lines": [{"to_ship": 4}, {"to_ship": 1}]});
    let done = json!({"fulfillment": "shipped", "shipments": [{}], "shipments_taken_back": [{}]});
    let replies = [
        ("sale", ready.clone()),
        ("unship", ready),
        ("unship", json!({"code": "wrong_state"})),
        ("item", json!({"stock": 4, "committed": 4})),
        ("ship again", done),
        ("item", json!({"stock": 0})),
    ];
    expect_strict(Plot::Unshipping, &replies, &[4, -4], &[5000]);
}

#[test]
fn wrong_export_is_found() {
    let (replies, ledger) = ([("export", json!({"deltas": [4, 16, -2]}))], [4, 16, -2]);
    expect_strict(Plot::LedgerSpan, &replies, &ledger, &[2000]);
    let faults: [fn(&mut History); 4] = [
        |run| run.exported.swap(0, 1),
        |run| run.replicas[0].items[0].stock += 1,
        |run| run.movements = run.exported[1..].to_vec(),
        |run| run.exported.push(Movement { item: 7, ..run.exported[2] }),
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut run = history(Plot::LedgerSpan, &replies, &ledger, &[2000]);
        fault(&mut run);
        assert_eq!(scenes(&run)[1].violations, 1, "{number}");
    }
}

#[test]
fn fact_booked_twice_is_found() {
    for ledger in [&[4, 10, -1, -2, -2, 2, 1, 1][..], &[5, 10, -1, -2, 0, 1, 1]] {
        let row = json!({"item": ITEM, "sold": 3, "returned": 2, "amount_cents": 1300});
        let mut replies =
            vec![("item", json!({"stock": ledger[0] + 9})), ("report", json!({"rows": [row]}))];
        for step in ["delivery", "old delivery", "count"] {
            replies.push((step, json!({"lines": [{"status": "already_booked"}]})));
        }
        for step in ["sale", "early sale", "return", "credit"] {
            replies.push((step, json!({"code": "reference_taken"})));
        }
        expect_strict(Plot::LateFacts, &replies, ledger, &[1000, 2000, -1000, -700]);
    }
}

#[test]
fn wrong_shelf_is_found() {
    let shelves = |town| {
        let van = json!({"location": "van", "pooled": false, "on_hand": 2});
        json!([{"location": "main", "on_hand": 2}, town, van])
    };
    let replies = [
        ("transfer", json!({"lines": [{"status": "already_booked"}]})),
        ("item", json!({"stock": 9, "available": 6, "locations": shelves(json!({"on_hand": 5}))})),
        ("too many", json!({"code": "out_of_stock"})),
        ("sale", json!({"fulfillment": "ready"})),
        ("promised", json!({"code": "out_of_stock"})),
        ("item", json!({"stock": 4, "locations": shelves(json!({"on_hand": 0, "unbooked": 1}))})),
        ("order", json!({"lines": [{"backordered": 4}]})),
        ("order", json!({"lines": [{"backordered": 2}]})),
        ("order", json!({"fulfillment": "ready"})),
        ("ship", json!({"fulfillment": "shipped"})),
        ("item", json!({"stock": 0, "available": 0})),
    ];
    expect_strict(Plot::Locations, &replies, &[4, 5, -2, 2, -6, -6, 3], &[6000, 6000]);
}
