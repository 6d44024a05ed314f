//! The subcommands of `pygmy`, their output and their exit codes.
//!
//! A subcommand returns its output and its exit code, and [`run`] prints the output. A subcommand
//! writes to the standard streams itself only to show progress, a menu or a stream. No function
//! here exits the process, and no error leads to [`Exit::Ok`].

mod args;
mod availability;
mod channels;
mod check;
mod cluster;
mod files;
mod items;
pub(crate) mod local;
mod locations;
mod losses;
mod orders;
mod personal_data;
mod prepare;
mod refill;
mod reservations;
mod stock;
mod text;

use std::{
    io::{self, BufReader, IsTerminal, Write},
    path::Path,
    process::ExitCode,
};

use clap::CommandFactory;
use clap_complete::Shell;
use futures_util::future::{BoxFuture, select_all};
use pygmy_base::task::spawn_blocking;
use pygmy_table::stock::Purpose;
use tokio::{
    runtime::Handle,
    signal::unix::{SignalKind, signal},
};

pub use self::args::Cli;
use self::{
    args::{ClusterCommand, Command, FlagNames, MaintenanceCommand, PolicyCommand},
    check::{backup, bench, verify, wait},
    cluster::{
        certs, cluster_settings, join, machines, members, policy, relay, rolling_restart, serve,
        tokens, watch,
    },
    files::{changes, load, order_history, restore_prices, stock_sheets},
    local::shop::{Pipe, Shop, Terminal},
    orders::{amend, batch, journal, sales},
    personal_data::{erase, purge},
    prepare::pending_write,
    text::printable::printable,
};
use crate::{
    api::{MemberAction, WriteOutcome},
    client::{ClientError, request::RequestError},
    config::ConfigError,
    partial_file::{FileError, cannot},
};

/// The assurance in the message about an unreachable store.
const NOTHING_CHANGED: &str = "; nothing was changed";

/// The exit code of the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// Success.
    Ok = 0,
    /// The answer is no: out of stock, not found, verification failed. Also, a server ended with an
    /// error.
    No = 1,
    /// The command or the configuration is invalid.
    Usage = 2,
    /// The store is unreachable or cannot reply now. Nothing was changed.
    Unavailable = 3,
    /// The outcome of a write is unknown.
    Unknown = 4,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// The result of a subcommand.
#[derive(Debug)]
struct CommandOutput {
    /// Text for standard output, without the last newline. An empty text is not printed.
    text: String,
    /// Text for standard error: hints that are not part of the result.
    note: Option<String>,
    exit: Exit,
}

impl CommandOutput {
    fn ok(text: impl Into<String>) -> Self {
        Self { text: text.into(), note: None, exit: Exit::Ok }
    }

    /// A JSON document on one line.
    fn json(value: &impl serde::Serialize, exit: Exit) -> Self {
        let text = serde_json::to_string(value).expect("the types of the API serialize to JSON");
        Self { text, note: None, exit }
    }
}

/// The failure of a subcommand.
#[derive(Debug)]
struct CommandError {
    message: String,
    exit: Exit,
}

impl CommandError {
    fn usage(message: impl Into<String>) -> Self {
        Self { message: message.into(), exit: Exit::Usage }
    }
}

/// The error of a command whose answer is no.
fn no(message: String) -> CommandError {
    CommandError { message, exit: Exit::No }
}

impl From<FileError> for CommandError {
    fn from(error: FileError) -> Self {
        match error {
            FileError::Name(_) => Self::usage(error.to_string()),
            FileError::Failed(message, _) => no(message),
        }
    }
}

impl From<ConfigError> for CommandError {
    fn from(error: ConfigError) -> Self {
        Self::usage(error.to_string())
    }
}

impl From<RequestError> for CommandError {
    fn from(error: RequestError) -> Self {
        ClientError::from(error).into()
    }
}

