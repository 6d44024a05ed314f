//! Commands with the fields of level 17: moved texts, full counts, named orders, losses, minimums,
//! the revisions of holds, and the tokens of branches.

use pygmy_storage::model::{
    Booking, ChannelCall, Command, CreateItem, DismissedSkus, NewCodes, Proposal, PutItem,
    StockChange, StockFact, StockReason, TokenChange, TokenHash,
};
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;

use super::branches::{self, some_location};
use crate::state_machine::{Machine, at, channel_orders, locations::sheet};

const HOUR_MS: u64 = 3_600_000;

/// Two of each pause cross a limit of the rules: a day for counts, and 30 days for deliveries.
const PAUSES_MS: [u64; 3] = [13 * HOUR_MS, 13 * HOUR_MS, 16 * 24 * HOUR_MS];

/// Some are forms of one text, and the last one is the case of the barcode before it.
const TEXTS: [&str; 8] = [
    "SKU 1",
    "sku 2",
    "SKU 4",
    " SKU 4 ",
    "036000291452",
    "0036000291452",
    "2000000000015",
    "12000000000012",
];

const LOSSES: [StockReason; 4] =
    [StockReason::Damaged, StockReason::Stolen, StockReason::SentBack, StockReason::GivenAway];

pub(super) fn draw(m: &Machine, random: &mut ChaCha8Rng) -> Proposal {
    let item = random.random_range(1..4);
    let units = random.random_range(0..5);
    let now_ms = m.state().log_time_ms();
    let mut command = match random.random_range(0..40) {
        0 => return at(now_ms + PAUSES_MS.choose(random).unwrap(), Command::Tick),
        1 => Command::DismissUnknownSkus(DismissedSkus { sku: "SKU*".to_owned(), token: None }),
        2 => link(units, random),
        3 => item_without_stock(random),
        4 | 5 => item_with_code(item, units, random),
        6 => minimum(item, units, random),
        7 | 8 => loss(item, units + 1, now_ms, random),
        9 | 10 => full_count(item, units, now_ms, random),
        11 | 12 => delivery_for_order(item, units + 1, random),
        _ => return with_revision_or_branch(m, branches::draw(m, random), random),
    };
    m.view().search_reference(&mut command).unwrap();
    at(now_ms + random.random_range(0..12), command)
}

fn some_text(random: &mut ChaCha8Rng) -> String {
    (*TEXTS.choose(random).unwrap()).to_owned()
}

fn link(number: u64, random: &mut ChaCha8Rng) -> Command {
    let name = format!("phone {number}");
    let hash = TokenHash::of(&name);
    Command::ChangeToken(match random.random_bool(0.5) {
        true => TokenChange::SignIn { link: hash, hash: TokenHash::of(&format!("used {name}")) },
        false => TokenChange::Create {
            name,
            scopes: vec!["read".to_owned()],
            hash,
            ttl_ms: None,
            channel: None,
            location: None,
            link_ttl_ms: Some(24 * HOUR_MS),
        },
    })
}

fn item_without_stock(random: &mut ChaCha8Rng) -> Command {
    Command::CreateItem(CreateItem {
        title: "Created".to_owned(),
        sku: Some(some_text(random).trim().to_owned()),
        is_stock_omitted: true,
        takes: random.random_bool(0.5),
        ..CreateItem::default()
    })
}

fn item_with_code(item: u64, units: u64, random: &mut ChaCha8Rng) -> Command {
    let Command::PutItem(put) = channel_orders::put_with_sku(item, units) else { unreachable!() };
    let codes = Some(NewCodes::Added(vec![some_text(random)]));
    Command::PutItem(PutItem { codes, takes: random.random_bool(0.5), ..put })
}

fn minimum(item: u64, units: u64, random: &mut ChaCha8Rng) -> Command {
    let location = some_location(random);
    Command::BookStock(sheet(item, location, StockChange::Set(units), Booking::Minimum(())))
}

fn loss(item: u64, units: u64, now_ms: u64, random: &mut ChaCha8Rng) -> Command {
    let change = StockChange::Delta(-units.cast_signed());
    let mut request = sheet(item, some_location(random), change, Booking::Units);
    request.reason = *LOSSES.choose(random).unwrap();
    request.fact = StockFact::new(random.random_bool(0.5).then_some(now_ms - 100), false);
    request.fact.note = Some("in the window".to_owned());
    if random.random_bool(0.3) {
        request.lines = [((item, None), change)].into();
    }
    Command::BookStock(request)
}

/// Names one item, leaves the next one out, and asks for a recount of the third.
fn full_count(item: u64, units: u64, now_ms: u64, random: &mut ChaCha8Rng) -> Command {
    let location = some_location(random);
    let (left_out, moved) = (item % 3 + 1, (item + 1) % 3 + 1);
    let began_ms = now_ms - random.random_range(0..200);
    let mut request = sheet(item, location, StockChange::Set(2 * units), Booking::Units);
    request.lines.insert((left_out, Some(location.into())), StockChange::Set(0));
    request.fact = StockFact::new(Some(began_ms), false);
    request.fact.location = Some(location.to_owned());
    request.coverage.left_out.insert(left_out);
    request.coverage.recount.insert((moved, location.into()));
    request.coverage.last_parts.extend(random.random_bool(0.5).then_some((item, now_ms)));
    request.coverage.full_ms = Some(began_ms);
    request.coverage.end_ms = Some(now_ms);
    Command::BookStock(request)
}

/// An order to a supplier, or a delivery that names such an order.
fn delivery_for_order(item: u64, units: u64, random: &mut ChaCha8Rng) -> Command {
    let order = format!("PO-{}", random.random_range(0..2));
    let change = StockChange::Delta(units.cast_signed());
    let mut request = sheet(item, some_location(random), change, Booking::Units);
    request.reason = StockReason::Received;
    request.fact = StockFact::new(None, true);
    request.replaces = random.random_bool(0.2);
    if random.random_bool(0.4) {
        request.booking = Booking::Expected(());
        request.reference = Some(order);
    } else {
        request.reference = Some(format!("DN-{}", random.random_range(7..10)));
        request.order = Some(order);
    }
    Command::BookStock(request)
}

fn with_revision_or_branch(
    m: &Machine,
    mut proposal: Proposal,
    random: &mut ChaCha8Rng,
) -> Proposal {
    if let Command::ChannelOrder(request) = &mut proposal.command {
        let revision = m.view().index().saturating_sub(random.random_range(0..40));
        match request.call {
            ChannelCall::Hold { .. } => {
                request.hold_revision = random.random_bool(0.5).then_some(revision);
            }
            ChannelCall::Report { .. } => request.ends_hold = random.random_bool(0.3),
        }
    } else if proposal.author.location.is_some() {
        proposal.author.is_branch = random.random_bool(0.2);
    }
    proposal
}
