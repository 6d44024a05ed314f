//! `pygmy cluster publish`: serves this member under a public name, through the Caddy of this
//! machine, which gets and renews the certificate.

mod caddy;

use std::{
    collections::BTreeSet,
    net::SocketAddr,
    time::{Duration, Instant},
};

use reqwest::redirect::Policy;
use tokio::net::{TcpStream, lookup_host};

use crate::{
    api::{MachineRole, header},
    cli::{CommandError, CommandOutput, args::Publish, no, print_error},
    client::{Failure, Trust},
    machine::{self, Credentials, Facts, places::Place},
};

const HTTPS_PORT: u16 = 443;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(in crate::cli) async fn publish(args: Publish) -> Result<CommandOutput, CommandError> {
    let found = Place::find().filter(|(_, facts)| facts.role == MachineRole::Member);
    let Some((credentials, facts)) = found else {
        return Err(no(
            "this machine has no member; run `pygmy cluster init` or `join` first, as the same user"
                .to_owned(),
        ));
    };
    let authority = credentials.read(machine::AUTHORITY).map_err(|error| no(error.to_string()))?;
    let before = caddy::names();
    let mut names = before.clone();
    if args.remove {
        names.retain(|name| !args.names.contains(name));
        caddy::serve(&names, &facts.api, &authority).await?;
        let line = |name: &String| match before.contains(name) {
            true => format!("{name} is no longer served."),
            false => format!("{name} was not served."),
        };
        let lines: Vec<_> = args.names.iter().map(line).chain(other_names(&names, &[])).collect();
        return Ok(CommandOutput::ok(lines.join("\n")));
    }
    let own = identify_member(&credentials, &facts, &authority).await?;
    for name in &args.names {
        resolve(name).await?;
    }
    // Shops may be using the earlier names, so these stay, whatever becomes of the new ones.
    names.extend(args.names.iter().cloned());
    caddy::serve(&names, &facts.api, &authority).await?;
    print_error("Waiting for Caddy to get the certificate.");
    let deadline = Instant::now() + Duration::from_secs(args.timeout);
    for name in &args.names {
        if let Err(error) = await_public(name, &own, deadline).await {
            // Caddy would go on asking the authority, which limits failed attempts.
            caddy::serve(&before, &facts.api, &authority).await?;
            return Err(error);
        }
    }
    let public =
        args.names.iter().map(|name| format!("{} is public at https://{name}.", facts.name));
    let advice = format!("Let an uptime monitor call https://{}/alertz.", args.names[0]);
    let lines: Vec<_> = public.chain([advice]).chain(other_names(&names, &args.names)).collect();
    Ok(CommandOutput::ok(lines.join("\n")))
}

/// The names of the site that this run has not tried. An interrupted run may have left a wrong one.
fn other_names(all: &BTreeSet<String>, tried: &[String]) -> Option<String> {
    let others: Vec<_> = all.iter().filter(|it| !tried.contains(it)).map(String::as_str).collect();
    (!others.is_empty())
        .then(|| format!("Caddy also has these names, which --remove ends: {}.", others.join(", ")))
}

/// What a server says about itself to anybody.
#[derive(Debug, PartialEq)]
struct Identity {
    cluster: Option<http::HeaderValue>,
    member: Option<http::HeaderValue>,
}

/// Sends no token, because the name may lead to another server.
async fn identify(address: &str, trust: &Trust) -> Result<Identity, String> {
    let client = reqwest::Client::builder().tls_backend_preconfigured(trust.client_config()?);
    let client = client.no_proxy().redirect(Policy::none()).timeout(REQUEST_TIMEOUT).build();
    let request = async { client?.get(format!("https://{address}/livez")).send().await };
    let reply = request.await.map_err(|error| Failure::Transport(error).to_string())?;
    let [cluster, member] = [header::CLUSTER_ID, header::NODE].map(|it| reply.headers().get(it));
    Ok(Identity { cluster: cluster.cloned(), member: member.cloned() })
}

async fn identify_member(
    credentials: &Credentials,
    facts: &Facts,
    authority: &str,
) -> Result<Identity, CommandError> {
    let file = credentials.path(machine::AUTHORITY);
    let trust = Trust::from_pem(authority.as_bytes());
    let trust = trust.map_err(|error| no(format!("cannot read {}: {error}", file.display())))?;
    let why = match identify(&facts.api, &trust).await {
        Ok(own) if own.cluster.is_some() => return Ok(own),
        Ok(_) => "it has not joined its cluster yet".to_owned(),
        Err(why) => why,
    };
    Err(no(format!("cannot publish {}: {why}; start it, and repeat this command", facts.name)))
}

async fn resolve(name: &str) -> Result<Vec<SocketAddr>, CommandError> {
    let found = lookup_host((name, HTTPS_PORT)).await.map(Iterator::collect);
    found.map_err(|error| {
        no(format!(
            "cannot publish {name}: the name does not resolve ({error}). Give it a DNS record with \
             the public address of this machine, and repeat this command"
        ))
    })
}

/// Waits until the name leads to this member, with a certificate that the system trusts.
async fn await_public(name: &str, own: &Identity, deadline: Instant) -> Result<(), CommandError> {
    let failure = loop {
        match identify(name, &Trust::default()).await {
            Ok(found) if found == *own => return Ok(()),
            Ok(_) => break None,
            Err(why) if Instant::now() >= deadline => break Some(why),
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    };
    let addresses = resolve(name).await?;
    let connection = tokio::time::timeout(REQUEST_TIMEOUT, TcpStream::connect(&addresses[..]));
    let is_open = matches!(connection.await, Ok(Ok(_)));
    let ips: Vec<_> = addresses.iter().map(|address| address.ip().to_string()).collect();
    let (what, ips) = (format!("https://{name}"), ips.join(", "));
    let message = match failure {
        None => format!(
            "{what} leads to another server, at {ips}. Each member needs a name of its own, so \
             point the name to this machine only"
        ),
        Some(_) if !is_open => format!(
            "{what} does not answer: port 443 of {ips} is closed. Check that this is the public \
             address of this machine, and open the ports 80 and 443 in its firewall. If it cannot \
             reach its own public address, add `127.0.0.1 {name}` to /etc/hosts"
        ),
        Some(why) => format!(
            "{what} has no trusted certificate ({why}). Check that {ips} is the public address of \
             this machine, and open the ports 80 and 443 in its firewall, because the certificate \
             authority must reach them; `journalctl -u caddy` has its answer"
        ),
    };
    Err(no(format!("{message}. Then repeat this command")))
}
