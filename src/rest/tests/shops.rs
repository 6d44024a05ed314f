//! A token with the scope `shop` has the orders of its shop, and brings items and stock.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{NOT_APPLIED, assert_consistent, clothes, some},
    facts::table,
    shipping::{ok, patch, units},
};
use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, get, post, put, request, settings},
};

pub(super) async fn token(
    store: &Store,
    body: Value,
) -> impl Fn(TestRequest) -> TestRequest + use<> {
    let created = ok(store, post("/v1/tokens", &body)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    move |request: TestRequest| request.header("authorization", &bearer)
}

pub(super) fn secured(store: &Store) -> Store {
    store.with_settings(Settings { require_token: true, ..settings() })
}

fn sale(reference: &str) -> TestRequest {
    let order = json!({ "lines": some("M", 1), "reference": reference, "unique_reference": true });
    post("/v1/orders", &order)
}

fn reserve(reference: &str) -> TestRequest {
    post("/v1/reservations", &json!({ "lines": some("M", 1), "reference": reference }))
}

fn hold(reference: &str) -> TestRequest {
    put(&format!("/v1/channel-orders/{reference}/hold"), &json!({ "lines": some("M", 1) }))
}

fn report(reference: &str, shipped: u64) -> TestRequest {
    let line = json!({ "sku": "M", "quantity": 1, "shipped": shipped });
    let report = json!({ "revision": 1 + shipped, "lines": [line] });
    put(&format!("/v1/channel-orders/{reference}"), &report)
}

/// The earlier token has had no channel, or another one as a label.
#[tokio::test]
async fn shop_continues_its_earlier_orders_and_holds() {
    for label in [None, Some("web")] {
        let open = clothes().await;
        let old =
            token(&open, json!({ "name": "old", "scopes": ["order"], "channel": label })).await;
        let shop = token(&open, json!({ "name": "north-de", "shop": true })).await;
        let store = secured(&open);
        for earlier in
            [sale("north.de:1"), report("north.de:2", 0), reserve("north.de:3"), hold("north.de:4")]
        {
            ok(&store, old(earlier)).await;
        }
        let found = ok(&store, shop(get("/v1/orders?reference=north.de:1"))).await;
        assert_eq!(table(&found["orders"], "id"), ["1"]);
        let held = ok(&store, shop(get("/v1/reservations?reference=north.de:3"))).await;
        assert_eq!(table(&held["reservations"], "id"), ["1"]);
        assert_eq!(store.send(shop(sale("north.de:1"))).await.json()["order"]["id"], 1);
        for next in [
            reserve("north.de:addition"),
            post("/v1/orders/1/edit", &json!({ "add": some("M", 1), "reservation": 3 })),
            post("/v1/orders/1/ship", &json!({})),
            report("north.de:2", 1),
            post("/v1/reservations/1/confirm", &json!({})),
            hold("north.de:4"),
            report("north.de:4", 0),
        ] {
            ok(&store, shop(next)).await;
        }
        assert_eq!(units(&open, 1).await, [7, 2, 0, 5]);
        assert_eq!(open.get("/v1/orders/4").await.json()["channel"], "north-de");
        assert_consistent(&open);
    }
}

#[tokio::test]
async fn shop_reaches_nothing_of_another() {
    let open = clothes().await;
    let bound =
        json!({ "lines": some("M", 1), "reference": "north2:1", "pickup_location": "main" });
    for request in [post("/v1/orders", &bound), report("south:2", 0), reserve("south:3")] {
        ok(&open, request).await;
    }
    let shop = token(&open, json!({ "name": "north", "shop": true, "location": "main" })).await;
    let (store, before) = (secured(&open), open.contents().await);
    for path in ["orders", "orders?reference=south:2", "orders?pickup_location=main"] {
        assert_eq!(ok(&store, shop(get(&format!("/v1/{path}")))).await["orders"], json!([]));
    }
    for hidden in [
        get("/v1/orders/1"),
        get("/v1/channel-orders/south:2"),
        get("/v1/reservations/1"),
        post("/v1/orders/1/ship", &json!({})),
        request("DELETE", "/v1/reservations/1"),
    ] {
        assert_eq!(store.send(shop(hidden)).await.status, 404);
    }
    for path in ["/v1/export?what=orders", "/v1/changes", "/v1/items/1/ledger"] {
        assert_eq!(store.send(shop(get(path))).await.status, 403);
    }
    for refused in [
        sale("south:9"),
        reserve("south:9"),
        hold("south:2"),
        report("south:2", 1),
        patch("/v1/items/1", &json!({ "price_cents": 1 })),
        request("DELETE", "/v1/items/2"),
    ] {
        store.send(shop(refused)).await.problem(Code::Forbidden, NOT_APPLIED);
    }
    assert_eq!(open.contents().await, before);
}

#[tokio::test]
async fn corrected_reference_moves_order_to_its_shop() {
    let store = clothes().await;
    let north = token(&store, json!({ "name": "north", "shop": true })).await;
    let south = token(&store, json!({ "name": "south", "shop": true })).await;
    ok(&store, north(sale("north:2"))).await;
    ok(&store, patch("/v1/orders/1", &json!({ "reference": "south:2" }))).await;
    for path in ["/v1/orders", "/v1/orders?reference=north:2", "/v1/orders?reference=south:2"] {
        assert_eq!(ok(&store, north(get(path))).await["orders"], json!([]), "{path}");
    }
    for hidden in [get("/v1/orders/1"), post("/v1/orders/1/cancel", &json!({}))] {
        assert_eq!(store.send(north(hidden)).await.status, 404);
    }
    let found = ok(&store, south(get("/v1/orders?reference=south:2"))).await;
    assert_eq!(table(&found["orders"], "id"), ["1"]);
    assert_eq!(store.send(south(sale("south:2"))).await.json()["order"]["id"], 1);
    for own in [
        get("/v1/orders/1"),
        reserve("south:addition"),
        post("/v1/orders/1/edit", &json!({ "add": some("M", 1), "reservation": 1 })),
        post("/v1/orders/1/cancel", &json!({})),
    ] {
        ok(&store, south(own)).await;
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn shop_sets_no_reference_of_another() {
    let store = clothes().await;
    let north = token(&store, json!({ "name": "north", "shop": true })).await;
    ok(&store, north(sale("north:1"))).await;
    ok(&store, north(reserve("north:2"))).await;
    let foreign = json!({ "reference": "south:7" });
    let credit = json!({
        "lines": some("M", 1), "restock": true, "refund_cents": 1, "reference": "south:7",
    });
    for refused in [
        patch("/v1/orders/1", &foreign),
        post("/v1/reservations/1/confirm", &foreign),
        post("/v1/returns", &credit),
    ] {
        store.send(north(refused)).await.problem(Code::Forbidden, NOT_APPLIED);
    }
    ok(&store, north(patch("/v1/orders/1", &json!({ "reference": "north:7" })))).await;
}

#[tokio::test]
async fn shop_brings_items_and_stock() {
    let open = clothes().await;
    let wide = post("/v1/tokens", &json!({ "name": "a", "shop": true, "scopes": ["read"] }));
    open.send(wide).await.problem(Code::Invalid, NOT_APPLIED);
    let shop = token(&open, json!({ "name": "north", "shop": true })).await;
    let store = secured(&open);
    for allowed in [
        post("/v1/items", &json!({ "title": "A", "topic": "A", "price_cents": 1, "sku": "A" })),
        post("/v1/items/1/codes", &json!({ "codes": ["x"] })),
        post("/v1/items/1/stock", &json!({ "delta": 1, "reason": "correction" })),
        post("/v1/skus/A/stock", &json!({ "set": 4, "reason": "count" })),
        get("/v1/changes?kinds=item"),
    ] {
        ok(&store, shop(allowed)).await;
    }
    let identity = ok(&store, shop(get("/v1/identity"))).await;
    assert_eq!(table(&json!([identity]), "shop channel_only channel"), ["true true north"]);
}
