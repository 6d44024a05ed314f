//! Lets a person who has typed a command confirm it. An answer never changes what is booked.

use std::io::{self, IsTerminal};

use nix::unistd::{getpgid, getpgrp, getppid, getsid, tcgetpgrp};

use crate::cli::print_error;

/// Whether a person has typed this command, and can answer [`is_confirmed`].
pub(in crate::cli) fn is_at_prompt() -> bool {
    // Only a prompt gives a command another group than its own, and then hands it the terminal. A
    // command in a script is in the script's group, and one under `ssh -t` or `docker run -t` in
    // another session than its parent.
    let parent = Some(getppid());
    let is_job =
        getpgid(parent).is_ok_and(|group| group != getpgrp()) && getsid(parent) == getsid(None);
    let has_terminal = io::stdout().is_terminal() && io::stderr().is_terminal();
    is_job && has_terminal && tcgetpgrp(io::stdin()) == Ok(getpgrp())
}

/// Waits for the answer. Anything but `y` or `yes` declines, and so does the end of the input.
pub(in crate::cli) async fn is_confirmed(question: &str) -> bool {
    print_error(question);
    let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next()?.ok()).await;
    matches!(answer.ok().flatten().unwrap_or_default().to_lowercase().trim(), "y" | "yes")
}
