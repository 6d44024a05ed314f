//! Merges the layers of a configuration; each value keeps its origin.
//!
//! This module knows TOML and the names of the environment variables, but not the meaning of keys.

use std::{
    collections::BTreeMap,
    fmt,
    fs::File,
    io::Read,
    path::{Path, PathBuf},
    sync::Arc,
};

use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

/// Prefix of the environment variables.
const ENV_PREFIX: &str = "PYGMY_";
/// Maximum size of a configuration or a secret file, far above any real one.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// Sources of a configuration, from the lowest layer to the highest.
#[derive(Debug, Clone, Default)]
pub struct Sources {
    /// The TOML file.
    pub file: Option<PathBuf>,
    /// The environment as pairs of name and value. Ignored are variables that are empty, that are
    /// not named `PYGMY_<SECTION>_<KEY>`, or that Kubernetes or Docker set for a service.
    pub env: Vec<(String, String)>,
    /// Overrides from the command line: the flag as typed, `section.key`, and the value.
    pub flags: Vec<(String, String, String)>,
}

impl Sources {
    /// A file without overrides.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self { file: Some(path.into()), ..Self::default() }
    }

    /// Adds this process's environment.
    #[must_use]
    pub fn with_process_env(mut self) -> Self {
        self.env = std::env::vars_os()
            .map(|(name, value)| {
                (name.to_string_lossy().into_owned(), value.to_string_lossy().into_owned())
            })
            .collect();
        self
    }

    /// Adds an override from the command line.
    #[must_use]
    pub fn with_flag(mut self, flag: &str, key: &str, value: impl Into<String>) -> Self {
        self.flags.push((flag.into(), key.into(), value.into()));
        self
    }
}

/// A configuration is invalid. Each problem is a line with its origin, the key, and what to change.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", .problems.join("\n"))]
pub struct ConfigError {
    /// The problems in the order of the file; never empty.
    pub problems: Vec<String>,
}

/// Origin of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Origin {
    /// A built-in default.
    BuiltIn,
    /// A file as a whole, for missing sections.
    File(Arc<str>),
    /// A line of a file.
    Line(Arc<str>, usize),
    /// An environment variable.
    Env(String),
    /// A command line flag.
    Flag(String),
}

impl Origin {
    /// The layer; a higher one overrides a lower one.
    pub(super) fn layer(&self) -> u8 {
        match self {
            Self::BuiltIn => 0,
            Self::File(_) | Self::Line(..) => 1,
            Self::Env(_) => 2,
            Self::Flag(_) => 3,
        }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::BuiltIn => f.write_str("built-in default"),
            Self::File(path) => f.write_str(path),
            Self::Line(path, line) => write!(f, "{path}:{line}"),
            Self::Env(name) => write!(f, "environment variable {name}"),
            Self::Flag(flag) => write!(f, "flag {flag}"),
        }
    }
}

/// A value whose type has not been checked yet.
#[derive(Debug, Clone)]
pub(super) enum Value {
    Integer(i64),
    Bool(bool),
    Text(String),
    /// From the environment or a flag; parsed as the type of the key.
    Raw(String),
    List(Vec<Entry>),
    Table(Table),
    /// A type that no key has, by its name.
    Other(&'static str),
}

impl Value {
    /// The name of the type in messages.
    pub(super) fn type_name(&self) -> &'static str {
        match self {
            Self::Integer(_) => "a whole number",
            Self::Bool(_) => "true or false",
            Self::Text(_) | Self::Raw(_) => "a string",
            Self::List(_) => "an array",
            Self::Table(_) => "a table",
            Self::Other(name) => name,
        }
    }
}

/// A value and its origin.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) value: Value,
    pub(super) origin: Origin,
}

/// Values by key.
pub(super) type Table = BTreeMap<String, Entry>;

/// The merged layers.
#[derive(Debug)]
pub(super) struct Document {
    pub(super) sections: BTreeMap<String, Table>,
    /// The line of each section's header, for missing keys.
    pub(super) headers: BTreeMap<String, Origin>,
    /// Origin of problems with missing sections.
    pub(super) base: Origin,
    /// Problems with their origins, in the order in which they were found.
    pub(super) problems: Vec<(Origin, String)>,
}

