//! The paths that released programs use. The code of this project names the layers instead.

#![allow(missing_docs)]

pub use crate::{
    disk::{blob, codec, level},
    persist::{snapshot, store},
    query::search,
};

macro_rules! modules {
    ($($name:ident $items:tt)*) => { $(pub mod $name { pub use crate::$items; })* };
}

modules! {
    amendments {model::{Amendment, RETURNS_MAX, Return}}
    apply_state {apply::ApplyState}
    carry_over {persist::CarryOver}
    catalog {model::{Item, LedgerRow, StockReason}}
    changes {model::{Change, ChangeAction, ChangeKind, ChangePage, Changes, Event}}
    charges {model::{Charged, ChargedLine, Charges, LineCharge, OrderCharge}}
    checkpoint {persist::{checkpoint::{DirtyPages, load, write}, page_of}, state::ItemPage}
    chunk_index {model::{customer_key, item_key, reference_key}, packed::{ChunkIndex, Indexed,
        Summaries, Summary}}
    command {model::{AbsentFields, AmendOrder, Applied, BatchOrder, BatchOutcome, BatchRefusal,
        BatchResult, CancelOrder, ChangeOrder, ChangeStock, Command, ConfirmCharged, CreateItem,
        DeleteItem, Erase, ErasedOrder, ImportOutcome, ImportRefusal, ImportStock, ImportedSums,
        ItemFlags, KeyClaim, KeyHash, LineName, OrderChange, OrdersImported, Outcome, PastChange,
        PastLine, PastOrder, PastRefusal, PatchItem, PlaceOrder, PlaceOrderLine, PlaceOrderOfBatch,
        PlaceOrders, Policy, Precondition, Proposal, PutItem, PutItems, PutItemsRow, RefundAmounts,
        RefusedLine, Rejection, ReplaceLines, ReservationChange, Reserve, ReturnUnits, StockChange,
        WrongState}}
    correction {persist::Correction}
    currency {model::Currency}
    engine {disk::{Batch, Engine, MemoryEngine, Pair, Scan, SledEngine, VALUE_BYTES_MAX, WalEngine
        as JournalEngine}}
    erasure {model::PersonalFields}
    error {Error, Result}
    filter {disk::Filter}
    fulfillment {model::{Fulfillment, OpenLine, SHIPMENTS_MAX, Shipment, StockPolicy}}
    full_order {model::{FullOrder, LineProgress, Revision}}
    history {packed::{History, Pin}, state::packed_chunks}
    history_scan {packed::CHUNKS_READ_MAX}
    idempotency {disk::level::DATED_CLAIMS, model::KeyRecord}
    ids {model::{ItemId, LogIndex, LogTimeMs, OrderId, ReservationId}}
    imported {model::Imported, packed::ImportedSpan, query::Searches}
    journal {model::EntryKind, query::journal::{Entry, ImportedPosition, JournalReader, Position}}
    key {disk::{KEY_BYTES, Key}}
    ledger {query::{LedgerCursor, LedgerPage, Movement, MovementReason}}
    metadata {model::{METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch}}
    order_listing {query::{OrderListing, OrderPage}}
    order_numbers {model::SKIPPED_NUMBER_MAX}
    orders {model::{Cancellation, LineSku, Order, OrderLine, OrderStatus, UsedFields}}
    prices {model::{LOWEST_WINDOW_MS, PriceHistory, PricePeriod, PriceSpan, Prices}}
    refunds {model::{Money, Sold, SoldLine}}
    registry {disk::level::REGISTRY, model::{REGISTRY_BYTES_MAX, Registered, Registry,
        RegistryChange}}
    reservations {model::{Reservation, ReservationStatus}}
    sequence {packed::{CHUNK_ROWS, Chunk, Sequence, SharedChunk}}
    state_hash {model::StateHash}
    tokens {model::{TOKENS_MAX, Token, TokenChange, TokenHash, TokenRefusal, Tokens}}
    verify {persist::verify::verify, state::Check}
    volume {disk::{DirVolume, MemoryVolume, NewFile, Scratch, Space, Volume, read_file, write_file}}
}
