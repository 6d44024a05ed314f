//! What followed a restored state and must not be undone: erasures, revocations and settings.
//!
//! The commands in the log cannot be applied as they are: they name records that the restored state
//! lacks, and carry hashes of records that it has in an earlier form. So only their targets are
//! collected, and the erasures are planned again. A command does not show whether it was refused,
//! so the records of the registry are taken from later states only.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Read,
};

use super::{decode_reservations, snapshot};
use crate::{
    Result,
    disk::Key,
    model::{
        Amendment, Command, Erase, OrderId, PersonalFields, Registered, Registry, Reservation,
        ReservationId, TokenChange,
    },
    packed::cold_amendments,
    query::View,
    state::{Meta, State},
};

/// The most orders, and the most named idempotency records, of one command.
const RECORDS_PER_COMMAND: usize = 1000;

/// The records of one restored state that were erased or revoked later. Each method takes that
/// state, which bounds the size.
#[derive(Debug, Default)]
pub struct CarryOver {
    erasures: Vec<Erasure>,
    revoked: BTreeSet<String>,
    /// The newest values of the records that the restored registry has.
    records: BTreeMap<String, Registered>,
    /// The names of those records that a later command has tried to change.
    attempted: BTreeSet<String>,
}

/// The records that lose the same fields.
#[derive(Debug, Default)]
struct Erasure {
    fields: PersonalFields,
    /// See [`ErasedOrder::is_former`](crate::model::ErasedOrder::is_former).
    is_former: bool,
    orders: BTreeSet<OrderId>,
    reservations: BTreeSet<ReservationId>,
    keys: BTreeSet<u64>,
}

impl CarryOver {
    /// Adds a later command of the log. An erasure or a revocation counts even if it was refused,
    /// because leaving one out would be the greater harm.
    pub fn add_command(&mut self, state: &State, command: &Command) {
        match command {
            Command::ChangeToken(TokenChange::Revoke(name))
                if state.tokens().list().iter().any(|token| token.name == *name) =>
            {
                self.revoked.insert(name.clone());
            }
            Command::ChangeRegistry(change) if state.registry().get(&change.name).is_some() => {
                self.attempted.insert(change.name.clone());
            }
            Command::Erase(Erase { fields, orders, reservations, keys, .. }) => {
                for one in orders.iter().filter(|one| state.orders.row_of(one.order).is_some()) {
                    self.erasure(*fields, one.is_former).orders.insert(one.order);
                }
                let erasure = self.erasure(*fields, false);
                let held = reservations.iter().filter(|id| state.holds.all().contains_key(*id));
                erasure.reservations.extend(held);
                erasure.keys.extend(keys.iter().filter(|row| state.keys.contains(**row)));
            }
            _ => {}
        }
    }

    /// Adds the differences of a later snapshot, for a part of the log that is missing.
    pub fn add_snapshot(&mut self, state: &State, input: &mut dyn Read) -> Result<()> {
        let mut pruned: BTreeSet<ReservationId> = state.holds.all().keys().copied().collect();
        snapshot::each_record(input, &mut |key, record| {
            let amendments: Vec<Amendment> = match key {
                Key::Meta => {
                    let later = Meta::read(&record, "the meta frame of a snapshot")?;
                    self.revoked
                        .extend(state.tokens().missing_in(&later.tokens).map(str::to_owned));
                    self.add_registry(state, &later.registry);
                    return Ok(());
                }
                Key::ReservationPage(_) => {
                    let rows = decode_reservations(key, &record)?;
                    for row in rows.iter() {
                        pruned.remove(&row.id);
                        self.add_reservation(state, row.id, Some(row));
                    }
                    return Ok(());
                }
                Key::AmendmentPage(_) => record.decode(&format!("{key:?}"))?,
                Key::Archive(page) => cold_amendments::decode(page, &record)?
                    .iter()
                    .map(|row| (**row).clone())
                    .collect(),
                _ => return Ok(()),
            };
            amendments.into_iter().for_each(|row| self.add_amendment(state, row));
            Ok(())
        })?;
        // They may have been erased before they were pruned.
        pruned.into_iter().for_each(|id| self.add_reservation(state, id, None));
        Ok(())
    }

