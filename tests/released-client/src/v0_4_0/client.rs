//! The interface of `pygmy_client` in version 0.4.0.

use bytes::Bytes;
use futures_util::Stream;
use http::{HeaderMap, HeaderName, HeaderValue};
use pygmy_client::{Bearer, ChangeQuery, Client, ClientError, Exported, Failure, FileFormat, Follow,
    ImportFile, ImportOptions, ItemFilter, ItemQuery, LedgerQuery, Lookup, OrderFilter, OrderQuery,
    PolicyInForce, Precondition, Purchase, Readiness, ReservationFilter, ReservationQuery,
    SearchReply, Timeouts, Trust};
use pygmy_client::api::{CancelOrder, Change, ChangePage, ChangeStock, Check, Cluster, ClusterStatus,
    ConfirmReservation, ConfirmedLine, Consistency, CreateToken, CreatedToken, EraseCustomer,
    ErasedCustomer, ExtendReservation, FeatureLevel, FieldError, HashAt, Identity, Import,
    ImportReport, Item, ItemDetails, ItemDetailsPage, ItemFileRow, ItemPage, ItemRow, LedgerPage,
    LedgerRow, LineProblem, Maintenance, Member, MemberAction, MemberChange, MemberHealth, Metadata,
    MetadataPatch, NewBatchOrder, NewBatchOrderBody, NewItem, NewItemBody, NewOrder, NewOrderBatch,
    NewOrderBatchBody, NewOrderBody, NewOrderLine, NewOrderLineBody, NewReservation,
    NewReservationBody, Order, OrderBatch, OrderBatchDetails, OrderDetails, OrderDetailsPage,
    OrderLine, OrderLineDetails, OrderPage, OrderResult, OrderResultDetails, OrderResultStatus,
    OrderReturn, OrderReturnLine, PatchItem, PatchItemBody, PatchOrder, Policy, PreviewRow, Price,
    Prices, PricesDetails, Problem, ProblemDetails, PutItem, PutItemBody, Reservation,
    ReservationDetails, ReservationDetailsPage, ReservationPage, ReturnOrder, ReturnedLine,
    RowProblem, Scope, StoreCurrency, Token, Tokens, Topic, Topics, Verification,
    VerificationReport, WriteOutcome};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::collections::btree_map::IntoIter;
use std::fmt::{Debug, Display};
use std::iter::FromIterator;
use std::ops::{Deref, RangeInclusive};
use std::path::Path;
use std::time::Duration;
use utoipa::{PartialSchema, ToSchema};

paths! {
    [pygmy_client, pygmy::client] {Bearer, ChangeQuery, Client, ClientError, Exported, Failure,
        FileFormat, Follow, ImportFile, ImportOptions, ItemFilter, ItemQuery, LedgerQuery, Lookup,
        OrderFilter, OrderQuery, PolicyInForce, Precondition, Purchase, Readiness,
        ReservationFilter, ReservationQuery, SearchReply, Timeouts, Trust, api, event_stream}
    [pygmy_client::api, pygmy::client::api, pygmy::api] {AMOUNT_MAX, BATCH_LINES_MAX,
        BATCH_ORDERS_MAX, CANCEL_REASON_BYTES_MAX, CancelOrder, Change, ChangePage, ChangeStock,
        Check, Cluster, ClusterStatus, ConfirmReservation, ConfirmedLine, Consistency, CreateToken,
        CreatedToken, EraseCustomer, ErasedCustomer, ExtendReservation, FeatureLevel, FieldError,
        HashAt, IDEMPOTENCY_KEY_BYTES_MAX, IMPORT_MAP_BYTES_MAX, IMPORT_PREVIEW_ROWS,
        IMPORT_PROBLEMS_MAX, IMPORT_REPEATED_MAX, IMPORT_ROW_BYTES_MAX, Identity, Import,
        ImportReport, Item, ItemDetails, ItemDetailsPage, ItemFileRow, ItemPage, ItemRow,
        LABEL_BYTES_MAX, LedgerPage, LedgerRow, LineProblem, METADATA_BYTES_MAX,
        METADATA_ENTRIES_MAX, METADATA_KEY_BYTES_MAX, METADATA_VALUE_BYTES_MAX, Maintenance, Member,
        MemberAction, MemberChange, MemberHealth, Metadata, MetadataPatch, NewBatchOrder,
        NewBatchOrderBody, NewItem, NewItemBody, NewOrder, NewOrderBatch, NewOrderBatchBody,
        NewOrderBody, NewOrderLine, NewOrderLineBody, NewReservation, NewReservationBody,
        ORDER_LINES_MAX, Order, OrderBatch, OrderBatchDetails, OrderDetails, OrderDetailsPage,
        OrderLine, OrderLineDetails, OrderPage, OrderResult, OrderResultDetails, OrderResultStatus,
        OrderReturn, OrderReturnLine, PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX, PatchItem, PatchItemBody,
        PatchOrder, Policy, PreviewRow, Price, Prices, PricesDetails, Problem, ProblemDetails,
        PutItem, PutItemBody, QUANTITY_MAX, REFERENCE_BYTES_MAX, RESERVATION_TTL_SECONDS_DEFAULT,
        RETURNED_UNITS_MAX, Reservation, ReservationDetails, ReservationDetailsPage,
        ReservationPage, ReturnOrder, ReturnedLine, RowProblem, SKU_BYTES_MAX, Scope, StoreCurrency,
        TITLE_BYTES_MAX, TOPIC_BYTES_MAX, Token, Tokens, Topic, Topics, Verification,
        VerificationReport, WriteOutcome, header, policy_range}
    [pygmy_client::api::header, pygmy::client::api::header, pygmy::api::header] {CLUSTER_ID, CODE,
        CONSISTENCY, IDEMPOTENCY_KEY, IDEMPOTENT_REPLAYED, INDEX, KEY_MADE, MAX_STALENESS_MS,
        MIN_INDEX, NODE, OUTCOME, RATE_LIMIT, RATE_LIMIT_POLICY, RECORDED, REQUEST_ID, RETRY_SINCE,
        SINCE, STALENESS_MS, TIMEOUT_MS, X_CACHE}
    [pygmy_client::api::policy_range, pygmy::client::api::policy_range, pygmy::api::policy_range]
        {CHANGE_HISTORY, KEY_LIMIT, KEY_RETENTION_HOURS, PRICE_HISTORY, RESERVATION_HISTORY,
        RESERVATION_LIMIT, RESERVATION_TTL_MAX_S, RESTOCK_INTERVAL_S, RESTOCK_QUANTITY}
    [pygmy_client::event_stream, pygmy::client::event_stream] {CONTENT_TYPE_EVENTS, LAST_EVENT_ID,
        is_wanted, takes_gzip}
}

