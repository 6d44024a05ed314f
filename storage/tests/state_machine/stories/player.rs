//! Runs the lines of a story against a store, and words the answers.

use std::error::Error;

use pygmy_storage::{
    model::{Command, Deduction, Item, Outcome, StockChange},
    query::{SalesGroup, SalesQuery},
};

use super::{
    commands::{Clock, LAMP, START_MS, command, dated, set_location},
    language::{DAY_MS, Line},
};
use crate::state_machine::{Machine, at, channel_orders, locations::shelf, sales, stock_policy};

/// The lamps of a store whose line names no stock.
const STOCK: [(&str, u64); 3] = [("main", 5), ("town", 3), ("van", 4)];
const COLUMNS_MAX: usize = 100;

#[derive(Default)]
pub(super) struct Player {
    store: Option<Store>,
}

impl goldenscript::Runner for Player {
    type Command = Line;

    fn run(&mut self, line: &Line, _: &goldenscript::Context) -> Result<String, Box<dyn Error>> {
        let mut store = match line {
            Line::Store { withhold_found, shipments, stock } => {
                Store::open(stock, *withhold_found, shipments.unwrap_or(true))
            }
            _ => self.store.take().ok_or("a story begins with `store`")?,
        };
        if matches!(line, Line::Restart) {
            store.machine = store.machine.restarted();
        }
        let answer = store.answer(line);
        store.machine.assert_consistent();
        self.store = Some(store);
        Ok(wrapped(&answer))
    }
}

struct Store {
    machine: Machine,
    clock: Clock,
    locations: Vec<String>,
}

impl Store {
    fn open(stock: &[(String, u64)], withhold_found: Option<bool>, ships: bool) -> Self {
        let usual = STOCK.map(|(name, units)| (name.to_owned(), units));
        let stock = if stock.is_empty() { &usual[..] } else { stock };
        let branches = Vec::from_iter(stock.iter().filter(|(name, _)| name != "main"));
        let at_main = stock.iter().find(|(name, _)| name == "main").map_or(0, |(_, units)| *units);

        let clock = Clock { now_ms: START_MS };
        let mut store = Self { machine: Machine::latest(), clock, locations: vec!["main".into()] };
        store.set_up(stock_policy(ships));
        if withhold_found.is_some() {
            store.set_up(set_location("main", None, withhold_found));
        }
        for (name, _) in &branches {
            store.set_up(set_location(name, None, withhold_found));
            store.locations.push(name.clone());
        }
        store.set_up(channel_orders::put_with_sku(LAMP, at_main));
        store.clock.now_ms += DAY_MS;
        for (name, units) in branches.iter().filter(|(_, units)| *units > 0) {
            let change = StockChange::Delta(i64::try_from(*units).unwrap());
            store.set_up(Command::BookStock(dated(name, change, Some(START_MS))));
        }
        store
    }

