//! A relay's files and process, and receivers that verify signatures with the library of the
//! Standard Webhooks project.

use std::{
    collections::{BTreeSet, VecDeque},
    fs,
    future::pending,
    sync::{Arc, Mutex},
    time::Instant,
};

use axum::{
    Router,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, StatusCode, Uri};
use pygmy_harness::{
    http::Http,
    ports::free_port,
    process::{Process, pygmy},
    until,
};
use serde_json::Value;
use standardwebhooks::Webhook;
use tempfile::TempDir;
use tokio::{
    net::TcpListener,
    sync::{RwLock, RwLockWriteGuard},
};

pub(super) const SECRETS: [&str; 2] =
    ["whsec_dGhlIGZpcnN0IHNlY3JldCBvZiB0ZXN0cw==", "whsec_dGhlIHNlY29uZCBzZWNyZXQgb2YgdGVzdHM="];

/// Serves until the test ends, and returns the URL.
pub(super) async fn serve(port: u16, app: Router) -> String {
    let listener = TcpListener::bind(("127.0.0.1", port)).await.unwrap();
    tokio::spawn(axum::serve(listener, app).into_future());
    format!("http://127.0.0.1:{port}")
}

#[derive(Debug, Clone)]
pub(super) struct Attempt {
    pub(super) id: String,
    pub(super) body: Value,
    pub(super) uri: Uri,
    pub(super) time: Instant,
    pub(super) is_refused: bool,
    is_signed: bool,
}

pub(super) struct Receiver {
    port: u16,
    attempts: Arc<Mutex<Vec<Attempt>>>,
    /// The next replies; `None` never answers. After them, each message is confirmed.
    script: Arc<Mutex<VecDeque<Option<Response>>>>,
    refused_text: Arc<Mutex<Option<&'static str>>>,
    gate: Arc<RwLock<()>>,
}

impl Receiver {
    /// A receiver that refuses connections until it listens.
    pub(super) fn dead() -> Self {
        let (attempts, script, refused_text, gate) = Default::default();
        Self { port: free_port(), attempts, script, refused_text, gate }
    }

    pub(super) async fn start() -> Self {
        Self::dead().listen().await
    }

    pub(super) async fn listen(self) -> Self {
        let (attempts, script) = (self.attempts.clone(), self.script.clone());
        let (refused_text, gate) = (self.refused_text.clone(), self.gate.clone());
        let receive = move |uri: Uri, headers: HeaderMap, body: String| async move {
            let verify = |secret| Webhook::new(secret).unwrap().verify(body.as_bytes(), &headers);
            let is_refused = refused_text.lock().unwrap().is_some_and(|text| body.contains(text));
            attempts.lock().unwrap().push(Attempt {
                id: headers["webhook-id"].to_str().unwrap().to_owned(),
                is_signed: SECRETS.into_iter().all(|secret| verify(secret).is_ok()),
                body: serde_json::from_str(&body).unwrap_or_default(),
                uri,
                time: Instant::now(),
                is_refused,
            });
            let next = script.lock().unwrap().pop_front();
            drop(gate.read().await);
            match next {
                None if is_refused => StatusCode::UNPROCESSABLE_ENTITY.into_response(),
                None => ().into_response(),
                Some(Some(reply)) => reply,
                Some(None) => pending().await,
            }
        };
        serve(self.port, Router::new().fallback(receive)).await;
        self
    }

    pub(super) fn then(&self, reply: impl IntoResponse) -> &Self {
        self.script.lock().unwrap().push_back(Some(reply.into_response()));
        self
    }

    pub(super) fn then_hang(&self) -> &Self {
        self.script.lock().unwrap().push_back(None);
        self
    }

    /// Refuses each message that has this text.
    pub(super) fn refuse(&self, text: Option<&'static str>) {
        *self.refused_text.lock().unwrap() = text;
    }

