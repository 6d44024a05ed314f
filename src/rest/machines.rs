//! The record of a cluster's machines and join tokens, and the rules for its changes.
//!
//! It has public keys, hashes, and the cluster secret in a form that only the members can decrypt.
//! docs/internals/credentials.md has the design.

use std::collections::BTreeMap;

use pygmy_client::api::{MachineRole, NewJoinToken};
use pygmy_http::problem::{ApiError, Code};
use pygmy_raft::member::NodeId;
use pygmy_storage::model::TokenHash;
use serde::{Deserialize, Serialize};

use crate::{Node, registry::Record, time};

/// The most machines, members and facades together.
const MACHINES_MAX: usize = 128;
/// The most members. Each takes 4 kB of the record, for its key and its copy of the secrets.
const MEMBERS_MAX: usize = 32;
/// The most join tokens that have not expired.
const JOIN_TOKENS_MAX: usize = 100;
/// The digits of a hash that name a token.
const ID_DIGITS: usize = 8;
/// The epochs of one rotation: the new secret is accepted, it is sent, the old one is refused.
pub const ROTATION_EPOCHS: u64 = 3;

/// The credentials of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Machines {
    /// The id of the cluster. A restored cluster has another one, and starts the record again.
    pub cluster: String,
    /// The fingerprint of the authority.
    pub authority: String,
    pub secrets: SealedSecrets,
    /// Whether the leader is to begin a rotation, after a running one.
    pub wants_rotation: bool,
    pub machines: BTreeMap<String, Machine>,
    /// Access tokens of former machines, until the leader has revoked them.
    pub retired_tokens: Vec<String>,
    pub join_tokens: Vec<JoinToken>,
}

impl Record for Machines {
    const NAME: &'static str = "machines";
}

/// The cluster secrets of an epoch, encrypted to each member.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SealedSecrets {
    pub epoch: u64,
    /// In the format of age, in Base64.
    pub sealed: String,
}

/// A member or a facade.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Machine {
    pub kind: Kind,
    /// The name of its access token.
    pub token: String,
    pub token_hash: TokenHash,
    /// The time of its newest attempt to join, until the leader has seen that it has joined.
    pub joining_since_ms: Option<u64>,
}

/// What the cluster knows of a machine of each role.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Kind {
    Member {
        /// The age recipient to which the secrets are encrypted.
        recipient: String,
        /// The newest epoch of the secrets that it has stored.
        epoch: u64,
        /// The highest node id at its join. Namesakes up to this id are the replaced ones.
        joined_after: NodeId,
    },
    Facade {
        /// The public key and the names in each of its certificates.
        public_key: String,
        hosts: Vec<String>,
    },
}

/// A join token. It stays until it expires, so that a join and a revocation can be repeated.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JoinToken {
    pub secret_hash: String,
    pub role: MachineRole,
    pub uses_left: u32,
    pub expires_ms: u64,
    pub is_revoked: bool,
}

impl JoinToken {
    pub fn id(&self) -> &str {
        id_of(&self.secret_hash)
    }
}

/// The time by which joins and join tokens end. It is log time, so that the wrong clock of one
/// member neither ends nor prolongs them.
pub fn now_ms(node: &Node) -> Result<u64, ApiError> {
    let detail = "This member has not compared its clock with the others yet. Retry.";
    node.now_ms().ok_or_else(|| ApiError::new(Code::Recovering, detail))
}

/// The hash of the secret of a token.
pub fn hash_of(secret: &str) -> String {
    blake3::hash(secret.as_bytes()).to_hex().to_string()
}

/// The public name of the token with this hash.
pub fn id_of(secret_hash: &str) -> &str {
    secret_hash.get(..ID_DIGITS).unwrap_or(secret_hash)
}

impl Machine {
    /// A machine with this access token. The token's name differs from that of a replaced namesake.
    pub fn new(name: &str, token: &str, kind: Kind) -> Self {
        let (token, token_hash) =
            (format!("{name}-{}", id_of(&hash_of(token))), TokenHash::of(token));
        Self { kind, token, token_hash, joining_since_ms: None }
    }

    pub fn role(&self) -> MachineRole {
        match self.kind {
            Kind::Member { .. } => MachineRole::Member,
            Kind::Facade { .. } => MachineRole::Facade,
        }
    }

    /// The epoch of the secrets that a member has.
    pub fn epoch(&self) -> Option<u64> {
        match self.kind {
            Kind::Member { epoch, .. } => Some(epoch),
            Kind::Facade { .. } => None,
        }
    }
}

impl Machines {
    /// Whether the record is that of this node's cluster.
    pub fn is_of(&self, node: &Node) -> bool {
        node.cluster().is_some_and(|id| id.to_string() == self.cluster)
    }

    /// Refuses a request to a cluster whose operator provides the credentials.
    pub fn require(&self, node: &Node) -> Result<(), ApiError> {
        let detail = "This cluster has no authority of its own: `pygmy cluster init` has not set \
                      it up, or it is just starting. With certificates of your own, see \
                      docs/operating/tls.md.";
        self.is_of(node).then_some(()).ok_or_else(|| ApiError::new(Code::WrongState, detail))
    }

    pub fn is_rotating(&self) -> bool {
        self.wants_rotation || !self.secrets.epoch.is_multiple_of(ROTATION_EPOCHS)
    }

