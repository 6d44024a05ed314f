//! The filters and pages of listings.

/// The search, the sort order and the page of an [`ItemFilter`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ItemQuery {
    /// Only items of this topic.
    pub topic: Option<String>,
    /// Only items with words that begin with each of these, in title, topic or SKU.
    pub q: Option<String>,
    /// Only available items, or only sold-out ones.
    pub in_stock: Option<bool>,
    /// `id`, `title`, `price` or `updated`; with a leading `-` in descending order.
    pub sort: Option<String>,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The items that [`crate::request::ListItems`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ItemFilter {
    /// The search, the sort order and the page.
    pub query: ItemQuery,
    /// Only the item with exactly this SKU.
    pub sku: Option<String>,
    /// Only items with fewer available units.
    pub available_below: Option<u64>,
    /// Only items that are for sale, or only the others.
    pub active: Option<bool>,
    /// Only items at or below their reorder point, or only the others.
    pub reorder: Option<bool>,
    /// Only items with units or a safety stock at this location. With a filter for available
    /// units, that filter judges this location instead.
    pub location: Option<String>,
    /// Only items with a shelf below zero or with withheld units, or only the others.
    pub below_zero: Option<bool>,
    /// Only items with a SKU or a code that another item has, too, or only the others.
    pub shared_codes: Option<bool>,
    /// With `location`: only items that are low there, and that this one can send; `*` for any.
    pub refill_from: Option<String>,
}

impl ItemFilter {
    /// The item with a SKU.
    pub fn of_sku(sku: impl Into<String>) -> Self {
        Self { sku: Some(sku.into()), ..Self::default() }
    }
}

impl From<ItemQuery> for ItemFilter {
    fn from(query: ItemQuery) -> Self {
        Self { query, ..Self::default() }
    }
}

/// The page that [`crate::request::ListLedgerDetails`] returns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LedgerQuery {
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The item, customer, status, period and page of an [`OrderFilter`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrderQuery {
    /// Only orders with a line of this item.
    pub item: Option<u64>,
    /// Only orders of this customer.
    pub customer: Option<String>,
    /// Only orders with this status: `placed` or `cancelled`.
    pub status: Option<String>,
    /// Only orders placed at this time or later, in RFC 3339.
    pub from: Option<String>,
    /// Only orders placed before this time, in RFC 3339.
    pub to: Option<String>,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The orders that [`crate::request::ListOrders`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OrderFilter {
    /// The item, customer, status, period and page. Its times can also be dates, like `2026-12-18`.
    pub query: OrderQuery,
    /// Only orders with exactly this reference.
    pub reference: Option<String>,
    /// Only orders with exactly this label.
    pub label: Option<String>,
    /// The newest orders first.
    pub newest_first: bool,
    /// Only orders with a line of the item that has this SKU.
    pub sku: Option<String>,
    /// Only open orders in this state: `ready`, `to_ship`, `to_collect`, `waiting` or `open`.
    pub fulfillment: Option<String>,
    /// Only orders whose customer contains each word of this text, whatever its case and accents.
    pub customer_contains: Option<String>,
    /// The time zone of dates, such as `Europe/Berlin`. `None` means that of the store.
    pub time_zone: Option<String>,
    /// Only those of an actor or a channel.
    pub source: SourceFilter,
    /// Only open orders that are bound to this location.
    pub pickup_location: Option<String>,
    /// Only channel orders whose sales wait for an item with this SKU; `*` for any.
    pub unknown_sku: Option<String>,
    /// Only orders that are collected or shipped at this location.
    pub fulfillment_location: Option<String>,
    /// Only orders whose reference ends with a colon and this text.
    pub shop_number: Option<String>,
    /// Only orders that were sold at this time or later, whenever they were reported.
    pub sold_from: Option<String>,
    /// Only orders that were sold before this time.
    pub sold_to: Option<String>,
    /// Only orders that are cancelled as a whole or in all of their units, or only the others.
    pub cancelled: Option<bool>,
}

impl OrderFilter {
    /// The orders of one customer. Unlike the optional field, it cannot list those of all customers
    /// by mistake, not even with an empty name.
    pub fn of_customer(customer: impl Into<String>) -> Self {
        OrderQuery { customer: Some(customer.into()), ..OrderQuery::default() }.into()
    }

    /// The orders with a reference, newest first.
    pub fn of_reference(reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), newest_first: true, ..Self::default() }
    }
}

impl From<OrderQuery> for OrderFilter {
    fn from(query: OrderQuery) -> Self {
        Self { query, ..Self::default() }
    }
}

/// The status and the page of a [`ReservationFilter`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReservationQuery {
    /// Only reservations with this status: `held`, `confirmed`, `released` or `expired`.
    pub status: Option<String>,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The reservations that [`crate::request::ListReservations`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReservationFilter {
    /// The status and the page.
    pub query: ReservationQuery,
    /// Only reservations of this customer.
    pub customer: Option<String>,
    /// Only reservations with this reference.
    pub reference: Option<String>,
    /// Only reservations that have lost units, or only the others.
    pub short: Option<bool>,
    /// Only those of an actor or a channel.
    pub source: SourceFilter,
    /// Only held reservations that are bound to this location.
    pub pickup_location: Option<String>,
}

impl From<ReservationQuery> for ReservationFilter {
    fn from(query: ReservationQuery) -> Self {
        Self { query, ..Self::default() }
    }
}

/// The changes that [`crate::request::ListChanges`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ChangeQuery {
    /// Only changes after this log index. Without it the page is empty, and its `next_after` is the
    /// present end of the log.
    pub after: Option<u64>,
    /// Only these kinds: `item`, `order`, `reservation`, `policy`. Empty for all kinds.
    pub kinds: Vec<String>,
    /// Rows of the page, 1 to 1000; 100 by default. All changes of one log index are on one page.
    pub limit: Option<usize>,
}

/// Selects records by the token that has written them, their sales channel, and their location.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SourceFilter {
    /// Only those of the token with this name.
    pub actor: Option<String>,
    /// Only those of this channel.
    pub channel: Option<String>,
    /// Only those at this location.
    pub location: Option<String>,
}
