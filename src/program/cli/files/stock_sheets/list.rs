//! `--list` of `pygmy receive`, `count` and `transfer`.

use crate::{
    api::{StockPaper, StockPaperPage, StockSheet},
    cli::{
        CommandError, CommandOutput, Exit,
        args::{Listing, Sheet},
        no,
        text::show::{self, cell},
    },
    client::request::ListPapers,
};

/// The booked ones on a page. Each is added up from its rows.
const PAGE_ROWS: usize = 30;

/// Lists all open ones, and then a page of the others.
pub(super) async fn run(
    mut request: ListPapers,
    terms: StockSheet,
    listing: Listing,
    Sheet { reading, .. }: Sheet,
) -> Result<CommandOutput, CommandError> {
    let client = reading.remote.client()?;
    (request.reference, request.location) = (terms.reference.clone(), terms.location);
    let mut open = Vec::new();
    request.open = request.reference.is_none() && listing.cursor.is_none();
    while request.open {
        let page = client.execute(request.clone()).await?;
        open.extend(page.papers);
        (request.open, request.cursor) = (page.next_cursor.is_some(), page.next_cursor);
    }
    (request.cursor, request.limit) = (listing.cursor, Some(PAGE_ROWS));
    let mut page = client.execute(request).await?;
    if terms.expected && terms.reference.is_none() {
        page = StockPaperPage::default();
    }
    page.papers.retain(|paper| open.iter().all(|other| other.reference != paper.reference));
    page.papers.splice(..0, open);
    if let Some(reference) = terms.reference.as_ref().filter(|_| page.papers.is_empty()) {
        return Err(no(format!("nothing has the reference {reference:?}; --list alone shows all")));
    }
    if reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let mut texts = vec![papers(&page.papers)];
    texts.extend(page.papers.first().filter(|_| terms.reference.is_some()).and_then(details));
    let note = show::more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: texts.join("\n"), note, exit: Exit::Ok })
}

fn units(number: u64) -> String {
    cell(Some(number).filter(|number| *number > 0))
}

fn papers(all: &[StockPaper]) -> String {
    let rows = all.iter().map(|paper| {
        vec![
            paper.reference.clone(),
            paper.status.clone(),
            cell(paper.happened_at.as_deref().map(show::time)),
            paper.items.to_string(),
            paper.units.to_string(),
            paper.locations.join(", "),
            paper.to.join(", "),
            units(paper.incoming),
            units(paper.missing),
            units(paper.found),
            units(paper.parts.len() as u64),
        ]
    });
    let optional = ["to", "#incoming", "#missing", "#found", "#parts"];
    show::sparse_table(
        &["reference", "status", "time", "#items", "#units", "location"],
        &optional,
        rows,
    )
}

/// The parts of an open count, the items to count again, or the lines of a delivery or a transfer.
fn details(StockPaper { parts, lines, recount, .. }: &StockPaper) -> Option<String> {
    if parts.is_empty() && !recount.is_empty() {
        let rows = recount.iter().map(|line| {
            let in_books = line.quantity.to_string();
            vec![cell(line.sku.as_ref()), line.title.clone(), line.location.clone(), in_books]
        });
        let table = show::table(&["sku", "title", "location", "#on hand"], rows);
        return Some(format!(
            "These items have moved during the count. Count them again:\n{table}"
        ));
    }
    if !parts.is_empty() {
        let rows = parts.iter().map(|it| {
            let [items, units] = [it.items, it.units].map(|number| number.to_string());
            vec![it.name.clone(), it.location.clone(), show::time(&it.happened_at), items, units]
        });
        return Some(show::table(&["part", "location", "time", "#items", "#units"], rows));
    }
    let rows = lines.iter().map(|line| {
        vec![
            cell(line.sku.as_ref()),
            line.title.clone(),
            line.quantity.to_string(),
            line.location.clone(),
            cell(line.to.as_ref()),
            units(line.expected),
            units(line.expected.saturating_sub(line.quantity)),
        ]
    });
    let always = ["sku", "title", "#units", "location"];
    (!lines.is_empty()).then(|| show::sparse_table(&always, &["to", "#expected", "#short"], rows))
}
