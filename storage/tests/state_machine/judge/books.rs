//! The store as the world sees it: turns questions and reports into commands.

use std::collections::BTreeMap;

use pygmy_storage::{
    disk::{
        Level,
        level::{FACTS, FULL_COUNTS},
    },
    model::{
        Booking, ChangeOrder, ChannelCall, Command, EditOrder, Item, LineName, Location, NewCodes,
        OrderChange, Outcome, PlaceOrder, PutItem, RecordedSale, RefundAmounts, Rejection,
        ReportedUnits, StockChange, StockFact,
    },
};

use crate::state_machine::{
    Machine, at, bound, channel_orders, locations, plain_order, stock_policy,
};

pub(in super::super) const PLACES: [&str; 4] = ["main", "town", "port", "van"];
/// The only place whose goods are not for the web.
pub(super) const VAN: usize = 3;
const ITEM: u64 = 1;
const SKU: &str = "SKU 1";
/// A text that no item has until the office makes it a code.
const TYPO: &str = "TYPO";
/// More events than any history has.
const HOLD_EVENTS: u64 = 70;

#[derive(Debug, Clone, Copy)]
pub(super) struct Parcel {
    pub(super) at: usize,
    pub(super) time: u64,
    pub(super) shipped: u64,
    pub(super) returned: u64,
}

/// Where a customer wants the goods.
#[derive(Clone, Copy, Default)]
pub(super) struct Ask {
    pub(super) pickup: Option<usize>,
    pub(super) is_in_hand: bool,
}

/// `id` is the world's number of an order.
#[derive(Debug, Clone)]
pub(super) enum Fact {
    Delivery {
        at: usize,
        units: u64,
    },
    Transfer {
        from: usize,
        to: usize,
        units: u64,
    },
    Count {
        at: usize,
        units: u64,
    },
    /// A count of all items that sees none of this one.
    FullCount {
        at: usize,
    },
    /// The office gives the item the code [`TYPO`].
    Code,
    /// The leader books the sales of unknown SKUs that an item has now.
    CatchUp {
        id: usize,
    },
    /// A till's report of a sale under that code.
    Typo {
        id: usize,
        revision: u64,
        at: usize,
        units: u64,
    },
    Correction {
        wrong: Box<Fact>,
        right: Option<Box<Fact>>,
    },
    Receipt {
        id: usize,
        at: usize,
        units: u64,
    },
    Parcel {
        id: usize,
        parcel: Parcel,
    },
    ChannelOrder {
        id: usize,
        open: u64,
        pickup: Option<usize>,
        parcels: Vec<Parcel>,
    },
}

pub(super) struct Books {
    m: Machine,
    /// The number of the present event.
    pub(super) now: u64,
    /// The time between two events.
    pub(super) event_ms: u64,
    /// How long the present event has lasted.
    pub(super) within_ms: u64,
    /// The store's number of each order, or of its reservation.
    numbers: BTreeMap<usize, u64>,
}

impl Books {
    pub(super) fn new(level: Level, places: usize, units: u64, event_ms: u64) -> Self {
        let mut m = Machine::memory();
        m.run(Command::RaiseLevel(level));
        // The judge also shows the faults of earlier levels, which had another default.
        if !m.state().stock_policy().commits {
            assert!(m.state().level() < Level::LATEST);
            m.run(stock_policy(true));
        }
        (1..places).for_each(|at| drop(m.run(locations::set(PLACES[at], at != VAN))));
        m.run(channel_orders::put_with_sku(ITEM, units));
        let mut policy = m.state().policy().clone();
        policy.reservation_ttl_max_ms = HOLD_EVENTS * event_ms;
        m.run(Command::SetPolicy(policy));
        Self { m, now: 1, event_ms, within_ms: 0, numbers: BTreeMap::new() }
    }

    pub(super) fn set_withholding(&mut self, is_on: bool) {
        let main =
            Location { is_pooled: true, withholds_found: Some(is_on), ..Location::default() };
        self.m.run(Command::SetLocation { name: PLACES[0].to_owned(), location: Some(main) });
    }

    pub(super) fn withholds_found(&self) -> bool {
        self.m.state().locations().withholds_found(PLACES[0])
    }

    /// Whether the item's own sum leads to the units that it offers.
    pub(super) fn explains_offer(&self) -> bool {
        let deducted: u64 = self.item().deductions().iter().map(|one| one.units).sum();
        self.item().on_hand().saturating_sub(deducted) == self.on_offer()
    }

    /// Asks whether a customer may take units that they hold, and lets them go again.
    pub(super) fn allows_in_hand(&mut self, at: usize, units: u64) -> bool {
        let (id, ask) = (usize::MAX, Ask { pickup: Some(at), is_in_hand: true });
        let is_allowed = self.hold(id, true, units, ask);
        let release = ChannelCall::Hold { lines: Vec::new(), ttl_ms: 1 };
        self.run(channel_orders::call(id as u64, release)).unwrap();
        is_allowed
    }

