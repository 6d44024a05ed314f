//! The snippets of the manual, and the names that its text mentions.

use pygmy::client::{Bearer, ClientError, OrderFilter, Pending, Timeouts, Trust, api, request};
use pygmy_client::Client;

/// From `docs/api/clients.md`.
async fn clients() -> anyhow::Result<api::Order> {
    use pygmy_client::Client;
    use pygmy_client::api::{NewOrderBody, NewOrderLineBody};
    use pygmy_client::request::{PlaceOrder, Request};

    let store = Client::new("http://127.0.0.1:8080")?;
    let order = NewOrderBody::new([NewOrderLineBody::of_item(5, 2)]);
    let placed = store.execute(PlaceOrder::new(&order).with_key("order-4711")).await?;
    Ok(placed)
}

/// From `docs/operating/tls.md`.
fn tls() -> anyhow::Result<Client> {
    let trust = Trust::from_file("ca.pem")?;
    let store = Client::with_trust("https://shop.internal:8080", Timeouts::default(), trust)?;
    Ok(store)
}

/// From `docs/operating/tokens.md`.
fn tokens(url: &str, path: &std::path::Path) -> anyhow::Result<Client> {
    Ok(Client::new(url)?.with_token(Bearer::read(path)?))
}

/// The names in the text of `docs/api/clients.md` and `docs/api/changes.md`.
async fn names(store: &Client, order: &api::NewOrderBody) -> anyhow::Result<api::Item> {
    use request::{GetItem, PlaceOrder, Request, RequestError};

    let _: Result<api::OrderDetails, ClientError> = store.place_order(order).await;
    let pending: Pending = store.prepare("key").await?;
    let _: Option<Pending> = store.pending("key");
    if let Err(error) = store.resume(&pending, PlaceOrder::new(order).if_version(1)).await {
        let error: RequestError = error;
        let _ = (error.outcome(), error.key(), error.problem());
        let _ = error.refusal().map(|why| (&why.lines, why.price_cents, &why.order));
    }
    let _ = OrderFilter::of_customer("ada");
    let _ = (Client::follow, Client::follow_details, Client::resume_feed);
    let _ = (Client::export_file, Client::backup, Client::erase_customer);
    let _ = (Client::ready, Client::cluster_ready);
    store.import_file(futures_util::stream::empty(), &Default::default(), "key").await?;
    let item: api::ItemDetails = store.execute(GetItem::new(5)).await?;
    Ok(item)
}
