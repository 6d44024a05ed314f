//! Lines of a channel order with their own time: corrections, upgraded adapters, and limits. The
//! judge has the ordinary stories.

use pygmy_storage::model::{ChannelOrder, Command, Outcome, Rejection, ReportedUnits, TimeRefusal};

use super::{
    channel_orders,
    lamps::{Lamps, NOW_MS, hour},
};

/// The location, the time, and the units, which are negative if they are restocked.
type Line<'a> = (Option<&'a str>, Option<u64>, i32);

fn town(time: u64, units: i32) -> Line<'static> {
    (Some("town"), Some(hour(time)), units)
}

fn changed(mut command: Command, change: impl FnOnce(&mut ChannelOrder)) -> Command {
    let Command::ChannelOrder(request) = &mut command else { unreachable!() };
    change(request);
    command
}

/// The revision 0 is a baseline.
fn report(revision: u64, lines: &[Line<'_>]) -> Command {
    let part = |units: i32| u64::from(units.max(0).unsigned_abs());
    let [out, back] = [1, -1].map(|sign| lines.iter().map(|line| part(sign * line.2)).sum());
    let sums = [(1, [out, out, back])].into();
    changed(channel_orders::report(1, revision + 1, &sums, revision == 0), |request| {
        for &(place, time, units) in lines {
            if let Some(name) = place {
                *request.gone.entry("SKU 1".into()).or_default().entry(name.into()).or_default() +=
                    units;
            }
            if let Some(ms) = time {
                request.add_dated(
                    "SKU 1",
                    place,
                    ms,
                    ReportedUnits::new(0, part(units), part(-units)),
                );
            }
        }
    })
}

#[test]
fn booked_units_gain_and_lose_times_unmoved() {
    let mut lamps = Lamps::new();
    for (revision, place, back) in [(1, "town", 0), (2, "van", -1)] {
        let undated = report(revision, &[(None, None, 2), (None, None, back)]);
        lamps.run(changed(undated, |it| {
            (it.location, it.happened_ms) = (Some(place.into()), Some(hour(9)))
        }));
    }
    lamps.count(10, "town", 1);
    let back = (Some("van"), Some(hour(9)), -1);
    lamps.run(report(3, &[town(8, 2), back, town(11, 1)]));
    assert_eq!(lamps.shelves(), [5, 0, 5]);
    lamps.run(report(4, &[(Some("town"), None, 3), back]));
    assert_eq!(lamps.shelves(), [5, 0, 5]);
}

#[test]
fn relabelled_units_keep_their_shelf() {
    let (mut lamps, main) = (Lamps::new(), Some("main"));
    for (revision, lines, shelves) in [
        (1, &[(None, None, 1)][..], [4, 3, 4]),
        (2, &[town(8, 1)], [4, 3, 4]),
        (3, &[], [5, 3, 4]),
        (4, &[(main, None, 1)], [4, 3, 4]),
    ] {
        lamps.run(report(revision, lines));
        assert_eq!(lamps.shelves(), shelves, "{revision}");
    }
    lamps.count(9, "town", 2);
    lamps.run(report(5, &[town(8, 1), (main, Some(hour(10)), 1)]));
    assert_eq!(lamps.shelves(), [4, 2, 4]);
}

#[test]
fn removed_location_blocks_no_dated_report() {
    let mut lamps = Lamps::new();
    lamps.run(super::locations::set("fair", true));
    lamps.run(Command::SetLocation { name: "fair".to_owned(), location: None });
    let sale = |place| report(1, &[(Some(place), Some(hour(8)), 1)]);
    assert!(matches!(lamps.try_run(sale("fiar")), Outcome::Rejected(Rejection::Location(_))));
    assert_eq!(lamps.run(sale("fair")), [7, 0]);
}

#[test]
fn old_revision_with_times_is_a_repetition() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, &[(None, None, 2)]));
    lamps.run(report(1, &[(None, Some(hour(8)), 2)]));
    assert_eq!(lamps.shelves(), [3, 3, 4]);
}

