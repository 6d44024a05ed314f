//! What version 0.5.0 adds to `pygmy_client`.

use http::HeaderName;
use pygmy_client::{ChangeQuery, Client, ClientError, ExportFile, ItemFilter, LedgerQuery,
    OrderFilter, Pending, PolicyInForce, Precondition, ReservationFilter};
use pygmy_client::api::{CancelBody, ChangeDetailsPage, ChangeStock, ClusterStatus, ConfirmBody,
    ConfirmLine, CreateToken, CreatedToken, FeatureLevel, Identity, ItemDetails, ItemDetailsPage,
    ItemFileRow, LedgerPage, LineUnits, Machine, Maintenance, MemberChange, Metadata,
    NewBatchOrderBody, NewItemBody, NewOrderBody, NewOrderLineBody, OrderDetails, OrderLineDetails,
    OrderReturn, OrderShipment, OrderShipmentLine, PastNamesake, PastOrder, PastOrderSums,
    PastOrders, PastOrdersReport, PatchItemBody, Policy, PreviewRow, PricesDetails, PutItemBody,
    RefundOrder, ShipOrder, Tokens, Topics, UnshipOrder, VerificationReport};
use pygmy_client::request::{ChangeMember, ChangeStockOfItem, CreateItem, DeleteItem, GetCluster,
    GetIdentity, GetItem, GetPolicy, GetPrices, IfVersion, IssueToken, ListChanges, ListItems,
    ListLedger, ListTokens, ListTopics, RaiseLevel, Refund, Request, RequestError, RevokeToken,
    SetItem, SetMaintenance, SetPolicy, Unship, UpdateItem, UpdateItemOfSku, Verify, WithKey};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use utoipa::ToSchema;

paths! {
    [pygmy_client, pygmy::client] {Pending}
    [pygmy_client::api, pygmy::client::api, pygmy::api] {PastNamesake, PastOrderSums, RefundOrder,
        UnshipOrder}
    [pygmy_client::api::header, pygmy::client::api::header, pygmy::api::header] {ECHO,
        SINCE_CLUSTER}
    [pygmy_client::request, pygmy::client::request] {ChangeMember, ChangeStockOfItem, CreateItem,
        DeleteItem, GetCluster, GetIdentity, GetItem, GetPolicy, GetPrices, IssueToken, ListChanges,
        ListItems, ListLedger, ListTokens, ListTopics, RaiseLevel, Refund, RevokeToken, SetItem,
        SetMaintenance, SetPolicy, Unship, UpdateItem, UpdateItemOfSku, Verify}
}

constants! {
    usize = <PastNamesake>::COUNT_MAX;
    HeaderName = pygmy_client::api::header::ECHO;
    HeaderName = pygmy_client::api::header::SINCE_CLUSTER;
}

structs! {
    open OrderFilter {customer_contains: Option<String>, time_zone: Option<String>}
    open Pending {key: String, since: u64, cluster: Option<String>}
    open ReservationFilter {reference: Option<String>, short: Option<bool>}
    open CancelBody {lines: Option<Vec<LineUnits>>}
    open ConfirmBody {metadata: Option<Metadata>, after_expiry: bool, unique_reference: bool}
    open ConfirmLine {total_cents: Option<u64>}
    open ItemDetails {requires_shipping: Option<bool>}
    open ItemFileRow {requires_shipping: Option<bool>}
    open Machine {hosts: Vec<String>}
    open NewBatchOrderBody {already_sold: bool, handed_over: bool, unique_reference: Option<bool>}
    open NewItemBody {requires_shipping: Option<bool>}
    open NewOrderBody {already_sold: bool, handed_over: bool, unique_reference: Option<bool>}
    open NewOrderLineBody {total_cents: Option<u64>}
    open OrderDetails {already_sold: bool, shipments_taken_back: Vec<OrderShipment>}
    open OrderLineDetails {to_ship: Option<u64>, cancelled: Option<u64>, short: Option<u64>,
        requires_shipping: Option<bool>}
    open OrderReturn {cancelled_lines: Vec<OrderShipmentLine>, refunded_lines:
        Vec<OrderShipmentLine>, shipping: bool, reference: Option<String>}
    open OrderShipment {taken_back_at: Option<String>}
    open PastNamesake {at: String, amount_cents: u64}
    open PastOrder {date_alone: Option<String>, namesakes: Vec<PastNamesake>}
    open PastOrderSums {currency: Option<String>, currency_decimals: Option<u8>, sales_cents: u64,
        sales_tax_cents: u64, refunded_cents: u64, refunded_tax_cents: u64}
    open PastOrders {numbers_repeat: bool}
    open PastOrdersReport {completed: u64, sums: Option<Vec<PastOrderSums>>}
    open PatchItemBody {requires_shipping: Option<Option<bool>>}
    open PreviewRow {requires_shipping: Option<bool>}
    open PutItemBody {requires_shipping: Option<bool>}
    open RefundOrder {lines: Vec<LineUnits>, shipping: bool, refund_cents: Option<u64>, tax_cents:
        Option<u64>, reason: Option<String>, reference: Option<String>}
    open ShipOrder {already_shipped: bool}
    open UnshipOrder {shipment: u64}
}

