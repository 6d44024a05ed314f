//! A node or facade in the background, with its data, log and pid file in `run/<name>/`.

use std::{
    fs::{self, File},
    io,
    net::TcpListener,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};

use super::process_table;
use crate::{
    cli::{CommandError, no},
    partial_file::cannot,
};

pub(super) const FACADE: &str = "facade";
const TOKEN_VARIABLE: &str = "PYGMY_FACADE_TOKEN_FILE";
const LISTEN_VARIABLE: &str = "PYGMY_FACADE_LISTEN";
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a process may take to end after a signal.
pub(super) const STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// A longer log is rotated at the next start.
const LOG_BYTES_MAX: u64 = 16 << 20;
const LOG_LINES_SHOWN: usize = 15;

/// A configured process. It has the name of its configuration file.
#[derive(Clone)]
pub(super) struct Process {
    pub(super) root: PathBuf,
    pub(super) profile: &'static str,
    pub(super) name: String,
}

impl Process {
    pub(super) fn is_facade(&self) -> bool {
        self.name == FACADE
    }

    pub(super) fn directory(&self) -> PathBuf {
        self.root.strip_prefix(".").unwrap_or(&self.root).join("run").join(&self.name)
    }

    pub(super) fn log(&self) -> PathBuf {
        self.directory().join("log")
    }

    /// While this file exists, the node joins the others and does not bootstrap a cluster.
    pub(super) fn join_marker(&self) -> PathBuf {
        self.directory().join("join")
    }

    pub(super) fn mark_as_joining(&self) -> Result<(), CommandError> {
        self.write_marker(&self.join_marker(), "")
    }

    fn write_marker(&self, marker: &Path, text: &str) -> Result<(), CommandError> {
        let created = fs::create_dir_all(self.directory()).and_then(|()| fs::write(marker, text));
        Ok(created.map_err(|error| cannot("create", marker, &error))?)
    }

    /// Has the address that `up --port` has given a facade, in place of that in its configuration.
    fn listen_marker(&self) -> PathBuf {
        self.directory().join("listen")
    }

    fn chosen_address(&self) -> Option<String> {
        fs::read_to_string(self.listen_marker()).ok()
    }

    /// Gives a facade another port from its next start on.
    pub(super) fn choose_port(&self, port: u16, down: &str) -> Result<(), CommandError> {
        let now = self.address()?;
        let wanted = format!("{}:{port}", now.rsplit_once(':').map_or("", |(host, _)| host));
        if wanted != now && self.is_running() {
            return Err(no(format!("the store is running at {now}. Stop it first: {down}")));
        }
        self.write_marker(&self.listen_marker(), &wanted)
    }

    /// While this file exists, the process belongs to the book store of `up --example`.
    fn book_store_marker(&self) -> PathBuf {
        self.directory().join("book-store")
    }

    pub(super) fn mark_as_book_store(&self) -> Result<(), CommandError> {
        self.write_marker(&self.book_store_marker(), "")
    }

    /// The variables that switch on the legacy writes of a book store, unless the operator has
    /// decided otherwise.
    fn book_store_variables(&self) -> Vec<String> {
        let Some(file) = self.settings().ok().filter(|_| self.book_store_marker().exists()) else {
            return Vec::new();
        };
        let is_in_file = |key: &str| file.get("api").is_some_and(|api| api.get(key).is_some());
        ["legacy_get_buy", "legacy_restock"]
            .into_iter()
            .filter(|key| !self.is_facade() && !is_in_file(key))
            .map(|key| format!("PYGMY_API_{}", key.to_ascii_uppercase()))
            .filter(|name| std::env::var_os(name).is_none())
            .collect()
    }

    pub(super) fn config(&self) -> String {
        format!("config/{}/{}.toml", self.profile, self.name)
    }

    /// The end of its command line.
    fn arguments(&self) -> [String; 2] {
        ["--config".into(), self.config()]
    }

    fn settings(&self) -> Result<toml::Table, CommandError> {
        let path = self.root.join(self.config());
        let table =
            fs::read_to_string(&path).and_then(|text| text.parse().map_err(io::Error::other));
        Ok(table.map_err(|error| cannot("read", &path, &error))?)
    }

    /// The data directory in its file. A relative one is below `root`.
    pub(super) fn data_dir(&self) -> Option<PathBuf> {
        Some(self.settings().ok()?.get("node")?.get("data_dir")?.as_str()?.into())
    }

    pub(super) fn has_data(&self) -> bool {
        self.data_dir().is_some_and(|path| self.root.join(path).exists())
    }

