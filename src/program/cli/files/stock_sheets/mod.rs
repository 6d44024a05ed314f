//! `pygmy receive`, `count`, `transfer`, `safety-stock` and `minimum`: book the units of files.

mod booking;
mod evidence;
mod file;
mod list;
mod report;

use std::collections::BTreeMap;

use jiff::Timestamp;
use pygmy_table::stock::{Purpose, StockFile, StockRow};

use self::booking::{Booking, Route};
use crate::{
    api::{Location, StockReport, StockSheet, StockSheetLine},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Correction, Count, Receive, Sheet, ShelfSetting, Transfer},
        no,
        prepare::person::{is_at_prompt, is_confirmed},
    },
    client::{
        Client, ClientError,
        request::{ListLocations, ListPapers},
    },
};

/// What a command says about all of its lines.
struct Job {
    purpose: Purpose,
    /// The request without its lines.
    terms: StockSheet,
    /// For a transfer: the start and the end of the rows that name none.
    ends: [Option<String>; 2],
    already_moved: bool,
    /// Whether a person at a prompt confirms it first, because it takes units away.
    asks: bool,
}

impl Job {
    fn new(purpose: Purpose, location: Option<String>) -> Self {
        let mut terms = StockSheet::default();
        terms.location = location;
        Self { purpose, terms, ends: [None, None], already_moved: false, asks: false }
    }

    fn correct(&mut self, Correction { replace, undo, yes }: Correction) {
        self.terms.replace = replace;
        self.terms.undo = undo;
        self.asks = (replace || undo) && !yes;
    }

    /// The lines of each route. Only a transfer has routes.
    fn routes(
        &self,
        files: &[StockFile],
        locations: &[Location],
    ) -> Result<BTreeMap<Option<Route>, Vec<StockSheetLine>>, CommandError> {
        let mut routes = BTreeMap::<_, Vec<&StockRow>>::new();
        for row in files.iter().flat_map(|file| &file.rows) {
            let end = |label: &Option<String>, usual: &Option<String>, flag: &str| {
                let Some(label) = label else {
                    let why = format!("line {} names no location for {flag}; add {flag}", row.line);
                    return usual.clone().ok_or(CommandError::usage(why));
                };
                let is_meant =
                    |it: &&Location| file::labels(it).any(|it| it.eq_ignore_ascii_case(label));
                let (why, remedy) = match (locations.iter().find(is_meant), usual) {
                    (Some(own), Some(usual)) if own.name != *usual => {
                        (format!("{flag} is {usual}"), format!("leave {flag} out"))
                    }
                    (Some(own), _) => return Ok(own.name.clone()),
                    (None, _) => ("no location has that name".to_owned(), "add it".to_owned()),
                };
                Err(CommandError::usage(format!(
                    "line {} has {label:?} for {flag}, but {why}; {remedy}, or leave that column \
                     out with --map COLUMN=",
                    row.line
                )))
            };
            let route = || {
                Ok((end(&row.from, &self.ends[0], "--from")?, end(&row.to, &self.ends[1], "--to")?))
            };
            let route: Option<Result<_, CommandError>> =
                (self.purpose == Purpose::Transfer).then(route);
            routes.entry(route.transpose()?).or_default().push(row);
        }
        Ok(routes.into_iter().map(|(route, rows)| (route, file::add_up(&rows))).collect())
    }
}

pub(in crate::cli) async fn receive(args: Receive) -> Result<CommandOutput, CommandError> {
    let mut job = Job::new(Purpose::Delivery, args.place.location);
    (job.terms.reference, job.terms.happened_at) = (args.reference, args.time.happened_at);
    (job.terms.expected, job.terms.new_goods) = (args.expected, args.new_goods.then_some(true));
    job.terms.order = args.order;
    job.correct(args.correction);
    match args.listing.list {
        true => list::run(ListPapers::deliveries(), job.terms, args.listing, args.sheet).await,
        false => book(job, args.sheet).await,
    }
}

pub(in crate::cli) async fn count(args: Count) -> Result<CommandOutput, CommandError> {
    let mut job = Job::new(Purpose::Count, args.place.location);
    (job.terms.reference, job.terms.happened_at) = (args.reference, args.time.happened_at);
    (job.terms.part, job.terms.finish, job.terms.undo) = (args.part, args.finish, args.undo);
    job.terms.full = args.full;
    job.terms.new_goods = args.new_goods.then_some(true);
    job.asks = (args.full || args.undo) && !args.yes;
    match args.listing.list {
        true => list::run(ListPapers::counts(), job.terms, args.listing, args.sheet).await,
        false => book(job, args.sheet).await,
    }
}

pub(in crate::cli) async fn transfer(args: Transfer) -> Result<CommandOutput, CommandError> {
    let mut job = Job::new(Purpose::Transfer, None);
    (job.terms.reference, job.terms.happened_at) = (args.reference, args.time.happened_at);
    (job.ends, job.already_moved) = ([args.from, args.to], args.already_moved);
    job.correct(args.correction);
    match args.listing.list {
        true => list::run(ListPapers::transfers(), job.terms, args.listing, args.sheet).await,
        false => book(job, args.sheet).await,
    }
}

