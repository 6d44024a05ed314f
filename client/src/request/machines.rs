//! Requests for the machines of a cluster, its join tokens and its secret.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{Machines, NewJoinToken};

requests! {
    /// Reads the machines and the join tokens.
    GetMachines() -> Machines { Parts::new(Method::GET, &["cluster", "machines"]) }

    /// Adds a join token.
    CreateJoinToken<'a>(token: &'a NewJoinToken) -> Machines {
        Parts::new(Method::POST, &["cluster", "join-tokens"]).body(token)
    }

    /// Revokes a join token. Machines that have joined with it stay.
    RevokeJoinToken<'a>(id: &'a str) -> Machines {
        Parts::new(Method::DELETE, &["cluster", "join-tokens", id])
    }

    /// Makes the members replace the cluster secret. The reply comes before they have finished.
    RotateSecret() -> Machines { Parts::new(Method::POST, &["cluster", "secret"]) }
}
