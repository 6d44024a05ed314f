//! `GET /v1/channel-orders`: the orders of a shop as the store has them, for a comparison.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::model::{LogIndex, OrderId};

use super::channel_orders::shown;
use crate::{
    blocking::read_blocking,
    extract::Params,
    node_api::Api,
    openapi,
    query::{Number, query_parameters},
    since::{Cursor, Since, SinceQuery},
};

query_parameters! {
    /// A page of channel orders.
    ChannelOrderQuery {
        /// The maximum number of rows on the page.
        LIMIT: Number = openapi::Page::LIMIT;
    }
}

/// The orders are listed in passes, each by the numbers of the orders.
#[derive(Clone, Copy, Default)]
struct OrderCursor {
    /// The log index at which the previous pass began. This one lists the later changes.
    changed_after: LogIndex,
    /// `None` before the first page of a pass.
    pass: Option<Pass>,
}

#[derive(Clone, Copy)]
struct Pass {
    begun: LogIndex,
    after: OrderId,
}

impl Cursor for OrderCursor {
    const LIST: &str = "orders";

    fn numbers(&self) -> Vec<u64> {
        let pass = self.pass.into_iter().flat_map(|pass| [pass.begun, pass.after]);
        [self.changed_after].into_iter().chain(pass).collect()
    }

    fn of_numbers(numbers: &[u64]) -> Option<Self> {
        match *numbers {
            [changed_after] => Some(Self { changed_after, pass: None }),
            [changed_after, begun, after] => {
                Some(Self { changed_after, pass: Some(Pass { begun, after }) })
            }
            _ => None,
        }
    }
}

/// `GET /v1/channel-orders`
#[utoipa::path(
    get,
    path = paths::CHANNEL_ORDERS,
    operation_id = "list_channel_orders",
    tag = "orders",
    summary = "Lists the reported orders that have changed, in the form of their reports",
    description = "A token with a channel gets the orders of that channel, and any other caller \
        gets all. An order that changes while you read the pages comes again in the next list.",
    params(SinceQuery, ChannelOrderQuery, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::ChannelOrderPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let (since, limit) = (Since::<OrderCursor>::take(&mut params), params.limit());
    params.finish()?;
    let (resumed, author) = (api.resume(since, freshness).await?, api.author(&headers)?);
    let view = Arc::clone(&resumed.reply.view);
    let OrderCursor { changed_after, pass } = resumed.cursor.unwrap_or_default();
    let Pass { begun, after } = pass.unwrap_or(Pass { begun: view.index(), after: 0 });
    let read = move || view.changed_channel_orders(&author, changed_after, after, limit);
    let found = read_blocking(read).await?;
    let next = match found.next_after {
        Some(after) => OrderCursor { changed_after, pass: Some(Pass { begun, after }) },
        None => OrderCursor { changed_after: begun, pass: None },
    };
    let orders = found.rows.iter().map(|row| shown(row, row.reference().unwrap_or("").to_owned()));
    let mut page = api::ChannelOrderPage::default();
    (page.orders, page.has_more) = (orders.collect(), found.next_after.is_some());
    (page.next_since, page.restored) = (resumed.next_since(&next), resumed.is_restored);
    (page.index, page.cluster_id) = (resumed.reply.view.index(), resumed.cluster);
    Ok(resumed.reply.json(&page))
}
