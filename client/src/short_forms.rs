//! The short forms of [`Client::execute`] that the manual and its examples show.

use crate::{
    ChangeQuery, Client, ClientError, OrderFilter,
    api::{ChangeDetailsPage, ClusterStatus, NewOrderBody, OrderDetails, OrderDetailsPage},
    request::{GetCluster, ListChanges, ListOrders, PlaceOrder},
};

impl Client {
    /// Sends [`PlaceOrder`] with a generated idempotency key.
    pub async fn place_order(&self, order: &NewOrderBody) -> Result<OrderDetails, ClientError> {
        Ok(self.execute(PlaceOrder::new(order)).await?)
    }

    /// Sends [`ListOrders`].
    pub async fn orders_details(
        &self,
        filter: &OrderFilter,
    ) -> Result<OrderDetailsPage, ClientError> {
        Ok(self.execute(ListOrders::new(filter)).await?)
    }

    /// Sends [`ListChanges`].
    pub async fn changes(&self, query: &ChangeQuery) -> Result<ChangeDetailsPage, ClientError> {
        Ok(self.execute(ListChanges::new(query)).await?)
    }

    /// Sends [`GetCluster`].
    pub async fn cluster_status(&self) -> Result<ClusterStatus, ClientError> {
        Ok(self.execute(GetCluster::new()).await?)
    }
}
