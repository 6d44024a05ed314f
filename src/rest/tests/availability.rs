//! The sum behind the available units. Each store has 5 lamps at `main`, 3 in town and 4 in the
//! unpooled outlet.

use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    facts::{of, table},
    locations::{at, lamps, refused, till},
    shipping::{ok, patch},
};
use crate::fixtures::store::{buy, get, post, put};

const PATH: &str = "/v1/items/1/availability";

#[tokio::test]
async fn sum_names_holds_orders_and_steps() {
    let store = lamps().await;
    let lines = json!([{ "sku": "L", "quantity": 1 }]);
    let in_hand = json!({ "pickup_location": "town", "in_hand": true, "lines": lines });
    for request in [
        buy(1, 2),
        put("/v1/channel-orders/web:1/hold", &json!({ "lines": lines })),
        put("/v1/channel-orders/till:1/hold", &in_hand),
        at("counts", "town", 4),
    ] {
        ok(&store, request).await;
    }
    let sum = ok(&store, get(PATH)).await;
    assert_eq!([&sum["on_hand"], &sum["available"]], [13, 4]);
    let deductions = &sum["deductions"];
    assert_eq!(
        table(deductions, "units text"),
        [
            "1 reserved",
            "2 sold and not shipped",
            "4 outside the pool at outlet",
            "1 reserved at town",
            "1 withheld after a count at town",
        ]
    );
    assert_eq!(table(&deductions[0]["reservations"], "reference units"), ["web:1 1"]);
    assert_eq!(table(&deductions[1]["orders"], "id units"), ["1 2"]);
    assert_eq!(table(&deductions[3]["reservations"], "reference units"), ["till:1 1"]);
    assert_eq!(deductions[4]["count_at"], json!(["main", "outlet"]));
    assert!(deductions[4]["step"].as_str().unwrap().contains("at main and outlet"));
    store.get("/v1/items/99/availability").await.problem(Code::NotFound, None);
}

#[tokio::test]
async fn narrow_token_sees_no_promise_of_others() {
    let store = lamps().await;
    ok(&store, buy(1, 2)).await;
    let token = json!({ "name": "t", "scopes": ["clerk"], "location": "town" });
    let created = ok(&store, post("/v1/tokens", &token)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    let sum = ok(&store, get(PATH).header("authorization", &bearer)).await;
    assert_eq!(table(&sum["deductions"], "kind units orders")[0], "committed 2 null");
}

#[tokio::test]
async fn refusal_names_sku_and_reason() {
    let store = lamps().await;
    ok(&store, at("counts", "town", 5)).await;
    let hold = json!({ "lines": [{ "sku": "L", "quantity": 9 }] });
    for request in [
        buy(1, 9),
        post("/v1/reservations", &of(9, json!({}))),
        put("/v1/channel-orders/web:1/hold", &hold),
    ] {
        assert_eq!(
            refused(&store, request, Code::OutOfStock).await,
            "L: 9 requested, 8 available. The books have 14 on hand, less 2 withheld after a count \
             at town, 4 outside the pool at outlet."
        );
    }
}

#[tokio::test]
async fn items_that_refuse_customers_come_first() {
    let store = lamps().await;
    ok(&store, till("town", 4)).await;
    ok(&store, patch("/v1/items/2", &json!({ "sku": "M" }))).await;
    let lines = json!([{ "sku": "M", "quantity": 1 }]);
    let sale =
        json!({ "already_sold": true, "handed_over": true, "location": "town", "lines": lines });
    ok(&store, post("/v1/orders", &sale)).await;
    let page = ok(&store, get("/v1/items?below_zero=true&sort=available")).await;
    assert_eq!(table(&page["items"], "sku available"), ["M 0", "L 4"]);
}
