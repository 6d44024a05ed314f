//! `pygmy cluster join-token`, `machines` and `rotate-secret`, for a cluster with its own
//! authority.

use std::time::{Duration, Instant};

use pygmy_rest::machines::hash_of;

use crate::{
    api::{MachineRole, Machines, NewJoinToken},
    cli::{
        CommandError, CommandOutput, Exit, admin_error,
        args::{Invitation, Reading},
        text::show,
    },
    client::{
        Client,
        request::{CreateJoinToken, GetMachines, Request, RevokeJoinToken, RotateSecret},
    },
    config::Secret,
    machine::join_token::JoinToken,
};

/// The variable from which `pygmy cluster join` reads its token.
pub(in crate::cli) const TOKEN_VARIABLE: &str = "PYGMY_JOIN_TOKEN";
/// 128 random bits.
const SECRET_DIGITS: usize = 32;
/// The most addresses in a token. One that answers is enough.
const ADDRESSES_MAX: usize = 3;
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// Longer than a rotation waits for a machine that is joining.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(60);

async fn execute(
    client: &Client,
    request: impl Request<Reply = Machines>,
) -> Result<Machines, CommandError> {
    client.execute(request).await.map_err(admin_error)
}

/// Creates a join token.
pub(in crate::cli) async fn invite(
    client: &Client,
    args: &Invitation,
) -> Result<JoinToken, CommandError> {
    let mut members = client.cluster_status().await?.members;
    members.sort_by_key(|member| !member.up);
    let addresses = members.into_iter().map(|member| member.api).take(ADDRESSES_MAX).collect();
    let secret = Secret::new(&Secret::random().expose()[..SECRET_DIGITS]);
    let role = if args.facade { MachineRole::Facade } else { MachineRole::Member };
    let mut new = NewJoinToken::new(hash_of(secret.expose()), role);
    (new.uses, new.ttl_seconds) = (args.uses, args.expires_in.as_secs());
    let authority = execute(client, CreateJoinToken::new(&new)).await?.authority;
    Ok(JoinToken { role, addresses, authority, secret })
}

/// The command with which a machine joins. The token is no argument, because the process list shows
/// those.
pub(in crate::cli) fn line(token: &JoinToken) -> String {
    format!("{TOKEN_VARIABLE}={} pygmy cluster join", token.encode())
}

pub(in crate::cli) async fn join_token(
    args: Invitation,
    reading: Reading,
) -> Result<CommandOutput, CommandError> {
    let token = invite(&reading.remote.client()?, &args).await?;
    let id = token.id();
    crate::private_output::protect();
    if reading.json {
        let shown = serde_json::json!({ "id": id, "token": token.encode() });
        return Ok(CommandOutput::json(&shown, Exit::Ok));
    }
    let life = jiff::SignedDuration::from_secs(args.expires_in.as_secs().cast_signed());
    let note = format!(
        "Run this line on the new {}. Uses: {}. It expires in {life:#}, or with `pygmy cluster \
         join-token --revoke {id}`.",
        token.role.as_str(),
        args.uses
    );
    Ok(CommandOutput { note: Some(note), ..CommandOutput::ok(line(&token)) })
}

pub(in crate::cli) async fn revoke(
    id: &str,
    reading: Reading,
) -> Result<CommandOutput, CommandError> {
    let all = execute(&reading.remote.client()?, RevokeJoinToken::new(id)).await?;
    Ok(shown(&all, reading.json))
}

pub(in crate::cli) async fn list(reading: Reading) -> Result<CommandOutput, CommandError> {
    Ok(shown(&execute(&reading.remote.client()?, GetMachines::new()).await?, reading.json))
}

pub(in crate::cli) async fn rotate_secret(reading: Reading) -> Result<CommandOutput, CommandError> {
    let client = reading.remote.client()?;
    execute(&client, RotateSecret::new()).await?;
    Ok(shown(&await_rotation(&client, |_| true).await?, reading.json))
}

/// After a removal: waits until the credentials of the removed member, and of a machine that was to
/// replace it, open nothing. `members` are those that are left. Returns the text for the operator.
pub(in crate::cli) async fn await_retirement(
    client: &Client,
    removed: &str,
    members: &[&str],
) -> String {
    let is_retired = |all: &Machines| {
        let all = all.machines.iter().filter(|machine| machine.role == MachineRole::Member);
        let mut due = all.filter(|machine| machine.joined || machine.name == removed);
        due.all(|machine| members.contains(&machine.name.as_str()))
    };
    match await_rotation(client, is_retired).await {
        Ok(all) if all.authority.is_empty() => OWN_ROTATION.to_owned(),
        Ok(_) => "Its token is revoked, and the cluster secret is rotated. Erase its disk: it has \
                  the data, and the key of the authority."
            .to_owned(),
        Err(_) => format!(
            "WARNING: the end of its credentials is not confirmed. Run `pygmy cluster machines` on \
             another member: they have ended when {removed} is not listed and no rotation is \
             running. If it stays listed, revoke its token."
        ),
    }
}

const OWN_ROTATION: &str =
    "Its machine still has the cluster secret: rotate that (docs/operating/tls.md).";

/// Waits until no rotation runs, each running member has stored its end, and `is_done` holds.
async fn await_rotation(
    client: &Client,
    is_done: impl Fn(&Machines) -> bool,
) -> Result<Machines, CommandError> {
    let deadline = Instant::now() + ROTATION_TIMEOUT;
    loop {
        let all = execute(client, GetMachines::new()).await?;
        if !all.rotating && is_done(&all) {
            let members = client.cluster_status().await?.members;
            let is_up = |name: &str| members.iter().any(|member| member.name == name && member.up);
            if !all.machines.iter().any(|m| m.has_secret == Some(false) && is_up(&m.name)) {
                return Ok(all);
            }
        }
        if Instant::now() >= deadline {
            let message = format!(
                "the rotation has not ended within {ROTATION_TIMEOUT:?}, and continues; `pygmy \
                 cluster status` names the member that it waits for"
            );
            return Err(CommandError { message, exit: Exit::Unknown });
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn shown(all: &Machines, json: bool) -> CommandOutput {
    if json {
        return CommandOutput::json(all, Exit::Ok);
    }
    if all.authority.is_empty() {
        return CommandOutput::ok("This cluster was not set up by `pygmy cluster init`.");
    }
    let machines = all.machines.iter().map(|machine| {
        let state = if machine.joined { "joined" } else { "joining" };
        let secret = machine.has_secret.map_or("-", |has| if has { "current" } else { "old" });
        let hosts = if machine.hosts.is_empty() { "-".into() } else { machine.hosts.join(", ") };
        let cells = [&machine.name, machine.role.as_str(), state, &machine.token, secret, &hosts];
        cells.map(str::to_owned).into()
    });
    let mut text = show::table(&["machine", "role", "state", "token", "secret", "hosts"], machines);
    if !all.join_tokens.is_empty() {
        let tokens = all.join_tokens.iter().map(|token| {
            let uses = token.uses_left.to_string();
            [&token.id, token.role.as_str(), &uses, &token.expires_at].map(str::to_owned).into()
        });
        text += "\n";
        text += &show::table(&["join token", "role", "#uses left", "expires"], tokens);
    }
    let running = if all.rotating { ", and one is running" } else { "" };
    let Machines { authority, rotations, .. } = all;
    CommandOutput::ok(format!(
        "{text}\nauthority {authority}\nrotations of the secret: {rotations}{running}"
    ))
}
