//! Finds the items and the locations of a sheet, and adds up its lines.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_client::api::{FieldError, StockSheet, StockSheetLine};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    disk::level::WITHHOLDS_BY_DEFAULT,
    model::{BookStock, Booking, MAIN, StockChange, StockFact, StockReason},
    query::View,
};
use pygmy_table::stock::Purpose;

use super::{
    read::{Sheet, name},
    resolved::{LineKey, Resolved, Steps, set_times},
};
use crate::{
    facts::is_name,
    handlers::{
        doubled::{self, NAMED_ROWS_MAX},
        import::MOVE_CODE,
    },
    render::wall_clock_ms,
    validation::Validator,
};

const CASE_REMEDY: &str = "Enter the units in a case under the item's own SKU or barcode. With the \
                           barcode of its case as a code, the item would get one unit for a case.";

impl Sheet {
    /// The error for the first line at an unknown location. It explains any refusal of the sheet.
    pub(super) fn unknown_location(&self, view: &View) -> Option<ApiError> {
        let known = view.state.locations().by_label();
        let is_unknown = |label: &str| !known.contains_key(&label.trim().to_ascii_lowercase());
        let mut lines = self.body.lines.iter().enumerate();
        let (at, line) =
            lines.find(|(_, line)| line.location.as_deref().is_some_and(is_unknown))?;
        Some(no_location(at, line).columns(self.report.columns.clone()))
    }

    /// The location of each line, if any line names one. `usual` is for the others.
    fn locations(&self, view: &View, usual: Option<&Arc<str>>) -> Result<Vec<Arc<str>>, ApiError> {
        if self.body.lines.iter().all(|line| line.location.is_none()) {
            return Ok(Vec::new());
        }
        let known = view.state.locations().by_label();
        let found = self.body.lines.iter().enumerate().map(|(at, line)| {
            // A repetition may name a location that was removed since, so `apply` decides.
            let find = |label: &str| {
                let found = known.get(&label.to_ascii_lowercase()).copied().cloned();
                found.or_else(|| is_name(label).then(|| label.into()))
            };
            let unknown = || no_location(at, line).columns(self.report.columns.clone());
            let label = line.location.as_deref().map(str::trim);
            label.map_or_else(|| usual.cloned(), find).ok_or_else(unknown)
        });
        let found: Vec<_> = found.collect::<Result<_, _>>()?;
        let Booking::Transfer { to, .. } = &self.booking else { return Ok(found) };
        // The list of a transfer is mostly an export of its start or of its end.
        let end = if *found[0] == **to { found.first() } else { usual };
        let Some(at) = found.iter().position(|one| Some(one) != end) else { return Ok(Vec::new()) };
        let detail = format!(
            "The line of {} is at {}, but all lines of a transfer must be at its start, or all at \
             its end. Nothing was changed. Check the start, or remove the other lines.",
            name(&self.body.lines[at]),
            found[at]
        );
        Err(ApiError::new(Code::Invalid, detail)
            .error(format!("/lines/{at}/location"), "does not fit the transfer"))
    }