constants! {
    u64 = pygmy_client::api::AMOUNT_MAX;
    usize = pygmy_client::api::BATCH_LINES_MAX;
    usize = pygmy_client::api::BATCH_ORDERS_MAX;
    usize = pygmy_client::api::CANCEL_REASON_BYTES_MAX;
    usize = <CreateToken>::NAME_BYTES_MAX;
    usize = pygmy_client::api::IDEMPOTENCY_KEY_BYTES_MAX;
    usize = pygmy_client::api::IMPORT_MAP_BYTES_MAX;
    usize = pygmy_client::api::IMPORT_PREVIEW_ROWS;
    usize = pygmy_client::api::IMPORT_PROBLEMS_MAX;
    usize = pygmy_client::api::IMPORT_REPEATED_MAX;
    usize = pygmy_client::api::IMPORT_ROW_BYTES_MAX;
    usize = pygmy_client::api::LABEL_BYTES_MAX;
    usize = pygmy_client::api::METADATA_BYTES_MAX;
    usize = pygmy_client::api::METADATA_ENTRIES_MAX;
    usize = pygmy_client::api::METADATA_KEY_BYTES_MAX;
    usize = pygmy_client::api::METADATA_VALUE_BYTES_MAX;
    usize = <MemberChange>::MEMBER_BYTES_MAX;
    usize = pygmy_client::api::ORDER_LINES_MAX;
    usize = pygmy_client::api::PAGE_LIMIT_DEFAULT;
    usize = pygmy_client::api::PAGE_LIMIT_MAX;
    u64 = pygmy_client::api::QUANTITY_MAX;
    usize = pygmy_client::api::REFERENCE_BYTES_MAX;
    u64 = pygmy_client::api::RESERVATION_TTL_SECONDS_DEFAULT;
    u64 = pygmy_client::api::RETURNED_UNITS_MAX;
    usize = pygmy_client::api::SKU_BYTES_MAX;
    &[Scope] = <Scope>::ALL;
    usize = pygmy_client::api::TITLE_BYTES_MAX;
    usize = pygmy_client::api::TOPIC_BYTES_MAX;
    HeaderName = pygmy_client::api::header::CLUSTER_ID;
    HeaderName = pygmy_client::api::header::CODE;
    HeaderName = pygmy_client::api::header::CONSISTENCY;
    HeaderName = pygmy_client::api::header::IDEMPOTENCY_KEY;
    HeaderName = pygmy_client::api::header::IDEMPOTENT_REPLAYED;
    HeaderName = pygmy_client::api::header::INDEX;
    HeaderName = pygmy_client::api::header::KEY_MADE;
    HeaderName = pygmy_client::api::header::MAX_STALENESS_MS;
    HeaderName = pygmy_client::api::header::MIN_INDEX;
    HeaderName = pygmy_client::api::header::NODE;
    HeaderName = pygmy_client::api::header::OUTCOME;
    HeaderName = pygmy_client::api::header::RATE_LIMIT;
    HeaderName = pygmy_client::api::header::RATE_LIMIT_POLICY;
    HeaderName = pygmy_client::api::header::RECORDED;
    HeaderName = pygmy_client::api::header::REQUEST_ID;
    HeaderName = pygmy_client::api::header::RETRY_SINCE;
    HeaderName = pygmy_client::api::header::SINCE;
    HeaderName = pygmy_client::api::header::STALENESS_MS;
    HeaderName = pygmy_client::api::header::TIMEOUT_MS;
    HeaderName = pygmy_client::api::header::X_CACHE;
    RangeInclusive<u64> = pygmy_client::api::policy_range::CHANGE_HISTORY;
    RangeInclusive<u64> = pygmy_client::api::policy_range::KEY_LIMIT;
    RangeInclusive<u64> = pygmy_client::api::policy_range::KEY_RETENTION_HOURS;
    RangeInclusive<u64> = pygmy_client::api::policy_range::PRICE_HISTORY;
    RangeInclusive<u64> = pygmy_client::api::policy_range::RESERVATION_HISTORY;
    RangeInclusive<u64> = pygmy_client::api::policy_range::RESERVATION_LIMIT;
    RangeInclusive<u64> = pygmy_client::api::policy_range::RESERVATION_TTL_MAX_S;
    RangeInclusive<u64> = pygmy_client::api::policy_range::RESTOCK_INTERVAL_S;
    RangeInclusive<u64> = pygmy_client::api::policy_range::RESTOCK_QUANTITY;
    &str = pygmy_client::event_stream::CONTENT_TYPE_EVENTS;
    &str = pygmy_client::event_stream::LAST_EVENT_ID;
}

