//! The certificates of a private authority, of members and of facades.

use std::time::Duration;

use anyhow::Result;
use base64::prelude::{BASE64_STANDARD, Engine};
use jiff::Timestamp;
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm,
    date_time_ymd,
};

/// A certificate is valid from before its creation, for clocks that are behind: by a tenth of its
/// life, and at most by this time. A wrong time zone or date stays within it.
const BACKDATING_MAX: Duration = Duration::from_secs(48 * 3600);

/// The holder of a certificate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Subject<'a> {
    pub(crate) name: &'a str,
    pub(crate) hosts: &'a [String],
    /// Only members can use their certificates as clients.
    pub(crate) is_member: bool,
}

/// A key on the curve P-256. The default of the library is P-384, whose handshakes are slower.
pub(crate) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

/// The certificate of an authority with this key.
pub(crate) fn create(key: &KeyPair, until: Timestamp) -> Result<Certificate, rcgen::Error> {
    let mut params = fields(key);
    set_validity(&mut params, until);
    params.self_signed(key)
}

/// A certificate for a public key, signed with the key of an authority.
pub(crate) fn sign(
    authority: &KeyPair,
    subject: Subject<'_>,
    key: &impl PublicKeyData,
    until: Timestamp,
) -> Result<Certificate, rcgen::Error> {
    // nginx compares only names, so a machine that is reached by its IP address needs one, too.
    let mut hosts = subject.hosts.to_vec();
    if !hosts.iter().any(|host| host == subject.name) {
        hosts.push(subject.name.to_owned());
    }
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name.push(DnType::CommonName, subject.name);
    // The default depends on the key alone, and browsers refuse a serial number that recurs.
    params.serial_number = Some(rand::random::<[u8; 16]>().to_vec().into());
    params.is_ca = IsCa::ExplicitNoCa;
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    if subject.is_member {
        params.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth);
    }
    set_validity(&mut params, until);
    params.signed_by(key, &Issuer::new(fields(authority), authority))
}

/// The fields of an authority. Its name is derived from its key, so it is unique, and issuing needs
/// no parser of certificates. Existing authorities depend on this derivation.
fn fields(key: &KeyPair) -> CertificateParams {
    let mut params = CertificateParams::default();
    let id = blake3::hash(key.public_key_raw()).to_hex();
    params.distinguished_name.push(DnType::CommonName, format!("Pygmy CA {}", &id[..16]));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn set_validity(params: &mut CertificateParams, until: Timestamp) {
    let convert = |time: Timestamp| date_time_ymd(1970, 1, 1) + time.as_duration().unsigned_abs();
    let now = Timestamp::now();
    let backdating = BACKDATING_MAX.min(until.duration_since(now).unsigned_abs() / 10);
    (params.not_before, params.not_after) = (convert(now - backdating), convert(until));
}

/// The authority of a cluster, as each member has it.
pub(crate) struct Authority {
    pem: String,
    key: KeyPair,
}

impl Authority {
    pub(super) fn new(pem: String, key: KeyPair) -> Self {
        Self { pem, key }
    }

    /// A certificate for a public key in Base64, followed by that of the authority.
    pub(crate) fn issue(
        &self,
        subject: Subject<'_>,
        public_key: &str,
        lifetime: Duration,
    ) -> Result<String> {
        let key = PublicKey(BASE64_STANDARD.decode(public_key)?);
        let certificate = sign(&self.key, subject, &key, Timestamp::now() + lifetime)?;
        Ok(certificate.pem() + &self.pem)
    }
}

/// A point of the curve P-256.
struct PublicKey(Vec<u8>);

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}
