//! The access tokens of clients. Only their hashes are in the log, the state and backups.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, Rejection, TOKENS_MAX, TokenRefusal};
use crate::disk::{Added, Level, Since, level::SENDERS};

/// The hash of a token's secret. A fast hash is enough, because a secret has 256 random bits. For
/// the same reason, the time of a comparison reveals nothing useful.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TokenHash([u8; 32]);

impl TokenHash {
    /// Hashes a secret.
    pub fn of(secret: &str) -> Self {
        Self(blake3::hash(secret.as_bytes()).into())
    }
}

/// A token without its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    /// Its unique name.
    pub name: String,
    /// The names of its scopes. The interface gives them their meaning.
    pub scopes: Vec<String>,
    /// The log time of its creation.
    pub created_ms: LogTimeMs,
    /// The time at which it ends; `None` for never.
    #[serde(with = "Since::<10>")]
    pub expires_ms: Option<LogTimeMs>,
    /// The channel of its reservations and orders.
    #[serde(with = "Since::<15>")]
    pub channel: Option<String>,
    /// The location of its facts that name none.
    #[serde(with = "Since::<15>")]
    pub location: Option<String>,
    /// While it is set, the secret is that of a link, which only signs a device in until this time.
    #[serde(with = "Since::<17>")]
    pub link_until_ms: Option<LogTimeMs>,
}

/// See [`Command::ChangeToken`](crate::model::Command::ChangeToken).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenChange {
    /// Adds a token.
    Create {
        /// Its name.
        name: String,
        /// The names of its scopes.
        scopes: Vec<String>,
        /// The hash of its secret.
        hash: TokenHash,
        /// The time from its creation to its end; `None` for no end.
        #[serde(with = "Since::<10>")]
        ttl_ms: Option<u64>,
        /// See [`Token::channel`].
        #[serde(with = "Since::<15>")]
        channel: Option<String>,
        /// See [`Token::location`].
        #[serde(with = "Since::<15>")]
        location: Option<String>,
        /// If the secret is that of a link: the time in which that link can be used.
        #[serde(with = "Since::<17>")]
        link_ttl_ms: Option<u64>,
    },
    /// Removes the token with this name.
    Revoke(String),
    /// Replaces the secret of a link by the lasting one.
    SignIn {
        /// The hash of the link's secret.
        #[serde(with = "Added::<17>")]
        link: TokenHash,
        /// The hash of the new secret.
        hash: TokenHash,
    },
}

/// All tokens of a store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tokens(
    BTreeMap<TokenHash, Arc<Token>>,
    /// The last [`TOKENS_MAX`] revoked ones, oldest first. Their clients may still send them.
    #[serde(with = "Since::<16>")]
    Vec<(TokenHash, Arc<Token>)>,
);

impl Tokens {
    /// The token with a secret.
    pub fn get(&self, hash: &TokenHash) -> Option<&Arc<Token>> {
        self.0.get(hash)
    }

    /// The same, even if it was revoked.
    pub fn get_or_revoked(&self, hash: &TokenHash) -> Option<&Arc<Token>> {
        self.get(hash).or_else(|| Some(&self.1.iter().find(|(own, _)| own == hash)?.1))
    }

    /// All tokens, by name.
    pub fn list(&self) -> Vec<&Token> {
        let mut all: Vec<&Token> = self.0.values().map(Arc::as_ref).collect();
        all.sort_unstable_by_key(|token| &token.name);
        all
    }

    /// The names of the tokens that another store does not have.
    pub(crate) fn missing_in(&self, other: &Self) -> impl Iterator<Item = &str> {
        let missing = self.0.iter().filter(|(hash, _)| !other.0.contains_key(hash));
        missing.map(|(_, token)| token.name.as_str())
    }

