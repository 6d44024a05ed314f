//! The TLS settings of a process, as its connections to members need them.

/// Mutual TLS of the connections to peers.
pub trait PeerTls: std::fmt::Debug + Send + Sync {
    /// The configuration for the next connection; certificates change while a node runs.
    fn config(&self) -> rustls::ClientConfig;

    /// Whether to connect without TLS after this failure, because the peer has no TLS yet.
    fn allows_plain_after(&self, error: &(dyn std::error::Error + 'static)) -> bool;

    /// Logs and explains a failure to connect, if TLS is its cause.
    fn report(&self, address: &str, error: &(dyn std::error::Error + 'static)) -> Option<String>;
}