    fn set_up(&mut self, command: Command) {
        let outcome = self.apply(command);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    fn apply(&mut self, mut command: Command) -> Outcome {
        self.machine.view().search_reference(&mut command).unwrap();
        self.machine.apply(&at(self.clock.now_ms, command)).outcome
    }

    fn lamp(&self) -> &Item {
        self.machine.state().item(LAMP).unwrap()
    }

    fn answer(&mut self, line: &Line) -> String {
        if let Some(command) = command(line, &self.machine, &mut self.clock) {
            let outcome = self.apply(command);
            return self.describe(line, outcome);
        }
        if matches!(line, Line::TakeSteps) {
            self.take_steps();
        }
        let lamp = self.lamp();
        match line {
            Line::Store { .. } | Line::Restart | Line::TakeSteps => self.offer(),
            Line::Explain => self.explanation(),
            Line::Incoming => format!("incoming={}", lamp.incoming(None)),
            Line::Wait { span } => {
                self.clock.now_ms += span.ms;
                "ok".to_owned()
            }
            Line::Shelves => self.by_location(|name| shelf(&self.machine, LAMP, name)),
            Line::Sales => self.sales(),
            Line::Offers => {
                let offers = self.by_location(|name| lamp.available_at(name).into());
                format!("pool={} {offers}", lamp.available())
            }
            Line::Totals => {
                format!("on_hand={} held={} waiting={}", lamp.on_hand(), lamp.held(), lamp.waiting)
            }
            Line::Waiting { order } => self.waiting(*order),
            Line::Reservation { id } => self.reservation(*id),
            Line::NextExpiry => self.expiry(self.machine.state().next_expiry_ms().unwrap()),
            _ => unreachable!("each other line is a command"),
        }
    }

    fn take_steps(&mut self) {
        let deductions = self.lamp().deductions();
        for location in deductions.iter().flat_map(|deduction| &deduction.count_at) {
            let units = self.lamp().shelf_at(location).map_or(0, |shelf| shelf.on_hand());
            self.set_up(Command::BookStock(dated(location, StockChange::Set(units), None)));
        }
    }

    fn explanation(&self) -> String {
        let mut text = format!("on_hand={}", self.lamp().on_hand());
        for Deduction { kind, units, location, count_at } in self.lamp().deductions() {
            let at = location.map(|name| format!("@{name}")).unwrap_or_default();
            text += &format!(" - {}{at}={units}", kind.as_str());
            if !count_at.is_empty() {
                text += &format!(" (count {})", count_at.join(", "));
            }
        }
        format!("{text} = {}", self.lamp().available())
    }

    fn describe(&mut self, line: &Line, outcome: Outcome) -> String {
        match (line, outcome) {
            (_, Outcome::Rejected(why)) => format!("refused: {why}"),
            (_, Outcome::Batch(batch)) if !batch.refused.is_empty() => {
                let positions = Vec::from_iter(batch.refused.iter().map(|one| one.position));
                format!("refused: the orders at the positions {positions:?}")
            }
            (Line::Hold { .. }, Outcome::Reservation(_)) => self.offer(),
            (Line::Hold { .. }, Outcome::NothingHeld(())) => {
                format!("{} (nothing held)", self.offer())
            }
            (Line::Hold { .. }, other) => format!("{other:?}"),
            (Line::Location { name, .. }, _) if !self.locations.contains(name) => {
                self.locations.push(name.clone());
                self.offer()
            }
            _ => self.offer(),
        }
    }

    fn offer(&self) -> String {
        let available = self.lamp().available();
        match self.lamp().withheld() {
            0 => format!("available={available}"),
            withheld => format!("available={available} withheld={withheld}"),
        }
    }

    fn by_location(&self, units: impl Fn(&str) -> i128) -> String {
        let parts = self.locations.iter().map(|name| format!("{name}={}", units(name)));
        Vec::from_iter(parts).join(" ")
    }

    fn sales(&self) -> String {
        let query = SalesQuery { by_location: true, ..sales::everything() };
        let mut groups = self.machine.view().sales_report(&query).unwrap().unwrap().groups;
        groups.sort_by_key(|group| group.location.clone());
        let parts = groups.iter().map(|SalesGroup { location, sums, .. }| {
            let returned = (sums.returned > 0).then(|| format!("-{}", sums.returned));
            let name = location.as_deref().unwrap_or("none");
            format!("{name}={}{}", sums.sold, returned.unwrap_or_default())
        });
        Vec::from_iter(parts).join(" ")
    }

    fn waiting(&self, order: u64) -> String {
        let amendment = self.machine.state().amendment(order).unwrap();
        let waiting: u64 = amendment.open.iter().map(|line| line.waiting).sum();
        let place = amendment.pickup_location.as_deref().unwrap_or("pool");
        format!("waiting={waiting} at={place}")
    }

    fn reservation(&self, id: u64) -> String {
        let view = self.machine.view();
        let reservation = view.reservation(id).unwrap();
        let units: u64 = reservation.lines.iter().map(|line| line.quantity).sum();
        let short: u64 = reservation.missing.iter().map(|missing| missing.lost).sum();
        let end = match reservation.status.order() {
            Some(order) => format!("order={order}"),
            None => self.expiry(reservation.expires_ms),
        };
        format!("units={units} short={short} {end}")
    }

    fn expiry(&self, expires_ms: u64) -> String {
        match expires_ms.saturating_sub(self.clock.now_ms) {
            ms if ms >= DAY_MS && ms.is_multiple_of(DAY_MS) => {
                format!("expires_in={}d", ms / DAY_MS)
            }
            ms => format!("expires_in={ms}ms"),
        }
    }
}

/// Continues a long answer on indented lines.
fn wrapped(answer: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in answer.split(' ') {
        match lines.last_mut() {
            Some(line) if line.len() + word.len() < COLUMNS_MAX => {
                line.push(' ');
                line.push_str(word);
            }
            Some(_) => lines.push(format!("  {word}")),
            None => lines.push(word.to_owned()),
        }
    }
    lines.join("\n")
}
