//! At the limit of open files a node refuses clients, and still serves health checks and members.

use std::time::Duration;

use pygmy_harness::{
    DEADLINE,
    cluster::{CATALOG, Cluster, SLOW_ELECTIONS, Spec},
    http::Http,
    process::pygmy_ok,
    single::Single,
    until,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// Sends a request on a new connection. Returns the connection, which stays open, and the status.
async fn ask(address: &str, path: &str, accept: &str) -> (TcpStream, u16) {
    let asked = async {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nhost: [::1]\r\naccept: {accept}\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut status = [0; 12];
        stream.read_exact(&mut status).await.unwrap();
        let status = std::str::from_utf8(&status).unwrap();
        (stream, status.rsplit(' ').next().unwrap().parse().unwrap())
    };
    tokio::time::timeout(DEADLINE, asked).await.unwrap_or_else(|_| panic!("no reply for {path}"))
}

#[tokio::test]
async fn connections_leave_files_for_storage_and_members() {
    let small = "[storage]\ncheckpoint_interval_ms = 100\ncheckpoint_entries = 5\n\
        snapshot_entries = 20\nkeep_log_entries = 5\n";
    let sections = format!("{small}{SLOW_ELECTIONS}");
    let mut cluster = Cluster::prepare(Spec::three().with_node_sections(&sections));
    for name in cluster.names() {
        cluster.start_node_limited(&name, "-n 128");
    }
    cluster.start_facade();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    let leader = cluster.leader().await;
    let address = cluster.member(&leader).api.clone();
    let mut open = Vec::new();
    let (mut served, mut refused) = (0, 0);
    for _ in 0..150 {
        let (stream, status) = ask(&address, "/v1/items", "*/*").await;
        match status {
            200 => served += 1,
            503 => refused += 1,
            other => panic!("{other}"),
        }
        open.push(stream);
    }
    assert!(served > 20 && refused > 20, "{served} served, {refused} refused");
    assert_eq!(ask(&address, "/livez", "*/*").await.1, 200);
    assert_eq!(ask(&address, "/readyz", "*/*").await.1, 200);
    // Each order is forwarded to the leader and written to its disk. Together they cause snapshots.
    let order = serde_json::json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    for _ in 0..60 {
        let placed = cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await;
        assert_eq!(placed.status, 201, "{placed:?}");
    }
    let snapshot = async || cluster.readiness(&leader).await["snapshot_index"].as_u64();
    until("the leader has built a snapshot", snapshot).await;
    assert_eq!(cluster.leader().await, leader);
    drop(open);
    until("a client is served again", async || {
        (ask(&address, "/v1/items", "*/*").await.1 == 200).then_some(())
    })
    .await;
}

#[tokio::test]
async fn health_is_answered_without_free_files() {
    let node = Single::prepare();
    let (mut process, address) = (node.start().await, &node.listen);
    // Lowers the limit to the files in use. The last of them are the server's reserve.
    let last = process.files_at("/dev/null").into_iter().max().unwrap();
    process.limit_files(last + 1);
    let mut open = Vec::new();
    loop {
        let (stream, status) = ask(address, "/v1/items", "*/*").await;
        open.push(stream);
        if status == 503 {
            break;
        }
        assert!(open.len() < 200, "files never run out");
    }
    for _ in 0..20 {
        assert_eq!(ask(address, "/livez", "*/*").await.1, 200);
        assert_eq!(ask(address, "/v1/items", "*/*").await.1, 503);
    }
    assert!(process.exit_status().is_none());
    process.limit_files(1000);
    let http = Http::new();
    until("clients are served again", async || {
        let reply = http.try_get(&format!("http://{address}/v1/items")).await;
        reply.filter(|reply| reply.status == 200)
    })
    .await;
    let ended = tokio::time::timeout(Duration::from_secs(20), process.stop()).await;
    assert!(ended.unwrap().success());
}