traits! {
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync] for
        Pending;
    [DeserializeOwned] for PolicyInForce;
    [Clone + Debug + Default + DeserializeOwned + Eq + PartialEq + Send + Serialize + Sync +
        ToSchema] for PastNamesake, PastOrderSums, RefundOrder, UnshipOrder;
    [Clone + Copy + Debug + Send + Sync] for ChangeMember<'static>, ChangeStockOfItem<'static>,
        CreateItem<'static>, DeleteItem, GetItem, GetPrices, IssueToken<'static>,
        ListChanges<'static>, ListItems<'static>, ListLedger<'static>, RaiseLevel<'static>,
        Refund<'static>, RevokeToken<'static>, SetItem<'static>, SetMaintenance, SetPolicy<'static>,
        Unship, UpdateItem<'static>, UpdateItemOfSku<'static>;
    [Request<Reply = ClusterStatus>] for ChangeMember<'static>, GetCluster;
    [Request<Reply = ItemDetails>] for ChangeStockOfItem<'static>, CreateItem<'static>, GetItem,
        SetItem<'static>, UpdateItem<'static>, UpdateItemOfSku<'static>;
    [Request<Reply = ()>] for DeleteItem, RevokeToken<'static>;
    [Request<Reply = PricesDetails>] for GetPrices;
    [Request<Reply = CreatedToken>] for IssueToken<'static>;
    [Request<Reply = ChangeDetailsPage>] for ListChanges<'static>;
    [Request<Reply = ItemDetailsPage>] for ListItems<'static>;
    [Request<Reply = LedgerPage>] for ListLedger<'static>;
    [Request<Reply = FeatureLevel>] for RaiseLevel<'static>;
    [Request<Reply = OrderDetails>] for Refund<'static>, Unship;
    [Request<Reply = Maintenance>] for SetMaintenance;
    [Request<Reply = PolicyInForce>] for SetPolicy<'static>, GetPolicy;
    [Clone + Copy + Debug + Default + Send + Sync] for GetCluster, GetIdentity, GetPolicy,
        ListTokens, ListTopics, Verify;
    [Request<Reply = Identity>] for GetIdentity;
    [Request<Reply = Tokens>] for ListTokens;
    [Request<Reply = Topics>] for ListTopics;
    [Request<Reply = VerificationReport>] for Verify;
    [Request<Reply = <GetItem as Request>::Reply>] for IfVersion<GetItem>, WithKey<'static,
        GetItem>;
}

