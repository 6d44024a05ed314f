//! Imports.

use std::io;

use bytes::Bytes;
use futures_util::Stream;

use crate::{
    Client, ClientError, Failure, ImportFile, ImportOptions,
    api::{Import, WriteOutcome},
};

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
}
