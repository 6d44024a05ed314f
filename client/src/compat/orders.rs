//! Orders.

use crate::{
    Client, ClientError, OrderQuery,
    api::{CancelOrder, NewOrder, NewOrderBatch, Order, OrderBatch, OrderPage},
};

impl Client {
    /// Places an order. All attempts share one generated idempotency key.
    pub async fn place_order(&self, order: &NewOrder) -> Result<Order, ClientError> {
        self.place_order_with_key(order, &self.unused_key()).await
    }

    /// [`Client::place_order`] with the caller's own idempotency key, under which at most one order
    /// is placed.
    pub async fn place_order_with_key(
        &self,
        order: &NewOrder,
        key: &str,
    ) -> Result<Order, ClientError> {
        self.place_order_details(&order.clone().into(), key).await.map(Order::from)
    }

    /// Places several orders with one request. `Ok` means that each order has a result, not that it
    /// was placed. The idempotency key is generated, unless the orders have their own.
    pub async fn place_orders(&self, batch: &NewOrderBatch) -> Result<OrderBatch, ClientError> {
        self.place_orders_with_key(batch, &self.unused_key()).await
    }

    /// [`Client::place_orders`] with the caller's own idempotency key for the batch. It is ignored
    /// if the orders have their own, which make retries safe as well.
    pub async fn place_orders_with_key(
        &self,
        batch: &NewOrderBatch,
        key: &str,
    ) -> Result<OrderBatch, ClientError> {
        self.place_orders_details(&batch.clone().into(), key).await.map(OrderBatch::from)
    }

    /// Cancels an order, which returns its units to the stock.
    pub async fn cancel_order(&self, id: u64, cancel: &CancelOrder) -> Result<Order, ClientError> {
        self.cancel_order_with_key(id, cancel, &self.unused_key()).await
    }

    /// [`Client::cancel_order`] with the caller's own idempotency key.
    pub async fn cancel_order_with_key(
        &self,
        id: u64,
        cancel: &CancelOrder,
        key: &str,
    ) -> Result<Order, ClientError> {
        self.cancel_order_details(id, cancel, key).await.map(Order::from)
    }

    /// One order.
    pub async fn order(&self, id: u64) -> Result<Order, ClientError> {
        self.order_details(id).await.map(Order::from)
    }

    /// A page of orders. It may have fewer rows than its limit, or none, and still have a next one:
    /// the store reads a bounded part of the history for each page.
    pub async fn orders(&self, query: &OrderQuery) -> Result<OrderPage, ClientError> {
        let page = self.orders_details(&query.clone().into()).await?;
        let orders = page.orders.into_iter().map(Order::from).collect();
        Ok(OrderPage { orders, next_cursor: page.next_cursor })
    }
}
