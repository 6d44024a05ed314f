//! The paths that released programs use. The code of this project names the layers instead.

#![allow(missing_docs)]

pub use crate::{
    disk::blob,
    persist::{snapshot, store},
    query::search,
};

pub mod amendments {
    pub use crate::model::{Amendment, RETURNS_MAX, Return};
}
pub mod apply_state {
    pub use crate::apply::ApplyState;
}
pub mod carry_over {
    pub use crate::persist::CarryOver;
}
pub mod catalog {
    pub use crate::model::{Item, LedgerRow, StockReason};
}
pub mod changes {
    pub use crate::model::{Change, ChangeAction, ChangeKind, ChangePage, Changes, Event};
}
pub mod charges {
    pub use crate::model::{Charged, ChargedLine, Charges, LineCharge, OrderCharge};
}
pub mod checkpoint {
    pub use crate::persist::{
        ItemPage,
        checkpoint::{DirtyPages, load, write},
        page_of,
    };
}
pub mod chunk_index {
    pub use crate::{
        model::{customer_key, item_key, reference_key},
        packed::{ChunkIndex, Indexed, Summaries, Summary},
    };
}
pub mod codec {
    pub use crate::disk::{
        Packer, Record,
        codec::{
            HEADER_BYTES, RECORD_BYTES_MAX, decode, decode_form, encode, encode_into, hash_of,
            hash64, hash128, seal, seal_body, seal_for, unseal, unseal_body,
        },
    };
}
pub mod command {
    pub use crate::model::{
        AbsentFields, AmendOrder, Applied, BatchOrder, BatchOutcome, BatchRefusal, BatchResult,
        CancelOrder, ChangeOrder, ChangeStock, Command, ConfirmCharged, CreateItem, DeleteItem,
        Erase, ErasedOrder, ImportOutcome, ImportRefusal, ImportStock, ImportedSums, ItemFlags,
        KeyClaim, KeyHash, LineName, OrderChange, OrdersImported, Outcome, PastChange, PastLine,
        PastOrder, PastRefusal, PatchItem, PlaceOrder, PlaceOrderLine, PlaceOrderOfBatch,
        PlaceOrders, Policy, Precondition, Proposal, PutItem, PutItems, PutItemsRow, RefundAmounts,
        RefusedLine, Rejection, ReplaceLines, ReservationChange, Reserve, ReturnUnits, StockChange,
        WrongState,
    };
}
pub mod correction {
    pub use crate::persist::Correction;
}
pub mod currency {
    pub use crate::model::Currency;
}
pub mod engine {
    pub use crate::disk::{
        Batch, Engine, MemoryEngine, Pair, Scan, SledEngine, VALUE_BYTES_MAX,
        WalEngine as JournalEngine,
    };
}
pub mod erasure {
    pub use crate::model::PersonalFields;
}
pub mod error {
    pub use crate::{Error, Result};
}
pub mod filter {
    pub use crate::disk::Filter;
}
pub mod fulfillment {
    pub use crate::model::{Fulfillment, OpenLine, SHIPMENTS_MAX, Shipment, StockPolicy};
}
pub mod full_order {
    pub use crate::model::{FullOrder, LineProgress, Revision};
}
pub mod history {
    pub use crate::{
        packed::{History, Pin},
        state::packed_chunks,
    };
}
pub mod history_scan {
    pub use crate::packed::CHUNKS_READ_MAX;
}
pub mod idempotency {
    pub use crate::{disk::level::DATED_CLAIMS, model::KeyRecord};
}
pub mod ids {
    pub use crate::model::{ItemId, LogIndex, LogTimeMs, OrderId, ReservationId};
}
pub mod imported {
    pub use crate::{model::Imported, packed::ImportedSpan, query::Searches};
}
pub mod journal {
    pub use crate::{
        model::EntryKind,
        query::journal::{Entry, ImportedPosition, JournalReader, Position},
    };
}
pub mod key {
    pub use crate::disk::{KEY_BYTES, Key};
}
pub mod ledger {
    pub use crate::query::{LedgerCursor, LedgerPage, Movement, MovementReason};
}
pub mod level {
    pub use crate::disk::{Added, Level, Since, level::STOCK_AND_MONEY};
}
pub mod metadata {
    pub use crate::model::{METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch};
}
pub mod order_listing {
    pub use crate::query::{OrderListing, OrderPage};
}
pub mod order_numbers {
    pub use crate::model::SKIPPED_NUMBER_MAX;
}
pub mod orders {
    pub use crate::model::{Cancellation, LineSku, Order, OrderLine, OrderStatus, UsedFields};
}
pub mod prices {
    pub use crate::model::{LOWEST_WINDOW_MS, PriceHistory, PricePeriod, PriceSpan, Prices};
}
pub mod refunds {
    pub use crate::model::{Money, Sold, SoldLine};
}
pub mod registry {
    pub use crate::{
        disk::level::REGISTRY,
        model::{REGISTRY_BYTES_MAX, Registered, Registry, RegistryChange},
    };
}
pub mod reservations {
    pub use crate::model::{Reservation, ReservationStatus};
}
pub mod sequence {
    pub use crate::packed::{CHUNK_ROWS, Chunk, Sequence, SharedChunk};
}
pub mod state_hash {
    pub use crate::model::StateHash;
}
pub mod tokens {
    pub use crate::model::{TOKENS_MAX, Token, TokenChange, TokenHash, TokenRefusal, Tokens};
}
pub mod verify {
    pub use crate::{persist::verify::verify, state::Check};
}
pub mod volume {
    pub use crate::disk::{
        DirVolume, MemoryVolume, NewFile, Scratch, Space, Volume, read_file, write_file,
    };
}
