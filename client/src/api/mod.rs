//! Version 1 of the REST API: the JSON types of requests and replies, the names of headers, limits.
//!
//! The handlers of a node, the facade, the client and the tests share these definitions. Nothing
//! here depends on how a request is served.

mod advice;
mod amendments;
mod availability;
mod batches;
mod changes;
mod channel_orders;
mod channels;
mod cluster;
mod cluster_settings;
mod confirmations;
mod customers;
mod edits;
mod facts;
mod files;
mod item_batches;
mod item_writes;
mod items;
mod journal;
mod locations;
mod losses;
mod machines;
mod metadata;
mod new_orders;
pub(crate) mod object;
mod open_orders;
mod orderable;
mod orders;
mod papers;
mod past_orders;
mod prices;
mod problem;
mod purge;
mod reservations;
mod sales;
mod stock;
mod stock_sheets;
mod time_zone;
mod times;
mod tokens;

use serde::{Deserialize, Serialize};

pub use advice::Advice;
pub use amendments::{
    CancelBody, LineUnits, NewReturn, PatchOrder, RefundOrder, ReturnBody, ShipOrder, UnshipOrder,
};
pub use availability::{Availability, Deduction, PromisedUnits};
pub use batches::{
    NewBatchOrderBody, NewOrderBatchBody, OrderBatchDetails, OrderResultDetails, OrderResultStatus,
};
pub use changes::{ChangeDetails, ChangeDetailsPage};
pub use channel_orders::{
    ChannelHold, ChannelHoldLine, ChannelHoldResult, ChannelOrder, ChannelOrderLine,
    ChannelOrderPage, ChannelReport, ChannelReportLine, ReportStatus,
};
pub use channels::{
    ChannelList, ChannelRefusal, ChannelStatus, DismissedSales, IgnoredReports, LeftOutOrders,
    UnknownSku,
};
pub use cluster::{
    ArchiveStatus, Check, ClusterStatus, FeatureLevel, HashAt, Maintenance, Member, MemberAction,
    MemberChange, MemberHealth, MoneyPolicy, Policy, StoreCurrency, VerificationReport,
};
pub use cluster_settings::{ClusterSettings, ClusterSettingsPatch};
pub use confirmations::{ConfirmBody, ConfirmLine};
pub use customers::{EraseCustomer, EraseOrder, ErasedCustomer};
pub use edits::{EditOrder, OrderAddition};
pub use files::{ImportChange, ImportColumn, ImportReport, ItemFileRow, PreviewRow, RowProblem};
pub use item_batches::{
    BATCH_ITEMS_MAX, ItemBatchResult, ItemResult, ItemResultStatus, NewItemBatch,
};
pub use item_writes::{ItemCodes, NewItemBody, PatchItemBody, PutItemBody};
pub use items::{ItemDetails, ItemDetailsPage, SharedCode, Topic, Topics};
pub use journal::{JournalDay, JournalDays, JournalPage, JournalRow};
pub use locations::{ItemLocation, Location, Locations, PutLocation, Transfer, WithholdingCount};
pub use losses::{LossRow, Losses};
pub use machines::{JoinToken, Machine, MachineRole, Machines, NewJoinToken};
pub use metadata::{
    METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, METADATA_KEY_BYTES_MAX, METADATA_VALUE_BYTES_MAX,
    Metadata, MetadataPatch,
};
pub use new_orders::{NewOrderBody, NewOrderLineBody};
#[doc(hidden)]
pub use object::Object;
pub use open_orders::{
    OpenOrderGroup, OpenOrders, OrderParcel, OrderParcels, ParcelLine, ShipmentOrigin,
};
pub use orderable::{STOCK_SKUS_MAX, Stock, StockLine};
pub use orders::{
    OrderDetails, OrderDetailsPage, OrderLineDetails, OrderReturn, OrderReturnLine, OrderShipment,
    OrderShipmentLine,
};
pub use papers::{StockPaper, StockPaperLine, StockPaperPage, StockPaperPart};
pub use past_orders::{
    PastNamesake, PastOrder, PastOrderLine, PastOrderProblem, PastOrderSums, PastOrders,
    PastOrdersReport, PastRefund, PastReturnLine,
};
pub use prices::{Price, PricesDetails};
pub use problem::{FieldError, FieldLimit, LineProblem, ProblemDetails, WriteOutcome};
pub use purge::{MemberPurge, Purge, PurgeStatus};
pub use reservations::{
    ExtendReservation, NewReservationBody, ReservationDetails, ReservationDetailsPage,
    ReservationLines,
};
pub use sales::{SalesReport, SalesRow};
pub use stock::{ChangeStockBody, LedgerDetailsPage, LedgerRowDetails, StockPolicy};
pub use stock_sheets::{StockReport, StockReportLine, StockSheet, StockSheetLine};
pub use time_zone::StoreTimeZone;
pub use times::revision_at;
pub use tokens::{CreateToken, CreatedToken, Identity, Scope, Token, Tokens};

