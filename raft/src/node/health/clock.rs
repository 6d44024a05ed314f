//! Log time: the timestamp that the leader puts into each entry.
//!
//! Idempotency keys, reservations and all dates use log time, so it must depend on no single clock,
//! wall or monotonic, and must survive a short glitch of all wall clocks. It has three steps:
//!
//! 1. Each member reports its *steady clock*. That is its wall clock, except for five minutes after
//!    a jump away from an [established](Steady::is_established) time: members often share their
//!    time source, so they can all jump together. Sleep is no jump, because the monotonic clock of
//!    this file counts it.
//! 2. Each node keeps an *estimate* of the right time, which each survey corrects: forward to a
//!    time that the steady clocks of a majority of all voters have reached, and back to one that
//!    those of a majority have not passed. If all answer, that is their median. So a minority of
//!    wrong clocks has no effect, whichever members are unreachable. The monotonic clock only
//!    bridges the time between two surveys, and the next one takes back what it has gained. So a
//!    member that was cut off gives no entry a time before its next survey of a majority.
//! 3. The times of entries never fall. If they are far ahead of the estimate, log time continues
//!    with that *lead*, so that timeouts keep their length. The lead shrinks by [`SLOWDOWN`].
//!    If the estimate jumps forward instead, timeouts keep their length because the leader puts a
//!    `SkipTime` before its next entry. A start cannot tell such a jump from time that has passed,
//!    so idempotency keys do not age by the [downtime](LogTime::downtime_end_ms) either.

use std::pin::pin;

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::{
    environment::{Environment, millis},
    sabotage,
    types::TypeConfig,
};

/// How long a jump of the wall clock must last before the steady clock follows it, in milliseconds.
const JUMP_IGNORED_FOR: u64 = 300_000;
/// A clock is wrong if it differs from the agreed time by more than this.
pub(super) const CLOCK_OFF_MS: u64 = 10_000;
/// Differences up to this are measurement errors.
const TOLERANCE_MS: u64 = 100;
/// The most that the monotonic clock may gain on the wall clock between two surveys.
const GAIN_MAX_MS: u64 = 500;
/// If entries are ahead by less than this, log time stands still until the estimate reaches them.
/// It is more than a fast clock of the leader gains between two surveys, so that adds no lead.
const STANDSTILL_MAX_MS: u64 = 2500;
/// A lead loses 1 ms in this many. A reservation of one hour then expires 4 s late.
const SLOWDOWN: u64 = 1000;
/// A shorter time between the newest entry and a start is not worth an entry.
const DOWNTIME_MIN_MS: u64 = 600_000;

/// The log time of a node, for the entries that it proposes as the leader.
#[derive(Debug)]
pub(super) struct LogClock<E: Environment> {
    started: InstantOf<TypeConfig<E>>,
    clocks: Mutex<Clocks>,
    /// Wakes the writes that wait for the first comparison, in the order of their arrival.
    changed: Notify,
}

impl<E: Environment> LogClock<E> {
    pub(super) fn new() -> Self {
        Self { started: TypeConfig::<E>::now(), clocks: Mutex::default(), changed: Notify::new() }
    }

    /// Reads the clocks under the lock, so that the readings arrive in order.
    fn read(&self) -> (MutexGuard<'_, Clocks>, Reading) {
        let clocks = self.clocks.lock();
        (clocks, Reading { monotonic_ms: self.monotonic_ms(), wall_ms: E::clock_ms() })
    }

    /// The uptime of the machine. If that is unknown, the machine counts as booted long ago.
    pub(super) fn monotonic_ms(&self) -> u64 {
        let of_runtime = || JUMP_IGNORED_FOR + millis(TypeConfig::<E>::now() - self.started);
        E::uptime().map_or_else(of_runtime, millis)
    }

    /// The log time, at least that of the newest entry, `applied_ms`. `None` until the members'
    /// clocks were compared.
    pub(super) fn estimate_ms(&self, applied_ms: u64) -> Option<u64> {
        let (clocks, now) = self.read();
        Some(clocks.estimate?.log_time(now, applied_ms).now_ms)
    }