impl From<ClientError> for CommandError {
    fn from(error: ClientError) -> Self {
        let exit = match &error {
            ClientError::Address { .. } | ClientError::Key => Exit::Usage,
            // An import that has stored a part of its rows.
            ClientError::Refused(problem) if problem.outcome == Some(WriteOutcome::Unknown) => {
                Exit::Unknown
            }
            ClientError::Refused(problem) => match problem.status {
                404 | 409 | 410 | 412 => Exit::No,
                400..=499 => Exit::Usage,
                _ => Exit::Unavailable,
            },
            ClientError::Unavailable { .. } | ClientError::Unexpected { .. } => Exit::Unavailable,
            ClientError::OutcomeUnknown { .. } => Exit::Unknown,
        };
        let mut message = error.to_string();
        match &error {
            ClientError::Unavailable { .. } => {
                message += NOTHING_CHANGED;
                message +=
                    ". Retry, check `pygmy cluster status`, or name another store with --url";
            }
            ClientError::OutcomeUnknown { .. } => message += ". Run the same command again",
            ClientError::Refused(problem) => {
                // The message usually has the first one already.
                let detail = message.to_lowercase();
                for (place, field) in problem.errors.iter().enumerate() {
                    if place > 0 || !detail.contains(&field.detail.to_lowercase()) {
                        message += &format!("\n  {}: {}", field.pointer, field.detail);
                    }
                }
                if problem.code == "unauthenticated" {
                    message += " `pygmy` reads it from --token-file or PYGMY_TOKEN.";
                }
                if problem.code == "not_found" {
                    message += " `pygmy items`, `pygmy orders` and `pygmy reservations` list what \
                                exists.";
                }
            }
            ClientError::Address { .. } | ClientError::Key | ClientError::Unexpected { .. } => {}
        }
        Self { message, exit }
    }
}

/// Resolves to an exit code when a client command runs as pid 1, as in a container, and receives a
/// signal. The kernel has no default signal actions for that process. Other processes keep the
/// default actions, so that a shell can see which signal ended the command. Servers handle signals
/// themselves.
pub fn interrupted(cli: &Cli) -> impl Future<Output = i32> + use<> {
    let is_server = matches!(
        cli.command,
        Command::Serve(_)
            | Command::Facade(_)
            | Command::Relay(_)
            | Command::Cluster(args::Cluster { command: ClusterCommand::Join(_) })
    );
    async move {
        let kinds = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::hangup()];
        let caught = kinds.map(|kind| async move {
            match signal(kind) {
                Ok(mut signals) => drop(signals.recv().await),
                // Without a handler, the signal is ignored.
                Err(_) => std::future::pending().await,
            }
            128 + kind.as_raw_value()
        });
        if is_server || std::process::id() != 1 {
            return std::future::pending().await;
        }
        select_all(caught.map(Box::pin)).await.0
    }
}

/// Runs the command, prints its output, and returns the exit code.
pub async fn run(cli: Cli) -> Exit {
    match execute_boxed(cli.command).await {
        Ok(output) => {
            let printed = print(&output.text);
            // After a long table, a hint before it would have scrolled away.
            if let Some(note) = &output.note {
                print_error(note);
            }
            match printed {
                Ok(()) => output.exit,
                // The reader closed the pipe, as in `pygmy items | head`.
                Err(error) if error.kind() == io::ErrorKind::BrokenPipe => output.exit,
                Err(error) => {
                    print_error(&format!("pygmy: cannot write to standard output: {error}"));
                    Exit::No
                }
            }
        }
        Err(error) => {
            print_error(&format!("pygmy: {}", error.message));
            error.exit
        }
    }
}

/// The code of an `async fn` is generated in each crate that awaits it. Behind a box it is
/// generated once, in this crate.
#[inline(never)]
fn execute_boxed(command: Command) -> BoxFuture<'static, Result<CommandOutput, CommandError>> {
    Box::pin(execute(command))
}

async fn execute(command: Command) -> Result<CommandOutput, CommandError> {
    let flags = FlagNames::of(&command);
    let result = pending_write::around(Box::pin(dispatch(command))).await;
    let note = |output: &CommandOutput| output.note.as_deref().map(|note| flags.apply(note));
    result
        .map(|output| CommandOutput { note: note(&output), ..output })
        .map_err(|error| CommandError { message: flags.apply(&error.message), ..error })
}

