//! Converts the fields of an item: from requests and files to commands, and from the state to
//! replies and files.

use pygmy_client::api::{self, AMOUNT_MAX, SKU_BYTES_MAX, TITLE_BYTES_MAX, TOPIC_BYTES_MAX};
use pygmy_http::problem::ApiError;
use pygmy_storage::{
    catalog::Item,
    command::{
        AbsentFields, Command, CreateItem, ItemFlags, PatchItem, Precondition, PutItem, PutItemsRow,
    },
    level::{Level, STOCK_AND_MONEY},
};
use pygmy_table::{ItemValues, TOPIC_DEFAULT};

use crate::{charges, render::time, validation::Validator};

/// An item in a cluster of this level. Members of earlier versions refuse the later fields in an
/// item that is sent back.
pub(super) fn details(item: &Item, level: Level) -> api::ItemDetails {
    let mut details = api::ItemDetails::default();
    details.id = item.id;
    details.title = item.title.to_string();
    details.topic = item.topic.to_string();
    details.price_cents = item.price_cents;
    details.stock = item.on_hand();
    details.reserved = item.reserved;
    details.available = item.available();
    details.version = item.version;
    details.created_at = time(item.created_ms);
    details.updated_at = time(item.updated_ms);
    details.sku = item.sku.as_deref().map(str::to_owned);
    details.metadata = item.metadata.entries().collect();
    details.backorder_limit = item.backorder_limit.unwrap_or(0);
    details.backordered = item.backordered();
    // A member that lags can forward a write before it knows the level.
    if level >= STOCK_AND_MONEY || item.allocated > 0 {
        (details.on_hand, details.committed) = (Some(item.on_hand()), Some(item.committed()));
    }
    details.active = item.is_inactive.then_some(false);
    details.track_stock = item.is_untracked.then_some(false);
    details.customer_limit = item.customer_limit;
    details
}

pub(super) fn create(body: api::NewItemBody) -> Result<Command, ApiError> {
    let api::NewItemBody { title, topic, price_cents, stock, sku, .. } = body;
    let (metadata, backorder_limit) = (body.metadata.unwrap_or_default(), body.backorder_limit);
    let mut validator =
        validate_item(Some(&title), Some(&topic), Some(price_cents), Some(stock), sku.as_deref());
    validator.check_metadata(&metadata, "/metadata");
    check_limits(backorder_limit, body.customer_limit, &mut validator);
    validator.finish()?;
    Ok(Command::CreateItem(CreateItem {
        title,
        topic,
        price_cents,
        stock,
        sku,
        metadata: metadata.into_iter().collect(),
        backorder_limit: backorder_limit.unwrap_or(0),
        customer_limit: body.customer_limit.unwrap_or(0),
        flags: ItemFlags::new(body.active, body.track_stock),
    }))
}

pub(super) fn put(
    id: u64,
    body: api::PutItemBody,
    precondition: Result<Precondition, ApiError>,
) -> Result<Command, ApiError> {
    let api::PutItemBody { title, topic, price_cents, stock, sku, metadata, .. } = body;
    let (stock, on_hand) = stock_and_on_hand(stock, body.on_hand);
    let mut validator =
        validate_item(Some(&title), Some(&topic), Some(price_cents), stock, sku.as_deref());
    if let Some(metadata) = &metadata {
        validator.check_metadata(metadata, "/metadata");
    }
    check_limits(body.backorder_limit, body.customer_limit, &mut validator);
    check_id(body.id, id, &mut validator);
    charges::check_amount(on_hand, format_args!("/on_hand"), &mut validator);
    validator.finish()?;
    Ok(Command::PutItem(PutItem {
        id,
        title,
        topic,
        price_cents,
        stock,
        precondition: or_version(precondition?, body.version),
        sku,
        metadata: metadata.map(|metadata| metadata.into_iter().collect()),
        backorder_limit: body.backorder_limit,
        customer_limit: body.customer_limit,
        flags: ItemFlags::new(body.active, body.track_stock),
        on_hand,
    }))
}

