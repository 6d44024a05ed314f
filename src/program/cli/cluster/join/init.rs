//! `pygmy cluster init`: creates the authority and the secret of a new cluster, and runs its first
//! member.

use std::{path::Path, time::Duration};

use jiff::{SignedDuration, Timestamp};
use pygmy_raft::member::{Member, Role};

use super::{
    POLL_INTERVAL,
    addresses::{self, API_PORT, PEER_PORT},
    config_file::Draft,
    launch::{self, Launch},
};
use crate::{
    api::MachineRole,
    cli::{
        CommandError, CommandOutput,
        args::{Init, Invitation},
        cluster::machines,
        no,
    },
    client::{Client, request::GetMachines},
    machine::{self, Credentials, Facts, authority, secrets::Secrets},
};

/// No machine or client needs a new file of the authority before this time.
const AUTHORITY_LIFETIME: SignedDuration = SignedDuration::from_hours(20 * 365 * 24);
/// The time in which the printed lines must be used.
const INVITATION_TTL: Duration = Duration::from_secs(3 * 3600);

pub(super) async fn init(args: Init) -> Result<CommandOutput, CommandError> {
    let launch = Launch::new(MachineRole::Member, &args.machine, None, None)?;
    if launch.is_set_up() {
        return Err(launch.already_set_up());
    }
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
    launch.write_config(&draft)?;
    let client = launch.client()?;
    launch.start(args.no_start, invite(client, &launch.authority())).await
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

/// Waits for the new cluster, and returns the lines for the other machines.
async fn invite(client: Client, authority: &Path) -> Result<String, CommandError> {
    // The token of this machine exists when the member has added itself.
    while !client.execute(GetMachines::new()).await.is_ok_and(|all| !all.machines.is_empty()) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let line = async |facade, uses| {
        let invitation = Invitation { facade, uses, expires_in: INVITATION_TTL };
        let created = machines::invite(&client, &invitation).await;
        created.map_err(|error| no(format!("{}\nRun `pygmy cluster join-token`.", error.message)))
    };
    let (member, facade) = (line(false, 2).await?, line(true, 1).await?);
    Ok(format!(
        "The cluster runs at {}, with one member. Clients trust {}.\n\n\
         Run this on two other machines:\n\n  {}\n\n\
         And this beside your web server, for a facade:\n\n  {}\n\n\
         Keep the lines secret. They expire in 3 h; `pygmy cluster join-token` prints more.",
        client.url(),
        authority.display(),
        machines::line(&member),
        machines::line(&facade),
    ))
}
