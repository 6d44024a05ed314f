//! TLS of servers: certificates that can be replaced while connections stay open.

pub mod files;
mod member;
mod validity;

use std::{
    error::Error,
    fmt,
    sync::{Arc, PoisonError, RwLock},
};

use pygmy_client::tls::{explain, is_plain_reply};
use pygmy_raft::{environment::Tokio, log_throttle::LogThrottle, network::http::PeerTls};
use rustls::{ClientConfig, ServerConfig};

pub use self::files::TlsFiles;
pub use self::{files::Loaded, validity::Validity};

/// The current certificates of a listener or a client. Each handshake takes the newest ones.
pub struct Tls {
    loaded: RwLock<Arc<Loaded>>,
    /// Fixed at the start, because a reload closes no connections.
    pub is_optional: bool,
    failures: LogThrottle<Tokio>,
}

impl Tls {
    /// Loads the files, if TLS is configured.
    pub fn open(files: Option<&TlsFiles>) -> anyhow::Result<Option<Arc<Self>>> {
        let Some(files) = files else { return Ok(None) };
        let loaded = RwLock::new(Arc::new(files::load(files)?));
        Ok(Some(Arc::new(Self {
            loaded,
            is_optional: files.is_optional,
            failures: LogThrottle::default(),
        })))
    }

    pub fn current(&self) -> Arc<Loaded> {
        Arc::clone(&self.loaded.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub fn replace(&self, loaded: Loaded) {
        *self.loaded.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(loaded);
    }

    pub fn server(&self) -> Arc<ServerConfig> {
        self.current().server.clone().expect("the files of a listener include a certificate")
    }

    pub fn client(&self) -> Arc<ClientConfig> {
        self.current().client.clone().expect("the files of a client include an authority")
    }

    /// Logs a failed handshake, throttled by `key`, of which there must be few.
    pub(crate) fn log_failure(&self, key: &str, address: &str, reason: &str) {
        if let Some(suppressed) = self.failures.due(key) {
            tracing::warn!(
                target: "pygmy::tls",
                address,
                suppressed,
                "a TLS handshake failed: {reason}"
            );
        }
    }
}

impl PeerTls for Tls {
    fn config(&self) -> ClientConfig {
        ClientConfig::clone(&self.client())
    }

    fn allows_plain_after(&self, error: &(dyn Error + 'static)) -> bool {
        self.is_optional && is_plain_reply(error)
    }

    fn report(&self, address: &str, error: &(dyn Error + 'static)) -> Option<String> {
        explain(error).inspect(|reason| self.log_failure(address, address, reason))
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Tls").field(&self.current().files).finish()
    }
}
