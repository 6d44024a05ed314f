//! Completes the generated document: headers that all endpoints have, formats of numbers and times,
//! examples, and shared components.

use std::collections::BTreeMap;

use pygmy_client::api::{Identity, Scope};
use pygmy_http::{
    access::authorize,
    endpoints,
    problem::{CONTENT_TYPE_PROBLEM, Code},
};
use serde_json::{Map, Value, json};

use super::{descriptions, examples};

/// The methods that a path can have operations for.
const METHODS: [&str; 7] = ["get", "put", "post", "delete", "options", "head", "patch"];

/// A text without control characters.
const TEXT_PATTERN: &str = r"^[^\x00-\x1f\x7f-\x9f]+$";

/// The headers of replies that many endpoints have: name, type and description.
const HEADERS: [(&str, &str, &str); 10] = [
    ("X-Request-Id", "string", "The id of the request."),
    (
        "Pygmy-Node",
        "string",
        "The name of the node or facade that replied. It is missing if the connection or the \
         header section of the request was refused.",
    ),
    (
        "Pygmy-Index",
        "integer",
        "The log index that the reply reflects, or at which the write was applied.",
    ),
    (
        "Pygmy-Staleness-Ms",
        "integer",
        "For stale reads: the age of the state in milliseconds. The reply reflects every write \
         that was confirmed earlier than that.",
    ),
    (
        "Age",
        "integer",
        "For replies from the cache of a facade: seconds since the reply was stored.",
    ),
    ("X-Cache", "string", "`HIT`: the reply is from the cache of a facade."),
    (
        "Idempotent-Replayed",
        "string",
        "`true`: this is the reply to an earlier request with the same key.",
    ),
    ("Idempotency-Key", "string", "With the outcome `unknown`: the key for a retry."),
    ("Pygmy-Retry-Since", "integer", "With the outcome `unknown`: the value for a retry."),
    ("Pygmy-Recorded", "string", "`true`: the refusal holds for all attempts with this key."),
];

/// Completes the document. Parts that several operations have are moved to the components, which
/// makes it a third as long and gives generated clients one type for each of them.
pub(super) fn finish(mut document: Value) -> Value {
    let paths = document.get_mut("paths").and_then(Value::as_object_mut);
    for (path, item) in paths.into_iter().flatten() {
        for method in METHODS {
            if let Some(operation) = item.get_mut(method) {
                add_security(method, path, operation);
                finish_operation(path, operation);
            }
        }
    }
    let headers =
        HEADERS.map(|(name, kind, description)| (name.to_owned(), header(kind, description)));
    document["components"]["headers"] = Value::Object(headers.into_iter().collect());
    let schemas = document["components"]["schemas"].as_object_mut().into_iter().flatten();
    // Released documents have no pattern for the name of a member.
    schemas.filter(|(name, _)| *name != "MemberChange").for_each(|(_, it)| add_text_patterns(it));
    finish_schemas(&mut document);
    let codes = Code::ALL.into_iter().map(Code::as_str);
    let codes = codes.map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ");
    let code = &mut document["components"]["schemas"]["Problem"]["properties"]["code"];
    let description = code["description"].as_str().unwrap_or_default();
    code["description"] = json!(format!("{description} Those of this version: {codes}."));
    share(&mut document, "parameters", |parameter| parameter["name"].as_str().map(str::to_owned));
    share(&mut document, "responses", |response| {
        // The description of an error begins with its first code.
        response["content"].get(CONTENT_TYPE_PROBLEM)?;
        response["description"].as_str()?.split('`').nth(1).map(str::to_owned)
    });
    document["components"]["securitySchemes"]["token"] =
        json!({ "type": "http", "scheme": "bearer", "description": "From `pygmy token create`." });
    // For the operations that need no token.
    document["security"] = json!([]);
    document
}

