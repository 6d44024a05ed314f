//! The schedule, the mixes, the tallies, and whole runs against scripted targets.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::{Duration, Instant},
};

use tokio::{task::LocalSet, time::sleep};

use super::{schedule::Schedule, *};

const ITEMS: Items = Items { count: 100 };

fn plan(mix: Mix, rate: Option<u32>) -> Plan {
    Plan {
        mix,
        items: ITEMS,
        batch: 3,
        clients: 4,
        rate,
        warm_up: Duration::from_millis(100),
        length: Duration::from_secs(1),
        seed: 7,
    }
}

// The schedule.

#[test]
fn schedule_has_equal_intervals() {
    let schedule = Schedule::new(1_000);
    assert_eq!(schedule.due(0), Duration::ZERO);
    assert_eq!(schedule.due(1), Duration::from_millis(1));
    assert_eq!(schedule.due(86_400_000), Duration::from_secs(86_400));
    let third = Schedule::new(3);
    assert_eq!(third.due(3), Duration::from_secs(1), "rounding errors do not accumulate");
    assert_eq!(third.due(3_000_000), Duration::from_secs(1_000_000));
}

#[test]
fn schedule_counts_due_operations() {
    for rate in [1, 3, 7, 1_000, 999_983] {
        let schedule = Schedule::new(rate);
        assert_eq!(schedule.count(Duration::ZERO), 1);
        for number in [1, 2, 3, 100, 12_345] {
            let due = schedule.due(number);
            let just_before = due - Duration::from_nanos(1);
            assert_eq!(schedule.count(due), number + 1, "rate {rate}");
            assert_eq!(schedule.count(just_before), number, "rate {rate}");
        }
    }
}

#[tokio::test]
async fn timer_is_precise_and_never_early() {
    let timer = crate::timer::Timer::new().unwrap();
    let mut late = Vec::new();
    for _ in 0..21 {
        let at = Instant::now() + Duration::from_micros(300);
        timer.until(at).await.unwrap();
        let now = Instant::now();
        assert!(now >= at);
        late.push(now - at);
    }
    timer.until(Instant::now()).await.unwrap();
    late.sort();
    // Only the fastest quarter counts, because other programs use the CPUs, too.
    assert!(late[5] < Duration::from_micros(600), "{late:?}");
}

// The mixes.

#[test]
fn shop_mix_has_documented_shares() {
    let mut picker = Picker::new(Mix::Shop, ITEMS, 50, 1, 0);
    let mut counts = BTreeMap::<Kind, u32>::new();
    for _ in 0..100_000 {
        *counts.entry(picker.pick().kind).or_default() += 1;
    }
    for (kind, share) in [(Kind::GetStale, 60), (Kind::Get, 20), (Kind::Buy, 15), (Kind::Put, 5)] {
        assert!(counts[&kind].abs_diff(share * 1_000) < 600, "{counts:?}");
    }
    assert_eq!(counts.len(), Mix::Shop.kinds().len());
}

#[test]
fn other_mixes_have_one_kind() {
    for mix in [Mix::Buy, Mix::Put, Mix::Get, Mix::GetStale, Mix::GetSession] {
        let mut picker = Picker::new(mix, ITEMS, 50, 1, 0);
        let mut seen = BTreeMap::<u64, u32>::new();
        for number in 1..=10_000 {
            let operation = picker.pick();
            assert_eq!((vec![operation.kind], operation.number), (mix.kinds(), number));
            assert_eq!(operation.items.len(), 1);
            *seen.entry(operation.item()).or_default() += 1;
        }
        assert_eq!(seen.len(), 100, "{mix:?}");
        assert_eq!(
            (seen.keys().next(), seen.keys().last()),
            (Some(&ITEMS.id(0)), Some(&ITEMS.id(99)))
        );
    }
    let mut hot = Picker::new(Mix::Hot, ITEMS, 50, 1, 0);
    assert!((0..100).all(|_| hot.pick().item() == ITEMS.id(0)));
    let mut batch = Picker::new(Mix::Batch, ITEMS, 50, 1, 0);
    assert_eq!(batch.pick().items.len(), 50);
}

#[test]
fn seed_and_client_determine_operations() {
    let of = |seed, client| {
        let mut picker = Picker::new(Mix::Shop, ITEMS, 50, seed, client);
        (0..50).map(|_| (picker.pick().kind, picker.pick().item())).collect::<Vec<_>>()
    };
    assert_eq!(of(1, 2), of(1, 2));
    assert_ne!(of(1, 2), of(1, 3));
    assert_ne!(of(1, 2), of(2, 2));
}

