//! The physical world: the units of one item, its customers, and the reports that are in the mail.

use pygmy_storage::disk::Level;

pub(super) use super::books::PLACES;
use super::books::{Ask, Books, Fact, Parcel, VAN};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Act {
    Deliver,
    Transfer {
        to: usize,
    },
    Steal,
    Count,
    /// A count of all items, which names this one only if the shelf has some.
    FullCount,
    /// Units turn up that no paper has, and all shelves are counted, beginning with `first`.
    Stocktake {
        first: usize,
    },
    /// A customer brings units to a till, and puts them back.
    AskAtTill,
    /// A till sells under a text that the item gets later. Its first report names `place`, and its
    /// second one the right location.
    SellAsTypo {
        place: usize,
    },
    SellAtTill {
        is_channel: bool,
    },
    Hold {
        is_channel: bool,
    },
    HoldToCollect {
        is_channel: bool,
    },
    Move {
        to_pool: bool,
    },
    Pay,
    AddUnits,
    RemoveUnits,
    Cancel,
    Ship,
    Return,
    /// A delivery, or with `to` a transfer, whose paper has other units and another place.
    Mistake {
        to: Option<usize>,
        place: usize,
        written: u64,
    },
}

/// An act happens as far as it can: an empty shelf gives no units.
#[derive(Debug, Clone)]
pub(super) struct Event {
    pub(super) act: Act,
    pub(super) at: usize,
    pub(super) units: u64,
    /// Chooses among the orders to which the act can happen.
    pub(super) order: usize,
    /// The number of later events that overtake each copy of its report. Without any, the report
    /// arrives after the story, and only if it is still the last one of its channel order.
    pub(super) delays: Vec<u64>,
}

/// The reports that can be late.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Late {
    All,
    /// Also, each sale asks first.
    Transfers,
}

/// The store at the beginning of a history.
#[derive(Debug, Clone, Copy)]
pub(super) struct Setup {
    pub(super) places: usize,
    pub(super) units: u64,
    /// The time between two events.
    pub(super) event_ms: u64,
    /// `None` for the default.
    pub(super) withholds_found: Option<bool>,
}

const DAY_MS: u64 = 86_400_000;

#[derive(Default)]
struct Order {
    is_channel: bool,
    /// Where its customer collects it.
    pickup: Option<usize>,
    held: u64,
    /// Paid units that have not left.
    open: u64,
    /// Whether it is a paid web order that is not cancelled.
    can_change: bool,
    parcels: Vec<Parcel>,
}

impl Order {
    fn with_customer(&self) -> u64 {
        self.parcels.iter().fold(0, |sum, one| sum + one.shipped - one.returned)
    }
}

struct Letter {
    due: u64,
    written: u64,
    fact: Fact,
}

pub(super) struct World {
    books: Books,
    late: Late,
    shelves: Vec<u64>,
    /// Since the last count of each shelf.
    stolen: Vec<u64>,
    stolen_in_all: u64,
    /// The units that have left the pool for the van, and those that the van has promised itself.
    van: [u64; 2],
    /// Whether a count has met units, present or stolen, whose arrival was not reported.
    has_surprise: bool,
    /// If found units are withheld, the time of the first such count. Present units then surprise
    /// only if they have moved since, so that two counts can have met them.
    withholds_until: Option<u64>,
    /// Whether a shop has given units up before their sale was reported. Its hold then keeps them
    /// until it expires.
    has_idle_hold: bool,
    /// The times of all counts.
    counts: Vec<u64>,
    orders: Vec<Order>,
    mail: Vec<Letter>,
    /// What a customer was refused without a reason.
    complaint: Option<String>,
}

impl World {
    pub(super) fn new(level: Level, late: Late, setup: Setup) -> Self {
        let mut books = Books::new(level, setup.places, setup.units, setup.event_ms);
        setup.withholds_found.into_iter().for_each(|is_on| books.set_withholding(is_on));
        let mut shelves = vec![0; setup.places];
        shelves[0] = setup.units;
        Self {
            withholds_until: books.withholds_found().then_some(u64::MAX),
            books,
            late,
            shelves,
            stolen: vec![0; setup.places],
            stolen_in_all: 0,
            van: [0; 2],
            has_surprise: false,
            has_idle_hold: false,
            counts: Vec::new(),
            orders: Vec::new(),
            mail: Vec::new(),
            complaint: None,
        }
    }