impl Document {
    /// Merges the file, the environment and the flags. `known` are the names of the sections.
    pub(super) fn load(sources: &Sources, known: &[&str]) -> Result<Self, ConfigError> {
        let mut document = match &sources.file {
            Some(path) => Self::read_file(path, known)?,
            None => Self {
                sections: BTreeMap::new(),
                headers: BTreeMap::new(),
                base: Origin::BuiltIn,
                problems: Vec::new(),
            },
        };
        for (name, value) in &sources.env {
            let key = env_key(name, known).filter(|_| !value.is_empty());
            if let Some((section, key)) = key.filter(|(_, key)| !is_service_link(key, value)) {
                document.set(section, &key, value, Origin::Env(name.clone()));
            }
        }
        for (flag, key, value) in &sources.flags {
            let origin = Origin::Flag(flag.clone());
            match key.split_once('.') {
                Some((section, key)) if known.contains(&section) => {
                    document.set(section, key, value, origin);
                }
                _ => document.problems.push((
                    origin,
                    format!(
                        "{key}: is not a setting; write section.key with one of the sections {}",
                        known.join(", ")
                    ),
                )),
            }
        }
        Ok(document)
    }

    fn set(&mut self, section: &str, key: &str, value: &str, origin: Origin) {
        self.sections
            .entry(section.into())
            .or_default()
            .insert(key.into(), Entry { value: Value::Raw(value.into()), origin });
    }

    /// Sets the value of a key that no layer has.
    pub(super) fn set_default(&mut self, section: &str, key: &str, value: Value) {
        self.sections
            .entry(section.into())
            .or_default()
            .entry(key.into())
            .or_insert(Entry { value, origin: Origin::BuiltIn });
    }

    fn read_file(path: &Path, known: &[&str]) -> Result<Self, ConfigError> {
        let shown: Arc<str> = path.display().to_string().into();
        let refuse = |problem: String| ConfigError { problems: vec![problem] };
        let text = read_text(path).map_err(|problem| refuse(format!("{shown}: {problem}")))?;
        Self::parse(&text, shown, known)
    }

    fn parse(text: &str, file: Arc<str>, known: &[&str]) -> Result<Self, ConfigError> {
        // The `Display` of the library quotes the line, which may contain a secret. So only its
        // message and the line number are shown.
        let root = DeTable::parse(text).map_err(|error| {
            let line = error.span().map_or(1, |span| line_of(text, span.start));
            let message = error.message().trim().replace('\n', ", ");
            let hint = match text.lines().nth(line.saturating_sub(1)) {
                Some(line) if has_bare_text(line) => "; write the value in quotes",
                Some(_) | None => "",
            };
            ConfigError { problems: vec![format!("{file}:{line}: not TOML: {message}{hint}")] }
        })?;
        let place = |start: usize| Origin::Line(file.clone(), line_of(text, start));
        let mut document = Self {
            sections: BTreeMap::new(),
            headers: BTreeMap::new(),
            base: Origin::File(file.clone()),
            problems: Vec::new(),
        };
        for (name, value) in root.into_inner() {
            let origin = place(name.span().start);
            let name = name.into_inner().into_owned();
            match value.into_inner() {
                _ if !known.contains(&name.as_str()) => document.problems.push((
                    origin,
                    format!("{name}: unknown section; the sections are {}", known.join(", ")),
                )),
                DeValue::Table(table) => {
                    document.headers.insert(name.clone(), origin);
                    document.sections.insert(name, convert_table(table, &place));
                }
                _ => document
                    .problems
                    .push((origin, format!("{name}: must be a section, written [{name}]"))),
            }
        }
        Ok(document)
    }

    /// Returns all problems, if there are any.
    pub(super) fn finish(mut self) -> Result<(), ConfigError> {
        if self.problems.is_empty() {
            return Ok(());
        }
        // In the order of the file, so that it can be corrected from top to bottom.
        self.problems.sort_by_key(|(origin, _)| match origin {
            Origin::BuiltIn | Origin::File(_) => (origin.layer(), 0),
            Origin::Line(_, line) => (origin.layer(), *line),
            Origin::Env(_) | Origin::Flag(_) => (origin.layer(), 0),
        });
        let problems =
            self.problems.iter().map(|(origin, text)| format!("{origin}: {text}")).collect();
        Err(ConfigError { problems })
    }
}

