//! The files of other shops and tills, through the command line. The printed advice is pasted as a
//! user would paste it.

use std::{fs, path::Path};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    sweep,
};
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::SliceRandom};
use serde_json::{Value, json};

use super::order_history::{import, pygmy};

fn input(name: &str) -> String {
    format!("{}/tests/e2e/foreign_files/{name}.csv", env!("CARGO_MANIFEST_DIR"))
}

/// The first map in a message.
fn advised(message: &str) -> &str {
    let (_, rest) = message.split_once("--map '").unwrap_or_else(|| panic!("{message}"));
    rest.split_once('\'').unwrap().0
}

/// The time, amount and tax of each row of the journal in a year.
async fn journal(cluster: &Cluster, year: u64) -> Vec<(String, i64, i64)> {
    let path = format!("/v1/journal?limit=1000&from={year}-01-01&to={}-01-01", year + 1);
    let page = cluster.http.get(&cluster.facade(&path)).await.json();
    let rows = page["rows"].as_array().unwrap().iter().map(|row| {
        let [cents, tax] = ["amount_cents", "tax_cents"].map(|name| row[name].as_i64().unwrap());
        (row["at"].as_str().unwrap()[..16].to_owned(), cents, tax)
    });
    let mut rows: Vec<_> = rows.collect();
    rows.sort();
    rows
}

#[tokio::test]
async fn order_files_book_their_amounts_once() {
    let cluster = Cluster::start(Spec::one()).await;
    let url = cluster.facade("");
    for (name, counts) in [
        ("till-monday", [1, 0, 0]),
        ("till-tuesday", [1, 0, 0]),
        ("history-until-june-10", [1, 0, 0]),
        ("history-of-june", [1, 1, 0]),
        ("etsy-orders", [2, 0, 0]),
    ] {
        assert_eq!(import(&url, Path::new(&input(name)), &[]).await, counts, "{name}");
    }
    let gross = input("gross-prices");
    let (code, _, question) = pygmy(&url, &["import-orders", &gross]).await;
    assert!(code == Some(2) && question.contains("the prices include the tax"), "{question}");
    for (map, total) in [(advised(&question), "23.80"), ("MwSt=tax", "27.60")] {
        let (_, out, notes) =
            pygmy(&url, &["import-orders", &gross, "--dry-run", "--map", map]).await;
        assert!(out.contains(&format!("would be booked: sales of {total} with 3.80 tax")), "{out}");
        assert!(out.lines().any(|line| line.contains("K-4") && line.contains(total)), "{out}");
        assert_eq!(notes.contains("--map 'MwSt=included_tax'"), total == "27.60", "{notes}");
    }
    import(&url, Path::new(&gross), &["--map", "MwSt=tax", "--map", advised(&question)]).await;
    let amounts: Vec<_> = journal(&cluster, 2025).await.iter().map(|row| row.1).collect();
    assert_eq!(amounts, [2000, 2000, 2250, 850, 1500, 2380, -1500, 300]);
}

#[tokio::test]
async fn advised_flag_imports_equal_sales_of_till() {
    let cluster = Cluster::start(Spec::one()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("till.csv"));
    let write = |times: &[&str]| {
        let rows: String = times.iter().flat_map(|time| ["1,", time, ",COFFEE,1,3\n"]).collect();
        fs::write(&file, format!("Order,Date,Time,SKU,Qty,Unit price\n{rows}")).unwrap();
    };
    // The file shows that none is another one in another zone, or with day and month exchanged.
    write(&["03.03.2025,19:00", "04.03.2025,08:30", "03.04.2025,08:30"]);
    assert_eq!(import(&url, &file, &[]).await, [3, 0, 0]);
    assert_eq!(import(&url, &file, &["--time-zone", "Europe/Berlin"]).await, [0, 3, 0]);
    write(&["5 Mar 2025,08:03"]);
    let (code, _, notes) = pygmy(&url, &["import-orders", file.to_str().unwrap()]).await;
    assert!(code == Some(1) && notes.contains("add --numbers-repeat"), "{notes}");
    assert_eq!(import(&url, &file, &["--numbers-repeat"]).await, [1, 0, 0]);
    assert_eq!(journal(&cluster, 2025).await[2], ("2025-03-05T08:03".to_owned(), 300, 0));
}

