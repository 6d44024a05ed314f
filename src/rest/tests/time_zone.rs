//! The time zone of the store.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::json;

use super::{facts::table, shipping::ok};
use crate::fixtures::store::{Store, get, post, put};

const PATH: &str = "/v1/policy/time-zone";

#[tokio::test]
async fn month_begins_in_zone_of_store() {
    let store = Store::start().await;
    let line = json!({ "sku": "A", "title": "Tea", "quantity": 1, "unit_price_cents": 100 });
    let order = json!({ "number": "1", "placed_at": "2025-12-01T00:30:00+01:00", "lines": [line] });
    ok(&store, post("/v1/orders/import", &json!({ "orders": [order] }))).await;
    let days = async |query: &str| {
        let path = format!("/v1/journal/days?from=2025-12-01&to=2026-01-01{query}");
        table(&ok(&store, get(&path)).await["days"], "date")
    };
    assert_eq!(ok(&store, get(PATH)).await, json!({ "time_zone": null }));
    assert!(days("").await.is_empty());

    let set = ok(&store, put(PATH, &json!({ "time_zone": "europe/berlin" }))).await;
    assert_eq!(set, json!({ "time_zone": "Europe/Berlin" }));
    assert_eq!(days("").await, ["2025-12-01"]);
    assert!(days("&time_zone=UTC").await.is_empty());
    let export = store.get("/v1/export?what=journal&from=2025-12-01").await.text().to_owned();
    assert!(export.contains(",2025-12-01,"), "{export}");
}

#[tokio::test]
async fn unknown_zone_is_refused() {
    let store = Store::start().await;
    let reply = store.send(put(PATH, &json!({ "time_zone": "Berlin" }))).await;
    let problem = reply.problem(Code::Invalid, Some(WriteOutcome::NotApplied));
    assert_eq!(problem.errors[0].pointer, "/time_zone");
}
