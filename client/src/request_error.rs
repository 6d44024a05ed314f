//! The error of a request, with the outcome of all its attempts.

use std::{error::Error, fmt};

use crate::{
    ClientError,
    api::{ProblemDetails, WriteOutcome},
};

/// The error of [`Client::execute`](crate::Client::execute).
///
/// It converts into a [`ClientError`], which has the same message, and tells an unreachable store
/// from an invalid key.
#[derive(Debug)]
#[non_exhaustive]
pub struct RequestError(Box<Inner>);

#[derive(Debug)]
struct Inner {
    error: ClientError,
    key: Option<String>,
    outcome: WriteOutcome,
}

impl RequestError {
    /// The end of a call. `write` has the key and the outcome of a write.
    pub(crate) fn new(error: ClientError, write: Option<(&str, WriteOutcome)>) -> Self {
        let key = write.map(|(key, _)| key.to_owned());
        let outcome = write.map_or(WriteOutcome::NotApplied, |(_, outcome)| outcome);
        Self(Box::new(Inner { error, key, outcome }))
    }

    /// A status of success with a body that is not the expected one. It may come from another
    /// server than a store, so it proves nothing about a write.
    pub(super) fn undecodable(error: ClientError, key: Option<String>) -> Self {
        let outcome = if key.is_some() { WriteOutcome::Unknown } else { WriteOutcome::NotApplied };
        Self(Box::new(Inner { error, key, outcome }))
    }

    /// Whether the write took effect, over all its attempts. These include the attempts of earlier
    /// calls with its key, also in other processes. For a read it is `NotApplied`.
    pub fn outcome(&self) -> WriteOutcome {
        self.0.outcome
    }

    /// The idempotency key of the write. After an unknown outcome, a retry with it returns the
    /// result.
    pub fn key(&self) -> Option<&str> {
        self.0.key.as_deref()
    }

    /// The problem document of the last attempt. It says nothing about earlier attempts: use
    /// [`RequestError::refusal`] to decide that a write has failed.
    pub fn problem(&self) -> Option<&ProblemDetails> {
        self.0.error.problem()
    }

    /// The problem document, if the refusal is final: the store would refuse the request again, and
    /// no attempt took effect or will.
    pub fn refusal(&self) -> Option<&ProblemDetails> {
        let is_final = matches!(self.0.error, ClientError::Refused(_))
            && self.0.outcome == WriteOutcome::NotApplied;
        self.problem().filter(|_| is_final)
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.error.fmt(f)
    }
}

impl Error for RequestError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.0.error.source()
    }
}

impl From<RequestError> for ClientError {
    fn from(error: RequestError) -> Self {
        error.0.error
    }
}
