//! The source of the current entry. Each new record gets it here, so no command can forget it.

use std::sync::Arc;

use super::State;
use crate::{
    disk::level::PRESENT_REFERENCE,
    model::{Author, Command, LogIndex, Order, ReservationId, Source},
    packed::CHUNK_ROWS,
};

#[derive(Debug, Clone, Default)]
pub(super) struct Current {
    whole: Source,
    /// Replaces its location in the change history, for a fact that has several.
    label: Option<Arc<str>>,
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

    /// Makes the next row of the change history name its source, even if it could inherit it. The
    /// hash of a row tells the two apart, so each call is part of the format.
    pub(crate) fn restate_source(&mut self) {
        self.source.is_inherited = false;
    }

    /// Whether the next row of the change history names a location.
    pub(crate) fn changes_have_location(&self) -> bool {
        self.source.label.is_some() || self.source().location.is_some()
    }

    /// Lists some changes under a location of their own. That moves no unit there.
    pub(crate) fn label_changes<R>(
        &mut self,
        location: Option<&Arc<str>>,
        change: impl FnOnce(&mut Self) -> R,
    ) -> R {
        let Some(location) = location else { return change(self) };
        let before = self.source.label.replace(Arc::clone(location));
        self.restate_source();
        let result = change(self);
        self.source.label = before;
        self.restate_source();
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
        let Current { whole, is_inherited, written_at, written, label } = &mut self.source;
        let other = channel.filter(|channel| **channel != whole.channel);
        if std::mem::replace(is_inherited, other.is_none()) && other.is_none() && !begins_chunk {
            return None;
        }
        let (actor, channel) = (&whole.actor, other.unwrap_or(&whole.channel));
        let location = if label.is_some() { &*label } else { &whole.location };
        if actor.is_none()
            && channel.is_none()
            && whole.happened_ms.is_none()
            && location.is_none()
            && *written_at != index
        {
            return None;
        }
        *written_at = index;
        self.orders.note_source();
        if (&written.actor, &written.channel, &written.location) != (actor, channel, location) {
            *written = Arc::new(Source {
                actor: actor.clone(),
                channel: channel.clone(),
                happened_ms: None,
                location: location.clone(),
            });
        }
        Some(Arc::clone(written))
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

    /// The reference by which a shop has an order, if `present` is the one that it has now.
    pub(crate) fn deciding_reference<'a>(
        &self,
        order: &'a Order,
        present: Option<&'a str>,
    ) -> Option<&'a str> {
        if self.level() >= PRESENT_REFERENCE { present } else { order.reference.as_deref() }
    }

    /// Whether an author may change an order with this present reference.
    pub(crate) fn is_order_of(
        &self,
        author: &Author,
        order: &Order,
        present: Option<&str>,
    ) -> bool {
        match self.level() >= PRESENT_REFERENCE {
            true => author.has_order(&order.source, present),
            false => author.has(&order.source, order.reference.as_deref()),
        }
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
        let present = command.unique_reference().map(|(reference, _)| reference);
        is_credit == order.credit.is_some()
            && match (self.channel_of(command, author), &order.source.channel) {
                _ if author.owns(self.deciding_reference(order, present)) => true,
                (Some(new), Some(old)) => new == *old,
                (Some(_), None) if author.is_confined || is_reported => {
                    order.is_recorded || order.imported.is_some()
                }
                _ => true,
            }
    }
}
