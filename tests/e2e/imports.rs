//! Imports whose leader is killed halfway: the client repeats them until one succeeds, and every
//! row is applied once.

use std::{cell::Cell, collections::BTreeMap, io};

use bytes::Bytes;
use futures_util::{Stream, TryStreamExt, stream};
use pygmy::client::{
    Client, ClientError, ExportFile, Exported, FileFormat, ImportOptions,
    api::{ImportReport, ItemFileRow, LedgerDetailsPage, WriteOutcome},
    request::GetItem,
};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    until,
};
use tokio::sync::mpsc;

/// Far more than one batch of entries holds.
const ROWS: u64 = 6_000;
const HEAD: &str = "id,title,topic,price_cents,stock\n";

fn row(id: u64) -> ItemFileRow {
    let mut row = ItemFileRow::default();
    row.id = Some(id);
    row.title = format!("Item {id}");
    row.topic = "Imported".to_owned();
    row.price_cents = 100 + id % 7;
    row.stock = Some(1 + id % 5);
    row
}

fn csv(ids: impl Iterator<Item = u64>) -> String {
    let lines = ids.map(|id| {
        let ItemFileRow { title, topic, price_cents, stock, .. } = row(id);
        format!("{id},{title},{topic},{price_cents},{}\n", stock.unwrap())
    });
    lines.collect()
}

fn one_chunk(file: String) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
    stream::iter([Ok(Bytes::from(file))])
}

fn chunks(from: mpsc::Receiver<String>) -> impl Stream<Item = io::Result<Bytes>> + Send + 'static {
    stream::unfold(from, async |mut from| Some((Ok(Bytes::from(from.recv().await?)), from)))
}

/// All items with their versions, by id.
async fn items(cluster: &Cluster, node: &str) -> BTreeMap<u64, (ItemFileRow, u64)> {
    let mut all = BTreeMap::new();
    let mut cursor = String::new();
    loop {
        let url = cluster.node(node, &format!("/v1/items?limit=1000{cursor}"));
        let page: pygmy::client::api::ItemDetailsPage =
            serde_json::from_str(&cluster.http.get(&url).await.body).unwrap();
        for item in page.items {
            let pygmy::client::api::ItemDetails {
                id,
                title,
                topic,
                price_cents,
                stock,
                version,
                ..
            } = item;
            let mut row = ItemFileRow::default();
            row.id = Some(id);
            row.title = title;
            row.topic = topic;
            row.price_cents = price_cents;
            row.stock = Some(stock);
            assert!(all.insert(id, (row, version)).is_none(), "item {id} is listed twice");
        }
        match page.next_cursor {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return all,
        }
    }
}

async fn import_until_done(
    url: &str,
    file: &str,
    options: ImportOptions,
    key: &str,
) -> ImportReport {
    let store = Client::new(url).unwrap();
    until("an import succeeds", async || {
        match store.import_file(one_chunk(file.to_owned()), &options.into(), key).await {
            Ok(done) => Some(done),
            Err(ClientError::Refused(problem))
                if problem.outcome != Some(WriteOutcome::Unknown) =>
            {
                panic!("{problem:?}")
            }
            Err(_) => None,
        }
    })
    .await
}

/// Sends a file, kills the leader after the first rows are applied, and repeats the import until it
/// succeeds.
async fn import_across_crash(
    cluster: &mut Cluster,
    url: &str,
    first: u64,
    options: ImportOptions,
) -> ImportReport {
    let key = format!("import-{first}");
    let ids = first..first + ROWS;
    let leader = cluster.leader().await;
    let (sender, receiver) = mpsc::channel(4);
    let started = {
        let (store, key) = (Client::new(url).unwrap(), key.clone());
        tokio::spawn(
            async move { store.import_file(chunks(receiver), &options.into(), &key).await },
        )
    };
    let middle = first + ROWS / 2;
    sender.send(HEAD.to_owned() + &csv(first..middle)).await.unwrap();
    let first_item = cluster.node(&leader, &format!("/v1/items/{first}"));
    until("the first rows are applied", async || {
        cluster.http.try_get(&first_item).await.filter(|reply| reply.status == 200)
    })
    .await;
    cluster.kill(&leader);
    // The server may have closed the connection.
    let _ = sender.send(csv(middle..ids.end)).await;
    drop(sender);
    if let Ok(done) = started.await.unwrap() {
        assert_eq!(done.rows, ROWS, "a successful import is complete: {done:?}");
    }

    let file = HEAD.to_owned() + &csv(ids);
    let done = import_until_done(url, &file, options, &key).await;
    cluster.start_node(&leader);
    cluster.await_serving().await;
    done
}

