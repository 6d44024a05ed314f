//! The replies that each scene must get, and its rows in the ledger and the journal at the end.
//!
//! No other client uses the items of a scene, so its outcomes follow from its plot and from the log
//! order of its competing requests. `load/scenes.rs` has the requests.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{Check, ledger};
use crate::history::{History, ItemId, Plot, SCENE_ITEM_MIN, Scene};

/// What a scene must leave.
struct Expected {
    /// A [pattern](difference) for the replies of each step, in log order.
    replies: Value,
    /// The movements of its item after the first stock, in any order.
    ledger: Vec<i64>,
    /// The payments of its orders, in any order.
    journal: Vec<i64>,
}

fn rule(plot: Plot) -> (&'static str, fn(&Scene) -> Expected) {
    match plot {
        Plot::Refunds => ("units and shipping are cancelled and refunded once", refunds),
        Plot::RecordedSales => ("recorded sales leave the newest hold short", recorded_sales),
        Plot::LatePayment => ("an expired hold is sold once, if its units are free", late_payment),
        Plot::OwnNames => ("a unique reference is booked once; a SKU names its item", own_names),
        Plot::Unshipping => ("a shipment is taken back once, with uncounted goods", unshipping),
        Plot::LedgerSpan => ("an export during the load has the rows of its span", ledger_span),
        Plot::LateFacts => ("repeated and late facts are booked once, at their time", late_facts),
        Plot::Locations => ("locations add up, and only units that the pool lacks wait", locations),
        Plot::ChannelOrder => ("a channel order has the units of its newest report", channel_order),
    }
}

/// A check for each plot, and one for the whole ledger. A run without scenes has none.
pub(crate) fn check(history: &History) -> Vec<Check> {
    if history.scenes.is_empty() {
        return Vec::new();
    }
    let (mut books, mut checks) = (books(history), BTreeMap::new());
    for scene in &history.scenes {
        let (name, expected) = rule(scene.plot);
        let Expected { replies, mut ledger, journal } = expected(scene);
        ledger.push(scene.units + scene.spare);
        let journal = if history.journal.is_some() { journal } else { Vec::new() };
        let (mut due, mut found) =
            ([ledger, journal], books.remove(&scene.item).unwrap_or_default());
        due.iter_mut().chain(&mut found).for_each(|rows| rows.sort_unstable());
        let problem = difference(&replies, &by_step(scene)).or_else(|| {
            (found != due).then(|| format!("ledger and journal have {found:?}, not {due:?}"))
        });
        checks.entry(name).or_insert_with(|| Check::new(name)).expect(problem.is_none(), || {
            format!("item {}: {}", scene.item, problem.unwrap_or_default())
        });
    }
    checks.into_values().chain([ledger::export(history)]).collect()
}

/// The movements and the payments of each scene, by its item.
fn books(history: &History) -> BTreeMap<ItemId, [Vec<i64>; 2]> {
    let mut books: BTreeMap<_, [Vec<i64>; 2]> = BTreeMap::new();
    for row in history.exported.iter().filter(|row| row.item >= SCENE_ITEM_MIN) {
        books.entry(row.item).or_default()[0].push(row.delta);
    }
    let orders = history.replicas.iter().take(1).flat_map(|replica| &replica.orders);
    let orders = orders.filter(|order| order.lines.are_of_scene());
    let items: BTreeMap<_, _> = orders.map(|one| (one.id, one.lines.as_slice()[0].item)).collect();
    for row in history.journal.iter().flatten() {
        if let Some(item) = items.get(&row.order) {
            books.entry(*item).or_default()[1].push(row.cents.try_into().unwrap_or(i64::MAX));
        }
    }
    books
}

fn by_step(scene: &Scene) -> Value {
    let mut answers: Vec<_> = scene.answers.iter().collect();
    answers.sort_by_key(|answer| answer.index);
    let mut steps: BTreeMap<_, Vec<Value>> = BTreeMap::new();
    for answer in answers {
        steps.entry(answer.step).or_default().extend(serde_json::from_str(&answer.body).ok());
    }
    json!(steps)
}

/// The first place at which a value lacks what a pattern has. Objects may have further fields, and
/// null stands for a missing one.
fn difference(pattern: &Value, found: &Value) -> Option<String> {
    match (pattern, found) {
        (Value::Object(fields), Value::Object(_)) => fields
            .iter()
            .find_map(|(name, field)| Some(format!("/{name}{}", difference(field, &found[name])?))),
        (Value::Array(all), Value::Array(found)) if all.len() == found.len() => (0..all.len())
            .find_map(|at| Some(format!("/{at}{}", difference(&all[at], &found[at])?))),
        _ => (pattern != found).then(|| format!(" must be {pattern}, but is {found}")),
    }
}

fn refunds(&Scene { units, .. }: &Scene) -> Expected {
    let most = units - 1;
    let replies = json!({
        "cancel": [{"lines": [{"cancelled": most}]}, {"code": "wrong_state"}],
        "refund shipping": [{"http": 200}, {"code": "wrong_state"}],
        "order": [{"status": "placed", "lines": [{"cancelled": units}], "returns": [
            {"tax_cents": 190 * most}, {"tax_cents": 0}, {"tax_cents": 190}, {"tax_cents": 0},
        ]}],
    });
    let journal = vec![1190 * units + 500, -1190 * most, -500, -1190, 0];
    Expected { replies, ledger: vec![-units, most, 1], journal }
}

