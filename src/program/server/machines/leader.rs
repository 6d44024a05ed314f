//! The work of the leader: it creates the record of the machines, makes it follow the membership,
//! revokes the tokens of former machines, and rotates the secret.
//!
//! Each step follows from the record alone, so the next leader continues it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use anyhow::{Result, bail};
use pygmy_raft::production::{self, Node};
use pygmy_rest::{
    cluster_settings::ClusterSettings,
    machines::{Kind, Machine, Machines, ROTATION_EPOCHS, now_ms},
    registry,
};
use pygmy_storage::model::TokenChange;
use tokio::time::Instant;

use super::{WRITE_TIMEOUT, change_token, failure};
use crate::{api::MachineRole, machine::secrets::Secrets};

/// What a member needs to register itself.
pub(super) struct Own {
    pub(super) token: String,
    pub(super) recipient: String,
    pub(super) authority: String,
}

/// A new member gets the secret before it joins the Raft group, so a rotation waits this long.
const JOIN_AWAITED_MS: u64 = 30_000;
/// A machine that has not started within a day after its join is removed.
const JOIN_ABANDONED_MS: u64 = 24 * 3_600_000;
/// A member is missing for this time before its credentials end: a learner that joins again is
/// removed first, and then added.
const ABSENCE_MIN: Duration = Duration::from_secs(1);

/// What the leader keeps between its steps.
#[derive(Default)]
pub(super) struct Leader {
    /// The machines that have left, and since when they are known to be missing.
    absent: Option<(BTreeSet<String>, Instant)>,
}

impl Leader {
    pub(super) async fn step(
        &mut self,
        node: &Arc<Node>,
        all: &Machines,
        own: &Own,
        secrets: &Secrets,
    ) -> Result<()> {
        let mut next = all.clone();
        if !all.is_of(node) {
            let require_token = |settings: &mut ClusterSettings| {
                settings.require_token = true;
                Ok(())
            };
            registry::update(node, WRITE_TIMEOUT, require_token).await.map_err(failure)?;
            begin(&mut next, node, own, secrets);
        } else if let Some(token) = next.retired_tokens.pop() {
            change_token(node, TokenChange::Revoke(token.clone())).await?;
            tracing::info!(target: "audit", token, "revoked the token of a former machine");
        } else {
            let now_ms = now_ms(node).map_err(failure)?;
            self.follow_membership(&mut next, node, now_ms);
            if next == *all && all.is_rotating() {
                rotate(&mut next, node, secrets, now_ms).await?;
            }
        }
        if next == *all {
            return Ok(());
        }
        // After a concurrent change, the next step starts from that.
        let replace = |current: &mut Machines| {
            if current == all {
                current.clone_from(&next);
            }
            Ok(())
        };
        registry::update(node, WRITE_TIMEOUT, replace).await.map_err(failure)
    }

    fn follow_membership(&mut self, all: &mut Machines, node: &Node, now_ms: u64) {
        let (members, mut absent) = (node.members(), BTreeSet::new());
        for (name, machine) in &mut all.machines {
            let has_token = node.read_views().token(&machine.token_hash).is_some();
            let is_present = match machine.kind {
                Kind::Member { joined_after, .. } => {
                    members.iter().any(|(id, member, _)| member.name == *name && *id > joined_after)
                }
                Kind::Facade { .. } => has_token,
            };
            // An operator ends a join by revoking its token.
            let limit_ms = if has_token { JOIN_ABANDONED_MS } else { JOIN_AWAITED_MS };
            if is_present {
                machine.joining_since_ms = None;
            } else if !is_joining(machine, limit_ms, now_ms) {
                absent.insert(name.clone());
            }
        }
        match &self.absent {
            Some((known, since)) if *known == absent => {
                if since.elapsed() >= ABSENCE_MIN {
                    absent.iter().for_each(|name| all.retire(name));
                }
            }
            Some(_) | None => self.absent = Some((absent, Instant::now())),
        }
    }
}

fn is_joining(machine: &Machine, limit_ms: u64, now_ms: u64) -> bool {
    machine.joining_since_ms.is_some_and(|since_ms| now_ms.abs_diff(since_ms) < limit_ms)
}

/// Starts the record of a new or a restored cluster. Its members add themselves. Facades stay if
/// their authority does.
fn begin(all: &mut Machines, node: &Node, own: &Own, secrets: &Secrets) {
    let stays =
        |machine: &Machine| machine.role() == MachineRole::Facade && all.authority == own.authority;
    let (machines, former): (_, BTreeMap<_, _>) =
        all.machines.clone().into_iter().partition(|(_, machine)| stays(machine));
    let former = former.into_values().map(|machine| machine.token);
    *all = Machines {
        cluster: node.cluster().map(|id| id.to_string()).unwrap_or_default(),
        authority: own.authority.clone(),
        secrets: secrets.sealed.clone(),
        retired_tokens: all.retired_tokens.iter().cloned().chain(former).collect(),
        machines,
        ..Machines::default()
    };
}

/// Begins the next epoch, if all running members and a majority of the voters have the current one.
async fn rotate(
    all: &mut Machines,
    node: &Arc<Node>,
    secrets: &Secrets,
    now_ms: u64,
) -> Result<()> {
    let awaits = |machine: &Machine| {
        machine.role() == MachineRole::Member && is_joining(machine, JOIN_AWAITED_MS, now_ms)
    };
    if all.machines.values().any(awaits) || secrets.epoch() < all.secrets.epoch {
        return Ok(());
    }
    let has_epoch = |name: &str| {
        all.machines.get(name).is_some_and(|machine| machine.epoch() >= Some(all.secrets.epoch))
    };
    let members = production::cluster_status(node).await.members;
    let voters = || members.iter().filter(|(status, _)| status.voter);
    let has_majority =
        voters().filter(|(s, _)| has_epoch(&s.member.name)).count() * 2 > voters().count();
    let awaited = members.iter().filter(|(_, is_up)| *is_up || !has_majority);
    let awaited = awaited.filter(|(status, _)| !has_epoch(&status.member.name));
    if let Some((status, _)) = awaited.max_by_key(|(_, is_up)| *is_up) {
        bail!("the rotation of the cluster secret waits for {}", status.member.name);
    }
    all.secrets = secrets.next(all.recipients())?;
    all.wants_rotation &= all.secrets.epoch % ROTATION_EPOCHS != 1;
    Ok(())
}
