//! `pygmy cluster`: shows and changes the members.

use std::collections::BTreeSet;

use super::{machines, service};
use crate::{
    api::{ClusterStatus, Member, MemberAction, MemberChange},
    cli::{
        CommandError, CommandOutput, Exit, admin_error,
        args::{ChangeMember, Reading},
        text::show,
    },
    client::{Client, ClientError, request},
};

pub(in crate::cli) async fn change(
    action: MemberAction,
    args: ChangeMember,
) -> Result<CommandOutput, CommandError> {
    let mut change = MemberChange::new(action, args.member);
    change.force = args.force;
    let client = args.reading.remote.client()?;
    let mut name = change.member.clone();
    // After the removal, nothing tells the name of an id.
    if let (MemberAction::Remove, Ok(id)) = (action, name.parse::<u64>()) {
        let members = client.cluster_status().await?.members;
        let named = members.iter().find(|member| member.name == name);
        let member = named.or_else(|| members.iter().find(|member| member.id == id));
        name = member.map_or(name, |member| member.name.clone());
    }
    let cluster = client.execute(request::ChangeMember::new(&change)).await.map_err(admin_error)?;
    let mut output = changed(&cluster, args.reading.json);
    if action == MemberAction::Remove {
        let members: Vec<_> = cluster.members.iter().map(|member| member.name.as_str()).collect();
        output.note = Some(machines::await_retirement(&client, &name, &members).await);
    } else if action == MemberAction::Transfer {
        output.note = preference_note(&client, &cluster).await;
    }
    Ok(output)
}

/// Says that a transfer will not last.
async fn preference_note(client: &Client, cluster: &ClusterStatus) -> Option<String> {
    let preferred =
        client.execute(request::GetClusterSettings::new()).await.ok()?.preferred_leaders;
    (!preferred.is_empty() && !preferred.contains(cluster.leader.as_ref()?)).then(|| {
        format!(
            "The leadership returns to a healthy member of preferred_leaders={}. Drain these \
             members, or change that setting, to keep it here.",
            preferred.join(",")
        )
    })
}

/// The output after a change.
pub(in crate::cli) fn changed(cluster: &ClusterStatus, json: bool) -> CommandOutput {
    match json {
        true => CommandOutput::json(cluster, Exit::Ok),
        false => CommandOutput::ok(members(cluster)),
    }
}

pub(in crate::cli) async fn status(args: Reading) -> Result<CommandOutput, CommandError> {
    let cluster = args.remote.client()?.cluster_status().await.map_err(|error| {
        if !matches!(error, ClientError::Unavailable { .. }) {
            return error.into();
        }
        let message = format!(
            "{error}\nAsk another member with --url, or read the log of this one. With the \
             package, that is `journalctl -u pygmy-node`, and `systemctl start pygmy-node` starts \
             a stopped member."
        );
        CommandError { message, exit: Exit::Unavailable }
    })?;
    let output = report(&cluster);
    Ok(if args.json { CommandOutput::json(&cluster, output.exit) } else { output })
}

/// The members, and what an operator should do.
pub(in crate::cli) fn report(cluster: &ClusterStatus) -> CommandOutput {
    let exit = if cluster.leader.is_some() { Exit::Ok } else { Exit::Unavailable };
    // A name occurs twice while its member is replaced.
    let down: BTreeSet<&str> = cluster.members.iter().filter(|m| !m.up).map(|m| &*m.name).collect();
    let down = Vec::from_iter(down);
    let mut notes = Vec::new();
    if cluster.leader.is_none() {
        let voters = || cluster.members.iter().filter(|m| m.kind == "voter");
        let (down, all) = (voters().filter(|m| !m.up).count(), voters().count());
        let cause = match down * 2 >= all {
            true => format!("{down} of {all} members are down; a majority must be up."),
            false => "A majority of the members is up, so an election is in progress, or their \
                      disks do not complete writes. If this lasts, read the logs of the members."
                .to_owned(),
        };
        notes.push(format!("No leader, so writes and linearizable reads wait. {cause}"));
    } else if !down.is_empty() {
        notes.push(format!("Down: {}. Restart, replace or remove each of them.", down.join(", ")));
    }
    if cluster.maintenance {
        notes.push(
            "Maintenance is on: the cluster refuses writes until `pygmy maintenance off`.".into(),
        );
    }
    notes.extend(cluster.warnings.iter().find_map(|text| service::join_advice(text, "its file")));
    let note = (!notes.is_empty()).then(|| notes.join("\n"));
    CommandOutput { text: members(cluster), note, exit }
}

/// A table of the members.
fn members(cluster: &ClusterStatus) -> String {
    let shown =
        |number: Option<u64>| number.map_or_else(|| "-".into(), |number| number.to_string());
    let health = |member: &Member| cluster.health.iter().find(|health| health.id == member.id);
    let row = |member: &Member| {
        let leads = cluster.leader.as_deref() == Some(member.name.as_str()) && member.up;
        vec![
            member.name.clone(),
            member.id.to_string(),
            if leads { "leader".into() } else { member.kind.clone() },
            match (member.up, health(member).and_then(|health| health.drained)) {
                (false, _) => "DOWN".into(),
                (true, Some(true)) => "drained".into(),
                (true, _) => "up".into(),
            },
            member.roles.join(", "),
            member.api.clone(),
            member.peer.clone(),
            shown(member.applied_index),
            shown(member.lag),
            member.last_heard_ms.map_or_else(|| "-".into(), |age| format!("{age} ms")),
            member.version.clone().unwrap_or_else(|| "-".into()),
        ]
    };
    let table = show::table(
        &[
            "member",
            "#id",
            "raft role",
            "state",
            "roles",
            "api",
            "peer",
            "#applied",
            "#lag",
            "#last heard",
            "version",
        ],
        cluster.members.iter().map(row),
    );
    let ClusterStatus { cluster_id, term, level, available_level, .. } = cluster;
    let more = match available_level > level {
        true => format!(
            "\nAll members support feature level {available_level}. The leader raises the cluster \
             to it after the configured time, or now with `pygmy cluster raise-level`."
        ),
        false => String::new(),
    };
    let warnings: String =
        cluster.warnings.iter().map(|warning| format!("\nWARNING: {warning}.")).collect();
    let backups = cluster.members.iter().filter_map(|m| Some((health(m)?.backup_age_s?, &m.name)));
    let backup = backups.min().map_or_else(String::new, |(age_s, name)| {
        let age = jiff::SignedDuration::from_secs(age_s.cast_signed());
        format!("\nnewest backup: {age:#} ago, by {name}")
    });
    let archive = cluster.archive.as_ref().map_or_else(String::new, |archive| {
        let lag_s = archive.lag_ms.div_ceil(1000);
        match archive.restorable_time.as_ref().zip(archive.restorable_index) {
            Some((time, index)) => {
                format!("\narchive: restorable to {time} (index {index}), at most {lag_s} s behind")
            }
            None => "\narchive: the leader has not found or written a base backup yet".to_owned(),
        }
    });
    let summary = format!("cluster {cluster_id}, term {term}, feature level {level}");
    format!("{table}\n{summary}{backup}{archive}{more}{warnings}")
}
