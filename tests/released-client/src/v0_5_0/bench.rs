//! The interface of `pygmy_bench` in version 0.5.0.

use clap::ValueEnum;
use pygmy_bench::{Carts, End, Fault, Items, Kind, Mix, OpenLoop, Operation, Outcome, Picker, Plan,
    Second, Session, Store, Tally, Target};
use pygmy_client::{Client, ClientError};
use serde_json::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::time::Duration;

paths! {
    [pygmy_bench, pygmy::bench] {CART_ITEMS, Carts, End, Fault, Items, Kind, Mix, OpenLoop,
        Operation, Outcome, Picker, Plan, STOCK, Second, Session, Store, Tally, Target, prepare,
        run}
}

constants! {
    usize = pygmy_bench::CART_ITEMS;
    u64 = pygmy_bench::STOCK;
}

structs! {
    closed Fault {code: Cow<'static, str>, detail: String, is_outage: bool}
    closed Items {count: u32}
    closed OpenLoop {asked: u32, due: u64, late: u64, unsent: u64, backlog_max: u64}
    closed Operation<'static> {kind: Kind, items: &'static [u64], number: u64}
    closed Outcome {end: End, measured: Duration, kinds: BTreeMap<Kind, Tally>, open:
        Option<OpenLoop>, batch: usize, processor: Duration}
    closed Plan {mix: Mix, items: Items, batch: usize, clients: u32, rate: Option<u32>, warm_up:
        Duration, length: Duration, seed: u64}
    closed Second<'static> {number: u64, tally: &'static Tally, backlog: Option<u64>}
}

enums! {
    closed End {Complete, Interrupted, Gone {silent: Duration, last: Option<Fault>}}
    closed Kind {Buy, Put, Get, GetStale, GetSession, Batch}
    closed Mix {Buy, Hot, Put, Get, GetStale, GetSession, Shop, Batch}
}

traits! {
    [Debug + Send + Sync] for Carts, Picker, Second<'static>;
    [Clone + Debug + Eq + PartialEq + Send + Sync] for End, Fault, Operation<'static>;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync] for Items;
    [Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync] for Kind;
    [Clone + Copy + Debug + Eq + PartialEq + Send + Sync + ValueEnum] for Mix;
    [Clone + Copy + Debug + PartialEq + Send + Sync] for OpenLoop;
    [Clone + Debug + Send + Sync] for Outcome, Plan;
    [Debug + Target] for Store;
    [Clone + Debug + Default + Send + Sync] for Tally;
}

functions! {
    (<Carts>) {
        fn new(items: Items, session: u64) -> Carts;
        fn fill(this: &mut Carts, first: u64) -> [u64; 3];
    }
    (<Fault>) {
        fn outage(code: impl Into<Cow<'static, str>>, detail: impl Into<String>) -> Fault;
        fn refusal(code: impl Into<Cow<'static, str>>, detail: impl Into<String>) -> Fault;
    }
    (<Items>) {
        fn id(this: Items, position: u32) -> u64;
    }
    (<Kind>) {
        fn name(this: Kind) -> &'static str;
        fn is_write(this: Kind) -> bool;
    }
    (<Mix>) {
        fn name(this: Mix) -> &'static str;
        fn kinds(this: Mix) -> Vec<Kind>;
    }
    (<Operation<'this>>) {
        fn item['this](this: &Operation<'this>) -> u64;
    }
    (<Outcome>) {
        fn total(this: &Outcome) -> Tally;
        fn per_second(this: &Outcome) -> f64;
        fn orders_per_second(this: &Outcome) -> Option<f64>;
        fn processor_per_operation(this: &Outcome) -> Option<Duration>;
        fn processor_share(this: &Outcome) -> f64;
        fn is_behind(this: &Outcome) -> bool;
        fn json(this: &Outcome) -> Value;
    }
    (<Picker>) {
        fn new(mix: Mix, items: Items, batch: usize, seed: u64, client: u32) -> Picker;
        fn pick(this: &mut Picker) -> Operation<'_>;
        fn pick_of(this: &mut Picker, kind: Kind) -> Operation<'_>;
    }
    (<Plan>) {
        local async fn check[T: Target](this: &Plan, target: &T) -> Result<(), (Kind, Fault)>;
    }
    (<Second<'this>>) {
        fn json['this](this: &Second<'this>) -> Value;
    }
    (<This as Session>) {
        fn perform[This: Session](this: &mut This, operation: &Operation<'_>) -> impl Future<Output
            = Result<(), Fault>>;
    }
    (<Store>) {
        async fn at(url: &str, timeout: Duration) -> Result<Store, ClientError>;
        async fn at_client(client: &Client, timeout: Duration) -> Result<Store, ClientError>;
        async fn direct(url: &str, timeout: Duration) -> Result<Store, ClientError>;
        async fn direct_client(client: &Client, scheme: &str, timeout: Duration) -> Result<Store,
            ClientError>;
        fn spread_writes(this: Store) -> Store;
        fn checkouts(this: Store, items: Items) -> Store;
        fn unchecked(address: SocketAddr, timeout: Duration) -> Store;
        fn node_count(this: &Store) -> usize;
    }
    (<Tally>) {
        fn latency(this: &mut Tally, latency: Duration) -> ();
        fn finish(this: &mut Tally) -> ();
        fn fail(this: &mut Tally, code: Cow<'static, str>, took: Duration) -> ();
        fn add(this: &mut Tally, other: &Tally) -> ();
        fn clear(this: &mut Tally) -> ();
        fn finished(this: &Tally) -> u64;
        fn latencies(this: &Tally) -> u64;
        fn failed(this: &Tally) -> u64;
        fn errors(this: &Tally) -> &BTreeMap<Cow<'static, str>, u64>;
        fn quantile(this: &Tally, quantile: f64) -> Duration;
        fn error_quantile(this: &Tally, quantile: f64) -> Duration;
        fn longest(this: &Tally) -> Duration;
        fn latency_json(this: &Tally) -> Value;
        fn error_latency_json(this: &Tally) -> Value;
    }
    (<This as Target>) {
        fn session[This: Target](this: &This, client: u32) -> This::Session;
    }
    (pygmy_bench) {
        local async fn prepare[T: Target](target: &T, items: Items, progress: impl Fn(u32)) ->
            Result<(), Fault>;
        local async fn run[T: Target](target: &T, plan: &Plan, each_second: impl FnMut(Second<'_>),
            interrupted: impl Future<Output = ()>) -> std::io::Result<Outcome>;
    }
}