pub(super) fn patch(
    id: u64,
    body: api::PatchItemBody,
    precondition: Result<Precondition, ApiError>,
) -> Result<Command, ApiError> {
    let api::PatchItemBody { title, topic, price_cents, stock, sku, metadata, .. } = body;
    let (stock, on_hand) = stock_and_on_hand(stock, body.on_hand);
    let new_sku = sku.as_ref().and_then(Option::as_deref);
    let mut validator =
        validate_item(title.as_deref(), topic.as_deref(), price_cents, stock, new_sku);
    if let Some(Some(patch)) = &metadata {
        validator.check_metadata_patch(patch, "/metadata");
    }
    let backorder_limit = body.backorder_limit.map(Option::unwrap_or_default);
    let customer_limit = body.customer_limit.map(Option::unwrap_or_default);
    check_limits(backorder_limit, customer_limit, &mut validator);
    check_id(body.id, id, &mut validator);
    charges::check_amount(on_hand, format_args!("/on_hand"), &mut validator);
    let precondition = precondition.map(|condition| or_version(condition, body.version));
    // It would undo the sales since the item was read.
    let is_blind = matches!(precondition, Ok(Precondition::None | Precondition::Exists));
    let detail = "needs `version` or an If-Match with a version; to add or remove units, send \
                      a delta to /v1/items/{id}/stock";
    validator.check(stock.is_none() || !is_blind, "/stock", detail);
    validator.finish()?;
    Ok(Command::PatchItem(PatchItem {
        id,
        title,
        topic,
        price_cents,
        precondition: precondition?,
        sku,
        metadata: metadata.map(|patch| patch.map(Into::into)),
        backorder_limit,
        customer_limit,
        stock,
        flags: ItemFlags::new(body.active, body.track_stock),
        on_hand,
    }))
}

/// The row of a log entry.
pub(super) fn entry_row(values: ItemValues) -> PutItemsRow {
    let ItemValues {
        id,
        sku,
        title,
        topic,
        has_default_topic,
        price_cents,
        stock,
        metadata,
        backorder_limit,
        active,
        track_stock,
        customer_limit,
    } = values;
    let absent = AbsentFields {
        title: title.is_none(),
        topic: topic.is_none(),
        price: price_cents.is_none(),
    };
    PutItemsRow {
        id: id.unwrap_or_default(),
        title: title.unwrap_or_default(),
        topic: topic
            .unwrap_or_else(|| if has_default_topic { TOPIC_DEFAULT } else { "" }.to_owned()),
        price_cents: price_cents.unwrap_or_default(),
        stock,
        sku,
        by_sku: id.is_none(),
        metadata: metadata.map(|metadata| metadata.into_iter().collect()),
        backorder_limit,
        absent,
        flags: ItemFlags::new(active, track_stock),
        customer_limit,
    }
}

/// Checks the units that may be sold beyond the stock, and those for one customer.
pub(super) fn check_limits(
    backorder: Option<u64>,
    customer: Option<u64>,
    validator: &mut Validator,
) {
    for (units, pointer) in [(backorder, "/backorder_limit"), (customer, "/customer_limit")] {
        let detail = format_args!("must be at most {AMOUNT_MAX}");
        validator.check(units.unwrap_or(0) <= AMOUNT_MAX, pointer, detail);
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
    let detail = format_args!("must be at most {AMOUNT_MAX}");
    validator.check(price_cents.unwrap_or(0) <= AMOUNT_MAX, "/price_cents", detail);
    validator.check(stock.unwrap_or(0) <= AMOUNT_MAX, "/stock", detail);
    validator
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lagging_member_shows_committed_units() {
        let committed = |allocated| details(&Item { allocated, ..Item::default() }, Level::FIRST);
        assert_eq!((committed(0).committed, committed(2).committed), (None, Some(2)));
    }
}
