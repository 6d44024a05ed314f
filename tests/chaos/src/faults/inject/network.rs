//! Faults of the network: partitions between members, and too many connections to a node.

use std::time::Duration;

use tokio::time::sleep;

use super::{Injector, READY_TIMEOUT};
use crate::{
    client::Client,
    cluster::FILES_MAX,
    faults::{Variant, plan::PlannedFault},
};

/// The timeout of a request, from the connect to the last byte of the reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(2);
/// The most requests without a reply.
const FAILURES_MAX: u32 = 5;

impl Injector {
    /// Separates members for a time.
    pub(super) async fn partition(&self, fault: &PlannedFault, victim: usize) {
        let Variant::Partition(partition) = fault.variant else { return };
        let (start, cuts) = (self.clock.now(), partition.cuts(victim, self.cluster.len()));
        self.cluster.proxies().cut(&cuts);
        sleep(fault.hold).await;
        self.cluster.proxies().restore(&cuts);
        self.record(fault, vec![victim], start);
    }

    /// Opens idle connections to a node until it refuses one. It must report an overload, and still
    /// answer health checks.
    pub(super) async fn open_connections(&self, fault: &PlannedFault, victim: usize) {
        // A node that starts refuses requests for other reasons.
        if self.cluster.await_ready(victim, READY_TIMEOUT).await.is_err() {
            return;
        }
        let (start, api) = (self.clock.now(), self.cluster.api(victim));
        let (mut idle, mut failures) = (Vec::new(), 0);
        let last = loop {
            let mut client = Client::new([api].into(), REPLY_TIMEOUT);
            let reply = client.get(0, "/v1/items?limit=1&consistency=stale").await;
            match reply {
                // Each connection needs a file, so no node serves as many as it may open files.
                Ok(reply) if reply.status == 200 && idle.len() < FILES_MAX as usize => {
                    idle.push(client);
                }
                // The reset of a refused connection can overtake the reply.
                Err(_) if failures < FAILURES_MAX => failures += 1,
                last => break last,
            }
        };
        let count = idle.len();
        if !last.as_ref().is_ok_and(|reply| reply.is_overload()) {
            self.problem(victim, &format!("after {count} idle connections it replied {last:?}"));
        }
        if let Err(error) = self.cluster.await_ready(victim, REPLY_TIMEOUT).await {
            self.problem(victim, &format!("no health check with {count} connections: {error:#}"));
        }
        sleep(fault.hold).await;
        drop(idle);
        self.record(fault, vec![victim], start);
    }
}
