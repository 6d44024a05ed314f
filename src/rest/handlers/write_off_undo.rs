//! Turns the `undo` of a write-off into the change that takes all or some of its units back.
//!
//! That change has the reason, the time and the location of the write-off. So the losses of that
//! month fall, and a count that has corrected the shelf since then still holds. Its reference names
//! the write-off, so the log books it only once. The rows of the ledger never change, so the read
//! before the write needs no precondition.

use std::sync::Arc;

use pygmy_client::api::ChangeStockBody;
use pygmy_http::problem::{ApiError, Code};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::level::LOSS_REASONS,
    model::{ItemId, LogIndex},
    query::{View, undo_reference},
};

use crate::{
    blocking::read_blocking, errors::not_applied, extract::Json, node_api::Api, render::time,
    validation::Validator,
};

/// A request for a change of stock, whose `undo` is replaced by a `delta`.
pub(super) struct Change {
    pub(super) sent: ChangeStockBody,
    pub(super) is_undo: bool,
}

/// `item` finds the item of the request.
pub(super) async fn resolve(
    api: &Api,
    body: Result<Json<ChangeStockBody>, ApiError>,
    item: impl FnOnce(&View) -> Option<ItemId>,
) -> Result<Change, ApiError> {
    let Json(sent) = body.map_err(not_applied)?;
    let Some(index) = sent.undo else { return Ok(Change { sent, is_undo: false }) };
    let sent = opposite(api, sent, index, item).await.map_err(not_applied)?;
    Ok(Change { sent, is_undo: true })
}

async fn opposite(
    api: &Api,
    sent: ChangeStockBody,
    index: LogIndex,
    item: impl FnOnce(&View) -> Option<ItemId>,
) -> Result<ChangeStockBody, ApiError> {
    let mut change = ChangeStockBody::default();
    (change.undo, change.reason, change.note) = (sent.undo, sent.reason.clone(), sent.note.clone());
    change.delta = sent.delta;
    let mut validator = Validator::default();
    let detail = "allows no other fields than `reason`, `delta` and `note`";
    validator.check(sent == change, "/undo", detail);
    validator.finish()?;

    let view = api.read(Freshness::Linearizable).await?.view;
    api.require_level(LOSS_REASONS, &view)?;
    let (item, searched) = (item(&view), Arc::clone(&view));
    let found = read_blocking(move || item.map_or(Ok(None), |id| searched.write_off(id, index)));
    let Some(row) = found.await? else {
        let detail = format!(
            "This item has no write-off with the index {index}; `pygmy ledger` shows the indexes. \
             The damaged units of a return are no write-off. To sell those, add them with the \
             reason correction."
        );
        return Err(ApiError::new(Code::NotFound, detail));
    };
    let (mut validator, reason) = (Validator::default(), row.reason.as_str());
    let detail = format_args!("must be {reason}, like that of the write-off");
    validator.check(change.reason == reason, "/reason", detail);
    let remaining = sent.delta.unwrap_or(0);
    let detail = format_args!(
        "must be the units that were really lost: above the {} of the write-off, and at most 0; \
         further ones need a new write-off",
        row.delta
    );
    validator.check(row.delta < remaining && remaining <= 0, "/delta", detail);
    validator.finish()?;

    change.delta = Some(remaining - row.delta);
    change.reference = Some(undo_reference(index));
    change.happened_at = Some(time(row.source.time(row.at_ms)));
    // A token's own location must not take the place of a missing one.
    change.location = view.state.locations().were_several().then(|| row.source.shelf().to_string());
    Ok(change)
}
