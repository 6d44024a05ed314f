//! TLS of servers: certificates that can be replaced while connections stay open.

pub mod files;
mod member;
pub mod pinned;
mod validity;

use std::{
    error::Error,
    fmt,
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
};

use parking_lot::{Mutex, RwLock};
use pygmy_base::{log_throttle::LogThrottle, tls::PeerTls};
use pygmy_client::tls::{explain, is_plain_reply};
use rustls::{ClientConfig, ServerConfig};

pub use self::files::TlsFiles;
pub use self::{files::Loaded, validity::Validity};

/// All that this process has opened, for its metrics.
static OPEN: Mutex<Vec<Weak<Tls>>> = Mutex::new(Vec::new());
pub(crate) static FAILED_HANDSHAKES: AtomicU64 = AtomicU64::new(0);

/// The certificates that this process uses now.
pub(crate) fn in_use() -> Vec<Arc<Loaded>> {
    let open = OPEN.lock().clone();
    open.iter().filter_map(Weak::upgrade).map(|tls| tls.current()).collect()
}

/// The current certificates of a listener or a client. Each handshake takes the newest ones.
pub struct Tls {
    loaded: RwLock<Arc<Loaded>>,
    /// Fixed at the start, because a reload closes no connections.
    pub is_optional: bool,
    failures: LogThrottle,
}

impl Tls {
    /// Loads the files, if TLS is configured.
    pub fn open(files: Option<&TlsFiles>) -> anyhow::Result<Option<Arc<Self>>> {
        let Some(files) = files else { return Ok(None) };
        let loaded = RwLock::new(Arc::new(files.load()?));
        let (is_optional, failures) = (files.is_optional, LogThrottle::default());
        let tls = Arc::new(Self { loaded, is_optional, failures });
        let mut open = OPEN.lock();
        open.retain(|other| other.strong_count() > 0);
        open.push(Arc::downgrade(&tls));
        Ok(Some(tls))
    }

    pub fn current(&self) -> Arc<Loaded> {
        Arc::clone(&self.loaded.read())
    }

    pub fn replace(&self, loaded: Loaded) {
        *self.loaded.write() = Arc::new(loaded);
    }

    pub fn server(&self) -> Arc<ServerConfig> {
        self.current().server.clone().expect("the files of a listener include a certificate")
    }

    pub fn client(&self) -> Arc<ClientConfig> {
        self.current().client.clone().expect("the files of a client include an authority")
    }

    /// Counts a failed handshake, and logs it, throttled by `key`, of which there must be few.
    pub(crate) fn log_failure(&self, key: &str, address: &str, reason: &str) {
        FAILED_HANDSHAKES.fetch_add(1, Ordering::Relaxed);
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
