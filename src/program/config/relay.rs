//! Configuration of a relay.
//!
//! The URL of a receiver may have a password, so no message shows it, and no type here has `Debug`.

use std::{
    collections::BTreeSet,
    net::SocketAddr,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    time::Duration,
};

use aws_lc_rs::hmac;
use base64::{Engine, prelude::BASE64_STANDARD};
use reqwest::Url;

use super::{
    ConfigError, LogSection, Sources,
    document::{Document, read_text},
    reader::{Reader, Setting},
};
use crate::client::{Bearer, Trust};

const ADDRESSES_MAX: usize = 64;
const RECEIVERS_MAX: usize = 100;
/// The old and the new secret of a rotation.
const SECRETS_MAX: usize = 2;
/// Prefix and length of a secret, by the Standard Webhooks specification.
const SECRET_PREFIX: &str = "whsec_";
const SECRET_BYTES: RangeInclusive<usize> = 24..=64;
const TIMEOUT: Duration = Duration::from_secs(15);
const BATCH_ITEMS: usize = 100;

/// Checked configuration of a relay.
pub(crate) struct RelayConfig {
    /// Facades or members of one store; at least one.
    pub(crate) store: Vec<Url>,
    pub(crate) trust: Trust,
    pub(crate) token_file: Option<PathBuf>,
    pub(crate) data_dir: PathBuf,
    /// The address of `/metrics`.
    pub(crate) listen: SocketAddr,
    pub(crate) receivers: Vec<ReceiverConfig>,
    pub(crate) log: LogSection,
}

/// One of `[[relay.receivers]]`.
pub(crate) struct ReceiverConfig {
    pub(crate) name: String,
    pub(crate) url: Url,
    pub(crate) trust: Trust,
    /// Each of them signs each message.
    pub(crate) keys: Vec<hmac::Key>,
    /// Empty for all kinds. The store checks them, because it may know more than the relay.
    pub(crate) kinds: Vec<String>,
    pub(crate) timeout: Duration,
    pub(crate) mode: Mode,
    /// The ids of the messages that are not sent.
    pub(crate) skip: BTreeSet<String>,
}

/// What a receiver gets.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Changes,
    Stock(StockTerms),
}

/// The keys of a receiver in the stock mode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct StockTerms {
    pub(crate) batch_items: usize,
    pub(crate) locations: bool,
    /// The units of each item that the receiver is not offered.
    pub(crate) keep_back: u64,
}

impl Mode {
    fn read(reader: &mut Reader<'_>) -> Self {
        let Setting { value, origin } = reader.text("mode", Some("changes"));
        let batch_items = reader.size("batch_items", BATCH_ITEMS, 1..=1_000);
        let locations = reader.switch("locations", false).value;
        let keep_back = reader.size("keep_back", 0, 0..=1_000_000) as u64;
        if value == "stock" {
            return Self::Stock(StockTerms { batch_items, locations, keep_back });
        }
        if keep_back > 0 {
            reader.refuse(&origin, "keep_back", "has an effect only with mode = \"stock\"");
        }
        if value != "changes" {
            reader.refuse(&origin, "mode", format!("must be changes or stock, not {value:?}"));
        }
        Self::Changes
    }
}

impl RelayConfig {
    /// Reads and checks a relay's configuration.
    pub(crate) fn load(sources: &Sources) -> Result<Self, ConfigError> {
        let mut document = Document::load(sources, &["relay", "log"])?;
        let log = LogSection::read(document.section("log"));
        let mut reader = document.section("relay");
        let store = list(&mut reader, "store", ADDRESSES_MAX, |reader, key| reader.texts(key));
        let store: Vec<Url> =
            store.iter().filter_map(|text| url(&mut reader, "store", text)).collect();
        let trust = trust(&mut reader, &store);
        let token_file = reader.file_if_given("token_file").map(|file| {
            if let Err(error) = Bearer::read(&file.value) {
                reader.refuse(&file.origin, "token_file", error.to_string());
            }
            file.value
        });
        let data_dir = reader.directory("data_dir").value;
        let insecure = reader.switch("insecure", false).value;
        let listen = reader.listen("listen", Some("127.0.0.1:8090"), insecure, &[]);
        if !listen.value.ip().is_loopback() && !insecure {
            let what = "other machines could read the metrics, which have neither TLS nor tokens; \
                        listen on 127.0.0.1, or set relay.insecure = true";
            reader.refuse(&listen.origin, "listen", what);
        }
        let mut names = BTreeSet::new();
        let receivers = list(&mut reader, "receivers", RECEIVERS_MAX, |reader, key| {
            reader.tables(key, |reader| ReceiverConfig::read(reader, &mut names))
        });
        reader.finish();
        document.finish()?;
        let receivers = receivers.into_iter().flatten().collect();
        Ok(Self { store, trust, token_file, data_dir, listen: listen.value, receivers, log })
    }
}

