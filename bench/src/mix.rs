//! Operations, and the mixes that a run consists of.

use clap::ValueEnum;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The number of the first item. Far above those of any catalog, because a benchmark must not
/// change the items of a store.
const FIRST_ITEM: u64 = 1_000_000_001;

/// The share of each kind of operation in [`Mix::Shop`], in percent.
const SHOP: [(Kind, u32); 4] =
    [(Kind::GetStale, 60), (Kind::Get, 20), (Kind::Buy, 15), (Kind::Put, 5)];

/// A kind of operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// An order of one unit of an item, with an idempotency key.
    Buy,
    /// A replacement of an item, with more stock than a run sells.
    Put,
    /// A linearizable read of an item.
    Get,
    /// A stale read of an item.
    GetStale,
    /// A read of an item that reflects every earlier read and write of its client.
    GetSession,
    /// An atomic batch of orders, each of one unit of an item and with an idempotency key.
    Batch,
}

impl Kind {
    /// The name in results.
    pub fn name(self) -> &'static str {
        match self {
            Self::Buy => "buy",
            Self::Put => "put",
            Self::Get => "get",
            Self::GetStale => "get-stale",
            Self::GetSession => "get-session",
            Self::Batch => "batch",
        }
    }

    /// Whether the operation is a write.
    pub fn is_write(self) -> bool {
        matches!(self, Self::Buy | Self::Put | Self::Batch)
    }
}

/// The operations of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Mix {
    /// Orders, each of one unit of a random item
    Buy,
    /// Orders, all of the same item
    Hot,
    /// Replacements of random items
    Put,
    /// Linearizable reads of random items
    Get,
    /// Stale reads of random items
    GetStale,
    /// Session reads of random items
    GetSession,
    /// 60 % stale reads, 20 % linearizable reads, 15 % orders, 5 % puts
    Shop,
    /// Atomic batches of orders
    Batch,
}

impl Mix {
    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Buy => "buy",
            Self::Hot => "hot",
            Self::Put => "put",
            Self::Get => "get",
            Self::GetStale => "get-stale",
            Self::GetSession => "get-session",
            Self::Shop => "shop",
            Self::Batch => "batch",
        }
    }

    /// The kinds of operation in the mix.
    pub fn kinds(self) -> Vec<Kind> {
        match self {
            Self::Buy | Self::Hot => vec![Kind::Buy],
            Self::Put => vec![Kind::Put],
            Self::Get => vec![Kind::Get],
            Self::GetStale => vec![Kind::GetStale],
            Self::GetSession => vec![Kind::GetSession],
            Self::Shop => SHOP.iter().map(|(kind, _)| *kind).collect(),
            Self::Batch => vec![Kind::Batch],
        }
    }

    /// The kind at a percentile from 0 to 99.
    fn kind_at(self, percentile: u32) -> Kind {
        let mut end = 0;
        if self == Self::Shop {
            for (kind, share) in SHOP {
                end += share;
                if percentile < end {
                    return kind;
                }
            }
        }
        self.kinds()[0]
    }
}

/// The items of a run, whose numbers have no gaps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Items {
    /// The number of items.
    pub count: u32,
}

impl Items {
    /// The item number at a position from 0 to `count - 1`.
    pub fn id(self, position: u32) -> u64 {
        FIRST_ITEM + u64::from(position)
    }
}

/// An operation to perform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation<'a> {
    /// The kind.
    pub kind: Kind,
    /// Its item; for a batch, one for each order.
    pub items: &'a [u64],
    /// Unique within the session. Idempotency keys contain it.
    pub number: u64,
}

impl Operation<'_> {
    /// The only or first item.
    pub fn item(&self) -> u64 {
        self.items[0]
    }
}

/// Chooses the operations of one client. The same seed gives the same operations.
#[derive(Debug)]
pub struct Picker {
    mix: Mix,
    items: Items,
    batch: usize,
    random: ChaCha8Rng,
    number: u64,
    chosen: Vec<u64>,
}

impl Picker {
    /// The picker of one client.
    pub fn new(mix: Mix, items: Items, batch: usize, seed: u64, client: u32) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(client.into());
        Self { mix, items, batch, random, number: 0, chosen: Vec::new() }
    }

    /// The next operation.
    pub fn pick(&mut self) -> Operation<'_> {
        let kind = match self.mix {
            Mix::Shop => self.mix.kind_at(self.random.random_range(0..100)),
            one => one.kind_at(0),
        };
        self.pick_of(kind)
    }

    /// The next operation, of the given kind.
    pub(crate) fn pick_of(&mut self, kind: Kind) -> Operation<'_> {
        let count = if kind == Kind::Batch { self.batch } else { 1 };
        self.chosen.clear();
        for _ in 0..count {
            let position = match self.mix {
                Mix::Hot => 0,
                _ => self.random.random_range(0..self.items.count),
            };
            self.chosen.push(self.items.id(position));
        }
        self.number += 1;
        Operation { kind, items: &self.chosen, number: self.number }
    }
}
