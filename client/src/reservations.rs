//! Reservations.

use reqwest::{Method, Url};

use crate::{
    Client, ClientError, Precondition, add_query,
    api::{
        ConfirmReservation, ExtendReservation, NewReservation, NewReservationBody, Order,
        OrderDetails, Reservation, ReservationDetails, ReservationDetailsPage, ReservationPage,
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
    /// Reserves units until the reservation is confirmed, released or expired.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::api::{NewOrderLine, NewReservation};
    /// let cart = NewReservation {
    ///     lines: vec![NewOrderLine { item: 5, quantity: 1, expected_price_cents: None }],
    ///     ttl_seconds: 600,
    ///     customer: Some("ada".into()),
    ///     reference: None,
    /// };
    /// let held = store.reserve(&cart).await?;
    /// // After the payment, the units are sold at the price of the reservation.
    /// let order = store.confirm(held.id).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn reserve(&self, wanted: &NewReservation) -> Result<Reservation, ClientError> {
        self.reserve_with_key(wanted, &Self::new_key()).await
    }

    /// [`Client::reserve`] with the caller's own idempotency key.
    pub async fn reserve_with_key(
        &self,
        wanted: &NewReservation,
        key: &str,
    ) -> Result<Reservation, ClientError> {
        self.reserve_details(&wanted.clone().into(), key).await.map(Reservation::from)
    }

    /// [`Client::reserve_with_key`] with all fields.
    pub async fn reserve_details(
        &self,
        wanted: &NewReservationBody,
        key: &str,
    ) -> Result<ReservationDetails, ClientError> {
        let url = self.path(&["v1", "reservations"]);
        self.write(Method::POST, url, wanted, Precondition::None, key).await
    }

    /// Prolongs a reservation: it expires after this time, but never earlier than before.
    pub async fn extend(&self, id: u64, ttl_seconds: u64) -> Result<Reservation, ClientError> {
        let extension = ExtendReservation::new(ttl_seconds);
        self.extend_details(id, &extension, &Self::new_key()).await.map(Reservation::from)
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

    /// Sells the reserved units: the reservation becomes an order.
    pub async fn confirm(&self, id: u64) -> Result<Order, ClientError> {
        self.confirm_with_key(id, &Self::new_key()).await
    }

    /// [`Client::confirm`] with the caller's own idempotency key.
    pub async fn confirm_with_key(&self, id: u64, key: &str) -> Result<Order, ClientError> {
        let url = self.path(&["v1", "reservations", &id.to_string(), "confirm"]);
        self.write_without_body(Method::POST, url, key).await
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

    /// Releases a reservation, which makes its units available again.
    pub async fn release(&self, id: u64) -> Result<Reservation, ClientError> {
        self.release_with_key(id, &Self::new_key()).await
    }

    /// [`Client::release`] with the caller's own idempotency key.
    pub async fn release_with_key(&self, id: u64, key: &str) -> Result<Reservation, ClientError> {
        self.release_details(id, key).await.map(Reservation::from)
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

    /// One reservation.
    pub async fn reservation(&self, id: u64) -> Result<Reservation, ClientError> {
        self.reservation_details(id).await.map(Reservation::from)
    }

    /// [`Client::reservation`] with all fields.
    pub async fn reservation_details(&self, id: u64) -> Result<ReservationDetails, ClientError> {
        self.read(self.path(&["v1", "reservations", &id.to_string()])).await
    }

    /// A page of reservations, in the order of their numbers.
    pub async fn reservations(
        &self,
        query: &ReservationQuery,
    ) -> Result<ReservationPage, ClientError> {
        self.read(self.reservations_url(query)).await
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

    fn reservations_url(&self, query: &ReservationQuery) -> Url {
        let mut url = self.path(&["v1", "reservations"]);
        add_query(&mut url, "status", query.status.as_deref());
        add_query(&mut url, "limit", query.limit);
        add_query(&mut url, "cursor", query.cursor.as_deref());
        url
    }
}
