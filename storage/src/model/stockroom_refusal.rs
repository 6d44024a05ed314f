//! The limits of the stockroom, and its reasons against a command.

use serde::{Deserialize, Serialize};

use super::{CODES_MAX, ItemId};

/// The most lines of a paper that one entry corrects or expects. Part of the effect of commands,
/// like the other limits here.
pub(crate) const PAPER_LINES_MAX: usize = 20_000;
/// The limits of all open counts together.
pub(crate) const COUNT_PARTS_MAX: usize = 1000;
pub(crate) const COUNT_LINES_MAX: usize = 500_000;

/// Why the stockroom refuses a command. Variants are only ever appended.
#[doc(hidden)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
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
}
