//! The invented business of `pygmy up --demo`: a depot, two branches with tills, and a web shop.
//!
//! All of it is booked through the ordinary routes. Each step can be repeated, so a second call
//! completes one that was interrupted.

use std::{collections::BTreeMap, path::PathBuf};

use jiff::{SignedDuration, Timestamp};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{
    access::save_token,
    profile::{DEMO_ITEMS, Directory},
    say,
};
use crate::{
    cli::{CommandError, args::FileForm, files::load, no},
    client::{
        Bearer, Client,
        request::{
            BookStock, BookTransfer, GetItems, IssueToken, ListTokens, ReportChannelOrder,
            RevokeToken, SetCurrency, SetLocation,
        },
    },
};

const DAYS: i64 = 14;
const LOCATIONS: [(&str, &str); 3] = [("main", "Depot"), ("town", "Town"), ("port", "Port")];
/// The item of which one unit is left.
const LAST: &str = "LAMP-BRASS";
/// The order at a supplier.
const EXPECTED: &str = "PO-1042";

/// What sells each day, with the units that each location has left. Towels and candles run low.
const GOODS: [(&str, [u64; 3]); 15] = [
    ("MUG-BLUE", [36, 9, 7]),
    ("CANDLE-FIG", [4, 3, 2]),
    ("TOWEL-WAFFLE", [5, 2, 0]),
    ("MUG-SAND", [28, 6, 8]),
    ("CUSHION-RUST", [14, 4, 3]),
    ("VASE-GREEN", [11, 2, 4]),
    ("BOARD-OAK", [17, 3, 2]),
    ("BOWL-LARGE", [12, 0, 3]),
    ("APRON", [9, 2, 2]),
    ("BASKET", [8, 3, 1]),
    ("TEAPOT", [7, 1, 2]),
    ("LAMP-PAPER", [6, 2, 1]),
    ("THROW-GREY", [10, 2, 0]),
    ("CLOCK", [5, 1, 1]),
    ("RUG-JUTE", [4, 1, 0]),
];

/// A system that sells.
struct System {
    channel: &'static str,
    /// A place in [`LOCATIONS`].
    location: usize,
    sales_per_day: i64,
}

const SYSTEMS: [System; 3] = [
    System { channel: "web", location: 0, sales_per_day: 3 },
    System { channel: "till-town", location: 1, sales_per_day: 2 },
    System { channel: "till-port", location: 2, sales_per_day: 1 },
];

struct Sale {
    /// A place in [`SYSTEMS`].
    system: usize,
    hours_ago: i64,
    lines: Vec<(&'static str, u64)>,
}

/// The same sales on each machine, the oldest first.
fn sales() -> Vec<Sale> {
    let mut dice = (1u64..).map(|throw| throw.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40);
    let mut below = |limit: usize| {
        dice.next().and_then(|throw| usize::try_from(throw).ok()).unwrap_or(0) % limit
    };
    let mut sales = Vec::new();
    for day in 0..DAYS {
        for (system, seller) in SYSTEMS.iter().enumerate() {
            let further = i64::from(below(2) == 0);
            for turn in 0..seller.sales_per_day + further {
                // The first items sell best.
                let first = below(GOODS.len()).min(below(GOODS.len()));
                let mut lines = vec![(GOODS[first].0, 1 + u64::from(first < 4 && below(2) == 0))];
                if below(3) == 0 {
                    lines.push((GOODS[(first + 1 + below(5)) % GOODS.len()].0, 1));
                }
                let hours_ago = 24 * day + 3 * turn + seller.sales_per_day;
                sales.push(Sale { system, hours_ago, lines });
            }
        }
    }
    sales.sort_by_key(|sale| -sale.hours_ago);
    sales
}

/// The body of a request, as the manual shows it.
fn body<T: DeserializeOwned>(json: Value) -> Result<T, CommandError> {
    serde_json::from_value(json).map_err(|error| no(format!("cannot book the demo: {error}")))
}

/// Books the business once, and leaves the token of each system in a file.
pub(super) async fn provide(
    store: &Client,
    url: &str,
    directory: &Directory,
) -> Result<(), CommandError> {
    if !directory.is_demo_booked() {
        book(store, url, directory).await?;
        directory.note_demo_booked()?;
    } else if SYSTEMS.iter().any(|system| !token_file(directory, system.channel).exists()) {
        connect_systems(store, url, directory).await?;
    }
    Ok(())
}

fn token_file(directory: &Directory, channel: &str) -> PathBuf {
    directory.0.join(format!("{channel}.token"))
}

async fn book(store: &Client, url: &str, directory: &Directory) -> Result<(), CommandError> {
    let items = &directory.provide(DEMO_ITEMS)?;
    say("booking a depot, two branches and their goods");
    store.execute(SetCurrency::new(&body(json!({"currency": "EUR"}))?)).await?;
    for (name, title) in LOCATIONS {
        let location = body(json!({"pooled": true, "title": title}))?;
        store.execute(SetLocation::new(name, &location)).await?;
    }
    load::store(load::read(items, &FileForm::default())?, store, false).await?;
    // A repeated call must give each fact the same time.
    let lamp = store.execute(GetItems::with_skus([LAST])).await?.items.into_iter().next();
    let now = lamp.and_then(|item| item.created_at.parse::<Timestamp>().ok());
    let now = now.ok_or_else(|| no(format!("{} lacks the item {LAST}", items.display())))?;
    let ago = |hours: i64| (now - SignedDuration::from_hours(hours)).to_string();

    let sales = sales();
    stock_shelves(store, &sales, ago).await?;
    say(format!("booking {} sales of two weeks", sales.len()));
    report_sales(&connect_systems(store, url, directory).await?, &sales, ago).await?;
    let lines = [("CANDLE-FIG", 48), (LAST, 6)];
    let lines = lines.map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity}));
    let order = body(json!({"reference": EXPECTED, "expected": true, "lines": lines}))?;
    store.execute(BookStock::delivery(&order)).await?;
    Ok(())
}

