//! Sends the lines of a command.
//!
//! One request is atomic. Several are checked whole by dry runs first. The store books each item
//! once for a reference, so a second run continues the first without a key.

use std::collections::{BTreeMap, BTreeSet};

use indicatif::{ProgressBar, ProgressFinish};
use jiff::Timestamp;
use pygmy_table::stock::Purpose;

use super::{Job, evidence, file, report};
use crate::{
    api::{ProblemDetails, StockReport, StockSheet, StockSheetLine, Transfer},
    cli::{CommandError, Exit, no},
    client::{
        Client, ClientError,
        request::{BookStock, BookTransfer},
    },
};

/// The unknown rows that the detail of a refusal names itself.
const NAMED_BY_STORE: usize = 10;
/// The rows that a message names.
const NAMED_ROWS_MAX: usize = 100;

/// The start and the end of a transfer.
pub(super) type Route = (String, String);

/// The requests of a command.
pub(super) struct Booking<'a> {
    client: &'a Client,
    job: &'a Job,
    /// The lines of each request.
    parts: Vec<(Option<Route>, Vec<StockSheetLine>)>,
    /// The request without its lines, and without the steps that follow them.
    terms: StockSheet,
}

impl<'a> Booking<'a> {
    pub(super) fn new(
        client: &'a Client,
        job: &'a Job,
        routes: BTreeMap<Option<Route>, Vec<StockSheetLine>>,
    ) -> Result<Self, CommandError> {
        let mut booking = Self { client, job, parts: Vec::new(), terms: job.terms.clone() };
        (booking.terms.finish, booking.terms.full) = (false, false);
        routes.into_iter().filter(|_| !job.terms.finish).for_each(|route| booking.add(route));
        let most = StockSheet::ITEMS_MAX;
        if booking.parts.len() > 1 && job.terms.part.is_some() {
            let why = format!("a part has at most {most} lines; split the file into several parts");
            return Err(CommandError::usage(why));
        }
        if booking.parts.len() > 1 && job.terms.replace {
            return Err(CommandError::usage(format!(
                "--replace takes one route and at most {most} lines; take the reference back with \
                 --undo, and then book the right file"
            )));
        }
        Ok(booking)
    }

    fn add(&mut self, (route, lines): (Option<Route>, Vec<StockSheetLine>)) {
        self.parts.extend(file::split(lines).into_iter().map(|part| (route.clone(), part.lines)));
    }

    /// Gives a time to a count that has none. Otherwise a later request would undo the sales since.
    pub(super) fn date_count(&mut self, time: Timestamp) {
        let is_count = self.job.purpose == Purpose::Count && !self.job.terms.finish;
        if is_count && !self.terms.undo && self.terms.saved_at.is_none() {
            self.terms.happened_at.get_or_insert_with(|| time.to_string());
        }
    }

    pub(super) async fn run(&mut self, dry_run: bool) -> Result<StockReport, CommandError> {
        let is_long = self.parts.len() > 1;
        if is_long {
            self.date_count(Timestamp::now());
        }
        let began = self.terms.happened_at.clone().or_else(|| self.terms.saved_at.clone());
        let began = began.unwrap_or_else(|| Timestamp::now().to_string());
        if self.job.terms.full && !self.job.terms.finish && !dry_run {
            // A store that cannot end a full count must not book its lines.
            let mut sheet = self.terms.clone();
            (sheet.full, sheet.happened_at) = (true, Some(began.clone()));
            self.send(sheet, None, true).await.map_err(|error| failure(error, true, 0))?;
        }
        let mut whole = match is_long {
            true => self.check().await?,
            false => StockReport::default(),
        };
        if self.job.purpose == Purpose::Transfer
            && !self.job.already_moved
            && self.terms.happened_at.is_none()
        {
            check_starts(&whole)?;
        }
        if !is_long || !dry_run {
            whole = self.send_lines(&self.terms, dry_run).await?;
        }
        // No request of a dry run knows what the others have counted.
        let is_unsure = dry_run && is_long && whole.uncounted_count.is_some();
        if self.job.terms.finish || self.job.terms.full || is_unsure {
            self.close(&mut whole, began, dry_run).await?;
        }
        whole.lines.sort_by_key(|line| line.item);
        whole.dry_run = dry_run;
        Ok(whole)
    }

