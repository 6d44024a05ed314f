//! Where the hold and the order of a reference are bound.

use std::sync::Arc;

use super::Known;
use crate::{
    model::{Amendment, Author, ChannelOrder, LocationRefusal, Pickup},
    state::State,
};

impl Known<'_> {
    fn amendment<'a>(&self, state: &'a State) -> Option<&'a Amendment> {
        state.amendment(self.order.as_ref()?.id).map(|row| &**row)
    }

    /// The place of an open order. Otherwise that of what is put aside, or the order's last one.
    fn usual_place<'a>(&'a self, state: &'a State) -> Option<&'a Arc<str>> {
        let amendment = self.amendment(state);
        let last = amendment.and_then(|row| row.pickup_location.as_ref());
        if amendment.is_some_and(|row| !row.open.is_empty()) {
            return last;
        }
        let aside = self.aside.as_ref().and_then(|row| row.pickup_location());
        aside.or(last.filter(|name| state.locations().find(name).is_ok()))
    }

    /// A hold has only the units that its order lacks, so it cannot say whether an open order may
    /// move.
    pub(super) fn place_of_hold(
        &self,
        state: &State,
        request: &ChannelOrder,
        author: &Author,
    ) -> Result<Option<Pickup>, LocationRefusal> {
        let (locations, is_in_hand) = (state.locations(), request.is_in_hand);
        let location = match &request.pickup_location {
            Some(name) => locations.find_any(name.as_deref())?,
            None if is_in_hand && author.location.is_some() => {
                locations.find_any(author.location.as_deref())?
            }
            None => self.usual_place(state),
        };
        let open = self.amendment(state).filter(|row| !row.open.is_empty() && !is_in_hand);
        match open.map(|row| row.pickup_location.as_ref()).filter(|own| *own != location) {
            Some(Some(own)) => Err(LocationRefusal::CollectedAt(Arc::clone(own))),
            Some(None) => Err(LocationRefusal::InPool(())),
            None => Ok(location.map(|name| Pickup { is_in_hand, ..Pickup::at(name) })),
        }
    }

    /// The place of the order after a report. An old order may name a location that is removed.
    pub(super) fn place_of_order(
        &self,
        state: &State,
        request: &ChannelOrder,
    ) -> Result<Option<Arc<str>>, LocationRefusal> {
        let is_open = || self.amendment(state).is_some_and(|row| !row.open.is_empty());
        let location = match (&request.pickup_location, &self.hold) {
            (Some(Some(name)), _) if state.locations().may_have_had(name) => {
                state.locations().find(name).ok().or_else(|| self.usual_place(state))
            }
            (Some(name), _) => state.locations().find_any(name.as_deref())?,
            (None, Some(hold)) if !is_open() => hold.pickup_location(),
            (None, _) => self.usual_place(state),
        };
        Ok(location.cloned())
    }
}
