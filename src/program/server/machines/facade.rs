//! Renews the certificate of a facade at a member, and records the addresses of the members.

use std::time::Duration;

use anyhow::Result;
use pygmy_raft::{environment::Tokio, log_throttle::LogThrottle};

use super::with_files;
use crate::{
    machine::{
        self, Credentials,
        protocol::{self, CallError, Caller, Renewal},
    },
    server::service_manager,
};

/// The longest interval of calls. A short certificate gets this many of them in its life.
const INTERVAL_MAX: Duration = Duration::from_secs(60);
const CALLS_PER_LIFE: u32 = 20;
/// The interval of calls at a start without a valid certificate.
const START_INTERVAL: Duration = Duration::from_secs(1);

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

/// Gets a certificate for a facade that cannot start without one. Waits while no member answers,
/// because the machines of a cluster start in any order.
pub(super) async fn await_certificate(credentials: &Credentials, seeds: &[String]) -> Result<()> {
    let failures = LogThrottle::<Tokio>::default();
    loop {
        match renew(credentials, seeds).await {
            Err(error) if matches!(error.downcast_ref(), Some(CallError::Unavailable(_))) => {
                // The log is set up with the configuration, which needs the certificate.
                if failures.due("renewal").is_some() {
                    eprintln!("{error}; waiting for a member");
                    service_manager::report_started("waiting for a certificate from a member");
                }
            }
            ended => return ended,
        }
        tokio::time::sleep(START_INTERVAL).await;
    }
}

/// Asks one member after the other, because a member with a wrong clock signs an unusable
/// certificate. `seeds` lead to members that have all moved since the last call.
async fn renew(credentials: &Credentials, seeds: &[String]) -> Result<()> {
    let read = |files: &Credentials| {
        Ok((files.facts()?, files.read(machine::TOKEN)?, files.fingerprint()?))
    };
    let (facts, token, authority) = with_files(credentials, read).await?;
    let caller = Caller::new(&authority)?;
    let (mut failures, mut unavailable) = (Vec::new(), 0);
    for member in [seeds, &facts.others()].concat() {
        let renewal = caller.post_to(&member, protocol::CERTIFICATE, &token, &()).await;
        let Renewal { certificate, members } = match renewal {
            Ok(renewal) => renewal,
            Err(error) => {
                unavailable += usize::from(matches!(error, CallError::Unavailable(_)));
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
    let text = format!("cannot renew the certificate of this facade: {}", failures.join("; "));
    Err(match unavailable == failures.len() {
        true => CallError::Unavailable(text).into(),
        false => CallError::Refused(text).into(),
    })
}