// The tallies.

#[test]
fn tallies_are_added() {
    let (mut one, mut other) = (Tally::default(), Tally::default());
    for micros in 1..=1_000 {
        one.latency(Duration::from_micros(micros));
        one.finish();
    }
    other.latency(Duration::from_secs(2));
    other.fail("409 out_of_stock".into(), Duration::from_millis(3));
    other.fail("409 out_of_stock".into(), Duration::from_millis(3));
    one.add(&other);
    assert_eq!((one.finished(), one.latencies(), one.failed()), (1_000, 1_001, 2));
    assert_eq!(one.quantile(0.5), Duration::from_micros(501));
    assert!(one.longest() >= Duration::from_secs(2));
    assert_eq!(one.errors()["409 out_of_stock"], 2);
    assert!(one.latency_json()["p99"].as_u64().unwrap() >= 990);
    one.clear();
    assert_eq!((one.finished(), one.failed()), (0, 0));
    assert!(one.latency_json().is_null(), "without operations there is no latency");
}

// Whole runs.

/// The duration of an operation, and its result.
type Scripted = (Duration, Result<(), Fault>);

/// A scripted target.
#[derive(Clone)]
struct MockTarget {
    /// The script, by the time from the start to the beginning of the operation.
    script: Rc<dyn Fn(Duration) -> Scripted>,
    begun: Instant,
    busy: Rc<Cell<u32>>,
    busy_max: Rc<Cell<u32>>,
    puts: Rc<RefCell<Vec<u64>>>,
}

impl MockTarget {
    fn new(script: impl Fn(Duration) -> Scripted + 'static) -> Self {
        Self {
            script: Rc::new(script),
            begun: Instant::now(),
            busy: Rc::default(),
            busy_max: Rc::default(),
            puts: Rc::default(),
        }
    }

    fn steady(millis: u64) -> Self {
        Self::new(move |_| (Duration::from_millis(millis), Ok(())))
    }
}

impl Target for MockTarget {
    type Session = Self;

    fn session(&self, _client: u32) -> Self {
        self.clone()
    }
}

impl Session for MockTarget {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        self.busy.set(self.busy.get() + 1);
        self.busy_max.set(self.busy_max.get().max(self.busy.get()));
        let (time, result) = (self.script)(self.begun.elapsed());
        sleep(time).await;
        self.busy.set(self.busy.get() - 1);
        if operation.kind == Kind::Put {
            self.puts.borrow_mut().push(operation.item());
        }
        result
    }
}

async fn go(target: &MockTarget, plan: &Plan) -> (Outcome, Vec<u64>) {
    let mut seconds = Vec::new();
    let each_second = |second: Second<'_>| seconds.push(second.tally.finished());
    let outcome = LocalSet::new()
        .run_until(run(target, plan, each_second, std::future::pending()))
        .await
        .unwrap();
    (outcome, seconds)
}

#[tokio::test]
async fn closed_loop_keeps_every_client_busy() {
    let target = MockTarget::steady(10);
    let (outcome, seconds) = go(&target, &plan(Mix::Buy, None)).await;
    assert_eq!((target.busy_max.get(), target.busy.get()), (4, 0));
    let done = outcome.total().finished();
    assert!((100..=400).contains(&done), "{done}");
    assert!(outcome.total().quantile(0.5) >= Duration::from_millis(10));
    assert_eq!(seconds, [done], "one second, and what ended in it");
    assert_eq!((&outcome.end, outcome.open), (&End::Complete, None));
    assert_eq!(outcome.measured, Duration::from_secs(1));
    assert_eq!(outcome.orders_per_second(), Some(outcome.per_second()));
    let json = outcome.json();
    assert_eq!(json["by_kind"]["buy"]["operations"], done);
    assert_eq!((json["errors"].as_u64(), &json["end"]), (Some(0), &"complete".into()));
}

#[tokio::test]
async fn open_loop_keeps_feasible_rate() {
    let (outcome, _) = go(&MockTarget::steady(2), &plan(Mix::Get, Some(200))).await;
    let open = outcome.open.unwrap();
    assert_eq!((open.asked, open.due), (200, 200), "{open:?}");
    // On a busy machine the last ones may not be sent before the end.
    assert!(open.unsent <= 10, "{open:?}");
    assert!((190..=204).contains(&outcome.total().latencies()));
    assert!(!outcome.is_behind());
    assert_eq!(outcome.orders_per_second(), None);
}