    /// The same for an entry. Also `None` while the estimate is stale.
    pub(super) fn now(&self, applied_ms: u64) -> Option<LogTime> {
        let (clocks, now) = self.read();
        Some(clocks.estimate.filter(|_| !clocks.is_stale)?.log_time(now, applied_ms))
    }

    /// Follows a survey that too few voters have answered. Soon after the last correction, a
    /// standstill covers all that the clocks can have gained.
    pub(super) fn note_isolation(&self) {
        let (mut clocks, now) = self.read();
        clocks.is_stale |= clocks.estimate.is_some_and(|it| now.since(it.at) > STANDSTILL_MAX_MS);
    }

    /// The steady clock of this member.
    pub(super) fn steady_ms(&self, applied_ms: u64) -> u64 {
        let (mut clocks, now) = self.read();
        clocks.steady_ms(now, applied_ms)
    }

    /// Waits until the members' clocks were compared, since the start and since an isolation.
    pub(super) async fn wait_until_set(&self) {
        let mut changed = pin!(self.changed.notified());
        // Registered before the check, so that no change in between is missed.
        changed.as_mut().enable();
        if self.now(0).is_none() {
            changed.await;
        }
    }

    /// Corrects the estimate by the steady clocks of the voters of each configuration in force;
    /// `None` stands for a voter that did not answer. Returns the estimate, unless too few have
    /// answered, and whether the clocks of a majority have ever agreed on it.
    pub(super) fn correct(
        &self,
        clocks_ms: &[Vec<Option<u64>>],
        applied_ms: u64,
    ) -> Option<(u64, bool)> {
        let (mut clocks, now) = self.read();
        let estimate_ms = clocks.correct(now, clocks_ms, applied_ms)?;
        let is_agreed = clocks.is_agreed;
        drop(clocks);
        self.changed.notify_waiters();
        Some((estimate_ms, is_agreed))
    }
}

/// The log time at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::node) struct LogTime {
    pub(in crate::node) now_ms: u64,
    /// The same without a forward jump that no entry has yet.
    pub(in crate::node) before_jump_ms: u64,
    /// The log time at this node's start, if the newest entry is from long before.
    pub(in crate::node) downtime_end_ms: Option<u64>,
}

impl LogTime {
    /// Whether an entry can have this time without an announcement before it.
    pub(in crate::node) fn is_announced(self) -> bool {
        self.now_ms == self.before_jump_ms && self.downtime_end_ms.is_none()
    }
}

/// The two clocks of this machine at one moment.
#[derive(Debug, Clone, Copy)]
struct Reading {
    monotonic_ms: u64,
    wall_ms: u64,
}

impl Reading {
    /// The time since an earlier reading, by the monotonic clock unless that has run away.
    fn since(self, earlier: Self) -> u64 {
        let monotonic_ms = self.monotonic_ms.saturating_sub(earlier.monotonic_ms);
        // A wall clock that went back is the wrong one.
        let wall_ms = self.wall_ms.checked_sub(earlier.wall_ms).unwrap_or(monotonic_ms);
        monotonic_ms.min(wall_ms.saturating_add(GAIN_MAX_MS))
    }
}

#[derive(Debug, Default)]
struct Clocks {
    steady: Option<Steady>,
    estimate: Option<Estimate>,
    /// Whether the clocks of a majority have agreed since the start. Until then the estimate is
    /// only the earliest time that can be right.
    is_agreed: bool,
    /// Whether the estimate has run on this machine's clocks alone for too long.
    is_stale: bool,
}

#[derive(Debug, Clone, Copy)]
struct Steady {
    time_ms: u64,
    /// The monotonic clock at that time.
    at_ms: u64,
    /// The monotonic clock when it last agreed with the wall clock.
    agreed_at_ms: u64,
    /// The time that it showed at the start, or after the last jump that it has followed.
    since_ms: u64,
    /// Whether it has followed a jump. That may have been a glitch, whose end must count at once.
    has_jumped: bool,
}