/// A short name of [`ItemDetails`].
pub type Item = ItemDetails;
/// A short name of [`OrderDetails`].
pub type Order = OrderDetails;

/// Names of the headers that the API adds to those of HTTP, in lower case as `http` requires.
pub mod header {
    use http::HeaderName;

    /// Log index that a reply reflects, or at which a write was applied.
    pub const INDEX: HeaderName = HeaderName::from_static("pygmy-index");
    /// Name of the member that sent the reply.
    pub const NODE: HeaderName = HeaderName::from_static("pygmy-node");
    /// Id of the cluster that a request is meant for. Members of another cluster refuse it. In a
    /// reply, the cluster in which its log indexes are valid.
    pub const CLUSTER_ID: HeaderName = HeaderName::from_static("pygmy-cluster-id");
    /// On `stale` replies, the age of the state in milliseconds: it includes every write that was
    /// confirmed earlier than that.
    pub const STALENESS_MS: HeaderName = HeaderName::from_static("pygmy-staleness-ms");
    /// `linearizable`, `session` or `stale`; the header form of `consistency=`.
    pub const CONSISTENCY: HeaderName = HeaderName::from_static("pygmy-consistency");
    /// Lowest log index that a `session` read must reflect; the header form of `min_index=`.
    pub const MIN_INDEX: HeaderName = HeaderName::from_static("pygmy-min-index");
    /// Bound on the staleness of a `stale` read; the header form of `max_staleness_ms=`.
    pub const MAX_STALENESS_MS: HeaderName = HeaderName::from_static("pygmy-max-staleness-ms");
    /// Milliseconds that the caller of a write waits for the reply. The node replies within that
    /// time, if need be with the outcome `unknown`.
    pub const TIMEOUT_MS: HeaderName = HeaderName::from_static("pygmy-timeout-ms");
    /// The client's request id, or a generated one; the same in the reply and in every log line.
    pub const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
    /// The client's idempotency key.
    pub const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
    /// Marks an idempotency key that a proxy or the client library generated. A batch whose orders
    /// have their own keys ignores it.
    pub const KEY_MADE: HeaderName = HeaderName::from_static("pygmy-key-made");
    /// On a write of which no attempt may have been applied: any log index that a reply has shown.
    /// If the request is delayed until the store has forgotten later keys, it is refused.
    pub const SINCE: HeaderName = HeaderName::from_static("pygmy-since");
    /// On a retry: a log index from before the first attempt. If the store has forgotten later keys
    /// and lacks this one, the retry is refused. A reply with the outcome `unknown` has the value.
    pub const RETRY_SINCE: HeaderName = HeaderName::from_static("pygmy-retry-since");
    /// The cluster whose log has the index in [`SINCE`] or [`RETRY_SINCE`]. Any other cluster
    /// refuses the write with `idempotency_key_forgotten`.
    pub const SINCE_CLUSTER: HeaderName = HeaderName::from_static("pygmy-since-cluster");
    /// Any value. The reply repeats it after the method of the request, and has [`CLUSTER_ID`].
    pub const ECHO: HeaderName = HeaderName::from_static("pygmy-echo");
    /// `true` on a refusal that the record of the idempotency key decides: it holds for all
    /// attempts.
    pub const RECORDED: HeaderName = HeaderName::from_static("pygmy-recorded");
    /// `true` on a reply that repeats the first reply to the same idempotency key.
    pub const IDEMPOTENT_REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");
    /// `HIT` on a reply from the facade's cache.
    pub const X_CACHE: HeaderName = HeaderName::from_static("x-cache");
    /// The problem code, on replies of the legacy API, whose bodies have no field for it.
    pub const CODE: HeaderName = HeaderName::from_static("pygmy-code");
    /// The unused part of the client's rate limit.
    pub const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
    /// The client's rate limit.
    pub const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
    /// The outcome of a write, on replies of the legacy API, whose bodies have no field for it.
    pub const OUTCOME: HeaderName = HeaderName::from_static("pygmy-outcome");
}