#[tokio::test]
async fn import_across_leader_crash_applies_rows_once() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let mut expected: BTreeMap<u64, ItemFileRow> =
        items(&cluster, "node1").await.into_iter().map(|(id, (row, _))| (id, row)).collect();
    for (first, set_stock) in [(10_000, false), (20_000, true)] {
        let options = ImportOptions { set_stock, ..ImportOptions::default() };
        let leader = cluster.leader().await;
        let follower = cluster.names().into_iter().find(|name| *name != leader).unwrap();
        // The facade forwards the file to the leader, which crashes. A follower survives.
        let url = if set_stock { cluster.node(&follower, "") } else { cluster.facade("") };
        let done = import_across_crash(&mut cluster, &url, first, options).await;
        assert_eq!((done.rows, done.refused), (ROWS, 0), "{done:?}");
        assert_eq!(done.created + done.replaced + done.unchanged, ROWS, "{done:?}");
        expected.extend((first..first + ROWS).map(|id| (id, row(id))));

        let found = items(&cluster, &follower).await;
        let rows: BTreeMap<u64, ItemFileRow> =
            found.iter().map(|(id, (row, _))| (*id, row.clone())).collect();
        assert!(rows == expected, "the items differ from the files");
        for id in [first, first + ROWS / 2 - 1, first + ROWS / 2, first + ROWS - 1] {
            let url = cluster.node(&follower, &format!("/v1/items/{id}/ledger"));
            let ledger: LedgerDetailsPage =
                serde_json::from_str(&cluster.http.get(&url).await.body).unwrap();
            let deltas: Vec<i64> = ledger.rows.iter().map(|row| row.delta).collect();
            assert_eq!(deltas, [row(id).stock.unwrap().cast_signed()], "item {id}");
        }

        // The same file with another key changes nothing.
        let file = HEAD.to_owned() + &csv(first..first + ROWS);
        let again =
            import_until_done(&cluster.facade(""), &file, options, &format!("again-{first}")).await;
        assert_eq!((again.unchanged, again.refused), (ROWS, 0), "{again:?}");
        assert_eq!(items(&cluster, &follower).await, found, "an unchanged row has a new version");
    }
    // The export equals the imported files.
    let store = Client::new(&cluster.facade("")).unwrap();
    let mut file = ExportFile::from(Exported::Items);
    file.format = FileFormat::Ndjson;
    let exported = store.export_file(&file).await.unwrap();
    let exported: Vec<Bytes> = exported.try_collect().await.unwrap();
    let exported = String::from_utf8(exported.concat()).unwrap();
    let exported: BTreeMap<u64, ItemFileRow> = exported
        .lines()
        .map(|line| serde_json::from_str::<ItemFileRow>(line).unwrap())
        .map(|row| (row.id.unwrap(), row))
        .collect();
    assert!(exported == expected, "the export differs from the files");
    cluster.verify().await;
}

#[tokio::test]
async fn wrong_prices_are_restored_while_orders_arrive() {
    let cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    let store = Client::new(&url).unwrap();
    let import = async |price: fn(u64) -> u64| {
        let rows = (100..150).map(|id| format!("{id},Item {id},Imported,{},1000000\n", price(id)));
        let file = one_chunk(HEAD.to_owned() + &rows.collect::<String>());
        store.import_file(file, &Default::default(), &Client::new_key()).await.unwrap()
    };
    import(|id| id).await;
    let at = store.execute(GetItem::new(149)).await.unwrap().updated_at;
    let order = serde_json::json!({"lines": [{"item": 100, "quantity": 1}]});
    let mut sold = 0;
    let mut sell = async || {
        assert_eq!(
            cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await.status,
            201
        );
        sold += 1;
    };
    // The wrong import needs a later log time.
    while store.execute(GetItem::new(100)).await.unwrap().updated_at == at {
        sell().await;
    }
    assert_eq!(import(|_| 1).await.replaced, 50);
    let done = Cell::new(false);
    let restore = async {
        let output = pygmy_ok(&["restore-prices", "--at", &at, "--url", &url]).await;
        done.set(true);
        output
    };
    let (output, ()) = tokio::join!(restore, async {
        while !done.get() {
            sell().await;
            // A customer looks at the item before the next order.
            store.execute(GetItem::new(100)).await.unwrap();
        }
    });
    assert!(output.contains("50 prices restored, 0 left"), "{output}");
    let found = items(&cluster, "node1").await;
    assert!((100..150).all(|id| found[&id].0.price_cents == id), "{found:?}");
    assert_eq!(found[&100].0.stock, Some(1_000_000 - sold));
}
