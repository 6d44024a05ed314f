//! Pages of reservations that match a filter.

use std::sync::Arc;

use super::{Page, View, search::fold};
use crate::model::{Reservation, ReservationId, ReservationStatus, SourceFilter};

/// Reservations that one page may check.
const SCANNED_MAX: usize = 10_000;
/// The same if few can match: all that the default policy retains.
const SEARCHED_MAX: usize = 200_000;

/// A filter for reservations. All conditions must match.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReservationFilter {
    /// Reservations whose status has this name.
    pub status: Option<String>,
    /// Reservations of this customer.
    pub customer: Option<String>,
    /// Reservations with this reference of the client.
    pub reference: Option<String>,
    /// Reservations that have [lost](crate::model::MissingUnits::lost) units, or the others.
    pub is_short: Option<bool>,
    /// Only those of an actor or a channel.
    pub source: SourceFilter,
    /// Reservations that are or were bound to this location.
    pub pickup_location: Option<Arc<str>>,
    /// The one with this number, and those whose customer or reference has each word of this text,
    /// whatever its case and accents.
    pub text: Option<String>,
}

impl ReservationFilter {
    fn matches(&self, row: &Reservation) -> bool {
        let is = |wanted: &Option<String>, text| wanted.is_none() || wanted.as_deref() == text;
        is(&self.status, Some(row.status.as_str()))
            && self.source.matches(&row.source)
            && self.pickup_location.as_ref().is_none_or(|name| row.pickup_location() == Some(name))
            && is(&self.customer, row.customer.as_deref())
            && is(&self.reference, row.reference.as_deref())
            && self
                .is_short
                .is_none_or(|wanted| row.missing.iter().any(|one| one.lost > 0) == wanted)
    }
}

/// Whether a reservation has a text, whose folded form are the `words`.
fn has_text(row: &Reservation, text: &str, words: &str) -> bool {
    let has_words = |own: &Arc<str>| {
        let own = fold(own);
        words.split_whitespace().all(|word| own.contains(word))
    };
    text.trim().parse() == Ok(row.id) || row.customer.iter().chain(&row.reference).any(has_words)
}

impl View {
    /// [`View::list_reservations`] by status and customer.
    pub fn reservations(
        &self,
        status: Option<&str>,
        customer: Option<&str>,
        after: Option<ReservationId>,
        limit: usize,
    ) -> Page<Reservation> {
        let [status, customer] = [status, customer].map(|text| text.map(str::to_owned));
        self.list_reservations(
            &ReservationFilter { status, customer, ..ReservationFilter::default() },
            after,
            limit,
        )
    }

    /// Reservations with numbers above `after` that match a filter, sorted by number.
    ///
    /// Checks a limited number of reservations. A page that reaches the limit ends early and still
    /// has the start of the next one.
    pub fn list_reservations(
        &self,
        filter: &ReservationFilter,
        after: Option<ReservationId>,
        limit: usize,
    ) -> Page<Reservation> {
        let is_search = filter.reference.is_some()
            || filter.is_short == Some(true)
            || filter.pickup_location.is_some()
            || filter.text.is_some();
        let scanned_max = if is_search { SEARCHED_MAX } else { SCANNED_MAX };
        let mut from = after.unwrap_or(0).saturating_add(1);
        // A shop looks for its hold in each checkout, and nearly all older reservations have ended.
        let is_held = filter.status.as_deref() == Some(ReservationStatus::Held.as_str());
        if is_search && is_held {
            let held = self.state.holds.expiries().iter().map(|(_, id)| *id);
            from = from.max(held.min().unwrap_or(ReservationId::MAX));
        }
        let text = filter.text.as_deref().map(|text| (text, fold(text)));
        let mut rows = Vec::new();
        for (scanned, (id, row)) in self.state.holds.all().range(from..).enumerate() {
            if rows.len() == limit || scanned == scanned_max {
                // All reservations before this one were checked.
                return Page { rows, next_after: Some(id - 1) };
            }
            if filter.matches(row)
                && text.as_ref().is_none_or(|(it, words)| has_text(row, it, words))
            {
                rows.push(Arc::clone(row));
            }
        }
        Page { rows, next_after: None }
    }
}
