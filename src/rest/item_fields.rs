//! Converts the fields of an item: from requests and files to commands, and from the state to
//! replies and files. No other file of this crate names each optional field.

use pygmy_client::api::{self, SKU_BYTES_MAX, TITLE_BYTES_MAX, TOPIC_BYTES_MAX};
use pygmy_http::problem::ApiError;
use pygmy_storage::{
    disk::{Level, level::OMITTED_STOCK},
    model::{
        AbsentFields, Command, CreateItem, Item, ItemFlags, Locations, MAIN, NewCodes, PatchItem,
        Precondition, PutItem, PutItemsRow, Shelf, Withholding, barcode,
    },
    state::State,
};
use pygmy_table::{HasOptionalFields, ItemValues, OptionalFields, TOPIC_DEFAULT};
use serde_json::Value;

use crate::{charges::check_amount, facts::is_name, render::time, validation::Validator};

/// The name of a column, its value in an item, and the value that a row of an import sets.
type Column = (&'static str, fn(&Item) -> Value, fn(&PutItemsRow) -> Option<Value>);

/// The columns that a file need not have. Imports compare them, and exports omit unused ones.
pub(super) const OPTIONAL_COLUMNS: &[Column] = &[
    ("sku", |item| item.sku.as_deref().into(), |row| Some(row.sku.as_deref()?.into())),
    (
        "metadata",
        |item| item.metadata.entries().collect(),
        |row| Some(row.metadata.as_ref()?.entries().collect()),
    ),
    (
        "backorder_limit",
        |item| item.backorder_limit.unwrap_or(0).into(),
        |row| Some(row.backorder_limit?.into()),
    ),
    ("active", |item| (!item.is_inactive).into(), |row| Some(row.flags.is_active?.into())),
    ("track_stock", |item| (!item.is_untracked).into(), |row| Some(row.flags.is_tracked?.into())),
    ("customer_limit", |item| item.customer_limit.into(), |row| Some(row.customer_limit?.into())),
    (
        "requires_shipping",
        |item| item.requires_shipping.into(),
        |row| Some(row.flags.requires_shipping?.into()),
    ),
    (
        "reorder_point",
        |item| item.reorder_point.into(),
        |row| Some(row.flags.reorder_point?.into()),
    ),
    // A row only offers its codes, so it has no value that the item is sure to get.
    ("codes", |item| codes(item).into(), |_| None),
];

const _: () = assert!(api::ItemCodes::COUNT_MAX == pygmy_storage::model::CODES_MAX);

pub(super) fn codes(item: &Item) -> Vec<String> {
    item.further_codes().iter().map(ToString::to_string).collect()
}

/// The fields of an item in an export. If any item uses a switch, each row has it.
pub(super) fn exported(item: &Item, unused: &[&str]) -> OptionalFields {
    OptionalFields {
        metadata: (!item.metadata.is_empty()).then(|| item.metadata.entries().collect()),
        backorder_limit: item.backorder_limit.filter(|limit| *limit > 0),
        active: (!unused.contains(&"active")).then_some(!item.is_inactive),
        track_stock: (!unused.contains(&"track_stock")).then_some(!item.is_untracked),
        customer_limit: Some(item.customer_limit).filter(|limit| *limit > 0),
        requires_shipping: item.requires_shipping,
        reorder_point: item.reorder_point,
        codes: Some(codes(item)).filter(|codes| !codes.is_empty()),
    }
}

/// An item in a reply.
pub(super) fn details(item: &Item) -> api::ItemDetails {
    let mut details = api::ItemDetails::default();
    details.id = item.id;
    details.title = String::from(&*item.title);
    details.topic = String::from(&*item.topic);
    details.price_cents = item.price_cents;
    details.stock = item.on_hand();
    details.reserved = item.held();
    details.available = item.available();
    details.version = item.version;
    details.created_at = time(item.created_ms);
    details.updated_at = time(item.updated_ms);
    details.sku = item.sku.as_deref().map(str::to_owned);
    details.metadata = item.metadata.entries().collect();
    details.backorder_limit = item.backorder_limit.unwrap_or(0);
    details.backordered = item.backordered();
    details.on_hand = Some(item.on_hand());
    details.committed = Some(item.committed());
    details.active = item.is_inactive.then_some(false);
    details.track_stock = item.is_untracked.then_some(false);
    details.customer_limit = item.customer_limit;
    details.requires_shipping = item.requires_shipping;
    details.reorder_point = item.reorder_point;
    (details.codes, details.incoming) = (codes(item), item.incoming(None));
    details.former_skus = item.former_skus().iter().map(ToString::to_string).collect();
    details.unbooked = item.below_zero();
    details.withheld = item.withheld();
    details.withheld_by = item.withholding_counts().map(withholding_count).collect();
    let is_unusual = |one: &Shelf| {
        one.safety > 0
            || one.minimum > 0
            || one.bound() > 0
            || one.units != 0 && one.location != *MAIN
    };
    if item.stored_shelves().iter().any(is_unusual) {
        details.locations = item.used_shelves().map(|shelf| location(item, &shelf)).collect();
    }
    details
}

/// The texts of an item that another one has, too.
pub(super) fn shared_codes(state: &State, item: &Item) -> Vec<api::SharedCode> {
    let shared = state.shared_names(item).map(|(text, other)| {
        let mut shown = api::SharedCode::default();
        (shown.code, shown.with) = (text.to_string(), other);
        shown.means = state.item_of_reported(text).map_or(other, |meant| meant.id);
        shown
    });
    shared.collect()
}

fn withholding_count(withholding: Withholding<'_>) -> api::WithholdingCount {
    let mut count = api::WithholdingCount::default();
    count.location = withholding.location.to_string();
    count.happened_at = time(withholding.at_ms);
    count.units = withholding.units;
    count.with_earlier = withholding.has_earlier;
    count
}

pub(super) fn location(item: &Item, shelf: &Shelf) -> api::ItemLocation {
    let mut shown = api::ItemLocation::default();
    (shown.location, shown.pooled) = (shelf.location.to_string(), shelf.is_pooled);
    (shown.on_hand, shown.unbooked) = (shelf.on_hand(), shelf.unbooked());
    (shown.safety_stock, shown.minimum) = (shelf.safety.into(), shelf.minimum.into());
    (shown.available, shown.bound) = (Some(item.available_on(shelf)), shelf.bound());
    shown
}

pub(super) fn create(
    mut body: api::NewItemBody,
    level: Level,
    takes: bool,
) -> Result<Command, ApiError> {
    let optional = body.take_optional();
    let api::NewItemBody { title, topic, price_cents, stock, sku, stock_at, .. } = body;
    let mut validator =
        validate_item(Some(&title), Some(&topic), Some(price_cents), stock, sku.as_deref());
    check_optional(&optional, &mut validator);
    let total = stock_at.values().fold(0u64, |sum, units| sum.saturating_add(*units));
    check_amount(Some(total), format_args!("/stock_at"), &mut validator);
    let is_stock_omitted = stock.is_none() && stock_at.is_empty() && level >= OMITTED_STOCK;
    let stock = stock.unwrap_or(0);
    validator.check(stock == 0 || stock_at.is_empty(), "/stock_at", "cannot be used with `stock`");
    validator.check(
        stock_at.len() <= Locations::MAX && stock_at.keys().all(|name| is_name(name)),
        "/stock_at",
        format_args!("must have the names of at most {} locations as its keys", Locations::MAX),
    );
    validator.finish()?;
    Ok(Command::CreateItem(CreateItem {
        title,
        topic,
        price_cents,
        stock,
        sku,
        flags: flags(&optional),
        metadata: optional.metadata.into_iter().flatten().collect(),
        backorder_limit: optional.backorder_limit.unwrap_or(0),
        customer_limit: optional.customer_limit.unwrap_or(0),
        codes: optional.codes.map(|codes| NewCodes::Only(bare(&codes))),
        takes,
        stock_at: stock_at.into_iter().collect(),
        is_stock_omitted,
    }))
}

pub(super) fn put(
    id: u64,
    mut body: api::PutItemBody,
    precondition: Result<Precondition, ApiError>,
    takes: bool,
) -> Result<Command, ApiError> {
    let optional = body.take_optional();
    let api::PutItemBody { title, topic, price_cents, stock, sku, .. } = body;
    let (stock, on_hand) = stock_and_on_hand(stock, body.on_hand);
    let mut validator =
        validate_item(Some(&title), Some(&topic), Some(price_cents), stock, sku.as_deref());
    check_optional(&optional, &mut validator);
    check_id(body.id, id, &mut validator);
    check_amount(on_hand, format_args!("/on_hand"), &mut validator);
    validator.finish()?;
    Ok(Command::PutItem(PutItem {
        id,
        title,
        topic,
        price_cents,
        stock,
        precondition: or_version(precondition?, body.version),
        sku,
        flags: flags(&optional),
        metadata: optional.metadata.map(|metadata| metadata.into_iter().collect()),
        backorder_limit: optional.backorder_limit,
        customer_limit: optional.customer_limit,
        on_hand,
        codes: optional.codes.map(|codes| NewCodes::Only(bare(&codes))),
        takes,
    }))
}

/// Without a number it is for the item with a SKU.
pub(super) fn patch(
    id: Option<u64>,
    body: api::PatchItemBody,
    precondition: Result<Precondition, ApiError>,
    takes: bool,
) -> Result<PatchItem, ApiError> {
    let api::PatchItemBody { title, topic, price_cents, stock, sku, metadata, .. } = body;
    let (stock, on_hand) = stock_and_on_hand(stock, body.on_hand);
    let new_sku = sku.as_ref().and_then(Option::as_deref);
    let mut validator =
        validate_item(title.as_deref(), topic.as_deref(), price_cents, stock, new_sku);
    if let Some(Some(patch)) = &metadata {
        validator.check_metadata_patch(patch, "/metadata");
    }
    let optional = OptionalFields {
        metadata: None,
        backorder_limit: body.backorder_limit.map(Option::unwrap_or_default),
        active: body.active,
        track_stock: body.track_stock,
        requires_shipping: None,
        reorder_point: body.reorder_point.flatten(),
        customer_limit: body.customer_limit.map(Option::unwrap_or_default),
        codes: body.codes.map(Option::unwrap_or_default),
    };
    check_optional(&optional, &mut validator);
    if let Some(id) = id {
        check_id(body.id, id, &mut validator);
    }
    check_amount(on_hand, format_args!("/on_hand"), &mut validator);
    let precondition = precondition.map(|condition| or_version(condition, body.version));
    // It would undo the sales since the item was read.
    let is_blind = matches!(precondition, Ok(Precondition::None | Precondition::Exists));
    let detail = "needs `version` or an If-Match with a version; to add or remove units, send \
                      a delta to /v1/items/{id}/stock";
    validator.check(stock.is_none() || !is_blind, "/stock", detail);
    validator.finish()?;
    let mut flags = flags(&optional);
    flags.requires_shipping = body.requires_shipping;
    flags.reorder_point = body.reorder_point;
    Ok(PatchItem {
        id: id.unwrap_or_default(),
        flags,
        title,
        topic,
        price_cents,
        precondition: precondition?,
        sku,
        metadata: metadata.map(|patch| patch.map(Into::into)),
        backorder_limit: optional.backorder_limit,
        customer_limit: optional.customer_limit,
        stock,
        on_hand,
        codes: optional.codes.map(|codes| NewCodes::Only(bare(&codes))),
        takes,
    })
}

pub(super) fn add_codes(id: u64, body: api::ItemCodes, takes: bool) -> Result<Command, ApiError> {
    let mut validator = Validator::default();
    check_codes(&body.codes, &mut validator);
    validator.finish()?;
    let codes = Some(NewCodes::Added(bare(&body.codes)));
    Ok(Command::PatchItem(PatchItem { id, codes, takes, ..PatchItem::default() }))
}

/// An item stores the barcode on a label, and not its lot and its date.
fn bare(codes: &[String]) -> Vec<String> {
    codes.iter().map(|code| barcode::bare(code).to_owned()).collect()
}

/// The row of a log entry.
pub(super) fn entry_row(values: ItemValues) -> PutItemsRow {
    let ItemValues {
        id, sku, title, topic, has_default_topic, price_cents, stock, optional, ..
    } = values;
    let absent = AbsentFields {
        title: title.is_none(),
        topic: topic.is_none(),
        price: price_cents.is_none(),
    };
    // Many shops have the barcode as their SKU.
    let codes = optional.codes.iter().flatten().filter(|code| Some(*code) != sku.as_ref());
    let codes = Some(Vec::from_iter(codes.cloned())).filter(|codes| !codes.is_empty());
    PutItemsRow {
        codes: codes.map(|codes| NewCodes::Offered(bare(&codes))),
        takes: false,
        id: id.unwrap_or_default(),
        title: title.unwrap_or_default(),
        topic: topic
            .unwrap_or_else(|| if has_default_topic { TOPIC_DEFAULT } else { "" }.to_owned()),
        price_cents: price_cents.unwrap_or_default(),
        stock,
        sku,
        by_sku: id.is_none(),
        flags: flags(&optional),
        metadata: optional.metadata.map(|metadata| metadata.into_iter().collect()),
        backorder_limit: optional.backorder_limit,
        absent,
        customer_limit: optional.customer_limit,
    }
}

fn flags(fields: &OptionalFields) -> ItemFlags {
    let mut flags = ItemFlags::new(fields.active, fields.track_stock);
    flags.requires_shipping = fields.requires_shipping.map(Some);
    flags.reorder_point = fields.reorder_point.map(Some);
    flags
}

pub(super) fn check_optional(fields: &OptionalFields, validator: &mut Validator) {
    let OptionalFields {
        metadata,
        backorder_limit,
        customer_limit,
        active: _,
        track_stock: _,
        requires_shipping: _,
        reorder_point,
        codes,
    } = fields;
    check_codes(codes.as_deref().unwrap_or_default(), validator);
    if let Some(metadata) = metadata {
        validator.check_metadata(metadata, "/metadata");
    }
    check_amount(*backorder_limit, format_args!("/backorder_limit"), validator);
    check_amount(*customer_limit, format_args!("/customer_limit"), validator);
    check_amount(*reorder_point, format_args!("/reorder_point"), validator);
}

fn check_codes(codes: &[String], validator: &mut Validator) {
    let most = api::ItemCodes::COUNT_MAX;
    validator.check(codes.len() <= most, "/codes", format_args!("must have at most {most} codes"));
    for (at, code) in codes.iter().enumerate().take(most) {
        if let Err(detail) = pygmy_table::check_code(barcode::bare(code)) {
            validator.check(false, format_args!("/codes/{at}"), detail);
        }
    }
}

/// The two names of the stock, as a command has them: `on_hand` only if it differs.
fn stock_and_on_hand(stock: Option<u64>, on_hand: Option<u64>) -> (Option<u64>, Option<u64>) {
    let stock = stock.or(on_hand);
    (stock, on_hand.filter(|_| on_hand != stock))
}

/// Checks the number of an item that is sent back as it was read.
fn check_id(in_body: Option<u64>, in_path: u64, validator: &mut Validator) {
    let detail = format_args!("must be {in_path} as in the path, or left out");
    validator.check(in_body.is_none_or(|id| id == in_path), "/id", detail);
}

/// The condition of the headers, or else that of the version in the body. It also means that the
/// item exists, as `If-Match: *` does.
fn or_version(condition: Precondition, version: Option<u64>) -> Precondition {
    match (condition, version) {
        (Precondition::None | Precondition::Exists, Some(version)) => {
            Precondition::Version(version)
        }
        (condition, _) => condition,
    }
}

/// The errors in the attributes of an item, from a request of its own or from an import.
pub(super) fn validate_item(
    title: Option<&str>,
    topic: Option<&str>,
    price_cents: Option<u64>,
    stock: Option<u64>,
    sku: Option<&str>,
) -> Validator {
    let mut validator = Validator::default();
    if let Some(title) = title {
        validator.check_text(title, 1, TITLE_BYTES_MAX, "/title");
    }
    if let Some(topic) = topic {
        validator.check_text(topic, 1, TOPIC_BYTES_MAX, "/topic");
    }
    if let Some(sku) = sku {
        validator.check_text(sku, 1, SKU_BYTES_MAX, "/sku");
    }
    check_amount(price_cents, format_args!("/price_cents"), &mut validator);
    check_amount(stock, format_args!("/stock"), &mut validator);
    validator
}
