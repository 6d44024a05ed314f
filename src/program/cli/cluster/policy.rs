//! Subcommands for settings of the whole cluster: policy, maintenance, feature level.

use pygmy_table::{amount, usual_decimals};
use serde_json::{Value, json};

use crate::{
    api::{FeatureLevel, MoneyPolicy, Policy, StockPolicy, StoreTimeZone},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{RaiseLevel, Reading, SetPolicy, Writing},
        prepare::{local_time::zone_name, pending_write::PendingWrite},
        text::{amounts::currency, show},
    },
    client::{
        Client, PolicyInForce, Precondition,
        request::{GetStockPolicy, PutStockPolicy, SetCurrency, SetTimeZone},
    },
};

const CURRENCY: &str = "currency";
const DECIMALS: &str = "currency_decimals";
const TIME_ZONE: &str = "time_zone";
const COMMITS: &str = "commit_until_shipped";
const OPEN_ORDERS: &str = "open_order_limit";

pub(in crate::cli) async fn show(args: Reading) -> Result<CommandOutput, CommandError> {
    let client = args.remote.client()?;
    let policy = client.policy().await?;
    let (currency, stock) = (currency(&client).await?, stock_policy(&client).await?);
    Ok(format_policy(&policy, currency, stock, zone_name(&client).await?, args.json))
}

/// Changes the named settings. Currency, time zone and stock policy have requests of their own.
pub(in crate::cli) async fn set(args: SetPolicy) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (of_currency, settings): (Vec<_>, Vec<_>) =
        args.settings.into_iter().partition(|(name, _)| name == CURRENCY || name == DECIMALS);
    let (of_stock, settings): (Vec<_>, Vec<_>) =
        settings.into_iter().partition(|(name, _)| name == COMMITS || name == OPEN_ORDERS);
    let (of_zone, settings): (Vec<_>, Vec<_>) =
        settings.into_iter().partition(|(name, _)| name == TIME_ZONE);
    let mut currency = currency(&client).await?;
    change_currency(&mut currency, &of_currency)?;
    let mut stock = stock_policy(&client).await?;
    let wanted_stock = change_stock_policy(stock.clone(), &of_stock)?;
    // First, because only the store can refuse the name of a zone.
    let zone = match of_zone.last() {
        Some((_, name)) => {
            let wanted = StoreTimeZone::new(name.as_str().map(str::to_owned));
            client.execute(SetTimeZone::new(&wanted)).await?.time_zone
        }
        None => zone_name(&client).await?,
    };
    let now = match settings.is_empty() {
        true => client.policy().await?,
        false => set_policy(&client, settings).await?,
    };
    if !of_currency.is_empty() {
        currency = match currency.decimals {
            Some(_) => client.execute(SetCurrency::new(&currency)).await?,
            // Stores of earlier versions know this request, too.
            None => MoneyPolicy::new(client.set_currency(currency.currency.as_deref()).await?),
        };
    }
    if !of_stock.is_empty() {
        stock = Some(client.execute(PutStockPolicy::new(&wanted_stock)).await?);
    }
    Ok(format_policy(&now, currency, stock, zone, args.reading.json))
}

/// The stock policy. A store of an earlier version has none.
async fn stock_policy(client: &Client) -> Result<Option<StockPolicy>, CommandError> {
    match client.execute(GetStockPolicy::new()).await {
        Err(error) if error.refusal().is_some_and(|problem| problem.status == 404) => Ok(None),
        found => Ok(Some(found?)),
    }
}

fn change_stock_policy(
    policy: Option<StockPolicy>,
    settings: &[(String, Value)],
) -> Result<StockPolicy, CommandError> {
    let mut policy = policy.unwrap_or_default();
    for (name, value) in settings {
        let invalid = || CommandError::usage(format!("{name} cannot be never"));
        match name.as_str() {
            COMMITS => policy.commit_until_shipped = value.as_bool().ok_or_else(invalid)?,
            _ => policy.open_order_limit = Some(value.as_u64().ok_or_else(invalid)?),
        }
    }
    Ok(policy)
}

/// Applies the settings of the currency. A new code keeps the decimals only if they are its usual
/// ones.
fn change_currency(
    currency: &mut MoneyPolicy,
    settings: &[(String, Value)],
) -> Result<(), CommandError> {
    let last = |wanted: &str| settings.iter().rfind(|(name, _)| name == wanted);
    let mut decimals = currency.decimals.unwrap_or(amount::DECIMALS_DEFAULT);
    let former = currency.currency.clone();
    if let Some((_, code)) = last(CURRENCY) {
        currency.currency = code.as_str().map(str::to_owned);
    }
    let code = currency.currency.as_deref();
    let usual = code.map_or(amount::DECIMALS_DEFAULT, usual_decimals);
    if let Some((_, value)) = last(DECIMALS) {
        let named = amount::DECIMALS.into_iter().find(|decimals| *value == *decimals);
        decimals =
            named.ok_or_else(|| CommandError::usage(format!("{DECIMALS} must be 0, 2 or 3")))?;
    } else if currency.currency != former && decimals != usual {
        if let Some(code) = code.filter(|_| usual != amount::DECIMALS_DEFAULT) {
            return Err(CommandError::usage(format!(
                "cannot set the currency {code} without its decimals; add {DECIMALS}={usual}, or \
                 {DECIMALS}=2 if your shop counts it in hundredths. Nothing was changed"
            )));
        }
        decimals = usual;
    }
    let is_implied = decimals == usual && usual == amount::DECIMALS_DEFAULT;
    currency.decimals = (!is_implied).then_some(decimals);
    Ok(())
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

pub(in crate::cli) async fn maintenance(
    args: Writing,
    on: bool,
) -> Result<CommandOutput, CommandError> {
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

pub(in crate::cli) async fn raise_level(args: RaiseLevel) -> Result<CommandOutput, CommandError> {
    let level = args.reading.remote.client()?.raise_level(args.to).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&FeatureLevel::new(Some(level)), Exit::Ok));
    }
    Ok(CommandOutput::ok(format!("The cluster has feature level {level}.")))
}

fn format_policy(
    now: &PolicyInForce,
    currency: MoneyPolicy,
    stock: Option<StockPolicy>,
    time_zone: Option<String>,
    json: bool,
) -> CommandOutput {
    let MoneyPolicy { currency, decimals, .. } = currency;
    // With the defaults, the JSON stays a body of `PUT /v1/policy`.
    let default_limit = pygmy_storage::model::StockPolicy::default().open_order_limit;
    let stock = stock.filter(|stock| {
        !json || !stock.commit_until_shipped || stock.open_order_limit != Some(default_limit)
    });
    if json && currency.is_none() && stock.is_none() && time_zone.is_none() {
        return CommandOutput::json(&now.policy, Exit::Ok);
    }
    let mut fields = fields(&now.policy);
    if let Some(code) = currency {
        fields.insert(CURRENCY.into(), code.into());
    }
    if let Some(decimals) = decimals {
        fields.insert(DECIMALS.into(), decimals.into());
    }
    if let Some(name) = time_zone {
        fields.insert(TIME_ZONE.into(), name.into());
    }
    if let Some(stock) = stock {
        fields.insert(COMMITS.into(), stock.commit_until_shipped.into());
        fields.insert(OPEN_ORDERS.into(), stock.open_order_limit.into());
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
