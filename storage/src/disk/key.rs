//! The keys of the state database and of the log.
//!
//! A key is a tag byte, a number in big-endian order (so that keys sort like numbers), and the
//! number of a part, because records that are too large for one value are split (see
//! [`crate::disk::blob`]).

use std::ops::RangeInclusive;

/// The key of a record in the state database, or in the log for names with `Log`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    /// Everything without a key of its own: counters, policy, last applied entry, membership,
    /// hashes.
    Meta,
    /// The items on this page.
    ItemPage(u64),
    /// The orders of this chunk.
    Orders(u64),
    /// The ledger rows of this chunk.
    Ledger(u64),
    /// The idempotency records of this chunk.
    Keys(u64),
    /// The summary of this chunk of orders.
    OrderSummary(u64),
    /// The summary of this chunk of the ledger.
    LedgerSummary(u64),
    /// The reservations on this page.
    ReservationPage(u64),
    /// The cancellations of this chunk.
    Cancellations(u64),
    /// The changes of this chunk.
    Changes(u64),
    /// The amendments of the orders on this page.
    AmendmentPage(u64),
    /// Marks a chunk of orders that still has erased data.
    ErasedData(u64),
    /// Log entries from this index on, as many as the record holds.
    LogEntries(u64),
    /// The vote.
    LogVote,
    /// The committed log id.
    LogCommitted,
    /// The purged log id.
    LogPurged,
    /// The rows of returns in this chunk of the journal.
    Refunds(u64),
    /// The amendments on this cold page.
    Archive(u64),
    /// The summary of this cold page.
    ArchiveSummary(u64),
    /// The counts against customers' limits of the orders or reservations on this page.
    CustomerCountPage(u64),
    /// The hashes of the references in this chunk of orders.
    References(u64),
    /// The part of an open count on this page.
    CountPartPage(u64),
    /// The sales of unknown SKUs in the orders on this page.
    UnknownSalePage(u64),
    /// A piece of the sums of sales. This kind and the next two are saved in this sequence.
    SalesPiece(u64),
    /// What the pieces of this chunk of orders are derived from.
    SalesSources(u64),
    /// The state up to which the sums of sales are complete.
    SalesProgress,
}

/// Bytes of an encoded key.
pub const KEY_BYTES: usize = 11;

impl Key {
    fn parts(self) -> (u8, u64) {
        match self {
            Self::Meta => (b'm', 0),
            Self::ItemPage(page) => (b'i', page),
            Self::Orders(chunk) => (b'o', chunk),
            Self::Ledger(chunk) => (b'l', chunk),
            Self::Keys(chunk) => (b'k', chunk),
            Self::OrderSummary(chunk) => (b'O', chunk),
            Self::LedgerSummary(chunk) => (b'L', chunk),
            Self::ReservationPage(page) => (b'r', page),
            Self::Cancellations(chunk) => (b'x', chunk),
            Self::Changes(chunk) => (b'h', chunk),
            Self::AmendmentPage(page) => (b'a', page),
            Self::ErasedData(chunk) => (b'E', chunk),
            Self::LogEntries(first) => (b'e', first),
            Self::LogVote => (b'v', 0),
            Self::LogCommitted => (b'c', 0),
            Self::LogPurged => (b'p', 0),
            Self::Refunds(chunk) => (b'j', chunk),
            Self::Archive(page) => (b'z', page),
            Self::ArchiveSummary(page) => (b'Z', page),
            Self::CustomerCountPage(page) => (b'u', page),
            Self::References(chunk) => (b'R', chunk),
            Self::CountPartPage(page) => (b'n', page),
            Self::UnknownSalePage(page) => (b'w', page),
            Self::SalesPiece(number) => (b's', number),
            Self::SalesSources(chunk) => (b'S', chunk),
            Self::SalesProgress => (b'P', 0),
        }
    }

    /// The number of the page, chunk or entry.
    pub fn number(self) -> u64 {
        self.parts().1
    }

