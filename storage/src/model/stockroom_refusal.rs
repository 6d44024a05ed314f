//! The limits of the stockroom, and its reasons against a command.

use serde::{Deserialize, Serialize};

use super::{CODES_MAX, ItemId, LogTimeMs};
use crate::disk::Added;

/// The most lines of a paper that one entry corrects or expects. Part of the effect of commands,
/// like the other limits here.
pub(crate) const PAPER_LINES_MAX: usize = 20_000;
/// The most deliveries that name one order for one item.
pub(crate) const NAMING_DELIVERIES_MAX: usize = 100;
/// How long a delivery or a loss is *recent*: a new paper may repeat that delivery, and a recount
/// may find the lost units.
pub(crate) const RECENT_MS: u64 = 30 * super::DAY_MS;
/// The limits of all open counts together.
pub(crate) const COUNT_PARTS_MAX: usize = 1000;
pub(crate) const COUNT_LINES_MAX: usize = 500_000;

/// Why the stockroom refuses a command. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum StockroomRefusal {
    #[error("the code {code:?} belongs to {name}")]
    CodeTaken { code: String, item: ItemId, name: String },
    #[error("an item has at most {CODES_MAX} codes, so {0:?} is one too many")]
    TooManyCodes(String),
    #[error("nothing was entered under the reference {0:?}")]
    UnknownPaper(String),
    #[error("this reference would have more than {PAPER_LINES_MAX} lines")]
    LongPaper,
    #[error("{name} cannot expect more than {limit} deliveries")]
    TooManyExpected { name: String, limit: u64 },
    #[error("this reference expects {expected} units of {name}, not {requested}")]
    ExpectedOtherwise { name: String, expected: u64, requested: u64 },
    #[error("open counts have at most {COUNT_PARTS_MAX} parts and {COUNT_LINES_MAX} lines")]
    TooManyParts,
    #[error("the parts of this count have changed meanwhile")]
    CountChanged,
    #[error("the count {0:?} is booked already, in part or whole")]
    CountBooked(String),
    #[error("{reference:?} is still open at {location}")]
    OpenAt { location: String, reference: String },
    #[error("this would also remove {name} at {location}, which seems to be of another paper")]
    OtherPaper {
        #[serde(with = "Added::<17>")]
        name: String,
        location: String,
        at_ms: LogTimeMs,
    },
    #[error("a count of {name} at {location} may have seen this transfer, so it needs its time")]
    TransferNeedsTime {
        #[serde(with = "Added::<17>")]
        name: String,
        location: String,
        counted_ms: LogTimeMs,
    },
    #[error("no goods are on order under the reference {0:?}")]
    UnknownOrder(#[serde(with = "Added::<17>")] String),
    #[error("at most {NAMING_DELIVERIES_MAX} deliveries of {0} can name one order")]
    TooManyDeliveries(#[serde(with = "Added::<17>")] String),
    #[error("this reference has brought {name} to this location long before this delivery")]
    OldDelivery {
        #[serde(with = "Added::<17>")]
        name: String,
        at_ms: LogTimeMs,
    },
}
