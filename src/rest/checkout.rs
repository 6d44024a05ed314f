//! The limits of the scope `checkout` within its routes.
//!
//! A reservation has no owner, and its number can be guessed. So the replies about an existing one
//! leave out all that can name a customer.

use http::HeaderMap;
use pygmy_client::api::{Metadata, OrderDetails, ReservationDetails};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::model::Charges;

use crate::{authentication::is_limited_to_checkout, node_api::Api};

/// Refuses prices and discounts of a client that may sell only at the prices of the catalog.
pub(super) fn check_prices(
    api: &Api,
    headers: &HeaderMap,
    charges: Option<&Charges>,
) -> Result<(), ApiError> {
    let sets_prices = charges.is_some_and(|Charges { lines, order }| {
        order.discount_cents > 0
            || lines.iter().any(|line| {
                line.unit_price_cents.or(line.total_cents).is_some() || line.discount_cents > 0
            })
    });
    if !sets_prices || !is_limited_to_checkout(api, headers) {
        return Ok(());
    }
    let detail = "This token may sell only at the prices of the catalog. Leave out \
                  unit_price_cents, discount_cents and total_cents, or use a token with the scope \
                  order.";
    Err(ApiError::new(Code::Forbidden, detail))
}

/// Refuses the switches that pass over the stock or the catalog, or reveal the orders of others.
pub(super) fn check_switches(
    api: &Api,
    headers: &HeaderMap,
    switches: [(&str, bool); 2],
) -> Result<(), ApiError> {
    match switches.into_iter().find(|(_, is_on)| *is_on) {
        Some((name, _)) if is_limited_to_checkout(api, headers) => {
            let detail = format!("This token may not send {name}. Use one with the scope order.");
            Err(ApiError::new(Code::Forbidden, detail))
        }
        _ => Ok(()),
    }
}

/// Whether a reply shows customer, reference and metadata.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Customer {
    Shown,
    Hidden,
}

impl Customer {
    /// For a reply about a reservation that another client may have made.
    pub(super) fn for_client(api: &Api, headers: &HeaderMap) -> Self {
        if is_limited_to_checkout(api, headers) { Self::Hidden } else { Self::Shown }
    }

    pub(super) fn in_order(self, mut order: OrderDetails) -> OrderDetails {
        if self == Self::Hidden {
            (order.customer, order.reference, order.metadata) = (None, None, Metadata::default());
        }
        order
    }

    pub(super) fn in_reservation(self, mut held: ReservationDetails) -> ReservationDetails {
        if self == Self::Hidden {
            (held.customer, held.reference, held.metadata) = (None, None, Metadata::default());
        }
        held
    }
}
