//! Calls every function of the client like a user's program, against a real node.

use std::collections::BTreeMap;

use anyhow::{Context, ensure};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use pygmy::{
    api::{
        CancelOrder, Change, ChangePage, ChangeStock, Cluster, Consistency, Import, Item, ItemPage,
        LedgerPage, Maintenance, NewBatchOrder, NewItem, NewOrder, NewOrderBatch, NewReservation,
        Order, OrderBatch, OrderPage, OrderResultStatus, PatchItem, Prices, PutItem, Reservation,
        ReservationPage, Topics, Verification,
    },
    client::{
        ChangeQuery, Client, ClientError, Exported, FileFormat, Follow, ImportOptions, ItemQuery,
        LedgerQuery, Lookup, OrderQuery, PolicyInForce, Precondition, Purchase, Readiness,
        ReservationQuery,
    },
};

use crate::types::line;

pub(crate) async fn check(store: Client) -> anyhow::Result<()> {
    let reader = store.clone().with_consistency(Consistency::Session);
    ensure!(store.url().starts_with("http://127.0.0.1:") && reader.url() == store.url());
    ensure!(Client::new_key() != Client::new_key());
    items(&store).await.context("items")?;
    ensure!(reader.session_index() > 0 && reader.item(1).await?.id == 1);
    orders(&store).await.context("orders")?;
    reservations(&store).await.context("reservations")?;
    files(&store).await.context("files")?;
    changes(&store).await.context("changes")?;
    cluster(&store).await.context("cluster")?;
    legacy(&store).await.context("legacy endpoints")
}

fn put(title: &str, stock: u64) -> PutItem {
    PutItem {
        title: title.to_owned(),
        topic: "Misc".to_owned(),
        price_cents: 1250,
        stock: Some(stock),
    }
}

async fn items(store: &Client) -> Result<(), ClientError> {
    let first: Item = store.put_item(1, &put("Raft", 100), Precondition::Absent).await?;
    let key: String = Client::new_key();
    for _ in 0..2 {
        let item = put("Paxos", 100);
        let item: Item = store.put_item_with_key(2, &item, Precondition::None, &key).await?;
        assert_eq!((item.id, item.stock), (2, 100));
    }
    let patch = PatchItem { title: None, topic: None, price_cents: Some(999) };
    let version = Precondition::Version(first.version);
    let _: Item = store.patch_item(1, &patch, version).await?;
    let key = Client::new_key();
    let patched: Item = store.patch_item_with_key(1, &patch, Precondition::None, &key).await?;
    assert_eq!(patched.price_cents, 999);

    let count = |set| ChangeStock { delta: None, set, reason: "count".to_owned(), reference: None };
    let item: Item = store.change_stock(1, &count(Some(50)), Precondition::None).await?;
    assert_eq!(item.available, 50);
    let more =
        ChangeStock { delta: Some(50), set: None, reason: "received".into(), reference: None };
    let key = Client::new_key();
    let item: Item = store.change_stock_with_key(1, &more, Precondition::None, &key).await?;
    assert_eq!(item.available, 100);

    let new = NewItem {
        title: "Views".to_owned(),
        topic: "Viewstamped".to_owned(),
        price_cents: 5,
        stock: 0,
    };
    let created: Item = store.create_item(&new).await?;
    store.delete_item(created.id, Precondition::Version(created.version)).await?;
    let created: Item = store.create_item_with_key(&new, &Client::new_key()).await?;
    let key = Client::new_key();
    store.delete_item_with_key(created.id, Precondition::None, &key).await?;

    let query = ItemQuery { topic: Some("Misc".to_owned()), ..ItemQuery::default() };
    let page: ItemPage = store.items(&query).await?;
    assert_eq!(page.items.iter().map(|item| item.id).collect::<Vec<_>>(), [1, 2]);
    let topics: Topics = store.topics().await?;
    assert_eq!(topics.topics[0].items, 2);
    let prices: Prices = store.prices(1).await?;
    assert_eq!(prices.prices.len(), 2);
    let ledger: LedgerPage = store.ledger(1, &LedgerQuery::default()).await?;
    assert_eq!(ledger.rows[0].delta, 50);
    Ok(())
}

async fn orders(store: &Client) -> Result<(), ClientError> {
    let order = NewOrder {
        lines: vec![line(1, 1), line(2, 1)],
        customer: Some("ada".to_owned()),
        reference: None,
    };
    let placed: Order = store.place_order(&order).await?;
    let key = Client::new_key();
    let keyed: Order = store.place_order_with_key(&order, &key).await?;
    assert_eq!(store.place_order_with_key(&order, &key).await?, keyed);

    let batch = |idempotency_key: Option<String>| NewOrderBatch {
        atomic: false,
        orders: vec![NewBatchOrder {
            lines: vec![line(1, 1)],
            customer: None,
            reference: None,
            idempotency_key,
        }],
    };
    let together: OrderBatch = store.place_orders(&batch(Some(Client::new_key()))).await?;
    assert_eq!(together.results[0].status, OrderResultStatus::Placed);
    let key = Client::new_key();
    let together: OrderBatch = store.place_orders_with_key(&batch(None), &key).await?;
    assert_eq!(together.results[0].status, OrderResultStatus::Placed);

    let cancel = CancelOrder { reason: Some("sent back".to_owned()) };
    let cancelled: Order = store.cancel_order(placed.id, &cancel).await?;
    assert_eq!(cancelled.status, "cancelled");
    let key = Client::new_key();
    let cancelled: Order = store.cancel_order_with_key(keyed.id, &cancel, &key).await?;
    assert_eq!(store.order(keyed.id).await?, cancelled);
    let query = OrderQuery { customer: Some("ada".to_owned()), ..OrderQuery::default() };
    let page: OrderPage = store.orders(&query).await?;
    assert_eq!(page.orders.len(), 2);
    Ok(())
}

