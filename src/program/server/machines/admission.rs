//! Answers the [calls of machines](crate::machine::protocol) on the API port of a member.

use std::sync::Arc;

use age::pq::Recipient;
use axum::{
    Extension, Json, Router,
    extract::{DefaultBodyLimit, Request, State, rejection::JsonRejection},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures_util::{FutureExt, future::BoxFuture};
use http::{HeaderMap, StatusCode, request::Parts};
use pygmy_http::{
    access::bearer,
    app::{Answer, App},
    audit::{Action, AuditRecord},
    endpoints,
    problem::{ApiError, Code},
    request_id,
};
use pygmy_raft::{
    network::wire::MemberStatus,
    production::{self, Node},
};
use pygmy_rest::{
    machines::{Kind, Machine, Machines, SealedSecrets, hash_of, id_of, now_ms},
    registry,
};
use pygmy_storage::model::TokenHash;
use rustls::pki_types::ServerName;

use super::{WRITE_TIMEOUT, create_token, member::addresses, with_files};
use crate::{
    api::MachineRole,
    config::is_address,
    machine::{
        self, Credentials,
        authority::Subject,
        protocol::{self, Applicant, Grant, JoinRequest, Renewal, Replaced, Welcome},
        secrets::Secrets,
    },
};

const BODY_BYTES_MAX: usize = 8 << 10;
const HOSTS_MAX: usize = 8;
/// An uncompressed point of P-256.
const PUBLIC_KEY_BYTES: usize = 65;
/// A shorter access token could be guessed.
const TOKEN_BYTES_MIN: usize = 64;

/// Puts the calls of machines in front of the REST interface.
pub(in crate::server) fn in_front_of(rest: App, node: Arc<Node>, credentials: Credentials) -> App {
    let router = Router::new()
        .route(protocol::JOIN, post(join))
        .route(protocol::CERTIFICATE, post(certificate))
        .route(protocol::SECRETS, get(secrets))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .with_state(Member { node, credentials });
    App::new(Both { machines: router.into(), rest })
}

struct Both {
    machines: App,
    rest: App,
}

impl Answer for Both {
    fn answer(&self, request: Request) -> BoxFuture<'static, Response> {
        if !request.uri().path().starts_with(protocol::PREFIX) {
            return self.rest.answer(request);
        }
        let machines = self.machines.clone();
        request_id::around(request, move |request| machines.answer(request)).boxed()
    }
}

#[derive(Clone)]
struct Member {
    node: Arc<Node>,
    credentials: Credentials,
}

async fn secrets(State(member): State<Member>) -> Result<Json<SealedSecrets>, ApiError> {
    let secrets = with_files(&member.credentials, Credentials::secrets).await;
    Ok(Json(secrets.map_err(unavailable)?.sealed))
}

async fn certificate(
    State(Member { node, credentials }): State<Member>,
    headers: HeaderMap,
) -> Result<Json<Renewal>, ApiError> {
    let hash = TokenHash::of(bearer(&headers).unwrap_or_default());
    // The state of this replica, so that certificates are also renewed without a quorum.
    let (all, _) = registry::get::<Machines>(&node.read_views().registry())?;
    let found = all.machines.into_iter().find(|(_, machine)| machine.token_hash == hash);
    let Some((name, Machine { kind: Kind::Facade { public_key, hosts }, .. })) =
        found.filter(|_| node.read_views().token(&hash).is_some())
    else {
        // Not a refusal, because another member may know more.
        let detail = "This member does not know the facade. If its token was revoked, let it join \
                      again.";
        return Err(ApiError::new(Code::Recovering, detail));
    };
    let issued = with_files(&credentials, move |files| issue(files, &name, &hosts, &public_key));
    Ok(Json(Renewal { certificate: issued.await.map_err(unavailable)?, members: addresses(&node) }))
}

fn issue(files: &Credentials, name: &str, hosts: &[String], key: &str) -> anyhow::Result<String> {
    let subject = Subject { name, hosts, is_member: false };
    files.authority()?.issue(subject, key, files.facts()?.certificate_lifetime())
}

