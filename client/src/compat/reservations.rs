//! Reservations.

use crate::{
    Client, ClientError, ReservationFilter, ReservationQuery,
    api::{
        ConfirmReservation, ExtendReservation, NewReservation, NewReservationBody, Order,
        OrderDetails, Reservation, ReservationDetails, ReservationDetailsPage, ReservationPage,
    },
    request::{Confirm, Extend, GetReservation, ListReservations, Release, Request, Reserve},
};

#[doc(hidden)]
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
        self.reserve_with_key(wanted, &self.unused_key()).await
    }

    /// [`Client::reserve`] with the caller's own idempotency key.
    pub async fn reserve_with_key(
        &self,
        wanted: &NewReservation,
        key: &str,
    ) -> Result<Reservation, ClientError> {
        self.reserve_details(&wanted.clone().into(), key).await.map(Reservation::from)
    }

    /// Prolongs a reservation: it expires after this time, but never earlier than before.
    pub async fn extend(&self, id: u64, ttl_seconds: u64) -> Result<Reservation, ClientError> {
        let extension = ExtendReservation::new(ttl_seconds);
        self.extend_details(id, &extension, &self.unused_key()).await.map(Reservation::from)
    }

    /// Sells the reserved units: the reservation becomes an order.
    pub async fn confirm(&self, id: u64) -> Result<Order, ClientError> {
        self.confirm_with_key(id, &self.unused_key()).await
    }

    /// [`Client::confirm`] with the caller's own idempotency key.
    pub async fn confirm_with_key(&self, id: u64, key: &str) -> Result<Order, ClientError> {
        Ok(self.execute(Confirm::new(id).with_key(key)).await?.into())
    }

    /// Releases a reservation, which makes its units available again.
    pub async fn release(&self, id: u64) -> Result<Reservation, ClientError> {
        self.release_with_key(id, &self.unused_key()).await
    }

    /// [`Client::release`] with the caller's own idempotency key.
    pub async fn release_with_key(&self, id: u64, key: &str) -> Result<Reservation, ClientError> {
        self.release_details(id, key).await.map(Reservation::from)
    }

    /// One reservation.
    pub async fn reservation(&self, id: u64) -> Result<Reservation, ClientError> {
        self.reservation_details(id).await.map(Reservation::from)
    }

    /// A page of reservations, in the order of their numbers.
    pub async fn reservations(
        &self,
        query: &ReservationQuery,
    ) -> Result<ReservationPage, ClientError> {
        let page = self.reservations_details(&query.clone().into()).await?;
        let reservations = page.reservations.into_iter().map(Reservation::from).collect();
        Ok(ReservationPage { reservations, next_cursor: page.next_cursor })
    }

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
