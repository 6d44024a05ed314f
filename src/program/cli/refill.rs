//! `pygmy items --as-transfer`: what a location lacks, as a file for `pygmy transfer`.

use super::{CommandError, CommandOutput, Exit};
use crate::{
    api::PAGE_LIMIT_MAX,
    client::{Client, ItemFilter, request::ListItems},
};

pub(super) async fn as_transfer(
    client: &Client,
    mut filter: ItemFilter,
) -> Result<CommandOutput, CommandError> {
    if filter.refill_from.as_deref() == Some("*") {
        return Err(CommandError::usage("a transfer has one source; write --refill-from NAME"));
    }
    filter.query.limit = Some(PAGE_LIMIT_MAX);
    let (mut text, mut without_sku, mut below_zero) = ("sku,title,quantity".to_owned(), 0, 0);
    let quoted = |text: &str| format!("\"{}\"", text.replace('"', "\"\""));
    loop {
        let page = client.execute(ListItems::new(&filter)).await?;
        for item in &page.items {
            let units: u64 = item.locations.iter().map(|at| at.refill).sum();
            match &item.sku {
                _ if units == 0 => below_zero += 1,
                Some(sku) => text += &format!("\n{},{},{units}", quoted(sku), quoted(&item.title)),
                None => without_sku += 1,
            }
        }
        filter.query.cursor = page.next_cursor;
        if filter.query.cursor.is_none() {
            break;
        }
    }
    let below = "their shelf is below zero. Enter their forgotten transfers or deliveries first; \
                 `pygmy items --below-zero` lists them";
    let reasons = [(without_sku, "they have no SKU"), (below_zero, below)].into_iter();
    let notes = reasons
        .filter(|(items, _)| *items > 0)
        .map(|(items, why)| format!("The file lacks {items} of the items, because {why}."));
    let note = notes.reduce(|first, second| format!("{first}\n{second}"));
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}
