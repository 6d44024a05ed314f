//! Applies every command, accepted and refused, to a small state and to one of a hundred times its
//! size. The work of an entry must follow what it changes, and not the size of the store.
//!
//! Prints one line for each case. Each case calls `getppid` before and after `apply`, first for the
//! small state and then for the large one: valgrind writes its count at these calls.

mod cases;
pub(crate) mod fixture;

use std::{hint::black_box, os::unix::process::parent_id};

use pygmy_storage::{
    apply::{ApplyState, apply},
    model::{Command, KeyClaim, Outcome, Proposal},
    state::{Effects, State},
};

use self::fixture::NOW_MS;

/// The number of records of each kind in the two states.
const SIZES: [u64; 2] = [100, 10_000];
/// The log index of the first entry of a case: the same for both states.
const INDEX: u64 = 1_000_001;

/// An entry whose instructions are counted.
struct Case {
    name: &'static str,
    is_refused: bool,
    /// Entries that are applied before it, and not counted.
    before: Vec<Proposal>,
    entry: Proposal,
}

impl Case {
    /// A case with an idempotency key.
    fn new(name: &'static str, is_refused: bool, command: Command) -> Self {
        let key = Some(KeyClaim::new("counted", &command));
        let entry = Proposal { stamp_ms: NOW_MS, key, command, author: Default::default() };
        Self { name, is_refused, before: Vec::new(), entry }
    }

    fn after(mut self, command: Command) -> Self {
        self.before.push(Proposal {
            stamp_ms: NOW_MS,
            key: None,
            command,
            author: Default::default(),
        });
        self
    }

    /// After a command with the same key.
    fn with_key_of(mut self, command: Command) -> Self {
        self.before.push(Self::new(self.name, false, command).entry);
        self
    }

    fn at(mut self, stamp_ms: u64) -> Self {
        self.entry.stamp_ms = stamp_ms;
        self
    }

    /// Applies the entry to a clone of the state. As under readers, shared data is copied first.
    fn run(&self, state: &State) {
        let (mut target, mut effects) = (ApplyState::new(state.clone()), Effects::default());
        for (index, entry) in (INDEX..).zip(&self.before) {
            apply(&mut target, index, entry, &mut effects);
        }
        let index = INDEX + self.before.len() as u64;
        black_box(parent_id());
        let applied = black_box(apply(&mut target, index, black_box(&self.entry), &mut effects));
        black_box(parent_id());
        let is_refused = match &applied.outcome {
            Outcome::Batch(batch) => !batch.refused.is_empty(),
            Outcome::Imported(import) => import.refused > 0,
            outcome => matches!(outcome, Outcome::Rejected(_)),
        };
        assert_eq!(is_refused, self.is_refused, "{}: {applied:?}", self.name);
    }
}

pub(crate) fn run() {
    let views = SIZES.map(fixture::view);
    let [small, large] = views.each_ref().map(cases::all);
    for ((command, small), (_, large)) in small.iter().zip(&large) {
        println!("{command}:{}", small.name);
        small.run(&views[0].state);
        large.run(&views[1].state);
    }
}
