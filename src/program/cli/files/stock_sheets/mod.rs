//! `pygmy receive`, `count`, `transfer` and `safety-stock`: book the units of a file.
//!
//! One request is atomic. A longer file is checked whole by dry runs, and then booked in parts. The
//! store books each item once for a reference, so a second run continues the first without a key.

mod file;
mod report;

use indicatif::{ProgressBar, ProgressFinish};
use jiff::Timestamp;
use pygmy_table::stock::{Purpose, StockFile};

use crate::{
    api::{self, StockReport, StockSheet},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Count, Receive, SafetyStock, Sheet, Transfer},
        no,
    },
    client::{
        Client, ClientError,
        request::{BookStock, BookTransfer, ListLocations, RequestError},
    },
};

/// What a command says about all of its lines.
struct Booking {
    purpose: Purpose,
    reference: Option<String>,
    happened_at: Option<String>,
    location: Option<String>,
    /// For a transfer: its request without lines, reference and time.
    route: Option<api::Transfer>,
}

impl Booking {
    fn new(purpose: Purpose, location: Option<String>) -> Self {
        Self { purpose, reference: None, happened_at: None, location, route: None }
    }

    async fn send(
        &self,
        client: &Client,
        part: &StockSheet,
        dry_run: bool,
    ) -> Result<StockReport, RequestError> {
        if let Some(mut transfer) = self.route.clone() {
            let part = part.clone();
            (transfer.lines, transfer.reference, transfer.happened_at) =
                (part.lines, part.reference, part.happened_at);
            return client.execute(BookTransfer::new(&transfer, dry_run)).await;
        }
        let request = match self.purpose {
            Purpose::Count => BookStock::count(part),
            Purpose::Safety => BookStock::safety_stock(part),
            _ => BookStock::delivery(part),
        };
        client.execute(request.dry_run(dry_run)).await
    }
}

pub(in crate::cli) async fn receive(args: Receive) -> Result<CommandOutput, CommandError> {
    let mut booking = Booking::new(Purpose::Delivery, args.place.location);
    (booking.reference, booking.happened_at) = (args.reference, args.time.happened_at);
    book(booking, args.sheet).await
}

pub(in crate::cli) async fn count(args: Count) -> Result<CommandOutput, CommandError> {
    let mut booking = Booking::new(Purpose::Count, args.place.location);
    (booking.reference, booking.happened_at) = (args.reference, args.time.happened_at);
    book(booking, args.sheet).await
}

pub(in crate::cli) async fn transfer(args: Transfer) -> Result<CommandOutput, CommandError> {
    let mut booking = Booking::new(Purpose::Transfer, None);
    (booking.reference, booking.happened_at) = (args.reference, args.time.happened_at);
    let route = booking.route.insert(api::Transfer::default());
    (route.from, route.to, route.already_moved) = (args.from, args.to, args.already_moved);
    book(booking, args.sheet).await
}

pub(in crate::cli) async fn safety_stock(args: SafetyStock) -> Result<CommandOutput, CommandError> {
    book(Booking::new(Purpose::Safety, args.place.location), args.sheet).await
}

async fn has_locations(client: &Client) -> Result<bool, ClientError> {
    match client.execute(ListLocations::new()).await.map_err(ClientError::from) {
        // A store of an earlier version.
        Err(ClientError::Refused(problem)) if problem.status == 404 => Ok(false),
        reply => Ok(reply?.locations.len() > 1),
    }
}

async fn book(booking: Booking, args: Sheet) -> Result<CommandOutput, CommandError> {
    let (purpose, reference) = (booking.purpose, booking.reference.clone());
    let (is_count, given_time) = (purpose == Purpose::Count, booking.happened_at.as_deref());
    let client = args.reading.remote.client()?;
    let file = match &args.file {
        Some(path) => file::read(path, &args.form, purpose, has_locations(&client).await?)?,
        None => StockFile::default(),
    };
    let mut lines = file::add_up(&file.rows);
    lines.extend(args.sku);
    let is_derived = is_count && reference.is_none();
    let time = given_time.map(str::to_owned).or_else(|| args.file.as_deref().map(file::saved_at));
    let time = time.unwrap_or_else(|| Timestamp::now().to_string());
    let reference =
        reference.or_else(|| is_derived.then(|| file::derived_reference(&lines, &time)));
    let mut parts = file::split(lines);
    // Otherwise a later part would undo the sales since the first one.
    let now = (is_count && parts.len() > 1).then(|| Timestamp::now().to_string());
    let happened_at = given_time.map(str::to_owned).or(now);
    for part in &mut parts {
        (part.reference, part.happened_at) = (reference.clone(), happened_at.clone());
        part.location.clone_from(&booking.location);
    }
    if parts.len() > 1 && !args.dry_run {
        send(&client, &parts, &booking, true).await?;
    }
    let of_saved_file = reference.as_deref().filter(|_| is_derived && given_time.is_none());
    let mut whole = send(&client, &parts, &booking, args.dry_run).await.map_err(|mut error| {
        if let Some(reference) = of_saved_file.filter(|_| error.exit == Exit::Unknown) {
            let when = if args.file.is_some() { "If the file is saved again" } else { "For that" };
            error.message += &format!(". {when}, add --reference {reference}");
        }
        error
    })?;
    let mut notes = if args.file.is_some() { report::file_notes(&file) } else { Vec::new() };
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
    Ok(CommandOutput { text, note: (!notes.is_empty()).then(|| notes.join("\n")), exit: Exit::Ok })
}

async fn send(
    client: &Client,
    parts: &[StockSheet],
    booking: &Booking,
    dry_run: bool,
) -> Result<StockReport, CommandError> {
    let progress = ProgressBar::new(parts.len() as u64).with_finish(ProgressFinish::AndClear);
    let mut whole = StockReport::default();
    for part in parts {
        match booking.send(client, part, dry_run).await {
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
