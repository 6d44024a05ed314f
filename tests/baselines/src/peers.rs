//! Ranks the other stores of a phase, so that Pygmy is compared with the strongest one.

use crate::{
    phase::{Phase, SystemName},
    results::Results,
};

/// The measured peers of a phase by their median rate, from the strongest to the weakest.
pub(crate) fn ranked(results: &Results, phase: &Phase) -> Vec<SystemName> {
    let peers = phase.systems.iter().filter(|system| system.is_baseline());
    let with_rate = |peer: &SystemName| {
        results.summary(phase.name, peer.name()).map(|summary| (*peer, summary.per_second))
    };
    let mut peers: Vec<_> = peers.filter_map(with_rate).collect();
    peers.sort_by(|(_, one), (_, other)| other.total_cmp(one));
    peers.into_iter().map(|(peer, _)| peer).collect()
}
