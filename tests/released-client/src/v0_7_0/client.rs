//! What version 0.7.0 adds to `pygmy_client`.

use pygmy_client::{ExportFile, ItemFilter, OrderFilter, ReservationFilter};
use pygmy_client::api::{Advice, ChangeStockBody, ChannelHold, ChannelHoldLine, ChannelOrder,
    ChannelRefusal,
    ChannelReport, ChannelReportLine, ChannelStatus, ChannelList, CreateToken, FieldLimit, Identity,
    ImportReport, ItemCodes, ItemDetails, ItemFileRow, ItemLocation, Location, NewBatchOrderBody,
    NewItemBody, NewOrderBody, NewReservationBody, OrderDetails, PastOrder, PatchItemBody,
    PatchOrder, PreviewRow, ProblemDetails, PutItemBody, PutLocation, ReservationDetails,
    SalesReport, SalesRow, Scope, StockPaper, StockPaperLine, StockPaperPage, StockPaperPart,
    StockReport, StockReportLine, StockSheet, StockSheetLine, Token, Transfer, UnknownSku,
    WithholdingCount};
use pygmy_client::request::{AddCodes, DismissWithheld, GetItems, ListChannels, ListPapers, Request};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::Debug;
use utoipa::ToSchema;

paths! {
    [pygmy_client::api, pygmy::client::api, pygmy::api] {Advice, ChannelRefusal, ChannelStatus,
        ChannelList, FieldLimit, ItemCodes, StockPaper, StockPaperLine, StockPaperPage,
        StockPaperPart, UnknownSku, WithholdingCount}
    [pygmy_client::request, pygmy::client::request] {AddCodes, DismissWithheld, ListChannels,
        ListPapers}
}

constants! {
    usize = <ItemCodes>::COUNT_MAX;
    usize = <ItemCodes>::BYTES_MAX;
}

structs! {
    open ItemFilter {below_zero: Option<bool>, refill_from: Option<String>}
    open OrderFilter {pickup_location: Option<String>, unknown_sku: Option<String>}
    open ReservationFilter {pickup_location: Option<String>}
    open Advice {code: String, text: String}
    open ChangeStockBody {new_goods: Option<bool>}
    open ChannelHold {created_at: Option<String>, pickup_location: Option<Option<String>>, in_hand:
        bool, reservation: Option<u64>}
    open ChannelHoldLine {backorder: Option<bool>}
    open ChannelOrder {created_at: Option<String>, pickup_location: Option<String>}
    open ChannelRefusal {code: String, detail: String, count: u64, first_at: String, last_at:
        String}
    open ChannelReport {created_at: Option<String>, pickup_location: Option<Option<String>>,
        reservation: Option<u64>}
    open ChannelReportLine {happened_at: Option<String>}
    open ChannelStatus {channel: Option<String>, token: Option<String>, location: Option<String>,
        token_ended: bool, last_report_at: Option<String>, refusals: Vec<ChannelRefusal>,
        unknown_orders: u64, unknown_skus: Vec<UnknownSku>}
    open ChannelList {channels: Vec<ChannelStatus>, unknown_skus_full: bool}
    open CreateToken {clerk: bool, shop: bool}
    open FieldLimit {pointer: String, min: u64, max: u64}
    open Identity {clerk: bool, shop: bool}
    open ImportReport {advice: Vec<Advice>}
    open ItemCodes {codes: Vec<String>}
    open ItemDetails {unbooked: u64, withheld: u64, withheld_by: Vec<WithholdingCount>, codes:
        Vec<String>, incoming: u64}
    open WithholdingCount {location: String, happened_at: String, units: u64, with_earlier: bool}
    open ItemFileRow {codes: Option<Vec<String>>}
    open ItemLocation {available: Option<u64>, bound: u64, refill: u64}
    open Location {withhold_found: bool}
    open NewBatchOrderBody {pickup_location: Option<String>}
    open NewItemBody {codes: Option<Vec<String>>, stock_at: BTreeMap<String, u64>}
    open NewOrderBody {pickup_location: Option<String>}
    open NewReservationBody {pickup_location: Option<String>}
    open OrderDetails {pickup_location: Option<String>, unknown_skus: Vec<String>}
    open PastOrder {location: Option<String>}
    open PatchItemBody {codes: Option<Option<Vec<String>>>}
    open PatchOrder {pickup_location: Option<Option<String>>}
    open PreviewRow {codes: Option<Vec<String>>}
    open ProblemDetails {limits: Vec<FieldLimit>, advice: Vec<Advice>}
    open PutItemBody {codes: Option<Vec<String>>}
    open PutLocation {withhold_found: Option<bool>}
    open ReservationDetails {pickup_location: Option<String>, in_hand: bool}
    open SalesReport {channel_orders: u64}
    open SalesRow {unpriced_sold: u64, unpriced_returned: u64}
    open StockPaper {reference: String, status: String, locations: Vec<String>, to: Vec<String>,
        items: u64, units: u64, incoming: u64, missing: u64, found: u64, happened_at:
        Option<String>, parts: Vec<StockPaperPart>, lines: Vec<StockPaperLine>}
    open StockPaperLine {item: u64, sku: Option<String>, title: String, location: String, to:
        Option<String>, quantity: u64, expected: u64}
    open StockPaperPage {papers: Vec<StockPaper>, next_cursor: Option<String>}
    open StockPaperPart {name: String, location: String, items: u64, units: u64, happened_at:
        String}
    open StockReport {advice: Vec<Advice>, uncounted_count: Option<u64>, uncounted: Vec<String>,
        next_cursor: Option<String>}
    open StockReportLine {incoming: u64}
    open StockSheet {new_goods: Option<bool>, replace: bool, undo: bool, expected: bool, part:
        Option<String>, finish: bool, full: bool, cursor: Option<String>}
    open StockSheetLine {happened_at: Option<String>, optional: bool}
    open Token {clerk: bool, shop: bool}
    open Transfer {replace: bool, undo: bool}
    open UnknownSku {sku: String, orders: u64, units: u64, first_at: String}
    open ListPapers {reference: Option<String>, location: Option<String>, open: bool, limit:
        Option<usize>, cursor: Option<String>}
}

