//! What version 0.6.0 adds to `pygmy_storage`.

use pygmy_storage::model::{ChangePage, Changes, Command, Currency, LogIndex, LogTimeMs};
use pygmy_storage::query::{LedgerCursor, LedgerPage};
use std::fmt::Debug;
use std::hash::Hash;

structs! {
    open ChangePage<u64> {changes: Vec<u64>, next_after: LogIndex}
    open LedgerPage<u64> {rows: Vec<u64>, next: Option<LedgerCursor>}
}

enums! {
    growing Changes<u64> {Page {0: ChangePage<u64>}, Gone {oldest: LogIndex}}
    growing Command {SkipTime {0: LogTimeMs}}
}

traits! {
    [Clone + Debug + Eq + PartialEq + Send + Sync] for ChangePage<u64>, Changes<u64>,
        LedgerPage<u64>;
    [Hash] for Currency;
}