async fn join(
    State(member): State<Member>,
    parts: Parts,
    request: Result<Json<JoinRequest>, JsonRejection>,
) -> Result<Response, ApiError> {
    let request = request.ok().map(|Json(request)| request).filter(is_valid).ok_or_else(|| {
        ApiError::new(Code::Invalid, "The request is malformed. Use the same version of pygmy.")
    })?;
    let (node, secret) = (&member.node, bearer(&parts.headers).unwrap_or_default());
    let members = production::cluster_status(node).await.members;
    let admitted = registry::update(node, WRITE_TIMEOUT, |all: &mut Machines| {
        all.require(node).map_err(|_| unavailable(anyhow::anyhow!("it is starting")))?;
        let name = admit(all, &request, secret, &members, now_ms(node)?)?;
        Ok((all.machines[&name].clone(), name, all.secrets.clone()))
    });
    let token = format!("(join token {})", id_of(&hash_of(secret)));
    let (record, response) = match admitted.await {
        Ok((machine, name, sealed)) => {
            let record = AuditRecord::new(Some(&token), &parts);
            let action = Action(format!("admitted the {} {name}", machine.role().as_str()));
            let welcome = welcome(member, (machine, name, sealed), &members).await;
            (record, (Extension(action), welcome).into_response())
        }
        // Only the holder of a valid token gets this refusal.
        Err(error) if error.code().status() == StatusCode::CONFLICT => {
            (AuditRecord::new(Some(&token), &parts), error.into_response())
        }
        Err(error) => {
            let endpoint = endpoints::find(&parts.method, parts.uri.path()).endpoint;
            AuditRecord::refusal(&endpoint, None, &parts, error.code().status());
            return Err(error);
        }
    };
    record.end(&response);
    Ok(response)
}

/// The credentials of an admitted machine.
async fn welcome(
    Member { node, credentials }: Member,
    (machine, name, sealed): (Machine, String, SealedSecrets),
    members: &[(MemberStatus, bool)],
) -> Result<Json<Welcome>, ApiError> {
    // Not again after the join is complete: the operator may have revoked it.
    if machine.joining_since_ms.is_some() {
        create_token(&node, &machine).await.map_err(unavailable)?;
    }
    // An interrupted replacement leaves a learner beside the voter.
    let namesakes = members.iter().map(|(status, _)| status).filter(|s| s.member.name == name);
    let replaced = namesakes.max_by_key(|status| status.voter).map(|status| Replaced {
        roles: status.member.roles.iter().map(|role| role.as_str().to_owned()).collect(),
        is_voter: status.voter,
    });
    let (cluster_name, members) = (node.settings().cluster_name.clone(), addresses(&node));
    let welcome = with_files(&credentials, move |files| {
        let grant = match &machine.kind {
            Kind::Facade { public_key, hosts } => {
                Grant::Facade { certificate: issue(files, &name, hosts, public_key)? }
            }
            Kind::Member { .. } => {
                // This member may not have stored the epoch in which the new one was admitted.
                let stored = files.secrets()?;
                let newer = Secrets::open(&sealed, &files.identity()?);
                let secrets =
                    newer.filter(|newer| newer.epoch() > stored.epoch()).unwrap_or(stored);
                let authority_key = files.read(machine::AUTHORITY_KEY)?;
                Grant::Member { authority_key, secrets, replaced }
            }
        };
        let authority = files.read(machine::AUTHORITY)?;
        let certificate_lifetime_s = files.facts()?.certificate_lifetime_s;
        Ok(Welcome { name, cluster_name, authority, certificate_lifetime_s, members, grant })
    });
    welcome.await.map(Json).map_err(unavailable)
}

fn is_valid(request: &JoinRequest) -> bool {
    let is_applicant = match &request.applicant {
        Applicant::Member { recipient, api, peer, .. } => {
            recipient.parse::<Recipient>().is_ok() && is_address(api) && is_address(peer)
        }
        Applicant::Facade { public_key, hosts } => {
            BASE64_STANDARD.decode(public_key).is_ok_and(|key| key.len() == PUBLIC_KEY_BYTES)
                && (1..=HOSTS_MAX).contains(&hosts.len())
                && hosts.iter().all(|host| ServerName::try_from(host.as_str()).is_ok())
        }
    };
    is_applicant
        && request.token.len() >= TOKEN_BYTES_MIN
        && request.name.as_deref().is_none_or(machine::is_name)
}

