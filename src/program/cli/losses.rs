//! `pygmy losses`: the units that were written off, by reason and location.

use super::{CommandError, CommandOutput, Exit, args::Losses, text::show};
use crate::client::request::{GetLosses, JournalFilter};

pub(super) async fn losses(args: Losses) -> Result<CommandOutput, CommandError> {
    let mut filter = JournalFilter::default();
    (filter.from, filter.to, filter.time_zone) = (args.from, args.to, args.time_zone);
    filter.source.location = args.location;
    let client = args.reading.remote.client_for_long_read()?;
    let losses = client.execute(GetLosses::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&losses, Exit::Ok));
    }
    let rows = losses.rows.into_iter().map(|row| {
        vec![row.reason, row.location, row.write_offs.to_string(), row.units.to_string()]
    });
    let headings = ["reason", "location", "#write-offs", "#units"];
    Ok(CommandOutput::ok(show::sparse_table(&headings, &[], rows)))
}
