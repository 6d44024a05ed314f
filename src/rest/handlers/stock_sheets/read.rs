//! Reads a sheet from JSON or from a file, and checks it as far as that needs no state.

use std::{collections::BTreeMap, sync::Arc};

use axum::body::{Body, Bytes};
use http::request::Parts;
use pygmy_client::api::{
    IMPORT_PROBLEMS_MAX, LINE_UNITS_MAX, REFERENCE_BYTES_MAX, StockReport, StockSheet,
    StockSheetLine, Transfer,
};
use pygmy_http::{
    endpoints,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::{Level, level::NAMED_ORDERS},
    model::{Booking, LogTimeMs},
    query::View,
};
use pygmy_table::{
    DecimalMark,
    stock::{self, Purpose, ROWS_MAX, StockOptions, StockRow},
};

use super::{
    catalog::Items,
    parameters::{Correction, Count, Delivery, File, Goods, Place, Route},
};
use crate::{
    blocking::compute,
    body,
    extract::{Params, check_content_type, parse_json},
    handlers::import::{TABLES, refused},
    node_api::Api,
    query::{Parameter, Text},
    render::wall_clock_ms,
    validation::Validator,
};

pub(super) struct Sheet {
    pub(super) purpose: Purpose,
    /// The location of a transfer is its start.
    pub(super) body: StockSheet,
    pub(super) booking: Booking,
    /// With all that is known before the booking.
    pub(super) report: StockReport,
}

