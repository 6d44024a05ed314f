//! Builders of commands that name a pickup location.

use pygmy_storage::model::{ChangeOrder, ChannelOrder, Command, OrderChange, Reserve};

use super::reserve;

pub(super) fn put_aside(item: u64, place: Option<&str>, units: u64, ttl_ms: u64) -> Command {
    let Command::Reserve(plain) = reserve(&[(item, units)], ttl_ms) else { unreachable!() };
    Command::Reserve(Reserve { pickup_location: place.map(Into::into), ..plain })
}

pub(super) fn patch_place(order: u64, place: Option<&str>) -> Command {
    let patch = OrderChange::Patch { label: None, metadata: None, customer: None, reference: None };
    let mut request = ChangeOrder::new(order, None, patch);
    request.pickup_location = Some(place.map(Into::into));
    Command::ChangeOrder(request)
}

pub(super) fn with(mut call: Command, change: impl FnOnce(&mut ChannelOrder)) -> Command {
    let Command::ChannelOrder(request) = &mut call else { unreachable!() };
    change(request);
    call
}
