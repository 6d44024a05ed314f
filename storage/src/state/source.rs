//! The source of the current entry. Each new record gets it here, so no command can forget it.

use std::sync::Arc;

use super::State;
use crate::{
    disk::level::FACTS,
    model::{
        Author, Command, Item, ItemId, LedgerRow, LogIndex, Order, OrderId, ReservationId, Source,
        StockReason,
    },
    packed::CHUNK_ROWS,
};

#[derive(Debug, Clone, Default)]
pub(super) struct Current {
    whole: Source,
    /// The order that the entry places or changes.
    order: Option<OrderId>,
    /// Whether the next row of the change history would inherit it.
    is_inherited: bool,
    /// The log index of the last row there that has a source.
    written_at: Option<LogIndex>,
    /// The source of that row. The next one is mostly the same, and shares its memory.
    written: Arc<Source>,
}

impl State {
    pub(crate) fn source(&self) -> &Source {
        &self.source.whole
    }

    /// Sets the source of the next records, and returns that of the last ones.
    pub(crate) fn set_source(&mut self, source: Source) -> Source {
        self.source.is_inherited = false;
        std::mem::replace(&mut self.source.whole, source)
    }

    pub(crate) fn set_current_order(&mut self, order: Option<OrderId>) -> Option<OrderId> {
        std::mem::replace(&mut self.source.order, order)
    }

    /// The location whose shelves the current fact moves.
    pub(crate) fn location(&self) -> &Arc<str> {
        self.source().shelf()
    }

    /// Books a part of the current fact, at its own location if it has one.
    pub(crate) fn at<R>(
        &mut self,
        location: Option<&Arc<str>>,
        book: impl FnOnce(&mut Self) -> R,
    ) -> R {
        let Some(location) = location else { return book(self) };
        let before = self.source.whole.location.replace(Arc::clone(location));
        self.source.is_inherited = false;
        let result = book(self);
        (self.source.whole.location, self.source.is_inherited) = (before, false);
        result
    }

    /// The source for a row of the change history, unless it inherits that of the row before.
    /// `channel` replaces that of the entry.
    #[inline]
    pub(super) fn source_of_change(
        &mut self,
        channel: Option<&Option<Arc<str>>>,
    ) -> Option<Arc<Source>> {
        let (index, begins_chunk) =
            (self.applied(), self.changes.next().is_multiple_of(CHUNK_ROWS));
        let Current { whole, is_inherited, written_at, written, .. } = &mut self.source;
        let other = channel.filter(|channel| **channel != whole.channel);
        if std::mem::replace(is_inherited, other.is_none()) && other.is_none() && !begins_chunk {
            return None;
        }
        let (actor, channel) = (&whole.actor, other.unwrap_or(&whole.channel));
        if actor.is_none()
            && channel.is_none()
            && whole.happened_ms.is_none()
            && whole.location.is_none()
            && *written_at != index
        {
            return None;
        }
        *written_at = index;
        self.orders.note_source();
        if (&written.actor, &written.channel, &written.location)
            != (actor, channel, &whole.location)
        {
            *written = Arc::new(Source {
                actor: actor.clone(),
                channel: channel.clone(),
                happened_ms: None,
                location: whole.location.clone(),
            });
        }
        Some(Arc::clone(written))
    }

    /// A row of the ledger for the current entry.
    pub(crate) fn ledger_row(&self, item: ItemId, delta: i64, reason: StockReason) -> LedgerRow {
        LedgerRow {
            item,
            delta,
            reason,
            reference: None,
            index: self.index(),
            at_ms: self.log_time_ms(),
            order: self.source.order,
            source: self.source().clone(),
            counted: None,
            shelf: None,
            other_location: None,
        }
    }

    /// Whether the last count of an item has seen the fact of the current entry.
    pub(crate) fn is_before_count(&self, item: &Item) -> bool {
        self.source().happened_ms.is_some_and(|ms| Some(ms) < item.counted_at(self.location()))
    }

    /// Adds the row by which a late report explains a difference of the last count.
    pub(crate) fn correct_count(&mut self, item: &Item, delta: i64) {
        let mut row = self.ledger_row(item.id, delta, StockReason::Count);
        row.source.happened_ms = item.counted_at(self.location());
        self.catalog.push_ledger(row);
    }

    /// Dates a movement of units that stay sold, for a count that is reported later.
    pub(crate) fn note_shelf(&mut self, item: ItemId, units: i128, happened_ms: Option<u64>) {
        if units != 0 && self.level() >= FACTS {
            let mut row = self.ledger_row(item, 0, StockReason::Correction);
            (row.shelf, row.source.happened_ms) = (i64::try_from(units).ok(), happened_ms);
            self.catalog.push_ledger(LedgerRow { order: None, ..row });
        }
    }

    /// Adds a row that only the ledger of a shelf lists, because the item's has booked the sale.
    pub(crate) fn note_sold_units(&mut self, item: ItemId, units: i128, reason: StockReason) {
        if units != 0 {
            let shelf = i64::try_from(units).ok();
            self.catalog.push_ledger(LedgerRow { shelf, ..self.ledger_row(item, 0, reason) });
        }
    }

    pub(crate) fn channel_of_hold(&self, id: ReservationId) -> Option<&Arc<str>> {
        self.holds.all().get(&id)?.source.channel.as_ref()
    }

    /// The channel of a command that changes no order.
    pub(crate) fn channel_of(&self, command: &Command, author: &Author) -> Option<Arc<str>> {
        let named = match command {
            Command::Reserve(request) => request.channel.as_deref(),
            _ => command.new_order().and_then(|order| order.channel.as_deref()),
        };
        let inherited = || command.reservation().and_then(|id| self.channel_of_hold(id));
        named.map(Arc::from).or_else(|| inherited().or(author.channel.as_ref()).cloned())
    }

    /// Whether an order with the reference of a command is the same sale. Channels number their
    /// sales independently. A sale without a channel may have been reported before the shop had
    /// channels.
    pub(crate) fn is_same_sale(&self, command: &Command, author: &Author, order: &Order) -> bool {
        if matches!(command, Command::ChannelOrder(_))
            && (order.is_stock_only || order.imported.is_some())
        {
            // An imported order has moved no stock.
            return order.is_stock_only;
        }
        let is_credit = command.new_order().is_some_and(|new| new.credit.is_some());
        let is_reported = command.new_order().is_some_and(|new| new.recorded.is_some());
        is_credit == order.credit.is_some()
            && match (self.channel_of(command, author), &order.source.channel) {
                (Some(new), Some(old)) => new == *old,
                (Some(_), None) if author.is_confined || is_reported => {
                    order.is_recorded || order.imported.is_some()
                }
                _ => true,
            }
    }
}
