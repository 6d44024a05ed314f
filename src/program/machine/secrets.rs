//! The cluster secrets of a member, and the steps of their rotation.
//!
//! Members whose epochs differ by one accept each other. So the leader begins the next epoch when
//! all running members have the current one, and no call fails.

use std::io::Write;

use age::{
    Encryptor,
    pq::{Identity, Recipient},
};
use anyhow::{Result, anyhow};
use base64::prelude::{BASE64_STANDARD, Engine};
use pygmy_rest::machines::{ROTATION_EPOCHS, SealedSecrets};
use serde::{Deserialize, Serialize};

use crate::secret::Secret;

/// The secrets of one epoch. Without `Debug`, so that no log shows them.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    /// The secret that calls prove.
    pub(crate) sent: String,
    /// During a rotation: the next secret, and then the previous one.
    pub(crate) accepted: Option<String>,
    /// The same for members that have missed this epoch.
    pub(crate) sealed: SealedSecrets,
}

impl Secrets {
    /// The secret of a new cluster. Its only member has it, so nothing is sealed.
    pub(crate) fn first() -> Self {
        let sent = Secret::random().expose().to_owned();
        Self { sent, accepted: None, sealed: SealedSecrets::default() }
    }

    pub(crate) fn epoch(&self) -> u64 {
        self.sealed.epoch
    }

    /// The secrets of the next epoch, encrypted to the members.
    pub(crate) fn next<'a>(&self, members: impl Iterator<Item = &'a str>) -> Result<SealedSecrets> {
        let (sent, epoch) = (self.sent.clone(), self.epoch() + 1);
        let (sent, accepted) = match (epoch % ROTATION_EPOCHS, self.accepted.clone()) {
            (1, _) => (sent, Some(Secret::random().expose().to_owned())),
            (2, Some(next)) => (next, Some(sent)),
            _ => (sent, None),
        };
        let members: Result<Vec<Recipient>, _> = members.map(str::parse).collect();
        let members = members.map_err(|reason| anyhow!("a recipient is invalid: {reason}"))?;
        let encryptor = Encryptor::with_recipients(members.iter().map(|member| member as _))?;
        let mut writer = encryptor.wrap_output(Vec::new())?;
        writer.write_all(&serde_json::to_vec(&(sent, accepted))?)?;
        Ok(SealedSecrets { epoch, sealed: BASE64_STANDARD.encode(writer.finish()?) })
    }

    /// Decrypts the secrets of an epoch. `None` if they are not for this identity.
    pub(crate) fn open(sealed: &SealedSecrets, identity: &Identity) -> Option<Self> {
        let plain = age::decrypt(identity, &BASE64_STANDARD.decode(&sealed.sealed).ok()?).ok()?;
        let (sent, accepted) = serde_json::from_slice(&plain).ok()?;
        Some(Self { sent, accepted, sealed: sealed.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adjacent_epochs_accept_each_other() {
        let (member, removed) = (Identity::generate(), Identity::generate());
        let recipient = member.to_public().to_string();
        let accepts =
            |a: &Secrets, b: &Secrets| a.sent == b.sent || a.accepted == Some(b.sent.clone());
        let first = Secrets::first();
        let mut old = first.clone();
        for _ in 0..ROTATION_EPOCHS {
            let sealed = old.next([recipient.as_str()].into_iter()).unwrap();
            assert!(Secrets::open(&sealed, &removed).is_none());
            let new = Secrets::open(&sealed, &member).unwrap();
            assert!(accepts(&old, &new) && accepts(&new, &old));
            old = new;
        }
        assert!(!accepts(&old, &first));
    }
}
