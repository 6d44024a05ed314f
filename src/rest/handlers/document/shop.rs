//! `/openapi.json?for=shop`: the calls of a web shop, cut out of the whole document.
//!
//! Postman sends each optional parameter and header with an invented value, and a fixed
//! `Idempotency-Key` would make each hold repeat the first one. So an operation keeps only the
//! parameters that have a working example. Each example is also the default of its schema, because
//! Postman's converter ignores examples unless it is told to use them.

use pygmy_http::{endpoints::paths, problem::CONTENT_TYPE_PROBLEM};
use serde_json::{Map, Value, json};

const DESCRIPTION: &str = "The calls with which a web shop sells a shared stock. They need a token \
    with the scope `shop`, and each reference begins with the name of that token and a colon. The \
    examples fit the store of `pygmy up --demo` and the token of `pygmy token create trial \
    --scope shop --location any`. Each call can be repeated. `/docs/web-shop.md` shows how they \
    fit together, and `/openapi.json` has the whole API.";

const SKU: &str = "CANDLE-FIG";
const CREATED_AT: &str = "2027-01-04T09:12:44Z";

/// The path, the method and the example of the body of each operation.
fn operations() -> [(&'static str, &'static str, Option<Value>); 5] {
    let lines = json!([{ "sku": SKU, "quantity": 1 }]);
    // Postman sends the report first, and a hold with a lower revision would be refused.
    let order = json!({ "created_at": CREATED_AT, "revision": 1, "lines": lines });
    let item = json!({
        "sku": "CANDLE-PINE", "title": "Pine candle", "topic": "Light", "price_cents": 1450,
        "stock": 20,
    });
    [
        (paths::STOCK, "get", None),
        (paths::CHANNEL_ORDER_HOLD, "put", Some(order.clone())),
        (paths::CHANNEL_ORDER, "put", Some(order)),
        (paths::CHANNEL_ORDERS, "get", None),
        (paths::ITEMS_BATCH, "post", Some(json!({ "items": [item] }))),
    ]
}

/// The example of a parameter; `None` leaves the parameter out.
fn example_of(parameter: &Value) -> Option<Value> {
    match parameter["name"].as_str()? {
        "reference" => Some(json!("trial:1")),
        "skus" => Some(json!(format!("{SKU},MUG-BLUE"))),
        "since" => Some(json!("")),
        "limit" => Some(json!(100)),
        _ => None,
    }
}

/// The short document for the finished whole one.
pub(super) fn of(whole: &Value) -> Value {
    let mut document = json!({
        "openapi": whole["openapi"],
        "info": {
            "title": "Pygmy for shops",
            "version": whole["info"]["version"],
            "description": DESCRIPTION,
        },
        "servers": [{ "url": "http://127.0.0.1:8080", "description": "The store of `pygmy up`." }],
        "security": [{ "token": [] }],
        "components": { "securitySchemes": whole["components"]["securitySchemes"] },
    });
    let mut schemas = whole["components"]["schemas"].clone();
    // These fields of a problem belong to other calls, and need a third of all schemas.
    let problem = schemas["Problem"]["properties"].as_object_mut().expect("it is an object");
    problem.retain(|name, _| !["order", "columns"].contains(&name.as_str()));
    for (path, method, body) in operations() {
        let mut operation = shortened(whole, &whole["paths"][path][method]);
        if let Some(example) = body {
            let media = &mut operation["requestBody"]["content"]["application/json"];
            let name = schema_name(&media["schema"]).expect("a body has a named schema");
            schemas[name]["default"] = example.clone();
            media["example"] = example;
        }
        document["paths"][path][method] = operation;
    }
    let mut used = Map::new();
    add_schemas(&schemas, &document["paths"], &mut used);
    document["components"]["schemas"] = used.into();
    document
}

fn shortened(whole: &Value, operation: &Value) -> Value {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let parameters = parameters.filter_map(|parameter| {
        let mut parameter = resolved(whole, parameter).clone();
        let example = example_of(&parameter)?;
        parameter["schema"]["default"] = example.clone();
        parameter["example"] = example;
        Some(parameter)
    });
    let success = &operation["responses"]["200"];
    let problem = json!({ "$ref": "#/components/schemas/Problem" });
    let mut short = json!({
        "operationId": operation["operationId"],
        "summary": operation["summary"],
        "description": operation["description"],
        "parameters": Vec::from_iter(parameters),
        "responses": {
            "200": { "description": success["description"], "content": success["content"] },
            "default": {
                "description": "A refusal or a fault. Repeat the call if `retryable` is true.",
                "content": { CONTENT_TYPE_PROBLEM: { "schema": problem } },
            },
        },
    });
    if let Some(body) = operation.get("requestBody") {
        short["requestBody"] = body.clone();
    }
    short
}

/// The component to which a part refers, or else the part itself.
fn resolved<'a>(whole: &'a Value, part: &'a Value) -> &'a Value {
    let pointer = part["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
    pointer.and_then(|pointer| whole.pointer(pointer)).unwrap_or(part)
}

fn schema_name(part: &Value) -> Option<&str> {
    part["$ref"].as_str()?.strip_prefix("#/components/schemas/")
}

/// Adds all schemas that a part needs.
fn add_schemas(all: &Value, part: &Value, used: &mut Map<String, Value>) {
    if let Some(name) = schema_name(part).filter(|name| !used.contains_key(*name)) {
        used.insert(name.to_owned(), all[name].clone());
        add_schemas(all, &all[name], used);
    }
    match part {
        Value::Object(fields) => fields.values().for_each(|one| add_schemas(all, one, used)),
        Value::Array(parts) => parts.iter().for_each(|one| add_schemas(all, one, used)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
