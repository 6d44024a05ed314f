//! `/v1/journal`: all payments and refunds by their own dates, and their sums by day.

use std::ops::Range;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use jiff::{Timestamp, civil::Date, tz::TimeZone};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::{
    model::{EntryKind, LogTimeMs, SourceFilter},
    query::{
        View,
        journal::{Entry, ImportedPosition, JournalReader, Position},
    },
};

use crate::{
    blocking::read_blocking, extract::Params, handlers::locations::Located, node_api::Api, openapi,
    render,
};

/// After this many rows, a page of days ends with the day that it has reached.
const SUMMED_ROWS_MAX: usize = 500_000;

/// A page of rows ends after this many, even if its filter has selected none.
const SCANNED_ROWS_MAX: usize = 65_536;

/// The parameters of a page.
struct PageQuery {
    period_ms: Range<LogTimeMs>,
    zone: TimeZone,
    position: Cursor,
    limit: usize,
    source: SourceFilter,
}

/// Answers a request with the page that `read` makes.
async fn answer<T: serde::Serialize + Send + 'static>(
    api: &Api,
    headers: &HeaderMap,
    mut params: Params,
    read: fn(&View, PageQuery) -> pygmy_storage::Result<T>,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(headers, Consistency::Linearizable);
    let ((period_ms, zone), limit, source) =
        (params.period(), params.limit(), params.located_source());
    let position = params.cursor_with(Cursor::parse).unwrap_or_default();
    params.finish()?;
    let reply = api.read(freshness).await?;
    let (view, query) =
        (reply.view.clone(), PageQuery { period_ms, zone, position, limit, source });
    Ok(reply.json(&read_blocking(move || read(&view, query)).await?))
}

/// The place at which a page continues.
#[derive(Clone, Copy, Default)]
pub(super) struct Cursor(Position, ImportedPosition);

impl Cursor {
    pub(super) fn of(journal: &JournalReader<'_>) -> Self {
        Self(journal.position(), journal.imported_position())
    }

    /// The rows of a period from here on.
    pub(super) fn read(
        self,
        view: &View,
        period_ms: Range<LogTimeMs>,
    ) -> pygmy_storage::Result<JournalReader<'_>> {
        Ok(view.journal(period_ms, Some(self.0))?.with_imported(self.1))
    }

    /// Without imported orders it has three numbers, which earlier versions read, too.
    fn text(self) -> String {
        let numbers = self.0.iter().chain(self.1.iter().filter(|_| self.1 != [0; 3]));
        format!("j{}", numbers.map(|number| format!("{number:x}")).collect::<Vec<_>>().join("-"))
    }

    fn parse(text: &str) -> Option<Self> {
        let (mut cursor, mut parts) = (Self::default(), text.strip_prefix('j')?.split('-'));
        for (number, hex) in cursor.0.iter_mut().chain(&mut cursor.1).zip(&mut parts) {
            *number = u64::from_str_radix(hex, 16).ok()?;
        }
        Some(cursor).filter(|cursor| cursor.text() == text)
    }
}

/// A row of the journal.
pub(super) fn row(entry: &Entry) -> api::JournalRow {
    let sign = if entry.kind == EntryKind::Sale { 1 } else { -1 };
    let mut row = api::JournalRow::default();
    (row.id, row.kind) = (entry.id(), entry.kind.as_str().to_owned());
    (row.at, row.order, row.index) = (render::time(entry.at_ms), entry.order, entry.index);
    [row.actor, row.channel, row.happened_at, row.location] = render::source(&entry.source);
    row.amount_cents = sign * i128::from(entry.money.cents);
    row.tax_cents = sign * i128::from(entry.money.tax_cents);
    row.currency = entry.currency.map(|currency| currency.as_str().to_owned());
    row.currency_decimals = render::currency_decimals(entry.currency);
    row
}

/// The date of a log time in a time zone.
pub(super) fn date(at_ms: LogTimeMs, zone: &TimeZone) -> Date {
    let time = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    zone.to_datetime(time.unwrap_or(Timestamp::MAX)).date()
}

/// `GET /v1/journal`
#[utoipa::path(
    get,
    path = paths::JOURNAL,
    operation_id = "list_journal",
    tag = "orders",
    summary = "Lists all sales, returns, refunds and cancellations, oldest first",
    description = "Each has its own date and amount. Rows are only added, so only an import of \
        orders changes the sums of a past period.",
    params(openapi::Period, openapi::Source, openapi::Location, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::JournalPage),
        openapi::WrongStateErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(params): Located,
) -> Result<Response, ApiError> {
    answer(&api, &headers, params, |view, query| {
        let mut journal = query.position.read(view, query.period_ms)?;
        let (mut page, mut position) = (api::JournalPage::default(), Cursor::of(&journal));
        for scanned in 0.. {
            let Some(entry) = journal.read()? else { break };
            if page.rows.len() == query.limit || scanned == SCANNED_ROWS_MAX {
                page.next_cursor = Some(position.text());
                break;
            }
            page.rows.extend(query.source.matches(&entry.source).then(|| row(&entry)));
            position = Cursor::of(&journal);
        }
        Ok(page)
    })
    .await
}

/// `GET /v1/journal/days`
#[utoipa::path(
    get,
    path = paths::JOURNAL_DAYS,
    operation_id = "list_journal_days",
    tag = "orders",
    summary = "Adds up the journal by day and currency",
    description = "`limit` counts days. A page of busy days may have fewer, and still a next one.",
    params(openapi::Period, openapi::Source, openapi::Location, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::JournalDays),
        openapi::WrongStateErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn days(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(params): Located,
) -> Result<Response, ApiError> {
    answer(&api, &headers, params, sum_days).await
}

fn sum_days(view: &View, query: PageQuery) -> pygmy_storage::Result<api::JournalDays> {
    let mut journal = query.position.read(view, query.period_ms)?;
    let (mut page, mut position) = (api::JournalDays::default(), Cursor::of(&journal));
    let (mut today, mut days, mut rows) = (None, 0, 0);
    // The currencies of the current day, each with the place of its sums.
    let mut places = Vec::new();
    while let Some(entry) = journal.read()? {
        let date = date(entry.at_ms, &query.zone);
        if today < Some(date) {
            if days == query.limit || rows >= SUMMED_ROWS_MAX {
                page.next_cursor = Some(position.text());
                break;
            }
            (today, days) = (Some(date), days + 1);
            places.clear();
        }
        (position, rows) = (Cursor::of(&journal), rows + 1);
        if !query.source.matches(&entry.source) {
            continue;
        }
        let known = places.iter().find(|(currency, _)| *currency == entry.currency);
        let place = known.map_or(page.days.len(), |(_, place)| *place);
        if place == page.days.len() {
            let (mut day, first) = (api::JournalDay::default(), row(&entry));
            day.date = today.unwrap_or(date).to_string();
            (day.currency, day.currency_decimals) = (first.currency, first.currency_decimals);
            places.push((entry.currency, place));
            page.days.push(day);
        }
        add(&mut page.days[place], &entry);
    }
    Ok(page)
}

fn add(day: &mut api::JournalDay, entry: &Entry) {
    let (sign, count, sum) = match entry.kind {
        EntryKind::Sale => (1, &mut day.sales, &mut day.sales_cents),
        _ => (-1, &mut day.refunds, &mut day.refunds_cents),
    };
    let cents = sign * i128::from(entry.money.cents);
    *count += 1;
    *sum += cents;
    day.amount_cents += cents;
    day.tax_cents += sign * i128::from(entry.money.tax_cents);
}
