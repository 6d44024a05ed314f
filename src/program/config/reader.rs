//! Reads the keys of one section: checks types and ranges, and finally refuses unknown keys.

use std::{
    collections::BTreeMap, net::SocketAddr, ops::RangeInclusive, path::PathBuf, time::Duration,
};

use pygmy_raft::member::ClusterId;
use pygmy_storage::model::Currency;

use super::{
    TlsFiles,
    document::{Document, Entry, Origin, Table, Value},
};

/// Maximum length of the name of a node, a cluster or a facade, which appears in headers and paths.
const NAME_BYTES_MAX: usize = 64;

/// A value with its origin, for checks against other values.
#[derive(Debug, Clone)]
pub(super) struct Setting<T> {
    pub(super) value: T,
    pub(super) origin: Origin,
}

impl<T> Setting<T> {
    /// The origin to name if this value and `other` contradict each other: that of the higher
    /// layer, because a user never wrote a default.
    pub(super) fn blame<'a, U>(&'a self, other: &'a Setting<U>) -> &'a Origin {
        if other.origin.layer() > self.origin.layer() { &other.origin } else { &self.origin }
    }
}

/// Reads the keys of one section.
pub(super) struct Reader<'a> {
    section: String,
    table: Table,
    /// Origin of the section, for missing keys.
    header: Origin,
    problems: &'a mut Vec<(Origin, String)>,
    /// The known keys: those that were read.
    known: Vec<&'static str>,
}

impl Document {
    /// Takes a section out for reading.
    pub(super) fn section(&mut self, name: &str) -> Reader<'_> {
        Reader {
            section: name.into(),
            table: self.sections.remove(name).unwrap_or_default(),
            header: self.headers.get(name).unwrap_or(&self.base).clone(),
            problems: &mut self.problems,
            known: Vec::new(),
        }
    }
}

