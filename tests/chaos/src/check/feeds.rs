//! Live change feeds, compared with the change history at the end of the run.

use super::Check;
use crate::history::{History, ReservationEnd};

/// Each subscriber received every end of a reservation once and in order, although it changed the
/// node.
pub(super) fn complete(history: &History) -> Check {
    let mut check = Check::new("change feeds deliver every end of a reservation once");
    for feed in &history.feeds {
        let range = feed.after + 1..=feed.upto;
        let expected: Vec<&ReservationEnd> =
            history.reservation_ends.iter().filter(|end| range.contains(&end.index)).collect();
        check.examined += expected.len() as u64;
        let difference =
            expected.iter().zip(&feed.ends).position(|(end, received)| *end != received);
        let position = difference.unwrap_or(expected.len().min(feed.ends.len()));
        if position < expected.len().max(feed.ends.len()) {
            check.violation(|| {
                let (expected, received) = (expected.get(position), feed.ends.get(position));
                format!("received {received:?} instead of {expected:?}")
            });
        }
    }
    check
}
