//! Items, their ledger and their price history.

use reqwest::{Method, Url};

use crate::{
    Client, ClientError, Precondition, add_query,
    api::{
        ChangeStock, ItemDetails, ItemDetailsPage, LedgerPage, NewItemBody, PAGE_LIMIT_MAX,
        PatchItemBody, PricesDetails, PutItemBody, Topics,
    },
    condition_headers,
    send::Call,
};

/// The items that [`Client::items`] lists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ItemQuery {
    /// Only items of this topic.
    pub topic: Option<String>,
    /// Only items with words that begin with each of these, in any order, in title or topic.
    pub q: Option<String>,
    /// Only available items, or only sold-out ones.
    pub in_stock: Option<bool>,
    /// `id`, `title`, `price` or `updated`; with a leading `-` in descending order.
    pub sort: Option<String>,
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

/// The items that [`Client::items_details`] lists: [`ItemQuery`] with all filters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ItemFilter {
    /// The filters of the first release, the sort order and the page.
    pub query: ItemQuery,
    /// Only the item with exactly this SKU.
    pub sku: Option<String>,
    /// Only items with fewer available units.
    pub available_below: Option<u64>,
    /// Only items that are for sale, or only the others.
    pub active: Option<bool>,
}

impl ItemFilter {
    /// The item with a SKU.
    pub fn of_sku(sku: impl Into<String>) -> Self {
        Self { sku: Some(sku.into()), ..Self::default() }
    }
}

impl From<ItemQuery> for ItemFilter {
    fn from(query: ItemQuery) -> Self {
        Self { query, ..Self::default() }
    }
}

/// The page that [`Client::ledger`] returns.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LedgerQuery {
    /// Rows of the page, 1 to 1000; 100 by default.
    pub limit: Option<usize>,
    /// The `next_cursor` of the previous page.
    pub cursor: Option<String>,
}

impl Client {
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
        let mut url = self.items_url(&filter.query);
        add_query(&mut url, "sku", filter.sku.as_deref());
        add_query(&mut url, "available_below", filter.available_below);
        add_query(&mut url, "active", filter.active);
        self.read(url).await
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

    pub(crate) fn items_url(&self, query: &ItemQuery) -> Url {
        let mut url = self.path(&["v1", "items"]);
        add_query(&mut url, "topic", query.topic.as_deref());
        add_query(&mut url, "q", query.q.as_deref());
        add_query(&mut url, "in_stock", query.in_stock);
        add_query(&mut url, "sort", query.sort.as_deref());
        add_query(&mut url, "limit", query.limit);
        add_query(&mut url, "cursor", query.cursor.as_deref());
        url
    }

    /// [`Client::item`] with all fields.
    pub async fn item_details(&self, id: u64) -> Result<ItemDetails, ClientError> {
        self.read(self.path(&["v1", "items", &id.to_string()])).await
    }

    /// All topics.
    pub async fn topics(&self) -> Result<Topics, ClientError> {
        self.read(self.path(&["v1", "topics"])).await
    }

    /// [`Client::put_item_with_key`] with all fields.
    pub async fn put_item_details(
        &self,
        id: u64,
        item: &PutItemBody,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        let url = self.path(&["v1", "items", &id.to_string()]);
        self.write(Method::PUT, url, item, condition, key).await
    }

    /// [`Client::change_stock_with_key`] with all fields of the item.
    pub async fn change_stock_details(
        &self,
        id: u64,
        change: &ChangeStock,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        let url = self.path(&["v1", "items", &id.to_string(), "stock"]);
        self.write(Method::POST, url, change, condition, key).await
    }

    /// A page of the changes of an item's stock, including sales, newest first. A page may have
    /// fewer rows than its limit, and still have a next one.
    pub async fn ledger(&self, id: u64, query: &LedgerQuery) -> Result<LedgerPage, ClientError> {
        let mut url = self.path(&["v1", "items", &id.to_string(), "ledger"]);
        add_query(&mut url, "limit", query.limit);
        add_query(&mut url, "cursor", query.cursor.as_deref());
        self.read(url).await
    }

    /// [`Client::create_item_with_key`] with all fields.
    pub async fn create_item_details(
        &self,
        item: &NewItemBody,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        self.write(Method::POST, self.path(&["v1", "items"]), item, Precondition::None, key).await
    }

    /// [`Client::patch_item_with_key`] with all fields.
    pub async fn patch_item_details(
        &self,
        id: u64,
        patch: &PatchItemBody,
        condition: Precondition,
        key: &str,
    ) -> Result<ItemDetails, ClientError> {
        let url = self.path(&["v1", "items", &id.to_string()]);
        self.write(Method::PATCH, url, patch, condition, key).await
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
        let call = Call {
            method: Method::DELETE,
            url: self.path(&["v1", "items", &id.to_string()]),
            headers: condition_headers(condition),
            body: None,
            key: Some(key.into()),
        };
        self.send(call).await?;
        Ok(())
    }

    /// [`Client::prices`] with all fields, such as the lowest price before a reduction.
    pub async fn prices_details(&self, id: u64) -> Result<PricesDetails, ClientError> {
        self.read(self.path(&["v1", "items", &id.to_string(), "prices"])).await
    }
}
