//! `pygmy cluster join` and `replace` with the token of a cluster that has its own authority: the
//! machine gets its credentials from a member.

use std::time::{Duration, Instant};

use pygmy_raft::member::{Member, Role};

use super::{
    POLL_INTERVAL, Place,
    addresses::{self, API_PORT, FACADE_PORT, PEER_PORT},
    config_file::Draft,
    launch::{self, Launch},
    progress,
};
use crate::{
    api::MachineRole,
    cli::{CommandError, CommandOutput, Exit, args::NewMember, no, print_error},
    machine::{
        self, Credentials, Facts,
        join_token::JoinToken,
        protocol::{self, Applicant, CallError, Caller, Grant, JoinRequest, Welcome},
    },
};

pub(super) async fn enroll(
    args: NewMember,
    place: Place,
    token: JoinToken,
) -> Result<CommandOutput, CommandError> {
    check_flags(&args, place, &token)?;
    let launch = Launch::new(token.role, &args.machine, args.config.clone(), args.data.clone())?;
    let credentials = &launch.place.credentials;
    let is_repeated = credentials.facts().is_ok_and(|facts| facts.join_token == Some(token.id()));
    match launch.check_data() {
        _ if launch.is_set_up() && !is_repeated => return Err(launch.already_set_up()),
        Ok(()) => set_up(&launch, &args, place, &token).await?,
        // The cluster has its addresses by now.
        Err(_) if launch.is_set_up() => print_error(&format!(
            "Continuing the join with {}; the flags of this command are ignored.",
            launch.place.config.display()
        )),
        Err(error) => return Err(error),
    }
    let (client, facts) = (launch.client()?, credentials.facts().map_err(launch::failed)?);
    let (is_learner, authority) = (launch.stays_learner(), launch.authority());
    let joined = async move {
        if facts.role == MachineRole::Member {
            let kind = progress::follow(&client, &facts.name, is_learner).await;
            return Ok(format!("{} has joined as a {kind}.", facts.name));
        }
        while client.cluster_status().await.is_err() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(format!(
            "{} runs at {}. Clients trust {}.",
            facts.name,
            client.url(),
            authority.display()
        ))
    };
    launch.start(args.start.no_start, joined).await
}

fn check_flags(args: &NewMember, place: Place, token: &JoinToken) -> Result<(), CommandError> {
    let is_for_member = !matches!(place, Place::New { learner: false })
        || args.role.is_some()
        || args.data.is_some()
        || args.start.peer.is_some();
    let mistake = if args.certs.is_some() || args.insecure {
        "this cluster issues its own certificates; leave out --certs and --insecure"
    } else if token.role == MachineRole::Facade && is_for_member {
        "the join token is for a facade, and the command for a member; run `pygmy cluster \
         join-token` without --facade"
    } else if matches!(place, Place::OfLostMember) && args.name.is_none() {
        "name the lost member with --name"
    } else if args.name.as_deref().is_some_and(|name| !machine::is_name(name)) {
        &format!("--name: {}", machine::NAME_RULE)
    } else {
        return Ok(());
    };
    Err(CommandError::usage(mistake))
}

