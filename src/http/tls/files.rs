//! Loads certificates, keys and authorities, and checks that they work together.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Result, anyhow};
use jiff::Timestamp;
use pygmy_client::tls::{
    authorities, certificates, config_builder, describe, read_pem, server_name,
};
use rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    client::Resumption,
    crypto::aws_lc_rs,
    pki_types::{PrivateKeyDer, pem::PemObject},
    server::NoServerSessionStorage,
    sign::{CertifiedKey, SingleCertAndKey},
    version::TLS13,
};

use super::{Validity, member::MemberVerifier};

/// The PEM files for one kind of connections.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsFiles {
    kind: Kind,
    /// Whether connections without TLS are allowed too, while TLS is introduced.
    pub(super) is_optional: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Kind {
    /// A listener for clients.
    Listener { cert: PemFile, key: PemFile },
    /// Both directions between members. The certificate must be valid for `address`.
    Member { cert: PemFile, key: PemFile, ca: PemFile, address: Option<String> },
    /// The connections of a facade to nodes.
    Nodes { ca: PemFile },
}

/// A file, and the setting that names it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct PemFile {
    setting: String,
    path: PathBuf,
}

/// The checked content of [`TlsFiles`].
pub struct Loaded {
    pub files: TlsFiles,
    /// See [`TlsFiles::digest`].
    pub digest: blake3::Hash,
    pub(super) server: Option<Arc<ServerConfig>>,
    pub(super) client: Option<Arc<ClientConfig>>,
    validities: Vec<(PemFile, Validity)>,
}

impl PemFile {
    fn new(section: &str, key: &str, path: &Path) -> Self {
        Self { setting: format!("{section}.{key}"), path: path.to_owned() }
    }

    fn refuse(&self, reason: impl Display) -> anyhow::Error {
        anyhow!("{}: cannot use {}: {reason}", self.setting, self.path.display())
    }

    fn read(&self) -> Result<Vec<u8>> {
        read_pem(&self.path).map_err(|error| self.refuse(error))
    }
}

impl TlsFiles {
    fn of(kind: Kind) -> Self {
        Self { kind, is_optional: false }
    }

    /// Allows connections without TLS too, or not.
    pub fn set_optional(&mut self, is_optional: bool) {
        self.is_optional = is_optional;
    }

    /// Whether a listener with these files accepts only connections with TLS.
    pub fn is_required(&self) -> bool {
        !self.is_optional
    }

    /// The files of a listener for clients.
    pub fn listener(section: &str, cert: &Path, key: &Path) -> Self {
        Self::of(Kind::Listener {
            cert: PemFile::new(section, "tls_cert_file", cert),
            key: PemFile::new(section, "tls_key_file", key),
        })
    }

    /// The files for both directions between members.
    pub fn member(cert: &Path, key: &Path, ca: &Path) -> Self {
        Self::of(Kind::Member {
            cert: PemFile::new("peer", "tls_cert_file", cert),
            key: PemFile::new("peer", "tls_key_file", key),
            ca: PemFile::new("peer", "tls_ca_file", ca),
            address: None,
        })
    }

    /// The files for the connections of a facade to nodes.
    pub fn nodes(ca: &Path) -> Self {
        Self::of(Kind::Nodes { ca: PemFile::new("facade", "nodes_ca_file", ca) })
    }

    /// Sets the address at which the other members reach this one.
    pub fn set_address(&mut self, own: &str) {
        if let Kind::Member { address, .. } = &mut self.kind {
            *address = Some(own.to_owned());
        }
    }

    fn all(&self) -> Vec<&PemFile> {
        match &self.kind {
            Kind::Listener { cert, key } => vec![cert, key],
            Kind::Member { cert, key, ca, .. } => vec![cert, key, ca],
            Kind::Nodes { ca } => vec![ca],
        }
    }

    /// The settings that name the files, as `section.key`.
    pub fn settings(&self) -> Vec<&str> {
        self.all().into_iter().map(|file| file.setting.as_str()).collect()
    }

    /// A hash of the content of the files. Their times would miss a replaced symbolic link.
    pub fn digest(&self) -> Result<blake3::Hash> {
        let mut hasher = blake3::Hasher::new();
        for file in self.all() {
            hasher.update(&file.read()?);
        }
        Ok(hasher.finalize())
    }