    pub(crate) fn apply(
        &mut self,
        change: &TokenChange,
        now: LogTimeMs,
        level: Level,
    ) -> Result<(), Rejection> {
        let changed = match change {
            TokenChange::Create { name, scopes, hash, ttl_ms, channel, location, link_ttl_ms } => {
                let end = |ttl_ms: &Option<u64>| ttl_ms.map(|ms| now.saturating_add(ms));
                let token = Token {
                    name: name.clone(),
                    scopes: scopes.clone(),
                    created_ms: now,
                    channel: channel.clone(),
                    location: location.clone(),
                    expires_ms: end(ttl_ms),
                    link_until_ms: end(link_ttl_ms),
                };
                self.create(*hash, token)
            }
            TokenChange::Revoke(name) => self.revoke(name, level),
            TokenChange::SignIn { link, hash } => self.sign_in(link, *hash),
        };
        changed.map_err(Rejection::Token)
    }

    fn hash_of(&self, name: &str) -> Option<TokenHash> {
        self.0.iter().find(|(_, token)| token.name == name).map(|(hash, _)| *hash)
    }

    fn create(&mut self, hash: TokenHash, token: Token) -> Result<(), TokenRefusal> {
        if self.hash_of(&token.name).is_some() {
            return Err(TokenRefusal::Exists(token.name));
        }
        if self.0.len() >= TOKENS_MAX {
            return Err(TokenRefusal::TooMany);
        }
        self.0.insert(hash, Arc::new(token));
        Ok(())
    }

    fn revoke(&mut self, name: &str, level: Level) -> Result<(), TokenRefusal> {
        let hash = self.hash_of(name).ok_or_else(|| TokenRefusal::Missing(name.to_owned()))?;
        let token = self.0.remove(&hash).filter(|_| level >= SENDERS);
        self.1.extend(token.map(|token| (hash, token)));
        self.1.drain(..self.1.len().saturating_sub(TOKENS_MAX));
        Ok(())
    }

    /// Of two devices that open one link at the same time, the log lets only the first one in.
    fn sign_in(&mut self, link: &TokenHash, hash: TokenHash) -> Result<(), TokenRefusal> {
        let waiting = self.0.get(link).filter(|token| token.link_until_ms.is_some());
        let token = Token::clone(waiting.ok_or(TokenRefusal::NoLink(()))?);
        self.0.remove(link);
        self.0.insert(hash, Arc::new(Token { link_until_ms: None, ..token }));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create(name: &str) -> TokenChange {
        TokenChange::Create {
            name: name.into(),
            scopes: Vec::new(),
            hash: TokenHash::of(name),
            ttl_ms: None,
            channel: None,
            location: None,
            link_ttl_ms: None,
        }
    }

    #[test]
    fn tokens_have_unique_names_and_a_limit() {
        let mut tokens = Tokens::default();
        (0..TOKENS_MAX).for_each(|n| tokens.apply(&create(&n.to_string()), 0, SENDERS).unwrap());
        let revoke = TokenChange::Revoke("7".into());
        let refused = |refusal| Err(Rejection::Token(refusal));
        assert_eq!(
            tokens.apply(&create("7"), 0, SENDERS),
            refused(TokenRefusal::Exists("7".into()))
        );
        assert_eq!(tokens.apply(&create("new"), 0, SENDERS), refused(TokenRefusal::TooMany));
        tokens.apply(&revoke, 0, SENDERS).unwrap();
        assert_eq!(tokens.get(&TokenHash::of("7")), None);
        assert_eq!(tokens.apply(&revoke, 0, SENDERS), refused(TokenRefusal::Missing("7".into())));
        tokens.apply(&create("new"), 5, SENDERS).unwrap();
        assert_eq!(tokens.get(&TokenHash::of("new")).unwrap().created_ms, 5);
    }

    #[test]
    fn last_revoked_tokens_are_remembered() {
        let mut tokens = Tokens::default();
        for name in (0..=TOKENS_MAX).map(|n| n.to_string()) {
            tokens.apply(&create(&name), 0, SENDERS).unwrap();
            tokens.apply(&TokenChange::Revoke(name), 0, SENDERS).unwrap();
        }
        let is_known = |name| tokens.get_or_revoked(&TokenHash::of(name)).is_some();
        assert_eq!(["0", "1"].map(is_known), [false, true]);
    }
}
