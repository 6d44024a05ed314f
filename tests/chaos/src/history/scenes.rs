//! Scenes: short stories of a stock that several systems sell, each with items of its own.

use super::{ItemId, Lines, LogIndex};

/// The lowest number of an item of a scene.
pub const SCENE_ITEM_MIN: ItemId = 2_000_000;

impl Lines {
    /// Whether they have an item of a scene.
    pub fn are_of_scene(self) -> bool {
        self.as_slice().iter().any(|line| line.item >= SCENE_ITEM_MIN)
    }
}

/// What happens in a scene.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Plot {
    /// Some units of an order are cancelled, and its shipping and a line are refunded.
    Refunds,
    /// A till and a marketplace sell reserved units.
    RecordedSales,
    /// Two confirmations of an expired reservation compete with a new order.
    LatePayment,
    /// A sale is reported several times without a key, and an item is changed by its SKU.
    OwnNames,
    /// A shipment with counted and uncounted goods is taken back.
    Unshipping,
    /// The ledger is exported for the time in which an item has changed.
    LedgerSpan,
    /// A delivery, a dated count, sales of a till and returns are each sent under several keys.
    LateFacts,
    /// Goods are moved, kept back, sold and counted at three locations, and one joins the pool.
    Locations,
    /// An order of another system is held, and reported twice and out of sequence.
    ChannelOrder,
}

impl Plot {
    /// The plots of a run. Only orders that commit their units have shipments and locations.
    pub fn all(commits: bool) -> impl Iterator<Item = Self> {
        [Self::Refunds, Self::RecordedSales, Self::LatePayment, Self::OwnNames, Self::LedgerSpan]
            .into_iter()
            .chain(commits.then_some(Self::Unshipping))
            .chain([Self::LateFacts])
            .chain(commits.then_some(Self::Locations))
            .chain(commits.then_some(Self::ChannelOrder))
    }
}

/// The replies in one scene.
#[derive(Debug, Clone)]
pub struct Scene {
    /// What was sent.
    pub plot: Plot,
    /// Its item, which costs 1,000 cents at first. The next number is free for a second one.
    pub item: ItemId,
    /// The units that its requests are about: at least 3.
    pub units: i64,
    /// The further units that the item has at first.
    pub spare: i64,
    /// The replies. They end early if a request got no outcome.
    pub answers: Vec<Answer>,
}

/// The outcome of a request in a scene.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The name of the step. Equal requests that compete share it.
    pub step: &'static str,
    /// The log index.
    pub index: LogIndex,
    /// The body as JSON, with the HTTP status in the further field `http`.
    pub body: String,
}
