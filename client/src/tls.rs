//! TLS of clients: the trusted authorities, and explanations of failed handshakes.

use std::{error::Error, fs::File, io, io::Read, path::Path, sync::Arc};

use rustls::{
    AlertDescription, CertificateError, ClientConfig, ConfigBuilder, RootCertStore, WantsVerifier,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
};
use rustls_platform_verifier::BuilderVerifierExt;

/// Maximum size of a PEM file, far above that of all public authorities together.
const FILE_BYTES_MAX: u64 = 4 << 20;

/// The certificate authorities that a client trusts. By default these are the authorities of the
/// system, which are loaded only for an `https://` address.
#[derive(Debug, Clone, Default)]
pub struct Trust(Option<Arc<RootCertStore>>);

impl Trust {
    /// Trusts only the authorities in a PEM file.
    pub fn from_file(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::from_pem(&read_pem(path.as_ref())?)
    }

    /// Trusts only the authorities in a PEM text.
    pub fn from_pem(pem: &[u8]) -> io::Result<Self> {
        Ok(Self(Some(authorities(pem)?)))
    }

    /// Whether the caller has named the authorities.
    pub(crate) fn is_named(&self) -> bool {
        self.0.is_some()
    }

    /// Trusts no authority, for plain HTTP.
    pub(crate) fn none() -> Self {
        Self(Some(Arc::new(RootCertStore::empty())))
    }

    #[doc(hidden)]
    pub fn client_config(&self) -> Result<ClientConfig, String> {
        let builder = match &self.0 {
            Some(roots) => config_builder().with_root_certificates(Arc::clone(roots)),
            None => config_builder().with_platform_verifier().map_err(|error| {
                format!(
                    "the certificate authorities of this system cannot be loaded ({error}), and no \
                     CA file is given (--ca-file)"
                )
            })?,
        };
        Ok(builder.with_no_client_auth())
    }
}

/// Names the provider, because the default one of the process may be ambiguous.
pub fn config_builder() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("the default provider supports the default versions")
}

/// Reads a file up to a limit, because a device may be endless.
pub fn read_pem(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(invalid(&format!("it is larger than the limit of {FILE_BYTES_MAX} bytes")));
    }
    Ok(with_plain_boundaries(&bytes))
}

/// Puts each `BEGIN` at the start of a line. The parser skips one that follows a byte order mark,
/// or the end of a file without a final line break.
fn with_plain_boundaries(pem: &[u8]) -> Vec<u8> {
    let mut plain = Vec::with_capacity(pem.len());
    for (place, byte) in pem.iter().enumerate() {
        let follows = |end: &[u8]| pem[..place].ends_with(end);
        if pem[place..].starts_with(b"-----BEGIN ")
            && (follows(b"-----") || follows("\u{feff}".as_bytes()))
        {
            plain.push(b'\n');
        }
        plain.push(*byte);
    }
    plain
}

/// The certificates in a PEM text; at least one.
pub fn certificates(pem: &[u8]) -> io::Result<Vec<CertificateDer<'static>>> {
    // The error of the parser is left out: it can quote a line, which may be part of a key.
    let pem = with_plain_boundaries(pem);
    let found: Option<Vec<_>> = CertificateDer::pem_slice_iter(&pem).map(Result::ok).collect();
    found.filter(|found| !found.is_empty()).ok_or_else(|| {
        invalid("it has no complete certificate; name a PEM file with \"BEGIN CERTIFICATE\"")
    })
}

/// The authorities in a PEM text; at least one.
pub fn authorities(pem: &[u8]) -> io::Result<Arc<RootCertStore>> {
    let mut roots = RootCertStore::empty();
    match roots.add_parsable_certificates(certificates(pem)?) {
        (0, _) => Err(invalid("its certificates are damaged; copy the file again")),
        _ => Ok(Arc::new(roots)),
    }
}

