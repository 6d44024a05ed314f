//! Reads a sheet from JSON or from a file, and finds its items and locations.

use std::{collections::BTreeMap, sync::Arc};

use axum::body::{Body, Bytes};
use http::request::Parts;
use pygmy_client::api::{
    FieldError, IMPORT_MAP_BYTES_MAX, IMPORT_PROBLEMS_MAX, LINE_UNITS_MAX, SKU_BYTES_MAX,
    StockReport, StockSheet, StockSheetLine, Transfer,
};
use pygmy_http::{
    endpoints,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    model::{BookStock, Booking, LogTimeMs, MAIN, StockChange, StockFact, StockReason},
    query::View,
};
use pygmy_table::stock::{self, Purpose, ROWS_MAX, StockColumnMap, StockOptions};

use crate::{
    blocking::compute,
    body,
    extract::{Params, check_content_type, parse_json},
    facts::is_name,
    handlers::import::{TABLES, decimal, encoding, refused},
    node_api::Api,
    validation::Validator,
};

/// The rows that a message names.
pub(super) const NAMED_ROWS_MAX: usize = 10;

pub(super) struct Sheet {
    purpose: Purpose,
    /// The location of a transfer is its start.
    body: StockSheet,
    booking: Booking,
    /// With all that is known before the booking.
    report: StockReport,
}

/// A sheet whose items are found and added up.
pub(super) struct Resolved {
    pub(super) request: BookStock,
    pub(super) happened_ms: Option<LogTimeMs>,
    /// Of the lines that have none.
    pub(super) location: Arc<str>,
    pub(super) report: StockReport,
}

impl Sheet {
    pub(super) async fn read(
        api: &Api,
        (purpose, dry_run): (Purpose, bool),
        mut params: Params,
        parts: &Parts,
        body: Body,
    ) -> Result<Self, ApiError> {
        let is_file = check_content_type(&parts.headers, &TABLES).is_ok();
        if !is_file {
            check_content_type(&parts.headers, &["application/json"])?;
        }
        let booking = match purpose {
            Purpose::Transfer => Booking::Transfer {
                to: params.form_field("to").unwrap_or_default(),
                has_moved: params.form_flag("already_moved") == Some(true),
            },
            Purpose::Safety => Booking::SafetyStock,
            _ => Booking::Units,
        };
        let location = params.form_field(location_field(purpose));
        let mut sheet =
            Self { purpose, booking, body: StockSheet::default(), report: StockReport::default() };
        sheet.report.dry_run = dry_run;
        let (reference, mut options) = (params.form_field("reference"), options(&mut params));
        // An unescaped `+` arrives as a space.
        let happened_at = params.form_field("happened_at").map(|text| text.replace(' ', "+"));
        params.finish()?;
        let endpoint = endpoints::find(&parts.method, parts.uri.path()).endpoint;
        let bytes =
            body::read_up_to(api, parts, body, endpoint.body_limit(api.settings.body_limit_bytes))
                .await?;
        if is_file {
            let found = api.peek(Freshness::Linearizable, |state| state.locations().are_several());
            options.has_locations = found.await?.1;
        }
        // A workbook needs as much memory as for an import.
        let permit = is_file
            .then(|| Arc::clone(&api.imports).try_acquire_owned())
            .transpose()
            .map_err(|_| {
                ApiError::new(Code::Overloaded, "This node is reading other files. Retry later.")
            })?;
        compute(move || {
            match permit {
                Some(_reading) => sheet.read_file(&bytes, &options)?,
                None if purpose == Purpose::Transfer => sheet.set_transfer(parse_json(&bytes)?),
                None => sheet.body = parse_json(&bytes)?,
            }
            sheet.body.reference = sheet.body.reference.or(reference);
            sheet.body.happened_at = sheet.body.happened_at.or(happened_at);
            sheet.body.location = sheet.body.location.or(location);
            Ok(sheet)
        })
        .await?
    }

    fn set_transfer(&mut self, given: Transfer) {
        let body = &mut self.body;
        (body.lines, body.location, body.happened_at) =
            (given.lines, Some(given.from), given.happened_at);
        (body.reference, body.unique_reference) = (given.reference, given.unique_reference);
        self.booking = Booking::Transfer { to: given.to, has_moved: given.already_moved };
    }

    fn read_file(&mut self, bytes: &Bytes, options: &StockOptions) -> Result<(), ApiError> {
        let file = stock::read(bytes, self.purpose, options).map_err(refused)?;
        (self.report.columns, self.report.notes) = (file.columns, file.notes);
        for row in file.rows {
            let mut line = StockSheetLine::of_sku(row.sku, row.quantity);
            (line.row, line.location) = (Some(row.line), row.location);
            self.body.lines.push(line);
        }
        Ok(())
    }

