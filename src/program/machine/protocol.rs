//! The calls of a machine to the API port of a member: to join, and to keep its credentials
//! current. They are JSON over HTTPS, and no part of the REST interface.

use std::time::Duration;

use futures_util::future::join_all;
use pygmy_http::tls::pinned;
use pygmy_raft::network::http::Resolver;
use pygmy_rest::machines::SealedSecrets;
use reqwest::{RequestBuilder, StatusCode, redirect::Policy};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{Addresses, secrets::Secrets};
use crate::{api::ProblemDetails, client::tls::explain};

/// The start of each path.
pub(crate) const PREFIX: &str = "/machine/";
/// `POST` of a [`JoinRequest`], with the join token's secret as the bearer token.
pub(crate) const JOIN: &str = "/machine/join";
/// `POST` with the access token of a facade, for a [`Renewal`].
pub(crate) const CERTIFICATE: &str = "/machine/certificate";
/// `GET` of the [`SealedSecrets`]. It needs no token, because only members can decrypt them.
pub(crate) const SECRETS: &str = "/machine/secrets";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const CALL_TIMEOUT: Duration = Duration::from_secs(12);
/// Each start of a member waits up to this time for the secrets of the others.
const SECRETS_TIMEOUT: Duration = Duration::from_secs(1);

/// What a new machine tells about itself. Its private keys are not part of it.
#[derive(Serialize, Deserialize)]
pub(crate) struct JoinRequest {
    /// `None` lets the cluster choose.
    pub(crate) name: Option<String>,
    /// Its access token, by which a repeated join is recognized.
    pub(crate) token: String,
    pub(crate) applicant: Applicant,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Applicant {
    Member { recipient: String, api: String, peer: String, replaces: bool },
    Facade { public_key: String, hosts: Vec<String> },
}

/// The reply to a [`JoinRequest`].
#[derive(Serialize, Deserialize)]
pub(crate) struct Welcome {
    pub(crate) name: String,
    pub(crate) cluster_name: String,
    /// The certificate of the authority.
    pub(crate) authority: String,
    pub(crate) certificate_lifetime_s: u64,
    pub(crate) members: Vec<Addresses>,
    pub(crate) grant: Grant,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Grant {
    Member { authority_key: String, secrets: Secrets, replaced: Option<Replaced> },
    Facade { certificate: String },
}

/// The place of a lost member.
#[derive(Serialize, Deserialize)]
pub(crate) struct Replaced {
    pub(crate) roles: Vec<String>,
    pub(crate) is_voter: bool,
}

/// The next certificate of a facade.
#[derive(Serialize, Deserialize)]
pub(crate) struct Renewal {
    pub(crate) certificate: String,
    pub(crate) members: Vec<Addresses>,
}

/// Why a call has failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    /// Another attempt would get the same answer.
    #[error("{0}")]
    Refused(String),
    /// Nothing was sent.
    #[error("the server at {0} does not have the authority with the expected fingerprint")]
    Foreign(String),
    #[error("{0}")]
    Unavailable(String),
}

/// Calls the members of one authority, and no other server.
#[derive(Clone)]
pub(crate) struct Caller {
    http: reqwest::Client,
    /// A slow lookup outlives a call with a short timeout, so that the next call needs none.
    resolver: Resolver,
}

impl Caller {
    pub(crate) fn new(fingerprint: &str) -> reqwest::Result<Self> {
        let resolver = Resolver::default();
        let http = reqwest::Client::builder()
            .tls_backend_preconfigured(pinned::client(fingerprint))
            .dns_resolver(resolver.clone())
            .no_proxy()
            .redirect(Policy::none())
            .pool_max_idle_per_host(0)
            .connect_timeout(CONNECT_TIMEOUT)
            .timeout(CALL_TIMEOUT)
            .build()?;
        Ok(Self { http, resolver })
    }

    /// Sends a `POST` to one member. The lookup of its name precedes the timeouts.
    pub(crate) async fn post_to<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &str,
        token: &str,
        body: &impl Serialize,
    ) -> Result<T, CallError> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let found = self.resolver.resolve(host.trim_matches(['[', ']'])).await;
        found.map_err(|error| CallError::Unavailable(error.to_string()))?;
        let request = self.http.post(format!("https://{address}{path}"));
        send(address, request.bearer_auth(token).json(body)).await
    }

    /// Sends a `POST` to one member after the other, until one answers or refuses it.
    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        addresses: &[String],
        path: &str,
        token: &str,
        body: &impl Serialize,
    ) -> Result<T, CallError> {
        let mut errors = Vec::new();
        for address in addresses {
            match self.post_to(address, path, token, body).await {
                Err(error @ (CallError::Foreign(_) | CallError::Unavailable(_))) => {
                    errors.push(error)
                }
                answered => return answered,
            }
        }
        if errors.iter().all(|error| matches!(error, CallError::Foreign(_))) {
            return Err(CallError::Foreign(addresses.join(", ")));
        }
        let reasons: Vec<_> = errors.iter().map(ToString::to_string).collect();
        Err(CallError::Unavailable(reasons.join("; ")))
    }

    /// The newest secrets that one of these members has.
    pub(crate) async fn newest_secrets(&self, addresses: &[String]) -> Option<SealedSecrets> {
        let calls = addresses.iter().map(|address| {
            let request = self.http.get(format!("https://{address}{SECRETS}"));
            send::<SealedSecrets>(address, request.timeout(SECRETS_TIMEOUT))
        });
        join_all(calls).await.into_iter().flatten().max_by_key(|secrets| secrets.epoch)
    }
}

async fn send<T: DeserializeOwned>(address: &str, request: RequestBuilder) -> Result<T, CallError> {
    let failed = |error: reqwest::Error| {
        if pinned::is_foreign(&error) {
            return CallError::Foreign(address.to_owned());
        }
        let reason = explain(&error);
        let reason = reason.unwrap_or_else(|| anyhow::Error::from(error).root_cause().to_string());
        CallError::Unavailable(format!("{address}: {reason}"))
    };
    let reply = request.send().await.map_err(failed)?;
    let status = reply.status();
    if status.is_success() {
        return reply.json().await.map_err(failed);
    }
    let detail = reply.json::<ProblemDetails>().await.map_or(status.to_string(), |p| p.detail);
    Err(match status.is_client_error() && status != StatusCode::REQUEST_TIMEOUT {
        true => CallError::Refused(detail),
        false => CallError::Unavailable(format!("{address}: {detail}")),
    })
}
