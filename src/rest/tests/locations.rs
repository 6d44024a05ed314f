//! Stock in several places. Each store has 5 lamps at `main` and 3 in town, both pooled, 4 in the
//! outlet, which is not, and an empty van.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use pygmy_storage::disk::Level;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, of, table},
    shipping::{committing, count, ids, ok, patch, units},
    stock_sheets::file,
};
use crate::fixtures::store::{Store, TestRequest, buy, get, post, put, request};

pub(super) async fn lamps() -> Store {
    let store = committing().await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "L" }))).await;
    for (name, pooled) in [("town", true), ("outlet", false), ("van", false)] {
        ok(&store, location(name, pooled)).await;
    }
    for (name, delta) in [("main", -5), ("town", 3), ("outlet", 4)] {
        let body = json!({
            "delta": delta, "reason": "correction", "location": name,
            "happened_at": minutes_ago(600),
        });
        ok(&store, post("/v1/items/1/stock", &body)).await;
    }
    assert_eq!(units(&store, 1).await, [12, 0, 0, 8]);
    store
}

/// The same store with `withhold_found` switched off.
pub(super) async fn believing_lamps() -> Store {
    let store = lamps().await;
    let believing = json!({ "pooled": true, "withhold_found": false });
    ok(&store, put("/v1/locations/main", &believing)).await;
    store
}

pub(super) fn location(name: &str, pooled: bool) -> TestRequest {
    put(
        &format!("/v1/locations/{name}"),
        &json!({ "pooled": pooled, "title": format!("Our {name}") }),
    )
}

fn sale(quantity: u64, location: Option<&str>) -> Value {
    of(quantity, json!({ "already_sold": true, "handed_over": true, "location": location }))
}

pub(super) fn till(location: &str, quantity: u64) -> TestRequest {
    post("/v1/orders", &sale(quantity, Some(location)))
}

pub(super) fn at(path: &str, location: &str, quantity: u64) -> TestRequest {
    post(&format!("/v1/{path}"), &of(quantity, json!({ "reference": "r", "location": location })))
}

pub(super) fn transfer(from: &str, to: &str, quantity: u64) -> TestRequest {
    post("/v1/transfers", &of(quantity, json!({ "reference": "r", "from": from, "to": to })))
}

pub(super) async fn refused(store: &Store, request: TestRequest, code: Code) -> String {
    let before = store.contents().await;
    let problem = store.send(request).await.problem(code, Some(WriteOutcome::NotApplied));
    assert_eq!(store.contents().await, before);
    problem.detail
}

pub(super) async fn shelves(store: &Store) -> String {
    let rows = table(&store.item(1).await["locations"], "location on_hand unbooked");
    rows.join(", ").replace(" null", "")
}

async fn waiting(store: &Store) -> Vec<u64> {
    ids(store, "/v1/orders?fulfillment=waiting").await
}

#[tokio::test]
async fn unpooled_goods_are_not_for_parcels() {
    let store = lamps().await;
    refused(&store, buy(1, 9), Code::OutOfStock).await;
    ok(&store, buy(1, 8)).await;
    ok(&store, till("outlet", 4)).await;
    assert_eq!((units(&store, 1).await, waiting(&store).await), ([8, 8, 0, 0], vec![]));
}

#[tokio::test]
async fn count_of_branch_makes_newest_order_wait() {
    let store = lamps().await;
    for request in [buy(1, 4), buy(1, 3), at("counts", "town", 1)] {
        ok(&store, request).await;
    }
    assert_eq!((units(&store, 1).await, waiting(&store).await), ([10, 7, 0, 0], vec![2]));
    assert_eq!(ok(&store, transfer("outlet", "main", 1)).await["ready_orders"], json!([2]));
}

#[tokio::test]
async fn unbooked_units_stay_at_their_location() {
    let store = lamps().await;
    ok(&store, till("town", 4)).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 0 1");
    assert_eq!(units(&store, 1).await, [9, 1, 0, 4]);
    ok(&store, at("deliveries", "town", 5)).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 4");
}