structs! {
    closed ChangeQuery {after: Option<u64>, kinds: Vec<String>, limit: Option<usize>}
    open ImportFile {options: ImportOptions, length: Option<u64>, map: Option<String>, encoding:
        Option<String>, decimal: Option<String>}
    closed ImportOptions {format: FileFormat, dry_run: bool, set_stock: bool}
    open ItemFilter {query: ItemQuery, sku: Option<String>, available_below: Option<u64>}
    closed ItemQuery {topic: Option<String>, q: Option<String>, in_stock: Option<bool>, sort:
        Option<String>, limit: Option<usize>, cursor: Option<String>}
    closed LedgerQuery {limit: Option<usize>, cursor: Option<String>}
    closed Lookup {item_number: String, title: String, topic: String, cost: String, stock: String,
        time: String}
    open OrderFilter {query: OrderQuery, reference: Option<String>, label: Option<String>,
        newest_first: bool}
    closed OrderQuery {item: Option<u64>, customer: Option<String>, status: Option<String>, from:
        Option<String>, to: Option<String>, limit: Option<usize>, cursor: Option<String>}
    closed PolicyInForce {version: u64, policy: Policy}
    closed Readiness {ready: bool, detail: String}
    open ReservationFilter {query: ReservationQuery, customer: Option<String>}
    closed ReservationQuery {status: Option<String>, limit: Option<usize>, cursor: Option<String>}
    closed SearchReply {items: BTreeMap<String, String>}
    closed Timeouts {connect: Duration, attempt: Duration, total: Duration, nobody_there: Duration}
    closed CancelOrder {reason: Option<String>}
    closed Change {index: u64, kind: String, id: u64, what: String}
    closed ChangePage {changes: Vec<Change>, next_after: u64}
    closed ChangeStock {delta: Option<i64>, set: Option<u64>, reason: String, reference:
        Option<String>}
    closed Check {name: String, ok: bool, detail: String}
    closed Cluster {cluster_id: String, leader: Option<String>, term: u64, maintenance: bool,
        members: Vec<Member>}
    open ClusterStatus {cluster_id: String, leader: Option<String>, term: u64, maintenance: bool,
        level: u8, available_level: u8, members: Vec<Member>, warnings: Vec<String>, health:
        Vec<MemberHealth>}
    open ConfirmReservation {lines: Vec<ConfirmedLine>, discount_cents: Option<u64>, shipping_cents:
        Option<u64>, tax_cents: Option<u64>, tax_included: Option<bool>, expected_total_cents:
        Option<u64>}
    open ConfirmedLine {item: u64, unit_price_cents: Option<u64>, discount_cents: Option<u64>}
    open CreateToken {name: String, scopes: Vec<Scope>}
    open CreatedToken {name: String, secret: String}
    open EraseCustomer {customer: String, reference: bool, metadata: bool, cursor: Option<String>}
    open ErasedCustomer {orders: u64, reservations: u64, next_cursor: Option<String>}
    open ExtendReservation {ttl_seconds: u64}
    open FeatureLevel {level: Option<u8>}
    closed FieldError {pointer: String, detail: String}
    closed HashAt {index: u64, hash: String}
    open Identity {name: Option<String>, scopes: Vec<Scope>}
    closed Import {dry_run: bool, rows: u64, created: u64, replaced: u64, unchanged: u64, refused:
        u64, problems: Vec<RowProblem>, problems_left_out: u64}
    open ImportReport {dry_run: bool, rows: u64, created: u64, replaced: u64, unchanged: u64,
        refused: u64, problems: Vec<RowProblem>, problems_left_out: u64, stock_kept: u64, repeated:
        u64, repeated_items: Vec<String>, notes: Vec<String>, preview: Vec<PreviewRow>}
    closed Item {id: u64, title: String, topic: String, price_cents: u64, stock: u64, reserved: u64,
        available: u64, version: u64, created_at: String, updated_at: String}
    open ItemDetails {id: u64, sku: Option<String>, title: String, topic: String, price_cents: u64,
        stock: u64, reserved: u64, available: u64, version: u64, created_at: String, updated_at:
        String, metadata: Metadata, backorder_limit: u64, backordered: u64}
    open ItemDetailsPage {items: Vec<ItemDetails>, next_cursor: Option<String>}
    open ItemFileRow {id: Option<u64>, title: String, topic: String, price_cents: u64, stock:
        Option<u64>, sku: Option<String>, metadata: Option<Metadata>, backorder_limit: Option<u64>}
    closed ItemPage {items: Vec<Item>, next_cursor: Option<String>}
    closed ItemRow {id: u64, title: String, topic: String, price_cents: u64, stock: Option<u64>}
    closed LedgerPage {rows: Vec<LedgerRow>, next_cursor: Option<String>}
    closed LedgerRow {delta: i64, reason: String, reference: Option<String>, order: Option<u64>,
        reservation: Option<u64>, index: u64, at: String}
    open LineProblem {line: usize, item: u64, code: String, requested: Option<u64>, available:
        Option<u64>, price_cents: Option<u64>}
    closed Maintenance {on: bool}
    closed Member {name: String, id: u64, roles: Vec<String>, kind: String, api: String, peer:
        String, up: bool, last_heard_ms: Option<u64>, applied_index: Option<u64>, lag: Option<u64>,
        version: Option<String>}
    open MemberChange {action: MemberAction, member: String, force: bool}
    open MemberHealth {id: u64, round_trip_us: Option<u64>, clock_offset_ms: Option<i64>, disk:
        Option<String>, drained: Option<bool>, backup_age_s: Option<u64>}
    closed NewBatchOrder {lines: Vec<NewOrderLine>, customer: Option<String>, reference:
        Option<String>, idempotency_key: Option<String>}
    open NewBatchOrderBody {lines: Vec<NewOrderLineBody>, customer: Option<String>, reference:
        Option<String>, idempotency_key: Option<String>, discount_cents: Option<u64>,
        shipping_cents: Option<u64>, tax_cents: Option<u64>, tax_included: Option<bool>,
        expected_total_cents: Option<u64>, metadata: Option<Metadata>}
    closed NewItem {title: String, topic: String, price_cents: u64, stock: u64}
    open NewItemBody {title: String, topic: String, price_cents: u64, stock: Option<u64>, sku:
        Option<String>, metadata: Option<Metadata>, backorder_limit: Option<u64>}
    closed NewOrder {lines: Vec<NewOrderLine>, customer: Option<String>, reference: Option<String>}
    closed NewOrderBatch {atomic: bool, orders: Vec<NewBatchOrder>}
    open NewOrderBatchBody {atomic: bool, orders: Vec<NewBatchOrderBody>}
    open NewOrderBody {lines: Vec<NewOrderLineBody>, customer: Option<String>, reference:
        Option<String>, discount_cents: Option<u64>, shipping_cents: Option<u64>, tax_cents:
        Option<u64>, tax_included: Option<bool>, expected_total_cents: Option<u64>, metadata:
        Option<Metadata>}
    closed NewOrderLine {item: u64, quantity: u64, expected_price_cents: Option<u64>}
    open NewOrderLineBody {item: Option<u64>, sku: Option<String>, quantity: u64,
        expected_price_cents: Option<u64>, unit_price_cents: Option<u64>, discount_cents:
        Option<u64>}
    closed NewReservation {lines: Vec<NewOrderLine>, ttl_seconds: u64, customer: Option<String>,
        reference: Option<String>}
    open NewReservationBody {lines: Vec<NewOrderLineBody>, ttl_seconds: u64, customer:
        Option<String>, reference: Option<String>, metadata: Option<Metadata>}
    closed Order {id: u64, lines: Vec<OrderLine>, total_cents: u64, status: String, customer:
        Option<String>, reference: Option<String>, placed_at: String, index: u64, reservation:
        Option<u64>, cancelled_at: Option<String>, cancel_reason: Option<String>}
    closed OrderBatch {results: Vec<OrderResult>}
    open OrderBatchDetails {results: Vec<OrderResultDetails>}
    open OrderDetails {id: u64, lines: Vec<OrderLineDetails>, total_cents: u64, catalog_total_cents:
        Option<u64>, discount_cents: Option<u64>, shipping_cents: Option<u64>, tax_cents:
        Option<u64>, tax_included: Option<bool>, currency: Option<String>, status: String, customer:
        Option<String>, reference: Option<String>, metadata: Metadata, placed_at: String, index:
        u64, reservation: Option<u64>, cancelled_at: Option<String>, cancel_reason: Option<String>,
        label: Option<String>, refunded_cents: Option<u64>, returns: Vec<OrderReturn>}
    open OrderDetailsPage {orders: Vec<OrderDetails>, next_cursor: Option<String>}
    closed OrderLine {item: u64, title: String, quantity: u64, unit_price_cents: u64}
    open OrderLineDetails {item: u64, title: String, quantity: u64, unit_price_cents: u64,
        catalog_price_cents: Option<u64>, discount_cents: Option<u64>, total_cents: Option<u64>,
        returned: Option<u64>}
    closed OrderPage {orders: Vec<Order>, next_cursor: Option<String>}
    closed OrderResult {status: OrderResultStatus, replayed: bool, order: Option<Order>, problem:
        Option<Problem>}
    open OrderResultDetails {status: OrderResultStatus, replayed: bool, order: Option<OrderDetails>,
        problem: Option<ProblemDetails>}
    open OrderReturn {lines: Vec<OrderReturnLine>, restock: bool, refund_cents: u64, reason:
        Option<String>, returned_at: String}
    open OrderReturnLine {item: u64, quantity: u64}
    closed PatchItem {title: Option<String>, topic: Option<String>, price_cents: Option<u64>}
    open PatchItemBody {title: Option<String>, topic: Option<String>, price_cents: Option<u64>, sku:
        Option<Option<String>>, metadata: Option<Option<MetadataPatch>>, backorder_limit:
        Option<Option<u64>>, stock: Option<u64>, id: Option<u64>, version: Option<u64>}
    open PatchOrder {label: Option<Option<String>>, metadata: Option<Option<MetadataPatch>>}
    closed Policy {key_retention_hours: u64, key_limit: u64, restock_quantity: u64,
        restock_interval_s: Option<u64>, change_history: u64, price_history: u64, reservation_limit:
        u64, reservation_history: u64, reservation_ttl_max_s: u64}
    open PreviewRow {id: Option<u64>, title: Option<String>, topic: Option<String>, price_cents:
        Option<u64>, stock: Option<u64>, sku: Option<String>, metadata: Option<Metadata>,
        backorder_limit: Option<u64>}
    closed Price {price_cents: u64, from: String, to: Option<String>}
    closed Prices {prices: Vec<Price>, lowest_30_days_cents: Option<u64>}
    open PricesDetails {prices: Vec<Price>, lowest_30_days_cents: Option<u64>,
        lowest_before_reduction_cents: Option<u64>}
    closed Problem {kind: String, title: String, status: u16, detail: String, instance:
        Option<String>, code: String, outcome: Option<WriteOutcome>, retryable: bool, item:
        Option<u64>, line: Option<usize>, requested: Option<u64>, available: Option<u64>,
        current_version: Option<u64>, state: Option<String>, oldest_after: Option<u64>, errors:
        Vec<FieldError>}
    open ProblemDetails {kind: String, title: String, status: u16, detail: String, instance:
        Option<String>, code: String, outcome: Option<WriteOutcome>, retryable: bool, item:
        Option<u64>, line: Option<usize>, requested: Option<u64>, available: Option<u64>,
        price_cents: Option<u64>, lines: Vec<LineProblem>, current_version: Option<u64>, state:
        Option<String>, order: Option<OrderDetails>, oldest_after: Option<u64>, errors:
        Vec<FieldError>}
    closed PutItem {title: String, topic: String, price_cents: u64, stock: Option<u64>}
    open PutItemBody {title: String, topic: String, price_cents: u64, stock: Option<u64>, sku:
        Option<String>, metadata: Option<Metadata>, backorder_limit: Option<u64>, id: Option<u64>,
        version: Option<u64>}
    closed Reservation {id: u64, lines: Vec<OrderLine>, total_cents: u64, status: String, order:
        Option<u64>, customer: Option<String>, reference: Option<String>, created_at: String,
        expires_at: String, ended_at: Option<String>, index: u64}
    open ReservationDetails {id: u64, lines: Vec<OrderLineDetails>, total_cents: u64, status:
        String, order: Option<u64>, customer: Option<String>, reference: Option<String>, metadata:
        Metadata, created_at: String, expires_at: String, ended_at: Option<String>, index: u64}
    open ReservationDetailsPage {reservations: Vec<ReservationDetails>, next_cursor: Option<String>}
    closed ReservationPage {reservations: Vec<Reservation>, next_cursor: Option<String>}
    open ReturnOrder {lines: Vec<ReturnedLine>, restock: bool, refund_cents: Option<u64>, reason:
        Option<String>}
    open ReturnedLine {item: u64, quantity: u64}
    closed RowProblem {line: u64, pointer: String, detail: String}
    open StoreCurrency {currency: Option<String>}
    open Token {name: String, scopes: Vec<Scope>, created_at: String}
    open Tokens {tokens: Vec<Token>}
    closed Topic {topic: String, items: usize}
    closed Topics {topics: Vec<Topic>}
    closed Verification {node: String, index: u64, ok: bool, state_hash: String, hash_ring:
        Vec<HashAt>, checks: Vec<Check>}
    open VerificationReport {node: String, cluster_id: String, index: u64, ok: bool, state_hash:
        String, hash_ring: Vec<HashAt>, checks: Vec<Check>}
}

