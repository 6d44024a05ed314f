//! `pygmy receive` and `pygmy count`: book the units of a file.
//!
//! One request is atomic. A longer file is checked whole by dry runs, and then booked in parts. The
//! store books each item once for a reference, so a second run continues the first without a key.

mod file;
mod report;

use indicatif::{ProgressBar, ProgressFinish};
use jiff::Timestamp;
use pygmy_table::stock::Purpose;

use crate::{
    api::{StockReport, StockSheet},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Count, Receive, Sheet},
        no,
    },
    client::{
        Client, ClientError,
        request::{BookStock, RequestError},
    },
};

pub(in crate::cli) async fn receive(args: Receive) -> Result<CommandOutput, CommandError> {
    book(Purpose::Delivery, args.reference, args.sheet).await
}

pub(in crate::cli) async fn count(args: Count) -> Result<CommandOutput, CommandError> {
    book(Purpose::Count, args.reference, args.sheet).await
}

async fn book(
    purpose: Purpose,
    reference: Option<String>,
    args: Sheet,
) -> Result<CommandOutput, CommandError> {
    let (is_count, given_time) = (purpose == Purpose::Count, args.time.happened_at.as_deref());
    let (client, file) = (args.reading.remote.client()?, file::read(&args, purpose)?);
    let mut lines = file::add_up(&file.rows);
    let is_derived = is_count && reference.is_none();
    let time = given_time.map_or_else(|| file::saved_at(&args.file), str::to_owned);
    let reference =
        reference.or_else(|| is_derived.then(|| file::derived_reference(&lines, &time)));
    lines.sort_by_key(|line| line.row);
    let mut parts = file::split(lines);
    // Otherwise a later part would undo the sales since the first one.
    let now = (is_count && parts.len() > 1).then(|| Timestamp::now().to_string());
    let happened_at = given_time.map(str::to_owned).or(now);
    for part in &mut parts {
        (part.reference, part.happened_at) = (reference.clone(), happened_at.clone());
    }
    if parts.len() > 1 && !args.dry_run {
        send(&client, &parts, purpose, true).await?;
    }
    let of_saved_file = reference.as_deref().filter(|_| is_derived && given_time.is_none());
    let mut whole = send(&client, &parts, purpose, args.dry_run).await.map_err(|mut error| {
        if let Some(reference) = of_saved_file.filter(|_| error.exit == Exit::Unknown) {
            error.message += &format!(". If the file is saved again, add --reference {reference}");
        }
        error
    })?;
    let mut notes = report::file_notes(&file);
    notes.extend_from_slice(&whole.notes);
    if args.reading.json {
        whole.columns = file.columns;
        whole.notes.extend(file.notes);
        return Ok(CommandOutput::json(&whole, Exit::Ok));
    }
    let text = if report::is_repeated(&whole) {
        report::repeated(&reference.unwrap_or_default(), is_derived)
    } else {
        notes.extend((is_count && given_time.is_none()).then(|| report::UNDATED.to_owned()));
        report::summary(&whole, purpose, reference.as_deref())
    };
    Ok(CommandOutput { text, note: Some(notes.join("\n")), exit: Exit::Ok })
}

async fn send(
    client: &Client,
    parts: &[StockSheet],
    purpose: Purpose,
    dry_run: bool,
) -> Result<StockReport, CommandError> {
    let progress = ProgressBar::new(parts.len() as u64).with_finish(ProgressFinish::AndClear);
    let request = if purpose == Purpose::Count { BookStock::count } else { BookStock::delivery };
    let mut whole = StockReport::default();
    for part in parts {
        match client.execute(request(part).dry_run(dry_run)).await {
            Ok(reply) => report::merge(&mut whole, reply),
            Err(error) => return Err(failure(error, dry_run, whole.lines.len())),
        }
        progress.inc(1);
    }
    whole.lines.sort_by_key(|line| line.item);
    whole.dry_run = dry_run;
    Ok(whole)
}

/// The error of a request after those for `done` items.
fn failure(error: RequestError, dry_run: bool, done: usize) -> CommandError {
    let cause = match ClientError::from(error) {
        ClientError::OutcomeUnknown { last, .. } if dry_run => {
            let message = format!("cannot check the file ({last}); nothing was changed. Retry");
            return CommandError { message, exit: Exit::Unavailable };
        }
        ClientError::OutcomeUnknown { last, .. } => {
            format!("the file may or may not be booked ({last})")
        }
        error if !dry_run && done > 0 => {
            let why = error.to_string().replace(" Nothing was changed.", "");
            format!("only the first {done} items are booked: {why}")
        }
        // Its detail names the rows of the file, and its pointers those of the request.
        ClientError::Refused(problem) if problem.status == 404 => return no(problem.detail),
        error => return error.into(),
    };
    let cause = cause.trim_end_matches('.');
    let message = format!("{cause}. Run the same command again: it books no item twice");
    CommandError { message, exit: Exit::Unknown }
}