async fn reservations(store: &Client) -> Result<(), ClientError> {
    let cart = NewReservation {
        lines: vec![line(1, 1)],
        ttl_seconds: 600,
        customer: None,
        reference: None,
    };
    let held: Reservation = store.reserve(&cart).await?;
    let order: Order = store.confirm(held.id).await?;
    assert_eq!(order.reservation, Some(held.id));
    let held: Reservation = store.reserve_with_key(&cart, &Client::new_key()).await?;
    let released: Reservation = store.release(held.id).await?;
    assert_eq!(released.status, "released");
    let held = store.reserve(&cart).await?;
    let _: Order = store.confirm_with_key(held.id, &Client::new_key()).await?;
    let held = store.reserve(&cart).await?;
    let _: Reservation = store.release_with_key(held.id, &Client::new_key()).await?;
    assert_eq!(store.reservation(held.id).await?.status, "released");
    let page: ReservationPage = store.reservations(&ReservationQuery::default()).await?;
    assert_eq!(page.reservations.len(), 4);
    Ok(())
}

async fn files(store: &Client) -> anyhow::Result<()> {
    let rows = ["id,title,topic,price_cents,stock\n", "7,Gossip,Misc,100,5\n"];
    let file = stream::iter(rows.map(|row| Ok::<_, std::io::Error>(Bytes::from(row))));
    let options = ImportOptions { format: FileFormat::Csv, dry_run: false, set_stock: false };
    let import: Import = store.import(file, options, &Client::new_key()).await?;
    ensure!((import.rows, import.created) == (1, 1), "{import:?}");

    let exported = store.export(Exported::Items, FileFormat::Csv).await?;
    let exported: Vec<Bytes> = exported.try_collect().await?;
    ensure!(exported.concat().ends_with(rows[1].as_bytes()));
    let mut backup = std::pin::pin!(store.backup().await?);
    let piece: Result<Bytes, ClientError> = backup.next().await.context("an empty backup")?;
    ensure!(!piece?.is_empty());
    Ok(())
}

async fn changes(store: &Client) -> anyhow::Result<()> {
    let query = ChangeQuery { after: Some(0), kinds: vec!["order".to_owned()], limit: None };
    let page: ChangePage = store.changes(&query).await?;
    let first: &Change = page.changes.first().context("no change")?;
    let mut follow: Follow = store.follow(Some(0), &["order"]);
    let followed: Result<Change, ClientError> = follow.next().await.context("an ended feed")?;
    ensure!(followed? == *first && follow.position() == Some(first.index));
    Ok(())
}

async fn cluster(store: &Client) -> anyhow::Result<()> {
    let cluster: Cluster = store.cluster().await?;
    let names: BTreeMap<String, u8> = store.heartbeat().await?;
    ensure!(names == BTreeMap::from([(cluster.members[0].name.clone(), 1)]), "{names:?}");
    let verification: Verification = store.verify().await?;
    ensure!(verification.ok, "{verification:?}");
    let node: Readiness = store.ready().await?;
    let whole: Readiness = store.cluster_ready().await?;
    ensure!(node.ready && whole.ready);

    // A new cluster writes its initial policy by itself, possibly between the two calls.
    let policy = loop {
        let PolicyInForce { version, mut policy } = store.policy().await?;
        policy.price_history = 50;
        match store.set_policy(&policy, Precondition::Version(version)).await {
            Ok(set) => break set.policy,
            Err(ClientError::Refused(problem)) if problem.code == "version_mismatch" => {}
            Err(error) => return Err(error.into()),
        }
    };
    let key = Client::new_key();
    let set = store.set_policy_with_key(&policy, Precondition::None, &key).await?;
    ensure!(store.policy().await? == set);
    let Maintenance { on } = store.set_maintenance(true).await?;
    ensure!(on && store.cluster().await?.maintenance);
    let off: Maintenance = store.set_maintenance_with_key(false, &Client::new_key()).await?;
    ensure!(!off.on);
    Ok(())
}

async fn legacy(store: &Client) -> anyhow::Result<()> {
    let found: BTreeMap<String, String> = store.search("Misc").await?;
    ensure!(found["Gossip"] == "7", "{found:?}");
    let item: Option<Lookup> = store.lookup(7).await?;
    ensure!(item.context("no item 7")?.cost == "1");
    ensure!(store.lookup(8).await?.is_none());
    let bought: Purchase = store.buy(7).await?;
    ensure!(matches!(&bought, Purchase::Bought(item) if item.stock == "4"), "{bought:?}");
    ensure!(store.buy(8).await? == Purchase::NoSuchItem);
    Ok(())
}
