//! Complete runs with real processes and faults, against a store in the memory of the test. A
//! correct store passes, and each injected bug is found.
#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod fake_store;

use std::{path::PathBuf, time::Duration};

use fake_store::{Bug, FakeStore};
use pygmy_chaos::{
    bench::{BenchSpec, Operation, bench},
    cluster::{Cluster, ClusterSpec, Condition, Storage},
    failover::failover,
    faults::FaultKind,
    load::{LoadSpec, Retry},
    protocol::Kind,
    report,
    run::{Outcome, RunSpec, run},
};

fn cluster_spec(store: &FakeStore) -> ClusterSpec {
    ClusterSpec {
        program: pygmy_harness::launch::built("examples/fake_node"),
        nodes: 3,
        parent: None,
        storage: Storage::Small,
        environment: vec![("FAKE_STORE".into(), store.addresses().into())],
    }
}

async fn chaos(store: &FakeStore, seconds: u64, faults: &[FaultKind]) -> Outcome {
    let spec = RunSpec {
        cluster: cluster_spec(store),
        load: LoadSpec {
            buyers: 16,
            readers: 8,
            operations_max: 1_000_000,
            pause: Duration::ZERO,
            retry: Retry::Few,
            seed: 7,
        },
        items: 8,
        stock: 50,
        length: Duration::from_secs(seconds),
        seed: 7,
        faults: faults.to_vec(),
        has_journal: false,
    };
    run(&spec).await.unwrap()
}

/// Checks that a run finds a bug by this check.
async fn expect_found(bug: Bug, check: &str) {
    let store = FakeStore::start(bug).await;
    let outcome = chaos(&store, 6, &[FaultKind::Kill]).await;
    let is_found = outcome.checks.iter().any(|one| one.name == check && one.violations > 0);
    assert!(is_found, "{check:?} found nothing: {}", report::tables(&outcome, ""));
    std::fs::remove_dir_all(outcome.kept.expect("a run with violations keeps its data")).unwrap();
}

#[tokio::test]
async fn correct_store_passes_with_all_faults() {
    let bought = ["sold", "refused", "no reply", "not sent", "sold (replayed)"];
    let mut unseen = bought.map(|result| (Kind::Buy, result)).to_vec();
    for kind in [Kind::Cancel, Kind::Confirm, Kind::Release] {
        unseen.extend(["done", "done (replayed)", "refused"].map(|result| (kind, result)));
    }
    // Only about one write in a thousand is a refused release, so a run may have none.
    for _ in 0..3 {
        let outcome = expect_pass_with_all_faults().await;
        unseen.retain(|result| !outcome.counts.contains_key(result));
        if unseen.is_empty() {
            return;
        }
    }
    panic!("no run had {unseen:?}");
}

async fn expect_pass_with_all_faults() -> Outcome {
    let store = FakeStore::start(Bug::None).await;
    let mut kinds = FaultKind::DEFAULT.to_vec();
    // The fake store has no membership, and no facade.
    kinds.retain(|kind| !kind.changes_member() && *kind != FaultKind::LostAnswers);
    kinds.push(FaultKind::RestartAll);
    let outcome = chaos(&store, 20, &kinds).await;
    let report = report::tables(&outcome, "");
    println!("{report}");
    assert_eq!(outcome.violations(), 0, "{report}");
    for kind in kinds {
        assert!(outcome.faults.iter().any(|fault| fault.kind == kind), "{kind}: {report}");
    }
    // On a slow machine, the run may have too little traffic. No other reason is allowed.
    let is_slow = outcome.voids.iter().all(|void| void.starts_with("too little traffic"));
    assert!(is_slow, "{:?}", outcome.voids);
    assert_eq!(outcome.kept.is_some(), !outcome.voids.is_empty());
    if let Some(kept) = &outcome.kept {
        std::fs::remove_dir_all(kept).unwrap();
    }
    outcome
}

#[tokio::test]
async fn lost_orders_are_found() {
    expect_found(Bug::LosesOrders, "every confirmed order exists").await;
}

#[tokio::test]
async fn ignored_keys_are_found() {
    expect_found(Bug::IgnoresKeys, "every attempt with a key returns the same result").await;
}

#[tokio::test]
async fn stale_linearizable_reads_are_found() {
    expect_found(Bug::StaleReads, "linearizable: no reply is older than an earlier one").await;
}

