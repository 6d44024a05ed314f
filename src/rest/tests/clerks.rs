//! A token with the scope `clerk` moves and puts aside only the goods of its location.

use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    facts::{of, table},
    locations::{at, lamps, shelves, transfer},
    shipping::{ok, patch},
};
use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, get, post, request, settings},
};

/// A secured store in which the web shop has a reservation in town, and papers at `main`.
async fn town() -> (Store, impl Fn(TestRequest) -> TestRequest) {
    let store = lamps().await;
    let web = of(1, json!({ "customer": "hidden", "pickup_location": "town" }));
    for request in
        [post("/v1/reservations", &web), at("deliveries", "main", 1), transfer("main", "van", 1)]
    {
        ok(&store, request).await;
    }
    let body = json!({ "name": "ada", "clerk": true, "location": "town" });
    let bearer = format!(
        "Bearer {}",
        ok(&store, post("/v1/tokens", &body)).await["secret"].as_str().unwrap()
    );
    let secured = store.with_settings(Settings { require_token: true, ..settings() });
    (secured, move |request: TestRequest| request.header("authorization", &bearer))
}

#[tokio::test]
async fn clerk_works_at_the_own_location() {
    let (store, clerk) = town().await;
    for request in [
        post("/v1/deliveries", &of(2, json!({ "reference": "d" }))),
        transfer("town", "outlet", 1),
        post("/v1/items/1/codes", &json!({ "codes": ["x"] })),
        post("/v1/items/1/stock", &json!({ "delta": -1, "reason": "damaged" })),
        post("/v1/reservations", &of(1, json!({ "customer": "Bo", "pickup_location": "town" }))),
        post("/v1/deliveries", &of(3, json!({ "reference": "d", "replace": true }))),
    ] {
        ok(&store, clerk(request)).await;
    }
    let held = ok(&store, clerk(get("/v1/reservations?pickup_location=town"))).await;
    assert_eq!(table(&held["reservations"], "customer channel"), ["Bo clerks-town"]);
    assert_eq!(
        table(&ok(&store, clerk(get("/v1/deliveries"))).await["papers"], "reference"),
        ["d"]
    );
    let open = store.with_settings(settings());
    assert_eq!(shelves(&open).await, "main 5, outlet 5, town 4, van 1");
}

#[tokio::test]
async fn clerk_reaches_nothing_else() {
    let (store, clerk) = town().await;
    let open = store.with_settings(settings());
    let before = open.contents().await;
    let undo = |path| post(path, &json!({ "reference": "r", "undo": true }));
    let elsewhere = json!([{ "item": 1, "quantity": 0, "location": "main" }]);
    for request in [
        at("counts", "main", 0),
        post("/v1/counts", &json!({ "reference": "c", "lines": elsewhere })),
        post("/v1/counts", &json!({ "reference": "c", "location": "main", "undo": true })),
        post("/v1/items/1/stock", &json!({ "set": 0, "reason": "count", "location": "main" })),
        transfer("main", "outlet", 1),
        undo("/v1/deliveries"),
        undo("/v1/transfers"),
        post("/v1/reservations", &of(1, json!({}))),
        patch("/v1/items/1", &json!({ "price_cents": 1 })),
        request("DELETE", "/v1/items/1"),
        get("/v1/orders"),
        get("/v1/export?what=orders"),
        get("/v1/deliveries?location=main"),
    ] {
        let path = request.path().to_owned();
        assert_eq!(store.send(clerk(request)).await.json()["code"], "forbidden", "{path}");
    }
    store.send(clerk(get("/v1/reservations/1"))).await.problem(Code::NotFound, None);
    let released = store.send(clerk(request("DELETE", "/v1/reservations/1"))).await;
    assert_eq!(released.json()["code"], "not_found");
    assert_eq!(open.contents().await, before);
}