    /// The recipients of the secrets.
    pub fn recipients(&self) -> impl Iterator<Item = &str> {
        self.machines.values().filter_map(|machine| match &machine.kind {
            Kind::Member { recipient, .. } => Some(recipient.as_str()),
            Kind::Facade { .. } => None,
        })
    }

    /// Adds a machine in place of a namesake.
    pub fn add(&mut self, name: &str, machine: Machine) -> Result<(), ApiError> {
        self.retire(name);
        self.machines.insert(name.to_owned(), machine);
        let count = self.machines.len() + self.retired_tokens.len();
        if count > MACHINES_MAX || self.recipients().count() > MEMBERS_MAX {
            return Err(refused(format!(
                "A cluster has at most {MACHINES_MAX} machines and {MEMBERS_MAX} members. Revoke \
                 the tokens of those that no longer exist."
            )));
        }
        Ok(())
    }

    /// Removes a machine, and makes the leader invalidate all that it knows.
    pub fn retire(&mut self, name: &str) {
        if let Some(machine) = self.machines.remove(name) {
            self.wants_rotation |= machine.role() == MachineRole::Member;
            self.retired_tokens.push(machine.token);
        }
    }

    /// Whether a member of this name was admitted, and has not completed its join.
    pub(crate) fn awaits_member(&self, name: &str) -> bool {
        let machine = self.machines.get(name);
        machine.is_some_and(|m| m.role() == MachineRole::Member && m.joining_since_ms.is_some())
    }

    /// Adds a join token, unless it exists.
    pub(crate) fn invite(&mut self, new: &NewJoinToken, now_ms: u64) -> Result<(), ApiError> {
        self.join_tokens.retain(|token| now_ms < token.expires_ms);
        if self.join_tokens.iter().any(|token| token.secret_hash == new.secret_hash) {
            return Ok(());
        }
        if self.join_tokens.len() >= JOIN_TOKENS_MAX {
            let useless = self.join_tokens.iter().position(|t| t.is_revoked || t.uses_left == 0);
            self.join_tokens.remove(useless.ok_or_else(|| {
                refused(format!(
                    "The limit of {JOIN_TOKENS_MAX} join tokens is reached. Revoke one."
                ))
            })?);
        }
        self.join_tokens.push(JoinToken {
            secret_hash: new.secret_hash.clone(),
            role: new.role,
            uses_left: new.uses,
            expires_ms: now_ms.saturating_add(new.ttl_seconds * 1000),
            is_revoked: false,
        });
        Ok(())
    }

    /// Checks the secret of a join token, and counts a use unless the join is repeated.
    pub fn redeem(
        &mut self,
        secret: &str,
        role: MachineRole,
        is_repeated: bool,
        now_ms: u64,
    ) -> Result<(), ApiError> {
        let hash = hash_of(secret);
        let reason = match self.join_tokens.iter_mut().find(|token| token.secret_hash == hash) {
            None => "is unknown or has expired".to_owned(),
            Some(token) if token.is_revoked => "was revoked".to_owned(),
            Some(token) if token.expires_ms <= now_ms => {
                format!("has expired at {}", time(token.expires_ms))
            }
            Some(token) if token.role != role => format!("is for a {}", token.role.as_str()),
            Some(_) if is_repeated => return Ok(()),
            Some(token) if token.uses_left == 0 => "is used up".to_owned(),
            Some(token) => {
                token.uses_left -= 1;
                return Ok(());
            }
        };
        let detail =
            format!("The join token {reason}. Run `pygmy cluster join-token` on a member.");
        Err(ApiError::new(Code::Forbidden, detail))
    }
}

fn refused(detail: String) -> ApiError {
    ApiError::new(Code::WrongState, detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: MachineRole = MachineRole::Member;

    fn invite(machines: &mut Machines, secret: &str, now_ms: u64) -> Result<(), ApiError> {
        let mut new = NewJoinToken::new(hash_of(secret), MEMBER);
        new.ttl_seconds = 1;
        machines.invite(&new, now_ms)
    }

    #[test]
    fn join_token_has_one_role_uses_and_an_end() {
        let mut all = Machines::default();
        invite(&mut all, "a", 0).unwrap();
        let mut refusal = |secret, role, is_repeated, now_ms| {
            all.redeem(secret, role, is_repeated, now_ms).err().map(|e| e.to_problem().detail)
        };
        assert!(refusal("b", MEMBER, false, 0).unwrap().contains("unknown"));
        assert!(refusal("a", MachineRole::Facade, false, 0).unwrap().contains("for a member"));
        assert_eq!(refusal("a", MEMBER, false, 999), None);
        assert!(refusal("a", MEMBER, false, 999).unwrap().contains("used up"));
        assert_eq!(refusal("a", MEMBER, true, 999), None);
        assert!(refusal("a", MEMBER, true, 1000).unwrap().contains("expired"));
        invite(&mut all, "a", 999).unwrap();
        assert_eq!(all.join_tokens[0].uses_left, 0, "a repeated creation adds no use");
    }

    #[test]
    fn useless_join_tokens_make_space() {
        let mut all = Machines::default();
        (0..JOIN_TOKENS_MAX).for_each(|n| invite(&mut all, &n.to_string(), 0).unwrap());
        assert!(invite(&mut all, "a", 0).is_err());
        all.redeem("7", MEMBER, false, 0).unwrap();
        invite(&mut all, "a", 0).unwrap();
        invite(&mut all, "b", 1000).unwrap();
        assert_eq!(all.join_tokens.len(), 1);
    }
}
