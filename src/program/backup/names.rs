//! The names of backups and segments. Each has the position of its last entry, so that a listing
//! shows what can be restored without a key and without reading a file.

use jiff::Timestamp;
use pygmy_raft::archive::Position;
use pygmy_storage::model::LogTimeMs;

pub(crate) const BACKUP: &str = ".backup";
pub(crate) const SEGMENT: &str = ".segment";
/// Follows the suffix of an encrypted file.
pub(crate) const ENCRYPTED: &str = ".age";

fn timestamp(time_ms: LogTimeMs) -> Timestamp {
    let time = i64::try_from(time_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.unwrap_or(Timestamp::MAX)
}

/// `INDEX-TIME-oORDER-rRESERVATION`, which sorts by index.
pub(crate) fn position(at: Position) -> String {
    let Position { index, last_order, last_reservation, .. } = at;
    let time = timestamp(at.log_time_ms).strftime("%Y%m%dT%H%M%S%.3fZ");
    format!("{index:020}-{time}-o{last_order}-r{last_reservation}")
}

/// The inverse of [`position`].
pub(crate) fn parse_position(text: &str) -> Option<Position> {
    let [index, time, order, reservation] = text.split('-').collect::<Vec<_>>().try_into().ok()?;
    Some(Position {
        // Adding one to an index must not overflow.
        index: index.parse().ok().filter(|index| *index < u64::MAX)?,
        log_time_ms: time.parse::<Timestamp>().ok()?.as_millisecond().try_into().ok()?,
        last_order: order.strip_prefix('o')?.parse().ok()?,
        last_reservation: reservation.strip_prefix('r')?.parse().ok()?,
    })
}

/// The folder of the segments that end in the hour of this time. The names sort by time.
pub(crate) fn hour(time_ms: LogTimeMs) -> String {
    timestamp(time_ms).strftime("%Y-%m-%dT%H").to_string()
}

/// A name without its suffix, encrypted or not. `None` for another kind of file.
pub(crate) fn stem<'a>(name: &'a str, suffix: &str) -> Option<&'a str> {
    name.strip_suffix(ENCRYPTED).unwrap_or(name).strip_suffix(suffix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn position_has_golden_name() {
        let name = "00000000000000000042-20261227T044538.120Z-o7-r3";
        let at = parse_position(name).unwrap();
        assert_eq!((at.index, at.last_order, at.last_reservation), (42, 7, 3));
        assert_eq!(pygmy_rest::time(at.log_time_ms), "2026-12-27T04:45:38.120Z");
        assert_eq!((position(at).as_str(), hour(at.log_time_ms).as_str()), (name, "2026-12-27T04"));
        for other in ["", "42", &name.replace("o7", "7"), &format!("{name}-1")] {
            assert_eq!(parse_position(other), None, "{other}");
        }
    }
}
