//! What commit 993a832 adds to `pygmy_storage`.

use pygmy_storage::amendments::{Amendment, Return};
use pygmy_storage::apply::Effects;
use pygmy_storage::apply_state::ApplyState;
use pygmy_storage::carry_over::CarryOver;
use pygmy_storage::catalog::Item;
use pygmy_storage::changes::{Change, Event};
use pygmy_storage::charges::{ChargedLine, LineCharge, OrderCharge};
use pygmy_storage::checkpoint::ItemPage;
use pygmy_storage::chunk_index::{Indexed, Summary};
use pygmy_storage::command::{AmendOrder, Applied, CancelOrder, ChangeOrder, ChangeStock, Command,
    ConfirmCharged, CreateItem, Erase, ErasedOrder, ItemFlags, LineName, OrderChange,
    OrdersImported, Outcome, PastChange, PastLine, PastOrder, PastRefusal, PatchItem, PlaceOrder,
    PlaceOrderLine, Proposal, PutItem, PutItemsRow, RefundAmounts, RefusedLine, Rejection,
    ReplaceLines, ReservationChange, Reserve, ReturnUnits, WrongState};
use pygmy_storage::currency::Currency;
use pygmy_storage::engine::Engine;
use pygmy_storage::erasure::PersonalFields;
use pygmy_storage::fulfillment::{Fulfillment, OpenLine, Shipment, StockPolicy};
use pygmy_storage::full_order::{FullOrder, LineProgress, Revision};
use pygmy_storage::history::History;
use pygmy_storage::ids::{ItemId, LogIndex, LogTimeMs, OrderId, ReservationId};
use pygmy_storage::imported::{Imported, ImportedSpan};
use pygmy_storage::journal::{Entry, EntryKind, ImportedPosition, JournalReader};
use pygmy_storage::key::Key;
use pygmy_storage::level::Level;
use pygmy_storage::metadata::{Metadata, MetadataPatch};
use pygmy_storage::order_listing::{OrderListing, OrderPage};
use pygmy_storage::orders::{Cancellation, LineSku, Order, OrderLine, UsedFields};
use pygmy_storage::query::{OrderFilter, Page, UsedItemFields, View};
use pygmy_storage::refunds::Money;
use pygmy_storage::registry::{Registered, Registry, RegistryChange};
use pygmy_storage::reservations::Reservation;
use pygmy_storage::search::{Index, Listing, ListingPage};
use pygmy_storage::snapshot::{Contents, Header};
use pygmy_storage::state::{Packed, State};
use pygmy_storage::state_hash::StateHash;
use pygmy_storage::store::{StateCopy, StateStore};
use pygmy_storage::tokens::{Token, TokenChange, TokenHash, Tokens};
use pygmy_storage::volume::Volume;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::{Debug, Display};
use std::io::Read;
use std::ops::Range;
use std::sync::Arc;

paths! {
    [pygmy_storage] {carry_over, fulfillment, full_order, imported, journal, order_listing,
        order_numbers, registry}
    [pygmy_storage::apply] {try_apply}
    [pygmy_storage::carry_over] {CarryOver}
    [pygmy_storage::changes] {Event}
    [pygmy_storage::command] {ChangeOrder, ItemFlags, LineName, OrderChange, OrdersImported,
        PastChange, PastLine, PastOrder, PastRefusal, RefundAmounts, ReplaceLines,
        ReservationChange}
    [pygmy_storage::fulfillment] {Fulfillment, OpenLine, SHIPMENTS_MAX, Shipment, StockPolicy}
    [pygmy_storage::full_order] {FullOrder, LineProgress, Revision}
    [pygmy_storage::imported] {Imported, ImportedSpan}
    [pygmy_storage::journal] {Entry, EntryKind, ImportedPosition, JournalReader, Position}
    [pygmy_storage::level] {STOCK_AND_MONEY}
    [pygmy_storage::order_listing] {OrderListing, OrderPage}
    [pygmy_storage::order_numbers] {SKIPPED_NUMBER_MAX}
    [pygmy_storage::orders] {LineSku}
    [pygmy_storage::refunds] {Money}
    [pygmy_storage::registry] {REGISTRY, REGISTRY_BYTES_MAX, Registered, Registry, RegistryChange}
    [pygmy_storage::snapshot] {Contents, read_contents, verify_checksum}
    [pygmy_storage::store] {StateCopy, remove_snapshots_before}
}

