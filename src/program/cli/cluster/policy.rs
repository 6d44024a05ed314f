//! Subcommands for settings of the whole cluster: policy, maintenance, feature level.

use pygmy_storage::disk::Level;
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
        Client, PolicyInForce,
        request::{
            self, GetPolicy, GetStockPolicy, PutStockPolicy, Request, SetCurrency, SetMaintenance,
            SetTimeZone,
        },
    },
};

const CURRENCY: &str = "currency";
const DECIMALS: &str = "currency_decimals";
const TIME_ZONE: &str = "time_zone";
const COMMITS: &str = "commit_until_shipped";
const OPEN_ORDERS: &str = "open_order_limit";

pub(in crate::cli) async fn show(args: Reading) -> Result<CommandOutput, CommandError> {
    let client = args.remote.client()?;
    let policy = client.execute(GetPolicy::new()).await?;
    let currency = currency(&client).await?;
    let stock = client.execute(GetStockPolicy::new()).await?;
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
    let mut stock = client.execute(GetStockPolicy::new()).await?;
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
        true => client.execute(GetPolicy::new()).await?,
        false => set_policy(&client, settings).await?,
    };
    if !of_currency.is_empty() {
        currency = client.execute(SetCurrency::new(&currency)).await?;
    }
    if !of_stock.is_empty() {
        stock = client.execute(PutStockPolicy::new(&wanted_stock)).await?;
    }
    Ok(format_policy(&now, currency, stock, zone, args.reading.json))
}

fn change_stock_policy(
    mut policy: StockPolicy,
    settings: &[(String, Value)],
) -> Result<StockPolicy, CommandError> {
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
    let now = client.execute(GetPolicy::new()).await?;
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
    Ok(client.execute(request::SetPolicy::new(&policy).if_version(now.version)).await?)
}

pub(in crate::cli) async fn maintenance(
    args: Writing,
    on: bool,
) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args)?;
    let now = write.execute(SetMaintenance::new(on)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&now, Exit::Ok));
    }
    Ok(CommandOutput::ok(match now.on {
        true => "Maintenance is on: the cluster refuses writes and answers reads.",
        false => "Maintenance is off.",
    }))
}

pub(in crate::cli) async fn raise_level(args: RaiseLevel) -> Result<CommandOutput, CommandError> {
    let wanted = FeatureLevel::new(args.to);
    let raised = args.reading.remote.client()?.execute(request::RaiseLevel::new(&wanted)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&raised, Exit::Ok));
    }
    let level = raised.level.unwrap_or_default();
    let mut output = CommandOutput::ok(format!("The cluster has feature level {level}."));
    // A member of an earlier version raises only to the level that it knows.
    if args.to.is_none() && Level::new(level) < Level::LATEST {
        output.note = Some(format!(
            "This version has level {}, which the member that answered does not know. Upgrade all \
             members, and repeat the command.",
            Level::LATEST
        ));
    }
    Ok(output)
}

fn format_policy(
    now: &PolicyInForce,
    currency: MoneyPolicy,
    stock: StockPolicy,
    time_zone: Option<String>,
    json: bool,
) -> CommandOutput {
    let MoneyPolicy { currency, decimals, .. } = currency;
    // With the defaults, the JSON stays a body of `PUT /v1/policy`.
    let default_limit = pygmy_storage::model::StockPolicy::default().open_order_limit;
    let stock = Some(stock).filter(|stock| {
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
