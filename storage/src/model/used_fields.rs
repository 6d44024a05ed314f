//! The optional fields that the orders of a store have.

use serde::{Deserialize, Serialize};

use super::{Amendment, Currency, Order};
use crate::disk::Since;

/// The optional fields that at least one order has had. Exports have columns for these only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedFields {
    /// [`Order::charged`].
    pub charged: bool,
    /// [`Order::currency`].
    pub currency: bool,
    /// [`Order::metadata`].
    pub metadata: bool,
    /// [`Amendment::label`].
    pub label: bool,
    /// [`Amendment::returns`].
    pub returns: bool,
    /// [`Currency::decimals`] other than two.
    #[serde(with = "Since::<8>")]
    pub currency_decimals: bool,
    /// [`OrderLine::sku`](super::OrderLine::sku).
    #[serde(with = "Since::<8>")]
    pub sku: bool,
    /// [`ChargedLine::tax_cents`](crate::model::ChargedLine::tax_cents).
    #[serde(with = "Since::<8>")]
    pub line_tax: bool,
    /// [`Order::commits`] or [`Order::backordered`].
    #[serde(with = "Since::<8>")]
    pub fulfillment: bool,
    /// [`Order::imported`].
    #[serde(with = "Since::<9>")]
    pub imported: bool,
    /// [`RefundSubject::cancelled`](super::RefundSubject::cancelled).
    #[serde(with = "Since::<14>")]
    pub cancelled_units: bool,
    /// A source, in any record.
    #[serde(with = "Since::<15>")]
    pub sources: bool,
}

impl UsedFields {
    /// Adds the fields of an order.
    pub(crate) fn add(&mut self, order: &Order) {
        self.charged |= order.charged.is_some();
        self.currency |= order.currency.is_some();
        self.currency_decimals |=
            Currency::decimals_of(order.currency) != Currency::DECIMALS_DEFAULT;
        self.metadata |= !order.metadata.is_empty();
        self.sku |= order.lines.iter().any(|line| line.sku.is_some());
        self.line_tax |= order.charged.as_ref().is_some_and(|charged| charged.has_line_tax());
        self.fulfillment |= order.commits || order.backordered.is_some();
        self.imported |= order.imported.is_some();
    }

    /// Adds the fields of an amended order.
    pub(crate) fn amend(&mut self, amendment: &Amendment) {
        self.metadata |= amendment.metadata.as_ref().is_some_and(|metadata| !metadata.is_empty());
        self.label |= amendment.label.is_some();
        self.returns |= !amendment.returns.is_empty();
        self.cancelled_units |=
            amendment.returns.iter().any(|one| !one.subject.cancelled.is_empty());
        for one in amendment.additions() {
            self.charged |= one.charged.is_some();
            self.line_tax |= one.charged.as_ref().is_some_and(|charged| charged.has_line_tax());
            (self.sku, self.fulfillment) = (true, true);
        }
        if amendment.report().is_some() {
            (self.sku, self.returns, self.cancelled_units) = (true, true, true);
        }
    }

    /// Whether these can be the fields of a state whose orders and amendments have the `current`
    /// ones. Labels and metadata may have been removed since.
    pub(crate) fn include(self, current: Self) -> bool {
        let metadata = self.metadata || current.metadata;
        let label = self.label || current.label;
        self == Self { metadata, label, sources: self.sources, ..current }
    }
}
