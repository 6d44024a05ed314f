//! The items of a topic, which take a request for each page.

use crate::{
    Client, ItemFilter,
    api::{ItemDetails, PAGE_LIMIT_MAX},
    request::{ListItems, RequestError},
};

impl Client {
    /// All items of a topic, by number, also those with the same title. [`Client::search`] has one
    /// item for each title.
    pub async fn items_of_topic(&self, topic: &str) -> Result<Vec<ItemDetails>, RequestError> {
        let mut filter = ItemFilter::default();
        filter.query.topic = Some(topic.to_owned());
        filter.query.limit = Some(PAGE_LIMIT_MAX);
        let mut items = Vec::new();
        loop {
            let page = self.execute(ListItems::new(&filter)).await?;
            items.extend(page.items);
            filter.query.cursor = page.next_cursor;
            if filter.query.cursor.is_none() {
                return Ok(items);
            }
        }
    }
}
