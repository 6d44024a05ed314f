//! Access tokens.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderValue};

use crate::Client;

/// Longer than any token.
const TOKEN_BYTES_MAX: u64 = 256;

/// The secret of a token. Its `Debug` output hides it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bearer(HeaderValue);

impl Bearer {
    /// A secret as `pygmy token create` prints it, with any white space around it. `None` if the
    /// text cannot be one.
    pub fn new(secret: &str) -> Option<Self> {
        let secret = secret.trim_start_matches('\u{feff}').trim();
        let is_valid = (1..TOKEN_BYTES_MAX).contains(&(secret.len() as u64))
            && secret.bytes().all(|byte| byte.is_ascii_graphic());
        let mut value = HeaderValue::from_str(&format!("Bearer {secret}")).ok()?;
        value.set_sensitive(true);
        is_valid.then_some(Self(value))
    }

    /// Reads a secret from a file. An error names the file, and never shows its content.
    pub fn read(file: &Path) -> io::Result<Self> {
        let read = File::open(file).and_then(|file| io::read_to_string(file.take(TOKEN_BYTES_MAX)));
        let invalid = || io::Error::other("it must have only the output of `pygmy token create`");
        read.and_then(|text| Self::new(&text).ok_or_else(invalid)).map_err(|error| {
            let message = format!("cannot read a token from {}: {error}", file.display());
            io::Error::new(error.kind(), message)
        })
    }

    /// The value of the header `Authorization`.
    pub fn header_value(&self) -> HeaderValue {
        self.0.clone()
    }
}

impl Client {
    /// The same client with another token, or without one.
    #[must_use]
    pub fn with_token(mut self, token: impl Into<Option<Bearer>>) -> Self {
        self.token = token.into();
        self
    }

    /// The token of this client.
    pub fn token(&self) -> Option<&Bearer> {
        self.token.as_ref()
    }

    /// The headers that identify this client.
    pub(crate) fn credentials(&self) -> HeaderMap {
        self.token.iter().map(|token| (AUTHORIZATION, token.header_value())).collect()
    }
}
