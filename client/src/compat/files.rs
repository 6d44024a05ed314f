//! Imports and exports.

use std::io;

use bytes::Bytes;
use futures_util::Stream;

use crate::{
    Client, ClientError, ExportFile, Exported, Failure, FileFormat, ImportFile, ImportOptions,
    api::{Import, WriteOutcome},
};

#[doc(hidden)]
impl Client {
    /// Creates or replaces items from a file. It is not retried: after an error a part of the rows
    /// may have been imported. Another import of the same file with the same key continues, and
    /// repeats no row.
    pub async fn import(
        &self,
        file: impl Stream<Item = io::Result<Bytes>> + Send + 'static,
        options: ImportOptions,
        key: &str,
    ) -> Result<Import, ClientError> {
        match self.import_file(file, &ImportFile::from(options), key).await {
            Ok(report) => Ok(report.into()),
            // An error within the file: the rows before it were imported.
            Err(ClientError::Refused(problem))
                if problem.outcome == Some(WriteOutcome::Unknown) =>
            {
                Err(self.unknown(key, Failure::Problem(problem)))
            }
            Err(error) => Err(error),
        }
    }

    /// All items or all orders as of one log index, in chunks. After an error the file is
    /// incomplete.
    pub async fn export(
        &self,
        what: Exported,
        format: FileFormat,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        self.export_between(what, format, None, None).await
    }

    /// [`Client::export`] of the orders that were placed at `from` or later, and before `to`: times
    /// in RFC 3339, or dates like `2026-12-18`.
    pub async fn export_between(
        &self,
        what: Exported,
        format: FileFormat,
        from: Option<&str>,
        to: Option<&str>,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        let (from, to) = (from.map(str::to_owned), to.map(str::to_owned));
        self.export_file(&ExportFile { format, from, to, ..what.into() }).await
    }

    /// [`Client::export`] as a table for spreadsheets: CSV with a byte order mark, amounts in place
    /// of cents, and `'` before texts that a spreadsheet would change. `decimal` is the mark before
    /// decimals: `point` or `comma`. `from` and `to` select orders, as in
    /// [`Client::export_between`].
    pub async fn export_for_spreadsheet(
        &self,
        what: Exported,
        decimal: &str,
        from: Option<&str>,
        to: Option<&str>,
    ) -> Result<impl Stream<Item = Result<Bytes, ClientError>> + use<>, ClientError> {
        let (from, to) = (from.map(str::to_owned), to.map(str::to_owned));
        let spreadsheet_decimal = Some(decimal.to_owned());
        self.export_file(&ExportFile { from, to, spreadsheet_decimal, ..what.into() }).await
    }
}
