//! The interface of `pygmy_storage` in version 0.4.0.

use pygmy_storage::amendments::{Amendment, Return};
use pygmy_storage::apply::Effects;
use pygmy_storage::apply_state::ApplyState;
use pygmy_storage::catalog::{Item, LedgerRow, StockReason};
use pygmy_storage::changes::{Change, ChangeAction, ChangeKind, ChangePage, Changes};
use pygmy_storage::charges::{Charged, ChargedLine, Charges, LineCharge, OrderCharge};
use pygmy_storage::checkpoint::{DirtyPages, ItemPage};
use pygmy_storage::chunk_index::{ChunkIndex, Indexed, Summaries, Summary};
use pygmy_storage::codec::{Packer, Record};
use pygmy_storage::command::{AbsentFields, AmendOrder, Applied, BatchOrder, BatchOutcome,
    BatchRefusal, BatchResult, CancelOrder, ChangeStock, Command, ConfirmCharged, CreateItem,
    DeleteItem, Erase, ErasedOrder, ImportOutcome, ImportRefusal, ImportStock, KeyClaim, KeyHash,
    Outcome, PatchItem, PlaceOrder, PlaceOrderLine, PlaceOrderOfBatch, PlaceOrders, Policy,
    Precondition, Proposal, PutItem, PutItems, PutItemsRow, RefusedLine, Rejection, Reserve,
    ReturnUnits, StockChange, WrongState};
use pygmy_storage::correction::Correction;
use pygmy_storage::currency::Currency;
use pygmy_storage::engine::{Batch, Engine, JournalEngine, MemoryEngine, Pair, Scan, SledEngine};
use pygmy_storage::erasure::PersonalFields;
use pygmy_storage::filter::Filter;
use pygmy_storage::history::{History, Pin};
use pygmy_storage::idempotency::KeyRecord;
use pygmy_storage::ids::{ItemId, LogIndex, LogTimeMs, OrderId, ReservationId};
use pygmy_storage::key::Key;
use pygmy_storage::ledger::{LedgerCursor, LedgerPage, Movement, MovementReason};
use pygmy_storage::level::{Added, Level, Since};
use pygmy_storage::metadata::{Metadata, MetadataPatch};
use pygmy_storage::orders::{Cancellation, Order, OrderLine, OrderStatus, UsedFields};
use pygmy_storage::prices::{PriceHistory, PricePeriod, PriceSpan, Prices};
use pygmy_storage::query::{OrderFilter, OrderLocation, Page, UsedItemFields, View};
use pygmy_storage::refunds::{Sold, SoldLine};
use pygmy_storage::reservations::{Reservation, ReservationStatus};
use pygmy_storage::search::{Index, Listing, ListingPage, Position, QueryError, Sort, SortBy,
    SortKey, Words};
use pygmy_storage::sequence::{Chunk, Sequence, SharedChunk};
use pygmy_storage::snapshot::Header;
use pygmy_storage::state::{Packed, State};
use pygmy_storage::state_hash::StateHash;
use pygmy_storage::store::{Origin, StateStore};
use pygmy_storage::tokens::{Token, TokenChange, TokenHash, TokenRefusal, Tokens};
use pygmy_storage::verify::Check;
use pygmy_storage::volume::{DirVolume, MemoryVolume, NewFile, Scratch, Space, Volume};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{ErrorKind, Read, Write};
use std::iter::{DoubleEndedIterator, FromIterator};
use std::ops::{Range, RangeInclusive};
use std::path::Path;
use std::sync::Arc;

paths! {
    [pygmy_storage] {Error, Result, amendments, apply, apply_state, blob, catalog, changes, charges,
        checkpoint, chunk_index, codec, command, correction, currency, engine, erasure, error,
        filter, history, history_scan, idempotency, ids, key, ledger, level, metadata, orders,
        prices, query, refunds, reservations, search, sequence, snapshot, state, state_hash, store,
        tokens, verify, volume}
    [pygmy_storage::amendments] {Amendment, RETURNS_MAX, Return}
    [pygmy_storage::apply] {BATCH_REFUSALS_MAX, Effects, IMPORT_REFUSALS_MAX, apply, apply_blank}
    [pygmy_storage::apply_state] {ApplyState}
    [pygmy_storage::blob] {delete, get, put, put_new, scan}
    [pygmy_storage::catalog] {Item, LedgerRow, StockReason}
    [pygmy_storage::changes] {Change, ChangeAction, ChangeKind, ChangePage, Changes}
    [pygmy_storage::charges] {Charged, ChargedLine, Charges, LineCharge, OrderCharge}
    [pygmy_storage::checkpoint] {DirtyPages, ItemPage, load, page_of, write}
    [pygmy_storage::chunk_index] {ChunkIndex, Indexed, Summaries, Summary, customer_key, item_key,
        reference_key}
    [pygmy_storage::codec] {HEADER_BYTES, Packer, RECORD_BYTES_MAX, Record, decode, decode_form,
        encode, encode_into, hash128, hash64, hash_of, seal, seal_body, seal_for, unseal,
        unseal_body}
    [pygmy_storage::command] {AbsentFields, AmendOrder, Applied, BatchOrder, BatchOutcome,
        BatchRefusal, BatchResult, CancelOrder, ChangeStock, Command, ConfirmCharged, CreateItem,
        DeleteItem, Erase, ErasedOrder, ImportOutcome, ImportRefusal, ImportStock, KeyClaim,
        KeyHash, Outcome, PatchItem, PlaceOrder, PlaceOrderLine, PlaceOrderOfBatch, PlaceOrders,
        Policy, Precondition, Proposal, PutItem, PutItems, PutItemsRow, RefusedLine, Rejection,
        Reserve, ReturnUnits, StockChange, WrongState}
    [pygmy_storage::correction] {Correction}
    [pygmy_storage::currency] {Currency}
    [pygmy_storage::engine] {Batch, Engine, JournalEngine, MemoryEngine, Pair, Scan, SledEngine,
        VALUE_BYTES_MAX}
    [pygmy_storage::erasure] {PersonalFields}
    [pygmy_storage::error] {Error, Result}
    [pygmy_storage::filter] {Filter}
    [pygmy_storage::history] {History, Pin, packed_chunks}
    [pygmy_storage::history_scan] {CHUNKS_READ_MAX}
    [pygmy_storage::idempotency] {DATED_CLAIMS, KeyRecord}
    [pygmy_storage::ids] {ItemId, LogIndex, LogTimeMs, OrderId, ReservationId}
    [pygmy_storage::key] {KEY_BYTES, Key}
    [pygmy_storage::ledger] {LedgerCursor, LedgerPage, Movement, MovementReason}
    [pygmy_storage::level] {Added, Level, Since}
    [pygmy_storage::metadata] {METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch}
    [pygmy_storage::orders] {Cancellation, Order, OrderLine, OrderStatus, UsedFields}
    [pygmy_storage::prices] {LOWEST_WINDOW_MS, PriceHistory, PricePeriod, PriceSpan, Prices}
    [pygmy_storage::query] {OrderFilter, OrderLocation, Page, UsedItemFields, View}
    [pygmy_storage::refunds] {Sold, SoldLine}
    [pygmy_storage::reservations] {Reservation, ReservationStatus}
    [pygmy_storage::search] {Index, Listing, ListingPage, Position, QUERY_BYTES_MAX, QueryError,
        Sort, SortBy, SortKey, Words, fold}
    [pygmy_storage::sequence] {CHUNK_ROWS, Chunk, Sequence, SharedChunk}
    [pygmy_storage::snapshot] {Header, export, import, read_header, rewrite, rewrite_corrected,
        verify, verify_times}
    [pygmy_storage::state] {HASH_RING_INTERVAL, HASH_RING_LENGTH, PAGE_IDS, Packed,
        RECENT_CANCELLATIONS, RECENT_CHANGES, RECENT_LEDGER, RECENT_ORDERS, State}
    [pygmy_storage::state_hash] {StateHash}
    [pygmy_storage::store] {Origin, StateStore, build_snapshot, copy_corrected_snapshot,
        copy_snapshot, export_throttled, newest_snapshot}
    [pygmy_storage::tokens] {TOKENS_MAX, Token, TokenChange, TokenHash, TokenRefusal, Tokens}
    [pygmy_storage::verify] {Check, verify}
    [pygmy_storage::volume] {DirVolume, MemoryVolume, NewFile, Scratch, Space, Volume, read_file,
        write_file}
}