    /// Reads and checks the files.
    pub fn load(&self) -> Result<Loaded> {
        // The digest is taken first, so that a change in between is loaded the next time.
        let digest = self.digest()?;
        let mut loaded =
            Loaded { files: self.clone(), digest, server: None, client: None, validities: vec![] };
        let provider = Arc::new(aws_lc_rs::default_provider());
        let server = ServerConfig::builder_with_provider(Arc::clone(&provider));
        match &self.kind {
            Kind::Listener { cert, key } => {
                let identity = loaded.identity(cert, key)?;
                // Each client needs the issuer. Later certificates may be for old clients only.
                if let Some(issuer) = identity.cert.get(1).and_then(|der| Validity::of(der)) {
                    let refuse =
                        |reason| cert.refuse(format!("its intermediate is invalid: {reason}"));
                    issuer.check(Timestamp::now()).map_err(refuse)?;
                }
                let identity = Arc::new(SingleCertAndKey::from(identity));
                let server = server.with_safe_default_protocol_versions()?;
                let mut server = server.with_no_client_auth().with_cert_resolver(identity);
                server.alpn_protocols = vec![b"h2".into(), b"http/1.1".into(), b"http/1.0".into()];
                loaded.server = Some(Arc::new(server));
            }
            Kind::Member { cert, key, ca, address } => {
                let identity = loaded.identity(cert, key)?;
                let verifier = Arc::new(MemberVerifier::new(loaded.authorities(ca)?, provider)?);
                let name = address.as_deref().map(server_name).transpose();
                let name = name.map_err(|error| cert.refuse(error))?;
                let checked = verifier.check_own(&identity.cert, name.as_ref());
                checked.map_err(|error| cert.refuse(describe(&error)))?;
                let identity = Arc::new(SingleCertAndKey::from(identity));
                let mut server = server
                    .with_protocol_versions(&[&TLS13])?
                    .with_client_cert_verifier(verifier.clone())
                    .with_cert_resolver(identity.clone());
                let mut client = config_builder()
                    .dangerous()
                    .with_custom_certificate_verifier(verifier)
                    .with_client_cert_resolver(identity);
                // A resumed session would skip the check of the certificates.
                server.session_storage = Arc::new(NoServerSessionStorage {});
                server.send_tls13_tickets = 0;
                client.resumption = Resumption::disabled();
                (loaded.server, loaded.client) = (Some(Arc::new(server)), Some(Arc::new(client)));
            }
            Kind::Nodes { ca } => {
                let client = config_builder().with_root_certificates(loaded.authorities(ca)?);
                loaded.client = Some(Arc::new(client.with_no_client_auth()));
            }
        }
        Ok(loaded)
    }
}

impl Loaded {
    fn identity(&mut self, cert: &PemFile, key: &PemFile) -> Result<CertifiedKey> {
        let chain = certificates(&cert.read()?).map_err(|error| cert.refuse(error))?;
        let validity = Validity::of(&chain[0])
            .ok_or_else(|| cert.refuse("the certificate is damaged; copy the file again"))?;
        validity.check(Timestamp::now()).map_err(|reason| cert.refuse(reason))?;
        // An intermediate certificate may expire first.
        let first = chain.iter().filter_map(|cert| Validity::of(cert)).min_by_key(|v| v.until);
        self.validities.push((cert.clone(), first.unwrap_or(validity)));
        // The error of the parser is left out, because it can quote a line of the key.
        let private = PrivateKeyDer::from_pem_slice(&key.read()?).map_err(|_| {
            key.refuse("it has no private key; name a PEM file with a key without a password")
        })?;
        let identity = CertifiedKey::from_der(chain, private, &aws_lc_rs::default_provider());
        identity.map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => key.refuse(format!(
                "the key does not belong to the first certificate in {}; use the two files that \
                 were issued together",
                cert.path.display()
            )),
            rustls::Error::InvalidCertificate(_) => cert.refuse(describe(&error)),
            other => key.refuse(other),
        })
    }

    fn authorities(&mut self, ca: &PemFile) -> Result<Arc<RootCertStore>> {
        let pem = ca.read()?;
        let all = certificates(&pem).map_err(|error| ca.refuse(error))?;
        // While an authority is replaced, the file also has its successor.
        let last = all.iter().filter_map(|cert| Validity::of(cert)).max_by_key(|v| v.until);
        self.validities.extend(last.map(|validity| (ca.clone(), validity)));
        authorities(&pem).map_err(|error| ca.refuse(error))
    }

    /// The validity of each file with certificates, by its setting.
    pub(crate) fn validities(&self) -> impl Iterator<Item = (&str, &Validity)> {
        self.validities.iter().map(|(file, validity)| (file.setting.as_str(), validity))
    }

    /// A warning for each certificate that expires soon, or has expired.
    pub fn expiry_warnings(&self, now: Timestamp) -> Vec<String> {
        let ending = self.validities.iter().filter(|(_, validity)| validity.ends_soon(now));
        let warning = |(file, Validity { until, .. }): &(PemFile, Validity)| {
            let verb = if *until < now { "expired" } else { "expires" };
            format!("the certificate in {} {verb} at {until}; renew it", file.setting)
        };
        ending.map(warning).collect()
    }
}
