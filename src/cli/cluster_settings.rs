//! `pygmy cluster settings`: shows and changes the settings that belong to the cluster.

use super::{CommandError, CommandOutput, Exit, args::Settings, layout, members::admin_error};
use crate::{
    api::{ClusterSettings, ClusterSettingsPatch},
    client::request::{GetClusterSettings, PatchClusterSettings},
};

/// The value of a setting that is not set.
const NONE: &str = "none";

pub(super) async fn settings(args: Settings) -> Result<CommandOutput, CommandError> {
    let mut patch = ClusterSettingsPatch::default();
    args.set.iter().try_for_each(|text| set(&mut patch, text)).map_err(CommandError::usage)?;
    let client = args.reading.remote.client()?;
    if !args.set.is_empty() {
        let changed = client.execute(PatchClusterSettings::new(&patch)).await;
        changed.map_err(|error| admin_error(error.into()))?;
    }
    let settings = client.execute(GetClusterSettings::new()).await.map_err(|error| {
        match args.set.is_empty() {
            true => admin_error(error.into()),
            false => CommandError {
                message: format!("the settings were changed, but cannot be shown: {error}"),
                exit: Exit::Unknown,
            },
        }
    })?;
    Ok(match args.reading.json {
        true => CommandOutput::json(&settings, Exit::Ok),
        false => CommandOutput::ok(table(settings)),
    })
}

/// Adds `KEY=VALUE` to a patch.
fn set(patch: &mut ClusterSettingsPatch, text: &str) -> Result<(), String> {
    if text.contains("AGE-SECRET-KEY") {
        return Err("--set has a secret key, and nothing was sent; name the public key that \
                    `age-keygen -y FILE` prints"
            .to_owned());
    }
    let (key, value) = text.split_once('=').ok_or("write --set like keep_days=30")?;
    let wrong = |kind| format!("{key} must be {kind}, not {value:?}");
    let number = || value.parse().map_err(|_| wrong("a number"));
    // An empty value is probably a variable that is not set, and must not end the backups.
    let given = Some(value).filter(|value| *value != NONE);
    match key {
        "require_token" => {
            patch.require_token = Some(value.parse().map_err(|_| wrong("true or false"))?);
        }
        "backup_to" => patch.backup_to = Some(given.map(str::to_owned)),
        "backup_interval_s" => patch.backup_interval_s = Some(number()?),
        "archive_to" => patch.archive_to = Some(given.map(str::to_owned)),
        "keep_days" => patch.keep_days = Some(number()?),
        "encrypt_to" => {
            let recipients = given.into_iter().flat_map(|all| all.split(','));
            patch.encrypt_to = Some(recipients.map(|one| one.trim().to_owned()).collect());
        }
        _ => return Err(format!("{key} is no setting; `pygmy cluster settings` lists them")),
    }
    Ok(())
}

fn table(settings: ClusterSettings) -> String {
    let recipients = Some(settings.encrypt_to.join(",")).filter(|all| !all.is_empty());
    let rows = [
        ("require_token", Some(settings.require_token.to_string())),
        ("backup_to", settings.backup_to),
        ("backup_interval_s", Some(settings.backup_interval_s.to_string())),
        ("archive_to", settings.archive_to),
        ("keep_days", Some(settings.keep_days.to_string())),
        ("encrypt_to", recipients),
    ];
    let rows = rows.map(|(key, value)| vec![key.to_owned(), value.unwrap_or_else(|| NONE.into())]);
    layout::table(&["setting", "value"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn none_removes_and_mistakes_are_refused() {
        let mut patch = ClusterSettingsPatch::default();
        for text in ["backup_to=none", "archive_to=/a=b", "encrypt_to=none"] {
            set(&mut patch, text).unwrap();
        }
        let json = r#"{"backup_to":null,"archive_to":"/a=b","encrypt_to":[]}"#;
        assert_eq!(serde_json::to_string(&patch).unwrap(), json);
        for text in ["keep_days", "keep_days=x", "colour=red", "encrypt_to=AGE-SECRET-KEY-1X"] {
            assert!(!set(&mut patch, text).unwrap_err().contains("KEY-1X"), "{text}");
        }
    }
}
