//! Requests for the cluster: its members, its settings and its maintenance.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{
    ClusterSettings, ClusterSettingsPatch, ClusterStatus, FeatureLevel, Maintenance, MemberChange,
    Purge, PurgeStatus, VerificationReport,
};

requests! {
    /// Reads the settings of the cluster.
    GetClusterSettings() -> ClusterSettings { Parts::new(Method::GET, &["cluster", "settings"]) }

    /// Changes settings of the cluster. The reply repeats the changes.
    PatchClusterSettings<'a>(patch: &'a ClusterSettingsPatch) -> ClusterSettingsPatch {
        Parts::new(Method::PATCH, &["cluster", "settings"]).body(patch)
    }

    /// Makes each member remove erased data from its files. The reply comes before they have
    /// finished.
    StartPurge() -> Purge { Parts::new(Method::POST, &["cluster", "purge"]) }

    /// Reads the progress of each member in the newest purge.
    GetPurge() -> PurgeStatus { Parts::new(Method::GET, &["cluster", "purge"]) }

    /// Reads the members of the cluster, as the replying node knows them.
    GetCluster() -> ClusterStatus { Parts::new(Method::GET, &["cluster"]).default_consistency() }

    /// Changes a member. A repeated change has no effect; a repeated removal is refused with
    /// `not_found`.
    ChangeMember<'a>(change: &'a MemberChange) -> ClusterStatus {
        Parts::new(Method::POST, &["cluster", "members"]).body(change)
    }

    /// Raises the feature level, by default to the highest that the replying node supports.
    RaiseLevel<'a>(wanted: &'a FeatureLevel) -> FeatureLevel {
        Parts::new(Method::POST, &["cluster", "level"]).body(wanted)
    }

    /// Turns maintenance mode on or off. While it is on, writes are refused and reads continue.
    SetMaintenance(on: bool) -> Maintenance {
        Parts::new(Method::POST, &["cluster", "maintenance"]).body(&Maintenance { on })
    }

    /// Lets the replying node verify its own state.
    Verify() -> VerificationReport { Parts::new(Method::GET, &["verify"]).default_consistency() }
}
