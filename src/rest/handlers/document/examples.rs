//! Examples of requests. They fill the forms of `/docs`, so that "Try it out" succeeds at the first
//! click in a store with the items of `config/catalog.csv`.

use serde_json::{Value, json};

/// The example of a path parameter.
pub(super) fn path_parameter(operation_id: &str, name: &Value) -> Value {
    match (operation_id, name.as_str().unwrap_or_default()) {
        // A new item, so that a click replaces none.
        ("put_item", "id") => json!(1000),
        ("revoke_token", _) => json!("example"),
        ("put_location" | "delete_location", _) => json!("town"),
        (_, "reference") => json!("north-1001"),
        (_, "sku") => json!("RR-1"),
        (_, "topic") => json!("Misc"),
        ("ui_file", "file") => json!("style.css"),
        (_, "file") => json!("swagger-ui.css"),
        // The legacy API has strings only.
        (_, "n") => json!("1"),
        (_, _) => json!(1),
    }
}

/// The example of a request body with this media type.
pub(super) fn body(operation_id: &str, media_type: &str) -> Option<Value> {
    Some(match operation_id {
        "create_item" => {
            json!({ "title": "Raft in Rhymes", "topic": "Misc", "price_cents": 1250, "stock": 40 })
        }
        "create_items" => json!({ "items": [{
            "sku": "RR-2", "title": "Paxos in Prose", "topic": "Misc", "price_cents": 990,
            "stock": 40,
        }] }),
        // Without the stock, because programs that are written after this example would undo sales.
        "put_item" => json!({ "title": "Raft in Rhymes", "topic": "Misc", "price_cents": 1250 }),
        "patch_item" | "patch_item_of_sku" => json!({ "price_cents": 1495 }),
        "change_stock" | "change_stock_of_sku" => json!({ "delta": 20, "reason": "received" }),
        "add_item_codes" => json!({ "codes": ["036000291452"] }),
        "import_items" if media_type == "text/csv" => {
            json!("id,title,topic,price_cents,stock\n1000,Raft in Rhymes,Misc,1250,40\n")
        }
        "import_items" => {
            let row = json!({ "id": 1000, "title": "Raft in Rhymes", "topic": "Misc",
                "price_cents": 1250, "stock": 40 });
            json!(format!("{row}\n"))
        }
        "import_orders" => json!({ "orders": [{
            "number": "2019-0042", "reference": "2019-0042", "placed_at": "2019-05-02T09:30:00Z",
            "lines": [{ "item": 5, "quantity": 1, "unit_price_cents": 899 }],
        }] }),
        "place_order" => json!({
            "lines": [{ "item": 1, "quantity": 1 }], "customer": "ada", "reference": "web-17",
        }),
        "place_orders" => json!({
            "atomic": true,
            "orders": [
                { "lines": [{ "item": 1, "quantity": 1 }] },
                { "lines": [{ "item": 2, "quantity": 1 }], "customer": "ada" },
            ],
        }),
        "book_delivery" | "book_count" | "book_transfer" | "set_safety_stocks" | "set_minimums"
            if media_type == "text/csv" =>
        {
            json!("sku,quantity\nRR-1,2\n")
        }
        "book_delivery" | "book_count" => {
            json!({ "reference": "note-4711", "lines": [{ "item": 1, "quantity": 120 }] })
        }
        "book_transfer" => json!({
            "from": "main", "to": "town", "reference": "T-1",
            "lines": [{ "item": 1, "quantity": 3 }],
        }),
        "set_safety_stocks" | "set_minimums" => json!({ "lines": [{ "item": 1, "quantity": 1 }] }),
        "put_location" => json!({ "pooled": true }),
        "return_without_order" => {
            json!({ "lines": [{ "item": 1, "quantity": 1 }], "restock": true, "refund_cents": 900 })
        }
        "edit_order" => json!({ "add": [{ "item": 1, "quantity": 1 }] }),
        "hold_channel_order" => json!({
            "created_at": "2026-12-18T09:12:44Z", "lines": [{ "sku": "RR-1", "quantity": 3 }],
        }),
        "report_channel_order" => json!({
            "revision": 7, "created_at": "2026-12-18T09:12:44Z",
            "lines": [{ "sku": "RR-1", "quantity": 3, "shipped": 2 }],
        }),
        "patch_order" => json!({ "label": "shipped" }),
        "return_order" => json!({ "lines": [{ "item": 1, "quantity": 1 }], "restock": true }),
        "cancel_order" => json!({ "reason": "sent back" }),
        "ship_order" => json!({ "reference": "parcel-4711" }),
        "unship_order" => json!({ "shipment": 40 }),
        "refund_order" => json!({ "lines": [{ "line": 0, "quantity": 1 }], "refund_cents": 100 }),
        "erase_order" => json!({ "unshipped": true }),
        "put_stock_policy" => json!({ "commit_until_shipped": false }),
        "erase_customer" => json!({ "customer": "ada", "unshipped": true }),
        "reserve" => json!({ "lines": [{ "item": 1, "quantity": 1 }], "ttl_seconds": 900 }),
        "confirm_reservation" => json!({ "shipping_cents": 490 }),
        "replace_reservation_lines" => json!({ "lines": [{ "item": 1, "quantity": 2 }] }),
        "extend_reservation" => json!({ "ttl_seconds": 1800 }),
        "put_policy" => json!({
            "key_retention_hours": 24, "key_limit": 10_000_000, "restock_quantity": 50,
            "restock_interval_s": null, "change_history": 1_000_000, "price_history": 100,
            "reservation_limit": 100_000, "reservation_history": 100_000,
            "reservation_ttl_max_s": 86_400,
        }),
        "put_currency" | "put_money" => json!({ "currency": "EUR" }),
        "put_time_zone" => json!({ "time_zone": "Europe/Berlin" }),
        "patch_cluster_settings" => json!({ "keep_days": 7 }),
        "set_maintenance" => json!({ "on": false }),
        "create_token" => json!({ "name": "example", "scopes": ["read"] }),
        "raise_level" => json!({}),
        "create_join_token" => json!({
            "secret_hash": "0".repeat(64), "role": "facade", "uses": 1, "ttl_seconds": 60,
        }),
        "change_member" => json!({ "action": "promote", "member": "1" }),
        _ => return None,
    })
}
