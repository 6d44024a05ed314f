//! Fault injection: crashes, power cuts, cut links, an unreliable network, slow disks, wrong
//! clocks, graceful stops.

use std::{sync::Arc, time::Duration};

use openraft_rt::AsyncRuntime;

use crate::{
    cluster::{End, NODES, SimCluster},
    runtime::Runtime,
};

/// Injects faults until a time. Each fault ends by itself, usually before the next one.
pub(crate) async fn inject_faults(cluster: Arc<SimCluster>, until: Duration) {
    while cluster.trace.is_before(until) {
        Runtime::sleep(cluster.chance.millis(50, 500)).await;
        inject_fault(&cluster).await;
    }
}

async fn inject_fault(cluster: &Arc<SimCluster>) {
    let chance = &cluster.chance;
    let slot = match chance.percent(40) {
        true => cluster.leader().unwrap_or_else(|| chance.index(NODES)),
        false => chance.index(NODES),
    };
    if cluster.has_jumping_clocks() && chance.percent(20) {
        cluster.jump_clock(slot);
    }
    match chance.within(0, 100) {
        0..25 => {
            cluster.crash(slot, end(cluster));
            // Some downtimes are so long that the node needs a snapshot afterwards.
            let downtime =
                if chance.percent(30) { chance.millis(1500, 3000) } else { chance.millis(20, 800) };
            later(cluster, downtime, move |cluster| cluster.start(slot));
        }
        25..32 => {
            cluster.trace.count("crashes of all nodes");
            let end = end(cluster);
            for slot in 0..NODES {
                cluster.crash(slot, end);
                later(cluster, chance.millis(20, 400), move |cluster| cluster.start(slot));
            }
        }
        32..42 => cluster.set_fuse(slot, Some(chance.within(1, 60))),
        42..62 => isolate(cluster, slot),
        62..70 => {
            let other = (slot + 1 + chance.index(NODES - 1)) % NODES;
            cluster.trace.event(format!("cut {slot} -> {other}"));
            cluster.trace.count("links cut");
            cluster.network.cut(cluster.address(slot), cluster.address(other));
            later(cluster, chance.millis(200, 1500), move |cluster| {
                cluster.network.restore(cluster.address(slot), cluster.address(other));
            });
        }
        70..80 => {
            cluster.trace.event("unreliable network");
            cluster.trace.count("unreliable networks");
            cluster.network.set_unreliable(chance.within(0, 30), 20, chance.within(5, 150));
            later(cluster, chance.millis(200, 1000), |cluster| cluster.network.set_reliable());
        }
        80..88 => {
            cluster.trace.event(format!("slow disk {slot}"));
            cluster.trace.count("slow disks");
            cluster.set_disk_ms(slot, chance.within(20, 150));
            later(cluster, chance.millis(200, 1000), move |cluster| cluster.set_disk_ms(slot, 3));
        }
        88..95 => {
            if let Some(leader) = cluster.leader() {
                cluster.trace.event(format!("transfer leadership from {leader}"));
                cluster.trace.count("leadership transfers");
                let _ = cluster
                    .ask(leader, |node| async move { node.transfer_leadership().await })
                    .await;
            }
        }
        _ => {
            let stopping = cluster.clone();
            drop(cluster.scope.spawn(async move {
                stopping.stop(slot).await;
                Runtime::sleep(Duration::from_millis(100)).await;
                stopping.start(slot);
            }));
        }
    }
}

fn end(cluster: &SimCluster) -> End {
    if cluster.chance.percent(60) { End::PowerCut } else { End::Kill }
}

/// Cuts the outgoing links of a node, the incoming ones, or both.
fn isolate(cluster: &Arc<SimCluster>, slot: usize) {
    let (outgoing, incoming) = match cluster.chance.within(0, 4) {
        0 => (true, false),
        1 => (false, true),
        _ => (true, true),
    };
    cluster.trace.event(format!("isolate {slot}: outgoing {outgoing}, incoming {incoming}"));
    cluster.trace.count("nodes isolated");
    let others = move || (0..NODES).filter(move |other| *other != slot);
    for other in others() {
        if outgoing {
            cluster.network.cut(cluster.address(slot), cluster.address(other));
        }
        if incoming {
            cluster.network.cut(cluster.address(other), cluster.address(slot));
        }
    }
    later(cluster, cluster.chance.millis(200, 2000), move |cluster| {
        for other in others() {
            cluster.network.restore(cluster.address(slot), cluster.address(other));
            cluster.network.restore(cluster.address(other), cluster.address(slot));
        }
    });
}

/// Runs an action after a delay.
fn later(
    cluster: &Arc<SimCluster>,
    delay: Duration,
    action: impl FnOnce(&Arc<SimCluster>) + Send + 'static,
) {
    let later = cluster.clone();
    drop(cluster.scope.spawn(async move {
        Runtime::sleep(delay).await;
        action(&later);
    }));
}

/// Crashes nodes whose power was cut by a fuse, and restarts them after a delay.
pub(crate) async fn restart_after_power_cuts(cluster: Arc<SimCluster>) {
    loop {
        Runtime::sleep(Duration::from_millis(5)).await;
        for slot in 0..NODES {
            if cluster.has_no_power(slot) {
                cluster.trace.count("power cuts during disk operations");
                cluster.crash(slot, End::PowerCut);
                later(&cluster, cluster.chance.millis(20, 500), move |cluster| cluster.start(slot));
            }
        }
    }
}