#[test]
fn baseline_moves_nothing_with_or_without_times() {
    for first in [(None, None, 2), town(8, 2)] {
        let mut lamps = Lamps::new();
        lamps.run(report(0, &[first]));
        lamps.run(report(1, &[town(8, 2), town(9, 1), (Some("van"), Some(hour(10)), -3)]));
        assert_eq!(lamps.shelves(), [5, 2, 7]);
    }
}

#[test]
fn corrected_line_moves_across_counts_and_places() {
    let mut lamps = Lamps::new();
    lamps.run(report(1, &[town(8, 2)]));
    lamps.count(9, "town", 3);
    for (revision, line, shelves) in [
        (2, town(10, 2), [5, 1, 4]),
        (3, (Some("van"), Some(hour(10)), 2), [5, 3, 2]),
        (4, town(8, 1), [5, 3, 4]),
        (5, town(8, 0), [5, 3, 4]),
    ] {
        lamps.run(report(revision, &[line]));
        assert_eq!(lamps.shelves(), shelves, "{revision}");
        lamps = Lamps(lamps.0.restarted());
    }
}

#[test]
fn removed_line_goes_back_where_it_left() {
    let mut lamps = Lamps::new();
    let sale = report(1, &[(None, Some(hour(8)), 2)]);
    lamps.run(changed(sale, |it| it.location = Some("town".into())));
    lamps.run(changed(report(2, &[]), |it| it.location = Some("van".into())));
    assert_eq!(lamps.shelves(), [5, 3, 4]);
}

#[test]
fn line_may_be_old_but_not_future() {
    let (mut lamps, old) = (Lamps::new(), (None, Some(5000), 2));
    lamps.run(report(1, &[old, town(8, -1)]));
    let outcome = lamps.try_run(report(2, &[old, (None, Some(NOW_MS + 600_000), -1)]));
    assert_eq!(outcome, Outcome::Rejected(Rejection::Time(TimeRefusal::Future { minutes: 10 })));
    assert_eq!(lamps.shelves(), [3, 4, 4]);
}

fn created(ms: u64, command: Command) -> Command {
    changed(command, |it| it.created_ms = Some(ms))
}

fn hold() -> Command {
    channel_orders::hold(1, &[(1, [1, 0, 0])].into())
}

#[test]
fn creation_time_tells_two_holds_apart() {
    let mut lamps = Lamps::new();
    let release = || channel_orders::hold(1, &[].into());
    assert_eq!([hold(), created(7, hold()), hold()].map(|own| lamps.run(own)), [[7, 0]; 3]);
    let mut lamps = Lamps(lamps.0.restarted());
    for other in [hold(), release()] {
        let outcome = lamps.try_run(created(8, other));
        assert_eq!(outcome, Outcome::Rejected(Rejection::ReferenceReused(())));
    }
    assert_eq!([lamps.run(created(7, release())), lamps.run(created(8, hold()))], [[8, 0], [7, 0]]);
}

#[test]
fn report_leaves_hold_of_another_order() {
    let mut lamps = Lamps::new();
    lamps.run(created(6, hold()));
    assert_eq!(lamps.run(created(7, report(1, &[town(8, 1)]))), [6, 0]);
    assert_eq!(lamps.run(report(2, &[town(8, 2)])), [5, 0]);
    assert_eq!(lamps.run(created(6, channel_orders::hold(1, &[].into()))), [6, 0]);
}

#[test]
fn creation_time_tells_two_orders_apart() {
    let mut lamps = Lamps::new();
    lamps.run(hold());
    lamps.run(created(7, report(2, &[town(8, 1)])));
    lamps.run(report(3, &[town(8, 2)]));
    for other in [hold(), report(1, &[]), report(3, &[]), report(4, &[])] {
        let outcome = lamps.try_run(created(8, other));
        assert_eq!(outcome, Outcome::Rejected(Rejection::ReferenceReused(())));
    }
    assert_eq!(lamps.run(created(7, hold())), [6, 0]);
}
