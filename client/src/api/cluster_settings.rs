//! The settings that belong to the cluster, and to no member's file.

use serde::{Deserialize, Serialize};

use super::object;

/// `GET /v1/cluster/settings`. Each member follows them, also one that joins later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
#[non_exhaustive]
pub struct ClusterSettings {
    /// Whether each member requires tokens, whatever its file says.
    pub require_token: bool,
    /// The target of scheduled backups: an absolute directory or `s3://BUCKET/FOLDER`.
    pub backup_to: Option<String>,
    /// Seconds between scheduled backups.
    pub backup_interval_s: u64,
    /// The target of the log archive: an absolute directory or `s3://BUCKET/FOLDER`.
    pub archive_to: Option<String>,
    /// Days for which backups and archive are kept.
    pub keep_days: u64,
    /// The age recipients that can decrypt backups and archive; empty for no encryption.
    pub encrypt_to: Vec<String>,
    /// Whether the operator has declined encryption, by setting an empty `encrypt_to`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub encryption_declined: bool,
    /// Whether a store without archive and scheduled backups is a warning.
    pub require_backup: bool,
    /// Days after which a token that no longer reports sales is a warning.
    pub channel_silence_days: u64,
    /// The names of the members that should lead; empty if all are equal.
    pub preferred_leaders: Vec<String>,
}

impl Default for ClusterSettings {
    fn default() -> Self {
        Self {
            require_token: false,
            backup_to: None,
            backup_interval_s: 3600,
            archive_to: None,
            keep_days: 7,
            encrypt_to: Vec::new(),
            encryption_declined: false,
            require_backup: true,
            channel_silence_days: 3,
            preferred_leaders: Vec::new(),
        }
    }
}

/// `PATCH /v1/cluster/settings`, and its reply. A missing field keeps its value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct ClusterSettingsPatch {
    /// Whether each member requires tokens. Switching it on needs a token with the scope `admin`.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub require_token: Option<bool>,
    /// The target of scheduled backups; null ends them.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 1024))]
    pub backup_to: Option<Option<String>>,
    /// Seconds between scheduled backups.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, minimum = 1, maximum = 2_592_000))]
    pub backup_interval_s: Option<u64>,
    /// The target of the log archive; null ends it.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>, max_length = 1024))]
    pub archive_to: Option<Option<String>>,
    /// Days for which backups and archive are kept.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, minimum = 1, maximum = 36_500))]
    pub keep_days: Option<u64>,
    /// The age recipients, each like `age1...`. An empty list declines encryption. A target needs
    /// one of the two, in this request or an earlier one.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, max_items = 16))]
    pub encrypt_to: Option<Vec<String>>,
    /// False declines backups, so that a store without any is no warning.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub require_backup: Option<bool>,
    /// Days after which a token that no longer reports sales is a warning.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, minimum = 1, maximum = 36_500))]
    pub channel_silence_days: Option<u64>,
    /// The names of the members that should lead. An empty list makes all equal.
    #[serde(deserialize_with = "object::present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, max_items = 32))]
    pub preferred_leaders: Option<Vec<String>>,
}
