//! Import, export and backup. Files are streamed, because they may be larger than the memory.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use futures_util::{Stream, TryStreamExt};
use reqwest::{
    StatusCode, Url,
    header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE, HeaderValue},
};

use crate::{
    Client, ClientError, Failure, SourceFilter, add_query,
    api::{ImportReport, ProblemDetails, WriteOutcome, header},
    attempts::without_assurance,
    decode, is_key,
    send::{Reply, Verdict, judge, read_body},
};

/// The longest transfer of a file, from the first byte to the last: a day.
const FILE_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

/// The media type of a backup.
const BACKUP_MEDIA_TYPE: &str = "application/octet-stream";

/// The format of an imported or exported file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum FileFormat {
    /// Comma-separated values, with a header line.
    #[default]
    Csv,
    /// A JSON object on each line.
    Ndjson,
}

impl FileFormat {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Csv => "csv",
            Self::Ndjson => "ndjson",
        }
    }

    /// The media type.
    pub fn media_type(self) -> &'static str {
        match self {
            Self::Csv => "text/csv",
            Self::Ndjson => "application/x-ndjson",
        }
    }
}

/// The exported records.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Exported {
    /// The items, in a form that an import accepts.
    #[default]
    Items,
    /// The orders.
    Orders,
}

impl Exported {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Items => "items",
            Self::Orders => "orders",
        }
    }
}

/// The options of an import.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// The format of the file.
    pub format: FileFormat,
    /// Return the result that the import would have, and change nothing.
    pub dry_run: bool,
    /// Set the stock of existing items, too, to that of the file.
    pub set_stock: bool,
}

/// A file for [`Client::import_file`]: how it is written, and what its import does.
///
/// ```
/// use pygmy_client::{ImportFile, ImportOptions};
/// let options = ImportFile::from(ImportOptions::default()).map("Artikel=title").length(2048);
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ImportFile {
    /// What the import does.
    pub options: ImportOptions,
    /// The length of the file in bytes. With it, the store can check the file before it stores the
    /// first row.
    pub length: Option<u64>,
    /// The fields of columns with names of their own, as `COLUMN=FIELD`, separated by commas.
    pub map: Option<String>,
    /// The encoding of the text, such as `windows-1252`.
    pub encoding: Option<String>,
    /// The mark before decimals: `point` or `comma`.
    pub decimal: Option<String>,
    /// Whether the file may change titles and prices although it looks like a delivery.
    pub own_catalog: bool,
}

impl From<ImportOptions> for ImportFile {
    fn from(options: ImportOptions) -> Self {
        Self { options, ..Self::default() }
    }
}

impl ImportFile {
    /// Sets the length of the file.
    #[must_use]
    pub fn length(self, length: u64) -> Self {
        Self { length: Some(length), ..self }
    }

    /// Sets the fields of columns.
    #[must_use]
    pub fn map(self, map: impl Into<String>) -> Self {
        Self { map: Some(map.into()), ..self }
    }

    /// Sets the encoding.
    #[must_use]
    pub fn encoding(self, encoding: impl Into<String>) -> Self {
        Self { encoding: Some(encoding.into()), ..self }
    }

    /// Sets the mark before decimals.
    #[must_use]
    pub fn decimal(self, decimal: impl Into<String>) -> Self {
        Self { decimal: Some(decimal.into()), ..self }
    }
}

/// The options of [`Client::export_file`].
///
/// ```
/// let mut december = pygmy_client::ExportFile::journal();
/// (december.from, december.to) = (Some("2026-12-01".into()), Some("2027-01-01".into()));
/// december.time_zone = Some("Europe/Berlin".into());
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExportFile {
    pub(crate) what: &'static str,
    /// The format of the file. One for spreadsheets is always CSV.
    pub format: FileFormat,
    /// Orders, or rows of journal or ledger, from this time or date on, like `2026-12-18`.
    pub from: Option<String>,
    /// Those before this time or date.
    pub to: Option<String>,
    /// The time zone of dates, like `Europe/Berlin`. By default that of the store.
    pub time_zone: Option<String>,
    /// For a table for spreadsheets: the mark before decimals, `point` or `comma`.
    pub spreadsheet_decimal: Option<String>,
    /// Only the orders or rows of an actor or a channel.
    pub source: SourceFilter,
    pub(crate) by: Option<String>,
    pub(crate) reference: Option<String>,
}

