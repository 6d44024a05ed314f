//! Erasure of a customer's personal data.
//!
//! Readers do not see erased data as soon as the command is applied: the state knows the fields
//! that each order has lost. The packed chunks of the history still have the data until a
//! checkpoint rewrites them with their summaries, a few at a time. Packed cancellations keep their
//! reasons until the database is purged.

use std::sync::Arc;

use super::{Amendment, Cancellation, Order, Outcome, PersonalFields, Reservation, Revision};

impl Order {
    /// The order without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        let mut order = fields.any().then(|| self.clone())?;
        // Without the reference of a channel order, a late report would sell it again.
        let fields =
            PersonalFields { reference: fields.reference && !self.is_stock_only, ..fields };
        let Self { customer, reference, metadata, .. } = &mut order;
        fields.clear(customer, reference, metadata).then_some(order)
    }
}

impl Reservation {
    /// The reservation without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        let mut reservation = fields.any().then(|| self.clone())?;
        let fields =
            PersonalFields { reference: fields.reference && !self.is_stock_only, ..fields };
        let Self { customer, reference, metadata, .. } = &mut reservation;
        fields.clear(customer, reference, metadata).then_some(reservation)
    }
}

impl Amendment {
    /// The amendment after these fields were erased from its order.
    pub(crate) fn without(mut self, fields: PersonalFields, is_former: bool) -> Self {
        self.erased = self.erased.with(fields.for_order(is_former));
        if is_former {
            return self;
        }
        self.customer.take_if(|_| fields.customer);
        self.reference.take_if(|_| fields.reference);
        self.cancel_reference.take_if(|_| fields.reference);
        self.metadata.take_if(|_| fields.metadata);
        for one in self.additions_mut().into_iter().flatten() {
            one.reference.take_if(|_| fields.reference);
        }
        for one in &mut self.shipments {
            one.reference.take_if(|_| fields.reference);
        }
        for one in &mut self.returns {
            one.reason.take_if(|_| fields.reasons);
            one.subject.reference.take_if(|_| fields.reference);
        }
        self
    }
}

impl Cancellation {
    /// The cancellation without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        (fields.reasons && self.reason.is_some()).then(|| Self { reason: None, ..self.clone() })
    }
}

impl Outcome {
    /// The outcome without these fields. `None` if none of them has data.
    pub(crate) fn without(&self, fields: PersonalFields) -> Option<Self> {
        match self {
            Self::Reservation(row) => row.without(fields).map(Arc::new).map(Self::Reservation),
            Self::Cancelled(row) => row.without(fields).map(Arc::new).map(Self::Cancelled),
            Self::OrderChanged(before) => {
                let mut revision = Revision::clone(before);
                revision.customer.take_if(|_| fields.customer);
                revision.reference.take_if(|_| fields.reference);
                revision.metadata.take_if(|_| fields.metadata);
                (revision != **before).then(|| Self::OrderChanged(Arc::new(revision)))
            }
            _ => None,
        }
    }

    /// Whether [`without`](Self::without) finds data for any field.
    pub(crate) fn has_personal_data(&self) -> bool {
        match self {
            Self::Reservation(row) => {
                row.customer.is_some() || row.reference.is_some() || !row.metadata.is_empty()
            }
            Self::Cancelled(row) => row.reason.is_some(),
            Self::OrderChanged(row) => {
                row.customer.is_some() || row.reference.is_some() || row.metadata.is_some()
            }
            _ => false,
        }
    }

    /// The order whose change it shows.
    pub(crate) fn changed_order(&self) -> Option<u64> {
        match self {
            Self::Cancelled(cancellation) => Some(cancellation.order),
            Self::OrderChanged(revision) => Some(revision.order),
            _ => None,
        }
    }
}