#[tokio::test]
async fn shipment_needs_units_at_its_location() {
    let store = lamps().await;
    ok(&store, buy(1, 4)).await;
    refused(&store, at("orders/1/ship", "town", 4), Code::OutOfStock).await;
    ok(&store, at("orders/1/ship", "town", 3)).await;
    let rest = json!({ "lines": [{ "item": 1, "quantity": 1 }], "location": "main" });
    let order = ok(&store, post("/v1/orders/1/ship", &rest)).await;
    assert_eq!(table(&order["shipments"], "location"), ["town", "main"]);
    assert_eq!(units(&store, 1).await, [8, 0, 0, 4]);
}

#[tokio::test]
async fn planned_transfer_makes_no_customer_wait() {
    let store = lamps().await;
    ok(&store, buy(1, 6)).await;
    refused(&store, transfer("main", "van", 3), Code::OutOfStock).await;
    for status in ["booked", "already_booked"] {
        assert_eq!(ok(&store, transfer("main", "van", 2)).await["lines"][0]["status"], status);
        assert_eq!(units(&store, 1).await, [12, 6, 0, 0]);
    }
    ok(&store, transfer("van", "town", 2)).await;
    assert_eq!(units(&store, 1).await, [12, 6, 0, 2]);
}

#[tokio::test]
async fn file_of_transfer_lists_one_end() {
    let store = lamps().await;
    let list = |rows| {
        file(
            "/v1/transfers?from=main&to=van&reference=r",
            &format!("SKU,Location,Quantity\n{rows}"),
        )
    };
    for rows in ["L,town,1\n", "L,main,1\nL,van,1\n", "L,van,1\nL,main,1\n"] {
        assert!(refused(&store, list(rows), Code::Invalid).await.contains("its start"));
    }
    assert_eq!(store.send(list("L,A-3,1\n")).await.json()["columns"][1]["field"], "location");
    for rows in ["L,main,1\n", "L,Our van,1\n"] {
        ok(&store, list(rows)).await;
        assert_eq!(shelves(&store).await, "main 4, outlet 4, town 3, van 1");
    }
}

