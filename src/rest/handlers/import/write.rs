//! The writing half of an import: writes groups of log entries and retries each until its outcome
//! is known.
//!
//! Entries are written one at a time until one is new. Before that, the key may belong to another
//! file or be forgotten, and entries in flight behind the refused one would be applied.

use std::{
    collections::{HashMap, HashSet},
    time::Duration,
};

use http::HeaderMap;
use pygmy_client::api::{RowProblem, WriteOutcome};
use pygmy_http::problem::ApiError;
use pygmy_raft::{
    node::Freshness,
    proposal::{Reply, WriteError},
};
use pygmy_storage::{
    model::{
        Author, Command, ImportOutcome, ImportStock, Item, ItemId, KeyClaim, LogIndex, Outcome,
        PutItems, PutItemsRow, Rejection, StockroomRefusal,
    },
    query::View,
};
use tokio::{sync::mpsc, time::Instant};

use super::{
    EntryRows, Problems,
    changes::{Changes, Difference, added_codes, differences, item_of},
    codes::Codes,
    counts::Count,
    deliveries,
    existing::{DISTINCT_NUMBER_MIN, ExistingItems},
    repeats::{Occurrence, Repeats},
    shelves::{self, StockAt},
};
use crate::{
    authentication::recheck,
    errors::{rejection, unexpected_outcome, write_error},
    item_fields::entry_row,
    node_api::{Api, KeyTerms},
    pause,
};

/// The pause before a group is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The most counts in flight. Each is a log entry, and sales wait behind them.
const COUNTS_MAX: usize = 100;

/// The result of the rows written so far.
#[derive(Default)]
pub(super) struct Progress {
    pub(super) created: u64,
    pub(super) replaced: u64,
    pub(super) unchanged: u64,
    /// The number of rows whose stock differs from that of their item, which keeps its own.
    pub(super) stock_kept: u64,
    pub(super) problems: Problems,
    pub(super) repeats: Repeats,
    pub(super) existing: ExistingItems,
    pub(super) codes: Codes,
    /// Only in a dry run.
    pub(super) changes: Changes,
    /// The log index of the last entry; 0 before the first.
    pub(super) index: LogIndex,
    /// That of the first entry.
    first_index: Option<LogIndex>,
    /// The line of the last row written.
    pub(super) line: u64,
    /// Whether an entry was a replay of an earlier import with the same key.
    pub(super) has_replayed: bool,
    /// Whether an entry was new.
    pub(super) has_new: bool,
    /// Whether entries without a recorded outcome may have been applied.
    pub(super) is_in_doubt: bool,
}

/// A log entry of the import.
struct Entry {
    claim: KeyClaim,
    command: Command,
    /// The line of each row.
    lines: Vec<u64>,
    stock_at: StockAt,
}

impl Entry {
    fn rows(&self) -> &[PutItemsRow] {
        match &self.command {
            Command::PutItems(import) => &import.rows,
            _ => &[],
        }
    }
}

/// Writes the rows, or predicts their result in a dry run.
pub(super) struct Writer<'a> {
    pub(super) api: &'a Api,
    /// The headers with the token that each group needs.
    pub(super) credentials: &'a HeaderMap,
    pub(super) author: Author,
    pub(super) key: &'a str,
    pub(super) terms: KeyTerms,
    pub(super) began: std::time::Instant,
    pub(super) stock: ImportStock,
    /// With it, [counts](super::counts) set the stock of existing items.
    pub(super) unchanged_since: Option<LogIndex>,
    /// The timeout for each group.
    pub(super) timeout: Duration,
    /// The view that a dry run compares the rows with. `None` writes them.
    pub(super) dry_run_view: Option<&'a View>,
    /// The number of the next entry.
    pub(super) next_entry: u64,
}

