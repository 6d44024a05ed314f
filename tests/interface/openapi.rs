//! Compares the current OpenAPI document with the released one.

use pygmy_harness::{http::Http, single::Single};
use serde_json::{Value, json};

use super::{comparison::breaks, expect_no_breaks, released};

fn released_document() -> Value {
    serde_json::from_str(&released("openapi.json.gz")).unwrap()
}

#[tokio::test]
async fn openapi_document_is_compatible_with_release() {
    let node = Single::prepare();
    let _process = node.start().await;
    let today = Http::new().get(&format!("http://{}/openapi.json", node.listen)).await.json();
    let mut breaks = breaks(&released_document(), &today);
    // This reply repeats the request, so it has a new field only for a program that has sent one.
    breaks.retain(|it| {
        !(it.starts_with("ClusterSettingsPatch: field") && it.contains("is new, and"))
    });
    expect_no_breaks("The HTTP interface", &breaks);
}

/// The released document with a change at a JSON pointer. Without a value, the place is removed.
fn changed(pointer: &str, value: Option<Value>) -> Value {
    let mut document = released_document();
    let (parent, last) = pointer.rsplit_once('/').unwrap();
    let name = last.replace("~1", "/");
    let parent = document.pointer_mut(parent).unwrap_or_else(|| panic!("no {parent}"));
    match (parent, value) {
        (Value::Object(object), Some(value)) => drop(object.insert(name, value)),
        (Value::Object(object), None) => {
            assert!(object.remove(&name).is_some(), "no {pointer}");
        }
        (Value::Array(list), Some(value)) if name == "-" => list.push(value),
        (Value::Array(list), Some(value)) => list[name.parse::<usize>().unwrap()] = value,
        (Value::Array(list), None) => drop(list.remove(name.parse().unwrap())),
        (parent, _) => panic!("{pointer} is in {parent}"),
    }
    document
}

const ORDERS: &str = "/paths/~1v1~1orders";
const SCHEMAS: &str = "/components/schemas";

