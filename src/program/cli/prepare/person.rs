//! Asks a person who has typed a command.
//!
//! No process can tell a person from a script that the person has sourced. So a command that was
//! released without a question only [offers](Prompt::ask) one, and books the same wherever it runs
//! unless that is answered.

use std::{
    fs::File,
    io::{self, IsTerminal, Read, Write},
    os::fd::AsFd,
    time::Duration,
};

use nix::{
    poll::{PollFd, PollFlags, PollTimeout, poll},
    unistd::{getpgid, getpgrp, getppid, getsid, tcgetpgrp},
};
use pygmy_storage::disk::level::STOCKROOM;
use rustix::io::ioctl_fionread;

use crate::{
    api::Advice,
    cli::{CommandError, no, print_error},
    client::{Client, ClientError, request::GetCluster},
};

const ANSWER_TIME: Duration = Duration::from_secs(30);
/// A longer line is the next command of a program that feeds the shell, so it stays unread.
const ANSWER_BYTES_MAX: usize = 15;
const ANSWERS_NO: [&str; 7] = ["n", "no", "q", "quit", "cancel", "stop", "abort"];

/// The terminal of a command that is a job of a prompt, and that prints there.
pub(in crate::cli) struct Prompt(File);

impl Prompt {
    pub(in crate::cli) fn open() -> Option<Self> {
        // Only a prompt gives a command another group than its own, and then hands it the terminal.
        // One in a script is in the script's group, and one under `ssh -t` or `docker run -t` in
        // another session than its parent.
        let parent = Some(getppid());
        let is_job =
            getpgid(parent).is_ok_and(|group| group != getpgrp()) && getsid(parent) == getsid(None);
        let terminal = File::options().read(true).write(true).open("/dev/tty").ok()?;
        (is_job && tcgetpgrp(&terminal) == Ok(getpgrp()) && io::stdout().is_terminal())
            .then_some(Self(terminal))
    }

    fn has_input(&self, time: Duration) -> bool {
        let ms = PollTimeout::try_from(time).unwrap_or(PollTimeout::ZERO);
        poll(&mut [PollFd::new(self.0.as_fd(), PollFlags::POLLIN)], ms) == Ok(1)
    }

    /// One of these answers or `no`, if it comes in time. `otherwise` says what happens if not.
    pub(in crate::cli) async fn ask(
        mut self,
        (question, answers): (String, &'static [&'static str]),
        otherwise: &'static str,
    ) -> Option<&'static str> {
        // Those lines are the next commands.
        if self.has_input(Duration::ZERO) {
            return None;
        }
        let seconds = ANSWER_TIME.as_secs();
        let rule = format!("Without an answer in {seconds} s, or after a long line, {otherwise}.");
        let mut text = format!("{question}\n{rule}\n");
        let read = move || loop {
            self.0.write_all(text.as_bytes()).ok()?;
            let mut line = [0; ANSWER_BYTES_MAX];
            let is_short = || ioctl_fionread(&self.0).is_ok_and(|all| all <= line.len() as u64);
            (self.has_input(ANSWER_TIME) && is_short()).then_some(())?;
            let length = self.0.read(&mut line).ok()?;
            let word = String::from_utf8_lossy(&line[..length]).trim().to_lowercase();
            let answer = answers.iter().find(|one| length > 0 && **one == word).copied();
            if let Some(answer) = answer.or(ANSWERS_NO.contains(&&*word).then_some("no")) {
                return Some(answer);
            }
            text = format!("{word:?} is no answer; to decline, type `n`. {rule}\n");
        };
        tokio::task::spawn_blocking(read).await.ok()?
    }

    /// The `new_goods` of a count or a delivery that has got these warnings.
    ///
    /// Errors: the person does not want to book it.
    pub(in crate::cli) async fn new_goods(
        self,
        warnings: &str,
        is_count: bool,
    ) -> Result<Option<bool>, CommandError> {
        let (choices, otherwise) = match is_count {
            true => (
                "Press Enter to book the count and withhold the found units. Type `new` if no \
                 books have these goods yet, or `n` to change nothing.",
                "it is booked as the warning says",
            ),
            false => (
                "Press Enter to change nothing, or type `new` if these are further goods.",
                "these units are added, too",
            ),
        };
        let answers = &["new", "", "y", "yes"];
        match self.ask((format!("{warnings}\n{choices}"), answers), otherwise).await {
            None => Ok(None),
            Some("new") => Ok(Some(true)),
            Some("" | "y" | "yes") if is_count => Ok(Some(false)),
            Some(_) => Err(no("nothing was changed".to_owned())),
        }
    }
}

/// Whether a person has typed this command, and can answer [`is_confirmed`].
pub(in crate::cli) fn is_at_prompt() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal() && Prompt::open().is_some()
}

/// Waits for the answer, so it is only for commands that have asked since their first release.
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

/// The texts of the advice `doubled`, if there is any.
pub(in crate::cli) fn doubts(advice: &[Advice]) -> Option<String> {
    let doubled = advice.iter().filter(|one| one.code == "doubled");
    doubled.map(|one| one.text.clone()).reduce(|a, b| format!("{a}\n{b}"))
}
