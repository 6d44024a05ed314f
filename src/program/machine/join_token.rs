//! The join token of a cluster with its own authority: all that a new machine needs, in one word.

use pygmy_rest::machines::{hash_of, id_of};

use crate::{api::MachineRole, secret::Secret};

const PREFIX: &str = "pygmy-join-2";

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct JoinToken {
    /// The cluster checks it against its own record.
    pub(crate) role: MachineRole,
    /// The API addresses of the members.
    pub(crate) addresses: Vec<String>,
    /// The fingerprint of the authority.
    pub(crate) authority: String,
    pub(crate) secret: Secret,
}

impl JoinToken {
    /// The name under which the cluster lists it.
    pub(crate) fn id(&self) -> String {
        id_of(&hash_of(self.secret.expose())).to_owned()
    }

    /// `PREFIX/ROLE/ADDRESSES/FINGERPRINT/SECRET/CHECKSUM`. The checksum tells a truncated token
    /// from a foreign one.
    pub(crate) fn encode(&self) -> String {
        let (role, addresses) = (self.role.as_str(), self.addresses.join(","));
        let content = [PREFIX, role, &addresses, &self.authority, self.secret.expose()].join("/");
        format!("{content}/{}", id_of(&hash_of(&content)))
    }

    pub(crate) fn decode(text: &str) -> Option<Self> {
        let mut parts = text.split('/').skip(1);
        let role = serde_json::from_value(parts.next()?.into()).ok()?;
        let addresses = parts.next()?.split(',').map(str::to_owned).collect();
        let (authority, secret) = (parts.next()?.to_owned(), Secret::new(parts.next()?));
        Some(Self { role, addresses, authority, secret }).filter(|token| token.encode() == text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_detects_truncation_and_changes() {
        let token = JoinToken {
            role: MachineRole::Facade,
            addresses: vec!["[::1]:8101".into(), "node_2.internal:8101".into()],
            authority: hash_of("authority"),
            secret: Secret::random(),
        };
        let text = token.encode();
        assert_eq!(JoinToken::decode(&text), Some(token));
        assert!((0..text.len()).all(|end| JoinToken::decode(&text[..end]).is_none()));
        assert_eq!(JoinToken::decode(&text.replace("facade", "member")), None);
    }
}
