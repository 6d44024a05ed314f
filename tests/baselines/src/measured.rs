//! One measurement of a target, and its result.

use std::collections::BTreeMap;

use anyhow::{Result, bail};
use pygmy_bench::{Fault, Outcome, Plan, Target, run};
use serde_json::Value;

/// The result of one measurement.
pub(crate) struct Measured {
    pub(crate) outcome: Outcome,
    /// See [`Measurement::server_cpu_us`](crate::results::Measurement::server_cpu_us).
    pub(crate) server_cpu_us: BTreeMap<String, f64>,
    /// The figures that only its phase has.
    pub(crate) further: Vec<(&'static str, Value)>,
}

impl From<Outcome> for Measured {
    fn from(outcome: Outcome) -> Self {
        Self { outcome, server_cpu_us: BTreeMap::new(), further: Vec::new() }
    }
}

pub(crate) async fn measure<T: Target>(target: &T, plan: &Plan) -> Result<Measured> {
    if let Err((kind, Fault { code, detail, .. })) = plan.check(target).await {
        bail!("the first {} failed: {detail} ({code})", kind.name());
    }
    Ok(run(target, plan, |_| {}, std::future::pending()).await?.into())
}

/// Gives an operation at another store its timeout.
#[cfg(feature = "baselines")]
pub(crate) async fn within(
    timeout: std::time::Duration,
    operation: impl Future<Output = Result<(), Fault>>,
) -> Result<(), Fault> {
    let done = tokio::time::timeout(timeout, operation).await;
    done.unwrap_or_else(|_| Err(Fault::outage("timeout", "no reply in time")))
}
