//! `pygmy cluster init`, `join`, `replace` and `update`: write the configuration of a machine, and
//! run its server.
//!
//! The node itself joins or announces its addresses, as it does under `pygmy serve`.

mod addresses;
mod archive_key;
mod config_file;
mod enroll;
mod first_store;
mod init;
mod launch;
mod progress;
mod token;
mod update;

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use pygmy_http::tls::Tls;
use pygmy_raft::{
    credentials::SecretProof,
    member::{Member, Role},
    network::{CallError, Refusal, http::HttpTransport, inquiry::Inquiry, wire::LeaderStatus},
};
use pygmy_storage::disk::DirVolume;
use tokio::task::JoinSet;

use self::{
    config_file::Draft,
    token::{AnyToken, Token},
};
use super::{machines, serve, service};
use crate::{
    cli::{
        CommandError, CommandOutput, Exit,
        args::{JoinCommand, NewMember},
        no,
    },
    config::{NodeConfig, Sources},
    machine::places::Service,
};

/// Between two requests for the status of the cluster.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The attempts to reach the given address. After them it is probably wrong.
const SEED_ATTEMPTS: u32 = 5;

#[derive(Clone, Copy)]
enum Place {
    New { learner: bool },
    OfLostMember,
}

pub(in crate::cli) async fn run(command: JoinCommand) -> Result<CommandOutput, CommandError> {
    match command {
        JoinCommand::Init(args) => init::init(args).await,
        JoinCommand::JoinToken { revoke: Some(id), reading, .. } => {
            machines::revoke(&id, reading).await
        }
        JoinCommand::JoinToken { config: None, invitation, reading, .. } => {
            machines::join_token(invitation, reading).await
        }
        JoinCommand::JoinToken { config: Some(config), .. } => {
            if sources(&config).credentials().is_some() {
                let mistake = "this cluster issues join tokens that expire; leave out --config";
                return Err(CommandError::usage(mistake));
            }
            let config = NodeConfig::load(&sources(&config))?;
            let note = format!(
                "The token contains the cluster secret. Use it with `pygmy cluster join {}`.",
                config.member().peer
            );
            let token = Token {
                cluster: config.cluster.name,
                secret: config.cluster.secret,
                require_token: config.api.rest.require_token,
            };
            crate::private_output::protect();
            Ok(CommandOutput { text: token.encode(), note: Some(note), exit: Exit::Ok })
        }
        JoinCommand::Join(args) => join(args.member, Place::New { learner: args.learner }).await,
        JoinCommand::Replace(args) => join(args, Place::OfLostMember).await,
        JoinCommand::Update(args) => update::update(args).await,
    }
}

fn sources(file: &Path) -> Sources {
    Sources::file(file).with_process_env()
}

fn written(file: &Path) -> String {
    format!("wrote {}; `{}` starts this node", file.display(), service::start_command(file))
}

async fn join(args: NewMember, place: Place) -> Result<CommandOutput, CommandError> {
    let token = match AnyToken::read(args.token_file.as_deref())? {
        AnyToken::Invitation(token) => return enroll::enroll(args, place, token).await,
        AnyToken::Secret(token) => token,
    };
    let has_addresses = matches!(place, Place::OfLostMember)
        || args.start.api.is_some() && args.start.peer.is_some();
    let (Some(seed), Some(name), true) = (&args.seed, &args.name, has_addresses) else {
        return Err(CommandError::usage(
            "this join token has no addresses; name the peer address of a member and --name, and \
             for a new member also --api and --peer",
        ));
    };
    let file = args.config.clone().unwrap_or_else(|| PathBuf::from(format!("{name}.toml")));
    let service = Service::of_node(&file);
    let data = args.data.clone().unwrap_or_else(|| match service {
        Some(service) => Path::new(service.home).join("data"),
        None => file.with_file_name(format!("{name}-data")),
    });
    if file.exists() {
        return Err(no(format!(
            "cannot write {}: the file already exists; start its node with `{}`, or name a new \
             file with --config",
            file.display(),
            service::start_command(&file)
        )));
    }
    let draft = Draft::new(&args, name, &token, &data)?;
    let tls = Tls::open(draft.peer_tls().as_ref());
    let tls = tls.map_err(|error| CommandError::usage(error.to_string()))?;
    let transport = HttpTransport::new().map_err(|error| no(error.to_string()))?.with_tls(tls);
    let proof = SecretProof::new(&token.cluster, token.secret.expose());
    let mut inquiry = Inquiry::new(transport, proof, seed);
    let status = leader_status(&mut inquiry, &args).await?;
    let (own, learner) = own_entry(&args, name, place, &status, &inquiry).await?;

    let id = status.members.iter().map(|member| member.id).max().unwrap_or(0) + 1;
    let text = draft.finish(id, &own, learner, &status);
    let (partial, config) = config_file::prepare(&file, &text, NodeConfig::load)?;
    let data = config.node.data_dir.clone();
    if DirVolume::has_data(&data) {
        return Err(no(format!(
            "cannot join with {}: it has the data of a node; move it away, or name another --data",
            data.display()
        )));
    }
    if let Some(owner) = service.and_then(Service::owner) {
        partial.give_to(owner)?;
    }
    partial.commit()?;
    if args.start.no_start {
        return Ok(CommandOutput::ok(written(&file)));
    }
    if let Some(service) = service {
        let joined = async {
            progress::show(inquiry, own.name, id, learner).await;
            Ok(CommandOutput::ok(format!("{name} has joined, as the service {}.", service.unit)))
        };
        let result = service::start_until(service, joined).await;
        if let Err(error) = &result
            && service::withdraw(service, &file, &data).await
        {
            let cause = error.message.split(service::FILES_WRITTEN).next().unwrap_or_default();
            return Err(no(format!(
                "cannot join: {cause}\n`journalctl -u {}` has the log of the service. It runs as \
                 the user pygmy, and cannot read certificates below /root or /home. Nothing was \
                 kept, so correct the cause, and run this command again",
                service.unit
            )));
        }
        return result;
    }
    serve::log_to(&config.log)?;
    tracing::info!("{} again", written(&file));
    let _progress = JoinSet::from_iter([progress::show(inquiry, own.name, id, learner)]);
    serve::run_file(config, &file).await.inspect_err(|_| {
        // The node has not joined. The file would only refuse the corrected command.
        if !DirVolume::has_data(&data) && std::fs::remove_file(&file).is_ok() {
            tracing::info!(file = %file.display(), "removed the file: the node has not joined");
        }
    })
}