    /// A dry run. It joins the lines of an item that has one request by its SKU and another by a
    /// code, because the store would book only the first.
    async fn check(&mut self) -> Result<StockReport, CommandError> {
        let first = self.send_lines(&self.terms, true).await;
        // After an interruption, such a line alone disagrees with what the reference has.
        if first.as_ref().map_or_else(
            |it| it.exit != Exit::No,
            |it| file::merged(it, self.job.purpose).is_none(),
        ) {
            return first;
        }
        let mut nameless = self.terms.clone();
        nameless.reference = None;
        nameless.order = None;
        for route in BTreeSet::from_iter(self.parts.iter().map(|(route, _)| route.clone())) {
            let own =
                Vec::from_iter(self.parts.iter().filter(|(other, _)| *other == route).cloned());
            if own.len() > 1 {
                let alone = Self { parts: own, terms: nameless.clone(), ..*self };
                let found = alone.send_lines(&nameless, true).await?;
                if let Some(lines) = file::merged(&found, self.job.purpose) {
                    self.parts.retain(|(other, _)| *other != route);
                    self.add((route, lines));
                }
            }
        }
        self.send_lines(&self.terms, true).await
    }

    async fn send_lines(
        &self,
        terms: &StockSheet,
        dry_run: bool,
    ) -> Result<StockReport, CommandError> {
        let progress =
            ProgressBar::new(self.parts.len() as u64).with_finish(ProgressFinish::AndClear);
        let (mut whole, mut refusals) = (StockReport::default(), Vec::new());
        for (route, lines) in &self.parts {
            let mut sheet = terms.clone();
            sheet.lines.clone_from(lines);
            match self.send(sheet, route.clone(), dry_run).await {
                Ok(reply) => report::merge(&mut whole, reply),
                Err(ClientError::Refused(problem))
                    if (problem.status == 404 || lacks_stock(&problem))
                        && (dry_run || whole.lines.is_empty()) =>
                {
                    refusals.push(problem);
                    if !dry_run {
                        break;
                    }
                }
                Err(error) => return Err(failure(error, dry_run, whole.lines.len())),
            }
            progress.inc(1);
        }
        refused_rows(&refusals).map_or(Ok(whole), Err)
    }