/// With coordinated omission, as in a closed loop, only four operations would be slow.
#[tokio::test]
async fn pause_of_target_delays_all_due_operations() {
    let target = MockTarget::new(|elapsed| {
        let left = Duration::from_millis(600).saturating_sub(elapsed);
        let pause = if elapsed > Duration::from_millis(200) { left } else { Duration::ZERO };
        (pause + Duration::from_millis(1), Ok(()))
    });
    let (outcome, _) = go(&target, &plan(Mix::Get, Some(500))).await;
    let total = outcome.total();
    assert!(total.quantile(0.9) >= Duration::from_millis(250), "{:?}", total.latency_json());
    assert!(outcome.open.unwrap().late >= 100, "{:?}", outcome.open);
    assert!(outcome.open.unwrap().backlog_max >= 100, "{:?}", outcome.open);
}

#[tokio::test]
async fn open_loop_reports_infeasible_rate() {
    let (outcome, _) = go(&MockTarget::steady(20), &plan(Mix::Get, Some(1_000))).await;
    let open = outcome.open.unwrap();
    assert!(outcome.is_behind() && open.unsent > 500, "{open:?}");
    assert_eq!(open.due, 1_000);
    assert!(open.unsent + outcome.total().latencies() >= 1_000, "{open:?}");
    assert!(outcome.total().longest() >= Duration::from_millis(500), "waiting counts");
    assert_eq!(outcome.json()["open_loop"]["kept"], false);
}

#[tokio::test]
async fn refusals_are_counted_and_no_outage() {
    let target = MockTarget::new(|_| {
        (Duration::from_millis(1), Err(Fault::refusal("409 out_of_stock", "none left")))
    });
    let (outcome, _) = go(&target, &plan(Mix::Hot, None)).await;
    let total = outcome.total();
    assert_eq!((total.finished(), total.latencies()), (0, 0));
    assert_eq!(total.errors().len(), 1);
    assert!(total.errors()["409 out_of_stock"] > 100);
    assert_eq!(outcome.end, End::Complete);
    let took = outcome.json()["error_latency_us"]["p50"].as_u64();
    assert!(took.is_some_and(|micros| micros >= 900), "each refusal takes a millisecond: {took:?}");
}

#[tokio::test]
async fn lost_target_ends_run_with_results() {
    for hangs in [false, true] {
        let target = MockTarget::new(move |elapsed| match elapsed < Duration::from_millis(600) {
            true => (Duration::from_millis(1), Ok(())),
            false if hangs => (Duration::from_millis(700), Err(Fault::outage("timeout", "none"))),
            false => (Duration::from_millis(1), Err(Fault::outage("no connection", "refused"))),
        });
        let (outcome, _) = go(&target, &plan(Mix::Buy, None)).await;
        assert!(outcome.total().finished() > 100);
        let End::Gone { silent, last } = &outcome.end else { panic!("{:?}", outcome.end) };
        assert!(*silent >= Duration::from_millis(250));
        assert_eq!(last.as_ref().map(|fault| fault.detail.as_str()), (!hangs).then_some("refused"));
        assert_eq!(outcome.json()["end"], "gone");
    }
}

#[tokio::test]
async fn interrupted_run_has_results() {
    let stop = sleep(Duration::from_millis(400));
    let (target, plan) = (MockTarget::steady(1), plan(Mix::Buy, None));
    let outcome = LocalSet::new().run_until(run(&target, &plan, |_| {}, stop)).await.unwrap();
    assert_eq!(outcome.end, End::Interrupted);
    assert!(outcome.measured < Duration::from_millis(600), "{:?}", outcome.measured);
    assert!(outcome.total().finished() > 50);
}

#[tokio::test]
async fn prepare_creates_each_item_once() {
    let target = MockTarget::steady(1);
    LocalSet::new().run_until(prepare(&target, ITEMS, |_| {})).await.unwrap();
    let mut puts = target.puts.take();
    puts.sort_unstable();
    assert_eq!(puts, (0..100).map(|place| ITEMS.id(place)).collect::<Vec<_>>());

    let fault = Fault::refusal("422 invalid", "no");
    let refusal = fault.clone();
    let target = MockTarget::new(move |_| (Duration::ZERO, Err(refusal.clone())));
    let refused = LocalSet::new().run_until(prepare(&target, ITEMS, |_| {})).await;
    assert_eq!(refused, Err(fault));
}