impl Reader<'_> {
    /// The section's name.
    pub(super) fn section(&self) -> &str {
        &self.section
    }

    /// Origin of the section.
    pub(super) fn header(&self) -> Origin {
        self.header.clone()
    }

    /// The number of problems until now. A caller compares it to find out whether a read failed.
    pub(super) fn problem_count(&self) -> usize {
        self.problems.len()
    }

    /// Reports a problem with a key of this section.
    pub(super) fn refuse(&mut self, origin: &Origin, key: &str, what: impl AsRef<str>) {
        self.problems.push((origin.clone(), format!("{}.{key}: {}", self.section, what.as_ref())));
    }

    /// Reports a problem with a key of another section.
    pub(super) fn refuse_elsewhere(&mut self, origin: &Origin, key: &str, what: impl AsRef<str>) {
        self.problems.push((origin.clone(), format!("{key}: {}", what.as_ref())));
    }

    /// Takes the entry of a key, if a layer has it.
    pub(super) fn take(&mut self, key: &'static str) -> Option<Entry> {
        self.known.push(key);
        self.table.remove(key)
    }

    fn missing<T>(&mut self, key: &'static str, placeholder: T) -> Setting<T> {
        let origin = self.header();
        self.refuse(&origin, key, "is missing");
        Setting { value: placeholder, origin }
    }

    /// An integer within `range`. An error names the range and the default.
    pub(super) fn number(
        &mut self,
        key: &'static str,
        default: u64,
        range: RangeInclusive<u64>,
    ) -> Setting<u64> {
        let Some(entry) = self.take(key) else {
            return Setting { value: default, origin: Origin::BuiltIn };
        };
        let (low, high) = (*range.start(), *range.end());
        let wanted = format!("must be a whole number from {low} to {high} (default {default})");
        match whole_number(&entry.value) {
            Ok(number) => {
                match u64::try_from(number).ok().filter(|number| range.contains(number)) {
                    Some(value) => return Setting { value, origin: entry.origin },
                    None => self.refuse(&entry.origin, key, format!("{number} {wanted}")),
                }
            }
            Err(found) => self.refuse(&entry.origin, key, format!("{wanted}, not {found}")),
        }
        Setting { value: default, origin: entry.origin }
    }

    /// [`Reader::number`] as a `usize`.
    pub(super) fn size(
        &mut self,
        key: &'static str,
        default: usize,
        range: RangeInclusive<u64>,
    ) -> usize {
        let number = self.number(key, default as u64, range);
        usize::try_from(number.value).expect("the ranges of sizes end far below 32 bits")
    }

    /// [`Reader::number`] in milliseconds.
    pub(super) fn millis(
        &mut self,
        key: &'static str,
        default: Duration,
        range: RangeInclusive<u64>,
    ) -> Setting<u64> {
        let default: u64 = default.as_millis().try_into().expect("defaults are far below 2^64 ms");
        self.number(key, default, range)
    }

    /// [`Reader::number`] in seconds.
    pub(super) fn seconds(
        &mut self,
        key: &'static str,
        default: Duration,
        range: RangeInclusive<u64>,
    ) -> Setting<u64> {
        self.number(key, default.as_secs(), range)
    }

    /// [`Reader::number`] for a required key. The value is 0 if it was refused.
    pub(super) fn number_required(
        &mut self,
        key: &'static str,
        range: RangeInclusive<u64>,
    ) -> Setting<u64> {
        let Some(entry) = self.take(key) else { return self.missing(key, 0) };
        let wanted = format!("must be a whole number from {} to {}", range.start(), range.end());
        match whole_number(&entry.value) {
            Ok(number) => {
                match u64::try_from(number).ok().filter(|number| range.contains(number)) {
                    Some(value) => return Setting { value, origin: entry.origin },
                    None => self.refuse(&entry.origin, key, format!("{number} {wanted}")),
                }
            }
            Err(found) => self.refuse(&entry.origin, key, format!("{wanted}, not {found}")),
        }
        Setting { value: 0, origin: entry.origin }
    }

    /// `true` or `false`.
    pub(super) fn switch(&mut self, key: &'static str, default: bool) -> Setting<bool> {
        let Some(entry) = self.take(key) else {
            return Setting { value: default, origin: Origin::BuiltIn };
        };
        let value = match &entry.value {
            Value::Bool(value) => Some(*value),
            Value::Raw(text) => text.parse().ok(),
            _ => None,
        };
        if value.is_none() {
            let found = described(&entry.value);
            self.refuse(
                &entry.origin,
                key,
                format!("must be true or false (default {default}), not {found}"),
            );
        }
        Setting { value: value.unwrap_or(default), origin: entry.origin }
    }

    /// A string that is not empty. The key is required if it has no default.
    pub(super) fn text(&mut self, key: &'static str, default: Option<&str>) -> Setting<String> {
        let Some(entry) = self.take(key) else {
            return match default {
                Some(default) => Setting { value: default.into(), origin: Origin::BuiltIn },
                None => self.missing(key, String::new()),
            };
        };
        match entry.value {
            Value::Text(value) | Value::Raw(value) if !value.is_empty() => {
                Setting { value, origin: entry.origin }
            }
            Value::Text(_) | Value::Raw(_) => {
                self.refuse(&entry.origin, key, "must not be empty");
                Setting { value: default.unwrap_or_default().into(), origin: entry.origin }
            }
            other => {
                self.refuse(
                    &entry.origin,
                    key,
                    format!("must be a string in quotes, not {}", other.type_name()),
                );
                Setting { value: default.unwrap_or_default().into(), origin: entry.origin }
            }
        }
    }

    /// A string without a default.
    pub(super) fn text_if_given(&mut self, key: &'static str) -> Option<Setting<String>> {
        if self.table.contains_key(key) {
            return Some(self.text(key, None));
        }
        self.known.push(key);
        None
    }

    /// The path of a directory. A leading `~` means the home directory to a shell, but not here. So
    /// it is refused, unless there is a directory of that name.
    pub(super) fn directory(&mut self, key: &'static str) -> Setting<PathBuf> {
        let Setting { value, origin } = self.text(key, None);
        let path = PathBuf::from(value);
        if path.components().next().is_some_and(|first| first.as_os_str() == "~") && !path.exists()
        {
            let what = format!("{path:?} begins with ~, which only a shell replaces; write it out");
            self.refuse(&origin, key, what);
        }
        Setting { value: path, origin }
    }

    /// An optional [`directory`](Self::directory).
    pub(super) fn directory_if_given(&mut self, key: &'static str) -> Option<PathBuf> {
        if self.table.contains_key(key) {
            return Some(self.directory(key).value);
        }
        self.known.push(key);
        None
    }

    /// A name. It appears in headers, paths and tables, so its length and characters are limited.
    pub(super) fn name(&mut self, key: &'static str, default: Option<&str>) -> Setting<String> {
        let name = self.text(key, default);
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        if name.value.len() > NAME_BYTES_MAX || !name.value.bytes().all(plain) {
            let what = format!(
                "{:?} must be 1 to {NAME_BYTES_MAX} of the characters a-z, A-Z, 0-9, '-', '_' and \
                 '.'",
                name.value
            );
            self.refuse(&name.origin, key, what);
        }
        name
    }

    /// An address to listen on. One that other machines can reach needs all `guards`, which are
    /// keys with whether they are in force, or `insecure`.
    pub(super) fn listen(
        &mut self,
        key: &'static str,
        default: Option<&str>,
        insecure: bool,
        guards: &[(&str, bool)],
    ) -> Setting<SocketAddr> {
        let problems_before = self.problems.len();
        let text = self.text(key, default);
        let nowhere = SocketAddr::from(([127, 0, 0, 1], 0));
        if self.problems.len() > problems_before {
            return Setting { value: nowhere, origin: text.origin };
        }
        let Ok(value) = text.value.parse::<SocketAddr>() else {
            self.refuse(
                &text.origin,
                key,
                format!(
                    "{:?} is not an IP address and port such as \"127.0.0.1:8080\"",
                    text.value
                ),
            );
            return Setting { value: nowhere, origin: text.origin };
        };
        let section = &self.section;
        let missing = guards.iter().filter(|(_, is_in_force)| !is_in_force);
        let missing: Vec<_> = missing.map(|(key, _)| format!("{section}.{key}")).collect();
        if !value.ip().is_loopback() && !insecure && !missing.is_empty() {
            let what = format!(
                "{value} can be reached from other machines, so it needs {}; or listen on \
                 127.0.0.1, or set {section}.insecure = true",
                missing.join(" and ")
            );
            self.refuse(&text.origin, key, what);
        }
        Setting { value, origin: text.origin }
    }

    /// An address to connect to: `host:port` with a name or an IP address as the host.
    pub(super) fn address(&mut self, key: &'static str) -> Setting<String> {
        let text = self.text(key, None);
        if !text.value.is_empty() {
            self.check_address(&text.origin, key, &text.value);
        }
        text
    }

    fn check_address(&mut self, origin: &Origin, key: &str, text: &str) {
        if !is_address(text) {
            self.refuse(
                origin,
                key,
                format!("{text:?} is not a host and port such as \"127.0.0.1:8101\""),
            );
        }
    }

    /// The id of a cluster. An empty string means none.
    pub(super) fn cluster_id(&mut self, key: &'static str) -> Option<String> {
        let entry = self.take(key)?;
        let found = match &entry.value {
            Value::Text(text) | Value::Raw(text) if text.is_empty() => return None,
            Value::Text(text) | Value::Raw(text) => match ClusterId::parse(text) {
                Some(id) => return Some(id.to_string()),
                None => format!("{text:?}"),
            },
            other => other.type_name().to_owned(),
        };
        let wanted = "must be the 32 hexadecimal digits that `pygmy cluster status` shows";
        self.refuse(&entry.origin, key, format!("{wanted}, not {found}"));
        None
    }

    /// The code of a currency. An empty string means none.
    pub(super) fn currency(&mut self, key: &'static str) -> Option<String> {
        let entry = self.take(key)?;
        let found = match &entry.value {
            Value::Text(text) | Value::Raw(text) if text.is_empty() => return None,
            Value::Text(text) | Value::Raw(text) => match Currency::parse(text) {
                Some(currency) => return Some(currency.as_str().to_owned()),
                None => format!("{text:?}"),
            },
            other => other.type_name().to_owned(),
        };
        let wanted = "must be an ISO 4217 code of three capital letters, such as \"EUR\"";
        self.refuse(&entry.origin, key, format!("{wanted}, not {found}"));
        None
    }

    /// An array of strings. In the environment and in flags, commas separate them.
    pub(super) fn texts(&mut self, key: &'static str) -> Setting<Vec<Setting<String>>> {
        match self.texts_if_given(key) {
            Some(texts) => texts,
            None => self.missing(key, Vec::new()),
        }
    }

    /// [`Reader::texts`] for an optional key.
    pub(super) fn texts_if_given(
        &mut self,
        key: &'static str,
    ) -> Option<Setting<Vec<Setting<String>>>> {
        let entry = self.take(key)?;
        let mut texts = Vec::new();
        match entry.value {
            Value::Raw(text) => {
                for part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
                    texts.push(Setting { value: part.to_owned(), origin: entry.origin.clone() });
                }
            }
            Value::List(entries) => {
                for element in entries {
                    match element.value {
                        Value::Text(value) => texts.push(Setting { value, origin: element.origin }),
                        other => self.refuse(
                            &element.origin,
                            key,
                            format!(
                                "must be an array of strings in quotes, but one element is {}",
                                other.type_name()
                            ),
                        ),
                    }
                }
            }
            other => {
                self.refuse(
                    &entry.origin,
                    key,
                    format!("must be an array of strings, not {}", other.type_name()),
                );
            }
        }
        Some(Setting { value: texts, origin: entry.origin })
    }

    /// An array of one or more addresses.
    pub(super) fn addresses(&mut self, key: &'static str, count_max: usize) -> Vec<String> {
        let problems_before = self.problems.len();
        let texts = self.texts(key);
        for text in &texts.value {
            self.check_address(&text.origin, key, &text.value);
        }
        let count = texts.value.len();
        if self.problems.len() == problems_before && (count == 0 || count > count_max) {
            self.refuse(
                &texts.origin,
                key,
                format!("must name 1 to {count_max} addresses, not {count}"),
            );
        }
        texts.value.into_iter().map(|text| text.value).collect()
    }

    /// An array of tables (`[[section.key]]`), each read by `read`. Messages name its keys with the
    /// index of the table, from 0.
    pub(super) fn tables<T>(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(&mut Reader<'_>) -> T,
    ) -> Setting<Vec<T>> {
        let Some(entry) = self.take(key) else { return self.missing(key, Vec::new()) };
        let Value::List(entries) = entry.value else {
            let what =
                format!("must be an array of tables, each written [[{}.{key}]]", self.section);
            self.refuse(&entry.origin, key, what);
            return Setting { value: Vec::new(), origin: entry.origin };
        };
        let mut rows = Vec::new();
        for (place, element) in entries.into_iter().enumerate() {
            let Value::Table(table) = element.value else {
                let what =
                    format!("must be an array of tables, each written [[{}.{key}]]", self.section);
                self.refuse(&element.origin, key, what);
                continue;
            };
            let mut reader = Reader {
                section: format!("{}.{key}[{place}]", self.section),
                table,
                header: element.origin,
                problems: &mut *self.problems,
                known: Vec::new(),
            };
            rows.push(read(&mut reader));
            reader.finish();
        }
        Setting { value: rows, origin: entry.origin }
    }

    /// Refuses the keys that were not read.
    pub(super) fn finish(self) {
        let Self { section, table, problems, known, .. } = self;
        let unknown: BTreeMap<_, _> = table.into_iter().collect();
        for (key, entry) in unknown {
            problems.push((
                entry.origin,
                format!(
                    "{section}.{key}: unknown key; the keys of {section} are {}",
                    known.join(", ")
                ),
            ));
        }
    }
}

fn whole_number(value: &Value) -> Result<i64, String> {
    match value {
        Value::Integer(number) => Ok(*number),
        Value::Raw(text) => text.trim().parse().map_err(|_| format!("{text:?}")),
        other => Err(other.type_name().into()),
    }
}

/// A value in a message: the text of an environment variable or a flag, or else the type.
fn described(value: &Value) -> String {
    match value {
        Value::Raw(text) => format!("{text:?}"),
        other => other.type_name().into(),
    }
}

/// TLS as a guard for [`Reader::listen`].
pub(super) fn tls_guard(tls: Option<&TlsFiles>) -> (&'static str, bool) {
    let key = if tls.is_some() { "tls_optional = false" } else { "tls_cert_file" };
    (key, tls.is_some_and(TlsFiles::is_required))
}

/// Whether `text` is `host:port` with a port other than 0.
pub(crate) fn is_address(text: &str) -> bool {
    if let Ok(address) = text.parse::<SocketAddr>() {
        return address.port() != 0;
    }
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    !host.is_empty()
        && host.len() <= 253
        && host.bytes().all(plain)
        && port.parse::<u16>().is_ok_and(|port| port != 0)
}
