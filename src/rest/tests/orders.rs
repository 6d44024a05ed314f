//! `/v1/orders`: valid requests and refusals by the state.

use http::header::LOCATION;
use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, buy, post, put};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn order(lines: Value) -> crate::fixtures::store::TestRequest {
    post("/v1/orders", &json!({ "lines": lines }))
}

#[tokio::test]
async fn order_reduces_stock() {
    let store = Store::start().await;
    let body = json!({
        "lines": [
            { "item": 1, "quantity": 2, "expected_price_cents": 100 },
            { "item": 2, "quantity": 1 },
            { "item": 1, "quantity": 3 },
        ],
        "customer": "ada", "reference": "4711",
    });
    let reply = store.send(post("/v1/orders", &body)).await;
    assert_eq!((reply.status.as_u16(), reply.header(LOCATION.as_str())), (201, "/v1/orders/1"));
    let placed = reply.json();
    let at = placed["placed_at"].as_str().unwrap();
    assert_eq!(
        placed,
        json!({
            "id": 1, "total_cents": 700, "status": "placed", "customer": "ada",
            "reference": "4711", "placed_at": at, "index": reply.index(), "version": reply.index(),
            "lines": [
                { "item": 1, "title": "Title 1", "quantity": 5, "unit_price_cents": 100 },
                { "item": 2, "title": "Title 2", "quantity": 1, "unit_price_cents": 200 },
            ],
        })
    );
    let read = store.get("/v1/orders/1").await;
    assert_eq!((read.json(), read.index()), (placed, reply.index()));
    assert_eq!(
        (&store.item(1).await["stock"], &store.item(2).await["stock"]),
        (&json!(5), &json!(0))
    );

    // Without a customer the field is missing, not empty.
    let second = store.send(buy(1, 1)).await.json();
    assert_eq!(second["id"], 2);
    assert!(second.get("customer").is_none() && second.get("reference").is_none(), "{second}");
    // An order keeps its title and price when the item changes.
    let renamed = json!({ "title": "Other", "topic": "A", "price_cents": 1 });
    assert_eq!(store.send(put("/v1/items/1", &renamed)).await.status, 200);
    assert_eq!(store.get("/v1/orders/2").await.json(), second);
}

#[tokio::test]
async fn order_is_refused_as_a_whole() {
    let store = Store::start().await;
    let before = store.contents().await;
    for (lines, code, line, item, requested, available) in [
        (json!([{ "item": 3, "quantity": 1 }]), Code::OutOfStock, 0, 3, Some(1), Some(0)),
        (json!([{ "item": 1, "quantity": 11 }]), Code::OutOfStock, 0, 1, Some(11), Some(10)),
        (
            json!([{ "item": 1, "quantity": 1 }, { "item": 2, "quantity": 2 }]),
            Code::OutOfStock,
            1,
            2,
            Some(2),
            Some(1),
        ),
        // Lines of the same item are added up, and the error names the first.
        (
            json!([
                { "item": 2, "quantity": 1 }, { "item": 1, "quantity": 6 },
                { "item": 1, "quantity": 5 },
            ]),
            Code::OutOfStock,
            1,
            1,
            Some(11),
            Some(10),
        ),
        (
            json!([{ "item": 1, "quantity": 1 }, { "item": 99, "quantity": 1 }]),
            Code::NotFound,
            1,
            99,
            None,
            None,
        ),
        (
            json!([{ "item": 1, "quantity": 1 },
                { "item": 2, "quantity": 1, "expected_price_cents": 199 }]),
            Code::PriceChanged,
            1,
            2,
            None,
            None,
        ),
    ] {
        let reply = store.send(order(lines.clone())).await;
        let problem = reply.problem(code, NOT_APPLIED);
        assert_eq!((problem.line, problem.item), (Some(line), Some(item)), "{lines}");
        assert_eq!((problem.requested, problem.available), (requested, available), "{lines}");
        assert!(reply.index() > 0, "the refusal has an index");
        assert_eq!(reply.header(LOCATION.as_str()), "");
        assert_eq!(store.contents().await, before, "{lines}");
    }
    // The last unit is sold once.
    assert_eq!(store.send(buy(2, 1)).await.status, 201);
    store.send(buy(2, 1)).await.problem(Code::OutOfStock, NOT_APPLIED);
}

