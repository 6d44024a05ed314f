//! The interface to a system under load.

use std::{borrow::Cow, future::Future};

use crate::mix::Operation;

/// A system under load.
pub trait Target {
    /// A client of the system.
    type Session: Session + 'static;

    /// Creates a client, which is not connected yet.
    fn session(&self, client: u32) -> Self::Session;
}

/// A client with its connections. It performs one operation at a time.
pub trait Session {
    /// Performs an operation, up to the last byte of the reply. The session connects if it is not
    /// connected, has a timeout, and does not retry.
    fn perform(&mut self, operation: &Operation<'_>) -> impl Future<Output = Result<(), Fault>>;
}

/// The failure of an operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The code under which failures are counted, as in `409 out_of_stock` and `no connection`.
    pub code: Cow<'static, str>,
    /// A description for people.
    pub detail: String,
    /// Whether the target is unreachable or unavailable as a whole. Then the client pauses before
    /// its next operation, and a run without any other result ends early.
    pub is_outage: bool,
}

impl Fault {
    /// The target is unreachable or unavailable.
    pub fn outage(code: impl Into<Cow<'static, str>>, detail: impl Into<String>) -> Self {
        Self { code: code.into(), detail: detail.into(), is_outage: true }
    }

    /// The target is available and refuses the operation.
    pub fn refusal(code: impl Into<Cow<'static, str>>, detail: impl Into<String>) -> Self {
        Self { code: code.into(), detail: detail.into(), is_outage: false }
    }
}
