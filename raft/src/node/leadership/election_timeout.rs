//! Adapts the election timeouts to the round-trip times between the members.
//!
//! An election takes two round trips, and a leader loses its lease when no quorum has answered for
//! the longest election timeout. So the timeouts have a lower bound in round trips. They are set
//! when the node starts. If the network gets slower later, a log message names the keys to set.

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use openraft::type_config::TypeConfigExt;

use crate::{
    environment::{Environment, millis},
    member::Member,
    node::{Node, Settings, Timing},
    peer::Transport,
    types::TypeConfig,
};

/// The lower bounds of the shortest and the longest election timeout, in round trips.
const ELECTION_MIN_ROUND_TRIPS: u32 = 3;
const ELECTION_MAX_ROUND_TRIPS: u32 = 5;
/// The number of measurements of a round trip. The shortest counts, because a busy machine
/// lengthens the others.
const MEASUREMENTS: usize = 3;
/// The interval of checks while the node runs.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

impl Timing {
    /// These times, with election timeouts that are long enough for a round trip.
    pub(in crate::node) fn over(self, round_trip: Duration) -> Self {
        Self {
            heartbeat: self.heartbeat,
            election_min: self.election_min.max(round_trip * ELECTION_MIN_ROUND_TRIPS),
            election_max: self.election_max.max(round_trip * ELECTION_MAX_ROUND_TRIPS),
        }
    }

    fn covers(self, round_trip: Duration) -> bool {
        let Self { election_min, election_max, .. } = self.over(round_trip);
        election_min == self.election_min && election_max == self.election_max
    }
}

async fn measure<T: Transport>(transport: &T, address: &str) -> Option<Duration> {
    let mut shortest = None;
    for _ in 0..MEASUREMENTS {
        let measured = transport.round_trip(address).await?;
        shortest = Some(shortest.unwrap_or(measured).min(measured));
    }
    shortest
}

/// The longest round trip to any member that answers: a configured one, or one of the stored
/// membership, which may have joined later.
pub(in crate::node) async fn longest_round_trip<T: Transport>(
    transport: &T,
    settings: &Settings,
    stored: Vec<Member>,
) -> Duration {
    let members = settings.bootstrap.iter().map(|(_, member)| member).chain(&stored);
    let mut others: BTreeSet<&str> = members.map(|member| member.peer.as_str()).collect();
    others.remove(settings.member.peer.as_str());
    let measured: Vec<_> = others.into_iter().map(|peer| measure(transport, peer)).collect();
    let measured = futures_util::future::join_all(measured).await;
    let longest = measured.into_iter().flatten().max().unwrap_or_default();
    let timing = settings.timing.over(longest);
    if !settings.timing.covers(longest) {
        tracing::info!(
            round_trip_ms = millis(longest),
            election_min_ms = millis(timing.election_min),
            election_max_ms = millis(timing.election_max),
            "the members are far apart: using longer election timeouts than configured"
        );
    }
    longest
}

/// Warns when a round trip is too long for this node's election timeouts. Runs until the node is
/// dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>, timing: Timing) {
    loop {
        TypeConfig::<E>::sleep(CHECK_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        if node.is_draining() {
            return;
        }
        for (id, member, _) in node.members() {
            if id == node.id() {
                continue;
            }
            let Some(measured) = measure(&node.transport, &member.peer).await else { continue };
            // With a margin, so that small changes cause no warning.
            if !timing.covers(measured * 2 / 3) {
                let needed = timing.over(measured);
                tracing::warn!(
                    member = member.name,
                    round_trip_ms = millis(measured),
                    "the round trip is too long for the election timeouts: restart this node, or \
                     set raft.election_min_ms = {} and raft.election_max_ms = {}",
                    millis(needed.election_min),
                    millis(needed.election_max)
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{credentials::CallHeader, peer::CallError};

    /// An address is its round trip in milliseconds.
    #[derive(Clone)]
    struct Distances;

    impl Transport for Distances {
        async fn round_trip(&self, address: &str) -> Option<Duration> {
            address.parse().ok().map(Duration::from_millis)
        }

        async fn call(
            &self,
            address: &str,
            _: CallHeader,
            _: Vec<u8>,
            waited: Duration,
        ) -> Result<Vec<u8>, CallError> {
            Err(CallError::Timeout { address: address.to_owned(), waited })
        }
    }

    #[tokio::test]
    async fn member_that_joined_later_is_measured() {
        let at = |peer: &str| Member { peer: peer.to_owned(), ..Member::default() };
        let bootstrap = vec![(1, at("900")), (2, at("1"))];
        let settings = Settings { member: at("900"), bootstrap, ..Settings::default() };
        let longest = longest_round_trip(&Distances, &settings, vec![at("900"), at("200")]).await;
        assert_eq!(longest, Duration::from_millis(200));
    }

    #[test]
    fn election_timeouts_grow_with_round_trip() {
        let ms = Duration::from_millis;
        let timing = Timing { heartbeat: ms(50), election_min: ms(150), election_max: ms(300) };
        let over = |round_trip| {
            let Timing { election_min, election_max, .. } = timing.over(ms(round_trip));
            (millis(election_min), millis(election_max))
        };
        assert_eq!([over(0), over(50)], [(150, 300); 2]);
        assert_eq!([over(80), over(200)], [(240, 400), (600, 1000)]);
        assert!(timing.covers(ms(50)) && !timing.covers(ms(51)));
        assert!(timing.over(ms(200)).covers(ms(200)));
    }
}
