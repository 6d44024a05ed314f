//! Numbers that identify records and places in the log.

/// An item's number. Assigned by the client or by the store.
pub type ItemId = u64;

/// An order's number. Orders are numbered from 1, in log order. Only a restore skips numbers.
pub type OrderId = u64;

/// A reservation's number. Reservations are numbered like orders.
pub type ReservationId = u64;

/// A position in the log. openraft gives the first entry index 0; as a version, 0 means "never".
pub type LogIndex = u64;

/// Log time: milliseconds since the Unix epoch, as stamped by leaders. It never decreases.
pub type LogTimeMs = u64;