    /// The encoded key of one part of the record.
    pub fn encode(self, part: u16) -> [u8; KEY_BYTES] {
        let (tag, number) = self.parts();
        let mut bytes = [0; KEY_BYTES];
        bytes[0] = tag;
        bytes[1..9].copy_from_slice(&number.to_be_bytes());
        bytes[9..].copy_from_slice(&part.to_be_bytes());
        bytes
    }

    /// Decodes a key. `None` if it is not one of these.
    pub fn decode(bytes: &[u8]) -> Option<(Self, u16)> {
        let bytes: &[u8; KEY_BYTES] = bytes.try_into().ok()?;
        let number = u64::from_be_bytes(bytes[1..9].try_into().ok()?);
        let part = u16::from_be_bytes([bytes[9], bytes[10]]);
        let key = match bytes[0] {
            b'm' if number == 0 => Self::Meta,
            b'i' => Self::ItemPage(number),
            b'o' => Self::Orders(number),
            b'l' => Self::Ledger(number),
            b'k' => Self::Keys(number),
            b'O' => Self::OrderSummary(number),
            b'L' => Self::LedgerSummary(number),
            b'r' => Self::ReservationPage(number),
            b'x' => Self::Cancellations(number),
            b'h' => Self::Changes(number),
            b'a' => Self::AmendmentPage(number),
            b'E' => Self::ErasedData(number),
            b'e' => Self::LogEntries(number),
            b'j' => Self::Refunds(number),
            b'z' => Self::Archive(number),
            b'Z' => Self::ArchiveSummary(number),
            b'u' => Self::CustomerCountPage(number),
            b'R' => Self::References(number),
            b'n' => Self::CountPartPage(number),
            b'w' => Self::UnknownSalePage(number),
            b's' => Self::SalesPiece(number),
            b'S' => Self::SalesSources(number),
            b'P' if number == 0 => Self::SalesProgress,
            b'v' if number == 0 => Self::LogVote,
            b'c' if number == 0 => Self::LogCommitted,
            b'p' if number == 0 => Self::LogPurged,
            _ => return None,
        };
        Some((key, part))
    }

    /// The range of all keys with this key's tag.
    pub fn family(self) -> RangeInclusive<[u8; KEY_BYTES]> {
        let (tag, _) = self.parts();
        let mut first = [0; KEY_BYTES];
        let mut last = [0xff; KEY_BYTES];
        first[0] = tag;
        last[0] = tag;
        first..=last
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_sort_by_number_and_decode() {
        let keys = [
            Key::ErasedData(1),
            Key::LedgerSummary(3),
            Key::OrderSummary(2),
            Key::OrderSummary(300),
            Key::SalesProgress,
            Key::References(4),
            Key::SalesSources(4),
            Key::AmendmentPage(6),
            Key::LogCommitted,
            Key::LogEntries(7),
            Key::LogEntries(1 << 40),
            Key::Changes(8),
            Key::ItemPage(0),
            Key::ItemPage(1),
            Key::ItemPage(255),
            Key::ItemPage(256),
            Key::ItemPage(u64::MAX),
            Key::Keys(3),
            Key::Ledger(9),
            Key::Meta,
            Key::CountPartPage(3),
            Key::Orders(2),
            Key::LogPurged,
            Key::ReservationPage(5),
            Key::SalesPiece(5),
            Key::CustomerCountPage(5),
            Key::LogVote,
            Key::UnknownSalePage(2),
            Key::Cancellations(4),
        ];
        for pair in keys.windows(2) {
            assert!(pair[0].encode(u16::MAX) < pair[1].encode(0), "{pair:?}");
        }
        for key in keys {
            assert_eq!(Key::decode(&key.encode(7)), Some((key, 7)));
            assert!(key.family().contains(&key.encode(1)));
        }
        assert_eq!(Key::decode(b"y0000000000"), None);
        assert_eq!(Key::decode(b"short"), None);
    }
}