/// One delivery brings all goods to the depot, and two transfers supply the branches.
async fn stock_shelves(
    store: &Client,
    sales: &[Sale],
    ago: impl Fn(i64) -> String,
) -> Result<(), CommandError> {
    let mut needed = BTreeMap::from(GOODS);
    for sale in sales {
        for (sku, quantity) in &sale.lines {
            needed.entry(sku).or_default()[SYSTEMS[sale.system].location] += quantity;
        }
    }
    needed.insert(LAST, [1, 0, 0]);
    let lines = |units: &dyn Fn(&[u64; 3]) -> u64| -> Vec<Value> {
        let stocked = needed.iter().filter(|(_, all)| units(all) > 0);
        stocked.map(|(sku, all)| json!({"sku": sku, "quantity": units(all)})).collect()
    };
    let delivery = json!({
        "reference": "DN-7731", "happened_at": ago(24 * DAYS + 30),
        "lines": lines(&|all| all.iter().sum()),
    });
    store.execute(BookStock::delivery(&body(delivery)?)).await?;
    for (place, (to, _)) in LOCATIONS.into_iter().enumerate().skip(1) {
        let transfer = json!({
            "from": "main", "to": to, "reference": format!("VAN-{place}"),
            "happened_at": ago(24 * DAYS + 6), "lines": lines(&|all| all[place]),
        });
        store.execute(BookTransfer::new(&body(transfer)?, false)).await?;
    }
    Ok(())
}

/// A client for each system, with a token of its own.
async fn connect_systems(
    store: &Client,
    url: &str,
    directory: &Directory,
) -> Result<Vec<Client>, CommandError> {
    let (earlier, mut clients) = (store.execute(ListTokens::new()).await?.tokens, Vec::new());
    for System { channel, location, .. } in SYSTEMS {
        if earlier.iter().any(|token| token.name == channel) {
            store.execute(RevokeToken::new(channel)).await?;
        }
        let (location, _) = LOCATIONS[location];
        let token = json!({
            "name": channel, "scopes": ["channel"], "channel": channel, "location": location,
        });
        let secret = store.execute(IssueToken::new(&body(token)?)).await?.secret;
        save_token(&token_file(directory, channel), &secret)?;
        clients.push(Client::new(url)?.with_token(Bearer::new(&secret)));
    }
    Ok(clients)
}

/// The web shop has yet to ship its last day, and the till in the port has mistyped a SKU.
async fn report_sales(
    clients: &[Client],
    sales: &[Sale],
    ago: impl Fn(i64) -> String,
) -> Result<(), CommandError> {
    let mistake = Sale { system: 2, hours_ago: 0, lines: vec![("MUG-BLU", 2)] };
    let mut numbers = [1000; 3];
    for Sale { system, hours_ago, lines } in sales.iter().chain([&mistake]) {
        let has_left = SYSTEMS[*system].location > 0 || *hours_ago > 24;
        let line = |&(sku, quantity): &(&str, u64)| {
            let shipped = if has_left { quantity } else { 0 };
            json!({"sku": sku, "quantity": quantity, "shipped": shipped})
        };
        let report = json!({
            "revision": 1, "happened_at": ago(*hours_ago),
            "lines": Vec::from_iter(lines.iter().map(line)),
        });
        numbers[*system] += 1;
        let reference = format!("{}:{}", SYSTEMS[*system].channel, numbers[*system]);
        clients[*system].execute(ReportChannelOrder::new(&reference, &body(report)?)).await?;
    }
    Ok(())
}

/// Whether nothing has been sold or held of the last lamp.
pub(super) async fn has_last_lamp(store: &Client) -> bool {
    let found = store.execute(GetItems::with_skus([LAST])).await;
    found.is_ok_and(|page| page.items.first().is_some_and(|lamp| lamp.available == 1))
}

/// What to try with the last lamp, with the command that kills the leader.
pub(super) fn suggestions(url: &str, directory: &Directory, kill: &str) -> String {
    let hold = |channel: &str| {
        format!(
            "  curl -X PUT {url}/v1/channel-orders/{channel}:2001/hold \\\n    \
             -H \"Authorization: Bearer $(cat '{}')\" \\\n    \
             -H 'Content-Type: application/json' \\\n    \
             -d '{{\"created_at\": \"2027-01-04T09:12:44Z\", \
             \"lines\": [{{\"sku\": \"{LAST}\", \"quantity\": 1}}]}}'",
            token_file(directory, channel).display()
        )
    };
    format!(
        "A till has sold a mistyped SKU, which you can mend there.\n\n\
         One brass lamp is left. The web shop holds it for a customer who is paying:\n{}\n\
         Kill the leader:\n  {kill}\n\
         The store still answers, and refuses that lamp to the till:\n{}\n",
        hold("web"),
        hold("till-town"),
    )
}