/// Joins, and writes the credentials and the configuration. It can be repeated, also with other
/// flags, until the member has data.
async fn set_up(
    launch: &Launch,
    args: &NewMember,
    place: Place,
    token: &JoinToken,
) -> Result<(), CommandError> {
    let members = args.seed.clone().map_or_else(|| token.addresses.clone(), |seed| vec![seed]);
    let host = || addresses::host(args.machine.address.as_deref(), Some(&members));
    let is_member = token.role == MachineRole::Member;
    let port = if is_member { API_PORT } else { FACADE_PORT };
    let api = addresses::or_default(args.start.api.as_ref(), host, port)?;
    let peer = match is_member {
        true => addresses::or_default(args.start.peer.as_ref(), host, PEER_PORT)?,
        false => api.clone(),
    };
    let hosts = addresses::hosts([&api, &peer], &args.machine.host);
    let mut own =
        Member { api, peer, roles: [Role::Catalog, Role::Order].into(), ..Member::default() };
    let draft = |cluster: &str, own: &Member| match is_member {
        true => Draft::with(&args.set).of_member(cluster, own, &launch.place),
        false => Draft::with(&args.set).of_facade(own, &launch.place),
    };
    if !args.start.no_start {
        draft("", &own)?.check_ports()?;
    }

    let credentials = &launch.place.credentials;
    let is_first_attempt = !credentials.directory().exists();
    launch.create_credentials()?;
    let request = request(credentials, args, place, is_member.then_some(&own), &hosts);
    let request = request.map_err(launch::failed)?;
    let welcome = call(token, &members, &request, args.timeout).await.inspect_err(|error| {
        // After an unanswered call, the cluster may know these keys.
        if is_first_attempt && error.exit == Exit::No {
            let _ = std::fs::remove_dir_all(credentials.directory());
        }
    })?;

    let mut is_learner = matches!(place, Place::New { learner: true });
    if let Grant::Member { replaced: Some(old), .. } = &welcome.grant
        && matches!(place, Place::OfLostMember)
    {
        is_learner = !old.is_voter;
        own.roles = old.roles.iter().filter_map(|role| Role::parse(role)).collect();
    }
    if let Some(role) = args.role.as_deref().and_then(Role::parse) {
        own.roles = [role].into();
    }
    own.name.clone_from(&welcome.name);
    let mut draft = draft(&welcome.cluster_name, &own)?;
    if is_learner {
        draft.add("cluster", "learner", true);
    }
    let facts = Facts {
        name: own.name,
        role: token.role,
        api: own.api,
        hosts,
        certificate_lifetime_s: welcome.certificate_lifetime_s,
        join_token: Some(token.id()),
        members: welcome.members.clone(),
    };
    store(credentials, &welcome, &facts).map_err(launch::failed)?;
    launch.write_config(&draft)
}

fn request(
    credentials: &Credentials,
    args: &NewMember,
    place: Place,
    member: Option<&Member>,
    hosts: &[String],
) -> anyhow::Result<JoinRequest> {
    let applicant = match member {
        Some(own) => Applicant::Member {
            recipient: credentials.identity()?.to_public().to_string(),
            api: own.api.clone(),
            peer: own.peer.clone(),
            replaces: matches!(place, Place::OfLostMember),
        },
        None => Applicant::Facade { public_key: credentials.public_key()?, hosts: hosts.to_vec() },
    };
    Ok(JoinRequest { name: args.name.clone(), token: credentials.read(machine::TOKEN)?, applicant })
}

/// Repeats the call through an election.
async fn call(
    token: &JoinToken,
    members: &[String],
    request: &JoinRequest,
    timeout_s: u64,
) -> Result<Welcome, CommandError> {
    let caller = Caller::new(&token.authority).map_err(|error| no(error.to_string()))?;
    let deadline = Instant::now() + Duration::from_secs(timeout_s);
    let (error, advice, exit) = loop {
        match caller.post(members, protocol::JOIN, token.secret.expose(), request).await {
            Ok(welcome) => return Ok(welcome),
            Err(CallError::Unavailable(_)) if Instant::now() < deadline => {}
            Err(error @ CallError::Unavailable(_)) => {
                let advice = "\nStart a majority of the members, open their ports 8101 and 9101 \
                              to this machine, and repeat the command";
                break (error, advice, Exit::Unavailable);
            }
            Err(error @ CallError::Foreign(_)) => {
                break (error, ", so nothing was sent; the token is of another cluster", Exit::No);
            }
            Err(error @ CallError::Refused(_)) => break (error, "", Exit::No),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    Err(CommandError { message: format!("cannot join the cluster: {error}{advice}"), exit })
}

fn store(credentials: &Credentials, welcome: &Welcome, facts: &Facts) -> anyhow::Result<()> {
    credentials.write(machine::AUTHORITY, &welcome.authority)?;
    match &welcome.grant {
        Grant::Facade { certificate } => credentials.write(machine::CERTIFICATE, certificate)?,
        Grant::Member { authority_key, secrets, .. } => {
            credentials.write(machine::AUTHORITY_KEY, authority_key)?;
            credentials.set_secrets(secrets)?;
            credentials.issue_own(facts)?;
        }
    }
    credentials.set_facts(facts)
}
