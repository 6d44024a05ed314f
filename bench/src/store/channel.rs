//! The order of a sales channel: a hold before the payment, and the report of the shipped order.
//!
//! These calls name items by SKU. Orders of items with a SKU are longer, so the channel has items
//! of its own, and those of the other operations stay without one.

use bytes::Bytes;
use http::{Method, Request};
use http_body_util::Full;

use super::{StoreSession, request, write};
use crate::{cart::CART_ITEMS, prepare::STOCK, target::Fault};

/// The distance between an item and the channel's item that stands for it.
const ITEM_OFFSET: u64 = 1 << 32;

impl StoreSession {
    /// The request that creates the channel's item for an item.
    pub(super) fn put_channel_item(&mut self, item: u64) -> Request<Full<Bytes>> {
        let uri = self.uri(format_args!("/v1/items/{}", item + ITEM_OFFSET));
        let body = self.text(|text, _| {
            write(text, format_args!("{{\"title\":\"Benchmark item {item}\","));
            write(text, format_args!("\"topic\":\"Benchmark\",\"sku\":\"B-{item}\","));
            write(text, format_args!("\"price_cents\":100,\"stock\":{STOCK}}}"));
        });
        request(Method::PUT, uri, None, body)
    }

    /// `number` is that of the operation. The reference makes both calls safe to repeat.
    pub(super) async fn channel_order(
        &mut self,
        cart: [u64; CART_ITEMS],
        number: u64,
    ) -> Result<(), Fault> {
        let (run, session) = (self.run, self.session);
        for (call, fields, shipped) in
            [("/hold", "", ""), ("", "\"revision\":1,", ",\"shipped\":1")]
        {
            let uri =
                self.uri(format_args!("/v1/channel-orders/bench:{run:x}-{session}-{number}{call}"));
            let body = self.text(|text, _| {
                write(text, format_args!("{{{fields}\"lines\":["));
                for (item, end) in cart.into_iter().zip([",", ",", "]}"]) {
                    let line = format_args!("{{\"sku\":\"B-{item}\",\"quantity\":1{shipped}}}");
                    write(text, format_args!("{line}{end}"));
                }
            });
            self.exchange(request(Method::PUT, uri, None, body), false).await?;
        }
        Ok(())
    }
}