/// The name that the certificate at `host` or `host:port` must have.
pub fn server_name(address: &str) -> io::Result<ServerName<'static>> {
    let with_port = address.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
    let host = with_port.map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    ServerName::try_from(host.to_owned())
        .map_err(|_| invalid(&format!("{host:?} is neither a DNS name nor an IP address")))
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

/// Why TLS failed and what to do, if TLS is the cause of an error.
pub fn explain(error: &(dyn Error + 'static)) -> Option<String> {
    cause(error).map(describe)
}

/// Whether a handshake failed because the other side does not use TLS.
pub fn is_plain_reply(error: &(dyn Error + 'static)) -> bool {
    cause(error) == Some(&rustls::InvalidMessage::InvalidContentType.into())
}

fn cause<'a>(mut error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    loop {
        if let Some(error) = error.downcast_ref() {
            return Some(error);
        }
        // The `source` of an I/O error skips the error that it wraps.
        error = match error.downcast_ref::<io::Error>() {
            Some(error) => error.get_ref()?,
            None => error.source()?,
        };
    }
}

/// Why TLS failed, and what to do.
pub fn describe(error: &rustls::Error) -> String {
    use AlertDescription as Alert;
    let text = match error {
        rustls::Error::InvalidCertificate(error) => return describe_certificate(error),
        rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => {
            "the other side does not use TLS; connect without TLS (http://), or set tls_cert_file \
             there"
        }
        rustls::Error::NoCertificatesPresented
        | rustls::Error::AlertReceived(Alert::CertificateRequired) => {
            "this port needs the certificate of a member; clients use the API port"
        }
        rustls::Error::AlertReceived(Alert::CertificateExpired) => {
            "the other side refused our certificate as expired; renew it, or correct the clocks"
        }
        rustls::Error::AlertReceived(Alert::UnknownCA | Alert::DecryptError) => {
            "the other side does not trust the authority of our certificate; use a certificate of \
             an authority in its CA file"
        }
        rustls::Error::AlertReceived(Alert::UnsupportedCertificate | Alert::BadCertificate) => {
            "the other side refused our certificate; check its host names, and that only members \
             use the peer port"
        }
        other => return format!("TLS failed: {other}"),
    };
    text.to_owned()
}

fn describe_certificate(error: &CertificateError) -> String {
    use CertificateError as E;
    let reason = match error {
        E::Expired | E::ExpiredContext { .. } => {
            "has expired; renew it, or correct the clock of this machine"
        }
        E::NotValidYet | E::NotValidYetContext { .. } => {
            "is not valid yet; correct the clock of this machine, or wait"
        }
        E::UnknownIssuer | E::BadSignature => {
            "is not signed by a trusted authority; name the CA file of its authority (--ca-file, \
             peer.tls_ca_file or facade.nodes_ca_file)"
        }
        E::NotValidForNameContext { expected, presented } => &format!(
            "is not valid for {}, only for [{}]; use one of these names, or issue it again with \
             this one",
            expected.to_str(),
            presented.join(", ")
        ),
        E::InvalidPurpose | E::InvalidPurposeContext { .. } => {
            "is not issued for this use; a server needs the key usage serverAuth, and a member \
             also clientAuth (`pygmy certs issue` without --facade)"
        }
        // The default of `openssl req -x509`. rustls has no variant for it.
        E::Other(other) if other.to_string().contains("CaUsedAsEndEntity") => {
            "is that of an authority (CA:TRUE); give the server one from `pygmy certs issue`"
        }
        E::Other(other) if other.to_string().contains("UnsupportedCertVersion") => {
            "has X.509 version 1; issue one with the extension subjectAltName"
        }
        other => &format!("is refused ({other}); issue another one"),
    };
    format!("the certificate {reason}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joined_files_and_marks_hide_no_certificate() {
        let one = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
        for between in ["", "\n", "\u{feff}", "\n\u{feff}"] {
            let pem = format!("\u{feff}{one}{between}{one}");
            assert_eq!(certificates(pem.as_bytes()).unwrap().len(), 2, "{between:?}");
        }
    }
}