#[tokio::test]
async fn safety_stock_is_kept_for_till() {
    let store = lamps().await;
    ok(&store, at("safety-stocks", "town", 2)).await;
    assert_eq!(
        ok(&store, get("/lookup/1/")).await.to_string().matches(r#""Stock":"6""#).count(),
        1
    );
    refused(&store, buy(1, 7), Code::OutOfStock).await;
    ok(&store, buy(1, 6)).await;
    ok(&store, till("town", 2)).await;
    assert_eq!((units(&store, 1).await, waiting(&store).await), ([10, 6, 0, 0], vec![]));
}

#[tokio::test]
async fn count_covers_late_sale_of_its_location() {
    for (counted, quantity) in [("town", 2), ("main", 5)] {
        let (store, mut late) = (lamps().await, sale(1, Some("town")));
        ok(&store, at("counts", counted, quantity)).await;
        late["happened_at"] = minutes_ago(120).into();
        ok(&store, post("/v1/orders", &late)).await;
        assert_eq!(shelves(&store).await, "main 5, outlet 4, town 2");
    }
}

#[tokio::test]
async fn program_without_locations_stays_right() {
    let store = lamps().await;
    ok(&store, put("/v1/items/1", &store.item(1).await)).await;
    refused(&store, count(1, 11), Code::WrongState).await;
    let edit = json!({ "stock": 11, "version": store.item(1).await["version"] });
    refused(&store, patch("/v1/items/1", &edit), Code::WrongState).await;
    ok(&store, buy(1, 7)).await;
    let shipped = ok(&store, request("POST", "/v1/orders/1/ship")).await;
    assert_eq!(shelves(&store).await, "outlet 4, town 1");
    ok(&store, post("/v1/orders", &sale(1, None))).await;
    assert_eq!(units(&store, 1).await, [4, 0, 0, 0]);
    ok(&store, post("/v1/orders/1/unship", &json!({ "shipment": shipped["version"] }))).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 2");
}

#[tokio::test]
async fn token_gives_its_facts_a_location() {
    let store = lamps().await;
    let token = |location| json!({ "name": "t", "scopes": ["admin"], "location": location });
    refused(&store, post("/v1/tokens", &token("moon")), Code::Invalid).await;
    let created = ok(&store, post("/v1/tokens", &token("van"))).await;
    refused(&store, request("DELETE", "/v1/locations/van"), Code::WrongState).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    for request in [
        file("/v1/counts?reference=r", "SKU,Counted\nL,3\n"),
        post("/v1/orders", &sale(1, None)),
        till("town", 2),
        request("POST", "/v1/orders/2/cancel"),
    ] {
        ok(&store, request.header("authorization", &bearer)).await;
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3, van 2");
}

#[tokio::test]
async fn first_stock_lies_where_its_token_is() {
    let store = lamps().await;
    let token = json!({ "name": "t", "scopes": ["admin"], "location": "town" });
    let created = ok(&store, post("/v1/tokens", &token)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    let item =
        |sku| json!({ "sku": sku, "title": "T", "topic": "A", "price_cents": 5, "stock": 4 });
    for (sku, create) in [
        ("A", post("/v1/items", &item("A"))),
        ("B", put("/v1/items/90", &item("B"))),
        ("C", file("/v1/import", "sku,title,topic,price_cents,stock\nC,T,A,5,4\n")),
    ] {
        let (lines, mut receipt) = (json!([{ "sku": sku, "quantity": 3 }]), sale(3, None));
        receipt["lines"] = lines.clone();
        for request in [create, post("/v1/orders", &receipt)] {
            ok(&store, request.header("authorization", &bearer)).await;
        }
        refused(&store, post("/v1/orders", &json!({ "lines": lines })), Code::OutOfStock).await;
    }
    assert_eq!(ids(&store, "/v1/items?location=town&in_stock=true").await.len(), 4);
}

#[tokio::test]
async fn location_with_goods_stays() {
    let (store, remove) =
        (lamps().await, |name| request("DELETE", &format!("/v1/locations/{name}")));
    let policy = put("/v1/policy/stock", &json!({ "commit_until_shipped": false }));
    for request in
        [remove("town"), remove("main"), location("main", false), location("Town", true), policy]
    {
        refused(&store, request, Code::WrongState).await;
    }
    refused(&Store::start().await, location("town", true), Code::WrongState).await;
    ok(&store, at("safety-stocks", "town", 2)).await;
    ok(&store, transfer("town", "main", 3)).await;
    assert_eq!(store.send(remove("town")).await.status, 204);
    assert_eq!(shelves(&store).await, "main 8, outlet 4");
    refused(&store, remove("town"), Code::NotFound).await;
    refused(&store, till("town", 1), Code::Invalid).await;
}

#[tokio::test]
async fn leader_carries_change_to_all_items() {
    let store = lamps().await;
    let rows = |cells| (0..300).map(|n| format!("S{n},{cells}\n")).collect::<Vec<_>>().concat();
    ok(&store, file("/v1/import", &format!("sku,title,topic,price_cents\n{}", rows("T,A,5"))))
        .await;
    let note = format!("sku,quantity,location\n{}", rows("1,OUR VAN"));
    ok(&store, file("/v1/deliveries?reference=r", &note)).await;
    // Each request waits for half of its timeout.
    let mut tries = 0..100;
    while ok(&store, location("van", true)).await["pending"] == true {
        assert!(tries.next().is_some());
    }
    assert_eq!(ids(&store, "/v1/items?location=van&in_stock=true&limit=1000").await.len(), 300);
}

#[tokio::test]
async fn count_of_several_places_moves_no_order() {
    let (store, path) = (believing_lamps().await, "/v1/counts?reference=r");
    let sheet = |rows| file(path, &format!("SKU,Location,Counted\n{rows}"));
    ok(&store, buy(1, 8)).await;
    assert!(refused(&store, sheet("L,A-3,1\n"), Code::Invalid).await.contains("row 2"));
    refused(&store, sheet("L,town,1\nL,,1\n"), Code::Invalid).await;
    let report = ok(&store, sheet("L,main,1\nL,town,7\n")).await;
    assert_eq!(table(&report["lines"], "location difference"), ["main -4", "town 4"]);
    assert_eq!(report["waiting_count"], 0);
    assert!(ok(&store, sheet("L,van,1\n")).await["notes"].to_string().contains("offered twice"));
}

#[tokio::test]
async fn reads_show_locations() {
    let store = lamps().await;
    let after = store.position().0;
    for request in [
        transfer("main", "town", 2),
        till("town", 1),
        buy(1, 4),
        request("POST", "/v1/orders/2/ship"),
    ] {
        ok(&store, request).await;
    }
    let feed = format!("changes?after={after}&kinds=item&location=town");
    for (path, list, fields, rows) in [
        (
            "items/1/ledger?location=town",
            "rows",
            "reason delta",
            "shipped -1, sold -1, transfer 2, correction 3",
        ),
        ("items/1/ledger?location=town&sales=false", "rows", "other_location", "main, null"),
        ("items/1/ledger?location=main", "rows", "delta", "-3, -2, -5, 10"),
        ("items/1/ledger?limit=4", "rows", "delta location", "-4 null, -1 town, 2 town, -2 main"),
        (&feed, "changes", "event", "stock_changed, sold, shipped"),
        ("sales?by=location", "rows", "location sold", "main 3, town 2"),
        ("orders?location=town", "orders", "id", "1"),
        ("journal?location=town", "rows", "order", "1"),
    ] {
        let page = ok(&store, get(&format!("/v1/{path}"))).await;
        assert_eq!(table(&page[list], fields).join(", "), rows, "{path}");
    }
    for what in ["orders", "journal", "ledger", "sales&by=location"] {
        let reply = store.get(&format!("/v1/export?what={what}&location=town")).await;
        assert!(reply.text().trim_end().ends_with(",town"), "{}", reply.text());
    }
    let stock = store.get("/v1/export?what=stock&location=town").await;
    assert_eq!(
        stock.text().lines().skip(1).collect::<Vec<_>>(),
        ["1,L,Title 1,town,true,3,0,0,0,3"]
    );
}

#[tokio::test]
async fn reads_refuse_only_names_that_never_were() {
    let store = lamps().await;
    assert_eq!(store.send(request("DELETE", "/v1/locations/van")).await.status, 204);
    let lists = ["items?", "items/1/ledger?", "orders?", "journal?", "sales?", "changes?"];
    for path in
        lists.into_iter().chain(["journal/days?", "export?what=ledger&", "export?what=stock&"])
    {
        store.get(&format!("/v1/{path}location=Town")).await.problem(Code::Malformed, None);
        assert_eq!(store.get(&format!("/v1/{path}location=van")).await.status, 200, "{path}");
    }
}

#[tokio::test]
async fn report_moves_only_its_difference() {
    let store = lamps().await;
    for (revision, shipped, location, expected) in [
        (1, 1, None, "main 4, outlet 4, town 3"),
        (2, 3, Some("town"), "main 4, outlet 4, town 1"),
        (3, 2, None, "main 4, outlet 4, town 2"),
    ] {
        let lines = [json!({ "sku": "L", "quantity": 3, "shipped": shipped })];
        let body = json!({ "revision": revision, "lines": lines, "location": location });
        ok(&store, put("/v1/channel-orders/a", &body)).await;
        assert_eq!(shelves(&store).await, expected);
    }
}

#[tokio::test]
async fn count_of_empty_main_hides_no_sale() {
    let (store, mut late) = (lamps().await, sale(2, None));
    late["happened_at"] = minutes_ago(1).into();
    for request in [at("counts", "main", 0), post("/v1/orders", &late)] {
        ok(&store, request).await;
    }
    assert_eq!(shelves(&store).await, "outlet 4, town 1");
}

#[tokio::test]
async fn edit_of_till_sale_moves_its_shelf() {
    let (store, edit) = (lamps().await, json!({ "add": [{ "item": 1, "quantity": 1 }] }));
    for request in [till("town", 1), post("/v1/orders/1/edit", &edit)] {
        ok(&store, request).await;
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 1");
}

#[tokio::test]
async fn orders_outlive_their_location() {
    let (store, mut receipt) = (lamps().await, sale(2, Some("town")));
    (receipt["reference"], receipt["unique_reference"]) = ("r".into(), true.into());
    let report = |restocked: u64| {
        let lines = [json!({ "sku": "L", "quantity": 1, "shipped": 1, "restocked": restocked })];
        let body = json!({ "revision": restocked + 1, "lines": lines, "location": "town" });
        put("/v1/channel-orders/a", &body)
    };
    for request in [post("/v1/orders", &receipt), report(0)] {
        ok(&store, request).await;
    }
    assert_eq!(store.send(request("DELETE", "/v1/locations/town")).await.status, 204);
    assert_eq!(store.send(post("/v1/orders", &receipt)).await.json()["code"], "reference_taken");
    ok(&store, report(1)).await;
    assert_eq!(shelves(&store).await, "main 6, outlet 4");
}

#[tokio::test]
async fn delivery_outlives_its_location() {
    let store = lamps().await;
    let further = [1, 2].map(|item| json!({ "item": item, "quantity": 2 }));
    let further = json!({ "reference": "r", "location": "van", "lines": further });
    let repeats = || [at("deliveries", "van", 2), transfer("van", "main", 2)];
    for request in repeats() {
        ok(&store, request).await;
    }
    assert_eq!(store.send(request("DELETE", "/v1/locations/van")).await.status, 204);
    for request in repeats() {
        assert_eq!(ok(&store, request).await["lines"][0]["status"], "already_booked");
    }
    refused(&store, post("/v1/deliveries", &further), Code::Invalid).await;
}

#[tokio::test]
async fn retry_after_new_title_denies_no_booking() {
    let store = lamps().await;
    let since = store.position().0.to_string();
    let note = |place| {
        file("/v1/deliveries?reference=r", &format!("sku,quantity,location\nL,1,{place}\n"))
    };
    let attempt = || note("Our van").header("idempotency-key", "k");
    for request in [attempt(), put("/v1/locations/van", &json!({ "pooled": false }))] {
        ok(&store, request).await;
    }
    let retry = store.send(attempt().header("pygmy-retry-since", &since)).await;
    assert_eq!(retry.json()["outcome"], "unknown");
    assert_eq!(ok(&store, note("van")).await["lines"][0]["status"], "already_booked");
}

#[tokio::test]
async fn corrected_place_of_shipment_keeps_counts() {
    let store = lamps().await;
    for (revision, location, time) in [(1, None, Some(minutes_ago(5))), (2, Some("town"), None)] {
        let lines = [json!({ "sku": "L", "quantity": 2, "shipped": 2, "location": location })];
        let body = json!({ "revision": revision, "lines": lines, "happened_at": time });
        let report = put("/v1/channel-orders/a", &body);
        for request in [report, at("counts", "main", 5), at("counts", "town", 1)] {
            ok(&store, request).await;
        }
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 1");
}

#[tokio::test]
async fn line_at_main_leaves_no_row_elsewhere() {
    let store = lamps().await;
    let ticket = json!({ "requires_shipping": false, "backorder_limit": 1 });
    let note = |lines| {
        post("/v1/deliveries", &json!({ "reference": "r", "location": "town", "lines": lines }))
    };
    let at_main = json!({ "item": 3, "quantity": 1, "location": "main" });
    refused(&store, note(json!([at_main])), Code::Invalid).await;
    let both = note(json!([at_main, { "item": 1, "quantity": 1 }]));
    for request in [patch("/v1/items/3", &ticket), buy(3, 1), both] {
        ok(&store, request).await;
    }
    assert_eq!(ok(&store, get("/v1/items/3/ledger?location=town")).await["rows"], json!([]));
}

/// The shelves begin with a count, with unshipped units, with a safety stock, or never. Each story
/// has a new item with the same number.
#[tokio::test]
async fn deleted_item_keeps_ledger_of_main() {
    for level in [Level::SERVED, Level::LATEST] {
        let store = Store::start_at(level).await;
        ok(&store, put("/v1/policy/stock", &json!({ "commit_until_shipped": true }))).await;
        ok(&store, location("town", true)).await;
        let ship = |order: u64| request("POST", &format!("/v1/orders/{order}/ship"));
        let safety = post("/v1/safety-stocks", &of(1, json!({})));
        let ledger = async || {
            let page = store.get("/v1/items/1/ledger?location=main").await.json();
            table(&page["rows"], "index reason delta")
        };
        for story in [
            vec![till("main", 1), at("counts", "town", 2), till("town", 2), till("main", 1)],
            vec![buy(1, 2), transfer("main", "town", 1), ship(4)],
            vec![till("main", 1), safety, buy(1, 2), transfer("main", "town", 1), ship(6)],
            vec![buy(1, 2), ship(7)],
        ] {
            let item = json!({ "title": "Lamp", "topic": "A", "price_cents": 1 });
            for request in [put("/v1/items/1", &item), count(1, 9)].into_iter().chain(story) {
                ok(&store, request).await;
            }
            let before = ledger().await;
            assert_eq!(store.send(request("DELETE", "/v1/items/1")).await.status, 204);
            assert_eq!(ledger().await[1..], before, "{level:?}");
        }
    }
}

#[tokio::test]
async fn count_outlives_location_of_its_lines() {
    let store = lamps().await;
    let lines = [json!({ "item": 1, "quantity": 0, "location": "town" })];
    let count = |reference| post("/v1/counts", &json!({ "reference": reference, "lines": lines }));
    ok(&store, count("r").key("first")).await;
    assert_eq!(store.send(request("DELETE", "/v1/locations/town")).await.status, 204);
    assert_eq!(ok(&store, count("r").key("first")).await["lines"][0]["difference"], -3);
    assert_eq!(ok(&store, count("r")).await["lines"][0]["status"], "already_booked");
    assert!(refused(&store, count("new"), Code::Invalid).await.contains("which is no location"));
}

#[tokio::test]
async fn imported_order_keeps_its_branch() {
    let store = lamps().await;
    let order = |location: &str| {
        let lines = json!([{ "sku": "L", "quantity": 2, "unit_price_cents": 100 }]);
        let placed_at = "2020-01-01T10:00:00Z";
        json!({ "number": location, "placed_at": placed_at, "lines": lines, "location": location })
    };
    let (before, both) = (shelves(&store).await, json!({ "orders": [order("town"), order("x")] }));
    let report = ok(&store, post("/v1/orders/import", &both)).await;
    assert_eq!(table(&json!([report]), "created refused"), ["1 1"]);
    let sales = store.get("/v1/sales?by=location").await.json();
    assert_eq!(table(&sales["rows"], "location sold"), ["town 2"]);
    assert_eq!(shelves(&store).await, before);
}

#[tokio::test]
async fn new_item_gets_its_stock_at_locations() {
    let store = lamps().await;
    let create = |stock_at| {
        let item = json!({ "title": "A", "topic": "A", "price_cents": 1, "stock_at": stock_at });
        post("/v1/items", &item)
    };
    let before = store.contents().await;
    for bad in [json!({ "town": 1, "moon": 0 }), json!({ "a b": 1 }), json!({ "town": 1u64 << 60 })]
    {
        assert_eq!(store.send(create(bad)).await.json()["code"], "invalid");
    }
    assert_eq!(store.contents().await, before);
    let item = ok(&store, create(json!({ "main": 2, "town": 3, "van": 4, "outlet": 0 }))).await;
    assert_eq!(table(&item["locations"], "location on_hand"), ["main 2", "town 3", "van 4"]);
    for (location, row) in [("main", "2 received"), ("town", "3 received")] {
        let path = format!("/v1/items/{}/ledger?location={location}", item["id"]);
        assert_eq!(table(&store.get(&path).await.json()["rows"], "delta reason"), [row]);
    }
    assert_consistent(&store);
}
