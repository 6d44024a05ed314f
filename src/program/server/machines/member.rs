//! The work of each member: it renews its certificate, follows the secrets, and tells the cluster
//! which ones it has.

use std::{convert::Infallible, sync::Arc, time::Duration};

use anyhow::Result;
use pygmy_raft::production::Node;
use pygmy_rest::{
    machines::{Kind, Machine, Machines, SealedSecrets},
    registry,
};
use pygmy_storage::model::TokenHash;
use tokio::time::{Instant, sleep};

use super::{
    WRITE_TIMEOUT, create_token, failure,
    leader::{Leader, Own},
    with_files,
};
use crate::machine::{self, Addresses, Credentials, protocol::Caller, secrets::Secrets};

/// The interval of the comparison with the cluster's record. It bounds the time of a rotation.
const RECORD_INTERVAL: Duration = Duration::from_millis(100);
/// The interval of the work on files, and of calls for missed secrets.
const FILE_INTERVAL: Duration = Duration::from_secs(1);
/// A member whose state is older may have missed a rotation.
const STALENESS_MAX: Duration = Duration::from_secs(2);
/// A failure becomes a warning when it lasts this long, which an election does not.
const FAILURE_TOLERATED: Duration = Duration::from_secs(10);

/// The cluster has secrets that this machine cannot decrypt.
#[derive(Debug, thiserror::Error)]
#[error(
    "this machine was removed from its cluster, or replaced: the members have a new secret. To \
     use it again, move {0} away with its data and its configuration, and run the line of `pygmy \
     cluster join-token`"
)]
pub(crate) struct Removed(String);

/// Runs until this machine was removed, or its credentials are unreadable.
pub(in crate::server) async fn run(node: Arc<Node>, credentials: Credentials) -> anyhow::Error {
    // Two loops, so that a write that waits for a quorum delays no renewal.
    tokio::select! {
        Err(error) = follow(&node, &credentials) => error,
        never = keep_files(&node, &credentials) => match never {},
    }
}

/// Follows the cluster's record of machines and secrets.
async fn follow(node: &Arc<Node>, credentials: &Credentials) -> Result<Infallible> {
    let own = Own {
        token: credentials.read(machine::TOKEN)?,
        recipient: credentials.identity()?.to_public().to_string(),
        authority: credentials.fingerprint()?,
    };
    let caller = Caller::new(&own.authority)?;
    let mut member = Member {
        secrets: credentials.secrets()?,
        record: (Machines::default(), None),
        leader: Leader::default(),
        asked_at: Instant::now(),
        node,
        credentials,
        own,
        caller,
    };
    let mut succeeded_at = Instant::now();
    loop {
        match member.step().await {
            Ok(()) => succeeded_at = Instant::now(),
            Err(error) if error.is::<Removed>() => return Err(error),
            Err(_) if succeeded_at.elapsed() < FAILURE_TOLERATED => {}
            Err(error) => {
                node.warn(format!("{} cannot update the credentials: {error}", node.name()))
            }
        }
        sleep(RECORD_INTERVAL).await;
    }
}

/// Stores secrets that are newer than those in the directory, and returns the newest ones.
pub(super) fn adopt(credentials: &Credentials, sealed: &SealedSecrets) -> Result<Secrets> {
    let stored = credentials.secrets()?;
    if sealed.epoch <= stored.epoch() {
        return Ok(stored);
    }
    let removed = || Removed(credentials.directory().display().to_string());
    let secrets = Secrets::open(sealed, &credentials.identity()?).ok_or_else(removed)?;
    credentials.set_secrets(&secrets)?;
    Ok(secrets)
}

/// The addresses of the members; of a member that is being replaced only the new ones.
pub(super) fn addresses(node: &Node) -> Vec<Addresses> {
    let mut all: Vec<Addresses> = Vec::new();
    for (_, member, _) in node.members() {
        all.retain(|older| older.name != member.name);
        all.push(Addresses { name: member.name, api: member.api, peer: member.peer });
    }
    all
}

async fn keep_files(node: &Node, credentials: &Credentials) -> Infallible {
    loop {
        // A member that replays its log passes through memberships of the past.
        let members = if is_current(node) { addresses(node) } else { Vec::new() };
        let kept = with_files(credentials, |files| {
            let facts = files.facts()?;
            if files.needs_certificate(&facts) {
                files.issue_own(&facts)?;
            }
            files.set_members(members)
        });
        if let Err(error) = kept.await {
            node.warn(format!("{} cannot renew its credentials: {error}", node.name()));
        }
        sleep(FILE_INTERVAL).await;
    }
}

