//! A Pygmy cluster as the guide deploys it: `pygmy cluster init`, two more members and a facade,
//! with TLS and tokens on every connection.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, anyhow};
use pygmy_bench::{Items, STOCK, Store, Target, prepare};
use pygmy_client::{
    Bearer, Client, OrderFilter, Timeouts, Trust,
    api::{CreateToken, Scope},
    request::{GetItems, GetStockPolicy, IssueToken, ListOrders, PutStockPolicy},
};
use pygmy_harness::ports::free_ports;
use rustix::process::Signal;

use crate::{
    checkout::{Books, Shop},
    cpu_time::Servers,
    process::{self, Process},
};

const NODES: [&str; 3] = ["node1", "node2", "node3"];
const FACADE: &str = "facade";

/// A running cluster with its facade.
#[derive(Debug)]
pub(crate) struct SecuredCluster {
    machines: Machines,
    pub(crate) items: Items,
    /// At the facade, with the scope `admin`.
    pub(crate) admin: Client,
    /// At the facade, with the token of a web shop.
    pub(crate) shop: Client,
    /// For creating the items.
    pub(crate) catalog: Store,
    pub(crate) checkouts: Store,
    /// Of one request.
    timeout: Duration,
    has_channel_items: bool,
}

/// A cluster that sells carts by other calls than those of its checkouts.
pub(crate) struct OtherSales<'a, T = Store>(pub(crate) &'a SecuredCluster, pub(crate) T);

/// The processes, each with its own directory.
#[derive(Debug)]
struct Machines {
    /// The arguments of env(1) that start the program.
    command: Vec<String>,
    directory: PathBuf,
    running: BTreeMap<String, Process>,
}

impl Machines {
    fn path(&self, name: &str, extension: &str) -> PathBuf {
        self.directory.join(name).with_extension(extension)
    }

    fn start(&mut self, name: &str, args: &[String]) -> Result<&mut Process> {
        let args = [&self.command, args].concat();
        let process = Process::start(name, Path::new("env"), &args, None, &self.path(name, "log"))?;
        Ok(self.running.entry(name.to_owned()).or_insert(process))
    }

    /// Runs `cluster init`, or `cluster join` with a line that it has printed. Returns the URL.
    fn set_up(&mut self, name: &str, line: Option<&str>) -> Result<(String, &mut Process)> {
        let (url, args) = self.set_up_args(name, line)?;
        Ok((url, self.start(name, &args)?))
    }

    /// Starts the first member. Returns its URL, and the lines with which the others join.
    async fn create(&mut self, backup: Option<&Path>) -> Result<(String, [String; 2])> {
        let Some(backup) = backup else {
            let (url, first) = self.set_up(NODES[0], None)?;
            let lines = async |log: &str| join_lines(log);
            return Ok((url, first.until("has printed the lines for joining", lines).await?));
        };
        let home = self.path(NODES[0], "");
        let command =
            [vec![format!("PYGMY_DIR={}", home.display())], self.command.clone()].concat();
        let run = async |args: &[String]| {
            let output = process::run(Path::new("env"), &[&command, args].concat(), None).await?;
            anyhow::Ok(String::from_utf8(output.stdout)?)
        };
        let (url, mut init) = self.set_up_args(NODES[0], None)?;
        init.push("--no-start".into());
        run(&init).await?;
        let config = format!("--config={}", home.join("node.toml").display());
        run(&["restore".into(), config.clone(), backup.display().to_string()]).await?;
        let line = async |flag| run(&["cluster", "join-token", flag].map(str::to_owned)).await.ok();
        let lines =
            async |_: &str| join_lines(&(line("--uses=2").await? + &line("--facade").await?));
        let first = self.start(NODES[0], &["serve".into(), config])?;
        Ok((url, first.until("has issued the lines for joining", lines).await?))
    }

    fn set_up_args(&self, name: &str, line: Option<&str>) -> Result<(String, Vec<String>)> {
        let ports = free_ports(2)?;
        let verb = if line.is_some() { "join" } else { "init" };
        let mut args = ["cluster", verb, "--address=127.0.0.1"].map(str::to_owned).to_vec();
        args.push(format!("--dir={}", self.path(name, "").display()));
        args.push(format!("--api=127.0.0.1:{}", ports[0]));
        args.extend((name != FACADE).then(|| format!("--peer=127.0.0.1:{}", ports[1])));
        if let Some(line) = line {
            let file = self.path(name, "token");
            fs::write(&file, line).with_context(|| format!("cannot write {}", file.display()))?;
            args.push(format!("--token-file={}", file.display()));
        }
        Ok((format!("https://127.0.0.1:{}", ports[0]), args))
    }
}

