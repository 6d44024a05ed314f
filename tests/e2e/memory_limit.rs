//! Small workbooks that expand, at a node and a command whose memory is limited.

use std::{
    fs,
    io::{Cursor, Write},
};

use reqwest::Method;
use serde_json::Value;
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::harness::{
    cluster::{Cluster, Spec},
    process::Process,
};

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

#[tokio::test]
async fn small_workbooks_end_neither_node_nor_load() {
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.start_node_limited("node1", LIMIT);
    cluster.await_serving().await;
    for declared in ["1", "10000000000000000"] {
        let file = workbook(declared);
        let url = cluster.node("node1", "/v1/import?dry_run=true");
        let request = cluster.http.request(Method::POST, &url).header("content-type", "text/csv");
        let report: Value = request.body(file.clone()).send().await.unwrap().json().await.unwrap();
        assert_eq!(report["rows"], ROWS, "{report}");

        let [path, log] = ["xlsx", "log"].map(|ending| format!("{declared}.{ending}"));
        let (path, log) = (cluster.directory().join(path), cluster.directory().join(log));
        fs::write(&path, file).unwrap();
        let args = ["load", path.to_str().unwrap(), "--url", &cluster.node("node1", "")];
        assert_eq!(Process::start_limited(LIMIT, args, &log).wait().await.code(), Some(2));
        assert!(fs::read_to_string(log).unwrap().contains("item 1 is not unique"));
    }
}
