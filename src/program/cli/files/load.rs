//! `pygmy load`: creates the items of a catalog.
//!
//! The whole file is checked before the first write, so that an invalid row does not leave a part
//! of the catalog. Existing items stay unchanged, so a load can be repeated.
//!
//! The rows of a small packed file can fill any memory, so none are kept: the file is read once for
//! the check, and again for the requests.

use std::{
    collections::BTreeSet,
    iter,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use indicatif::ProgressBar;
use pygmy_rest::parse_row;
use pygmy_table::{
    ColumnMap, DecimalMark, ItemValues, Options, Reader, Refusal,
    amount::{DECIMALS, DECIMALS_DEFAULT},
};

use super::import_report::with_flags;
use crate::{
    api::{IMPORT_ROW_BYTES_MAX, PutItemBody, RowProblem},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{FileForm, Load},
        files,
        text::amounts,
    },
    client::{
        Client, ClientError, Precondition,
        request::{RequestError, SetItem},
    },
};

/// Maximum size of a file; all of it is in memory.
const FILE_BYTES_MAX: u64 = 256 << 20;
/// Maximum number of problems in the error message.
const PROBLEMS_MAX: usize = 20;
/// Maximum length of a problem in the error message, which may quote its row.
const PROBLEM_CHARS_MAX: usize = 400;
/// Maximum number of concurrent writes.
const WRITES_MAX: usize = 16;

/// The result of a load.
#[derive(Debug, Default, serde::Serialize)]
struct Counts {
    created: usize,
    already_there: usize,
}

/// A catalog that is not checked yet, because its prices depend on the decimals of the store.
pub(in crate::cli) struct CatalogFile {
    name: String,
    file: Bytes,
    options: Options,
}

impl CatalogFile {
    /// Refuses a file that no store accepts, whatever its decimals.
    pub(in crate::cli) fn check_without_store(&self) -> Result<(), CommandError> {
        match DECIMALS.iter().any(|decimals| check(self, *decimals).is_ok()) {
            true => Ok(()),
            false => check(self, DECIMALS_DEFAULT).map(drop),
        }
    }
}

/// A checked catalog.
struct Catalog {
    file: Bytes,
    options: Options,
    /// The number of items.
    total: usize,
    /// How the file was read, as far as that is no matter of course.
    notes: Vec<String>,
}

impl Catalog {
    /// The items with their numbers, in the order of the file.
    fn items(&self) -> impl Iterator<Item = (u64, PutItemBody)> + use<> {
        // The check has read the same bytes without an error.
        let mut reader = pygmy_table::open_shared(self.file.clone(), self.options.clone()).ok();
        iter::from_fn(move || {
            let reader = reader.as_mut()?;
            let values = parse_row(reader.next().ok()??, reader).ok()?;
            Some((values.id?, values.into_body()?))
        })
    }
}

pub(in crate::cli) async fn load(args: Load) -> Result<CommandOutput, CommandError> {
    let catalog = read(&args.catalog, &args.form)?;
    store(catalog, &args.reading.remote.client()?, args.reading.json).await
}

/// Checks the file, and creates the items that do not exist.
pub(in crate::cli) async fn store(
    mut file: CatalogFile,
    client: &Client,
    json: bool,
) -> Result<CommandOutput, CommandError> {
    let money = amounts::currency(client).await?;
    file.options.currency = money.currency;
    let catalog = check(&file, money.decimals.unwrap_or(DECIMALS_DEFAULT))?;
    let Catalog { total, notes, .. } = &catalog;
    let progress = ProgressBar::new(*total as u64);
    let mut counts = Counts::default();
    // After an error no other write begins, and those in flight are counted.
    let is_stopped = AtomicBool::new(false);
    let mut failure = None;
    let items = catalog.items().take_while(|_| !is_stopped.load(Ordering::Relaxed));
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
    mut item: PutItemBody,
    is_stopped: &AtomicBool,
) -> Result<Option<bool>, ClientError> {
    if is_stopped.load(Ordering::Relaxed) {
        return Ok(None);
    }
    let mut stored = client.execute(SetItem::new(number, &item, Precondition::Absent)).await;
    // As in an import, a barcode that two items claim refuses neither.
    if let Some(problem) = stored.as_ref().err().and_then(RequestError::refusal)
        && problem.code == "sku_taken"
        && item.codes.take().is_some()
    {
        let why = problem.detail.clone();
        stored = client.execute(SetItem::new(number, &item, Precondition::Absent)).await;
        let why = why.split(" Nothing was changed.").next().filter(|_| stored.is_ok());
        why.inspect(|why| {
            crate::cli::print_error(&format!("Item {number} was created without codes. {why}"))
        });
    }
    match stored.map_err(ClientError::from) {
        Ok(_) => Ok(Some(true)),
        Err(ClientError::Refused(problem)) if problem.status == 412 => Ok(Some(false)),
        Err(error) => Err(error),
    }
}