    /// Books the parts of a count, or the items that it has left out, page by page.
    async fn close(
        &self,
        whole: &mut StockReport,
        began: String,
        dry_run: bool,
    ) -> Result<(), CommandError> {
        let progress = ProgressBar::new_spinner().with_finish(ProgressFinish::AndClear);
        let mut locations: BTreeSet<_> =
            whole.lines.iter().map(|line| line.location.clone()).collect();
        locations.extend(locations.is_empty().then(|| self.terms.location.clone()));
        let counted: BTreeSet<_> =
            whole.lines.iter().map(|it| (it.item, it.location.clone())).collect();
        let StockSheet { finish, full, .. } = self.job.terms;
        (whole.uncounted_count, whole.uncounted) = ((!full).then_some(0), Vec::new());
        for location in locations {
            let mut sheet = self.terms.clone();
            (sheet.location, sheet.finish, sheet.full) = (location, finish, full || !finish);
            sheet.happened_at = (!finish).then(|| began.clone());
            loop {
                let sent = self.send(sheet.clone(), None, dry_run).await;
                let mut page = sent.map_err(|error| failure(error, dry_run, whole.lines.len()))?;
                page.lines.retain(|line| !counted.contains(&(line.item, line.location.clone())));
                sheet.cursor = page.next_cursor.take();
                if finish || full {
                    report::merge(whole, page);
                } else {
                    whole.uncounted_count =
                        whole.uncounted_count.map(|it| it + page.lines.len() as u64);
                    whole.uncounted.extend(page.lines.iter().map(report::name));
                }
                progress.tick();
                if sheet.cursor.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn send(
        &self,
        sheet: StockSheet,
        route: Option<Route>,
        dry_run: bool,
    ) -> Result<StockReport, ClientError> {
        let Some((from, to)) = route else {
            let request = match self.job.purpose {
                Purpose::Count => BookStock::count(&sheet),
                Purpose::Safety => BookStock::safety_stock(&sheet),
                Purpose::Minimum => BookStock::minimum(&sheet),
                _ => BookStock::delivery(&sheet),
            };
            return Ok(self.client.execute(request.dry_run(dry_run)).await?);
        };
        let mut transfer = Transfer::new("", from, to, sheet.lines);
        (transfer.reference, transfer.happened_at) = (sheet.reference, sheet.happened_at);
        (transfer.replace, transfer.undo) = (sheet.replace, sheet.undo);
        transfer.already_moved = self.job.already_moved;
        Ok(self.client.execute(BookTransfer::new(&transfer, dry_run)).await?)
    }
}

/// The dry run of each route has had all units of its start for itself.
fn check_starts(preview: &StockReport) -> Result<(), CommandError> {
    let (mut left, mut short) = (BTreeMap::new(), Vec::new());
    for line in &preview.lines {
        let before = i128::from(line.on_hand) - i128::from(line.difference);
        let units = left.entry((line.item, &line.location)).or_insert(before);
        let was_enough = *units >= 0;
        *units += i128::from(line.difference);
        if was_enough && *units < 0 {
            let (name, start) = (report::name(line), line.location.as_deref().unwrap_or_default());
            short.push(format!("more of {name} than the {before} at {start}"));
        }
    }
    if short.is_empty() {
        return Ok(());
    }
    Err(no(format!(
        "the routes together take {}. Nothing was changed. If the goods have moved, add \
         --already-moved",
        first_rows(short).join(", ")
    )))
}

fn lacks_stock(problem: &ProblemDetails) -> bool {
    problem.code == "out_of_stock"
}

/// Names the rows that the catalog lacks, or that lack stock. The detail of a refusal has only the
/// first ones, and its pointers are those of the request.
fn refused_rows(problems: &[Box<ProblemDetails>]) -> Option<CommandError> {
    let first = problems.first()?;
    let mut rows = Vec::from_iter(first.errors.iter().map(|error| error.detail.clone()));
    for problem in &problems[1..] {
        rows.extend(problem.errors.iter().map(|error| error.detail.clone()));
        rows.extend(problem.errors.is_empty().then(|| problem.detail.clone()));
    }
    let is_cut = rows.len() > NAMED_BY_STORE || problems.len() > 1 || lacks_stock(first);
    let rows = first_rows(rows).into_iter().filter(|_| is_cut);
    Some(no([first.detail.clone()].into_iter().chain(rows).collect::<Vec<_>>().join("\n")))
}

/// The first rows, and the number of the others.
fn first_rows(mut rows: Vec<String>) -> Vec<String> {
    let more = rows.len().saturating_sub(NAMED_ROWS_MAX);
    rows.truncate(NAMED_ROWS_MAX);
    rows.extend((more > 0).then(|| format!("and {more} more")));
    rows
}

/// The error of a request after those for `done` items.
fn failure(error: ClientError, dry_run: bool, done: usize) -> CommandError {
    let cause = match error {
        ClientError::OutcomeUnknown { last, .. } if dry_run => return evidence::unchecked(&last),
        ClientError::OutcomeUnknown { last, .. } => {
            format!("the file may or may not be booked ({last})")
        }
        error if !dry_run && done > 0 => {
            let why = error.to_string().replace(" Nothing was changed.", "");
            format!("only the first {done} items are booked: {why}")
        }
        ClientError::Refused(problem) if problem.status == 404 => return no(problem.detail),
        error => return error.into(),
    };
    let cause = cause.trim_end_matches('.');
    let message = format!("{cause}. Run the same command again: it books no item twice");
    CommandError { message, exit: Exit::Unknown }
}