enums! {
    open Scope {Clerk, Shop}
}

traits! {
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for Advice, ChannelRefusal, ChannelStatus, ChannelList, FieldLimit, ItemCodes,
        StockPaper, StockPaperLine, StockPaperPage, StockPaperPart, UnknownSku;
    [Clone + Copy + Debug + Send + Sync] for AddCodes<'static>, DismissWithheld<'static>;
    [Request<Reply = ItemDetails>] for AddCodes<'static>, DismissWithheld<'static>;
    [Clone + Copy + Debug + Default + Send + Sync] for ListChannels;
    [Request<Reply = ChannelList>] for ListChannels;
    [Clone + Debug + Send + Sync] for ListPapers;
    [Request<Reply = StockPaperPage>] for ListPapers;
}

functions! {
    (<ExportFile>) {
        fn differences(reference: impl Into<String>) -> ExportFile;
    }
    (<ItemCodes>) {
        fn new(codes: impl IntoIterator<Item = impl Into<String>>) -> ItemCodes;
    }
    (<NewOrderBody>) {
        fn pickup_location(this: NewOrderBody, name: impl Into<String>) -> NewOrderBody;
    }
    (<NewReservationBody>) {
        fn pickup_location(this: NewReservationBody, name: impl Into<String>) -> NewReservationBody;
    }
    (<AddCodes<'a>>) {
        fn new['a](id: u64, codes: &'a ItemCodes) -> AddCodes<'a>;
    }
    (<DismissWithheld<'static>>) {
        fn new(id: u64, location: Option<&'static str>, happened_at: Option<&'static str>)
            -> DismissWithheld<'static>;
    }
    (<GetItems>) {
        fn with_code(code: impl Into<String>) -> GetItems;
    }
    (<ListChannels>) {
        fn new() -> ListChannels;
    }
    (<ListPapers>) {
        fn deliveries() -> ListPapers;
        fn transfers() -> ListPapers;
        fn counts() -> ListPapers;
    }
}
