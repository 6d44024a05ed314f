//! `pygmy import-orders` with real stores: exports come back whole, and a crash adds nothing twice.

use std::{fmt::Write, fs, path::Path, process::Stdio};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    launch::{command, program},
    until,
};
use serde_json::{Value, json};

/// Runs a command against a store. Returns its exit code, its output and its error output.
pub(super) async fn pygmy(url: &str, arguments: &[&str]) -> (Option<i32>, String, String) {
    let mut command = command(&program());
    command.args(arguments).args(["--url", url]);
    let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// The orders that an import has created, found and refused.
pub(super) async fn import(url: &str, file: &Path, flags: &[&str]) -> [u64; 3] {
    let arguments = [&["import-orders", "--json", file.to_str().unwrap()], flags].concat();
    let (code, out, error) = pygmy(url, &arguments).await;
    let report: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{error}"));
    let counts = ["created", "existing", "refused"].map(|name| report[name].as_u64().unwrap());
    assert_eq!(code, Some((counts[2] > 0).into()), "{out}");
    counts
}

/// Removes what belongs to a store and not to its orders.
fn without_log(value: &mut Value) {
    match value {
        Value::Array(values) => values.iter_mut().for_each(without_log),
        Value::Object(fields) => {
            fields
                .retain(|name, _| !["index", "version", "imported", "restock"].contains(&&**name));
            // A table has these for each order once one has them.
            fields.retain(|name, value| {
                !name.starts_with("catalog_") && *value != 0 && *value != false
            });
            if fields.contains_key("quantity") {
                fields.remove("total_cents");
            }
            fields.values_mut().for_each(without_log);
        }
        _ => {}
    }
}

async fn books(cluster: &Cluster) -> Value {
    let mut books = Vec::new();
    for path in ["/v1/orders", "/v1/journal"] {
        books.push(cluster.http.get(&cluster.facade(path)).await.json());
    }
    let mut books = Value::from(books);
    without_log(&mut books);
    books
}

#[tokio::test]
async fn exported_orders_come_back_whole() {
    let source = Cluster::start(Spec::one()).await;
    let post = async |path: &str, body: Value| {
        let reply = source.http.post(&source.facade(path), &body, None).await;
        assert!(reply.status < 300, "{}", reply.body);
    };
    let history = source.directory().join("history.csv");
    fs::write(&history, "order,date,sku,quantity,unit_price\nC1,2020-01-05,GONE,-2,4.65\n")
        .unwrap();
    assert_eq!(import(&source.facade(""), &history, &[]).await, [1, 0, 0]);
    let line = |item, tax_cents| json!({"item": item, "quantity": 3, "tax_cents": tax_cents});
    let charged = json!({
        "lines": [line(1, 70), line(2, 0), line(1, 10)], "separate_lines": true, "customer": "=ada",
        "reference": "0042", "discount_cents": 100, "shipping_cents": 490,
        "metadata": {"a": "b, \"c\""},
    });
    post("/v1/orders", charged).await;
    post("/v1/orders", json!({"lines": [{"item": 2, "quantity": 1}]})).await;
    let returned =
        json!({"lines": [{"line": 2, "quantity": 1}], "restock": true, "reason": "torn"});
    post("/v1/orders/2/return", returned).await;
    post("/v1/orders/2/cancel", json!({"refund_cents": 900, "reason": "late"})).await;
    post("/v1/orders/2/return", json!({"refund_cents": 5})).await;
    let expected = books(&source).await;

    for format in ["csv", "ndjson"] {
        let file = source.directory().join(format!("orders.{format}"));
        let export = ["export", "--what", "orders", "-o", file.to_str().unwrap()];
        assert_eq!(pygmy(&source.facade(""), &export).await.0, Some(0));
        assert_eq!(import(&source.facade(""), &file, &[]).await, [0, 3, 0]);

        let target = Cluster::start(Spec::one()).await;
        let (url, items) = (target.facade(""), target.facade("/v1/items"));
        let stock = target.http.get(&items).await.json();
        assert_eq!(import(&url, &file, &["--dry-run"]).await, [3, 0, 0]);
        assert_eq!(import(&url, &file, &[]).await, [3, 0, 0]);
        assert_eq!(import(&url, &file, &[]).await, [0, 3, 0]);
        let found = books(&target).await;
        assert_eq!(found[0], expected[0], "{format}");
        // Rows of one millisecond may change places.
        let [found, expected] = [&found, &expected].map(|books| {
            let mut rows = books[1]["rows"].as_array().unwrap().clone();
            rows.sort_by_key(|row| row["id"].to_string());
            rows
        });
        assert_eq!(found, expected, "{format}");
        assert_eq!(target.http.get(&items).await.json(), stock);
        target.verify().await;
    }
}

#[tokio::test]
async fn interrupted_import_continues() {
    const ORDERS: u64 = 6_000;
    let mut cluster = Cluster::start(Spec::three()).await;
    let mut text = "order,date,sku,quantity,unit_price\nbad,2999-01-01,A,1,1\n".to_owned();
    text += &format!("long,2020-01-01,{},1,1\n", "A".repeat(300)).repeat(1000);
    // The two lines of an order are far apart, and the dates are not sorted. A thousand of these
    // orders exceed the limit of a body.
    for n in (0..ORDERS).chain(0..ORDERS) {
        writeln!(text, "{n},2020-0{}-15,{n:050},1,1.50", n % 3 + 1).unwrap();
    }
    let (url, file) = (cluster.facade(""), cluster.directory().join("history.csv"));
    fs::write(&file, text).unwrap();
    let mut first = command(&program());
    first.arg("import-orders").arg(&file).args(["--url", &url]);
    let mut first = first.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let order = cluster.facade("/v1/orders/1");
    until("the first orders are stored", async || {
        cluster.http.try_get(&order).await.filter(|reply| reply.status == 200)
    })
    .await;
    let leader = cluster.leader().await;
    cluster.kill(&leader);
    first.kill().unwrap();
    first.wait().unwrap();
    cluster.start_node(&leader);
    cluster.await_serving().await;

    let [created, existing, refused] = import(&url, &file, &[]).await;
    assert_eq!((created + existing, existing > 0, refused), (ORDERS, true, 2));
    let days = cluster.http.get(&cluster.facade("/v1/journal/days?from=2020-02-01")).await.json();
    let sums: Vec<_> = days["days"]
        .as_array()
        .unwrap()
        .iter()
        .map(|day| json!([day["date"], day["sales_cents"]]))
        .collect();
    assert_eq!(sums, [json!(["2020-02-15", ORDERS * 100]), json!(["2020-03-15", ORDERS * 100])]);
    let (code, _, error) =
        pygmy(&url, &["import-orders", file.to_str().unwrap(), "--dry-run"]).await;
    assert!(
        code == Some(1) && error.contains("in the future") && error.contains("body_limit"),
        "{error}"
    );
    cluster.verify().await;
}

#[tokio::test]
async fn cancelled_units_come_back_as_refunds() {
    let source = Cluster::start(Spec::one()).await;
    let url = source.facade("");
    for line in [
        "buy 1:4 2 --line-tax 0=0.80 --shipping 4.90",
        "cancel 1 --only 1",
        "cancel 1 --only 2 --refund 0",
        "refund 1 --item 1 --shipping --reference r-7",
        "return 1 1:2",
    ] {
        let (code, _, error) = pygmy(&url, &line.split(' ').collect::<Vec<_>>()).await;
        assert_eq!(code, Some(0), "{line}: {error}");
    }
    let payments = async |cluster: &Cluster| -> Vec<_> {
        let books = books(cluster).await;
        let rows = books[1]["rows"].as_array().unwrap().iter();
        rows.map(|row| ["id", "at", "amount_cents", "tax_cents"].map(|name| row[name].clone()))
            .collect()
    };
    let expected = payments(&source).await;
    assert_eq!(expected.len(), 5);
    for format in ["csv", "ndjson"] {
        let file = source.directory().join(format!("orders.{format}"));
        let export = ["export", "--what", "orders", "-o", file.to_str().unwrap()];
        assert_eq!(pygmy(&url, &export).await.0, Some(0));
        assert_eq!(import(&url, &file, &[]).await, [0, 1, 0]);
        let target = Cluster::start(Spec::one()).await;
        assert_eq!(import(&target.facade(""), &file, &[]).await, [1, 0, 0]);
        assert_eq!(payments(&target).await, expected, "{format}");
    }
}