impl Writer<'_> {
    pub(super) async fn write_all(
        &mut self,
        queue: &mut mpsc::Receiver<Vec<EntryRows>>,
        progress: &mut Progress,
    ) -> Result<(), ApiError> {
        while let Some(mut group) = queue.recv().await {
            group.retain(|entry| !entry.rows.is_empty());
            if group.is_empty() {
                continue;
            }
            if let Err(error) = self.write_or_predict(group, progress).await {
                // Ends the reading half even while it waits for the body.
                queue.close();
                while queue.try_recv().is_ok() {}
                return Err(error);
            }
        }
        Ok(())
    }

    async fn write_or_predict(
        &mut self,
        mut group: Vec<EntryRows>,
        progress: &mut Progress,
    ) -> Result<(), ApiError> {
        recheck(self.api, self.credentials)?;
        let needs_state = |entry: &EntryRows| {
            !progress.codes.is_empty()
                || entry.has_foreign_numbers
                || entry.may_be_delivery
                || !entry.inferred.is_empty()
                || !entry.stock_at.is_empty()
                || entry.rows.iter().any(|row| row.codes.is_some())
        };
        let stored = match self.dry_run_view.is_none() && group.iter().any(needs_state) {
            true => Some(self.api.read(Freshness::Linearizable).await?.view),
            false => None,
        };
        let view = self.dry_run_view.or(stored.as_deref());
        let (mut repeated, mut with_new_codes) = (HashMap::new(), HashSet::new());
        for entry in &mut group {
            if let Some(view) = view.filter(|_| !entry.inferred.is_empty()) {
                entry.in_file = Some(entry.rows.clone());
                for (place, values) in entry.inferred.drain(..) {
                    entry.rows[place] = entry_row(progress.existing.fit(view, values));
                }
            }
            entry.retain(&mut progress.problems, |line, row| {
                let occurrence = progress.repeats.check(line, row)?;
                repeated.extend((occurrence != Occurrence::First).then_some((line, occurrence)));
                Ok(())
            });
            if let Some(view) = view.filter(|_| entry.has_foreign_numbers) {
                entry.in_file.get_or_insert_with(|| entry.rows.clone());
                refuse_other_items(view, entry, progress);
            }
            if let Some(view) = view.filter(|_| entry.may_be_delivery) {
                if self.next_entry == 0 {
                    deliveries::check_file(view, entry)?;
                }
                entry.in_file.get_or_insert_with(|| entry.rows.clone());
                deliveries::check_rows(view, entry, &mut progress.problems);
            }
            if let Some(view) = view.filter(|_| !entry.stock_at.is_empty()) {
                let sets_stock = self.stock == ImportStock::Set || self.unchanged_since.is_some();
                shelves::prepare(view, entry, sets_stock, &mut progress.problems);
            }
            let Some(view) = view else { continue };
            for (at, &line) in entry.lines.iter().enumerate() {
                if progress.codes.takes_code(view, line, &entry.rows[at]) {
                    entry.in_file.get_or_insert_with(|| entry.rows.clone());
                    entry.rows[at].takes = true;
                }
                if progress.codes.check(view, line, &entry.rows[at]) {
                    with_new_codes.insert(line);
                }
            }
        }
        drop(stored);
        let Some(view) = self.dry_run_view else { return self.write(group, progress).await };
        for entry in &group {
            self.predict(view, entry, (&repeated, &with_new_codes), progress);
        }
        Ok(())
    }

    async fn write(
        &mut self,
        group: Vec<EntryRows>,
        progress: &mut Progress,
    ) -> Result<(), ApiError> {
        let mut entries = Vec::with_capacity(group.len());
        for entry in group {
            let command = |rows| Command::PutItems(PutItems { rows, stock: self.stock });
            let in_file = entry.in_file.map(command);
            let command = command(entry.rows);
            // Keys of clients have no spaces, so they cannot collide with this one.
            let key = format!("{} {}", self.key, self.next_entry);
            let claim = KeyClaim::new(&key, in_file.as_ref().unwrap_or(&command));
            self.next_entry += 1;
            if !entry.lines.is_empty() {
                entries.push(Entry {
                    claim,
                    command,
                    lines: entry.lines,
                    stock_at: entry.stock_at,
                });
            }
        }
        let Some(since) = self.unchanged_since else {
            return self.write_entries(&entries, progress).await;
        };
        let before = self.api.read(Freshness::Linearizable).await?.view;
        let counts = Count::of_rows(&before, entries.iter().flat_map(Entry::rows), since);
        drop(before);
        self.write_entries(&entries, progress).await?;
        let counted = self.write_counts(&counts, progress).await?;
        let after = self.api.read(Freshness::Linearizable).await?.view;
        for row in entries.iter().flat_map(Entry::rows).filter(|row| keeps_stock(&after, row)) {
            if let Prediction::Stored(item, _) = prediction(&after, row, self.stock) {
                progress.stock_kept += u64::from(!counted.contains(&item.id));
            }
        }
        Ok(())
    }

    /// Returns the items whose stock was set.
    async fn write_counts(
        &self,
        counts: &[Count],
        progress: &mut Progress,
    ) -> Result<HashSet<ItemId>, ApiError> {
        let mut counted = HashSet::new();
        for counts in counts.chunks(COUNTS_MAX) {
            let view = self.api.read(Freshness::Linearizable).await?.view;
            let (counts, commands): (Vec<_>, Vec<_>) =
                counts.iter().filter_map(|one| Some((one, (None, one.command(&view)?)))).unzip();
            drop(view);
            if commands.is_empty() {
                continue;
            }
            let replies = self.write_until_known(|| commands.clone(), progress).await?;
            for (count, reply) in counts.into_iter().zip(replies) {
                match &reply.applied.outcome {
                    Outcome::Item(item) => counted.insert(item.id),
                    Outcome::Rejected(why @ Rejection::Maintenance) => {
                        progress.is_in_doubt = true;
                        return Err(rejection(why));
                    }
                    _ => continue,
                };
                progress.index = progress.index.max(reply.applied.index);
                if count.is_only_change() && progress.unchanged > 0 {
                    progress.unchanged -= 1;
                    progress.replaced += 1;
                }
            }
        }
        Ok(counted)
    }

    async fn write_entries(
        &self,
        entries: &[Entry],
        progress: &mut Progress,
    ) -> Result<(), ApiError> {
        let mut rest = entries;
        while !rest.is_empty() {
            let (next, later) = rest.split_at(if progress.has_new { rest.len() } else { 1 });
            let mut terms = self.terms;
            // Earlier attempts have ended before the first new entry. A first attempt is not dated,
            // because its sender could not send the file again with a newer date.
            terms.since = terms.since.filter(|_| terms.is_retry && !progress.has_new);
            let with_claim =
                |one: &Entry| (Some(terms.applied_to(self.key, one.claim)), one.command.clone());
            let commands = || next.iter().map(with_claim).collect();
            let replies = self.write_until_known(commands, progress).await?;
            self.add_replies(next, &replies, progress)?;
            rest = later;
        }
        for entry in entries.iter().filter(|entry| !entry.stock_at.is_empty()) {
            self.write_shelves(entry, progress).await?;
        }
        Ok(())
    }

    /// Brings the stock of the new items of a written entry to its locations.
    async fn write_shelves(&self, entry: &Entry, progress: &mut Progress) -> Result<(), ApiError> {
        let view = self.api.read(Freshness::Linearizable).await?.view;
        let (rows, first_index) = (entry.rows().iter().zip(&entry.lines), progress.first_index);
        let delivery = first_index
            .and_then(|index| shelves::first_delivery(&view, rows, &entry.stock_at, index));
        drop(view);
        let Some(command) = delivery.map(Command::BookStock) else { return Ok(()) };
        let key = format!("{} shelves {}", self.key, entry.lines[0]);
        let claim = KeyClaim {
            since: None,
            ..self.terms.applied_to(self.key, KeyClaim::new(&key, &command))
        };
        let commands = || vec![(Some(claim), command.clone())];
        for reply in self.write_until_known(commands, progress).await? {
            if let Outcome::Rejected(why) = &reply.applied.outcome {
                progress.is_in_doubt = true;
                return Err(rejection(why));
            }
            progress.index = progress.index.max(reply.applied.index);
        }
        Ok(())
    }

    /// Counts the rows of all applied entries, also of those after a refused one.
    fn add_replies(
        &self,
        entries: &[Entry],
        replies: &[Reply],
        progress: &mut Progress,
    ) -> Result<(), ApiError> {
        let mut result = Ok(());
        for (reply, Entry { command, lines, .. }) in replies.iter().zip(entries) {
            let outcome = match &reply.applied.outcome {
                Outcome::Imported(outcome) => outcome,
                Outcome::Rejected(why) => {
                    result = result.and(Err(rejection(why)));
                    continue;
                }
                _ => return Err(unexpected_outcome(reply).outcome(WriteOutcome::Unknown)),
            };
            add_outcome(outcome, lines, progress);
            progress.first_index.get_or_insert(reply.applied.index);
            if self.unchanged_since.is_none() {
                progress.stock_kept += self.stock_kept(outcome, command);
            }
            progress.index = progress.index.max(reply.applied.index);
            if result.is_ok() {
                progress.line = lines.last().copied().unwrap_or(progress.line);
            }
            match reply.applied.replayed {
                true => progress.has_replayed = true,
                false => progress.has_new = true,
            }
        }
        result
    }

    /// Writes entries. Retries them until the timeout while their outcome is unknown, which is safe
    /// because each has a key or a precondition.
    async fn write_until_known(
        &self,
        commands: impl Fn() -> Vec<(Option<KeyClaim>, Command)>,
        progress: &mut Progress,
    ) -> Result<Vec<Reply>, ApiError> {
        let deadline = Instant::now() + self.timeout;
        loop {
            pause::check(self.began)?;
            let left = deadline.saturating_duration_since(Instant::now());
            let write = self.api.node.write_many_as(&self.author, commands(), left);
            let written = pause::unless_paused(self.began, write).await;
            let error = match written.inspect_err(|_| progress.is_in_doubt = true)? {
                Ok(replies) => return Ok(replies),
                Err(error) => error,
            };
            progress.is_in_doubt |= !error.not_applied();
            let is_retryable = match error {
                WriteError::LeadershipLost | WriteError::Overloaded => true,
                WriteError::NoLeader
                | WriteError::NotLeader(_)
                | WriteError::Timeout
                | WriteError::ShuttingDown
                | WriteError::LevelTooLow(_)
                | WriteError::DiskFull(_) => false,
            };
            if !is_retryable || Instant::now() + RETRY_PAUSE >= deadline {
                return Err(write_error(&error));
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// The number of rows whose stock was not used although it differs from that of their item.
    fn stock_kept(&self, outcome: &ImportOutcome, command: &Command) -> u64 {
        // A view makes later writes copy what it shares. An import of new items needs none.
        let has_existing = outcome.replaced > 0 || outcome.unchanged > 0;
        match command {
            Command::PutItems(import) if has_existing && self.stock == ImportStock::OnlyNew => {
                let view = self.api.node.view();
                let keeps = |row: &&PutItemsRow| keeps_stock(&view, row);
                import.rows.iter().filter(keeps).count() as u64
            }
            _ => 0,
        }
    }

    /// `repeated`: the rows that follow another one for their item, by line. `with_new_codes`: the
    /// lines that give their item a code which neither it nor an earlier row has.
    fn predict(
        &self,
        view: &View,
        entry: &EntryRows,
        (repeated, with_new_codes): (&HashMap<u64, Occurrence>, &HashSet<u64>),
        progress: &mut Progress,
    ) {
        for (row, &line) in entry.rows.iter().zip(&entry.lines) {
            if self.stock == ImportStock::OnlyNew && keeps_stock(view, row) {
                progress.stock_kept += 1;
            }
            let (mut predicted, occurrence) =
                (prediction(view, row, self.stock), repeated.get(&line));
            let has_new_codes = with_new_codes.contains(&line);
            if let Prediction::Stored(item, changed) = &mut predicted {
                changed.retain(|_| occurrence != Some(&Occurrence::Same));
                changed.extend(added_codes(view, row, item).filter(|_| has_new_codes));
            }
            let is_created = matches!(predicted, Prediction::Created) && occurrence.is_none();
            if is_created && progress.codes.repeats_in_other_capitals(view, row) {
                let why = "an earlier row has this SKU in other capitals";
                predicted = Prediction::Refused("sku", format!("{why}; {TAKEN_SKU_ADVICE}"));
            }
            match (predicted, occurrence) {
                (Prediction::Created, None) => progress.created += 1,
                (Prediction::Created, Some(Occurrence::Same)) if !has_new_codes => {
                    progress.unchanged += 1;
                }
                (Prediction::Created, Some(_)) => progress.replaced += 1,
                (Prediction::Stored(_, changed), _) if changed.is_empty() => {
                    progress.unchanged += 1;
                }
                (Prediction::Stored(item, changed), _) => {
                    progress.replaced += 1;
                    changed.into_iter().for_each(|one| progress.changes.add(line, item, one));
                }
                (Prediction::Refused(pointer, detail), _) => {
                    let pointer = pointer.to_owned();
                    progress.problems.add(|| RowProblem { line, pointer, detail });
                }
            }
        }
    }
}

/// Refuses rows with the number of another item. The numbers of another shop are not those of this
/// store, and such a row would replace an item that it does not mean.
fn refuse_other_items(view: &View, entry: &mut EntryRows, progress: &mut Progress) {
    entry.retain(&mut progress.problems, |line, row| {
        if row.id >= DISTINCT_NUMBER_MIN || !is_other_item(view, row) {
            return Ok(());
        }
        let detail = format!(
            "{} is the number of another item here; to find the items of this file by their SKU, \
             give each one a SKU and add map='ID='",
            row.id
        );
        Err(RowProblem { line, pointer: "id".to_owned(), detail })
    });
}

/// Whether the item with the number of a row is another one: as far as the file says, neither its
/// title nor its SKU is that of the row.
fn is_other_item(view: &View, row: &PutItemsRow) -> bool {
    let Some(item) = view.item(row.id).filter(|_| !row.by_sku) else { return false };
    let has_same_sku = row.sku.is_some() && row.sku.as_deref() == item.sku.as_deref();
    match row.absent.title {
        true => row.sku.is_some() && !has_same_sku,
        false => !has_same_sku && *row.title != *item.title,
    }
}

/// Whether the item of a row exists and has another stock.
fn keeps_stock(view: &View, row: &PutItemsRow) -> bool {
    let item = item_of(view, row);
    row.stock.is_some_and(|stock| item.is_some_and(|item| item.on_hand() != stock))
}

enum Prediction<'a> {
    Created,
    /// The item exists, and would change in these fields. Its codes depend on earlier rows.
    Stored(&'a Item, Vec<Difference>),
    /// The column and the reason.
    Refused(&'static str, String),
}

/// The result that a row would have.
fn prediction<'a>(view: &'a View, row: &PutItemsRow, mode: ImportStock) -> Prediction<'a> {
    let sku_owner = row.sku.as_deref().and_then(|sku| view.item_with_sku(sku));
    let item = if row.by_sku { sku_owner } else { view.item(row.id) };
    if let Some(other) = sku_owner.filter(|other| !row.by_sku && other.id != row.id) {
        return Prediction::Refused("sku", format!("item {} has this SKU", other.id));
    }
    let id = item.map_or(ItemId::MAX, |item| item.id);
    if let Some(why) = row.sku.as_deref().and_then(|sku| view.preview_sku(id, sku, row.takes)) {
        return Prediction::Refused("sku", detail(&why));
    }
    let Some(item) = item else {
        return match (row.can_create(view.state.level()), &row.sku) {
            (true, _) => Prediction::Created,
            (false, Some(sku)) if row.by_sku => {
                let sku = sku.as_str().into();
                Prediction::Refused("", detail(&Rejection::UnknownSku { line: 0, sku }))
            }
            (false, _) => {
                let unknown = Rejection::UnknownItem { line: 0, item: row.id };
                Prediction::Refused("", detail(&unknown))
            }
        };
    };
    let stock = row.stock.filter(|_| mode == ImportStock::Set);
    let changed = stock.filter(|stock| *stock != item.on_hand());
    if let (Some(_), Err(why)) = (changed, item.check_only_at_main()) {
        return Prediction::Refused("stock", why.to_string());
    }
    Prediction::Stored(item, differences(row, item, stock))
}

const TAKEN_SKU_ADVICE: &str = "for the same product, use that item's SKU, and for another one, \
    create it with `pygmy create-item --take`";

/// Why a row was refused and, where that is not obvious, what to do.
fn detail(reason: &Rejection) -> String {
    match reason {
        // Only rows without some fields need an existing item.
        Rejection::UnknownItem { .. } | Rejection::UnknownSku { .. } => {
            format!("{reason}; a new item needs the columns title, topic and price_cents")
        }
        Rejection::Stockroom(
            StockroomRefusal::NameTaken { .. } | StockroomRefusal::OtherCapitals { .. },
        ) => format!("{reason}; {TAKEN_SKU_ADVICE}"),
        _ => reason.to_string(),
    }
}

/// Adds the outcome of an entry.
fn add_outcome(outcome: &ImportOutcome, lines: &[u64], progress: &mut Progress) {
    progress.created += u64::from(outcome.created);
    progress.replaced += u64::from(outcome.replaced);
    progress.unchanged += u64::from(outcome.unchanged);
    for refusal in &outcome.refusals {
        let line = lines.get(refusal.position as usize).copied().unwrap_or(0);
        progress.problems.add(|| RowProblem {
            line,
            pointer: String::new(),
            detail: detail(&refusal.reason),
        });
    }
    // The outcome lists the first refusals only.
    progress.problems.count +=
        u64::from(outcome.refused).saturating_sub(outcome.refusals.len() as u64);
}