/// The time of a sheet, and those of its lines by their position.
pub(super) type Times = (Option<LogTimeMs>, BTreeMap<usize, LogTimeMs>);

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
                to: params.get(&Route::TO).unwrap_or_default(),
                has_moved: params.get(&Route::ALREADY_MOVED) == Some(true),
            },
            Purpose::Safety => Booking::SafetyStock,
            Purpose::Minimum => Booking::Minimum(()),
            _ => Booking::Units,
        };
        let location = params.get(&location_field(purpose));
        let mut sheet =
            Self { purpose, booking, body: StockSheet::default(), report: StockReport::default() };
        sheet.report.dry_run = dry_run;
        let (reference, mut options) = (params.get(&File::REFERENCE), options(&mut params));
        // An unescaped `+` arrives as a space.
        let happened_at = params.get(&File::HAPPENED_AT).map(|text| text.replace(' ', "+"));
        let saved_at = params.get(&Count::SAVED_AT).map(|text| text.replace(' ', "+"));
        let mut steps = StockSheet::default();
        // Each route reads all of these, so that `check_steps` can say why one does not fit.
        steps.replace = params.get(&Correction::REPLACE) == Some(true);
        steps.expected = params.get(&Delivery::EXPECTED) == Some(true);
        steps.full = params.get(&Count::FULL) == Some(true);
        steps.part = params.get(&Count::PART);
        steps.cursor = params.get(&Count::CURSOR);
        steps.order = params.get(&Delivery::ORDER);
        steps.new_goods = params.get(&Goods::NEW_GOODS);
        params.finish()?;
        let endpoint = endpoints::find(&parts.method, parts.uri.path()).endpoint;
        let bytes =
            body::read_up_to(api, parts, body, endpoint.body_limit(api.settings.body_limit_bytes))
                .await?;
        (options.is_full, options.is_order) = (steps.full, steps.expected);
        let view = if is_file { Some(api.read(Freshness::Linearizable).await?.view) } else { None };
        // A workbook needs as much memory as for an import.
        let permit = is_file
            .then(|| Arc::clone(&api.imports).try_acquire_owned())
            .transpose()
            .map_err(|_| {
                ApiError::new(Code::Overloaded, "This node is reading other files. Retry later.")
            })?;
        compute(move || {
            match permit.zip(view) {
                Some((_reading, view)) => {
                    sheet.body.location.clone_from(&location);
                    sheet.read_file(&bytes, options, &view)?;
                }
                None if purpose == Purpose::Transfer => sheet.set_transfer(parse_json(&bytes)?),
                None => sheet.body = parse_json(&bytes)?,
            }
            let body = &mut sheet.body;
            body.reference = body.reference.take().or(reference);
            body.happened_at = body.happened_at.take().or(happened_at);
            body.saved_at = body.saved_at.take().or(saved_at);
            body.location = body.location.take().or(location);
            (body.part, body.cursor) =
                (body.part.take().or(steps.part), body.cursor.take().or(steps.cursor));
            body.replace |= steps.replace;
            body.expected |= steps.expected;
            body.full |= steps.full;
            body.order = body.order.take().or(steps.order);
            body.new_goods = body.new_goods.or(steps.new_goods);
            Ok(sheet)
        })
        .await?
    }

    fn set_transfer(&mut self, given: Transfer) {
        let body = &mut self.body;
        (body.lines, body.happened_at) = (given.lines, given.happened_at);
        body.location = Some(given.from).filter(|from| !from.is_empty());
        (body.reference, body.unique_reference) = (given.reference, given.unique_reference);
        (body.replace, body.undo) = (given.replace, given.undo);
        self.booking = Booking::Transfer { to: given.to, has_moved: given.already_moved };
    }

    fn read_file(
        &mut self,
        bytes: &Bytes,
        mut options: StockOptions,
        view: &View,
    ) -> Result<(), ApiError> {
        let known = view.state.locations().by_label();
        options.has_locations = view.state.locations().are_several();
        options.locations = known.keys().cloned().collect();
        let file =
            stock::read(bytes, self.purpose, &options, Some(&Items(view))).map_err(refused)?;
        (self.report.columns, self.report.notes) = (file.columns, file.notes);
        for row in file.rows {
            self.follow_route(&row, &known)?;
            self.body.lines.push(row.sheet_line());
        }
        Ok(())
    }

    /// A request has one route: its own, or else that of its first row.
    fn follow_route(
        &mut self,
        row: &StockRow,
        known: &BTreeMap<String, &Arc<str>>,
    ) -> Result<(), ApiError> {
        let Booking::Transfer { to, .. } = &mut self.booking else { return Ok(()) };
        let from = self.body.location.get_or_insert_default();
        for (end, label, field) in [(from, &row.from, "from"), (to, &row.to, "to")] {
            let Some(label) = label else { continue };
            let name = known.get(&label.to_ascii_lowercase()).map_or(&**label, |name| name);
            if end.is_empty() {
                name.clone_into(end);
            } else if end != name {
                let detail = format!(
                    "Row {} goes {field} {name:?}, but this transfer goes {field} {end}. Nothing \
                     was changed. Send a file for each route, or use `pygmy transfer`, which gives \
                     each row its own.",
                    row.line
                );
                return Err(
                    ApiError::new(Code::Invalid, detail).columns(self.report.columns.clone())
                );
            }
        }
        Ok(())
    }

    /// The feature level that its fields need.
    pub(super) fn level(&self) -> Level {
        if self.body.order.is_some() { NAMED_ORDERS } else { Level::SERVED }
    }

    fn has_steps(&self) -> bool {
        self.steps().iter().any(|(_, is_asked, _)| *is_asked)
    }

    /// The name of each option, whether the sheet has it, and whether it may.
    fn steps(&self) -> [(&'static str, bool, bool); 7] {
        let StockSheet { replace, undo, expected, ref part, finish, full, .. } = self.body;
        let is = |purpose| self.purpose == purpose;
        let is_booking_count = is(Purpose::Count) && !undo && part.is_none();
        [
            ("replace", replace, (is(Purpose::Delivery) || is(Purpose::Transfer)) && !undo),
            ("undo", undo, !self.purpose.is_setting()),
            ("expected", expected, is(Purpose::Delivery)),
            ("order", self.body.order.is_some(), is(Purpose::Delivery) && !undo && !expected),
            ("part", part.is_some(), is(Purpose::Count)),
            ("finish", finish, is_booking_count),
            ("full", full, is_booking_count),
        ]
    }

    fn check_steps(&self, validator: &mut Validator) {
        let StockSheet { lines, reference, undo, finish, full, .. } = &self.body;
        for (name, is_asked, is_allowed) in self.steps() {
            let detail = "does not fit this route, or the other fields of the request";
            validator.check(!is_asked || is_allowed, format_args!("/{name}"), detail);
        }
        let adds_units = matches!(self.purpose, Purpose::Delivery | Purpose::Count);
        validator.check(
            self.body.new_goods.is_none() || adds_units && self.body.part.is_none(),
            "/new_goods",
            "is only for a delivery or a count. For a count in parts, send it with `finish`",
        );
        if let Some(part) = &self.body.part {
            validator.check_text(part, 1, REFERENCE_BYTES_MAX, "/part");
        }
        if let Some(order) = &self.body.order {
            validator.check_text(order, 1, REFERENCE_BYTES_MAX, "/order");
        }
        if *undo || *finish {
            validator.check(lines.is_empty(), "/lines", "must be empty with `undo` or `finish`");
        } else {
            let detail = format_args!("must have 1 to {ROWS_MAX} lines");
            validator.check(
                (usize::from(!full)..=ROWS_MAX).contains(&lines.len()),
                "/lines",
                detail,
            );
        }
        let is_new = !(*undo || *finish || self.body.replace);
        validator.check(
            reference.is_some() || self.report.dry_run && is_new || self.purpose.is_setting(),
            "/reference",
            "is needed, so that a repeated request changes nothing",
        );
        validator.check(
            self.body.unique_reference != Some(false) || !self.has_steps(),
            "/unique_reference",
            "can only be false for a plain booking",
        );
        validator.check(
            !full || *finish || !lines.is_empty() || self.body.happened_at.is_some(),
            "/happened_at",
            "is needed with `full` alone, and is the time at which the count has begun",
        );
        let is_paged = *finish || *full;
        validator.check(
            self.body.cursor.is_none() || is_paged,
            "/cursor",
            "needs `finish` or `full`",
        );
    }

    pub(super) fn check(&self) -> Result<Times, ApiError> {
        let (mut validator, StockSheet { lines, reference, happened_at, location, .. }) =
            (Validator::default(), &self.body);
        self.check_steps(&mut validator);
        validator.check_reference(reference.as_deref(), false, "");
        let (happened_ms, mut times) =
            (validator.happened_ms(happened_at.as_deref(), ""), BTreeMap::new());
        let saved_ms = validator.time_ms(self.body.saved_at.as_deref(), "", "saved_at");
        let is_unique_count =
            self.purpose == Purpose::Count && self.body.unique_reference != Some(false);
        let detail = "is only for a count with a unique reference";
        validator.check(saved_ms.is_none() || is_unique_count, "/saved_at", detail);
        // The file may come from a machine whose clock is ahead.
        let happened_ms = happened_ms.or(saved_ms.map(|ms| ms.min(wall_clock_ms())));
        validator.check_name(location.as_deref(), "", location_field(self.purpose).name);
        if let Booking::Transfer { to, .. } = &self.booking {
            validator.check(location.is_some() || self.body.undo, "/from", "is needed");
            validator.check_name(
                Some(&**to).filter(|to| !(to.is_empty() && self.body.undo)),
                "",
                "to",
            );
            validator.check(location.as_ref() != Some(to), "/to", "must differ from `from`");
        }
        for (at, line) in lines.iter().enumerate() {
            validator.check(
                line.item.is_some() != line.sku.is_some(),
                format_args!("/lines/{at}"),
                "needs either `item` or `sku`",
            );
            if let Some(sku) = &line.sku {
                validator.check_scan(sku, format_args!("/lines/{at}/sku"));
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
            if let Some(text) = &line.happened_at {
                let place = format!("/lines/{at}");
                let is_count = self.purpose == Purpose::Count;
                validator.check(
                    is_count,
                    format_args!("{place}/happened_at"),
                    "is only for a count",
                );
                times.extend(validator.happened_ms(Some(text), &place).map(|ms| (at, ms)));
            }
            if validator.error_count() >= IMPORT_PROBLEMS_MAX {
                break;
            }
        }
        validator.finish().map(|()| (happened_ms, times))
    }
}

fn location_field(purpose: Purpose) -> Parameter<Text> {
    if purpose == Purpose::Transfer { Route::FROM } else { Place::LOCATION }
}

fn options(params: &mut Params) -> StockOptions {
    StockOptions {
        encoding: params.get(&File::ENCODING),
        decimal: params.get(&File::DECIMAL).and_then(DecimalMark::parse),
        map: params.get(&File::MAP).unwrap_or_default(),
        ..StockOptions::default()
    }
}

pub(super) fn name(line: &StockSheetLine) -> String {
    let item = line
        .sku
        .as_ref()
        .map_or_else(|| format!("item {}", line.item.unwrap_or(0)), |sku| format!("{sku:?}"));
    line.row.map_or(item.clone(), |row| format!("{item} in row {row}"))
}
