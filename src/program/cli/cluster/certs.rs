//! `pygmy certs`: a private certificate authority, and the certificates of nodes and facades.

use std::{
    fs::DirBuilder,
    io::Write,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use jiff::{SignedDuration, Timestamp};
use pygmy_http::tls::Validity;
use rcgen::{Certificate, KeyPair};
use rustls::{
    client::verify_server_cert_signed_by_trust_anchor, crypto::aws_lc_rs, pki_types::UnixTime,
    server::ParsedCertificate,
};

use crate::{
    cli::{
        CommandError, CommandOutput,
        args::{CertsCommand, InitCerts, IssueCert},
        no,
    },
    client::tls::{authorities, certificates, read_pem},
    machine::authority::{self, Subject},
    partial_file::{Partial, cannot},
};

/// The name of the authority's files.
pub(in crate::cli) const AUTHORITY: &str = "ca";

pub(in crate::cli) fn run(command: CertsCommand) -> Result<CommandOutput, CommandError> {
    match command {
        CertsCommand::Init(args) => init(&args),
        CertsCommand::Issue(args) => issue(&args),
    }
}

/// The paths of a certificate and of its key.
pub(in crate::cli) fn paths(dir: &Path, name: &str) -> [PathBuf; 2] {
    ["pem", "key"].map(|extension| dir.join(format!("{name}.{extension}")))
}

fn init(args: &InitCerts) -> Result<CommandOutput, CommandError> {
    let created = DirBuilder::new().recursive(true).mode(0o700).create(&args.dir);
    created.map_err(|error| cannot("create", &args.dir, &error))?;
    let key = authority::new_key().map_err(failed)?;
    let until = after_days(args.days);
    let cert = authority::create(&key, until).map_err(failed)?;
    let files = paths(&args.dir, AUTHORITY);
    write(&files, &cert, &key, Some("name another --dir for a new authority"))?;
    let [cert, key] = files.each_ref().map(|file| file.display());
    Ok(CommandOutput::ok(format!(
        "wrote {cert}, valid until {until:.0}: copy it to all nodes, facades and clients\n\
         wrote {key}: keep it secret; only `pygmy certs issue` needs it"
    )))
}

fn issue(args: &IssueCert) -> Result<CommandOutput, CommandError> {
    if args.name.eq_ignore_ascii_case(AUTHORITY) {
        return Err(CommandError::usage("\"ca\" names the authority's files; choose another name"));
    }
    let [ca_file, key_file] = paths(&args.dir, AUTHORITY);
    let unusable = |file: &Path, reason: &dyn std::fmt::Display| {
        let file = file.display();
        no(format!("cannot use {file}: {reason}; name the --dir that `pygmy certs init` has made"))
    };
    let ca_pem = read_pem(&ca_file).map_err(|error| unusable(&ca_file, &error))?;
    let roots = authorities(&ca_pem).map_err(|error| unusable(&ca_file, &error))?;
    let ca_key = read_pem(&key_file).map_err(|error| unusable(&key_file, &error))?;
    let ca_key = KeyPair::from_pem(&String::from_utf8_lossy(&ca_key))
        .map_err(|_| unusable(&key_file, &"it has no private key"))?;
    let foreign = || unusable(&key_file, &"it was not created together with ca.pem");
    // While an authority is replaced, the file has two.
    let public = ca_key.public_key_raw();
    let mut all = certificates(&ca_pem).into_iter().flatten();
    let ca = all.find(|cert| cert.windows(public.len()).any(|bytes| bytes == public));
    let validity = ca.and_then(|ca| Validity::of(&ca)).ok_or_else(foreign)?;
    let is_valid = validity.check(Timestamp::now());
    is_valid.map_err(|reason| no(format!("cannot use {}: {reason}", ca_file.display())))?;

    let subject = Subject { name: &args.name, hosts: &args.host, is_member: !args.facade };
    let (key, until) =
        (authority::new_key().map_err(failed)?, after_days(args.days).min(validity.until));
    let cert = authority::sign(&ca_key, subject, &key, until).map_err(failed)?;
    // An authority from another program has another name, and would not accept the certificate.
    let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms.all;
    let verified = ParsedCertificate::try_from(cert.der()).and_then(|cert| {
        verify_server_cert_signed_by_trust_anchor(&cert, &roots, &[], UnixTime::now(), algorithms)
    });
    verified.map_err(|_| unusable(&ca_file, &"another program has created this authority"))?;

    let files = paths(&args.dir, &args.name);
    write(&files, &cert, &key, (!args.force).then_some("pass --force to renew it"))?;
    let [cert, key] = files.each_ref().map(|file| file.display());
    let hosts = args.host.join(", ");
    Ok(CommandOutput::ok(format!("wrote {cert} and {key} for {hosts}, valid until {until:.0}")))
}

fn after_days(days: u16) -> Timestamp {
    Timestamp::now() + SignedDuration::from_hours(24 * i64::from(days))
}

/// Writes a certificate and its key. With `advice`, existing files are an error.
fn write(
    files: &[PathBuf; 2],
    cert: &Certificate,
    key: &KeyPair,
    advice: Option<&str>,
) -> Result<(), CommandError> {
    // These hold locks, so a concurrent command cannot write between the check and the commit.
    let mut partials = [
        (Partial::create_private(&files[1], "key")?, key.serialize_pem()),
        (Partial::create(&files[0], "certificate")?, cert.pem()),
    ];
    let existing = files.iter().find(|file| file.symlink_metadata().is_ok());
    if let (Some(file), Some(advice)) = (existing, advice) {
        let file = file.display();
        return Err(no(format!("cannot write {file}: the file already exists; {advice}")));
    }
    for (partial, pem) in &mut partials {
        partial.keep_owner()?;
        let written = partial.out.write_all(pem.as_bytes());
        written.map_err(|error| cannot("write", &partial.path, &error))?;
    }
    Ok(partials.into_iter().try_for_each(|(partial, _)| partial.commit())?)
}

fn failed(error: rcgen::Error) -> CommandError {
    no(format!("cannot create the certificate: {error}"))
}
