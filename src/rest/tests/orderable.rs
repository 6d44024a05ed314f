//! The calls of a web shop: stock, its changes, the end of a hold, and the list of its orders.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{NOT_APPLIED, assert_consistent, clothes, some},
    facts::table,
    shipping::{count, ok, patch, units},
    shops::{secured, token},
};
use crate::fixtures::store::{Store, TestRequest, get, post, put, request};

fn hold(reference: &str, revision: Option<u64>, lines: Value) -> TestRequest {
    let body = json!({ "revision": revision, "lines": lines });
    put(&format!("/v1/channel-orders/{reference}/hold"), &body)
}

fn report(reference: &str, revision: u64, lines: Value, end_hold: bool) -> TestRequest {
    let body = json!({ "revision": revision, "lines": lines, "end_hold": end_hold });
    put(&format!("/v1/channel-orders/{reference}"), &body)
}

async fn shop(store: &Store, name: &str) -> impl Fn(TestRequest) -> TestRequest + use<> {
    token(store, json!({ "name": name, "shop": true })).await
}

fn following(path: &str, page: &Value) -> TestRequest {
    get(&format!("{path}?since={}", page["next_since"].as_str().unwrap()))
}

#[tokio::test]
async fn stock_shows_what_a_hold_gets() {
    let store = clothes().await;
    for fields in [
        json!({ "sku": "OFF", "stock": 20, "active": false }),
        json!({ "sku": "PDF", "track_stock": false }),
        json!({ "sku": "SOON", "stock": 1, "backorder_limit": 4 }),
        json!({ "sku": "RARE", "stock": 9, "customer_limit": 2, "codes": ["a,b"] }),
    ] {
        let mut item = json!({ "title": "T", "topic": "T", "price_cents": 1 });
        item.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        ok(&store, post("/v1/items", &item)).await;
    }
    let stock = ok(&store, get("/v1/stock?skus=OFF,PDF,SOON,a%252Cb,NONE")).await;
    assert_eq!(
        table(&stock["items"], "sku orderable max_quantity available tracked"),
        [
            "OFF false 0 0 true",
            "PDF true 1000000 0 false",
            "SOON true 5 1 true",
            "a,b true 2 9 true",
            "NONE false 0 0 false"
        ]
    );
    assert_eq!(stock["items"][4].get("item"), None);
    assert_eq!(ok(&store, get("/v1/stock?skus=")).await["items"], json!([]));
    for (skus, is_allowed) in [(200, true), (201, false)] {
        let reply = store.get(&format!("/v1/stock?skus={}", vec!["M"; skus].join(","))).await;
        assert_eq!(reply.json().get("code").is_none(), is_allowed);
    }
    for (sku, quantity, detail) in [
        ("OFF", 1, "OFF is not for sale."),
        ("a,b", 3, "a,b is limited to 2 for each customer: 3 requested, 2 left."),
        ("SOON", 6, "SOON: 6 requested, 5 available."),
        ("NONE", 1, "No item has the SKU \"NONE\"."),
    ] {
        let lines = json!([some("M", 1)[0], some(sku, quantity)[0]]);
        let refused = store.send(hold("web:1", None, lines)).await.json();
        assert_eq!([&refused["sku"], &refused["detail"]], [sku, detail]);
    }
    let lines = json!([some("OFF", 1)[0], some("M", 1)[0], some("L", 11)[0]]);
    let refused = store.send(hold("web:1", None, lines)).await.json();
    assert_eq!(table(&refused["lines"], "sku code"), ["OFF not_for_sale", "L out_of_stock"]);
}

