//! Compares the OpenAPI document with the router, the checked limits and the replies.

use std::collections::BTreeSet;

use http::header::{ALLOW, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use pygmy_client::api::{
    AMOUNT_MAX, BATCH_ORDERS_MAX, CANCEL_REASON_BYTES_MAX, CreateToken, IDEMPOTENCY_KEY_BYTES_MAX,
    IMPORT_MAP_BYTES_MAX, LABEL_BYTES_MAX, LINE_UNITS_MAX, LINES_MAX, METADATA_ENTRIES_MAX,
    METADATA_KEY_BYTES_MAX, METADATA_VALUE_BYTES_MAX, MemberChange, NewJoinToken,
    PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX, QUANTITY_MAX, REFERENCE_BYTES_MAX,
    RESERVATION_TTL_SECONDS_DEFAULT, SKU_BYTES_MAX, TITLE_BYTES_MAX, TOPIC_BYTES_MAX,
    policy_range as range,
};
use pygmy_http::{
    endpoints::{ENDPOINTS, route_of, routes},
    problem::Code,
};
use serde_json::{Value, json};

use crate::{
    fixtures::store::{Store, post, put, request},
    handlers::document::DOCUMENT,
};

const METHODS: [&str; 8] = ["get", "put", "post", "delete", "options", "head", "patch", "trace"];

/// The operations of the document, as method and path.
fn documented() -> BTreeSet<String> {
    let paths = DOCUMENT["paths"].as_object().unwrap();
    let operations = paths.iter().flat_map(|(path, item)| {
        let methods = METHODS.into_iter().filter(|method| item.get(method).is_some());
        methods.map(move |method| format!("{} {path}", method.to_uppercase()))
    });
    operations.collect()
}

/// The path with 1 for each parameter.
fn filled(path: &str) -> String {
    path.split('/')
        .map(|part| if part.starts_with('{') { "1" } else { part })
        .collect::<Vec<_>>()
        .join("/")
}

#[tokio::test]
async fn table_router_and_document_agree() {
    let store = Store::start().await;
    let mut routed = BTreeSet::new();
    for path in routes().iter().map(|route| route.path) {
        // The reply to an unknown method lists the methods of the path.
        let reply = store.send(request("BREW", &filled(path))).await;
        reply.problem(Code::MethodNotAllowed, Some(pygmy_client::api::WriteOutcome::NotApplied));
        let allow: Vec<_> = reply.header(ALLOW.as_str()).split(',').map(str::trim).collect();
        // An optional slash is documented as part of the path.
        let path = route_of(path).unwrap().endpoints[0].path;
        let methods = allow.iter().filter(|method| **method != "HEAD");
        routed.extend(methods.map(|method| format!("{method} {path}")));
    }
    let rows = ENDPOINTS.iter().map(|row| format!("{} {}", row.method, row.path));
    assert_eq!(routed, rows.collect());
    assert_eq!(routed, documented());
}

/// The names of the query parameters that the document gives an operation.
fn documented_parameters(operation: &str) -> BTreeSet<&'static str> {
    let (method, path) = operation.split_once(' ').unwrap();
    let parameters = DOCUMENT["paths"][path][method.to_lowercase()]["parameters"].as_array();
    let in_query = parameters.unwrap().iter().map(resolved).filter(|it| it["in"] == "query");
    in_query.map(|parameter| parameter["name"].as_str().unwrap()).collect()
}

/// Those of the `names` that the handler of an operation reads. An unknown parameter keeps each
/// request from having an effect. `None` if the handler does not refuse it.
async fn read_parameters(
    store: &Store,
    operation: &str,
    names: &BTreeSet<&'static str>,
) -> Option<BTreeSet<&'static str>> {
    let (method, path) = operation.split_once(' ').unwrap();
    // Some parameters are read only for one collection, or only for a live feed.
    let json = "application/json";
    let modes: &[_] = match operation {
        "GET /v1/export" => &[("what=sales", json), ("what=differences", json)],
        "GET /v1/changes" => &[("", json), ("", "text/event-stream")],
        _ => &[("", json)],
    };
    let mut read = BTreeSet::new();
    for (query, accept) in modes {
        for name in names {
            let url = format!("{}?unknown=&{name}=&{query}", filled(path));
            let reply =
                store.send(request(method, &url).header("accept", *accept).json("{}")).await;
            let problem: Value = serde_json::from_slice(&reply.body).ok()?;
            let errors = problem["errors"].as_array()?;
            let detail = "is not a parameter of this request";
            if !errors.contains(&json!({ "pointer": name, "detail": detail })) {
                read.insert(*name);
            }
        }
    }
    Some(read)
}

