//! The values of keys before they are checked, for reloads and for edits of a file.

use std::collections::BTreeMap;

use super::{
    ConfigError, Sources,
    document::{Document, Value},
    facade, node,
};

impl Sources {
    /// The value of `node.name`; empty if it is missing.
    pub(crate) fn node_name(&self) -> Result<String, ConfigError> {
        Ok(Document::load(self, &[&node::SECTIONS[..], &[super::credentials::SECTION]].concat())?
            .section("node")
            .text("name", None)
            .value)
    }

    /// The given values by `section.key`. They include secrets: compare them, and never show them.
    pub(crate) fn values(&self) -> Result<BTreeMap<String, String>, ConfigError> {
        let known =
            [&node::SECTIONS[..], &facade::SECTIONS[..], &[super::credentials::SECTION]].concat();
        let mut values = BTreeMap::new();
        for (section, table) in Document::load(self, &known)?.sections {
            for (key, entry) in table {
                values.insert(format!("{section}.{key}"), without_origins(&entry.value));
            }
        }
        Ok(values)
    }
}

/// A text that is the same for equal values, also if they have moved to other lines.
fn without_origins(value: &Value) -> String {
    let parts: Vec<String> = match value {
        Value::List(list) => list.iter().map(|entry| without_origins(&entry.value)).collect(),
        Value::Table(table) => {
            table.iter().map(|(key, e)| format!("{key}={}", without_origins(&e.value))).collect()
        }
        scalar => return format!("{scalar:?}"),
    };
    format!("[{}]", parts.join(","))
}
