//! The view of the cluster: its members and its leader, derived from the reports of all members.
//!
//! Pure functions: reports in, view out. No single member decides, because a partitioned one still
//! names the leader that it last heard from.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use http::HeaderValue;
use pygmy_client::api::ClusterStatus;
use tokio::time::Instant;

use crate::{replica::Replica, route::Role};

/// The most members that are accepted from a report. A Raft group has three to nine.
const MEMBERS_MAX: usize = 64;

/// The age up to which a report is used.
pub(super) const REPORT_TTL: Duration = Duration::from_secs(2);

/// How long all members of the cluster must be silent before another cluster may replace it: one
/// that was restored from a backup, or bootstrapped at the same addresses.
const REPLACE_AFTER: Duration = Duration::from_secs(3);

/// How long a facade without a cluster waits for the seeds that have not reported theirs, so that
/// the first reply does not decide alone.
const FIRST_CHOICE_WAIT: Duration = Duration::from_secs(1);

/// The longest cluster id that is accepted from a report. Members send 32 bytes.
const CLUSTER_ID_BYTES_MAX: usize = 64;

/// A member of the cluster, and the replica that serves its requests.
#[derive(Debug, Clone)]
pub(super) struct KnownMember {
    /// `None` while only the address of a seed is known.
    pub(super) name: Option<String>,
    pub(super) replica: Arc<Replica>,
    pub(super) serves_catalog: bool,
    pub(super) serves_orders: bool,
    /// Whether the leader hears from it. True while there is no leader: then only the facade's own
    /// health checks count.
    pub(super) up: bool,
}

impl KnownMember {
    fn seed(replica: Arc<Replica>) -> Self {
        Self { name: None, replica, serves_catalog: true, serves_orders: true, up: true }
    }

    pub(super) fn serves(&self, role: Role) -> bool {
        match role {
            Role::Catalog => self.serves_catalog,
            Role::Order => self.serves_orders,
        }
    }

    /// Whether the cluster and this facade agree that it is healthy.
    pub(super) fn is_healthy(&self) -> bool {
        self.up && self.replica.is_healthy()
    }
}

impl PartialEq for KnownMember {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
            && self.replica.address == other.replica.address
            && self.serves_catalog == other.serves_catalog
            && self.serves_orders == other.serves_orders
            && self.up == other.up
    }
}

/// The members of the cluster and their leader.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct ClusterView {
    /// The cluster that requests are sent to.
    pub(super) cluster_id: Option<String>,
    /// The same id as the header value that each request to a member carries.
    pub(super) cluster_header: Option<HeaderValue>,
    /// Set if no cluster can be chosen although the seeds have reported theirs: each cluster id
    /// with the addresses that reported it.
    pub(super) conflict: BTreeMap<String, Vec<String>>,
    /// The term in which `leader` leads.
    pub(super) term: u64,
    /// The address of the leader.
    pub(super) leader: Option<String>,
    pub(super) members: Vec<KnownMember>,
}

impl ClusterView {
    /// The view before the first report: each seed may have any role.
    pub(super) fn of_seeds(seeds: &[String]) -> Self {
        Self::default().back_to(seeds)
    }

    /// A view without a cluster. It keeps the replicas that are known at the addresses of the
    /// seeds.
    fn back_to(&self, seeds: &[String]) -> Self {
        let mut members: Vec<KnownMember> = Vec::new();
        for seed in seeds {
            if !members.iter().any(|member| member.replica.address == *seed) {
                let known = self.replica(seed).map(Arc::clone);
                members.push(KnownMember::seed(known.unwrap_or_else(|| Replica::new(seed))));
            }
        }
        Self { members, ..Self::default() }
    }

    /// The replica that leads.
    pub(super) fn leader(&self) -> Option<&Arc<Replica>> {
        let leader = self.leader.as_ref()?;
        self.replica(leader)
    }

    /// The replica at an address.
    pub(super) fn replica(&self, address: &str) -> Option<&Arc<Replica>> {
        self.members.iter().map(|member| &member.replica).find(|replica| replica.address == address)
    }
}