#[test]
fn comparison_detects_each_kind_of_break() {
    let parameter = json!({ "name": "shop", "in": "query", "required": true, "schema": {} });
    let cases = [
        // Routes and operations.
        (ORDERS.to_owned(), None, "/v1/orders: is missing"),
        (format!("{ORDERS}/post"), None, "POST /v1/orders: is missing"),
        (
            format!("{ORDERS}/post/operationId"),
            Some(json!("order")),
            "operation id place_order is now order",
        ),
        (format!("{ORDERS}/post/tags"), Some(json!(["sales"])), "tag orders is missing"),
        // Parameters.
        (format!("{ORDERS}/post/parameters/0"), None, "header parameter Idempotency-Key"),
        (format!("{ORDERS}/get/parameters/0/in"), Some(json!("header")), "query parameter"),
        (format!("{ORDERS}/get/parameters/0/required"), Some(json!(true)), "is now required"),
        (format!("{ORDERS}/get/parameters/-"), Some(parameter), "shop: is new and required"),
        (
            "/paths/~1v1~1items/get/parameters/13/schema/enum".to_owned(),
            Some(json!(["id"])),
            "value \"title\" is refused",
        ),
        (
            "/paths/~1v1~1items/get/parameters/13/schema/default".to_owned(),
            Some(json!("title")),
            "default \"id\" is now \"title\"",
        ),
        // Requests.
        (format!("{ORDERS}/post/requestBody/content/application~1json"), None, "application/json"),
        (
            "/paths/~1v1~1orders~1{id}~1cancel/post/requestBody/required".to_owned(),
            Some(json!(true)),
            "request body: is now required",
        ),
        (
            format!("{ORDERS}/post/requestBody/content/application~1json/schema/$ref"),
            Some(json!("#/components/schemas/NewBatchOrder")),
            "schema NewOrder is now NewBatchOrder",
        ),
        (format!("{SCHEMAS}/NewOrder/properties/customer"), None, "field customer is missing"),
        (format!("{SCHEMAS}/NewOrder/required/-"), Some(json!("customer")), "customer is now req"),
        (format!("{SCHEMAS}/NewOrderLine/properties/quantity/maximum"), Some(json!(9)), "maximum"),
        (format!("{SCHEMAS}/NewOrderLine/properties/quantity/minimum"), Some(json!(2)), "minimum"),
        (format!("{SCHEMAS}/NewOrder/properties/lines/maxItems"), Some(json!(9)), "maxItems"),
        (format!("{SCHEMAS}/NewOrder/maxProperties"), Some(json!(2)), "maxProperties null is now"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/minLength"), Some(json!(2)), "minLength"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/type"), Some(json!("string")), "null"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/pattern"), Some(json!("a")), "pattern"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/format"), Some(json!("uuid")), "format"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/enum"), Some(json!(["ada"])), "values"),
        (format!("{SCHEMAS}/NewOrder/properties/customer/not"), Some(json!({})), "keyword not"),
        (
            format!("{SCHEMAS}/ChangeStock/properties/reason/pattern"),
            Some(json!("^(received|count)$")),
            "pattern",
        ),
        // Replies.
        (format!("{ORDERS}/post/responses/409"), None, "response 409: is missing"),
        (format!("{ORDERS}/post/responses/201/headers/Location"), None, "header Location"),
        (
            format!("{ORDERS}/post/responses/409/description"),
            Some(json!("`out_of_stock`: Sold out.")),
            "error code wrong_state",
        ),
        (format!("{ORDERS}/post/responses/201/content/application~1json"), None, "application/js"),
        (format!("{SCHEMAS}/Order/properties/total_cents"), None, "field total_cents is missing"),
        (format!("{SCHEMAS}/Order/required/0"), None, "may now be missing"),
        (format!("{SCHEMAS}/Order/properties/total_cents/type"), Some(json!("string")), "type"),
        (
            format!("{SCHEMAS}/Order/properties/index/type"),
            Some(json!(["integer", "null"])),
            "null",
        ),
        (
            format!("{SCHEMAS}/OrderResultStatus/enum/-"),
            Some(json!("queued")),
            "value \"queued\" is new",
        ),
        (format!("{SCHEMAS}/OrderResultStatus/enum/0"), None, "is missing"),
        // The released client refuses a policy with an unknown field.
        (
            format!("{SCHEMAS}/Policy/properties/tax"),
            Some(json!({ "type": "integer" })),
            "field tax is new",
        ),
        (format!("{SCHEMAS}/Reservation"), None, "schema Reservation is missing"),
    ];
    let released = released_document();
    assert_eq!(breaks(&released, &released), [""; 0]);
    for (pointer, value, text) in cases {
        let found = breaks(&released, &changed(&pointer, value));
        let is_found = found.iter().any(|line| line.contains(text));
        assert!(is_found, "{pointer}: {text:?} is not in {found:#?}");
    }
}

#[test]
fn comparison_allows_additions() {
    let parameter = json!({ "name": "shop", "in": "query", "required": false, "schema": {} });
    let text = || Some(json!({ "type": "string" }));
    let cases = [
        ("/paths/~1v1~1carts".to_owned(), Some(json!({ "get": { "responses": {} } }))),
        (format!("{ORDERS}/get/parameters/-"), Some(parameter)),
        (format!("{ORDERS}/post/tags/-"), Some(json!("sales"))),
        (format!("{ORDERS}/post/responses/402"), Some(json!({ "description": "Not paid" }))),
        (format!("{ORDERS}/post/responses/201/headers/Pygmy-Tax"), Some(json!({}))),
        (format!("{ORDERS}/post/description"), Some(json!("Other words."))),
        (format!("{SCHEMAS}/Cart"), text()),
        (format!("{SCHEMAS}/NewOrder/properties/voucher"), text()),
        (format!("{SCHEMAS}/NewOrder/properties/customer/maxLength"), Some(json!(400))),
        (format!("{SCHEMAS}/NewOrder/properties/customer/pattern"), None),
        (format!("{SCHEMAS}/Order/properties/voucher"), text()),
        (format!("{SCHEMAS}/Order/required/-"), Some(json!("voucher"))),
        ("/paths/~1v1~1items/get/parameters/13/schema/enum/-".to_owned(), Some(json!("stock"))),
        (format!("{SCHEMAS}/Order/properties/placed_at/format"), Some(json!("date-time"))),
        (format!("{SCHEMAS}/Order/properties/id/format"), Some(json!("int64"))),
    ];
    let released = released_document();
    for (pointer, value) in cases {
        assert_eq!(breaks(&released, &changed(&pointer, value)), [""; 0], "{pointer}");
    }
}
