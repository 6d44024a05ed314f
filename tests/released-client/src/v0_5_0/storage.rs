//! What version 0.5.0 adds to `pygmy_storage`.

use pygmy_storage::apply::{ApplyState, Effects};
use pygmy_storage::disk::{Added, Batch, DirVolume, Engine, Filter, Key, Level, MemoryEngine,
    MemoryVolume, NewFile, Packer, Pair, Record, Scan, Scratch, Since, SledEngine, Space, Volume,
    WalEngine};
use pygmy_storage::model::{AbsentFields, AmendOrder, Amendment, Applied, BatchOrder, BatchOutcome,
    BatchRefusal, BatchResult, CancelOrder, Cancellation, Change, ChangeAction, ChangeKind,
    ChangeOrder, ChangePage, ChangeStock, Changes, Charged, ChargedLine, Charges, Command,
    ConfirmCharged, CreateItem, Currency, DeleteItem, EntryKind, Erase, ErasedOrder, Event,
    Fulfillment, FullOrder, ImportOutcome, ImportRefusal, ImportStock, Imported, ImportedSums, Item,
    ItemFlags, ItemId, KeyClaim, KeyHash, KeyRecord, LedgerRow, LineCharge, LineName, LineProgress,
    LineSku, LogIndex, LogTimeMs, Metadata, MetadataPatch, MissingUnits, Money, OpenLine, Order,
    OrderChange, OrderCharge, OrderId, OrderLine, OrderStatus, OrdersImported, Outcome, PastChange,
    PastLine, PastOrder, PastRefusal, PatchItem, PersonalFields, PlaceOrder, PlaceOrderLine,
    PlaceOrderOfBatch, PlaceOrders, Policy, Precondition, PriceHistory, PricePeriod, PriceSpan,
    Prices, Proposal, PutItem, PutItems, PutItemsRow, RecordedSale, ReferenceSearch, RefundAmounts,
    RefundSubject, RefusedLine, Registered, Registry, RegistryChange, Rejection, ReplaceLines,
    Reservation, ReservationChange, ReservationId, ReservationStatus, Reserve, Return, ReturnUnits,
    Revision, Shipment, Sold, SoldLine, StateHash, StockChange, StockPolicy, StockReason, Token,
    TokenChange, TokenHash, TokenRefusal, Tokens, UsedFields, UsedItemFields, WrongState};
use pygmy_storage::packed::{Chunk, ChunkIndex, History, ImportedSpan, Indexed, Packed, Pin,
    Sequence, SharedChunk, Summaries, Summary};
use pygmy_storage::persist::{CarryOver, Correction};
use pygmy_storage::persist::checkpoint::DirtyPages;
use pygmy_storage::persist::snapshot::{Contents, Header};
use pygmy_storage::persist::store::{Origin, StateCopy, StateStore};
use pygmy_storage::query::{LedgerCursor, LedgerPage, Movement, MovementReason, OrderFilter,
    OrderListing, OrderLocation, OrderPage, Page, ReservationFilter, Searches, View};
use pygmy_storage::query::journal::{Entry, ImportedPosition, JournalReader};
use pygmy_storage::query::search::{Index, Listing, ListingPage, QueryError, Sort, SortBy, SortKey,
    Words};
use pygmy_storage::state::{Check, ItemPage, State};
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
    [pygmy_storage] {disk, model, packed, persist}
    [pygmy_storage::apply] {ApplyState, CHUNKS_PER_ENTRY}
    [pygmy_storage::disk] {Added, Batch, DirVolume, Engine, Error, Filter, KEY_BYTES, Key, Level,
        MemoryEngine, MemoryVolume, NewFile, Packer, Pair, Record, Result, Scan, Scratch, Since,
        SledEngine, Space, VALUE_BYTES_MAX, Volume, WalEngine, blob, codec, level, read_file,
        write_file}
    [pygmy_storage::disk::blob] {delete, get, put, put_new, scan}
    [pygmy_storage::disk::codec] {HEADER_BYTES, Packer, RECORD_BYTES_MAX, Record, decode,
        decode_form, encode, encode_into, hash128, hash64, hash_of, seal, seal_body, seal_for,
        unseal, unseal_body}
    [pygmy_storage::disk::level] {ANNOUNCEMENTS, Added, DATED_CLAIMS, DETAILED_REFUSALS,
        HEARTBEAT_AGES, Level, MEMBER_CHANGES, OVERLAPPING_IMPORTS, POST_QUANTUM_KEYS, REGISTRY,
        REMINDERS, REPLY_TIMES, SHIPPING_FLAGS, STOCK_AND_MONEY, Since}
    [pygmy_storage::model] {AbsentFields, AmendOrder, Amendment, Applied, BatchOrder, BatchOutcome,
        BatchRefusal, BatchResult, CancelOrder, Cancellation, Change, ChangeAction, ChangeKind,
        ChangeOrder, ChangePage, ChangeStock, Changes, Charged, ChargedLine, Charges, Command,
        ConfirmCharged, CreateItem, Currency, DeleteItem, EntryKind, Erase, ErasedOrder, Event,
        Fulfillment, FullOrder, ImportOutcome, ImportRefusal, ImportStock, Imported, ImportedSums,
        Item, ItemFlags, ItemId, KeyClaim, KeyHash, KeyRecord, LOWEST_WINDOW_MS, LedgerRow,
        LineCharge, LineName, LineProgress, LineSku, LogIndex, LogTimeMs, METADATA_BYTES_MAX,
        METADATA_ENTRIES_MAX, Metadata, MetadataPatch, MissingUnits, Money, OpenLine, Order,
        OrderChange, OrderCharge, OrderId, OrderLine, OrderStatus, OrdersImported, Outcome,
        PastChange, PastLine, PastOrder, PastRefusal, PatchItem, PersonalFields, PlaceOrder,
        PlaceOrderLine, PlaceOrderOfBatch, PlaceOrders, Policy, Precondition, PriceHistory,
        PricePeriod, PriceSpan, Prices, Proposal, PutItem, PutItems, PutItemsRow,
        REGISTRY_BYTES_MAX, RETURNS_MAX, RecordedSale, ReferenceSearch, RefundAmounts,
        RefundSubject, RefusedLine, Registered, Registry, RegistryChange, Rejection, ReplaceLines,
        Reservation, ReservationChange, ReservationId, ReservationStatus, Reserve, Return,
        ReturnUnits, Revision, SHIPMENTS_MAX, SKIPPED_NUMBER_MAX, Shipment, Sold, SoldLine,
        StateHash, StockChange, StockPolicy, StockReason, TOKENS_MAX, Token, TokenChange, TokenHash,
        TokenRefusal, Tokens, UsedFields, UsedItemFields, WrongState, customer_key, item_key,
        reference_key}
    [pygmy_storage::packed] {CHUNKS_READ_MAX, CHUNK_ROWS, Chunk, ChunkIndex, History, ImportedSpan,
        Indexed, Packed, Pin, Sequence, SharedChunk, Summaries, Summary}
    [pygmy_storage::persist] {CarryOver, Correction, checkpoint, page_of, snapshot, store, verify}
    [pygmy_storage::persist::checkpoint] {DirtyPages, load, write}
    [pygmy_storage::persist::snapshot] {Contents, Header, export, import, read_contents,
        read_header, rewrite, rewrite_corrected, verify, verify_checksum, verify_times}
    [pygmy_storage::persist::store] {Origin, StateCopy, StateStore, build_snapshot,
        copy_corrected_snapshot, copy_snapshot, export_throttled, newest_snapshot,
        remove_snapshots_before}
    [pygmy_storage::persist::verify] {verify}
    [pygmy_storage::query] {LedgerCursor, LedgerPage, Movement, MovementReason, OrderListing,
        OrderPage, ReservationFilter, Searches, journal, search}
    [pygmy_storage::query::journal] {Entry, ImportedPosition, JournalReader, Position}
    [pygmy_storage::query::search] {Index, Listing, ListingPage, Position, QUERY_BYTES_MAX,
        QueryError, Sort, SortBy, SortKey, Words, fold}
    [pygmy_storage::state] {Check, Effects, ItemPage, OrderLocation, packed_chunks}
}

