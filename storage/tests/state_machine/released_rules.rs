//! At a released feature level, each command has the outcome and leaves the state hash that it has
//! in its release. Otherwise members of two versions would differ during an upgrade.
//!
//! Version 0.6.0 has written `released_rules.txt` up to level 15, and 0.7.0 the rest. So its lines
//! never change, and neither do the commands that `random_commands` draws at these levels.

use pygmy_storage::{
    disk::{Level, codec, level::FACTS},
    model::{Booking, Command, Proposal, StockChange, StockFact},
};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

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

/// The hash of all outcomes and of the last state, for a store that begins at a level.
fn run(level: Level, seed: u64) -> u128 {
    let (mut m, mut random) = (Machine::memory(), ChaCha8Rng::seed_from_u64(seed));
    let mut outcomes = Vec::new();
    for number in 0..300 {
        let proposal = match number {
            0 => at(1000, Command::RaiseLevel(level)),
            1 => at(0, stock_policy(!seed.is_multiple_of(4))),
            200 => at(0, Command::RaiseLevel(FACTS)),
            _ => draw(&m, !seed.is_multiple_of(3), &mut random),
        };
        let is_accepted = match proposal.command {
            Command::RaiseLevel(_) => number % 200 == 0,
            _ => proposal.encode()[0] <= m.state().level().number(),
        };
        outcomes.extend(is_accepted.then(|| m.apply(&proposal)));
    }
    codec::hash128(0, &codec::encode(&(outcomes, m.state().state_hash())))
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