/// The most lines of an order.
pub const LINES_MAX: usize = 1_000;
/// The most orders in a batch.
pub const BATCH_ORDERS_MAX: usize = 1_000;
/// The most lines in all orders of a batch together: its results must fit into one message between
/// members.
pub const BATCH_LINES_MAX: usize = 10_000;
/// The most units in one order line.
pub const QUANTITY_MAX: u64 = 1_000_000;
/// The longest title, in bytes of UTF-8.
pub const TITLE_BYTES_MAX: usize = 1_000;
/// The longest topic, in bytes of UTF-8.
pub const TOPIC_BYTES_MAX: usize = 200;
/// The longest SKU, in bytes of UTF-8.
pub const SKU_BYTES_MAX: usize = 200;
/// The longest customer or reference, in bytes of UTF-8.
pub const REFERENCE_BYTES_MAX: usize = 200;
/// The longest label of an order, in bytes of UTF-8.
pub const LABEL_BYTES_MAX: usize = 40;
/// The most units of a line in a shipment or a return: those of an order with the item in each of
/// its lines.
pub const LINE_UNITS_MAX: u64 = LINES_MAX as u64 * QUANTITY_MAX;
/// The longest reason of a cancellation or a return, in bytes of UTF-8.
pub const CANCEL_REASON_BYTES_MAX: usize = 200;
/// Seconds until a reservation expires, when the request does not set them.
pub const RESERVATION_TTL_SECONDS_DEFAULT: u64 = 900;
/// The largest price and the largest stock. Times [`QUANTITY_MAX`] it still fits into a `u64`.
pub const AMOUNT_MAX: u64 = 1_000_000_000_000;
/// The longest idempotency key, in bytes of visible ASCII.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;
/// The most rows of a page.
pub const PAGE_LIMIT_MAX: usize = 1_000;
/// The rows of a page, when the request sets no limit.
pub const PAGE_LIMIT_DEFAULT: usize = 100;

/// The accepted ranges of the policy's settings, in the API and in the configuration.
pub mod policy_range {
    use std::ops::RangeInclusive;

    use super::AMOUNT_MAX;

    /// Hours until an idempotency key expires.
    pub const KEY_RETENTION_HOURS: RangeInclusive<u64> = 1..=8760;
    /// Idempotency keys that are stored.
    pub const KEY_LIMIT: RangeInclusive<u64> = 1..=100_000_000;
    /// Stock of a sold-out item after a restock.
    pub const RESTOCK_QUANTITY: RangeInclusive<u64> = 1..=AMOUNT_MAX;
    /// Seconds between restocks.
    pub const RESTOCK_INTERVAL_S: RangeInclusive<u64> = 1..=86_400;
    /// Changes that the change feed retains.
    pub const CHANGE_HISTORY: RangeInclusive<u64> = 1..=100_000_000;
    /// Prices that are retained for an item.
    pub const PRICE_HISTORY: RangeInclusive<u64> = 1..=10_000;
    /// Reservations that are held at the same time.
    pub const RESERVATION_LIMIT: RangeInclusive<u64> = 1..=10_000_000;
    /// Orders with unshipped units.
    pub const OPEN_ORDER_LIMIT: RangeInclusive<u64> = 1..=100_000_000;
    /// Ended reservations that are retained.
    pub const RESERVATION_HISTORY: RangeInclusive<u64> = 0..=10_000_000;
    /// Longest time until a reservation expires, in seconds.
    pub const RESERVATION_TTL_MAX_S: RangeInclusive<u64> = 1..=31_536_000;
}

/// The longest row of an import, in bytes.
pub const IMPORT_ROW_BYTES_MAX: usize = 64 * 1024;
/// The most refused rows of an import whose problems are reported.
pub const IMPORT_PROBLEMS_MAX: usize = 100;
/// The longest value of the parameter `map` of an import, in bytes.
pub const IMPORT_MAP_BYTES_MAX: usize = 4096;
/// The rows that a dry run of an import shows.
pub const IMPORT_PREVIEW_ROWS: usize = 5;
/// The repeated items that the result of an import names.
pub const IMPORT_REPEATED_MAX: usize = 20;
/// The most changes that a dry run of an import lists.
pub const IMPORT_CHANGES_MAX: usize = 100;

/// The consistency level of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Consistency {
    /// Reflects every write that was confirmed before the read began.
    #[default]
    Linearizable,
    /// Reflects at least the log index that the client sends.
    Session,
    /// Reflects the replica's present state, which may lag behind.
    Stale,
}

impl Consistency {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::Session => "session",
            Self::Stale => "stale",
        }
    }
}

/// For optional counts that a reply leaves out.
fn is_zero(count: &u64) -> bool {
    *count == 0
}