    /// Its `listen` addresses, that of the REST interface first.
    fn addresses(&self) -> Result<Vec<String>, CommandError> {
        if let Some(address) = self.chosen_address() {
            return Ok(vec![address]);
        }
        let table = self.settings()?;
        let listen = |section| Some(table.get(section)?.get("listen")?.as_str()?.to_owned());
        Ok(["facade", "api", "peer"].into_iter().filter_map(listen).collect())
    }

    fn address(&self) -> Result<String, CommandError> {
        let first = self.addresses()?.into_iter().next();
        first.ok_or_else(|| no(format!("{} has no key listen; add it", self.config())))
    }

    pub(super) fn url(&self) -> Result<String, CommandError> {
        Ok(format!("http://{}", self.address()?))
    }

    /// Its pid, if it runs. The command line and the working directory must match, because another
    /// process may have the recorded pid by now.
    pub(super) fn pid(&self) -> Option<Pid> {
        let pid: u32 =
            fs::read_to_string(self.directory().join("pid")).ok()?.trim().parse().ok()?;
        let pid = Pid::from_raw(pid.try_into().ok()?)?;
        let matches = process_table::has_arguments(pid, &self.arguments())
            && process_table::working_directory(pid)? == self.root.canonicalize().ok()?;
        matches.then_some(pid)
    }

    pub(super) fn is_running(&self) -> bool {
        self.pid().is_some()
    }

    /// Fails if one of its addresses is in use.
    pub(super) fn check_addresses(&self) -> Result<(), CommandError> {
        let in_use = |address: &String| {
            TcpListener::bind(address).is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
        };
        let Some(address) = self.addresses()?.into_iter().find(in_use) else { return Ok(()) };
        let other_way = match self.is_facade() {
            true => "choose another port with `pygmy up --port`".to_owned(),
            false => format!("change {}", self.root.join(self.config()).display()),
        };
        Err(no(format!(
            "cannot start {}: another program uses {address}. Stop that program (`ss -ltnp` shows \
             it), or {other_way}",
            self.name,
        )))
    }

    pub(super) fn start(&self) -> io::Result<Child> {
        fs::create_dir_all(self.directory())?;
        if fs::metadata(self.log()).is_ok_and(|log| log.len() > LOG_BYTES_MAX) {
            fs::rename(self.log(), self.log().with_extension("old"))?;
        }
        let log = File::options().append(true).create(true).open(self.log())?;
        let token = self
            .facade_token()
            .canonicalize()
            .ok()
            .filter(|_| self.is_facade() && !self.has_own_token());
        let mut child = Command::new(std::env::current_exe()?)
            .arg(if self.is_facade() { "facade" } else { "serve" })
            .args(self.join_marker().exists().then_some("--join"))
            .args(self.arguments())
            .envs(self.chosen_address().map(|address| (LISTEN_VARIABLE, address)))
            .envs(token.map(|file| (TOKEN_VARIABLE, file)))
            .envs(self.book_store_variables().into_iter().map(|name| (name, "true")))
            .current_dir(&self.root)
            // Outside the group of this process, it receives no Ctrl-C of the terminal.
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        if let Err(error) = fs::write(self.directory().join("pid"), format!("{}\n", child.id())) {
            // No command could stop it later.
            child.kill()?;
            return Err(error);
        }
        Ok(child)
    }

    /// Sends a signal, and returns whether the process has ended within [`STOP_TIMEOUT`].
    pub(super) async fn end(&self, signal: Signal) -> bool {
        let Some(pid) = self.pid() else { return true };
        // The wait shows a failure.
        let _ = kill_process(pid, signal);
        let began = Instant::now();
        while process_table::is_alive(pid) {
            if began.elapsed() > STOP_TIMEOUT {
                return false;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        // A file that stays is harmless: see `pid`.
        let _ = fs::remove_file(self.directory().join("pid"));
        true
    }

    /// The last lines of its log, indented.
    pub(super) fn end_of_log(&self) -> String {
        let log = fs::read(self.log()).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let skipped = log.lines().count().saturating_sub(LOG_LINES_SHOWN);
        log.lines().skip(skipped).map(|line| format!("    {line}\n")).collect()
    }

    /// The file of the token that `up` makes for the facade of this cluster.
    pub(super) fn facade_token(&self) -> PathBuf {
        self.directory().with_file_name(FACADE).join("token")
    }

    /// Whether the user has given this facade a token.
    pub(super) fn has_own_token(&self) -> bool {
        let is_set = |table: toml::Table| {
            table.get(FACADE).is_some_and(|keys| keys.get("token_file").is_some())
        };
        std::env::var_os(TOKEN_VARIABLE).is_some() || self.settings().is_ok_and(is_set)
    }
}
