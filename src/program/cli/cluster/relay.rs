//! `pygmy relay`: run a relay, or set what its receivers get next.

use super::serve;
use crate::{
    cli::{CommandError, CommandOutput, Exit, NOTHING_CHANGED, args::Relay, no},
    config::{
        Sources,
        relay::{Mode, RelayConfig},
    },
    relay::{ConfirmedFile, Place, Positions, Store, StoreError},
    server,
};

pub(in crate::cli) async fn run(args: Relay) -> Result<CommandOutput, CommandError> {
    if !args.check && args.set_position.is_empty() && args.resend.is_none() {
        server::service_manager::attach();
    }
    let sources = Sources { file: Some(args.config), ..serve::sources(&args.set) };
    let config = RelayConfig::load(&sources)?;
    if args.check {
        return Ok(CommandOutput::ok("the configuration of the relay is valid"));
    }
    if !args.set_position.is_empty() {
        return set_positions(&config, &args.set_position).await;
    }
    if let Some(name) = &args.resend {
        return resend(&config, name);
    }
    serve::log_to(&config.log)?;
    server::relay::run(config).await.map_err(failed)?;
    Ok(CommandOutput::ok(""))
}

/// Sets all positions, or none.
async fn set_positions(
    config: &RelayConfig,
    places: &[(String, Place)],
) -> Result<CommandOutput, CommandError> {
    for (name, _) in places {
        if mode_of(config, name)? != Mode::Changes {
            let message = format!("{name} gets stock, so it has no position; use --resend {name}");
            return Err(CommandError::usage(message));
        }
    }
    let store = Store::new(config).map_err(failed)?;
    let positions = Positions::open(&config.data_dir).map_err(failed)?;
    let mut lines = Vec::new();
    for (name, place) in places {
        let position = store.locate(*place).await.map_err(|error| {
            let (exit, advice) = match error {
                StoreError::Unavailable { .. } => (Exit::Unavailable, "Retry when it answers"),
                _ => (Exit::No, "Choose another index, `oldest` or `now`"),
            };
            let message = format!("receiver {name}: {error}{NOTHING_CHANGED}. {advice}");
            CommandError { message, exit }
        })?;
        let former = positions.get(name).map(|former| format!(" (before: {})", former.after));
        let (after, former) = (position.after, former.unwrap_or_default());
        let cluster = &position.cluster_id;
        lines.push(format!("{name} continues after index {after}{former} in cluster {cluster}"));
        positions.set(name, position);
    }
    positions.save().await.map_err(failed)?;
    Ok(CommandOutput::ok(lines.join("\n")))
}

fn resend(config: &RelayConfig, name: &str) -> Result<CommandOutput, CommandError> {
    if mode_of(config, name)? == Mode::Changes {
        let message = format!("{name} gets changes, not stock; replay them with --set-position");
        return Err(CommandError::usage(message));
    }
    let _lock = Positions::open(&config.data_dir).map_err(failed)?;
    ConfirmedFile::new(&config.data_dir, name).reset().map_err(failed)?;
    Ok(CommandOutput::ok(format!("{name} gets all items at the next start")))
}

fn mode_of(config: &RelayConfig, name: &str) -> Result<Mode, CommandError> {
    let found = config.receivers.iter().find(|receiver| receiver.name == name);
    found.map(|receiver| receiver.mode).ok_or_else(|| {
        let names: Vec<&str> = config.receivers.iter().map(|each| each.name.as_str()).collect();
        let names = names.join(", ");
        CommandError::usage(format!("{name:?} is no receiver; the receivers are {names}"))
    })
}

fn failed(error: anyhow::Error) -> CommandError {
    no(serve::with_causes(&error))
}