#[tokio::test]
async fn handlers_read_the_documented_parameters() {
    let store = Store::start().await;
    let operations = documented();
    let names = operations.iter().flat_map(|operation| documented_parameters(operation)).collect();
    for operation in &operations {
        let mut expected = documented_parameters(operation);
        // A sheet refuses the fields of other kinds of sheets later, with a reason.
        if operation.starts_with("POST") && expected.contains("reference") {
            expected.extend(["replace", "expected", "order", "new_goods"]);
            expected.extend(["saved_at", "part", "full", "cursor"]);
        }
        match read_parameters(&store, operation, &names).await {
            Some(read) => assert_eq!(read, expected, "{operation}"),
            // A health check and the document ignore unknown parameters.
            None => {
                let is_lenient = ["GET /readyz", "GET /openapi.json"].contains(&&**operation);
                assert!(expected.is_empty() || is_lenient, "{operation}");
            }
        }
    }
}

#[test]
fn document_has_the_checked_limits() {
    let field = |shape: &str, field: &str, limit: &str| {
        DOCUMENT["components"]["schemas"][shape]["properties"][field][limit].clone()
    };
    for (shape, name, limit, checked) in [
        ("PutItem", "title", "maxLength", TITLE_BYTES_MAX as u64),
        ("PutItem", "topic", "maxLength", TOPIC_BYTES_MAX as u64),
        ("PutItem", "price_cents", "maximum", AMOUNT_MAX),
        ("PutItem", "stock", "maximum", AMOUNT_MAX),
        ("PutItem", "sku", "maxLength", SKU_BYTES_MAX as u64),
        ("NewItem", "title", "maxLength", TITLE_BYTES_MAX as u64),
        ("NewItem", "topic", "maxLength", TOPIC_BYTES_MAX as u64),
        ("NewItem", "price_cents", "maximum", AMOUNT_MAX),
        ("NewItem", "stock", "maximum", AMOUNT_MAX),
        ("NewItem", "sku", "maxLength", SKU_BYTES_MAX as u64),
        ("NewItemBatch", "items", "maxItems", pygmy_client::api::BATCH_ITEMS_MAX as u64),
        ("PatchItem", "title", "maxLength", TITLE_BYTES_MAX as u64),
        ("PatchItem", "topic", "maxLength", TOPIC_BYTES_MAX as u64),
        ("PatchItem", "price_cents", "maximum", AMOUNT_MAX),
        ("PatchItem", "sku", "maxLength", SKU_BYTES_MAX as u64),
        ("StockSheet", "lines", "maxItems", pygmy_table::stock::ROWS_MAX as u64),
        ("StockSheetLine", "quantity", "maximum", pygmy_client::api::LINE_UNITS_MAX),
        ("PutItem", "reorder_point", "maximum", AMOUNT_MAX),
        ("NewItem", "reorder_point", "maximum", AMOUNT_MAX),
        ("PatchItem", "reorder_point", "maximum", AMOUNT_MAX),
        ("NewReturn", "lines", "maxItems", LINES_MAX as u64),
        ("NewReturn", "refund_cents", "maximum", AMOUNT_MAX),
        ("ChangeStock", "delta", "maximum", AMOUNT_MAX),
        ("ChangeStock", "set", "maximum", AMOUNT_MAX),
        ("ChangeStock", "reference", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewOrder", "lines", "maxItems", LINES_MAX as u64),
        ("NewOrder", "customer", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewOrder", "reference", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewOrderLine", "quantity", "minimum", 1),
        ("NewOrderLine", "quantity", "maximum", QUANTITY_MAX),
        ("NewOrderLine", "expected_price_cents", "maximum", AMOUNT_MAX),
        ("NewOrderLine", "unit_price_cents", "maximum", AMOUNT_MAX),
        ("NewOrderLine", "discount_cents", "maximum", AMOUNT_MAX),
        ("NewOrder", "discount_cents", "maximum", AMOUNT_MAX),
        ("NewOrder", "shipping_cents", "maximum", AMOUNT_MAX),
        ("NewOrder", "tax_cents", "maximum", AMOUNT_MAX),
        ("NewBatchOrder", "discount_cents", "maximum", AMOUNT_MAX),
        ("NewBatchOrder", "shipping_cents", "maximum", AMOUNT_MAX),
        ("NewBatchOrder", "tax_cents", "maximum", AMOUNT_MAX),
        ("ConfirmReservation", "lines", "maxItems", LINES_MAX as u64),
        ("ConfirmReservation", "discount_cents", "maximum", AMOUNT_MAX),
        ("ConfirmReservation", "shipping_cents", "maximum", AMOUNT_MAX),
        ("ConfirmReservation", "tax_cents", "maximum", AMOUNT_MAX),
        ("ConfirmedLine", "unit_price_cents", "maximum", AMOUNT_MAX),
        ("ConfirmedLine", "discount_cents", "maximum", AMOUNT_MAX),
        ("CancelOrder", "reason", "maxLength", CANCEL_REASON_BYTES_MAX as u64),
        ("NewReservation", "lines", "maxItems", LINES_MAX as u64),
        ("NewReservation", "ttl_seconds", "minimum", 1),
        ("NewReservation", "ttl_seconds", "default", RESERVATION_TTL_SECONDS_DEFAULT),
        ("NewReservation", "customer", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewReservation", "reference", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewOrderBatch", "orders", "maxItems", BATCH_ORDERS_MAX as u64),
        ("NewBatchOrder", "lines", "maxItems", LINES_MAX as u64),
        ("NewBatchOrder", "customer", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewBatchOrder", "reference", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("NewBatchOrder", "idempotency_key", "maxLength", IDEMPOTENCY_KEY_BYTES_MAX as u64),
    ] {
        assert_eq!(field(shape, name, limit), json!(checked), "{shape}.{name}: {limit}");
    }
    for (shape, name, limit, checked) in [
        ("PutItem", "backorder_limit", "maximum", AMOUNT_MAX),
        ("NewItem", "backorder_limit", "maximum", AMOUNT_MAX),
        ("PatchItem", "backorder_limit", "maximum", AMOUNT_MAX),
        ("PutItem", "customer_limit", "maximum", AMOUNT_MAX),
        ("NewItem", "customer_limit", "maximum", AMOUNT_MAX),
        ("PatchItem", "customer_limit", "maximum", AMOUNT_MAX),
        ("ReservationLines", "lines", "maxItems", LINES_MAX as u64),
        ("PatchItem", "stock", "maximum", AMOUNT_MAX),
        ("NewOrderLine", "sku", "maxLength", SKU_BYTES_MAX as u64),
        ("PatchOrder", "label", "maxLength", LABEL_BYTES_MAX as u64),
        ("ReturnOrder", "lines", "maxItems", LINES_MAX as u64),
        ("ReturnOrder", "refund_cents", "maximum", AMOUNT_MAX),
        ("ReturnOrder", "reason", "maxLength", CANCEL_REASON_BYTES_MAX as u64),
        ("ReturnedLine", "quantity", "minimum", 1),
        ("ReturnedLine", "quantity", "maximum", LINE_UNITS_MAX),
        ("ReturnOrder", "tax_cents", "maximum", AMOUNT_MAX),
        ("CancelOrder", "refund_cents", "maximum", AMOUNT_MAX),
        ("ShipOrder", "lines", "maxItems", LINES_MAX as u64),
        ("ShipOrder", "reference", "maxLength", REFERENCE_BYTES_MAX as u64),
        ("ExtendReservation", "ttl_seconds", "minimum", 1),
        ("ExtendReservation", "ttl_seconds", "default", RESERVATION_TTL_SECONDS_DEFAULT),
        ("MemberChange", "member", "maxLength", MemberChange::MEMBER_BYTES_MAX as u64),
        ("NewJoinToken", "ttl_seconds", "maximum", NewJoinToken::TTL_SECONDS_MAX),
        ("NewJoinToken", "uses", "maximum", NewJoinToken::USES_MAX.into()),
        ("CreateToken", "ttl_seconds", "maximum", CreateToken::TTL_SECONDS_MAX),
        ("EraseCustomer", "customer", "maxLength", REFERENCE_BYTES_MAX as u64),
    ] {
        assert_eq!(field(shape, name, limit), json!(checked), "{shape}.{name}: {limit}");
    }
    let metadata = &DOCUMENT["components"]["schemas"]["Metadata"];
    assert_eq!(metadata["maxProperties"], json!(METADATA_ENTRIES_MAX));
    assert_eq!(metadata["propertyNames"]["maxLength"], json!(METADATA_KEY_BYTES_MAX));
    assert_eq!(metadata["additionalProperties"]["maxLength"], json!(METADATA_VALUE_BYTES_MAX));
    for (name, range) in [
        ("key_retention_hours", range::KEY_RETENTION_HOURS),
        ("key_limit", range::KEY_LIMIT),
        ("restock_quantity", range::RESTOCK_QUANTITY),
        ("restock_interval_s", range::RESTOCK_INTERVAL_S),
        ("change_history", range::CHANGE_HISTORY),
        ("price_history", range::PRICE_HISTORY),
        ("reservation_limit", range::RESERVATION_LIMIT),
        ("reservation_history", range::RESERVATION_HISTORY),
        ("reservation_ttl_max_s", range::RESERVATION_TTL_MAX_S),
    ] {
        assert_eq!(field("Policy", name, "minimum"), json!(range.start()), "{name}");
        assert_eq!(field("Policy", name, "maximum"), json!(range.end()), "{name}");
    }
    let least = -i64::try_from(AMOUNT_MAX).unwrap();
    assert_eq!(field("ChangeStock", "delta", "minimum"), json!(least));
    let limit = &parameter("/v1/items", "get", "limit")["schema"];
    assert_eq!(limit["maximum"], json!(PAGE_LIMIT_MAX));
    assert_eq!(limit["default"], json!(PAGE_LIMIT_DEFAULT));
    assert_eq!(parameter("/v1/items/{id}", "put", "id")["schema"]["maximum"], json!(i64::MAX));
    let map = &parameter("/v1/import", "post", "map")["schema"];
    assert_eq!(map["maxLength"], json!(IMPORT_MAP_BYTES_MAX));
}

fn parameter(path: &str, method: &str, name: &str) -> Value {
    let parameters = DOCUMENT["paths"][path][method]["parameters"].as_array().unwrap();
    let mut parameters = parameters.iter().map(resolved);
    parameters.find(|parameter| parameter["name"] == name).unwrap().clone()
}

/// The component that a reference names, or the value itself.
fn resolved(value: &Value) -> &Value {
    let component = value["$ref"].as_str().and_then(|place| DOCUMENT.pointer(&place[1..]));
    component.unwrap_or(value)
}

/// A new endpoint with a body needs an example in `document/examples.rs`. Path parameters are 1 in
/// most examples, so each is sent to a store with one order and one reservation.
#[tokio::test]
async fn example_of_each_body_is_accepted() {
    for (path, item) in DOCUMENT["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let Some(content) = operation["requestBody"]["content"].as_object() else { continue };
            let parts = path.split('/').map(|part| match part.trim_matches(['{', '}']) {
                name if name != part => {
                    parameter(path, method, name)["example"].to_string().replace('"', "")
                }
                _ => part.to_owned(),
            });
            let path = parts.collect::<Vec<_>>().join("/");
            for (kind, media) in content {
                let body = match &media["example"] {
                    Value::String(text) => text.clone(),
                    example => example.to_string(),
                };
                let store = Store::start().await;
                store.set_up_machines().await;
                let sku = request("PATCH", "/v1/items/1").json(r#"{"sku":"RR-1"}"#);
                let commits = ["ship", "town", "transfers"].iter().any(|end| path.ends_with(end));
                let policy = json!({ "commit_until_shipped": commits });
                for first in [sku, put("/v1/policy/stock", &policy)] {
                    assert_eq!(store.send(first).await.status, 200);
                }
                let lines = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
                for path in ["/v1/orders", "/v1/reservations"] {
                    assert_eq!(store.send(post(path, &lines)).await.status, 201, "{path}");
                }
                let mut body = body;
                if path.ends_with("/unship") {
                    // No example can know the log index of a shipment.
                    let index = store.send(request("POST", "/v1/orders/1/ship")).await.index();
                    body = body.replace("40", &index.to_string());
                }
                if path == "/v1/transfers" {
                    store.send(put("/v1/locations/town", &json!({ "pooled": true }))).await;
                }
                let query = match (path.as_str(), kind.as_str()) {
                    ("/v1/deliveries" | "/v1/counts", "text/csv") => "?reference=note",
                    ("/v1/transfers", "text/csv") => "?reference=note&from=main&to=town",
                    _ => "",
                };
                let sent = request(&method.to_uppercase(), &format!("{path}{query}"))
                    .header(CONTENT_TYPE, kind);
                let reply = store.send(sent.body(body)).await;
                assert!(reply.status.is_success(), "{method} {path} {kind}: {reply:?}");
            }
        }
    }
}

#[test]
fn document_suits_generated_clients() {
    let text = DOCUMENT.to_string();
    assert!(!text.contains("uint64"), "generators do not know this format");
    let bytes = text.len() / documented().len();
    assert!(bytes < 3_900, "{bytes} bytes for each operation: common parts are shared");
    let schemas = &DOCUMENT["components"]["schemas"];
    assert_eq!(schemas["Order"]["properties"]["placed_at"]["format"], "date-time");
    assert_eq!(schemas["Order"]["properties"]["total_cents"]["format"], "int64");
    // Later versions may add codes, and generated clients refuse unknown values of an enum.
    let code = &schemas["Problem"]["properties"]["code"];
    assert_eq!((&code["type"], &code["enum"]), (&json!("string"), &Value::Null));
    assert!(code["description"].as_str().unwrap().contains("`price_changed`"), "{code}");
    assert!(schemas["Problem"]["properties"]["lines"].is_object());
    assert_eq!(parameter("/v1/items", "get", "in_stock")["schema"], json!({ "type": "boolean" }));
    for rust in ["[`", "`]", "```", "::", "later versions added"] {
        assert!(
            !text.contains(rust),
            "a description has {rust:?}, which is meant for Rust programs"
        );
    }
    let level = &parameter("/v1/items", "get", "consistency")["schema"];
    assert_eq!(level["$ref"], "#/components/schemas/Consistency");
    assert_eq!(DOCUMENT["security"], json!([]));
}

#[test]
fn operations_name_each_scope_that_allows_them() {
    for (path, method, scopes) in [
        ("/v1/backup", "get", &["admin", "backup"][..]),
        ("/v1/orders", "post", &["order", "admin", "checkout", "channel", "shop"]),
        (
            "/v1/items",
            "get",
            &[
                "read", "order", "stock", "admin", "catalog", "checkout", "channel", "clerk",
                "shop", "branch",
            ],
        ),
    ] {
        let alternatives = scopes.iter().map(|scope| json!({ "token": [scope] }));
        let expected: Value = alternatives.chain([json!({})]).collect();
        assert_eq!(DOCUMENT["paths"][path][method]["security"], expected, "{path}");
    }
}

/// Bodies are parsed strictly, and the document must say so.
#[test]
fn body_schemas_refuse_unknown_fields() {
    let mut seen = 0;
    for (path, item) in DOCUMENT["paths"].as_object().unwrap() {
        for method in METHODS {
            let body = &item[method]["requestBody"]["content"]["application/json"]["schema"];
            let Some(name) = body["$ref"].as_str() else { continue };
            let shape = DOCUMENT.pointer(name.trim_start_matches('#')).unwrap();
            assert_eq!(shape["additionalProperties"], json!(false), "{method} {path}");
            seen += 1;
        }
    }
    assert!(seen >= 4, "found only {seen} bodies");
}

#[tokio::test]
async fn document_is_served() {
    let store = Store::start().await;
    let reply = store.get("/openapi.json").await;
    assert_eq!(
        (reply.status.as_u16(), reply.header(CONTENT_TYPE.as_str())),
        (200, "application/json")
    );
    let document = reply.json();
    assert_eq!(document, *DOCUMENT);
    assert_eq!(document["openapi"], "3.1.0");
}

/// The values of an attribute in the page.
fn named<'a>(page: &'a str, name: &str) -> Vec<&'a str> {
    let start = format!("{name}=\"");
    page.split(&start).skip(1).filter_map(|rest| rest.split('"').next()).collect()
}

