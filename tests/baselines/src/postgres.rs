//! PostgreSQL: a primary and two streaming standbys. A commit is confirmed after any one standby
//! has synced it to its disk.
//!
//! A purchase is one statement in one round trip: it decrements the stock if there is any and
//! inserts the order, whose idempotency key is unique. Each connection prepares its statement once.

mod channel;
mod checkout;
mod tls;
mod unit_rows;

use std::{
    cell::Cell,
    fs,
    os::unix::fs::{PermissionsExt, chown},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use pygmy_bench::{Fault, Items, Kind, Operation, STOCK, Session, Target};
use pygmy_harness::ports::free_ports;
use rustix::process::Signal;
use tokio::task::AbortHandle;
use tokio_postgres::{Client, Config, NoTls, Statement, config::SslMode};

pub(crate) use self::channel::PostgresChannel;
use crate::{
    credentials::{CERTIFICATE, Credentials, KEY, write_private},
    measured::within,
    phase::Instance,
    process::{self, Process, User, is_root},
};

const STANDBYS: usize = 2;
/// The account for the servers if this process runs as root, because PostgreSQL refuses to.
const USER: &str = "postgres";
/// The role and the database.
const ROLE: &str = "postgres";
const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

const SCHEMA: &str = "
    CREATE TABLE item (
        id bigint PRIMARY KEY, title text NOT NULL, topic text NOT NULL,
        price_cents bigint NOT NULL, stock bigint NOT NULL CHECK (stock >= 0));
    CREATE TABLE orders (
        id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, idempotency_key text NOT NULL UNIQUE,
        item bigint NOT NULL, title text NOT NULL, quantity bigint NOT NULL,
        unit_price_cents bigint NOT NULL, placed_at timestamptz NOT NULL DEFAULT now());";
const GET: &str = "SELECT title, topic, price_cents, stock FROM item WHERE id = $1";
const PUT: &str = "
    INSERT INTO item (id, title, topic, price_cents, stock) VALUES ($1, $2, $3, $4, $5)
    ON CONFLICT (id) DO UPDATE SET title = excluded.title, topic = excluded.topic,
        price_cents = excluded.price_cents, stock = excluded.stock";
const BUY: &str = "
    WITH sold AS (
        UPDATE item SET stock = stock - 1 WHERE id = $1 AND stock > 0
        RETURNING id, title, price_cents)
    INSERT INTO orders (idempotency_key, item, title, quantity, unit_price_cents)
    SELECT $2, id, title, 1, price_cents FROM sold
    RETURNING id";

/// The addresses, the number of connections, and the settings of durability. The latter are the
/// defaults, and are repeated here because the comparison depends on them.
const SETTINGS: &str = "\
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 400
fsync = on
full_page_writes = on
synchronous_commit = on
";

/// Refuses connections without TLS or without the password, also those of the standbys.
const ACCESS: &str = "hostssl all,replication all 127.0.0.1/32 scram-sha-256\n";

/// A running primary with its standbys.
pub(crate) struct Postgres {
    primary: Process,
    standbys: Vec<Process>,
    /// The items of the carts.
    items: Items,
    /// Whether the hot item gets a row for each free unit.
    pub(crate) has_unit_rows: bool,
    pub(crate) version: String,
    pub(crate) target: PostgresTarget,
}

impl Postgres {
    /// Starts the servers with the tables of an instance. Only the old store has the `old_orders`.
    pub(crate) async fn start(
        directory: &Path,
        instance: Instance,
        old_orders: u64,
        items: Items,
        timeout: Duration,
    ) -> Result<Self> {
        let programs = programs().context(
            "PostgreSQL is not installed; on Debian: apt-get install --no-install-recommends \
             postgresql",
        )?;
        let user = account(directory)?;
        let user = user.as_ref();
        let ports = free_ports(1 + STANDBYS)?;
        let run = async |program: &str, args: &[&str]| {
            let args: Vec<_> = args.iter().map(|arg| (*arg).to_owned()).collect();
            process::run(&programs.join(program), &args, user).await
        };
        let output = run("postgres", &["--version"]).await?;
        let output = String::from_utf8_lossy(&output.stdout).into_owned();
        let version = output.trim().trim_start_matches("postgres (PostgreSQL) ").to_owned();

        let home = directory.join("primary");
        let path = home.display().to_string();
        // Single operations need no password, as with the other stores. The locale C avoids the
        // cost of collation.
        let init = ["-D", &path, "-U", ROLE, "-A", "trust", "-E", "UTF8", "--locale=C", "-N"];
        let (mut credentials, mut login) = (None, String::new());
        if instance == Instance::Operations {
            run("initdb", &init).await?;
        } else {
            let password = &credentials.insert(Credentials::create(directory, user)?).password;
            let file = directory.join("password");
            write_private(&file, password, user)?;
            run("initdb", &[&init[..], &["--pwfile", &file.display().to_string()]].concat())
                .await?;
            write_private(&home.join("pg_hba.conf"), ACCESS, user)?;
            let [certificate, key] = [CERTIFICATE, KEY].map(|name| directory.join(name));
            let (certificate, key) = (certificate.display(), key.display());
            let files = format!("ssl_cert_file = '{certificate}'\nssl_key_file = '{key}'\n");
            append(&home.join("postgresql.conf"), &(files + checkout::SETTINGS))?;
            login = format!(" sslmode=verify-ca sslrootcert={certificate} password={password}");
        }
        append(&home.join("postgresql.conf"), SETTINGS)?;
        let start = |name: &str, home: &Path, port: u16| {
            let args = ["-D".into(), home.display().to_string(), "-p".into(), port.to_string()];
            let log = directory.join(format!("{name}.log"));
            Process::start(
                &format!("PostgreSQL's {name}"),
                &programs.join("postgres"),
                &args,
                user,
                &log,
            )
        };
        let mut primary = start("primary", &home, ports[0])?;
        let admin = await_connection(ports[0], credentials.as_ref(), &mut primary).await?;
        match instance {
            Instance::Operations => admin.client.batch_execute(SCHEMA).await?,
            Instance::Checkouts => admin.client.batch_execute(checkout::SCHEMA).await?,
            Instance::OldChannel => channel::create(&admin.client, items, old_orders).await?,
            Instance::NewChannel | Instance::Branches => {
                channel::create(&admin.client, items, 0).await?
            }
        }
        if instance != Instance::Operations {
            admin.client.batch_execute(unit_rows::SCHEMA).await?;
        }

        let mut standbys = Vec::new();
        for (number, port) in (1..).zip(&ports[1..]) {
            let name = format!("standby{number}");
            let home = directory.join(&name);
            let path = home.display().to_string();
            let source = format!(
                "host=127.0.0.1 port={} user={ROLE} application_name={name}{login}",
                ports[0]
            );
            let copy = ["-d", &source, "-D", &path, "-R", "-X", "stream", "-c", "fast", "-N"];
            // Without a slot, the checkpoint of the next copy can remove WAL that this one needs.
            run("pg_basebackup", &[&copy[..], &["-C", "-S", &name]].concat()).await?;
            // This later entry replaces the one of `pg_basebackup`, and sets the standby's name.
            let info = format!("primary_conninfo = '{source}'\n");
            append(&home.join("postgresql.auto.conf"), &info)?;
            standbys.push(start(&name, &home, *port)?);
        }
        for (standby, port) in standbys.iter_mut().zip(&ports[1..]) {
            await_connection(*port, credentials.as_ref(), standby).await?;
        }
        let names: Vec<_> = (1..=STANDBYS).map(|number| format!("standby{number}")).collect();
        let any = format!("ANY 1 ({})", names.join(", "));
        admin
            .client
            .batch_execute(&format!("ALTER SYSTEM SET synchronous_standby_names = '{any}'"))
            .await?;
        admin.client.batch_execute("SELECT pg_reload_conf()").await?;
        await_quorum(&admin.client).await?;
        let (run, sessions) = (rand::random(), Cell::new(0));
        let target = PostgresTarget { ports, credentials, timeout, run, sessions };
        Ok(Self { primary, standbys, items, has_unit_rows: false, version, target })
    }

    /// A further connection to the primary.
    async fn admin(&self) -> Result<Connection> {
        Connection::open(self.target.ports[0], self.target.credentials.as_ref()).await
    }

    pub(crate) async fn stop(self) -> Result<()> {
        // The primary stops first, so that no commit waits for a stopped standby. SIGINT closes
        // open sessions.
        self.primary.stop(Signal::INT).await?;
        for standby in self.standbys {
            standby.stop(Signal::INT).await?;
        }
        Ok(())
    }
}

/// Finds the directory with the programs of the newest installed version.
fn programs() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let newest = versions
        .filter_map(|entry| {
            let version: u32 = entry.file_name().to_str()?.parse().ok()?;
            let programs = entry.path().join("bin");
            programs.join("initdb").is_file().then_some((version, programs))
        })
        .max()
        .map(|(_, programs)| programs);
    newest.or_else(|| Some(process::find("initdb")?.parent()?.to_owned()))
}