fn is_current(node: &Node) -> bool {
    node.staleness().is_some_and(|age| age < STALENESS_MAX)
}

struct Member<'a> {
    node: &'a Arc<Node>,
    credentials: &'a Credentials,
    own: Own,
    caller: Caller,
    secrets: Secrets,
    /// The record in the state of this replica, and its version.
    record: (Machines, Option<u64>),
    leader: Leader,
    asked_at: Instant,
}

impl Member<'_> {
    async fn step(&mut self) -> Result<()> {
        let node = self.node;
        let registry = node.read_views().registry();
        let version = registry.get(<Machines as registry::Record>::NAME).map(|r| r.version);
        if version != self.record.1 {
            self.record = registry::get(&registry).map_err(failure)?;
        }
        if self.record.0.is_of(node) {
            self.adopt(self.record.0.secrets.clone()).await?;
        }
        if !is_current(node) {
            return self.ask_others().await;
        }
        if node.is_draining() {
            return Ok(());
        }
        if self.record.0.is_of(node) {
            self.replace_revoked_token().await?;
        }
        self.report().await?;
        match node.is_leader() {
            true => self.leader.step(node, &self.record.0, &self.own, &self.secrets).await,
            false => Ok(()),
        }
    }

    async fn adopt(&mut self, sealed: SealedSecrets) -> Result<()> {
        if sealed.epoch > self.secrets.epoch() {
            self.secrets = with_files(self.credentials, move |files| adopt(files, &sealed)).await?;
            tracing::info!(epoch = self.secrets.epoch(), "stored the next cluster secrets");
        }
        // Each time, because a reload may have set the secrets of the file just before it changed.
        self.node.set_secrets(&self.secrets.sent, self.secrets.accepted.as_deref());
        Ok(())
    }

    /// The log cannot bring a member the secrets for which the leader refuses it.
    async fn ask_others(&mut self) -> Result<()> {
        if self.asked_at.elapsed() < FILE_INTERVAL {
            return Ok(());
        }
        self.asked_at = Instant::now();
        let mut others = with_files(self.credentials, Credentials::facts).await?.others();
        others.extend(addresses(self.node).into_iter().map(|member| member.api));
        others.sort();
        others.dedup();
        match self.caller.newest_secrets(&others).await {
            Some(sealed) => self.adopt(sealed).await,
            None => Ok(()),
        }
    }

    /// Replaces the access token of this machine if the operator has revoked it.
    async fn replace_revoked_token(&mut self) -> Result<()> {
        let hash = TokenHash::of(&self.own.token);
        let entry = self.record.0.machines.get(self.node.name());
        if entry.is_some_and(|entry| entry.token_hash == hash && entry.joining_since_ms.is_none())
            && self.node.read_views().token(&hash).is_none()
        {
            let store = |files: &Credentials| {
                let token = machine::new_token();
                files.write(machine::TOKEN, &token).map(|()| token)
            };
            self.own.token = with_files(self.credentials, store).await?;
        }
        Ok(())
    }

    /// Records the epoch and the token that this member has. The first member, and one that was a
    /// member before a restore, add their whole entry.
    async fn report(&self) -> Result<()> {
        let (node, epoch) = (self.node, self.secrets.epoch());
        let reported = |all: &Machines| {
            let old = all.machines.get(node.name());
            let joined_after = match old.map(|old| &old.kind) {
                Some(Kind::Member { recipient, joined_after, .. })
                    if *recipient == self.own.recipient =>
                {
                    *joined_after
                }
                // A retired token may have the name of its own.
                None if all.retired_tokens.is_empty()
                    && node.members().iter().any(|(id, ..)| *id == node.id()) =>
                {
                    0
                }
                Some(_) | None => return None,
            };
            let kind = Kind::Member { recipient: self.own.recipient.clone(), epoch, joined_after };
            let joining_since_ms = old.and_then(|old| old.joining_since_ms);
            let new =
                Machine { joining_since_ms, ..Machine::new(node.name(), &self.own.token, kind) };
            (all.is_of(node) && old != Some(&new)).then_some(new)
        };
        let Some(new) = reported(&self.record.0) else { return Ok(()) };
        if self.record.0.machines.get(node.name()).is_none_or(|old| old.token != new.token) {
            create_token(node, &new).await?;
        }
        let report = |all: &mut Machines| {
            all.machines.extend(reported(all).map(|new| (node.name().to_owned(), new)));
            Ok(())
        };
        registry::update(node, WRITE_TIMEOUT, report).await.map_err(failure)
    }
}
