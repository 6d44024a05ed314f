//! Reservations.

use crate::{
    Client, ClientError,
    api::{
        ConfirmReservation, ExtendReservation, NewReservationBody, OrderDetails,
        ReservationDetails, ReservationDetailsPage,
    },
    request::{Confirm, Extend, GetReservation, ListReservations, Release, Request, Reserve},
};

/// The reservations that [`Client::reservations`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReservationQuery {
    /// Only reservations with this status: `held`, `confirmed`, `released` or `expired`.
    pub status: Option<String>,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The reservations that [`Client::reservations_details`] lists: [`ReservationQuery`] with all
/// filters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReservationFilter {
    /// The filter of the first release, and the page.
    pub query: ReservationQuery,
    /// Only reservations of this customer.
    pub customer: Option<String>,
}

impl From<ReservationQuery> for ReservationFilter {
    fn from(query: ReservationQuery) -> Self {
        Self { query, ..Self::default() }
    }
}

impl Client {
    /// [`Client::reserve_with_key`] with all fields.
    pub async fn reserve_details(
        &self,
        wanted: &NewReservationBody,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        Ok(self.execute(Reserve::new(wanted).with_key(key)).await?)
    }

    /// [`Client::extend`] with the caller's own idempotency key and all fields.
    pub async fn extend_details(
        &self,
        id: u64,
        extension: &ExtendReservation,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        Ok(self.execute(Extend::new(id, extension).with_key(key)).await?)
    }

    /// [`Client::confirm_with_key`] for the amounts that the shop charges, with all fields of the
    /// order. Versions before 0.4.0 ignore the amounts.
    pub async fn confirm_details(
        &self,
        id: u64,
        amounts: &ConfirmReservation,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(Confirm::new(id).amounts(amounts).with_key(key)).await?)
    }

    /// [`Client::release_with_key`] with all fields.
    pub async fn release_details(
        &self,
        id: u64,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        Ok(self.execute(Release::new(id).with_key(key)).await?)
    }

    /// [`Client::reservation`] with all fields.
    pub async fn reservation_details(&self, id: u64) -> Result<ReservationDetails, ClientError> {
        Ok(self.execute(GetReservation::new(id)).await?)
    }

    /// [`Client::reservations`] with all filters, and all fields of the reservations.
    pub async fn reservations_details(
        &self,
        filter: &ReservationFilter,
    ) -> Result<ReservationDetailsPage, ClientError> {
        Ok(self.execute(ListReservations::new(filter)).await?)
    }
}