enums! {
    closed ClientError {Address {url: String, reason: String}, Key, Refused(Box<Problem>),
        Unavailable {url: String, attempts: u32, waited_ms: u128, last: Failure}, OutcomeUnknown
        {url: String, key: String, attempts: u32, waited_ms: u128, last: Failure}, Unexpected {url:
        String, last: Failure}}
    closed Exported {Items, Orders}
    closed Failure {Problem(Box<Problem>), Status {status: u16, body: String},
        Transport(reqwest::Error), Body(String)}
    closed FileFormat {Csv, Ndjson}
    closed Precondition {None, Absent, Version(u64)}
    closed Purchase {Bought(Lookup), OutOfStock, NoSuchItem}
    closed Consistency {Linearizable, Session, Stale}
    open MemberAction {Remove, Promote, Demote, Transfer, Drain, Resume, Restart}
    closed OrderResultStatus {Placed, Refused, NotApplied}
    open Scope {Read, Order, Stock, Admin}
    closed WriteOutcome {Applied, NotApplied, Unknown}
}

traits! {
    [Clone + Debug + Eq + PartialEq + Send + Sync] for Bearer, PolicyInForce, Readiness;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for ChangeQuery, ImportFile,
        ItemFilter, ItemQuery, LedgerQuery, OrderFilter, OrderQuery, ReservationFilter,
        ReservationQuery, Timeouts;
    [Clone + Debug + Send + Sync] for Client;
    [Debug + Display + std::error::Error + Send + Sync] for ClientError, Failure;
    [Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync] for Exported, FileFormat,
        ImportOptions;
    [Debug + Send] for Follow;
    [Stream<Item = Result<Change, ClientError>>] for Follow;
    [From<ImportOptions>] for ImportFile;
    [From<ItemQuery>] for ItemFilter;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for Lookup,
        SearchReply, ItemRow;
    [From<OrderQuery>] for OrderFilter;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Precondition;
    [Clone + Debug + Eq + PartialEq + Send + Serialize + Sync] for Purchase;
    [From<ReservationQuery>] for ReservationFilter;
    [Clone + Debug + Default + Send + Sync] for Trust;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for CancelOrder, ConfirmReservation, EraseCustomer, ErasedCustomer,
        ExtendReservation, Import, ImportReport, NewBatchOrderBody, NewOrderBody, NewOrderLineBody,
        PatchItem, PatchItemBody, PatchOrder, PreviewRow, ReturnOrder, StoreCurrency;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync + ToSchema] for
        Change, ChangePage, ChangeStock, Check, Cluster, ClusterStatus, CreateToken, CreatedToken,
        FieldError, HashAt, Identity, Item, ItemDetails, ItemDetailsPage, ItemPage, LedgerPage,
        LedgerRow, LineProblem, Member, MemberChange, MemberHealth, NewBatchOrder, NewItem,
        NewItemBody, NewOrder, NewOrderBatch, NewOrderBatchBody, NewOrderLine, NewReservation,
        NewReservationBody, Order, OrderDetails, OrderBatch, OrderBatchDetails, OrderDetailsPage,
        OrderLine, OrderLineDetails, OrderPage, OrderResult, OrderResultDetails, OrderReturn,
        Policy, Price, Prices, PricesDetails, ProblemDetails, PutItem, PutItemBody, Reservation,
        ReservationDetails, ReservationDetailsPage, ReservationPage, Token, Tokens, Topic, Topics,
        Verification, VerificationReport;
    [From<ClusterStatus>] for Cluster;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for ConfirmedLine, Consistency, FeatureLevel;
    [From<ImportReport>] for Import;
    [From<Import>] for ImportReport;
    [From<ItemDetails>] for Item;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        ItemFileRow;
    [From<ItemRow>] for ItemFileRow;
    [Clone + Copy + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync + ToSchema]
        for Maintenance, MemberAction, OrderResultStatus, OrderReturnLine, ReturnedLine, Scope,
        WriteOutcome;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + PartialSchema + Send + Serialize
        + Sync + ToSchema] for Metadata, MetadataPatch;
    [Deref<Target = BTreeMap<String, String>> + FromIterator<(String, String)> + IntoIterator<Item =
        (String, String), IntoIter = IntoIter<String, String>>] for Metadata;
    [From<Metadata>] for BTreeMap<String, String>;
    [Deref<Target = BTreeMap<String, Option<String>>> + FromIterator<(String, Option<String>)>] for
        MetadataPatch;
    [From<MetadataPatch>] for BTreeMap<String, Option<String>>;
    [From<NewBatchOrder>] for NewBatchOrderBody;
    [From<NewItem>] for NewItemBody;
    [From<NewOrder>] for NewOrderBody;
    [From<NewOrderBatch>] for NewOrderBatchBody;
    [From<NewOrderLine>] for NewOrderLineBody;
    [From<NewReservation>] for NewReservationBody;
    [From<OrderDetails>] for Order;
    [From<Order>] for OrderDetails;
    [From<OrderBatchDetails>] for OrderBatch;
    [From<OrderLineDetails>] for OrderLine;
    [From<OrderLine>] for OrderLineDetails;
    [From<OrderResultDetails>] for OrderResult;
    [From<PatchItem>] for PatchItemBody;
    [From<PricesDetails>] for Prices;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + PartialSchema + Send + Serialize + Sync +
        ToSchema] for Problem;
    [From<ProblemDetails>] for Problem;
    [From<PutItem>] for PutItemBody;
    [From<ReservationDetails>] for Reservation;
    [From<Reservation>] for ReservationDetails;
    [Clone + Debug + DeserializeOwned + Eq + Ord + PartialEq + PartialOrd + Send + Serialize + Sync
        + ToSchema] for RowProblem;
    [From<VerificationReport>] for Verification;
}