aliases! {
    Pair = (Vec<u8>, Vec<u8>);
    Scan<'static> = Box<dyn DoubleEndedIterator<Item = pygmy_storage::Result<Pair>> + 'static>;
    Scratch = (Box<dyn Write + Send>, Box<dyn Read + Send>);
    ItemId = u64;
    LogIndex = u64;
    LogTimeMs = u64;
    MetadataPatch = BTreeMap<String, Option<String>>;
    OrderId = u64;
    ReservationId = u64;
    SharedChunk<u64> = Arc<Chunk<Arc<u64>>>;
    ImportedPosition = [u64; 3];
    pygmy_storage::query::journal::Position = [u64; 3];
}

constants! {
    usize = pygmy_storage::apply::CHUNKS_PER_ENTRY;
    usize = pygmy_storage::disk::KEY_BYTES;
    Level = <Level>::FIRST;
    Level = <Level>::LATEST;
    u64 = <Space>::RESERVE_BYTES;
    usize = pygmy_storage::disk::VALUE_BYTES_MAX;
    usize = pygmy_storage::disk::codec::HEADER_BYTES;
    usize = pygmy_storage::disk::codec::RECORD_BYTES_MAX;
    Level = pygmy_storage::disk::level::ANNOUNCEMENTS;
    Level = pygmy_storage::disk::level::DATED_CLAIMS;
    Level = pygmy_storage::disk::level::DETAILED_REFUSALS;
    Level = pygmy_storage::disk::level::HEARTBEAT_AGES;
    Level = pygmy_storage::disk::level::MEMBER_CHANGES;
    Level = pygmy_storage::disk::level::OVERLAPPING_IMPORTS;
    Level = pygmy_storage::disk::level::POST_QUANTUM_KEYS;
    Level = pygmy_storage::disk::level::REGISTRY;
    Level = pygmy_storage::disk::level::REMINDERS;
    Level = pygmy_storage::disk::level::REPLY_TIMES;
    Level = pygmy_storage::disk::level::SHIPPING_FLAGS;
    Level = pygmy_storage::disk::level::STOCK_AND_MONEY;
    [ChangeKind; _] = <ChangeKind>::ALL;
    u8 = <Currency>::DECIMALS_DEFAULT;
    u64 = pygmy_storage::model::LOWEST_WINDOW_MS;
    usize = pygmy_storage::model::METADATA_BYTES_MAX;
    usize = pygmy_storage::model::METADATA_ENTRIES_MAX;
    [&str; _] = <OrderStatus>::NAMES;
    usize = pygmy_storage::model::REGISTRY_BYTES_MAX;
    usize = pygmy_storage::model::RETURNS_MAX;
    [&str; _] = <ReservationStatus>::NAMES;
    usize = pygmy_storage::model::SHIPMENTS_MAX;
    u64 = pygmy_storage::model::SKIPPED_NUMBER_MAX;
    usize = pygmy_storage::model::TOKENS_MAX;
    usize = pygmy_storage::packed::CHUNKS_READ_MAX;
    u64 = pygmy_storage::packed::CHUNK_ROWS;
    usize = pygmy_storage::query::search::QUERY_BYTES_MAX;
    [&'static str; _] = <Sort>::NAMES;
}

structs! {
    open Effects {items: Vec<(LogIndex, ItemId)>, reservations: Vec<ReservationId>, amendments:
        Vec<OrderId>, erased: Vec<OrderId>}
    open Record {level: Level, bytes: Vec<u8>}
    open Space {free_bytes: u64, total_bytes: u64}
    open AbsentFields {title: bool, topic: bool, price: bool}
    open AmendOrder {order: OrderId, label: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, sold: Metadata}
    open Amendment {order: OrderId, index: LogIndex, label: Option<Arc<str>>, metadata:
        Option<Metadata>, returns: Vec<Return>, erased: PersonalFields, customer:
        Option<Option<Arc<str>>>, reference: Option<Option<Arc<str>>>, commits: bool, open:
        Vec<OpenLine>, shipments: Vec<Shipment>, cancel_refund: Option<Money>}
    open Applied {index: LogIndex, replayed: bool, outcome: Outcome}
    open BatchOrder {key: Option<KeyClaim>, order: PlaceOrder}
    open BatchOutcome {count: u32, first: OrderId, replayed: Vec<(u32, OrderId)>, refused:
        Vec<BatchRefusal>}
    open BatchRefusal {position: u32, reason: Rejection, replayed: bool}
    open CancelOrder {order: OrderId, lines: Vec<(ItemId, u64)>, placed_index: LogIndex, reason:
        Option<String>}
    open Cancellation {order: OrderId, reason: Option<Arc<str>>, index: LogIndex, at_ms: LogTimeMs,
        refund: Option<Money>, currency: Option<Currency>, imported_ms: Option<LogTimeMs>}
    open Change {index: LogIndex, kind: ChangeKind, id: u64, action: ChangeAction, event:
        Option<Event>}
    open ChangeOrder {order: OrderId, version: Option<LogIndex>, change: OrderChange}
    open ChangePage {changes: Vec<Change>, next_after: LogIndex}
    open ChangeStock {item: ItemId, change: StockChange, reason: StockReason, reference:
        Option<String>, precondition: Precondition}
    open Charged {lines: Vec<ChargedLine>, order: OrderCharge, total_cents: u64}
    open ChargedLine {unit_price_cents: u64, discount_cents: u64, tax_cents: Option<u64>}
    open Charges {lines: Vec<LineCharge>, order: OrderCharge}
    open ConfirmCharged {id: ReservationId, items: Vec<ItemId>, charges: Option<Charges>,
        expected_total_cents: Option<u64>, names: Vec<LineName>, customer: Option<String>,
        reference: Option<String>, metadata: Metadata, after_expiry: bool, unique:
        Option<ReferenceSearch>}
    open CreateItem {title: String, topic: String, price_cents: u64, stock: u64, sku:
        Option<String>, metadata: Metadata, backorder_limit: u64, flags: ItemFlags, customer_limit:
        u64}
    open DeleteItem {id: ItemId, precondition: Precondition}
    open Erase {fields: PersonalFields, orders: Vec<ErasedOrder>, reservations: Vec<ReservationId>,
        keys: Vec<u64>, found_at: Option<LogIndex>}
    open ErasedOrder {order: OrderId, before: PersonalFields, hash_change: u128, is_former: bool}
    open FullOrder {order: Arc<Order>, amendment: Option<Arc<Amendment>>, cancellation:
        Option<Arc<Cancellation>>}
    open ImportOutcome {created: u32, replaced: u32, unchanged: u32, refused: u32, refusals:
        Vec<ImportRefusal>}
    open ImportRefusal {position: u32, reason: Rejection}
    open ImportedSums {currency: Option<Currency>, sales: Money, refunds: Money}
    open Item {id: ItemId, title: Arc<str>, topic: Arc<str>, price_cents: u64, stock: u64, reserved:
        u64, received: u64, sold: u64, written_off: u64, version: LogIndex, created_index: LogIndex,
        created_ms: LogTimeMs, updated_ms: LogTimeMs, sku: Option<Arc<str>>, metadata: Metadata,
        backorder_limit: Option<u64>, owed: u64, allocated: u64, waiting: u64, is_inactive: bool,
        is_untracked: bool, customer_limit: u64, requires_shipping: Option<bool>, unbooked: u64}
    open ItemFlags {is_active: Option<bool>, is_tracked: Option<bool>, requires_shipping:
        Option<Option<bool>>}
    open KeyClaim {key: KeyHash, fingerprint: [u8; 16], since: Option<LogIndex>, is_generated: bool}
    open KeyHash {0: [u8; 16]}
    open KeyRecord {key: KeyHash, fingerprint: [u8; 16], outcome: Outcome, index: LogIndex, at_ms:
        LogTimeMs}
    open LedgerRow {item: ItemId, delta: i64, reason: StockReason, reference: Option<Arc<str>>,
        index: LogIndex, at_ms: LogTimeMs, order: Option<OrderId>}
    open LineCharge {unit_price_cents: Option<u64>, discount_cents: u64, tax_cents: Option<u64>,
        total_cents: Option<u64>}
    open LineProgress {waiting: u64, shipped: u64, returned: u64, cancelled: u64}
    open MissingUnits {item: ItemId, waiting: u64, lost: u64}
    open Money {cents: u64, tax_cents: u64}
    open OpenLine {line: u32, item: ItemId, allocated: u64, waiting: u64}
    open Order {id: OrderId, lines: Vec<OrderLine>, total_cents: u64, customer: Option<Arc<str>>,
        reference: Option<Arc<str>>, index: LogIndex, placed_ms: LogTimeMs, reservation:
        Option<ReservationId>, charged: Option<Box<Charged>>, currency: Option<Currency>, metadata:
        Metadata, commits: bool, backordered: Option<Box<[u64]>>, imported: Option<Box<Imported>>,
        is_recorded: bool}
    open OrderCharge {discount_cents: u64, shipping_cents: u64, tax_cents: u64, tax_included: bool}
    open OrderLine {item: ItemId, title: Arc<str>, quantity: u64, unit_price_cents: u64, sku:
        Option<LineSku>, is_untracked: bool, requires_shipping: Option<bool>}
    open OrdersImported {first: OrderId, created: u32, existing: u32, refused: u32, refusals:
        Vec<(u32, PastRefusal)>, completed: u32, sums: Option<Vec<ImportedSums>>}
    open PastChange {at_ms: LogTimeMs, is_cancellation: bool, lines: Vec<(u32, u64)>, refund:
        RefundAmounts, reason: Option<String>}
    open PastLine {item: Option<ItemId>, sku: Option<String>, title: Option<String>, quantity: u64,
        unit_price_cents: u64, catalog_price_cents: Option<u64>, discount_cents: u64, tax_cents:
        Option<u64>}
    open PastOrder {number: String, exported_index: Option<LogIndex>, placed_ms: LogTimeMs,
        misread_ms: Option<LogTimeMs>, is_credit_note: bool, lines: Vec<PastLine>, charge:
        Option<OrderCharge>, expected_total_cents: Option<u64>, currency: Option<Currency>,
        customer: Option<String>, reference: Option<String>, label: Option<String>, metadata:
        Metadata, refunds: Vec<PastChange>, numbers_repeat: bool, date_alone_ms: Option<LogTimeMs>,
        namesakes: Vec<(LogTimeMs, u64)>}
    open PatchItem {id: ItemId, title: Option<String>, topic: Option<String>, price_cents:
        Option<u64>, precondition: Precondition, sku: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, backorder_limit: Option<u64>, stock: Option<u64>, flags:
        ItemFlags, on_hand: Option<u64>, customer_limit: Option<u64>}
    open PersonalFields {customer: bool, reference: bool, metadata: bool, reasons: bool}
    open PlaceOrder {lines: Vec<PlaceOrderLine>, customer: Option<String>, reference:
        Option<String>, charges: Option<Charges>, expected_total_cents: Option<u64>, metadata:
        Metadata, separate_lines: bool, recorded: Option<RecordedSale>, unique:
        Option<ReferenceSearch>}
    open PlaceOrderLine {item: ItemId, quantity: u64, expected_price_cents: Option<u64>, sku:
        Option<String>}
    open PlaceOrderOfBatch {batch: KeyClaim, order: PlaceOrder}
    open PlaceOrders {orders: Vec<BatchOrder>}
    open Policy {key_retention_ms: u64, key_limit: u64, restock_quantity: u64, restock_interval_ms:
        Option<u64>, change_history: u64, price_history: u64, reservation_limit: u64,
        reservation_history: u64, reservation_ttl_max_ms: u64, currency: Option<Currency>}
    open PriceHistory {spans: Vec<PriceSpan>}
    open PricePeriod {price_cents: u64, from_ms: LogTimeMs, to_ms: Option<LogTimeMs>, index:
        LogIndex}
    open PriceSpan {price_cents: u64, from_ms: LogTimeMs, index: LogIndex}
    open Prices {prices: Vec<PricePeriod>, lowest_30_days_cents: Option<u64>,
        lowest_before_reduction_cents: Option<u64>}
    open Proposal {stamp_ms: LogTimeMs, key: Option<KeyClaim>, command: Command}
    open PutItem {id: ItemId, title: String, topic: String, price_cents: u64, stock: Option<u64>,
        precondition: Precondition, sku: Option<String>, metadata: Option<Metadata>,
        backorder_limit: Option<u64>, flags: ItemFlags, on_hand: Option<u64>, customer_limit:
        Option<u64>}
    open PutItems {rows: Vec<PutItemsRow>, stock: ImportStock}
    open PutItemsRow {id: ItemId, title: String, topic: String, price_cents: u64, stock:
        Option<u64>, sku: Option<String>, by_sku: bool, metadata: Option<Metadata>, backorder_limit:
        Option<u64>, absent: AbsentFields, flags: ItemFlags, customer_limit: Option<u64>}
    open RefundAmounts {cents: Option<u64>, tax_cents: Option<u64>}
    open RefundSubject {cancelled: Vec<(u32, u64)>, refunded: Vec<(u32, u64)>, has_shipping: bool,
        reference: Option<Arc<str>>}
    open Registered {version: LogIndex, value: Arc<str>}
    open ReplaceLines {id: ReservationId, version: Option<LogIndex>, lines: Vec<PlaceOrderLine>,
        separate_lines: bool}
    open Reservation {id: ReservationId, lines: Vec<OrderLine>, total_cents: u64, status:
        ReservationStatus, customer: Option<Arc<str>>, reference: Option<Arc<str>>, index: LogIndex,
        created_ms: LogTimeMs, expires_ms: LogTimeMs, ended: Option<(LogIndex, LogTimeMs)>,
        currency: Option<Currency>, metadata: Metadata, changed: Option<LogIndex>, missing:
        Vec<MissingUnits>}
    open Reserve {lines: Vec<PlaceOrderLine>, ttl_ms: u64, customer: Option<String>, reference:
        Option<String>, metadata: Metadata, separate_lines: bool}
    open Return {lines: Vec<(ItemId, u64)>, restocked: bool, refund_cents: u64, reason:
        Option<Arc<str>>, index: LogIndex, at_ms: LogTimeMs, positions: Vec<u32>, tax_cents:
        Option<u64>, not_restocked: Vec<ItemId>, subject: RefundSubject}
    open ReturnUnits {order: OrderId, lines: Vec<(ItemId, u64)>, restock: bool, refund_cents:
        Option<u64>, reason: Option<String>, sold: Sold}
    open Revision {order: OrderId, version: LogIndex}
    open Shipment {lines: Vec<(u32, u64)>, reference: Option<Arc<str>>, index: LogIndex, at_ms:
        LogTimeMs, taken_back: Option<(LogIndex, LogTimeMs)>}
    open Sold {index: LogIndex, lines: Vec<SoldLine>, paid_cents: u64, goods_cents: u64}
    open SoldLine {item: ItemId, quantity: u64, total_cents: u64}
    open StateHash {items: u128, orders: u128, ledger: u128, keys: u128, prices: u128, reservations:
        u128, cancellations: u128, changes: u128, amendments: u128, refunds: u128, customer_counts:
        u128}
    open StockPolicy {commits: bool, open_order_limit: u64}
    open Token {name: String, scopes: Vec<String>, created_ms: LogTimeMs, expires_ms:
        Option<LogTimeMs>}
    open UsedFields {charged: bool, currency: bool, metadata: bool, label: bool, returns: bool,
        currency_decimals: bool, sku: bool, line_tax: bool, fulfillment: bool, imported: bool,
        cancelled_units: bool}
    open UsedItemFields {sku: bool, metadata: bool, backorder_limit: bool, customer_limit: bool}
    open Chunk<u64> {first: u64, rows: Vec<u64>}
    open Packed {orders: u64, ledger: u64, keys: u64, generated_keys: u64, cancellations: u64,
        changes: u64, refunds: u64, archived_below: OrderId, index: LogIndex}
    open Summary {first: u64, first_ms: LogTimeMs, last_ms: LogTimeMs, filter: Filter,
        has_references: bool, imported: Option<ImportedSpan>}
    open Contents {header: Header, next_order_number: OrderId, tokens: Arc<Tokens>, registry:
        Arc<Registry>}
    open Header {raft: Vec<u8>, applied: Option<u64>, orders: u64, items: u64, log_time_ms:
        LogTimeMs}
    open LedgerCursor {orders: u64, ledger: u64}
    open LedgerPage {rows: Vec<Movement>, next: Option<LedgerCursor>}
    open Movement {delta: i64, reason: MovementReason, reference: Option<Arc<str>>, order:
        Option<OrderId>, reservation: Option<ReservationId>, index: LogIndex, at_ms: LogTimeMs}
    open OrderFilter {item: Option<ItemId>, status: Option<OrderStatus>, from_ms: Option<LogTimeMs>,
        to_ms: Option<LogTimeMs>}
    open OrderListing {filter: OrderFilter, customer_contains: Option<String>, fulfillment:
        Option<Fulfillment>, newest_first: bool}
    open OrderPage {rows: Vec<FullOrder>, next_after: Option<OrderId>}
    open ReservationFilter {status: Option<String>, customer: Option<String>, reference:
        Option<String>, is_short: Option<bool>}
    open View {history: Arc<History>}
    open Entry {kind: EntryKind, order: OrderId, money: Money, currency: Option<Currency>, index:
        LogIndex, at_ms: LogTimeMs}
    open Listing {topic: Option<String>, words: Option<Words>, in_stock: Option<bool>,
        available_below: Option<u64>, sku: Option<String>, sort: Sort}
    open ListingPage {rows: Vec<Arc<Item>>, next: Option<pygmy_storage::query::search::Position>}
    open pygmy_storage::query::search::Position {key: SortKey, id: ItemId}
    open Sort {by: SortBy, descending: bool}
    open Check {name: &'static str, counted: String, mismatches: Vec<String>}
    open ItemPage {items: Vec<Arc<Item>>, prices: Vec<(ItemId, Arc<PriceHistory>)>, deleted:
        Vec<ItemId>}
}

enums! {
    growing Key {Meta, ItemPage {0: u64}, Orders {0: u64}, Ledger {0: u64}, Keys {0: u64},
        OrderSummary {0: u64}, LedgerSummary {0: u64}, ReservationPage {0: u64}, Cancellations {0:
        u64}, Changes {0: u64}, AmendmentPage {0: u64}, ErasedData {0: u64}, LogEntries {0: u64},
        LogVote, LogCommitted, LogPurged, Refunds {0: u64}, Archive {0: u64}, ArchiveSummary {0:
        u64}, CustomerCountPage {0: u64}}
    growing BatchResult<'static> {Ordered {0: OrderId}, Replayed {0: OrderId}, Refused {0: &'static
        BatchRefusal}, NotApplied}
    growing ChangeAction {Created, Changed, Deleted, Cancelled, Confirmed, Released, Expired}
    growing ChangeKind {Item, Order, Reservation, Policy}
    growing Changes {Page {0: ChangePage}, Gone {oldest: LogIndex}}
    growing Command {PlaceOrder {0: PlaceOrder}, PutItem {0: PutItem}, ChangeStock {0: ChangeStock},
        Restock, SetPolicy {0: Policy}, ReserveNodeId {at_least: u64}, PlaceOrders {0: PlaceOrders},
        PlaceOrderOfBatch {0: PlaceOrderOfBatch}, CreateItem {0: CreateItem}, PatchItem {0:
        PatchItem}, DeleteItem {0: DeleteItem}, PutItems {0: PutItems}, CancelOrder {0:
        CancelOrder}, Reserve {0: Reserve}, ConfirmReservation {id: ReservationId},
        ReleaseReservation {id: ReservationId}, SetMaintenance {0: bool}, Tick, SetPolicyIf
        {version: LogIndex, policy: Policy}, RaiseLevel {0: Level}, ConfirmCharged {0:
        ConfirmCharged}, SetCurrency {0: Option<Currency>}, AmendOrder {0: AmendOrder}, ReturnUnits
        {0: ReturnUnits}, ExtendReservation {id: ReservationId, ttl_ms: u64}, Erase {0: Erase},
        ChangeToken {0: TokenChange}, Purge {0: ()}, ChangeOrder {0: ChangeOrder},
        ChangeReservationIf {id: ReservationId, version: LogIndex, change: ReservationChange},
        ChangeStockOfSku {sku: String, change: ChangeStock}, SetStockPolicy {0: StockPolicy},
        ImportOrders {0: Vec<PastOrder>}, ChangeRegistry {0: RegistryChange}, SkipNumbers
        {last_order: OrderId, last_reservation: ReservationId}, ReplaceLines {0: ReplaceLines},
        PatchItemOfSku {sku: String, patch: Box<PatchItem>}}
    growing EntryKind {Sale, Return {0: u32}, Refund {0: u32}, Cancellation}
    growing Event {Created, Edited, Deleted, StockChanged, Sold, Reserved, Released, Expired,
        Extended, Confirmed, Placed, Labelled, Allocated, Ready, Waiting, Shipped, Returned,
        Refunded, Cancelled, Erased, Imported, UnitsCancelled, Unshipped}
    growing Fulfillment {Waiting, Ready, Shipped}
    growing ImportStock {OnlyNew, Set}
    growing LineName {Item {0: ItemId}, Sku {0: String}, Position {0: u32}}
    growing OrderChange {Patch {label: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, customer: Option<Option<String>>, reference:
        Option<Option<String>>}, Cancel {refund: RefundAmounts, reason: Option<String>}, Return
        {lines: Vec<(LineName, u64)>, restock: bool, refund: RefundAmounts, reason: Option<String>},
        Ship {lines: Vec<(LineName, u64)>, reference: Option<String>}, CancelUnits {lines:
        Vec<(LineName, u64)>, refund: RefundAmounts, reason: Option<String>}, Refund {lines:
        Vec<(LineName, u64)>, has_shipping: bool, reference: Option<String>, refund: RefundAmounts,
        reason: Option<String>}, Unship {shipment: LogIndex}, RecordShipment {lines: Vec<(LineName,
        u64)>, reference: Option<String>}}
    growing OrderStatus {Placed, Cancelled}
    growing Outcome {Ordered {0: OrderId}, Item {0: Arc<Item>}, Restocked {0: u64}, PolicySet,
        NodeId {0: u64}, Rejected {0: Rejection}, Batch {0: Arc<BatchOutcome>}, Deleted {item:
        ItemId, version: LogIndex}, Imported {0: Arc<ImportOutcome>}, Cancelled {0:
        Arc<Cancellation>}, Reservation {0: Arc<Reservation>}, MaintenanceSet {0: bool}, Ticked,
        Level {0: Level}, Amended {0: OrderId}, Erased {orders: u64, reservations: u64},
        TokenChanged {0: ()}, PurgeStarted {0: ()}, OrderChanged {0: Arc<Revision>}, OrdersImported
        {0: Arc<OrdersImported>}, RegistryChanged {0: ()}, NumbersSkipped {0: ()}}
    growing PastRefusal {Rule {0: Rejection}, InFuture, BeforeSale, NotReturnable {0: u32},
        TooManyReturns, Differs {0: OrderId}, Misread {0: OrderId}, Resembles {0: OrderId},
        MayBeRefunded {0: OrderId}}
    growing Precondition {None, Version {0: LogIndex}, Exists, Absent}
    growing RecordedSale {Promised, HandedOver}
    growing RefusedLine {UnknownItem {line: u32, item: ItemId}, OutOfStock {line: u32, item: ItemId,
        requested: u64, available: u64}, PriceChanged {line: u32, item: ItemId, expected_cents: u64,
        current_cents: u64}, NotForSale {line: u32, item: ItemId}, CustomerLimit {line: u32, item:
        ItemId, requested: u64, available: u64, limit: u64}}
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
        {since: LogIndex}, NotForSale {line: u32, item: ItemId}, UnknownLine {line: u32},
        AmbiguousLine {line: u32, item: ItemId}, LineNotReturnable {line: u32, order: OrderId, item:
        ItemId, requested: u64, left: u64}, NotShippable {line: Option<u32>, item: ItemId,
        requested: u64, ready: u64, waiting: u64}, TaxTooHigh {item: Option<ItemId>, tax_cents: u64,
        amount_cents: u64}, LinesTooLong {bytes: u64, limit: u64}, TooManyOpenOrders {limit: u64},
        RegistryFull {limit: u64}, CustomerLimit {line: u32, item: ItemId, requested: u64,
        available: u64, limit: u64}, CustomerMissing {line: u32, item: ItemId},
        TooManyCustomerCounts {limit: u64}, LineNotCancellable {line: u32, item: ItemId, requested:
        u64, left: u64}, LineNotRefundable {line: u32, item: ItemId, requested: u64, left: u64},
        ReferenceTaken {order: OrderId}, RefundRequired {reservation: ReservationId, lines:
        Vec<RefusedLine>}, NotAtomic {0: ()}}
    growing ReservationChange {Confirm {0: Box<ConfirmCharged>}, Extend {ttl_ms: u64}, Release}
    growing ReservationStatus {Held, Confirmed {0: OrderId}, Released, Expired}
    growing StockChange {Delta {0: i64}, Set {0: u64}}
    growing StockReason {Received, Count, Damaged, Returned, Correction, Restock, Deleted,
        Cancelled}
    growing TokenChange {Create {name: String, scopes: Vec<String>, hash: TokenHash, ttl_ms:
        Option<u64>}, Revoke {0: String}}
    growing TokenRefusal {Exists {0: String}, Missing {0: String}, TooMany}
    growing WrongState {ItemReserved {item: ItemId, reserved: u64}, OrderCancelled {order: OrderId},
        ReservationEnded {reservation: ReservationId, status: ReservationStatus}, ItemOwed {item:
        ItemId, owed: u64}, DecimalsInUse {current: u8, wanted: u8}, ItemCommitted {item: ItemId,
        units: u64}, OrderShipped {order: OrderId}, TooManyShipments {order: OrderId},
        NothingToRefund {order: OrderId}, UnknownShipment {shipment: LogIndex}, ShipmentGone {item:
        ItemId}}
    growing Origin {Empty, Checkpoint, Snapshot {damage: Vec<String>}, Lost {damage: Vec<String>}}
    growing MovementReason {Sold, Stock {0: StockReason}}
    growing OrderLocation {InMemory {0: Arc<Order>}, InHistory {row: u64, erased: PersonalFields}}
    growing QueryError {TooLong, TooManyWords}
    growing SortBy {Id, Title, Price, Updated}
    growing SortKey {Number {0: u64}, Text {0: String}}
}

