//! Commands with the fields of level 16: pickup locations, goods in hand, doubted units, the times
//! at which channel orders were created, and the codes and papers of the stockroom.

use pygmy_storage::model::{
    Author, BookStock, Booking, ChannelCall, ChannelOrder, Command, Dismissal, KeyClaim, Location,
    OrderChange, Proposal, StockChange, StockFact, StockReason,
};
use rand::{RngExt, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;

use crate::state_machine::{
    Machine, at, channel_orders,
    locations::{NAMES, sheet},
    stockroom,
};

/// References of deliveries, some of which count as the same paper.
const DELIVERY_NOTES: [&str; 5] = ["DN-7", "dn 007", "DN-7/town", "DN-8", "DN-9"];

/// The commands that give a store its branches, and three items with SKUs.
pub(super) fn set_up(random: &mut ChaCha8Rng) -> Vec<Command> {
    let locations = NAMES.map(|name| set_location(name, random));
    let items = [1, 2, 3].map(|item| channel_orders::put_with_sku(item, 8));
    locations.into_iter().chain(items).collect()
}

pub(super) fn draw(m: &Machine, random: &mut ChaCha8Rng) -> Proposal {
    let item = random.random_range(1..4);
    let units = random.random_range(1..5);
    let command = match random.random_range(0..24) {
        0 => set_location(some_location(random), random),
        1 => dismissal(item, random),
        2 => stockroom::random(m, item, units + 1, random.random_range(0..20)),
        3 => m
            .state()
            .bookable_sales()
            .map(|sale| sale.order)
            .next()
            .map_or(Command::Tick, Command::BookUnknownSkus),
        4..8 => count_or_delivery(m, item, units, random),
        8..13 => channel_call(item, units, m.view().index(), random),
        _ => {
            let mut proposal = super::draw(m, true, random);
            add_pickup(m, &mut proposal.command, random);
            return with_key(proposal, random);
        }
    };
    let mut proposal = at(m.state().log_time_ms() + random.random_range(0..12), command);
    add_pickup(m, &mut proposal.command, random);
    proposal.author = some_author(m, random);
    let commands = std::slice::from_mut(&mut proposal.command);
    m.view().search_facts(commands, &proposal.author).unwrap();
    with_key(proposal, random)
}

pub(super) fn some_location(random: &mut ChaCha8Rng) -> &'static str {
    NAMES.choose(random).unwrap()
}

fn some_choice(random: &mut ChaCha8Rng) -> Option<bool> {
    *[None, Some(true), Some(false)].choose(random).unwrap()
}

fn some_author(m: &Machine, random: &mut ChaCha8Rng) -> Author {
    let mut author = Author::default();
    let location = some_location(random);
    if random.random_bool(0.5) && m.state().locations().find(location).is_ok() {
        author.location = Some(location.into());
    }
    author
}

fn with_key(mut proposal: Proposal, random: &mut ChaCha8Rng) -> Proposal {
    if random.random_bool(0.1) {
        let key = format!("key {}", random.random_range(0..40));
        proposal.key = Some(KeyClaim::new(&key, &proposal.command));
    }
    proposal
}

fn set_location(name: &str, random: &mut ChaCha8Rng) -> Command {
    let location = Location {
        is_pooled: name != "van",
        withholds_found: some_choice(random),
        ..Location::default()
    };
    Command::SetLocation { name: name.to_owned(), location: Some(location) }
}

fn dismissal(item: u64, random: &mut ChaCha8Rng) -> Command {
    let mut dismissal = Dismissal::from(item);
    dismissal.location = random.random_bool(0.5).then(|| some_location(random).to_owned());
    Command::DismissWithheld(dismissal)
}

fn count_or_delivery(m: &Machine, item: u64, units: u64, random: &mut ChaCha8Rng) -> Command {
    let location = some_location(random);
    let mut request: BookStock;
    if random.random_bool(0.5) {
        request = sheet(item, location, StockChange::Set(2 * units), Booking::Units);
    } else {
        request = sheet(item, location, StockChange::Delta(units.cast_signed()), Booking::Units);
        request.reason = StockReason::Received;
        request.reference = DELIVERY_NOTES.choose(random).map(|&note| note.to_owned());
    }
    let earlier_ms = m.state().log_time_ms().saturating_sub(random.random_range(0..200));
    let is_unique = request.reference.is_some() && random.random_bool(0.7);
    request.fact = StockFact::new(random.random_bool(0.4).then_some(earlier_ms), is_unique);
    request.fact.new_goods = some_choice(random);
    Command::BookStock(request)
}

/// A hold or a report. Its revision is sometimes an old one, and item 4 may have no SKU yet.
fn channel_call(item: u64, units: u64, index: u64, random: &mut ChaCha8Rng) -> Command {
    let reference = random.random_range(0..12);
    let item = if random.random_bool(0.1) { 4 } else { item };
    let shipped = random.random_range(0..=units);
    let restocked = random.random_range(0..=shipped) / 2;
    let lines = [(item, [units, shipped, restocked])].into();
    match random.random_range(0..8) {
        0 => channel_orders::hold(reference, &[].into()),
        1..4 => channel_orders::hold(reference, &lines),
        4 => channel_orders::report(reference, index / 2, &lines, false),
        _ => channel_orders::report(reference, index, &lines, false),
    }
}

/// Binds some of the promises that a command makes to a location.
fn add_pickup(m: &Machine, command: &mut Command, random: &mut ChaCha8Rng) {
    let location = random.random_bool(0.6).then(|| some_location(random).to_owned());
    match command {
        Command::Reserve(request) => request.pickup_location = location,
        Command::PlaceOrder(order) => order.pickup_location = location,
        Command::ChannelOrder(request) => add_channel_fields(m, request, location, random),
        Command::ChangeOrder(request) if matches!(request.change, OrderChange::Patch { .. }) => {
            request.pickup_location = Some(location);
            request.change =
                OrderChange::Patch { label: None, metadata: None, customer: None, reference: None };
            request.reference = None;
            request.is_unique = false;
            request.happened_ms = None;
        }
        _ => {}
    }
}

fn add_channel_fields(
    m: &Machine,
    request: &mut ChannelOrder,
    location: Option<String>,
    random: &mut ChaCha8Rng,
) {
    request.pickup_location = random.random_bool(0.5).then_some(location);
    request.created_ms = *[None, None, Some(1), Some(1), Some(1), Some(2)].choose(random).unwrap();
    if random.random_bool(0.15) {
        request.reservation = m.state().reservation_count().checked_sub(random.random_range(0..4));
    }
    if let ChannelCall::Hold { lines, .. } = &request.call {
        request.is_in_hand = random.random_bool(0.3);
        for (sku, _) in lines {
            request.backorders.extend(some_choice(random).map(|accepts| (sku.clone(), accepts)));
        }
    }
}
