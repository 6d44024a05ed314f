//! The order of an upgrade. In each mixed state, members of both builds lead and send snapshots to
//! the other build. Then one member is downgraded and upgraded again, and the feature level raised.

use std::time::Duration;

use anyhow::{Context, Result};
use tokio::time::sleep;

use super::{
    feature_level,
    fleet::{Fleet, Version},
};

/// Upgrades all members.
pub(super) async fn run(fleet: &Fleet<'_>, calm: Duration) -> Result<()> {
    sleep(calm).await;
    fleet.verify().await?;
    while fleet.upgraded() < 3 {
        fleet.replace(fleet.any(Version::Old).await?, Version::New).await?;
        let state = format!("{} of 3 members upgraded", fleet.upgraded());
        fleet.say(&state);
        fleet.verify().await?;
        if fleet.upgraded() < 3 {
            feature_level::expect_refusal(fleet).await?;
        }
        mixed(fleet).await.with_context(|| state)?;
        sleep(calm).await;
        fleet.verify().await?;
    }
    fleet.say("one member is downgraded");
    let member = fleet.any(Version::New).await?;
    downgrade(fleet, member).await.context("one downgraded member")?;
    sleep(calm).await;
    fleet.verify().await?;

    if feature_level::raise(fleet).await? {
        fleet.verify().await?;
        feature_level::expect_data_refused(fleet).await?;
        fleet.verify().await?;
        feature_level::expect_join_refused(fleet).await?;
        sleep(calm).await;
        fleet.verify().await?;
    }
    Ok(())
}

/// A member of each build leads, and sends a snapshot to one of the other build.
async fn mixed(fleet: &Fleet<'_>) -> Result<()> {
    match fleet.upgraded() {
        1 => {
            for (leads, follows) in [(Version::Old, Version::New), (Version::New, Version::Old)] {
                fleet.lead(leads).await?;
                fleet.install_snapshot(fleet.follower(follows).await?).await?;
            }
        }
        2 => {
            for (leads, follows) in [(Version::New, Version::Old), (Version::Old, Version::New)] {
                fleet.lead(leads).await?;
                fleet.join_again(fleet.follower(follows).await?).await?;
            }
        }
        _ => {
            fleet.change_leader().await?;
            fleet.install_snapshot(fleet.follower(Version::New).await?).await?;
        }
    }
    Ok(())
}

/// Downgrades one member, on data that the new build has written, and upgrades it again.
async fn downgrade(fleet: &Fleet<'_>, member: usize) -> Result<()> {
    fleet.replace(member, Version::Old).await?;
    fleet.verify().await?;
    fleet.transfer_both_ways().await?;
    fleet.replace(member, Version::New).await
}
