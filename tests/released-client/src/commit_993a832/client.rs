//! What commit 993a832 adds to `pygmy_client`.

use bytes::Bytes;
use futures_util::Stream;
use pygmy_client::{ChangeQuery, Client, ClientError, ExportFile, Exported, FileFormat,
    FollowDetails, ItemFilter, OrderFilter, ReservationFilter};
use pygmy_client::api::{ArchiveStatus, CancelBody, Change, ChangeDetails, ChangeDetailsPage,
    ChangeStock, ClusterSettings, ClusterSettingsPatch, ClusterStatus, ConfirmBody, ConfirmLine,
    ConfirmReservation, CreateToken, CreatedToken, EraseCustomer, ErasedCustomer, ExtendReservation,
    Identity, ImportChange, ImportColumn, ImportReport, ItemDetails, ItemDetailsPage, ItemFileRow,
    JoinToken, JournalDay, JournalDays, JournalPage, JournalRow, LineProblem, LineUnits, Machine,
    MachineRole, Machines, MemberHealth, MemberPurge, Metadata, MoneyPolicy, NewBatchOrderBody,
    NewItemBody, NewJoinToken, NewOrderBatchBody, NewOrderBody, NewOrderLineBody,
    NewReservationBody, OrderBatchDetails, OrderDetails, OrderDetailsPage, OrderLineDetails,
    OrderResultDetails, OrderReturn, OrderReturnLine, OrderShipment, OrderShipmentLine, PastOrder,
    PastOrderLine, PastOrderProblem, PastOrders, PastOrdersReport, PastRefund, PastReturnLine,
    PatchItemBody, PreviewRow, PricesDetails, ProblemDetails, Purge, PurgeStatus, PutItemBody,
    ReservationDetails, ReservationDetailsPage, ReservationLines, ReturnBody, Scope, ShipOrder,
    StockPolicy, Token, Tokens, VerificationReport, WriteOutcome};
use pygmy_client::request::{Cancel, ChangeStockOfSku, Confirm, CreateJoinToken, Extend,
    GetClusterSettings, GetCurrency, GetItems, GetMachines, GetOrder, GetPurge, GetReservation,
    GetStockPolicy, IfVersion, ImportOrders, JournalFilter, ListJournal, ListJournalDays,
    ListOrders, ListReservations, PatchClusterSettings, PlaceOrder, PlaceOrders, PutStockPolicy,
    Release, ReplaceLines, Request, RequestError, Reserve, Return, RevokeJoinToken, RotateSecret,
    SetCurrency, Ship, StartPurge, WithKey};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::fmt::{Debug, Display};
use std::ops::RangeInclusive;
use utoipa::{PartialSchema, ToSchema};

paths! {
    [pygmy_client, pygmy::client] {ExportFile, FollowDetails, request}
    [pygmy_client::api, pygmy::client::api, pygmy::api] {ArchiveStatus, CancelBody, ChangeDetails,
        ChangeDetailsPage, ClusterSettings, ClusterSettingsPatch, ConfirmBody, ConfirmLine,
        EraseOrder, IMPORT_CHANGES_MAX, ImportChange, ImportColumn, JoinToken, JournalDay,
        JournalDays, JournalPage, JournalRow, LINES_MAX, LINE_UNITS_MAX, LineUnits, Machine,
        MachineRole, Machines, MemberPurge, MoneyPolicy, NewJoinToken, OrderShipment,
        OrderShipmentLine, PastOrder, PastOrderLine, PastOrderProblem, PastOrders, PastOrdersReport,
        PastRefund, PastReturnLine, Purge, PurgeStatus, ReservationLines, ReturnBody, ShipOrder,
        StockPolicy}
    [pygmy_client::api::policy_range, pygmy::client::api::policy_range, pygmy::api::policy_range]
        {OPEN_ORDER_LIMIT}
    [pygmy_client::request, pygmy::client::request] {Cancel, CancelOrder, ChangeStockOfSku, Confirm,
        CreateJoinToken, EraseOrder, Extend, GetClusterSettings, GetCurrency, GetItems, GetMachines,
        GetOrder, GetPurge, GetReservation, GetStockPolicy, IfVersion, ImportOrders, JournalFilter,
        ListJournal, ListJournalDays, ListOrders, ListReservations, PatchClusterSettings,
        PatchOrder, PlaceOrder, PlaceOrders, PutStockPolicy, Release, ReplaceLines, Request,
        RequestError, Reserve, Return, ReturnOrder, RevokeJoinToken, RotateSecret, SetCurrency,
        Ship, StartPurge, WithKey}
}

