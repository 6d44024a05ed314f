//! `pygmy receive` and `pygmy count`.

use std::sync::atomic::{AtomicU64, Ordering};

use super::*;
use crate::api::{StockReport, StockReportLine, StockSheet};

const FILE: &str = "SKU,Quantity\nB,2\nA,3\nB,4\n";

/// Each line of a report is about another item.
static ITEMS: AtomicU64 = AtomicU64::new(0);

/// A report with a line for each status and difference. The SKUs are S0, S1 and so on.
fn report(lines: &[(&str, i64)]) -> MockReply {
    MockReply::json(200, report_body(lines))
}

fn report_body(lines: &[(&str, i64)]) -> StockReport {
    let mut report = StockReport::default();
    for (at, (status, difference)) in lines.iter().enumerate() {
        let mut line = StockReportLine::default();
        (line.sku, line.item) = (Some(format!("S{at}")), ITEMS.fetch_add(1, Ordering::Relaxed));
        (line.status, line.difference) = ((*status).to_owned(), *difference);
        report.lines.push(line);
    }
    (report.waiting_count, report.waiting_orders) = (1, vec![17]);
    report
}

/// The report of a count that has seen one unit on each shelf.
fn counted_one(lines: &[(&str, i64)]) -> MockReply {
    let mut report = report_body(lines);
    report.lines.iter_mut().for_each(|line| line.quantity = 1);
    MockReply::json(200, report)
}

fn booked(replies: usize) -> Vec<MockReply> {
    (0..replies).map(|_| report(&[("booked", 1)])).collect()
}

async fn run(line: &str, text: &str, replies: Vec<MockReply>) -> (Ran, Vec<MockRequest>) {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(text.as_bytes()).unwrap();
    let words: Vec<_> = line.split(' ').chain(file.path().to_str()).collect();
    let store = Mock::script(replies).await;
    (pygmy(&store.url, &words).await, store.seen())
}

fn long_file() -> String {
    let rows: Vec<_> = (0..StockSheet::ITEMS_MAX).map(|n| format!("S{n},1\n")).collect();
    FILE.to_owned() + &rows.concat()
}

#[tokio::test]
async fn delivery_adds_up_rows_of_one_sku() {
    let reply = report(&[("booked", 6), ("already_booked", 0), ("before_count", 0)]);
    let (ran, seen) = run("receive --reference N", FILE, vec![reply]).await;
    let lines = [("B", 6, 2), ("A", 3, 3)]
        .map(|(sku, quantity, row)| json!({"sku": sku, "quantity": quantity, "row": row}));
    assert_eq!((seen.len(), &*seen[0].line), (1, "POST /v1/deliveries"));
    assert_eq!(seen[0].body, json!({"lines": lines, "reference": "N"}));
    for text in ["Booked as N: 6 units", "this reference: S1.", "counted later: S2."] {
        assert!(ran.out.contains(text), "{text}: {}", ran.out);
    }
    assert!(ran.error.contains("quantity from \"Quantity\""), "{}", ran.error);
}

#[tokio::test]
async fn replacement_counts_each_unit_once() {
    let moved = report(&[("booked", 5), ("booked", -5)]);
    let line = "transfer --from main --to town --reference T --replace";
    let ran = run(line, FILE, vec![moved]).await.0;
    assert!(ran.out.contains("T replaced; 5 units moved."), "{}", ran.out);
    let removed = report(&[("expected", 0)]);
    let ran = run("receive --reference P --expected --replace", FILE, vec![removed]).await.0;
    assert!(ran.out.contains("0 units of 0 items expected"), "{}", ran.out);
}

#[tokio::test]
async fn count_shows_largest_differences_and_waiting_orders() {
    let lines = [vec![("booked", 1); 40], vec![("booked", 0), ("booked", -77)]].concat();
    let ran = run("count", FILE, vec![counted_one(&lines)]).await.0;
    for text in ["41 changed; 77 units missing, 40 found.", "-77", "and 11 more", "now wait: 17."] {
        assert!(ran.out.contains(text), "{text}: {}", ran.out);
    }
    assert!(ran.error.contains("when its file was saved"), "{}", ran.error);
}

#[tokio::test]
async fn count_finds_no_units_below_zero() {
    let ran = run("count", FILE, vec![counted_one(&[("booked", 3)])]).await.0;
    assert!(ran.out.contains("1 found, and the books had been 2 units below zero."), "{}", ran.out);
}

#[tokio::test]
async fn same_count_has_same_reference() {
    let reference = async |line: &str, text: &str| {
        let (ran, seen) = run(line, text, vec![report(&[("already_booked", 0)])]).await;
        assert!(ran.out.starts_with("Nothing was changed") && ran.out.contains("--happened-at"));
        seen[0].body["reference"].clone()
    };
    let dated = "count --happened-at 2025-01-24T09:30:00Z";
    let first = reference(dated, FILE).await;
    assert_eq!(first, reference(dated, "sku;quantity\nA;3\nB;6").await);
    assert_ne!(first, reference(dated, "sku;quantity\nA;3\nB;7").await);
    assert_ne!(first, reference("count --happened-at 2025-01-31T09:30:00Z", FILE).await);
}