#[tokio::test]
async fn oversold_stock_is_found() {
    expect_found(Bug::Oversells, "stock and available units are never negative").await;
}

#[tokio::test]
async fn lost_cancellations_are_found() {
    expect_found(Bug::LosesCancellations, "an order is cancelled once, and only on request").await;
}

#[tokio::test]
async fn units_returned_twice_are_found() {
    let check = "the ledgers have every sale, return and change of stock once";
    expect_found(Bug::ReturnsTwice, check).await;
}

#[tokio::test]
async fn units_of_expired_reservations_are_found() {
    let check = "per item: received = available + reserved + sold + written off";
    expect_found(Bug::KeepsReservedUnits, check).await;
}

#[tokio::test]
async fn errors_without_outcome_are_found() {
    let check = "every reply follows the rules of the interface";
    expect_found(Bug::ErrorsWithoutOutcome, check).await;
}

#[tokio::test]
async fn run_without_traffic_is_void_after_four_rounds() {
    let store = FakeStore::start(Bug::SlowWrites).await;
    let outcome = chaos(&store, 6, &[FaultKind::Kill]).await;
    assert!(outcome.voids.iter().any(|void| void.ends_with("125 are needed")), "{outcome:?}");
    assert!(outcome.faults.len() >= 4, "{outcome:?}");
    std::fs::remove_dir_all(outcome.kept.unwrap()).unwrap();
}

#[tokio::test]
async fn failover_measures_gap_between_writes() {
    let store = FakeStore::start(Bug::None).await;
    let gaps = failover(&cluster_spec(&store), 4, 2).await.unwrap();
    assert_eq!(gaps.len(), 2);
    // The store itself never pauses. Only the clients of the killed process must connect again.
    assert!(gaps.iter().all(|gap| *gap > 0.0 && *gap < 2_000.0), "{gaps:?}");
}

#[tokio::test]
async fn bench_measures_every_operation() {
    let store = FakeStore::start(Bug::None).await;
    for operation in [Operation::Buy, Operation::Put, Operation::GetLinearizable] {
        let spec = BenchSpec { operation, clients: 4, length: Duration::from_secs(1), items: 50 };
        let figures = bench(&cluster_spec(&store), spec).await.unwrap();
        assert!(figures.rate > 0.0 && figures.errors == 0, "{figures}");
        assert!(figures.memory_bytes.0 > 0, "{figures}");
    }
}

#[tokio::test]
async fn cluster_reports_crashes_and_stops_all_processes() {
    let store = FakeStore::start(Bug::None).await;
    let cluster = Cluster::start(&cluster_spec(&store)).await.unwrap();
    let pids: Vec<u32> = cluster.nodes().iter().map(|node| node.pid().unwrap()).collect();
    assert!(cluster.node(0).unexpected_exit().is_none());

    // A crash that the cluster does not expect.
    let killed = rustix::process::Pid::from_raw(pids[0].cast_signed()).unwrap();
    rustix::process::kill_process(killed, rustix::process::Signal::KILL).unwrap();
    let exit = async {
        loop {
            if let Some(status) = cluster.node(0).unexpected_exit() {
                break status;
            }
            tokio::task::yield_now().await;
        }
    };
    let status = tokio::time::timeout(Duration::from_secs(5), exit).await.unwrap();
    assert!(!status.success());
    assert_eq!(cluster.node(0).condition(), Condition::Down);

    cluster.node(1).pause();
    let directory = cluster.directory().to_owned();
    cluster.stop().await.unwrap();
    for pid in pids {
        assert!(!PathBuf::from(format!("/proc/{pid}")).exists(), "{pid} still runs");
    }
    assert!(!directory.exists());
}

#[tokio::test]
async fn failed_start_returns_log_of_node() {
    let store = FakeStore::start(Bug::None).await;
    let mut spec = cluster_spec(&store);
    spec.environment.clear();
    let error = format!("{:#}", Cluster::start(&spec).await.unwrap_err());
    assert!(error.contains("node1 ended by itself"), "{error}");
    assert!(error.contains("NotPresent"), "{error}");
    let kept = error.rsplit("logs and data: ").next().unwrap();
    std::fs::remove_dir_all(kept).unwrap();
}