constants! {
    u64 = <CreateToken>::TTL_SECONDS_MAX;
    usize = pygmy_client::api::IMPORT_CHANGES_MAX;
    usize = pygmy_client::api::LINES_MAX;
    u64 = pygmy_client::api::LINE_UNITS_MAX;
    u32 = <NewJoinToken>::USES_MAX;
    u64 = <NewJoinToken>::TTL_SECONDS_MAX;
    RangeInclusive<u64> = pygmy_client::api::policy_range::OPEN_ORDER_LIMIT;
}

structs! {
    open ExportFile {format: FileFormat, from: Option<String>, to: Option<String>, time_zone:
        Option<String>, spreadsheet_decimal: Option<String>}
    open ItemFilter {active: Option<bool>}
    open OrderFilter {sku: Option<String>, fulfillment: Option<String>}
    open ArchiveStatus {restorable_time: Option<String>, restorable_index: Option<u64>, lag_ms: u64}
    open CancelBody {reason: Option<String>, refund_cents: Option<u64>, tax_cents: Option<u64>}
    open ChangeDetails {index: u64, kind: String, id: u64, what: String, event: Option<String>}
    open ChangeDetailsPage {changes: Vec<ChangeDetails>, next_after: u64}
    open ClusterSettings {require_token: bool, backup_to: Option<String>, backup_interval_s: u64,
        archive_to: Option<String>, keep_days: u64, encrypt_to: Vec<String>}
    open ClusterSettingsPatch {require_token: Option<bool>, backup_to: Option<Option<String>>,
        backup_interval_s: Option<u64>, archive_to: Option<Option<String>>, keep_days: Option<u64>,
        encrypt_to: Option<Vec<String>>}
    open ClusterStatus {archive: Option<ArchiveStatus>}
    open ConfirmBody {lines: Vec<ConfirmLine>, discount_cents: Option<u64>, shipping_cents:
        Option<u64>, tax_cents: Option<u64>, tax_included: Option<bool>, expected_total_cents:
        Option<u64>, customer: Option<String>, reference: Option<String>}
    open ConfirmLine {item: Option<u64>, sku: Option<String>, line: Option<u32>, unit_price_cents:
        Option<u64>, discount_cents: Option<u64>, tax_cents: Option<u64>}
    open CreateToken {narrow_scopes: Vec<Scope>, ttl_seconds: Option<u64>}
    open EraseCustomer {reasons: bool}
    open pygmy_client::api::EraseOrder {reference: bool, metadata: bool, reasons: bool}
    open Identity {narrow_scopes: Vec<Scope>, expires_at: Option<String>}
    open ImportChange {line: u64, id: Option<u64>, sku: Option<String>, title: String, field:
        String, old: Value, new: Value}
    open ImportColumn {name: String, field: Option<String>}
    open ImportReport {currency_decimals: Option<u8>, source: Option<String>, columns:
        Vec<ImportColumn>, fields_without_column: Vec<String>, changes: Vec<ImportChange>,
        changes_left_out: u64}
    open ItemDetails {on_hand: Option<u64>, committed: Option<u64>, active: Option<bool>,
        track_stock: Option<bool>, customer_limit: u64}
    open ItemFileRow {active: Option<bool>, track_stock: Option<bool>, customer_limit: Option<u64>}
    open JoinToken {id: String, role: MachineRole, uses_left: u32, expires_at: String}
    open JournalDay {date: String, currency: Option<String>, currency_decimals: Option<u8>, sales:
        u64, sales_cents: i128, refunds: u64, refunds_cents: i128, amount_cents: i128, tax_cents:
        i128}
    open JournalDays {days: Vec<JournalDay>, next_cursor: Option<String>}
    open JournalPage {rows: Vec<JournalRow>, next_cursor: Option<String>}
    open JournalRow {id: String, kind: String, at: String, order: u64, amount_cents: i128,
        tax_cents: i128, currency: Option<String>, currency_decimals: Option<u8>, index: u64}
    open LineUnits {item: Option<u64>, sku: Option<String>, line: Option<u32>, quantity: u64}
    open Machine {name: String, role: MachineRole, token: String, joined: bool, has_secret:
        Option<bool>}
    open Machines {authority: String, rotations: u64, rotating: bool, machines: Vec<Machine>,
        join_tokens: Vec<JoinToken>}
    open MemberPurge {name: String, id: u64, up: bool, finished_index: Option<u64>, step:
        Option<String>}
    open MoneyPolicy {currency: Option<String>, decimals: Option<u8>}
    open NewBatchOrderBody {separate_lines: bool}
    open NewItemBody {active: Option<bool>, track_stock: Option<bool>, customer_limit: Option<u64>}
    open NewJoinToken {secret_hash: String, role: MachineRole, uses: u32, ttl_seconds: u64}
    open NewOrderBody {separate_lines: bool}
    open NewOrderLineBody {tax_cents: Option<u64>}
    open NewReservationBody {separate_lines: bool}
    open OrderDetails {currency_decimals: Option<u8>, cancel_refund_cents: Option<u64>,
        cancel_tax_cents: Option<u64>, fulfillment: Option<String>, shipments: Vec<OrderShipment>,
        version: u64, imported: bool}
    open OrderLineDetails {sku: Option<String>, tax_cents: Option<u64>, backordered: Option<u64>,
        shipped: Option<u64>}
    open OrderReturn {id: String, index: u64, tax_cents: Option<u64>}
    open OrderReturnLine {line: Option<u32>, restocked: Option<bool>}
    open OrderShipment {lines: Vec<OrderShipmentLine>, reference: Option<String>, shipped_at:
        String, index: u64}
    open OrderShipmentLine {line: u32, item: u64, quantity: u64}
    open PastOrder {number: String, placed_at: String, misread_at: Option<String>, credit_note:
        bool, lines: Vec<PastOrderLine>, customer: Option<String>, reference: Option<String>, label:
        Option<String>, metadata: Metadata, currency: Option<String>, currency_decimals: Option<u8>,
        discount_cents: Option<u64>, shipping_cents: Option<u64>, tax_cents: Option<u64>,
        tax_included: Option<bool>, expected_total_cents: Option<u64>, refunds: Vec<PastRefund>,
        exported_index: Option<u64>}
    open PastOrderLine {item: Option<u64>, sku: Option<String>, title: Option<String>, quantity:
        u64, unit_price_cents: u64, catalog_price_cents: Option<u64>, discount_cents: u64,
        tax_cents: Option<u64>}
    open PastOrderProblem {position: u64, pointer: String, detail: String}
    open PastOrders {orders: Vec<PastOrder>}
    open PastOrdersReport {dry_run: bool, created: u64, first_order: Option<u64>, existing: u64,
        refused: u64, problems: Vec<PastOrderProblem>}
    open PastRefund {at: String, cancels: bool, lines: Vec<PastReturnLine>, refund_cents:
        Option<u64>, tax_cents: Option<u64>, reason: Option<String>}
    open PastReturnLine {line: u64, quantity: u64}
    open PatchItemBody {active: Option<bool>, track_stock: Option<bool>, on_hand: Option<u64>,
        customer_limit: Option<Option<u64>>}
    open pygmy_client::api::PatchOrder {customer: Option<Option<String>>, reference:
        Option<Option<String>>}
    open PreviewRow {active: Option<bool>, track_stock: Option<bool>, customer_limit: Option<u64>}
    open ProblemDetails {columns: Vec<ImportColumn>}
    open Purge {index: u64}
    open PurgeStatus {index: Option<u64>, done: bool, members: Vec<MemberPurge>}
    open PutItemBody {active: Option<bool>, track_stock: Option<bool>, on_hand: Option<u64>,
        customer_limit: Option<u64>}
    open ReservationDetails {currency_decimals: Option<u8>, version: u64}
    open ReservationLines {lines: Vec<NewOrderLineBody>, separate_lines: bool}
    open ReturnBody {lines: Vec<LineUnits>, restock: Option<bool>, refund_cents: Option<u64>,
        tax_cents: Option<u64>, reason: Option<String>}
    open ShipOrder {lines: Vec<LineUnits>, reference: Option<String>}
    open StockPolicy {commit_until_shipped: bool, open_order_limit: Option<u64>}
    open Token {narrow_scopes: Vec<Scope>, expires_at: Option<String>}
    open JournalFilter {from: Option<String>, to: Option<String>, time_zone: Option<String>, limit:
        Option<usize>, cursor: Option<String>}
}