/// Names each scope that allows an operation, and the errors without one. The token is optional,
/// because a store may require none.
fn add_security(method: &str, path: &str, operation: &mut Value) {
    let method = method.to_uppercase().parse().expect("it is one of METHODS");
    let endpoint = endpoints::find(&method, path).endpoint;
    let Some(scope) = endpoint.scope() else { return };
    let allows = |other: &Scope| authorize(&Identity::new(None, &[*other]), &endpoint).is_ok();
    let others = Scope::ALL.iter().copied().filter(|other| *other != scope && allows(other));
    let alternatives = [scope].into_iter().chain(others).map(|one| json!({ "token": [one] }));
    operation["security"] = alternatives.chain([json!({})]).collect();
    for code in [Code::Unauthenticated, Code::Forbidden] {
        let response = &mut operation["responses"][code.status().as_str()];
        let others = response["description"].as_str().map(|text| format!("{text}. "));
        let (others, name, title) = (others.unwrap_or_default(), code.as_str(), code.title());
        response["description"] = json!(format!("{others}`{name}`: {title}"));
        response["content"][CONTENT_TYPE_PROBLEM]["schema"] =
            json!({ "$ref": "#/components/schemas/Problem" });
    }
}

fn finish_operation(path: &str, operation: &mut Value) {
    let has = |name: &str| {
        let parameters = operation["parameters"].as_array();
        parameters.is_some_and(|all| all.iter().any(|parameter| parameter["name"] == name))
    };
    let (is_read, is_write) = (has("consistency"), has("Idempotency-Key"));
    let in_path = path.split('{').skip(1).filter_map(|rest| rest.split_once('}'));
    for (name, _) in in_path {
        debug_assert!(has(name), "{path} does not describe {name}");
    }
    let id = operation["operationId"].as_str().unwrap_or_default().to_owned();
    let request_id = json!({
        "name": "X-Request-Id",
        "in": "header",
        "required": false,
        "description": "A request id from the client: 1 to 128 visible ASCII characters. An \
            invalid one is replaced.",
        "schema": { "type": "string" },
    });
    if let Some(object) = operation.as_object_mut() {
        let parameters = object.entry("parameters").or_insert_with(|| json!([]));
        for parameter in parameters.as_array_mut().into_iter().flatten() {
            if parameter["in"] == "path" {
                parameter["example"] = examples::path_parameter(&id, &parameter["name"]);
            }
            name_consistency(parameter);
        }
        parameters.as_array_mut().into_iter().for_each(|all| all.push(request_id.clone()));
    }
    let media = operation.pointer_mut("/requestBody/content").and_then(Value::as_object_mut);
    for (kind, media) in media.into_iter().flatten() {
        // utoipa describes an optional body as one that can be null, which is wrong.
        let shapes = media.pointer("/schema/oneOf").and_then(Value::as_array);
        let mut shapes = shapes.into_iter().flatten().filter(|shape| shape["type"] != "null");
        if let (Some(shape), None) = (shapes.next().cloned(), shapes.next()) {
            media["schema"] = shape;
        }
        if let Some(example) = examples::body(&id, kind) {
            media["example"] = example;
        }
    }
    let responses = operation.get_mut("responses").and_then(Value::as_object_mut);
    for (status, response) in responses.into_iter().flatten() {
        let Some(response) = response.as_object_mut() else { continue };
        let headers = response.entry("headers").or_insert_with(|| json!({}));
        let mut add = |names: &[&str]| {
            for name in names {
                headers[*name] = json!({ "$ref": format!("#/components/headers/{name}") });
            }
        };
        add(&["X-Request-Id", "Pygmy-Node", "Pygmy-Index"]);
        if is_read && status == "200" {
            add(&["Pygmy-Staleness-Ms", "Age", "X-Cache"]);
        }
        if is_write && !status.starts_with('5') {
            add(&["Idempotent-Replayed"]);
        }
        if is_write && !status.starts_with('2') {
            add(&["Idempotency-Key", "Pygmy-Retry-Since"]);
        }
        if is_write && status.starts_with('4') {
            add(&["Pygmy-Recorded"]);
        }
    }
}

