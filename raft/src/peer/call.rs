//! One call to a member: encodes the request and decodes the reply.

use std::time::Duration;

use pygmy_storage::disk::codec;

use super::{
    CallError, Transport,
    wire::{PeerRequest, PeerResponse},
};
use crate::{credentials::Credentials, environment::Environment, member::NodeId};

/// Sends a request to a member and decodes the reply.
pub(crate) async fn call<E: Environment, T: Transport>(
    transport: &T,
    credentials: &Credentials,
    target: NodeId,
    address: &str,
    request: &PeerRequest<E>,
    timeout: Duration,
) -> Result<PeerResponse<E>, CallError> {
    let header = credentials.header(target);
    let body = transport.call(address, header, codec::seal(request), timeout).await?;
    codec::unseal(&body, "a peer's reply")
        .map_err(|e| CallError::Broken { address: address.to_owned(), detail: e.to_string() })
}

/// The error for a reply of another kind than the request.
pub(crate) fn unexpected(address: &str) -> CallError {
    let detail = "the reply is of another kind than the request".to_owned();
    CallError::Broken { address: address.to_owned(), detail }
}
