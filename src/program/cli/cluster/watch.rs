//! `pygmy cluster status --watch`: draws the status again and again.
//!
//! It changes no mode of the terminal, so any signal can end it, and the last status stays visible.

use std::{
    io::{self, IsTerminal},
    time::Duration,
};

use super::members;
use crate::{
    api::ClusterStatus,
    cli::{
        CommandError, CommandOutput, Exit,
        args::Reading,
        print, print_error,
        text::{printable::printable, show},
    },
};

const INTERVAL: Duration = Duration::from_millis(500);
/// An older status is not left on the screen.
const TIMEOUT: Duration = Duration::from_secs(3);
const CURSOR_HOME: &str = "\x1b[H";
const ERASE_REST_OF_LINE: &str = "\x1b[K";
const ERASE_REST_OF_SCREEN: &str = "\x1b[J";

pub(in crate::cli) async fn watch(args: Reading) -> Result<CommandOutput, CommandError> {
    let client = args.remote.client()?;
    loop {
        let status = match tokio::time::timeout(TIMEOUT, client.cluster_status()).await {
            Ok(status) => status.map_err(|error| printable(&error.to_string()).to_string()),
            Err(_) => Err(format!("{} did not answer within {TIMEOUT:?}", client.url())),
        };
        let text = match (args.json, status) {
            (true, Ok(status)) => CommandOutput::json(&status, Exit::Ok).text,
            (true, Err(error)) => {
                print_error(&error);
                String::new()
            }
            (false, status) => screen(&status.map_or_else(|error| error, |s| describe(&s))),
        };
        if print(&text).is_err() {
            // The reader has closed the pipe or the terminal.
            return Ok(CommandOutput::ok(""));
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

fn describe(cluster: &ClusterStatus) -> String {
    let CommandOutput { text, note, .. } = members::report(cluster);
    let rows = cluster.members.iter().map(|member| {
        let health = cluster.health.iter().find(|health| health.id == member.id);
        let round_trip = health.and_then(|health| health.round_trip_us);
        let cells = [
            Some(member.name.clone()),
            round_trip.map(|us| format!("{:.1} ms", us as f64 / 1000.0)),
            health.and_then(|health| health.clock_offset_ms).map(|ms| format!("{ms:+} ms")),
            health.and_then(|health| health.disk.clone()),
        ];
        cells.map(|cell| cell.unwrap_or_else(|| "-".into())).to_vec()
    });
    let health = show::table(&["member", "#round trip", "#clock", "disk"], rows);
    format!("{text}\n{health}\n{}", note.unwrap_or_default())
}

/// On a terminal, the text replaces the one before.
fn screen(text: &str) -> String {
    let text = format!("{:.0}, Ctrl-C ends\n{text}", jiff::Timestamp::now());
    if !io::stdout().is_terminal() {
        return text;
    }
    let lines: String = text.lines().map(|line| format!("{ERASE_REST_OF_LINE}{line}\n")).collect();
    format!("{CURSOR_HOME}{lines}{ERASE_REST_OF_SCREEN}")
}
