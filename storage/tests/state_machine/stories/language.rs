//! The lines that a story can have.

use std::{error::Error, str::FromStr};

pub(super) const DAY_MS: u64 = 86_400_000;

#[derive(goldenscript::Command)]
pub(super) enum Line {
    /// Begins a case with a fresh store.
    Store {
        #[arg(key)]
        withhold_found: Option<bool>,
        #[arg(key)]
        shipments: Option<bool>,
        #[arg(key, many, optional)]
        stock: Vec<(String, u64)>,
    },
    /// Creates or changes a location.
    Location {
        name: String,
        #[arg(key)]
        pooled: Option<bool>,
        #[arg(key)]
        withhold_found: Option<bool>,
    },
    RemoveLocation {
        name: String,
    },
    /// Changes the settings of the lamp.
    Item {
        #[arg(key)]
        backorder_limit: Option<u64>,
        #[arg(key)]
        requires_shipping: Option<bool>,
    },
    SafetyStock {
        units: u64,
        #[arg(key)]
        at: String,
    },
    Restart,
    /// Moves the clock. The store learns the new time with its next command.
    Wait {
        span: Span,
    },
    Deliver {
        units: u32,
        #[arg(key)]
        at: String,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
        #[arg(key)]
        reference: Option<String>,
        #[arg(key)]
        new_goods: Option<bool>,
        #[arg(key)]
        order: Option<String>,
        #[arg(key, optional)]
        replace: bool,
    },
    /// Takes a delivery back.
    Undo {
        #[arg(key)]
        reference: String,
    },
    /// The units are on order.
    Expect {
        units: u32,
        #[arg(key)]
        reference: String,
    },
    /// A count of all items that sees no lamp, while the books have none there.
    FullCount {
        #[arg(key)]
        at: String,
        #[arg(key)]
        time: Time,
    },
    /// Counts the shelves that the lamp's deductions name, and finds what the books have.
    TakeSteps,
    Explain,
    Incoming,
    Count {
        units: u64,
        #[arg(key)]
        at: String,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
        #[arg(key)]
        reference: Option<String>,
        #[arg(key)]
        new_goods: Option<bool>,
    },
    /// A till has handed the units over.
    Sell {
        units: u64,
        #[arg(key)]
        at: Option<String>,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
    },
    Transfer {
        units: u32,
        #[arg(key)]
        from: String,
        #[arg(key)]
        to: String,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
        #[arg(key, optional)]
        already_moved: bool,
    },
    WriteOff {
        units: u32,
        #[arg(key)]
        at: String,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
    },
    /// Offers withheld units again.
    Dismiss {
        #[arg(key)]
        at: Option<String>,
    },
    /// An order from the pool. With a time, it was promised earlier.
    Order {
        units: u64,
        #[arg(key)]
        time: Option<Time>,
    },
    /// An order that is to be collected. With a time, it was promised earlier.
    Collect {
        units: u64,
        #[arg(key)]
        at: String,
        #[arg(key)]
        time: Option<Time>,
        #[arg(key)]
        day: Option<u64>,
    },
    /// An atomic batch with one order for each argument.
    Batch {
        #[arg(key, many, optional)]
        orders: Vec<(String, u64)>,
    },
    Ship {
        #[arg(key)]
        order: u64,
        #[arg(key)]
        at: Option<String>,
    },
    /// Takes the first shipment of an order back.
    Unship {
        #[arg(key)]
        order: u64,
    },
    Cancel {
        #[arg(key)]
        order: u64,
    },
    /// Changes the pickup location of an order.
    Move {
        #[arg(key)]
        order: u64,
        #[arg(key)]
        to: String,
    },
    Reserve {
        units: u64,
        #[arg(key)]
        ttl: Option<Span>,
    },
    PutAside {
        units: u64,
        #[arg(key)]
        at: String,
        #[arg(key)]
        ttl: Option<Span>,
    },
    Extend {
        #[arg(key)]
        reservation: u64,
        #[arg(key)]
        ttl: Span,
    },
    Confirm {
        #[arg(key)]
        reservation: u64,
    },
    Release {
        #[arg(key)]
        reservation: u64,
    },
    /// Holds units for the channel order with the number `cart`.
    Hold {
        units: u64,
        #[arg(key)]
        cart: u64,
        #[arg(key)]
        at: Option<String>,
        #[arg(key, optional)]
        in_hand: bool,
        #[arg(key)]
        reservation: Option<u64>,
        #[arg(key)]
        ttl: Option<Span>,
        #[arg(key)]
        created_ms: Option<u64>,
    },
    ReleaseHold {
        #[arg(key)]
        cart: u64,
        #[arg(key)]
        at: Option<String>,
    },
    /// Reports the whole state of a channel order.
    Report {
        units: u64,
        #[arg(key)]
        cart: u64,
        #[arg(key)]
        revision: Option<u64>,
        #[arg(key, optional)]
        shipped: u64,
        #[arg(key, optional)]
        restocked: u64,
        #[arg(key)]
        at: Option<String>,
        #[arg(key)]
        reservation: Option<u64>,
    },
    Shelves,
    Offers,
    Sales,
    Totals,
    Waiting {
        #[arg(key)]
        order: u64,
    },
    Reservation {
        id: u64,
    },
    NextExpiry,
}

/// A time of day, such as `09:30`.
#[derive(Clone, Copy)]
pub(super) struct Time {
    pub(super) since_midnight_ms: u64,
}

impl FromStr for Time {
    type Err = Box<dyn Error>;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (hours, minutes) = text.split_once(':').ok_or("write a time as 09:30")?;
        let hours: u64 = hours.parse()?;
        let minutes: u64 = minutes.parse()?;
        if hours > 23 || minutes > 59 {
            return Err("the latest time is 23:59".into());
        }
        Ok(Self { since_midnight_ms: (hours * 60 + minutes) * 60_000 })
    }
}

/// A duration, such as `3d` or `200ms`.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub(super) ms: u64,
}

impl FromStr for Span {
    type Err = Box<dyn Error>;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if let Some(days) = text.strip_suffix('d') {
            return Ok(Self { ms: days.parse::<u64>()? * DAY_MS });
        }
        let ms = text.strip_suffix("ms").ok_or("write a duration as 3d or 200ms")?;
        Ok(Self { ms: ms.parse()? })
    }
}
