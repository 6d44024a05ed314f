//! Configuration of nodes (`pygmy serve`), facades (`pygmy facade`) and relays (`pygmy relay`).
//!
//! The value of a setting comes from the highest layer that has it. From low to high, the layers
//! are the built-in defaults, the TOML file, the environment (`PYGMY_<SECTION>_<KEY>`) and the
//! command line. Each value keeps its origin, so that an error names the key together with the file
//! and line, the variable or the flag.
//!
//! All checks happen here, before a socket or a database is opened, and all problems are reported
//! together. Other modules rely on these checks and do not repeat them.
//!
//! Durations and sizes are integers. The key's name ends with the unit: `_ms`, `_s`, `_minutes`,
//! `_hours`, `_bytes`, `_mb`. Relative paths start at the working directory of the process.
//!
//! `docs/contributing.md` has the steps that add a setting.
//!
//! This module starts nothing and logs nothing. A secret leaves it only through [`Secret::expose`].

mod api;
pub(crate) mod backup_schedule;
mod cluster;
mod credentials;
mod document;
mod facade;
mod node;
mod origins;
mod policy;
mod raft;
mod rate_limit;
mod reader;
pub(crate) mod relay;
mod storage;
mod tls;
mod values;

use std::time::Duration;

pub use pygmy_raft::member::Role;

use self::reader::Reader;
pub(crate) use self::reader::is_address;
pub use self::{
    api::ApiSection,
    cluster::{ClusterSection, MEMBERS_MAX, MemberConfig},
    document::{ConfigError, Sources},
    facade::{FacadeConfig, FacadeSection},
    node::{NodeConfig, NodeSection, PeerSection},
    policy::PolicySection,
    storage::StorageSection,
};
pub use crate::secret::Secret;
use pygmy_http::serve::Limits;
pub use pygmy_http::tls::TlsFiles;

/// The default log filter. It leaves out the warnings of openraft, which logs each retry of each
/// call between nodes.
const FILTER_DEFAULT: &str = "info,openraft=error";

/// The default of `shutdown_delay_ms` in `[api]` and `[facade]`.
const SHUTDOWN_DELAY: Duration = Duration::from_secs(5);

/// `[log]` of a node or a facade.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogSection {
    /// Format of the log lines.
    pub format: LogFormat,
    /// Which events are written, in the syntax of `tracing_subscriber::EnvFilter`.
    pub filter: String,
}

impl Default for LogSection {
    fn default() -> Self {
        Self { format: LogFormat::Text, filter: FILTER_DEFAULT.into() }
    }
}

/// Format of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// Text for people.
    Text,
    /// One JSON object a line.
    Json,
}

impl LogSection {
    fn read(mut reader: Reader<'_>) -> Self {
        let default = Self::default();
        let name = reader.text("format", Some("text"));
        let format = match name.value.as_str() {
            "text" => LogFormat::Text,
            "json" => LogFormat::Json,
            other => {
                let problem = format!("{other:?} is neither \"text\" nor \"json\"");
                reader.refuse(&name.origin, "format", problem);
                default.format
            }
        };
        let filter = reader.text("filter", Some(&default.filter));
        if let Err(error) = tracing_subscriber::EnvFilter::try_new(&filter.value) {
            let problem = format!(
                "{:?} is not a log filter ({error}); try \"info\" or \"info,pygmy=debug\"",
                filter.value
            );
            reader.refuse(&filter.origin, "filter", problem);
        }
        reader.finish();
        Self { format, filter: filter.value }
    }
}

/// The limits of a listener, from the keys that `[api]` and `[facade]` have in common.
fn limits(max_connections: usize, header_timeout_ms: u64) -> Limits {
    let header_timeout = Duration::from_millis(header_timeout_ms);
    Limits {
        max_connections,
        header_timeout,
        first_byte_timeout: header_timeout,
        tell_peer: true,
        ..Limits::default()
    }
}

#[cfg(test)]
mod tests;
