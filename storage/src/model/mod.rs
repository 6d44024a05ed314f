//! Layer 2: the records, the commands, and the rules that need one record only. Knows no state, and
//! reads no disk.

mod amendments;
pub mod barcode;
mod bound;
mod catalog;
mod changes;
mod charges;
mod command;
pub(crate) mod credited;
mod currency;
mod deductions;
mod discrepancies;
pub(crate) mod erased_reference;
mod erasure;
mod expected;
mod expected_line;
mod filter_keys;
mod fulfillment;
mod full_order;
mod growth;
mod idempotency;
mod ids;
mod imported;
mod item_codes;
mod item_shelves;
mod ledger;
mod line_accounts;
mod lines;
mod locations;
mod metadata;
mod money;
mod offers;
mod order_numbers;
mod orders;
mod papers;
mod personal_fields;
mod policy;
mod prices;
pub(crate) mod purge_times;
mod refunds;
mod registry;
mod rejection;
mod reports;
mod reservations;
mod room;
mod senders;
mod shelves;
mod source;
pub(crate) mod spelling;
mod state_hash;
mod stockroom_refusal;
mod tokens;
mod unknown_sales;
mod used_fields;

pub(crate) use self::{
    amendments::*,
    bound::*,
    catalog::*,
    charges::*,
    command::*,
    discrepancies::{CountSpan, LateDeparture, NewCount},
    filter_keys::*,
    fulfillment::*,
    growth::*,
    idempotency::*,
    imported::*,
    item_codes::{padded, padded_forms},
    lines::*,
    locations::FullCount,
    money::proportion,
    offers::Own,
    order_numbers::*,
    refunds::*,
    rejection::describe_item,
    reports::*,
    room::Room,
    shelves::*,
    source::*,
    state_hash::*,
    stockroom_refusal::*,
    unknown_sales::{UnknownLine, UnknownStep},
};
pub use self::{
    amendments::{Amendment, RefundSubject, Return},
    barcode::{capital_key, code_key},
    bound::Pickup,
    catalog::Item,
    changes::{Change, ChangeAction, ChangeKind, ChangePage, ChangeRow, Changes, Event},
    charges::{Charged, ChargedLine, Charges, LineCharge, OrderCharge},
    command::{
        AbsentFields, AmendOrder, Applied, BatchOrder, BatchOutcome, BatchRefusal, BatchResult,
        BookStock, Booking, CancelOrder, ChangeOrder, ChangeStock, ChannelCall, ChannelOrder,
        Command, ConfirmCharged, Coverage, CreateItem, DeleteItem, Dismissal, EarlierDelivery,
        EditOrder, Erase, ErasedOrder, FinishCount, ImportOutcome, ImportRefusal, ImportStock,
        ImportedSums, ItemFlags, KeyClaim, KeyHash, LineName, OrderChange, OrdersImported, Outcome,
        PastChange, PastLine, PastOrder, PastRefusal, PatchItem, PlaceOrder, PlaceOrderLine,
        PlaceOrderOfBatch, PlaceOrders, Precondition, Proposal, PutItem, PutItems, PutItemsRow,
        RecordedSale, ReferenceSearch, ReplaceLines, ReservationChange, Reserve, ReturnUnits,
        StockBooked, StockChange, StockFact,
    },
    currency::Currency,
    deductions::{Deduction, DeductionKind},
    discrepancies::{Discrepancies, Withholding},
    expected_line::ExpectedLine,
    filter_keys::{item_key, reference_key, shop_number},
    fulfillment::{Fulfillment, LineProgress, OpenLine, RETURNS_MAX, SHIPMENTS_MAX, Shipment},
    full_order::{FullOrder, Revision},
    growth::{Addition, Growth},
    idempotency::KeyRecord,
    ids::{ItemId, LogIndex, LogTimeMs, OrderId, ReservationId},
    imported::Imported,
    item_codes::{CODES_MAX, ItemCodes, NameKind, NewCodes},
    ledger::{LedgerRow, StockReason},
    lines::{LineSku, OrderLine},
    locations::{Location, LocationRefusal, Locations, MAIN},
    metadata::{METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Metadata, MetadataPatch},
    money::{EntryKind, Money, RefundAmounts},
    order_numbers::SKIPPED_NUMBER_MAX,
    orders::{Cancellation, Credit, Order, OrderStatus},
    papers::{BookedPaper, CountPart, Route},
    personal_fields::PersonalFields,
    policy::{Policy, StockPolicy},
    prices::{LOWEST_WINDOW_MS, PriceHistory, PricePeriod, PriceSpan, Prices},
    refunds::{Sold, SoldLine},
    registry::{Registered, Registry, RegistryChange},
    rejection::{RefusedLine, Rejection, TOKENS_MAX, TimeRefusal, TokenRefusal, WrongState},
    reports::{GoneUnits, Report, ReportedLine, ReportedUnits},
    reservations::{MissingUnits, Reservation, ReservationStatus},
    senders::{IgnoredReports, LeftOut, NotedRefusal, RefusalRun, Sender, Senders},
    shelves::{Shelf, Shelves},
    source::{Author, Source, SourceFilter},
    state_hash::StateHash,
    stockroom_refusal::{RECENT_MS, StockroomRefusal},
    tokens::{Token, TokenChange, TokenHash, Tokens},
    unknown_sales::{DismissedSkus, UnknownSale},
    used_fields::UsedFields,
};
