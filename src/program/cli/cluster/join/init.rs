//! `pygmy cluster init`: creates the authority and the secret of a new cluster, and runs its first
//! member.

use std::{fs, time::Duration};

use jiff::{SignedDuration, Timestamp};
use pygmy_raft::member::{Member, Role};

use super::{
    POLL_INTERVAL,
    addresses::{self, API_PORT, PEER_PORT},
    config_file::Draft,
    first_store::{self, Existing},
    launch::{self, Launch},
};
use crate::{
    api::{CreateToken, MachineRole, Scope},
    cli::{
        CommandError, CommandOutput, admin_error,
        args::{FirstStore, Init, Invitation},
        cluster::machines,
        no,
    },
    client::{
        Client,
        request::{GetMachines, IssueToken, ListTokens},
    },
    machine::{self, Credentials, Facts, authority, secrets::Secrets},
    partial_file::cannot,
    private_output,
};

/// No machine or client needs a new file of the authority before this time.
const AUTHORITY_LIFETIME: SignedDuration = SignedDuration::from_hours(20 * 365 * 24);
/// The time in which the printed lines must be used.
const INVITATION_TTL: Duration = Duration::from_secs(3 * 3600);

/// A file among the credentials, until the command has printed the token and the lines.
const UNFINISHED: &str = "unfinished";

pub(super) async fn init(args: Init) -> Result<CommandOutput, CommandError> {
    let launch = Launch::new(MachineRole::Member, &args.machine, None, None)?;
    let credentials = &launch.place.credentials;
    let is_repeated = launch.is_set_up();
    if is_repeated && !credentials.facts().is_ok_and(|facts| facts.join_token.is_none()) {
        return Err(launch.already_set_up());
    }
    let is_finished = is_repeated && !credentials.path(UNFINISHED).exists();
    // A store that sells must start while its archive is down.
    if launch.place.service.is_none() && !is_finished {
        first_store::probe_archive(&args.store).await?;
    }
    if !is_repeated {
        set_up(&launch, &args)?;
    } else if !is_finished && !args.no_start {
        // The operator may have corrected the variables of the service.
        launch.stop_service().await?;
    }
    let existing = if is_finished { Existing::Keep } else { Existing::Replace };
    launch.start(args.no_start, open_store(&launch, &args.store, existing)).await
}

/// Writes the credentials and the configuration.
fn set_up(launch: &Launch, args: &Init) -> Result<(), CommandError> {
    launch.check_data()?;
    let host = || addresses::host(args.machine.address.as_deref(), None);
    let own = Member {
        name: args.name.clone(),
        api: addresses::or_default(args.api.as_ref(), host, API_PORT)?,
        peer: addresses::or_default(args.peer.as_ref(), host, PEER_PORT)?,
        roles: [Role::Catalog, Role::Order].into(),
    };
    let draft = Draft::with(&args.set).of_member(&args.cluster, &own, &launch.place)?;
    if !args.no_start {
        draft.check_ports()?;
    }
    let facts = Facts {
        name: own.name.clone(),
        role: MachineRole::Member,
        hosts: addresses::hosts([&own.api, &own.peer], &args.machine.host),
        api: own.api,
        certificate_lifetime_s: args.certificate_lifetime.as_secs(),
        join_token: None,
        members: Vec::new(),
    };
    launch.create_credentials()?;
    let credentials = &launch.place.credentials;
    create(credentials, &facts).map_err(launch::failed)?;
    // The store of --no-start is restored, or set up by other commands.
    if !args.no_start {
        let note = "Repeat `pygmy cluster init` to finish it.";
        credentials.write(UNFINISHED, note).map_err(launch::failed)?;
    }
    launch.write_config(&draft)
}

fn create(credentials: &Credentials, facts: &Facts) -> anyhow::Result<()> {
    let key = authority::new_key()?;
    let certificate = authority::create(&key, Timestamp::now() + AUTHORITY_LIFETIME)?;
    credentials.write(machine::AUTHORITY_KEY, &key.serialize_pem())?;
    credentials.write(machine::AUTHORITY, &certificate.pem())?;
    credentials.set_secrets(&Secrets::first())?;
    credentials.issue_own(facts)?;
    credentials.set_facts(facts)
}

/// Waits for the cluster, gives it its settings, and returns the text for the operator.
async fn open_store(
    launch: &Launch,
    flags: &FirstStore,
    existing: Existing,
) -> Result<String, CommandError> {
    let client = launch.client()?;
    // The token of this machine exists when the member has added itself.
    while !client.execute(GetMachines::new()).await.is_ok_and(|all| !all.machines.is_empty()) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let (url, authority) = (client.url(), launch.authority());
    let mut parts =
        vec![format!("The cluster runs at {url}. Clients trust {}.", authority.display())];
    parts.extend(first_store::apply(&client, flags, existing).await?);
    if existing == Existing::Keep {
        parts.push(
            "This machine was set up before, and keeps its files. `pygmy token create` prints \
             further tokens, and `pygmy cluster join-token` further lines."
                .to_owned(),
        );
        return Ok(parts.join("\n\n"));
    }
    parts.push(
        "The store is new and empty. If you have lost a store, follow \"On new machines\" in \
         docs/operating/restore.md instead."
            .to_owned(),
    );
    let invitations = invite(&client).await?;
    parts.extend([shop_token(&client, &flags.shop).await?, invitations]);
    let marker = launch.place.credentials.path(UNFINISHED);
    fs::remove_file(&marker).map_err(|error| cannot("delete", &marker, &error))?;
    private_output::protect();
    Ok(parts.join("\n\n"))
}

async fn shop_token(client: &Client, name: &str) -> Result<String, CommandError> {
    if client.execute(ListTokens::new()).await?.tokens.iter().any(|token| token.name == name) {
        return Ok(format!("The token {name} exists already, and cannot be shown again."));
    }
    let mut new = CreateToken::new(name, vec![Scope::Shop]);
    new.location = Some(CreateToken::ANY_LOCATION.to_owned());
    let secret = client.execute(IssueToken::new(&new)).await.map_err(admin_error)?.secret;
    Ok(format!("Give your shop this token, named {name}. It cannot be shown again:\n\n  {secret}"))
}

/// The lines for the other machines.
async fn invite(client: &Client) -> Result<String, CommandError> {
    let line = async |facade, uses| {
        let invitation = Invitation { facade, uses, expires_in: INVITATION_TTL };
        let created = machines::invite(client, &invitation).await;
        created.map_err(|error| no(format!("{}\nRepeat this command.", error.message)))
    };
    let (member, facade) = (line(false, 2).await?, line(true, 1).await?);
    Ok(format!(
        "To survive the loss of a machine, run this on two others:\n\n  {}\n\n\
         For a facade beside your own web server, run this there:\n\n  {}\n\n\
         Keep the lines secret. They expire in 3 h; `pygmy cluster join-token` prints more.",
        machines::line(&member),
        machines::line(&facade),
    ))
}