impl ExportFile {
    /// The whole journal as exact CSV.
    pub fn journal() -> Self {
        Self { what: "journal", ..Exported::Orders.into() }
    }

    /// The whole stock ledger as exact CSV.
    pub fn ledger() -> Self {
        Self { what: "ledger", ..Exported::Orders.into() }
    }

    /// The differences that the count with a reference has booked, as exact CSV.
    pub fn differences(reference: impl Into<String>) -> Self {
        Self { what: "differences", reference: Some(reference.into()), ..Exported::Items.into() }
    }

    /// The units of each item by location, as exact CSV. With `to`, those at that time.
    pub fn stock() -> Self {
        Self { what: "stock", ..Exported::Items.into() }
    }

    /// All sold units and their money as exact CSV, by `item`, `channel`, `location` or `day`.
    pub fn sales(by: &[&str]) -> Self {
        Self {
            what: "sales",
            by: (!by.is_empty()).then(|| by.join(",")),
            ..Exported::Orders.into()
        }
    }
}

impl From<Exported> for ExportFile {
    fn from(what: Exported) -> Self {
        let (what, format) = (what.as_str(), FileFormat::Csv);
        Self {
            what,
            format,
            from: None,
            to: None,
            time_zone: None,
            spreadsheet_decimal: None,
            source: SourceFilter::default(),
            by: None,
            reference: None,
        }
    }
}

