//! The books against the real shelves, when reports are late. Each store has 5 lamps at `main` and
//! 3 in town, both pooled.

use serde_json::{Value, json};

use super::{
    edits::{assert_consistent, clothes, some},
    facts::{minutes_ago, of, table},
    locations::{at, believing_lamps, lamps, location, shelves, till, transfer},
    shipping::{ok, patch, units},
};
use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

/// Available, unbooked and withheld.
async fn offer(store: &Store) -> String {
    table(&json!([store.item(1).await]), "available unbooked withheld").remove(0)
}

async fn listed(store: &Store, wanted: bool) -> Vec<String> {
    table(&store.get(&format!("/v1/items?below_zero={wanted}")).await.json()["items"], "id")
}

fn line(location: &str, minutes: i64, [shipped, restocked]: [u64; 2]) -> Value {
    json!({
        "sku": "L", "quantity": shipped, "shipped": shipped, "restocked": restocked,
        "location": location, "happened_at": minutes_ago(minutes),
    })
}

fn late_transfer(from: &str, to: &str, quantity: u64) -> TestRequest {
    let fields = json!({ "reference": "t", "from": from, "to": to, "happened_at": minutes_ago(9) });
    post("/v1/transfers", &of(quantity, fields))
}

#[tokio::test]
async fn branch_cannot_sell_without_end() {
    let store = lamps().await;
    for number in 1..=9 {
        let path = format!("/v1/channel-orders/{number}");
        let hold = put(&format!("{path}/hold"), &json!({ "lines": some("L", 1) }));
        assert_eq!(store.send(hold).await.status.is_success(), number <= 8, "{number}");
        if number <= 8 {
            let report = json!({ "revision": 1, "lines": [line("town", 0, [1, 0])] });
            ok(&store, put(&path, &report)).await;
        }
    }
    assert_eq!(offer(&store).await, "0 5 null");
    ok(&store, transfer("main", "town", 5)).await;
    assert_eq!(offer(&store).await, "0 null null");
}

#[tokio::test]
async fn guessed_shelf_invents_no_units() {
    let store = lamps().await;
    let ship = request("POST", "/v1/orders/1/ship");
    for request in [buy(1, 8), ship, late_transfer("town", "main", 3)] {
        ok(&store, request).await;
    }
    assert_eq!(store.send(buy(1, 1)).await.json()["code"], "out_of_stock");
}

#[tokio::test]
async fn each_remedy_ends_withheld_units() {
    for (remedy, available) in [
        (late_transfer("main", "town", 2), 3),
        (at("counts", "main", 3), 3),
        (request("DELETE", "/v1/items/1/withheld"), 5),
    ] {
        let store = lamps().await;
        for (step, shown) in [(till("town", 5), "3 2 null"), (at("counts", "town", 0), "3 null 2")]
        {
            ok(&store, step).await;
            for write in [put, patch] {
                let read = store.item(1).await;
                let version = format!("\"{}\"", read["version"]);
                ok(&store, write("/v1/items/1", &read).header("if-match", version)).await;
            }
            assert_eq!(offer(&store).await, shown);
            assert_eq!(listed(&store, true).await, ["1"]);
            assert_eq!(listed(&store, false).await[0], "2");
        }
        ok(&store, remedy).await;
        assert_eq!(offer(&store).await, format!("{available} null null"));
        assert!(listed(&store, true).await.is_empty());
        assert_consistent(&store);
    }
}

/// A count at `main` lies between the two lines, and the first report arrives last.
#[tokio::test]
async fn last_report_is_enough() {
    for (first, counted, second, expected) in [
        ([1, 0], 4, line("main", 10, [1, 0]), "main 3, outlet 4, town 3"),
        ([2, 0], 3, line("main", 10, [0, 1]), "main 4, outlet 4, town 3"),
        ([2, 1], 4, line("main", 10, [0, 1]), "main 5, outlet 4, town 3"),
        ([1, 0], 4, line("town", 10, [0, 1]), "main 4, outlet 4, town 4"),
    ] {
        let (store, lines) = (lamps().await, [line("main", 30, first), second]);
        let count = json!({ "reference": "c", "location": "main", "happened_at": minutes_ago(20) });
        ok(&store, post("/v1/counts", &of(counted, count))).await;
        for revision in [2, 1] {
            let report = json!({ "revision": revision, "lines": lines[..revision] });
            ok(&store, put("/v1/channel-orders/a", &report)).await;
            assert_eq!(shelves(&store).await, expected);
        }
        assert_consistent(&store);
    }
}

