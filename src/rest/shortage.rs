//! Gives a refusal for lack of stock the SKU and the reason.
//!
//! The log keeps only the item's number and its available units, because an outcome stays in memory
//! as long as its key. The rest is read from this replica after the refusal.

use axum::response::{IntoResponse, Response};
use pygmy_http::problem::ApiError;
use pygmy_raft::proposal::Reply;
use pygmy_storage::model::{DeductionKind, Item, Outcome, Rejection};

use crate::{deductions, errors, node_api::Api, render::with_write_headers};

/// The refused lines of a request that get their reasons.
const EXPLAINED_MAX: usize = 5;
/// The deductions that a reason names.
const NAMED_MAX: usize = 6;

const HOW_TO_SELL_ASIDE: &str = "To sell what is put aside for this customer, name its \
                                 reservation, which only one receipt at a time can use.";

const HOW_TO_SELL_UNBOOKED: &str = "If goods have arrived there, enter their delivery first.";

impl Api {
    /// Like [`errors::refused`], for a command that asks for units, in the pool or at a location.
    pub(crate) fn refused_units(&self, reply: &Reply, location: Option<&str>) -> Response {
        let Outcome::Rejected(why) = &reply.applied.outcome else { return errors::refused(reply) };
        with_write_headers(reply, self.explained(why, location).into_response())
    }

    /// Like [`errors::rejection`].
    pub(crate) fn explained(&self, why: &Rejection, location: Option<&str>) -> ApiError {
        self.explained_with_skus(why, location, &[])
    }

    /// The same for a request whose lines have these SKUs. Its sender may know no other name.
    pub(crate) fn explained_with_skus(
        &self,
        why: &Rejection,
        location: Option<&str>,
        skus: &[String],
    ) -> ApiError {
        let error = errors::rejection(why).skus(skus);
        let lines: Vec<Rejection> = match why {
            Rejection::Lines { lines } => lines.iter().map(|line| (*line).into()).collect(),
            _ => vec![why.clone()],
        };
        if skus.is_empty() && !lines.iter().any(|it| matches!(it, Rejection::OutOfStock { .. })) {
            return error;
        }
        let mut sentences = Vec::from_iter(lines.iter().take(EXPLAINED_MAX).map(|line| {
            let named = self.shortage(line, location, skus).or_else(|| barred(line, skus));
            named.unwrap_or_else(|| errors::detail(line))
        }));
        if let more @ 1.. = lines.len().saturating_sub(EXPLAINED_MAX) {
            sentences.push(format!("`lines` has {more} more."));
        }
        error.detail(sentences.join(" "))
    }

    fn shortage(&self, why: &Rejection, location: Option<&str>, skus: &[String]) -> Option<String> {
        let Rejection::OutOfStock { line, item: id, requested, available } = *why else {
            return None;
        };
        let item = self.node.peek(|state| state.item(id).cloned()).ok()??;
        let sku = skus.get(line as usize).map(String::as_str).or(item.sku.as_deref());
        let name = sku.map_or_else(|| format!("Item {id}"), str::to_owned);
        let at = location.map(|name| format!(" at {name}")).unwrap_or_default();
        let mut text = format!("{name}: {requested} requested, {available} available{at}.");
        text.extend(reason(&item, location));
        Some(text)
    }
}

/// The refusal of a line for another reason than its stock.
fn barred(why: &Rejection, skus: &[String]) -> Option<String> {
    match *why {
        Rejection::NotForSale { line, .. } => {
            Some(format!("{} is not for sale.", skus.get(line as usize)?))
        }
        Rejection::CustomerLimit { line, requested, available, limit, .. } => Some(format!(
            "{} is limited to {limit} for each customer: {requested} requested, {available} left.",
            skus.get(line as usize)?
        )),
        _ => None,
    }
}

/// The sum behind the available units. `None` if the books simply have no more.
fn reason(item: &Item, location: Option<&str>) -> Option<String> {
    let mut all = item.deductions();
    if all.is_empty() {
        return None;
    }
    all.sort_by_key(|one| one.location.as_deref() != location);
    let named = all.iter().take(NAMED_MAX);
    let named = named.map(|one| format!("{} {}", one.units, deductions::text(item, one)));
    let more = if all.len() > NAMED_MAX { ", and others" } else { "" };
    let here = location.map(|name| format!(", {} of them at {name}", item.units_at(name).max(0)));
    let mut text = format!(
        " The books have {} on hand{}, less {}{more}.",
        item.on_hand(),
        here.unwrap_or_default(),
        Vec::from_iter(named).join(", ")
    );
    let is_here = |own: Option<&str>| location.is_some() && own == location;
    if all.iter().any(|one| one.kind == DeductionKind::Reserved && is_here(one.location.as_deref()))
    {
        text = format!("{text} {HOW_TO_SELL_ASIDE}");
    } else if location.is_some_and(|name| item.units_at(name) <= 0) {
        text = format!("{text} {HOW_TO_SELL_UNBOOKED}");
    }
    Some(text)
}
