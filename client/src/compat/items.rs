//! Items.

use crate::{
    Client, ClientError, ItemFilter, ItemQuery, LedgerQuery, Precondition,
    api::{
        ChangeStock, Item, ItemDetails, ItemDetailsPage, ItemPage, LedgerPage, NewItem,
        NewItemBody, PAGE_LIMIT_MAX, PatchItem, PatchItemBody, Prices, PricesDetails, PutItem,
        PutItemBody, Topics,
    },
    request::{
        ChangeStockOfItem, CreateItem, DeleteItem, GetItem, GetPrices, ListItems, ListLedger,
        ListTopics, Parts, Request, SetItem, UpdateItem,
    },
};

#[doc(hidden)]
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
        Ok(self.execute(Parts::like(ListItems::new(&query.clone().into()))).await?)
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

    /// [`Client::items`] with all filters, and all fields of the items.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::ItemFilter;
    /// let found = store.items_details(&ItemFilter::of_sku("RR-1")).await?.items;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn items_details(&self, filter: &ItemFilter) -> Result<ItemDetailsPage, ClientError> {
        Ok(self.execute(ListItems::new(filter)).await?)
    }

    /// All items of a topic, by number, also those with the same title. [`Client::search`] has one
    /// item for each title.
    pub async fn items_of_topic(&self, topic: &str) -> Result<Vec<ItemDetails>, ClientError> {
        let topic = Some(topic.to_owned());
        let mut query = ItemQuery { topic, limit: Some(PAGE_LIMIT_MAX), ..ItemQuery::default() };
        let mut items = Vec::new();
        loop {
            let page = self.items_details(&query.clone().into()).await?;
            items.extend(page.items);
            query.cursor = page.next_cursor;
            if query.cursor.is_none() {
                return Ok(items);
            }
        }
    }

    /// [`Client::item`] with all fields.
    pub async fn item_details(&self, id: u64) -> Result<ItemDetails, ClientError> {
        Ok(self.execute(GetItem::new(id)).await?)
    }

    /// All topics.
    pub async fn topics(&self) -> Result<Topics, ClientError> {
        Ok(self.execute(ListTopics::new()).await?)
    }

    /// [`Client::put_item_with_key`] with all fields.
    pub async fn put_item_details(
        &self,
        id: u64,
        item: &PutItemBody,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        Ok(self.execute(SetItem::new(id, item, condition).with_key(key)).await?)
    }

    /// [`Client::change_stock_with_key`] with all fields of the item.
    pub async fn change_stock_details(
        &self,
        id: u64,
        change: &ChangeStock,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        self.execute_if(ChangeStockOfItem::new(id, change), condition, key).await
    }

    /// A page of the changes of an item's stock, including sales, newest first. A page may have
    /// fewer rows than its limit, and still have a next one.
    pub async fn ledger(&self, id: u64, query: &LedgerQuery) -> Result<LedgerPage, ClientError> {
        Ok(self.execute(ListLedger::new(id, query)).await?)
    }

    /// [`Client::create_item_with_key`] with all fields.
    pub async fn create_item_details(
        &self,
        item: &NewItemBody,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        Ok(self.execute(CreateItem::new(item).with_key(key)).await?)
    }

    /// [`Client::patch_item_with_key`] with all fields.
    pub async fn patch_item_details(
        &self,
        id: u64,
        patch: &PatchItemBody,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        self.execute_if(UpdateItem::new(id, patch), condition, key).await
    }

    /// Deletes an item from the catalog. Refused while reservations hold units of it. Orders keep
    /// their copy of its title and price.
    ///
    /// ```no_run
    /// # async fn example(store: pygmy_client::Client) -> Result<(), pygmy_client::ClientError> {
    /// use pygmy_client::Precondition;
    /// store.delete_item(5, Precondition::None).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn delete_item(&self, id: u64, condition: Precondition) -> Result<(), ClientError> {
        self.delete_item_with_key(id, condition, &self.unused_key()).await
    }

    /// [`Client::delete_item`] with the caller's own idempotency key.
    pub async fn delete_item_with_key(
        &self,
        id: u64,
        condition: Precondition,
        key: &str,
    ) -> Result<(), ClientError> {
        self.execute_if(DeleteItem::new(id), condition, key).await
    }

    /// [`Client::prices`] with all fields, such as the lowest price before a reduction.
    pub async fn prices_details(&self, id: u64) -> Result<PricesDetails, ClientError> {
        Ok(self.execute(GetPrices::new(id)).await?)
    }
}