#[tokio::test]
async fn parcel_of_cancelled_units_leaves_shelf() {
    let edit = post("/v1/orders/1/edit", &json!({ "remove": some("L", 1) }));
    for removal in [request("POST", "/v1/orders/1/cancel"), edit] {
        let store = lamps().await;
        let total = ok(&store, buy(1, 1)).await["total_cents"].take();
        ok(&store, removal).await;
        let fields = json!({ "already_shipped": true, "reference": "p", "unique_reference": true });
        let ship = || post("/v1/orders/1/ship", &of(1, fields.clone()));
        let order = ok(&store, ship()).await;
        assert_eq!(table(&order["lines"], "unit_price_cents shipped")[1], "0 1");
        assert_eq!(order["total_cents"], total);
        assert_eq!(store.send(ship()).await.json()["code"], "reference_taken");
        assert_eq!(units(&store, 1).await, [11, 0, 0, 7]);
        assert_consistent(&store);
    }
}

/// A safety stock that is set and removed leaves the item with a record of its shelves.
#[tokio::test]
async fn items_with_and_without_shelves_answer_alike() {
    let mut answers = [Vec::new(), Vec::new()];
    for (safety, answers) in [0, 1].into_iter().zip(&mut answers) {
        let store = clothes().await;
        ok(&store, location("town", true)).await;
        for units in [safety, 0] {
            ok(&store, post("/v1/safety-stocks", &of(units, json!({})))).await;
        }
        let import = |query: &str| {
            let import = request("POST", &format!("/v1/import?stock=set{query}"));
            import.header("content-type", "text/csv").body("id,stock\n1,0\n")
        };
        let limit = patch("/v1/items/1", &json!({ "backorder_limit": 3 }));
        for step in [limit, till("main", 12), buy(1, 2), import("&dry_run=true"), import("")] {
            let reply = store.send(step).await.json();
            answers.extend(table(&json!([reply]), "code unchanged"));
            let fields = "stock committed available backordered unbooked withheld locations";
            answers.extend(table(&json!([store.item(1).await]), fields));
        }
    }
    assert_eq!(answers[0], answers[1]);
}

#[tokio::test]
async fn count_names_withheld_and_believed_units() {
    for (found, expected) in [(0, [true, false]), (4, [true, true])] {
        let store = believing_lamps().await;
        let sale = json!({ "revision": 1, "lines": [line("town", 5, [5, 0])] });
        ok(&store, put("/v1/channel-orders/1", &sale)).await;
        let count = of(found, json!({ "reference": "c", "location": "town" }));
        let report = ok(&store, post("/v1/counts", &count)).await;
        let notes = report["notes"].to_string();
        assert_eq!(["withheld", "offered twice"].map(|text| notes.contains(text)), expected);
        assert_eq!(report["advice"][0]["code"], "doubled");
    }
}

#[tokio::test]
async fn hold_with_back_orders_is_renewed_despite_debt() {
    let store = lamps().await;
    ok(&store, patch("/v1/items/1", &json!({ "backorder_limit": 2 }))).await;
    let sale = json!({ "revision": 1, "lines": [line("town", 5, [5, 0])] });
    ok(&store, put("/v1/channel-orders/1", &sale)).await;
    for _ in 0..2 {
        ok(&store, put("/v1/channel-orders/2/hold", &json!({ "lines": some("L", 5) }))).await;
    }
}

#[tokio::test]
async fn only_shipment_hears_of_late_parcels() {
    let (store, change) = (lamps().await, |verb| request("POST", &format!("/v1/orders/1/{verb}")));
    ok(&store, buy(1, 1)).await;
    ok(&store, change("cancel")).await;
    for verb in ["cancel", "ship"] {
        let problem = store.send(change(verb)).await.json();
        assert_eq!(problem["state"], "cancelled");
        assert_eq!(problem["detail"].to_string().contains("already_shipped"), verb == "ship");
    }
}
