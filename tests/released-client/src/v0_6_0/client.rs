//! What version 0.6.0 adds to `pygmy_client`.

use pygmy_client::{ExportFile, FollowDetails, ItemFilter, LedgerQuery, OrderFilter,
    ReservationFilter, SourceFilter};
use pygmy_client::api::{CancelBody, ChangeDetails, ChangeDetailsPage, ChangeStock, ChangeStockBody,
    ChannelHold, ChannelHoldLine, ChannelHoldResult, ChannelOrder, ChannelOrderLine, ChannelReport,
    ChannelReportLine, CreateToken, EditOrder, Identity, ImportColumn, ItemDetails, ItemFileRow,
    ItemLocation, JournalRow, LedgerDetailsPage, LedgerPage, LedgerRow, LedgerRowDetails, LineUnits,
    Location, Locations, NewBatchOrderBody, NewItemBody, NewOrderBody, NewOrderLineBody,
    NewReservationBody, NewReturn, OrderAddition, OrderDetails, OrderReturn, OrderShipment,
    PastOrder, PatchItemBody, PreviewRow, PutItemBody, PutLocation, RefundOrder, ReservationDetails,
    ReturnBody, SalesReport, SalesRow, Scope, ShipOrder, StockReport, StockReportLine, StockSheet,
    StockSheetLine, Token, Transfer};
use pygmy_client::request::{AdjustStock, BookStock, BookTransfer, DeleteLocation, Edit,
    GetChannelOrder, GetSales, HoldChannelOrder, JournalFilter, ListChanges, ListLedgerDetails,
    ListLocations, ReportChannelOrder, Request, ReturnWithoutOrder, SetLocation};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use utoipa::ToSchema;

paths! {
    [pygmy_client, pygmy::client] {SourceFilter}
    [pygmy_client::api, pygmy::client::api, pygmy::api] {ChangeStockBody, ChannelHold,
        ChannelHoldLine, ChannelHoldResult, ChannelOrder, ChannelOrderLine, ChannelReport,
        ChannelReportLine, EditOrder, ItemLocation, LedgerDetailsPage, LedgerRowDetails, Location,
        Locations, NewReturn, OrderAddition, PutLocation, SalesReport, SalesRow, StockReport,
        StockReportLine, StockSheet, StockSheetLine, Transfer}
    [pygmy_client::request, pygmy::client::request] {AdjustStock, BookStock, BookTransfer,
        DeleteLocation, Edit, GetChannelOrder, GetSales, HoldChannelOrder, ListLedgerDetails,
        ListLocations, ReportChannelOrder, ReturnWithoutOrder, SetLocation}
}

constants! {
    usize = <StockSheet>::ITEMS_MAX;
}

