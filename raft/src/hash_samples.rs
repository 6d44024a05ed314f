//! Recent state hashes, at indexes that all replicas choose alike.
//!
//! Under load two replicas are seldom at the same index, and a hash after each entry would cost too
//! much. So each replica takes one after the first entry of each second of log time.

use std::collections::VecDeque;

use pygmy_storage::state::State;

/// Replicas can be compared while they are fewer than this many seconds with writes apart.
const SAMPLES_MAX: usize = 16;

/// The samples of one state.
#[derive(Debug)]
pub(crate) struct HashSamples {
    /// The log time at which the next second begins.
    due_ms: u64,
    /// Index and hash, oldest first.
    samples: VecDeque<(u64, u128)>,
}

impl HashSamples {
    pub(crate) fn new(state: &State) -> Self {
        Self { due_ms: next_second_ms(state), samples: VecDeque::new() }
    }

    /// Takes a sample if one is due. Call it after each entry.
    pub(crate) fn record(&mut self, state: &State) {
        if state.log_time_ms() < self.due_ms {
            return;
        }
        self.due_ms = next_second_ms(state);
        if self.samples.len() == SAMPLES_MAX {
            self.samples.pop_front();
        }
        self.samples.extend(sample(state));
    }

    /// The samples and the current hash, which idle replicas have in common.
    pub(crate) fn with_current(&self, state: &State) -> Vec<(u64, u128)> {
        self.samples.iter().copied().chain(sample(state)).collect()
    }
}

fn sample(state: &State) -> Option<(u64, u128)> {
    Some((state.applied()?, state.state_hash()))
}

fn next_second_ms(state: &State) -> u64 {
    (state.log_time_ms() / 1000 + 1).saturating_mul(1000)
}
