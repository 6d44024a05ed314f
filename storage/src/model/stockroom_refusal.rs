//! The limits of the stockroom, and its reasons against a command.

use serde::{Deserialize, Serialize};

use super::{CODES_MAX, ItemId, LogTimeMs, NameKind, Room};
use crate::disk::Added;

/// The most lines of a paper that one entry corrects or expects. Part of the effect of commands,
/// like the other limits here.
pub(crate) const PAPER_LINES_MAX: usize = 20_000;
/// The most deliveries that name one order for one item.
pub(crate) const NAMING_DELIVERIES_MAX: usize = 100;
/// How long a delivery or a loss is *recent*: a new paper may repeat that delivery, and a recount
/// may find the lost units.
pub const RECENT_MS: u64 = 30 * super::DAY_MS;
/// The room of the locations for the parts of open counts, and for their lines.
pub(crate) const COUNT_PARTS: Room = Room { shared: 1000, own: 100 };
pub(crate) const COUNT_LINES: Room = Room { shared: 500_000, own: 50_000 };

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
    #[error(
        "open counts have at most {} parts and {} lines",
        COUNT_PARTS.shared,
        COUNT_LINES.shared
    )]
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
    #[error("{text:?} belongs to {name}, which has the {kind} {written:?}")]
    NameTaken {
        #[serde(with = "Added::<17>")]
        text: String,
        item: ItemId,
        name: String,
        kind: NameKind,
        written: String,
    },
    #[error("{0:?} is the barcode of a case of this item, so each case would count as one unit")]
    CodeOfCase(#[serde(with = "Added::<17>")] String),
    #[error(
        "the open counts of all locations are at their limit, of which {fullest} has {parts} parts \
         with {lines} lines, and {location} cannot exceed its own {} parts or {} lines",
        COUNT_PARTS.own,
        COUNT_LINES.own
    )]
    NoRoomForPart {
        #[serde(with = "Added::<17>")]
        location: String,
        fullest: String,
        parts: u64,
        lines: u64,
    },
    #[error("{name} expects {total} deliveries, {own} of them at {location}, which is too many")]
    NoRoomToExpect {
        #[serde(with = "Added::<17>")]
        name: String,
        location: String,
        total: u64,
        own: u64,
    },
    #[error("this reference is booked for {former}, whose SKU or code now belongs to {name}")]
    NameMoved {
        #[serde(with = "Added::<17>")]
        name: String,
        former: String,
        /// Whether it is a delivery or a transfer.
        is_replaceable: bool,
    },
    #[error("{sku:?} differs only in its capitals from the {kind} {written:?} of {name}")]
    OtherCapitals {
        #[serde(with = "Added::<17>")]
        sku: String,
        item: ItemId,
        name: String,
        kind: NameKind,
        written: String,
    },
    #[error("this shipment has left another shelf, and this token is for the goods at {0} only")]
    ShippedElsewhere(#[serde(with = "Added::<17>")] String),
}
