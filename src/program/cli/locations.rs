//! `pygmy location`: lists, sets and removes locations.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressFinish};

use super::{
    CommandError, CommandOutput, Exit, admin_error,
    args::{LocationCommand, SetLocation},
    prepare::person::{Prompt, has_guard},
    text::show,
};
use crate::{
    api::{Location, PutLocation},
    client::{
        Client,
        request::{self, DeleteLocation, ListLocations, RequestError},
    },
};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const QUESTION: &str = "If people carry goods between locations, a count can offer them twice. \
    Shall all locations withhold the units that a count finds, until they are explained? [Y/n]";
const GUARDED: &str = "All locations now withhold the units that a count finds while another one \
    may have them. If no books have the goods yet, count them with --new-goods. To change that, \
    run: pygmy location set main --withhold-found false";

pub(super) async fn run(command: LocationCommand) -> Result<CommandOutput, CommandError> {
    match command {
        LocationCommand::List(reading) => {
            let all = list(&reading.remote.client()?).await?;
            Ok(match reading.json {
                true => CommandOutput::json(&serde_json::json!({ "locations": all }), Exit::Ok),
                false => shown(&all, all.len() > 1 && all.iter().all(|one| !one.withhold_found)),
            })
        }
        LocationCommand::Set(args) => set(args).await,
        LocationCommand::Remove { name, reading } => {
            let client = reading.remote.client()?;
            let removed = client.execute(DeleteLocation::new(&name)).await;
            removed.map_err(|error| admin_error(error.into()))?;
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
    let believes = name != "main"
        && args.withhold_found.is_none()
        && all.iter().all(|one| !one.withhold_found);
    let main = all.first().filter(|_| all.len() == 1 && believes).cloned();
    let old = all.into_iter().find(|one| one.name == name);
    let (pooled, title) = old.map_or((true, None), |old| (old.pooled, old.title));
    let mut new = PutLocation::new(args.pooled.unwrap_or(pooled));
    new.title = args.title.or(title).filter(|title| !title.is_empty());
    new.withhold_found = args.withhold_found;
    let reply = client.execute(request::SetLocation::new(&name, &new)).await;
    let mut location = reply.map_err(|error| admin_error(error.into()))?;
    let mut is_guarded = false;
    if let Some((main, prompt)) = main.zip(Prompt::open())
        && has_guard(&client).await.unwrap_or(false)
        && let Some("" | "y" | "yes") =
            prompt.ask((QUESTION.to_owned(), &["", "y", "yes"]), "they do not").await
    {
        withhold_found(&client, main).await.map_err(|error| admin_error(error.into()))?;
        (is_guarded, location.withhold_found) = (true, true);
    }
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
        false if is_guarded => {
            CommandOutput { note: Some(GUARDED.to_owned()), ..shown(&[location], false) }
        }
        false => shown(&[location], believes),
    })
}

async fn withhold_found(client: &Client, main: Location) -> Result<Location, RequestError> {
    let mut new = PutLocation::new(main.pooled);
    (new.title, new.withhold_found) = (main.title, Some(true));
    client.execute(request::SetLocation::new(&main.name, &new)).await
}

/// `believes` says that the store has several locations, of which none withholds found units.
fn shown(locations: &[Location], believes: bool) -> CommandOutput {
    let note = "If people carry goods between locations, a count can offer them twice. To \
                prevent that, run: pygmy location set main --withhold-found true";
    let note = believes.then(|| note.to_owned());
    CommandOutput { text: show::locations(locations), note, exit: Exit::Ok }
}

async fn list(client: &Client) -> Result<Vec<Location>, CommandError> {
    let reply = client.execute(ListLocations::new()).await;
    Ok(reply.map_err(|error| admin_error(error.into()))?.locations)
}
