//! Items.

use crate::{
    Client, ClientError, ItemQuery, Precondition,
    api::{ChangeStock, Item, ItemPage, NewItem, PatchItem, Prices, PutItem},
};

impl Client {
    /// A page of items.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::ItemQuery;
    /// let query = ItemQuery { topic: Some("Misc".into()), ..ItemQuery::default() };
    /// for item in store.items(&query).await?.items {
    ///     println!("{} {} ({} left)", item.id, item.title, item.available);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn items(&self, query: &ItemQuery) -> Result<ItemPage, ClientError> {
        self.read(self.items_url(query)).await
    }

    /// One item.
    pub async fn item(&self, id: u64) -> Result<Item, ClientError> {
        self.item_details(id).await.map(Item::from)
    }

    /// Creates or replaces an item.
    pub async fn put_item(
        &self,
        id: u64,
        item: &PutItem,
        condition: Precondition,
    ) -> Result<Item, ClientError> {
        self.put_item_with_key(id, item, condition, &self.unused_key()).await
    }

    /// [`Client::put_item`] with the caller's own idempotency key.
    pub async fn put_item_with_key(
        &self,
        id: u64,
        item: &PutItem,
        condition: Precondition,
        key: &str,
    ) -> Result<Item, ClientError> {
        self.put_item_details(id, &item.clone().into(), condition, key).await.map(Item::from)
    }

    /// Changes an item's stock.
    pub async fn change_stock(
        &self,
        id: u64,
        change: &ChangeStock,
        condition: Precondition,
    ) -> Result<Item, ClientError> {
        self.change_stock_with_key(id, change, condition, &self.unused_key()).await
    }

    /// [`Client::change_stock`] with the caller's own idempotency key.
    pub async fn change_stock_with_key(
        &self,
        id: u64,
        change: &ChangeStock,
        condition: Precondition,
        key: &str,
    ) -> Result<Item, ClientError> {
        self.change_stock_details(id, change, condition, key).await.map(Item::from)
    }

    /// Creates an item. The store assigns its number.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::api::NewItem;
    /// let (title, topic) = ("Raft in Rhymes".into(), "Misc".into());
    /// let item = NewItem { title, topic, price_cents: 1250, stock: 40 };
    /// let item = store.create_item(&item).await?;
    /// println!("item {} has version {}", item.id, item.version);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn create_item(&self, item: &NewItem) -> Result<Item, ClientError> {
        self.create_item_with_key(item, &self.unused_key()).await
    }

    /// [`Client::create_item`] with the caller's own idempotency key.
    pub async fn create_item_with_key(
        &self,
        item: &NewItem,
        key: &str,
    ) -> Result<Item, ClientError> {
        self.create_item_details(&item.clone().into(), key).await.map(Item::from)
    }

    /// Changes attributes of an item. Those that are `None` keep their values.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::api::PatchItem;
    /// use pygmy_client::Precondition;
    /// let item = store.item(5).await?;
    /// let cheaper = PatchItem { price_cents: Some(item.price_cents / 2), ..PatchItem::default() };
    /// // Refused if the item has changed since it was read.
    /// store.patch_item(5, &cheaper, Precondition::Version(item.version)).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn patch_item(
        &self,
        id: u64,
        patch: &PatchItem,
        condition: Precondition,
    ) -> Result<Item, ClientError> {
        self.patch_item_with_key(id, patch, condition, &self.unused_key()).await
    }

    /// [`Client::patch_item`] with the caller's own idempotency key.
    pub async fn patch_item_with_key(
        &self,
        id: u64,
        patch: &PatchItem,
        condition: Precondition,
        key: &str,
    ) -> Result<Item, ClientError> {
        self.patch_item_details(id, &patch.clone().into(), condition, key).await.map(Item::from)
    }

    /// The price history of an item, and its lowest price of the last 30 days.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// for price in store.prices(5).await?.prices {
    ///     println!("{} cents from {}", price.price_cents, price.from);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn prices(&self, id: u64) -> Result<Prices, ClientError> {
        self.prices_details(id).await.map(Prices::from)
    }
}
