//! Reads a delivery or a count from JSON or from a file, and finds its items.

use std::{collections::BTreeMap, sync::Arc};

use axum::body::{Body, Bytes};
use http::request::Parts;
use pygmy_client::api::{
    FieldError, IMPORT_MAP_BYTES_MAX, IMPORT_PROBLEMS_MAX, LINE_UNITS_MAX, SKU_BYTES_MAX,
    StockReport, StockSheet, StockSheetLine,
};
use pygmy_http::{
    endpoints,
    problem::{ApiError, Code},
};
use pygmy_storage::{
    model::{BookStock, LogTimeMs, StockChange, StockFact, StockReason},
    query::View,
};
use pygmy_table::stock::{self, Purpose, ROWS_MAX, StockColumnMap, StockOptions};

use crate::{
    blocking::compute,
    body,
    extract::{Params, check_content_type, parse_json},
    handlers::import::{TABLES, decimal, encoding, refused},
    node_api::Api,
    validation::Validator,
};

/// The rows that a message names.
pub(super) const NAMED_ROWS_MAX: usize = 10;

pub(super) struct Sheet {
    purpose: Purpose,
    body: StockSheet,
    /// With all that is known before the booking.
    report: StockReport,
}

/// A sheet whose items are found and added up.
pub(super) struct Resolved {
    pub(super) request: BookStock,
    pub(super) happened_ms: Option<LogTimeMs>,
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
        let mut sheet =
            Self { purpose, body: StockSheet::default(), report: StockReport::default() };
        sheet.report.dry_run = dry_run;
        let (reference, options) = (params.form_field("reference"), options(&mut params));
        // An unescaped `+` arrives as a space.
        let happened_at = params.form_field("happened_at").map(|text| text.replace(' ', "+"));
        params.finish()?;
        let endpoint = endpoints::find(&parts.method, parts.uri.path()).endpoint;
        let bytes =
            body::read_up_to(api, parts, body, endpoint.body_limit(api.settings.body_limit_bytes))
                .await?;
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
                None => sheet.body = parse_json(&bytes)?,
            }
            sheet.body.reference = sheet.body.reference.or(reference);
            sheet.body.happened_at = sheet.body.happened_at.or(happened_at);
            Ok(sheet)
        })
        .await?
    }

    fn read_file(&mut self, bytes: &Bytes, options: &StockOptions) -> Result<(), ApiError> {
        let file = stock::read(bytes, self.purpose, options).map_err(refused)?;
        (self.report.columns, self.report.notes) = (file.columns, file.notes);
        for row in file.rows {
            let mut line = StockSheetLine::of_sku(row.sku, row.quantity);
            line.row = Some(row.line);
            self.body.lines.push(line);
        }
        Ok(())
    }

    fn check(&self) -> Result<Option<LogTimeMs>, ApiError> {
        let (mut validator, StockSheet { lines, reference, happened_at, .. }) =
            (Validator::default(), &self.body);
        validator.check(
            (1..=ROWS_MAX).contains(&lines.len()),
            "/lines",
            format_args!("must have 1 to {ROWS_MAX} lines"),
        );
        validator.check_reference(reference.as_deref(), false, "");
        validator.check(
            reference.is_some() || self.report.dry_run,
            "/reference",
            "is needed, so that a repeated request changes nothing",
        );
        let happened_ms = validator.happened_ms(happened_at.as_deref(), "");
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

    pub(super) fn resolve(self, view: &View) -> Result<Resolved, ApiError> {
        let (happened_ms, is_count) = (self.check()?, self.purpose == Purpose::Count);
        let (mut sums, mut unknown) = (BTreeMap::<_, u64>::new(), Vec::new());
        for (at, line) in
            self.body.lines.iter().enumerate().filter(|(_, line)| is_count || line.quantity > 0)
        {
            let by_sku = line.sku.as_deref().and_then(|sku| view.item_with_sku(sku));
            match by_sku.or_else(|| view.item(line.item?)) {
                Some(item) => *sums.entry(item.id).or_default() += line.quantity,
                None => unknown.push((at, line)),
            }
        }
        if !unknown.is_empty() {
            return Err(not_in_catalog(&unknown));
        }
        let (mut validator, most) = (Validator::default(), StockSheet::ITEMS_MAX);
        validator.check(
            sums.len() <= most,
            "/lines",
            format_args!("has more than {most} items; send them in parts with one reference"),
        );
        validator.finish()?;
        let reason = if is_count { StockReason::Count } else { StockReason::Received };
        let change = |units: u64| {
            if is_count { StockChange::Set(units) } else { StockChange::Delta(units.cast_signed()) }
        };
        let fact = StockFact::new(happened_ms, self.body.unique_reference != Some(false));
        let mut request = BookStock::new(reason, self.body.reference, fact);
        request.lines.extend(sums.into_iter().map(|(item, units)| (item, change(units))));
        Ok(Resolved { request, happened_ms, report: self.report })
    }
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

fn not_in_catalog(lines: &[(usize, &StockSheetLine)]) -> ApiError {
    let mut names: Vec<_> = lines.iter().take(NAMED_ROWS_MAX).map(|(_, line)| name(line)).collect();
    names.extend(
        (lines.len() > NAMED_ROWS_MAX)
            .then(|| format!("and {} more", lines.len() - NAMED_ROWS_MAX)),
    );
    let detail = format!(
        "The catalog does not have {}. Nothing was changed. Correct the SKU, remove its row, or \
         create the item without stock.",
        names.join(", ")
    );
    let errors = lines.iter().take(IMPORT_PROBLEMS_MAX).map(|(at, line)| FieldError {
        pointer: format!("/lines/{at}"),
        detail: format!("{} is not in the catalog", name(line)),
    });
    ApiError::new(Code::NotFound, detail).errors(errors)
}
