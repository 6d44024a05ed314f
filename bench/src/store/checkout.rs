//! A whole checkout: reads a cart, reserves it, confirms the reservation, and ships the order.

use bytes::Bytes;
use http::{HeaderValue, Method, Uri};

use super::{Calls, StoreSession, request, write};
use crate::{cart::CART_ITEMS, target::Fault};

impl StoreSession {
    /// `number` is that of the operation. Each of the three writes has its own idempotency key.
    pub(super) async fn checkout(
        &mut self,
        [first, second, third]: [u64; CART_ITEMS],
        number: u64,
    ) -> Result<(), Fault> {
        let cart = self.get(format_args!("/v1/items?ids={first},{second},{third}"));
        self.exchange(cart, false).await?;
        let lines = self.text(|text, Self { session, .. }| {
            write(text, format_args!("{{\"customer\":\"customer-{session}-{number}\",\"lines\":["));
            for (item, end) in [(first, ","), (second, ","), (third, "]}")] {
                write(text, format_args!("{{\"item\":{item},\"quantity\":1}}{end}"));
            }
        });
        let held = self.post(Uri::from_static("/v1/reservations"), (number, 0), lines).await?;
        let confirm = self.uri(format_args!("/v1/reservations/{held}/confirm"));
        let order = self.post(confirm, (number, 1), Bytes::new()).await?;
        let ship = self.uri(format_args!("/v1/orders/{order}/ship"));
        self.post(ship, (number, 2), Bytes::new()).await.map(drop)
    }

    /// Returns the number of the created object, or 0.
    async fn post(
        &mut self,
        uri: Uri,
        (number, step): (u64, usize),
        body: Bytes,
    ) -> Result<u64, Fault> {
        let mut request = request(Method::POST, uri, Some(self.key(number, step)), body);
        if self.calls == Calls::MinimalCheckout {
            request.headers_mut().insert("prefer", HeaderValue::from_static("return=minimal"));
        }
        Ok(self.exchange(request, false).await?.created)
    }
}