/// Reads the file of a catalog into memory.
pub(in crate::cli) fn read(path: &Path, form: &FileForm) -> Result<CatalogFile, CommandError> {
    let file = files::read(path, FILE_BYTES_MAX, "pygmy import accepts any length")?;
    let mut options = Options::new(false, FILE_BYTES_MAX, IMPORT_ROW_BYTES_MAX);
    options.decimal = form.decimal.as_deref().and_then(DecimalMark::parse);
    options.map = ColumnMap::parse(&form.map.join(",")).map_err(CommandError::usage)?;
    options.encoding = form.encoding;
    Ok(CatalogFile { name: path.display().to_string(), file: file.into(), options })
}

/// Checks a catalog as an import does.
fn check(catalog: &CatalogFile, currency_decimals: u8) -> Result<Catalog, CommandError> {
    let (shown, file) = (&catalog.name, catalog.file.clone());
    let options = Options { currency_decimals, ..catalog.options.clone() };
    let mut check = Check::default();
    let notes =
        pygmy_table::open_shared(file.clone(), options.clone()).and_then(|rows| check.run(rows));
    let Check { numbers, problems, has_more_problems, lacks_columns } = check;
    if lacks_columns {
        return Err(CommandError::usage(format!(
            "no item was loaded:\n{shown}: new items need the columns Title, Topic and Cost; pygmy \
             import changes existing items without them"
        )));
    }
    let mut messages: Vec<String> = problems
        .iter()
        .map(|(line, what)| format!("{shown}: line {line}: {}", with_flags(what)))
        .collect();
    if has_more_problems {
        messages.push(format!("{shown}: and more; fix these first"));
    }
    messages.extend(
        notes.as_ref().err().map(|refusal| format!("{shown}: {}", with_flags(&refusal.detail))),
    );
    if !messages.is_empty() {
        return Err(CommandError::usage(format!("no item was loaded:\n{}", messages.join("\n"))));
    }
    if numbers.is_empty() {
        return Err(CommandError::usage(format!(
            "{shown}: has no rows; write ItemNumber,Title,Topic,Cost,Stock on the first line, and \
             an item on each further line"
        )));
    }
    Ok(Catalog { file, options, total: numbers.len(), notes: notes.unwrap_or_default() })
}

/// What the check of a catalog has found.
#[derive(Default)]
struct Check {
    /// The numbers of the valid items.
    numbers: BTreeSet<u64>,
    /// The first problems, with their lines.
    problems: Vec<(u64, String)>,
    has_more_problems: bool,
    /// Whether the rows can only change existing items.
    lacks_columns: bool,
}

impl Check {
    /// Checks all rows, and returns the notes about the file.
    fn run(&mut self, mut reader: Reader) -> Result<Vec<String>, Refusal> {
        while let Some(row) = reader.next()? {
            let line = row.line;
            let Some(problem) = self.problem(parse_row(row, &reader)) else { continue };
            match self.problems.len() < PROBLEMS_MAX {
                true => {
                    self.problems.push((line, problem.chars().take(PROBLEM_CHARS_MAX).collect()))
                }
                false => self.has_more_problems = true,
            }
        }
        Ok(reader.notes())
    }

    fn problem(&mut self, row: Result<ItemValues, RowProblem>) -> Option<String> {
        match row {
            Err(RowProblem { pointer, detail, .. }) if pointer.is_empty() => Some(detail),
            Err(RowProblem { pointer, detail, .. }) => Some(format!("{pointer}: {detail}")),
            Ok(ItemValues { id: None, .. }) => {
                Some("has no item number; pygmy import needs none".to_owned())
            }
            Ok(values @ ItemValues { id: Some(id), .. }) => {
                self.lacks_columns |= values.into_body().is_none();
                (!self.numbers.insert(id)).then(|| format!("item {id} is not unique"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn shipped_catalog_has_seven_titles() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/catalog.csv");
        let checked = read(&path, &FileForm::default()).and_then(|file| check(&file, 2));
        let Ok(catalog) = checked else { panic!("it is invalid") };
        assert!(catalog.notes.is_empty(), "{:?}", catalog.notes);
        let items: BTreeMap<_, _> = catalog.items().collect();
        assert_eq!(items.keys().copied().collect::<Vec<_>>(), [1, 2, 3, 4, 5, 6, 7]);
        assert_eq!(items[&5].title, "How to finish Project 3 on time");
        for item in items.values() {
            let topics = ["DistributedSystems", "GraduateSchool", "Misc"];
            assert!(topics.contains(&item.topic.as_str()), "{item:?}");
            assert!(item.price_cents > 0 && item.stock > Some(0), "{item:?}");
        }
    }
}