impl SecuredCluster {
    /// `prefix` has variables for each server, and then a command under which it runs.
    pub(crate) async fn start(
        prefix: Vec<String>,
        program: &Path,
        directory: &Path,
        backup: Option<&Path>,
        items: Items,
        timeout: Duration,
    ) -> Result<Self> {
        let program =
            program.canonicalize().with_context(|| format!("cannot find {}", program.display()))?;
        let directory = directory.canonicalize()?;
        let command = [prefix, vec![program.display().to_string()]].concat();
        let mut machines = Machines { command, directory, running: BTreeMap::new() };
        let (first_url, [member_line, facade_line]) = machines.create(backup).await?;
        let credentials = machines.path(NODES[0], "").join("node-credentials");
        let trust = Trust::from_file(credentials.join("ca.pem"))?;
        let token = Bearer::read(&credentials.join("token"))?;
        let client = |url: &str| {
            let client = Client::with_trust(url, Timeouts::default(), trust.clone());
            client.map(|client| client.with_token(token.clone()))
        };
        let first = client(&first_url)?;
        for (voters, name) in (2..).zip(&NODES[1..]) {
            let (_, node) = machines.set_up(name, Some(&member_line))?;
            node.until("is a voter", async |_| has_voters(&first, voters).await).await?;
        }
        let (url, facade) = machines.set_up(FACADE, Some(&facade_line))?;
        let admin = client(&url)?;
        facade.until("is ready", async |_| has_voters(&admin, NODES.len()).await).await?;

        let mut policy = admin.execute(GetStockPolicy::new()).await?;
        policy.commit_until_shipped = true;
        admin.execute(PutStockPolicy::new(&policy)).await?;
        let scopes = vec![Scope::Read, Scope::Order];
        let secret = admin.execute(IssueToken::new(&CreateToken::new("web", scopes))).await?.secret;
        let shop = client(&url)?.with_token(Bearer::new(&secret));
        let catalog = Store::at_client(&admin, timeout).await?;
        let checkouts = Store::at_client(&shop, timeout).await?.checkouts(items);
        Ok(Self {
            machines,
            items,
            admin,
            shop,
            catalog,
            checkouts,
            timeout,
            has_channel_items: false,
        })
    }

    pub(crate) async fn minimal_checkouts(&self) -> Result<OtherSales<'_>> {
        let store = Store::at_client(&self.shop, self.timeout).await?;
        Ok(OtherSales(self, store.checkouts(self.items).minimal_replies()))
    }

    /// The first call creates the items of the channel.
    pub(crate) async fn channel_orders(&mut self) -> Result<OtherSales<'_>> {
        if !std::mem::replace(&mut self.has_channel_items, true) {
            let catalog = Store::at_client(&self.admin, self.timeout).await?.channel_orders();
            let prepared = prepare(&catalog, self.items, |_| {}).await;
            prepared.map_err(|fault| anyhow!("cannot create the items: {}", fault.detail))?;
        }
        let store = Store::at_client(&self.shop, self.timeout).await?;
        Ok(OtherSales(self, store.checkouts(self.items).channel_orders()))
    }

    async fn leader(&self) -> Result<String> {
        self.admin.cluster_status().await?.leader.context("the cluster has no leader")
    }

    /// The process of the leader, with its name. Dropping it kills it.
    pub(crate) async fn take_leader(&mut self) -> Result<(String, Process)> {
        let name = self.leader().await?;
        self.machines.running.remove_entry(&name).context("the leader is not one of the nodes")
    }

    /// Starts a killed node, and waits until it has caught up.
    pub(crate) async fn restart(&mut self, name: &str) -> Result<()> {
        let config = self.machines.path(name, "").join("node.toml");
        let members = self.admin.cluster_status().await?.members;
        let member = members.iter().find(|member| member.name == name);
        let url = format!("https://{}", member.context("the node is not a member")?.api);
        let own = Client::with_trust(&url, Timeouts::default(), self.admin.trust().clone())?;
        let own = own.with_token(self.admin.token().cloned());
        let args = ["serve".to_owned(), format!("--config={}", config.display())];
        let has_caught_up = async |_: &str| {
            own.execute(GetStockPolicy::new()).await.ok()?;
            has_voters(&self.admin, NODES.len()).await
        };
        self.machines.start(name, &args)?.until("has caught up", has_caught_up).await
    }

    pub(crate) async fn stop(self) -> Result<()> {
        for process in self.machines.running.into_values() {
            process.stop(Signal::TERM).await?;
        }
        Ok(())
    }
}

/// The lines in the output of `pygmy cluster init`: for members, and for a facade.
fn join_lines(log: &str) -> Option<[String; 2]> {
    let lines = log.split_inclusive('\n').filter(|line| line.ends_with('\n'));
    let mut lines = lines.filter(|line| line.contains("PYGMY_JOIN_TOKEN=")).map(str::trim);
    Some([lines.next()?.to_owned(), lines.next()?.to_owned()])
}

async fn has_voters(client: &Client, count: usize) -> Option<()> {
    let members = client.cluster_status().await.ok()?.members;
    let voters = members.iter().filter(|member| member.up && member.kind == "voter");
    (voters.count() == count).then_some(())
}

impl<T: Target> Shop for OtherSales<'_, T> {
    fn target(&self) -> &impl Target {
        &self.1
    }

    async fn books(&self) -> Result<Books> {
        self.0.books().await
    }

    async fn servers(&self) -> Result<Servers> {
        self.0.servers().await
    }
}

impl Shop for SecuredCluster {
    fn target(&self) -> &impl Target {
        &self.checkouts
    }

    async fn books(&self) -> Result<Books> {
        let mut newest = OrderFilter::default();
        (newest.newest_first, newest.query.limit) = (true, Some(1));
        let newest = self.admin.execute(ListOrders::new(&newest)).await?.orders;
        // New orders are numbered without gaps, and the check compares only differences.
        let mut books =
            Books { orders: newest.first().map_or(0, |one| one.id), ..Books::default() };
        // As a cart: after a cacheable read, the facade would follow the change feed for a while.
        let first = self.admin.execute(GetItems::with_ids([self.items.id(0)])).await?.items;
        let topic = &first.first().context("the items are missing")?.topic;
        for item in self.admin.items_of_topic(topic).await? {
            books.shipped += STOCK.checked_sub(item.stock).context("the stock has grown")?;
            books.committed += item.committed.unwrap_or(0);
            books.reserved += item.reserved;
        }
        Ok(books)
    }

    async fn servers(&self) -> Result<Servers> {
        let leader = self.leader().await?;
        let server = |(name, process): (&String, &Process)| {
            Some((if *name == leader { "leader" } else { name }.to_owned(), process.id()?))
        };
        Ok(self.machines.running.iter().filter_map(server).collect())
    }
}
