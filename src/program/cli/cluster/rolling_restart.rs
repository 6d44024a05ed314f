//! `pygmy cluster restart`: restarts the members one at a time, for an upgrade or new settings.

use std::time::{Duration, Instant};

use pygmy_storage::disk::Level;

use super::members;
use crate::{
    api::{ClusterStatus, MemberAction, MemberChange},
    cli::{CommandError, CommandOutput, admin_error, args::Restart, no, print_error},
    client::{Client, request::ChangeMember},
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(in crate::cli) async fn restart(args: Restart) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let mut cluster = client.cluster_status().await?;
    if Level::new(cluster.level) < Level::SERVED {
        return Err(no(format!(
            "the cluster has feature level {}, and this version serves from level {} on, so \
             nothing was restarted. Either upgrade all members to 0.7.0 first and run `pygmy \
             cluster raise-level`, or take a backup, stop all members, and start them with this \
             version",
            cluster.level,
            Level::SERVED
        )));
    }
    let mut names = args.members;
    if names.is_empty() {
        if let Some(down) = cluster.members.iter().find(|member| !member.up) {
            return Err(no(format!(
                "{} is down, so nothing was restarted; start it, or name the members to restart",
                down.name
            )));
        }
        names = cluster.members.iter().map(|member| member.name.clone()).collect();
    }
    // The leader comes last, so that leadership moves only once.
    names.sort_by_key(|name| cluster.leader.as_ref() == Some(name));
    let limit = Duration::from_secs(args.member_timeout);
    for (done, name) in names.iter().enumerate() {
        print_error(&format!("restarting {name} ({} of {})", done + 1, names.len()));
        cluster = restart_one(&client, name, args.force, limit).await.map_err(|mut error| {
            let rest = names[done..].join(" ");
            error.message += &format!("\nTo continue afterwards: pygmy cluster restart {rest}");
            error
        })?;
    }
    Ok(members::changed(&cluster, args.reading.json))
}

async fn restart_one(
    client: &Client,
    name: &str,
    force: bool,
    limit: Duration,
) -> Result<ClusterStatus, CommandError> {
    let mut restart = MemberChange::new(MemberAction::Restart, name);
    restart.force = force;
    client.execute(ChangeMember::new(&restart)).await.map_err(admin_error)?;
    // Only the new process accepts this, and only when it has caught up.
    let (resume, began) = (MemberChange::new(MemberAction::Resume, name), Instant::now());
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        match client.execute(ChangeMember::new(&resume)).await {
            Ok(cluster) => return Ok(cluster),
            Err(error) if began.elapsed() >= limit => {
                return Err(no(format!(
                    "{name} is not back after {limit:?}; read its log: {error}"
                )));
            }
            Err(_) => {}
        }
    }
}
