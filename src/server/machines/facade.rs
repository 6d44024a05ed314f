//! Renews the certificate of a facade at a member, and records the addresses of the members.

use std::time::Duration;

use anyhow::{Result, bail};
use pygmy_raft::{environment::Tokio, log_throttle::LogThrottle};

use super::with_files;
use crate::machine::{
    self, Credentials,
    protocol::{self, Caller, Renewal},
};

/// The longest interval of calls. A short certificate gets this many of them in its life.
const INTERVAL_MAX: Duration = Duration::from_secs(60);
const CALLS_PER_LIFE: u32 = 20;

/// Runs until it is dropped.
pub(in crate::server) async fn run(credentials: Credentials, seeds: Vec<String>) {
    let lifetime = credentials.facts().map_or(Duration::MAX, |facts| facts.certificate_lifetime());
    let failures = LogThrottle::<Tokio>::default();
    loop {
        if let Err(error) = renew(&credentials, &seeds).await
            && failures.due("renewal").is_some()
        {
            tracing::warn!("{error:#}");
        }
        tokio::time::sleep(INTERVAL_MAX.min(lifetime / CALLS_PER_LIFE)).await;
    }
}

/// Asks one member after the other, because a member with a wrong clock signs an unusable
/// certificate. `seeds` lead to members that have all moved since the last call.
pub(super) async fn renew(credentials: &Credentials, seeds: &[String]) -> Result<()> {
    let read = |files: &Credentials| {
        Ok((files.facts()?, files.read(machine::TOKEN)?, files.fingerprint()?))
    };
    let (facts, token, authority) = with_files(credentials, read).await?;
    let caller = Caller::new(&authority)?;
    let mut failures = Vec::new();
    for member in [seeds, &facts.others()].concat() {
        let renewal = caller.post_to(&member, protocol::CERTIFICATE, &token, &()).await;
        let Renewal { certificate, members } = match renewal {
            Ok(renewal) => renewal,
            Err(error) => {
                failures.push(error.to_string());
                continue;
            }
        };
        let facts = facts.clone();
        let store = move |files: &Credentials| {
            files.set_members(members)?;
            if files.needs_certificate(&facts) {
                files.replace_certificate(&certificate)
            } else {
                Ok(())
            }
        };
        match with_files(credentials, store).await {
            Ok(()) => return Ok(()),
            Err(error) => failures.push(format!("{member}: {error}")),
        }
    }
    bail!("cannot renew the certificate of this facade: {}", failures.join("; "))
}
