//! The credentials that `pygmy cluster init` and `join` leave on a machine, and that its server
//! keeps current. docs/internals/credentials.md has the design.
//!
//! Each file is replaced as a whole, and no change needs two of them. So a crash leaves a directory
//! that works.

pub(crate) mod authority;
pub(crate) mod join_token;
pub(crate) mod places;
pub(crate) mod protocol;
pub(crate) mod secrets;

use std::{
    fs,
    io::Write,
    os::unix::fs::{DirBuilderExt, MetadataExt, chown, fchown},
    path::{Path, PathBuf},
    time::Duration,
};

use age::{pq::Identity, secrecy::ExposeSecret};
use anyhow::{Context, Result, anyhow, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use jiff::Timestamp;
use pygmy_http::tls::{Validity, pinned};
use rcgen::KeyPair;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use self::{
    authority::{Authority, Subject},
    secrets::Secrets,
};
use crate::{
    api::MachineRole,
    client::tls::{certificates, read_pem},
    partial_file::{Partial, cannot},
    secret::Secret,
};

/// The certificate of the authority.
pub(crate) const AUTHORITY: &str = "ca.pem";
/// The key of the authority, on members only.
pub(crate) const AUTHORITY_KEY: &str = "ca.key";
/// The certificate of this machine, followed by that of the authority.
pub(crate) const CERTIFICATE: &str = "machine.pem";
/// The key of that certificate.
pub(crate) const KEY: &str = "machine.key";
/// The access token of this machine.
pub(crate) const TOKEN: &str = "token";
/// The age identity that decrypts the cluster secrets.
const IDENTITY: &str = "identity";
const SECRETS: &str = "secrets.json";
const FACTS: &str = "machine.json";

/// What [`is_name`] accepts.
pub(crate) const NAME_RULE: &str = "use 1 to 48 of the characters a-z, A-Z, 0-9, '-' and '_'";

/// Whether a machine can have this name, which is also a part of the name of its token.
pub(crate) fn is_name(text: &str) -> bool {
    (1..=48).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// A random access token.
pub(crate) fn new_token() -> String {
    format!("pygmy_{}", Secret::random().expose())
}

/// What a machine knows of itself and of its cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Facts {
    pub(crate) name: String,
    pub(crate) role: MachineRole,
    /// The address of its REST interface.
    pub(crate) api: String,
    /// The names and IP addresses in its certificates.
    pub(crate) hosts: Vec<String>,
    pub(crate) certificate_lifetime_s: u64,
    /// The id of the token with which it has joined.
    pub(crate) join_token: Option<String>,
    /// The members that it has seen last. Empty until the cluster exists.
    pub(crate) members: Vec<Addresses>,
}

/// The addresses of a member.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Addresses {
    pub(crate) name: String,
    pub(crate) api: String,
    pub(crate) peer: String,
}

impl Facts {
    pub(crate) fn certificate_lifetime(&self) -> Duration {
        Duration::from_secs(self.certificate_lifetime_s)
    }

    /// The API addresses of the members other than this machine.
    pub(crate) fn others(&self) -> Vec<String> {
        let others = self.members.iter().filter(|member| member.name != self.name);
        others.map(|member| member.api.clone()).collect()
    }
}

/// The directory with the credentials of a node or a facade.
#[derive(Debug, Clone)]
pub(crate) struct Credentials(PathBuf);

