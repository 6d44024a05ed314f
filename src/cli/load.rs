//! `pygmy load`: creates the items of a catalog.
//!
//! The whole file is checked before the first request, so that an invalid row does not leave a part
//! of the catalog. Existing items stay unchanged, so a load can be repeated.

use std::{
    collections::BTreeMap,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

use axum::body::Body;
use futures_util::{StreamExt, stream};
use indicatif::ProgressBar;

use super::{
    CommandError, CommandOutput, Exit,
    args::{FileForm, Load},
    files,
};
use crate::{
    api::{IMPORT_ROW_BYTES_MAX, PutItemBody},
    client::{Client, ClientError, Precondition},
    http::node::{ParsedItems, parse_file},
    table::{self, ColumnMap, DecimalMark, Options},
};

/// Maximum size of a file; all of it is in memory during the check.
const FILE_BYTES_MAX: u64 = 256 << 20;
/// Maximum number of problems in the error message.
const PROBLEMS_MAX: usize = 20;
/// Maximum number of concurrent writes.
const WRITES_MAX: usize = 16;

/// The result of a load.
#[derive(Debug, Default, serde::Serialize)]
struct Counts {
    created: usize,
    already_there: usize,
}

/// A checked catalog.
pub(super) struct Catalog {
    /// The items by number.
    items: BTreeMap<u64, PutItemBody>,
    /// How the file was read, as far as that is no matter of course.
    notes: Vec<String>,
}

pub(super) async fn load(args: Load) -> Result<CommandOutput, CommandError> {
    let catalog = read(&args.catalog, &args.form).await?;
    store(catalog, &args.reading.remote.client()?, args.reading.json).await
}

/// Creates the items that do not exist.
pub(super) async fn store(
    Catalog { items, notes }: Catalog,
    client: &Client,
    json: bool,
) -> Result<CommandOutput, CommandError> {
    let total = items.len();
    let progress = ProgressBar::new(total as u64);
    let mut counts = Counts::default();
    // After an error no other write begins, and those in flight are counted.
    let is_stopped = AtomicBool::new(false);
    let mut failure = None;
    let mut writes = stream::iter(items)
        .map(|(number, item)| create(client, number, item, &is_stopped))
        .buffer_unordered(WRITES_MAX);
    while let Some(written) = writes.next().await {
        match written {
            Ok(Some(true)) => counts.created += 1,
            Ok(Some(false)) => counts.already_there += 1,
            Ok(None) => {}
            Err(error) => {
                is_stopped.store(true, Ordering::Relaxed);
                failure = failure.or(Some(error));
            }
        }
        progress.inc(1);
    }
    progress.finish_and_clear();
    let Counts { created, already_there } = counts;
    if let Some(error) = failure {
        let message = format!(
            "loaded {} of {total} items ({created} created, {already_there} already exist), then: \
             {error}\nLoad the file again to continue; existing items stay unchanged",
            created + already_there,
        );
        return Err(CommandError { message, ..CommandError::from(error) });
    }
    if json {
        return Ok(CommandOutput::json(&counts, Exit::Ok));
    }
    let note = (!notes.is_empty()).then(|| notes.join("\n"));
    let text = format!("{created} items created, {already_there} already exist");
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

/// Creates an item; returns `false` if it already exists, and `None` if the load has stopped.
async fn create(
    client: &Client,
    number: u64,
    item: PutItemBody,
    is_stopped: &AtomicBool,
) -> Result<Option<bool>, ClientError> {
    if is_stopped.load(Ordering::Relaxed) {
        return Ok(None);
    }
    let key = Client::new_key();
    match client.put_item_details(number, &item, Precondition::Absent, &key).await {
        Ok(_) => Ok(Some(true)),
        Err(ClientError::Refused(problem)) if problem.status == 412 => Ok(Some(false)),
        Err(error) => Err(error),
    }
}

/// Reads and checks a catalog as an import does.
pub(super) async fn read(path: &Path, form: &FileForm) -> Result<Catalog, CommandError> {
    let shown = path.display();
    let file = files::read(path, FILE_BYTES_MAX, "pygmy import accepts any length")?;
    let mut options = Options::new(false, FILE_BYTES_MAX, IMPORT_ROW_BYTES_MAX);
    options.decimal = form.decimal.as_deref().and_then(DecimalMark::parse);
    options.map = ColumnMap::parse(&form.map.join(",")).map_err(CommandError::usage)?;
    if let Some(name) = &form.encoding {
        let unknown = || CommandError::usage(format!("{name:?} is not an encoding"));
        options.encoding = Some(table::encoding(name).ok_or_else(unknown)?);
    }
    let parsed = parse_file(options, Some(file.len() as u64), Body::from(file)).await;
    let ParsedItems { entries, problems, notes, refusal } = parsed;
    let mut problems: Vec<(u64, String)> = problems
        .into_iter()
        .map(|problem| match problem.pointer.is_empty() {
            true => (problem.line, problem.detail),
            false => (problem.line, format!("{}: {}", problem.pointer, problem.detail)),
        })
        .collect();
    let mut items = BTreeMap::new();
    for (line, row) in entries.into_iter().flatten() {
        if row.by_sku {
            problems.push((line, "has no item number; pygmy import needs none".to_owned()));
            continue;
        }
        if row.absent.any() {
            return Err(CommandError::usage(format!(
                "no item was loaded:\n{shown}: new items need the columns Title, Topic and Cost; \
                 pygmy import changes existing items without them"
            )));
        }
        let mut item = PutItemBody::new(row.title, row.topic, row.price_cents);
        (item.stock, item.sku) = (row.stock, row.sku);
        item.metadata = row.metadata.map(|metadata| metadata.entries().collect());
        item.backorder_limit = row.backorder_limit;
        if items.insert(row.id, item).is_some() {
            problems.push((line, format!("item {} is not unique", row.id)));
        }
    }
    problems.sort();
    let mut messages: Vec<String> =
        problems.iter().map(|(line, what)| format!("{shown}: line {line}: {what}")).collect();
    if messages.len() > PROBLEMS_MAX {
        messages.truncate(PROBLEMS_MAX);
        messages.push(format!("{shown}: and more; fix these first"));
    }
    messages.extend(refusal.map(|refusal| format!("{shown}: {refusal}")));
    if !messages.is_empty() {
        return Err(CommandError::usage(format!("no item was loaded:\n{}", messages.join("\n"))));
    }
    if items.is_empty() {
        return Err(CommandError::usage(format!(
            "{shown}: has no rows; write ItemNumber,Title,Topic,Cost,Stock on the first line, and \
             an item on each further line"
        )));
    }
    Ok(Catalog { items, notes })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn shipped_catalog_has_seven_titles() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/catalog.csv");
        let Ok(Catalog { items, notes }) = read(&path, &FileForm::default()).await else {
            panic!("it is invalid")
        };
        assert!(notes.is_empty(), "{notes:?}");
        assert_eq!(items.keys().copied().collect::<Vec<_>>(), [1, 2, 3, 4, 5, 6, 7]);
        assert_eq!(items[&5].title, "How to finish Project 3 on time");
        for item in items.values() {
            let topics = ["DistributedSystems", "GraduateSchool", "Misc"];
            assert!(topics.contains(&item.topic.as_str()), "{item:?}");
            assert!(item.price_cents > 0 && item.stock > Some(0), "{item:?}");
        }
    }
}
