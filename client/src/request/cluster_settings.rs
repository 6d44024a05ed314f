//! Requests for the settings of the cluster.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{ClusterSettings, ClusterSettingsPatch};

/// Reads the settings of the cluster.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct GetClusterSettings;

impl GetClusterSettings {
    /// The request.
    pub fn new() -> Self {
        Self
    }
}

impl Request for GetClusterSettings {
    type Reply = ClusterSettings;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["cluster", "settings"])
    }
}

/// Changes settings of the cluster. The reply repeats the changes.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PatchClusterSettings<'a> {
    patch: &'a ClusterSettingsPatch,
}

impl<'a> PatchClusterSettings<'a> {
    /// A request for these changes.
    pub fn new(patch: &'a ClusterSettingsPatch) -> Self {
        Self { patch }
    }
}

impl Request for PatchClusterSettings<'_> {
    type Reply = ClusterSettingsPatch;

    fn into_parts(self) -> Parts {
        Parts::new(Method::PATCH, &["cluster", "settings"]).body(self.patch)
    }
}
