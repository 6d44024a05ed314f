//! Each report of sales against a plain scan, in random histories.

use std::collections::{BTreeMap, BTreeSet};

use pygmy_storage::{
    model::{OrderId, Source, SourceFilter},
    query::{Day, SalesGroup, SalesQuery, SalesSums, Share, View},
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{
    Machine,
    random_commands::{propose, shop_step},
    sales::everything,
    stock_policy,
};

const DAY_MS: u64 = 86_400_000;

fn heading(group: &SalesGroup, gone_title: Option<&str>) -> String {
    let SalesGroup { day, channel, location, currency, item, .. } = group;
    format!("{day:?} {channel:?} {location:?} {currency:?} {item:?} {gone_title:?}")
}

/// The rows of a report by their headings.
fn report(view: &View, query: &SalesQuery) -> BTreeMap<String, SalesSums> {
    let groups = view.sales_report(query).unwrap().unwrap().groups;
    let rows = groups.iter().zip(view.gone_lines(&groups).unwrap()).map(|(group, line)| {
        let title = group.gone.map(|_| line.unwrap_or_default().title);
        (heading(group, title.as_deref()), group.sums)
    });
    rows.collect()
}

/// The same from a plain scan.
fn scan(view: &View, query: &SalesQuery) -> BTreeMap<String, SalesSums> {
    let mut rows = BTreeMap::<_, (SalesSums, BTreeSet<OrderId>)>::new();
    let mut add = |share: Share<'_>| {
        let source = Source { location: share.location.cloned(), ..share.source.clone() };
        if !query.period_ms.contains(&share.time_ms) || !query.source.matches(&source) {
            return;
        }
        let line = share.line.filter(|_| query.by_item);
        let is_gone = |id| view.item(id).is_none_or(|item| item.created_index > share.index);
        let group = SalesGroup {
            day: query.by_day.as_ref().map(|day_of| day_of(share.time_ms)),
            channel: share.order.source.channel.clone().filter(|_| query.by_channel),
            location: source.location.filter(|_| query.by_location),
            currency: share.order.currency,
            item: line.map(|line| line.item),
            ..SalesGroup::default()
        };
        let title = line.filter(|line| is_gone(line.item)).map(|line| &*line.title);
        let (sums, orders) = rows.entry(heading(&group, title)).or_default();
        let (cents, tax_cents) = (i128::from(share.money.cents), i128::from(share.money.tax_cents));
        if share.is_refund {
            sums.returned += share.units;
            sums.refunds_cents -= cents;
            sums.tax_cents -= tax_cents;
        } else {
            sums.sold += share.units;
            sums.sales_cents += cents;
            sums.tax_cents += tax_cents;
            orders.extend((share.units > 0 && !query.by_item).then_some(share.order.id));
            sums.orders = orders.len() as u64;
        }
        if share.order.is_stock_only {
            sums.unpriced[usize::from(share.is_refund)] += share.units;
        }
    };
    view.walk_sales(&mut add).unwrap();
    rows.into_iter().map(|(heading, (sums, _))| (heading, sums)).collect()
}

/// Any period, filter and grouping, in a zone with any offset that changes once.
fn any_query(view: &View, random: &mut ChaCha8Rng) -> SalesQuery {
    let mut shares = Vec::new();
    let mut note = |share: Share<'_>| {
        shares.push((share.time_ms, share.source.clone(), share.location.cloned()));
    };
    view.walk_sales(&mut note).unwrap();
    shares.push(Default::default());
    let [(one_ms, source, location), (other_ms, ..), (change_ms, ..)] =
        [(); 3].map(|()| shares[random.random_range(0..shares.len())].clone());
    let offsets_ms = [(); 2].map(|()| random.random_range(0..DAY_MS));
    let day_of = move |time_ms: u64| -> Day {
        let local_ms = time_ms + offsets_ms[usize::from(time_ms >= change_ms)];
        (i16::try_from(local_ms / DAY_MS).unwrap(), 1, 1)
    };
    SalesQuery {
        period_ms: match random.random_range(0..3) {
            0 => 0..u64::MAX,
            end => one_ms.min(other_ms)..one_ms.max(other_ms) + end - 1,
        },
        source: SourceFilter {
            actor: source.actor.filter(|_| random.random_bool(0.2)),
            channel: source.channel.filter(|_| random.random_bool(0.2)),
            location: location.filter(|_| random.random_bool(0.3)),
        },
        by_item: random.random(),
        by_channel: random.random(),
        by_location: random.random(),
        by_day: random.random::<bool>().then(|| Box::new(day_of) as _),
        ..everything()
    }
}

fn apply_any_command(m: &mut Machine, random: &mut ChaCha8Rng) {
    let step = shop_step(m, true, random);
    let longest_ms = if random.random_bool(0.1) { 5 * DAY_MS } else { 12 };
    m.apply(&propose(m, step.after(random.random_range(0..longest_ms))));
}

/// The sums are updated in steps, so each change meets sums that were made before it.
#[test]
fn report_equals_plain_scan() {
    let mut compared_rows = 0;
    for seed in 0..60 {
        let (mut m, mut random) = (Machine::latest(), ChaCha8Rng::seed_from_u64(seed));
        m.run(stock_policy(seed % 4 > 0));
        for round in 0..25 {
            (0..10).for_each(|_| apply_any_command(&mut m, &mut random));
            match random.random_range(0..8) {
                _ if seed % 20 == 1 && round == 12 => m.age_orders(),
                0 => m = m.restarted(),
                1 => m.install_own_snapshot(),
                2 | 3 => m.checkpoint(),
                _ => {}
            }
            let (view, query) = (m.view(), any_query(&m.view(), &mut random));
            let expected = scan(&view, &query);
            assert_eq!(report(&view, &query), expected, "seed {seed}, round {round}: {query:?}");
            compared_rows += expected.len();
        }
        m.assert_consistent();
    }
    assert!(compared_rows > 3000, "{compared_rows}");
}
