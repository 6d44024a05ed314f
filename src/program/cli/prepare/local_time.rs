//! Dates, and times without an offset, which are those of the store's time zone.

use jiff::{
    civil::{Date, DateTime},
    tz::TimeZone,
};

use crate::{
    cli::{
        CommandError,
        args::{Command, DAYS_AGO, Journal, Sales},
    },
    client::{Client, request::GetTimeZone},
    server::time_zone::zone_of_machine,
};

/// The name of the store's zone, if it has one.
pub(in crate::cli) async fn zone_name(client: &Client) -> Result<Option<String>, CommandError> {
    match client.execute(GetTimeZone::new()).await {
        // A member that is not upgraded yet.
        Err(error) if error.refusal().is_some_and(|problem| problem.status == 404) => Ok(None),
        found => Ok(found?.time_zone),
    }
}

/// The store's zone, if it has one.
pub(in crate::cli) async fn zone(client: &Client) -> Result<Option<TimeZone>, CommandError> {
    let Some(name) = zone_name(client).await? else { return Ok(None) };
    TimeZone::get(&name).map(Some).map_err(|_| {
        CommandError::usage(format!(
            "this program does not know the store's time zone {name}; upgrade it"
        ))
    })
}

/// Replaces `today` and `yesterday` in the bounds of a period by their dates.
pub(in crate::cli) async fn resolve_days(command: &mut Command) -> Result<(), CommandError> {
    let (bounds, named_zone, remote) = match command {
        Command::Export(args) => {
            (vec![&mut args.from, &mut args.to], &args.time_zone, &args.remote)
        }
        Command::Losses(args) => {
            (vec![&mut args.from, &mut args.to], &args.time_zone, &args.reading.remote)
        }
        Command::Orders(args) => (
            vec![&mut args.from, &mut args.to, &mut args.sold_from, &mut args.sold_to],
            &args.time_zone,
            &args.reading.remote,
        ),
        Command::Journal(Journal { rows, reading, .. })
        | Command::Sales(Sales { rows, reading, .. }) => {
            (vec![&mut rows.from, &mut rows.to], &rows.time_zone, &reading.remote)
        }
        _ => return Ok(()),
    };
    for bound in bounds.into_iter().flatten() {
        let Some((days, _)) = (0..).zip(DAYS_AGO).find(|(_, name)| name == bound) else { continue };
        // The store refuses an unknown zone, and takes UTC if it has none.
        let zone = match named_zone {
            Some(name) => TimeZone::get(name).ok(),
            None => zone(&remote.client()?).await?,
        };
        let today = zone.unwrap_or(TimeZone::UTC).to_datetime(jiff::Timestamp::now()).date();
        *bound = today.saturating_sub(jiff::Span::new().days::<i64>(days)).to_string();
    }
    Ok(())
}

/// Refuses a report of the books by dates if their zone is not named, because the user may then
/// mean the zone of this machine, while the store would take UTC.
pub(in crate::cli) async fn check_dates(command: &Command) -> Result<(), CommandError> {
    let (bounds, named_zone, remote) = match command {
        Command::Export(args) => ([&args.from, &args.to], &args.time_zone, &args.remote),
        Command::Journal(Journal { rows, reading, .. })
        | Command::Sales(Sales { rows, reading, .. }) => {
            ([&rows.from, &rows.to], &rows.time_zone, &reading.remote)
        }
        _ => return Ok(()),
    };
    let is_date = |bound: &String| bound.parse::<Date>().is_ok() && !bound.contains(':');
    if named_zone.is_some() || !bounds.into_iter().flatten().any(is_date) {
        return Ok(());
    }
    let Some(here) = zone_of_machine() else { return Ok(()) };
    if zone_name(&remote.client()?).await?.is_some() {
        return Ok(());
    }
    Err(CommandError::usage(format!(
        "the store has no time zone, so a date may begin in {here} or in UTC. Name the zone once \
         with `pygmy policy set time_zone={here}`, or add --time-zone. Exports without a zone \
         have ended at midnight in UTC"
    )))
}

/// Gives the value of `--happened-at` its offset.
pub(in crate::cli) async fn resolve_flag(command: &mut Command) -> Result<(), CommandError> {
    let (time, reading) = match command {
        Command::Buy(args) => (&mut args.time, &args.writing.reading),
        Command::Stock(args) => (&mut args.fact.time, &args.writing.reading),
        Command::Cancel(args) => (&mut args.fact.time, &args.writing.write.reading),
        Command::Ship(args) => (&mut args.fact.time, &args.writing.write.reading),
        Command::Refund(args) => (&mut args.fact.time, &args.writing.write.reading),
        Command::Return(args) => (&mut args.fact.time, &args.writing.write.reading),
        Command::Receive(args) => (&mut args.time, &args.sheet.reading),
        Command::Count(args) => (&mut args.time, &args.sheet.reading),
        Command::Transfer(args) => (&mut args.time, &args.sheet.reading),
        _ => return Ok(()),
    };
    match &mut time.happened_at {
        Some(text) if as_local(text).is_some() => resolve(&reading.remote.client()?, [text]).await,
        _ => Ok(()),
    }
}

/// Gives an offset to the times without one. A store without a zone leaves it to this machine.
pub(in crate::cli) async fn resolve(
    client: &Client,
    times: impl IntoIterator<Item = &mut String>,
) -> Result<(), CommandError> {
    let mut local: Vec<&mut String> = times.into_iter().collect();
    local.retain(|text| as_local(text).is_some());
    if local.is_empty() {
        return Ok(());
    }
    let zone = zone(client).await?.unwrap_or_else(TimeZone::system);
    local.into_iter().try_for_each(|text| add_offset(text, &zone))
}

fn as_local(text: &str) -> Option<DateTime> {
    let has_offset = text.parse::<jiff::Timestamp>().is_ok();
    text.parse().ok().filter(|_| !has_offset && text.contains(':'))
}

fn add_offset(text: &mut String, zone: &TimeZone) -> Result<(), CommandError> {
    let Some(local) = as_local(text) else { return Ok(()) };
    let time = zone.to_ambiguous_timestamp(local).unambiguous().map_err(|_| {
        CommandError::usage(format!("the clocks change at {local}; add its offset, like +01:00"))
    })?;
    *text = time.to_string();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::parse_happened_at;

    fn in_berlin(text: &str) -> Option<String> {
        let mut time = parse_happened_at(text).ok()?;
        add_offset(&mut time, &TimeZone::get("Europe/Berlin").unwrap()).ok()?;
        Some(time)
    }

    #[test]
    fn only_unambiguous_time_is_accepted() {
        for text in ["2026-12-18 09:30", "2026-12-18T09:30:00", "2026-12-18T03:30:00-05:00"] {
            assert_eq!(in_berlin(text).unwrap(), "2026-12-18T08:30:00Z");
        }
        for text in ["2026-12-18", "09:30", "2026-10-25 02:30", "2026-03-29 02:30", ""] {
            assert_eq!(in_berlin(text), None, "{text}");
        }
    }
}