aliases! {
    ImportedPosition = [u64; 3];
    pygmy_storage::journal::Position = [u64; 3];
}

constants! {
    u8 = <Currency>::DECIMALS_DEFAULT;
    usize = pygmy_storage::fulfillment::SHIPMENTS_MAX;
    Level = pygmy_storage::level::STOCK_AND_MONEY;
    u64 = pygmy_storage::order_numbers::SKIPPED_NUMBER_MAX;
    Level = pygmy_storage::registry::REGISTRY;
    usize = pygmy_storage::registry::REGISTRY_BYTES_MAX;
}

structs! {
    open Amendment {customer: Option<Option<Arc<str>>>, reference: Option<Option<Arc<str>>>,
        commits: bool, open: Vec<OpenLine>, shipments: Vec<Shipment>, cancel_refund: Option<Money>}
    open Return {positions: Vec<u32>, tax_cents: Option<u64>, not_restocked: Vec<ItemId>}
    open Effects {customer_counts: Vec<u64>}
    open Item {allocated: u64, waiting: u64, is_inactive: bool, is_untracked: bool, customer_limit:
        u64}
    open Change {event: Option<Event>}
    open ChargedLine {tax_cents: Option<u64>}
    open LineCharge {tax_cents: Option<u64>}
    open ItemPage {deleted: Vec<ItemId>}
    open Summary {imported: Option<ImportedSpan>}
    open ChangeOrder {order: OrderId, version: Option<LogIndex>, change: OrderChange}
    open ConfirmCharged {names: Vec<LineName>, customer: Option<String>, reference: Option<String>}
    open CreateItem {flags: ItemFlags, customer_limit: u64}
    open Erase {found_at: Option<LogIndex>}
    open ErasedOrder {is_former: bool}
    open ItemFlags {is_active: Option<bool>, is_tracked: Option<bool>}
    open OrdersImported {first: OrderId, created: u32, existing: u32, refused: u32, refusals:
        Vec<(u32, PastRefusal)>}
    open PastChange {at_ms: LogTimeMs, is_cancellation: bool, lines: Vec<(u32, u64)>, refund:
        RefundAmounts, reason: Option<String>}
    open PastLine {item: Option<ItemId>, sku: Option<String>, title: Option<String>, quantity: u64,
        unit_price_cents: u64, catalog_price_cents: Option<u64>, discount_cents: u64, tax_cents:
        Option<u64>}
    open PastOrder {number: String, exported_index: Option<LogIndex>, placed_ms: LogTimeMs,
        misread_ms: Option<LogTimeMs>, is_credit_note: bool, lines: Vec<PastLine>, charge:
        Option<OrderCharge>, expected_total_cents: Option<u64>, currency: Option<Currency>,
        customer: Option<String>, reference: Option<String>, label: Option<String>, metadata:
        Metadata, refunds: Vec<PastChange>}
    open PatchItem {flags: ItemFlags, on_hand: Option<u64>, customer_limit: Option<u64>}
    open PlaceOrder {separate_lines: bool}
    open PutItem {flags: ItemFlags, on_hand: Option<u64>, customer_limit: Option<u64>}
    open PutItemsRow {flags: ItemFlags, customer_limit: Option<u64>}
    open RefundAmounts {cents: Option<u64>, tax_cents: Option<u64>}
    open ReplaceLines {id: ReservationId, version: Option<LogIndex>, lines: Vec<PlaceOrderLine>,
        separate_lines: bool}
    open Reserve {separate_lines: bool}
    open PersonalFields {reasons: bool}
    open OpenLine {line: u32, item: ItemId, allocated: u64, waiting: u64}
    open Shipment {lines: Vec<(u32, u64)>, reference: Option<Arc<str>>, index: LogIndex, at_ms:
        LogTimeMs}
    open StockPolicy {commits: bool, open_order_limit: u64}
    open FullOrder {order: Arc<Order>, amendment: Option<Arc<Amendment>>, cancellation:
        Option<Arc<Cancellation>>}
    open LineProgress {waiting: u64, shipped: u64, returned: u64}
    open Revision {order: OrderId, version: LogIndex}
    open Entry {kind: EntryKind, order: OrderId, money: Money, currency: Option<Currency>, index:
        LogIndex, at_ms: LogTimeMs}
    open OrderListing {filter: OrderFilter, fulfillment: Option<Fulfillment>, newest_first: bool}
    open OrderPage {rows: Vec<FullOrder>, next_after: Option<OrderId>}
    open Cancellation {refund: Option<Money>, currency: Option<Currency>, imported_ms:
        Option<LogTimeMs>}
    open Order {commits: bool, backordered: Option<Box<[u64]>>, imported: Option<Box<Imported>>}
    open OrderLine {sku: Option<LineSku>, is_untracked: bool}
    open UsedFields {currency_decimals: bool, sku: bool, line_tax: bool, fulfillment: bool,
        imported: bool}
    open UsedItemFields {customer_limit: bool}
    open Money {cents: u64, tax_cents: u64}
    open Registered {version: LogIndex, value: Arc<str>}
    open Contents {header: Header, next_order_number: OrderId, tokens: Arc<Tokens>, registry:
        Arc<Registry>}
    open Packed {refunds: u64, archived_below: OrderId, index: LogIndex}
    open StateHash {refunds: u128, customer_counts: u128}
    open Token {expires_ms: Option<LogTimeMs>}
}

