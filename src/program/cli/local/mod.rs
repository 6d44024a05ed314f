//! `pygmy up`, `down`, `status`, `kill` and `start`: a cluster in the background of this machine.
//! The targets of `make` for clusters call these commands.

mod access;
mod demo;
mod process;
mod process_table;
mod profile;
pub(super) mod restore;
pub(crate) mod shop;

use std::{
    fs,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use pygmy_storage::disk::DirVolume;
use rustix::process::Signal;

use self::{
    process::{POLL_INTERVAL, Process, STOP_TIMEOUT},
    profile::{Directory, SAMPLE_ITEMS},
};
use super::{
    CommandError, CommandOutput,
    args::{
        Down, FileForm, Given, Local, LocalProcess, PROFILES, Restore, Start, URL_DEFAULT, Up, Wait,
    },
    check::wait,
    cluster::members,
    files::load,
    no, print, print_error,
};
use crate::{
    api::StockPolicy,
    client::{
        Client, ItemQuery, Timeouts,
        request::{ListItems, PutStockPolicy},
    },
    partial_file::cannot,
};

const SEED_PROFILE: &str = "seed";
const START_TIMEOUT_S: u64 = 60;
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

impl Local {
    fn directory(&self) -> Directory {
        self.dir.clone().map_or_else(Directory::last_started, Directory)
    }

    /// The directory for `up`. By default the demo and the other cluster have the same addresses.
    fn directory_to_start(&self, is_demo: bool) -> Result<Directory, CommandError> {
        if let Some(dir) = &self.dir {
            return Ok(Directory(dir.clone()));
        }
        let other = Directory::by_default(!is_demo);
        if other.running()?.is_none() {
            return Ok(Directory::by_default(is_demo));
        }
        // So that the named command stops that cluster.
        Directory::choose(!is_demo)?;
        let (shown, down, up) =
            (other.shown(), self.command("down", ""), self.up_command(!is_demo));
        Err(no(format!(
            "the cluster in {shown} uses the same addresses. Stop it first: {down}\nIf you mean \
             that cluster, {up} starts its missing processes."
        )))
    }

    fn up_command(&self, is_demo: bool) -> String {
        match (is_demo, self.make) {
            (true, true) => "make demo".to_owned(),
            (true, false) => self.command("up", "--demo"),
            (false, _) => self.command("up", ""),
        }
    }

    /// A command as the user types it: with `make`, or with this program and the same directory.
    fn command(&self, verb: &str, name: &str) -> String {
        match (self.make, verb) {
            (true, "kill") => format!("make node-kill NODE={name}"),
            (true, "start") => format!("make node-up NODE={name}"),
            (true, _) => format!("make cluster-{verb}"),
            (false, _) => {
                let dir = self.dir.as_ref().map(|dir| format!(" --dir {dir:?}"));
                format!("{} {verb} {name}", program()).trim_end().to_owned()
                    + &dir.unwrap_or_default()
            }
        }
    }

    fn nothing_runs(&self) -> String {
        let directory = self.directory();
        let up = self.up_command(directory.is_demo());
        format!("nothing is running in {}; {up} starts it", directory.shown())
    }
}

fn program() -> String {
    std::env::args_os().next().map_or("pygmy".into(), |name| name.to_string_lossy().into_owned())
}

/// Shows progress. The command continues if its output is closed.
fn say(line: impl AsRef<str>) {
    let _ = print(line.as_ref());
}

fn client(process: &Process) -> Result<Client, CommandError> {
    Ok(Client::with_timeouts(&process.url()?, Timeouts::within(STATUS_TIMEOUT))?
        .with_token(access::token(process)))
}

pub(super) async fn up(args: Up) -> Result<CommandOutput, CommandError> {
    let (local, directory) = (&args.local, args.local.directory_to_start(args.demo)?);
    let _lock = directory.lock()?;
    directory.dedicate(args.demo)?;
    let file = if args.example { Some(directory.provide(SAMPLE_ITEMS)?) } else { args.catalog };
    let form = FileForm { encoding: args.encoding, ..FileForm::default() };
    let catalog = match file {
        Some(file) => Some(load::read(&file, &form)?),
        None => None,
    };
    catalog.iter().try_for_each(load::CatalogFile::check_without_store)?;
    let profile = PROFILES.into_iter().find(|name| *name == args.profile).unwrap_or(PROFILES[0]);
    directory.provide(&format!("config/{profile}"))?;
    let processes = directory.processes(profile)?;
    if let (Some(port), Some(facade)) = (args.port, processes.last()) {
        facade.choose_port(port, &local.command("down", ""))?;
    }
    let is_new = args.restore.is_none() && !processes.iter().any(Process::has_data);
    if args.example {
        processes.iter().try_for_each(Process::mark_as_book_store)?;
    }
    let mut restored = CommandOutput::ok("");
    if let (Some(file), Some(first)) = (args.restore.clone(), processes.first()) {
        // After the restore, the same command could not be repeated.
        check_startable(local, &processes)?;
        let (timeout, skip_orders) = (Restore::TIMEOUT_S, args.skip_orders);
        let backup = Restore { file, timeout, skip_orders, ..Restore::default() };
        restored = restore::restore_node(local, first, backup).await?;
        say(&restored.text);
        restored.note.iter().for_each(|note| print_error(note));
    }
    if local.dir.is_none() && local.directory().0 != directory.0 {
        // Only a start may change the cluster that `down --delete` means.
        check_startable(local, &processes)?;
        Directory::choose(args.demo)?;
        if !args.demo {
            let (shown, demo) = (directory.shown(), local.up_command(true));
            say(format!("starting the cluster in {shown}; {demo} would start the demo"));
        }
    }
    let url = start_and_wait(local, &processes, false).await.map_err(|mut error| {
        if args.restore.is_some() {
            error.message +=
                "\nThe data is restored, so leave out --restore and --skip-orders now.";
        }
        error
    })?;
    let (store, program) =
        (Client::new(&url)?.with_token(processes.first().and_then(access::token)), program());
    // The book store reports no shipments.
    if is_new && (args.example || profile == SEED_PROFILE) {
        store.execute(PutStockPolicy::new(&StockPolicy::new(false))).await?;
    }
    match catalog {
        Some(catalog) => say(load::store(catalog, &store, false).await?.text),
        None if args.demo => demo::provide(&store, &url, &directory).await?,
        None if args.restore.is_some() => {}
        None => say(format!("{} --example loads sample items", local.command("up", ""))),
    }
    let mut output = members::report(&store.cluster_status().await?);
    output.text += &format!("\n\nThe store is at {url}, the nodes at:\n");
    for node in processes.iter().filter(|process| !process.is_facade()) {
        output.text += &format!("  {}  {}\n", node.name, node.url()?);
    }
    if url != URL_DEFAULT {
        output.text += &format!("\nOther commands find it after: export PYGMY_URL={url}\n");
    }
    if args.demo {
        let [kill, status, down] = [("kill", "leader"), ("status", ""), ("down", "")]
            .map(|(verb, name)| local.command(verb, name));
        output.text += &format!("\nOpen {url}/ui/ in a browser.\n");
        if demo::has_last_lamp(&store).await {
            output.text += &demo::suggestions(&url, &directory, &kill);
        }
        output.text += &format!("\n{status} shows the nodes, and {down} stops them.");
        return Ok(CommandOutput::ok(output.text));
    }
    // Of the sample items, this finds the one that the tutorial buys.
    let five = ItemQuery { limit: Some(5), ..ItemQuery::default() }.into();
    let first = store.execute(ListItems::new(&five)).await;
    let item = first.ok().and_then(|page| Some(page.items.last()?.id));
    // In a restored store, it would sell real goods.
    let item = item.filter(|_| args.restore.is_none());
    let buy = item.map(|id| format!("{program} buy {id}; ")).unwrap_or_default();
    output.text += &format!(
        "\nTry:\n  {url}/ui/ in a browser\n  curl {url}/v1/items\n  {program} shop\n  {}; \
         {buy}{}",
        local.command("kill", "leader"),
        local.command("status", ""),
    );
    Ok(CommandOutput { text: output.text, note: None, exit: restored.exit })
}

pub(super) async fn start(
    Start { process: args, join }: Start,
) -> Result<CommandOutput, CommandError> {
    let directory = args.local.directory();
    let process = directory.find(&args.name)?;
    let _lock = directory.lock()?;
    if join && !process.is_facade() && !process.is_running() {
        process.mark_as_joining()?;
    }
    start_and_wait(&args.local, &[process], true).await?;
    Ok(CommandOutput::ok(""))
}

/// Refuses processes whose addresses are in use.
fn check_startable(local: &Local, processes: &[Process]) -> Result<(), CommandError> {
    let is_other = |running: &Process| processes.iter().any(|p| p.profile != running.profile);
    let directory =
        processes.first().map_or_else(|| local.directory(), |p| Directory(p.root.clone()));
    if let Some(other) = directory.running()?.filter(is_other) {
        return Err(no(format!(
            "the profile {:?} is running, and both use the facade's address. Stop it first: {}",
            other.profile,
            local.command("down", "")
        )));
    }
    processes.iter().filter(|p| !p.is_running()).try_for_each(Process::check_addresses)
}

/// Starts the processes that are not running. Waits until the last one answers, or with `ready`
/// until it is ready, and returns its URL.
async fn start_and_wait(
    local: &Local,
    processes: &[Process],
    ready: bool,
) -> Result<String, CommandError> {
    let last = processes.last().ok_or_else(|| no("the profile has no processes".into()))?;
    let down = local.command("down", "");
    check_startable(local, processes)?;
    let has_data = processes.iter().any(Process::has_data);
    let mut started = Vec::new();
    for (at, process) in processes.iter().enumerate() {
        let (name, log) = (&process.name, process.log());
        if let Some(pid) = process.pid() {
            say(format!("{name} is running (pid {pid})"));
            continue;
        }
        if process.is_facade() && has_data {
            access::provide_token(process, &processes[..at], Duration::from_secs(START_TIMEOUT_S))
                .await?;
        }
        let child = process.start().map_err(|e| cannot("start", &process.directory(), &e))?;
        say(format!("{name} started (pid {}), log in {}", child.id(), log.display()));
        started.push((process, child));
    }
    let first_ended = async {
        loop {
            for (process, child) in &mut started {
                if let Ok(Some(_)) = child.try_wait() {
                    return *process;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let url = last.url()?;
    let answers = async {
        let wait = |url, ready| {
            wait::wait(Wait {
                given: Given::URL,
                ca: Default::default(),
                url,
                timeout: START_TIMEOUT_S,
                ready,
                // A refused connection is no news while the processes start.
                quiet: true,
            })
        };
        let (began, what) = (Instant::now(), if ready { "is ready" } else { "answers" });
        wait(url.clone(), ready).await?;
        say(format!("{url} {what} after {:.1} s", began.elapsed().as_secs_f64()));
        // A majority answers without a node that is about to fail.
        for process in processes {
            wait(process.url()?, true).await?;
            // A marker that stays is harmless while the node has its data.
            let _ = fs::remove_file(process.join_marker());
        }
        Ok(url)
    };
    tokio::select! {
        url = answers => url,
        ended = first_ended => Err(no(format!(
            "{} ended during its start. The end of {}:\n\n{}\nFix the problem and try again. \
             Other processes keep running; {down} stops them.",
            ended.name,
            ended.log().display(),
            ended.end_of_log()
        ))),
    }
}

pub(super) async fn down(args: Down) -> Result<CommandOutput, CommandError> {
    let directory = args.local.directory();
    let all = directory.all()?;
    let _lock = (!all.is_empty()).then(|| directory.lock()).transpose()?;
    let (facades, nodes): (Vec<_>, Vec<_>) =
        all.iter().filter(|p| p.is_running()).partition(|p| p.is_facade());
    if facades.is_empty() && nodes.is_empty() {
        say(format!("nothing was running in {}", directory.shown()));
    }
    // The facade first, so that it sends no requests to nodes that are shutting down.
    for group in [facades, nodes] {
        join_all(group.into_iter().map(stop)).await.into_iter().collect::<Result<(), _>>()?;
    }
    let is_in_use = |process: &&Process| DirVolume::is_locked(&process.directory().join("data"));
    if let Some(process) = all.iter().filter(|_| args.delete).find(is_in_use) {
        return Err(no(format!(
            "cannot delete {}: a process without a pid file uses it, so nothing was deleted; stop \
             that process (`ps -C pygmy` lists it), and run this command again",
            process.directory().display()
        )));
    }
    for path in all.iter().map(Process::directory).filter(|path| args.delete && path.exists()) {
        fs::remove_dir_all(&path).map_err(|error| cannot("delete", &path, &error))?;
        say(format!("deleted {}", path.display()));
    }
    Ok(CommandOutput::ok(""))
}

async fn stop(process: &Process) -> Result<(), CommandError> {
    let (name, log) = (&process.name, process.log());
    say(format!("stopping {name}"));
    if process.end(Signal::TERM).await {
        return Ok(());
    }
    say(format!("killing {name}, which did not end in {STOP_TIMEOUT:?}; see {}", log.display()));
    kill_now(process).await
}

async fn kill_now(process: &Process) -> Result<(), CommandError> {
    match process.end(Signal::KILL).await {
        true => Ok(()),
        false => Err(no(format!("{} ignores SIGKILL; it probably waits for a disk", process.name))),
    }
}

pub(super) async fn kill(args: LocalProcess) -> Result<CommandOutput, CommandError> {
    let LocalProcess { mut name, local } = args;
    let directory = local.directory();
    let running = directory.running()?.ok_or_else(|| no(local.nothing_runs()))?;
    let _lock = directory.lock()?;
    if name == "leader" {
        let leader = client(&running)?.cluster_status().await?.leader;
        name = leader.ok_or_else(|| no("the cluster has no leader now; try again".into()))?;
    }
    let (process, start) = (directory.find(&name)?, local.command("start", &name));
    let pid =
        process.pid().ok_or_else(|| no(format!("{name} is not running; {start} starts it")))?;
    kill_now(&process).await?;
    Ok(CommandOutput::ok(format!("killed {name} (pid {pid}); {start} starts it again")))
}

pub(super) async fn status(local: Local) -> Result<CommandOutput, CommandError> {
    let directory = local.directory();
    let Some(running) = directory.running()? else {
        return Ok(CommandOutput::ok(local.nothing_runs()));
    };
    say(format!("profile {}", running.profile));
    for process in directory.processes(running.profile)? {
        let name = &process.name;
        say(match process.pid() {
            Some(pid) => format!("  {name:10} pid {:8} {}", pid.to_string(), process.url()?),
            None => format!("  {name:10} not running  {} starts it", local.command("start", name)),
        });
    }
    Ok(members::report(&client(&running)?.cluster_status().await?))
}