    /// Delays all replies until the guard is dropped.
    pub(super) async fn hold(&self) -> RwLockWriteGuard<'_, ()> {
        self.gate.write().await
    }

    pub(super) fn attempts(&self) -> Vec<Attempt> {
        let attempts = self.attempts.lock().unwrap().clone();
        assert!(attempts.iter().all(|attempt| attempt.is_signed), "a signature is wrong");
        attempts
    }

    /// Waits for this number of different ids, and returns the first attempt of each.
    pub(super) async fn messages(&self, count: usize) -> Vec<Attempt> {
        until(&format!("{count} messages have arrived"), async || {
            let (mut first, mut ids) = (self.attempts(), BTreeSet::new());
            first.retain(|attempt| ids.insert(attempt.id.clone()));
            (first.len() >= count).then_some(first)
        })
        .await
    }
}

pub(super) struct Relay {
    directory: TempDir,
    port: u16,
    names: Vec<&'static str>,
    http: Http,
}

impl Relay {
    /// `keys` are further keys of `[relay]`.
    pub(super) fn new(store: &[String], keys: &str) -> Self {
        let (directory, port) = (tempfile::tempdir().unwrap(), free_port());
        let relay = Self { directory, port, names: Vec::new(), http: Http::new() };
        let data = relay.file("data");
        let text = format!(
            "[relay]\nstore = {store:?}\ndata_dir = '{data}'\nlisten = '127.0.0.1:{port}'\n{keys}\n"
        );
        fs::write(relay.file("relay.toml"), text).unwrap();
        fs::write(relay.file("secret"), SECRETS.join("\n")).unwrap();
        relay
    }

    pub(super) fn with(self, name: &'static str, receiver: &Receiver, keys: &str) -> Self {
        self.with_url(name, &format!("http://127.0.0.1:{}/hook?key=hidden", receiver.port), keys)
    }

    pub(super) fn with_url(mut self, name: &'static str, url: &str, keys: &str) -> Self {
        let (file, secret) = (self.file("relay.toml"), self.file("secret"));
        let table = format!(
            "[[relay.receivers]]\nname = '{name}'\nurl = '{url}'\nsecret_file = '{secret}'\n\
             {keys}\n"
        );
        fs::write(&file, self.read("relay.toml") + &table).unwrap();
        self.names.push(name);
        self
    }

    pub(super) fn file(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.file(name)).unwrap_or_default()
    }

    pub(super) fn spawn(&self) -> Process {
        Process::start(["relay", "--config", &self.file("relay.toml")], self.file("log").as_ref())
    }

    /// Lets each receiver of changes begin now, unless it has a position.
    async fn set_missing_positions(&self) {
        let saved = self.read("data/positions.json");
        for name in self.names.iter().filter(|name| !saved.contains(&format!("{name:?}"))) {
            self.expect(&["--set-position", &format!("{name}=now")], 0, "").await;
        }
    }

    /// Starts a relay without receivers of stock, and waits until it shows each position.
    pub(super) async fn start(&self) -> Process {
        self.set_missing_positions().await;
        let process = self.spawn();
        for name in &self.names {
            self.await_gauge("position", name, |_| true).await;
        }
        process
    }

    /// Runs the command with flags, and checks its exit code and output.
    pub(super) async fn expect(&self, flags: &[&str], code: i32, part: &str) -> String {
        let output =
            pygmy(&[&["relay", "--config", &self.file("relay.toml")], flags].concat()).await;
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.code() == Some(code) && text.contains(part), "{flags:?}: {text}");
        text
    }

    pub(super) async fn metrics(&self) -> Option<String> {
        Some(self.http.try_get(&format!("http://127.0.0.1:{}/metrics", self.port)).await?.body)
    }

    pub(super) async fn await_gauge(
        &self,
        gauge: &str,
        name: &str,
        fits: impl Fn(f64) -> bool,
    ) -> f64 {
        let series = format!("pygmy_relay_{gauge}{{receiver=\"{name}\"}} ");
        until(&format!("{series}has the expected value"), async || {
            let text = self.metrics().await?;
            let value = text.lines().find_map(|line| line.strip_prefix(&series))?.parse().unwrap();
            fits(value).then_some(value)
        })
        .await
    }

    /// Waits until a line of the log has all of these parts.
    pub(super) async fn await_log(&self, parts: &[&str]) {
        let fits = |line: &str| parts.iter().all(|part| line.contains(part));
        until(&format!("the log has {parts:?}"), async || {
            self.read("log").lines().any(fits).then_some(())
        })
        .await;
    }
}
