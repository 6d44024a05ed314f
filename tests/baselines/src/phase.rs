//! The phases of a round, which are the rows of the table.

use clap::ValueEnum;
use pygmy_bench::Mix;

/// A system to measure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum SystemName {
    /// Pygmy, three nodes
    Pygmy,
    /// An earlier build of Pygmy
    #[value(skip)]
    Before,
    /// etcd, three members with default settings
    Etcd,
    /// PostgreSQL, a primary and two standbys, one of which must sync each commit
    Postgres,
    /// PostgreSQL with a row for each unit of the hot item
    #[value(skip)]
    PostgresUnits,
    /// Valkey, a primary and two replicas, one of which must sync each write
    Valkey,
    /// A bare HTTP server on one thread
    Hello,
}

impl SystemName {
    /// Whether this is another store, with which Pygmy is compared.
    pub fn is_baseline(self) -> bool {
        matches!(self.store(), Self::Etcd | Self::Postgres | Self::Valkey)
    }

    /// The system under whose name it is selected, and whose version it has.
    pub(crate) fn store(self) -> Self {
        if self == Self::PostgresUnits { Self::Postgres } else { self }
    }

    /// The name in results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pygmy => "pygmy",
            Self::Before => "pygmy-before",
            Self::Etcd => "etcd",
            Self::Postgres => "postgres",
            Self::PostgresUnits => "postgres-units",
            Self::Valkey => "valkey",
            Self::Hello => "hello",
        }
    }

    /// The name in documents.
    pub fn title(self) -> &'static str {
        match self {
            Self::Pygmy => "Pygmy",
            Self::Before => "the earlier Pygmy",
            Self::Etcd => "etcd",
            Self::Postgres => "PostgreSQL",
            Self::PostgresUnits => "PostgreSQL with unit rows",
            Self::Valkey => "Valkey",
            Self::Hello => "bare HTTP server",
        }
    }
}

/// The route of operations to Pygmy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Route {
    /// Directly to the nodes: reads to all nodes, writes to the leader.
    Direct,
    /// Directly to the nodes: reads and writes to all nodes.
    AnyNode,
    /// Through the facade.
    Facade,
}

/// What a phase measures. All but single operations go through the facade, with TLS and tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// Single operations without TLS, on this route to Pygmy.
    Operations(Route),
    /// Whole checkouts.
    Checkouts,
    /// Whole checkouts whose writes prefer replies without a body.
    MinimalCheckouts,
    /// Orders of a sales channel, each of a hold and a report.
    ChannelOrders,
    /// Channel orders of three calls, or reports of old ones.
    Channel(ChannelWork),
    /// Whole checkouts at a fixed rate, while many holds expire.
    Expiry,
    /// The sale of few units to many customers, through a fail-over.
    Drop,
}

/// What a sales channel sends, and to which store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChannelWork {
    /// Orders in a new store.
    New,
    /// Orders in a store that has many.
    Old,
    /// Orders with dated lines, in a new store with three locations.
    Branches,
    /// Returns of old orders.
    Returns,
    /// Orders in the old store, while a till resends old reports.
    Resend,
}

/// The purpose of one running copy of a system. All but the first have TLS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Instance {
    Operations,
    Checkouts,
    NewChannel,
    OldChannel,
    Branches,
}

impl Instance {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Operations => "operations",
            Self::Checkouts => "checkouts",
            Self::NewChannel => "channel",
            Self::OldChannel => "old-channel",
            Self::Branches => "branches",
        }
    }
}

impl Work {
    pub(crate) fn instance(self) -> Instance {
        match self {
            Self::Operations(_) => Instance::Operations,
            Self::Channel(ChannelWork::New) => Instance::NewChannel,
            Self::Channel(ChannelWork::Branches) => Instance::Branches,
            Self::Channel(_) => Instance::OldChannel,
            _ => Instance::Checkouts,
        }
    }

    pub(crate) fn is_channel(self) -> bool {
        matches!(self, Self::Channel(_))
    }

    /// Whether it needs the systems with TLS.
    pub(crate) fn is_secured(self) -> bool {
        !matches!(self, Self::Operations(_))
    }

    /// Whether it measures how many carts are sold in a second.
    pub(crate) fn sells_carts(self) -> bool {
        matches!(self, Self::Checkouts | Self::MinimalCheckouts | Self::ChannelOrders)
    }
}

/// One row of the table.
#[derive(Debug, Clone, Copy)]
pub struct Phase {
    /// The name in results and on the command line.
    pub name: &'static str,
    /// The name in the table.
    pub title: &'static str,
    /// The operations.
    pub mix: Mix,
    /// The number of clients. Each sends one operation at a time.
    pub clients: u32,
    /// What it measures.
    pub work: Work,
    /// The measured systems.
    pub systems: &'static [SystemName],
}

impl Phase {
    /// Whether it belongs to the comparison of both kinds of sale.
    pub(crate) fn compares_sales(&self) -> bool {
        self.work.is_channel() || self.work == Work::Checkouts
    }

    /// The name in a table that has several kinds of work.
    pub(crate) fn full_title(&self) -> String {
        format!("{}{}", if self.work == Work::Checkouts { "checkout: " } else { "" }, self.title)
    }

