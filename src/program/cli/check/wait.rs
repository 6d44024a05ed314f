//! `pygmy wait`: polls a store until it answers, for scripts that start one.

use std::{
    io::IsTerminal,
    time::{Duration, Instant},
};

use indicatif::ProgressBar;

use crate::{
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Target, Wait},
        print_error,
    },
    client::{Client, ClientError, ItemQuery, Readiness, Timeouts, request::ListItems},
};

/// Time limit for one request. It is short, because the next request may succeed.
const ATTEMPT: Duration = Duration::from_secs(2);
/// Pause between requests.
const PAUSE: Duration = Duration::from_millis(100);

pub(in crate::cli) async fn wait(args: Wait) -> Result<CommandOutput, CommandError> {
    let limit = Duration::from_secs(args.timeout);
    let attempt = ATTEMPT.min(limit);
    let timeouts =
        Timeouts { connect: attempt, attempt, total: attempt, nobody_there: Duration::ZERO };
    let target = Target::find(&args.url, &args.given, &args.ca)?;
    let has_token = target.has_token();
    let client = target.client(timeouts, None)?;
    let progress = Progress::new(args.quiet);
    let start = Instant::now();
    loop {
        let result = if args.ready {
            probed(client.ready().await)
        } else {
            linearizable(&client, has_token).await
        };
        let reason = match result {
            Ok(()) => {
                progress.finish();
                let seconds = start.elapsed().as_secs_f64();
                let what = if args.ready { "is ready" } else { "answers" };
                return Ok(CommandOutput::ok(if args.quiet {
                    String::new()
                } else {
                    format!("{} {what} after {seconds:.1} s", client.url())
                }));
            }
            Err(reason) => reason,
        };
        let waited = start.elapsed();
        if waited >= limit {
            progress.finish();
            return Err(CommandError {
                message: format!(
                    "{} did not answer within {} s: {reason}; check the logs of the servers, or \
                     wait longer with --timeout",
                    client.url(),
                    args.timeout
                ),
                exit: Exit::Unavailable,
            });
        }
        progress.show(waited, &reason);
        tokio::time::sleep(PAUSE.min(limit.saturating_sub(waited))).await;
    }
}

/// Sends a linearizable read; returns the reason if it fails. The token of this machine must be
/// valid, too, because the next command uses it: a new member has it before the store knows it.
async fn linearizable(client: &Client, has_token: bool) -> Result<(), String> {
    let one = ItemQuery { limit: Some(1), ..ItemQuery::default() }.into();
    match client.execute(ListItems::new(&one)).await.map_err(ClientError::from) {
        Ok(_) => Ok(()),
        // The health check makes the same read, and needs no token.
        Err(ClientError::Refused(problem)) if problem.status == 401 && !has_token => {
            probed(client.cluster_ready().await)
        }
        Err(error) => Err(reason(&error)),
    }
}

fn probed(result: Result<Readiness, ClientError>) -> Result<(), String> {
    match result {
        Ok(readiness) if readiness.ready => Ok(()),
        Ok(readiness) => Err(readiness.detail),
        Err(error) => Err(reason(&error)),
    }
}

fn reason(error: &ClientError) -> String {
    match error {
        ClientError::Unavailable { last, .. } | ClientError::Unexpected { last, .. } => {
            last.to_string()
        }
        ClientError::Address { .. }
        | ClientError::Key
        | ClientError::Refused(_)
        | ClientError::OutcomeUnknown { .. } => error.to_string(),
    }
}

/// Shows a spinner on a terminal. Otherwise, prints a line when the reason changes.
struct Progress {
    spinner: Option<ProgressBar>,
    quiet: bool,
    last: std::cell::RefCell<String>,
}

impl Progress {
    fn new(quiet: bool) -> Self {
        let spinner = (!quiet && std::io::stderr().is_terminal()).then(ProgressBar::new_spinner);
        Self { spinner, quiet, last: std::cell::RefCell::default() }
    }

    fn show(&self, waited: Duration, reason: &str) {
        let line = format!("waiting: {reason}");
        match &self.spinner {
            Some(spinner) => {
                spinner.set_message(format!("{:.0} s {line}", waited.as_secs_f64()));
                spinner.tick();
            }
            None if !self.quiet && *self.last.borrow() != line => {
                print_error(&line);
                self.last.replace(line);
            }
            None => {}
        }
    }

    fn finish(&self) {
        if let Some(spinner) = &self.spinner {
            spinner.finish_and_clear();
        }
    }
}
