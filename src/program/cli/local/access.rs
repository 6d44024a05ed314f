//! Gives the facade of `pygmy up` a token if the store requires one, as a restored store may.

use std::{
    fs::{self, File},
    io::Write,
    os::unix::fs::OpenOptionsExt,
    path::Path,
    time::{Duration, Instant},
};

use super::process::{POLL_INTERVAL, Process};
use crate::{
    api::{CreateToken, Scope},
    cli::{
        CommandError,
        args::Own,
        cluster::{serve, tokens::proof_of_secret},
    },
    client::{
        Bearer, Client, ClientError, Timeouts,
        request::{GetPolicy, IssueToken, ListTokens, RevokeToken},
    },
    partial_file::cannot,
};

const TOKEN_NAME: &str = "pygmy-up-facade";

/// The token for the requests of this command: the user's, or else that of the facade.
pub(super) fn token(process: &Process) -> Option<Bearer> {
    let named =
        std::env::var_os("PYGMY_TOKEN_FILE").and_then(|file| Bearer::read(file.as_ref()).ok());
    named
        .or_else(|| Bearer::new(&std::env::var("PYGMY_TOKEN").ok()?))
        .or_else(|| Bearer::read(&process.facade_token()).ok())
}

/// Asks the nodes before the facade starts. If they do not answer, the wait for the facade says
/// why.
pub(super) async fn provide_token(
    facade: &Process,
    nodes: &[Process],
    timeout: Duration,
) -> Result<(), CommandError> {
    let Some(node) = nodes.first().filter(|_| !facade.has_own_token()) else { return Ok(()) };
    let (url, file, began) = (node.url()?, facade.facade_token(), Instant::now());
    let anonymous = Client::with_timeouts(&url, Timeouts::within(Duration::from_secs(2)))?;
    while began.elapsed() < timeout && nodes.iter().all(Process::is_running) {
        match anonymous.execute(GetPolicy::new()).await.map_err(ClientError::from) {
            Ok(_) if file.exists() => {
                return Ok(fs::remove_file(&file).map_err(|error| cannot("delete", &file, &error))?);
            }
            Ok(_) => break,
            Err(ClientError::Refused(problem)) if problem.status == 401 => {
                return create_token(facade, node).await;
            }
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
    Ok(())
}

async fn create_token(facade: &Process, node: &Process) -> Result<(), CommandError> {
    let own = Own { config: Some(node.root.join(node.config())), ..Own::default() };
    let admin = Client::new(&node.url()?)?
        .with_token(proof_of_secret(&serve::node_config(own, serve::sources(&[]))?));
    if admin.execute(ListTokens::new()).await?.tokens.iter().any(|token| token.name == TOKEN_NAME) {
        admin.execute(RevokeToken::new(TOKEN_NAME)).await?;
    }
    let token = CreateToken::new(TOKEN_NAME, vec![Scope::Read]);
    let created = admin.execute(IssueToken::new(&token)).await?;
    save_token(&facade.facade_token(), &created.secret)
}

/// Writes a file that only its owner can read.
pub(super) fn save_token(path: &Path, secret: &str) -> Result<(), CommandError> {
    let written = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| {
        let mut file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        writeln!(file, "{secret}")
    });
    Ok(written.map_err(|error| cannot("write", path, &error))?)
}
