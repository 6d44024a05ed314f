//! Compares two OpenAPI documents and finds changes that break a program written for the first one.
//!
//! Requests and replies have opposite rules. A valid request must stay valid, so limits may only
//! widen. A reply must keep every field that a program may read, so fields may only be added.

use std::{collections::BTreeSet, sync::LazyLock};

use serde_json::{Map, Value, json};

const METHODS: [&str; 7] = ["get", "put", "post", "delete", "options", "head", "patch"];

/// The keywords that are compared, or that do not affect a program.
const KEYWORDS: [&str; 23] = [
    "$ref",
    "additionalProperties",
    "default",
    "deprecated",
    "description",
    "enum",
    "example",
    "examples",
    "format",
    "items",
    "maxItems",
    "maxLength",
    "maxProperties",
    "maximum",
    "minItems",
    "minLength",
    "minimum",
    "oneOf",
    "pattern",
    "properties",
    "propertyNames",
    "required",
    "type",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Direction {
    Request,
    Reply,
}
use Direction::{Reply, Request};

/// Whether both patterns are lists of words, as in `^(a|b)$`, and the new one has the old words.
fn has_all_words(old: &Value, new: &Value) -> bool {
    fn words(pattern: &Value) -> Option<Vec<&str>> {
        let list = pattern.as_str()?.strip_prefix("^(")?.strip_suffix(")$")?;
        let is_plain = list.chars().all(|it| it.is_ascii_lowercase() || "_|".contains(it));
        is_plain.then(|| list.split('|').collect())
    }
    let both = words(old).zip(words(new));
    both.is_some_and(|(old, new)| old.iter().all(|word| new.contains(word)))
}

/// Lists each change in `today` that breaks a program written for `released`, with its place.
pub(crate) fn breaks(released: &Value, today: &Value) -> Vec<String> {
    let (released, today) = (plain(released), plain(today));
    let (released, today) = (&released, &today);
    let mut comparison =
        Comparison { released, today, found: Vec::new(), compared: BTreeSet::new() };
    comparison.documents();
    comparison.found
}

/// A document in which each shared part is in its place, and in which different descriptions of the
/// same JSON or the same URL are equal.
fn plain(document: &Value) -> Value {
    let mut plain = document.clone();
    simplify(&mut plain, document);
    plain
}

fn simplify(value: &mut Value, document: &Value) {
    if let Some(place) = value["$ref"].as_str() {
        // References to schemas stay, because generated clients name their types after them.
        let is_named = place.starts_with("#/components/schemas/") && object(value).len() == 1;
        if !is_named {
            let mut part = document.pointer(&place[1..]).cloned().unwrap_or_default();
            let others = object(value).iter().filter(|(keyword, _)| *keyword != "$ref");
            others.for_each(|(keyword, other)| part[keyword] = other.clone());
            *value = part;
        }
    }
    if value["in"] == "query" && value["schema"]["type"] == "boolean" {
        value["schema"] = json!({ "type": "string", "enum": ["true", "false"] });
    }
    if value["format"] == "uint64" {
        value["format"] = json!("int64");
        if value["maximum"] == json!(u64::MAX) {
            value["maximum"] = json!(i64::MAX);
        }
    }
    match value {
        Value::Object(fields) => {
            fields.values_mut().for_each(|field| simplify(field, document));
        }
        Value::Array(values) => values.iter_mut().for_each(|value| simplify(value, document)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

struct Comparison<'a> {
    released: &'a Value,
    today: &'a Value,
    found: Vec<String>,
    /// Named schemas are compared once for each direction, because they may be recursive.
    compared: BTreeSet<(String, Direction)>,
}

impl<'a> Comparison<'a> {
    fn report(&mut self, place: &str, what: impl std::fmt::Display) {
        self.found.push(format!("{place}: {what}"));
    }

    /// Returns the value, and reports it if it is missing.
    fn expect(&mut self, place: &str, value: Option<&'a Value>) -> Option<&'a Value> {
        if value.is_none() {
            self.report(place, "is missing");
        }
        value
    }

    fn documents(&mut self) {
        let (released, today) = (self.released, self.today);
        for (path, old) in object(&released["paths"]) {
            let Some(new) = self.expect(path, today["paths"].get(path)) else { continue };
            for method in METHODS {
                let Some(old) = old.get(method) else { continue };
                let place = format!("{} {path}", method.to_uppercase());
                if let Some(new) = self.expect(&place, new.get(method)) {
                    self.operation(&place, old, new);
                }
            }
        }
        for name in object(&released["components"]["schemas"]).keys() {
            if today["components"]["schemas"].get(name).is_none() {
                self.report("schemas", format!("schema {name} is missing"));
            }
        }
    }

    fn operation(&mut self, place: &str, old: &'a Value, new: &'a Value) {
        let id = |operation: &Value| operation["operationId"].as_str().unwrap_or("").to_owned();
        if id(old) != id(new) {
            self.report(place, format!("operation id {} is now {}", id(old), id(new)));
        }
        for tag in texts(&old["tags"]).difference(&texts(&new["tags"])) {
            self.report(place, format!("tag {tag} is missing"));
        }
        self.parameters(place, list(&old["parameters"]), list(&new["parameters"]));
        self.request_body(&format!("{place}: request body"), old, new);
        for (status, old) in object(&old["responses"]) {
            let place = format!("{place}: response {status}");
            let Some(new) = self.expect(&place, new["responses"].get(status)) else { continue };
            self.response(&place, old, new);
        }
    }

    fn parameters(&mut self, place: &str, old: &'a [Value], new: &'a [Value]) {
        // Names of headers are case-insensitive.
        let key = |parameter: &Value| {
            let (kind, name) = (parameter["in"].as_str(), parameter["name"].as_str());
            let (kind, name) = (kind.unwrap_or("").to_owned(), name.unwrap_or(""));
            let name = if kind == "header" { name.to_lowercase() } else { name.to_owned() };
            (kind, name)
        };
        let title = |parameter: &Value| {
            let text = |field: &str| parameter[field].as_str().unwrap_or("").to_owned();
            format!("{place}: {} parameter {}", text("in"), text("name"))
        };
        let is_required = |parameter: &Value| parameter["required"] == true;
        for old in old {
            let place = title(old);
            let new = new.iter().find(|new| key(new) == key(old));
            let Some(new) = self.expect(&place, new) else { continue };
            if is_required(new) && !is_required(old) {
                self.report(&place, "is now required");
            }
            self.schema(&place, &old["schema"], &new["schema"], Request);
        }
        for new in new.iter().filter(|new| is_required(new)) {
            if !old.iter().any(|old| key(old) == key(new)) {
                self.report(&title(new), "is new and required");
            }
        }
    }

    fn request_body(&mut self, place: &str, old: &'a Value, new: &'a Value) {
        let (old, new) = (old.get("requestBody"), new.get("requestBody"));
        let is_required = |body: Option<&Value>| body.is_some_and(|body| body["required"] == true);
        if is_required(new) && !is_required(old) {
            self.report(place, "is now required");
        }
        if let Some(old) = old
            && let Some(new) = self.expect(place, new)
        {
            self.content(place, old, new, Request);
        }
    }

    fn response(&mut self, place: &str, old: &'a Value, new: &'a Value) {
        for (name, old) in object(&old["headers"]) {
            let place = format!("{place}: header {name}");
            let mut headers = object(&new["headers"]).iter();
            let new = headers.find(|(other, _)| other.eq_ignore_ascii_case(name));
            if let Some(new) = self.expect(&place, new.map(|(_, new)| new)) {
                self.schema(&place, &old["schema"], &new["schema"], Reply);
            }
        }
        for code in codes(old).difference(&codes(new)) {
            self.report(place, format!("error code {code} is missing"));
        }
        self.content(place, old, new, Reply);
    }

    fn content(&mut self, place: &str, old: &'a Value, new: &'a Value, direction: Direction) {
        for (media_type, old) in object(&old["content"]) {
            let place = format!("{place}: {media_type}");
            if let Some(new) = self.expect(&place, new["content"].get(media_type)) {
                self.schema(&place, &old["schema"], &new["schema"], direction);
            }
        }
    }

    fn schema(&mut self, place: &str, old: &'a Value, new: &'a Value, direction: Direction) {
        let (Some(name), other) = (reference(old), reference(new)) else {
            return self.shape(place, old, self.resolved(new), direction);
        };
        if other != Some(name) {
            // Generated clients name their types after schemas.
            let other = other.unwrap_or("without a name");
            return self.report(place, format!("schema {name} is now {other}"));
        }
        if self.compared.insert((name.to_owned(), direction)) {
            let schema = |document: &'a Value| &document["components"]["schemas"][name];
            let (old, new) = (schema(self.released), schema(self.today));
            self.shape(name, old, new, direction);
        }
    }

    fn resolved(&self, schema: &'a Value) -> &'a Value {
        match reference(schema) {
            Some(name) => &self.today["components"]["schemas"][name],
            None => schema,
        }
    }

    /// Compares two schemas after their references are resolved.
    fn shape(&mut self, place: &str, old: &'a Value, new: &'a Value, direction: Direction) {
        if old.get("oneOf").is_some() || new.get("oneOf").is_some() {
            return self.alternatives(place, old, new, direction);
        }
        for keyword in object(new).keys().filter(|keyword| !KEYWORDS.contains(&keyword.as_str())) {
            self.report(place, format!("keyword {keyword} is unknown to this comparison"));
        }
        self.types(place, old, new, direction);
        self.values(place, old, new, direction);
        for keyword in ["format", "pattern"] {
            let (was, is) = (&old[keyword], &new[keyword]);
            let may_go =
                direction == Request && is.is_null() || direction == Reply && was.is_null();
            let has_grown = direction == Request && has_all_words(was, is);
            if was != is && !may_go && !has_grown {
                self.report(place, format!("{keyword} {was} is now {is}"));
            }
        }
        if direction == Request {
            self.limits(place, old, new);
        }
        self.fields(place, old, new, direction);
        if old.get("items").is_some() {
            self.schema(&format!("{place}[]"), &old["items"], &new["items"], direction);
        }
    }

    /// Pairs alternatives by the name of their schema or their type.
    fn alternatives(&mut self, place: &str, old: &'a Value, new: &'a Value, direction: Direction) {
        let all = |schema: &'a Value| match schema.get("oneOf").and_then(Value::as_array) {
            Some(all) => all.iter().collect(),
            None => vec![schema],
        };
        let key = |schema: &Value| match reference(schema) {
            Some(name) => name.to_owned(),
            None => schema["type"].to_string(),
        };
        let (old, new) = (all(old), all(new));
        for old in &old {
            match new.iter().find(|new| key(new) == key(old)) {
                Some(new) => self.schema(place, old, new, direction),
                None if direction == Request => {
                    self.report(place, format!("{} is refused", key(old)));
                }
                None => {}
            }
        }
        for new in new.iter().filter(|_| direction == Reply) {
            if !old.iter().any(|old| key(old) == key(new)) {
                self.report(place, format!("may now be {}", key(new)));
            }
        }
    }

    fn types(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        // A schema without a type allows every type.
        let types = |schema: &Value| match &schema["type"] {
            Value::String(one) => BTreeSet::from([one.clone()]),
            several => texts(several),
        };
        let (was, is) = (types(old), types(new));
        let holds = match direction {
            Request => is.is_empty() || !was.is_empty() && was.is_subset(&is),
            Reply => was.is_empty() || !is.is_empty() && is.is_subset(&was),
        };
        if !holds {
            self.report(place, format!("type {} is now {}", old["type"], new["type"]));
        }
    }

    fn values(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        let (was, is) = (list(&old["enum"]), list(&new["enum"]));
        match (was.is_empty(), is.is_empty(), direction) {
            (true, false, Request) => self.report(place, "only some values are accepted now"),
            (false, true, Reply) => self.report(place, "may now have any value"),
            (_, true, _) | (true, _, Reply) => {}
            (false, false, _) => {
                for value in was.iter().filter(|value| !is.contains(value)) {
                    let what = if direction == Request { "refused" } else { "missing" };
                    self.report(place, format!("value {value} is {what}"));
                }
                for value in is.iter().filter(|value| direction == Reply && !was.contains(value)) {
                    self.report(
                        place,
                        format!("value {value} is new, and released programs do not know it"),
                    );
                }
            }
        }
    }

    /// Compares the limits of a value in a request, and its default.
    fn limits(&mut self, place: &str, old: &Value, new: &Value) {
        let lower = ["minimum", "minLength", "minItems"].map(|keyword| (keyword, f64::gt as Is));
        let upper = ["maximum", "maxLength", "maxItems", "maxProperties"]
            .map(|keyword| (keyword, f64::lt as Is));
        for (keyword, is_narrower) in lower.into_iter().chain(upper) {
            let Some(is) = new[keyword].as_f64() else { continue };
            if old[keyword].as_f64().is_none_or(|was| is_narrower(&is, &was)) {
                self.report(place, format!("{keyword} {} is now {}", old[keyword], new[keyword]));
            }
        }
        if old.get("default").is_some() && old["default"] != new["default"] {
            self.report(place, format!("default {} is now {}", old["default"], new["default"]));
        }
    }

    fn fields(&mut self, place: &str, old: &'a Value, new: &'a Value, direction: Direction) {
        for (name, old) in object(&old["properties"]) {
            match new["properties"].get(name) {
                Some(new) => self.schema(&format!("{place}.{name}"), old, new, direction),
                None => self.report(place, format!("field {name} is missing")),
            }
        }
        let (was, is) = (texts(&old["required"]), texts(&new["required"]));
        match direction {
            Request => {
                for name in is.difference(&was) {
                    self.report(place, format!("field {name} is now required"));
                }
            }
            Reply => {
                for name in was.difference(&is) {
                    self.report(place, format!("field {name} may now be missing"));
                }
            }
        }
        let (was, is) = (&old["additionalProperties"], &new["additionalProperties"]);
        match direction {
            Request if *is == false && *was != false => {
                self.report(place, "unknown fields are refused");
            }
            Reply if *was == false => {
                let new = object(&new["properties"]).keys();
                for name in new.filter(|name| old["properties"].get(name).is_none()) {
                    self.report(
                        place,
                        format!("field {name} is new, and released programs refuse it"),
                    );
                }
            }
            Request | Reply if was.is_object() => {
                self.schema(&format!("{place}.*"), was, is, direction);
            }
            Request | Reply => {}
        }
    }
}

type Is = fn(&f64, &f64) -> bool;

fn object(value: &Value) -> &Map<String, Value> {
    static EMPTY: LazyLock<Map<String, Value>> = LazyLock::new(Map::new);
    value.as_object().unwrap_or(&EMPTY)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn texts(value: &Value) -> BTreeSet<String> {
    list(value).iter().filter_map(|text| text.as_str().map(str::to_owned)).collect()
}

/// The name of the schema to which a reference points.
fn reference(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.strip_prefix("#/components/schemas/")
}

/// The error codes of a response, which its description lists as "`code`: Title".
fn codes(response: &Value) -> BTreeSet<String> {
    if response["content"].get("application/problem+json").is_none() {
        return BTreeSet::new();
    }
    let description = response["description"].as_str().unwrap_or("");
    let codes = description.split('`').skip(1).step_by(2);
    codes.map(str::to_owned).collect()
}
