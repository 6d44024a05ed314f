//! Reads a join token of either kind. That of a cluster without an authority of its own is defined
//! here: its name and its secret in one word.

use std::{
    env,
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::Path,
};

use crate::{
    cli::{CommandError, cluster::machines::TOKEN_VARIABLE as VARIABLE},
    config::Secret,
    machine::join_token::JoinToken,
};

const PREFIX: &str = "pygmy-join-1";
/// Above the token of the longest secret.
const BYTES_MAX: u64 = 4 << 20;

#[derive(Debug, PartialEq)]
pub(super) struct Token {
    pub(super) cluster: String,
    pub(super) secret: Secret,
    /// A new member must not open a store that requires access tokens.
    pub(super) require_token: bool,
}

impl Token {
    /// `PREFIX:NAME:SECRET:REQUIRE_TOKEN:CHECKSUM`. The checksum tells a truncated token from a
    /// foreign one.
    pub(super) fn encode(&self) -> String {
        let secret: String =
            form_urlencoded::byte_serialize(self.secret.expose().as_bytes()).collect();
        let content = format!("{PREFIX}:{}:{secret}:{}", self.cluster, self.require_token);
        format!("{content}:{}", &blake3::hash(content.as_bytes()).to_hex()[..8])
    }

    fn decode(text: &str) -> Option<Self> {
        let mut parts = text.split(':').skip(1);
        let cluster = parts.next()?.to_owned();
        let (secret, _) = form_urlencoded::parse(parts.next()?.as_bytes()).next()?;
        let (secret, require_token) = (Secret::new(secret), parts.next()?.parse().ok()?);
        Some(Self { cluster, secret, require_token }).filter(|token| token.encode() == text)
    }
}

/// A join token of either kind.
pub(super) enum AnyToken {
    Secret(Token),
    Invitation(JoinToken),
}

impl AnyToken {
    /// A file may have the whole line that `pygmy cluster join-token` prints.
    fn decode(text: &str) -> Option<Self> {
        let in_line = text.strip_prefix(VARIABLE).and_then(|line| line.get(1..)?.split(' ').next());
        let invitation = JoinToken::decode(in_line.unwrap_or(text)).map(Self::Invitation);
        invitation.or_else(|| Token::decode(text).map(Self::Secret))
    }

    /// Reads it from a file, standard input or the environment. It is never an argument, because
    /// the process list shows those.
    pub(super) fn read(file: Option<&Path>) -> Result<Self, CommandError> {
        let text = match file {
            None => Ok(env::var(VARIABLE).unwrap_or_default()),
            Some(file) if file == Path::new("-") => first_line(io::stdin()),
            Some(file) => File::open(file).and_then(first_line),
        };
        let reason = match text.as_deref().map(str::trim) {
            // Without the path, which may be the token itself by mistake.
            Err(error) => &format!("cannot be read from --token-file: {error}"),
            Ok("") => "is missing",
            Ok(text) => match Self::decode(text) {
                Some(token) => return Ok(token),
                None => "is damaged or incomplete",
            },
        };
        Err(CommandError::usage(format!(
            "the join token {reason}; run `pygmy cluster join-token` on a member, and pass its \
             output in a --token-file or in {VARIABLE}"
        )))
    }
}

fn first_line(input: impl Read) -> io::Result<String> {
    BufReader::new(input.take(BYTES_MAX)).lines().next().unwrap_or(Ok(String::new()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_holds_any_secret_and_detects_truncation() {
        let token = Token {
            cluster: "shop".into(),
            secret: Secret::new(" a:b=c&d+%20\nü "),
            require_token: true,
        };
        let text = token.encode();
        assert_eq!(Token::decode(&text), Some(token));
        assert!((0..text.len()).all(|end| Token::decode(&text[..end]).is_none()));
    }
}
