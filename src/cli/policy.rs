//! Subcommands for settings of the whole cluster: policy, maintenance, feature level.

use serde_json::{Value, json};

use super::{
    CommandError, CommandOutput, Exit,
    args::{RaiseLevel, Reading, SetPolicy, Writing},
    pending_write::PendingWrite,
    show,
};
use crate::{
    api::{FeatureLevel, Policy},
    client::{Client, ClientError, PolicyInForce, Precondition},
};

pub(super) async fn show(args: Reading) -> Result<CommandOutput, CommandError> {
    let client = args.remote.client()?;
    let policy = client.policy().await?;
    Ok(format_policy(&policy, currency(&client).await?, args.json))
}

/// Changes the named settings. The currency has a request of its own.
pub(super) async fn set(args: SetPolicy) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (codes, settings): (Vec<_>, Vec<_>) =
        args.settings.into_iter().partition(|(name, _)| name == "currency");
    let now = match settings.is_empty() {
        true => client.policy().await?,
        false => set_policy(&client, settings).await?,
    };
    let currency = match codes.last() {
        Some((_, code)) => client.set_currency(code.as_str()).await?,
        None => currency(&client).await?,
    };
    Ok(format_policy(&now, currency, args.reading.json))
}

/// The currency of the store.
async fn currency(client: &Client) -> Result<Option<String>, CommandError> {
    match client.currency().await {
        // A store of an earlier version has none.
        Err(ClientError::Refused(problem)) if problem.status == 404 => Ok(None),
        found => Ok(found?),
    }
}

/// Reads the policy, changes the named settings, and writes it back if its version is still the
/// same.
async fn set_policy(
    client: &Client,
    settings: Vec<(String, Value)>,
) -> Result<PolicyInForce, CommandError> {
    let now = client.policy().await?;
    let mut fields = fields(&now.policy);
    for (name, value) in settings {
        let Some(field) = fields.get_mut(&name) else {
            let detail = "`pygmy policy show` prints the names";
            return Err(CommandError::usage(format!("unknown setting {name}; {detail}")));
        };
        *field = value;
    }
    let policy: Policy = serde_json::from_value(fields.into())
        .map_err(|error| CommandError::usage(format!("invalid value: {error}")))?;
    Ok(client.set_policy(&policy, Precondition::Version(now.version)).await?)
}

pub(super) async fn maintenance(args: Writing, on: bool) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args)?;
    let now = write.finish(write.client.set_maintenance_with_key(on, &write.key).await)?;
    if args.reading.json {
        return Ok(CommandOutput::json(&now, Exit::Ok));
    }
    Ok(CommandOutput::ok(match now.on {
        true => "Maintenance is on: the cluster refuses writes and answers reads.",
        false => "Maintenance is off.",
    }))
}

pub(super) async fn raise_level(args: RaiseLevel) -> Result<CommandOutput, CommandError> {
    let level = args.reading.remote.client()?.raise_level(args.to).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&FeatureLevel::new(Some(level)), Exit::Ok));
    }
    Ok(CommandOutput::ok(format!("The cluster has feature level {level}.")))
}

fn format_policy(now: &PolicyInForce, currency: Option<String>, json: bool) -> CommandOutput {
    if json && currency.is_none() {
        return CommandOutput::json(&now.policy, Exit::Ok);
    }
    let mut fields = fields(&now.policy);
    if let Some(code) = currency {
        fields.insert("currency".into(), code.into());
    }
    if json {
        return CommandOutput::json(&fields, Exit::Ok);
    }
    let shown = |value: Value| match value {
        Value::Null => "never".into(),
        Value::String(text) => text,
        value => value.to_string(),
    };
    let rows = fields.into_iter().map(|(name, value)| vec![name, shown(value)]);
    let table = show::table(&["setting", "#value"], rows);
    CommandOutput::ok(format!("{table}\nversion {}", now.version))
}

fn fields(policy: &Policy) -> serde_json::Map<String, Value> {
    match json!(policy) {
        Value::Object(fields) => fields,
        _ => serde_json::Map::new(),
    }
}