structs! {
    open ExportFile {source: SourceFilter}
    open ItemFilter {reorder: Option<bool>, location: Option<String>}
    open OrderFilter {source: SourceFilter}
    open ReservationFilter {source: SourceFilter}
    open SourceFilter {actor: Option<String>, channel: Option<String>, location: Option<String>}
    open CancelBody {reference: Option<String>, unique_reference: Option<bool>, happened_at:
        Option<String>,
        location: Option<String>}
    open ChangeDetails {actor: Option<String>, channel: Option<String>, former_sku: Option<String>,
        location: Option<String>}
    open ChangeStockBody {delta: Option<i64>, set: Option<u64>, reason: String, reference:
        Option<String>, unique_reference: Option<bool>, happened_at: Option<String>, location:
        Option<String>}
    open ChannelHold {lines: Vec<ChannelHoldLine>, ttl_seconds: Option<u64>, customer:
        Option<String>}
    open ChannelHoldLine {sku: String, quantity: u64}
    open ChannelHoldResult {reference: String, reservation: Option<ReservationDetails>}
    open ChannelOrder {reference: String, order: u64, revision: u64, lines: Vec<ChannelOrderLine>,
        unknown_skus: Vec<String>}
    open ChannelOrderLine {sku: String, item: u64, quantity: u64, shipped: u64, restocked: u64,
        waiting: u64}
    open ChannelReport {revision: u64, lines: Vec<ChannelReportLine>, baseline: bool, customer:
        Option<String>, happened_at: Option<String>, location: Option<String>}
    open ChannelReportLine {sku: String, quantity: u64, shipped: u64, restocked: u64, location:
        Option<String>}
    open CreateToken {channel: Option<String>, channel_only: bool, location: Option<String>}
    open EditOrder {add: Vec<NewOrderLineBody>, remove: Vec<LineUnits>, discount_cents: Option<u64>,
        shipping_cents: Option<u64>, tax_cents: Option<u64>, refund_cents: Option<u64>,
        refund_tax_cents: Option<u64>, reservation: Option<u64>, already_sold: bool, reference:
        Option<String>, unique_reference: Option<bool>, reason: Option<String>}
    open Identity {channel: Option<String>, channel_only: bool, location: Option<String>}
    open ItemDetails {reorder_point: Option<u64>, locations: Vec<ItemLocation>}
    open ItemFileRow {reorder_point: Option<u64>}
    open ItemLocation {location: String, pooled: bool, on_hand: u64, unbooked: u64, safety_stock:
        u64}
    open JournalRow {actor: Option<String>, channel: Option<String>, happened_at: Option<String>,
        location: Option<String>}
    open LedgerDetailsPage {rows: Vec<LedgerRowDetails>, next_cursor: Option<String>}
    open LedgerRowDetails {delta: i64, reason: String, reference: Option<String>, order:
        Option<u64>, reservation: Option<u64>, index: u64, at: String, actor: Option<String>,
        channel: Option<String>, happened_at: Option<String>, counted: Option<u64>, location:
        Option<String>, other_location: Option<String>}
    open Location {name: String, pooled: bool, title: Option<String>, pending: bool}
    open Locations {locations: Vec<Location>}
    open NewBatchOrderBody {channel: Option<String>, happened_at: Option<String>, location:
        Option<String>}
    open NewItemBody {reorder_point: Option<u64>}
    open NewOrderBody {channel: Option<String>, happened_at: Option<String>, location:
        Option<String>}
    open NewReservationBody {channel: Option<String>}
    open NewReturn {lines: Vec<LineUnits>, restock: bool, refund_cents: u64, tax_cents: Option<u64>,
        reference: Option<String>, unique_reference: Option<bool>, channel: Option<String>,
        happened_at:
        Option<String>, location: Option<String>}
    open OrderAddition {lines: Vec<u32>, total_cents: u64, tax_cents: u64, reference:
        Option<String>, actor: Option<String>, index: u64, at: String}
    open OrderDetails {actor: Option<String>, channel: Option<String>, happened_at: Option<String>,
        cancel_actor: Option<String>, cancel_reference: Option<String>, cancel_happened_at:
        Option<String>, additions: Vec<OrderAddition>, stock_only: bool, location: Option<String>}
    open OrderReturn {actor: Option<String>, happened_at: Option<String>, location: Option<String>}
    open OrderShipment {actor: Option<String>, happened_at: Option<String>, location:
        Option<String>}
    open PastOrder {channel: Option<String>}
    open PatchItemBody {reorder_point: Option<Option<u64>>}
    open PreviewRow {reorder_point: Option<u64>}
    open PutItemBody {reorder_point: Option<u64>}
    open PutLocation {pooled: bool, title: Option<String>}
    open RefundOrder {unique_reference: Option<bool>, happened_at: Option<String>, location:
        Option<String>}
    open ReservationDetails {actor: Option<String>, channel: Option<String>}
    open ReturnBody {reference: Option<String>, unique_reference: Option<bool>, happened_at:
        Option<String>,
        location: Option<String>}
    open SalesReport {rows: Vec<SalesRow>, totals: Vec<SalesRow>, next_cursor: Option<String>}
    open SalesRow {date: Option<String>, channel: Option<String>, item: Option<u64>, sku:
        Option<String>, title: Option<String>, sold: u64, returned: u64, sales_cents: i128,
        refunds_cents: i128, amount_cents: i128, tax_cents: i128, currency: Option<String>,
        currency_decimals: Option<u8>, available: Option<u64>, reorder_point: Option<u64>, location:
        Option<String>}
    open ShipOrder {unique_reference: Option<bool>, happened_at: Option<String>, location:
        Option<String>}
    open StockReport {dry_run: bool, lines: Vec<StockReportLine>, waiting_count: u64,
        waiting_orders: Vec<u64>, ready_count: u64, ready_orders: Vec<u64>, columns:
        Vec<ImportColumn>, notes: Vec<String>}
    open StockReportLine {item: u64, sku: Option<String>, title: String, quantity: u64, status:
        String, difference: i64, on_hand: u64, committed: u64, available: u64, location:
        Option<String>}
    open StockSheet {lines: Vec<StockSheetLine>, reference: Option<String>, unique_reference:
        Option<bool>, happened_at: Option<String>, location: Option<String>}
    open StockSheetLine {item: Option<u64>, sku: Option<String>, quantity: u64, row: Option<u64>,
        location: Option<String>}
    open Token {channel: Option<String>, channel_only: bool, location: Option<String>}
    open Transfer {from: String, to: String, lines: Vec<StockSheetLine>, reference: Option<String>,
        unique_reference: Option<bool>, already_moved: bool, happened_at: Option<String>}
    open JournalFilter {source: SourceFilter}
}