/// The latest report of each member, by address.
#[derive(Debug, Default)]
pub(super) struct Reports {
    by_address: HashMap<String, (Instant, ClusterStatus)>,
    /// When a member of the current cluster last reported.
    current_at: Option<Instant>,
    /// The cluster of each address. It outlives the report, so that a missed poll decides nothing.
    clusters: BTreeMap<String, ReportedCluster>,
    seeds: Vec<String>,
    /// The only cluster that may be chosen, if the configuration names one.
    pinned: Option<String>,
}

/// The cluster that an address last reported.
#[derive(Debug)]
struct ReportedCluster {
    id: String,
    /// The first of the reports in a row that named it.
    since: Instant,
    /// The last report.
    at: Instant,
}

/// The cluster to use, according to the reports.
#[derive(Debug, PartialEq)]
enum Choice {
    Cluster(String),
    /// The reports do not suffice yet.
    Undecided,
    /// There are several clusters, or only others than the pinned one.
    Conflict(BTreeMap<String, Vec<String>>),
}

impl Reports {
    pub(super) fn new(seeds: &[String], pinned: Option<&str>) -> Self {
        let (seeds, pinned) = (seeds.to_vec(), pinned.map(str::to_owned));
        Self { seeds, pinned, ..Self::default() }
    }

    /// Stores a member's report.
    pub(super) fn insert(&mut self, address: String, report: ClusterStatus, current: Option<&str>) {
        // A node that has not joined a cluster reports no id. If that counted as a cluster of its
        // own, the real one would be ignored for `REPLACE_AFTER`.
        let id = &report.cluster_id;
        let is_id = (1..=CLUSTER_ID_BYTES_MAX).contains(&id.len())
            && id.bytes().all(|byte| byte.is_ascii_graphic());
        if !is_id {
            self.clusters.remove(&address);
            return self.remove(&address);
        }
        let now = Instant::now();
        if current == Some(id.as_str()) {
            self.current_at = Some(now);
        }
        let since = match self.clusters.get(&address) {
            Some(cluster) if cluster.id == *id => cluster.since,
            Some(_) | None => now,
        };
        let cluster = ReportedCluster { id: id.clone(), since, at: now };
        self.clusters.insert(address.clone(), cluster);
        self.by_address.insert(address, (now, report));
    }

    /// The cluster that an address last reported.
    pub(super) fn cluster_of(&self, address: &str) -> Option<&str> {
        Some(&self.clusters.get(address)?.id)
    }

    /// Removes the report of a member that did not reply.
    pub(super) fn remove(&mut self, address: &str) {
        self.by_address.remove(address);
    }

    /// The view that follows from the reports, or `None` if it equals the old one.
    pub(super) fn view(&mut self, old: &ClusterView) -> Option<ClusterView> {
        self.by_address.retain(|_, (at, _)| at.elapsed() <= REPORT_TTL);
        self.clusters.retain(|_, cluster| cluster.at.elapsed() <= REPLACE_AFTER);
        let view = match self.choose(old.cluster_id.as_deref()) {
            Choice::Cluster(id) => {
                let view = self.view_of(id, old)?;
                if view.cluster_id != old.cluster_id {
                    self.current_at = Some(Instant::now());
                }
                view
            }
            // The cluster is silent, and no other one has reported.
            Choice::Undecided if old.cluster_id.is_some() => return None,
            Choice::Undecided => old.back_to(&self.seeds),
            Choice::Conflict(conflict) => ClusterView { conflict, ..old.back_to(&self.seeds) },
        };
        (view != *old).then_some(view)
    }