impl Steady {
    /// Whether a jump away from this time is more likely a glitch than a correction: the majority
    /// has the same time, and it has lasted, or is in use since the start. Clocks are set soon
    /// after a boot, so nothing is established then.
    fn is_established(self, agreed_ms: Option<u64>, applied_ms: u64) -> bool {
        let Self { time_ms, at_ms: uptime_ms, since_ms, has_jumped, .. } = self;
        let is_in_use = since_ms < applied_ms && applied_ms <= time_ms.saturating_add(CLOCK_OFF_MS);
        agreed_ms.is_some_and(|agreed_ms| agreed_ms.abs_diff(time_ms) <= CLOCK_OFF_MS)
            && (is_in_use && !has_jumped || time_ms.saturating_sub(since_ms) >= JUMP_IGNORED_FOR)
            && uptime_ms >= JUMP_IGNORED_FOR
    }
}

#[derive(Debug, Clone, Copy)]
struct Estimate {
    time_ms: u64,
    /// How far log time is ahead of it, in units of 1 / [`SLOWDOWN`] ms.
    lead: u64,
    /// How far log time has jumped forward since the newest entry.
    jump_ms: u64,
    /// The first estimate since the start, unless a later one was earlier.
    first_ms: u64,
    at: Reading,
}

impl Estimate {
    fn advanced(self, now: Reading) -> Self {
        let elapsed_ms = now.since(self.at);
        let time_ms = self.time_ms.saturating_add(elapsed_ms);
        Self { time_ms, lead: self.lead.saturating_sub(elapsed_ms), at: now, ..self }
    }

    fn log_time_ms(self, now: Reading) -> u64 {
        let Self { time_ms, lead, .. } = self.advanced(now);
        time_ms.saturating_add(lead / SLOWDOWN)
    }

    fn log_time(self, now: Reading, applied_ms: u64) -> LogTime {
        let time_ms = self.log_time_ms(now);
        let (now_ms, before_ms) = (time_ms.max(applied_ms), time_ms.saturating_sub(self.jump_ms));
        let is_in_log = applied_ms > before_ms.saturating_add(STANDSTILL_MAX_MS);
        let before_jump_ms = if is_in_log { now_ms } else { before_ms.max(applied_ms) };
        let started_ms = self.first_ms.min(before_jump_ms);
        // A new store has no entry with a time.
        let was_down = applied_ms > 0 && started_ms.saturating_sub(applied_ms) >= DOWNTIME_MIN_MS;
        LogTime { now_ms, before_jump_ms, downtime_end_ms: was_down.then_some(started_ms) }
    }
}

impl Clocks {
    fn steady_ms(&mut self, now: Reading, applied_ms: u64) -> u64 {
        let Reading { monotonic_ms: at_ms, wall_ms } = now;
        // Drops what the monotonic clock has run ahead, while the wall clock can still show that.
        if let Some(Estimate { at, .. }) = &mut self.estimate {
            at.monotonic_ms = at_ms - now.since(*at);
        }
        let agreed_ms = self.estimate.filter(|_| self.is_agreed).map(|e| e.advanced(now).time_ms);
        let wall = Steady {
            time_ms: wall_ms,
            at_ms,
            agreed_at_ms: at_ms,
            since_ms: wall_ms,
            has_jumped: false,
        };
        let last = self.steady.unwrap_or(wall);
        let time_ms = last.time_ms.saturating_add(at_ms.saturating_sub(last.at_ms));
        let expected = Steady { time_ms, at_ms, ..last };
        // A step back contradicts nothing, as long as it ends after the newest entry.
        let earliest = last.time_ms.min(applied_ms).saturating_sub(TOLERANCE_MS);
        let is_doubted = !(earliest..=time_ms.saturating_add(TOLERANCE_MS)).contains(&wall_ms)
            && expected.is_established(agreed_ms, applied_ms)
            && at_ms.saturating_sub(last.agreed_at_ms) < JUMP_IGNORED_FOR
            && !sabotage::active(sabotage::FOLLOW_CLOCK_JUMPS);
        let steady = match is_doubted {
            true => expected,
            false if wall_ms.abs_diff(time_ms) > CLOCK_OFF_MS => {
                Steady { has_jumped: true, ..wall }
            }
            false => Steady { time_ms: wall_ms, agreed_at_ms: at_ms, ..expected },
        };
        self.steady = Some(steady);
        steady.time_ms
    }

