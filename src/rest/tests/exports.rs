//! Files with the fields of feature level 8: switches of items, fulfillment, and the journal.

use axum::body::Body;
use futures_util::StreamExt;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, buy, post, put, request};

async fn import(store: &Store, kind: &str, file: &str) -> Value {
    let request = request("POST", "/v1/import").header("content-type", kind).body(file.to_owned());
    store.send(request).await.json()
}

async fn write(store: &Store, path: &str, body: Value) {
    let reply = store.send(post(path, &body)).await;
    assert!(reply.status.is_success(), "{reply:?}");
}

async fn export(store: &Store, query: &str) -> String {
    let reply = store.get(&format!("/v1/export?{query}")).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.text().to_owned()
}

/// The cells of a column, with `|` between them.
fn column(table: &str, name: &str) -> String {
    let mut rows = table.trim_start_matches('\u{feff}').lines().map(|row| row.split(','));
    let place = rows.next().unwrap().position(|cell| cell == name).expect(name);
    rows.map(|mut row| row.nth(place).unwrap()).collect::<Vec<_>>().join("|")
}

/// Order 1 waits for a unit, and has a shipment and a refund. Order 2 is cancelled.
async fn shop() -> Store {
    let store = Store::start().await;
    let file = "id,title,topic,price_cents,stock,sku,backorder_limit\n\
                71,A,T,1000,2,S-1,5\n72,B,T,300,9,,\n";
    assert_eq!(import(&store, "text/csv", file).await["created"], 2);
    store.send(put("/v1/policy/stock", &json!({"commit_until_shipped": true}))).await;
    let lines = json!([{"item": 71, "quantity": 3, "tax_cents": 300}]);
    write(&store, "/v1/orders", json!({"lines": lines})).await;
    store.send(buy(72, 1)).await;
    write(&store, "/v1/orders/1/ship", json!({"lines": [{"item": 71, "quantity": 2}]})).await;
    write(&store, "/v1/orders/1/return", json!({"refund_cents": 110})).await;
    write(&store, "/v1/orders/2/cancel", json!({})).await;
    store
}

#[tokio::test]
async fn switches_survive_export_and_import() {
    let store = Store::start().await;
    let file = "id,title,topic,price_cents,On hand\n71,A,T,1,5\n72,B,T,1,6\n";
    import(&store, "text/csv", file).await;
    assert!(!export(&store, "what=items").await.contains("active"));
    let report = import(&store, "text/csv", "id,active\n71,no\n72,yes\n").await;
    assert_eq!((&report["replaced"], &report["unchanged"]), (&json!(1), &json!(1)));
    let table = export(&store, "what=items").await;
    assert!(table.starts_with("id,title,topic,price_cents,stock,active\n"), "{table}");
    assert!(table.ends_with("71,A,T,1,5,false\n72,B,T,1,6,true\n"), "{table}");
    let row =
        r#"{"id":73,"title":"C","topic":"T","price_cents":1,"on_hand":4,"track_stock":false}"#;
    assert_eq!(import(&store, "application/x-ndjson", row).await["created"], 1);
    for (kind, query) in [
        ("text/csv", "format=csv"),
        ("text/csv", "for=spreadsheet"),
        ("application/x-ndjson", "format=ndjson"),
    ] {
        let copy = Store::start().await;
        import(&copy, kind, &export(&store, query).await).await;
        assert_eq!(export(&copy, "").await, export(&store, "").await, "{query}");
        assert_eq!(copy.item(73).await["track_stock"], false, "{query}");
    }
}

#[tokio::test]
async fn orders_get_used_columns_at_their_end() {
    let store = shop().await;
    let table = export(&store, "what=orders").await;
    let added = "refunded_cents,cancelled_at,cancel_refund_cents,sku,line_tax_cents,fulfillment,\
                 shipped,backordered,returns,cancel_tax_cents,cancel_reason\n";
    assert!(table.contains(added), "{table}");
    for (name, cells) in [
        ("cancel_refund_cents", "0|300"),
        ("sku", "S-1|"),
        ("line_tax_cents", "300|"),
        ("fulfillment", "waiting|"),
        ("shipped", "2|0"),
        ("backordered", "1|0"),
    ] {
        assert_eq!(column(&table, name), cells, "{name}");
    }
    assert!(column(&table, "cancelled_at").starts_with("|20"));
    let sheet = export(&store, "what=orders&for=spreadsheet").await;
    assert_eq!(column(&sheet, "cancel_refund"), "0.00|3.00");
}

#[tokio::test]
async fn journal_is_exported_with_signs_and_dates() {
    let store = shop().await;
    let table = export(&store, "what=journal").await;
    assert_eq!(column(&table, "id"), "sale-1|sale-2|refund-1-1|cancellation-2");
    assert_eq!(column(&table, "amount_cents"), "3300|300|-110|-300");
    let sheet = export(&store, "what=journal&for=spreadsheet").await;
    assert_eq!(column(&sheet, "amount"), "33.00|3.00|-1.10|-3.00");
    assert_eq!(column(&sheet, "tax"), "3.00|0.00|-0.10|0.00");
    assert_eq!(column(&sheet, "date"), column(&table, "date"));
    assert!(!column(&sheet, "at").contains('T'));
    // These zones are 25 hours apart, so they never have the same date.
    let mut dates = Vec::new();
    for zone in ["Pacific/Pago_Pago", "Pacific/Kiritimati"] {
        let query = format!("what=journal&format=ndjson&time_zone={zone}");
        let rows = export(&store, &query).await;
        let first: Value = serde_json::from_str(rows.lines().next().unwrap()).unwrap();
        let date = first["date"].as_str().unwrap().to_owned();
        assert_eq!(export(&store, &format!("{query}&from={date}")).await, rows);
        assert_eq!(export(&store, &format!("{query}&to={date}")).await, "");
        dates.push(date);
    }
    assert!(dates[0] < dates[1], "{dates:?}");
    for query in ["what=journal&time_zone=Mars", "time_zone=UTC"] {
        store.get(&format!("/v1/export?{query}")).await.problem(Code::Malformed, None);
    }
}

/// The export continues across chunks, pages of orders, and pages of the journal.
#[tokio::test]
async fn long_orders_are_exported_in_small_chunks() {
    let store = Store::start().await;
    import(&store, "text/csv", "id,title,topic,price_cents,stock\n71,A,T,1,100000\n").await;
    let line = json!({"item": 71, "quantity": 1});
    for _ in 0..20 {
        let order = json!({"lines": vec![&line; 1000], "separate_lines": true});
        write(&store, "/v1/orders", order).await;
    }
    let orders = vec![json!({"lines": [line]}); 1000];
    write(&store, "/v1/orders/batch", json!({"orders": orders})).await;
    let request = http::Request::get("/v1/export?what=orders").body(Body::empty()).unwrap();
    let chunks = store.app.answer(request).await.into_body().into_data_stream();
    let sizes: Vec<_> = chunks.map(|chunk| chunk.unwrap().len()).collect().await;
    assert!(sizes.len() > 4 && sizes.iter().all(|bytes| *bytes < 400_000), "{sizes:?}");
    assert_eq!(export(&store, "what=orders").await.lines().count(), 1 + 21_000);
    let ids: Vec<_> = (1..=1020).map(|id| format!("sale-{id}")).collect();
    assert_eq!(column(&export(&store, "what=journal").await, "id"), ids.join("|"));
}