enums! {
    open MachineRole {Member, Facade}
    open Scope {Catalog, Checkout, Monitoring, Backup}
}

traits! {
    [Clone + Debug + Eq + PartialEq + Send + Sync] for ExportFile;
    [From<Exported>] for ExportFile;
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for JournalFilter;
    [Clone + Debug + Send + Sync] for GetItems;
    [Request<Reply = ItemDetailsPage>] for GetItems;
    [Debug + Display + std::error::Error + Send + Sync] for RequestError;
    [From<RequestError>] for ClientError;
    [Debug + Send] for FollowDetails;
    [Stream<Item = Result<ChangeDetails, ClientError>>] for FollowDetails;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for ArchiveStatus, CancelBody, ChangeDetails, ChangeDetailsPage, ClusterSettings,
        ClusterSettingsPatch, ConfirmBody, ConfirmLine, pygmy_client::api::EraseOrder, ImportChange,
        ImportColumn, JoinToken, JournalDay, JournalDays, JournalPage, JournalRow, LineUnits,
        Machine, Machines, MemberPurge, MoneyPolicy, OrderShipment, OrderShipmentLine, PastOrder,
        PastOrderLine, PastOrderProblem, PastOrders, PastOrdersReport, PastRefund, Purge,
        PurgeStatus, ReturnBody, ShipOrder, StockPolicy;
    [Default] for ClusterStatus, CreatedToken, Identity, ItemDetails, ItemDetailsPage, LineProblem,
        MemberHealth, OrderDetails, OrderBatchDetails, OrderDetailsPage, OrderLineDetails,
        OrderResultDetails, OrderReturn, PricesDetails, ProblemDetails, ReservationDetails,
        ReservationDetailsPage, Token, Tokens, VerificationReport, OrderReturnLine;
    [Clone + Debug + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync + ToSchema] for
        NewJoinToken, ReservationLines;
    [From<ChangeDetails>] for Change;
    [Clone + Copy + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for MachineRole, PastReturnLine;
    [PartialSchema] for Scope;
    [Clone + Copy + Debug + Send + Sync] for Cancel<'static>,
        pygmy_client::request::CancelOrder<'static>, ChangeStockOfSku<'static>, Confirm<'static>,
        CreateJoinToken<'static>, pygmy_client::request::EraseOrder<'static>, Extend<'static>,
        GetOrder, GetReservation, IfVersion<u64>, ImportOrders<'static>, ListJournal<'static>,
        ListJournalDays<'static>, ListOrders<'static>, ListReservations<'static>,
        PatchClusterSettings<'static>, pygmy_client::request::PatchOrder<'static>,
        PlaceOrder<'static>, PlaceOrders<'static>, PutStockPolicy<'static>, Release,
        ReplaceLines<'static>, Reserve<'static>, Return<'static>,
        pygmy_client::request::ReturnOrder<'static>, RevokeJoinToken<'static>, SetCurrency<'static>,
        Ship<'static>, WithKey<'static, u64>;
    [Request<Reply = OrderDetails>] for Cancel<'static>,
        pygmy_client::request::CancelOrder<'static>, Confirm<'static>, GetOrder,
        pygmy_client::request::PatchOrder<'static>, PlaceOrder<'static>, Return<'static>,
        pygmy_client::request::ReturnOrder<'static>, Ship<'static>, IfVersion<Cancel<'static>>,
        WithKey<'static, Cancel<'static>>;
    [Request<Reply = ItemDetails>] for ChangeStockOfSku<'static>;
    [Request<Reply = Machines>] for CreateJoinToken<'static>, RevokeJoinToken<'static>, GetMachines,
        RotateSecret;
    [Request<Reply = ErasedCustomer>] for pygmy_client::request::EraseOrder<'static>;
    [Request<Reply = ReservationDetails>] for Extend<'static>, GetReservation, Release,
        ReplaceLines<'static>, Reserve<'static>;
    [Request<Reply = PastOrdersReport>] for ImportOrders<'static>;
    [Request<Reply = JournalPage>] for ListJournal<'static>;
    [Request<Reply = JournalDays>] for ListJournalDays<'static>;
    [Request<Reply = OrderDetailsPage>] for ListOrders<'static>;
    [Request<Reply = ReservationDetailsPage>] for ListReservations<'static>;
    [Request<Reply = ClusterSettingsPatch>] for PatchClusterSettings<'static>;
    [Request<Reply = OrderBatchDetails>] for PlaceOrders<'static>;
    [Request<Reply = StockPolicy>] for PutStockPolicy<'static>, GetStockPolicy;
    [Request<Reply = MoneyPolicy>] for SetCurrency<'static>, GetCurrency;
    [Clone + Copy + Debug + Default + Send + Sync] for GetMachines, RotateSecret,
        GetClusterSettings, GetCurrency, GetPurge, GetStockPolicy, StartPurge;
    [Request<Reply = ClusterSettings>] for GetClusterSettings;
    [Request<Reply = PurgeStatus>] for GetPurge;
    [Request<Reply = Purge>] for StartPurge;
}

functions! {
    (<Client>) {
        local async fn execute[R: Request](this: &Client, request: R) -> Result<R::Reply,
            RequestError>;
        async fn export_file(this: &Client, options: &ExportFile) -> Result<impl Stream<Item =
            Result<Bytes, ClientError>> + use<>, ClientError>;
        async fn changes_details(this: &Client, query: &ChangeQuery) -> Result<ChangeDetailsPage,
            ClientError>;
        fn follow_details(this: &Client, after: Option<u64>, kinds: &[&str]) -> FollowDetails;
        fn resume_feed(this: &Client, cluster_id: &str, after: u64, kinds: &[&str]) ->
            FollowDetails;
    }
    (<ExportFile>) {
        fn journal() -> ExportFile;
    }
    (<FollowDetails>) {
        fn position(this: &FollowDetails) -> Option<u64>;
    }
    (<CancelBody>) {
        fn refund_cents(this: CancelBody, cents: u64) -> CancelBody;
        fn tax_cents(this: CancelBody, cents: u64) -> CancelBody;
        fn reason(this: CancelBody, reason: impl Into<String>) -> CancelBody;
    }
    (<ConfirmBody>) {
        fn new(lines: impl IntoIterator<Item = ConfirmLine>) -> ConfirmBody;
        fn discount_cents(this: ConfirmBody, cents: u64) -> ConfirmBody;
        fn shipping_cents(this: ConfirmBody, cents: u64) -> ConfirmBody;
        fn tax_cents(this: ConfirmBody, cents: u64, included: bool) -> ConfirmBody;
        fn expected_total_cents(this: ConfirmBody, cents: u64) -> ConfirmBody;
        fn customer(this: ConfirmBody, customer: impl Into<String>) -> ConfirmBody;
        fn reference(this: ConfirmBody, reference: impl Into<String>) -> ConfirmBody;
    }
    (<ConfirmLine>) {
        fn of_item(item: u64) -> ConfirmLine;
        fn of_sku(sku: impl Into<String>) -> ConfirmLine;
        fn of_line(line: u32) -> ConfirmLine;
        fn unit_price_cents(this: ConfirmLine, cents: u64) -> ConfirmLine;
        fn discount_cents(this: ConfirmLine, cents: u64) -> ConfirmLine;
        fn tax_cents(this: ConfirmLine, cents: u64) -> ConfirmLine;
    }
    (<LineUnits>) {
        fn of_item(item: u64, quantity: u64) -> LineUnits;
        fn of_sku(sku: impl Into<String>, quantity: u64) -> LineUnits;
        fn of_line(line: u32, quantity: u64) -> LineUnits;
    }
    (<MachineRole>) {
        fn as_str(this: MachineRole) -> &'static str;
    }
    (<MoneyPolicy>) {
        fn new(currency: Option<String>) -> MoneyPolicy;
    }
    (<NewItemBody>) {
        fn customer_limit(this: NewItemBody, units: u64) -> NewItemBody;
    }
    (<NewJoinToken>) {
        fn new(secret_hash: impl Into<String>, role: MachineRole) -> NewJoinToken;
    }
    (<NewOrderBody>) {
        fn separate_lines(this: NewOrderBody) -> NewOrderBody;
    }
    (<NewOrderLineBody>) {
        fn tax_cents(this: NewOrderLineBody, cents: u64) -> NewOrderLineBody;
    }
    (<NewReservationBody>) {
        fn separate_lines(this: NewReservationBody) -> NewReservationBody;
    }
    (<PastReturnLine>) {
        fn new(line: u64, quantity: u64) -> PastReturnLine;
    }
    (<PatchItemBody>) {
        fn customer_limit(this: PatchItemBody, units: u64) -> PatchItemBody;
    }
    (<pygmy_client::api::PatchOrder>) {
        fn customer(this: pygmy_client::api::PatchOrder, customer: Option<String>) ->
            pygmy_client::api::PatchOrder;
        fn reference(this: pygmy_client::api::PatchOrder, reference: Option<String>) ->
            pygmy_client::api::PatchOrder;
    }
    (<PutItemBody>) {
        fn customer_limit(this: PutItemBody, units: u64) -> PutItemBody;
    }
    (<ReservationLines>) {
        fn new(lines: impl IntoIterator<Item = NewOrderLineBody>) -> ReservationLines;
        fn separate_lines(this: ReservationLines) -> ReservationLines;
    }
    (<ReturnBody>) {
        fn new(lines: impl IntoIterator<Item = LineUnits>, restock: bool) -> ReturnBody;
        fn refund(cents: u64) -> ReturnBody;
        fn refund_cents(this: ReturnBody, cents: u64) -> ReturnBody;
        fn tax_cents(this: ReturnBody, cents: u64) -> ReturnBody;
        fn reason(this: ReturnBody, reason: impl Into<String>) -> ReturnBody;
    }
    (<Scope>) {
        fn is_narrow(this: Scope) -> bool;
    }
    (<ShipOrder>) {
        fn new(lines: impl IntoIterator<Item = LineUnits>) -> ShipOrder;
        fn reference(this: ShipOrder, reference: impl Into<String>) -> ShipOrder;
    }
    (<StockPolicy>) {
        fn new(commit_until_shipped: bool) -> StockPolicy;
    }
    (<Cancel<'a>>) {
        fn new['a](id: u64, cancel: &'a CancelBody) -> Cancel<'a>;
    }
    (<pygmy_client::request::CancelOrder<'a>>) {
        fn new['a](id: u64, cancel: &'a pygmy_client::api::CancelOrder) ->
            pygmy_client::request::CancelOrder<'a>;
    }
    (<ChangeStockOfSku<'a>>) {
        fn new['a](sku: &'a str, change: &'a ChangeStock) -> ChangeStockOfSku<'a>;
    }
    (<Confirm<'a>>) {
        fn new['a](id: u64) -> Confirm<'a>;
        fn amounts['a](this: Confirm<'a>, amounts: &'a ConfirmReservation) -> Confirm<'a>;
        fn body['a](this: Confirm<'a>, body: &'a ConfirmBody) -> Confirm<'a>;
    }
    (<CreateJoinToken<'a>>) {
        fn new['a](token: &'a NewJoinToken) -> CreateJoinToken<'a>;
    }
    (<pygmy_client::request::EraseOrder<'a>>) {
        fn new['a](id: u64, fields: &'a pygmy_client::api::EraseOrder) ->
            pygmy_client::request::EraseOrder<'a>;
    }
    (<Extend<'a>>) {
        fn new['a](id: u64, extension: &'a ExtendReservation) -> Extend<'a>;
    }
    (<GetClusterSettings>) {
        fn new() -> GetClusterSettings;
    }
    (<GetCurrency>) {
        fn new() -> GetCurrency;
    }
    (<GetItems>) {
        fn with_ids(ids: impl IntoIterator<Item = u64>) -> GetItems;
        fn with_skus(skus: impl IntoIterator<Item = impl AsRef<str>>) -> GetItems;
    }
    (<GetMachines>) {
        fn new() -> GetMachines;
    }
    (<GetOrder>) {
        fn new(id: u64) -> GetOrder;
    }
    (<GetPurge>) {
        fn new() -> GetPurge;
    }
    (<GetReservation>) {
        fn new(id: u64) -> GetReservation;
    }
    (<GetStockPolicy>) {
        fn new() -> GetStockPolicy;
    }
    (<ImportOrders<'a>>) {
        fn new['a](body: &'a PastOrders) -> ImportOrders<'a>;
        fn dry_run['a](this: ImportOrders<'a>, dry_run: bool) -> ImportOrders<'a>;
    }
    (<ListJournal<'a>>) {
        fn new['a](filter: &'a JournalFilter) -> ListJournal<'a>;
    }
    (<ListJournalDays<'a>>) {
        fn new['a](filter: &'a JournalFilter) -> ListJournalDays<'a>;
    }
    (<ListOrders<'a>>) {
        fn new['a](filter: &'a OrderFilter) -> ListOrders<'a>;
    }
    (<ListReservations<'a>>) {
        fn new['a](filter: &'a ReservationFilter) -> ListReservations<'a>;
    }
    (<PatchClusterSettings<'a>>) {
        fn new['a](patch: &'a ClusterSettingsPatch) -> PatchClusterSettings<'a>;
    }
    (<pygmy_client::request::PatchOrder<'a>>) {
        fn new['a](id: u64, patch: &'a pygmy_client::api::PatchOrder) ->
            pygmy_client::request::PatchOrder<'a>;
    }
    (<PlaceOrder<'a>>) {
        fn new['a](order: &'a NewOrderBody) -> PlaceOrder<'a>;
    }
    (<PlaceOrders<'a>>) {
        fn new['a](batch: &'a NewOrderBatchBody) -> PlaceOrders<'a>;
    }
    (<PutStockPolicy<'a>>) {
        fn new['a](policy: &'a StockPolicy) -> PutStockPolicy<'a>;
    }
    (<Release>) {
        fn new(id: u64) -> Release;
    }
    (<ReplaceLines<'a>>) {
        fn new['a](id: u64, lines: &'a ReservationLines) -> ReplaceLines<'a>;
    }
    (<This as Request>) {
        fn with_key[This: Request](this: This, key: &str) -> WithKey<'_, This>;
        fn if_version[This: Request](this: This, version: u64) -> IfVersion<This>;
    }
    (<RequestError>) {
        fn outcome(this: &RequestError) -> WriteOutcome;
        fn key(this: &RequestError) -> Option<&str>;
        fn problem(this: &RequestError) -> Option<&ProblemDetails>;
        fn refusal(this: &RequestError) -> Option<&ProblemDetails>;
    }
    (<Reserve<'a>>) {
        fn new['a](wanted: &'a NewReservationBody) -> Reserve<'a>;
    }
    (<Return<'a>>) {
        fn new['a](id: u64, returned: &'a ReturnBody) -> Return<'a>;
    }
    (<pygmy_client::request::ReturnOrder<'a>>) {
        fn new['a](id: u64, returned: &'a pygmy_client::api::ReturnOrder) ->
            pygmy_client::request::ReturnOrder<'a>;
    }
    (<RevokeJoinToken<'a>>) {
        fn new['a](id: &'a str) -> RevokeJoinToken<'a>;
    }
    (<RotateSecret>) {
        fn new() -> RotateSecret;
    }
    (<SetCurrency<'a>>) {
        fn new['a](wanted: &'a MoneyPolicy) -> SetCurrency<'a>;
    }
    (<Ship<'a>>) {
        fn new['a](id: u64, shipment: &'a ShipOrder) -> Ship<'a>;
    }
    (<StartPurge>) {
        fn new() -> StartPurge;
    }
}
