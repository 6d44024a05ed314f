//! `pygmy bench` with a cluster.

use pygmy_harness::{
    cluster::{Cluster, SLOW_ELECTIONS, Spec},
    ports::free_port,
    process::{pygmy, pygmy_ok},
    until,
};
use serde_json::Value;

const SHORT: [&str; 8] =
    ["--json", "--seconds", "1", "--warmup", "0", "--items", "50", "--clients"];

/// Runs the command and returns its JSON lines. A busy machine can stall for most of the measured
/// second, which the command reports as a failure.
async fn bench(url: &str, further: &[&str]) -> Vec<Value> {
    let line = [&["bench", "--url", url], &SHORT[..], &["8"], further].concat();
    let output = until("a measurement succeeds", async || {
        let output = pygmy(&line).await;
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        output.status.success().then(|| String::from_utf8(output.stdout).unwrap())
    })
    .await;
    output.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The result in the last line. The run must be complete and without errors.
fn complete_result(lines: &[Value]) -> &Value {
    let (last, seconds) = lines.split_last().unwrap();
    assert_eq!((last["type"].as_str(), last["end"].as_str()), (Some("result"), Some("complete")));
    assert_eq!((seconds.len(), seconds[0]["type"].as_str()), (1, Some("second")), "{lines:?}");
    assert_eq!(last["errors"], 0, "{last}");
    assert!(last["operations"].as_u64().unwrap() > 0, "{last}");
    assert!(last["generator"]["processor_us_per_operation"].as_f64().unwrap() > 0.0, "{last}");
    let latency = |name: &str| last["latency_us"][name].as_u64().unwrap();
    assert!(latency("p50") <= latency("p99") && latency("p99") <= latency("max"), "{last}");
    last
}

#[tokio::test]
async fn bench_measures_cluster_and_keeps_catalog() {
    let mut cluster = Cluster::start(Spec::three().with_node_sections(SLOW_ELECTIONS)).await;
    let facade = cluster.facade("");
    let before = pygmy_ok(&["items", "--topic", "Misc", "--json", "--url", &facade]).await;

    let bought = bench(&facade, &[]).await;
    let bought = complete_result(&bought);
    assert_eq!((bought["mix"].as_str(), bought["loop"].as_str()), (Some("buy"), Some("closed")));
    assert!(bought["orders_per_second"].as_f64().unwrap() > 0.0, "{bought}");

    let node = cluster.node("node2", "");
    for mix in ["hot", "put", "get", "get-stale", "get-session", "shop"] {
        let lines = bench(&node, &["--direct", "--no-prepare", "--mix", mix]).await;
        let last = complete_result(&lines);
        assert_eq!((last["mix"].as_str(), last["nodes"].as_u64()), (Some(mix), Some(3)));
        let kinds = last["by_kind"].as_object().unwrap().len();
        assert_eq!(kinds, if mix == "shop" { 4 } else { 1 }, "{last}");
    }

    let refused = pygmy(&["bench", "--url", &facade, "--checkout"]).await;
    assert!(String::from_utf8_lossy(&refused.stderr).contains("commit_until_shipped=true"));
    pygmy_ok(&["policy", "set", "commit_until_shipped=true", "--url", &facade]).await;
    let checkouts = bench(&facade, &["--no-prepare", "--checkout", "--mix", "hot"]).await;
    assert_eq!(complete_result(&checkouts)["checkout"], true);
    let newest = cluster.http.get(&cluster.facade("/v1/orders?sort=-id&limit=1")).await.json();
    let order = &newest["orders"][0];
    assert!(order["fulfillment"] == "shipped" && order["lines"][2].is_object(), "{newest}");

    let open = ["--no-prepare", "--mix", "get-stale", "--rate", "50"];
    let lines = bench(&facade, &open).await;
    let last = complete_result(&lines);
    assert_eq!(last["open_loop"]["due"], 50, "{last}");
    assert_eq!(last["open_loop"]["kept"], true, "{last}");

    // No store reaches this rate: a message and the exit code report it.
    let args = ["bench", "--url", &facade, "--no-prepare", "--rate", "1000000"];
    let output = until("a measurement ends without a stall", async || {
        let output = pygmy(&[&args[..], &SHORT[..], &["8"]].concat()).await;
        Some(output).filter(|output| output.status.code() != Some(3))
    })
    .await;
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("the rate was not reached") && error.contains("of 1000000"), "{error}");

    let after = pygmy_ok(&["items", "--topic", "Misc", "--json", "--url", &facade]).await;
    assert_eq!(before, after, "an item of the catalog has changed");
    pygmy_ok(&["verify", "--url", &facade]).await;
    cluster.stop_all().await;
}

#[tokio::test]
async fn bench_shows_results_when_store_stops() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let node = cluster.node("node1", "");
    let args = ["bench", "--direct", "--url", &node, "--items=10", "--seconds=50", "--warmup=0"];
    let bench = pygmy(&args);
    let kill = async {
        // More orders than clients: some of them have got their replies.
        let url = cluster.node("node1", "/v1/orders/200");
        until("the measurement has begun", async || {
            cluster.http.try_get(&url).await.filter(|reply| reply.status == 200)
        })
        .await;
        cluster.kill_all();
    };
    let (output, ()) = tokio::join!(bench, kill);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let (figures, error) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(error.contains("the store became unreachable"), "{error}");
    assert!(figures.contains("per second") && figures.contains("no connection"), "{figures}");
}

#[tokio::test]
async fn bench_refuses_invalid_arguments() {
    let unused = format!("http://127.0.0.1:{}", free_port());
    for further in [&[][..], &["--direct"]] {
        let output = pygmy(&[&["bench", "--url", &unused], further].concat()).await;
        assert_eq!(output.status.code(), Some(3), "{output:?}");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("Connection refused") && error.contains("--url"), "{error}");
        assert!(output.stdout.is_empty());
    }
    for invalid in [
        ["--rate", "0"],
        ["--clients", "0"],
        ["--seconds", "0"],
        ["--items", "0"],
        ["--batch", "1001"],
        ["--mix", "steal"],
        ["--url", "ftp://127.0.0.1:1"],
    ] {
        let mut line = vec!["bench"];
        line.extend(invalid);
        let output = pygmy(&line).await;
        assert_eq!(output.status.code(), Some(2), "{invalid:?}: {output:?}");
        assert!(!output.stderr.is_empty() && output.stdout.is_empty(), "{invalid:?}");
    }
}
