//! Counts in parts, and full ones. Each store has 10 of S1, 1 of S2 and none of S3.

use jiff::{SignedDuration, Timestamp};
use pygmy_client::api::StockSheet;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, table, till},
    locations::refused,
    papers::after_last_change,
    shipping::ok,
    stock_sheets::{book, file, shelf},
};
use crate::fixtures::store::{TIMEOUT, TestRequest, get, post};

fn step(mut fields: Value) -> TestRequest {
    fields["reference"] = "c".into();
    post("/v1/counts", &fields)
}

fn part(name: &str, rows: &str) -> TestRequest {
    file(&format!("/v1/counts?reference=c&part={name}"), rows)
}

#[tokio::test]
async fn parts_add_up_and_replace_themselves() {
    let store = shelf().await;
    for (name, rows) in [("aisle", "S1,9"), ("window", "S1,2"), ("aisle", "S1,10"), ("no", "S2,7")]
    {
        ok(&store, part(name, rows)).await;
    }
    ok(&store, step(json!({ "part": "no", "undo": true }))).await;
    let open = ok(&store, get("/v1/counts?open=true")).await;
    assert_eq!(table(&open["papers"][0]["parts"], "name units"), ["window 2", "aisle 10"]);
    refused(&store, file("/v1/counts?reference=c", "S1,1"), Code::WrongState).await;
    assert_eq!(store.item(1).await["stock"], 10);
    let report = ok(&store, step(json!({ "finish": true }))).await;
    assert_eq!(table(&report["lines"], "sku status difference"), ["S1 booked 2"]);
    assert_eq!((&report["uncounted_count"], &report["uncounted"]), (&json!(1), &json!(["S2"])));
    let again = ok(&store, step(json!({ "finish": true }))).await;
    assert_eq!(table(&again["lines"], "sku status difference"), ["S1 already_booked 0"]);
    refused(&store, part("late", "S2,1"), Code::WrongState).await;
    let booked = ok(&store, get("/v1/counts")).await;
    assert_eq!(table(&booked["papers"], "reference status units found"), ["c booked 12 2"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn full_count_is_set_back_from_its_differences() {
    let store = shelf().await;
    refused(&store, step(json!({ "full": true, "happened_at": minutes_ago(0) })), Code::NotFound)
        .await;
    let path = "/v1/counts?reference=c&full=true";
    for path in [&format!("{path}&dry_run=true"), path] {
        assert_eq!(book(&store, path, "S1,7").await, ["S1 booked -3 7", "S2 uncounted -1 0"]);
    }
    assert_eq!(book(&store, path, "S1,7").await, ["S1 already_booked 0 7"]);
    ok(&store, file("/v1/deliveries?reference=later", "S1,5")).await;
    let export = store.get("/v1/export?what=differences&reference=c&for=spreadsheet").await;
    let back = book(&store, "/v1/counts?reference=back&map=expected=quantity", export.text()).await;
    assert_eq!(back, ["S1 booked 3 15", "S2 booked 1 1"]);
    store.get("/v1/export?what=differences&reference=x").await.problem(Code::NotFound, None);
    assert_consistent(&store);
}

#[tokio::test]
async fn sale_after_a_part_is_kept() {
    let store = shelf().await;
    ok(&store, part("aisle", "S1,9")).await;
    ok(&store, till(2, &minutes_ago(-1))).await;
    after_last_change(&store, 1).await;
    ok(&store, part("aisle", "S1,9")).await;
    let report = ok(&store, step(json!({ "finish": true }))).await;
    assert_eq!(table(&report["lines"], "difference on_hand"), ["-1 7"]);
}

#[tokio::test]
async fn moved_items_are_left_for_a_recount() {
    let store = shelf().await;
    let dated = |name, minutes| format!("{name}&happened_at={}", minutes_ago(minutes));
    ok(&store, part(&dated("aisle", 30), "S1,8")).await;
    ok(&store, till(1, &minutes_ago(20))).await;
    ok(&store, part(&dated("window", 10), "S1,1")).await;
    let arrived = format!("/v1/deliveries?reference={}", dated("d", 20));
    ok(&store, file(&arrived, "S3,4")).await;
    let report = ok(&store, step(json!({ "finish": true, "full": true }))).await;
    // The first stock of S2 has also arrived after the first part.
    let expected = ["S1 recount 9", "S2 recount 1", "S3 recount 4"];
    assert_eq!(table(&report["lines"], "sku status on_hand"), expected);
    assert_eq!(ok(&store, get("/v1/counts?open=true")).await["papers"], json!([]));
}

#[tokio::test]
async fn second_count_names_the_one_that_it_replaces() {
    let store = shelf().await;
    ok(&store, file("/v1/counts?reference=aisle", "S1,10")).await;
    let report = ok(&store, file("/v1/counts?reference=window", "S1,2")).await;
    assert!(report["notes"].to_string().contains("recent count \\\"aisle"), "{report}");
}

#[tokio::test]
async fn long_count_goes_on_after_an_interruption() {
    let (store, items) = (shelf().await, StockSheet::ITEMS_MAX + 5);
    let rows = |range: std::ops::Range<usize>, rest| {
        String::from_iter(range.map(|n| format!("N{n},{rest}\n")))
    };
    let catalog = format!("sku,title,topic,price_cents\n{}", rows(0..items, "t,t,1"));
    ok(&store, file("/v1/import", &catalog)).await;
    ok(&store, part("a", &rows(0..9, "2"))).await;
    ok(&store, part("b", &rows(8..items - 1, "1"))).await;
    let first = ok(&store, step(json!({ "finish": true }))).await;
    refused(&store, part("b", "S1,1"), Code::WrongState).await;
    assert_eq!(ok(&store, get("/v1/counts?reference=c")).await["papers"][0]["status"], "booking");
    let again = ok(&store, step(json!({ "finish": true }))).await;
    assert_eq!(table(&again["lines"], "status quantity")[8], "already_booked 3");
    let last = ok(&store, step(json!({ "finish": true, "cursor": first["next_cursor"] }))).await;
    assert_eq!(
        (table(&last["lines"], "status"), &last["next_cursor"]),
        (vec!["booked".to_owned(); 4], &Value::Null)
    );
    assert_consistent(&store);
}

#[tokio::test]
async fn repeated_finish_keeps_the_items_for_a_recount() {
    let store = shelf().await;
    ok(&store, part("a", "S1,6")).await;
    ok(&store, till(1, &minutes_ago(-1))).await;
    after_last_change(&store, 1).await;
    ok(&store, part("b", "S1,4\nS2,1")).await;
    for _ in 0..2 {
        ok(&store, step(json!({ "finish": true, "full": true }))).await;
        assert_eq!(store.item(1).await["stock"], 9);
    }
}

#[tokio::test]
async fn differences_lack_what_was_explained_since() {
    let store = shelf().await;
    ok(&store, file("/v1/counts?reference=c", "S1,0")).await;
    ok(&store, till(3, &minutes_ago(5))).await;
    let counted = store.get("/v1/export?what=differences&reference=c").await;
    let row = counted.text().lines().nth(1).unwrap().to_owned();
    assert!(row.contains(",main,7,0,-7,"), "{row}");
}

#[tokio::test]
async fn retried_finish_gets_its_first_answer() {
    let store = shelf().await;
    ok(&store, part("aisle", "S1,6")).await;
    after_last_change(&store, 3).await;
    ok(&store, file("/v1/deliveries?reference=DN", "SKU,Quantity\nS3,1\n")).await;
    let finish = || step(json!({ "finish": true, "full": true }));
    let first = ok(&store, finish().key("k")).await;
    let expected = ["S1 booked -4", "S2 uncounted -1", "S3 recount 0"];
    assert_eq!(table(&first["lines"], "sku status difference"), expected);
    assert_eq!(ok(&store, finish().key("k")).await, first);

    let again = ok(&store, finish()).await;
    assert_eq!(table(&again["lines"], "status"), ["already_booked", "already_booked", "recount"]);
    let listed = async || ok(&store, get("/v1/counts?reference=c")).await["papers"][0].clone();
    assert_eq!(table(&listed().await["recount"], "sku"), ["S3"]);
    after_last_change(&store, 3).await;
    ok(&store, file("/v1/counts?reference=again", "SKU,Counted\nS3,1\n")).await;
    assert_eq!(listed().await["recount"], Value::Null);
}

/// S3 has no units in the books, and S2 is left for a recount.
#[tokio::test]
async fn full_count_covers_items_without_units() {
    let store = shelf().await;
    let counted = format!("/v1/counts?reference=C&full=true&happened_at={}", minutes_ago(10));
    ok(&store, file("/v1/deliveries?reference=since", "SKU,Quantity\nS2,1\n")).await;
    assert_eq!(book(&store, &counted, "S1,10").await, ["S1 booked 0 10", "S2 recount 0 2"]);
    let late = format!("/v1/deliveries?reference=DN&happened_at={}", minutes_ago(20));
    let lines = book(&store, &late, "SKU,Quantity\nS2,3\nS3,3\n").await;
    assert_eq!(lines, ["S2 booked 3 5", "S3 before_count 0 0"]);
    assert_consistent(&store);
}

fn dated_part(name: &str, minutes: i64, rows: &str) -> TestRequest {
    part(&format!("{name}&happened_at={}", minutes_ago(minutes)), rows)
}

/// Four units arrive in the second aisle before it is counted.
#[tokio::test]
async fn late_delivery_between_parts_is_not_doubled() {
    let store = shelf().await;
    ok(&store, dated_part("a", 30, "S1,8")).await;
    ok(&store, dated_part("b", 10, "S1,6")).await;
    ok(&store, step(json!({ "finish": true }))).await;
    let late = format!("/v1/deliveries?reference=DN&happened_at={}", minutes_ago(20));
    assert_eq!(book(&store, &late, "SKU,Quantity\nS1,4\n").await, ["S1 before_count 0 14"]);
    let count = ok(&store, get("/v1/counts?reference=c")).await["papers"][0].clone();
    assert_eq!(table(&count["recount"], "sku"), ["S1"]);
    assert_consistent(&store);
}

/// The only unit of S3 is sold before its aisle is reached, and the count sees none.
#[tokio::test]
async fn late_sale_during_full_count_leaves_no_debt() {
    let store = shelf().await;
    let delivery = format!("/v1/deliveries?reference=DN&happened_at={}", minutes_ago(40));
    book(&store, &delivery, "SKU,Quantity\nS3,1\n").await;
    ok(&store, dated_part("a", 30, "S1,10")).await;
    ok(&store, dated_part("b", 10, "S2,1")).await;
    ok(&store, step(json!({ "finish": true, "full": true }))).await;
    let sale = json!({
        "lines": [{ "sku": "S3", "quantity": 1 }],
        "already_sold": true,
        "handed_over": true,
        "happened_at": minutes_ago(20),
    });
    ok(&store, post("/v1/orders", &sale)).await;
    assert_eq!(table(&json!([store.item(3).await]), "stock unbooked"), ["0 null"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn repeated_full_count_spares_newer_items() {
    let store = shelf().await;
    let counted = format!("/v1/counts?reference=C&full=true&happened_at={}", minutes_ago(10));
    book(&store, &counted, "S1,10\nS2,1").await;
    let vase = json!({ "sku": "V", "title": "Vase", "topic": "T", "price_cents": 1 });
    store.send(post("/v1/items", &vase)).await;
    let late = format!("/v1/deliveries?reference=DN&happened_at={}", minutes_ago(20));
    assert_eq!(book(&store, &late, "SKU,Quantity\nV,4\n").await, ["V booked 4 4"]);
    let again = book(&store, &counted, "S1,10\nS2,1").await;
    assert_eq!(again, ["S1 already_booked 0 10", "S2 already_booked 0 1"]);
}

/// The old lines are a moment short of the age at which they can no longer be booked.
#[tokio::test]
async fn outdated_part_is_named_or_discarded() {
    let store = shelf().await;
    ok(&store, part("new", "S2,1")).await;
    let (mut margin, mut is_entered) = (SignedDuration::from_millis(200), false);
    while !is_entered {
        margin *= 2;
        let time = Timestamp::now() - SignedDuration::from_hours(32 * 24) + margin;
        let lines = json!([{ "sku": "S1", "quantity": 1, "happened_at": format!("{time:.3}") }]);
        is_entered = true;
        for reference in ["c", "forgotten"] {
            let body = json!({ "reference": reference, "part": "old", "lines": lines });
            is_entered &= store.send(post("/v1/counts", &body)).await.status == 200;
        }
        assert!(margin.unsigned_abs() < TIMEOUT, "the old parts are refused");
    }
    let discarded = async {
        loop {
            // Log time advances with the writes.
            ok(&store, part("new", "S2,1")).await;
            let open = ok(&store, get("/v1/counts?open=true")).await;
            if table(&open["papers"], "reference") == ["c"] {
                return;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, discarded).await.expect("the leader discards the count");
    let detail = refused(&store, step(json!({ "finish": true })), Code::WrongState).await;
    assert!(detail.contains("The part \"old\""), "{detail}");
    ok(&store, step(json!({ "part": "old", "undo": true }))).await;
    ok(&store, step(json!({ "finish": true }))).await;
}
