//! `pygmy cluster settings`: shows and changes the settings that belong to the cluster.

use crate::{
    api::{ClusterSettings, ClusterSettingsPatch},
    cli::{CommandError, CommandOutput, Exit, admin_error, args::Settings, text::layout},
    client::request::{GetClusterSettings, PatchClusterSettings},
};

/// The value of a setting that is not set.
const NONE: &str = "none";
/// The length of a key that is not post-quantum.
const KEY_CHARS_MAX: usize = 62;

pub(in crate::cli) async fn settings(args: Settings) -> Result<CommandOutput, CommandError> {
    let mut patch = ClusterSettingsPatch::default();
    args.set.iter().try_for_each(|text| set(&mut patch, text)).map_err(CommandError::usage)?;
    let client = args.reading.remote.client()?;
    if !args.set.is_empty() {
        let changed = client.execute(PatchClusterSettings::new(&patch)).await;
        changed.map_err(admin_error)?;
    }
    let settings = client.execute(GetClusterSettings::new()).await.map_err(|error| {
        match args.set.is_empty() {
            true => admin_error(error),
            false => CommandError {
                message: format!("the settings were changed, but cannot be shown: {error}"),
                exit: Exit::Unknown,
            },
        }
    })?;
    let note = encryption_note(&patch, &settings).map(str::to_owned);
    let output = match args.reading.json {
        true => CommandOutput::json(&settings, Exit::Ok),
        false => CommandOutput::ok(table(settings)),
    };
    Ok(CommandOutput { note, ..output })
}

/// Tells of files that a new key does not encrypt.
fn encryption_note(patch: &ClusterSettingsPatch, now: &ClusterSettings) -> Option<&'static str> {
    let targets = [(&patch.backup_to, &now.backup_to), (&patch.archive_to, &now.archive_to)];
    let has_old_target = targets.iter().any(|(set, now)| set.is_none() && now.is_some());
    (patch.encrypt_to.is_some() && !now.encrypt_to.is_empty() && has_old_target).then_some(
        "Earlier files stay as they are, unencrypted or with their old key, until they are older \
         than keep_days.",
    )
}

/// The keys of `encrypt_to` for people. A post-quantum key has 2,000 characters.
pub(in crate::cli) fn shown_keys(keys: &[String]) -> String {
    let shown = keys.iter().map(|key| match key.get(..KEY_CHARS_MAX) {
        Some(start) if start != key => format!("{start}..."),
        Some(_) | None => key.clone(),
    });
    shown.collect::<Vec<_>>().join(",")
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
    let switch = || value.parse().map_err(|_| wrong("true or false"));
    let list = || given.iter().flat_map(|all| all.split(',')).map(|one| one.trim().to_owned());
    match key {
        "require_token" => patch.require_token = Some(switch()?),
        "require_backup" => patch.require_backup = Some(switch()?),
        "backup_to" => patch.backup_to = Some(given.map(str::to_owned)),
        "backup_interval_s" => patch.backup_interval_s = Some(number()?),
        "archive_to" => patch.archive_to = Some(given.map(str::to_owned)),
        "keep_days" => patch.keep_days = Some(number()?),
        "encrypt_to" => patch.encrypt_to = Some(list().collect()),
        "channel_silence_days" => patch.channel_silence_days = Some(number()?),
        "preferred_leaders" => patch.preferred_leaders = Some(list().collect()),
        _ => return Err(format!("{key} is no setting; `pygmy cluster settings` lists them")),
    }
    Ok(())
}

fn table(settings: ClusterSettings) -> String {
    let recipients = Some(shown_keys(&settings.encrypt_to)).filter(|all| !all.is_empty());
    let leaders = Some(settings.preferred_leaders.join(",")).filter(|all| !all.is_empty());
    let rows = [
        ("require_token", Some(settings.require_token.to_string())),
        ("backup_to", settings.backup_to),
        ("backup_interval_s", Some(settings.backup_interval_s.to_string())),
        ("archive_to", settings.archive_to),
        ("keep_days", Some(settings.keep_days.to_string())),
        ("encrypt_to", recipients),
        ("require_backup", Some(settings.require_backup.to_string())),
        ("channel_silence_days", Some(settings.channel_silence_days.to_string())),
        ("preferred_leaders", leaders),
    ];
    let rows = rows.map(|(key, value)| vec![key.to_owned(), value.unwrap_or_else(|| NONE.into())]);
    layout::table(&["setting", "value"], rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_without_the_key_are_noted() {
        let note = |texts: &[&str], is_encrypted: bool| {
            let (mut patch, mut now) =
                (ClusterSettingsPatch::default(), ClusterSettings::default());
            texts.iter().for_each(|text| set(&mut patch, text).unwrap());
            now.archive_to = Some("/a".to_owned());
            now.encrypt_to.extend(is_encrypted.then(|| "age1".to_owned()));
            encryption_note(&patch, &now).unwrap_or_default()
        };
        assert!(note(&["encrypt_to=age1"], true).contains("Earlier files"));
        assert_eq!(note(&["archive_to=/a", "encrypt_to=age1"], true), "");
        assert_eq!(note(&["keep_days=3"], false), "");
    }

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