enums! {
    open Scope {Channel}
}

traits! {
    [Clone + Debug + Default + Eq + PartialEq + Send + Sync] for SourceFilter;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for ChangeStockBody, ChannelHold, ChannelHoldLine, ChannelHoldResult,
        ChannelOrder, ChannelOrderLine, ChannelReport, ChannelReportLine, EditOrder, ItemLocation,
        LedgerDetailsPage, LedgerRowDetails, Location, Locations, NewReturn, OrderAddition,
        PutLocation, SalesReport, SalesRow, StockReport, StockReportLine, StockSheet,
        StockSheetLine, Transfer;
    [From<ChangeStock>] for ChangeStockBody;
    [From<LedgerDetailsPage>] for LedgerPage;
    [From<LedgerRowDetails>] for LedgerRow;
    [Clone + Debug + Send + Sync] for AdjustStock<'static>;
    [Request<Reply = ItemDetails>] for AdjustStock<'static>;
    [Clone + Copy + Debug + Send + Sync] for BookStock<'static>, BookTransfer<'static>,
        DeleteLocation<'static>, Edit<'static>, GetChannelOrder<'static>, GetSales<'static>,
        HoldChannelOrder<'static>, ListLedgerDetails<'static>, ReportChannelOrder<'static>,
        ReturnWithoutOrder<'static>, SetLocation<'static>;
    [Request<Reply = StockReport>] for BookStock<'static>, BookTransfer<'static>;
    [Request<Reply = ()>] for DeleteLocation<'static>;
    [Request<Reply = OrderDetails>] for Edit<'static>, ReturnWithoutOrder<'static>;
    [Request<Reply = ChannelOrder>] for GetChannelOrder<'static>, ReportChannelOrder<'static>;
    [Request<Reply = SalesReport>] for GetSales<'static>;
    [Request<Reply = ChannelHoldResult>] for HoldChannelOrder<'static>;
    [Request<Reply = LedgerDetailsPage>] for ListLedgerDetails<'static>;
    [Clone + Copy + Debug + Default + Send + Sync] for ListLocations;
    [Request<Reply = Locations>] for ListLocations;
    [Request<Reply = Location>] for SetLocation<'static>;
}