enums! {
    growing Event {Created, Edited, Deleted, StockChanged, Sold, Reserved, Released, Expired,
        Extended, Confirmed, Placed, Labelled, Allocated, Ready, Waiting, Shipped, Returned,
        Refunded, Cancelled, Erased, Imported}
    growing Command {Purge {0: ()}, ChangeOrder {0: ChangeOrder}, ChangeReservationIf {id:
        ReservationId, version: LogIndex, change: ReservationChange}, ChangeStockOfSku {sku: String,
        change: ChangeStock}, SetStockPolicy {0: StockPolicy}, ImportOrders {0: Vec<PastOrder>},
        ChangeRegistry {0: RegistryChange}, SkipNumbers {last_order: OrderId, last_reservation:
        ReservationId}, ReplaceLines {0: ReplaceLines}}
    growing LineName {Item {0: ItemId}, Sku {0: String}, Position {0: u32}}
    growing OrderChange {Patch {label: Option<Option<String>>, metadata:
        Option<Option<MetadataPatch>>, customer: Option<Option<String>>, reference:
        Option<Option<String>>}, Cancel {refund: RefundAmounts, reason: Option<String>}, Return
        {lines: Vec<(LineName, u64)>, restock: bool, refund: RefundAmounts, reason: Option<String>},
        Ship {lines: Vec<(LineName, u64)>, reference: Option<String>}}
    growing Outcome {PurgeStarted {0: ()}, OrderChanged {0: Arc<Revision>}, OrdersImported {0:
        Arc<OrdersImported>}, RegistryChanged {0: ()}, NumbersSkipped {0: ()}}
    growing PastRefusal {Rule {0: Rejection}, InFuture, BeforeSale, NotReturnable {0: u32},
        TooManyReturns, Differs {0: OrderId}, Misread {0: OrderId}}
    growing RefusedLine {NotForSale {line: u32, item: ItemId}, CustomerLimit {line: u32, item:
        ItemId, requested: u64, available: u64, limit: u64}}
    growing Rejection {NotForSale {line: u32, item: ItemId}, UnknownLine {line: u32}, AmbiguousLine
        {line: u32, item: ItemId}, LineNotReturnable {line: u32, order: OrderId, item: ItemId,
        requested: u64, left: u64}, NotShippable {line: Option<u32>, item: ItemId, requested: u64,
        ready: u64, waiting: u64}, TaxTooHigh {item: Option<ItemId>, tax_cents: u64, amount_cents:
        u64}, LinesTooLong {bytes: u64, limit: u64}, TooManyOpenOrders {limit: u64}, RegistryFull
        {limit: u64}, CustomerLimit {line: u32, item: ItemId, requested: u64, available: u64, limit:
        u64}, CustomerMissing {line: u32, item: ItemId}, TooManyCustomerCounts {limit: u64}}
    growing ReservationChange {Confirm {0: Box<ConfirmCharged>}, Extend {ttl_ms: u64}, Release}
    growing WrongState {DecimalsInUse {current: u8, wanted: u8}, ItemCommitted {item: ItemId, units:
        u64}, OrderShipped {order: OrderId}, TooManyShipments {order: OrderId}}
    growing Fulfillment {Waiting, Ready, Shipped}
    growing EntryKind {Sale, Return {0: u32}, Refund {0: u32}, Cancellation}
    growing Key {Refunds {0: u64}, Archive {0: u64}, ArchiveSummary {0: u64}, CustomerCountPage {0:
        u64}}
    growing TokenChange {Create {name: String, scopes: Vec<String>, hash: TokenHash, ttl_ms:
        Option<u64>}}
}