/// Further columns, the rows of each file, the refused orders, and the amounts in the journal. A
/// row begins with its month and day, and all rows of a case have one number.
type Case = (&'static str, &'static [&'static str], u64, &'static [i64]);

const SHARED_NUMBERS: [Case; 13] = [
    // Two sales have equal refunds, or refunds at the same time.
    ("", &["03-03,A,1,9 03-06,B,1,9 03-10,A,-1,9 03-10,B,-1,9"], 0, &[9, 9, -9, -9]),
    ("", &["03-03,A,1,9 03-04,B,1,7 03-10,A,-1,9 03-10,B,-1,7"], 0, &[9, 7, -9, -7]),
    ("", &["01-03,A,1,9 03-10,A,-1,9", "03-01,A,1,9 03-10,A,-1,9"], 0, &[9, 9, -9, -9]),
    (",customer", &["03-03,A,1,9,Ann 03-06,A,1,9,Bob 03-10,A,-1,9,Ann"], 0, &[9, 9, -9]),
    // Another item or customer is not the booked return.
    ("", &["03-03,A,1,9 03-03,B,1,9 03-10,A,-1,9", "03-10,B,-1,9"], 1, &[18, -9]),
    (",customer", &["03-03,A,1,9,Ann 03-10,A,-1,9,Ann", "03-10,A,-1,9,Bob"], 1, &[9, -9]),
    // A return is booked in another form.
    (",returned", &["05-01,A,1,9,1", "06-03,A,-1,9,"], 1, &[-9, 9]),
    (",returned", &["06-03,A,-1,9,", "05-01,A,1,9,1"], 1, &[-9]),
    (",order_tax", &["03-09,A,-1,5,1 03-10,B,-1,5,1", "03-10,B,-1,5,"], 1, &[-11]),
    // Amounts that would be booked twice, or with the wrong sign.
    (",order_tax", &["05-01,A,9,9,15", "06-03,A,-1,9,15"], 1, &[96]),
    (",shipping", &["03-03,A,1,9, 03-03,B,1,9,5 03-04,C,1,9,5"], 0, &[32]),
    ("", &["03-09,A,-1,9 03-09,VOUCHER,-1,-2"], 1, &[]),
    (",line_total", &["03-09,VOUCHER,-1,-2,2", "03-09,A,-1,-9,-9"], 1, &[-9]),
];

#[tokio::test]
async fn rows_of_one_number_are_booked_once_or_refused() {
    let cluster = Cluster::start(Spec::one()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("rows.csv"));
    let mut wrong = Vec::new();
    for (year, (columns, files, refused, amounts)) in (2001..).zip(SHARED_NUMBERS) {
        let mut found = 0;
        for rows in files.iter().chain(files) {
            let rows: Vec<_> = rows.split(' ').map(|row| format!("{year},{year}-{row}")).collect();
            let text = format!("order,date,sku,quantity,unit_price{columns}\n{}", rows.join("\n"));
            fs::write(&file, text).unwrap();
            found += import(&url, &file, &[]).await[2];
        }
        let booked: Vec<_> = journal(&cluster, year).await.iter().map(|row| row.1 / 100).collect();
        wrong.extend((found != 2 * refused || booked != amounts).then_some((files, found, booked)));
    }
    assert_eq!(wrong, []);
}

#[tokio::test]
async fn request_takes_no_two_refunds_for_one() {
    let cluster = Cluster::start(Spec::one()).await;
    let sales = ["2025-03-03T00:00:00Z", "2025-03-06T00:00:00Z"].map(|at| {
        json!({
            "number": "1", "placed_at": at,
            "lines": [{"sku": "A", "quantity": 1, "unit_price_cents": 900}],
            "refunds": [{"at": "2025-03-10T00:00:00Z", "lines": [{"line": 0, "quantity": 1}]}],
        })
    });
    for (orders, refused) in [(&sales[..], 1), (&sales[1..], 0)] {
        let body = json!({"orders": orders});
        let report =
            cluster.http.post(&cluster.facade("/v1/orders/import"), &body, None).await.json();
        assert_eq!([&report["refused"], &report["sums"][0]["refunded_cents"]], [refused, 900]);
    }
}

/// A row of a history: its day, its text, and its row in the journal.
type Sold = (u32, String, (String, i64, i64));

/// Sales with up to three returns. A number is used again once its sale is settled.
fn history(year: u64, random: &mut StdRng) -> Vec<Sold> {
    let mut rows = Vec::new();
    for number in 1..=12 {
        let (mut item, mut left) = (0, 0);
        for day in 1..=28 {
            let units: i64 = match random.random_range(0..4) {
                0 => random.random_range(1..=3),
                1 if left > 0 => -random.random_range(1..=left),
                _ => continue,
            };
            (item, left) =
                if units > 0 { (random.random_range(1..=3), units) } else { (item, left + units) };
            let (hour, minute) = (random.random_range(9..18), random.random_range(0..60));
            let (at, tax) =
                (format!("{year}-02-{day:02}T{hour:02}:{minute:02}"), units * item * 19);
            let text = format!("{number},{at},S-{item},{units},{item}.00,{tax}\n");
            rows.push((day, text, (at, units * item * 119, tax)));
        }
    }
    rows.shuffle(random);
    rows
}

#[tokio::test]
async fn overlapping_files_give_journal_of_history() {
    let cluster = Cluster::start(Spec::one()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("piece.csv"));
    for year in 2001..=sweep(2002, 2012) {
        let mut random = StdRng::seed_from_u64(year);
        let (rows, mut pieces, mut next) = (history(year, &mut random), Vec::new(), 1u32);
        while next <= 28 {
            let days =
                next.saturating_sub(random.random_range(0..9))..next + random.random_range(2..9);
            next = days.end;
            pieces.push(days);
        }
        pieces.shuffle(&mut random);
        for days in pieces.into_iter().chain(Some(1..29)) {
            let piece = rows.iter().filter(|row| days.contains(&row.0));
            let text: String = piece.map(|row| row.1.as_str()).collect();
            fs::write(&file, format!("order,date,sku,quantity,unit_price,line_tax_cents\n{text}"))
                .unwrap();
            let [created, _, refused] = import(&url, &file, &["--numbers-repeat"]).await;
            assert!(refused == 0 && (days != (1..29) || created == 0), "{year} {days:?}");
        }
        let mut expected: Vec<_> = rows.into_iter().map(|row| row.2).collect();
        expected.sort();
        assert_eq!(journal(&cluster, year).await, expected, "{year}");
    }
    cluster.verify().await;
}

/// The title, topic, price and counted stock of the items that a search finds.
async fn items(cluster: &Cluster, word: &str) -> Value {
    let page = cluster.http.get(&cluster.facade(&format!("/v1/items?q={word}"))).await.json();
    let shown = |item: &Value| {
        let stock = if item["track_stock"] == false { &Value::Null } else { &item["stock"] };
        json!([item["title"], item["topic"], item["price_cents"], stock])
    };
    page["items"].as_array().unwrap().iter().map(shown).collect()
}

#[tokio::test]
async fn catalogs_of_other_shops_need_no_flags() {
    let cluster = Cluster::start(Spec::one()).await;
    for (name, word, expected) in [
        (
            "square-items",
            "lemonade",
            json!([["Lemonade - Small", "Drinks", 250, 8], ["Lemonade - Large", "Drinks", 350, 5]]),
        ),
        ("ebay-listings", "vase", json!([["Glass vase", "Vases", 1000, 5]])),
        ("loyverse-items", "espresso", json!([["Espresso", "Drinks", 220, null]])),
        (
            "vendure-products",
            "apron",
            json!([["Apron - S", "Kitchen", 1800, 4], ["Apron - L", "Kitchen", 2000, 7]]),
        ),
        ("etsy-listings", "fox", json!([["Fox pin", "Uncategorized", 600, 12]])),
        (
            "wix-products",
            "poster",
            json!([["Poster - A4", "Prints", 1000, null], ["Poster - A3", "Prints", 1400, null]]),
        ),
        (
            "lightspeed-products",
            "sock",
            json!([["Sock - S", "Clothes", 600, 4], ["Sock - L", "Clothes", 600, 9]]),
        ),
    ] {
        let file = input(name);
        for flags in [&["--dry-run"][..], &[], &[]] {
            let arguments = [&["import", &file], flags].concat();
            let (code, _, error) = pygmy(&cluster.facade(""), &arguments).await;
            assert_eq!(code, Some(0), "{name}: {error}");
        }
        assert_eq!(items(&cluster, word).await, expected, "{name}");
    }
}

#[tokio::test]
async fn default_topic_is_for_new_items_only() {
    let cluster = Cluster::start(Spec::one()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("items.csv"));
    fs::write(&file, "ID,Name,Price\n6,Old teapot,5\n900,New teapot,7\n").unwrap();
    let file = file.to_str().unwrap();
    let topic = cluster.http.get(&cluster.facade("/v1/items/6")).await.json()["topic"].clone();
    // A list of changes creates no item unless the user says so.
    let (code, _, notes) = pygmy(&url, &["import", file]).await;
    assert_eq!(code, Some(1), "{notes}");
    assert_eq!(pygmy(&url, &["import", file, "--map", advised(&notes)]).await.0, Some(0));
    let found = items(&cluster, "teapot").await;
    assert_eq!([&found[0][1], &found[1][1]], [&topic, &json!("Uncategorized")]);
}