/// One unit is free, so the newer reservation keeps one, and the older one loses none.
fn recorded_sales(&Scene { units, .. }: &Scene) -> Expected {
    let replies = json!({
        "sale": vec![json!({"already_sold": true}); 3],
        "short": [{"reservations": [{"lines": [{"short": units - 1}]}]}],
        "confirm": [{"lines": [{"backordered": units - 1}]}, {"lines": [{"backordered": null}]}],
    });
    let ledger = vec![-2, 2 - units, -units, -1, -2];
    Expected { replies, journal: ledger.iter().map(|delta| -1000 * delta).collect(), ledger }
}

fn late_payment(scene: &Scene) -> Expected {
    let [confirm, rival] = ["confirm", "rival"]
        .map(|step| scene.answers.iter().filter(|one| one.step == step).map(|one| one.index).min());
    let mut replies = json!({
        "confirm": vec![json!({"code": "refund_required"}); 2], "rival": [{"code": "out_of_stock"}],
    });
    let mut sales = Vec::new();
    if scene.spare > 0 || confirm < rival {
        replies["confirm"] = json!([{"metadata": {"paid": "late"}}, {"state": "confirmed"}]);
        sales.push((-scene.units, 1000 * scene.units));
    }
    if scene.spare > 0 || rival < confirm {
        replies["rival"] = json!([{"http": 201}]);
        sales.push((-1, 1500));
    }
    let (ledger, journal) = sales.into_iter().unzip();
    Expected { replies, ledger, journal }
}

fn own_names(scene: &Scene) -> Expected {
    let order = json!({"lines": [{"item": scene.item}]});
    let taken = json!({"code": "reference_taken", "order": order});
    // Both reports are refused if an attempt without a reply has booked the sale.
    let first = if by_step(scene)["report"][0]["http"] == 201 { &order } else { &taken };
    let replies = json!({
        "patch": [{"id": scene.item}, {"code": "not_found"}],
        "report": [first, taken],
        "old report": [{"code": "reference_taken"}],
    });
    Expected { replies, ledger: vec![-1], journal: vec![1500] }
}

fn unshipping(&Scene { units, .. }: &Scene) -> Expected {
    let ready = json!({"fulfillment": "ready", "lines": [{"to_ship": units}, {"to_ship": 1}]});
    let replies = json!({
        "sale": [ready],
        "unship": [ready, {"code": "wrong_state"}],
        "ship again": [{"fulfillment": "shipped", "shipments": [{}], "shipments_taken_back": [{}]}],
        "item": [{"stock": units, "committed": units}, {"stock": 0}],
    });
    Expected { replies, ledger: vec![-units], journal: vec![1000 * (units + 1)] }
}

fn ledger_span(&Scene { units, .. }: &Scene) -> Expected {
    let replies = json!({"export": [{"deltas": [units, 20 - units, -2]}]});
    Expected { replies, ledger: vec![20 - units, -2], journal: vec![2000] }
}

/// The shelf is the same whether the count or the sale before it is reported first.
fn late_facts(&Scene { item, units, spare, .. }: &Scene) -> Expected {
    let booked = json!([{"lines": [{"status": "already_booked"}]}]);
    let taken = json!([{"code": "reference_taken"}]);
    let replies = json!({
        "delivery": booked, "old delivery": booked, "count": booked,
        "sale": taken, "early sale": taken, "return": taken, "credit": taken,
        "item": [{"stock": units + spare + 9}],
        "report": [{"rows": [{"item": item, "sold": 3, "returned": 2, "amount_cents": 1300}]}],
    });
    // A count that misses two units is corrected when their sale arrives.
    let counts: &[i64] = if spare > 0 { &[0] } else { &[-2, 2] };
    let ledger = [&[10, -1, -2, 1, 1], counts].concat();
    Expected { replies, ledger, journal: vec![1000, 2000, -1000, -700] }
}

/// The till leaves the order four units short. The count finds two, and the van brings the others.
fn locations(&Scene { units, .. }: &Scene) -> Expected {
    let main = json!({"location": "main", "on_hand": units - 2});
    let van = json!({"location": "van", "pooled": false, "on_hand": 2});
    let (refused, ready) = (json!({"code": "out_of_stock"}), json!({"fulfillment": "ready"}));
    let replies = json!({
        "transfer": [{"lines": [{"status": "already_booked"}]}],
        "too many": [refused], "sale": [ready], "promised": [refused],
        "order": [{"lines": [{"backordered": 4}]}, {"lines": [{"backordered": 2}]}, ready],
        "ship": [{"fulfillment": "shipped"}],
        "item": [
            {"stock": units + 5, "available": units + 2, "locations": [main, {"on_hand": 5}, van]},
            {"stock": units, "locations": [main, {"on_hand": 0, "unbooked": 1}, van]},
            {"stock": 0, "available": 0},
        ],
    });
    let ledger = vec![5, -2, 2, -units - 2, -6, 3];
    Expected { replies, ledger, journal: vec![1000 * (units + 2), 6000] }
}

fn channel_order(&Scene { units, .. }: &Scene) -> Expected {
    let replies = json!({
        "rival": [{"code": "out_of_stock"}],
        "overtaken": [{"revision": 2}],
        "old report": [{"revision": 3}],
        "item": [{"available": 1, "locations": [{"on_hand": units - 2}, {"on_hand": 1}]}],
    });
    Expected { replies, ledger: vec![-units, -2, 2, 1], journal: Vec::new() }
}
