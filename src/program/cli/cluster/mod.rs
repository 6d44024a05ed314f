//! Subcommands that run a cluster: servers, members, settings and credentials.

pub(super) mod certs;
pub(super) mod cluster_settings;
pub(super) mod join;
pub(super) mod machines;
pub(super) mod members;
pub(super) mod policy;
pub(super) mod publish;
pub(super) mod relay;
pub(super) mod rolling_restart;
pub(super) mod serve;
pub(super) mod service;
pub(super) mod tokens;
pub(super) mod watch;
