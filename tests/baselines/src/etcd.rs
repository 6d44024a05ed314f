//! etcd: three members on loopback with default settings, called over gRPC.
//!
//! A purchase is the usual optimistic transaction. It reads the item. Then, if the item has not
//! changed and no order with this key exists, it writes both. Otherwise the transaction returns the
//! current item, and the client retries with it. Clients share no state, like the servers of a
//! shop.

use std::{
    cell::Cell,
    path::Path,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use http::uri::PathAndQuery;
use pygmy_bench::{Fault, Kind, Operation, STOCK, Session, Target};
use pygmy_harness::ports::free_ports;
use rustix::process::Signal;
use serde::{Deserialize, Serialize};
use tonic::{Code, Request, Status, client::Grpc, transport::Channel, transport::Endpoint};
use tonic_prost::ProstCodec;

use self::wire::{
    Compare, CompareResult, CompareTarget, KeyValue, PutRequest, PutResponse, RangeRequest,
    RangeResponse, RequestOp, StatusRequest, StatusResponse, TxnRequest, TxnResponse, compare,
    request_op, response_op,
};
use crate::{
    measured::within,
    process::{self, Process},
};

mod wire;

const MEMBERS: usize = 3;
/// The number of connections to each member. Each carries concurrent calls.
const CHANNELS: usize = 4;
const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A running cluster.
pub(crate) struct Etcd {
    members: Vec<Process>,
    pub(crate) version: String,
    pub(crate) target: EtcdTarget,
}

impl Etcd {
    pub(crate) async fn start(directory: &Path, timeout: Duration) -> Result<Self> {
        let program = process::find("etcd").context(
            "etcd is not installed; on Debian: apt-get install --no-install-recommends etcd-server",
        )?;
        let output = process::run(&program, &["--version".into()], None).await?;
        let output = String::from_utf8_lossy(&output.stdout).into_owned();
        let version = output.lines().next().unwrap_or_default();
        let version = version.trim_start_matches("etcd Version: ").to_owned();
        let ports = free_ports(2 * MEMBERS)?;
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let peers: Vec<_> = (1..)
            .zip(ports.as_chunks::<2>().0)
            .map(|(number, ports)| format!("member{number}={}", url(ports[1])))
            .collect();
        let mut members = Vec::new();
        let mut channels: Vec<Vec<Channel>> = Vec::new();
        for (number, ports) in (1..).zip(ports.as_chunks::<2>().0) {
            let name = format!("member{number}");
            let (client, peer) = (url(ports[0]), url(ports[1]));
            let data = directory.join(&name).display().to_string();
            let args = [
                ("--name", &name),
                ("--data-dir", &data),
                ("--listen-client-urls", &client),
                ("--advertise-client-urls", &client),
                ("--listen-peer-urls", &peer),
                ("--initial-advertise-peer-urls", &peer),
                ("--initial-cluster", &peers.join(",")),
                ("--initial-cluster-token", &"bench".to_owned()),
            ];
            let args: Vec<String> = args
                .into_iter()
                .flat_map(|(flag, value)| [flag.to_owned(), value.clone()])
                .collect();
            let log = directory.join(format!("{name}.log"));
            members.push(Process::start(&format!("etcd {name}"), &program, &args, None, &log)?);
            let endpoint = Endpoint::from_shared(client)?.tcp_nodelay(true);
            channels.push((0..CHANNELS).map(|_| endpoint.connect_lazy()).collect());
        }
        let leader = await_leader(&channels, &mut members).await?;
        let sessions = Cell::new(0);
        let run = rand::random();
        let target = EtcdTarget { channels: channels.into(), leader, timeout, run, sessions };
        Ok(Self { members, version, target })
    }

    pub(crate) async fn stop(self) -> Result<()> {
        for member in self.members {
            member.stop(Signal::TERM).await?;
        }
        Ok(())
    }
}

/// Waits until all members report the same leader, and returns its index.
async fn await_leader(channels: &[Vec<Channel>], members: &mut [Process]) -> Result<usize> {
    let deadline = Instant::now() + START_TIMEOUT;
    loop {
        let mut reports = Vec::new();
        for channels in channels {
            let mut client = Grpc::new(channels[0].clone());
            let status = async {
                client.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
                let path = PathAndQuery::from_static("/etcdserverpb.Maintenance/Status");
                let codec = ProstCodec::<StatusRequest, StatusResponse>::default();
                client.unary(Request::new(StatusRequest {}), path, codec).await
            };
            if let Ok(Ok(status)) = tokio::time::timeout(POLL_INTERVAL * 5, status).await {
                let status = status.into_inner();
                reports.push((status.leader, status.header.unwrap_or_default().member_id));
            }
        }
        let leader = reports.first().map_or(0, |(leader, _)| *leader);
        let is_agreed = leader != 0
            && reports.len() == MEMBERS
            && reports.iter().all(|(reported, _)| *reported == leader);
        if let Some(member) = reports.iter().position(|(_, id)| *id == leader)
            && is_agreed
        {
            return Ok(member);
        }
        for member in &mut *members {
            member.check()?;
        }
        if Instant::now() > deadline {
            bail!("the members elected no leader within {} s", START_TIMEOUT.as_secs());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The stored value of an item.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Item {
    title: String,
    topic: String,
    price_cents: u64,
    stock: u64,
}

/// The stored value of an order.
#[derive(Debug, Serialize)]
struct Order<'a> {
    item: u64,
    title: &'a str,
    quantity: u64,
    unit_price_cents: u64,
}

/// The last read version of an item.
struct ReadItem {
    revision: i64,
    item: Item,
}

pub(crate) struct EtcdTarget {
    channels: Rc<[Vec<Channel>]>,
    leader: usize,
    timeout: Duration,
    run: u64,
    sessions: Cell<u64>,
}

impl Target for EtcdTarget {
    type Session = EtcdSession;

    fn session(&self, client: u32) -> EtcdSession {
        self.sessions.set(self.sessions.get() + 1);
        let client = client as usize;
        let client_of = |member: usize| {
            let channels = &self.channels[member];
            Grpc::new(channels[client / MEMBERS % channels.len()].clone())
        };
        EtcdSession {
            reader: client_of(client % MEMBERS),
            writer: client_of(self.leader),
            timeout: self.timeout,
            key_prefix: format!("order/{:016x}-{}", self.run, self.sessions.get()),
        }
    }
}

pub(crate) struct EtcdSession {
    reader: Grpc<Channel>,
    writer: Grpc<Channel>,
    timeout: Duration,
    /// The prefix of the keys of its orders.
    key_prefix: String,
}

impl Session for EtcdSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let timeout = self.timeout;
        let work = async {
            match operation.kind {
                Kind::Get => self.get(operation.item(), false).await,
                Kind::GetStale | Kind::GetSession => self.get(operation.item(), true).await,
                Kind::Put => self.put(operation).await,
                Kind::Buy => self.buy(operation).await,
                Kind::Batch => {
                    Err(Fault::refusal("unsupported", "batches are not measured with etcd"))
                }
            }
        };
        within(timeout, work).await
    }
}

impl EtcdSession {
    async fn get(&mut self, item: u64, serializable: bool) -> Result<(), Fault> {
        let request = RangeRequest { key: item_key(item), serializable };
        let found: RangeResponse =
            call(&mut self.reader, "/etcdserverpb.KV/Range", request).await?;
        if found.kvs.is_empty() {
            return Err(Fault::refusal("not found", "the item does not exist"));
        }
        Ok(())
    }

    async fn put(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let id = operation.item();
        let item = Item {
            title: format!("Benchmark item {id}"),
            topic: "Benchmark".into(),
            price_cents: operation.number % 10_000,
            stock: STOCK,
        };
        let request = PutRequest { key: item_key(id), value: encode(&item), lease: 0 };
        let _: PutResponse = call(&mut self.writer, "/etcdserverpb.KV/Put", request).await?;
        Ok(())
    }

    async fn buy(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let id = operation.item();
        let order_key = format!("{}-{}", self.key_prefix, operation.number).into_bytes();
        let mut read = None;
        loop {
            let (compare, success) = match &read {
                Some(ReadItem { item, .. }) if item.stock == 0 => {
                    return Err(Fault::refusal("out of stock", "the stock of the item is 0"));
                }
                Some(ReadItem { revision, item }) => {
                    let changed = Item { stock: item.stock - 1, ..item.clone() };
                    let order = Order {
                        item: id,
                        title: &item.title,
                        quantity: 1,
                        unit_price_cents: item.price_cents,
                    };
                    let puts = vec![
                        put(item_key(id), encode(&changed)),
                        put(order_key.clone(), encode(&order)),
                    ];
                    (unchanged(id, *revision, &order_key), puts)
                }
                // Revision -1 does not exist, so the comparison fails and the transaction reads.
                None => (unchanged(id, -1, &order_key), Vec::new()),
            };
            let failure = vec![range(item_key(id)), range(order_key.clone())];
            let request = TxnRequest { compare, success, failure };
            let reply: TxnResponse =
                call(&mut self.writer, "/etcdserverpb.KV/Txn", request).await?;
            if reply.succeeded {
                return Ok(());
            }
            let mut found = reply.responses.into_iter().map(|response| match response.response {
                Some(response_op::Response::Range(range)) => range.kvs.into_iter().next(),
                None => None,
            });
            let (item, order) = (found.next().flatten(), found.next().flatten());
            if order.is_some() {
                // An earlier attempt has placed the order.
                return Ok(());
            }
            let Some(KeyValue { mod_revision: revision, value, .. }) = item else {
                return Err(Fault::refusal("not found", "the item does not exist"));
            };
            let item = serde_json::from_slice(&value)
                .map_err(|error| Fault::refusal("bad item", error.to_string()))?;
            read = Some(ReadItem { revision, item });
        }
    }
}

/// The conditions of a purchase: the item is unchanged, and the order does not exist.
fn unchanged(item: u64, revision: i64, order_key: &[u8]) -> Vec<Compare> {
    let equal = |key, target: CompareTarget, union| Compare {
        result: CompareResult::Equal.into(),
        target: target.into(),
        key,
        target_union: Some(union),
    };
    vec![
        equal(item_key(item), CompareTarget::Mod, compare::Union::ModRevision(revision)),
        equal(order_key.to_vec(), CompareTarget::Create, compare::Union::CreateRevision(0)),
    ]
}

fn item_key(item: u64) -> Vec<u8> {
    format!("item/{item}").into_bytes()
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("the value has a JSON form")
}

fn put(key: Vec<u8>, value: Vec<u8>) -> RequestOp {
    RequestOp { request: Some(request_op::Request::Put(PutRequest { key, value, lease: 0 })) }
}

fn range(key: Vec<u8>) -> RequestOp {
    let request = RangeRequest { key, serializable: false };
    RequestOp { request: Some(request_op::Request::Range(request)) }
}

async fn call<Q, A>(client: &mut Grpc<Channel>, path: &'static str, request: Q) -> Result<A, Fault>
where
    Q: prost::Message + 'static,
    A: prost::Message + Default + 'static,
{
    client.ready().await.map_err(|error| Fault::outage("no connection", error.to_string()))?;
    let codec = ProstCodec::<Q, A>::default();
    let reply = client.unary(Request::new(request), PathAndQuery::from_static(path), codec).await;
    reply.map(tonic::Response::into_inner).map_err(|status| {
        let code = format!("grpc {:?}", status.code());
        match status.code() {
            Code::Unavailable | Code::DeadlineExceeded | Code::Unknown => {
                Fault::outage(code, status.message())
            }
            _ => Fault::refusal(code, status.message()),
        }
    })
}