    fn correct(
        &mut self,
        now: Reading,
        clocks_ms: &[Vec<Option<u64>>],
        applied_ms: u64,
    ) -> Option<u64> {
        let bounds = clocks_ms.iter().map(|clocks| majority_bounds(clocks));
        let (earliest, latest) = bounds
            .collect::<Option<Vec<_>>>()?
            .into_iter()
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
        // After a start it begins with the time that a majority has reached.
        let first =
            Estimate { time_ms: earliest, lead: 0, jump_ms: 0, first_ms: earliest, at: now };
        let before = self.estimate.map_or(first, |estimate| estimate.advanced(now));
        // Bounds that a wrong clock holds far apart would not limit what the monotonic clock gains.
        let are_close = latest - earliest <= CLOCK_OFF_MS;
        let distance = |clock_ms: &u64| clock_ms.abs_diff(before.time_ms);
        let nearest = clocks_ms.iter().flatten().flatten().copied().min_by_key(distance);
        let nearest = nearest.filter(|clock_ms| !are_close && distance(clock_ms) <= CLOCK_OFF_MS);
        let time_ms = nearest.unwrap_or(before.time_ms).clamp(earliest, latest);
        // Clocks that jump forward catch up with the entries. A standstill covers a short rest.
        let gained_ms = time_ms.saturating_sub(before.time_ms).saturating_sub(TOLERANCE_MS);
        let mut lead = before.lead.saturating_sub(gained_ms.saturating_mul(SLOWDOWN));
        if gained_ms > 0 && lead / SLOWDOWN <= STANDSTILL_MAX_MS {
            lead = 0;
        }
        if sabotage::active(sabotage::TRUST_MONOTONIC_CLOCK)
            || sabotage::active(sabotage::MINORITY_CLOCKS)
        {
            lead += before.time_ms.saturating_sub(time_ms) * SLOWDOWN;
        }
        let ahead_ms = applied_ms.saturating_sub(time_ms);
        if ahead_ms > lead / SLOWDOWN + STANDSTILL_MAX_MS {
            lead = ahead_ms.saturating_mul(SLOWDOWN);
        }
        let first_ms = before.first_ms.min(time_ms);
        let after = Estimate { time_ms, lead, jump_ms: 0, first_ms, at: now };
        let from_ms = before.log_time(now, applied_ms).before_jump_ms;
        let jump_ms = after.log_time_ms(now).saturating_sub(from_ms);
        self.estimate =
            Some(if jump_ms > CLOCK_OFF_MS { Estimate { jump_ms, ..after } } else { after });
        self.is_agreed |= are_close;
        self.is_stale = false;
        Some(time_ms)
    }
}