impl Credentials {
    pub(crate) fn at(directory: impl Into<PathBuf>) -> Self {
        Self(directory.into())
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.0
    }

    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.0.join(file)
    }

    /// Creates the directory with the keys of this machine. Those of an interrupted attempt stay,
    /// because the cluster recognizes the machine by them. It gets the owner of a service's `home`.
    pub(crate) fn create(&self, home: Option<&Path>) -> Result<()> {
        let created = fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.0);
        let created = created.and_then(|()| match home.map(fs::metadata).transpose()? {
            Some(owner) => chown(&self.0, Some(owner.uid()), Some(owner.gid())),
            None => Ok(()),
        });
        created.map_err(|error| cannot("create", &self.0, &error))?;
        let keys = [
            (KEY, authority::new_key()?.serialize_pem()),
            (IDENTITY, Identity::generate().to_string().expose_secret().to_owned()),
            (TOKEN, new_token()),
        ];
        let mut missing = keys.iter().filter(|(file, _)| !self.path(file).exists());
        missing.try_for_each(|(file, key)| self.write(file, key))
    }

    pub(crate) fn read(&self, file: &str) -> Result<String> {
        let path = self.path(file);
        let bytes = read_pem(&path).map_err(|error| cannot("read", &path, &error))?;
        Ok(String::from_utf8_lossy(&bytes).trim_end().to_owned())
    }

    /// Replaces a file. It belongs to the owner of the directory, also if root writes it.
    pub(crate) fn write(&self, file: &str, text: &str) -> Result<()> {
        let mut partial = Partial::create_private(&self.path(file), "credential")?;
        let written = writeln!(partial.out, "{}", text.trim_end()).and_then(|()| {
            let owner = fs::metadata(&self.0)?;
            match partial.out.metadata()?.uid() == owner.uid() {
                true => Ok(()),
                false => fchown(&partial.out, Some(owner.uid()), Some(owner.gid())),
            }
        });
        written.map_err(|error| cannot("write", &partial.path, &error))?;
        Ok(partial.commit()?)
    }

    /// The message has no cause, because that of a parser can quote a secret.
    fn parse<T, E>(&self, file: &str, parse: impl FnOnce(&str) -> Result<T, E>) -> Result<T> {
        parse(&self.read(file)?).map_err(|_| {
            anyhow!("{} is damaged; let this machine join again", self.path(file).display())
        })
    }

    fn json<T: DeserializeOwned>(&self, file: &str) -> Result<T> {
        self.parse(file, |text| serde_json::from_str(text))
    }

    pub(crate) fn facts(&self) -> Result<Facts> {
        self.json(FACTS)
    }

    pub(crate) fn set_facts(&self, facts: &Facts) -> Result<()> {
        self.write(FACTS, &serde_json::to_string_pretty(facts)?)
    }

    /// Records the members, if they have changed.
    pub(crate) fn set_members(&self, members: Vec<Addresses>) -> Result<()> {
        let facts = self.facts()?;
        match members.is_empty() || members == facts.members {
            true => Ok(()),
            false => self.set_facts(&Facts { members, ..facts }),
        }
    }

    pub(crate) fn secrets(&self) -> Result<Secrets> {
        self.json(SECRETS)
    }

    pub(crate) fn set_secrets(&self, secrets: &Secrets) -> Result<()> {
        self.write(SECRETS, &serde_json::to_string_pretty(secrets)?)
    }

    pub(crate) fn identity(&self) -> Result<Identity> {
        self.parse(IDENTITY, str::parse)
    }

    /// The public key of this machine's certificates, in Base64.
    pub(crate) fn public_key(&self) -> Result<String> {
        Ok(BASE64_STANDARD.encode(self.parse(KEY, KeyPair::from_pem)?.public_key_raw()))
    }

    /// The fingerprint of the authority.
    pub(crate) fn fingerprint(&self) -> Result<String> {
        let all = self.parse(AUTHORITY, |pem| certificates(pem.as_bytes()))?;
        Ok(pinned::fingerprint(&all[0]))
    }

    pub(crate) fn authority(&self) -> Result<Authority> {
        Ok(Authority::new(self.read(AUTHORITY)?, self.parse(AUTHORITY_KEY, KeyPair::from_pem)?))
    }

    /// The end of the certificate, if it is valid now.
    fn valid_until(&self) -> Option<Timestamp> {
        let chain = self.parse(CERTIFICATE, |pem| certificates(pem.as_bytes())).ok()?;
        let validity = Validity::of(&chain[0])?;
        validity.check(Timestamp::now()).ok().map(|()| validity.until)
    }

    /// On a facade: stores a certificate from a member, if it is valid now and outlasts the current
    /// one.
    pub(crate) fn replace_certificate(&self, pem: &str) -> Result<()> {
        let chain = certificates(pem.as_bytes()).ok();
        let validity = chain.and_then(|chain| Validity::of(&chain[0]));
        let validity @ Validity { from, until } =
            validity.context("its certificate is malformed")?;
        let now = Timestamp::now();
        ensure!(
            validity.check(now).is_ok() && Some(until) >= self.valid_until(),
            "its certificate is valid from {from} to {until}, and the time here is {now:.0}; \
             check the clocks of both machines"
        );
        self.write(CERTIFICATE, pem)
    }

    pub(crate) fn has_certificate(&self) -> bool {
        self.valid_until().is_some()
    }

    /// Whether a third of the certificate's life has passed, or it is unusable.
    pub(crate) fn needs_certificate(&self, facts: &Facts) -> bool {
        self.valid_until() <= Some(Timestamp::now() + facts.certificate_lifetime() * 2 / 3)
    }

    /// On a member: replaces a certificate that has expired while it was stopped.
    pub(crate) fn replace_expired(&self) -> Result<()> {
        if self.has_certificate() { Ok(()) } else { self.issue_own(&self.facts()?) }
    }

    /// On a member: signs a new certificate for itself.
    pub(crate) fn issue_own(&self, facts: &Facts) -> Result<()> {
        let Facts { name, hosts, .. } = facts;
        let subject = Subject { name, hosts, is_member: true };
        let issued =
            self.authority()?.issue(subject, &self.public_key()?, facts.certificate_lifetime());
        self.write(CERTIFICATE, &issued.context("cannot create the certificate")?)
    }
}
