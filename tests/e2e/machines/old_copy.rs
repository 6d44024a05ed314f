//! A copy of the first member from before the joins, as the first snapshot of a volume would be.

use std::{fs, path::Path, process::Command};

use pygmy_harness::{cluster::CATALOG, process::Process, until};

use super::Site;

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

/// Puts a copy in the place of a directory of node1, and expects that node1 stops without a sale.
async fn expect_no_sale(site: &Site, old: &Path, place: &Path) {
    fs::remove_dir_all(place).unwrap();
    copy(old, place);
    let from = site.log("node1").len();
    let log = site.dir("node1").with_extension("log");
    let mut node = Process::start(site.serve_arguments("node1"), &log);
    let url = site.url("node1");
    let buy = until("never", async || {
        let bought = site.run("node1", &["buy", "5", "--url", &url]).await;
        assert!(!bought.status.success(), "the old copy sells");
        None::<()>
    });
    tokio::select! {
        status = node.wait() => assert_eq!(status.code(), Some(1)),
        () = buy => {}
    }
    assert!(site.log("node1")[from..].contains("node1 has lost entries"));
}

#[tokio::test]
async fn copy_from_before_joins_sells_nothing() {
    let (site, first) = Site::init(&[]).await;
    site.ok("node1", &["load", CATALOG]).await;
    let (directory, old) = (site.dir("node1"), site.dir("old"));
    assert!(first.stop().await.success());
    copy(&directory, &old);
    let first = site.serve("node1").await;
    let others =
        [site.join("node2", &site.lines[0]).await, site.join("node3", &site.lines[0]).await];
    site.ok("node1", &["buy", "5"]).await;
    assert!(first.stop().await.success());

    // Only the data is old, and no other member answers.
    others.iter().for_each(Process::pause);
    expect_no_sale(&site, &old.join("data"), &directory.join("data")).await;
    others.iter().for_each(Process::resume);

    // The credentials are old, too. Only the calls of the others tell that there are members.
    site.ok("node2", &["wait", "--timeout=60", "--url", &site.url("node2")]).await;
    expect_no_sale(&site, &old, &directory).await;
    let warnings = site.status("node2").await.warnings;
    assert!(warnings.iter().any(|text| text.contains("node1 has lost entries")), "{warnings:?}");
}
