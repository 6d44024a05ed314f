//! Retries the reads of a backup or an archive. A read that fails says nothing about the content of
//! a file, so its error has a type that no caller takes for damage.

use std::time::{Duration, Instant};

use crate::{
    backup::repository::{cause, may_pass},
    cli::{Exit, print_error},
};

const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// Why a read has failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReadError {
    #[error(
        "the source was unreachable for {seconds} s: {cause}. That is no sign of damage; repeat \
         the command"
    )]
    Unreachable { seconds: u64, cause: String },
    #[error("{0}")]
    Failed(String),
}

impl ReadError {
    /// The exit code of an error, which is `other` unless a source was unreachable.
    pub(super) fn exit(error: &anyhow::Error, other: Exit) -> Exit {
        match error.downcast_ref() {
            Some(Self::Unreachable { .. }) => Exit::Unavailable,
            Some(Self::Failed(_)) | None => other,
        }
    }
}

/// The time for which one read is retried.
#[derive(Debug, Clone, Copy)]
pub(super) struct Retries {
    pub(super) seconds: u64,
}

impl Retries {
    /// Repeats a read while its failure may pass.
    pub(super) async fn read<T, F: Future<Output = anyhow::Result<T>>>(
        self,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, ReadError> {
        let (Self { seconds }, began, mut pause) = (self, Instant::now(), PAUSE_MIN);
        loop {
            let cause = match attempt().await {
                Ok(read) => return Ok(read),
                Err(error) if may_pass(&error) => cause(&error),
                Err(error) => return Err(ReadError::Failed(cause(&error))),
            };
            let Some(left) = Duration::from_secs(seconds).checked_sub(began.elapsed()) else {
                return Err(ReadError::Unreachable { seconds, cause });
            };
            if pause == PAUSE_MIN {
                print_error(&format!("a read has failed: {cause}; retrying for {seconds} s"));
            }
            tokio::time::sleep(pause.min(left)).await;
            pause = PAUSE_MAX.min(pause * 2);
        }
    }
}
