//! Deliveries and transfers that are listed, expected, replaced and undone, and the stock at a
//! time. Each store has 5 lamps at `main`, 3 in town and 4 in the outlet.

use jiff::{SignedDuration, Timestamp};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, of, table},
    locations::{believing_lamps, lamps, refused, shelves, till},
    shipping::{ids, ok, patch},
    stock_sheets::file,
};
use crate::fixtures::store::{Store, TestRequest, buy, get, post, request};

fn deliver(reference: &str, quantity: u64, mut fields: Value) -> TestRequest {
    fields["reference"] = reference.into();
    post("/v1/deliveries", &of(quantity, fields))
}

fn undo(path: &str, reference: &str) -> TestRequest {
    post(path, &json!({ "reference": reference, "undo": true }))
}

/// Waits for a time after the last change of an item, and before all later writes.
pub(super) async fn after_last_change(store: &Store, item: u64) -> Timestamp {
    let changed = store.item(item).await["updated_at"].as_str().unwrap().parse::<Timestamp>();
    let time = changed.unwrap() + SignedDuration::from_millis(1);
    while Timestamp::now() <= time + SignedDuration::from_millis(2) {
        tokio::task::yield_now().await;
    }
    time
}

async fn listed(store: &Store, path: &str) -> Vec<String> {
    table(&ok(store, get(path)).await["papers"], "reference status units incoming")
}

#[tokio::test]
async fn replacement_moves_a_delivery_to_its_location() {
    let store = believing_lamps().await;
    ok(&store, deliver("DN", 6, json!({}))).await;
    let twice = ok(&store, deliver("DN", 6, json!({ "location": "town" }))).await;
    assert!(twice["notes"][0].as_str().unwrap().starts_with("main has this delivery of L"));
    assert_eq!(twice["advice"][0], json!({ "code": "doubled", "text": twice["notes"][0] }));
    let right = json!({ "location": "town", "replace": true });
    let report = ok(&store, deliver("DN", 2, right)).await;
    assert_eq!(table(&report["lines"], "location quantity difference"), ["main 0 -6", "town 2 -4"]);
    let again = ok(&store, deliver("DN", 2, json!({ "replace": true }))).await;
    assert_eq!(table(&again["lines"], "status"), ["already_booked"]);
    assert_eq!(listed(&store, "/v1/deliveries").await, ["DN booked 2 null"]);
    for _ in 0..2 {
        ok(&store, undo("/v1/deliveries", "DN")).await;
        assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
    }
    assert_eq!(listed(&store, "/v1/deliveries?reference=DN").await, ["DN undone 0 null"]);
    ok(&store, deliver("DN", 1, json!({}))).await;
    assert_eq!(shelves(&store).await, "main 6, outlet 4, town 3");
    refused(&store, undo("/v1/deliveries", "other"), Code::NotFound).await;
    assert_consistent(&store);
}