#[tokio::test]
async fn refusal_lists_every_refused_line() {
    let store = Store::start().await;
    let lines = json!([
        { "item": 3, "quantity": 2 }, { "item": 1, "quantity": 1 },
        { "item": 2, "quantity": 1, "expected_price_cents": 199 }, { "item": 99, "quantity": 1 },
    ]);
    let reservation = post("/v1/reservations", &json!({ "lines": lines }));
    for request in [order(lines.clone()), reservation] {
        let reply = store.send(request).await;
        let problem = reply.problem(Code::PriceChanged, NOT_APPLIED);
        assert_eq!((problem.line, problem.item), (Some(2), Some(2)));
        assert!(problem.detail.contains("item 99") && problem.detail.contains("Item 3"));
        let body = reply.json();
        assert_eq!(body["price_cents"], 200);
        assert_eq!(
            body["lines"],
            json!([
                { "line": 2, "item": 2, "code": "price_changed", "price_cents": 200 },
                { "line": 3, "item": 99, "code": "not_found" },
                { "line": 0, "item": 3, "code": "out_of_stock", "requested": 2, "available": 0 },
            ])
        );
    }
    let batch = json!({ "atomic": false, "orders": [{ "lines": lines }] });
    let results = store.send(post("/v1/orders/batch", &batch)).await.json();
    let problem = &results["results"][0]["problem"];
    assert_eq!(problem["price_cents"], 200, "{results}");
    assert_eq!(problem["lines"].as_array().map(Vec::len), Some(3), "{results}");
}

#[tokio::test]
async fn concurrent_orders_never_oversell() {
    let store = Store::start().await;
    let asked = (0..40).map(|_| store.send(buy(1, 1)));
    let replies = futures_util::future::join_all(asked).await;
    let sold: Vec<_> = replies.iter().filter(|reply| reply.status == 201).collect();
    let mut ids: Vec<_> = sold.iter().map(|reply| reply.json()["id"].as_u64().unwrap()).collect();
    ids.sort_unstable();
    assert_eq!(ids, (1..=10).collect::<Vec<_>>());
    for refused in replies.iter().filter(|reply| reply.status != 201) {
        let problem = refused.problem(Code::OutOfStock, NOT_APPLIED);
        assert_eq!(problem.available, Some(0), "refused although units are left");
    }
    assert_eq!(store.item(1).await["available"], 0);
}

#[tokio::test]
async fn order_listing_includes_new_orders() {
    let store = Store::start().await;
    for _ in 0..7 {
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
    }
    let mut seen = Vec::new();
    let mut path = "/v1/orders?limit=3".to_owned();
    loop {
        let page = store.get(&path).await.json();
        seen.extend(page["orders"].as_array().unwrap().iter().map(|o| o["id"].as_u64().unwrap()));
        if seen.len() == 3 {
            assert_eq!(store.send(buy(1, 1)).await.status, 201);
        }
        let Some(cursor) = page["next_cursor"].as_str() else { break };
        path = format!("/v1/orders?limit=3&cursor={cursor}");
    }
    assert_eq!(seen, (1..=8).collect::<Vec<_>>());
    let first = store.get("/v1/orders?limit=1").await.json();
    assert_eq!(first["orders"][0], store.get("/v1/orders/1").await.json());
    let whole = store.get("/v1/orders?limit=8").await.json();
    assert_eq!(whole["next_cursor"], Value::Null);
}

#[tokio::test]
async fn orders_are_filtered() {
    let store = Store::start().await;
    let mut placed = Vec::new();
    for (items, customer) in
        [(&[1][..], Some("ada")), (&[1, 2], Some("A & B")), (&[1], None), (&[1], Some("ada"))]
    {
        let lines: Vec<_> =
            items.iter().map(|item| json!({ "item": item, "quantity": 1 })).collect();
        let body = json!({ "lines": lines, "customer": customer });
        placed.push(store.send(post("/v1/orders", &body)).await.json());
    }
    let found = async |query: &str| -> Vec<u64> {
        let page = store.get(&format!("/v1/orders?{query}")).await.json();
        page["orders"].as_array().unwrap().iter().map(|o| o["id"].as_u64().unwrap()).collect()
    };
    assert_eq!(found("item=2").await, [2]);
    assert_eq!(found("item=1").await, [1, 2, 3, 4]);
    assert_eq!(found("item=99").await, [0u64; 0]);
    assert_eq!(found("customer=ada").await, [1, 4]);
    assert_eq!(found("customer=A+%26+B&item=1").await, [2]);
    assert_eq!(found("customer=ada&item=2").await, [0u64; 0]);
    assert_eq!(found("sort=-id").await, [4, 3, 2, 1]);
    assert_eq!(found("customer=ada&sort=-id&limit=1").await, [4]);
    assert_eq!(found("from=2020-01-01&sort=id").await, [1, 2, 3, 4]);
    assert_eq!(found("to=2020-01-01").await, [0u64; 0]);
    assert_eq!(found("status=placed&customer=ada&limit=1").await, [1]);
    let page = store.get("/v1/orders?customer=ada&limit=1").await.json();
    let cursor = page["next_cursor"].as_str().unwrap();
    assert_eq!(found(&format!("customer=ada&limit=1&cursor={cursor}")).await, [4]);

    // `from` is inclusive, `to` is exclusive.
    let at = |n: usize| placed[n]["placed_at"].as_str().unwrap();
    let ids = |holds: &dyn Fn(&str) -> bool| -> Vec<u64> {
        let held = placed.iter().filter(|o| holds(o["placed_at"].as_str().unwrap()));
        held.map(|order| order["id"].as_u64().unwrap()).collect()
    };
    for n in 0..4 {
        let parsed = |text: &str| text.parse::<jiff::Timestamp>().unwrap();
        let time = parsed(at(n));
        let same_or_later = ids(&|other| parsed(other) >= time);
        assert_eq!(found(&format!("from={}", at(n))).await, same_or_later);
        assert_eq!(found(&format!("to={}", at(n))).await, ids(&|other| parsed(other) < time));
        // A time between two milliseconds.
        let between = time.checked_add(jiff::SignedDuration::from_micros(1)).unwrap();
        assert_eq!(found(&format!("from={between}")).await, ids(&|o| parsed(o) > time));
        assert_eq!(found(&format!("to={between}")).await, ids(&|o| parsed(o) <= time));
    }
    assert_eq!(found("from=1960-01-01T00:00:00Z&to=1970-01-01T00:00:00Z").await, [0u64; 0]);
    // A date is its beginning in UTC, and an offset may arrive with a space in place of its plus.
    assert_eq!(found("from=2001-01-01").await, ids(&|_| true));
    assert_eq!(found("to=2001-01-01").await, [0u64; 0]);
    assert_eq!(found("from=2001-01-01T00:00:00+01:00").await, ids(&|_| true));
}

