//! Faults of one wall clock. The clocks of the other members stay correct.

use std::{fmt, time::Duration};

use anyhow::Result;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use tokio::time::{Instant, interval};

use crate::cluster::Controls;

/// The interval at which the offset of a drifting clock changes.
const STEP: Duration = Duration::from_millis(10);
/// The ranges from which the seconds of a jump are chosen: seconds, hours, years.
const JUMPS_S: [(i64, i64); 3] = [(10, 600), (25 * 3600, 90 * 3600), (31_557_600, 631_152_000)];

/// The fault of a clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClockChange {
    /// The offset is constant.
    Jump {
        /// Seconds ahead, or behind if negative.
        seconds: i64,
    },
    /// The offset grows.
    Drift {
        /// Seconds that the clock gains in each second, or loses if negative.
        rate: i64,
    },
}

impl ClockChange {
    pub(super) fn choose(rng: &mut ChaCha8Rng) -> Self {
        let sign = if rng.random_bool(0.6) { 1 } else { -1 };
        if rng.random_bool(0.25) {
            return Self::Drift { rate: sign * rng.random_range(1..=20) };
        }
        let (least, most) = JUMPS_S[rng.random_range(0..JUMPS_S.len())];
        Self::Jump { seconds: sign * rng.random_range(least..=most) }
    }

    /// Changes a node's clock for the time `hold`, then corrects it.
    pub(super) async fn apply(self, node: &Controls, hold: Duration) -> Result<()> {
        match self {
            Self::Jump { seconds } => {
                node.set_clock_offset(seconds * 1000)?;
                tokio::time::sleep(hold).await;
            }
            Self::Drift { rate } => {
                let (began, mut steps) = (Instant::now(), interval(STEP));
                while began.elapsed() < hold {
                    steps.tick().await;
                    let elapsed_ms = i64::try_from(began.elapsed().as_millis())?;
                    node.set_clock_offset(elapsed_ms * rate)?;
                }
            }
        }
        node.set_clock_offset(0)
    }
}

impl fmt::Display for ClockChange {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Jump { seconds } => match seconds.abs() {
                0..3_600 => write!(out, "{seconds:+} s"),
                3_600..31_557_600 => write!(out, "{:+} h", seconds / 3600),
                _ => write!(out, "{:+} years", seconds / 31_557_600),
            },
            Self::Drift { rate } => write!(out, "drifts {rate:+} s/s"),
        }
    }
}
