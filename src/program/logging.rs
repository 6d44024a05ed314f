//! Sets up the log of a server, on standard error.
//!
//! Only servers log; other subcommands print their output. [`init`] is called once, before the
//! first event.

mod stderr;

use std::{io::IsTerminal, sync::OnceLock};

use tracing_subscriber::{EnvFilter, Registry, prelude::*, reload};

pub(crate) use self::stderr::write_above;
use crate::config::{LogFormat, LogSection};

static FILTER: OnceLock<reload::Handle<EnvFilter, Registry>> = OnceLock::new();

/// Sets up the log of this process.
///
/// # Errors
///
/// The filter is invalid, or the log is already set up.
pub(crate) fn init(config: &LogSection) -> Result<(), String> {
    let (filter, handle) = reload::Layer::new(parse_filter(&config.filter)?);
    let log = tracing_subscriber::registry().with(filter);
    let lines = tracing_subscriber::fmt::layer()
        .with_writer(|| stderr::Stderr)
        // Otherwise a line that cannot be written, for example because the disk is full, causes a
        // panic in the task that logs it.
        .log_internal_errors(false);
    match config.format {
        LogFormat::Text => log.with(lines.with_ansi(std::io::stderr().is_terminal())).try_init(),
        LogFormat::Json => {
            log.with(lines.json().flatten_event(true).with_current_span(true)).try_init()
        }
    }
    .map_err(|error| format!("the log is already set up: {error}"))?;
    FILTER.get_or_init(|| handle);
    Ok(())
}

/// Replaces the filter of the log that [`init`] has set up.
pub(crate) fn set_filter(text: &str) -> Result<(), String> {
    let Some(handle) = FILTER.get() else { return Ok(()) };
    handle.reload(parse_filter(text)?).map_err(|error| format!("log.filter: {error}"))
}

fn parse_filter(text: &str) -> Result<EnvFilter, String> {
    // A lower level must not hide the audit log by accident. Of two directives for a target, the
    // later one counts.
    EnvFilter::try_new(format!("audit=info,{text}"))
        .map_err(|error| format!("log.filter: {text:?} is not a log filter: {error}"))
}
