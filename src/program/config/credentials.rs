//! `[credentials]`: the directory from which a server takes certificates, secret and addresses.
//!
//! Its files become the defaults of the other sections, so those are read and checked as always.

use std::collections::BTreeMap;

use super::{
    ConfigError, FacadeConfig, MEMBERS_MAX, NodeConfig, Secret, Sources,
    document::{Document, Entry, Origin, Value},
    facade, node,
};
use crate::machine::{self, Credentials, Facts};

pub(super) const SECTION: &str = "credentials";

/// The keys that `[credentials]` replaces in a node. Other members would refuse other values.
const REPLACED: [(&str, &str); 8] = [
    ("api", "tls_cert_file"),
    ("api", "tls_key_file"),
    ("peer", "tls_cert_file"),
    ("peer", "tls_key_file"),
    ("peer", "tls_ca_file"),
    ("cluster", "secret"),
    ("cluster", "secret_file"),
    ("cluster", "accepted_secrets_file"),
];

impl Sources {
    /// The directory of the credentials, if a valid configuration names one.
    pub(crate) fn credentials(&self) -> Option<Credentials> {
        // A pipe cannot be read a second time.
        self.file.as_ref().filter(|file| file.is_file())?;
        load(self, &[&node::SECTIONS[..], &facade::SECTIONS].concat()).ok()?.1
    }

    /// The addresses in `facade.seeds`, without those that the credentials supply.
    pub(crate) fn seeds(&self) -> Vec<String> {
        let loaded = load(self, &facade::SECTIONS).ok();
        let seeds = loaded.and_then(|(mut all, _)| all.section("facade").texts_if_given("seeds"));
        seeds.into_iter().flat_map(|seeds| seeds.value).map(|seed| seed.value).collect()
    }
}

impl NodeConfig {
    /// Reads and checks the configuration, with the defaults that `[credentials]` gives.
    pub fn load(sources: &Sources) -> Result<Self, ConfigError> {
        let (mut document, credentials) = load(sources, &node::SECTIONS)?;
        let Some(credentials) = credentials else { return Self::read(document) };
        let (facts, secrets) = (usable(credentials.facts())?, usable(credentials.secrets())?);
        for (section, key) in REPLACED {
            if let Some(entry) = document.sections.get_mut(section).and_then(|t| t.remove(key)) {
                let problem = format!("{section}.{key}: [credentials] provides it; remove the key");
                document.problems.push((entry.origin, problem));
            }
        }
        for section in ["api", "peer"] {
            set_certificate(&mut document, section, &credentials);
        }
        document.set_default("peer", "tls_ca_file", path(&credentials, machine::AUTHORITY));
        document.set_default("api", "require_token", Value::Bool(true));
        document.set_default("cluster", "secret", Value::Text(secrets.sent));
        // Otherwise the first member would start a second, empty cluster after losing its data.
        document.set_default("cluster", "join", Value::Bool(!facts.members.is_empty()));
        add_members(&mut document, &facts);
        let mut config = Self::read(document)?;
        config.cluster.accepted_secrets.extend(secrets.accepted.map(Secret::new));
        Ok(config)
    }
}

impl FacadeConfig {
    /// Reads and checks the configuration, with the defaults that `[credentials]` gives.
    pub fn load(sources: &Sources) -> Result<Self, ConfigError> {
        let (mut document, credentials) = load(sources, &facade::SECTIONS)?;
        if let Some(credentials) = credentials {
            let seeds = usable(credentials.facts())?.others().into_iter().map(Value::Text);
            document.set_default("facade", "seeds", list(seeds.take(MEMBERS_MAX)));
            set_certificate(&mut document, "facade", &credentials);
            document.set_default("facade", "nodes_ca_file", path(&credentials, machine::AUTHORITY));
            document.set_default("facade", "token_file", path(&credentials, machine::TOKEN));
        }
        Self::read(document)
    }
}

fn load(sources: &Sources, known: &[&str]) -> Result<(Document, Option<Credentials>), ConfigError> {
    let mut document = Document::load(sources, &[known, &[SECTION]].concat())?;
    let mut reader = document.section(SECTION);
    let directory = reader.directory_if_given("dir");
    if directory.is_some() && !sources.file.as_ref().is_some_and(|file| file.is_file()) {
        reader.refuse(&reader.header(), "dir", "needs a configuration in a regular file");
    }
    reader.finish();
    Ok((document, directory.map(Credentials::at)))
}

fn usable<T>(read: anyhow::Result<T>) -> Result<T, ConfigError> {
    read.map_err(|error| ConfigError { problems: vec![format!("credentials.dir: {error}")] })
}

fn path(credentials: &Credentials, file: &str) -> Value {
    Value::Text(credentials.path(file).display().to_string())
}

fn set_certificate(document: &mut Document, section: &str, credentials: &Credentials) {
    document.set_default(section, "tls_cert_file", path(credentials, machine::CERTIFICATE));
    document.set_default(section, "tls_key_file", path(credentials, machine::KEY));
}

fn entry(value: Value) -> Entry {
    Entry { value, origin: Origin::BuiltIn }
}

fn list(values: impl IntoIterator<Item = Value>) -> Value {
    Value::List(values.into_iter().map(entry).collect())
}

/// Appends the members that the machine has seen last to those of its file. Only their addresses
/// are used, to find the cluster.
fn add_members(document: &mut Document, facts: &Facts) {
    let listed = document.sections.get_mut("cluster").and_then(|table| table.get_mut("members"));
    let Some(Entry { value: Value::List(rows), .. }) = listed else { return };
    for (id, member) in (i64::from(i32::MAX)..).zip(&facts.members) {
        let texts = [("name", &member.name), ("api", &member.api), ("peer", &member.peer)];
        let has = |field: &Entry| match &field.value {
            Value::Text(text) => texts.iter().any(|(_, new)| *new == text),
            _ => false,
        };
        let is_listed = |row: &Entry| matches!(&row.value, Value::Table(t) if t.values().any(has));
        if rows.len() < MEMBERS_MAX && !rows.iter().any(is_listed) {
            let roles = list(["catalog", "order"].map(|role| Value::Text(role.into())));
            let fields = texts.map(|(key, text)| (key, Value::Text(text.clone())));
            let fields = fields.into_iter().chain([("id", Value::Integer(id)), ("roles", roles)]);
            let row: BTreeMap<_, _> =
                fields.map(|(key, value)| (key.into(), entry(value))).collect();
            rows.push(entry(Value::Table(row)));
        }
    }
}
