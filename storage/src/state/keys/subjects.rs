//! Finds the idempotency records with personal data of a customer, an order or a reservation. Each
//! full chunk has a summary in memory, so that an erasure reads few of them.

use std::{collections::BTreeSet, ops::RangeInclusive};

use crate::{
    disk::{Filter, codec::hash64},
    model::{KeyRecord, LogIndex, Outcome, Reservation},
};

/// The kinds of objects that an outcome can show.
#[derive(Debug, Clone, Copy)]
enum Kind {
    Order,
    Reservation,
}

const KINDS: [Kind; 2] = [Kind::Order, Kind::Reservation];

/// The object and the customer that an outcome shows. `None` if it has no personal data.
fn subject(outcome: &Outcome) -> Option<(Kind, u64, Option<&str>)> {
    match outcome {
        _ if !outcome.has_personal_data() => None,
        Outcome::Reservation(row) => Some((Kind::Reservation, row.id, row.customer.as_deref())),
        Outcome::OrderChanged(row) => {
            Some((Kind::Order, row.order, row.customer.as_ref().and_then(Option::as_deref)))
        }
        other => other.changed_order().map(|order| (Kind::Order, order, None)),
    }
}

fn object_term(kind: Kind, id: u64) -> u64 {
    hash64(kind as u8 + 1, &id.to_le_bytes())
}

fn customer_term(name: &str) -> u64 {
    hash64(0, name.as_bytes())
}

/// The subjects whose records are searched.
#[derive(Debug, Default)]
pub(crate) struct Subjects<'a> {
    pub(crate) customer: Option<&'a str>,
    pub(crate) orders: BTreeSet<u64>,
    pub(crate) reservations: BTreeSet<u64>,
}

impl Subjects<'_> {
    /// Whether an outcome has personal data of one of them.
    pub(crate) fn own(&self, outcome: &Outcome) -> bool {
        subject(outcome).is_some_and(|(kind, id, customer)| self.include(kind, id, customer))
    }

    /// Whether a reservation is of one of them.
    pub(crate) fn own_reservation(&self, row: &Reservation) -> bool {
        self.include(Kind::Reservation, row.id, row.customer.as_deref())
    }

    fn include(&self, kind: Kind, id: u64, customer: Option<&str>) -> bool {
        self.ids(kind).contains(&id) || customer.is_some() && customer == self.customer
    }

    fn ids(&self, kind: Kind) -> &BTreeSet<u64> {
        match kind {
            Kind::Order => &self.orders,
            Kind::Reservation => &self.reservations,
        }
    }
}

/// The subjects of a chunk of records.
#[derive(Debug)]
pub(crate) struct SubjectSummary {
    filter: Filter,
    /// For each [`Kind`]. Without them, a search for a thousand orders would read most chunks
    /// because of false positives.
    ids: [Option<RangeInclusive<u64>>; 2],
    /// The log index of the newest record.
    pub(super) last_index: LogIndex,
}

impl SubjectSummary {
    pub(crate) fn of<'a>(records: impl Iterator<Item = &'a KeyRecord>) -> Self {
        let (mut terms, mut ids) = (Vec::new(), [None::<RangeInclusive<u64>>, None]);
        let mut last_index = 0;
        for record in records {
            last_index = record.index;
            let Some((kind, id, customer)) = subject(&record.outcome) else { continue };
            terms.push(object_term(kind, id));
            terms.extend(customer.map(customer_term));
            let range = ids[kind as usize].get_or_insert(id..=id);
            *range = id.min(*range.start())..=id.max(*range.end());
        }
        Self { filter: Filter::of(terms), ids, last_index }
    }

    /// `false` is certain.
    pub(crate) fn may_have(&self, subjects: &Subjects<'_>) -> bool {
        let objects = KINDS.into_iter().zip(&self.ids).flat_map(|(kind, range)| {
            let ids = range.clone().into_iter().flat_map(move |ids| subjects.ids(kind).range(ids));
            ids.map(move |id| object_term(kind, *id))
        });
        let mut terms = subjects.customer.map(customer_term).into_iter().chain(objects);
        terms.any(|term| self.filter.may_contain(term))
    }

    /// Whether a search for any subject of an outcome finds the chunk.
    pub(crate) fn covers(&self, outcome: &Outcome) -> bool {
        subject(outcome).is_none_or(|(kind, id, customer)| {
            self.ids[kind as usize].as_ref().is_some_and(|ids| ids.contains(&id))
                && self.filter.may_contain(object_term(kind, id))
                && customer.is_none_or(|name| self.filter.may_contain(customer_term(name)))
        })
    }
}
