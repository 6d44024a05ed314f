//! `pygmy changes`: lists past changes, or prints new ones with `--follow`.

use std::{io, ops::Range};

use futures_util::StreamExt;

use crate::{
    api::{ChangeDetails, ChangeDetailsPage, PAGE_LIMIT_MAX},
    cli::{CommandError, CommandOutput, Exit, args::Changes, print, text::show},
    client::{ChangeQuery, Client, ClientError, SourceFilter, request::ListChanges},
};

/// The factor by which the search for the last changes reaches further back.
const RANGE_GROWTH: u64 = 8;

pub(in crate::cli) async fn changes(args: Changes) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let (json, source) = (args.reading.json, SourceFilter::from(args.source));
    if !args.follow {
        let Changes { after, kinds, limit, .. } = args;
        let query = ChangeQuery { after, kinds, limit: Some(limit.into()) };
        let mut page = client.execute(ListChanges::new(&query).source(&source)).await?;
        if json {
            return Ok(CommandOutput::json(&page, Exit::Ok));
        }
        if after.is_none() {
            page = last_changes(&client, query, &source, page.next_after).await?;
        }
        let row = |change: &ChangeDetails| {
            let (kind, what) = (change.kind.clone(), change.what.clone());
            let [event, actor, channel, location] =
                [&change.event, &change.actor, &change.channel, &change.location]
                    .map(|it| show::cell(it.as_ref()));
            let (index, id) = (change.index.to_string(), change.id.to_string());
            vec![index, kind, id, what, event, actor, channel, location]
        };
        let text = match page.changes.is_empty() {
            true => String::new(),
            false => show::sparse_table(
                &["#index", "kind", "#id", "what"],
                &["event", "actor", "channel", "location"],
                page.changes.iter().map(row),
            ),
        };
        let note = Some(format!("Continue with --after {}", page.next_after));
        return Ok(CommandOutput { text, note, exit: Exit::Ok });
    }
    let kinds: Vec<&str> = args.kinds.iter().map(String::as_str).collect();
    let mut changes = client.follow_details(args.after, &kinds).source(&source);
    while let Some(change) = changes.next().await {
        let change = change.map_err(|error| {
            let mut error = CommandError::from(error);
            if let Some(position) = changes.position() {
                error.message += &format!("; continue with --after {position}");
            }
            error
        })?;
        let line = match json {
            true => CommandOutput::json(&change, Exit::Ok).text,
            false => {
                let ChangeDetails {
                    index, kind, id, what, event, actor, channel, location, ..
                } = change;
                let rest = [
                    ("", event),
                    ("actor=", actor),
                    ("channel=", channel),
                    ("location=", location),
                ];
                let rest = rest
                    .map(|(name, value)| show::cell(value.map(|value| format!(" {name}{value}"))));
                format!("{index} {kind} {id} {what}{}", rest.concat())
            }
        };
        match print(&line) {
            Ok(()) => {}
            // The reader closed the pipe.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
            Err(error) => {
                let message = format!("cannot write to standard output: {error}");
                return Err(CommandError { message, exit: Exit::No });
            }
        }
    }
    Ok(CommandOutput::ok(""))
}

/// The last changes before the end of the log.
async fn last_changes(
    client: &Client,
    query: ChangeQuery,
    source: &SourceFilter,
    end: u64,
) -> Result<ChangeDetailsPage, ClientError> {
    let rows = query.limit.unwrap_or(PAGE_LIMIT_MAX);
    // Nearly every log index has a change. Refused writes and those of other kinds have none, so
    // the range grows until it has enough.
    let mut indexes = rows as u64;
    loop {
        let start = end.saturating_sub(indexes);
        let (page, is_pruned) = last_in_range(client, &query, source, start..end, rows).await?;
        if page.changes.len() == rows || start == 0 || is_pruned {
            return Ok(page);
        }
        indexes = indexes.saturating_mul(RANGE_GROWTH);
    }
}

/// The last `rows` changes after the start of a range of log indexes, and whether the store has
/// pruned a part of it.
async fn last_in_range(
    client: &Client,
    query: &ChangeQuery,
    source: &SourceFilter,
    Range { start: mut after, end }: Range<u64>,
    rows: usize,
) -> Result<(ChangeDetailsPage, bool), ClientError> {
    let mut changes = Vec::new();
    let mut is_pruned = false;
    while after < end {
        let limit = Some(PAGE_LIMIT_MAX);
        let next = ChangeQuery { after: Some(after), limit, kinds: query.kinds.clone() };
        match client.execute(ListChanges::new(&next).source(source)).await.map_err(Into::into) {
            Ok(page) if page.next_after > after => {
                changes.extend(page.changes);
                changes.drain(..changes.len().saturating_sub(rows));
                after = page.next_after;
            }
            Ok(_) => break,
            Err(ClientError::Refused(problem)) if problem.oldest_after > Some(after) => {
                (after, is_pruned) = (problem.oldest_after.unwrap_or(end), true);
            }
            Err(error) => return Err(error),
        }
    }
    let mut page = ChangeDetailsPage::default();
    (page.changes, page.next_after) = (changes, after);
    Ok((page, is_pruned))
}
