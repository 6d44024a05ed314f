//! Orders.

use reqwest::Method;

use crate::{
    Client, ClientError, Failure, OrderFilter, Precondition,
    api::{
        CancelOrder, EraseCustomer, ErasedCustomer, NewOrderBatchBody, NewOrderBody,
        OrderBatchDetails, OrderDetails, OrderDetailsPage, PatchOrder, ReturnOrder,
    },
    attempts::without_assurance,
    request::{self, GetOrder, ListOrders, PlaceOrder, PlaceOrders, Request},
};

impl Client {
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

    /// Erases a customer's personal data from all orders and reservations. The cursor of the
    /// request is where to begin; the reply counts all changed records.
    pub async fn erase_customer(
        &self,
        erase: &EraseCustomer,
    ) -> Result<ErasedCustomer, ClientError> {
        let (mut part, mut all) = (erase.clone(), ErasedCustomer::default());
        loop {
            let url = self.path(&["v1", "customers", "erase"]);
            let key = self.unused_key();
            let erased = self.write(Method::POST, url, &part, Precondition::None, &key).await;
            let erased: ErasedCustomer = erased.map_err(|error| match error {
                // The earlier parts are applied.
                error if all.orders + all.reservations > 0 => {
                    let last = error.problem().map(|problem| without_assurance(&problem.detail));
                    let last = last.unwrap_or_else(|| "no reply".to_owned());
                    self.unknown(&key, Failure::Body(format!("a part is erased, then: {last}")))
                }
                error => error,
            })?;
            all.orders += erased.orders;
            all.reservations += erased.reservations;
            match erased.next_cursor {
                Some(cursor) => part.cursor = Some(cursor),
                None => return Ok(all),
            }
        }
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
