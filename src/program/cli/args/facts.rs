//! The flags that facts share: reference, time, location, channel and actor.

use clap::Args;
use jiff::{Timestamp, fmt::temporal::Pieces, tz::TimeZone};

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
    time: FactTime,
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
    /// this machine [default: now; for a counted file, when it was saved]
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

/// Parses a time, and formats it in UTC.
pub(in crate::cli) fn parse_happened_at(text: &str) -> Result<String, &'static str> {
    parse_in(text, &TimeZone::system()).map(|time| time.to_string())
}

/// A date alone is refused, because the hour decides whether a count has seen a sale.
fn parse_in(text: &str, zone: &TimeZone) -> Result<Timestamp, &'static str> {
    if text == "now" {
        return Ok(Timestamp::now());
    }
    text.parse().or_else(|_| {
        let local = Pieces::parse(text)
            .ok()
            .filter(|pieces| pieces.offset().is_none() && pieces.time_zone_annotation().is_none())
            .and_then(|pieces| Some(pieces.date().to_datetime(pieces.time()?)))
            .ok_or("write a date with a time, like '2026-12-18 09:30' or 2026-12-18T08:30:00Z")?;
        let time = zone.to_ambiguous_timestamp(local).unambiguous();
        time.map_err(|_| "the clocks change at this time; add its offset, like +01:00")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unambiguous_time_is_accepted() {
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        for text in ["2026-12-18 09:30", "2026-12-18T09:30:00", "2026-12-18T03:30:00-05:00"] {
            assert_eq!(parse_in(text, &zone).unwrap().to_string(), "2026-12-18T08:30:00Z");
        }
        for text in ["2026-12-18", "09:30", "2026-10-25 02:30", "2026-03-29 02:30", ""] {
            assert!(parse_in(text, &zone).is_err(), "{text}");
        }
    }
}
