//! `pygmy serve` and `pygmy facade`: run a server.

use pygmy_storage::disk::Level;
use std::{ffi::OsString, num::NonZero, path::Path};

use pygmy_http::traces;

use super::service;
use crate::{
    api::MachineRole,
    backup::repository::check_variables,
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Facade, Own, Serve},
    },
    config::{FacadeConfig, LogSection, NodeConfig, Sources},
    logging,
    server::{self, Threads, restart, service_manager},
};

pub(in crate::cli) async fn node(args: Serve) -> Result<CommandOutput, CommandError> {
    let mut sources = sources(&args.overrides.set);
    if let Some(listen) = &args.overrides.listen {
        sources = sources.with_flag("--listen", "api.listen", listen);
    }
    if args.join {
        sources = sources.with_flag("--join", "cluster.join", "true");
    }
    if args.learner {
        sources = sources.with_flag("--learner", "cluster.learner", "true");
    }
    let is_single = args.own.single;
    if !args.overrides.check {
        service_manager::attach();
        refresh(&Sources { file: args.own.config.clone(), ..sources.clone() }).await?;
    }
    let (config, sources) = load_node(args.own, sources)?;
    if args.overrides.check {
        if config.storage.backup_url.is_some() {
            check_variables().map_err(|error| CommandError::usage(error.to_string()))?;
        }
        return Ok(CommandOutput::ok(format!(
            "the configuration of node {} is valid\n{}{}",
            config.node.name,
            restart::HIGHEST_LEVEL,
            Level::LATEST
        )));
    }
    log_to(&config.log)?;
    if is_single {
        let scheme = if config.api.tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", config.api.listen);
        tracing::info!(
            "starting a single node at {url}; try {url}/ui/ or `pygmy shop --url {url}`"
        );
    }
    if sources.flags.iter().any(|(_, key, _)| key == "cluster.secret") {
        tracing::warn!("--set shows the secret in the process list; use cluster.secret_file");
    }
    run_node(config, sources, std::env::args_os().skip(1).collect()).await
}

/// Runs a node as `pygmy serve --config` does, after its log is set up.
pub(in crate::cli) async fn run_file(
    config: NodeConfig,
    file: &Path,
) -> Result<CommandOutput, CommandError> {
    service_manager::attach();
    let arguments = vec!["serve".into(), "--config".into(), file.into()];
    run_node(config, Sources::file(file).with_process_env(), arguments).await
}

/// `arguments` start the same node again.
async fn run_node(
    config: NodeConfig,
    sources: Sources,
    arguments: Vec<OsString>,
) -> Result<CommandOutput, CommandError> {
    let (file, data) = (sources.file.clone(), config.node.data_dir.clone());
    service::check_user(file.as_deref(), &data)?;
    let threads = Threads {
        count: config.threads(cpu_count()),
        batch_scheduling: config.node.batch_scheduling,
    };
    let server = async {
        let _traces = traces::init("pygmy-node", &config.node.name).await?;
        server::on_threads(threads, Box::pin(server::run_node(config, sources))).await
    };
    ended(restart::supervise(arguments, server).await)
        .map_err(|error| service::advise(file.as_deref(), &data, error))
}

/// Loads the configuration of a node.
pub(in crate::cli) fn node_config(own: Own, sources: Sources) -> Result<NodeConfig, CommandError> {
    Ok(load_node(own, sources)?.0)
}

/// The configuration of a node, and all its sources.
fn load_node(own: Own, mut sources: Sources) -> Result<(NodeConfig, Sources), CommandError> {
    sources.file = own.config;
    if let Some(data) = &own.data {
        let Some(data) = data.to_str() else {
            return Err(CommandError::usage(
                "flag --data: the name of the directory must be valid UTF-8",
            ));
        };
        sources = sources.with_flag("--data", "node.data_dir", data);
    }
    let load = if own.single { NodeConfig::load_single } else { NodeConfig::load };
    if let Some(credentials) = sources.credentials() {
        credentials.replace_expired().map_err(|error| CommandError::usage(format!("{error:#}")))?;
    }
    Ok((load(&sources)?, sources))
}