    /// The view of one cluster; `None` without a recent report of one of its members.
    fn view_of(&self, cluster_id: String, old: &ClusterView) -> Option<ClusterView> {
        let reports: Vec<(&String, &ClusterStatus)> = self
            .by_address
            .iter()
            .map(|(address, (_, report))| (address, report))
            .filter(|(_, report)| report.cluster_id == cluster_id)
            .collect();
        // Reports with a leader come first, whatever their term: a candidate reports a higher term
        // without a leader, and the leader of the lower term may well continue.
        let (_, newest) = reports.iter().max_by_key(|(address, report)| {
            (report.leader.is_some(), report.term, leads(address, report), *address)
        })?;
        // The leader's own report is the best one about the members and their state.
        let (_, best) = reports
            .iter()
            .find(|(address, report)| report.term == newest.term && leads(address, report))
            .map_or((&String::new(), *newest), |(address, report)| (*address, *report));
        Some(ClusterView {
            term: newest.term,
            leader: leader_address(best).map(str::to_owned),
            members: members(best, old),
            cluster_header: HeaderValue::from_str(&cluster_id).ok(),
            cluster_id: Some(cluster_id),
            conflict: BTreeMap::new(),
        })
    }

    /// Keeps the current cluster until it has been silent for [`REPLACE_AFTER`]. Then the only
    /// other one replaces it. Among several none is chosen: two facades could sell from different
    /// ones.
    fn choose(&self, current: Option<&str>) -> Choice {
        if let Some(current) = current
            && self.current_at.is_some_and(|at| at.elapsed() <= REPLACE_AFTER)
        {
            return Choice::Cluster(current.to_owned());
        }
        let mut clusters: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (address, cluster) in &self.clusters {
            clusters.entry(cluster.id.clone()).or_default().push(address.clone());
        }
        if let Some(pinned) = &self.pinned
            && clusters.contains_key(pinned)
        {
            return Choice::Cluster(pinned.clone());
        }
        let is_complete = self.seeds.iter().all(|seed| self.clusters.contains_key(seed))
            || self.clusters.values().any(|cluster| cluster.since.elapsed() >= FIRST_CHOICE_WAIT);
        match clusters.first_key_value() {
            Some((only, _)) if is_complete && clusters.len() == 1 && self.pinned.is_none() => {
                Choice::Cluster(only.clone())
            }
            Some(_) if is_complete => Choice::Conflict(clusters),
            Some(_) | None => Choice::Undecided,
        }
    }
}

fn leader_address(report: &ClusterStatus) -> Option<&str> {
    let leader = report.leader.as_ref()?;
    let member = report.members.iter().find(|member| member.name == *leader)?;
    Some(&member.api)
}

fn leads(address: &str, report: &ClusterStatus) -> bool {
    leader_address(report) == Some(address)
}

