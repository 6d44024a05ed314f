//! The pauses between attempts.

use std::time::Duration;

/// The first pause after a failure; it doubles up to [`PAUSE_MAX`].
pub(super) const PAUSE_MIN: Duration = Duration::from_millis(100);
pub(super) const PAUSE_MAX: Duration = Duration::from_secs(60);
/// The longest pause while the store or a receiver of stock is unavailable.
pub(super) const SHORT_PAUSE_MAX: Duration = Duration::from_secs(5);

/// The pause after a number of failures in a row, with jitter.
pub(super) fn back_off(failures: u32, longest: Duration) -> Duration {
    let doubled = PAUSE_MIN.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1)));
    doubled.min(longest).mul_f64(rand::random_range(0.5..1.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_doubles_up_to_its_limit() {
        for (failures, longest) in [(1, PAUSE_MIN), (4, PAUSE_MIN * 8), (u32::MAX, PAUSE_MAX)] {
            assert!((longest / 2..=longest).contains(&back_off(failures, PAUSE_MAX)), "{failures}");
        }
    }
}
