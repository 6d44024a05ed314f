//! The record with the settings of the cluster: its keys, and whether it requires tokens.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

pub use pygmy_client::api::ClusterSettings;
use pygmy_http::problem::ApiError;
use pygmy_storage::model::Registry;

use crate::{
    Node,
    registry::{self, Record},
};

impl Record for ClusterSettings {
    const NAME: &'static str = "settings";
}

/// A public key of age.
#[derive(Clone)]
pub struct Recipient {
    pub key: Arc<dyn age::Recipient + Send + Sync>,
    /// age does not encrypt one file to keys of both kinds.
    pub is_post_quantum: bool,
}

impl Recipient {
    /// Parses a key of either kind that `age-keygen` makes.
    #[expect(deprecated, reason = "operators have keys of this kind")]
    pub fn parse(text: &str) -> Option<Self> {
        if let Ok(key) = text.parse::<age::pq::Recipient>() {
            return Some(Self { key: Arc::new(key), is_post_quantum: true });
        }
        let key = text.parse::<age::x25519::Recipient>().ok()?;
        Some(Self { key: Arc::new(key), is_post_quantum: false })
    }
}

/// The settings, as far as this node has applied the log.
pub fn current(node: &Node) -> Result<ClusterSettings, ApiError> {
    Ok(registry::get(&node.read_views().registry())?.0)
}

/// Whether the operator has neither set a key for backups and archive, nor declined one.
pub fn is_encryption_undecided(settings: &ClusterSettings) -> bool {
    settings.encrypt_to.is_empty() && !settings.encryption_declined
}

/// Whether the cluster requires tokens. An unreadable record must not open the store, so it does.
pub fn requires_token(registry: &Registry) -> bool {
    registry::get::<ClusterSettings>(registry).map_or(true, |(settings, _)| settings.require_token)
}

/// [`requires_token`] for each request: the record is parsed once for each of its versions. Holds
/// the version, and the answer in the lowest bit.
#[derive(Default)]
pub(crate) struct TokenRequirement(AtomicU64);

impl TokenRequirement {
    pub(crate) fn holds(&self, node: &Node) -> bool {
        let registry = node.read_views().registry();
        let Some(record) = registry.get(ClusterSettings::NAME) else { return false };
        let cached = self.0.load(Ordering::Relaxed);
        if cached >> 1 == record.version {
            return cached & 1 == 1;
        }
        let holds = requires_token(&registry);
        self.0.store(record.version << 1 | u64::from(holds), Ordering::Relaxed);
        holds
    }
}
