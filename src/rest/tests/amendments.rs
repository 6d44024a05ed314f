//! `PATCH /v1/orders/{id}` and `POST /v1/orders/{id}/return`.

use pygmy_client::api::{AMOUNT_MAX, LABEL_BYTES_MAX, WriteOutcome};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestRequest, buy, post, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn patch(id: u64, body: &Value) -> TestRequest {
    let patch = request("PATCH", &format!("/v1/orders/{id}"));
    patch.json(&body.to_string())
}

fn give_back(id: u64, quantity: u64, restock: bool) -> TestRequest {
    let lines = json!([{ "item": 1, "quantity": quantity }]);
    post(&format!("/v1/orders/{id}/return"), &json!({ "lines": lines, "restock": restock }))
}

#[tokio::test]
async fn returned_units_show_in_order_and_ledger() {
    let store = Store::start().await;
    // 3 units for 250 cents, less 50 cents on the order, with shipping of 490 cents.
    let sale = json!({
        "lines": [{ "item": 1, "quantity": 3, "unit_price_cents": 90, "discount_cents": 20 }],
        "discount_cents": 50, "shipping_cents": 490,
    });
    let mut expected = store.send(post("/v1/orders", &sale)).await.json();
    let reply = store.send(give_back(1, 1, true).key("k")).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    let order = reply.json();
    expected["lines"][0]["returned"] = json!(1);
    expected["refunded_cents"] = json!(66);
    expected["returns"] = json!([{
        "lines": [{ "item": 1, "quantity": 1 }], "restock": true, "refund_cents": 66,
        "returned_at": order["returns"][0]["returned_at"],
        "id": "return-1-1", "index": reply.index(),
    }]);
    expected["version"] = json!(reply.index());
    assert_eq!(order, expected);
    assert_eq!(store.get("/v1/orders/1").await.json(), order);
    assert_eq!(store.get("/v1/orders").await.json()["orders"], json!([order]));
    assert_eq!(store.item(1).await["stock"], 8);
    let again = store.send(give_back(1, 1, true).key("k")).await;
    assert_eq!((again.replayed(), again.json()), (true, order));

    let damaged = store.send(give_back(1, 1, false)).await.json();
    assert_eq!((&damaged["refunded_cents"], &damaged["total_cents"]), (&json!(132), &json!(690)));
    assert_eq!(store.item(1).await["stock"], 8);
    let ledger = store.get("/v1/items/1/ledger").await.json();
    let rows = ledger["rows"].as_array().unwrap().iter().take(3);
    let rows: Vec<_> = rows.map(|row| json!([row["delta"], row["reason"], row["order"]])).collect();
    assert_eq!(
        rows,
        [json!([-1, "damaged", 1]), json!([1, "returned", 1]), json!([1, "returned", 1])]
    );

    let cancelled = store.send(request("POST", "/v1/orders/1/cancel")).await.json();
    assert_eq!(
        (&cancelled["status"], &cancelled["refunded_cents"]),
        (&json!("cancelled"), &json!(132))
    );
    assert_eq!(store.item(1).await["stock"], 9);
}

#[tokio::test]
async fn invalid_returns_are_refused_with_reason() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 2)).await.status, 201);
    let line = json!([{ "item": 1, "quantity": 1 }]);
    let before = store.position();
    for (body, code, place) in [
        (json!({ "lines": line }), Code::Malformed, ""),
        (json!({ "lines": [], "restock": true }), Code::Invalid, "/lines"),
        (
            json!({ "lines": [{ "item": 1, "quantity": 0 }], "restock": true }),
            Code::Invalid,
            "/lines/0/quantity",
        ),
        (
            json!({ "lines": line, "restock": true, "refund_cents": AMOUNT_MAX + 1 }),
            Code::Invalid,
            "/refund_cents",
        ),
        (json!({ "lines": line, "restock": true, "reason": "" }), Code::Invalid, "/reason"),
    ] {
        let reply = store.send(post("/v1/orders/1/return", &body)).await;
        assert_eq!(reply.problem(code, NOT_APPLIED).errors[0].pointer, place, "{body}");
        assert_eq!(store.position(), before);
    }
    store.send(give_back(2, 1, true)).await.problem(Code::NotFound, NOT_APPLIED);
    let problem = store.send(give_back(1, 3, true)).await.problem(Code::WrongState, NOT_APPLIED);
    assert_eq!(problem.item, Some(1));
    assert!(problem.detail.contains("2 units"), "{problem:?}");
    let dear = json!({ "lines": line, "restock": true, "refund_cents": 201 });
    let reply = store.send(post("/v1/orders/1/return", &dear)).await;
    assert_eq!(reply.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/refund_cents");
    assert_eq!(store.item(1).await["stock"], 8);
}

#[tokio::test]
async fn order_has_label_and_patched_metadata() {
    let store = Store::start().await;
    for number in 1..=3 {
        let body = json!({
            "lines": [{ "item": 1, "quantity": 1 }], "metadata": { "cart": number.to_string() },
        });
        assert_eq!(store.send(post("/v1/orders", &body)).await.status, 201);
    }
    let body = json!({ "label": "shipped", "metadata": { "parcel": "DE-1", "cart": null } });
    let reply = store.send(patch(1, &body)).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    let order = reply.json();
    assert_eq!(
        (&order["label"], &order["metadata"]),
        (&json!("shipped"), &json!({ "parcel": "DE-1" }))
    );
    assert_eq!(store.get("/v1/orders/1").await.json(), order);
    store.send(patch(3, &json!({ "label": "shipped" }))).await;
    let listed = async |query: &str| -> Vec<u64> {
        let page = store.get(&format!("/v1/orders?{query}")).await.json();
        page["orders"].as_array().unwrap().iter().map(|o| o["id"].as_u64().unwrap()).collect()
    };
    assert_eq!(listed("label=shipped").await, [1, 3]);
    assert_eq!(listed("label=shipped&sort=-id&limit=1").await, [3]);
    assert_eq!(listed("label=paid").await, [0u64; 0]);
    store.send(patch(3, &json!({ "label": null }))).await;
    assert_eq!(listed("label=shipped").await, [1]);

    let before = store.position();
    for (body, place) in [
        (json!({ "label": "" }), "/label"),
        (json!({ "label": "x".repeat(LABEL_BYTES_MAX + 1) }), "/label"),
        (json!({ "metadata": { "": "x" } }), "/metadata"),
    ] {
        let problem = store.send(patch(1, &body)).await.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, place, "{body}");
    }
    store.send(patch(1, &json!({ "status": "paid" }))).await.problem(Code::Malformed, NOT_APPLIED);
    assert_eq!(store.position(), before);
    store.send(patch(9, &json!({ "label": "x" }))).await.problem(Code::NotFound, NOT_APPLIED);
}

#[tokio::test]
async fn exported_orders_have_label_and_refund() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 2)).await.status, 201);
    let header = async || {
        let file = store.get("/v1/export?what=orders").await;
        file.text().lines().map(str::to_owned).collect::<Vec<_>>()
    };
    assert!(header().await[0].ends_with(",line_total_cents"));
    store.send(patch(1, &json!({ "label": "shipped" }))).await;
    store.send(give_back(1, 1, true)).await;
    let lines = header().await;
    assert!(
        lines[0].ends_with(",line_total_cents,label,returned,refunded_cents,returns"),
        "{lines:?}"
    );
    assert!(lines[1].contains(",200,shipped,1,100,\"[{"), "{lines:?}");
}
