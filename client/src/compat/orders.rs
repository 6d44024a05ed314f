//! Orders.

use crate::{
    Client, ClientError, OrderFilter, OrderQuery,
    api::{
        CancelOrder, NewOrder, NewOrderBatch, NewOrderBatchBody, NewOrderBody, Order, OrderBatch,
        OrderBatchDetails, OrderDetails, OrderDetailsPage, OrderPage, PatchOrder, ReturnOrder,
    },
    request::{self, GetOrder, ListOrders, PlaceOrder, PlaceOrders, Request},
};

#[doc(hidden)]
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

    /// [`Client::place_order_with_key`] with all fields.
    pub async fn place_order_details(
        &self,
        order: &NewOrderBody,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(PlaceOrder::new(order).with_key(key)).await?)
    }

    /// [`Client::place_orders_with_key`] with all fields.
    pub async fn place_orders_details(
        &self,
        batch: &NewOrderBatchBody,
        key: &str,
    ) -> Result<OrderBatchDetails, ClientError> {
        Ok(self.execute(PlaceOrders::new(batch).with_key(key)).await?)
    }

    /// [`Client::cancel_order_with_key`] with all fields.
    pub async fn cancel_order_details(
        &self,
        id: u64,
        cancel: &CancelOrder,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(request::CancelOrder::new(id, cancel).with_key(key)).await?)
    }

    /// Changes the label or the metadata of an order.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::api::{PatchOrder, ReturnOrder, ReturnedLine};
    /// store.patch_order(7, &PatchOrder::default().label("shipped")).await?;
    /// // One unit of item 5 came back, and can be sold again.
    /// let returned = ReturnOrder::new([ReturnedLine::new(5, 1)], true);
    /// let order = store.return_order(7, &returned).await?;
    /// println!("refund {:?} cents", order.refunded_cents);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn patch_order(
        &self,
        id: u64,
        patch: &PatchOrder,
    ) -> Result<OrderDetails, ClientError> {
        self.patch_order_with_key(id, patch, &self.unused_key()).await
    }

    /// [`Client::patch_order`] with the caller's own idempotency key.
    pub async fn patch_order_with_key(
        &self,
        id: u64,
        patch: &PatchOrder,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(request::PatchOrder::new(id, patch).with_key(key)).await?)
    }

    /// Records units that a customer has returned.
    pub async fn return_order(
        &self,
        id: u64,
        returned: &ReturnOrder,
    ) -> Result<OrderDetails, ClientError> {
        self.return_order_with_key(id, returned, &self.unused_key()).await
    }

    /// [`Client::return_order`] with the caller's own idempotency key.
    pub async fn return_order_with_key(
        &self,
        id: u64,
        returned: &ReturnOrder,
        key: &str,
    ) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(request::ReturnOrder::new(id, returned).with_key(key)).await?)
    }

    /// [`Client::order`] with all fields.
    pub async fn order_details(&self, id: u64) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(GetOrder::new(id)).await?)
    }

    /// [`Client::orders`] with all filters, and all fields of the orders.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::OrderFilter;
    /// let found = store.orders_details(&OrderFilter::of_reference("web-17")).await?.orders;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn orders_details(
        &self,
        filter: &OrderFilter,
    ) -> Result<OrderDetailsPage, ClientError> {
        Ok(self.execute(ListOrders::new(filter)).await?)
    }
}