impl ReceiverConfig {
    /// Returns `None` only after it has reported a problem.
    fn read(reader: &mut Reader<'_>, names: &mut BTreeSet<String>) -> Option<Self> {
        let Setting { value: name, origin } = reader.name("name", None);
        if !name.is_empty() && !names.insert(name.clone()) {
            reader.refuse(&origin, "name", format!("{name:?} is the name of another receiver"));
        }
        let given = |text: Setting<String>| (!text.value.is_empty()).then_some(text);
        let url = given(reader.text("url", None)).and_then(|text| url(reader, "url", &text));
        let trust = trust(reader, url.as_slice());
        // The message leaves out the path, because it may be the secret by mistake.
        let keys = given(reader.text("secret_file", None)).and_then(|file| {
            let refuse =
                |why| reader.refuse(&file.origin, "secret_file", format!("the file {why}"));
            read_keys(file.value.as_ref()).map_err(refuse).ok()
        });
        let mode = Mode::read(reader);
        let [kinds, skip] = ["kinds", "skip"].map(|key| {
            let texts = reader.texts_if_given(key).map(|texts| texts.value).unwrap_or_default();
            if let Some(first) = texts.first().filter(|_| mode != Mode::Changes) {
                reader.refuse(&first.origin, key, "has no effect in the stock mode; remove it");
            }
            texts
        });
        for id in skip.iter().filter(|id| !id.value.starts_with("msg_")) {
            reader.refuse(&id.origin, "skip", "must have ids of messages, which begin with msg_");
        }
        let kinds = kinds.into_iter().map(|kind| kind.value).collect();
        let skip = skip.into_iter().map(|id| id.value).collect();
        let timeout =
            Duration::from_millis(reader.millis("timeout_ms", TIMEOUT, 1..=600_000).value);
        Some(Self { name, url: url?, trust, keys: keys?, kinds, timeout, mode, skip })
    }
}

/// Reads an array of 1 to `count_max` elements.
fn list<T>(
    reader: &mut Reader<'_>,
    key: &'static str,
    count_max: usize,
    read: impl FnOnce(&mut Reader<'_>, &'static str) -> Setting<Vec<T>>,
) -> Vec<T> {
    let problems_before = reader.problem_count();
    let Setting { value, origin } = read(reader, key);
    let count = value.len();
    if reader.problem_count() == problems_before && !(1..=count_max).contains(&count) {
        reader.refuse(&origin, key, format!("must have 1 to {count_max} elements, not {count}"));
    }
    value
}

fn url(reader: &mut Reader<'_>, key: &str, text: &Setting<String>) -> Option<Url> {
    let url = Url::parse(&text.value).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    if url.is_none() {
        reader.refuse(&text.origin, key, "must be a URL that begins with https:// or http://");
    }
    url
}

/// The authorities in `ca_file`, or else the system's.
fn trust(reader: &mut Reader<'_>, urls: &[Url]) -> Trust {
    let Some(file) = reader.file_if_given("ca_file") else { return Trust::default() };
    if urls.iter().any(|url| url.scheme() == "http") {
        let what = "is given, but http:// is not encrypted; use https://";
        reader.refuse(&file.origin, "ca_file", what);
    }
    let refuse = |error| reader.refuse(&file.origin, "ca_file", format!("{error}"));
    Trust::from_file(&file.value).map_err(refuse).unwrap_or_default()
}

fn read_keys(file: &Path) -> Result<Vec<hmac::Key>, String> {
    let key = |secret: &str| {
        let bytes = BASE64_STANDARD.decode(secret.strip_prefix(SECRET_PREFIX)?).ok()?;
        SECRET_BYTES.contains(&bytes.len()).then(|| hmac::Key::new(hmac::HMAC_SHA256, &bytes))
    };
    let keys: Option<Vec<_>> = read_text(file)?.split_whitespace().map(key).collect();
    keys.filter(|keys| (1..=SECRETS_MAX).contains(&keys.len())).ok_or_else(|| {
        format!(
            "must have 1 to {SECRETS_MAX} lines, each {SECRET_PREFIX} and {} to {} bytes in \
             base64; make one with: echo {SECRET_PREFIX}$(head -c 32 /dev/urandom | base64)",
            SECRET_BYTES.start(),
            SECRET_BYTES.end()
        )
    })
}