#[tokio::test]
async fn replies_and_changes_have_own_held_units() {
    let open = clothes().await;
    let (north, south) = (shop(&open, "north").await, shop(&open, "south").await);
    let store = secured(&open);
    let shown = |stock: &Value| table(&stock["items"], "sku available held");
    let first = ok(&store, north(get("/v1/stock?limit=1"))).await;
    assert_eq!((shown(&first), &first["has_more"]), (vec!["M 10 0".to_owned()], &json!(true)));
    let all = ok(&store, north(following("/v1/stock", &first))).await;
    assert_eq!(all.get("has_more"), None);

    ok(&store, south(hold("south:1", None, some("M", 3)))).await;
    let held = ok(&store, north(hold("north:1", None, some("M", 2)))).await;
    assert_eq!(shown(&held["stock"]), ["M 5 2"]);
    let changed = ok(&store, north(following("/v1/stock", &all))).await;
    assert_eq!(shown(&changed), ["M 5 2"]);
    assert!(changed["index"].as_u64() >= held["stock"]["index"].as_u64());
    let swapped = ok(&store, north(hold("north:1", None, some("L", 1)))).await;
    assert_eq!(shown(&swapped["stock"]), ["L 9 1", "M 7 0"]);
    let paid = ok(&store, north(report("north:1", 1, some("L", 1), false))).await;
    assert_eq!(shown(&paid["stock"]), ["L 9 0"]);

    let last = ok(&store, north(following("/v1/stock", &changed))).await;
    assert!(shown(&ok(&store, north(following("/v1/stock", &last))).await).is_empty());
}

#[tokio::test]
async fn lost_texts_become_unknown_in_changes() {
    let store = clothes().await;
    ok(&store, patch("/v1/items/1", &json!({ "codes": ["old"] }))).await;
    ok(&store, patch("/v1/items/2", &json!({ "codes": ["gone"] }))).await;
    let all = ok(&store, get("/v1/stock")).await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "M2", "codes": [] }))).await;
    store.send(request("DELETE", "/v1/items/2")).await;
    let changed = ok(&store, following("/v1/stock", &all)).await;
    assert_eq!(
        table(&changed["items"], "sku orderable"),
        ["L false", "M true", "M2 true", "gone false", "old false"]
    );
}

#[tokio::test]
async fn position_of_other_cluster_starts_again() {
    let store = clothes().await;
    ok(&store, report("web:1", 1, some("M", 1), false)).await;
    for (path, rows) in [("/v1/stock", "items"), ("/v1/channel-orders", "orders")] {
        let all = ok(&store, get(path)).await;
        let (since, cluster) = (all["next_since"].as_str().unwrap(), all["cluster_id"].as_str());
        let (seen, ahead) = (format!("-{}-", all["index"]), "-999999-");
        let ahead = format!("{path}?since={}", since.replacen(&seen, ahead, 1));
        store.get(&ahead).await.problem(Code::IndexAhead, None);
        let again = ok(&store, get(&ahead.replace(cluster.unwrap(), "00ff"))).await;
        assert_eq!((&again["restored"], &again[rows]), (&json!(true), &all[rows]));
        assert_eq!(ok(&store, following(path, &again)).await.get("restored"), None);
        store.get(&format!("{path}?since=17")).await.problem(Code::Malformed, None);
    }
}

#[tokio::test]
async fn report_ends_only_an_older_hold() {
    let store = clothes().await;
    let none = || json!([]);
    for (request, reserved) in [
        (hold("web:1", Some(10), some("M", 3)), 3),
        // A pending order has no units either.
        (report("web:1", 11, none(), false), 3),
        // The customer pays again before the report of the declined card arrives.
        (hold("web:1", Some(13), some("M", 3)), 3),
        (report("web:1", 12, none(), true), 3),
        (report("web:1", 13, none(), true), 3),
        (report("web:1", 14, some("M", 1), true), 0),
        (hold("web:1", Some(15), some("M", 3)), 2),
        (report("web:1", 17, some("M", 1), false), 2),
        (report("web:1", 16, none(), true), 2),
        (hold("web:1", None, some("M", 3)), 2),
        (report("web:1", 18, some("M", 1), true), 2),
    ] {
        ok(&store, request).await;
        assert_eq!(units(&store, 1).await[2], reserved);
    }
    ok(&store, hold("web:2", Some(1), some("L", 10))).await;
    let cancelled = ok(&store, report("web:2", 2, none(), true)).await;
    assert_eq!(table(&cancelled["stock"]["items"], "sku available"), ["L 10"]);
    store.send(hold("web:3", Some(0), some("L", 1))).await.problem(Code::Invalid, NOT_APPLIED);
    assert_consistent(&store);
}