traits! {
    [Default] for Return, OrderLine;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        OrdersImported, PastChange, PastLine, PastOrder, ReplaceLines, Revision, Registry;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for OrderListing, OrderPage;
    [From<OrderFilter>] for OrderListing;
    [Debug + Default + Send + Sync] for CarryOver;
    [Clone + Copy + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Event,
        OpenLine, ImportedSpan, EntryKind;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for FullOrder, Entry, Contents;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for ChangeOrder,
        LineName, OrderChange, ReservationChange, Shipment, Imported, LineSku, Registered,
        RegistryChange;
    [From<&'static AmendOrder> + From<&'static CancelOrder> + From<&'static ReturnUnits>] for
        ChangeOrder;
    [From<Arc<str>>] for LineSku;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync]
        for ItemFlags, RefundAmounts, StockPolicy, Money;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Fulfillment;
    [Clone + Debug + DeserializeOwned + Display + Eq + std::error::Error + PartialEq + Send +
        Serialize + Sync] for PastRefusal;
    [From<Rejection>] for PastRefusal;
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for LineProgress;
    [Debug + Send + Sync] for JournalReader<'static>, StateCopy;
    [From<OrderPage>] for Page<Order>;
}

functions! {
    (pygmy_storage::apply) {
        fn try_apply(target: &mut ApplyState, index: LogIndex, proposal: &Proposal, effects: &mut
            Effects) -> pygmy_storage::Result<Applied>;
    }
    (<ApplyState>) {
        fn set_history(this: &mut ApplyState, history: &Arc<History>) -> ();
    }
    (<CarryOver>) {
        fn add_command(this: &mut CarryOver, state: &State, command: &Command) -> ();
        fn add_snapshot(this: &mut CarryOver, state: &State, input: &mut dyn Read) ->
            pygmy_storage::Result<()>;
        fn record['s](this: &'s CarryOver, name: &str) -> Option<&'s str>;
        fn revoked(this: &CarryOver) -> impl Iterator<Item = &str>;
        fn next_erasure(this: &mut CarryOver, view: &View) -> pygmy_storage::Result<Option<Erase>>;
    }
    (<Item>) {
        fn on_hand(this: &Item) -> u64;
        fn committed(this: &Item) -> u64;
    }
    (<Event>) {
        fn as_str(this: Event) -> &'static str;
    }
    (<This as Indexed>) {
        fn imported[This: Indexed](this: &This) -> Option<&Imported>;
    }
    (<ChangeOrder>) {
        fn new(order: OrderId, version: Option<LogIndex>, change: OrderChange) -> ChangeOrder;
        fn for_earlier_level(this: &ChangeOrder, sale: Option<&Order>) -> Option<Command>;
    }
    (<ItemFlags>) {
        fn new(is_active: Option<bool>, is_tracked: Option<bool>) -> ItemFlags;
    }
    (<RefundAmounts>) {
        fn new(cents: Option<u64>, tax_cents: Option<u64>) -> RefundAmounts;
    }
    (<ReplaceLines>) {
        fn new(id: ReservationId, lines: Vec<PlaceOrderLine>) -> ReplaceLines;
    }
    (<Currency>) {
        fn with_decimals(this: Currency, decimals: u8) -> Option<Currency>;
        fn decimals(this: &Currency) -> u8;
        fn decimals_of(currency: Option<Currency>) -> u8;
    }
    (<This as Engine>) {
        fn compact[This: Engine](this: &This, _1: &mut dyn FnMut()) -> pygmy_storage::Result<()>;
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
        fn refund_of(this: &FullOrder, one: &Return) -> Money;
        fn cancel_refund(this: &FullOrder) -> Option<Money>;
    }
    (<History>) {
        fn archive_pages(this: &History) -> impl Iterator<Item = Key> + Send + use<>;
    }
    (<EntryKind>) {
        fn of_return(number: u32, has_goods: bool) -> EntryKind;
        fn as_str(this: EntryKind) -> &'static str;
        fn id(this: EntryKind, order: OrderId) -> String;
    }
    (<JournalReader<'this>>) {
        fn position['this](this: &JournalReader<'this>) -> pygmy_storage::journal::Position;
        fn with_imported['this](this: JournalReader<'this>, position: ImportedPosition) ->
            JournalReader<'this>;
        fn imported_position['this](this: &JournalReader<'this>) -> ImportedPosition;
        fn read['this](this: &mut JournalReader<'this>) -> pygmy_storage::Result<Option<Entry>>;
    }
    (<Cancellation>) {
        fn date_ms(this: &Cancellation) -> LogTimeMs;
    }
    (<Order>) {
        fn date_ms(this: &Order) -> LogTimeMs;
        fn paid(this: &Order) -> Money;
    }
    (<OrderLine>) {
        fn sku(this: &OrderLine) -> Option<&str>;
    }
    (<View>) {
        fn preview_import(this: &View, orders: &[PastOrder], now_ms: LogTimeMs) ->
            pygmy_storage::Result<OrdersImported>;
        fn try_plan_order_erasure(this: &View, order: &FullOrder, fields: PersonalFields) ->
            pygmy_storage::Result<Erase>;
        fn plan_order_erasure(this: &View, order: &FullOrder, fields: PersonalFields) -> Erase;
        fn full_order(this: &View, id: OrderId) -> pygmy_storage::Result<Option<FullOrder>>;
        fn is_in_memory(this: &View, id: OrderId) -> bool;
        fn journal(this: &View, period_ms: Range<LogTimeMs>, position:
            Option<pygmy_storage::journal::Position>) -> pygmy_storage::Result<JournalReader<'_>>;
        fn list_orders(this: &View, listing: &OrderListing, after: Option<OrderId>, limit: usize) ->
            pygmy_storage::Result<OrderPage>;
        fn narrowed_listing(this: &View, index: Option<&Index>, _2: (&Listing, Option<&str>,
            Option<bool>), after: Option<&pygmy_storage::search::Position>, limit: usize) ->
            ListingPage;
    }
    (<Registry>) {
        fn get['s](this: &'s Registry, name: &str) -> Option<&'s Registered>;
    }
    (<RegistryChange>) {
        fn new(name: &str, version: Option<LogIndex>, value: Option<&str>) -> RegistryChange;
        fn bytes(this: &RegistryChange) -> usize;
    }
    (<Reservation>) {
        fn version(this: &Reservation) -> LogIndex;
    }
    (pygmy_storage::snapshot) {
        fn read_contents(input: &mut dyn Read) -> pygmy_storage::Result<Contents>;
        fn verify_checksum(input: &mut dyn Read) -> pygmy_storage::Result<()>;
    }
    (<State>) {
        fn counted_units(this: &State, item: ItemId, customer: &str) -> u64;
        fn recent_order(this: &State, id: OrderId) -> Option<FullOrder>;
        fn item(this: &State, id: ItemId) -> Option<&Arc<Item>>;
        fn item_with_sku['s](this: &'s State, sku: &str) -> Option<&'s Arc<Item>>;
        fn stock_policy(this: &State) -> StockPolicy;
        fn open_order_count(this: &State) -> u64;
        fn has_cancellations(this: &State) -> bool;
        fn registry(this: &State) -> &Arc<Registry>;
        fn purge_index(this: &State) -> Option<LogIndex>;
        fn next_order_number(this: &State) -> OrderId;
    }
    (<StateStore>) {
        fn copy(this: &StateStore, view: &View, throttle: &mut dyn FnMut()) ->
            pygmy_storage::Result<StateCopy>;
        fn switch_to(this: &mut StateStore, copy: StateCopy) -> pygmy_storage::Result<(Arc<History>,
            Packed)>;
    }
    (pygmy_storage::store) {
        fn remove_snapshots_before(volume: &dyn Volume, index: LogIndex) ->
            pygmy_storage::Result<()>;
    }
}
