//! `pygmy location`: lists, sets and removes locations.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressFinish};

use super::{
    CommandError, CommandOutput, Exit, admin_error,
    args::{LocationCommand, SetLocation},
    text::show,
};
use crate::{
    api::{Location, PutLocation},
    client::{
        Client,
        request::{self, DeleteLocation, ListLocations},
    },
};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(super) async fn run(command: LocationCommand) -> Result<CommandOutput, CommandError> {
    match command {
        LocationCommand::List(reading) => {
            let all = list(&reading.remote.client()?).await?;
            Ok(match reading.json {
                true => CommandOutput::json(&serde_json::json!({ "locations": all }), Exit::Ok),
                false => CommandOutput::ok(show::locations(&all)),
            })
        }
        LocationCommand::Set(args) => set(args).await,
        LocationCommand::Remove { name, reading } => {
            let client = reading.remote.client()?;
            let removed = client.execute(DeleteLocation::new(&name)).await;
            removed.map_err(admin_error)?;
            Ok(match reading.json {
                true => CommandOutput::json(&serde_json::json!({ "removed": name }), Exit::Ok),
                false => CommandOutput::ok(format!("Removed {name}.")),
            })
        }
    }
}

async fn set(args: SetLocation) -> Result<CommandOutput, CommandError> {
    let (client, name) = (args.reading.remote.client()?, args.name);
    let all = list(&client).await?;
    let old = all.into_iter().find(|one| one.name == name);
    let (pooled, title) = old.map_or((true, None), |old| (old.pooled, old.title));
    let mut new = PutLocation::new(args.pooled.unwrap_or(pooled));
    new.title = args.title.or(title).filter(|title| !title.is_empty());
    new.withhold_found = args.withhold_found;
    let reply = client.execute(request::SetLocation::new(&name, &new)).await;
    let mut location = reply.map_err(admin_error)?;
    let progress = ProgressBar::new_spinner().with_finish(ProgressFinish::AndClear);
    while location.pending {
        progress.set_message("waiting until the change has reached all items");
        progress.tick();
        tokio::time::sleep(POLL_INTERVAL).await;
        // The change is made, and the store finishes it without this command.
        let Ok(all) = list(&client).await else { break };
        location.pending = all.iter().any(|one| one.name == name && one.pending);
    }
    Ok(match args.reading.json {
        true => CommandOutput::json(&location, Exit::Ok),
        false => CommandOutput::ok(show::locations(&[location])),
    })
}

async fn list(client: &Client) -> Result<Vec<Location>, CommandError> {
    let reply = client.execute(ListLocations::new()).await;
    Ok(reply.map_err(admin_error)?.locations)
}
