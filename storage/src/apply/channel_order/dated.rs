//! Compares the lines of a report that have their own time with those of the last one.
//!
//! Say that 2 units were reported as shipped without a time, and now 2 on Monday and 1 on Tuesday.
//! The undated units have become fewer, so the oldest new lines are the same units, and only
//! Tuesday's unit moves. The same holds for lines that lose their time.

use std::{collections::BTreeMap, sync::Arc};

use crate::{
    model::{DatedLines, DatedUnits, MAIN, ReportedLine, ReportedUnits, Spot},
    state::State,
};

/// Units that a line has gained or lost.
pub(super) struct DatedChange {
    /// The location that the line names.
    pub(super) named: Option<Arc<str>>,
    pub(super) at: Spot,
    /// Negative if they arrive.
    pub(super) leaving: i64,
}

/// A line in both reports.
struct Pair {
    booked: Spot,
    old: [u32; 2],
    new: [u32; 2],
}

/// Gives the line of an item its new dated lines, before it gets its new `sums`.
pub(super) fn compare(
    state: &State,
    line: &mut ReportedLine,
    sums: ReportedUnits,
    wanted: DatedLines,
) -> Vec<DatedChange> {
    if line.dated.is_empty() && wanted.is_empty() {
        return Vec::new();
    }
    let (mut pairs, mut changes) =
        (pair(state, std::mem::take(&mut line.dated), wanted), Vec::new());
    let kinds = [(1, line.units.shipped, sums.shipped), (-1, line.units.restocked, sums.restocked)];
    for (kind, (sign, old, new)) in kinds.into_iter().enumerate() {
        let gain = |pair: &Pair| i64::from(pair.new[kind]) - i64::from(pair.old[kind]);
        // The units that have got a time; negative if they have lost it.
        let mut relabelled =
            pairs.values().map(gain).sum::<i64>() - (new.cast_signed() - old.cast_signed());
        // Those at a location that the last report has named come first.
        let mut sorted = Vec::from_iter(&mut pairs);
        sorted.sort_by_key(|(at, _)| {
            !at.location.as_ref().is_some_and(|it| line.gone.contains_key(it))
        });
        for (spot, pair) in sorted {
            let same = gain(pair).clamp(relabelled.min(0), relabelled.max(0));
            relabelled -= same;
            let mut push = |at, units: i64| {
                let named = spot.location.clone();
                changes.extend((units != 0).then_some(DatedChange {
                    named,
                    at,
                    leaving: sign * units,
                }));
            };
            push(pair.booked.or(spot), gain(pair) - same);
            // They stay where they were booked, even if their line now names a location, too.
            if same > 0 && line.gone.is_empty() {
                push(Spot::default(), same);
                if sign > 0 && line.baseline == 0 {
                    pair.booked.location = line.shipped_from.as_ref().or(Some(&MAIN)).cloned();
                }
            }
        }
    }
    let kept = pairs.into_iter().filter(|(_, pair)| pair.new != [0; 2]);
    line.dated = kept
        .map(|(at, Pair { booked, new, .. })| (at, DatedUnits { units: new, booked }))
        .collect();
    line.dated.shrink_to_fit();
    changes
}

fn pair(
    state: &State,
    stored: Vec<(Spot, DatedUnits)>,
    wanted: DatedLines,
) -> BTreeMap<Spot, Pair> {
    let of = |booked, old| Pair { booked, old, new: [0; 2] };
    let mut pairs: BTreeMap<_, _> =
        stored.into_iter().map(|(at, one)| (at, of(one.booked, one.units))).collect();
    for (at, one) in wanted {
        let booked = Spot {
            happened_ms: Some(state.log_time_ms()).filter(|now| Some(*now) < at.happened_ms),
            location: state.source().location.clone().filter(|_| at.location.is_none()),
        };
        pairs.entry(at).or_insert_with(|| of(booked, [0; 2])).new = one.units;
    }
    pairs
}
