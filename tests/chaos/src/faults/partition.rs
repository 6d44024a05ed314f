//! Network partitions: the directions between members that are cut.

use std::fmt;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::Extent;

/// The shape of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Partition {
    /// The leader is isolated from all others.
    IsolatedLeader,
    /// One member is isolated from all others, whatever its role.
    IsolatedMember,
    /// The largest minority is separated from the majority.
    Minority,
    /// No group has a majority.
    NoMajority,
    /// One way: the others receive nothing from one member, and it receives everything.
    Outbound,
    /// One way: one member receives nothing from the others, and they receive everything.
    Inbound,
    /// Two groups reach each other only through one member.
    Bridge,
}

impl Partition {
    const ALL: [Self; 7] = [
        Self::IsolatedLeader,
        Self::IsolatedMember,
        Self::Minority,
        Self::NoMajority,
        Self::Outbound,
        Self::Inbound,
        Self::Bridge,
    ];

    pub(super) fn choose(rng: &mut ChaCha8Rng) -> Self {
        Self::ALL[rng.random_range(0..Self::ALL.len())]
    }

    pub(super) fn extent(self) -> Extent {
        match self {
            Self::IsolatedLeader | Self::IsolatedMember | Self::Outbound | Self::Inbound => {
                Extent::One
            }
            Self::Minority | Self::NoMajority | Self::Bridge => Extent::All,
        }
    }

    /// The directions that are cut, as sender and receiver. `first` is the isolated member, the
    /// bridge, or the first member of the first group.
    pub(super) fn cuts(self, first: usize, nodes: usize) -> Vec<(usize, usize)> {
        let place = |node: usize| (node + nodes - first) % nodes;
        let group = |node: usize| match self {
            Self::IsolatedLeader | Self::IsolatedMember | Self::Outbound | Self::Inbound => {
                place(node).min(1)
            }
            Self::Minority => usize::from(place(node) >= minority(nodes)),
            // The largest groups without a majority.
            Self::NoMajority => place(node) / minority(nodes),
            // The bridge is in no group.
            Self::Bridge => place(node).div_ceil(minority(nodes)),
        };
        let is_cut = |from: usize, to: usize| match self {
            Self::Outbound => from == first,
            Self::Inbound => to == first,
            Self::Bridge => group(from) != group(to) && from != first && to != first,
            Self::IsolatedLeader | Self::IsolatedMember | Self::Minority | Self::NoMajority => {
                group(from) != group(to)
            }
        };
        let pairs = (0..nodes).flat_map(|from| (0..nodes).map(move |to| (from, to)));
        pairs.filter(|(from, to)| from != to && is_cut(*from, *to)).collect()
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::IsolatedLeader => "isolated leader",
            Self::IsolatedMember => "isolated member",
            Self::Minority => "minority",
            Self::NoMajority => "no majority",
            Self::Outbound => "one way, outbound",
            Self::Inbound => "one way, inbound",
            Self::Bridge => "bridge",
        })
    }
}

/// The most nodes that can fail while the others are a quorum.
pub fn minority(nodes: usize) -> usize {
    nodes.saturating_sub(1) / 2
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The members that a member reaches in both directions, itself included.
    fn reached(partition: Partition, from: usize, nodes: usize) -> BTreeSet<usize> {
        let cuts = partition.cuts(1, nodes);
        let is_open = |to: &usize| !cuts.contains(&(from, *to)) && !cuts.contains(&(*to, from));
        (0..nodes).filter(is_open).collect()
    }

    #[test]
    fn partition_leaves_expected_majorities() {
        for nodes in [3, 5] {
            let majority = minority(nodes) + 1;
            for partition in Partition::ALL {
                let with_majority =
                    (0..nodes).filter(|from| reached(partition, *from, nodes).len() >= majority);
                let expected = match partition {
                    Partition::IsolatedLeader
                    | Partition::IsolatedMember
                    | Partition::Outbound
                    | Partition::Inbound => nodes - 1,
                    Partition::Minority => majority,
                    Partition::NoMajority => 0,
                    // Each group has one together with the bridge.
                    Partition::Bridge => nodes,
                };
                assert_eq!(with_majority.count(), expected, "{partition} of {nodes}");
            }
        }
    }

    #[test]
    fn one_way_partition_cuts_one_direction() {
        assert_eq!(Partition::Outbound.cuts(1, 3), [(1, 0), (1, 2)]);
        assert_eq!(Partition::Inbound.cuts(1, 3), [(0, 1), (2, 1)]);
    }
}
