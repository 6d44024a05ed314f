//! At a released feature level, each command has the outcome and leaves the state hash that it has
//! in its release. Otherwise members of two versions would differ during an upgrade.
//!
//! Version 0.6.0 has written `released_rules.txt` up to level 15, and 0.7.0 the rest. So its lines
//! never change, and neither do the commands that `random_commands` draws at these levels. The same
//! holds for `released_rules/branches.txt`, which 0.7.0 has written, and for `office.txt` of 0.8.0.
//!
//! If a line differs, [`trace`] finds the command.

mod branches;
mod office;
mod trace;

use pygmy_storage::{
    disk::{Level, codec, level::FACTS},
    model::{Applied, Booking, Command, Proposal, StockChange, StockFact},
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use self::trace::Trace;
use super::{
    Machine, at,
    locations::{NAMES, sheet},
    random_commands::{KINDS, SETS_POLICY, Step, of_branches, propose},
    stock_policy,
};

/// The kinds of commands that move units.
const MOVING: [u8; 18] = [6, 6, 15, 16, 34, 35, 35, 36, 37, 44, 46, 47, 53, 54, 56, 58, 59, 62];

/// A command that is likely to move units, and to meet a count or a second place.
pub(super) fn draw(m: &Machine, has_branches: bool, random: &mut ChaCha8Rng) -> Proposal {
    let [item, units, other] = [1..5, 1..6, 0..20].map(|range| random.random_range(range));
    let places = &NAMES[..if has_branches { 3 } else { 1 }];
    let kind = match random.random_range(0..3 * KINDS) {
        170.. if has_branches => return at(0, of_branches(item, units, random)),
        160.. => {
            let counts = other % 3 > 0;
            let change = if counts { StockChange::Set(units - 1) } else { StockChange::Delta(2) };
            let mut sheet = sheet(item, NAMES[0], change, Booking::Units);
            let place = places[random.random_range(0..places.len())];
            sheet.lines.insert((units % 3 + 1, Some(place.into())), change);
            let happened_ms = m.state().log_time_ms().saturating_sub(other * 9);
            sheet.fact = StockFact::new((other % 2 == 0).then_some(happened_ms), false);
            let mut command = Command::BookStock(sheet);
            m.view().search_reference(&mut command).unwrap();
            return at(0, command);
        }
        kind @ (18 | SETS_POLICY | KINDS..) => MOVING[usize::from(kind) % MOVING.len()],
        kind => kind,
    };
    let mut step = Step::plain(kind, item, units, other);
    step.wait_ms = random.random_range(0..12);
    let mut proposal = propose(m, step);
    if let Command::ChannelOrder(request) = &mut proposal.command {
        for _ in 0..random.random_range(0..3) {
            let gone = request.gone.entry(format!("SKU {}", item % 3 + 1)).or_default();
            let place = places[random.random_range(0..places.len())];
            gone.insert(place.into(), random.random_range(-1..3));
        }
    }
    proposal
}

/// A store, and the outcomes of all its commands.
struct Recording {
    machine: Machine,
    outcomes: Vec<Applied>,
    trace: Option<Trace>,
}

impl Recording {
    fn new(name: &str) -> Self {
        Self { machine: Machine::memory(), outcomes: Vec::new(), trace: Trace::of_run(name) }
    }

    /// A leader refuses a command of a later level before the log.
    fn has_level_for(&self, proposal: &Proposal) -> bool {
        proposal.encode()[0] <= self.machine.state().level().number()
    }

    fn apply(&mut self, proposal: &Proposal) {
        let applied = self.machine.apply(proposal);
        if let Some(trace) = &mut self.trace {
            trace.add(proposal, &applied, self.machine.state().state_hash());
        }
        self.outcomes.push(applied);
    }

    /// The hash of all outcomes and of the last state.
    fn into_hash(self) -> u128 {
        self.trace.into_iter().for_each(Trace::finish);
        codec::hash128(0, &codec::encode(&(self.outcomes, self.machine.state().state_hash())))
    }
}

/// The hash of a store that begins at a level.
fn run(level: Level, seed: u64) -> u128 {
    let mut recording = Recording::new(&format!("level-{level}-seed-{seed}"));
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    for number in 0..300 {
        let proposal = match number {
            0 => at(1000, Command::RaiseLevel(level)),
            1 => at(0, stock_policy(!seed.is_multiple_of(4))),
            200 => at(0, Command::RaiseLevel(FACTS)),
            _ => draw(&recording.machine, !seed.is_multiple_of(3), &mut random),
        };
        let is_accepted = match proposal.command {
            Command::RaiseLevel(_) => number % 200 == 0,
            _ => recording.has_level_for(&proposal),
        };
        if is_accepted {
            recording.apply(&proposal);
        }
    }
    recording.into_hash()
}

/// The hash of a store with branches at level 16.
fn run_with_branches(seed: u64) -> u128 {
    let mut recording = Recording::new(&format!("branches-seed-{seed}"));
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    recording.apply(&at(1000, Command::RaiseLevel(Level::new(16))));
    recording.apply(&at(0, stock_policy(true)));
    for command in branches::set_up(&mut random) {
        recording.apply(&at(0, command));
    }
    for _ in 0..300 {
        let proposal = branches::draw(&recording.machine, &mut random);
        if recording.has_level_for(&proposal) {
            recording.apply(&proposal);
        }
    }
    recording.into_hash()
}

/// The hash of a store at level 17. Every third one begins at level 16, and is raised on the way.
fn run_with_office(seed: u64) -> u128 {
    let mut recording = Recording::new(&format!("office-seed-{seed}"));
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let first_level = if seed.is_multiple_of(3) { 16 } else { 17 };
    recording.apply(&at(1000, Command::RaiseLevel(Level::new(first_level))));
    for command in branches::set_up(&mut random) {
        recording.apply(&at(0, command));
    }
    for number in 0..300 {
        let proposal = match number {
            100 => at(0, Command::RaiseLevel(Level::new(17))),
            _ => office::draw(&recording.machine, &mut random),
        };
        if recording.has_level_for(&proposal) {
            recording.apply(&proposal);
        }
    }
    recording.into_hash()
}

#[test]
fn released_levels_keep_outcomes_and_hashes() {
    let mut lines = String::new();
    let levels = [1, 4, 8, 11, 14].into_iter().chain([15; 15]).chain([16; 10]);
    for (level, first) in levels.zip((0..).step_by(60)) {
        let sum = (first..first + 60).fold(0, |sum, seed| sum ^ run(Level::new(level), seed));
        lines += &format!("level {level}, seeds from {first}: {sum:032x}\n");
    }
    assert!(lines == include_str!("released_rules.txt"), "the hashes are now:\n{lines}");
}

#[test]
fn level_16_keeps_rules_of_branches() {
    let mut lines = String::new();
    for first in (0..400).step_by(20) {
        let sum = (first..first + 20).fold(0, |sum, seed| sum ^ run_with_branches(seed));
        lines += &format!("level 16, seeds from {first}: {sum:032x}\n");
    }
    assert!(lines == include_str!("released_rules/branches.txt"), "the hashes are now:\n{lines}");
}

#[test]
fn level_17_keeps_rules_of_office() {
    let mut lines = String::new();
    for first in (0..600).step_by(30) {
        let sum = (first..first + 30).fold(0, |sum, seed| sum ^ run_with_office(seed));
        lines += &format!("level 17, seeds from {first}: {sum:032x}\n");
    }
    assert!(lines == include_str!("released_rules/office.txt"), "the hashes are now:\n{lines}");
}