    /// Errors: the verdict on a wrong story.
    pub(super) fn play<'a>(mut self, all: impl Iterator<Item = &'a Event>) -> Result<(), String> {
        for event in all {
            self.books.now += 1;
            if let Some(fact) = self.happen(event) {
                self.post(&fact, &event.delays);
            }
            self.deliver_mail(self.books.now);
            if self.mail.is_empty() {
                self.judge_shelves()?;
            }
            self.judge_promises()?;
            self.judge_branches()?;
            self.judge_refusals()?;
        }
        // A return waits for its parcel, so it may need a second attempt.
        self.deliver_mail(u64::MAX);
        match self.deliver_mail(u64::MAX) {
            Some(refusal) => Err(format!("a true report is refused: {refusal}")),
            None => self.judge_books(),
        }
    }

    fn judge_promises(&self) -> Result<(), String> {
        let promised = self.orders.iter().map(|order| order.held + order.open).sum::<u64>();
        let (claimed, real) = (promised + self.books.on_offer(), self.shelves.iter().sum::<u64>());
        // A theft can break earlier promises, but excuses an offer only until it is counted.
        let excused = match self.books.on_offer() {
            // Loading the van can break them, too, and the van may sell what it has got.
            0 => self.stolen_in_all + self.van[0].min(self.van[1]),
            // In one stocktake, stolen and found units look like a transfer.
            _ if self.withholds_until.is_some_and(|time| time < u64::MAX) => self.stolen_in_all,
            _ => self.stolen.iter().sum(),
        };
        match claimed <= real + excused || self.has_surprise || self.late == Late::All {
            true => Ok(()),
            false => Err(format!("{claimed} units are promised or on offer, and {real} exist")),
        }
    }

    /// The units that customers are to collect at a place, or that are to be sent from anywhere.
    fn promised(&self, pickup: Option<usize>, units: fn(&Order) -> u64) -> u64 {
        self.orders.iter().filter(|order| order.pickup == pickup).map(units).sum()
    }

    /// While the store knows everything, no customer comes to a branch in vain.
    fn judge_branches(&self) -> Result<(), String> {
        for at in (0..self.shelves.len()).filter(|_| self.mail.is_empty()) {
            let orders = self.orders.iter().enumerate().filter(|(_, it)| it.pickup == Some(at));
            let ready = orders.filter(|(id, _)| self.books.is_ready(*id)).map(|(_, it)| it.open);
            let claimed = match self.books.on_offer_at(at) {
                0 => ready.sum(),
                offer => offer + self.promised(Some(at), |order| order.held + order.open),
            };
            if claimed > self.shelves[at] + self.stolen[at] {
                let (place, real) = (PLACES[at], self.shelves[at]);
                return Err(format!(
                    "{claimed} units are ready or on offer at {place}, not {real}"
                ));
            }
        }
        Ok(())
    }

    /// The units of each shelf as far as true reports can tell.
    fn known_units(&self) -> Vec<u64> {
        self.shelves.iter().zip(&self.stolen).map(|(units, stolen)| units + stolen).collect()
    }

    /// The units that are unpromised: in the pool, and at each place.
    fn unpromised(&self, promised: fn(&Order) -> u64) -> (u64, Vec<u64>) {
        let real = self.known_units();
        // The van keeps the units that its own customers do not need.
        let spare = |at: usize| real[at].saturating_sub(self.promised(Some(at), promised));
        let in_van = if real.len() > VAN { spare(VAN) } else { 0 };
        let in_all: u64 = self.orders.iter().map(promised).sum();
        let in_pool = (real.iter().sum::<u64>() - in_van).saturating_sub(in_all);
        let at_place = |at| if at == VAN { in_van } else { spare(at).min(in_pool) };
        (in_pool, (0..real.len()).map(at_place).collect())
    }

    fn offers(&self) -> (u64, Vec<u64>) {
        let at_places = (0..self.shelves.len()).map(|at| self.books.on_offer_at(at));
        (self.books.on_offer(), at_places.collect())
    }

    /// Once all reports have arrived, each unit that exists and is unpromised is on offer.
    fn judge_refusals(&mut self) -> Result<(), String> {
        self.complaint.take().map_or(Ok(()), Err)?;
        if !self.books.explains_offer() {
            return Err("the deductions do not add up to the offer".to_owned());
        }
        let (unpromised, offers) = (self.unpromised(|it| it.held + it.open), self.offers());
        let is_less = |(offer, units): (&u64, &u64)| offer < units;
        let withholds = offers.0 < unpromised.0 || offers.1.iter().zip(&unpromised.1).any(is_less);
        match withholds && self.mail.is_empty() && !self.has_idle_hold {
            true => Err(format!("{unpromised:?} are unpromised, and {offers:?} on offer")),
            false => Ok(()),
        }
    }

    fn judge_shelves(&self) -> Result<(), String> {
        let real = self.known_units();
        let booked = Vec::from_iter((0..real.len()).map(|at| self.books.shelf(at)));
        match real.iter().map(|units| i128::from(*units)).eq(booked.iter().copied()) {
            true => Ok(()),
            false => Err(format!("the shelves have {real:?}, and the books {booked:?}")),
        }
    }

    fn judge_books(&mut self) -> Result<(), String> {
        self.judge_shelves()?;
        self.books.close();
        let sold = self.orders.iter().map(|order| order.open).sum();
        let expected = (sold, self.unpromised(|order| order.open));
        match (self.books.committed(), self.offers()) {
            shown if shown == expected => Ok(()),
            shown => Err(format!("{expected:?} are to ship and for sale, not {shown:?}")),
        }
    }

    /// Counts a shelf, and notes whether the count meets what no store can know.
    fn count(&mut self, at: usize) -> Fact {
        let now = self.books.now;
        let arrives = |one: &&Letter| matches!(one.fact, Fact::Transfer { to, .. } if to == at);
        if let Some(last) = self.mail.iter().filter(arrives).map(|one| one.written).max() {
            self.has_surprise |=
                self.stolen[at] > 0 || self.shelves[at] > 0 && Some(last) > self.withholds_until;
            self.withholds_until = self.withholds_until.min(Some(now));
        }
        // A transfer between two counts of one day must be entered, because both may have met it.
        let event_ms = self.books.event_ms;
        let now_ms = now * event_ms + self.books.within_ms;
        let first_of_day_ms = self.counts.iter().find(|at_ms| now_ms - **at_ms <= DAY_MS);
        let is_between = |one: &Letter| {
            matches!(one.fact, Fact::Transfer { .. })
                && first_of_day_ms.is_some_and(|at_ms| *at_ms < one.written * event_ms)
        };
        self.has_surprise |= self.shelves[at] > 0 && self.mail.iter().any(is_between);
        self.counts.push(now_ms);
        self.stolen[at] = 0;
        Fact::Count { at, units: self.shelves[at] }
    }

    fn take_stock(&mut self, first: usize) {
        let places = self.shelves.len();
        for at in (first..first + places).map(|at| at % places) {
            self.books.within_ms += self.books.event_ms / 10;
            let count = self.count(at);
            self.books.enter(&count, self.books.now).unwrap();
        }
        self.books.within_ms = 0;
    }

    fn ask_at_till(&mut self, at: usize, units: u64) {
        let is_of_order =
            |one: &Letter| matches!(one.fact, Fact::ChannelOrder { .. } | Fact::Parcel { .. });
        let has_promises = self.orders.iter().any(|order| order.held + order.open > 0)
            || self.mail.iter().any(is_of_order)
            || self.has_idle_hold;
        if !self.books.allows_in_hand(at, units) && !has_promises {
            self.complaint = Some(format!("{units} units in hand are refused without a promise"));
        }
    }

    /// The first report arrives at once, and the other three steps in any sequence.
    fn sell_as_typo(&mut self, at: usize, wrong: usize, units: u64, event: &Event) -> Fact {
        let (id, now) = (self.orders.len(), self.books.now);
        self.orders.push(Order::default());
        self.shelves[at] -= units;
        self.books.enter(&Fact::Typo { id, revision: 1, at: wrong, units }, now).unwrap();
        let delay = event.order as u64;
        self.post(&Fact::Code, &[delay]);
        self.post(&Fact::CatchUp { id }, &[delay + event.units]);
        Fact::Typo { id, revision: 2, at, units }
    }

    /// Returns what there is to report.
    fn happen(&mut self, event: &Event) -> Option<Fact> {
        let (at, units) = (event.at % self.shelves.len(), event.units);
        let present = Some(units.min(self.shelves[at])).filter(|units| *units > 0);
        let choose = |fits: fn(&Order) -> bool| {
            let fitting = (0..self.orders.len()).rev().filter(|id| fits(&self.orders[*id]));
            fitting.cycle().nth(event.order)
        };
        match event.act {
            Act::Deliver => {
                self.shelves[at] += units;
                Some(Fact::Delivery { at, units })
            }
            Act::Transfer { to } => {
                let (to, units) = (to % self.shelves.len(), present?);
                self.shelves[at] -= units;
                self.shelves[to] += units;
                self.van[0] += if to == VAN && at != VAN { units } else { 0 };
                (to != at).then_some(Fact::Transfer { from: at, to, units })
            }
            Act::Mistake { to, place, written } => {
                let places = self.shelves.len();
                let (place, to) = (place % places, to.map(|to| to % places));
                let wrong = match to {
                    Some(to) => (to != place).then_some(Fact::Transfer {
                        from: place,
                        to,
                        units: written,
                    })?,
                    None => Fact::Delivery { at: place, units: written },
                };
                // Some papers are about goods that have never moved.
                let act = to.map_or(Act::Deliver, |to| Act::Transfer { to });
                let right = (event.order > 0).then(|| self.happen(&Event { act, ..event.clone() }));
                self.books.enter(&wrong, self.books.now).unwrap();
                Some(Fact::Correction { wrong: wrong.into(), right: right.flatten().map(Box::new) })
            }
            Act::Steal => {
                self.shelves[at] -= present?;
                self.stolen[at] += present?;
                self.stolen_in_all += present?;
                None
            }
            Act::Count => Some(self.count(at)),
            Act::FullCount => Some(match self.count(at) {
                Fact::Count { units: 0, .. } => Fact::FullCount { at },
                named => named,
            }),
            Act::Stocktake { first } => {
                self.mail.is_empty().then_some(())?;
                self.shelves[at] += units;
                self.take_stock(first);
                None
            }
            Act::AskAtTill => {
                self.ask_at_till(at, present?);
                None
            }
            Act::SellAsTypo { place } => {
                Some(self.sell_as_typo(at, place % self.shelves.len(), present?, event))
            }
            Act::SellAtTill { is_channel } if self.late == Late::Transfers => {
                let is_in_hand = is_channel && self.books.has_pickups();
                let ask = Ask { pickup: is_in_hand.then_some(at), is_in_hand };
                let id = self.hold(is_channel, present?, ask)?;
                self.pay(id);
                self.carry(id, at, (present?, 0))
            }
            Act::SellAtTill { is_channel } => {
                let (id, units) = (self.orders.len(), present?);
                self.orders.push(Order { is_channel, open: units, ..Order::default() });
                let report = self.carry(id, at, (units, 0));
                if is_channel { report } else { Some(Fact::Receipt { id, at, units }) }
            }
            Act::Hold { is_channel } => self.hold(is_channel, units, Ask::default()).and(None),
            Act::HoldToCollect { is_channel } => {
                self.hold(is_channel, units, Ask { pickup: Some(at), is_in_hand: false }).and(None)
            }
            Act::Move { to_pool } => {
                let (id, pickup) = (choose(|order| order.open > 0)?, (!to_pool).then_some(at));
                // A shop asks for a move, and then repeats the new place in its reports.
                let is_booked = self.mail.is_empty() && self.orders[id].can_change;
                self.orders[id].pickup =
                    (is_booked && self.books.move_to(id, pickup)).then_some(pickup)?;
                self.van[1] += if pickup == Some(VAN) { self.orders[id].open } else { 0 };
                None
            }
            Act::Pay => self.pay(choose(|order| order.held > 0)?),
            Act::Ship => {
                let id = choose(|order| order.open > 0)?;
                let at = self.orders[id].pickup.unwrap_or(at);
                let units = units.min(self.shelves[at]).min(self.orders[id].open);
                self.carry(id, at, (Some(units).filter(|units| *units > 0)?, 0))
            }
            Act::Return => {
                let id = choose(|order| order.with_customer() > 0)?;
                self.carry(id, at, (0, units.min(self.orders[id].with_customer())))
            }
            Act::AddUnits | Act::RemoveUnits | Act::Cancel => {
                self.edit(choose(|order| order.can_change)?, event)
            }
        }
    }

    fn hold(&mut self, is_channel: bool, held: u64, ask: Ask) -> Option<usize> {
        let id = self.orders.len();
        self.books.hold(id, is_channel, held, ask).then(|| {
            self.van[1] += if ask.pickup == Some(VAN) { held } else { 0 };
            self.orders.push(Order { is_channel, held, pickup: ask.pickup, ..Order::default() });
            id
        })
    }

    fn pay(&mut self, id: usize) -> Option<Fact> {
        let order = &mut self.orders[id];
        (order.open, order.held, order.can_change) = (order.held, 0, true);
        if !order.is_channel {
            self.books.confirm(id);
        }
        self.report(id)
    }

    /// The office does not know the parcels whose reports are in the mail, so it may cancel them.
    fn edit(&mut self, id: usize, &Event { act, units, .. }: &Event) -> Option<Fact> {
        let is_own =
            |one: &Letter| matches!(one.fact, Fact::ChannelOrder { id: own, .. } if own == id);
        self.has_idle_hold |= act != Act::AddUnits && self.mail.iter().any(is_own);
        let (order, books) = (&mut self.orders[id], &mut self.books);
        let open = order.open;
        let sold = order.open + order.parcels.iter().map(|one| one.shipped).sum::<u64>();
        match act {
            Act::AddUnits if order.is_channel => {
                let ask = Ask { pickup: order.pickup, is_in_hand: false };
                order.open += books.hold(id, true, sold + units, ask).then_some(units)?;
            }
            Act::AddUnits => order.open += books.add(id, units).then_some(units)?,
            Act::RemoveUnits if order.is_channel || books.cancel(id, Some(units)) => {
                order.can_change = order.is_channel || units <= order.open;
                order.open = order.open.saturating_sub(units);
            }
            Act::Cancel if order.is_channel || books.cancel(id, None) => {
                (order.open, order.can_change) = (0, false);
            }
            _ => {}
        }
        self.van[1] += if order.pickup == Some(VAN) { order.open.saturating_sub(open) } else { 0 };
        self.report(id)
    }

    /// Moves units between a shelf and a customer.
    fn carry(&mut self, id: usize, at: usize, (shipped, returned): (u64, u64)) -> Option<Fact> {
        let parcel = Parcel { at, time: self.books.now, shipped, returned };
        self.shelves[at] = self.shelves[at] + returned - shipped;
        self.orders[id].open -= shipped;
        self.orders[id].parcels.push(parcel);
        self.report(id).or(Some(Fact::Parcel { id, parcel }))
    }

    fn report(&self, id: usize) -> Option<Fact> {
        let Order { is_channel, open, pickup, ref parcels, .. } = self.orders[id];
        is_channel.then(|| Fact::ChannelOrder { id, open, pickup, parcels: parcels.clone() })
    }

    fn post(&mut self, fact: &Fact, delays: &[u64]) {
        if let Fact::ChannelOrder { id: own, .. } = fact {
            let is_own = |one: &Fact| matches!(one, Fact::ChannelOrder { id, .. } if id == own);
            self.mail.retain(|one| one.due < u64::MAX || !is_own(&one.fact));
        }
        let delays = match delays {
            _ if self.late == Late::Transfers && !matches!(fact, Fact::Transfer { .. }) => &[0],
            [] => &[u64::MAX],
            delays => delays,
        };
        let written = self.books.now;
        for due in delays.iter().map(|delay| delay.saturating_add(written)) {
            self.mail.push(Letter { due, written, fact: fact.clone() });
        }
    }

    /// Returns the first refusal. A refused report stays in the mail.
    fn deliver_mail(&mut self, until: u64) -> Option<String> {
        let mut refusals = Vec::new();
        self.mail.sort_by_key(|one| (one.due, u64::MAX - one.written));
        self.mail.retain(|Letter { due, written, fact }| {
            *due > until
                || self.books.enter(fact, *written).map_err(|why| refusals.push(why)).is_err()
        });
        refusals.into_iter().next()
    }
}