functions! {
    (<ExportFile>) {
        fn stock() -> ExportFile;
        fn sales(by: &[&str]) -> ExportFile;
    }
    (<FollowDetails>) {
        fn source(this: FollowDetails, source: &SourceFilter) -> FollowDetails;
    }
    (<CancelBody>) {
        fn reference(this: CancelBody, reference: impl Into<String>) -> CancelBody;
        fn unique_reference(this: CancelBody, reference: impl Into<String>) -> CancelBody;
        fn happened_at(this: CancelBody, time: impl Into<String>) -> CancelBody;
        fn location(this: CancelBody, name: impl Into<String>) -> CancelBody;
    }
    (<ChangeStockBody>) {
        fn reference(this: ChangeStockBody, reference: impl Into<String>) -> ChangeStockBody;
        fn unique_reference(this: ChangeStockBody, reference: impl Into<String>) -> ChangeStockBody;
        fn happened_at(this: ChangeStockBody, time: impl Into<String>) -> ChangeStockBody;
        fn location(this: ChangeStockBody, name: impl Into<String>) -> ChangeStockBody;
        fn delta(units: i64, reason: impl Into<String>) -> ChangeStockBody;
        fn count(units: u64) -> ChangeStockBody;
    }
    (<ChannelHold>) {
        fn new['a](lines: impl IntoIterator<Item = (&'a str, u64)>) -> ChannelHold;
    }
    (<ChannelReport>) {
        fn new(revision: u64, lines: impl IntoIterator<Item = ChannelReportLine>) -> ChannelReport;
    }
    (<ChannelReportLine>) {
        fn new(sku: impl Into<String>, quantity: u64) -> ChannelReportLine;
    }
    (<CreateToken>) {
        fn channel(this: CreateToken, channel: impl Into<String>) -> CreateToken;
        fn location(this: CreateToken, name: impl Into<String>) -> CreateToken;
    }
    (<EditOrder>) {
        fn new(add: impl IntoIterator<Item = NewOrderLineBody>, remove: impl IntoIterator<Item =
            LineUnits>) -> EditOrder;
    }
    (<NewItemBody>) {
        fn reorder_point(this: NewItemBody, units: u64) -> NewItemBody;
    }
    (<NewOrderBody>) {
        fn happened_at(this: NewOrderBody, time: impl Into<String>) -> NewOrderBody;
        fn channel(this: NewOrderBody, channel: impl Into<String>) -> NewOrderBody;
        fn location(this: NewOrderBody, name: impl Into<String>) -> NewOrderBody;
    }
    (<NewReservationBody>) {
        fn channel(this: NewReservationBody, channel: impl Into<String>) -> NewReservationBody;
    }
    (<NewReturn>) {
        fn new(lines: impl IntoIterator<Item = LineUnits>, restock: bool, refund_cents: u64) ->
            NewReturn;
        fn tax_cents(this: NewReturn, cents: u64) -> NewReturn;
        fn reference(this: NewReturn, reference: impl Into<String>) -> NewReturn;
        fn unique_reference(this: NewReturn, reference: impl Into<String>) -> NewReturn;
        fn happened_at(this: NewReturn, time: impl Into<String>) -> NewReturn;
        fn channel(this: NewReturn, channel: impl Into<String>) -> NewReturn;
        fn location(this: NewReturn, name: impl Into<String>) -> NewReturn;
    }
    (<PatchItemBody>) {
        fn reorder_point(this: PatchItemBody, units: Option<u64>) -> PatchItemBody;
    }
    (<PutItemBody>) {
        fn reorder_point(this: PutItemBody, units: u64) -> PutItemBody;
    }
    (<PutLocation>) {
        fn new(pooled: bool) -> PutLocation;
    }
    (<RefundOrder>) {
        fn reference(this: RefundOrder, reference: impl Into<String>) -> RefundOrder;
        fn unique_reference(this: RefundOrder, reference: impl Into<String>) -> RefundOrder;
        fn happened_at(this: RefundOrder, time: impl Into<String>) -> RefundOrder;
        fn location(this: RefundOrder, name: impl Into<String>) -> RefundOrder;
    }
    (<ReturnBody>) {
        fn reference(this: ReturnBody, reference: impl Into<String>) -> ReturnBody;
        fn unique_reference(this: ReturnBody, reference: impl Into<String>) -> ReturnBody;
        fn happened_at(this: ReturnBody, time: impl Into<String>) -> ReturnBody;
        fn location(this: ReturnBody, name: impl Into<String>) -> ReturnBody;
    }
    (<ShipOrder>) {
        fn unique_reference(this: ShipOrder, reference: impl Into<String>) -> ShipOrder;
        fn happened_at(this: ShipOrder, time: impl Into<String>) -> ShipOrder;
        fn location(this: ShipOrder, name: impl Into<String>) -> ShipOrder;
    }
    (<StockSheet>) {
        fn happened_at(this: StockSheet, time: impl Into<String>) -> StockSheet;
        fn location(this: StockSheet, name: impl Into<String>) -> StockSheet;
        fn new(reference: impl Into<String>, lines: impl IntoIterator<Item = StockSheetLine>) ->
            StockSheet;
    }
    (<StockSheetLine>) {
        fn of_item(item: u64, quantity: u64) -> StockSheetLine;
        fn of_sku(sku: impl Into<String>, quantity: u64) -> StockSheetLine;
    }
    (<Transfer>) {
        fn new(reference: impl Into<String>, from: impl Into<String>, to: impl Into<String>, lines:
            impl IntoIterator<Item = StockSheetLine>) -> Transfer;
    }
    (<AdjustStock<'a>>) {
        fn of_item['a](id: u64, change: &'a ChangeStockBody) -> AdjustStock<'a>;
        fn of_sku['a](sku: impl Into<String>, change: &'a ChangeStockBody) -> AdjustStock<'a>;
    }
    (<BookStock<'a>>) {
        fn delivery['a](sheet: &'a StockSheet) -> BookStock<'a>;
        fn count['a](sheet: &'a StockSheet) -> BookStock<'a>;
        fn safety_stock['a](sheet: &'a StockSheet) -> BookStock<'a>;
        fn dry_run['a](this: BookStock<'a>, dry_run: bool) -> BookStock<'a>;
    }
    (<BookTransfer<'a>>) {
        fn new['a](transfer: &'a Transfer, dry_run: bool) -> BookTransfer<'a>;
    }
    (<DeleteLocation<'a>>) {
        fn new['a](name: &'a str) -> DeleteLocation<'a>;
    }
    (<Edit<'a>>) {
        fn new['a](id: u64, edit: &'a EditOrder) -> Edit<'a>;
    }
    (<GetChannelOrder<'a>>) {
        fn new['a](reference: &'a str) -> GetChannelOrder<'a>;
    }
    (<GetSales<'a>>) {
        fn new['a](filter: &'a JournalFilter, by: &'a [&'a str]) -> GetSales<'a>;
    }
    (<HoldChannelOrder<'a>>) {
        fn new['a](reference: &'a str, hold: &'a ChannelHold) -> HoldChannelOrder<'a>;
    }
    (<ListChanges<'this>>) {
        fn source['this](this: ListChanges<'this>, source: &SourceFilter) -> impl Request<Reply =
            ChangeDetailsPage> + use<>;
    }
    (<ListLedgerDetails<'a>>) {
        fn new['a](id: u64, query: &'a LedgerQuery, source: &'a SourceFilter, with_sales: bool) ->
            ListLedgerDetails<'a>;
    }
    (<ListLocations>) {
        fn new() -> ListLocations;
    }
    (<ReportChannelOrder<'a>>) {
        fn new['a](reference: &'a str, report: &'a ChannelReport) -> ReportChannelOrder<'a>;
    }
    (<ReturnWithoutOrder<'a>>) {
        fn new['a](returned: &'a NewReturn) -> ReturnWithoutOrder<'a>;
    }
    (<SetLocation<'a>>) {
        fn new['a](name: &'a str, location: &'a PutLocation) -> SetLocation<'a>;
    }
}
