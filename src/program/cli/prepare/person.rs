//! Tells a person from a script. A person gets questions and safer defaults, while a script keeps
//! those of the release that it was written for.

use std::{
    fs::File,
    io::{self, IsTerminal},
};

use nix::unistd::{getpgid, getpgrp, getppid, getsid, tcgetpgrp};
use pygmy_storage::disk::level::STOCKROOM;

use crate::{
    cli::print_error,
    client::{Client, ClientError, request::GetCluster},
};

/// Whether a person has typed this command, alone or in a pipeline.
pub(in crate::cli) fn is_typed() -> bool {
    // Only a prompt gives a command another group than its own, and then hands it the terminal. One
    // in a script is in the script's group, and one under `ssh -t` or `docker run -t` in another
    // session than its parent.
    let parent = Some(getppid());
    getpgid(parent).is_ok_and(|group| group != getpgrp())
        && getsid(parent) == getsid(None)
        && File::open("/dev/tty").is_ok_and(|terminal| tcgetpgrp(terminal) == Ok(getpgrp()))
}

/// Whether a person has typed this command, and can answer a question.
pub(in crate::cli) fn is_at_prompt() -> bool {
    let is_watched =
        io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal();
    is_watched && is_typed()
}

pub(in crate::cli) async fn is_confirmed(question: &str) -> bool {
    print_error(question);
    let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next()?.ok()).await;
    matches!(answer.ok().flatten().unwrap_or_default().to_lowercase().trim(), "y" | "yes")
}

/// Whether the store can keep units from being doubled.
pub(in crate::cli) async fn has_guard(client: &Client) -> Result<bool, ClientError> {
    match client.execute(GetCluster::new()).await.map_err(ClientError::from) {
        // The tokens that may book stock, but not read the level, exist only from that level on.
        Err(ClientError::Refused(problem)) if problem.status == 403 => Ok(true),
        cluster => Ok(cluster?.level >= STOCKROOM.number()),
    }
}
