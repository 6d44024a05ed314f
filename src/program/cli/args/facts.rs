//! The flags that facts share: reference, time, location, channel and actor.

use clap::Args;
use jiff::{Timestamp, fmt::temporal::Pieces};

use crate::client::SourceFilter;

#[derive(Debug, Args)]
pub(in crate::cli) struct Fact {
    /// Your reference, for example the number of a receipt, a parcel or a payment
    #[arg(long)]
    reference: Option<String>,
    /// Book it only once for this --reference [default: true]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", requires = "reference")]
    unique_reference: Option<bool>,
    #[command(flatten)]
    pub(in crate::cli) time: FactTime,
    #[command(flatten)]
    place: FactPlace,
}

impl Fact {
    /// The values of `reference`, `unique_reference`, `happened_at` and `location` in a request.
    pub(in crate::cli) fn into_fields(
        self,
    ) -> (Option<String>, Option<bool>, Option<String>, Option<String>) {
        (self.reference, self.unique_reference, self.time.happened_at, self.place.location)
    }
}

#[derive(Debug, Args)]
pub(in crate::cli) struct FactTime {
    /// When it has happened: 2026-12-18T09:30:00+01:00, or '2026-12-18 09:30' in the time zone of
    /// the store [default: now; for a counted file, when it was saved]
    #[arg(long, value_name = "TIME", value_parser = parse_happened_at)]
    pub(in crate::cli) happened_at: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct SalesChannel {
    /// Sales channel, for example town [default: that of the token]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) channel: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct FactPlace {
    /// Location of the goods, in a store with several [default: that of the token]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) location: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Pickup {
    /// Take the goods of this location, where the customer gets them [default: those of the pool]
    #[arg(long, value_name = "NAME")]
    pub(in crate::cli) pickup_location: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Source {
    #[command(flatten)]
    author: Author,
    /// Only what belongs to this location
    #[arg(long, value_name = "NAME")]
    location: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct Author {
    /// Only what the token with this name has written
    #[arg(long, value_name = "NAME")]
    actor: Option<String>,
    /// Only what belongs to this sales channel
    #[arg(long, value_name = "NAME")]
    channel: Option<String>,
}

impl From<Source> for SourceFilter {
    fn from(Source { author, location }: Source) -> Self {
        let mut filter = Self::from(author);
        filter.location = location;
        filter
    }
}

impl From<Author> for SourceFilter {
    fn from(Author { actor, channel }: Author) -> Self {
        let mut filter = Self::default();
        (filter.actor, filter.channel) = (actor, channel);
        filter
    }
}

/// Parses a time. One with an offset is formatted in UTC, and any other stays without an offset
/// until the store has named its zone. A date alone is refused, because the hour decides whether a
/// count has seen a sale.
pub(in crate::cli) fn parse_happened_at(text: &str) -> Result<String, &'static str> {
    if text == "now" {
        return Ok(Timestamp::now().to_string());
    }
    if let Ok(time) = text.parse::<Timestamp>() {
        return Ok(time.to_string());
    }
    Pieces::parse(text)
        .ok()
        .filter(|pieces| pieces.offset().is_none() && pieces.time_zone_annotation().is_none())
        .and_then(|pieces| Some(pieces.date().to_datetime(pieces.time()?).to_string()))
        .ok_or("write a date with a time, like '2026-12-18 09:30' or 2026-12-18T08:30:00Z")
}
