//! Monitors the nodes during a run: records terms, restarts nodes that ended by themselves, and
//! prints progress.

use std::{cell::RefCell, collections::BTreeSet, rc::Rc, time::Duration};

use pygmy_client::api;
use tokio::time::{Instant, interval};

use crate::{
    cluster::{Cluster, Condition},
    faults::inject::Injector,
    load::Shared,
    protocol::Kind,
};

/// The interval of checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The interval of progress lines.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// The timeout of a request for the cluster's status.
const STATUS_TIMEOUT: Duration = Duration::from_millis(300);

/// The monitor and its records.
#[derive(Debug)]
pub(super) struct Monitor {
    cluster: Rc<Cluster>,
    injector: Rc<Injector>,
    shared: Rc<Shared>,
    /// Terms with a leader.
    pub(super) terms: RefCell<BTreeSet<u64>>,
    /// Nodes that ended by themselves.
    pub(super) exits: RefCell<Vec<String>>,
}

impl Monitor {
    pub(super) fn new(cluster: Rc<Cluster>, injector: Rc<Injector>, shared: Rc<Shared>) -> Self {
        let (terms, exits) = (RefCell::default(), RefCell::default());
        Self { cluster, injector, shared, terms, exits }
    }

    /// Runs until the task is aborted.
    pub(super) async fn run(self: Rc<Self>) {
        let mut client = self.cluster.client(STATUS_TIMEOUT);
        let mut ticks = interval(CHECK_INTERVAL);
        let (mut node, mut events_printed) = (0, 0);
        let mut printed = (Instant::now(), self.shared.writes_confirmed.get());
        loop {
            ticks.tick().await;
            self.restart_exited();
            node = (node + 1) % self.cluster.len();
            if self.cluster.node(node).condition() == Condition::Up
                && let Ok(reply) = client.get(node, "/v1/cluster").await
                && let Ok(status) = reply.json::<api::ClusterStatus>()
                && status.leader.is_some()
            {
                self.terms.borrow_mut().insert(status.term);
            }
            events_printed = self.print_events(events_printed);
            if printed.0.elapsed() >= PROGRESS_INTERVAL {
                self.print_progress(printed);
                printed = (Instant::now(), self.shared.writes_confirmed.get());
            }
        }
    }

    fn restart_exited(&self) {
        for (index, node) in self.cluster.nodes().iter().enumerate() {
            let Some(status) = node.unexpected_exit() else { continue };
            let exit = format!("{} ended by itself: {status}", self.cluster.name(index));
            println!("{exit}\n{}", node.log_tail());
            self.exits.borrow_mut().push(exit);
            if let Err(error) = node.start() {
                self.exits.borrow_mut().push(format!("{error:#}"));
            }
        }
    }

    /// Prints the faults after the first `printed` ones. Returns the number of all faults.
    fn print_events(&self, printed: usize) -> usize {
        let events = self.injector.events();
        for fault in &events[printed..] {
            let nodes: Vec<&str> =
                fault.nodes.iter().map(|node| self.cluster.name(*node)).collect();
            println!(
                "{:>8.1} s  {} {}, for {:.1} s {}",
                fault.end.0 as f64 / 1e9,
                fault.kind,
                nodes.join(" "),
                fault.end.millis_since(fault.start) / 1e3,
                fault.variant,
            );
        }
        events.len()
    }

    /// Prints the confirmed writes, and their rate since an earlier time and number.
    fn print_progress(&self, (since, before): (Instant, u64)) {
        let confirmed = self.shared.writes_confirmed.get();
        let rate = (confirmed - before) as f64 / since.elapsed().as_secs_f64();
        let sold = self.shared.inspector.borrow().count(Kind::Buy, "sold");
        println!(
            "{:>8.1} s  {confirmed} writes confirmed, {rate:.0}/s, {sold} sold, {} faults",
            self.shared.clock.now().0 as f64 / 1e9,
            self.injector.events().len(),
        );
    }
}