/// Adds a machine to the record, and returns its name.
fn admit(
    all: &mut Machines,
    request: &JoinRequest,
    secret: &str,
    members: &[(MemberStatus, bool)],
    now_ms: u64,
) -> Result<String, ApiError> {
    let (role, stem, kind) = match &request.applicant {
        Applicant::Member { recipient, .. } => {
            let joined_after = members.iter().map(|(status, _)| status.id).max().unwrap_or(0);
            let (recipient, epoch) = (recipient.clone(), all.secrets.epoch);
            (MachineRole::Member, "node", Kind::Member { recipient, epoch, joined_after })
        }
        Applicant::Facade { public_key, hosts } => {
            let (public_key, hosts) = (public_key.clone(), hosts.clone());
            (MachineRole::Facade, "facade", Kind::Facade { public_key, hosts })
        }
    };
    let hash = TokenHash::of(&request.token);
    let earlier = all.machines.iter().find(|(_, m)| m.token_hash == hash && m.role() == role);
    let earlier = earlier.map(|(name, machine)| (name.clone(), machine.joining_since_ms));
    all.redeem(secret, role, earlier.is_some(), now_ms)?;
    let named = |name: &str| members.iter().any(|(status, _)| status.member.name == name);
    let name = match (earlier, &request.name) {
        (Some((name, _)), Some(other)) if name != *other => {
            return Err(refused(format!("This machine has joined as {name}. Use that --name.")));
        }
        (Some((name, joining_since_ms)), _) => {
            check_place(&name, &request.applicant, members, true)?;
            let machine = all.machines.get_mut(&name).expect("it was just found");
            machine.joining_since_ms = joining_since_ms.map(|_| now_ms);
            // The command may name other hosts now.
            if role == MachineRole::Facade {
                machine.kind = kind;
            }
            return Ok(name);
        }
        (None, Some(name)) => name.clone(),
        (None, None) => (1..)
            .map(|number| format!("{stem}{number}"))
            .find(|name| !all.machines.contains_key(name) && !named(name))
            .expect("the machines are limited"),
    };
    let replaces = matches!(request.applicant, Applicant::Member { replaces: true, .. });
    if !replaces && (all.machines.contains_key(&name) || named(&name)) {
        return Err(refused(format!(
            "The cluster has a machine named {name}. Choose another --name. If it is lost, use \
             `pygmy cluster replace` for a member, or revoke the token of a facade."
        )));
    }
    check_place(&name, &request.applicant, members, false)?;
    let joining_since_ms = Some(now_ms);
    all.add(&name, Machine { joining_since_ms, ..Machine::new(&name, &request.token, kind) })?;
    Ok(name)
}

/// Checks that a new member has addresses of its own, and that one that it replaces is down.
fn check_place(
    name: &str,
    applicant: &Applicant,
    members: &[(MemberStatus, bool)],
    is_repeated: bool,
) -> Result<(), ApiError> {
    let Applicant::Member { api, peer, replaces, .. } = applicant else { return Ok(()) };
    for (MemberStatus { member, .. }, is_up) in members {
        let taken = [&member.api, &member.peer].into_iter().find(|a| [api, peer].contains(a));
        match taken {
            _ if member.name == name && *is_up => {
                return Err(refused(format!(
                    "{name} is up at {}. Stop it first, and wait until `pygmy cluster status` \
                     shows it as DOWN.",
                    member.peer
                )));
            }
            Some(address) if member.name != name => {
                return Err(refused(format!(
                    "{address} is the address of {0}. Name another one, or use `pygmy cluster \
                     replace --name {0}`.",
                    member.name
                )));
            }
            Some(_) | None => {}
        }
    }
    let is_member = members.iter().any(|(status, _)| status.member.name == name);
    match *replaces && !is_member && !is_repeated {
        true => Err(refused(format!("No member is named {name}. `pygmy cluster join` adds one."))),
        false => Ok(()),
    }
}

fn refused(detail: String) -> ApiError {
    ApiError::new(Code::WrongState, detail)
}

fn unavailable(error: anyhow::Error) -> ApiError {
    ApiError::new(Code::Recovering, format!("This member cannot answer now: {error}."))
}
