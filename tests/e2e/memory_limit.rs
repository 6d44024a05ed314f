//! Short requests that expand, at a node and a command whose memory is limited.

use std::{
    collections::BTreeSet,
    fs,
    io::{Cursor, Write},
};

use pygmy_harness::{
    DEADLINE,
    cluster::{Cluster, Spec},
    process::Process,
    sweep, until,
};
use rand::{
    SeedableRng,
    distr::{Alphanumeric, SampleString},
    rngs::StdRng,
};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
};
use zip::{ZipWriter, write::SimpleFileOptions};

/// 600 MiB of data, for `ulimit`.
const LIMIT: &str = "-d 614400";
/// With their descriptions, the rows have 700 MiB.
const ROWS: usize = 5_600;

/// A catalog whose rows all have the same long description. `declared`: its number of strings.
fn workbook(declared: &str) -> Vec<u8> {
    let text = |text: &str| format!("<c t='str'><v>{text}</v></c>");
    let names = ["id", "title", "topic", "price", "description"].map(text).concat();
    let rows = (1..=ROWS).map(|id| {
        let texts = text("Shirt") + &text("Clothes");
        // Each row has the same number, so a load refuses the file after reading it.
        format!("<row><c><v>1</v></c>{texts}<c><v>{id}</v></c><c t='s'><v>0</v></c></row>")
    });
    let rows: String = rows.collect();
    let description = "a".repeat(128 << 10);
    let relationship = |kind: &str, target: &str| {
        format!(
            "<Relationships><Relationship Id='1' Type='x/relationships/{kind}' Target='{target}'/>\
             </Relationships>"
        )
    };
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, xml) in [
        ("_rels/.rels", relationship("officeDocument", "xl/workbook.xml")),
        ("xl/_rels/workbook.xml.rels", relationship("worksheet", "sheet.xml")),
        ("xl/workbook.xml", "<workbook><sheet name='Items' r:id='1'/></workbook>".to_owned()),
        (
            "xl/sharedStrings.xml",
            format!("<sst uniqueCount = '{declared}'><si><t>{description}</t></si></sst>"),
        ),
        ("xl/sheet.xml", format!("<sheetData><row>{names}</row>{rows}</sheetData>")),
    ] {
        archive.start_file(name, SimpleFileOptions::default()).unwrap();
        archive.write_all(xml.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// The report of an import. On a busy machine these files outlast the limit of other requests.
async fn import(cluster: &Cluster, query: &str, file: Vec<u8>) -> Value {
    let url = cluster.node("node1", &format!("/v1/import{query}"));
    let request = cluster.http.request(Method::POST, &url).header("content-type", "text/csv");
    let (request, mut report) = (request.body(file).timeout(DEADLINE), Value::Null);
    for _ in 0..5 {
        report = request.try_clone().unwrap().send().await.unwrap().json().await.unwrap();
        if report["retryable"] != true {
            break;
        }
    }
    report
}

#[tokio::test]
async fn small_workbooks_end_neither_node_nor_load() {
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.start_node_limited("node1", LIMIT);
    cluster.await_serving().await;
    for declared in ["1", "10000000000000000"] {
        let file = workbook(declared);
        let report = import(&cluster, "?dry_run=true", file.clone()).await;
        assert_eq!(report["rows"], ROWS, "{report}");

        let [path, log] = ["xlsx", "log"].map(|ending| format!("{declared}.{ending}"));
        let (path, log) = (cluster.directory().join(path), cluster.directory().join(log));
        fs::write(&path, file).unwrap();
        let args = ["load", path.to_str().unwrap(), "--url", &cluster.node("node1", "")];
        assert_eq!(Process::start_limited(LIMIT, args, &log).wait().await.code(), Some(2));
        assert!(fs::read_to_string(log).unwrap().contains("item 1 is not unique"));
    }
}

/// Each checkpoint writes all items and the open chunk of orders, which has all titles.
#[tokio::test]
async fn long_titles_do_not_end_node() {
    const ITEMS: usize = 10_000;
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.start_node_limited("node1", LIMIT);
    cluster.await_serving().await;
    let mut random = StdRng::seed_from_u64(1);
    let row = |id| format!("{id},{},t,1,1000\n", Alphanumeric.sample_string(&mut random, 1000));
    let file =
        format!("id,title,topic,price_cents,stock\n{}", String::from_iter((1..=ITEMS).map(row)));
    let report = import(&cluster, "", file.into_bytes()).await;
    assert_eq!([&report["rows"], &report["refused"]], [ITEMS, 0], "{report}");

    let mut lines = (1..=ITEMS).cycle().map(|id| json!({ "item": id, "quantity": 1 }));
    let url = cluster.node("node1", "/v1/orders/batch");
    let batches = sweep(5, 30);
    for key in (0..batches).map(|number| number.to_string()) {
        let order = |_| json!({ "lines": Vec::from_iter(lines.by_ref().take(100)) });
        let batch = json!({ "atomic": true, "orders": Vec::from_iter((0..80).map(order)) });
        until("the batch has had its turn", async || {
            (cluster.http.post(&url, &batch, Some(&key)).await.status == 200).then_some(())
        })
        .await;
    }
    let last = format!("/v1/orders/{}", batches * 80);
    assert_eq!(cluster.http.get(&cluster.node("node1", &last)).await.status, 200);

    // The search index follows seconds later, and only the first one is logged.
    cluster.stop_all().await;
    let logged = cluster.log("node1").len();
    cluster.start_node_limited("node1", LIMIT);
    cluster.await_log("node1", logged, "built the search index").await;
}

/// Sends a request on each of many connections, which read nothing.
async fn leave_unread(cluster: &Cluster, count: usize, request: &str) -> Vec<TcpStream> {
    let address = cluster.node("node1", "").replace("http://", "").parse().unwrap();
    let mut streams = Vec::new();
    for _ in 0..count {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(4096).unwrap();
        let mut stream = socket.connect(address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        streams.push(stream);
    }
    streams
}

/// The status of the reply on each connection. The rest of the replies stays unread.
async fn statuses(streams: &mut [TcpStream]) -> BTreeSet<String> {
    let mut statuses = BTreeSet::new();
    for stream in streams {
        let mut start = [0; 12];
        stream.read_exact(&mut start).await.expect("the node replies");
        statuses.insert(String::from_utf8_lossy(&start[9..]).into_owned());
    }
    statuses
}

#[tokio::test]
async fn unread_replies_do_not_end_node() {
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.start_node_limited("node1", LIMIT);
    cluster.await_serving().await;
    let mut lines = Vec::new();
    for id in 1..=100 {
        let item =
            json!({ "title": "t".repeat(1000), "topic": "t", "price_cents": 1, "stock": 1000 });
        let url = cluster.node("node1", &format!("/v1/items/{id}"));
        let reply = cluster.http.request(Method::PUT, &url).json(&item).send().await.unwrap();
        assert!(reply.status().is_success(), "{reply:?}");
        lines.push(json!({ "item": id, "quantity": 1 }));
    }
    // Its reply has 10 MB, and so has that of each replay.
    let batch = json!({ "atomic": true, "orders": vec![json!({ "lines": lines }); 100] });
    let url = cluster.node("node1", "/v1/orders/batch");
    assert_eq!(cluster.http.post(&url, &batch, Some("long")).await.status, 200);
    let body = batch.to_string();
    let replay = format!(
        "POST /v1/orders/batch HTTP/1.1\r\nhost: localhost\r\nidempotency-key: long\r\n\
         content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut unread = leave_unread(&cluster, 32, &replay).await;
    let statuses = statuses(&mut unread).await;
    assert!(
        statuses.iter().all(|status| ["200", "503", "504"].contains(&status.as_str())),
        "{statuses:?}"
    );
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let reply = cluster.http.post(&cluster.node("node1", "/v1/orders"), &order, None).await;
    assert_eq!(reply.status, 201, "a short reply needs no budget: {reply:?}");

    drop(unread);
    until("the replay gets its reply", async || {
        (cluster.http.post(&url, &batch, Some("long")).await.status == 200).then_some(())
    })
    .await;
}