#[tokio::test]
async fn delayed_hold_changes_nothing() {
    let store = clothes().await;
    ok(&store, report("web:1", 20, json!([]), true)).await;
    ok(&store, hold("web:2", Some(20), some("M", 2))).await;
    for reference in ["web:1", "web:2"] {
        for lines in [some("M", 1), json!([])] {
            let late = store.send(hold(reference, Some(19), lines)).await;
            late.problem(Code::RevisionConflict, NOT_APPLIED);
        }
    }
    assert_eq!(units(&store, 1).await[2], 2);
    for reference in ["web:1", "web:2"] {
        ok(&store, hold(reference, Some(20), some("M", 3))).await;
    }
    assert_eq!(units(&store, 1).await[2], 6);
}

#[tokio::test]
async fn report_has_a_status() {
    let store = clothes().await;
    for (request, status) in [
        (report("web:1", 5, some("M", 1), false), "booked"),
        (report("web:1", 4, some("M", 2), false), "superseded"),
        (report("web:2", 1, some("NONE", 1), false), "booked_in_part"),
        (report("web:3", 1, some("L", 11), false), "booked_in_part"),
    ] {
        assert_eq!(ok(&store, request).await["status"], status);
    }
    ok(&store, count(2, 11)).await;
    assert_eq!(ok(&store, report("web:3", 1, some("L", 11), false)).await["status"], "booked");
}

#[tokio::test]
async fn shop_lists_its_changed_orders() {
    const PATH: &str = "/v1/channel-orders";
    let open = clothes().await;
    let (north, south) = (shop(&open, "north").await, shop(&open, "south").await);
    let store = secured(&open);
    let shown = |page: &Value| table(&page["orders"], "reference revision");
    ok(&store, north(report("north:1", 1, some("M", 1), false))).await;
    ok(&store, south(report("south:1", 1, some("M", 1), false))).await;
    ok(&store, north(post("/v1/orders", &json!({ "lines": some("M", 1) })))).await;
    let cancelled = ok(&store, north(report("north:2", 7, json!([]), true))).await;
    let first = ok(&store, north(get(&format!("{PATH}?limit=1")))).await;
    assert_eq!(shown(&first), ["north:1 1"]);
    // It changes behind the reader, so the next list has it.
    ok(&store, north(report("north:1", 2, some("M", 2), false))).await;
    let second = ok(&store, north(following(PATH, &first))).await;
    assert_eq!((shown(&second), second.get("has_more")), (vec!["north:2 7".to_owned()], None));
    assert_eq!(second["orders"][0]["order"], cancelled["order"]);
    let next = ok(&store, north(following(PATH, &second))).await;
    assert_eq!(shown(&next), ["north:1 2"]);
    assert_eq!(next["orders"][0], ok(&store, north(get(&format!("{PATH}/north:1")))).await);
    assert!(shown(&ok(&store, north(following(PATH, &next))).await).is_empty());
}

#[tokio::test]
async fn short_document_has_the_calls_of_a_shop() {
    let store = clothes().await;
    let document = store.get("/openapi.json?for=shop").await.json();
    let paths = document["paths"].as_object().unwrap().values();
    let mut ids = Vec::from_iter(paths.flat_map(|path| path.as_object().unwrap().values()));
    ids.sort_by_key(|operation| operation["operationId"].to_string());
    assert_eq!(
        table(&json!(ids), "operationId"),
        [
            "create_items",
            "get_stock",
            "hold_channel_order",
            "list_channel_orders",
            "report_channel_order"
        ]
    );
    let text = document.to_string();
    for reference in text.split("\"$ref\":\"#").skip(1) {
        let pointer = reference.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "{pointer}");
    }
    assert!(!text.contains("\"in\":\"header\""));
    let start = store.get("/llms.txt").await.text().to_owned();
    let links = Vec::from_iter(start.split("](").skip(1).filter_map(|it| it.split(')').next()));
    assert_eq!(links, ["/docs/web-shop.md", "/openapi.json?for=shop", "/openapi.json"]);
    assert!(store.get(links[0]).await.text().starts_with("# Connect your web shop"));
}

#[tokio::test]
async fn examples_of_hold_and_report_work_in_any_order() {
    let store = clothes().await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "CANDLE-FIG" }))).await;
    let document = store.get("/openapi.json?for=shop").await.json();
    for end in ["", "/hold", ""] {
        let operation = &document["paths"][format!("/v1/channel-orders/{{reference}}{end}")]["put"];
        let example = &operation["requestBody"]["content"]["application/json"]["example"];
        ok(&store, put(&format!("/v1/channel-orders/trial:1{end}"), example)).await;
    }
}
