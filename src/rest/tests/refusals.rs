//! Invalid requests: each error names its place, and none makes a log entry.

use http::header::{ACCEPT, ALLOW, CONTENT_TYPE};
use pygmy_client::api::{TITLE_BYTES_MAX, WriteOutcome, header};
use pygmy_http::problem::Code;
use serde_json::json;

use crate::fixtures::store::{Store, TestRequest, buy, get, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// Sends a request that must be refused with errors at these places and without a log entry.
async fn expect(
    store: &Store,
    request: TestRequest,
    code: Code,
    outcome: Option<WriteOutcome>,
    at: &[&str],
) {
    let before = store.position();
    let reply = store.send(request).await;
    let problem = reply.problem(code, outcome);
    let pointers: Vec<_> = problem.errors.iter().map(|error| error.pointer.as_str()).collect();
    assert_eq!(pointers, at, "{problem:?}");
    assert!(problem.errors.iter().all(|error| !error.detail.is_empty()), "{problem:?}");
    assert_eq!(store.position(), before, "the log has a new entry: {problem:?}");
}

#[tokio::test]
async fn exceeded_limit_is_a_field() {
    let store = Store::start().await;
    let item = |title: &str| json!({"title": title, "topic": "T", "price_cents": 5, "stock": 1});
    store.send(put("/v1/items/900", &item("Lamp"))).await;
    let hold = json!({"lines": [{"item": 900, "quantity": 1}], "ttl_seconds": 30_000_000});
    for (request, pointer, max) in [
        (put("/v1/items/900", &item(&"x".repeat(9999))), "/title", TITLE_BYTES_MAX),
        (post("/v1/reservations", &hold), "/ttl_seconds", 86_400),
    ] {
        let limits = &store.send(request).await.json()["limits"];
        assert_eq!(*limits, json!([{"pointer": pointer, "min": 1, "max": max}]));
    }
}

#[tokio::test]
async fn malformed_body_is_refused_with_its_place() {
    let store = Store::start().await;
    let orders: &[(&str, &str)] = &[
        ("", ""),
        ("{", ""),
        ("nonsense", ""),
        ("[]", ""),
        ("null", ""),
        // serde would accept an array of the fields instead of an object.
        ("[[[1, 1]]]", ""),
        (r#"{"lines": [[1, 1]]}"#, "/lines/0"),
        ("{}", ""),
        (r#"{"lines": 5}"#, "/lines"),
        (r#"{"lines": [5]}"#, "/lines/0"),
        (r#"{"lines": [{"item": 1}]}"#, "/lines/0"),
        (r#"{"lines": [{"item": "1", "quantity": 1}]}"#, "/lines/0/item"),
        (r#"{"lines": [{"item": -1, "quantity": 1}]}"#, "/lines/0/item"),
        (r#"{"lines": [{"item": 1, "quantity": 1.5}]}"#, "/lines/0/quantity"),
        (r#"{"lines": [{"item": 1, "quantity": 1e2}]}"#, "/lines/0/quantity"),
        (r#"{"lines": [{"item": 1, "quantity": -1}]}"#, "/lines/0/quantity"),
        (r#"{"lines": [{"item": 1, "quantity": null}]}"#, "/lines/0/quantity"),
        (r#"{"lines": [{"item": 18446744073709551616, "quantity": 1}]}"#, "/lines/0/item"),
        (r#"{"lines": [{"item": 1, "quantity": 1, "price": 1}]}"#, "/lines/0/price"),
        (r#"{"lines": [{"item": 1, "item": 1, "quantity": 1}]}"#, "/lines/0"),
        (
            r#"{"lines": [{"item": 1, "quantity": 1}, {"item": true, "quantity": 1}]}"#,
            "/lines/1/item",
        ),
        (r#"{"lines": [], "customer": 7}"#, "/customer"),
        (r#"{"lines": [], "a/b~c": 7}"#, "/a~1b~0c"),
        (r#"{"lines": [{"item": 1, "quantity": 1}]} x"#, ""),
        (r#"{"lines": [{"item": 1, "quantity": 1}]}{}"#, ""),
    ];
    for (body, place) in orders {
        expect(
            &store,
            request("POST", "/v1/orders").json(body),
            Code::Malformed,
            NOT_APPLIED,
            &[place],
        )
        .await;
    }
    let not_text = request("POST", "/v1/orders")
        .header(CONTENT_TYPE.as_str(), "application/json")
        .body(b"{\"lines\": \"\xff\"}".to_vec());
    expect(&store, not_text, Code::Malformed, NOT_APPLIED, &["/lines"]).await;
    let deep = "[".repeat(100_000);
    let deep = format!("{{\"lines\": {deep}");
    expect(
        &store,
        request("POST", "/v1/orders").json(&deep),
        Code::Malformed,
        NOT_APPLIED,
        &["/lines/0"],
    )
    .await;

    let items: &[(&str, &str, &str, &str)] = &[
        ("PUT", "/v1/items/9", r#"{"topic": "A", "price_cents": 1}"#, ""),
        ("PUT", "/v1/items/9", r#"{"title": 1, "topic": "A", "price_cents": 1}"#, "/title"),
        (
            "PUT",
            "/v1/items/9",
            r#"{"title": "T", "topic": "A", "price_cents": "1"}"#,
            "/price_cents",
        ),
        ("PUT", "/v1/items/9", r#"{"title": "T", "topic": "A", "price_cents": 1, "x": 9}"#, "/x"),
        ("POST", "/v1/items/1/stock", r#"{"delta": 1}"#, ""),
        ("POST", "/v1/items/1/stock", r#"{"delta": "1", "reason": "received"}"#, "/delta"),
        (
            "POST",
            "/v1/items/1/stock",
            r#"{"delta": 9223372036854775808, "reason": "received"}"#,
            "/delta",
        ),
        ("POST", "/v1/items/1/stock", r#"{"set": -1, "reason": "count"}"#, "/set"),
        ("POST", "/v1/items/1/stock", r#"{"delta": 1, "reason": "received", "x": 1}"#, "/x"),
    ];
    for (method, path, body, place) in items {
        expect(&store, request(method, path).json(body), Code::Malformed, NOT_APPLIED, &[place])
            .await;
    }
}

#[tokio::test]
async fn error_lists_all_invalid_values() {
    let store = Store::start().await;
    let bad_order = json!({
        "lines": [
            { "item": 1, "quantity": 0 },
            { "item": 1, "quantity": 1 },
            { "item": 1, "quantity": 1_000_001, "expected_price_cents": 1_000_000_000_001_u64 },
        ],
        "customer": "",
        "reference": "tab\there",
    });
    expect(
        &store,
        post("/v1/orders", &bad_order),
        Code::Invalid,
        NOT_APPLIED,
        &[
            "/lines/0/quantity",
            "/lines/2/quantity",
            "/lines/2/expected_price_cents",
            "/customer",
            "/reference",
        ],
    )
    .await;
    let no_lines = post("/v1/orders", &json!({ "lines": [] }));
    expect(&store, no_lines, Code::Invalid, NOT_APPLIED, &["/lines"]).await;
    let bad_item = json!({
        "title": "", "topic": "new\nline", "price_cents": 1_000_000_000_001_u64,
        "stock": 1_000_000_000_001_u64,
    });
    expect(
        &store,
        put("/v1/items/9", &bad_item),
        Code::Invalid,
        NOT_APPLIED,
        &["/title", "/topic", "/price_cents", "/stock"],
    )
    .await;

    for (body, places) in [
        (json!({ "reason": "received" }), &[""][..]),
        (json!({ "delta": 1, "set": 1, "reason": "received" }), &[""]),
        (json!({ "delta": 0, "reason": "correction" }), &["/delta"]),
        (json!({ "delta": 1, "reason": "theft" }), &["/reason"]),
        // Only the store itself uses this reason.
        (json!({ "delta": 1, "reason": "restock" }), &["/reason"]),
        (json!({ "delta": 1, "reason": "damaged" }), &["/delta"]),
        (json!({ "delta": -1, "reason": "received" }), &["/delta"]),
        (json!({ "delta": -1, "reason": "returned" }), &["/delta"]),
        (json!({ "set": 1, "reason": "received" }), &["/reason"]),
        (json!({ "delta": 1, "reason": "received", "reference": "" }), &["/reference"]),
        (
            json!({ "delta": 0, "reason": "no", "reference": "" }),
            &["/reason", "/reference", "/delta"],
        ),
    ] {
        let request = post("/v1/items/1/stock", &body);
        expect(&store, request, Code::Invalid, NOT_APPLIED, places).await;
    }
}

#[tokio::test]
async fn invalid_parameter_is_refused_by_name() {
    let store = Store::start().await;
    for (path, names) in [
        ("/v1/items?limit=0", &["limit"][..]),
        ("/v1/items?limit=1001", &["limit"]),
        ("/v1/items?limit=-1", &["limit"]),
        ("/v1/items?limit=many", &["limit"]),
        ("/v1/items?cursor=o1", &["cursor"]),
        ("/v1/items?cursor=i", &["cursor"]),
        ("/v1/items?cursor=ixyz", &["cursor"]),
        ("/v1/items?q=a+b+c+d+e+f+g+h+i+j+k", &["q"]),
        ("/v1/items?sort=stock", &["sort"]),
        ("/v1/items?in_stock=yes", &["in_stock"]),
        ("/v1/items?q=a&sort=x&in_stock=no", &["in_stock", "sort"]),
        ("/v1/items?consistency=strong", &["consistency"]),
        ("/v1/items?consistency=session&min_index=x", &["min_index"]),
        ("/v1/items?consistency=stale&max_staleness_ms=-1", &["max_staleness_ms"]),
        ("/v1/items?limit=1&limit=2", &["limit"]),
        ("/v1/items?colour=red", &["colour"]),
        ("/v1/items?limit=0&cursor=x&colour=red", &["limit", "cursor", "colour"]),
        ("/v1/items/1?limit=1", &["limit"]),
        ("/v1/topics?limit=1", &["limit"]),
        ("/v1/orders?limit=0", &["limit"]),
        ("/v1/orders?cursor=i1", &["cursor"]),
        ("/v1/orders?item=x", &["item"]),
        ("/v1/orders?status=lost", &["status"]),
        ("/v1/orders?from=yesterday", &["from"]),
        ("/v1/orders?to=2025-01", &["to"]),
        ("/v1/orders?to=2025-02-30", &["to"]),
        ("/v1/orders?item=", &["item"]),
        ("/v1/orders?sort=newest", &["sort"]),
        ("/v1/orders?sort=-id&cursor=o1", &["cursor"]),
        ("/v1/export?from=2025-01-31", &["from"]),
        ("/v1/items/1/ledger?cursor=i1", &["cursor"]),
        ("/v1/items/1/ledger?cursor=l1", &["cursor"]),
        ("/v1/items/1/ledger?cursor=l1-x", &["cursor"]),
        ("/v1/items/1/ledger?limit=0", &["limit"]),
        ("/v1/items/1/ledger?item=1", &["item"]),
        ("/v1/orders/1?x=1", &["x"]),
        ("/v1/changes?after=x", &["after"]),
        ("/v1/changes?after=", &["after"]),
        ("/v1/changes?kinds=item,book", &["kinds"]),
        ("/v1/changes?wait_ms=10001", &["wait_ms"]),
        ("/v1/changes?limit=0", &["limit"]),
        ("/v1/cluster?x=1", &["x"]),
        ("/v1/verify?x=1", &["x"]),
        ("/v1/items?utm_source=mail&colour=red", &["colour"]),
        ("/search/A/?x=1", &["x"]),
        ("/lookup/1/?consistency=strong", &["consistency"]),
    ] {
        expect(&store, get(path), Code::Malformed, None, names).await;
    }
    let header = get("/v1/items/1").header(header::CONSISTENCY, "strong");
    expect(&store, header, Code::Malformed, None, &["consistency"]).await;
    let header = get("/v1/items/1")
        .header(header::CONSISTENCY, "session")
        .header(header::MIN_INDEX, "newest");
    expect(&store, header, Code::Malformed, None, &["min_index"]).await;
    // The header must be valid even if the parameter has precedence.
    let both = get("/v1/items/1?consistency=stale&min_index=1")
        .header(header::CONSISTENCY, "strong")
        .header(header::MIN_INDEX, "newest");
    expect(&store, both, Code::Malformed, None, &["consistency", "min_index"]).await;
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let dry = post("/v1/orders?dry_run=true", &order);
    expect(&store, dry, Code::Malformed, NOT_APPLIED, &["dry_run"]).await;
    for (method, path) in [("GET", "/buy/1/?n=2"), ("POST", "/restock/?n=2")] {
        expect(&store, request(method, path), Code::Malformed, NOT_APPLIED, &["n"]).await;
    }
    for (name, value) in [("Idempotency-Key", "a b"), ("Pygmy-Timeout-Ms", "soon")] {
        let buy = request("GET", "/buy/none/").header(name, value);
        expect(&store, buy, Code::Malformed, NOT_APPLIED, &[name]).await;
    }
    for path in ["/search/%ff/", "/lookup/%ff"] {
        expect(&store, get(path), Code::Malformed, None, &[]).await;
    }
    for (method, path) in [("GET", "/buy/%ff/"), ("DELETE", "/invalidate/%ff/")] {
        expect(&store, request(method, path), Code::Malformed, NOT_APPLIED, &[]).await;
    }
}

/// Parameters that scripts, mails, advertisements and probes add to any URL.
#[tokio::test]
async fn tracking_parameters_are_ignored() {
    let store = Store::start().await;
    for path in [
        "/v1/items?_=1700000000&limit=1",
        "/v1/items/1?utm_source=mail&utm_medium=x&fbclid=abc",
        "/v1/items?_=1&_=2",
        "/lookup/1/?_=1",
        "/search/A/?gclid=1",
        "/buy/1/?utm_campaign=x",
        "/readyz?t=1",
        "/livez?t=1",
        "/clusterz?t=1",
    ] {
        assert_eq!(store.get(path).await.status, 200, "{path}");
    }
}

/// Search forms send all their fields. An empty customer is no such field: it is probably a mistake
/// of a program, and must not show the orders of all customers.
#[tokio::test]
async fn empty_form_fields_are_ignored() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 1)).await.status, 201);
    let all = store.get("/v1/items").await.json();
    let form = "/v1/items?q=&topic=&in_stock=&available_below=&sort=&limit=&cursor=";
    let form = store.get(form).await;
    assert_eq!((form.status.as_u16(), form.json()), (200, all));
    let form = store.get("/v1/orders?status=&from=&to=&sort=&limit=&cursor=").await.json();
    assert_eq!(form["orders"].as_array().map(Vec::len), Some(1));
    let ledger = store.get("/v1/items/1/ledger?limit=&cursor=").await.json();
    assert_eq!(ledger["rows"].as_array().map(Vec::len), Some(2));
    for path in ["/v1/orders?customer=", "/v1/items?sku="] {
        let page = store.get(path).await.json();
        let rows = page["orders"].as_array().or(page["items"].as_array());
        assert_eq!(rows.map(Vec::len), Some(0), "{path}");
    }
}

#[tokio::test]
async fn invalid_header_is_refused_by_name() {
    let store = Store::start().await;
    let item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    for (header, value, place) in [
        ("if-match", "5", "If-Match"),
        ("if-match", "\"5", "If-Match"),
        ("if-match", "\"\"", "If-Match"),
        ("if-match", "\"5\" \"6\"", "If-Match"),
        ("if-none-match", "\"5\"", "If-None-Match"),
        ("if-none-match", "", "If-None-Match"),
    ] {
        let request = put("/v1/items/1", &item).header(header, value);
        expect(&store, request, Code::Malformed, NOT_APPLIED, &[place]).await;
    }
    let both = put("/v1/items/1", &item).header("if-match", "*").header("if-none-match", "*");
    expect(&store, both, Code::Malformed, NOT_APPLIED, &["If-Match"]).await;
    // A change of stock never creates an item.
    let stock = json!({ "delta": 1, "reason": "received" });
    let creating = post("/v1/items/1/stock", &stock).header("if-none-match", "*");
    expect(&store, creating, Code::Malformed, NOT_APPLIED, &["If-None-Match"]).await;

    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    for key in ["", "two words", "ümlaut", "tab\tbed", &"k".repeat(256)] {
        for request in [
            post("/v1/orders", &order),
            put("/v1/items/1", &item),
            post("/v1/items/1/stock", &stock),
            request("POST", "/restock/"),
            get("/buy/1/"),
        ] {
            let request = request.key(key);
            expect(&store, request, Code::Malformed, NOT_APPLIED, &["Idempotency-Key"]).await;
        }
    }
    let two = post("/v1/orders", &order).key("one").key("two");
    expect(&store, two, Code::Malformed, NOT_APPLIED, &["Idempotency-Key"]).await;
}

#[tokio::test]
async fn unknown_path_or_object_is_a_problem() {
    let store = Store::start().await;
    for path in [
        "/nowhere",
        "/v1",
        "/v1/",
        "/v2/items",
        "/v1/items/",
        "/v1/items/99",
        "/v1/items/0",
        "/v1/items/one",
        "/v1/items/-1",
        "/v1/items/+1",
        "/v1/items/18446744073709551616",
        "/v1/items/1/pages",
        "/v1/orders/0",
        "/v1/orders/1",
        "/v1/orders/18446744073709551615",
        "/v1/orders/x",
        "/search",
        "/lookup/",
        "/lookup/1/2",
    ] {
        expect(&store, get(path), Code::NotFound, None, &[]).await;
    }
    let change = json!({ "delta": 1, "reason": "received" });
    let write = post("/v1/items/x/stock", &change);
    expect(&store, write, Code::NotFound, NOT_APPLIED, &[]).await;
    expect(&store, request("POST", "/v1/nowhere"), Code::NotFound, NOT_APPLIED, &[]).await;
}

#[tokio::test]
async fn wrong_method_reply_lists_allowed_methods() {
    let store = Store::start().await;
    for (path, takes, refused) in [
        ("/v1/items", "GET,HEAD,POST", &["PUT", "DELETE", "PATCH"][..]),
        ("/v1/items/1", "DELETE,GET,HEAD,PATCH,PUT", &["POST"]),
        ("/v1/items/1/prices", "GET,HEAD", &["POST", "DELETE"]),
        ("/v1/policy", "GET,HEAD,PUT", &["POST", "PATCH"]),
        ("/v1/policy/currency", "GET,HEAD,PUT", &["POST", "DELETE"]),
        ("/v1/cluster/maintenance", "POST", &["GET", "DELETE"]),
        ("/v1/items/1/stock", "POST", &["GET", "PUT", "DELETE"]),
        ("/v1/topics", "GET,HEAD", &["POST"]),
        ("/v1/orders", "GET,HEAD,POST", &["PUT", "DELETE"]),
        ("/v1/orders/1", "GET,HEAD,PATCH", &["POST", "PUT"]),
        ("/v1/changes", "GET,HEAD", &["POST"]),
        ("/v1/cluster", "GET,HEAD", &["POST", "PUT"]),
        ("/v1/verify", "GET,HEAD", &["POST"]),
        ("/livez", "GET,HEAD", &["POST"]),
        ("/readyz", "GET,HEAD", &["POST"]),
        ("/clusterz", "GET,HEAD", &["POST"]),
        ("/", "GET,HEAD", &["POST"]),
        ("/search/A/", "GET,HEAD", &["POST"]),
        ("/lookup/1", "GET,HEAD", &["PUT"]),
        // HEAD must not sell.
        ("/buy/1/", "GET", &["HEAD", "POST", "PUT", "DELETE"]),
        ("/buy/1", "GET", &["HEAD", "POST"]),
        ("/invalidate/1/", "DELETE", &["GET", "POST"]),
        ("/restock/", "POST", &["GET", "HEAD"]),
        ("/heartbeat/", "GET,HEAD", &["POST"]),
    ] {
        for method in refused {
            let before = store.position();
            let reply = store.send(request(method, path)).await;
            assert_eq!(reply.status, 405, "{method} {path}: {reply:?}");
            let mut allowed: Vec<_> =
                reply.header(ALLOW.as_str()).split(',').map(str::trim).collect();
            allowed.sort_unstable();
            assert_eq!(allowed.join(","), takes, "{method} {path}");
            if *method != "HEAD" {
                let write = *method != "GET";
                reply.problem(Code::MethodNotAllowed, NOT_APPLIED.filter(|_| write));
            }
            assert_eq!(store.position(), before, "{method} {path}");
        }
    }
}

#[tokio::test]
async fn other_media_types_are_refused() {
    let store = Store::start().await;
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] }).to_string();
    for accept in ["text/html", "image/*", "text/plain, text/html;q=0.9", "application/jsonp"] {
        let read = get("/v1/items").header(ACCEPT.as_str(), accept);
        expect(&store, read, Code::NotAcceptable, None, &[]).await;
        let write = request("POST", "/v1/orders").json(&order).header(ACCEPT.as_str(), accept);
        expect(&store, write, Code::NotAcceptable, NOT_APPLIED, &[]).await;
    }
    for accept in [
        "application/json",
        "*/*",
        "application/*",
        "text/html, application/json;q=0.1",
        "application/problem+json",
        "Application/JSON",
        "",
    ] {
        let reply = store.send(get("/v1/items").header(ACCEPT.as_str(), accept)).await;
        assert_eq!(reply.status, 200, "{accept}: {reply:?}");
    }
    // The legacy API ignores the header.
    let reply = store.send(get("/lookup/1/").header(ACCEPT.as_str(), "text/html")).await;
    assert_eq!(reply.status, 200);

    for content_type in ["text/plain", "application/x-www-form-urlencoded", "text/json", ""] {
        let write = request("POST", "/v1/orders")
            .header(CONTENT_TYPE.as_str(), content_type)
            .body(order.clone());
        expect(&store, write, Code::UnsupportedMediaType, NOT_APPLIED, &[]).await;
    }
    let without = request("POST", "/v1/orders").body(order.clone());
    expect(&store, without, Code::UnsupportedMediaType, NOT_APPLIED, &[]).await;
    for content_type in ["application/json; charset=utf-8", "Application/JSON"] {
        let write = request("POST", "/v1/orders")
            .header(CONTENT_TYPE.as_str(), content_type)
            .body(order.clone());
        assert_eq!(store.send(write).await.status, 201, "{content_type}");
    }
}

#[tokio::test]
async fn removed_legacy_endpoints_are_gone() {
    let store = Store::start().await;
    for (method, path) in [
        ("GET", "/update/5:buy/"),
        ("GET", "/update/5:buy"),
        ("PUT", "/update/5:buy/"),
        ("POST", "/update_order/"),
        ("POST", "/update_order"),
        ("GET", "/sync/"),
        ("POST", "/sync"),
        ("PUT", "/heartbeat/"),
        ("PUT", "/heartbeat"),
    ] {
        let write = method != "GET";
        let request = request(method, path).body(r#"{"catalog1": 1}"#);
        expect(&store, request, Code::Replaced, NOT_APPLIED.filter(|_| write), &[]).await;
    }
}

#[tokio::test]
async fn legacy_writes_are_off_by_default() {
    let store = Store::start_with(crate::Settings::default()).await;
    expect(&store, request("POST", "/restock/"), Code::Replaced, NOT_APPLIED, &[]).await;
    assert_eq!(store.item(3).await["stock"], 0);
    for path in ["/buy/1/", "/buy/1", "/buy/99/"] {
        expect(&store, get(path), Code::Replaced, NOT_APPLIED, &[]).await;
    }
    assert_eq!(store.item(1).await["stock"], 10);
    assert_eq!(store.get("/lookup/1/").await.status, 200);
}