async fn leader_status(
    inquiry: &mut Inquiry,
    args: &NewMember,
) -> Result<LeaderStatus, CommandError> {
    let deadline = Instant::now() + Duration::from_secs(args.timeout);
    let mut seed_failures = 0;
    loop {
        let reason = match inquiry.status().await {
            Ok(Some(status)) => return Ok(status),
            Ok(None) => "it has no leader; start a majority of its members".to_owned(),
            Err(CallError::Refused { address, refusal: Refusal::WrongSecret }) => {
                return Err(no(format!(
                    "cannot join the cluster: {address} refuses the token. It is for another \
                     cluster, or the secret was rotated; run `pygmy cluster join-token` on a member"
                )));
            }
            Err(error) => {
                if let CallError::Unreachable { address, .. } = &error {
                    seed_failures += u32::from(Some(address) == args.seed.as_ref());
                }
                format!(
                    "{error}\nName the peer address of a running member, and pass --certs if the \
                     members use TLS"
                )
            }
        };
        if seed_failures >= SEED_ATTEMPTS || Instant::now() >= deadline {
            let message = format!("cannot join the cluster: {reason}");
            return Err(CommandError { message, exit: Exit::Unavailable });
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// This node as a member, and whether it stays a learner.
async fn own_entry(
    args: &NewMember,
    name: &String,
    place: Place,
    status: &LeaderStatus,
    inquiry: &Inquiry,
) -> Result<(Member, bool), CommandError> {
    // An interrupted replacement leaves a learner beside the voter.
    let old = status.members.iter().filter(|m| m.member.name == *name).max_by_key(|m| m.voter);
    let (default, learner) = match (place, old) {
        (Place::New { learner }, None) => {
            (Member { roles: [Role::Catalog, Role::Order].into(), ..Member::default() }, learner)
        }
        (Place::New { .. }, Some(_)) => {
            return Err(no(format!(
                "cannot join as {name}: the cluster has a member of this name; choose another \
                 --name, or use `pygmy cluster replace` if that member is lost"
            )));
        }
        (Place::OfLostMember, None) => {
            let names: Vec<_> = status.members.iter().map(|m| m.member.name.as_str()).collect();
            return Err(no(format!(
                "cannot replace {name}: the members are {}; `pygmy cluster join` adds one",
                names.join(", ")
            )));
        }
        (Place::OfLostMember, Some(old)) => {
            let peer = &old.member.peer;
            if inquiry.is_up(old.id, peer).await {
                return Err(no(format!(
                    "cannot replace {name}: it is up at {peer}; stop it first"
                )));
            }
            (old.member.clone(), !old.voter)
        }
    };
    let role = args.role.as_deref().and_then(Role::parse);
    let member = Member {
        name: name.clone(),
        api: args.start.api.clone().unwrap_or(default.api),
        peer: args.start.peer.clone().unwrap_or(default.peer),
        roles: role.map_or(default.roles, |role| [role].into()),
    };
    Ok((member, learner))
}
