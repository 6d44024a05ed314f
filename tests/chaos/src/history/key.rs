//! Idempotency keys.

use std::{fmt, str::FromStr};

/// The kind of write that a key belongs to. Its letter is the first one of the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Series {
    /// Places an order.
    Buy,
    /// Creates a reservation.
    Reserve,
    /// Cancels an order.
    Cancel,
    /// Ships all units of an order.
    Ship,
    /// Refunds a cent of an order, without goods.
    Refund,
    /// Confirms a reservation.
    Confirm,
    /// Releases a reservation.
    Release,
}

impl Series {
    const ALL: [Self; 7] = [
        Self::Buy,
        Self::Reserve,
        Self::Cancel,
        Self::Ship,
        Self::Refund,
        Self::Confirm,
        Self::Release,
    ];

    fn letter(self) -> char {
        match self {
            Self::Buy => 'b',
            Self::Reserve => 'r',
            Self::Cancel => 'c',
            Self::Ship => 'h',
            Self::Refund => 'm',
            Self::Confirm => 'f',
            Self::Release => 'l',
        }
    }
}

/// An idempotency key. It is also the `reference` of the order or reservation, so that duplicates
/// are found at the end of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    /// The kind of write.
    pub series: Series,
    /// The client that uses it.
    pub client: u32,
    /// A number that the client counts up.
    pub number: u32,
}

impl fmt::Display for Key {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}{}-{}", self.series.letter(), self.client, self.number)
    }
}

impl FromStr for Key {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let letter = text.chars().next().ok_or(())?;
        let series = Series::ALL.into_iter().find(|series| series.letter() == letter).ok_or(())?;
        let (client, number) = text[1..].split_once('-').ok_or(())?;
        Ok(Self {
            series,
            client: client.parse().map_err(|_| ())?,
            number: number.parse().map_err(|_| ())?,
        })
    }
}
