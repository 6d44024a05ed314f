//! A sheet whose items are found, and the command that it becomes.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use pygmy_client::api::{StockReport, StockSheet};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    disk::level::{FULL_COUNTS, RECENT_DELIVERIES},
    model::{
        Author, BookStock, BookedPaper, Booking, Command, CountPart, Coverage, ItemId, LogTimeMs,
        StockChange,
    },
    query::View,
};
use pygmy_table::stock::Purpose;

use crate::{extract, facts::check_place};

/// An item, and its location if the lines name theirs.
pub(super) type LineKey = (ItemId, Option<Arc<str>>);

/// An item and a location.
pub(super) type ShelfKey = (ItemId, Arc<str>);

/// A sheet whose items are found and added up.
pub(super) struct Resolved {
    pub(super) purpose: Purpose,
    pub(super) request: BookStock,
    /// Of the lines that have none.
    pub(super) location: Arc<str>,
    pub(super) steps: Steps,
    /// For each item of a transfer, the position of its first line and the row of that line.
    pub(super) first_lines: BTreeMap<ItemId, (usize, Option<u64>)>,
    pub(super) report: StockReport,
}

impl Resolved {
    /// `None` if there is nothing to write.
    pub(super) fn command(&self) -> Option<Command> {
        if let Some(part) = part(self) {
            return Some(Command::SetCountPart(part));
        }
        let is_idle = self.request.lines.is_empty()
            && self.request.finishes.is_none()
            && self.request.coverage == Coverage::default();
        let may_be_idle = self.steps.is_paged() || self.steps.is_saved;
        (!is_idle || !may_be_idle).then(|| Command::BookStock(self.request.clone()))
    }

    /// Lets the log keep which items a count has left out, and which it could not judge.
    pub(super) fn record_coverage(&mut self, view: &View) {
        let Self { request, location, steps, .. } = self;
        if view.state.level() < FULL_COUNTS || steps.was_finished {
            return;
        }
        let has_line = |item: &ItemId| request.lines.contains_key(&(*item, None));
        request.coverage.left_out = steps.missing.iter().copied().filter(has_line).collect();
        let moved = steps.recount.iter().map(|item| (*item, Arc::clone(location)));
        request.coverage.recount = moved.chain(steps.undated.keys().cloned()).collect();
        request.coverage.full_ms = steps.full_ms;
        request.coverage.end_ms = steps.end_ms;
        request.coverage.last_parts = std::mem::take(&mut steps.last_parts);
    }

    /// A correction takes all lines of its reference. So it is refused if they are at another place
    /// than a clerk's, or than the one that an undoing names.
    /// A replacement that names no place stays at that of its reference.
    pub(super) fn check_correction(
        &mut self,
        view: &View,
        author: &Author,
    ) -> pygmy_storage::Result<Result<(), ApiError>> {
        let BookStock { reference, reason, booking, replaces, lines, fact, .. } = &self.request;
        let Some(reference) = reference.as_deref().filter(|_| *replaces) else { return Ok(Ok(())) };
        let mut routes = BTreeSet::new();
        if let Booking::Expected(()) = booking {
            let all = view.state.items_expecting(reference).flat_map(|it| it.expected_lines());
            let own = all.filter(|line| *line.reference == *reference);
            routes.extend(own.map(|line| (Arc::clone(&line.location), None)));
        } else {
            let mut paper = BookedPaper::default();
            view.paper_rows((*reason, reference), &mut |row| {
                paper.add(row);
                paper.add_time(row);
            })?;
            if view.state.level() >= RECENT_DELIVERIES {
                let named = fact.location.as_deref().map(Arc::from);
                paper.keep_meant(&self.request, named.as_ref().or(author.location.as_ref()));
            }
            routes.extend(paper.lines.into_keys().map(|((_, from, to), _)| (from, to)));
        }
        let is_placeless = fact.location.is_none()
            && author.location.is_none()
            && lines.keys().any(|(_, location)| location.is_none());
        if is_placeless && view.state.locations().are_several() {
            let starts: BTreeSet<_> = routes.into_iter().map(|(from, _)| from).collect();
            if starts.len() > 1 {
                let detail =
                    format!("{reference:?} has several locations. Name that of the lines.");
                return Ok(Err(
                    ApiError::new(Code::Invalid, detail).error("/location", "is needed")
                ));
            }
            self.location = starts.into_iter().next().unwrap_or(Arc::clone(&self.location));
            self.request.fact.location = Some(self.location.to_string());
            return Ok(Ok(()));
        }
        let named_end = match booking {
            Booking::Transfer { to, .. } => Some(&**to).filter(|to| !to.is_empty()),
            _ => None,
        };
        let check = |name: &str| check_place(author, Some(name));
        Ok(routes.iter().try_for_each(|(from, to)| {
            check(from).or_else(|error| to.as_deref().map_or(Err(error), check))?;
            let is_named = fact.location.as_deref().is_none_or(|name| *name == **from)
                && named_end.is_none_or(|name| Some(name) == to.as_deref());
            if is_named || !lines.is_empty() {
                return Ok(());
            }
            let place =
                to.as_ref().map_or(format!("at {from}"), |to| format!("from {from} to {to}"));
            let detail = format!(
                "{reference:?} has lines {place}, and `undo` takes back all of its lines. Nothing \
                 was changed. Name no location, or send the lines that are right with `replace`."
            );
            Err(ApiError::new(Code::WrongState, detail))
        }))
    }
}