    fn item(&self) -> &Item {
        self.m.state().item(ITEM).unwrap()
    }

    pub(super) fn shelf(&self, at: usize) -> i128 {
        self.item().units_at(PLACES[at])
    }

    pub(super) fn on_offer(&self) -> u64 {
        self.item().available()
    }

    pub(super) fn on_offer_at(&self, at: usize) -> u64 {
        self.item().available_at(PLACES[at])
    }

    /// Whether an order is told that its goods are ready.
    pub(super) fn is_ready(&self, id: usize) -> bool {
        let row = self.numbers.get(&id).and_then(|order| self.m.state().amendment(*order));
        row.is_some_and(|row| row.open.iter().all(|line| line.waiting == 0))
    }

    pub(super) fn has_pickups(&self) -> bool {
        self.m.state().level() > FACTS
    }

    pub(super) fn committed(&self) -> u64 {
        self.item().committed()
    }

    /// Lets the remaining holds expire.
    pub(super) fn close(&mut self) {
        self.now += HOLD_EVENTS + 1;
        self.run(Command::Tick).unwrap();
        self.m.assert_consistent();
    }

    fn run(&mut self, mut command: Command) -> Result<Outcome, Rejection> {
        if self.m.state().reference_index().needs_search(&command, self.m.state().level()) {
            self.m.view().search_reference(&mut command).unwrap();
        }
        match self.m.apply(&at(self.now * self.event_ms + self.within_ms, command)).outcome {
            Outcome::Rejected(reason) => Err(reason),
            outcome => Ok(outcome),
        }
    }

    fn run_for(&mut self, id: usize, command: Command) -> Result<Outcome, Rejection> {
        self.run(command).inspect(|outcome| match outcome {
            Outcome::Reservation(hold) if !hold.is_stock_only => {
                self.numbers.extend([(id, hold.id)])
            }
            Outcome::Ordered(order) | Outcome::Amended(order) => {
                self.numbers.extend([(id, *order)])
            }
            _ => {}
        })
    }

    /// Asks whether an order may have these units in all.
    pub(super) fn hold(&mut self, id: usize, is_channel: bool, units: u64, ask: Ask) -> bool {
        let (place, ttl_ms) = (ask.pickup.map(|at| PLACES[at]), HOLD_EVENTS * self.event_ms);
        let call = ChannelCall::Hold { lines: vec![(SKU.to_owned(), units)], ttl_ms };
        let command = match is_channel {
            true => bound::with(channel_orders::call(id as u64, call), |call| {
                call.pickup_location = self.has_pickups().then(|| place.map(Into::into));
                call.is_in_hand = ask.is_in_hand;
            }),
            false => bound::put_aside(ITEM, place, units, ttl_ms),
        };
        self.run_for(id, command).is_ok()
    }

    pub(super) fn move_to(&mut self, id: usize, pickup: Option<usize>) -> bool {
        self.run(bound::patch_place(self.numbers[&id], pickup.map(|at| PLACES[at]))).is_ok()
    }

    pub(super) fn confirm(&mut self, id: usize) {
        self.run_for(id, Command::ConfirmReservation { id: self.numbers[&id] }).unwrap();
    }

    fn change(&self, id: usize, change: OrderChange) -> ChangeOrder {
        ChangeOrder::new(self.numbers.get(&id).copied().unwrap_or(0), None, change)
    }

    pub(super) fn add(&mut self, id: usize, units: u64) -> bool {
        let mut edit = Box::<EditOrder>::default();
        edit.add = plain_order(&[(ITEM, units)]).lines;
        self.run(Command::ChangeOrder(self.change(id, OrderChange::Edit(edit)))).is_ok()
    }

    pub(super) fn cancel(&mut self, id: usize, units: Option<u64>) -> bool {
        let (refund, reason) = (RefundAmounts::default(), None);
        let change = match units.map(|units| vec![(LineName::Item(ITEM), units)]) {
            Some(lines) => OrderChange::CancelUnits { lines, refund, reason },
            None => OrderChange::Cancel { refund, reason },
        };
        self.run(Command::ChangeOrder(self.change(id, change))).is_ok()
    }

