//! A month of a tea shop: files of spreadsheets and of another shop, orders of a web shop, returns,
//! a price cut, deliveries, the erasure of a customer, and the table for the books.
//!
//! The files in `shop_month/` have the bytes that a spreadsheet or a shop writes. The test keeps
//! its own books and counts its own units, and compares them with the store at the end.

use std::{collections::BTreeMap, fs, path::Path};

use pygmy_harness::{
    clock::Clock,
    http::Http,
    process::{Process, pygmy_ok},
    single::Single,
};
use serde_json::{Value, json};

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/e2e/shop_month");
/// The goods in the files: SKU, title, price in cents and units.
const GOODS: [(&str, &str, u64, i64); 9] = [
    ("T-100", "Grüner Tee „Sencha“, 100 g", 1290, 40),
    ("T-101", "Darjeeling Frühlingspflückung", 1850, 25),
    ("Z-200", "Teekanne aus Gusseisen, 1,2 l", 104_900, 3),
    ("Z-201", "Teesieb", 450, 60),
    ("N-300", "Matcha-Set", 3990, 10),
    ("4711", "Teedose, blau", 1200, 7),
    ("W-MUG", "Mug \"Good Morning\"", 990, 24),
    ("W-SHIRT-S", "Tea shirt - S", 1995, 5),
    ("W-SHIRT-M", "Tea shirt - M", 1995, 8),
];
/// The customer that is erased later. No other text of the store has this name.
const CUSTOMER: &str = "Ottilie";
/// No order, reservation or item has a greater number.
const ID_MAX: u64 = 9;

#[tokio::test]
async fn shop_month_adds_up() {
    let mut shop = Shop::new();

    let november = shop.open("2026-11-28T09:00:00Z").await;
    import_goods(&mut shop).await;
    end_promotion(&mut shop).await;
    assert!(november.stop().await.success());

    let december = shop.open("2026-12-02T09:00:00Z").await;
    let order = sell_with_discounts(&mut shop).await;
    sell_reserved_units(&mut shop).await;
    refund_returned_units(&mut shop, &order).await;
    cancel_unpaid_order(&shop).await;
    reduce_prices(&mut shop).await;
    reorder_scarce_goods(&mut shop).await;
    erase_customer(&shop).await;
    compare_books(&shop, &shop.node.directory.path().join("december.csv")).await;
    compare_stock(&shop).await;
    assert!(december.stop().await.success());
}

/// The store, and the owner's own notes.
struct Shop {
    node: Single,
    clock: Clock,
    http: Http,
    /// The sums of December by their column in the table for the books, in cents or units.
    books: BTreeMap<&'static str, u64>,
    /// The units in stock, by SKU.
    units: BTreeMap<&'static str, i64>,
}

impl Shop {
    fn new() -> Self {
        let mut node = Single::prepare();
        let clock = Clock::new(&node.directory.path().join("clock"));
        node.preload.set_clock(clock.path());
        let units = GOODS.iter().map(|(sku, _, _, units)| (*sku, *units)).collect();
        Self { node, clock, http: Http::new(), books: BTreeMap::new(), units }
    }

    /// Starts the store at this time.
    async fn open(&self, time: &str) -> Process {
        self.clock.set(time.parse().unwrap());
        self.node.start().await
    }

    /// The output of a command that must succeed.
    async fn run(&self, line: &[&str]) -> String {
        let url = ["--url", self.node.url.as_str()];
        pygmy_ok(&[line, &url].concat()).await
    }

    /// The JSON output of a command that must succeed.
    async fn run_json(&self, line: &[&str]) -> Value {
        let output = self.run(&[line, &["--json"]].concat()).await;
        serde_json::from_str(&output).unwrap()
    }

    async fn get(&self, path: &str) -> Value {
        let reply = self.http.get(&format!("{}{path}", self.node.url)).await;
        assert_eq!(reply.status, 200, "{path}: {reply:?}");
        reply.json()
    }

    async fn post(&self, path: &str, body: &Value) -> Value {
        let reply = self.http.post(&format!("{}{path}", self.node.url), body, None).await;
        assert!([200, 201].contains(&reply.status), "{path}: {reply:?}");
        reply.json()
    }

    async fn item(&self, sku: &str) -> Value {
        self.get(&format!("/v1/items?sku={sku}")).await["items"][0].take()
    }

    /// The number of an item, for a command.
    async fn number(&self, sku: &str) -> String {
        self.item(sku).await["id"].to_string()
    }