impl Client {
    /// Creates or replaces items from a file. It is not retried: after an error a part of the rows
    /// may have been imported. Another import of the same file with the same key continues, and
    /// repeats no row.
    ///
    /// If the store refuses a part of the file, the error is [`ClientError::Refused`] with the
    /// outcome `unknown`, and its detail names the rows that are stored.
    pub async fn import_file(
        &self,
        file: impl Stream<Item = io::Result<Bytes>> + Send + 'static,
        file_options: &ImportFile,
        key: &str,
    ) -> Result<ImportReport, ClientError> {
        let options = file_options.options;
        if !is_key(key) {
            return Err(ClientError::Key);
        }
        let written_key = (!options.dry_run).then_some(key);
        self.check_cluster().await.map_err(|error| self.not_sent(error, written_key))?;
        let mut url = self.path(&["v1", "import"]);
        add_query(&mut url, "dry_run", options.dry_run.then_some(true));
        add_query(&mut url, "stock", options.set_stock.then_some("set"));
        add_query(&mut url, "own_catalog", file_options.own_catalog.then_some(true));
        add_query(&mut url, "map", file_options.map.as_ref());
        add_query(&mut url, "encoding", file_options.encoding.as_ref());
        add_query(&mut url, "decimal", file_options.decimal.as_ref());
        // The file cannot be sent a second time if the known date is from before a restore.
        self.request_index().await;
        let mut write = self.unsettled.begin(key, None);
        let mut headers = self.credentials();
        let attempt = write.begin_attempt(&mut headers);
        let chunks = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&chunks);
        let file = file.inspect_ok(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
        });
        let address = self.addresses.choose(false);
        self.addresses.redirect(address, &mut url);
        let mut request = self
            .http
            .post(url.clone())
            .headers(headers)
            .timeout(FILE_TIMEOUT)
            .header(ACCEPT, HeaderValue::from_static("application/json"))
            .header(CONTENT_TYPE, HeaderValue::from_static(options.format.media_type()))
            .header(header::IDEMPOTENCY_KEY, key)
            .body(reqwest::Body::wrap_stream(file));
        if let Some(length) = file_options.length {
            request = request.header(CONTENT_LENGTH, length);
        }
        let livez = self.path_at(address, &["livez"]);
        let verdict = tokio::select! {
            exchange = self.exchange(request, Some(attempt)) => exchange.verdict,
            failure = self.until_silent(&livez, || chunks.load(Ordering::Relaxed)) => {
                self.addresses.leave(address);
                Verdict::Retry(failure, None)
            }
        };
        // An error within the file, after the rows that the detail names.
        if let Verdict::Refused(problem) = &verdict
            && problem.outcome == Some(WriteOutcome::Unknown)
        {
            let detail = without_assurance(&problem.detail);
            return Err(ClientError::Refused(Box::new(ProblemDetails {
                detail,
                ..*problem.clone()
            })));
        }
        decode(&url, &verdict.into_result(&url, Some(&write), (1, 0))?, Some(key), Reply::json)
    }

    pub(super) fn unknown(&self, key: &str, last: Failure) -> ClientError {
        let (url, key) = (self.url().to_owned(), key.to_owned());
        ClientError::OutcomeUnknown { url, key, attempts: 1, waited_ms: 0, last }
    }

    /// The records as of one log index, in chunks. After an error the file is incomplete.
    pub async fn export_file(
        &self,
        options: &ExportFile,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        let mut url = self.path(&["v1", "export"]);
        add_query(&mut url, "what", Some(options.what));
        let format = if let Some(decimal) = &options.spreadsheet_decimal {
            add_query(&mut url, "for", Some("spreadsheet"));
            add_query(&mut url, "decimal", Some(decimal));
            FileFormat::Csv
        } else {
            add_query(&mut url, "format", Some(options.format.as_str()));
            options.format
        };
        add_query(&mut url, "from", options.from.as_ref());
        add_query(&mut url, "to", options.to.as_ref());
        add_query(&mut url, "time_zone", options.time_zone.as_ref());
        add_query(&mut url, "actor", options.source.actor.as_ref());
        add_query(&mut url, "channel", options.source.channel.as_ref());
        add_query(&mut url, "location", options.source.location.as_ref());
        add_query(&mut url, "by", options.by.as_ref());
        add_query(&mut url, "reference", options.reference.as_ref());
        let response = self.download(url, format.media_type()).await?;
        Ok(self.chunks(response))
    }

    /// A backup of the whole store as of one log index, in chunks. After an error it is incomplete;
    /// `pygmy backup --check` verifies the file.
    pub async fn backup(
        &self,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        let response = self.download(self.path(&["v1", "backup"]), BACKUP_MEDIA_TYPE).await?;
        Ok(self.chunks(response))
    }

    /// [`Client::backup`] of the state that one replica has. It needs no quorum, and may lack the
    /// newest writes.
    pub async fn stale_backup(
        &self,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        let mut url = self.path(&["v1", "backup"]);
        url.set_query(Some("consistency=stale"));
        Ok(self.chunks(self.download(url, BACKUP_MEDIA_TYPE).await?))
    }

    async fn download(
        &self,
        url: Url,
        accept: &'static str,
    ) -> Result<reqwest::Response, ClientError> {
        self.check_cluster().await?;
        let request = self
            .http
            .get(url.clone())
            .headers(self.credentials())
            .timeout(FILE_TIMEOUT)
            .header(ACCEPT, HeaderValue::from_static(accept));
        let unavailable = |error| self.unavailable(Failure::Transport(error));
        let response = request.send().await.map_err(unavailable)?;
        self.update_session(response.headers());
        let status = response.status();
        if status != StatusCode::OK {
            let body = read_body(response).await.map_err(|failure| self.unavailable(failure))?;
            return Err(match judge(status, None, &body) {
                Verdict::Refused(problem) => ClientError::Refused(problem),
                Verdict::Retry(last, _) => self.unavailable(last),
                Verdict::Failed(last) => ClientError::Unexpected { url: url.to_string(), last },
                Verdict::Done(_) => {
                    let last = Failure::Status { status: status.as_u16(), body: String::new() };
                    ClientError::Unexpected { url: url.to_string(), last }
                }
            });
        }
        Ok(response)
    }

    fn chunks(
        &self,
        response: reqwest::Response,
    ) -> impl Stream<Item = Result<Bytes, ClientError>> + use<> {
        let store = self.clone();
        response.bytes_stream().map_err(move |error| store.unavailable(Failure::Transport(error)))
    }

    fn unavailable(&self, last: Failure) -> ClientError {
        ClientError::Unavailable { url: self.url().to_owned(), attempts: 1, waited_ms: 0, last }
    }
}
