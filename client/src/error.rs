//! The errors of a call, one for each thing that the caller can do next.

use std::fmt;

use crate::{api::ProblemDetails, attempts::KEY_FORGOTTEN};

/// The error of a call.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// The address cannot be used; nothing was sent.
    #[error(
        "{url:?} is not the address of a store: {reason}; use one like http://127.0.0.1:8080, \
         or https://127.0.0.1:8080 for TLS"
    )]
    Address {
        /// The given address.
        url: String,
        /// What is wrong with it.
        reason: String,
    },
    /// The idempotency key cannot be used; nothing was sent.
    #[error("the idempotency key must be 1 to 255 visible ASCII characters")]
    Key,
    /// The store refused the request, and would refuse it again: out of stock, not found, a failed
    /// precondition, an invalid request. Nothing was changed, unless the call documents another
    /// `outcome` in the problem.
    #[error("{}", .0.detail)]
    Refused(Box<ProblemDetails>),
    /// The store did not answer in time. A write was not applied.
    #[error("the store at {url} did not answer{}: {last}", retries(*.attempts, *.waited_ms))]
    Unavailable {
        /// The store's address.
        url: String,
        /// The number of attempts.
        attempts: u32,
        /// The time of all attempts together, in milliseconds.
        waited_ms: u128,
        /// The failure of the last attempt.
        #[source]
        last: Failure,
    },
    /// A write may have been applied, or may yet be. A retry *with the same key* returns its
    /// result, and cannot apply it twice.
    #[error(
        "the store at {url} may or may not have applied the write{}: {last}{}",
        retries(*.attempts, *.waited_ms),
        advice(.key, .last)
    )]
    OutcomeUnknown {
        /// The store's address.
        url: String,
        /// The idempotency key that was sent.
        key: String,
        /// The number of attempts.
        attempts: u32,
        /// The time of all attempts together, in milliseconds.
        waited_ms: u128,
        /// The failure of the last attempt.
        #[source]
        last: Failure,
    },
    /// The reply to a read is not one of a store.
    #[error("{url} does not answer like a store: {last}; {}", unexpected_advice(.last))]
    Unexpected {
        /// The requested URL.
        url: String,
        /// The failure.
        #[source]
        last: Failure,
    },
}

/// The attempts in an error message; nothing for a single one, whose time is not always known.
fn retries(attempts: u32, waited_ms: u128) -> String {
    match attempts {
        0 | 1 => String::new(),
        _ => format!(" ({attempts} attempts in {waited_ms} ms)"),
    }
}

/// The advice for a reply that no store has sent.
fn unexpected_advice(last: &Failure) -> &'static str {
    match last {
        Failure::Status { status: 413, .. } => {
            "a proxy limits the size of requests; raise its limit (nginx: client_max_body_size)"
        }
        _ => "check the address",
    }
}

/// What to do about an unknown outcome. If no retry can settle it, the store's message says so.
fn advice(key: &str, last: &Failure) -> String {
    match last {
        Failure::Problem(problem) if problem.code == KEY_FORGOTTEN => String::new(),
        Failure::Status { status: ..500, .. } => format!(
            "; this reply is not from a store: {}, and retry with the idempotency key {key}",
            unexpected_advice(last)
        ),
        _ => format!("; retry with the idempotency key {key}, which cannot apply it twice"),
    }
}

impl ClientError {
    /// The store's problem document, if it sent one.
    pub fn problem(&self) -> Option<&ProblemDetails> {
        match self {
            Self::Address { .. } | Self::Key => None,
            Self::Refused(problem) => Some(problem),
            Self::Unavailable { last, .. }
            | Self::OutcomeUnknown { last, .. }
            | Self::Unexpected { last, .. } => match last {
                Failure::Problem(problem) => Some(problem),
                Failure::Status { .. } | Failure::Transport(_) | Failure::Body(_) => None,
            },
        }
    }
}

/// The failure of one attempt.
#[derive(Debug)]
pub enum Failure {
    /// A problem document.
    Problem(Box<ProblemDetails>),
    /// An error status without a problem document.
    Status {
        /// The HTTP status.
        status: u16,
        /// The beginning of the body.
        body: String,
    },
    /// No complete reply: no connection, a lost one, or a timeout.
    Transport(reqwest::Error),
    /// A reply that cannot be used.
    Body(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Problem(problem) => write!(f, "{} ({})", problem.detail, problem.code),
            Self::Status { status, body } if body.is_empty() => write!(f, "status {status}"),
            Self::Status { status, body } => write!(f, "status {status}: {body}"),
            Self::Transport(error) if error.is_timeout() => f.write_str("no reply in time"),
            Self::Transport(error) => write!(f, "{}", root_cause(error)),
            Self::Body(what) => f.write_str(what),
        }
    }
}

impl std::error::Error for Failure {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Transport(error) => Some(error),
            Self::Problem(_) | Self::Status { .. } | Self::Body(_) => None,
        }
    }
}

/// The innermost error, which names the cause ("Connection refused").
fn root_cause(error: &reqwest::Error) -> String {
    if let Some(reason) = crate::tls::explain(error) {
        return reason;
    }
    let mut cause: &dyn std::error::Error = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_counts_only_retries() {
        let message = |attempts, waited_ms| {
            let last = Failure::Body("broken".to_owned());
            ClientError::Unavailable { url: "u".to_owned(), attempts, waited_ms, last }.to_string()
        };
        assert_eq!(message(1, 0), "the store at u did not answer: broken");
        assert_eq!(message(3, 250), "the store at u did not answer (3 attempts in 250 ms): broken");
    }
}
