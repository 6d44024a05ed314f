//! The setters that the requests for facts share.

use super::{
    CancelBody, ChangeStockBody, CreateToken, NewOrderBody, NewReservationBody, NewReturn,
    RefundOrder, ReturnBody, ShipOrder, StockSheet,
};

/// Gives each of the types the same method.
macro_rules! setter {
    ($($name:ty),*; $method:item) => {$(impl $name { $method })*};
}

setter! {
    CancelBody, ChangeStockBody, NewReturn, RefundOrder, ReturnBody;
    /// Sets the caller's own reference.
    #[must_use]
    pub fn reference(self, reference: impl Into<String>) -> Self {
        Self { reference: Some(reference.into()), ..self }
    }
}

setter! {
    CancelBody, ChangeStockBody, NewReturn, RefundOrder, ReturnBody, ShipOrder;
    /// Sets a reference with which a second request is refused with `reference_taken`.
    #[must_use]
    pub fn unique_reference(self, reference: impl Into<String>) -> Self {
        Self { unique_reference: Some(true), ..self.reference(reference) }
    }
}

setter! {
    CancelBody, ChangeStockBody, NewOrderBody, NewReturn, RefundOrder, ReturnBody, ShipOrder,
    StockSheet;
    /// Sets when it has happened: RFC 3339 with an offset.
    #[must_use]
    pub fn happened_at(self, time: impl Into<String>) -> Self {
        Self { happened_at: Some(time.into()), ..self }
    }
}

setter! {
    CreateToken, NewOrderBody, NewReservationBody, NewReturn;
    /// Sets the sales channel.
    #[must_use]
    pub fn channel(self, channel: impl Into<String>) -> Self {
        Self { channel: Some(channel.into()), ..self }
    }
}

setter! {
    CancelBody, ChangeStockBody, CreateToken, NewOrderBody, NewReturn, RefundOrder, ReturnBody,
    ShipOrder, StockSheet;
    /// Sets the location.
    #[must_use]
    pub fn location(self, name: impl Into<String>) -> Self {
        Self { location: Some(name.into()), ..self }
    }
}