/// Returns the account for the servers, and makes it the owner of the directory. `None` for the
/// current account.
fn account(directory: &Path) -> Result<Option<User>> {
    if !is_root() {
        return Ok(None);
    }
    let user = User::named(USER).with_context(|| {
        format!("PostgreSQL cannot run as root, and the account {USER} does not exist")
    })?;
    chown(directory, Some(user.id), Some(user.group))
        .with_context(|| format!("cannot change the owner of {} to {USER}", directory.display()))?;
    // The account needs search permission on all parent directories.
    for parent in directory.ancestors().skip(1).filter(|path| path.parent().is_some()) {
        let mode = fs::metadata(parent)?.permissions().mode();
        if mode & 0o001 == 0 {
            bail!(
                "the account {USER} has no permission to enter {}; choose another directory with \
                 --dir, or run this program as another user than root",
                parent.display()
            );
        }
    }
    Ok(Some(user))
}

fn append(file: &Path, text: &str) -> Result<()> {
    let old =
        fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    fs::write(file, old + text).with_context(|| format!("cannot write {}", file.display()))
}

async fn await_connection(
    port: u16,
    credentials: Option<&Credentials>,
    process: &mut Process,
) -> Result<Connection> {
    process
        .until("accepts connections", async |_| Connection::open(port, credentials).await.ok())
        .await
}