/// Reads a text file up to the limit. A device reports no size and may be endless.
pub(super) fn read_text(path: &Path) -> Result<String, String> {
    let mut bytes = Vec::new();
    let read = |file: File| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes);
    File::open(path).and_then(read).map_err(|error| {
        let is_denial = error.kind() == std::io::ErrorKind::PermissionDenied;
        let remedy = if is_denial { "; give this user access with chown or chmod" } else { "" };
        format!("cannot be read: {}{remedy}", crate::permissions::explain(path, &error))
    })?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err(format!("is larger than the limit of {FILE_BYTES_MAX} bytes"));
    }
    String::from_utf8(bytes).map_err(|error| format!("cannot be read: {error}"))
}

/// Splits `PYGMY_RAFT_HEARTBEAT_MS` into `raft` and `heartbeat_ms`.
fn env_key<'a>(name: &str, known: &[&'a str]) -> Option<(&'a str, String)> {
    let rest = name.strip_prefix(ENV_PREFIX)?.to_ascii_lowercase();
    known.iter().find_map(|section| {
        let key = rest.strip_prefix(section)?.strip_prefix('_')?;
        (!key.is_empty()).then(|| (*section, key.to_owned()))
    })
}

/// Whether the variable describes a service and was set by Kubernetes or `docker --link`, for
/// example `PYGMY_FACADE_SERVICE_HOST` for a service named `pygmy-facade`.
fn is_service_link(key: &str, value: &str) -> bool {
    let follows = |word: &str| {
        let (start, rest) = key.split_once(word)?;
        (start.is_empty() || start.ends_with('_')).then_some(rest)
    };
    let is_port = |rest: &str| {
        // `port_<number>_<protocol>`, optionally with a further part.
        let mut parts = rest.strip_prefix('_').unwrap_or_default().split('_');
        parts.next().is_some_and(|number| number.parse::<u16>().is_ok())
            && matches!(parts.next(), Some("tcp" | "udp" | "sctp"))
    };
    follows("service_host") == Some("")
        || follows("service_port").is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
        || follows("port").is_some_and(|rest| match rest {
            "" => value.contains("://"),
            _ => is_port(rest),
        })
        // Docker sets the variables of the linked container, and its name, which has slashes.
        || key.starts_with("env_")
        || key == "name" && value.starts_with('/')
}

fn convert_table(table: DeTable<'_>, place: &impl Fn(usize) -> Origin) -> Table {
    table
        .into_iter()
        .map(|(key, value)| {
            let origin = place(key.span().start);
            (
                key.into_inner().into_owned(),
                Entry { value: convert(value.into_inner(), place), origin },
            )
        })
        .collect()
}

fn convert(value: DeValue<'_>, place: &impl Fn(usize) -> Origin) -> Value {
    match value {
        DeValue::String(text) => Value::Text(text.into_owned()),
        DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix())
            .map_or(Value::Other("a number beyond 64 bits"), Value::Integer),
        DeValue::Float(_) => Value::Other("a number with a fraction"),
        DeValue::Boolean(value) => Value::Bool(value),
        DeValue::Datetime(_) => Value::Other("a date"),
        DeValue::Array(values) => Value::List(
            values
                .into_iter()
                .map(|value: Spanned<DeValue<'_>>| {
                    let origin = place(value.span().start);
                    Entry { value: convert(value.into_inner(), place), origin }
                })
                .collect(),
        ),
        DeValue::Table(table) => Value::Table(convert_table(table, place)),
    }
}

/// Whether a line sets a string without quotes.
fn has_bare_text(line: &str) -> bool {
    let value = line.split_once('=').map_or("", |(_, value)| value.trim_start());
    value.starts_with(|c: char| c.is_alphabetic() || c == '/' || c == '~')
}

fn line_of(text: &str, offset: usize) -> usize {
    text.as_bytes().iter().take(offset).filter(|byte| **byte == b'\n').count() + 1
}