    /// Adds the amounts of an order to the books.
    fn note(&mut self, amounts: &[(&'static str, u64)]) {
        for (column, amount) in amounts {
            *self.books.entry(*column).or_default() += amount;
        }
    }

    /// Notes units that arrive or, with a negative number, leave.
    fn count(&mut self, sku: &'static str, units: i64) {
        *self.units.entry(sku).or_default() += units;
    }
}

/// A list from a German spreadsheet, a workbook, and the products of a WooCommerce shop, whose
/// numbers belong to other items here.
async fn import_goods(shop: &mut Shop) {
    shop.run(&["policy", "set", "currency=EUR", "commit_until_shipped=false"]).await;
    for (file, more, created) in [
        ("sortiment.csv", &["--encoding", "windows-1252"][..], 4),
        ("neuheiten.xlsx", &[], 2),
        ("woocommerce.csv", &["--map", "ID="], 3),
    ] {
        let path = format!("{FILES}/{file}");
        let report = shop.run_json(&[&["import", &path][..], more].concat()).await;
        assert_eq!(
            (&report["created"], &report["refused"]),
            (&json!(created), &json!(0)),
            "{file}"
        );
    }
    for (sku, title, price_cents, stock) in GOODS {
        let item = shop.item(sku).await;
        let expected = json!([title, price_cents, stock]);
        assert_eq!(json!([item["title"], item["price_cents"], item["stock"]]), expected, "{item}");
    }
}

/// The tea was cheaper for a while. One is sold at the old price, in November.
async fn end_promotion(shop: &mut Shop) {
    let tea = shop.number("T-100").await;
    for price in ["11.90", "12.90"] {
        shop.run(&["patch-item", &tea, "--price", price]).await;
    }
    shop.run(&["buy", "--sku", "T-100"]).await;
    shop.count("T-100", -1);
}

/// A tenth off the tea, 1.00 off the strainers and 2.00 off the order. The prices include the tax.
/// Returns the number of the order.
async fn sell_with_discounts(shop: &mut Shop) -> String {
    let cart = json!({
        "lines": [
            {"sku": "T-100", "quantity": 3, "unit_price_cents": 1161},
            {"sku": "Z-201", "quantity": 2, "discount_cents": 100},
        ],
        "discount_cents": 200, "shipping_cents": 490, "tax_cents": 730, "tax_included": true,
        "expected_total_cents": 4573, "customer": CUSTOMER, "reference": format!("{CUSTOMER}-17"),
        "metadata": {"address": format!("{CUSTOMER} Weber, Hauptstr. 1")},
    });
    let order = shop.post("/v1/orders", &cart).await;
    assert_eq!((&order["total_cents"], &order["currency"]), (&json!(4573), &json!("EUR")));
    shop.note(&[("line_total", 3 * 1161 + 2 * 450 - 100), ("line_discount", 100)]);
    shop.note(&[("discount", 200), ("shipping", 490), ("tax", 730), ("order_total", 4573)]);
    shop.count("T-100", -3);
    shop.count("Z-201", -2);
    order["id"].to_string()
}

/// The units are reserved during the payment, which decides the amounts. Here the tax is added.
async fn sell_reserved_units(shop: &mut Shop) {
    let cart = json!({
        "lines": [{"sku": "T-101", "quantity": 4}, {"sku": "W-MUG", "quantity": 2}],
        "customer": CUSTOMER, "reference": format!("{CUSTOMER}-18"),
    });
    let held = shop.post("/v1/reservations", &cart).await;
    assert_eq!(shop.item("T-101").await["available"], 21);
    let tea = &held["lines"][0]["item"];
    let payment = json!({
        "lines": [{"item": tea, "unit_price_cents": 1700, "discount_cents": 300}],
        "shipping_cents": 490, "tax_cents": 1704, "expected_total_cents": 10_674,
    });
    shop.post(&format!("/v1/reservations/{}/confirm", held["id"]), &payment).await;
    shop.note(&[("line_total", 4 * 1700 - 300 + 2 * 990), ("line_discount", 300)]);
    shop.note(&[("shipping", 490), ("tax", 1704), ("order_total", 10_674)]);
    shop.count("T-101", -4);
    shop.count("W-MUG", -2);
}

/// One pack of tea can be sold again. Another one and a strainer are broken.
async fn refund_returned_units(shop: &mut Shop, order: &str) {
    // The discount on the order reduces each refund by its share.
    let total: u64 = 3 * 1161 + 2 * 450 - 100;
    let paid = |cents: u64| cents * (total - 200) / total;
    let (tea, strainer) = (shop.number("T-100").await, shop.number("Z-201").await);
    let back = shop.run_json(&["return", order, &tea]).await;
    assert_eq!(back["refunded_cents"], paid(1161));
    let broken = ["return", order, &tea, &strainer, "--damaged", "--reason", "broken"];
    let refunded = paid(2 * 1161 + 400);
    assert_eq!(shop.run_json(&broken).await["refunded_cents"], refunded);
    shop.note(&[("refunded", refunded), ("returned", 3)]);
    shop.count("T-100", 1);
}

/// It is in the books without amounts.
async fn cancel_unpaid_order(shop: &Shop) {
    let order = shop.run_json(&["buy", "--sku", "N-300", "--customer", "Hugo"]).await;
    shop.run(&["cancel", &order["id"].to_string(), "--reason", "not paid"]).await;
}

/// A table with two columns. The note that the law requires counts the promotion in November.
async fn reduce_prices(shop: &mut Shop) {
    let report = shop.run_json(&["import", &format!("{FILES}/preise.txt")]).await;
    assert_eq!((&report["replaced"], &report["refused"]), (&json!(2), &json!(0)), "{report}");
    let tea = shop.number("T-100").await;
    let prices = shop.get(&format!("/v1/items/{tea}/prices")).await;
    assert_eq!(prices["lowest_before_reduction_cents"], 1190, "{prices}");
    let shown = shop.run(&["prices", &tea]).await;
    assert!(shown.contains("30 days before the reduction: 11.90"), "{shown}");
    shop.run(&["buy", "--sku", "T-100"]).await;
    shop.note(&[("line_total", 990), ("order_total", 990)]);
    shop.count("T-100", -1);
}

async fn reorder_scarce_goods(shop: &mut Shop) {
    let scarce = ["items", "--available-below", "5"];
    let found = shop.run_json(&scarce).await;
    let skus: Vec<_> = found["items"].as_array().unwrap().iter().map(|item| &item["sku"]).collect();
    assert_eq!(skus, ["Z-200"]);
    let pot = found["items"][0]["id"].to_string();
    shop.run(&["stock", &pot, "--delta", "5", "--reference", "delivery-7"]).await;
    shop.count("Z-200", 5);
    assert_eq!(shop.run_json(&scarce).await["items"], json!([]));
}

/// Afterwards no read, no export, no backup and no command shows the customer.
async fn erase_customer(shop: &Shop) {
    let before = mentions(shop).await;
    for read in ["/v1/orders", "/v1/orders/2", "/v1/reservations", "/v1/backup", "pygmy orders"] {
        assert!(before.iter().any(|found| found == read), "{read}: {before:?}");
    }
    shop.run(&["erase-customer", CUSTOMER, "--unshipped"]).await;
    assert_eq!(mentions(shop).await, [""; 0]);
}

/// The reads that show the customer, of all that the store has.
async fn mentions(shop: &Shop) -> Vec<String> {
    let mut paths: Vec<String> = ["csv", "ndjson", "csv&for=spreadsheet"]
        .map(|form| format!("/v1/export?what=orders&format={form}"))
        .into();
    paths.push("/v1/changes?after=0".to_owned());
    let document = shop.get("/openapi.json").await;
    for (path, methods) in document["paths"].as_object().unwrap() {
        // Legacy paths show no orders, and one of them sells.
        if !path.starts_with("/v1/") || methods.get("get").is_none() {
            continue;
        }
        match path.contains("{id}") {
            true => paths.extend((1..=ID_MAX).map(|id| path.replace("{id}", &id.to_string()))),
            false => paths.push(path.clone()),
        }
    }
    let mut found = Vec::new();
    for path in paths {
        let reply = shop.http.get(&format!("{}{path}", shop.node.url)).await;
        assert!([200, 404].contains(&reply.status), "{path}: {reply:?}");
        if reply.body.contains(CUSTOMER) {
            found.push(path);
        }
    }
    for command in ["orders", "reservations"] {
        if shop.run(&[command]).await.contains(CUSTOMER) {
            found.push(format!("pygmy {command}"));
        }
    }
    found
}

/// The sums of the table for a German spreadsheet are those of the owner's books.
async fn compare_books(shop: &Shop, file: &Path) {
    let month = ["--from", "2026-12-01", "--to", "2027-01-01"];
    let form = ["--for", "spreadsheet", "--decimal", "comma", "--output", file.to_str().unwrap()];
    shop.run(&[&["export", "--what", "orders"][..], &month, &form].concat()).await;
    let text = fs::read_to_string(file).unwrap();
    let text = text.strip_prefix('\u{feff}').expect("a mark tells the encoding");
    let mut table = csv::ReaderBuilder::new().delimiter(b';').from_reader(text.as_bytes());
    let columns = table.headers().unwrap().clone();
    let mut sums: BTreeMap<&str, u64> = BTreeMap::new();
    for row in table.records() {
        for (column, cell) in columns.iter().zip(&row.unwrap()) {
            // Amounts have two decimals. A spreadsheet adds up the numbers and leaves out the rest.
            if let Ok(number) = cell.replace(',', "").parse::<u64>() {
                *sums.entry(column).or_default() += number;
            }
        }
    }
    for (column, sum) in &shop.books {
        assert_eq!(sums.get(column), Some(sum), "{column} of\n{text}");
    }
    assert_eq!(sums["total"], sums["order_total"]);
}

/// The movements of each item add up to its stock, which is that of the owner's own count.
async fn compare_stock(shop: &Shop) {
    for (sku, units) in &shop.units {
        let item = shop.item(sku).await;
        let ledger = shop.get(&format!("/v1/items/{}/ledger", item["id"])).await;
        let moved = ledger["rows"].as_array().unwrap().iter().map(|row| row["delta"].as_i64());
        let moved: i64 = moved.map(Option::unwrap).sum();
        assert_eq!((moved, item["stock"].as_i64()), (*units, Some(*units)), "{item}: {ledger}");
    }
    shop.run(&["verify"]).await;
}