aliases! {
    pygmy_storage::Result<u64, u64> = Result<u64, u64>;
    Pair = (Vec<u8>, Vec<u8>);
    Scan<'static> = Box<dyn DoubleEndedIterator<Item = pygmy_storage::Result<Pair>> + 'static>;
    ItemId = u64;
    LogIndex = u64;
    LogTimeMs = u64;
    OrderId = u64;
    ReservationId = u64;
    MetadataPatch = BTreeMap<String, Option<String>>;
    SharedChunk<u64> = Arc<Chunk<Arc<u64>>>;
    Scratch = (Box<dyn Write + Send>, Box<dyn Read + Send>);
}

constants! {
    usize = pygmy_storage::amendments::RETURNS_MAX;
    usize = pygmy_storage::apply::BATCH_REFUSALS_MAX;
    usize = pygmy_storage::apply::IMPORT_REFUSALS_MAX;
    [ChangeKind; _] = <ChangeKind>::ALL;
    usize = pygmy_storage::codec::HEADER_BYTES;
    usize = pygmy_storage::codec::RECORD_BYTES_MAX;
    usize = pygmy_storage::engine::VALUE_BYTES_MAX;
    usize = pygmy_storage::history_scan::CHUNKS_READ_MAX;
    Level = pygmy_storage::idempotency::DATED_CLAIMS;
    usize = pygmy_storage::key::KEY_BYTES;
    Level = <Level>::FIRST;
    Level = <Level>::LATEST;
    usize = pygmy_storage::metadata::METADATA_BYTES_MAX;
    usize = pygmy_storage::metadata::METADATA_ENTRIES_MAX;
    [&str; _] = <OrderStatus>::NAMES;
    u64 = pygmy_storage::prices::LOWEST_WINDOW_MS;
    [&str; _] = <ReservationStatus>::NAMES;
    usize = pygmy_storage::search::QUERY_BYTES_MAX;
    [&'static str; _] = <Sort>::NAMES;
    u64 = pygmy_storage::sequence::CHUNK_ROWS;
    u64 = pygmy_storage::state::HASH_RING_INTERVAL;
    usize = pygmy_storage::state::HASH_RING_LENGTH;
    u64 = pygmy_storage::state::PAGE_IDS;
    u64 = pygmy_storage::state::RECENT_CANCELLATIONS;
    u64 = pygmy_storage::state::RECENT_CHANGES;
    u64 = pygmy_storage::state::RECENT_LEDGER;
    u64 = pygmy_storage::state::RECENT_ORDERS;
    usize = pygmy_storage::tokens::TOKENS_MAX;
    u64 = <Space>::RESERVE_BYTES;
}

structs! {
    open Amendment {order: OrderId, index: LogIndex, label: Option<Arc<str>>, metadata:
        Option<Metadata>, returns: Vec<Return>, erased: PersonalFields}
    open Return {lines: Vec<(ItemId, u64)>, restocked: bool, refund_cents: u64, reason:
        Option<Arc<str>>, index: LogIndex, at_ms: LogTimeMs}
    open Effects {items: Vec<(LogIndex, ItemId)>, reservations: Vec<ReservationId>, amendments:
        Vec<OrderId>, erased: Vec<OrderId>, keys: Vec<u64>}
    open Item {id: ItemId, title: Arc<str>, topic: Arc<str>, price_cents: u64, stock: u64, reserved:
        u64, received: u64, sold: u64, written_off: u64, version: LogIndex, created_index: LogIndex,
        created_ms: LogTimeMs, updated_ms: LogTimeMs, sku: Option<Arc<str>>, metadata: Metadata,
        backorder_limit: Option<u64>, owed: u64}
    open LedgerRow {item: ItemId, delta: i64, reason: StockReason, reference: Option<Arc<str>>,
        index: LogIndex, at_ms: LogTimeMs, order: Option<OrderId>}
    open Change {index: LogIndex, kind: ChangeKind, id: u64, action: ChangeAction}
    open ChangePage {changes: Vec<Change>, next_after: LogIndex}
    open Charged {lines: Vec<ChargedLine>, order: OrderCharge, total_cents: u64}
    open ChargedLine {unit_price_cents: u64, discount_cents: u64}
    open Charges {lines: Vec<LineCharge>, order: OrderCharge}
    open LineCharge {unit_price_cents: Option<u64>, discount_cents: u64}
    open OrderCharge {discount_cents: u64, shipping_cents: u64, tax_cents: u64, tax_included: bool}
    open ItemPage {items: Vec<Arc<Item>>, prices: Vec<(ItemId, Arc<PriceHistory>)>}
    open Summary {first: u64, first_ms: LogTimeMs, last_ms: LogTimeMs, filter: Filter,
        has_references: bool}
    open Record {level: Level, bytes: Vec<u8>}
    open AbsentFields {title: bool, topic: bool, price: bool}
    open AmendOrder {order: OrderId, label: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, sold: Metadata}
    open Applied {index: LogIndex, replayed: bool, outcome: Outcome}
    open BatchOrder {key: Option<KeyClaim>, order: PlaceOrder}
    open BatchOutcome {count: u32, first: OrderId, replayed: Vec<(u32, OrderId)>, refused:
        Vec<BatchRefusal>}
    open BatchRefusal {position: u32, reason: Rejection, replayed: bool}
    open CancelOrder {order: OrderId, lines: Vec<(ItemId, u64)>, placed_index: LogIndex, reason:
        Option<String>}
    open ChangeStock {item: ItemId, change: StockChange, reason: StockReason, reference:
        Option<String>, precondition: Precondition}
    open ConfirmCharged {id: ReservationId, items: Vec<ItemId>, charges: Option<Charges>,
        expected_total_cents: Option<u64>}
    open CreateItem {title: String, topic: String, price_cents: u64, stock: u64, sku:
        Option<String>, metadata: Metadata, backorder_limit: u64}
    open DeleteItem {id: ItemId, precondition: Precondition}
    open Erase {fields: PersonalFields, orders: Vec<ErasedOrder>, reservations: Vec<ReservationId>,
        keys: Vec<u64>}
    open ErasedOrder {order: OrderId, before: PersonalFields, hash_change: u128}
    open ImportOutcome {created: u32, replaced: u32, unchanged: u32, refused: u32, refusals:
        Vec<ImportRefusal>}
    open ImportRefusal {position: u32, reason: Rejection}
    open KeyClaim {key: KeyHash, fingerprint: [u8; 16], since: Option<LogIndex>, is_generated: bool}
    open KeyHash {0: [u8; 16]}
    open PatchItem {id: ItemId, title: Option<String>, topic: Option<String>, price_cents:
        Option<u64>, precondition: Precondition, sku: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, backorder_limit: Option<u64>, stock: Option<u64>}
    open PlaceOrder {lines: Vec<PlaceOrderLine>, customer: Option<String>, reference:
        Option<String>, charges: Option<Charges>, expected_total_cents: Option<u64>, metadata:
        Metadata}
    open PlaceOrderLine {item: ItemId, quantity: u64, expected_price_cents: Option<u64>, sku:
        Option<String>}
    open PlaceOrderOfBatch {batch: KeyClaim, order: PlaceOrder}
    open PlaceOrders {orders: Vec<BatchOrder>}
    open Policy {key_retention_ms: u64, key_limit: u64, restock_quantity: u64, restock_interval_ms:
        Option<u64>, change_history: u64, price_history: u64, reservation_limit: u64,
        reservation_history: u64, reservation_ttl_max_ms: u64, currency: Option<Currency>}
    open Proposal {stamp_ms: LogTimeMs, key: Option<KeyClaim>, command: Command}
    open PutItem {id: ItemId, title: String, topic: String, price_cents: u64, stock: Option<u64>,
        precondition: Precondition, sku: Option<String>, metadata: Option<Metadata>,
        backorder_limit: Option<u64>}
    open PutItems {rows: Vec<PutItemsRow>, stock: ImportStock}
    open PutItemsRow {id: ItemId, title: String, topic: String, price_cents: u64, stock:
        Option<u64>, sku: Option<String>, by_sku: bool, metadata: Option<Metadata>, backorder_limit:
        Option<u64>, absent: AbsentFields}
    open Reserve {lines: Vec<PlaceOrderLine>, ttl_ms: u64, customer: Option<String>, reference:
        Option<String>, metadata: Metadata}
    open ReturnUnits {order: OrderId, lines: Vec<(ItemId, u64)>, restock: bool, refund_cents:
        Option<u64>, reason: Option<String>, sold: Sold}
    open PersonalFields {customer: bool, reference: bool, metadata: bool}
    open KeyRecord {key: KeyHash, fingerprint: [u8; 16], outcome: Outcome, index: LogIndex, at_ms:
        LogTimeMs}
    open LedgerCursor {orders: u64, ledger: u64}
    open LedgerPage {rows: Vec<Movement>, next: Option<LedgerCursor>}
    open Movement {delta: i64, reason: MovementReason, reference: Option<Arc<str>>, order:
        Option<OrderId>, reservation: Option<ReservationId>, index: LogIndex, at_ms: LogTimeMs}
    open Cancellation {order: OrderId, reason: Option<Arc<str>>, index: LogIndex, at_ms: LogTimeMs}
    open Order {id: OrderId, lines: Vec<OrderLine>, total_cents: u64, customer: Option<Arc<str>>,
        reference: Option<Arc<str>>, index: LogIndex, placed_ms: LogTimeMs, reservation:
        Option<ReservationId>, charged: Option<Box<Charged>>, currency: Option<Currency>, metadata:
        Metadata}
    open OrderLine {item: ItemId, title: Arc<str>, quantity: u64, unit_price_cents: u64}
    open UsedFields {charged: bool, currency: bool, metadata: bool, label: bool, returns: bool}
    open PriceHistory {spans: Vec<PriceSpan>}
    open PricePeriod {price_cents: u64, from_ms: LogTimeMs, to_ms: Option<LogTimeMs>, index:
        LogIndex}
    open PriceSpan {price_cents: u64, from_ms: LogTimeMs, index: LogIndex}
    open Prices {prices: Vec<PricePeriod>, lowest_30_days_cents: Option<u64>,
        lowest_before_reduction_cents: Option<u64>}
    open OrderFilter {item: Option<ItemId>, customer: Option<String>, reference: Option<String>,
        status: Option<OrderStatus>, label: Option<String>, from_ms: Option<LogTimeMs>, to_ms:
        Option<LogTimeMs>}
    open Page<u64> {rows: Vec<Arc<u64>>, next_after: Option<u64>}
    open UsedItemFields {sku: bool, metadata: bool, backorder_limit: bool}
    open View {state: State, history: Arc<History>}
    open Sold {index: LogIndex, lines: Vec<SoldLine>, paid_cents: u64, goods_cents: u64}
    open SoldLine {item: ItemId, quantity: u64, total_cents: u64}
    open Reservation {id: ReservationId, lines: Vec<OrderLine>, total_cents: u64, status:
        ReservationStatus, customer: Option<Arc<str>>, reference: Option<Arc<str>>, index: LogIndex,
        created_ms: LogTimeMs, expires_ms: LogTimeMs, ended: Option<(LogIndex, LogTimeMs)>,
        currency: Option<Currency>, metadata: Metadata, changed: Option<LogIndex>}
    open Listing {topic: Option<String>, words: Option<Words>, in_stock: Option<bool>,
        available_below: Option<u64>, sku: Option<String>, sort: Sort}
    open ListingPage {rows: Vec<Arc<Item>>, next: Option<Position>}
    open Position {key: SortKey, id: ItemId}
    open Sort {by: SortBy, descending: bool}
    open Chunk<u64> {first: u64, rows: Vec<u64>}
    open Header {raft: Vec<u8>, applied: Option<u64>, orders: u64, items: u64, log_time_ms:
        LogTimeMs}
    open Packed {orders: u64, ledger: u64, keys: u64, generated_keys: u64, cancellations: u64,
        changes: u64}
    open StateHash {items: u128, orders: u128, ledger: u128, keys: u128, prices: u128, reservations:
        u128, cancellations: u128, changes: u128, amendments: u128}
    open Token {name: String, scopes: Vec<String>, created_ms: LogTimeMs}
    open Check {name: &'static str, counted: String, mismatches: Vec<String>}
    open Space {free_bytes: u64, total_bytes: u64}
}

enums! {
    growing pygmy_storage::Error {Io {context: String, source: std::io::Error}, Corrupt {what:
        String, detail: String}, UnknownFormat {what: String, version: u8}, TooLarge {what: String,
        bytes: usize, limit: usize}, Locked {path: String}, Failed {detail: String}, Replaced {path:
        String}, Gone {what: &'static str}}
    growing StockReason {Received, Count, Damaged, Returned, Correction, Restock, Deleted,
        Cancelled}
    growing ChangeAction {Created, Changed, Deleted, Cancelled, Confirmed, Released, Expired}
    growing ChangeKind {Item, Order, Reservation, Policy}
    growing Changes {Page {0: ChangePage}, Gone {oldest: LogIndex}}
    growing BatchResult<'static> {Ordered {0: OrderId}, Replayed {0: OrderId}, Refused {0: &'static
        BatchRefusal}, NotApplied}
    growing Command {PlaceOrder {0: PlaceOrder}, PutItem {0: PutItem}, ChangeStock {0: ChangeStock},
        Restock, SetPolicy {0: Policy}, ReserveNodeId {at_least: u64}, PlaceOrders {0: PlaceOrders},
        PlaceOrderOfBatch {0: PlaceOrderOfBatch}, CreateItem {0: CreateItem}, PatchItem {0:
        PatchItem}, DeleteItem {0: DeleteItem}, PutItems {0: PutItems}, CancelOrder {0:
        CancelOrder}, Reserve {0: Reserve}, ConfirmReservation {id: ReservationId},
        ReleaseReservation {id: ReservationId}, SetMaintenance {0: bool}, Tick, SetPolicyIf
        {version: LogIndex, policy: Policy}, RaiseLevel {0: Level}, ConfirmCharged {0:
        ConfirmCharged}, SetCurrency {0: Option<Currency>}, AmendOrder {0: AmendOrder}, ReturnUnits
        {0: ReturnUnits}, ExtendReservation {id: ReservationId, ttl_ms: u64}, Erase {0: Erase},
        ChangeToken {0: TokenChange}}
    growing ImportStock {OnlyNew, Set}
    growing Outcome {Ordered {0: OrderId}, Item {0: Arc<Item>}, Restocked {0: u64}, PolicySet,
        NodeId {0: u64}, Rejected {0: Rejection}, Batch {0: Arc<BatchOutcome>}, Deleted {item:
        ItemId, version: LogIndex}, Imported {0: Arc<ImportOutcome>}, Cancelled {0:
        Arc<Cancellation>}, Reservation {0: Arc<Reservation>}, MaintenanceSet {0: bool}, Ticked,
        Level {0: Level}, Amended {0: OrderId}, Erased {orders: u64, reservations: u64},
        TokenChanged {0: ()}}
    growing Precondition {None, Version {0: LogIndex}, Exists, Absent}
    growing RefusedLine {UnknownItem {line: u32, item: ItemId}, OutOfStock {line: u32, item: ItemId,
        requested: u64, available: u64}, PriceChanged {line: u32, item: ItemId, expected_cents: u64,
        current_cents: u64}}
    growing Rejection {UnknownItem {line: u32, item: ItemId}, OutOfStock {line: u32, item: ItemId,
        requested: u64, available: u64}, PriceChanged {line: u32, item: ItemId, expected_cents: u64,
        current_cents: u64}, VersionMismatch {current: Option<LogIndex>}, StockTooLow {item: ItemId,
        stock: u64, reserved: u64, requested: u64}, Overflow, KeyReused, WrongState {0: WrongState},
        UnknownOrder {order: OrderId}, UnknownReservation {reservation: ReservationId}, TtlTooLong
        {ttl_ms: u64, max_ms: u64}, TooManyReservations {limit: u64}, Maintenance, SkuTaken {item:
        ItemId, sku: Arc<str>}, Lines {lines: Vec<RefusedLine>}, UnknownSku {line: u32, sku:
        Arc<str>}, DiscountTooHigh {item: Option<ItemId>, discount_cents: u64, amount_cents: u64},
        TotalMismatch {expected_cents: u64, total_cents: u64}, NotReserved {item: ItemId,
        reservation: ReservationId}, MetadataTooLarge {entries: u64, bytes: u64}, NotReturnable
        {order: OrderId, item: ItemId, requested: u64, left: u64}, RefundTooHigh {refund_cents: u64,
        left_cents: u64}, TooManyReturns {order: OrderId}, Token {0: TokenRefusal}, KeyForgotten
        {since: LogIndex}}
    growing StockChange {Delta {0: i64}, Set {0: u64}}
    growing WrongState {ItemReserved {item: ItemId, reserved: u64}, OrderCancelled {order: OrderId},
        ReservationEnded {reservation: ReservationId, status: ReservationStatus}, ItemOwed {item:
        ItemId, owed: u64}}
    growing Key {Meta, ItemPage {0: u64}, Orders {0: u64}, Ledger {0: u64}, Keys {0: u64},
        OrderSummary {0: u64}, LedgerSummary {0: u64}, ReservationPage {0: u64}, Cancellations {0:
        u64}, Changes {0: u64}, AmendmentPage {0: u64}, ErasedData {0: u64}, LogEntries {0: u64},
        LogVote, LogCommitted, LogPurged}
    growing MovementReason {Sold, Stock {0: StockReason}}
    growing OrderStatus {Placed, Cancelled}
    growing OrderLocation {Missing, InMemory {0: Arc<Order>}, InHistory {row: u64, erased:
        PersonalFields}}
    growing ReservationStatus {Held, Confirmed {0: OrderId}, Released, Expired}
    growing QueryError {TooLong, TooManyWords}
    growing SortBy {Id, Title, Price, Updated}
    growing SortKey {Number {0: u64}, Text {0: String}}
    growing Origin {Empty, Checkpoint, Snapshot {damage: Vec<String>}, Lost {damage: Vec<String>}}
    growing TokenChange {Create {name: String, scopes: Vec<String>, hash: TokenHash}, Revoke {0:
        String}}
    growing TokenRefusal {Exists {0: String}, Missing {0: String}, TooMany}
}

traits! {
    [Debug + Display + std::error::Error + Send + Sync] for pygmy_storage::Error;
    [From<pygmy_storage::Error>] for std::io::Error;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        Amendment, Item, Charges, AmendOrder, ConfirmCharged, CreateItem, Erase, ImportOutcome,
        PatchItem, PlaceOrder, PlaceOrderLine, Policy, PutItem, PutItemsRow, Reserve, ReturnUnits,
        Metadata, Sold, Tokens;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Return,
        Charged, ItemPage, Summary, Applied, BatchOrder, BatchOutcome, BatchRefusal, CancelOrder,
        ChangeStock, Command, DeleteItem, ImportRefusal, Outcome, PlaceOrderOfBatch, PlaceOrders,
        Proposal, PutItems, Filter, KeyRecord, Cancellation, OrderLine, PriceHistory, Reservation,
        Chunk<u64>, Token, TokenChange;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for Effects, DirtyPages, OrderFilter,
        Listing;
    [Debug + Default + Send + Sync] for ApplyState, ChunkIndex;
    [Clone + Debug + DeserializeOwned + Eq + Indexed + PartialEq + Send + Serialize + Sync] for
        LedgerRow, Order;
    [Clone + Copy + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        StockReason, Change, ChangeAction, ChargedLine, ImportStock, KeyClaim,
        RefusedLine, StockChange, Currency, OrderStatus, PriceSpan, SoldLine, ReservationStatus;
    [Clone + Copy + Debug + DeserializeOwned + Eq + Ord + PartialEq + PartialOrd + Send + Serialize
        + Sync] for ChangeKind;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for ChangePage, Changes, Record, LedgerPage,
        Movement, Prices, Page<u64>, ListingPage, Words, Header, Origin, Check;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for LineCharge, OrderCharge, AbsentFields, Precondition, PersonalFields, UsedFields,
        StateHash;
    [Send + Sync] for Packer, Added<2>, Since<2>;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for BatchResult<'static>, Correction,
        LedgerCursor, MovementReason, PricePeriod, Space;
    [Clone + Copy + Debug + DeserializeOwned + Eq + Hash + Ord + PartialEq + PartialOrd + Send +
        Serialize + Sync] for KeyHash, TokenHash;
    [Clone + Debug + DeserializeOwned + Display + Eq + std::error::Error + PartialEq + Send +
        Serialize + Sync] for Rejection, WrongState, TokenRefusal;
    [From<RefusedLine> + From<WrongState>] for Rejection;
    [Clone + Debug + Default + Send + Sync] for Batch, Sequence<u64>, State;
    [Debug + Engine + Send + Sync] for JournalEngine, SledEngine;
    [Debug + Default + Engine + Send + Sync] for MemoryEngine;
    [Debug + Send + Sync] for History, Pin, StateStore;
    [Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for Key;
    [Clone + Copy + Debug + Default + DeserializeOwned + Display + Eq + Hash + Ord + PartialEq +
        PartialOrd + Send + Serialize + Sync] for Level;
    [FromIterator<(String, String)>] for Metadata;
    [Clone + Debug + Send + Sync] for OrderLocation, View, Index;
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for UsedItemFields, Sort,
        SortBy, Packed;
    [Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for Position, SortKey;
    [Clone + Copy + Debug + Display + Eq + std::error::Error + PartialEq + Send + Sync] for
        QueryError;
    [Debug + Send + Sync + Volume] for DirVolume;
    [Clone + Debug + Default + Send + Sync + Volume] for MemoryVolume;
}

functions! {
    (<pygmy_storage::Error>) {
        fn io(context: impl Into<String>, source: std::io::Error) -> pygmy_storage::Error;
        fn corrupt(what: impl Into<String>, detail: impl Into<String>) -> pygmy_storage::Error;
        fn is_full(this: &pygmy_storage::Error) -> bool;
        fn is_missing(this: &pygmy_storage::Error) -> bool;
        fn bad_sector_as_damage(this: pygmy_storage::Error) -> pygmy_storage::Error;
        fn is_damage(this: &pygmy_storage::Error) -> bool;
    }
    (<Amendment>) {
        fn returned(this: &Amendment, item: ItemId) -> u64;
        fn refunded_cents(this: &Amendment) -> u64;
    }
    (pygmy_storage::apply) {
        fn apply(target: &mut ApplyState, index: LogIndex, proposal: &Proposal, effects: &mut
            Effects) -> Applied;
        fn apply_blank(target: &mut ApplyState, index: LogIndex) -> ();
    }
    (<ApplyState>) {
        fn new(state: State) -> ApplyState;
        fn state(this: &ApplyState) -> &State;
        fn set_raft(this: &mut ApplyState, bytes: Arc<[u8]>) -> ();
        fn evict_packed(this: &mut ApplyState, packed: Packed) -> ();
        fn take_title_bytes(this: &mut ApplyState, effects: &mut Effects, dirty: &mut DirtyPages) ->
            usize;
        fn key_index_is_consistent(this: &ApplyState) -> bool;
    }
    (pygmy_storage::blob) {
        fn delete(engine: &dyn Engine, batch: &mut Batch, key: Key) -> pygmy_storage::Result<()>;
        fn get(engine: &dyn Engine, key: Key) -> pygmy_storage::Result<Option<Record>>;
        fn put(engine: &dyn Engine, batch: &mut Batch, key: Key, record: &Record) ->
            pygmy_storage::Result<()>;
        fn put_new(batch: &mut Batch, key: Key, record: &Record) -> pygmy_storage::Result<()>;
        fn scan(engine: &dyn Engine, key: Key) -> impl Iterator<Item = pygmy_storage::Result<(Key,
            Record)>>;
    }
    (<Item>) {
        fn available(this: &Item) -> u64;
        fn backordered(this: &Item) -> u64;
        fn sellable(this: &Item) -> u64;
        fn is_consistent(this: &Item) -> bool;
    }
    (<StockReason>) {
        fn as_str(this: StockReason) -> &'static str;
        fn parse(name: &str) -> Option<StockReason>;
    }
    (<ChangeAction>) {
        fn as_str(this: ChangeAction) -> &'static str;
    }
    (<ChangeKind>) {
        fn as_str(this: ChangeKind) -> &'static str;
    }
    (<ChargedLine>) {
        fn total_cents(this: &ChargedLine, quantity: u64) -> Option<u64>;
    }
    (<DirtyPages>) {
        fn take(this: &mut DirtyPages, effects: &mut Effects) -> ();
        fn merge(this: &mut DirtyPages, other: DirtyPages) -> ();
        fn clear(this: &mut DirtyPages) -> ();
    }
    (pygmy_storage::checkpoint) {
        fn load(engine: &dyn Engine, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<Option<(State, Packed)>>;
        fn page_of(id: u64) -> u64;
        fn write(history: &History, state: &State, dirty: &DirtyPages, packed: Packed, throttle:
            &mut dyn FnMut()) -> pygmy_storage::Result<Packed>;
    }
    (<ChunkIndex>) {
        fn load(engine: &dyn Engine, packed: Packed, level: Level, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<ChunkIndex>;
        fn orders(this: &ChunkIndex) -> Summaries;
        fn ledger(this: &ChunkIndex) -> Summaries;
    }
    (<This as Indexed>) {
        fn chunk[This: Indexed](number: u64) -> Key;
        fn summary[This: Indexed](number: u64) -> Key;
        fn at_ms[This: Indexed](this: &This) -> LogTimeMs;
        fn add_keys[This: Indexed](this: &This, keys: &mut Vec<u64>) -> ();
        fn reference[This: Indexed](this: &This) -> Option<&str>;
    }
    (<Summary>) {
        fn of[T: Indexed](chunk: &Chunk<Arc<T>>) -> Summary;
        fn for_level[T: Indexed](chunk: &Chunk<Arc<T>>, level: Level) -> Summary;
    }
    (pygmy_storage::chunk_index) {
        fn customer_key(customer: &str) -> u64;
        fn item_key(item: ItemId) -> u64;
        fn reference_key(reference: &str) -> u64;
    }
    (<Packer>) {
        fn new() -> pygmy_storage::Result<Packer>;
        fn pack[T: Serialize + ?Sized](this: &mut Packer, value: &T) ->
            pygmy_storage::Result<Record>;
    }
    (<Record>) {
        fn of[T: Serialize + ?Sized](value: &T) -> Record;
        fn decode[T: DeserializeOwned](this: &Record, what: &str) -> pygmy_storage::Result<T>;
        fn unpack[T: DeserializeOwned](this: &Record, what: &str) -> pygmy_storage::Result<T>;
    }
    (pygmy_storage::codec) {
        fn decode['a, T: Deserialize<'a>](bytes: &'a [u8], what: &str) -> pygmy_storage::Result<T>;
        fn decode_form['a, T: Deserialize<'a>](level: Level, bytes: &'a [u8], what: &str) ->
            pygmy_storage::Result<T>;
        fn encode[T: Serialize + ?Sized](value: &T) -> Vec<u8>;
        fn encode_into[T: Serialize + ?Sized](value: &T, bytes: &mut Vec<u8>) -> Level;
        fn hash128(tag: u8, bytes: &[u8]) -> u128;
        fn hash64(tag: u8, bytes: &[u8]) -> u64;
        fn hash_of[T: Serialize + ?Sized](tag: u8, value: &T) -> u128;
        fn seal[T: Serialize + ?Sized](value: &T) -> Vec<u8>;
        fn seal_body(level: Level, body: &[u8]) -> Vec<u8>;
        fn seal_for[T: Serialize + ?Sized](reader: Level, value: &T) -> Option<Vec<u8>>;
        fn unseal[T: DeserializeOwned](bytes: &[u8], what: &str) -> pygmy_storage::Result<T>;
        fn unseal_body['a](bytes: &'a [u8], what: &str) -> pygmy_storage::Result<(Level, &'a [u8])>;
    }
    (<AbsentFields>) {
        fn any(this: AbsentFields) -> bool;
    }
    (<BatchOutcome>) {
        fn results(this: &BatchOutcome) -> impl Iterator<Item = BatchResult<'_>>;
        fn orders(this: &BatchOutcome) -> impl Iterator<Item = OrderId> + '_;
    }
    (<CancelOrder>) {
        fn of(order: &Order, reason: Option<String>) -> CancelOrder;
    }
    (<Command>) {
        fn is_allowed_in_maintenance(this: &Command) -> bool;
    }
    (<KeyClaim>) {
        const fn of(key: KeyHash, fingerprint: [u8; 16]) -> KeyClaim;
        fn new(key: &str, command: &Command) -> KeyClaim;
    }
    (<PlaceOrders>) {
        fn into_single_orders(this: PlaceOrders, key: Option<&str>) -> Vec<(Option<KeyClaim>,
            Command)>;
    }
    (<Proposal>) {
        fn encode(this: &Proposal) -> Vec<u8>;
        fn encode_parts(stamp_ms: LogTimeMs, key: Option<&KeyClaim>, command: &Command) -> Vec<u8>;
        fn decode(bytes: &[u8]) -> pygmy_storage::Result<Proposal>;
    }
    (<Rejection>) {
        fn is_recorded(this: &Rejection) -> bool;
    }
    (<Correction>) {
        fn changes_all(this: &Correction) -> bool;
    }
    (<Currency>) {
        fn parse(code: &str) -> Option<Currency>;
        fn as_str(this: &Currency) -> &str;
    }
    (<Batch>) {
        fn put(this: &mut Batch, key: impl Into<Vec<u8>>, value: Vec<u8>) -> ();
        fn delete(this: &mut Batch, key: impl Into<Vec<u8>>) -> ();
        fn is_empty(this: &Batch) -> bool;
        fn bytes(this: &Batch) -> usize;
    }
    (<This as Engine>) {
        fn get[This: Engine](this: &This, key: &[u8]) -> pygmy_storage::Result<Option<Vec<u8>>>;
        fn scan['s, This: Engine](this: &'s This, range: &RangeInclusive<[u8; 11]>) -> Scan<'s>;
        fn allocate[This: Engine](this: &This, _1: u64) -> pygmy_storage::Result<()>;
        fn write[This: Engine](this: &This, batch: Batch) -> pygmy_storage::Result<()>;
        fn sync[This: Engine](this: &This) -> pygmy_storage::Result<()>;
        fn disk_bytes[This: Engine](this: &This) -> u64;
    }
    (<JournalEngine>) {
        fn open(dir: &Path) -> pygmy_storage::Result<JournalEngine>;
    }
    (<MemoryEngine>) {
        fn new() -> MemoryEngine;
        fn power_cut(this: &MemoryEngine, kept: usize) -> ();
        fn unsynced(this: &MemoryEngine) -> usize;
        fn syncs(this: &MemoryEngine) -> u64;
        fn fail_next_syncs(this: &MemoryEngine, count: u64) -> ();
        fn hang_syncs(this: &MemoryEngine, hang: bool) -> ();
        fn set_free_bytes(this: &MemoryEngine, bytes: Option<u64>) -> ();
        fn durable_copy(this: &MemoryEngine) -> MemoryEngine;
        fn corrupt(this: &MemoryEngine, key: &[u8], value: Vec<u8>) -> ();
    }
    (<SledEngine>) {
        fn open(path: &Path, cache_bytes: u64) -> pygmy_storage::Result<SledEngine>;
    }
    (<PersonalFields>) {
        fn with(this: PersonalFields, other: PersonalFields) -> PersonalFields;
        fn any(this: PersonalFields) -> bool;
    }
    (<Filter>) {
        fn of(keys: Vec<u64>) -> Filter;
        fn may_contain(this: &Filter, key: u64) -> bool;
        fn bytes(this: &Filter) -> usize;
    }
    (<History>) {
        fn new(engine: Arc<dyn Engine>) -> History;
        fn open(engine: Arc<dyn Engine>, packed: Packed, level: Level, throttle: &mut dyn FnMut())
            -> pygmy_storage::Result<History>;
        fn check_chunk(this: &History, key: Key) -> pygmy_storage::Result<()>;
        fn damage(this: &History) -> Option<&str>;
        fn has_erased_data(this: &History) -> bool;
        fn cancellation_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<Chunk<Arc<Cancellation>>>;
        fn change_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<Option<Chunk<Change>>>;
        fn engine(this: &History) -> &Arc<dyn Engine>;
        fn index(this: &History) -> &ChunkIndex;
        fn order(this: &History, row: u64) -> pygmy_storage::Result<Arc<Order>>;
        fn order_chunk(this: &History, number: u64) -> pygmy_storage::Result<SharedChunk<Order>>;
        fn ledger_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<SharedChunk<LedgerRow>>;
    }
    (pygmy_storage::history) {
        fn packed_chunks(state: &State) -> impl Iterator<Item = Key> + Send + use<>;
    }
    (<Key>) {
        fn number(this: Key) -> u64;
        fn encode(this: Key, part: u16) -> [u8; 11];
        fn decode(bytes: &[u8]) -> Option<(Key, u16)>;
        fn family(this: Key) -> RangeInclusive<[u8; 11]>;
    }
    (<MovementReason>) {
        fn as_str(this: MovementReason) -> &'static str;
    }
    (<Added<2>>) {
        fn serialize[T: Serialize, S: Serializer](value: &T, to: S) -> pygmy_storage::Result<S::Ok,
            S::Error>;
        fn deserialize['de, T: Deserialize<'de>, D: Deserializer<'de>](from: D) ->
            pygmy_storage::Result<T, D::Error>;
    }
    (<Level>) {
        const fn new(number: u8) -> Level;
        fn allow(this: Level, number: u8, what: &str) -> pygmy_storage::Result<Level>;
        const fn number(this: Level) -> u8;
    }
    (<Since<2>>) {
        fn serialize[T: Serialize + Default + PartialEq, S: Serializer](value: &T, to: S) ->
            pygmy_storage::Result<S::Ok, S::Error>;
        fn deserialize['de, T: Deserialize<'de> + Default, D: Deserializer<'de>](from: D) ->
            pygmy_storage::Result<T, D::Error>;
    }
    (<Metadata>) {
        fn entries(this: &Metadata) -> impl Iterator<Item = (&str, &str)>;
        fn is_empty(this: &Metadata) -> bool;
        fn patched(this: &Metadata, patch: &MetadataPatch) -> Metadata;
        fn len(this: &Metadata) -> usize;
        fn bytes(this: &Metadata) -> usize;
    }
    (<Order>) {
        fn paid_cents(this: &Order) -> u64;
    }
    (<OrderStatus>) {
        fn as_str(this: OrderStatus) -> &'static str;
        fn parse(name: &str) -> Option<OrderStatus>;
    }
    (<OrderLocation>) {
        fn load(this: OrderLocation, history: &History) ->
            pygmy_storage::Result<Option<Arc<Order>>>;
    }
    (<View>) {
        fn plan_erasure(this: &View, customer: &str, fields: PersonalFields, after: Option<OrderId>)
            -> pygmy_storage::Result<(Erase, Option<OrderId>)>;
        fn ledger(this: &View, item: ItemId, before: Option<LedgerCursor>, limit: usize) ->
            pygmy_storage::Result<LedgerPage>;
        fn index(this: &View) -> LogIndex;
        fn item(this: &View, id: ItemId) -> Option<&Arc<Item>>;
        fn item_fields(this: &View) -> UsedItemFields;
        fn item_with_sku['s](this: &'s View, sku: &str) -> Option<&'s Arc<Item>>;
        fn items(this: &View, topic: Option<&str>, after: Option<ItemId>, limit: usize) ->
            Page<Item>;
        fn topics(this: &View) -> impl Iterator<Item = (&str, usize)>;
        fn order(this: &View, id: OrderId) -> pygmy_storage::Result<Option<Arc<Order>>>;
        fn cancellation(this: &View, order: OrderId) ->
            pygmy_storage::Result<Option<Arc<Cancellation>>>;
        fn cancellations_of(this: &View, orders: &[Arc<Order>]) ->
            pygmy_storage::Result<Vec<Option<Arc<Cancellation>>>>;
        fn reservation(this: &View, id: ReservationId) -> Option<&Arc<Reservation>>;
        fn reservations(this: &View, status: Option<&str>, customer: Option<&str>, after:
            Option<ReservationId>, limit: usize) -> Page<Reservation>;
        fn prices(this: &View, id: ItemId) -> Option<Prices>;
        fn changes(this: &View, after: LogIndex, limit: usize) -> pygmy_storage::Result<Changes>;
        fn change_slice(this: &View, after: LogIndex, skip: u64, limit: usize) ->
            pygmy_storage::Result<Changes>;
        fn pin(this: &View) -> pygmy_storage::Result<Pin>;
        fn orders(this: &View, filter: &OrderFilter, after: Option<OrderId>, limit: usize) ->
            pygmy_storage::Result<Page<Order>>;
        fn newest_orders(this: &View, filter: &OrderFilter, before: Option<OrderId>, limit: usize)
            -> pygmy_storage::Result<Page<Order>>;
        fn listing(this: &View, index: Option<&Index>, listing: &Listing, after: Option<&Position>,
            limit: usize) -> ListingPage;
    }
    (<Sold>) {
        fn of(order: &Order) -> Sold;
    }
    (<ReservationStatus>) {
        fn as_str(this: ReservationStatus) -> &'static str;
        fn order(this: ReservationStatus) -> Option<OrderId>;
    }
    (<Index>) {
        fn advance(before: Option<&Index>, state: &State) -> Option<Index>;
        fn bytes(this: &Index) -> usize;
        fn segments(this: &Index) -> usize;
    }
    (<Listing>) {
        fn fingerprint(this: &Listing) -> u128;
        fn accepts(this: &Listing, position: &Position) -> bool;
        fn may_be_slow(this: &Listing) -> bool;
    }
    (<Sort>) {
        fn parse(name: &str) -> Option<Sort>;
    }
    (<Words>) {
        fn parse(text: &str) -> Result<Words, QueryError>;
    }
    (pygmy_storage::search) {
        fn fold(text: &str) -> String;
    }
    (<Sequence<u64>>) {
        fn with_rows(base: u64, rows: impl IntoIterator<Item = u64>) -> Sequence<u64>;
        fn base(this: &Sequence<u64>) -> u64;
        fn next(this: &Sequence<u64>) -> u64;
        fn push(this: &mut Sequence<u64>, row: u64) -> u64;
        fn get(this: &Sequence<u64>, number: u64) -> Option<&u64>;
        fn get_mut(this: &mut Sequence<u64>, number: u64) -> Option<&mut u64>;
        fn from(this: &Sequence<u64>, number: u64) -> impl Iterator<Item = &u64>;
        fn partition_point(this: &Sequence<u64>, holds: impl Fn(&u64) -> bool) -> u64;
        fn chunks_from(this: &Sequence<u64>, number: u64) -> Range<u64>;
        fn chunk(this: &Sequence<u64>, number: u64) -> Chunk<u64>;
        fn evict_packed(this: &mut Sequence<u64>, packed: u64, keep: u64) -> ();
        fn pop(this: &mut Sequence<u64>) -> Option<(u64, u64)>;
        fn drop_below(this: &mut Sequence<u64>, number: u64) -> ();
    }
    (pygmy_storage::snapshot) {
        fn export(view: &View, out: &mut dyn Write) -> pygmy_storage::Result<u64>;
        fn import(input: &mut dyn Read, engine: &dyn Engine, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<()>;
        fn read_header(input: &mut dyn Read) -> pygmy_storage::Result<Header>;
        fn rewrite(input: &mut dyn Read, out: &mut dyn Write, raft: &[u8]) ->
            pygmy_storage::Result<u64>;
        fn rewrite_corrected(input: &mut dyn Read, out: &mut dyn Write, raft: &[u8], correction:
            Option<&Correction>) -> pygmy_storage::Result<u64>;
        fn verify(input: &mut dyn Read) -> pygmy_storage::Result<Header>;
        fn verify_times(input: &mut dyn Read, now_ms: LogTimeMs) -> pygmy_storage::Result<(Header,
            Option<Correction>)>;
    }
    (<State>) {
        fn find_order(this: &State, id: OrderId) -> OrderLocation;
        fn amendment(this: &State, order: OrderId) -> Option<&Arc<Amendment>>;
        fn status_of(this: &State, order: &Order) -> OrderStatus;
        fn order_status(this: &State, id: OrderId) -> Option<OrderStatus>;
        fn changes_are_in_memory(this: &State, after: LogIndex) -> bool;
        fn changes_complete_after(this: &State) -> LogIndex;
        fn applied(this: &State) -> Option<LogIndex>;
        fn raft(this: &State) -> &[u8];
        fn set_raft(this: &mut State, bytes: Arc<[u8]>) -> ();
        fn log_time_ms(this: &State) -> LogTimeMs;
        fn policy(this: &State) -> &Policy;
        fn policy_is_set(this: &State) -> bool;
        fn policy_index(this: &State) -> Option<LogIndex>;
        fn maintenance(this: &State) -> bool;
        fn tokens(this: &State) -> &Arc<Tokens>;
        fn level(this: &State) -> Level;
        fn has_sold_out(this: &State) -> bool;
        fn has_skus(this: &State) -> bool;
        fn order_count(this: &State) -> OrderId;
        fn order_fields(this: &State) -> UsedFields;
        fn change_count(this: &State) -> u64;
        fn item_count(this: &State) -> usize;
        fn reservation_count(this: &State) -> ReservationId;
        fn held_count(this: &State) -> u64;
        fn next_expiry_ms(this: &State) -> Option<LogTimeMs>;
        fn key_count(this: &State) -> u64;
        fn shortened_key_retention_ms(this: &State) -> Option<LogTimeMs>;
        fn state_hash(this: &State) -> u128;
        fn hash_ring(this: &State) -> impl Iterator<Item = (LogIndex, u128)> + '_;
        fn evict_packed(this: &mut State, packed: Packed) -> ();
    }
    (<StateStore>) {
        fn open(volume: Arc<dyn Volume>) -> pygmy_storage::Result<(StateStore, View, Origin)>;
        fn checkpoint(this: &mut StateStore, state: &State, dirty: &DirtyPages, throttle: &mut dyn
            FnMut()) -> pygmy_storage::Result<Packed>;
        fn install(this: &mut StateStore, file: &str, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<View>;
        fn accept_snapshot(this: &StateStore, file: &str, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<String>;
        fn import_snapshot(this: &mut StateStore, name: &str, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<View>;
        fn rebuild(this: &mut StateStore, can_replay: impl Fn(u64) -> bool) ->
            pygmy_storage::Result<Option<View>>;
        fn disk_bytes(this: &StateStore) -> u64;
    }
    (pygmy_storage::store) {
        fn build_snapshot(volume: &dyn Volume, view: &View, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<(String, u64)>;
        fn copy_corrected_snapshot(volume: &dyn Volume, from: &mut dyn Read, raft: &[u8],
            correction: Option<&Correction>, progress: &mut dyn FnMut()) ->
            pygmy_storage::Result<&'static str>;
        fn copy_snapshot(volume: &dyn Volume, from: &mut dyn Read, raft: &[u8], progress: &mut dyn
            FnMut()) -> pygmy_storage::Result<&'static str>;
        fn export_throttled(view: &View, out: &mut dyn Write, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<u64>;
        fn newest_snapshot(volume: &dyn Volume) -> pygmy_storage::Result<Option<(String, Header,
            u64)>>;
    }
    (<TokenHash>) {
        fn of(secret: &str) -> TokenHash;
    }
    (<Tokens>) {
        fn get['s](this: &'s Tokens, hash: &TokenHash) -> Option<&'s Arc<Token>>;
        fn list(this: &Tokens) -> Vec<&Token>;
    }
    (pygmy_storage::verify) {
        fn verify(view: &View) -> pygmy_storage::Result<Vec<Check>>;
    }
    (<DirVolume>) {
        fn open(root: &Path, cache_bytes: u64) -> pygmy_storage::Result<DirVolume>;
        fn exists(root: &Path) -> bool;
        fn remove_if_unused(this: &DirVolume) -> ();
        fn has_data(root: &Path) -> bool;
        fn is_locked(root: &Path) -> bool;
        fn foreign_entry(root: &Path) -> pygmy_storage::Result<Option<String>>;
    }
    (<MemoryVolume>) {
        fn new() -> MemoryVolume;
        fn power_cut(this: &MemoryVolume, kept: impl FnMut(usize) -> usize) -> ();
        fn engine(this: &MemoryVolume, name: &str) -> Option<Arc<MemoryEngine>>;
        fn set_space(this: &MemoryVolume, space: Option<Space>) -> ();
        fn fail_new_data(this: &MemoryVolume, error: Option<ErrorKind>) -> ();
        fn new_data_errors(this: &MemoryVolume) -> u64;
        fn corrupt_file(this: &MemoryVolume, name: &str, bytes: Vec<u8>) -> ();
        fn fork(this: &MemoryVolume) -> MemoryVolume;
    }
    (<This as NewFile>) {
        fn commit[This: NewFile](this: Box<This>) -> pygmy_storage::Result<()>;
    }
    (<This as Volume>) {
        fn open_engine[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<Arc<dyn
            Engine>>;
        fn open_journal[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<Arc<dyn
            Engine>>;
        fn engines[This: Volume](this: &This) -> pygmy_storage::Result<Vec<String>>;
        fn remove_engine[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<()>;
        fn create_file[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<Box<dyn
            NewFile>>;
        fn open_file[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<(Box<dyn Read +
            Send>, u64)>;
        fn files[This: Volume](this: &This) -> pygmy_storage::Result<Vec<String>>;
        fn remove_file[This: Volume](this: &This, name: &str) -> pygmy_storage::Result<()>;
        fn rename_file[This: Volume](this: &This, from: &str, to: &str) ->
            pygmy_storage::Result<()>;
        fn scratch[This: Volume](this: &This) -> pygmy_storage::Result<Scratch>;
        fn space[This: Volume](this: &This) -> pygmy_storage::Result<Option<Space>>;
        fn check[This: Volume](this: &This) -> pygmy_storage::Result<()>;
        fn location[This: Volume](this: &This) -> String;
    }
    (pygmy_storage::volume) {
        fn read_file(volume: &dyn Volume, name: &str) -> pygmy_storage::Result<Option<Vec<u8>>>;
        fn write_file(volume: &dyn Volume, name: &str, bytes: &[u8]) -> pygmy_storage::Result<()>;
    }
}