functions! {
    (<Client>) {
        async fn prepare(this: &Client, key: &str) -> Result<Pending, ClientError>;
        fn pending(this: &Client, key: &str) -> Option<Pending>;
        local async fn resume[R: Request](this: &Client, pending: &Pending, request: R) ->
            Result<R::Reply, RequestError>;
        fn set_pending(this: &Client, pending: Pending) -> ();
    }
    (<ExportFile>) {
        fn ledger() -> ExportFile;
    }
    (<OrderFilter>) {
        fn of_customer(customer: impl Into<String>) -> OrderFilter;
    }
    (<CancelBody>) {
        fn lines(this: CancelBody, lines: impl IntoIterator<Item = LineUnits>) -> CancelBody;
    }
    (<ConfirmBody>) {
        fn unique_reference(this: ConfirmBody, reference: impl Into<String>) -> ConfirmBody;
        fn metadata(this: ConfirmBody, metadata: Metadata) -> ConfirmBody;
        fn after_expiry(this: ConfirmBody) -> ConfirmBody;
    }
    (<NewOrderBody>) {
        fn unique_reference(this: NewOrderBody, reference: impl Into<String>) -> NewOrderBody;
        fn already_sold(this: NewOrderBody, handed_over: bool) -> NewOrderBody;
    }
    (<PastNamesake>) {
        fn new(at: impl Into<String>, amount_cents: u64) -> PastNamesake;
    }
    (<RefundOrder>) {
        fn new(lines: impl IntoIterator<Item = LineUnits>, shipping: bool) -> RefundOrder;
    }
    (<ChangeMember<'a>>) {
        fn new['a](change: &'a MemberChange) -> ChangeMember<'a>;
    }
    (<ChangeStockOfItem<'a>>) {
        fn new['a](id: u64, change: &'a ChangeStock) -> ChangeStockOfItem<'a>;
    }
    (<CreateItem<'a>>) {
        fn new['a](item: &'a NewItemBody) -> CreateItem<'a>;
    }
    (<DeleteItem>) {
        fn new(id: u64) -> DeleteItem;
    }
    (<GetCluster>) {
        fn new() -> GetCluster;
    }
    (<GetIdentity>) {
        fn new() -> GetIdentity;
    }
    (<GetItem>) {
        fn new(id: u64) -> GetItem;
    }
    (<GetPolicy>) {
        fn new() -> GetPolicy;
    }
    (<GetPrices>) {
        fn new(id: u64) -> GetPrices;
    }
    (<IssueToken<'a>>) {
        fn new['a](token: &'a CreateToken) -> IssueToken<'a>;
    }
    (<ListChanges<'a>>) {
        fn new['a](query: &'a ChangeQuery) -> ListChanges<'a>;
    }
    (<ListItems<'a>>) {
        fn new['a](filter: &'a ItemFilter) -> ListItems<'a>;
    }
    (<ListLedger<'a>>) {
        fn new['a](id: u64, query: &'a LedgerQuery) -> ListLedger<'a>;
    }
    (<ListTokens>) {
        fn new() -> ListTokens;
    }
    (<ListTopics>) {
        fn new() -> ListTopics;
    }
    (<RaiseLevel<'a>>) {
        fn new['a](wanted: &'a FeatureLevel) -> RaiseLevel<'a>;
    }
    (<Refund<'a>>) {
        fn new['a](id: u64, refund: &'a RefundOrder) -> Refund<'a>;
    }
    (<RevokeToken<'a>>) {
        fn new['a](name: &'a str) -> RevokeToken<'a>;
    }
    (<SetItem<'a>>) {
        fn new['a](id: u64, item: &'a PutItemBody, condition: Precondition) -> SetItem<'a>;
    }
    (<SetMaintenance>) {
        fn new(on: bool) -> SetMaintenance;
    }
    (<SetPolicy<'a>>) {
        fn new['a](policy: &'a Policy) -> SetPolicy<'a>;
    }
    (<Unship>) {
        fn new(id: u64, shipment: u64) -> Unship;
    }
    (<UpdateItem<'a>>) {
        fn new['a](id: u64, patch: &'a PatchItemBody) -> UpdateItem<'a>;
    }
    (<UpdateItemOfSku<'a>>) {
        fn new['a](sku: &'a str, patch: &'a PatchItemBody) -> UpdateItemOfSku<'a>;
    }
    (<Verify>) {
        fn new() -> Verify;
    }
}
