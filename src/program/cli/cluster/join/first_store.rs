//! The settings that `pygmy cluster init` gives a new store: currency, time zone and archive.

use std::time::{Duration, Instant};

use pygmy_table::{amount::DECIMALS_DEFAULT, usual_decimals};

use super::{POLL_INTERVAL, archive_key};
use crate::{
    api::{ClusterSettingsPatch, MoneyPolicy, StoreTimeZone},
    backup::{
        encoding::KEY_LOST,
        repository::{Repository, cause},
    },
    cli::{
        CommandError, admin_error, args::FirstStore, no, prepare::local_time::zone_name,
        text::amounts::currency,
    },
    client::{
        Client,
        request::{GetClusterSettings, PatchClusterSettings, SetCurrency, SetTimeZone},
    },
    config::backup_schedule::Target,
};

/// The time for the first base of a new store. A bucket that does not answer fails sooner.
const ARCHIVE_TIMEOUT: Duration = Duration::from_mins(2);
const PROBE_FILE: &str = "probe-init";

/// What to do with a setting that the store has already.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Existing {
    /// No attempt has finished, so the flags correct an earlier attempt.
    Replace,
    /// The store may be selling, and its operator may have changed the setting since.
    Keep,
}

impl Existing {
    /// Whether to set a flag's value. A value that stays gets a line.
    fn admits(self, name: &str, now: Option<&str>, wanted: &str, lines: &mut Vec<String>) -> bool {
        match now {
            Some(now) if now == wanted => false,
            Some(now) if self == Self::Keep => {
                let command =
                    if name == "archive_to" { "cluster settings --set" } else { "policy set" };
                lines.push(format!(
                    "{name} stays {now}; `pygmy {command} {name}={wanted}` changes it."
                ));
                false
            }
            Some(_) | None => true,
        }
    }
}

/// Applies the flags, and returns the lines for the operator.
pub(super) async fn apply(
    client: &Client,
    flags: &FirstStore,
    existing: Existing,
) -> Result<Vec<String>, CommandError> {
    let mut lines = Vec::new();
    if let Some(code) = &flags.currency
        && existing.admits(
            "currency",
            currency(client).await?.currency.as_deref(),
            code,
            &mut lines,
        )
    {
        let mut money = MoneyPolicy::new(Some(code.clone()));
        money.decimals = Some(usual_decimals(code)).filter(|usual| *usual != DECIMALS_DEFAULT);
        client.execute(SetCurrency::new(&money)).await.map_err(admin_error)?;
    }
    if let Some(zone) = &flags.time_zone
        && existing.admits("time_zone", zone_name(client).await?.as_deref(), zone, &mut lines)
    {
        let zone = StoreTimeZone::new(Some(zone.clone()));
        client.execute(SetTimeZone::new(&zone)).await.map_err(admin_error)?;
    }
    let now = client.execute(GetClusterSettings::new()).await?;
    if let Some(target) = &flags.archive {
        let is_new = existing.admits("archive_to", now.archive_to.as_deref(), target, &mut lines);
        if is_new || existing == Existing::Replace {
            lines.push(start_archive(client, target, flags).await?);
        } else {
            lines.extend(unused_key(flags, &now.encrypt_to));
        }
    } else if now.require_backup && now.archive_to.is_none() && now.backup_to.is_none() {
        lines.push("The store has no backup; repeat this command with --archive and --key.".into());
    }
    Ok(lines)
}

/// Says so if the archive keeps other keys than those of the flags.
fn unused_key(flags: &FirstStore, encrypt_to: &[String]) -> Option<String> {
    let wanted = match &flags.key {
        Some(file) => archive_key::read(file).ok(),
        None => Some(named_keys(flags)),
    };
    let is_used = wanted.is_some_and(|keys| {
        keys.is_empty() == encrypt_to.is_empty() && keys.iter().all(|key| encrypt_to.contains(key))
    });
    let why = match &flags.key {
        Some(file) if !file.exists() => format!("{} is not on this machine", file.display()),
        Some(_) | None => "this command names another one".to_owned(),
    };
    (!is_used).then(|| format!("The archive keeps its key; {why}. {KEY_LOST}."))
}

fn named_keys(flags: &FirstStore) -> Vec<String> {
    flags.encrypt_to.iter().filter(|key| *key != "none").cloned().collect()
}

async fn start_archive(
    client: &Client,
    target: &str,
    flags: &FirstStore,
) -> Result<String, CommandError> {
    let mut patch = ClusterSettingsPatch::default();
    patch.archive_to = Some(Some(target.to_owned()));
    patch.encrypt_to = Some(match &flags.key {
        Some(file) => archive_key::provide(file)?,
        None => named_keys(flags),
    });
    client.execute(PatchClusterSettings::new(&patch)).await.map_err(admin_error)?;
    await_base(client, target).await?;
    let key = flags.key.as_ref().map(|file| {
        format!(
            " Only the key in {} can restore it, so keep that file safe, away from this machine.",
            file.display()
        )
    });
    Ok(format!(
        "The archive {target} has the first backup of this store.{}",
        key.unwrap_or_default()
    ))
}

/// Waits until the archive can be restored, or the member says why it cannot write there.
async fn await_base(client: &Client, target: &str) -> Result<(), CommandError> {
    let deadline = Instant::now() + ARCHIVE_TIMEOUT;
    let shown = Target::parse(target).map_or_else(String::new, |it| format!(" the archive {it}: "));
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let status = client.cluster_status().await?;
        if status.archive.is_some_and(|archive| archive.restorable_index.is_some()) {
            return Ok(());
        }
        if let Some(warning) = status.warnings.iter().find(|warning| warning.contains(&shown)) {
            return Err(unusable(warning, target));
        }
        if Instant::now() >= deadline {
            return Err(unusable(&format!("the archive {target} has no backup yet"), target));
        }
    }
}

/// Tries the archive before anything is set up. It proves nothing for a service, which has another
/// user and other variables.
pub(super) async fn probe_archive(flags: &FirstStore) -> Result<(), CommandError> {
    let Some(text) = &flags.archive else { return Ok(()) };
    let Some(target) = Target::parse(text) else { return Ok(()) };
    let probe = async {
        let repository = Repository::open(&target, None).await?;
        repository.list("").await?;
        repository.put(PROBE_FILE, b"probe".to_vec()).await?;
        // Keys for backups often lack the right to delete.
        drop(repository.delete(PROBE_FILE).await);
        anyhow::Ok(())
    };
    let failure = |error| format!("cannot write the archive {target}: {}", cause(&error));
    probe.await.map_err(|error| unusable(&failure(error), text))
}

fn unusable(failure: &str, target: &str) -> CommandError {
    let remedy = match target.starts_with('/') {
        true => {
            "Create the directory, and let the node write it (with the package: the user pygmy, \
             below /mnt or /srv)"
        }
        false => {
            "Check that the bucket exists, and the AWS_* variables (with the package: in \
             /etc/pygmy/s3.env)"
        }
    };
    no(format!("{failure}\n{remedy}. Then repeat this command."))
}