async fn dispatch(mut command: Command) -> Result<CommandOutput, CommandError> {
    prepare::local_time::resolve_days(&mut command).await?;
    prepare::local_time::check_dates(&command).await?;
    prepare::local_time::resolve_flag(&mut command).await?;
    match command {
        Command::Up(args) => local::up(args).await,
        Command::Down(args) => local::down(args).await,
        Command::Status(args) => local::status(args).await,
        Command::Kill(args) => local::kill(args).await,
        Command::Start(args) => local::start(args).await,
        Command::Serve(args) => serve::node(args).await,
        Command::Facade(args) => serve::facade(args).await,
        Command::Relay(args) => Box::pin(relay::run(args)).await,
        Command::Shop(args) => shop(args.client()?).await,
        Command::Search(args) => items::search(args).await,
        Command::Lookup(args) => items::lookup(args).await,
        Command::Buy(args) => orders::buy(args).await,
        Command::OrderBatch(args) => batch::order_batch(args).await,
        Command::Items(args) => items::items(args).await,
        Command::Item(args) => items::item(args).await,
        Command::Topics(args) => items::topics(args).await,
        Command::Orders(args) => orders::list::orders(args).await,
        Command::Order(args) => orders::find::order(args).await,
        Command::Cancel(args) => amend::cancel(args).await,
        Command::Ship(args) => amend::ship(args).await,
        Command::EditOrder(args) => amend::edit_order(args).await,
        Command::Unship(args) => amend::unship(args).await,
        Command::Refund(args) => amend::refund(args).await,
        Command::Journal(args) => journal::journal(args).await,
        Command::Channels(args) => channels::run(args).await,
        Command::Sales(args) => sales::sales(args).await,
        Command::Return(args) => amend::return_units(args).await,
        Command::PatchOrder(args) => amend::patch_order(args).await,
        Command::EraseCustomer(args) => erase::customer(args).await,
        Command::EraseOrder(args) => erase::order(args).await,
        Command::Reserve(args) => reservations::reserve(args).await,
        Command::ReplaceLines(args) => reservations::replace_lines(args).await,
        Command::Extend(args) => reservations::extend(args).await,
        Command::Confirm(args) => reservations::confirm(args).await,
        Command::Release(args) => reservations::release(args).await,
        Command::Prepare(args) => pending_write::prepare(args).await,
        Command::Reservation(args) => reservations::reservation(args).await,
        Command::Reservations(args) => reservations::reservations(args).await,
        Command::Ledger(args) => items::ledger(args).await,
        Command::Changes(args) => changes::changes(args).await,
        Command::PutItem(args) => items::put_item(args).await,
        Command::Stock(args) => stock::run(args).await,
        Command::Receive(args) => stock_sheets::receive(args).await,
        Command::Count(args) => stock_sheets::count(args).await,
        Command::Location(command) => locations::run(command).await,
        Command::Transfer(args) => stock_sheets::transfer(args).await,
        Command::SafetyStock(args) => stock_sheets::set(Purpose::Safety, args).await,
        Command::Minimum(args) => stock_sheets::set(Purpose::Minimum, args).await,
        Command::Losses(args) => losses::losses(args).await,
        Command::CreateItem(args) => items::create_item(args).await,
        Command::PatchItem(args) => items::patch_item(args).await,
        Command::DeleteItem(args) => items::delete_item(args).await,
        Command::Prices(args) => items::prices(args).await,
        Command::RestorePrices(args) => restore_prices::restore(args).await,
        Command::Policy(args) => match args.command {
            PolicyCommand::Show(args) => policy::show(args).await,
            PolicyCommand::Set(args) => policy::set(args).await,
        },
        Command::Maintenance(args) => match args.command {
            MaintenanceCommand::On(args) => policy::maintenance(args, true).await,
            MaintenanceCommand::Off(args) => policy::maintenance(args, false).await,
        },
        Command::Cluster(args) => match args.command {
            ClusterCommand::Status(args) if args.watch => watch::watch(args.reading).await,
            ClusterCommand::Status(args) => members::status(args.reading).await,
            ClusterCommand::Settings(args) => cluster_settings::settings(args).await,
            ClusterCommand::Remove(args) => members::change(MemberAction::Remove, args).await,
            ClusterCommand::Promote(args) => members::change(MemberAction::Promote, args).await,
            ClusterCommand::Demote(args) => members::change(MemberAction::Demote, args).await,
            ClusterCommand::Drain(args) => members::change(MemberAction::Drain, args).await,
            ClusterCommand::Resume(args) => members::change(MemberAction::Resume, args).await,
            ClusterCommand::Restart(args) => rolling_restart::restart(args).await,
            ClusterCommand::Transfer(args) => members::change(MemberAction::Transfer, args).await,
            ClusterCommand::Join(command) => Box::pin(join::run(*command)).await,
            ClusterCommand::Publish(args) => cluster::publish::publish(args).await,
            ClusterCommand::Machines(args) => machines::list(args).await,
            ClusterCommand::RotateSecret(args) => machines::rotate_secret(args).await,
            ClusterCommand::RaiseLevel(args) => policy::raise_level(args).await,
        },
        Command::Purge(args) => purge::purge(args).await,
        Command::Certs(command) => certs::run(command),
        Command::Verify(args) => verify::verify(args).await,
        Command::Token(args) => tokens::run(args.command).await,
        Command::Load(args) => load::load(args).await,
        Command::Import(args) => files::import(args).await,
        Command::ImportOrders(args) => order_history::import(args).await,
        Command::Export(args) => files::export(args).await,
        Command::Backup(args) => backup::backup(args).await,
        Command::Restore(args) => local::restore::restore(args).await,
        Command::Wait(args) => wait::wait(args).await,
        Command::Bench(args) => bench::bench(args).await,
        Command::Completions(args) => Ok(completions(args.shell)),
        Command::Manual(args) => manual(&args.directory),
    }
}

