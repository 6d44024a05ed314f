//! Promises at a location. Each store has 5 lamps at `main` and 3 in town, both pooled, and 4 in
//! the outlet, which is not.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{assert_consistent, some},
    facts::{of, table},
    locations::{at, lamps, refused, shelves, till, transfer},
    shipping::{ids, ok, patch},
};
use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, buy, get, post, put, request, settings},
};

fn collect(path: &str, location: &str, quantity: u64) -> TestRequest {
    post(path, &of(quantity, json!({ "pickup_location": location })))
}

fn hold(reference: &str, quantity: u64, mut fields: Value) -> TestRequest {
    fields["lines"] = some("L", quantity);
    put(&format!("/v1/channel-orders/{reference}/hold"), &fields)
}

fn report(reference: &str, shipped: u64, mut fields: Value) -> TestRequest {
    fields["lines"] = json!([{ "sku": "L", "quantity": 1, "shipped": shipped }]);
    fields["revision"] = json!(shipped + 1);
    put(&format!("/v1/channel-orders/{reference}"), &fields)
}

/// The available and the bound units of each location.
async fn offers(store: &Store) -> String {
    table(&store.item(1).await["locations"], "available bound").join(", ").replace(" null", "")
}

async fn branch_token(
    store: &Store,
    (name, location): (&str, &str),
) -> impl Fn(TestRequest) -> TestRequest + use<> {
    let body =
        json!({ "name": name, "scopes": ["channel"], "channel": name, "location": location });
    let created = ok(store, post("/v1/tokens", &body)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    move |request| request.header("authorization", &bearer)
}

#[tokio::test]
async fn each_reply_shows_the_pickup_location() {
    let store = lamps().await;
    let batch = json!({ "atomic": true, "orders": [of(1, json!({ "pickup_location": "main" }))] });
    for (request, pointer) in [
        (collect("/v1/reservations", "main", 1), ""),
        (request("POST", "/v1/reservations/1/confirm"), ""),
        (collect("/v1/orders", "main", 1), ""),
        (patch("/v1/orders/2", &json!({ "label": "paid" })), ""),
        (post("/v1/orders/batch", &batch), "/results/0/order"),
        (hold("web:1", 1, json!({ "pickup_location": "main" })), "/reservation"),
        (report("web:1", 0, json!({})), ""),
        (get("/v1/orders/4"), ""),
    ] {
        let reply = ok(&store, request).await;
        assert_eq!(reply.pointer(pointer).unwrap()["pickup_location"], "main", "{reply}");
    }
    assert_eq!(offers(&store).await, "1 4, 4, 3");
    let export = store.get("/v1/export?what=stock&location=main").await.text().to_owned();
    assert!(export.contains("safety_stock,bound_to_location,available_at_location"), "{export}");
    assert!(export.contains(",5,0,0,4,1"), "{export}");
    assert_consistent(&store);
}

#[tokio::test]
async fn branch_hands_over_only_its_own_collections() {
    let store = lamps().await;
    let town = branch_token(&store, ("desk", "town")).await;
    for location in ["main", "town"] {
        ok(&store, town(collect("/v1/orders", location, 1))).await;
    }
    let before = offers(&store).await;
    for body in [json!({}), json!({ "location": "main" })] {
        refused(&store, town(post("/v1/orders/1/ship", &body)), Code::WrongState).await;
    }
    assert_eq!(offers(&store).await, before);
    ok(&store, town(post("/v1/orders/2/ship", &json!({ "location": "town" })))).await;
    let happened = json!({ "location": "main", "already_shipped": true });
    assert_eq!(
        ok(&store, town(post("/v1/orders/1/ship", &happened))).await["fulfillment"],
        "shipped"
    );
    assert_consistent(&store);
}

#[tokio::test]
async fn office_sees_who_waits_and_where() {
    let store = lamps().await;
    for request in [collect("/v1/orders", "town", 2), buy(1, 1)] {
        ok(&store, request).await;
    }
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready").await, [2]);
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready&pickup_location=town").await, [1]);
    ok(&store, till("town", 2)).await;
    let waiting = ok(&store, get("/v1/orders?fulfillment=waiting")).await;
    assert_eq!(table(&waiting["orders"], "id pickup_location"), ["1 town"]);
    assert_eq!(ok(&store, transfer("main", "town", 1)).await["ready_orders"], json!([1]));
    ok(&store, request("POST", "/v1/orders/1/ship")).await;
    assert_eq!(shelves(&store).await, "main 4, outlet 4");
    assert!(ids(&store, "/v1/orders?pickup_location=town").await.is_empty());
}

#[tokio::test]
async fn replayed_move_shows_its_own_place() {
    let store = lamps().await;
    ok(&store, buy(1, 4)).await;
    let move_to = |place: Value| patch("/v1/orders/1", &json!({ "pickup_location": place }));
    refused(&store, move_to(json!("town")), Code::OutOfStock).await;
    let first = ok(&store, move_to(json!("outlet")).key("move")).await;
    assert_eq!(
        (&first["pickup_location"], &first["fulfillment"]),
        (&json!("outlet"), &json!("ready"))
    );
    assert_eq!(ok(&store, move_to(Value::Null)).await.get("pickup_location"), None);
    assert_eq!(ok(&store, move_to(json!("outlet")).key("move")).await, first);
    assert_eq!(offers(&store).await, "4, 4, 3");
}

#[tokio::test]
async fn wrong_pickup_locations_are_explained() {
    let store = lamps().await;
    ok(&store, collect("/v1/orders", "town", 3)).await;
    let port = || json!({ "pickup_location": "port" });
    for request in [
        collect("/v1/orders", "port", 1),
        collect("/v1/reservations", "port", 1),
        hold("web:1", 1, port()),
        report("web:1", 0, port()),
        patch("/v1/orders/1", &port()),
    ] {
        assert!(refused(&store, request, Code::Invalid).await.contains("pygmy location list"));
    }
    let sold = json!({ "already_sold": true, "handed_over": true, "pickup_location": "town" });
    refused(&store, post("/v1/orders", &of(1, sold)), Code::Invalid).await;
    let elsewhere = post("/v1/orders/1/ship", &json!({ "location": "main" }));
    assert!(refused(&store, elsewhere, Code::WrongState).await.contains("collected at town"));
    let taking = refused(&store, transfer("town", "main", 1), Code::OutOfStock).await;
    assert!(taking.contains("waits to be collected"), "{taking}");
    let removal = refused(&store, request("DELETE", "/v1/locations/town"), Code::WrongState).await;
    assert!(removal.contains("--pickup-location"), "{removal}");
    for path in [
        "orders?pickup_location=port",
        "items?location=town&refill_from=port",
        "items?refill_from=main",
    ] {
        store.get(&format!("/v1/{path}")).await.problem(Code::Malformed, None);
    }
}

#[tokio::test]
async fn token_binds_only_goods_in_hand() {
    let store = lamps().await;
    let till = branch_token(&store, ("till", "outlet")).await;
    let plain = ok(&store, till(hold("till:1", 1, json!({})))).await;
    assert_eq!(plain["reservation"].get("pickup_location"), None);
    let in_hand = ok(&store, till(hold("till:1", 6, json!({ "in_hand": true })))).await;
    assert_eq!(table(&json!([in_hand["reservation"]]), "pickup_location in_hand"), ["outlet true"]);
    assert_eq!(table(&json!([store.item(1).await]), "reserved available"), ["6 6"]);
}

#[tokio::test]
async fn branch_sees_only_what_waits_there() {
    let store = lamps().await;
    let (clerk, till, other) = (
        branch_token(&store, ("clerk", "town")).await,
        branch_token(&store, ("till", "town")).await,
        branch_token(&store, ("other", "outlet")).await,
    );
    for request in
        [collect("/v1/orders", "town", 2), buy(1, 1), clerk(collect("/v1/reservations", "town", 1))]
    {
        ok(&store, request).await;
    }
    let store = store.with_settings(Settings { require_token: true, ..settings() });
    let count =
        async |request, field: &str| ok(&store, request).await[field].as_array().unwrap().len();
    for list in ["orders", "reservations"] {
        let path = format!("/v1/{list}?pickup_location=town");
        assert_eq!(
            [count(till(get(&path)), list).await, count(other(get(&path)), list).await],
            [1, 0]
        );
        assert_eq!(count(till(get(&format!("/v1/{list}"))), list).await, 0);
        ok(&store, till(get(&format!("/v1/{list}/1")))).await;
    }
    for request in [
        till(get("/v1/orders/2")),
        till(request("POST", "/v1/orders/1/cancel")),
        till(request("DELETE", "/v1/reservations/1")),
        other(get("/v1/orders/1")),
        other(request("POST", "/v1/orders/1/ship")),
    ] {
        assert_eq!(store.send(request).await.status, 404);
    }
    let aside = || json!({ "reservation": 1, "pickup_location": "town" });
    let refusal = store.send(other(hold("other:1", 1, aside()))).await.json();
    assert!(refusal["detail"].as_str().unwrap().contains("put aside"), "{refusal}");
    for request in [
        hold("till:1", 1, aside()),
        report("till:1", 1, aside()),
        request("POST", "/v1/orders/1/ship"),
    ] {
        ok(&store, till(request)).await;
    }
    assert_eq!(ok(&store, clerk(get("/v1/reservations/1"))).await["status"], "confirmed");
    for path in ["/v1/orders/1", "/v1/reservations/1"] {
        assert_eq!(store.send(till(get(path))).await.status, 404);
    }
}

#[tokio::test]
async fn filters_judge_the_shelf() {
    let store = lamps().await;
    ok(&store, patch("/v1/items/1", &json!({ "reorder_point": 3 }))).await;
    let listed = async |query: &str| {
        let page = ok(&store, get(&format!("/v1/items?sku=L&{query}"))).await;
        page["items"].get(0).map(|item| table(&item["locations"], "refill").join(" "))
    };
    for (query, is_listed) in [
        ("location=van", false),
        ("location=van&in_stock=false", true),
        ("location=van&available_below=1", true),
        ("location=town&in_stock=false", false),
        ("location=town&reorder=true", false),
        ("location=outlet&reorder=true", false),
        ("location=town&refill_from=*", false),
    ] {
        assert_eq!(listed(query).await.is_some(), is_listed, "{query}");
    }
    let refills = listed("location=van&refill_from=*&available_below=4").await;
    assert_eq!(refills.unwrap(), "4 3 2");
    for request in [collect("/v1/orders", "town", 3), till("town", 3), buy(1, 2)] {
        ok(&store, request).await;
    }
    assert_eq!(listed("location=town&refill_from=main").await.unwrap(), "3 null null");
    ok(&store, transfer("main", "town", 3)).await;
    assert_eq!(listed("location=town&refill_from=main").await, None);
    for request in [at("deliveries", "main", 9), till("town", 4)] {
        ok(&store, request).await;
    }
    assert_eq!(listed("location=town&refill_from=main").await.unwrap(), "null null null");
}
