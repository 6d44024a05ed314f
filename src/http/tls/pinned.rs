//! Connects to a member by the fingerprint of its authority, without a file of that authority.
//!
//! A member presents the authority after its own certificate. The handshake fails unless that has
//! the fingerprint, so no request reaches another server.

use std::sync::Arc;

use pygmy_client::tls::config_builder;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{self, CryptoProvider, aws_lc_rs},
    pki_types::{CertificateDer, ServerName, UnixTime},
};

use super::member::MemberVerifier;

/// The fingerprint of a certificate in DER.
pub fn fingerprint(certificate: &[u8]) -> String {
    blake3::hash(certificate).to_hex().to_string()
}

/// A client that accepts only members of the authority with this fingerprint.
pub fn client(authority: &str) -> ClientConfig {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = Arc::new(Pinned { authority: authority.to_owned(), provider });
    config_builder().dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth()
}

/// Whether a connection has failed because the server has another authority.
pub fn is_foreign(error: &(dyn std::error::Error + 'static)) -> bool {
    let foreign = pygmy_client::tls::describe(&CertificateError::UnknownIssuer.into());
    pygmy_client::tls::explain(error) == Some(foreign)
}

#[derive(Debug)]
struct Pinned {
    authority: String,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        cert: &CertificateDer<'_>,
        issuers: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let authority = issuers.iter().find(|issuer| fingerprint(issuer) == self.authority);
        let mut roots = RootCertStore::empty();
        roots.add(authority.ok_or(CertificateError::UnknownIssuer)?.clone())?;
        let verifier = MemberVerifier::new(Arc::new(roots), Arc::clone(&self.provider));
        let verifier = verifier.map_err(|error| Error::General(error.to_string()))?;
        verifier.verify_server_cert(cert, &[], name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        crypto::verify_tls12_signature(message, cert, signed, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        crypto::verify_tls13_signature(message, cert, signed, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