/// The latest time that the clocks of a majority have reached, and the earliest one that those of a
/// majority have not passed. The right time is between them, unless a majority is wrong. `None` if
/// no majority has answered.
fn majority_bounds(clocks_ms: &[Option<u64>]) -> Option<(u64, u64)> {
    let mut answered: Vec<u64> = clocks_ms.iter().flatten().copied().collect();
    answered.sort_unstable();
    let majority = clocks_ms.len() / 2 + 1;
    let spare = answered.len().checked_sub(majority)?;
    if sabotage::active(sabotage::MINORITY_CLOCKS) {
        let median = answered[(answered.len() - 1) / 2];
        return Some((median, median));
    }
    Some((answered[spare], answered[majority - 1]))
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: u64 = 1_000_000_000;
    const HOUR: u64 = 3_600_000;

    /// A machine whose clocks the test moves.
    struct Machine {
        clocks: Clocks,
        now: Reading,
    }

    impl Machine {
        fn started(voters: &[u64]) -> Self {
            Self::started_after_boot(HOUR, voters)
        }

        /// It has written its newest entry at `START`, which is now.
        fn started_after_boot(monotonic_ms: u64, voters: &[u64]) -> Self {
            let now = Reading { monotonic_ms, wall_ms: START - 1 };
            let mut machine = Self { clocks: Clocks::default(), now };
            machine.steady();
            machine.pass(1);
            machine.survey(voters, 0);
            machine
        }

        fn pass(&mut self, ms: u64) {
            self.now.monotonic_ms += ms;
            self.now.wall_ms += ms;
        }

        fn steady(&mut self) -> u64 {
            self.clocks.steady_ms(self.now, START)
        }

        /// One configuration whose voters all answer.
        fn survey(&mut self, voters: &[u64], applied_ms: u64) -> u64 {
            let answers = voters.iter().copied().map(Some).collect();
            self.clocks.correct(self.now, &[answers], applied_ms).unwrap()
        }

        fn survey_alone(&mut self) -> u64 {
            let own = self.steady();
            self.survey(&[own], 0)
        }

        fn log_time(&self) -> u64 {
            self.clocks.estimate.unwrap().log_time_ms(self.now)
        }
    }

    #[test]
    fn one_wrong_clock_of_three_has_no_effect() {
        for wrong in [0, START - HOUR, START + 60_000, START + 20 * 365 * 24 * HOUR] {
            let mut machine = Machine::started(&[START, wrong, START + 1]);
            let first = machine.log_time();
            assert!((START..=START + 1).contains(&first), "{wrong}: {first}");
            machine.pass(10_000);
            assert_eq!(machine.log_time(), first + 10_000);
        }
    }

    #[test]
    fn wrong_minority_has_no_effect_among_few_answers() {
        for wrong in [START + 25 * HOUR, START - 25 * HOUR] {
            let Machine { mut clocks, now } = Machine::started(&[START; 5]);
            let answers = vec![None, None, Some(START), Some(wrong), Some(wrong)];
            assert_eq!(clocks.correct(now, &[answers], START), Some(START));
            let too_few = vec![None, None, None, Some(wrong), Some(wrong)];
            assert_eq!(clocks.correct(now, &[too_few], START), None);
            assert_eq!(Machine { clocks, now }.log_time(), START);
        }
    }

    #[test]
    fn estimate_falls_unless_an_entry_has_it() {
        let mut machine = Machine::started(&[START + HOUR; 3]);
        machine.survey(&[START; 3], START);
        assert_eq!(machine.log_time(), START);
    }

    #[test]
    fn jump_of_wall_clock_is_followed_after_delay() {
        for wrong in [START + 25 * HOUR, START - 25 * HOUR] {
            let mut machine = Machine::started(&[START]);
            machine.now.wall_ms = wrong;
            machine.pass(2000);
            assert_eq!((machine.log_time(), machine.survey_alone()), (START + 2000, START + 2000));
            // The clock is right again, and later jumps for good.
            machine.now.wall_ms = START + 2000;
            assert_eq!(machine.survey_alone(), START + 2000);
            machine.now.wall_ms = wrong;
            machine.pass(JUMP_IGNORED_FOR - 1);
            assert_eq!(machine.survey_alone(), START + 2000 + JUMP_IGNORED_FOR - 1);
            machine.pass(1);
            assert_eq!(machine.survey_alone(), wrong + JUMP_IGNORED_FOR);
            assert_eq!(machine.log_time(), wrong + JUMP_IGNORED_FOR);
        }
    }

    #[test]
    fn repaired_clock_counts_at_once() {
        let mut machine = Machine::started(&[START, START - HOUR, START - HOUR]);
        machine.now.wall_ms = START - HOUR;
        assert_eq!(machine.steady(), START - HOUR);
    }

    #[test]
    fn clock_set_after_boot_counts_at_once() {
        let mut machine = Machine::started_after_boot(20_000, &[START]);
        machine.now.wall_ms += 60 * HOUR;
        assert_eq!(machine.survey_alone(), START + 60 * HOUR);
        let time = |applied_ms| machine.clocks.estimate.unwrap().log_time(machine.now, applied_ms);
        assert_eq!((time(START).now_ms, time(START).before_jump_ms), (START + 60 * HOUR, START));
        assert_eq!(time(START + 60 * HOUR - 900).before_jump_ms, START + 60 * HOUR);
    }

    #[test]
    fn clock_set_back_after_newest_entry_counts() {
        let mut machine = Machine::started(&[START]);
        machine.pass(3 * HOUR);
        machine.survey_alone();
        machine.now.wall_ms -= 2 * HOUR;
        assert_eq!(machine.survey_alone(), START + HOUR);
        // It was a glitch, and ends after a write.
        machine.pass(4000);
        machine.now.wall_ms += 2 * HOUR;
        assert_eq!(machine.clocks.steady_ms(machine.now, START + HOUR + 1), machine.now.wall_ms);
    }

    #[test]
    fn idle_store_ignores_glitch() {
        let mut machine = Machine::started(&[START]);
        machine.pass(HOUR);
        machine.survey_alone();
        machine.now.wall_ms += 25 * HOUR;
        assert_eq!(machine.clocks.steady_ms(machine.now, 0), START + HOUR);
    }

    #[test]
    fn jump_of_monotonic_clock_moves_no_date() {
        let mut machine = Machine::started(&[START]);
        machine.pass(300);
        machine.now.monotonic_ms += 25 * HOUR;
        assert_eq!(machine.log_time(), START + 300 + GAIN_MAX_MS);
        assert_eq!(machine.survey_alone(), START + 300);
    }

    /// Both clocks of the machine run a twelfth faster, as they do while chrony slews them.
    #[test]
    fn fast_machine_adds_no_lead() {
        for leads in [false, true] {
            let mut machine = Machine::started(&[START; 3]);
            for right in (1..=100).map(|survey| START + survey * 1200) {
                machine.pass(1300);
                let applied_ms = if leads { machine.log_time() } else { right };
                let own = machine.steady();
                machine.survey(&[own, right, right], applied_ms);
                assert_eq!(machine.log_time(), right);
            }
        }
    }

    #[test]
    fn log_time_decides_between_two_clocks() {
        let mut machine = Machine::started(&[START, START]);
        for wrong in [START + HOUR, START - HOUR] {
            assert_eq!(machine.survey(&[START, wrong], 0), START);
        }
    }

    #[test]
    fn fast_clock_gains_nothing_between_two_clocks() {
        let mut machine = Machine::started(&[START, START]);
        for right in (1..=20).map(|survey| START + survey * 1000) {
            machine.pass(1250);
            assert_eq!(machine.survey(&[right, right + HOUR], 0), right);
        }
    }

    #[test]
    fn jump_of_wall_clock_restores_no_gain() {
        let mut machine = Machine::started(&[START; 3]);
        machine.pass(4000);
        machine.now.monotonic_ms += 3000;
        machine.steady();
        machine.now.wall_ms -= HOUR;
        assert_eq!(machine.log_time(), START + 4000 + GAIN_MAX_MS);
    }

    #[test]
    fn corrected_estimate_keeps_no_short_lead() {
        let mut machine = Machine::started(&[START - HOUR; 3]);
        machine.survey(&[START - HOUR; 3], START + 1500);
        machine.survey(&[START; 3], START + 1500);
        assert_eq!(machine.log_time(), START);
    }

    #[test]
    fn log_time_slows_down_while_ahead() {
        let (mut machine, ahead) = (Machine::started(&[START; 3]), START + HOUR);
        machine.survey(&[START; 3], ahead);
        assert_eq!(machine.log_time(), ahead);
        machine.pass(1_000_000);
        assert_eq!(machine.log_time(), ahead + 999_000);
        // Clocks that are ahead of log time are followed, for example after the whole cluster was
        // stopped.
        machine.survey(&[START + 9 * HOUR; 3], ahead);
        assert_eq!(machine.log_time(), START + 9 * HOUR);
    }
}
