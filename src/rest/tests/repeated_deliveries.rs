//! A delivery that is entered again under another reference.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{of, table},
    locations::{believing_lamps, lamps, refused, shelves},
    shipping::ok,
};
use crate::fixtures::store::{Store, TestRequest, post, put};

fn deliver(reference: &str, location: &str, units: u64, new_goods: Option<bool>) -> TestRequest {
    let fields = json!({ "reference": reference, "location": location, "new_goods": new_goods });
    post("/v1/deliveries", &of(units, fields))
}

fn doubted(reference: &str, location: &str, units: u64) -> TestRequest {
    deliver(reference, location, units, Some(false))
}

async fn with_order(units: u64) -> Store {
    let (store, order) = (believing_lamps().await, json!({ "reference": "PO", "expected": true }));
    ok(&store, post("/v1/deliveries", &of(units, order))).await;
    store
}

fn warning(reply: &Value) -> &str {
    assert_eq!(reply["advice"][0]["code"], "doubled", "{reply}");
    reply["advice"][0]["text"].as_str().unwrap()
}

#[tokio::test]
async fn similar_reference_is_refused_or_named() {
    for (first, again) in [("DN-7", "dn-7"), ("DN-7", "DN-7 "), ("DN 007", "DN7"), ("D5/a", "D5")] {
        for place in ["main", "town"] {
            let (store, quoted) = (believing_lamps().await, format!("{first:?}"));
            ok(&store, doubted(first, "main", 6)).await;
            let detail = refused(&store, doubted(again, place, 6), Code::WrongState).await;
            assert!(detail.contains(&format!("{quoted} has brought 6 of L to main")), "{detail}");
            assert!(warning(&ok(&store, deliver(again, place, 6, None)).await).contains(&quoted));
            assert_eq!(store.item(1).await["available"], 20);
        }
    }
}

#[tokio::test]
async fn store_with_one_location_compares_references() {
    let store = Store::start().await;
    let lamp = json!({ "title": "Lamp", "topic": "A", "price_cents": 1, "sku": "L", "stock": 0 });
    ok(&store, put("/v1/items/1", &lamp)).await;
    let single = |reference: &str, new_goods: Option<bool>| {
        let change = json!({
            "delta": 6, "reason": "received", "reference": reference, "unique_reference": true,
            "new_goods": new_goods,
        });
        post("/v1/items/1/stock", &change)
    };
    ok(&store, single("DN-7", None)).await;
    refused(&store, single("dn-7", None), Code::WrongState).await;
    let believing = json!({ "pooled": true, "withhold_found": false });
    ok(&store, put("/v1/locations/main", &believing)).await;
    refused(&store, single("dn-7", Some(false)), Code::WrongState).await;
    assert!(warning(&ok(&store, single("dn-7", None)).await).contains("\"DN-7\""));
    assert_eq!(ok(&store, single("dn 7", Some(true))).await["advice"], Value::Null);
}

#[tokio::test]
async fn further_pallets_and_shares_pass() {
    let store = lamps().await;
    for (reference, place) in [("D", "main"), ("D/2", "main"), ("D/town", "town"), ("D", "main")] {
        assert_eq!(ok(&store, doubted(reference, place, 2)).await["advice"], Value::Null);
    }
    assert_eq!(shelves(&store).await, "main 9, outlet 4, town 5");
}

#[tokio::test]
async fn mistyped_reference_is_taken_back_and_entered_again() {
    let store = lamps().await;
    ok(&store, doubted("dn7", "main", 6)).await;
    ok(&store, post("/v1/deliveries", &json!({ "reference": "dn7", "undo": true }))).await;
    assert_eq!(ok(&store, doubted("DN-7", "main", 6)).await["advice"], Value::Null);
    assert_eq!(shelves(&store).await, "main 11, outlet 4, town 3");
    assert_consistent(&store);
}

#[tokio::test]
async fn complete_order_takes_no_further_delivery() {
    for (first, again) in [("PO/1", "PO"), ("PO", "PO/1"), ("PO/1", "PO/2")] {
        let store = with_order(5).await;
        for _ in 0..2 {
            assert_eq!(ok(&store, doubted(first, "main", 5).key("k")).await["advice"], Value::Null);
        }
        refused(&store, doubted(again, "main", 5), Code::WrongState).await;
        let report = ok(&store, deliver(again, "main", 5, None)).await;
        assert!(warning(&report).contains("a second time"), "{report}");
        assert!(
            report["notes"].to_string().contains("Beyond the order, the books have got 5 of L")
        );
    }
}

#[tokio::test]
async fn order_is_served_in_parts() {
    let store = with_order(10).await;
    ok(&store, doubted("PO/1", "main", 5)).await;
    refused(&store, doubted("PO", "main", 5), Code::WrongState).await;
    let advice = &ok(&store, doubted("PO/2", "main", 6)).await["advice"];
    assert_eq!(table(advice, "code"), ["beyond_order"]);
    ok(&store, post("/v1/deliveries", &json!({ "reference": "PO/2", "undo": true }))).await;
    assert_eq!(ok(&store, doubted("PO/3", "main", 5)).await["advice"], Value::Null);
}

#[tokio::test]
async fn rest_of_an_order_passes_under_its_own_reference() {
    for new_goods in [Some(false), None] {
        let store = with_order(10).await;
        ok(&store, doubted("PO/1", "main", 6)).await;
        for _ in 0..2 {
            let rest = ok(&store, deliver("PO", "main", 4, new_goods).key("k")).await;
            assert_eq!(rest["advice"], Value::Null);
        }
    }
    let store = with_order(10).await;
    for (part, units) in [("PO/1", 2), ("PO/2", 4)] {
        ok(&store, doubted(part, "main", units)).await;
    }
    let detail = refused(&store, doubted("PO", "main", 4), Code::WrongState).await;
    assert!(detail.contains("\"PO/1\" and others have brought 6"), "{detail}");
}

#[tokio::test]
async fn order_is_served_in_any_spelling() {
    let store = with_order(5).await;
    ok(&store, doubted("po /1", "main", 5)).await;
    assert_eq!(store.item(1).await["incoming"], Value::Null);
    let detail = refused(&store, doubted("po/2", "main", 5), Code::WrongState).await;
    assert!(detail.contains("\"PO\" expects have arrived"), "{detail}");
}

#[tokio::test]
async fn replacement_adds_no_item_that_a_similar_delivery_has() {
    let store = lamps().await;
    let sheet = |lines: &[u64], mut fields: Value| {
        fields["reference"] = "DN-7".into();
        fields["lines"] = lines.iter().map(|item| json!({ "item": item, "quantity": 5 })).collect();
        post("/v1/deliveries", &fields)
    };
    ok(&store, doubted("dn7", "main", 5)).await;
    ok(&store, sheet(&[2], json!({}))).await;
    refused(&store, sheet(&[1, 2], json!({ "replace": true })), Code::WrongState).await;
    ok(&store, sheet(&[1, 2], json!({ "replace": true, "new_goods": true }))).await;
    ok(&store, sheet(&[1], json!({ "replace": true }))).await;
}
