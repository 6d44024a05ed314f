//! Whether the store needs an operator: the answer of `/alertz`, and its reasons in the status.
//!
//! Each member looks for *concerns* by itself, so a request costs nothing, and is answered without
//! a quorum. A concern counts only when it has lasted for its grace, because an election or a
//! restart should wake no operator.

mod backups;
mod channels;
mod members;

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use parking_lot::Mutex;
use pygmy_raft::production;
use tokio::time::Instant;

pub(crate) use self::backups::{BACKUP_MISSING, lacks_backup};
use crate::{Node, cluster_settings};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// If the last check is older, the checks have stopped, and silence would prove nothing.
const CHECK_AGE_MAX: Duration = Duration::from_mins(1);

/// A fault that is present now.
#[derive(Debug, PartialEq, Eq)]
struct Concern {
    /// What is wrong, and what to do. It must not change while the fault lasts.
    text: String,
    grace: Duration,
    /// Whether the status already shows the fault in another way.
    is_shown: bool,
}

impl Concern {
    fn after(grace: Duration, text: impl Into<String>) -> Self {
        Self { text: text.into(), grace, is_shown: false }
    }

    fn shown(self) -> Self {
        Self { is_shown: true, ..self }
    }
}

/// The concerns of the last check.
struct Findings {
    checked: Instant,
    /// The time since which each concern is present, by its text.
    since: BTreeMap<String, Instant>,
    /// Those that have outlasted their grace.
    lasting: Vec<Concern>,
}

impl Findings {
    fn new() -> Self {
        Self { checked: Instant::now(), since: BTreeMap::new(), lasting: Vec::new() }
    }

    fn record(&mut self, mut concerns: Vec<Concern>) {
        let now = Instant::now();
        let since = |text: &String| (text.clone(), self.since.get(text).copied().unwrap_or(now));
        self.since = concerns.iter().map(|concern| since(&concern.text)).collect();
        concerns.retain(|concern| now - self.since[&concern.text] >= concern.grace);
        (self.checked, self.lasting) = (now, concerns);
    }

    fn need_operator(&self) -> bool {
        !self.lasting.is_empty() || self.checked.elapsed() > CHECK_AGE_MAX
    }
}

/// The findings of one member, which a task keeps current.
pub(crate) struct Attention(Arc<Mutex<Findings>>);

impl Attention {
    /// Must be called within a tokio runtime.
    pub(crate) fn start(node: &Arc<Node>) -> Self {
        let findings = Arc::new(Mutex::new(Findings::new()));
        tokio::spawn(watch(Arc::downgrade(node), Arc::clone(&findings)));
        Self(findings)
    }

    pub(crate) fn is_needed(&self) -> bool {
        self.0.lock().need_operator()
    }

    /// The lasting concerns that the status does not show otherwise.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let findings = self.0.lock();
        let unshown = findings.lasting.iter().filter(|concern| !concern.is_shown);
        unshown.map(|concern| concern.text.clone()).collect()
    }
}

/// Runs until the node is dropped.
async fn watch(node: Weak<Node>, findings: Arc<Mutex<Findings>>) {
    let mut drains = members::Drains::default();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        let status = production::cluster_status(&node).await;
        let (view, settings) = (node.view(), cluster_settings::current(&node).unwrap_or_default());
        // Log time stands still while the store is idle.
        let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
        drains.observe(&node, &status);
        let mut concerns = members::concerns(&status, &drains, &view);
        concerns.extend(backups::concerns(&node, &settings));
        concerns.extend(channels::concerns(&view, &settings, now_ms));
        findings.lock().record(concerns);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const GRACE: Duration = Duration::from_secs(20);

    #[tokio::test(start_paused = true)]
    async fn concern_counts_after_unbroken_grace() {
        let mut findings = Findings::new();
        let mut seen = Vec::new();
        for is_present in [true, true, false, true, true, true, false] {
            findings.record(Vec::from_iter(is_present.then(|| Concern::after(GRACE, "down"))));
            seen.push(findings.need_operator());
            advance(GRACE / 2).await;
        }
        assert_eq!(seen, [false, false, false, false, false, true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn stopped_checks_need_operator() {
        let findings = Findings::new();
        assert!(!findings.need_operator());
        advance(CHECK_AGE_MAX * 2).await;
        assert!(findings.need_operator());
    }
}
