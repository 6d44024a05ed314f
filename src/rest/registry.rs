//! The records of the cluster's registry as types: JSON, changed by compare-and-swap.
//!
//! A version drops the fields that it does not know when it changes a record. So a new field needs
//! a feature level, or a record of its own.

use std::time::{Duration, Instant};

use pygmy_http::problem::{ApiError, Code};
use pygmy_raft::{node::Freshness, production};
use pygmy_storage::model::{Command, LogIndex, Outcome, Registry, RegistryChange, Rejection};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    Node,
    errors::{not_applied, read_error, rejection, write_error},
};

/// A type that is stored in the registry. A missing record has the default value.
pub trait Record: Serialize + DeserializeOwned + Default + Clone + PartialEq {
    /// Its name in the registry.
    const NAME: &'static str;
}

/// A record and its version.
pub fn get<R: Record>(registry: &Registry) -> Result<(R, Option<LogIndex>), ApiError> {
    let Some(record) = registry.get(R::NAME) else { return Ok((R::default(), None)) };
    let value = serde_json::from_str(&record.value).map_err(|error| {
        let detail = format!("Cannot read the cluster's record {}: {error}.", R::NAME);
        ApiError::new(Code::Internal, detail)
    })?;
    Ok((value, Some(record.version)))
}

/// The command that replaces a version of a record.
pub fn replace<R: Record>(version: Option<LogIndex>, record: &R) -> Command {
    let value = serde_json::to_string(record).expect("a record has only string keys");
    Command::ChangeRegistry(RegistryChange::new(R::NAME, version, Some(&value)))
}

/// Changes the current value of a record. `change` runs again after a concurrent change. Nothing is
/// written if it fails or changes nothing.
pub async fn update<R: Record, T>(
    node: &Node,
    timeout: Duration,
    mut change: impl FnMut(&mut R) -> Result<T, ApiError>,
) -> Result<T, ApiError> {
    let (deadline, freshness) = (Instant::now() + timeout, Freshness::Linearizable);
    let remaining = || deadline.saturating_duration_since(Instant::now());
    loop {
        let view = node.read(freshness, remaining()).await;
        let view = view.map_err(|error| not_applied(read_error(&error, freshness)))?;
        let (old, version) = get::<R>(view.state.registry()).map_err(not_applied)?;
        drop(view);
        let mut new = old.clone();
        let result = change(&mut new).map_err(not_applied)?;
        if new == old {
            return Ok(result);
        }
        let written = production::write(node, replace(version, &new), remaining()).await;
        match written.map_err(|error| write_error(&error))?.applied.outcome {
            Outcome::Rejected(Rejection::VersionMismatch { .. }) => {}
            Outcome::Rejected(refused) => return Err(not_applied(rejection(&refused))),
            _ => return Ok(result),
        }
    }
}
