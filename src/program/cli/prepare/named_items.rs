//! Finds the items that arguments name by SKU, for routes that take numbers only.

use std::slice;

use crate::{
    api::ItemDetailsPage,
    cli::{CommandError, Exit, args::ItemName, no},
    client::{Client, request::GetItems},
};

/// The number of an item. `None` if no item has the SKU.
pub(in crate::cli) async fn find(
    client: &Client,
    name: &ItemName,
) -> Result<Option<u64>, CommandError> {
    Ok(match name {
        ItemName::Number(number) => Some(*number),
        ItemName::Sku(sku) => {
            client.execute(GetItems::with_skus([sku])).await?.items.first().map(|item| item.id)
        }
    })
}

/// Like [`find`], for a command that fails without the item.
pub(in crate::cli) async fn number(client: &Client, name: &ItemName) -> Result<u64, CommandError> {
    find(client, name).await?.ok_or_else(|| no(missing(slice::from_ref(name))))
}

/// The existing ones of these items, in the same order and at one log index.
pub(in crate::cli) async fn read(
    client: &Client,
    names: &[ItemName],
) -> Result<ItemDetailsPage, CommandError> {
    let skus: Vec<_> = names
        .iter()
        .filter_map(|name| match name {
            ItemName::Number(_) => None,
            ItemName::Sku(sku) => Some(sku),
        })
        .collect();
    let by_sku = match skus.is_empty() {
        true => ItemDetailsPage::default(),
        false => client.execute(GetItems::with_skus(&skus)).await?,
    };
    if skus.len() == names.len() {
        return Ok(by_sku);
    }
    let numbers = names.iter().filter_map(|name| match name {
        ItemName::Number(number) => Some(*number),
        ItemName::Sku(_) => number_in(&by_sku, name),
    });
    Ok(client.execute(GetItems::with_ids(numbers)).await?)
}

/// The number of an item, if the page has it.
pub(in crate::cli) fn number_in(page: &ItemDetailsPage, name: &ItemName) -> Option<u64> {
    let item = page.items.iter().find(|item| match name {
        ItemName::Number(number) => item.id == *number,
        ItemName::Sku(sku) => item.sku.as_ref() == Some(sku),
    });
    item.map(|item| item.id)
}

/// The message for items that do not exist.
pub(in crate::cli) fn missing(names: &[ItemName]) -> String {
    let names: Vec<_> = names.iter().map(ToString::to_string).collect();
    format!("There is no item {}; `pygmy items` lists all.", names.join(", "))
}

/// Completes the advice for the retry of a write, after which the SKU may be gone.
pub(in crate::cli) fn retry_by_number(
    mut error: CommandError,
    name: &ItemName,
    number: u64,
) -> CommandError {
    if error.exit == Exit::Unknown && matches!(name, ItemName::Sku(_)) {
        error.message += &format!(", and with the item number {number} in place of the SKU");
    }
    error
}