#[tokio::test]
async fn orders_are_found_by_reference() {
    let store = Store::start().await;
    for reference in ["web-17", "web-18", "web-17", "web 17 & 18"] {
        let body = json!({ "lines": [{ "item": 1, "quantity": 1 }], "reference": reference });
        assert_eq!(store.send(post("/v1/orders", &body)).await.status, 201);
    }
    assert_eq!(store.send(buy(1, 1)).await.status, 201);
    let found = async |query: &str| -> (Vec<u64>, Option<String>) {
        let page = store.get(&format!("/v1/orders?{query}")).await.json();
        let rows = page["orders"].as_array().unwrap();
        let ids = rows.iter().map(|order| order["id"].as_u64().unwrap()).collect();
        (ids, page["next_cursor"].as_str().map(str::to_owned))
    };
    assert_eq!(found("reference=web-17").await, (vec![1, 3], None));
    assert_eq!(found("reference=web+17+%26+18").await, (vec![4], None));
    assert_eq!(found("reference=web").await, (vec![], None));
    let (newest, cursor) = found("reference=web-17&sort=-id&limit=1").await;
    assert_eq!(newest, [3]);
    let rest = format!("reference=web-17&sort=-id&limit=1&cursor={}", cursor.unwrap());
    assert_eq!(found(&rest).await, (vec![1], None));
}

#[tokio::test]
async fn order_line_names_item_by_sku() {
    let store = Store::start().await;
    let item = json!({ "title": "T", "topic": "A", "price_cents": 100, "sku": "RR-1" });
    assert_eq!(store.send(put("/v1/items/1", &item)).await.status, 200);
    let lines = json!([{ "sku": "RR-1", "quantity": 2 }]);
    let placed = store.send(order(lines.clone())).await;
    assert_eq!((placed.status.as_u16(), &placed.json()["lines"][0]["item"]), (201, &json!(1)));
    let reserved = store.send(post("/v1/reservations", &json!({ "lines": lines }))).await;
    assert_eq!((reserved.status.as_u16(), &reserved.json()["lines"][0]["item"]), (201, &json!(1)));
    let batch = json!({ "atomic": true, "orders": [{ "lines": lines }] });
    let results = store.send(post("/v1/orders/batch", &batch)).await.json();
    assert_eq!(results["results"][0]["order"]["lines"][0]["item"], 1);

    let unknown = json!([{ "item": 1, "quantity": 1 }, { "sku": "none", "quantity": 1 }]);
    let problem = store.send(order(unknown)).await.problem(Code::NotFound, NOT_APPLIED);
    assert_eq!(problem.line, Some(1));
    assert!(problem.detail.contains("none"), "{problem:?}");
    for wrong in [json!([{ "quantity": 1 }]), json!([{ "item": 1, "sku": "RR-1", "quantity": 1 }])]
    {
        let problem = store.send(order(wrong)).await.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, "/lines/0");
    }
}

#[tokio::test]
async fn backorders_are_accepted_up_to_the_limit() {
    let store = Store::start().await;
    let item = json!({ "title": "T", "topic": "A", "price_cents": 100, "backorder_limit": 5 });
    assert_eq!(store.send(put("/v1/items/2", &item)).await.status, 200);
    assert_eq!(store.send(buy(2, 4)).await.status, 201);
    let item = store.item(2).await;
    assert_eq!(
        (&item["stock"], &item["available"], &item["backordered"]),
        (&json!(0), &json!(0), &json!(3))
    );
    let problem = store.send(buy(2, 3)).await.problem(Code::OutOfStock, NOT_APPLIED);
    assert_eq!((problem.requested, problem.available), (Some(3), Some(2)));
    let delete = crate::fixtures::store::request("DELETE", "/v1/items/2");
    let problem = store.send(delete).await.problem(Code::WrongState, NOT_APPLIED);
    assert_eq!(problem.item, Some(2));
}