#[tokio::test]
async fn long_count_is_checked_and_dated_once() {
    let (ran, seen) = run("count", &long_file(), booked(4)).await;
    let checks: Vec<_> = seen.iter().map(|one| one.line.ends_with("dry_run=true")).collect();
    assert_eq!(checks, [true, true, false, false]);
    for field in ["reference", "saved_at"] {
        assert!(seen[2].body[field].is_string() && seen[2].body[field] == seen[3].body[field]);
    }
    assert!(ran.out.ends_with("now wait: 17."), "{}", ran.out);
}

#[tokio::test]
async fn sku_and_code_in_two_requests_are_joined() {
    let mut both = StockReport::default();
    both.lines.push(StockReportLine::default());
    (both.lines[0].item, both.lines[0].quantity) = (7, 2);
    let seen = run("count", &long_file(), vec![MockReply::json(200, both)]).await.1;
    let booked: Vec<_> = seen.iter().filter(|one| !one.line.ends_with("dry_run=true")).collect();
    assert_eq!((booked.len(), &booked[0].body["lines"]), (1, &json!([{"item": 7, "quantity": 4}])));
}

#[tokio::test]
async fn shares_of_one_item_travel_together() {
    let shares = ["main", "town"].map(|location| {
        let (mut share, mut line) = (StockReport::default(), StockReportLine::default());
        (line.item, line.quantity, line.location) = (7, 2, Some(location.to_owned()));
        share.lines.push(line);
        MockReply::json(200, share)
    });
    let replies = [shares.clone(), shares].concat();
    let seen = run("receive --reference N", &long_file(), replies).await.1;
    let booked: Vec<_> = seen.iter().filter(|one| !one.line.ends_with("dry_run=true")).collect();
    assert_eq!((booked.len(), booked[0].body["lines"].as_array().unwrap().len()), (1, 2));
}

#[tokio::test]
async fn failure_says_whether_to_repeat() {
    let missing = MockReply::problem(404, "not_found", Some("not_applied"), false);
    let unreadable = MockReply::text(200, "<html>");
    for (successes, last, exit) in [
        (1, missing.clone(), Exit::No),
        (3, missing, Exit::Unknown),
        (2, unreadable, Exit::Unknown),
    ] {
        let replies = [booked(successes), vec![last]].concat();
        let (ran, seen) = run("receive --reference N", &long_file(), replies).await;
        let writes = seen.iter().filter(|one| !one.line.ends_with("dry_run=true")).count();
        assert_eq!((ran.exit, writes), (exit, successes - 1), "{}", ran.error);
        assert_eq!(ran.error.contains("books no item twice"), exit == Exit::Unknown);
    }
}

#[tokio::test]
async fn unclear_column_stops_before_any_booking() {
    let (ran, seen) = run("count", "SKU,Left,Right\nA,1,2\n", booked(1)).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(seen.iter().all(|one| one.line.ends_with("dry_run=true")));
    assert!(ran.error.contains("--map '"), "{}", ran.error);
}

#[tokio::test]
async fn count_saved_again_is_new() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(FILE.as_bytes()).unwrap();
    let store = Mock::script(vec![report(&[("booked", 1)])]).await;
    for seconds in [1, 1, 2] {
        let saved = std::time::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        file.as_file().set_modified(saved).unwrap();
        pygmy(&store.url, &["count", file.path().to_str().unwrap()]).await;
    }
    let seen = store.seen();
    let [first, repeated, next] = [0, 1, 2].map(|at| &seen[at].body["reference"]);
    assert!(first == repeated && first != next, "{first} {repeated} {next}");
}

#[tokio::test]
async fn catalog_stops_file_before_any_booking() {
    let problem = json!({
        "type": "", "title": "", "status": 400, "code": "malformed", "retryable": false,
        "outcome": "not_applied", "detail": "If so, add map='EAN=sku'.",
        "advice": [{"code": "catalog", "text": ""}],
    });
    let replies = vec![MockReply::json(400, problem)];
    let (ran, seen) = run("receive --reference N", "SKU,EAN,Qty\nA,20000011,2\n", replies).await;
    assert_eq!((seen.len(), &*seen[0].line), (1, "POST /v1/deliveries?dry_run=true"));
    assert!(ran.exit == Exit::Usage && ran.error.contains("--map 'EAN=sku'"), "{}", ran.error);
}

#[tokio::test]
async fn refusal_names_a_hundred_rows() {
    let errors = (0..500).map(|row| json!({"pointer": "", "detail": format!("row {row}")}));
    let problem = json!({
        "type": "", "title": "", "status": 404, "code": "not_found", "retryable": false,
        "outcome": "not_applied", "detail": "Unknown.", "errors": Vec::from_iter(errors),
    });
    let ran = run("receive --reference N", FILE, vec![MockReply::json(404, problem)]).await.0;
    assert!(ran.error.ends_with("row 99\nand 400 more"), "{}", ran.error);
}