/// Waits until the standbys are part of the quorum for commits.
async fn await_quorum(admin: &Client) -> Result<()> {
    let deadline = Instant::now() + START_TIMEOUT;
    let query = "SELECT count(*) FROM pg_stat_replication
        WHERE state = 'streaming' AND sync_state = 'quorum'";
    let all = i64::try_from(STANDBYS)?;
    while admin.query_one(query, &[]).await?.get::<_, i64>(0) < all {
        if Instant::now() > deadline {
            bail!("the standbys of PostgreSQL do not replicate; see their logs");
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// A connection with the task that drives it.
struct Connection {
    client: Client,
    driver: AbortHandle,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Connection {
    async fn open(port: u16, credentials: Option<&Credentials>) -> Result<Self> {
        let mut config = Config::new();
        // A stream with TLS is established before the client gets it.
        config.host("127.0.0.1").port(port).user(ROLE).dbname(ROLE).ssl_mode(SslMode::Disable);
        Ok(match credentials {
            Some(credentials) => {
                let stream = tls::connect(credentials, port).await?;
                Self::driven(
                    config.password(&credentials.password).connect_raw(stream, NoTls).await?,
                )
            }
            None => Self::driven(config.connect(NoTls).await?),
        })
    }

    fn driven((client, driver): (Client, impl Future + 'static)) -> Self {
        // The client reports the error of the driver for its statement.
        let driver = tokio::task::spawn_local(async move { drop(driver.await) });
        Self { client, driver: driver.abort_handle() }
    }
}

pub(crate) struct PostgresTarget {
    /// The port of the primary, followed by those of the standbys.
    ports: Vec<u16>,
    credentials: Option<Credentials>,
    timeout: Duration,
    run: u64,
    sessions: Cell<u64>,
}

impl Target for PostgresTarget {
    type Session = PostgresSession;

    fn session(&self, client: u32) -> PostgresSession {
        self.sessions.set(self.sessions.get() + 1);
        PostgresSession {
            primary: self.ports[0],
            standby: self.ports[1 + client as usize % STANDBYS],
            credentials: self.credentials.clone(),
            open: None,
            timeout: self.timeout,
            key_prefix: format!("bench-{:016x}-{}", self.run, self.sessions.get()),
        }
    }
}

/// A client with one connection and a prepared statement for its kind of operation.
pub(crate) struct PostgresSession {
    primary: u16,
    standby: u16,
    credentials: Option<Credentials>,
    open: Option<(Kind, Connection, Statement)>,
    timeout: Duration,
    /// The prefix of its idempotency keys.
    key_prefix: String,
}

impl Session for PostgresSession {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let result = within(self.timeout, self.execute(operation)).await;
        if result.as_ref().is_err_and(|fault| fault.is_outage) {
            self.open = None;
        }
        result
    }
}

impl PostgresSession {
    async fn execute(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        let kind = operation.kind;
        if self.open.as_ref().is_none_or(|(open, ..)| *open != kind) {
            let (port, text) = match kind {
                Kind::Get => (self.primary, GET),
                Kind::GetStale | Kind::GetSession => (self.standby, GET),
                Kind::Put => (self.primary, PUT),
                Kind::Buy => (self.primary, BUY),
                Kind::Batch => {
                    return Err(Fault::refusal(
                        "unsupported",
                        "batches are not measured with PostgreSQL",
                    ));
                }
            };
            let connection =
                Connection::open(port, self.credentials.as_ref()).await.map_err(fault)?;
            let statement = connection.client.prepare(text).await.map_err(fault)?;
            self.open = Some((kind, connection, statement));
        }
        let Some((_, Connection { client, .. }, statement)) = &self.open else {
            return Err(Fault::outage("no connection", "the connection was closed"));
        };
        let item = signed(operation.item());
        let changed = match kind {
            Kind::Put => {
                let title = format!("Benchmark item {item}");
                let cents = signed(operation.number % 10_000);
                let stock = signed(STOCK);
                client.execute(statement, &[&item, &title, &"Benchmark", &cents, &stock]).await
            }
            Kind::Buy => {
                let key = format!("{}-{}", self.key_prefix, operation.number);
                client.query(statement, &[&item, &key]).await.map(|rows| rows.len() as u64)
            }
            Kind::Get | Kind::GetStale | Kind::GetSession | Kind::Batch => {
                client.query(statement, &[&item]).await.map(|rows| rows.len() as u64)
            }
        };
        match changed {
            Ok(1..) => Ok(()),
            Ok(0) => Err(Fault::refusal("no row", "the item does not exist or is out of stock")),
            Err(error) => Err(fault(error)),
        }
    }
}

fn signed(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn fault(error: impl Into<anyhow::Error>) -> Fault {
    let error = error.into();
    match error.downcast_ref().and_then(tokio_postgres::Error::as_db_error) {
        Some(error) => Fault::refusal(format!("sql {}", error.code().code()), error.message()),
        None => Fault::outage("connection lost", format!("{error:#}")),
    }
}