/// The members in a report, with the replicas that are already known.
fn members(report: &ClusterStatus, old: &ClusterView) -> Vec<KnownMember> {
    let has_leader = report.leader.is_some();
    report
        .members
        .iter()
        .take(MEMBERS_MAX)
        .map(|member| KnownMember {
            name: Some(member.name.clone()),
            replica: old.replica(&member.api).map_or_else(|| Replica::new(&member.api), Arc::clone),
            serves_catalog: member.roles.iter().any(|role| role == Role::Catalog.as_str()),
            serves_orders: member.roles.iter().any(|role| role == Role::Order.as_str()),
            up: member.up || !has_leader,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use pygmy_client::api::Member;

    use super::*;

    fn report(cluster: &str, term: u64, leader: Option<&str>, up: [bool; 3]) -> ClusterStatus {
        let member = |n: u64, up| Member {
            name: format!("n{n}"),
            id: n,
            roles: vec!["catalog".into(), "order".into()],
            kind: "voter".into(),
            api: format!("a{n}"),
            peer: format!("p{n}"),
            up,
            last_heard_ms: None,
            applied_index: None,
            lag: None,
            version: None,
        };
        let mut report = ClusterStatus::default();
        report.cluster_id = cluster.into();
        report.leader = leader.map(str::to_owned);
        report.term = term;
        report.members = (1..=3).zip(up).map(|(n, up)| member(n, up)).collect();
        report
    }

    const ALL_UP: [bool; 3] = [true; 3];

    fn start() -> (Reports, ClusterView) {
        (Reports::default(), ClusterView::of_seeds(&["a1".into(), "a1".into()]))
    }

    fn apply(reports: &mut Reports, view: &mut ClusterView, from: &str, report: ClusterStatus) {
        reports.insert(from.into(), report, view.cluster_id.as_deref());
        if let Some(new) = reports.view(view) {
            *view = new;
        }
    }

    fn up(view: &ClusterView) -> Vec<bool> {
        view.members.iter().map(|member| member.up).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn first_report_adds_members_and_keeps_replicas() {
        let (mut reports, mut view) = start();
        assert_eq!(view.members.len(), 1);
        let seed = Arc::clone(&view.members[0].replica);
        apply(&mut reports, &mut view, "a1", report("c", 1, Some("n2"), ALL_UP));
        assert_eq!(view.leader.as_deref(), Some("a2"));
        assert_eq!(view.members.len(), 3);
        assert!(Arc::ptr_eq(&seed, &view.members[0].replica));
    }

    #[tokio::test(start_paused = true)]
    async fn partitioned_member_does_not_change_leader() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a2", report("c", 2, Some("n2"), ALL_UP));
        apply(&mut reports, &mut view, "a1", report("c", 1, Some("n1"), [true, false, false]));
        assert_eq!((view.leader.as_deref(), view.term), (Some("a2"), 2));
        assert_eq!(up(&view), ALL_UP);
        apply(&mut reports, &mut view, "a3", report("c", 9, None, [false; 3]));
        assert_eq!((view.leader.as_deref(), view.term), (Some("a2"), 2));
        assert_eq!(up(&view), ALL_UP);
    }

    #[tokio::test(start_paused = true)]
    async fn leader_report_decides_which_members_are_up() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a2", report("c", 2, Some("n2"), [true, true, false]));
        apply(&mut reports, &mut view, "a3", report("c", 2, Some("n2"), ALL_UP));
        assert_eq!(up(&view), [true, true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn all_members_are_up_without_leader() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a1", report("c", 2, None, [false; 3]));
        assert_eq!(view.leader, None);
        assert_eq!(up(&view), ALL_UP);
    }

    #[tokio::test(start_paused = true)]
    async fn unreported_leader_is_removed() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a1", report("c", 1, Some("n1"), ALL_UP));
        apply(&mut reports, &mut view, "a2", report("c", 1, Some("n1"), ALL_UP));
        reports.remove("a1");
        apply(&mut reports, &mut view, "a2", report("c", 1, None, ALL_UP));
        assert_eq!(view.leader, None);
    }

    /// The reports of a facade with the seeds `a1` to `a3`.
    fn of_three_seeds(pinned: Option<&str>) -> (Reports, ClusterView) {
        let seeds = ["a1".to_owned(), "a2".to_owned(), "a3".to_owned()];
        (Reports::new(&seeds, pinned), ClusterView::of_seeds(&seeds))
    }

    fn apply_cluster(reports: &mut Reports, view: &mut ClusterView, from: &str, cluster: &str) {
        apply(reports, view, from, report(cluster, 1, Some("n2"), ALL_UP));
    }

    #[tokio::test(start_paused = true)]
    async fn first_report_waits_for_the_other_seeds() {
        let (mut reports, mut view) = of_three_seeds(None);
        apply_cluster(&mut reports, &mut view, "a1", "c");
        apply_cluster(&mut reports, &mut view, "a2", "c");
        assert_eq!(view.cluster_id, None);
        apply_cluster(&mut reports, &mut view, "a3", "c");
        assert_eq!(view.cluster_id.as_deref(), Some("c"));

        let (mut reports, mut view) = of_three_seeds(None);
        apply_cluster(&mut reports, &mut view, "a1", "c");
        tokio::time::advance(FIRST_CHOICE_WAIT).await;
        apply_cluster(&mut reports, &mut view, "a1", "c");
        assert_eq!(view.cluster_id.as_deref(), Some("c"), "two seeds are down");
    }

    #[tokio::test(start_paused = true)]
    async fn no_cluster_is_chosen_among_two() {
        let (mut reports, mut view) = of_three_seeds(None);
        for _ in 0..10 {
            for (from, cluster) in [("a1", "new"), ("a2", "old"), ("a3", "old")] {
                apply_cluster(&mut reports, &mut view, from, cluster);
            }
            tokio::time::advance(FIRST_CHOICE_WAIT).await;
        }
        assert_eq!(view.cluster_id, None);
        let of = |id: &str, addresses: &[&str]| {
            (id.to_owned(), addresses.iter().map(|address| (*address).to_owned()).collect())
        };
        let conflict = BTreeMap::from([of("new", &["a1"]), of("old", &["a2", "a3"])]);
        assert_eq!(view.conflict, conflict);
        // One missed poll does not end a cluster.
        reports.remove("a1");
        apply_cluster(&mut reports, &mut view, "a2", "old");
        assert_eq!(view.cluster_id, None);
        tokio::time::advance(REPLACE_AFTER).await;
        apply_cluster(&mut reports, &mut view, "a2", "old");
        assert_eq!(view.cluster_id.as_deref(), Some("old"));
        assert!(view.conflict.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn no_replacement_is_chosen_among_two() {
        let (mut reports, mut view) = of_three_seeds(None);
        for from in ["a1", "a2", "a3"] {
            apply_cluster(&mut reports, &mut view, from, "c");
        }
        for _ in 0..10 {
            apply_cluster(&mut reports, &mut view, "a1", "d");
            apply_cluster(&mut reports, &mut view, "a2", "e");
            tokio::time::advance(FIRST_CHOICE_WAIT).await;
        }
        assert_eq!((view.cluster_id, view.conflict.len()), (None, 2));
    }

    #[tokio::test(start_paused = true)]
    async fn pinned_cluster_is_the_only_one_chosen() {
        let (mut reports, mut view) = of_three_seeds(Some("old"));
        apply_cluster(&mut reports, &mut view, "a1", "new");
        apply_cluster(&mut reports, &mut view, "a2", "old");
        assert_eq!(view.cluster_id.as_deref(), Some("old"));
        for _ in 0..10 {
            tokio::time::advance(FIRST_CHOICE_WAIT).await;
            apply_cluster(&mut reports, &mut view, "a1", "new");
        }
        assert_eq!(view.cluster_id, None);
        assert!(view.conflict.contains_key("new"));
        apply_cluster(&mut reports, &mut view, "a2", "old");
        assert_eq!(view.cluster_id.as_deref(), Some("old"));
    }

    #[tokio::test(start_paused = true)]
    async fn other_cluster_replaces_silent_one_after_timeout() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a1", report("c", 5, Some("n1"), ALL_UP));
        reports.remove("a1");
        apply(&mut reports, &mut view, "a2", report("other", 9, Some("n2"), ALL_UP));
        assert_eq!(view.cluster_id.as_deref(), Some("c"));
        tokio::time::advance(REPLACE_AFTER * 2).await;
        apply(&mut reports, &mut view, "a2", report("other", 1, Some("n2"), ALL_UP));
        assert_eq!(view.cluster_id.as_deref(), Some("other"));
        assert_eq!((view.leader.as_deref(), view.term), (Some("a2"), 1));
    }

    #[tokio::test(start_paused = true)]
    async fn node_without_cluster_does_not_delay_choice() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a1", report("", 0, None, [false; 3]));
        assert_eq!(view.cluster_id, None);
        apply(&mut reports, &mut view, "a1", report("c", 1, Some("n2"), ALL_UP));
        assert_eq!((view.cluster_id.as_deref(), view.leader.as_deref()), (Some("c"), Some("a2")));
    }

    #[tokio::test(start_paused = true)]
    async fn unchanged_report_yields_no_view() {
        let (mut reports, mut view) = start();
        apply(&mut reports, &mut view, "a1", report("c", 5, Some("n1"), ALL_UP));
        reports.insert("a1".into(), report("c", 5, Some("n1"), ALL_UP), Some("c"));
        assert_eq!(reports.view(&view), None);
    }
}
