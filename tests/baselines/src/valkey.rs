//! Valkey: a primary and two replicas, with TLS and a password. Each of them syncs its append-only
//! file for every write.

mod channel;
mod connection;

use std::{cell::Cell, fs, path::Path, rc::Rc, time::Duration};

use anyhow::{Context, Result};
use pygmy_bench::Items;
use pygmy_harness::ports::free_ports;
use rustix::process::Signal;

use self::connection::Connection;
use crate::{
    credentials::{CERTIFICATE, Credentials, KEY, write_private},
    process::{self, Process},
};

const REPLICAS: usize = 2;

/// No snapshot and no rewrite of the file is forced, as no checkpoint is in PostgreSQL. A replica
/// gets its first copy without a delay.
const SETTINGS: &str = "\
bind 127.0.0.1
port 0
tls-replication yes
tls-auth-clients no
appendonly yes
appendfsync always
save \"\"
auto-aof-rewrite-min-size 4gb
repl-diskless-sync-delay 0
";

/// A running primary with its replicas, and the items for channel orders.
pub(crate) struct Valkey {
    primary: Process,
    replicas: Vec<Process>,
    /// The port of the primary.
    port: u16,
    credentials: Credentials,
    items: Items,
    /// The timeout of one operation.
    timeout: Duration,
    /// Counts the sessions, so that each has other carts.
    sessions: Cell<u64>,
    /// Counts the sessions that have not ended.
    open_sessions: Rc<Cell<u32>>,
    pub(crate) version: String,
}

impl Valkey {
    pub(crate) async fn start(directory: &Path, items: Items, timeout: Duration) -> Result<Self> {
        let program = process::find("valkey-server")
            .context("valkey-server is not in the PATH; scripts/measure/bench.sh installs it")?;
        let directory = directory.canonicalize()?;
        let credentials = Credentials::create(&directory, None)?;
        let ports = free_ports(1 + REPLICAS)?;
        let start = |name: &str, port: u16, role: &str| {
            let home = directory.join(name);
            fs::create_dir(&home).with_context(|| format!("cannot create {}", home.display()))?;
            let (certificate, key) = (directory.join(CERTIFICATE), directory.join(KEY));
            let password = &credentials.password;
            let settings = format!(
                "{SETTINGS}dir {home:?}\ntls-port {port}\ntls-cert-file {certificate:?}\n\
                 tls-ca-cert-file {certificate:?}\ntls-key-file {key:?}\n\
                 requirepass {password}\nprimaryauth {password}\n{role}\n"
            );
            let file = home.join("valkey.conf");
            write_private(&file, &settings, None)?;
            let (args, log) = ([file.display().to_string()], home.with_extension("log"));
            Process::start(&format!("Valkey's {name}"), &program, &args, None, &log)
        };
        let port = ports[0];
        let mut primary = start("primary", port, "")?;
        let open = async |_: &str| Connection::open(port, &credentials).await.ok();
        let mut admin = primary.until("accepts connections", open).await?;
        let version = admin.info("valkey_version").await?;
        channel::create(&mut admin, items).await?;

        let (mut replicas, role) = (Vec::new(), format!("replicaof 127.0.0.1 {port}"));
        for (number, &port) in (1..).zip(&ports[1..]) {
            let mut replica = start(&format!("replica{number}"), port, &role)?;
            let is_ready = async |_: &str| is_replicating(port, &credentials).await;
            replica.until("replicates into its append-only file", is_ready).await?;
            replicas.push(replica);
        }
        let (sessions, open_sessions) = Default::default();
        Ok(Self {
            primary,
            replicas,
            port,
            credentials,
            items,
            timeout,
            sessions,
            open_sessions,
            version,
        })
    }

    pub(crate) async fn stop(self) -> Result<()> {
        // The primary stops first, because its shutdown waits for the replicas.
        self.primary.stop(Signal::TERM).await?;
        for replica in self.replicas {
            replica.stop(Signal::TERM).await?;
        }
        Ok(())
    }
}

/// After its first copy, a replica writes a new append-only file, and confirms no sync meanwhile.
async fn is_replicating(port: u16, credentials: &Credentials) -> Option<()> {
    let mut replica = Connection::open(port, credentials).await.ok()?;
    let wanted = [
        ("master_link_status", "up"),
        ("aof_enabled", "1"),
        ("aof_rewrite_scheduled", "0"),
        ("aof_rewrite_in_progress", "0"),
    ];
    for (field, value) in wanted {
        replica.info(field).await.ok().filter(|found| found == value)?;
    }
    Some(())
}