/// The letter of a cursor, which has the last item of its page.
pub(super) const CURSOR: char = 'c';

/// What a request says about its count, and what follows from that for single items.
#[derive(Default)]
pub(super) struct Steps {
    /// The name of the part that it sets or discards. An empty one stands for all parts.
    pub(super) part: Option<String>,
    pub(super) finishes: bool,
    pub(super) is_full: bool,
    pub(super) after: Option<ItemId>,
    /// Whether an earlier request has finished the count, so that its lines are from the ledger.
    pub(super) was_finished: bool,
    /// The beginning of a full count, on its last page.
    pub(super) full_ms: Option<LogTimeMs>,
    /// See [`Coverage`].
    pub(super) end_ms: Option<LogTimeMs>,
    pub(super) last_parts: BTreeMap<ItemId, LogTimeMs>,
    /// The items that a full count sets to 0.
    pub(super) missing: BTreeSet<ItemId>,
    /// The items that stay as they are, because they have moved during the count.
    pub(super) recount: BTreeSet<ItemId>,
    /// Whether its time is only that at which its file was saved.
    pub(super) is_saved: bool,
    /// Whether a delivery has got the time of its undone booking.
    pub(super) is_backdated: bool,
    /// The shelves of a saved count that stay as they are, because a paper without a time was
    /// booked since, with their counted units.
    pub(super) undated: BTreeMap<ShelfKey, u64>,
}

impl Steps {
    pub(super) fn of(body: &StockSheet) -> Result<Self, ApiError> {
        let wrong = || ApiError::new(Code::Invalid, "/cursor is not a cursor of a count.");
        let after =
            body.cursor.as_deref().map(|it| extract::parse_cursor(CURSOR, it).ok_or_else(wrong));
        Ok(Self {
            part: body.part.clone().or(body.undo.then(String::new)),
            finishes: body.finish,
            is_full: body.full,
            after: after.transpose()?,
            is_saved: body.saved_at.is_some() && body.happened_at.is_none(),
            ..Self::default()
        })
    }

    pub(super) fn follows_state(&self) -> bool {
        self.is_full || self.is_saved || self.is_backdated
    }

    pub(super) fn is_paged(&self) -> bool {
        self.finishes || self.is_full
    }
}

/// The part that a sheet sets. Without lines, it removes one.
pub(super) fn part(Resolved { request, location, steps, .. }: &Resolved) -> Option<CountPart> {
    Some(CountPart {
        name: steps.part.clone().filter(|_| !request.replaces)?,
        reference: request.reference.clone().unwrap_or_default(),
        location: location.to_string(),
        lines: counted(request, 0).collect(),
    })
}

/// The units and the time of each line. `now_ms` is for a request without a time.
pub(super) fn counted(
    request: &BookStock,
    now_ms: LogTimeMs,
) -> impl Iterator<Item = (ItemId, u64, LogTimeMs)> {
    request.lines.iter().filter_map(move |(key, change)| {
        let ms = request.times.get(key).copied().or(request.fact.happened_ms).unwrap_or(now_ms);
        let StockChange::Set(units) = *change else { return None };
        Some((key.0, units, ms))
    })
}

/// Gives a count the time of its first line, and the later lines their own.
pub(super) fn set_times(request: &mut BookStock, mut times: BTreeMap<LineKey, LogTimeMs>) {
    request.fact.happened_ms = times.values().copied().min().or(request.fact.happened_ms);
    times.retain(|_, ms| Some(*ms) != request.fact.happened_ms);
    request.times = times;
}