functions! {
    (<Bearer>) {
        fn new(secret: &str) -> Option<Bearer>;
        fn read(file: &Path) -> std::io::Result<Bearer>;
        fn header_value(this: &Bearer) -> HeaderValue;
    }
    (<Client>) {
        async fn cluster(this: &Client) -> Result<Cluster, ClientError>;
        async fn cluster_status(this: &Client) -> Result<ClusterStatus, ClientError>;
        async fn raise_level(this: &Client, level: Option<u8>) -> Result<u8, ClientError>;
        async fn change_member(this: &Client, change: &MemberChange) -> Result<ClusterStatus,
            ClientError>;
        async fn policy(this: &Client) -> Result<PolicyInForce, ClientError>;
        async fn set_policy(this: &Client, policy: &Policy, condition: Precondition) ->
            Result<PolicyInForce, ClientError>;
        async fn set_policy_with_key(this: &Client, policy: &Policy, condition: Precondition, key:
            &str) -> Result<PolicyInForce, ClientError>;
        async fn currency(this: &Client) -> Result<Option<String>, ClientError>;
        async fn set_currency(this: &Client, code: Option<&str>) -> Result<Option<String>,
            ClientError>;
        async fn set_maintenance(this: &Client, on: bool) -> Result<Maintenance, ClientError>;
        async fn set_maintenance_with_key(this: &Client, on: bool, key: &str) -> Result<Maintenance,
            ClientError>;
        async fn heartbeat(this: &Client) -> Result<BTreeMap<String, u8>, ClientError>;
        async fn verify(this: &Client) -> Result<Verification, ClientError>;
        async fn verification(this: &Client) -> Result<VerificationReport, ClientError>;
        async fn ready(this: &Client) -> Result<Readiness, ClientError>;
        async fn cluster_ready(this: &Client) -> Result<Readiness, ClientError>;
        local async fn import(this: &Client, file: impl Stream<Item = std::io::Result<Bytes>> + Send
            + 'static, options: ImportOptions, key: &str) -> Result<Import, ClientError>;
        local async fn import_file(this: &Client, file: impl Stream<Item = std::io::Result<Bytes>> +
            Send + 'static, file_options: &ImportFile, key: &str) -> Result<ImportReport,
            ClientError>;
        async fn export(this: &Client, what: Exported, format: FileFormat) -> Result<impl
            Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError>;
        async fn export_between(this: &Client, what: Exported, format: FileFormat, from:
            Option<&str>, to: Option<&str>) -> Result<impl Stream<Item = Result<Bytes, ClientError>>
            + use<>, ClientError>;
        async fn export_for_spreadsheet(this: &Client, what: Exported, decimal: &str, from:
            Option<&str>, to: Option<&str>) -> Result<impl Stream<Item = Result<Bytes, ClientError>>
            + use<>, ClientError>;
        async fn backup(this: &Client) -> Result<impl Stream<Item = Result<Bytes, ClientError>> +
            use<>, ClientError>;
        async fn stale_backup(this: &Client) -> Result<impl Stream<Item = Result<Bytes,
            ClientError>> + use<>, ClientError>;
        async fn changes(this: &Client, query: &ChangeQuery) -> Result<ChangePage, ClientError>;
        fn follow(this: &Client, after: Option<u64>, kinds: &[&str]) -> Follow;
        async fn items(this: &Client, query: &ItemQuery) -> Result<ItemPage, ClientError>;
        async fn items_details(this: &Client, filter: &ItemFilter) -> Result<ItemDetailsPage,
            ClientError>;
        async fn items_of_topic(this: &Client, topic: &str) -> Result<Vec<ItemDetails>,
            ClientError>;
        async fn item(this: &Client, id: u64) -> Result<Item, ClientError>;
        async fn item_details(this: &Client, id: u64) -> Result<ItemDetails, ClientError>;
        async fn topics(this: &Client) -> Result<Topics, ClientError>;
        async fn put_item(this: &Client, id: u64, item: &PutItem, condition: Precondition) ->
            Result<Item, ClientError>;
        async fn put_item_with_key(this: &Client, id: u64, item: &PutItem, condition: Precondition,
            key: &str) -> Result<Item, ClientError>;
        async fn put_item_details(this: &Client, id: u64, item: &PutItemBody, condition:
            Precondition, key: &str) -> Result<ItemDetails, ClientError>;
        async fn change_stock(this: &Client, id: u64, change: &ChangeStock, condition: Precondition)
            -> Result<Item, ClientError>;
        async fn change_stock_with_key(this: &Client, id: u64, change: &ChangeStock, condition:
            Precondition, key: &str) -> Result<Item, ClientError>;
        async fn change_stock_details(this: &Client, id: u64, change: &ChangeStock, condition:
            Precondition, key: &str) -> Result<ItemDetails, ClientError>;
        async fn ledger(this: &Client, id: u64, query: &LedgerQuery) -> Result<LedgerPage,
            ClientError>;
        async fn create_item(this: &Client, item: &NewItem) -> Result<Item, ClientError>;
        async fn create_item_with_key(this: &Client, item: &NewItem, key: &str) -> Result<Item,
            ClientError>;
        async fn create_item_details(this: &Client, item: &NewItemBody, key: &str) ->
            Result<ItemDetails, ClientError>;
        async fn patch_item(this: &Client, id: u64, patch: &PatchItem, condition: Precondition) ->
            Result<Item, ClientError>;
        async fn patch_item_with_key(this: &Client, id: u64, patch: &PatchItem, condition:
            Precondition, key: &str) -> Result<Item, ClientError>;
        async fn patch_item_details(this: &Client, id: u64, patch: &PatchItemBody, condition:
            Precondition, key: &str) -> Result<ItemDetails, ClientError>;
        async fn delete_item(this: &Client, id: u64, condition: Precondition) -> Result<(),
            ClientError>;
        async fn delete_item_with_key(this: &Client, id: u64, condition: Precondition, key: &str) ->
            Result<(), ClientError>;
        async fn prices(this: &Client, id: u64) -> Result<Prices, ClientError>;
        async fn prices_details(this: &Client, id: u64) -> Result<PricesDetails, ClientError>;
        async fn search(this: &Client, topic: &str) -> Result<BTreeMap<String, String>,
            ClientError>;
        async fn lookup(this: &Client, id: u64) -> Result<Option<Lookup>, ClientError>;
        async fn buy(this: &Client, id: u64) -> Result<Purchase, ClientError>;
        async fn place_order(this: &Client, order: &NewOrder) -> Result<Order, ClientError>;
        async fn place_order_with_key(this: &Client, order: &NewOrder, key: &str) -> Result<Order,
            ClientError>;
        async fn place_order_details(this: &Client, order: &NewOrderBody, key: &str) ->
            Result<OrderDetails, ClientError>;
        async fn place_orders(this: &Client, batch: &NewOrderBatch) -> Result<OrderBatch,
            ClientError>;
        async fn place_orders_with_key(this: &Client, batch: &NewOrderBatch, key: &str) ->
            Result<OrderBatch, ClientError>;
        async fn place_orders_details(this: &Client, batch: &NewOrderBatchBody, key: &str) ->
            Result<OrderBatchDetails, ClientError>;
        async fn cancel_order(this: &Client, id: u64, cancel: &CancelOrder) -> Result<Order,
            ClientError>;
        async fn cancel_order_with_key(this: &Client, id: u64, cancel: &CancelOrder, key: &str) ->
            Result<Order, ClientError>;
        async fn cancel_order_details(this: &Client, id: u64, cancel: &CancelOrder, key: &str) ->
            Result<OrderDetails, ClientError>;
        async fn patch_order(this: &Client, id: u64, patch: &PatchOrder) -> Result<OrderDetails,
            ClientError>;
        async fn patch_order_with_key(this: &Client, id: u64, patch: &PatchOrder, key: &str) ->
            Result<OrderDetails, ClientError>;
        async fn return_order(this: &Client, id: u64, returned: &ReturnOrder) ->
            Result<OrderDetails, ClientError>;
        async fn return_order_with_key(this: &Client, id: u64, returned: &ReturnOrder, key: &str) ->
            Result<OrderDetails, ClientError>;
        async fn erase_customer(this: &Client, erase: &EraseCustomer) -> Result<ErasedCustomer,
            ClientError>;
        async fn order(this: &Client, id: u64) -> Result<Order, ClientError>;
        async fn order_details(this: &Client, id: u64) -> Result<OrderDetails, ClientError>;
        async fn orders(this: &Client, query: &OrderQuery) -> Result<OrderPage, ClientError>;
        async fn orders_details(this: &Client, filter: &OrderFilter) -> Result<OrderDetailsPage,
            ClientError>;
        async fn reserve(this: &Client, wanted: &NewReservation) -> Result<Reservation,
            ClientError>;
        async fn reserve_with_key(this: &Client, wanted: &NewReservation, key: &str) ->
            Result<Reservation, ClientError>;
        async fn reserve_details(this: &Client, wanted: &NewReservationBody, key: &str) ->
            Result<ReservationDetails, ClientError>;
        async fn extend(this: &Client, id: u64, ttl_seconds: u64) -> Result<Reservation,
            ClientError>;
        async fn extend_details(this: &Client, id: u64, extension: &ExtendReservation, key: &str) ->
            Result<ReservationDetails, ClientError>;
        async fn confirm(this: &Client, id: u64) -> Result<Order, ClientError>;
        async fn confirm_with_key(this: &Client, id: u64, key: &str) -> Result<Order, ClientError>;
        async fn confirm_details(this: &Client, id: u64, amounts: &ConfirmReservation, key: &str) ->
            Result<OrderDetails, ClientError>;
        async fn release(this: &Client, id: u64) -> Result<Reservation, ClientError>;
        async fn release_with_key(this: &Client, id: u64, key: &str) -> Result<Reservation,
            ClientError>;
        async fn release_details(this: &Client, id: u64, key: &str) -> Result<ReservationDetails,
            ClientError>;
        async fn reservation(this: &Client, id: u64) -> Result<Reservation, ClientError>;
        async fn reservation_details(this: &Client, id: u64) -> Result<ReservationDetails,
            ClientError>;
        async fn reservations(this: &Client, query: &ReservationQuery) -> Result<ReservationPage,
            ClientError>;
        async fn reservations_details(this: &Client, filter: &ReservationFilter) ->
            Result<ReservationDetailsPage, ClientError>;
        fn with_token(this: Client, token: impl Into<Option<Bearer>>) -> Client;
        fn token(this: &Client) -> Option<&Bearer>;
        async fn identity(this: &Client) -> Result<Identity, ClientError>;
        async fn tokens(this: &Client) -> Result<Tokens, ClientError>;
        async fn create_token(this: &Client, token: &CreateToken) -> Result<CreatedToken,
            ClientError>;
        async fn revoke_token(this: &Client, name: &str) -> Result<(), ClientError>;
        fn retry_since(this: &Client, key: &str) -> Option<u64>;
        fn set_retry_since(this: &Client, key: &str, since: u64) -> ();
        fn new(url: &str) -> Result<Client, ClientError>;
        fn with_timeouts(url: &str, timeouts: Timeouts) -> Result<Client, ClientError>;
        fn with_trust(url: &str, timeouts: Timeouts, trust: Trust) -> Result<Client, ClientError>;
        fn with_consistency(this: Client, consistency: Consistency) -> Client;
        fn url(this: &Client) -> &str;
        fn scheme(this: &Client) -> &str;
        fn trust(this: &Client) -> &Trust;
        fn session_index(this: &Client) -> u64;
        fn new_key() -> String;
    }
    (<ClientError>) {
        fn problem(this: &ClientError) -> Option<&Problem>;
    }
    (<Exported>) {
        fn as_str(this: Exported) -> &'static str;
    }
    (<FileFormat>) {
        fn as_str(this: FileFormat) -> &'static str;
        fn media_type(this: FileFormat) -> &'static str;
    }
    (<Follow>) {
        fn position(this: &Follow) -> Option<u64>;
    }
    (<ImportFile>) {
        fn length(this: ImportFile, length: u64) -> ImportFile;
        fn map(this: ImportFile, map: impl Into<String>) -> ImportFile;
        fn encoding(this: ImportFile, encoding: impl Into<String>) -> ImportFile;
        fn decimal(this: ImportFile, decimal: impl Into<String>) -> ImportFile;
    }
    (<ItemFilter>) {
        fn of_sku(sku: impl Into<String>) -> ItemFilter;
    }
    (<OrderFilter>) {
        fn of_reference(reference: impl Into<String>) -> OrderFilter;
    }
    (<Timeouts>) {
        fn within(total: Duration) -> Timeouts;
    }
    (<Trust>) {
        fn from_file(path: impl AsRef<Path>) -> std::io::Result<Trust>;
        fn from_pem(pem: &[u8]) -> std::io::Result<Trust>;
    }
    (<ConfirmReservation>) {
        fn new(lines: impl IntoIterator<Item = ConfirmedLine>) -> ConfirmReservation;
        fn discount_cents(this: ConfirmReservation, cents: u64) -> ConfirmReservation;
        fn shipping_cents(this: ConfirmReservation, cents: u64) -> ConfirmReservation;
        fn tax_cents(this: ConfirmReservation, cents: u64, included: bool) -> ConfirmReservation;
        fn expected_total_cents(this: ConfirmReservation, cents: u64) -> ConfirmReservation;
    }
    (<ConfirmedLine>) {
        fn new(item: u64, unit_price_cents: Option<u64>, discount_cents: Option<u64>) ->
            ConfirmedLine;
    }
    (<Consistency>) {
        fn as_str(this: Consistency) -> &'static str;
    }
    (<CreateToken>) {
        fn new(name: impl Into<String>, scopes: Vec<Scope>) -> CreateToken;
    }
    (<EraseCustomer>) {
        fn new(customer: impl Into<String>) -> EraseCustomer;
    }
    (<ExtendReservation>) {
        fn new(ttl_seconds: u64) -> ExtendReservation;
    }
    (<FeatureLevel>) {
        fn new(level: Option<u8>) -> FeatureLevel;
    }
    (<MemberChange>) {
        fn new(action: MemberAction, member: impl Into<String>) -> MemberChange;
    }
    (<Metadata>) {
        fn is_empty(this: &Metadata) -> bool;
    }
    (<NewBatchOrderBody>) {
        fn new(order: NewOrderBody, idempotency_key: Option<String>) -> NewBatchOrderBody;
        fn into_parts(this: NewBatchOrderBody) -> (NewOrderBody, Option<String>);
    }
    (<NewItemBody>) {
        fn new(title: impl Into<String>, topic: impl Into<String>, price_cents: u64) -> NewItemBody;
        fn stock(this: NewItemBody, stock: u64) -> NewItemBody;
        fn sku(this: NewItemBody, sku: impl Into<String>) -> NewItemBody;
        fn metadata(this: NewItemBody, metadata: Metadata) -> NewItemBody;
        fn backorder_limit(this: NewItemBody, units: u64) -> NewItemBody;
    }
    (<NewOrderBatchBody>) {
        fn new(atomic: bool, orders: impl IntoIterator<Item = NewBatchOrderBody>) ->
            NewOrderBatchBody;
    }
    (<NewOrderBody>) {
        fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> NewOrderBody;
        fn customer(this: NewOrderBody, customer: impl Into<String>) -> NewOrderBody;
        fn reference(this: NewOrderBody, reference: impl Into<String>) -> NewOrderBody;
        fn discount_cents(this: NewOrderBody, cents: u64) -> NewOrderBody;
        fn shipping_cents(this: NewOrderBody, cents: u64) -> NewOrderBody;
        fn tax_cents(this: NewOrderBody, cents: u64, included: bool) -> NewOrderBody;
        fn expected_total_cents(this: NewOrderBody, cents: u64) -> NewOrderBody;
        fn metadata(this: NewOrderBody, metadata: Metadata) -> NewOrderBody;
    }
    (<NewOrderLineBody>) {
        fn of_item(item: u64, quantity: u64) -> NewOrderLineBody;
        fn of_sku(sku: impl Into<String>, quantity: u64) -> NewOrderLineBody;
        fn expected_price_cents(this: NewOrderLineBody, cents: u64) -> NewOrderLineBody;
        fn unit_price_cents(this: NewOrderLineBody, cents: u64) -> NewOrderLineBody;
        fn discount_cents(this: NewOrderLineBody, cents: u64) -> NewOrderLineBody;
    }
    (<NewReservationBody>) {
        fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> NewReservationBody;
        fn ttl_seconds(this: NewReservationBody, ttl_seconds: u64) -> NewReservationBody;
        fn customer(this: NewReservationBody, customer: impl Into<String>) -> NewReservationBody;
        fn reference(this: NewReservationBody, reference: impl Into<String>) -> NewReservationBody;
        fn metadata(this: NewReservationBody, metadata: Metadata) -> NewReservationBody;
    }
    (<OrderResultStatus>) {
        fn as_str(this: OrderResultStatus) -> &'static str;
    }
    (<PatchItemBody>) {
        fn sku(this: PatchItemBody, sku: Option<String>) -> PatchItemBody;
        fn metadata(this: PatchItemBody, patch: Option<MetadataPatch>) -> PatchItemBody;
        fn backorder_limit(this: PatchItemBody, units: u64) -> PatchItemBody;
    }
    (<PatchOrder>) {
        fn label(this: PatchOrder, label: impl Into<String>) -> PatchOrder;
        fn without_label(this: PatchOrder) -> PatchOrder;
        fn metadata(this: PatchOrder, patch: Option<MetadataPatch>) -> PatchOrder;
    }
    (<PutItemBody>) {
        fn new(title: impl Into<String>, topic: impl Into<String>, price_cents: u64) -> PutItemBody;
        fn stock(this: PutItemBody, stock: u64) -> PutItemBody;
        fn sku(this: PutItemBody, sku: impl Into<String>) -> PutItemBody;
        fn metadata(this: PutItemBody, metadata: Metadata) -> PutItemBody;
        fn backorder_limit(this: PutItemBody, units: u64) -> PutItemBody;
    }
    (<ReturnOrder>) {
        fn new(lines: impl IntoIterator<Item = ReturnedLine>, restock: bool) -> ReturnOrder;
        fn refund_cents(this: ReturnOrder, cents: u64) -> ReturnOrder;
        fn reason(this: ReturnOrder, reason: impl Into<String>) -> ReturnOrder;
    }
    (<ReturnedLine>) {
        fn new(item: u64, quantity: u64) -> ReturnedLine;
    }
    (<Scope>) {
        fn as_str(this: Scope) -> &'static str;
        fn parse(name: &str) -> Option<Scope>;
        fn includes(this: Scope, other: Scope) -> bool;
    }
    (<StoreCurrency>) {
        fn new(currency: Option<String>) -> StoreCurrency;
    }
    (pygmy_client::event_stream) {
        fn is_wanted(headers: &HeaderMap) -> bool;
        fn takes_gzip(headers: &HeaderMap) -> bool;
    }
}
