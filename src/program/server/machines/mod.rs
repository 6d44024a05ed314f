//! Keeps the credentials of a server current, and lets new machines join.
//! docs/internals/credentials.md has the design.

mod admission;
mod facade;
mod leader;
mod member;

use std::{sync::Arc, time::Duration};

use anyhow::{Result, anyhow, bail, ensure};
use pygmy_base::task::spawn_blocking;
use pygmy_http::problem::ApiError;
use pygmy_raft::{
    environment::Tokio,
    log_throttle::LogThrottle,
    network::Refusal,
    node::StartError,
    production::{self, Node},
};
use pygmy_rest::machines::Machine;
use pygmy_storage::model::{Command, Outcome, Rejection, TokenChange, TokenRefusal};

pub(crate) use self::member::Removed;
pub(super) use self::{
    admission::in_front_of, facade::run as run_facade, member::run as run_member,
};
use crate::{
    api::{MachineRole, Scope},
    config::{NodeConfig, Secret, Sources},
    machine::{Credentials, protocol::Caller},
};

/// For one change of the record or of a token.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// A join fails after this many refusals of the newest secret. A member that has missed a rotation
/// refuses it too, until it has caught up.
const REFUSALS_MAX: u32 = 5;
const REFUSAL_PAUSE: Duration = Duration::from_secs(1);

/// Brings the credentials of a stopped server up to date, before its configuration is checked. The
/// certificate of a facade may have expired, and a member may have missed a rotation.
pub(crate) async fn refresh(sources: &Sources) -> Result<()> {
    let Some(credentials) = &sources.credentials() else { return Ok(()) };
    let facts = credentials.facts()?;
    if facts.role == MachineRole::Facade {
        // With a valid certificate it starts at once, and renews that in the background.
        return if credentials.has_certificate() {
            Ok(())
        } else {
            facade::await_certificate(credentials, &sources.seeds()).await
        };
    }
    match Caller::new(&credentials.fingerprint()?)?.newest_secrets(&facts.others()).await {
        Some(sealed) => member::adopt(credentials, &sealed).map(drop),
        None => Ok(()),
    }
}

/// Starts a node. While it waits to join, the secret may be rotated, so after a refusal it fetches
/// the current one into `config`, and starts again.
pub(super) async fn start_with_current_secret<T, F: Future<Output = Result<T>>>(
    credentials: Option<&Credentials>,
    config: &mut NodeConfig,
    start: impl Fn(NodeConfig) -> F,
) -> Result<T> {
    let Some(credentials) = credentials else { return start(config.clone()).await };
    let caller = Caller::new(&credentials.fingerprint()?)?;
    let (failures, mut refusals) = (LogThrottle::<Tokio>::default(), 0);
    loop {
        match start(config.clone()).await {
            Err(error) if is_wrong_secret(&error) => {}
            started => return started,
        }
        if let Some(sealed) = caller.newest_secrets(&credentials.facts()?.others()).await {
            let secrets =
                with_files(credentials, move |files| member::adopt(files, &sealed)).await?;
            if secrets.sent != config.cluster.secret.expose() {
                tracing::info!(epoch = secrets.epoch(), "joining with the next cluster secret");
                config.cluster.secret = Secret::new(secrets.sent);
                config.cluster.accepted_secrets = Vec::from_iter(secrets.accepted.map(Secret::new));
                refusals = 0;
                continue;
            }
            refusals += 1;
        } else if failures.due("secrets").is_some() {
            tracing::warn!(
                "the secret is refused, and no member's API port answers with a new one"
            );
        }
        ensure!(
            refusals < REFUSALS_MAX,
            "cannot join the cluster: it has another secret, as after a restore on a member that \
             had missed a rotation; move the credentials and the configuration of this node away, \
             and run the line of `pygmy cluster join-token`"
        );
        tokio::time::sleep(REFUSAL_PAUSE).await;
    }
}

fn is_wrong_secret(error: &anyhow::Error) -> bool {
    let refusal = Refusal::WrongSecret.to_string();
    matches!(error.downcast_ref(), Some(StartError::Refused(reason)) if reason.contains(&refusal))
}

/// Runs work on the files of the credentials, which may be on a slow disk.
async fn with_files<T: Send + 'static>(
    credentials: &Credentials,
    work: impl FnOnce(&Credentials) -> Result<T> + Send + 'static,
) -> Result<T> {
    let credentials = credentials.clone();
    spawn_blocking(move || work(&credentials)).await?
}

/// Creates the access token of a machine, unless it exists.
async fn create_token(node: &Arc<Node>, machine: &Machine) -> Result<()> {
    let scope = if machine.role() == MachineRole::Member { Scope::Admin } else { Scope::Read };
    let (name, scopes) = (machine.token.clone(), vec![scope.as_str().to_owned()]);
    let hash = machine.token_hash;
    change_token(
        node,
        TokenChange::Create {
            name,
            scopes,
            hash,
            ttl_ms: None,
            channel: None,
            location: None,
            link_ttl_ms: None,
        },
    )
    .await
}

/// Changes a token. It is no error if an earlier attempt has done so.
async fn change_token(node: &Arc<Node>, change: TokenChange) -> Result<()> {
    use TokenRefusal::{Exists, Missing};
    match production::write(node, Command::ChangeToken(change), WRITE_TIMEOUT)
        .await?
        .applied
        .outcome
    {
        Outcome::Rejected(Rejection::Token(Exists(_) | Missing(_))) => Ok(()),
        Outcome::Rejected(refusal) => bail!("{refusal}"),
        _ => Ok(()),
    }
}

fn failure(error: ApiError) -> anyhow::Error {
    anyhow!(error.to_problem().detail)
}
