//! Erasure of a customer's personal data.
//!
//! Readers do not see erased data as soon as the command is applied: the state knows the fields
//! that each order has lost. The packed chunks of the history still have the data until a
//! checkpoint rewrites them with their summaries, a few at a time. Packed cancellations keep their
//! reasons until the database is purged.

use std::sync::Arc;

use super::{
    Amendment, Cancellation, Order, Outcome, PersonalFields, Reservation, Revision,
    erased_reference::{is_stand_in, prefix_of, stand_in},
};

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
        self.metadata.take_if(|_| fields.metadata);
        for one in &mut self.returns {
            one.reason.take_if(|_| fields.reasons);
        }
        if fields.reference {
            self.change_references(|reference| *reference = None);
        }
        self
    }

    /// Like [`without`](Self::without), but each reference leaves its stand-in. `own` is that of
    /// the order.
    ///
    /// The changes of a shop's order keep the references with the shop's prefix. These are the
    /// numbers by which its plugin knows what it has booked.
    pub(crate) fn with_stand_ins(
        self,
        fields: PersonalFields,
        is_former: bool,
        own: Option<&str>,
    ) -> Self {
        if is_former || !fields.reference {
            return self.without(fields, is_former);
        }
        let mut erased = self.without(PersonalFields { reference: false, ..fields }, false);
        erased.erased.reference = true;
        erased.reference = own.map(|own| Some(own.into()));
        let shop = own.and_then(prefix_of);
        erased.change_references(|reference| {
            let is_of_shop = |text: &str| shop.is_some_and(|shop| text.starts_with(shop));
            if let Some(text) = reference.as_mut().filter(|text| !is_of_shop(text)) {
                *text = stand_in(text, None).into();
            }
        });
        erased
    }

    /// Whether it has got no new data since its erasure.
    pub(crate) fn is_erased(&self) -> bool {
        let own = self.new_reference().filter(|reference| is_stand_in(reference));
        self.clone().with_stand_ins(self.erased, false, own) == *self
    }

    /// Visits the references of the order's changes.
    fn change_references(&mut self, mut visit: impl FnMut(&mut Option<Arc<str>>)) {
        visit(&mut self.cancel_reference);
        self.additions_mut().into_iter().flatten().for_each(|one| visit(&mut one.reference));
        self.shipments.iter_mut().for_each(|one| visit(&mut one.reference));
        self.returns.iter_mut().for_each(|one| visit(&mut one.subject.reference));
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