    /// Reports what has happened at a time.
    pub(super) fn enter(&mut self, fact: &Fact, time: u64) -> Result<(), String> {
        let (reference, happened_ms) =
            (Some(format!("event {time}")), Some(time * self.event_ms + self.within_ms));
        let sheet = |at: usize, change, booking| {
            let mut sheet = locations::sheet(ITEM, PLACES[at], change, booking);
            (sheet.reference, sheet.fact) = (reference.clone(), StockFact::new(happened_ms, true));
            Command::BookStock(sheet)
        };
        let paper = |fact: &Fact| match *fact {
            Fact::Delivery { at, units } => {
                sheet(at, StockChange::Delta(units.cast_signed()), Booking::Units)
            }
            Fact::Transfer { from, to, units } => {
                let booking = Booking::Transfer { to: PLACES[to].to_owned(), has_moved: true };
                sheet(from, StockChange::Delta(-units.cast_signed()), booking)
            }
            _ => unreachable!("{fact:?} is no paper"),
        };
        let result = match *fact {
            Fact::Delivery { .. } | Fact::Transfer { .. } => self.run(paper(fact)),
            Fact::Correction { ref wrong, ref right } => {
                let Command::BookStock(mut new) = paper(right.as_ref().unwrap_or(wrong)) else {
                    unreachable!()
                };
                // The store knows the time of the original.
                (new.replaces, new.fact.happened_ms) = (true, None);
                new.lines.retain(|_, _| right.is_some());
                self.run(Command::BookStock(new))
            }
            Fact::Count { at, units } => {
                self.run(sheet(at, StockChange::Set(units), Booking::Units))
            }
            Fact::FullCount { at } => {
                let Command::BookStock(mut count) = sheet(at, StockChange::Set(0), Booking::Units)
                else {
                    unreachable!()
                };
                let (view, counted_ms) = (self.m.view(), time * self.event_ms);
                // If the store asks for a recount, the clerk confirms the 0.
                let expected = view.expected_by_count(PLACES[at], counted_ms).unwrap();
                count.lines.retain(|_, _| expected.contains(&ITEM));
                count.fact.location = Some(PLACES[at].to_owned());
                count.coverage.full_ms = happened_ms.filter(|_| view.state.level() >= FULL_COUNTS);
                self.run(Command::BookStock(count))
            }
            Fact::Code => {
                let Command::PutItem(put) = channel_orders::put_with_sku(ITEM, 0) else {
                    unreachable!()
                };
                let codes = Some(NewCodes::Only(vec![TYPO.to_owned()]));
                self.run(Command::PutItem(PutItem { stock: None, codes, ..put }))
            }
            Fact::CatchUp { id } => self.run(Command::BookUnknownSkus(self.numbers[&id])),
            Fact::Typo { id, revision, at, units } => {
                let lines = [(TYPO.to_owned(), ReportedUnits::new(units, units, 0))].into();
                let call = ChannelCall::Report { revision, lines, is_baseline: false };
                let report = bound::with(channel_orders::call(id as u64, call), |call| {
                    let gone = [(PLACES[at].into(), i32::try_from(units).unwrap())].into();
                    call.gone.insert(TYPO.to_owned(), gone);
                    call.happened_ms = happened_ms;
                });
                self.run_for(id, report)
            }
            Fact::Receipt { id, at, units } => {
                let sale = PlaceOrder {
                    recorded: Some(RecordedSale::HandedOver),
                    unique: Some(Default::default()),
                    location: Some(PLACES[at].to_owned()),
                    reference,
                    happened_ms,
                    ..plain_order(&[(ITEM, units)])
                };
                self.run_for(id, Command::PlaceOrder(sale))
            }
            Fact::Parcel { id, parcel: Parcel { at, shipped, returned, .. } } => {
                let lines = vec![(LineName::Item(ITEM), shipped + returned)];
                let (refund, reason) = (RefundAmounts::default(), None);
                let change = match returned {
                    0 => OrderChange::RecordShipment { lines, reference: reference.clone() },
                    _ => OrderChange::Return { lines, restock: true, refund, reason },
                };
                let mut request = self.change(id, change);
                (request.reference, request.is_unique) = (reference, true);
                (request.happened_ms, request.location) = (happened_ms, Some(PLACES[at].into()));
                self.run(Command::ChangeOrder(request))
            }
            Fact::ChannelOrder { id, open, pickup, ref parcels } => {
                let report = bound::with(self.report(id, time, open, parcels), |call| {
                    let place = pickup.map(|at| PLACES[at].to_owned());
                    call.pickup_location = self.has_pickups().then_some(place);
                });
                self.run_for(id, report)
            }
        };
        match result {
            Ok(_) | Err(Rejection::AlreadyBooked(()) | Rejection::ReferenceTaken { .. }) => Ok(()),
            Err(reason) => Err(format!("{fact:?}: {reason}")),
        }
    }

    fn report(&self, id: usize, time: u64, open: u64, parcels: &[Parcel]) -> Command {
        let shipped = parcels.iter().map(|one| one.shipped).sum();
        let sums = [open + shipped, shipped, parcels.iter().map(|one| one.returned).sum()];
        let mut command = channel_orders::report(id as u64, time, &[(ITEM, sums)].into(), false);
        let Command::ChannelOrder(request) = &mut command else { unreachable!() };
        request.happened_ms = Some(time * self.event_ms);
        for one in parcels {
            let [out, back] = [one.shipped, one.returned].map(|it| i32::try_from(it).unwrap());
            let gone = request.gone.entry(SKU.to_owned()).or_default();
            *gone.entry(PLACES[one.at].into()).or_default() += out - back;
            if self.m.state().level() > FACTS {
                let units = ReportedUnits::new(0, one.shipped, one.returned);
                request.add_dated(SKU, Some(PLACES[one.at]), one.time * self.event_ms, units);
            }
        }
        command
    }
}