pub(in crate::cli) async fn set(
    purpose: Purpose,
    args: ShelfSetting,
) -> Result<CommandOutput, CommandError> {
    book(Job::new(purpose, args.place.location), args.sheet).await
}

async fn locations(client: &Client) -> Result<Vec<Location>, ClientError> {
    Ok(client.execute(ListLocations::new()).await?.locations)
}

/// Reads all files, so that one run names the faults of each.
async fn read_files(
    client: &Client,
    args: &Sheet,
    job: &Job,
    locations: &[Location],
) -> Result<Vec<StockFile>, CommandError> {
    let (mut files, mut faults) = (Vec::new(), Vec::new());
    for (at, path) in args.file.iter().enumerate() {
        if args.file[..at].contains(path) {
            return Err(CommandError::usage(format!(
                "{} is given twice; name it once",
                path.display()
            )));
        }
        match file::read(client, path, &args.form, (job.purpose, &job.terms), locations).await {
            Ok(file) => files.push(file),
            Err(error) if args.file.len() == 1 || error.exit != Exit::Usage => return Err(error),
            Err(error) => faults.push(format!("{}: {}", path.display(), error.message)),
        }
    }
    if faults.is_empty() { Ok(files) } else { Err(CommandError::usage(faults.join("\n"))) }
}

async fn book(mut job: Job, args: Sheet) -> Result<CommandOutput, CommandError> {
    let (purpose, client) = (job.purpose, args.reading.remote.client()?);
    let (is_count, given_time) = (purpose == Purpose::Count, job.terms.happened_at.clone());
    let locations = if args.file.is_empty() { Vec::new() } else { locations(&client).await? };
    let mut files = read_files(&client, &args, &job, &locations).await?;
    if is_count && given_time.is_none() {
        let saved = file::date_by_saving(&args.file, &mut files);
        job.terms.saved_at = saved.map(|time| time.to_string());
    }
    let mut routes = job.routes(&files, &locations)?;
    if files.is_empty() {
        let [from, to] = job.ends.clone().map(Option::unwrap_or_default);
        routes.insert((purpose == Purpose::Transfer).then_some((from, to)), args.sku.clone());
    }
    let is_derived = is_count && job.terms.reference.is_none();
    if let Some(lines) = routes.get(&None).filter(|_| is_derived) {
        let saved = args.file.iter().map(|path| file::saved_at(path).unwrap_or(Timestamp::now()));
        let saved = saved.map(|time| time.to_string()).reduce(|a, b| a + &b);
        let time = given_time.clone().or(saved).unwrap_or_else(|| Timestamp::now().to_string());
        job.terms.reference = Some(file::derived_reference(lines, &time));
    }
    let (mut booking, typed) = (Booking::new(&client, &job, routes)?, Timestamp::now());
    if job.asks && !args.dry_run && !args.reading.json && is_at_prompt() {
        let preview = booking.run(true).await?;
        let warnings = String::from_iter(preview.advice.iter().map(|it| it.text.clone() + "\n"));
        let summary = report::summary(&preview, &job);
        if !is_confirmed(&format!("{summary}\n{warnings}Book this? [y/N]")).await {
            return Err(no("nothing was changed".to_owned()));
        }
        booking.date_count(typed);
    }
    let reference = job.terms.reference.as_deref().unwrap_or_default();
    let mut whole = booking.run(args.dry_run).await.map_err(|mut error| {
        if is_derived && given_time.is_none() && error.exit == Exit::Unknown {
            let when = if files.is_empty() { "For that" } else { "If the file is saved again" };
            error.message += &format!(". {when}, add --reference {reference}");
        }
        error
    })?;
    if args.reading.json {
        for file in files {
            whole.columns.extend(file.columns);
            whole.notes.extend(file.notes);
        }
        return Ok(CommandOutput::json(&whole, Exit::Ok));
    }
    let mut notes: Vec<_> = files.iter().flat_map(report::file_notes).collect();
    notes.extend_from_slice(&whole.notes);
    let text = if is_repeated(&whole, &job) {
        report::repeated(&whole, &job, is_derived)
    } else {
        let has_times = files.iter().flat_map(|file| &file.rows).any(|row| row.time.is_some());
        let is_undated = given_time.is_none()
            && !has_times
            && !job.terms.finish
            && !job.terms.undo
            && whole.lines.iter().all(|line| line.status != "released");
        notes.extend(match &job.terms.saved_at {
            Some(time) => Some(report::dated_by_saving(time)),
            None => (is_count && is_undated).then(|| report::UNDATED.to_owned()),
        });
        report::summary(&whole, &job)
    };
    Ok(CommandOutput { text, note: (!notes.is_empty()).then(|| notes.join("\n")), exit: Exit::Ok })
}

fn is_repeated(report: &StockReport, Job { terms, .. }: &Job) -> bool {
    let is_old = |status: &str| matches!(status, "already_booked" | "recount");
    report.lines.iter().all(|line| is_old(&line.status))
        && !terms.undo
        && (report.lines.iter().any(|line| line.status != "recount")
            || terms.finish && report.lines.is_empty())
}
