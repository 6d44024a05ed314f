//! What all facts share in the interface: channel, actor, unique reference, own time and location.

use std::sync::Arc;

use pygmy_client::api::{CreateToken, REFERENCE_BYTES_MAX};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::model::{
    Author, BookStock, Booking, ChangeOrder, Command, KeyClaim, LogTimeMs, OrderChange,
    ReservationChange, SourceFilter,
};

use crate::{errors::not_applied, validation::Validator};

/// Whether a text can be the name of a token or a channel.
pub(super) fn is_name(text: &str) -> bool {
    (1..=CreateToken::NAME_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

impl Validator {
    /// Checks the `channel` of the object at `place`.
    pub(super) fn check_channel(&mut self, name: Option<&str>, place: &str) {
        self.check_name(name, place, "channel");
    }

    /// The same for its `location`. `apply` checks that it exists.
    pub(super) fn check_location(&mut self, name: Option<&str>, place: &str) {
        self.check_name(name, place, "location");
    }

    pub(super) fn check_pickup(&mut self, name: Option<&str>, place: &str) {
        self.check_name(name, place, "pickup_location");
    }

    pub(super) fn check_name(&mut self, name: Option<&str>, place: &str, field: &str) {
        let detail = "must be 1 to 64 letters, digits, - or _";
        self.check(name.is_none_or(is_name), format_args!("{place}/{field}"), detail);
    }

    /// Checks the `reference` of the object at `place`.
    pub(super) fn check_reference(&mut self, text: Option<&str>, is_unique: bool, place: &str) {
        match text {
            Some(text) => {
                self.check_text(text, 1, REFERENCE_BYTES_MAX, format_args!("{place}/reference"))
            }
            None => self.check(
                !is_unique,
                format_args!("{place}/unique_reference"),
                "needs a `reference` in this request",
            ),
        }
    }

    /// Reads the `happened_at` of the object at `place`. `apply` compares it with log time.
    pub(super) fn happened_ms(&mut self, text: Option<&str>, place: &str) -> Option<LogTimeMs> {
        self.time_ms(text, place, "happened_at")
    }

    pub(super) fn time_ms(
        &mut self,
        text: Option<&str>,
        place: &str,
        field: &str,
    ) -> Option<LogTimeMs> {
        let time = text?.parse::<jiff::Timestamp>().ok();
        let detail = "must be a time with its offset, like 2026-12-18T09:30:00+01:00";
        self.check(time.is_some(), format_args!("{place}/{field}"), detail);
        Some(time?.as_millisecond().try_into().unwrap_or(0))
    }
}

/// Keeps a write within the channel of a confined author. `apply` does so for existing objects.
pub(super) fn confine(
    author: &Author,
    key: &mut Option<KeyClaim>,
    command: &mut Command,
) -> Result<(), ApiError> {
    let check = |named: &Option<String>| check_own(author, named.as_deref()).map_err(not_applied);
    match &*command {
        _ if !author.is_confined => return Ok(()),
        Command::Reserve(request) => check(&request.channel)?,
        Command::PlaceOrder(order) => check(&order.channel)?,
        Command::PlaceOrderOfBatch(one) => check(&one.order.channel)?,
        Command::PlaceOrders(batch) => {
            batch.orders.iter().try_for_each(|one| check(&one.order.channel))?
        }
        _ => {}
    }
    if author.is_clerk {
        confine_clerk(author, command).map_err(not_applied)?;
    }
    if author.is_shop {
        confine_shop(author, command).map_err(not_applied)?;
    }
    author.confine_keys(key, command);
    Ok(())
}

/// A token with a wrong channel would not find its shop's orders, and the shop would sell them
/// again. So it books nothing under that shop's name.
fn confine_shop(author: &Author, command: &Command) -> Result<(), ApiError> {
    let check = |reference: Option<&str>| match reference {
        Some(reference) if !author.owns(Some(reference)) => {
            let own = author.channel.as_deref().unwrap_or_default();
            let detail = format!(
                "This token is for the shop {own}, so its references begin with `{own}:`, unlike \
                 {reference:?}. Create a token whose channel is the name of this shop."
            );
            Err(ApiError::new(Code::Forbidden, detail))
        }
        _ => Ok(()),
    };
    match command {
        Command::Reserve(request) => check(request.reference.as_deref()),
        Command::PlaceOrder(order) => check(order.reference.as_deref()),
        Command::PlaceOrderOfBatch(one) => check(one.order.reference.as_deref()),
        Command::PlaceOrders(batch) => {
            batch.orders.iter().try_for_each(|one| check(one.order.reference.as_deref()))
        }
        Command::ConfirmCharged(confirm) => check(confirm.reference.as_deref()),
        Command::ChangeReservationIf { change: ReservationChange::Confirm(confirm), .. } => {
            check(confirm.reference.as_deref())
        }
        Command::ChangeOrder(ChangeOrder {
            change: OrderChange::Patch { reference: Some(reference), .. },
            ..
        }) => check(reference.as_deref()),
        Command::ChannelOrder(request) => check(Some(&request.reference)),
        _ => Ok(()),
    }
}

fn confine_clerk(author: &Author, command: &Command) -> Result<(), ApiError> {
    match command {
        Command::ChangeStock(change) | Command::ChangeStockOfSku { change, .. } => {
            check_place(author, change.fact.location.as_deref())
        }
        Command::BookStock(request) => confine_sheet(author, request),
        Command::SetCountPart(part) => check_place(author, Some(&part.location)),
        Command::ChangeOrder(request) => check_place(author, request.location.as_deref()),
        Command::Reserve(request) if request.pickup_location.is_none() => Err(ApiError::new(
            Code::Forbidden,
            "A clerk puts only the goods of the own location aside. Add `pickup_location`.",
        )),
        Command::Reserve(request) => check_place(author, request.pickup_location.as_deref()),
        _ => Ok(()),
    }
}

/// Keeps a sheet at the location of a clerk. A transfer may begin or end there.
pub(super) fn confine_sheet(author: &Author, request: &BookStock) -> Result<(), ApiError> {
    if let Booking::Transfer { to, .. } = &request.booking
        && check_place(author, Some(to)).is_ok()
    {
        return Ok(());
    }
    let named = request.lines.keys().map(|(_, location)| location.as_deref());
    named.chain([request.fact.location.as_deref()]).try_for_each(|name| check_place(author, name))
}

/// Refuses a clerk at another location than that of the token.
pub(super) fn check_place(author: &Author, named: Option<&str>) -> Result<(), ApiError> {
    match author.location.as_deref().zip(named) {
        Some((own, named)) if author.is_clerk && own != named => Err(ApiError::new(
            Code::Forbidden,
            format!("This token is for the goods at {own} only, and not for those at {named}."),
        )),
        _ => Ok(()),
    }
}

/// Keeps a read at the location of a clerk.
pub(super) fn confine_location(
    author: &Author,
    location: &mut Option<Arc<str>>,
) -> Result<(), ApiError> {
    check_place(author, location.as_deref())?;
    if author.is_clerk {
        location.clone_from(&author.location);
    }
    Ok(())
}

/// Keeps a listing within the channel of a confined author, unless it has only the promises that
/// are open at the author's location, or a reference of the author's shop.
pub(super) fn confine_filter(
    author: &Author,
    filter: &mut SourceFilter,
    (pickup_location, reference): (Option<&Arc<str>>, Option<&str>),
) -> Result<(), ApiError> {
    if author.serves(pickup_location) || author.owns(reference) {
        return Ok(());
    }
    check_own(author, filter.channel.as_deref())?;
    if author.is_confined {
        filter.channel = author.channel.as_ref().map(Arc::clone);
    }
    Ok(())
}

fn check_own(author: &Author, named: Option<&str>) -> Result<(), ApiError> {
    if named.is_none() || author.sees(named) {
        return Ok(());
    }
    let own = author.channel.as_deref().unwrap_or_default();
    Err(ApiError::new(
        Code::Forbidden,
        format!("This token is for the channel {own} only. Leave out `channel`."),
    ))
}