/// The completion script, generated from the definitions of the commands.
fn completions(shell: Shell) -> CommandOutput {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "pygmy", &mut script);
    CommandOutput::ok(String::from_utf8_lossy(&script).trim_end())
}

fn manual(directory: &Path) -> Result<CommandOutput, CommandError> {
    std::fs::create_dir_all(directory)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), directory))
        .map_err(|error| cannot("write to", directory, &error))?;
    Ok(CommandOutput::ok(""))
}

async fn shop(client: crate::client::Client) -> Result<CommandOutput, CommandError> {
    let runtime = Handle::current();
    let visit = move || {
        if io::stdin().is_terminal() && io::stdout().is_terminal() {
            Shop::new(client, runtime, Terminal::new()?, io::stdout()).visit()
        } else {
            let input = Pipe::new(BufReader::new(io::stdin()), io::stdout());
            Shop::new(client, runtime, input, io::stdout()).visit()
        }
    };
    let ended = spawn_blocking(visit).await.map_err(io::Error::other).and_then(|ended| ended);
    match ended {
        Ok(()) => Ok(CommandOutput::ok("")),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(CommandOutput::ok("")),
        Err(error) => Err(CommandError {
            message: format!("the menu ended with an error: {error}"),
            exit: Exit::No,
        }),
    }
}

fn print(text: &str) -> io::Result<()> {
    if text.is_empty() {
        return Ok(());
    }
    let mut out = io::stdout().lock();
    writeln!(out, "{text}")?;
    out.flush()
}

/// Prints to standard error. A failure is ignored, because it cannot be reported.
fn print_error(text: &str) {
    let _ = writeln!(io::stderr().lock(), "{}", printable(text));
}

/// An error without the usual advice, which is about items and idempotency keys.
fn admin_error(error: RequestError) -> CommandError {
    match error.into() {
        ClientError::Refused(problem) if problem.status == 404 => {
            CommandError { message: problem.detail, exit: Exit::No }
        }
        ClientError::OutcomeUnknown { last, .. } => CommandError {
            message: format!("the change may have been made ({last}); run the command again"),
            exit: Exit::Unknown,
        },
        other => other.into(),
    }
}

#[cfg(test)]
mod tests;