/// Gives the consistency levels their common type.
fn name_consistency(parameter: &mut Value) {
    let name = parameter["name"].as_str().unwrap_or_default().to_lowercase();
    if name == "consistency" || name == "pygmy-consistency" {
        let default = parameter["schema"]["default"].take();
        parameter["schema"] =
            json!({ "$ref": "#/components/schemas/Consistency", "default": default });
    }
}

fn header(kind: &str, description: &str) -> Value {
    let schema = match kind {
        "integer" => json!({ "type": kind, "format": "int64", "minimum": 0 }),
        _ => json!({ "type": kind }),
    };
    json!({ "schema": schema, "description": description })
}

/// A field with `min_length` and `max_length` is a text in the sense of `Validator::check_text`,
/// unless it has a pattern of its own.
fn add_text_patterns(value: &mut Value) {
    match value {
        Value::Object(it) if it.contains_key("minLength") && it.contains_key("maxLength") => {
            it.entry("pattern").or_insert_with(|| json!(TEXT_PATTERN));
        }
        Value::Object(object) => object.values_mut().for_each(add_text_patterns),
        Value::Array(array) => array.iter_mut().for_each(add_text_patterns),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn finish_schemas(value: &mut Value) {
    match value {
        Value::Object(object) => {
            if let Some(Value::String(description)) = object.get_mut("description") {
                *description = descriptions::from_comment(description);
            }
            finish_schema(object);
            object.values_mut().for_each(finish_schemas);
        }
        Value::Array(array) => array.iter_mut().for_each(finish_schemas),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Completes a schema; has no effect on other objects.
///
/// - Unsigned integers have the format `int64` and its maximum, because generators know no other
///   format of 64 bits. The store also accepts the larger numbers that a `u64` can hold.
/// - Times have the format `date-time`.
/// - `maxLength` counts characters, and the store counts bytes.
fn finish_schema(schema: &mut Map<String, Value>) {
    let is_64_bits = schema.get("format").is_some_and(|format| format == "int64");
    let is_unsigned = schema.get("minimum").and_then(Value::as_i64).is_some_and(|min| min >= 0);
    if is_64_bits && is_unsigned {
        schema.entry("maximum").or_insert_with(|| json!(i64::MAX));
    }
    let description = schema.get("description").and_then(Value::as_str).unwrap_or_default();
    if schema.contains_key("type") && description.contains("RFC 3339") {
        schema.insert("format".to_owned(), json!("date-time"));
    } else if let Some(bytes) = schema.get("maxLength") {
        let description = format!("{description} At most {bytes} bytes in UTF-8.");
        schema.insert("description".to_owned(), json!(description.trim_start()));
    }
}

/// Moves the parts that several operations have to the components. `name_of` returns the name of a
/// part, or `None` if it stays in its place. Parts of one name that differ get numbers.
fn share(document: &mut Value, kind: &str, name_of: impl Fn(&Value) -> Option<String>) {
    let paths = document["paths"].as_object_mut().into_iter().flatten();
    let operations = paths.filter_map(|(_, item)| item.as_object_mut()).flatten();
    let mut parts: Vec<(String, &mut Value)> = Vec::new();
    for (_, operation) in operations {
        let all: Vec<&mut Value> = match operation.get_mut(kind) {
            Some(Value::Array(all)) => all.iter_mut().collect(),
            Some(Value::Object(all)) => all.values_mut().collect(),
            Some(_) | None => Vec::new(),
        };
        parts.extend(all.into_iter().filter_map(|part| Some((name_of(part)?, part))));
    }
    let mut uses: BTreeMap<String, usize> = BTreeMap::new();
    for (_, part) in &parts {
        *uses.entry(part.to_string()).or_default() += 1;
    }
    let mut shared = Map::new();
    for (base, part) in parts {
        if uses[&part.to_string()] == 1 {
            continue;
        }
        let mut name = base.clone();
        let mut number = 1;
        while shared.get(&name).is_some_and(|other| *other != *part) {
            number += 1;
            name = format!("{base}.{number}");
        }
        let reference = json!({ "$ref": format!("#/components/{kind}/{name}") });
        shared.insert(name, std::mem::replace(part, reference));
    }
    document["components"][kind] = Value::Object(shared);
}