pub(in crate::cli) async fn facade(args: Facade) -> Result<CommandOutput, CommandError> {
    let mut sources = sources(&args.overrides.set);
    if let Some(listen) = &args.overrides.listen {
        sources = sources.with_flag("--listen", "facade.listen", listen);
    }
    sources.file = Some(args.config);
    if args.overrides.check {
        let config = FacadeConfig::load(&sources)?;
        return Ok(CommandOutput::ok(format!(
            "the configuration of facade {} is valid",
            config.facade.name
        )));
    }
    run_facade(sources).await
}

/// Runs the server of a machine with credentials, as `pygmy serve` or `pygmy facade` does.
pub(in crate::cli) async fn run_machine(
    role: MachineRole,
    file: &Path,
) -> Result<CommandOutput, CommandError> {
    let sources = Sources::file(file).with_process_env();
    if role == MachineRole::Facade {
        return run_facade(sources).await;
    }
    refresh(&sources).await?;
    let config =
        node_config(Own { config: Some(file.into()), single: false, data: None }, sources)?;
    log_to(&config.log)?;
    run_file(config, file).await
}

/// Brings the credentials up to date, if the configuration has some.
async fn refresh(sources: &Sources) -> Result<(), CommandError> {
    server::machines::refresh(sources).await.map_err(|error| {
        // A service manager repeats the start unless the exit code is that of a mistake.
        let exit = if error.is::<server::machines::Removed>() { Exit::Usage } else { Exit::No };
        CommandError { message: with_causes(&error), exit }
    })
}

async fn run_facade(sources: Sources) -> Result<CommandOutput, CommandError> {
    service_manager::attach();
    refresh(&sources).await?;
    let config = FacadeConfig::load(&sources)?;
    log_to(&config.log)?;
    let threads = Threads { count: cpu_count(), batch_scheduling: config.facade.batch_scheduling };
    let server = async {
        let _traces = traces::init("pygmy-facade", &config.facade.name).await?;
        server::on_threads(threads, server::run_facade(config, sources)).await
    };
    ended(server.await)
}

fn cpu_count() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get)
}

/// The environment variables and the `--set` flags.
pub(in crate::cli) fn sources(set: &[(String, String)]) -> Sources {
    let mut sources = Sources::default().with_process_env();
    for (key, value) in set {
        sources = sources.with_flag(&format!("--set {key}"), key, value);
    }
    sources
}

pub(in crate::cli) fn log_to(config: &LogSection) -> Result<(), CommandError> {
    logging::init(config).map_err(|message| CommandError { message, exit: Exit::No })
}

fn ended(result: anyhow::Result<()>) -> Result<CommandOutput, CommandError> {
    match result {
        Ok(()) => Ok(CommandOutput::ok("")),
        Err(error) => Err(CommandError { message: with_causes(&error), exit: Exit::No }),
    }
}

/// A message and its causes on one line, because tools often show only the last line. Some messages
/// contain their cause already.
pub(in crate::cli) fn with_causes(error: &anyhow::Error) -> String {
    error.chain().map(ToString::to_string).fold(String::new(), |text, cause| {
        match (text.is_empty(), text.contains(&cause)) {
            (true, _) => cause,
            (false, true) => text,
            (false, false) => format!("{text}: {cause}"),
        }
    })
}

#[cfg(test)]
mod tests {
    use anyhow::Context;

    use super::*;

    #[test]
    fn each_cause_is_named_once() {
        let denied = std::io::Error::from_raw_os_error(13);
        let creating = pygmy_storage::Error::Io { context: "creating x".into(), source: denied };
        let error = Err::<(), _>(creating).context("cannot start").expect_err("an error");
        let expected = "cannot start: creating x: Permission denied (os error 13)";
        assert_eq!(with_causes(&error), expected);
    }
}
