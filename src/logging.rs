//! Sets up the log of a server, on standard error.
//!
//! Only servers log; other subcommands print their output. [`init`] is called once, before the
//! first event.

use tracing_subscriber::EnvFilter;

use crate::config::{LogFormat, LogSection};

/// Sets up the log of this process.
///
/// # Errors
///
/// The filter is invalid, or the log is already set up.
pub fn init(config: &LogSection) -> Result<(), String> {
    let filter = EnvFilter::try_new(&config.filter)
        .map_err(|error| format!("log.filter: {:?} is not a log filter: {error}", config.filter))?;
    let lines = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        // Otherwise a line that cannot be written, for example because the disk is full, causes a
        // panic in the task that logs it.
        .log_internal_errors(false);
    match config.format {
        LogFormat::Text => {
            lines.with_ansi(std::io::IsTerminal::is_terminal(&std::io::stderr())).try_init()
        }
        LogFormat::Json => lines.json().flatten_event(true).with_current_span(true).try_init(),
    }
    .map_err(|error| format!("the log is already set up: {error}"))
}