    /// `own` is the location of the token.
    pub(super) fn resolve(
        mut self,
        view: &View,
        own: Option<Arc<str>>,
    ) -> Result<Resolved, ApiError> {
        let (happened_ms, line_times) = self.check()?;
        let is_count = self.purpose == Purpose::Count || self.purpose.is_setting();
        let usual = self.body.location.as_deref().map(Arc::from).or(own);
        let locations = self.locations(view, usual.as_ref())?;
        let usual_ms = happened_ms.or((!line_times.is_empty()).then(wall_clock_ms));
        let (mut sums, mut times) = (BTreeMap::<LineKey, u64>::new(), BTreeMap::new());
        let (mut unknown, mut left_out) = (Vec::new(), Vec::new());
        let (mut first_lines, mut inactive) = (BTreeMap::new(), BTreeMap::new());
        // A replacement can name a line in order to remove it.
        let keeps_zeros = is_count || self.body.replace && !self.body.expected;
        for (at, line) in
            self.body.lines.iter().enumerate().filter(|(_, line)| keeps_zeros || line.quantity > 0)
        {
            let by_code = line.sku.as_deref().and_then(|code| view.state.item_with_code(code));
            let Some(item) = by_code.or_else(|| view.item(line.item?)) else {
                let is_optional = line.optional || !is_count && line.quantity == 0;
                if is_optional { &mut left_out } else { &mut unknown }.push((at, line));
                continue;
            };
            if self.purpose == Purpose::Transfer {
                first_lines.entry(item.id).or_insert((at, line.row));
            }
            let is_scanned = by_code.is_some() && line.sku.as_deref() != item.sku.as_deref();
            let is_unexpected = is_scanned || self.purpose == Purpose::Delivery;
            if item.is_inactive && is_unexpected && line.quantity > 0 {
                inactive.extend([doubled::name(item)]);
            }
            let key = (item.id, locations.get(at).cloned());
            if let Some(ms) =
                line_times.get(&at).copied().or(usual_ms).filter(|_| !line_times.is_empty())
            {
                let first = times.entry(key.clone()).or_insert(ms);
                *first = ms.min(*first);
            }
            *sums.entry(key).or_default() += line.quantity;
        }
        // A row can have a line for each location.
        for lines in [&mut unknown, &mut left_out] {
            lines.dedup_by(|(_, a), (_, b)| a.row.is_some() && (a.row, &a.sku) == (b.row, &b.sku));
        }
        if !unknown.is_empty() {
            return Err(not_in_catalog(view, &unknown));
        }
        self.report.notes.extend((!left_out.is_empty()).then(|| {
            format!("Left out, because the catalog does not have them: {}.", names(&left_out))
        }));
        self.report.notes.extend(doubled::listed(&inactive).map(|names| {
            format!(
                "These items are not for sale: {names}. If a barcode of one now belongs to another \
                 item, {MOVE_CODE}, and correct this booking."
            )
        }));
        let (mut validator, most) = (Validator::default(), StockSheet::ITEMS_MAX);
        let is_used = |name: &str| locations.is_empty() || locations.iter().any(|it| **it == *name);
        validator.check(
            self.body.location.as_deref().is_none_or(is_used),
            "/location",
            "is not used, because all lines name other locations",
        );
        validator.check(
            sums.len() <= most,
            "/lines",
            format_args!("has more than {most} items; send them in parts with one reference"),
        );
        validator.finish()?;
        let (reason, change): (_, fn(u64) -> _) = match self.purpose {
            Purpose::Delivery => {
                (StockReason::Received, |units| StockChange::Delta(units.cast_signed()))
            }
            Purpose::Transfer => {
                (StockReason::Transfer, |units| StockChange::Delta(-units.cast_signed()))
            }
            _ => (StockReason::Count, StockChange::Set),
        };
        let mut fact = match self.purpose {
            Purpose::Safety | Purpose::Minimum => StockFact::default(),
            _ => StockFact::new(happened_ms, self.body.unique_reference != Some(false)),
        };
        let steps = Steps::of(&self.body)?;
        fact.location = self.body.location;
        let is_guarded = steps.is_paged() && view.state.level() < WITHHOLDS_BY_DEFAULT;
        fact.new_goods = self.body.new_goods.or(is_guarded.then_some(false));
        let mut request = BookStock::new(reason, self.body.reference, fact);
        request.booking = if self.body.expected { Booking::Expected(()) } else { self.booking };
        request.order = self.body.order;
        request.replaces = self.body.replace || self.body.undo && !is_count;
        request.lines.extend(sums.into_iter().map(|(item, units)| (item, change(units))));
        set_times(&mut request, times);
        let location = usual.unwrap_or_else(|| Arc::clone(&MAIN));
        Ok(Resolved {
            purpose: self.purpose,
            request,
            location,
            steps,
            first_lines,
            report: self.report,
        })
    }
}

fn no_location(at: usize, line: &StockSheetLine) -> ApiError {
    let (why, remedy) = match &line.location {
        Some(label) => (
            format!("is at \"{label:.200}\", which is no location"),
            "Add it, or give a location this title, with `pygmy location set`. If the column has \
             shelves, leave it out, as with --map Location=",
        ),
        None => ("has no location".to_owned(), "Enter it, or give one to the whole request"),
    };
    let detail = format!("The line of {} {why}. Nothing was changed. {remedy}.", name(line));
    ApiError::new(Code::Invalid, detail).error(format!("/lines/{at}/location"), why)
}

fn names(lines: &[(usize, &StockSheetLine)]) -> String {
    let mut names: Vec<_> = lines.iter().take(NAMED_ROWS_MAX).map(|(_, line)| name(line)).collect();
    let more = lines.len().saturating_sub(NAMED_ROWS_MAX);
    names.extend((more > 0).then(|| format!("and {more} more")));
    names.join(", ")
}

fn not_in_catalog(view: &View, lines: &[(usize, &StockSheetLine)]) -> ApiError {
    let as_case = |line: &StockSheetLine| {
        let (_, item) = doubled::name(view.state.item_in_case(line.sku.as_deref()?)?);
        Some(format!("{} is the barcode of a case of {item}", name(line)))
    };
    let (cases, others): (Vec<_>, Vec<_>) =
        lines.iter().copied().partition(|(_, line)| as_case(line).is_some());
    let mut sentences = Vec::new();
    if !others.is_empty() {
        sentences.push(format!(
            "The catalog does not have {}. Nothing was changed. Correct the SKU, remove its row, \
             or create the item without stock. If it is a barcode or a supplier's number, give \
             that code to its item. If another column has your SKUs, choose it, as with --map \
             COLUMN=sku.",
            names(&others)
        ));
    }
    if !cases.is_empty() {
        let named = cases.iter().take(NAMED_ROWS_MAX).filter_map(|(_, line)| as_case(line));
        sentences.extend(named.map(|case| format!("{case}.")));
        sentences.extend(others.is_empty().then(|| "Nothing was changed.".to_owned()));
        sentences.push(CASE_REMEDY.to_owned());
    }
    let errors = lines.iter().take(StockSheet::ITEMS_MAX).map(|(at, line)| FieldError {
        pointer: format!("/lines/{at}"),
        detail: as_case(line).unwrap_or_else(|| format!("{} is not in the catalog", name(line))),
    });
    ApiError::new(Code::NotFound, sentences.join(" ")).errors(errors)
}