    /// Whether an earlier build takes part. It does in few phases, to keep a run short.
    pub(crate) fn compares_builds(&self) -> bool {
        self.work == Work::Checkouts
            || matches!(self.work.instance(), Instance::NewChannel | Instance::OldChannel)
            || ["get-64", "buy-64", "any-node-buy-64", "facade-buy-64"].contains(&self.name)
    }
}

/// The number of orders in a batch.
pub(crate) const BATCH: usize = 50;

const STORES: &[SystemName] = &[SystemName::Pygmy, SystemName::Etcd, SystemName::Postgres];
const PYGMY: &[SystemName] = &[SystemName::Pygmy];

/// All phases in the order of the table.
pub const PHASES: [Phase; 25] = [
    secured("checkout-64", "random items, 64 clients", Mix::Buy, 64, Work::Checkouts),
    secured(
        "hot-checkout-64",
        "one item is in each cart, 64 clients",
        Mix::Hot,
        64,
        Work::Checkouts,
    ),
    secured(
        "minimal-checkout-64",
        "random items, with `Prefer: return=minimal`",
        Mix::Buy,
        64,
        Work::MinimalCheckouts,
    ),
    secured(
        "channel-order-64",
        "random items, by the two calls of a channel",
        Mix::Buy,
        64,
        Work::ChannelOrders,
    ),
    secured(
        "branch-channel-64",
        "channel order: dated lines, three locations",
        Mix::Buy,
        64,
        Work::Channel(ChannelWork::Branches),
    ),
    secured(
        "channel-64",
        "channel order: new store",
        Mix::Buy,
        64,
        Work::Channel(ChannelWork::New),
    ),
    secured(
        "old-channel-64",
        "channel order: old store",
        Mix::Buy,
        64,
        Work::Channel(ChannelWork::Old),
    ),
    secured(
        "resend",
        "channel order: old store, while a till resends",
        Mix::Buy,
        64,
        Work::Channel(ChannelWork::Resend),
    ),
    secured(
        "hot-channel-64",
        "channel order: one item is in each cart",
        Mix::Hot,
        64,
        Work::Channel(ChannelWork::New),
    ),
    secured(
        "channel-1",
        "channel order: new store, 1 client",
        Mix::Buy,
        1,
        Work::Channel(ChannelWork::New),
    ),
    secured(
        "old-reports-16",
        "return of a random old order, 16 clients",
        Mix::Buy,
        16,
        Work::Channel(ChannelWork::Returns),
    ),
    secured("expiry", "holds expire together", Mix::Buy, 256, Work::Expiry),
    secured("drop", "a drop", Mix::Hot, 64, Work::Drop),
    phase("put-64", "put an item, 64 clients", Mix::Put, 64, Route::Direct, STORES),
    phase("get-64", "linearizable read, 64 clients", Mix::Get, 64, Route::Direct, STORES),
    phase("get-stale-64", "stale read, 64 clients", Mix::GetStale, 64, Route::Direct, STORES),
    phase("buy-1", "buy a random item, 1 client", Mix::Buy, 1, Route::Direct, STORES),
    phase("buy-64", "buy a random item, 64 clients", Mix::Buy, 64, Route::Direct, STORES),
    phase("buy-256", "buy a random item, 256 clients", Mix::Buy, 256, Route::Direct, STORES),
    phase("hot-64", "all buy the same item, 64 clients", Mix::Hot, 64, Route::Direct, STORES),
    phase("any-node-buy-64", "buy at any node, 64 clients", Mix::Buy, 64, Route::AnyNode, PYGMY),
    phase(
        "facade-get-64",
        "linearizable read through the facade, 64 clients",
        Mix::Get,
        64,
        Route::Facade,
        PYGMY,
    ),
    phase(
        "facade-buy-64",
        "buy through the facade, 64 clients",
        Mix::Buy,
        64,
        Route::Facade,
        PYGMY,
    ),
    phase(
        "batch-16",
        "atomic batches of 50 orders, 16 clients (orders/s)",
        Mix::Batch,
        16,
        Route::Direct,
        PYGMY,
    ),
    phase(
        "hello-64",
        "a bare HTTP server on one thread, 64 clients",
        Mix::Get,
        64,
        Route::Direct,
        &[SystemName::Hello],
    ),
];

const fn phase(
    name: &'static str,
    title: &'static str,
    mix: Mix,
    clients: u32,
    route: Route,
    systems: &'static [SystemName],
) -> Phase {
    Phase { name, title, mix, clients, work: Work::Operations(route), systems }
}

const fn secured(
    name: &'static str,
    title: &'static str,
    mix: Mix,
    clients: u32,
    work: Work,
) -> Phase {
    use SystemName::{Postgres, PostgresUnits, Pygmy, Valkey};
    let systems: &[SystemName] = match (work, mix) {
        (Work::Channel(ChannelWork::New), Mix::Hot) => &[Pygmy, Postgres, PostgresUnits, Valkey],
        (Work::Channel(ChannelWork::New), _) => &[Pygmy, Postgres, Valkey],
        (Work::Checkouts, Mix::Hot) => &[Pygmy, Postgres, PostgresUnits],
        (Work::Checkouts | Work::Channel(ChannelWork::Old), _) => &[Pygmy, Postgres],
        _ => PYGMY,
    };
    Phase { name, title, mix, clients, work, systems }
}
