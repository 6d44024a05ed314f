//! Locations, transfers and safety stocks.

use super::*;
use crate::api::StockReport;

/// Runs a command in a store with two locations. Returns its first request beside their list.
async fn run(line: &str) -> (Ran, MockRequest) {
    let store = mock::Mock::start(|seen| {
        let van = json!({"name": "van", "pooled": false, "title": "Bus"});
        let all = json!({"locations": [{"name": "main", "pooled": true}, van]});
        let pending = json!({"name": "van", "pooled": true, "pending": true});
        match seen.line.as_str() {
            GET_LOCATIONS => MockReply::json(200, all),
            "PUT /v1/locations/van" => MockReply::json(200, pending),
            _ => MockReply::json(200, StockReport::default()),
        }
    })
    .await;
    let ran = pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await;
    (ran, store.seen().into_iter().find(|seen| seen.line != GET_LOCATIONS).unwrap())
}

#[tokio::test]
async fn set_keeps_unnamed_values_and_waits() {
    let (ran, seen) = run("location set van --pooled true").await;
    assert_eq!(seen.body, json!({"pooled": true, "title": "Bus"}));
    assert!(ran.exit == Exit::Ok && !ran.out.contains("pending"), "{}", ran.out);
    assert_eq!(run("location set van --title=").await.1.body, json!({"pooled": false}));
}

#[tokio::test]
async fn count_adds_up_by_location() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"SKU,Location,Qty\nA,Bus,1\nA,,2\nA,Bus,3\n").unwrap();
    let seen = run(&format!("count --location main {}", file.path().display())).await.1;
    let lines = json!([
        {"sku": "A", "quantity": 4, "row": 2, "location": "Bus"},
        {"sku": "A", "quantity": 2, "row": 3},
    ]);
    assert_eq!((&seen.body["lines"], &seen.body["location"]), (&lines, &json!("main")));
}

#[tokio::test]
async fn transfer_and_safety_stock_need_no_file() {
    let lines = json!([{"sku": "A", "quantity": 2}]);
    let seen = run("transfer --from main --to van --reference T --sku A:2").await.1;
    assert_eq!(seen.line, "POST /v1/transfers");
    assert_eq!(seen.body, json!({"from": "main", "to": "van", "reference": "T", "lines": lines}));
    let seen = run("safety-stock --location van --sku A:2").await.1;
    assert_eq!(seen.line, "POST /v1/safety-stocks");
    assert_eq!(seen.body, json!({"location": "van", "lines": lines}));
}

#[tokio::test]
async fn location_reaches_facts_and_filters() {
    let lines = "buy 5 --already-sold --handed-over,stock 5 --set 1,ship 1,cancel 1,return 1 5,\
                 refund 1 --shipping,token create till --scope order,items,ledger 5,orders,journal,\
                 sales --by location,changes,export --what stock";
    for line in lines.split(',') {
        let refusal = MockReply::problem(422, "invalid", Some("not_applied"), false);
        let store = Mock::script(vec![refusal]).await;
        let words: Vec<_> = line.split(' ').chain(["--location", "van"]).collect();
        pygmy(&store.url, &words).await;
        let seen = store.seen().remove(0);
        assert!(seen.body["location"] == "van" || seen.line.contains("location=van"), "{line}");
    }
}

#[tokio::test]
async fn pickup_location_reaches_promises_and_lists() {
    for line in ["buy 5", "reserve 5", "patch-order 1", "orders", "reservations"] {
        let refusal = MockReply::problem(422, "invalid", Some("not_applied"), false);
        let store = Mock::script(vec![refusal]).await;
        let words: Vec<_> = line.split(' ').chain(["--pickup-location", "van"]).collect();
        pygmy(&store.url, &words).await;
        let seen = store.seen().remove(0);
        let is_sent = seen.body["pickup_location"] == "van";
        assert!(is_sent || seen.line.contains("pickup_location=van"), "{line}");
    }
    assert_eq!(run("reserve 5 --ttl 3d").await.1.body["ttl_seconds"], 259_200);
    let seen = run("patch-order 1 --pickup-location=").await.1;
    assert_eq!(seen.body, json!({"pickup_location": null}));
}
