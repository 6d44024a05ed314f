//! The commands that a restore applies after the restored point. They pass through `apply` like all
//! others, so the state stays consistent with its hash.

use anyhow::bail;
use pygmy_raft::archive::{Position, Replay};
use pygmy_rest::{
    backup_record::BackupRecord,
    cluster_settings::ClusterSettings,
    registry::{self, Record},
};
use pygmy_storage::{
    disk::level::REGISTRY,
    model::{Command, Outcome, Registry, RegistryChange, TokenChange, Tokens},
    persist::CarryOver,
};
use serde::Serialize;

use super::numbers::LastNumbers;

/// The later erasures and revocations that a restore has repeated.
#[derive(Debug, Default, PartialEq, Serialize)]
pub(super) struct Repeated {
    pub(super) erased_orders: u64,
    pub(super) erased_reservations: u64,
    pub(super) revoked_tokens: Vec<String>,
}

fn execute(replay: &mut Replay, command: &Command) -> anyhow::Result<Outcome> {
    match replay.execute(command)? {
        Outcome::Rejected(why) => bail!("the restored store refuses a change: {why}"),
        outcome => Ok(outcome),
    }
}

pub(super) fn repeat(replay: &mut Replay, mut carried: CarryOver) -> anyhow::Result<Repeated> {
    // Otherwise the new archive would go back to an earlier key, or to none.
    if let Some(settings) = carried.record(ClusterSettings::NAME) {
        let version = replay.state().registry().get(ClusterSettings::NAME).map(|old| old.version);
        let change = RegistryChange::new(ClusterSettings::NAME, version, Some(settings));
        execute(replay, &Command::ChangeRegistry(change))?;
    }
    let revoked_tokens: Vec<_> = carried.revoked().map(str::to_owned).collect();
    for name in &revoked_tokens {
        execute(replay, &Command::ChangeToken(TokenChange::Revoke(name.clone())))?;
    }
    let mut repeated = Repeated { revoked_tokens, ..Repeated::default() };
    let maintenance = replay.state().maintenance();
    while let Some(erase) = carried.next_erasure(&replay.view())? {
        // Maintenance refuses erasures.
        if replay.state().maintenance() {
            execute(replay, &Command::SetMaintenance(false))?;
        }
        if let Outcome::Erased { orders, reservations } = execute(replay, &Command::Erase(erase))? {
            repeated.erased_orders += orders;
            repeated.erased_reservations += reservations;
        }
    }
    if maintenance != replay.state().maintenance() {
        execute(replay, &Command::SetMaintenance(maintenance))?;
    }
    Ok(repeated)
}

/// The names of the tokens whose links no device had used at the restored point.
pub(super) fn unused_links(tokens: &Tokens) -> Vec<String> {
    let unused = tokens.list().into_iter().filter(|token| token.link_until_ms.is_some());
    unused.map(|token| token.name.clone()).collect()
}

/// A device may have used such a link since, and the link would then let a second device in.
pub(super) fn revoke_unused_links(replay: &mut Replay) -> anyhow::Result<()> {
    unused_links(replay.state().tokens()).into_iter().try_for_each(|name| {
        execute(replay, &Command::ChangeToken(TokenChange::Revoke(name))).map(drop)
    })
}

/// Gives no number up to `last` any more.
pub(super) fn skip_numbers(replay: &mut Replay, last: LastNumbers) -> anyhow::Result<()> {
    if last == LastNumbers::at(Position::of(replay.state())) {
        return Ok(());
    }
    // The new cluster has one member, which supports the level.
    if replay.state().level() < REGISTRY {
        execute(replay, &Command::RaiseLevel(REGISTRY))?;
    }
    let skip = Command::SkipNumbers { last_order: last.order, last_reservation: last.reservation };
    execute(replay, &skip).map(drop)
}

/// The commands that keep a drill away from the backups and the archive of its original.
pub(super) fn detachment(registry: &Registry) -> anyhow::Result<Vec<Command>> {
    let Ok((mut settings, version)) = registry::get::<ClusterSettings>(registry) else {
        bail!("the settings in the backup are unreadable; restore it with a newer build");
    };
    let mut commands = Vec::new();
    // A single node has no secret with which its operator could create a token.
    let required_tokens = std::mem::take(&mut settings.require_token);
    if [settings.backup_to.take(), settings.archive_to.take()] != [None, None] || required_tokens {
        commands.push(registry::replace(version, &settings));
    }
    if let Some(record) = registry.get(BackupRecord::NAME) {
        let removal = RegistryChange::new(BackupRecord::NAME, Some(record.version), None);
        commands.push(Command::ChangeRegistry(removal));
    }
    Ok(commands)
}

/// Applies the [`detachment`].
pub(super) fn detach(replay: &mut Replay) -> anyhow::Result<()> {
    let commands = detachment(replay.state().registry())?;
    commands.iter().try_for_each(|command| execute(replay, command).map(drop))
}
