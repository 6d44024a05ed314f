//! SIGTERM and SIGHUP in each phase of a server: joining, serving, shutting down.

use std::time::{Duration, Instant};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    http::Http,
    single::Single,
    until,
};

async fn await_status(http: &Http, url: &str, status: u16) -> pygmy_harness::http::Reply {
    until(&format!("{url} answers {status}"), async || {
        http.try_get(url).await.filter(|reply| reply.status == status)
    })
    .await
}

#[tokio::test]
async fn joining_node_answers_health_and_stops_at_once() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.start_node_with("node3", &["--join"]);
    await_status(&cluster.http, &cluster.node("node3", "/livez"), 200).await;
    let ready = cluster.http.get(&cluster.node("node3", "/readyz")).await;
    assert_eq!((ready.status, ready.json()["code"].as_str()), (503, Some("recovering")));
    cluster.await_log("node3", 0, "waiting").await;
    let begun = Instant::now();
    assert!(cluster.stop("node3").await.success());
    assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
}

#[tokio::test]
async fn readiness_fails_before_port_closes() {
    let node = Single::prepare();
    let (mut process, url) = (node.spawn(&["--set", "api.shutdown_delay_ms=600000"]), &node.url);
    let (http, readyz) = (Http::new(), format!("{url}/readyz"));
    // Probes like a load balancer.
    for _ in 0..4 {
        await_status(&http, &readyz, 200).await;
        tokio::time::sleep(Duration::from_millis(1100)).await;
    }
    process.terminate();
    await_status(&Http::new(), &readyz, 503).await;
    // Each request opens a new connection, so the port is still open.
    for _ in 0..3 {
        assert_eq!(Http::new().get(&format!("{url}/v1/items")).await.status, 200);
    }
    assert!(process.exit_status().is_none());
    process.terminate();
    assert!(process.wait().await.success());
}

#[tokio::test]
async fn stop_without_load_balancer_has_no_delay() {
    let node = Single::prepare();
    let (process, url) = (node.spawn(&["--set", "api.shutdown_delay_ms=600000"]), &node.url);
    await_status(&Http::new(), &format!("{url}/readyz"), 200).await;
    assert!(process.stop().await.success());
}

#[tokio::test]
async fn hang_up_does_not_stop_server() {
    let node = Single::prepare();
    let (mut process, url) = (node.spawn(&[]), &node.url);
    await_status(&Http::new(), &format!("{url}/readyz"), 200).await;
    process.hang_up();
    until("the signal is logged", async || {
        let log = pygmy_harness::process::output(&node.log);
        log.contains("SIGHUP").then_some(())
    })
    .await;
    assert!(process.exit_status().is_none());
    assert!(process.stop().await.success());
}