#[tokio::test]
async fn documentation_page_loads_local_files_only() {
    let store = Store::start().await;
    let page = store.get("/docs").await;
    assert_eq!(page.header(CONTENT_TYPE.as_str()), "text/html; charset=utf-8");
    let mut parts = named(page.text(), "src");
    parts.extend(named(page.text(), "href"));
    assert!(parts.len() >= 4, "{parts:?}");
    for part in parts {
        let reply = store.get(part).await;
        assert_eq!(reply.status, 200, "{part}");
        let kind = reply.header(CONTENT_TYPE.as_str()).split(';').next().unwrap();
        let expected = match part.rsplit('.').next().unwrap() {
            "js" => "text/javascript",
            "css" => "text/css",
            "png" => "image/png",
            other => panic!("{other}"),
        };
        assert_eq!(kind, expected, "{part}");
        let policy = reply.header(CONTENT_SECURITY_POLICY.as_str());
        assert!(policy.starts_with("default-src 'none'; script-src 'self';"), "{policy}");
        let compressed = reply.body.starts_with(&[0x1f, 0x8b]);
        assert_eq!(reply.headers.contains_key(CONTENT_ENCODING), compressed, "{part}");
    }
    assert!(!page.text().contains("://"), "{}", page.text());
    let start = store.get("/docs/start.js").await;
    assert!(start.text().contains("\"/openapi.json\"") && !start.text().contains("://"));
    for missing in ["/docs/oauth2-redirect.html", "/docs/none", "/docs/%ff"] {
        store.get(missing).await.problem(Code::NotFound, None);
    }
}