#[tokio::test]
async fn correction_explains_a_later_count() {
    let store = lamps().await;
    ok(&store, deliver("DN", 60, json!({ "happened_at": minutes_ago(30) }))).await;
    let count = json!({ "reference": "c", "location": "main", "happened_at": minutes_ago(20) });
    ok(&store, post("/v1/counts", &of(11, count))).await;
    let report = ok(&store, deliver("DN", 6, json!({ "replace": true }))).await;
    assert_eq!(table(&report["lines"], "status on_hand"), ["before_count 11"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn transfer_is_rerouted_and_undone() {
    let store = lamps().await;
    let route =
        |to, replace| json!({ "reference": "T", "from": "main", "to": to, "replace": replace });
    ok(&store, post("/v1/transfers", &of(3, route("town", false)))).await;
    ok(&store, post("/v1/transfers", &of(2, route("outlet", true)))).await;
    assert_eq!(shelves(&store).await, "main 3, outlet 6, town 3");
    let paper = &ok(&store, get("/v1/transfers?reference=T")).await["papers"][0];
    assert_eq!(table(&paper["lines"], "sku location to quantity"), ["L main outlet 2"]);
    ok(&store, undo("/v1/transfers", "T")).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
    let rows = file("/v1/transfers?reference=U&from=main&to=town", "SKU,To,Qty\nL,Our outlet,1\n");
    assert!(refused(&store, rows, Code::Invalid).await.contains("Row 2 goes to \"outlet\""));
    assert_consistent(&store);
}

#[tokio::test]
async fn expected_delivery_arrives_in_parts() {
    let store = believing_lamps().await;
    ok(&store, patch("/v1/items/1", &json!({ "reorder_point": 10 }))).await;
    assert_eq!(ids(&store, "/v1/items?reorder=true").await, [1]);
    ok(&store, deliver("PO", 10, json!({ "expected": true }))).await;
    assert_eq!(table(&json!([store.item(1).await]), "available incoming"), ["8 10"]);
    assert_eq!(ids(&store, "/v1/items?reorder=true").await, [0; 0]);
    let report = ok(&store, deliver("PO/1", 4, json!({ "location": "town" }))).await;
    assert!(report["notes"].to_string().contains("PO still lacks 6 of L"), "{report}");
    ok(&store, deliver("PO", 5, json!({}))).await;
    ok(&store, deliver("PO/1", 3, json!({ "replace": true }))).await;
    assert_eq!(listed(&store, "/v1/deliveries?open=true").await, ["PO expected 8 2"]);
    let close = json!({ "reference": "PO", "expected": true, "undo": true });
    ok(&store, post("/v1/deliveries", &close)).await;
    assert_eq!(table(&json!([store.item(1).await]), "available incoming"), ["16 null"]);
    assert_eq!(listed(&store, "/v1/deliveries?open=true").await, [""; 0]);
    assert_consistent(&store);
}

#[tokio::test]
async fn pages_have_each_paper_once() {
    let store = lamps().await;
    for reference in ["a", "b", "c"] {
        ok(&store, deliver(reference, 1, json!({}))).await;
    }
    ok(&store, deliver("a", 2, json!({ "replace": true }))).await;
    let (mut all, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(at) = cursor {
        let page = ok(&store, get(&format!("/v1/deliveries?limit=1&cursor={at}"))).await;
        all.extend(table(&page["papers"], "reference"));
        cursor = page["next_cursor"].as_str().map(str::to_owned);
    }
    assert_eq!(all, ["a", "c", "b"]);
    assert_eq!(listed(&store, "/v1/deliveries?location=town").await, [""; 0]);
}

#[tokio::test]
async fn stock_at_a_time_has_late_reports_and_deleted_items() {
    let store = lamps().await;
    ok(&store, patch("/v1/items/2", &json!({ "sku": "GONE" }))).await;
    let to = after_last_change(&store, 2).await;
    let late = deliver("late", 2, json!({ "location": "town", "happened_at": minutes_ago(60) }));
    let ship = request("POST", "/v1/orders/1/ship");
    for request in [buy(1, 2), ship, till("town", 1), late, deliver("new", 9, json!({}))] {
        ok(&store, request).await;
    }
    assert!(store.send(request("DELETE", "/v1/items/2")).await.text().is_empty());
    let export = store.get(&format!("/v1/export?what=stock&to={to}")).await;
    let rows: Vec<_> = export.text().lines().skip(1).take(4).collect();
    assert_eq!(
        rows,
        [
            "1,L,Title 1,main,5,0",
            "1,L,Title 1,outlet,4,0",
            "1,L,Title 1,town,5,0",
            "2,GONE,,main,1,0"
        ]
    );
}

#[tokio::test]
async fn undo_at_one_place_keeps_the_others() {
    let store = believing_lamps().await;
    for location in ["town", "outlet"] {
        ok(&store, deliver("DN", 1, json!({ "location": location }))).await;
    }
    let body = json!({ "reference": "DN", "undo": true, "location": "town" });
    let detail = refused(&store, post("/v1/deliveries", &body), Code::WrongState).await;
    assert!(detail.contains("has lines at outlet"), "{detail}");
}

#[tokio::test]
async fn arrived_units_count_for_each_line_of_an_order() {
    let store = lamps().await;
    let order = |lines: &[(&str, u64)], replace| {
        let lines = lines
            .iter()
            .map(|(at, units)| json!({ "sku": "L", "quantity": units, "location": at }));
        let lines = Vec::from_iter(lines);
        post(
            "/v1/deliveries",
            &json!({ "reference": "PO", "expected": true, "replace": replace, "lines": lines }),
        )
    };
    ok(&store, order(&[("main", 10), ("van", 5)], false)).await;
    refused(&store, request("DELETE", "/v1/locations/van"), Code::WrongState).await;
    for (request, incoming) in [
        (deliver("PO/1", 12, json!({})), 3),
        (order(&[("town", 14)], true), 2),
        (undo("/v1/deliveries", "PO/1"), 14),
    ] {
        ok(&store, request).await;
        assert_eq!(store.item(1).await["incoming"], incoming);
    }
}

#[tokio::test]
async fn replacement_leaves_an_unrelated_delivery() {
    let store = lamps().await;
    ok(&store, patch("/v1/items/2", &json!({ "sku": "M" }))).await;
    ok(&store, deliver("1001", 6, json!({}))).await;
    let path = "/v1/deliveries?reference=1001&replace=true";
    let mugs = "SKU,Quantity,Location\nM,4,town\n";
    assert!(refused(&store, file(path, mugs), Code::WrongState).await.contains("L at main"));
    ok(&store, file(path, &format!("{mugs}L,0,main\n"))).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
}

#[tokio::test]
async fn old_delivery_is_neither_compared_nor_replaced() {
    let store = lamps().await;
    ok(&store, deliver("1001", 6, json!({ "happened_at": minutes_ago(300 * 24 * 60) }))).await;
    ok(&store, deliver("1001", 4, json!({ "location": "town" }))).await;
    let again = deliver("1001", 4, json!({ "location": "outlet" }));
    assert!(refused(&store, again, Code::WrongState).await.contains("That was on 20"));
    ok(&store, deliver("1001", 3, json!({ "location": "town", "replace": true }))).await;
    assert_eq!(shelves(&store).await, "main 11, outlet 4, town 6");
    ok(&store, post("/v1/deliveries", &json!({ "reference": "1001", "undo": true }))).await;
    assert_eq!(shelves(&store).await, "main 11, outlet 4, town 3");
}
