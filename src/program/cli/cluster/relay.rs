//! `pygmy relay`: run a relay, or set the positions of its receivers.

use super::serve;
use crate::{
    cli::{CommandError, CommandOutput, Exit, NOTHING_CHANGED, args::Relay, no},
    config::{Sources, relay::RelayConfig},
    relay::{Place, Positions, Store, StoreError},
    server,
};

pub(in crate::cli) async fn run(args: Relay) -> Result<CommandOutput, CommandError> {
    let sources = Sources { file: Some(args.config), ..serve::sources(&args.set) };
    let config = RelayConfig::load(&sources)?;
    if args.check {
        return Ok(CommandOutput::ok("the configuration of the relay is valid"));
    }
    if !args.set_position.is_empty() {
        return set_positions(&config, &args.set_position).await;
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
    let names: Vec<&str> = config.receivers.iter().map(|receiver| receiver.name.as_str()).collect();
    if let Some((name, _)) = places.iter().find(|(name, _)| !names.contains(&name.as_str())) {
        let message = format!("{name:?} is no receiver; the receivers are {}", names.join(", "));
        return Err(CommandError::usage(message));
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

fn failed(error: anyhow::Error) -> CommandError {
    no(serve::with_causes(&error))
}