traits! {
    [Debug + Default + Send + Sync] for ApplyState, ChunkIndex, CarryOver, Searches;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for DirtyPages, OrderListing,
        OrderPage, ReservationFilter, Listing;
    [From<OrderFilter>] for OrderListing;
    [Send + Sync] for Added<2>, Packer, Since<2>;
    [Clone + Debug + Default + Send + Sync] for Batch, Sequence<u64>;
    [Debug + Send + Sync + Volume] for DirVolume;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Filter,
        ChangeOrder, Applied, BatchOrder, BatchOutcome, BatchRefusal, CancelOrder, Cancellation,
        ChangeStock, Charged, Command, DeleteItem, ImportRefusal, Imported, KeyRecord, LineName,
        LineSku, OrderChange, Outcome, PlaceOrderOfBatch, PlaceOrders, PriceHistory, Proposal,
        PutItems, Registered, RegistryChange, Reservation, ReservationChange, Shipment, Token,
        TokenChange, Chunk<u64>, Summary, ItemPage;
    [From<&'static AmendOrder> + From<&'static CancelOrder> + From<&'static ReturnUnits>] for
        ChangeOrder;
    [From<Arc<str>>] for LineSku;
    [Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for Key;
    [Clone + Copy + Debug + Default + DeserializeOwned + Display + Eq + Hash + Ord + PartialEq +
        PartialOrd + Send + Serialize + Sync] for Level;
    [Debug + Default + Engine + Send + Sync] for MemoryEngine;
    [Clone + Debug + Default + Send + Sync + Volume] for MemoryVolume;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for Record, ChangePage, Changes, FullOrder,
        Prices, Contents, Header, Origin, LedgerPage, Movement, Entry, ListingPage, Words, Check;
    [Debug + Engine + Send + Sync] for SledEngine, WalEngine;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Space, BatchResult<'static>,
        Fulfillment, PricePeriod, Correction, LedgerCursor, MovementReason;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for AbsentFields, ImportedSums, ItemFlags, LineCharge, MissingUnits, Money, OrderCharge,
        PersonalFields, Precondition, ReferenceSearch, RefundAmounts, StateHash, StockPolicy,
        UsedFields;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        AmendOrder, Amendment, Charges, ConfirmCharged, CreateItem, Erase, ImportOutcome, Item,
        Metadata, OrderLine, OrdersImported, PastChange, PastLine, PastOrder, PatchItem, PlaceOrder,
        PlaceOrderLine, Policy, PutItem, PutItemsRow, RefundSubject, Registry, ReplaceLines,
        Reserve, Return, ReturnUnits, Revision, Sold, Tokens;
    [FromIterator<(String, String)>] for Metadata;
    [Clone + Copy + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Change,
        ChangeAction, ChargedLine, Currency, EntryKind, Event, ImportStock, KeyClaim,
        OpenLine, OrderStatus, PriceSpan, RecordedSale, RefusedLine, ReservationStatus, SoldLine,
        StockChange, StockReason, ImportedSpan;
    [Clone + Copy + Debug + DeserializeOwned + Eq + Ord + PartialEq + PartialOrd + Send + Serialize
        + Sync] for ChangeKind;
    [Clone + Copy + Debug + DeserializeOwned + Eq + Hash + Ord + PartialEq + PartialOrd + Send +
        Serialize + Sync] for KeyHash, TokenHash;
    [Clone + Debug + DeserializeOwned + Eq + Indexed + PartialEq + Send + Serialize + Sync] for
        LedgerRow, Order;
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for LineProgress,
        UsedItemFields, Packed, Sort, SortBy;
    [Clone + Debug + DeserializeOwned + Display + Eq + std::error::Error + PartialEq + Send +
        Serialize + Sync] for PastRefusal, Rejection, TokenRefusal, WrongState;
    [From<Rejection>] for PastRefusal;
    [From<RefusedLine> + From<WrongState>] for Rejection;
    [Debug + Send + Sync] for History, Pin, StateCopy, StateStore, JournalReader<'static>;
    [Clone + Debug + Send + Sync] for Index;
    [From<OrderPage>] for Page<Order>;
    [Clone + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for
        pygmy_storage::query::search::Position, SortKey;
    [Clone + Copy + Debug + Display + Eq + std::error::Error + PartialEq + Send + Sync] for
        QueryError;
}

functions! {
    (<ApplyState>) {
        fn new(state: State) -> ApplyState;
        fn state(this: &ApplyState) -> &State;
        fn set_raft(this: &mut ApplyState, bytes: Arc<[u8]>) -> ();
        fn set_history(this: &mut ApplyState, history: &Arc<History>) -> ();
        fn evict_packed(this: &mut ApplyState, packed: Packed) -> ();
        fn key_index_is_consistent(this: &ApplyState) -> bool;
        fn replays(this: ApplyState, claims: &[KeyClaim], now_ms: LogTimeMs) ->
            pygmy_storage::Result<Vec<Option<Applied>>>;
        fn take_title_bytes(this: &mut ApplyState, effects: &mut Effects, dirty: &mut DirtyPages) ->
            usize;
    }
    (pygmy_storage::apply) {
        fn apply(target: &mut ApplyState, index: LogIndex, proposal: &Proposal, effects: &mut
            Effects) -> Applied;
        fn apply_blank(target: &mut ApplyState, index: LogIndex) -> ();
        fn try_apply(target: &mut ApplyState, index: LogIndex, proposal: &Proposal, effects: &mut
            Effects) -> pygmy_storage::Result<Applied>;
    }
    (<Added<2>>) {
        fn serialize[T: Serialize, S: Serializer](value: &T, to: S) -> pygmy_storage::Result<S::Ok,
            S::Error>;
        fn deserialize['de, T: Deserialize<'de>, D: Deserializer<'de>](from: D) ->
            pygmy_storage::Result<T, D::Error>;
    }
    (<Batch>) {
        fn put(this: &mut Batch, key: impl Into<Vec<u8>>, value: Vec<u8>) -> ();
        fn delete(this: &mut Batch, key: impl Into<Vec<u8>>) -> ();
        fn is_empty(this: &Batch) -> bool;
        fn bytes(this: &Batch) -> usize;
    }
    (<DirVolume>) {
        fn open(root: &Path, cache_bytes: u64) -> pygmy_storage::Result<DirVolume>;
        fn exists(root: &Path) -> bool;
        fn remove_if_unused(this: &DirVolume) -> ();
        fn has_data(root: &Path) -> bool;
        fn is_locked(root: &Path) -> bool;
        fn foreign_entry(root: &Path) -> pygmy_storage::Result<Option<String>>;
    }
    (<This as Engine>) {
        fn get[This: Engine](this: &This, key: &[u8]) -> pygmy_storage::Result<Option<Vec<u8>>>;
        fn scan['s, This: Engine](this: &'s This, range: &RangeInclusive<[u8; 11]>) -> Scan<'s>;
        fn allocate[This: Engine](this: &This, _1: u64) -> pygmy_storage::Result<()>;
        fn write[This: Engine](this: &This, batch: Batch) -> pygmy_storage::Result<()>;
        fn sync[This: Engine](this: &This) -> pygmy_storage::Result<()>;
        fn compact[This: Engine](this: &This, _1: &mut dyn FnMut()) -> pygmy_storage::Result<()>;
        fn disk_bytes[This: Engine](this: &This) -> u64;
    }
    (<Filter>) {
        fn of(keys: Vec<u64>) -> Filter;
        fn may_contain(this: &Filter, key: u64) -> bool;
        fn bytes(this: &Filter) -> usize;
    }
    (<Key>) {
        fn number(this: Key) -> u64;
        fn encode(this: Key, part: u16) -> [u8; 11];
        fn decode(bytes: &[u8]) -> Option<(Key, u16)>;
        fn family(this: Key) -> RangeInclusive<[u8; 11]>;
    }
    (<Level>) {
        const fn new(number: u8) -> Level;
        fn allow(this: Level, number: u8, what: &str) -> pygmy_storage::Result<Level>;
        const fn number(this: Level) -> u8;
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
    (<MemoryVolume>) {
        fn new() -> MemoryVolume;
        fn power_cut(this: &MemoryVolume, kept: impl FnMut(usize) -> usize) -> ();
        fn engine(this: &MemoryVolume, name: &str) -> Option<Arc<MemoryEngine>>;
        fn set_space(this: &MemoryVolume, space: Option<Space>) -> ();
        fn fail_new_data(this: &MemoryVolume, error: Option<ErrorKind>) -> ();
        fn hang_new_engines(this: &MemoryVolume, hang: bool) -> ();
        fn new_data_errors(this: &MemoryVolume) -> u64;
        fn corrupt_file(this: &MemoryVolume, name: &str, bytes: Vec<u8>) -> ();
        fn fork(this: &MemoryVolume) -> MemoryVolume;
    }
    (<This as NewFile>) {
        fn commit[This: NewFile](this: Box<This>) -> pygmy_storage::Result<()>;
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
    (<Since<2>>) {
        fn serialize[T: Serialize + Default + PartialEq, S: Serializer](value: &T, to: S) ->
            pygmy_storage::Result<S::Ok, S::Error>;
        fn deserialize['de, T: Deserialize<'de> + Default, D: Deserializer<'de>](from: D) ->
            pygmy_storage::Result<T, D::Error>;
    }
    (<SledEngine>) {
        fn open(path: &Path, cache_bytes: u64) -> pygmy_storage::Result<SledEngine>;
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
    (<WalEngine>) {
        fn open(dir: &Path) -> pygmy_storage::Result<WalEngine>;
    }
    (pygmy_storage::disk::blob) {
        fn delete(engine: &dyn Engine, batch: &mut Batch, key: Key) -> pygmy_storage::Result<()>;
        fn get(engine: &dyn Engine, key: Key) -> pygmy_storage::Result<Option<Record>>;
        fn put(engine: &dyn Engine, batch: &mut Batch, key: Key, record: &Record) ->
            pygmy_storage::Result<()>;
        fn put_new(batch: &mut Batch, key: Key, record: &Record) -> pygmy_storage::Result<()>;
        fn scan(engine: &dyn Engine, key: Key) -> impl Iterator<Item = pygmy_storage::Result<(Key,
            Record)>>;
    }
    (pygmy_storage::disk::codec) {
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
    (pygmy_storage::disk) {
        fn read_file(volume: &dyn Volume, name: &str) -> pygmy_storage::Result<Option<Vec<u8>>>;
        fn write_file(volume: &dyn Volume, name: &str, bytes: &[u8]) -> pygmy_storage::Result<()>;
    }
    (<AbsentFields>) {
        fn any(this: AbsentFields) -> bool;
    }
    (<Amendment>) {
        fn returned(this: &Amendment, item: ItemId) -> u64;
        fn refunded_cents(this: &Amendment) -> u64;
    }
    (<BatchOutcome>) {
        fn results(this: &BatchOutcome) -> impl Iterator<Item = BatchResult<'_>>;
        fn orders(this: &BatchOutcome) -> impl Iterator<Item = OrderId> + '_;
    }
    (<CancelOrder>) {
        fn of(order: &Order, reason: Option<String>) -> CancelOrder;
    }
    (<Cancellation>) {
        fn date_ms(this: &Cancellation) -> LogTimeMs;
    }
    (<ChangeAction>) {
        fn as_str(this: ChangeAction) -> &'static str;
    }
    (<ChangeKind>) {
        fn as_str(this: ChangeKind) -> &'static str;
    }
    (<ChangeOrder>) {
        fn new(order: OrderId, version: Option<LogIndex>, change: OrderChange) -> ChangeOrder;
        fn for_earlier_level(this: &ChangeOrder, sale: Option<&Order>) -> Option<Command>;
    }
    (<ChargedLine>) {
        fn total_cents(this: &ChargedLine, quantity: u64) -> Option<u64>;
    }
    (<Command>) {
        fn unique_reference(this: &Command) -> Option<(&str, ReferenceSearch)>;
        fn is_allowed_in_maintenance(this: &Command) -> bool;
    }
    (<Currency>) {
        fn parse(code: &str) -> Option<Currency>;
        fn with_decimals(this: Currency, decimals: u8) -> Option<Currency>;
        fn decimals(this: &Currency) -> u8;
        fn decimals_of(currency: Option<Currency>) -> u8;
        fn as_str(this: &Currency) -> &str;
    }
    (<EntryKind>) {
        fn of_return(number: u32, has_goods: bool) -> EntryKind;
        fn as_str(this: EntryKind) -> &'static str;
        fn id(this: EntryKind, order: OrderId) -> String;
    }
    (<Erase>) {
        fn parts(this: &Erase, state: &State) -> Vec<Erase>;
    }
    (<Event>) {
        fn as_str(this: Event) -> &'static str;
    }
    (<Fulfillment>) {
        fn as_str(this: Fulfillment) -> &'static str;
    }
    (<FullOrder>) {
        fn as_placed(order: Arc<Order>) -> FullOrder;
        fn until(this: FullOrder, index: LogIndex) -> FullOrder;
        fn at(this: FullOrder, revision: &Revision) -> FullOrder;
        fn version(this: &FullOrder) -> LogIndex;
        fn customer(this: &FullOrder) -> Option<&str>;
        fn reference(this: &FullOrder) -> Option<&str>;
        fn metadata(this: &FullOrder) -> &Metadata;
        fn label(this: &FullOrder) -> Option<&str>;
        fn returns(this: &FullOrder) -> &[Return];
        fn progress(this: &FullOrder) -> Vec<LineProgress>;
        fn fulfillment(this: &FullOrder, progress: &[LineProgress]) -> Option<Fulfillment>;
        fn units_to_ship(this: &FullOrder, progress: &[LineProgress]) -> impl Iterator<Item = u64>;
        fn refund_of(this: &FullOrder, one: &Return) -> Money;
        fn cancel_refund(this: &FullOrder) -> Option<Money>;
    }
    (<Item>) {
        fn on_hand(this: &Item) -> u64;
        fn committed(this: &Item) -> u64;
        fn available(this: &Item) -> u64;
        fn backordered(this: &Item) -> u64;
        fn sellable(this: &Item) -> u64;
        fn is_consistent(this: &Item) -> bool;
    }
    (<ItemFlags>) {
        fn new(is_active: Option<bool>, is_tracked: Option<bool>) -> ItemFlags;
    }
    (<KeyClaim>) {
        const fn of(key: KeyHash, fingerprint: [u8; 16]) -> KeyClaim;
        fn new(key: &str, command: &Command) -> KeyClaim;
    }
    (<Metadata>) {
        fn entries(this: &Metadata) -> impl Iterator<Item = (&str, &str)>;
        fn is_empty(this: &Metadata) -> bool;
        fn patched(this: &Metadata, patch: &MetadataPatch) -> Metadata;
        fn len(this: &Metadata) -> usize;
        fn bytes(this: &Metadata) -> usize;
    }
    (<Order>) {
        fn date_ms(this: &Order) -> LogTimeMs;
        fn paid_cents(this: &Order) -> u64;
        fn paid(this: &Order) -> Money;
    }
    (<OrderLine>) {
        fn sku(this: &OrderLine) -> Option<&str>;
    }
    (<OrderStatus>) {
        fn as_str(this: OrderStatus) -> &'static str;
        fn parse(name: &str) -> Option<OrderStatus>;
    }
    (<PersonalFields>) {
        fn with(this: PersonalFields, other: PersonalFields) -> PersonalFields;
        fn any(this: PersonalFields) -> bool;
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
    (<PutItemsRow>) {
        fn can_create(this: &PutItemsRow, level: Level) -> bool;
    }
    (<RefundAmounts>) {
        fn new(cents: Option<u64>, tax_cents: Option<u64>) -> RefundAmounts;
    }
    (<Registry>) {
        fn get['s](this: &'s Registry, name: &str) -> Option<&'s Registered>;
    }
    (<RegistryChange>) {
        fn new(name: &str, version: Option<LogIndex>, value: Option<&str>) -> RegistryChange;
        fn bytes(this: &RegistryChange) -> usize;
    }
    (<Rejection>) {
        fn is_recorded(this: &Rejection) -> bool;
        fn earlier_order(this: &Rejection) -> Option<OrderId>;
    }
    (<ReplaceLines>) {
        fn new(id: ReservationId, lines: Vec<PlaceOrderLine>) -> ReplaceLines;
    }
    (<Reservation>) {
        fn version(this: &Reservation) -> LogIndex;
        fn missing_by_line(this: &Reservation) -> Vec<MissingUnits>;
    }
    (<ReservationChange>) {
        fn into_command(this: ReservationChange, id: ReservationId, version: Option<LogIndex>) ->
            Command;
    }
    (<ReservationStatus>) {
        fn as_str(this: ReservationStatus) -> &'static str;
        fn order(this: ReservationStatus) -> Option<OrderId>;
    }
    (<Return>) {
        fn line_count(this: &Return) -> usize;
    }
    (<Sold>) {
        fn of(order: &Order) -> Sold;
    }
    (<StockReason>) {
        fn as_str(this: StockReason) -> &'static str;
        fn parse(name: &str) -> Option<StockReason>;
    }
    (<TokenHash>) {
        fn of(secret: &str) -> TokenHash;
    }
    (<Tokens>) {
        fn get['s](this: &'s Tokens, hash: &TokenHash) -> Option<&'s Arc<Token>>;
        fn list(this: &Tokens) -> Vec<&Token>;
    }
    (pygmy_storage::model) {
        fn customer_key(customer: &str) -> u64;
        fn item_key(item: ItemId) -> u64;
        fn reference_key(reference: &str) -> u64;
    }
    (<ChunkIndex>) {
        fn load(engine: &dyn Engine, packed: Packed, level: Level, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<ChunkIndex>;
        fn orders(this: &ChunkIndex) -> Summaries;
        fn ledger(this: &ChunkIndex) -> Summaries;
    }
    (<History>) {
        fn new(engine: Arc<dyn Engine>) -> History;
        fn open(engine: Arc<dyn Engine>, packed: Packed, level: Level, throttle: &mut dyn FnMut())
            -> pygmy_storage::Result<History>;
        fn archive_pages(this: &History) -> impl Iterator<Item = Key> + Send + use<>;
        fn check_chunk(this: &History, key: Key) -> pygmy_storage::Result<()>;
        fn damage(this: &History) -> Option<&str>;
        fn has_erased_data(this: &History) -> bool;
        fn cancellation_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<Chunk<Arc<Cancellation>>>;
        fn change_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<Option<Chunk<Change>>>;
        fn chunks_read(this: &History) -> u64;
        fn engine(this: &History) -> &Arc<dyn Engine>;
        fn index(this: &History) -> &ChunkIndex;
        fn order(this: &History, row: u64) -> pygmy_storage::Result<Arc<Order>>;
        fn order_chunk(this: &History, number: u64) -> pygmy_storage::Result<SharedChunk<Order>>;
        fn ledger_chunk(this: &History, number: u64) ->
            pygmy_storage::Result<SharedChunk<LedgerRow>>;
    }
    (<This as Indexed>) {
        fn chunk[This: Indexed](number: u64) -> Key;
        fn summary[This: Indexed](number: u64) -> Key;
        fn at_ms[This: Indexed](this: &This) -> LogTimeMs;
        fn add_keys[This: Indexed](this: &This, keys: &mut Vec<u64>) -> ();
        fn reference[This: Indexed](this: &This) -> Option<&str>;
        fn imported[This: Indexed](this: &This) -> Option<&Imported>;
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
    (<Summary>) {
        fn of[T: Indexed](chunk: &Chunk<Arc<T>>) -> Summary;
        fn for_level[T: Indexed](chunk: &Chunk<Arc<T>>, level: Level) -> Summary;
    }
    (<CarryOver>) {
        fn add_command(this: &mut CarryOver, state: &State, command: &Command) -> ();
        fn add_snapshot(this: &mut CarryOver, state: &State, input: &mut dyn Read) ->
            pygmy_storage::Result<()>;
        fn add_registry(this: &mut CarryOver, state: &State, later: &Registry) -> ();
        fn may_have_changed(this: &CarryOver, name: &str) -> bool;
        fn record['s](this: &'s CarryOver, name: &str) -> Option<&'s str>;
        fn revoked(this: &CarryOver) -> impl Iterator<Item = &str>;
        fn next_erasure(this: &mut CarryOver, view: &View) -> pygmy_storage::Result<Option<Erase>>;
    }
    (<Correction>) {
        fn changes_all(this: &Correction) -> bool;
    }
    (<DirtyPages>) {
        fn take(this: &mut DirtyPages, effects: &mut Effects) -> ();
        fn merge(this: &mut DirtyPages, other: DirtyPages) -> ();
        fn clear(this: &mut DirtyPages) -> ();
    }
    (pygmy_storage::persist::checkpoint) {
        fn load(engine: &dyn Engine, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<Option<(State, Packed)>>;
        fn write(history: &History, state: &State, dirty: &DirtyPages, packed: Packed, throttle:
            &mut dyn FnMut()) -> pygmy_storage::Result<Packed>;
    }
    (pygmy_storage::persist) {
        fn page_of(id: u64) -> u64;
    }
    (pygmy_storage::persist::snapshot) {
        fn export(view: &View, out: &mut dyn Write) -> pygmy_storage::Result<u64>;
        fn import(input: &mut dyn Read, engine: &dyn Engine, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<()>;
        fn read_contents(input: &mut dyn Read) -> pygmy_storage::Result<Contents>;
        fn read_header(input: &mut dyn Read) -> pygmy_storage::Result<Header>;
        fn rewrite(input: &mut dyn Read, out: &mut dyn Write, raft: &[u8]) ->
            pygmy_storage::Result<u64>;
        fn rewrite_corrected(input: &mut dyn Read, out: &mut dyn Write, raft: &[u8], correction:
            Option<&Correction>) -> pygmy_storage::Result<u64>;
        fn verify(input: &mut dyn Read) -> pygmy_storage::Result<Header>;
        fn verify_checksum(input: &mut dyn Read) -> pygmy_storage::Result<()>;
        fn verify_times(input: &mut dyn Read, now_ms: LogTimeMs) -> pygmy_storage::Result<(Header,
            Option<Correction>)>;
    }
    (<StateStore>) {
        fn copy(this: &StateStore, view: &View, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<StateCopy>;
        fn switch_to(this: &mut StateStore, copy: StateCopy) -> pygmy_storage::Result<(Arc<History>,
            Packed)>;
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
    (pygmy_storage::persist::store) {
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
        fn remove_snapshots_before(volume: &dyn Volume, index: LogIndex) ->
            pygmy_storage::Result<()>;
    }
    (pygmy_storage::persist::verify) {
        fn verify(view: &View) -> pygmy_storage::Result<Vec<Check>>;
    }
    (<MovementReason>) {
        fn as_str(this: MovementReason) -> &'static str;
    }
    (<OrderLocation>) {
        fn load(this: OrderLocation, history: &History) ->
            pygmy_storage::Result<Option<Arc<Order>>>;
    }
    (<Searches>) {
        fn search(this: &mut Searches, view: &View, orders: &mut [PastOrder]) ->
            pygmy_storage::Result<()>;
    }
    (<View>) {
        fn plan_erasure(this: &View, customer: &str, fields: PersonalFields, after: Option<OrderId>)
            -> pygmy_storage::Result<(Erase, Option<OrderId>)>;
        fn try_plan_order_erasure(this: &View, order: &FullOrder, fields: PersonalFields) ->
            pygmy_storage::Result<Erase>;
        fn plan_order_erasure(this: &View, order: &FullOrder, fields: PersonalFields) -> Erase;
        fn journal(this: &View, period_ms: Range<LogTimeMs>, position:
            Option<pygmy_storage::query::journal::Position>) ->
            pygmy_storage::Result<JournalReader<'_>>;
        fn ledger(this: &View, item: ItemId, before: Option<LedgerCursor>, limit: usize) ->
            pygmy_storage::Result<LedgerPage>;
        fn movements(this: &View, period_ms: Range<LogTimeMs>, from: Option<LedgerCursor>, limit:
            usize) -> pygmy_storage::Result<(Vec<(ItemId, Movement)>, Option<LedgerCursor>)>;
        fn orders(this: &View, filter: &OrderFilter, after: Option<OrderId>, limit: usize) ->
            pygmy_storage::Result<Page<Order>>;
        fn newest_orders(this: &View, filter: &OrderFilter, before: Option<OrderId>, limit: usize)
            -> pygmy_storage::Result<Page<Order>>;
        fn list_orders(this: &View, listing: &OrderListing, after: Option<OrderId>, limit: usize) ->
            pygmy_storage::Result<OrderPage>;
        fn search_reference(this: &View, command: &mut Command) -> pygmy_storage::Result<()>;
        fn order(this: &View, id: OrderId) -> pygmy_storage::Result<Option<Arc<Order>>>;
        fn cancellation(this: &View, order: OrderId) ->
            pygmy_storage::Result<Option<Arc<Cancellation>>>;
        fn cancellations_of(this: &View, orders: &[Arc<Order>]) ->
            pygmy_storage::Result<Vec<Option<Arc<Cancellation>>>>;
        fn full_order(this: &View, id: OrderId) -> pygmy_storage::Result<Option<FullOrder>>;
        fn is_in_memory(this: &View, id: OrderId) -> bool;
        fn preview_import(this: &View, orders: &[PastOrder], now_ms: LogTimeMs) ->
            pygmy_storage::Result<OrdersImported>;
        fn reservations(this: &View, status: Option<&str>, customer: Option<&str>, after:
            Option<ReservationId>, limit: usize) -> Page<Reservation>;
        fn list_reservations(this: &View, filter: &ReservationFilter, after: Option<ReservationId>,
            limit: usize) -> Page<Reservation>;
        fn narrowed_listing(this: &View, index: Option<&Index>, _2: (&Listing, Option<&str>,
            Option<bool>), after: Option<&pygmy_storage::query::search::Position>, limit: usize) ->
            ListingPage;
        fn listing(this: &View, index: Option<&Index>, listing: &Listing, after:
            Option<&pygmy_storage::query::search::Position>, limit: usize) -> ListingPage;
        fn index(this: &View) -> LogIndex;
        fn item(this: &View, id: ItemId) -> Option<&Arc<Item>>;
        fn item_fields(this: &View) -> UsedItemFields;
        fn item_with_sku['s](this: &'s View, sku: &str) -> Option<&'s Arc<Item>>;
        fn items(this: &View, topic: Option<&str>, after: Option<ItemId>, limit: usize) ->
            Page<Item>;
        fn reservation(this: &View, id: ReservationId) -> Option<&Arc<Reservation>>;
        fn prices(this: &View, id: ItemId) -> Option<Prices>;
        fn changes(this: &View, after: LogIndex, limit: usize) -> pygmy_storage::Result<Changes>;
        fn change_slice(this: &View, after: LogIndex, skip: u64, limit: usize) ->
            pygmy_storage::Result<Changes>;
        fn pin(this: &View) -> pygmy_storage::Result<Pin>;
    }
    (<JournalReader<'this>>) {
        fn position['this](this: &JournalReader<'this>) -> pygmy_storage::query::journal::Position;
        fn with_imported['this](this: JournalReader<'this>, position: ImportedPosition) ->
            JournalReader<'this>;
        fn imported_position['this](this: &JournalReader<'this>) -> ImportedPosition;
        fn read['this](this: &mut JournalReader<'this>) -> pygmy_storage::Result<Option<Entry>>;
    }
    (<Index>) {
        fn advance(before: Option<&Index>, state: &State) -> Option<Index>;
        fn bytes(this: &Index) -> usize;
        fn segments(this: &Index) -> usize;
    }
    (<Listing>) {
        fn fingerprint(this: &Listing) -> u128;
        fn accepts(this: &Listing, position: &pygmy_storage::query::search::Position) -> bool;
        fn may_be_slow(this: &Listing) -> bool;
    }
    (<Sort>) {
        fn parse(name: &str) -> Option<Sort>;
    }
    (<Words>) {
        fn parse(text: &str) -> Result<Words, QueryError>;
    }
    (pygmy_storage::query::search) {
        fn fold(text: &str) -> String;
    }
    (<State>) {
        fn item(this: &State, id: ItemId) -> Option<&Arc<Item>>;
        fn item_with_sku['s](this: &'s State, sku: &str) -> Option<&'s Arc<Item>>;
        fn changes_are_in_memory(this: &State, after: LogIndex) -> bool;
        fn changes_complete_after(this: &State) -> LogIndex;
        fn policy(this: &State) -> &Policy;
        fn stock_policy(this: &State) -> StockPolicy;
        fn policy_index(this: &State) -> Option<LogIndex>;
        fn registry(this: &State) -> &Arc<Registry>;
        fn tokens(this: &State) -> &Arc<Tokens>;
        fn level(this: &State) -> Level;
        fn purge_index(this: &State) -> Option<LogIndex>;
        fn counted_units(this: &State, item: ItemId, customer: &str) -> u64;
        fn reservation_count(this: &State) -> ReservationId;
        fn next_expiry_ms(this: &State) -> Option<LogTimeMs>;
        fn shortened_key_retention_ms(this: &State) -> Option<LogTimeMs>;
        fn order_count(this: &State) -> OrderId;
        fn next_order_number(this: &State) -> OrderId;
        fn order_fields(this: &State) -> UsedFields;
        fn find_order(this: &State, id: OrderId) -> OrderLocation;
        fn recent_order(this: &State, id: OrderId) -> Option<FullOrder>;
        fn amendment(this: &State, order: OrderId) -> Option<&Arc<Amendment>>;
        fn status_of(this: &State, order: &Order) -> OrderStatus;
        fn order_status(this: &State, id: OrderId) -> Option<OrderStatus>;
        fn applied(this: &State) -> Option<LogIndex>;
        fn log_time_ms(this: &State) -> LogTimeMs;
        fn hash_ring(this: &State) -> impl Iterator<Item = (LogIndex, u128)> + '_;
        fn evict_packed(this: &mut State, packed: Packed) -> ();
    }
    (pygmy_storage::state) {
        fn packed_chunks(state: &State) -> impl Iterator<Item = Key> + Send + use<>;
    }
}
