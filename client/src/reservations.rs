//! Reservations.

use reqwest::{Method, Url};

use crate::{
    Client, ClientError, Precondition, add_query,
    api::{
        ConfirmReservation, ExtendReservation, NewReservationBody, OrderDetails,
        ReservationDetails, ReservationDetailsPage,
    },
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
        let url = self.path(&["v1", "reservations"]);
        self.write(Method::POST, url, wanted, Precondition::None, key).await
    }

    /// [`Client::extend`] with the caller's own idempotency key and all fields.
    pub async fn extend_details(
        &self,
        id: u64,
        extension: &ExtendReservation,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        let url = self.path(&["v1", "reservations", &id.to_string(), "extend"]);
        self.write(Method::POST, url, extension, Precondition::None, key).await
    }

    /// [`Client::confirm_with_key`] for the amounts that the shop charges, with all fields of the
    /// order. Versions before 0.4.0 ignore the amounts.
    pub async fn confirm_details(
        &self,
        id: u64,
        amounts: &ConfirmReservation,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        let url = self.path(&["v1", "reservations", &id.to_string(), "confirm"]);
        self.write(Method::POST, url, amounts, Precondition::None, key).await
    }

    /// [`Client::release_with_key`] with all fields.
    pub async fn release_details(
        &self,
        id: u64,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        let url = self.path(&["v1", "reservations", &id.to_string()]);
        self.write_without_body(Method::DELETE, url, key).await
    }

    /// [`Client::reservation`] with all fields.
    pub async fn reservation_details(&self, id: u64) -> Result<ReservationDetails, ClientError> {
        self.read(self.path(&["v1", "reservations", &id.to_string()])).await
    }

    /// [`Client::reservations`] with all filters, and all fields of the reservations.
    pub async fn reservations_details(
        &self,
        filter: &ReservationFilter,
    ) -> Result<ReservationDetailsPage, ClientError> {
        let mut url = self.reservations_url(&filter.query);
        add_query(&mut url, "customer", filter.customer.as_deref());
        self.read(url).await
    }

    pub(crate) fn reservations_url(&self, query: &ReservationQuery) -> Url {
        let mut url = self.path(&["v1", "reservations"]);
        add_query(&mut url, "status", query.status.as_deref());
        add_query(&mut url, "limit", query.limit);
        add_query(&mut url, "cursor", query.cursor.as_deref());
        url
    }
}
