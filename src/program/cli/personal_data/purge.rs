//! `pygmy purge`: removes erased data from the files of all members, and waits for them.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use crate::{
    api::{MemberPurge, PurgeStatus},
    cli::{
        CommandError, CommandOutput, Exit, args::Purge, print_error, text::printable::printable,
    },
    client::{
        Client,
        request::{GetPurge, StartPurge},
    },
};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const ERASURE_WAITS: &str = "Erased data is still in the members' files. The store starts the next \
                             purge within an hour; to start it now, run `pygmy purge`.";

pub(in crate::cli) async fn purge(args: Purge) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (status, index) = if args.status {
        let status = client.execute(GetPurge::new()).await?;
        let index = status.index;
        (status, index)
    } else {
        let index = client.execute(StartPurge::new()).await?.index;
        (wait(&client, index, Duration::from_secs(args.member_timeout)).await?, Some(index))
    };
    let (text, note) = match index {
        _ if args.status && status.erasure_waits => (String::new(), Some(ERASURE_WAITS.into())),
        Some(index) => summary(&status, index),
        None => (String::new(), Some("No purge was started; start one with `pygmy purge`.".into())),
    };
    let exit = if note.is_none() { Exit::Ok } else { Exit::No };
    Ok(match args.reading.json {
        true => CommandOutput { note, ..CommandOutput::json(&status, exit) },
        false => CommandOutput { text, note, exit },
    })
}

/// Polls until each running member has finished the purge at an index, or until the time limit.
async fn wait(client: &Client, index: u64, limit: Duration) -> Result<PurgeStatus, CommandError> {
    let (began, mut shown) = (Instant::now(), BTreeMap::new());
    loop {
        let status = client.execute(GetPurge::new()).await.map_err(|error| CommandError {
            message: format!(
                "the purge has started, but its progress is unknown: {error}. It continues; check \
                 it with `pygmy purge --status`"
            ),
            exit: Exit::Unknown,
        })?;
        let is_pending = |member: &MemberPurge| member.up && !is_done(member, index);
        if !status.members.iter().any(is_pending) || began.elapsed() >= limit {
            return Ok(status);
        }
        for member in &status.members {
            let line = progress(member, index);
            if shown.get(&member.id) != Some(&line) {
                print_error(&line);
                shown.insert(member.id, line);
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn is_done(member: &MemberPurge, index: u64) -> bool {
    member.finished_index >= Some(index)
}

fn progress(member: &MemberPurge, index: u64) -> String {
    let state = match &member.step {
        _ if is_done(member, index) => "done",
        _ if !member.up => "down",
        Some(step) => step,
        None => "waiting",
    };
    printable(&format!("{}: {state}", member.name))
}

/// A line for each member, and a note unless all of them have finished.
fn summary(status: &PurgeStatus, index: u64) -> (String, Option<String>) {
    let lines: Vec<_> = status.members.iter().map(|member| progress(member, index)).collect();
    let left = status.members.iter().filter(|member| !is_done(member, index));
    let left: Vec<_> = left.map(|member| member.name.as_str()).collect();
    let note = (!left.is_empty()).then(|| {
        format!(
            "Erased data may still be in the files of {}. Each member finishes by itself, one that \
             is down when it is back; check with `pygmy purge --status`.",
            left.join(", ")
        )
    });
    (lines.join("\n"), note)
}
