//! Reservations.

use crate::{
    Client, ClientError, ReservationFilter,
    api::{
        ConfirmReservation, ExtendReservation, NewReservationBody, OrderDetails,
        ReservationDetails, ReservationDetailsPage,
    },
    request::{Confirm, Extend, GetReservation, ListReservations, Release, Request, Reserve},
};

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