    fn check(&self) -> Result<Option<LogTimeMs>, ApiError> {
        let (mut validator, StockSheet { lines, reference, happened_at, location, .. }) =
            (Validator::default(), &self.body);
        validator.check(
            (1..=ROWS_MAX).contains(&lines.len()),
            "/lines",
            format_args!("must have 1 to {ROWS_MAX} lines"),
        );
        validator.check_reference(reference.as_deref(), false, "");
        validator.check(
            reference.is_some() || self.report.dry_run || self.purpose == Purpose::Safety,
            "/reference",
            "is needed, so that a repeated request changes nothing",
        );
        let happened_ms = validator.happened_ms(happened_at.as_deref(), "");
        validator.check_name(location.as_deref(), "", location_field(self.purpose));
        if let Booking::Transfer { to, .. } = &self.booking {
            validator.check(location.is_some(), "/from", "is needed");
            validator.check_name(Some(to), "", "to");
            validator.check(location.as_ref() != Some(to), "/to", "must differ from `from`");
        }
        for (at, line) in lines.iter().enumerate() {
            validator.check(
                line.item.is_some() != line.sku.is_some(),
                format_args!("/lines/{at}"),
                "needs either `item` or `sku`",
            );
            if let Some(sku) = &line.sku {
                validator.check_text(sku, 1, SKU_BYTES_MAX, format_args!("/lines/{at}/sku"));
            }
            if line.quantity > LINE_UNITS_MAX {
                validator.check(
                    false,
                    format_args!("/lines/{at}/quantity"),
                    format_args!(
                        "must be at most {LINE_UNITS_MAX}, but {} has {}",
                        name(line),
                        line.quantity
                    ),
                );
            }
            if validator.error_count() >= IMPORT_PROBLEMS_MAX {
                break;
            }
        }
        validator.finish().map(|()| happened_ms)
    }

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
    pub(super) fn resolve(self, view: &View, own: Option<Arc<str>>) -> Result<Resolved, ApiError> {
        let (happened_ms, is_count) =
            (self.check()?, matches!(self.purpose, Purpose::Count | Purpose::Safety));
        let usual = self.body.location.as_deref().map(Arc::from).or(own);
        let locations = self.locations(view, usual.as_ref())?;
        let (mut sums, mut unknown) = (BTreeMap::<_, u64>::new(), Vec::new());
        for (at, line) in
            self.body.lines.iter().enumerate().filter(|(_, line)| is_count || line.quantity > 0)
        {
            let by_sku = line.sku.as_deref().and_then(|sku| view.item_with_sku(sku));
            match by_sku.or_else(|| view.item(line.item?)) {
                Some(item) => {
                    *sums.entry((item.id, locations.get(at).cloned())).or_default() += line.quantity
                }
                None => unknown.push((at, line)),
            }
        }
        if !unknown.is_empty() {
            return Err(not_in_catalog(&unknown));
        }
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
            Purpose::Safety => StockFact::default(),
            _ => StockFact::new(happened_ms, self.body.unique_reference != Some(false)),
        };
        fact.location = self.body.location;
        let mut request = BookStock::new(reason, self.body.reference, fact);
        request.booking = self.booking;
        request.lines.extend(sums.into_iter().map(|(item, units)| (item, change(units))));
        let location = usual.unwrap_or_else(|| Arc::clone(&MAIN));
        Ok(Resolved { request, happened_ms, location, report: self.report })
    }
}

fn location_field(purpose: Purpose) -> &'static str {
    if purpose == Purpose::Transfer { "from" } else { "location" }
}

fn options(params: &mut Params) -> StockOptions {
    let mut options = StockOptions::default();
    (options.encoding, options.decimal) = (encoding(params), decimal(params));
    match params.form_field("map").as_deref() {
        Some(text) if text.len() > IMPORT_MAP_BYTES_MAX => {
            params.refuse("map", format!("is longer than {IMPORT_MAP_BYTES_MAX} bytes"))
        }
        text => match text.map(StockColumnMap::parse).transpose() {
            Ok(map) => options.map = map.unwrap_or_default(),
            Err(detail) => params.refuse("map", format!("is invalid: {detail}")),
        },
    }
    options
}

fn name(line: &StockSheetLine) -> String {
    let item = line
        .sku
        .as_ref()
        .map_or_else(|| format!("item {}", line.item.unwrap_or(0)), |sku| format!("{sku:?}"));
    line.row.map_or(item.clone(), |row| format!("{item} in row {row}"))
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

fn not_in_catalog(lines: &[(usize, &StockSheetLine)]) -> ApiError {
    let mut names: Vec<_> = lines.iter().take(NAMED_ROWS_MAX).map(|(_, line)| name(line)).collect();
    names.extend(
        (lines.len() > NAMED_ROWS_MAX)
            .then(|| format!("and {} more", lines.len() - NAMED_ROWS_MAX)),
    );
    let detail = format!(
        "The catalog does not have {}. Nothing was changed. Correct the SKU, remove its row, or \
         create the item without stock. If another column has your SKUs, choose it, as with \
         --map COLUMN=sku.",
        names.join(", ")
    );
    let errors = lines.iter().take(IMPORT_PROBLEMS_MAX).map(|(at, line)| FieldError {
        pointer: format!("/lines/{at}"),
        detail: format!("{} is not in the catalog", name(line)),
    });
    ApiError::new(Code::NotFound, detail).errors(errors)
}