    /// Adds the registry of a later state.
    pub fn add_registry(&mut self, state: &State, later: &Registry) {
        for (name, record) in &later.0 {
            let known = self.records.get(name).or_else(|| state.registry().get(name));
            if known.is_some_and(|known| known.version < record.version) {
                self.records.insert(name.clone(), record.clone());
            }
        }
    }

    /// Whether a later command has tried to change a record. Only a later registry tells the
    /// result.
    pub fn may_have_changed(&self, name: &str) -> bool {
        self.attempted.contains(name)
    }

    /// The newest value of a record of the registry, if it was changed.
    pub fn record(&self, name: &str) -> Option<&str> {
        self.records.get(name).map(|record| &*record.value)
    }

    fn add_reservation(&mut self, state: &State, id: ReservationId, later: Option<&Reservation>) {
        let Some(own) = state.holds.all().get(&id) else { return };
        let fields = PersonalFields {
            customer: own.customer.is_some() && later.is_none_or(|row| row.customer.is_none()),
            reference: own.reference.is_some() && later.is_none_or(|row| row.reference.is_none()),
            metadata: !own.metadata.is_empty() && later.is_none_or(|row| row.metadata.is_empty()),
            reasons: false,
        };
        if fields.any() {
            self.erasure(fields, false).reservations.insert(id);
        }
    }

    fn add_amendment(&mut self, state: &State, later: Amendment) {
        let (order, erased) = (later.order, later.erased);
        let is_later = Some(later.index) > state.applied();
        if !erased.any() || !is_later || state.orders.row_of(order).is_none() {
            return;
        }
        if later.is_erased() {
            self.erasure(erased, false).orders.insert(order);
            return;
        }
        // It has got new data since an erasure, or only its former customer was erased.
        let before = state.orders.erased().get(&order).copied().unwrap_or_default();
        if before.with(erased) != before {
            let is_former = later.customer.is_some() && erased == erased.for_order(true);
            self.erasure(erased, is_former).orders.insert(order);
        }
    }

    fn erasure(&mut self, fields: PersonalFields, is_former: bool) -> &mut Erasure {
        let is_same = |one: &Erasure| (one.fields, one.is_former) == (fields, is_former);
        let place = self.erasures.iter().position(is_same).unwrap_or_else(|| {
            self.erasures.push(Erasure { fields, is_former, ..Erasure::default() });
            self.erasures.len() - 1
        });
        &mut self.erasures[place]
    }

    /// The names of the revoked tokens.
    pub fn revoked(&self) -> impl Iterator<Item = &str> {
        self.revoked.iter().map(String::as_str)
    }

    /// The next erasure for a view that has all earlier ones; `None` when nothing is left.
    pub fn next_erasure(&mut self, view: &View) -> Result<Option<Erase>> {
        while let Some(one) = self.erasures.last_mut() {
            let ids: Vec<OrderId> = one.orders.iter().copied().take(RECORDS_PER_COMMAND).collect();
            let orders = ids.iter().filter_map(|id| view.full_order(*id).transpose());
            let orders = orders.collect::<Result<Vec<_>>>()?;
            let mut erase =
                view.plan_repeated(&orders, one.is_former, &one.reservations, one.fields)?;
            erase
                .keys
                .extend(std::iter::from_fn(|| one.keys.pop_first()).take(RECORDS_PER_COMMAND));
            if !(erase.orders.is_empty() && erase.reservations.is_empty() && erase.keys.is_empty())
            {
                return Ok(Some(erase));
            }
            one.orders.retain(|id| Some(id) > ids.last());
            if one.orders.is_empty() {
                self.erasures.pop();
            }
        }
        Ok(None)
    }
}
