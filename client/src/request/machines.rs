//! Requests for the machines of a cluster, its join tokens and its secret.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{Machines, NewJoinToken};

/// Reads the machines and the join tokens.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct GetMachines;

impl GetMachines {
    /// A request for all of them.
    pub fn new() -> Self {
        Self
    }
}

impl Request for GetMachines {
    type Reply = Machines;

    fn into_parts(self) -> Parts {
        Parts::new(Method::GET, &["cluster", "machines"])
    }
}

/// Adds a join token.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct CreateJoinToken<'a>(&'a NewJoinToken);

impl<'a> CreateJoinToken<'a> {
    /// A request for this token.
    pub fn new(token: &'a NewJoinToken) -> Self {
        Self(token)
    }
}

impl Request for CreateJoinToken<'_> {
    type Reply = Machines;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["cluster", "join-tokens"]).body(self.0)
    }
}

/// Revokes a join token. Machines that have joined with it stay.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct RevokeJoinToken<'a>(&'a str);

impl<'a> RevokeJoinToken<'a> {
    /// A request for the token with this id.
    pub fn new(id: &'a str) -> Self {
        Self(id)
    }
}

impl Request for RevokeJoinToken<'_> {
    type Reply = Machines;

    fn into_parts(self) -> Parts {
        Parts::new(Method::DELETE, &["cluster", "join-tokens", self.0])
    }
}

/// Makes the members replace the cluster secret. The reply comes before they have finished.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct RotateSecret;

impl RotateSecret {
    /// A request for a rotation.
    pub fn new() -> Self {
        Self
    }
}

impl Request for RotateSecret {
    type Reply = Machines;

    fn into_parts(self) -> Parts {
        Parts::new(Method::POST, &["cluster", "secret"])
    }
}
