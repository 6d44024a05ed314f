//! Collects and checks the rows of a delivery note or a count sheet.

use std::collections::HashMap;

use pygmy_client::api::{ImportColumn, SKU_BYTES_MAX};

use super::{
    Cells, Purpose, StockFile, StockOptions, StockRow,
    columns::Layout,
    export::{self, Imported},
    header::{Columns, Field},
    other_items::OtherItems,
    packs,
    status::Statuses,
};
use crate::{
    DecimalMark, Refusal,
    cells::{Cell, Kind, is_invisible},
    chooser::{Map, Target, leave_out, quoted},
    closing,
    fields::{self, Value},
    marks::unmarked,
    number::{self, DecimalMarks},
    profiles::Role,
    short, skus,
};

/// The most digits of a quantity in a list without a header. A longer number is a code or a time.
const LISTED_DIGITS_MAX: usize = 5;
/// The longest title of a location.
const LOCATION_CHARS_MAX: usize = 200;

/// The refused lines that a message explains, and those that it names at all.
const EXPLAINED_MAX: usize = 30;
const FAULTS_MAX: usize = 1000;

const ADDED_UP: &str = "The file names several locations. They were added up, because the store \
                        has only one. To keep them apart, first add them with pygmy location set.";

const NEEDS_HEADER: &str = "without a header, a line has a SKU, or a SKU and whole units; correct \
                            it, or add a first line that names the columns, such as sku,quantity";

/// A line, and why it is refused.
type Fault = (u64, String);

/// A row whose numbers are not read yet, because a later row may show what `1.000` means.
struct Pending {
    row: StockRow,
    /// The place of its units, their cell, and those of the size of a pack and of the full packs.
    column: usize,
    units: Cell<'static>,
    pack: Option<Cell<'static>>,
    packs: Option<Cell<'static>>,
}

/// A file while it is read.
pub(super) struct Table<'a> {
    options: &'a StockOptions,
    purpose: Purpose,
    /// `None` for a scanner's list.
    header: Option<Columns<'a>>,
    imported: Option<Imported>,
    /// The number of cells in the first record.
    width: Option<usize>,
    layout: Layout,
    variant_columns: Vec<(Role, usize)>,
    /// For each SKU, its first line and what tells its product from others.
    products: HashMap<String, (u64, String)>,
    statuses: Statuses,
    other_items: Option<OtherItems<'a>>,
    marks: DecimalMarks,
    rows: Vec<Pending>,
    faults: Vec<Fault>,
    first_line_without_sku: Option<u64>,
    first_closing_line: Option<u64>,
}

/// Whether the first record has the names of the columns, or is already a row.
pub(super) fn is_header(line: u64, cells: &[Cell<'_>], map: &Map<Field>) -> Result<bool, Refusal> {
    let is_row = match cells {
        [sku] => {
            sku.text.contains(|c: char| c.is_ascii_digit()) || !Field::is_known(&sku.text, map)
        }
        [sku, units] => is_listed(&units.text) && !Field::is_known(&sku.text, map),
        _ => false,
    };
    let has_names = cells.iter().any(|cell| Field::is_known(&cell.text, map));
    if !is_row && !has_names && cells.iter().any(|cell| cell.text.parse::<f64>().is_ok()) {
        return Err(refusal(vec![(line, NEEDS_HEADER.to_owned())], Vec::new()));
    }
    Ok(!is_row)
}

impl<'a> Table<'a> {
    /// Errors: the header leaves a question.
    pub(super) fn new(
        mut header: Option<Columns<'a>>,
        imported: Option<Imported>,
        purpose: Purpose,
        options: &'a StockOptions,
    ) -> Result<Self, Refusal> {
        let layout = header.as_mut().map(Columns::choose).transpose()?.unwrap_or_default();
        Ok(Self {
            options,
            purpose,
            layout,
            statuses: header.as_ref().map(Statuses::new).unwrap_or_default(),
            other_items: header.as_ref().and_then(OtherItems::new),
            variant_columns: header.as_ref().map(Columns::variant_columns).unwrap_or_default(),
            header,
            imported,
            width: None,
            products: HashMap::new(),
            marks: DecimalMarks::default(),
            rows: Vec::new(),
            faults: Vec::new(),
            first_line_without_sku: None,
            first_closing_line: None,
        })
    }

    /// Takes each record, also the header.
    pub(super) fn push(&mut self, line: u64, cells: Cells<'_>) -> Result<(), Refusal> {
        if let (None, Ok(cells)) = (self.width, &cells) {
            self.width = Some(cells.len());
            match self.header {
                Some(_) => return Ok(()),
                None => self.layout = Layout::of_list(cells.len()),
            }
        }
        if let Err(why) = cells.and_then(|cells| self.add(line, cells)) {
            self.faults.extend((self.faults.len() < FAULTS_MAX).then_some((line, why)));
        }
        // A row counts once for each of its locations.
        if self.rows.len() > self.options.rows_max { Err(too_many(self.options)) } else { Ok(()) }
    }

    fn is(&self, property: fn(&Columns<'a>) -> bool) -> bool {
        self.header.as_ref().is_some_and(property)
    }

    /// Errors: why the row is refused.
    fn add(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<(), String> {
        let (empty, width) = (Cell::text(""), self.width.unwrap_or_default());
        let cell = |at: Option<usize>| at.and_then(|at| cells.get(at)).unwrap_or(&empty);
        let sku = cell(self.layout.place(Field::Sku));
        // With a SKU of digits, `Total` is the title of an item.
        if width > 1 && !sku.text.contains(char::is_numeric) && closing::is_closing(cells) {
            self.first_closing_line.get_or_insert(line);
            return Ok(());
        }
        let units = self.units(cells);
        let has_units = units.iter().any(|(.., cell)| !cell.text.is_empty());
        let is_short = cells.len() < width && (has_units || self.header.is_none());
        if is_short || cells.iter().skip(width).any(|cell| !cell.text.is_empty()) {
            let count = cells.len();
            return Err(format!(
                "it has {count} cells instead of {width}; give each row the same columns"
            ));
        }
        if self.header.is_none() && !units.iter().all(|(.., cell)| is_listed(&cell.text)) {
            return Err(NEEDS_HEADER.to_owned());
        }
        let packs = self.layout.place(Field::Packs).map(|at| cell(Some(at)));
        let mut counts = units.iter().map(|(.., cell)| cell).chain(packs);
        let has_goods = counts.any(|cell| cell.text.contains(|c| matches!(c, '1'..='9')));
        if has_goods && self.statuses.note(line, cells) || !has_units && self.is_empty_shelf(cells)
        {
            return Ok(());
        }
        let named = self.sku(line, sku, cells).map_err(|why| format!("the SKU {why}"))?;
        let number = unmarked(&cell(self.layout.number).text).parse::<u64>().ok();
        let number = number.filter(|_| named.is_none());
        let named = named.or(number.map(|number| (format!("item {number}"), String::new())));
        // The item of an export can have been deleted since.
        let is_optional = number.is_some() && self.is(Columns::is_own_export)
            || self.imported.as_ref().is_some_and(|lines| !lines.contains_key(&line));
        let Some((sku, product)) = named.filter(|_| !units.is_empty()) else {
            if has_units && !is_optional {
                return Err("it has a quantity and no SKU; enter the SKU, or remove the row. If \
                            another column has the SKUs, map that one to sku"
                    .to_owned());
            }
            self.first_line_without_sku = self.first_line_without_sku.or(has_units.then_some(line));
            return Ok(());
        };
        if has_units && !is_optional {
            self.check_product(line, &sku, product)?;
        }
        let is_booked = has_goods || has_units && self.purpose == Purpose::Count;
        if let Some(other_items) = self.other_items.as_mut().filter(|_| is_booked) {
            other_items.note(line, &sku, cells);
        }
        let text = |field| read_label(cell(self.layout.place(field)));
        let (from, to, time) =
            (text(Field::From), text(Field::To), read_label(cell(self.layout.time)));
        let (location, pack) =
            (text(Field::Location), self.layout.place(Field::Pack).map(Some).map(cell));
        let row =
            StockRow { line, sku, number, quantity: 0, location, from, to, time, is_optional };
        for (column, own, units) in units {
            // As for an amount, `1.250` shows nothing, because it may be a weight.
            self.marks.note(&units.text, 2);
            let row = StockRow { location: own.or(row.location.clone()), ..row.clone() };
            self.rows.push(Pending {
                row,
                column,
                units,
                pack: pack.map(owned),
                packs: packs.map(owned),
            });
        }
        Ok(())
    }

    /// Whether a row of the store's own count sheet has no units in the books. Without a count it
    /// stays at 0, so even a full count needs none.
    fn is_empty_shelf(&self, cells: &[Cell<'_>]) -> bool {
        let header = self.header.as_ref().filter(|header| header.is_own_export());
        let books = header.and_then(|header| header.all.iter().find(|it| it.name == "on_hand"));
        books.and_then(|column| cells.get(column.at)).is_some_and(|cell| cell.text == "0")
    }

    /// The cells with the units of a row, each with its place and the location of its column.
    fn units(&self, cells: &[Cell<'_>]) -> Vec<(usize, Option<String>, Cell<'static>)> {
        if self.layout.units.is_empty() {
            return vec![(0, None, Cell::text("1"))];
        }
        let each = self.layout.units.iter().map(|(at, location)| {
            (*at, location.clone(), cells.get(*at).map_or(Cell::text(""), owned))
        });
        let mut units: Vec<_> = each.collect();
        let packs = self.layout.place(Field::Packs).and_then(|at| cells.get(at));
        if packs.is_some_and(|cell| !cell.text.is_empty()) {
            let blanks = units.iter_mut().filter(|(.., cell)| cell.text.is_empty());
            blanks.for_each(|(.., cell)| *cell = Cell::text("0"));
        }
        let is_of_till =
            |at: usize| self.header.as_ref().and_then(|it| it.all[at].role) == Some(Role::Count);
        // `No` is the stock of an item that Square does not count.
        let is_blank = |cell: &Cell<'_>| ["", "No"].contains(&&*cell.text);
        let is_counted = units.iter().any(|(.., cell)| !is_blank(cell));
        units.retain_mut(|(at, _, cell)| {
            // The books may still have these goods there, as at `main` before the first count.
            let is_zero = match self.is(Columns::is_inventory) {
                true if export::is_not_stocked(&cell.text, cells) => {
                    self.options.has_locations && !cell.text.is_empty()
                }
                false if is_blank(cell) && is_of_till(*at) => is_counted,
                _ => return true,
            };
            *cell = Cell::text("0");
            is_zero
        });
        units
    }

    /// The SKU of a row, and what tells its product from another one with that SKU.
    fn sku(
        &self,
        line: u64,
        sku: &Cell<'_>,
        cells: &[Cell<'_>],
    ) -> Result<Option<(String, String)>, String> {
        if let Some(Some(named)) = self.imported.as_ref().and_then(|lines| lines.get(&line)) {
            return Ok(Some(named.clone()));
        }
        let texts = self
            .variant_columns
            .iter()
            .filter_map(|(role, at)| Some((*role, &*cells.get(*at)?.text)));
        let product = texts.clone().map(|(_, text)| text).filter(|it| !it.is_empty());
        let product = product.collect::<Vec<_>>().join(" / ");
        let sku = match self.is(Columns::is_inventory) {
            true => read_sku(&export::inventory_sku(sku, texts.collect())),
            false => read_sku(sku),
        };
        Ok(sku?.map(|sku| (sku, product)))
    }

    /// The catalog has one item for a SKU, so the sum of two products would be oversold. A supplier
    /// may deliver one item in several colours.
    fn check_product(&mut self, line: u64, sku: &str, product: String) -> Result<(), String> {
        if product.is_empty() || self.purpose != Purpose::Count && !self.is(Columns::is_of_shop) {
            return Ok(());
        }
        let (first, other) = self.products.entry(sku.to_owned()).or_insert((line, product.clone()));
        if other.to_lowercase() == product.to_lowercase() {
            return Ok(());
        }
        let (other, product) = (short(other), short(&product));
        let mut why = format!(
            "it has the SKU {sku} for {product:?}, and line {first} for {other:?}; pygmy items \
             --sku shows which of them the catalog has, so remove the line of the other one"
        );
        if let Some(header) = self.header.as_ref().filter(|header| !header.is_of_shop()) {
            let variants =
                Vec::from_iter(self.variant_columns.iter().map(|(_, at)| &header.all[*at]));
            why += &format!(". To add them up, add map={}", quoted(&leave_out(&variants)));
        }
        Err(why)
    }

    pub(super) fn finish(mut self) -> Result<StockFile, Refusal> {
        let mut file = StockFile::default();
        if let Some(header) = &self.header {
            file.columns = header.all.reported();
            let mut questions = self.statuses.questions(header);
            questions.extend(self.other_items.as_ref().and_then(|it| it.question(header)));
            if !questions.is_empty() {
                return Err(header.refusal(questions));
            }
            let is_read = |at| [self.layout.time, self.layout.number].contains(&Some(at));
            let unused = header.all.select(|it| it.field.is_none() && !is_read(it.at));
            let is_of_supplier =
                header.with(Field::Sku).iter().any(|it| it.has_part(skus::SUPPLIER_PARTS));
            let has_open = unused.iter().any(|it| !it.is_mapped);
            file.has_evidence = (has_open || is_of_supplier) && !header.is_of_known_program();
            file.left_out =
                unused.iter().map(|it| it.name.clone()).filter(|it| !it.is_empty()).collect();
        } else {
            let what =
                if self.width == Some(1) { "one unit of a SKU" } else { "a SKU and its units" };
            file.notes.push(format!("The file has no header, so each line was read as {what}."));
        }
        let is_count = self.purpose == Purpose::Count;
        let mut locations = self.rows.iter().filter_map(|it| it.row.location.as_ref());
        let has_several = locations.next().is_some_and(|first| locations.any(|it| it != first));
        if is_count && (has_several || self.layout.units.len() > 1) && !self.options.has_locations {
            file.notes.push(ADDED_UP.to_owned());
        }
        let (mut blanks, mut first_negative_line) = (HashMap::new(), None);
        for Pending { mut row, column, mut units, pack, packs } in std::mem::take(&mut self.rows) {
            row.location.take_if(|_| !self.options.has_locations);
            if self.may_be_oversold(column) && number::below_zero(unmarked(&units.text)).is_some() {
                first_negative_line.get_or_insert(row.line);
                units = Cell::text("0");
            }
            if units.text.is_empty() {
                blanks.insert(shelf_of(&row), row.line);
                file.blank.push((row.line, row.sku));
                continue;
            }
            match self.quantity(&row, (column, &units), pack, packs) {
                Ok(quantity) => file.rows.push(StockRow { quantity, ..row }),
                Err(why) => {
                    self.faults.extend((self.faults.len() < FAULTS_MAX).then_some((row.line, why)))
                }
            }
        }
        // The sum of an item that was counted on only some shelves would write off the rest.
        for row in file.rows.iter().filter(|_| is_count && !blanks.is_empty()).collect::<Vec<_>>() {
            let (StockRow { line, sku, .. }, remedy) =
                (row, "enter the units or 0, or remove the row");
            let why =
                || format!("it has no count for {sku}, although line {line} has one; {remedy}");
            self.faults.extend(blanks.remove(&shelf_of(row)).map(|at| (at, why())));
        }
        for ((sku, _), line) in blanks.into_iter().filter(|_| self.options.is_full) {
            let why = format!("a full count would set {sku} to 0; enter its units or 0");
            self.faults.push((line, why));
        }
        if !self.faults.is_empty() {
            return Err(refusal(self.faults, file.columns));
        }
        file.notes.extend(first_negative_line.map(|line| {
            format!("Negative units on hand were counted as 0, the first on line {line}.")
        }));
        file.notes.extend(
            self.first_line_without_sku.map(|line| {
                format!("Items without a SKU were left out, the first on line {line}.")
            }),
        );
        file.notes.extend(self.statuses.notes());
        file.notes.extend(self.first_closing_line.map(closing::note));
        file.notes.extend(file.blank.first().map(|(line, sku)| {
            let count = file.blank.len();
            format!(
                "Rows without a quantity: {count}, the first on line {line} ({sku}). They were \
                 left out, because an empty cell is not 0."
            )
        }));
        Ok(file)
    }

    /// The single units of a row.
    fn quantity(
        &self,
        row: &StockRow,
        (column, units): (usize, &Cell<'_>),
        pack: Option<Cell<'_>>,
        packs: Option<Cell<'_>>,
    ) -> Result<u64, String> {
        let size = self.layout.place(Field::Pack).zip(pack.filter(|cell| !cell.text.is_empty()));
        let size = size.map(|(at, cell)| {
            self.whole(row, at, &cell).or_else(|why| packs::written_size(&cell.text).ok_or(why))
        });
        let (size, units) = (size.transpose()?, self.whole(row, column, units)?);
        let Some((at, packs)) = self.layout.place(Field::Packs).zip(packs) else {
            return Ok(units.saturating_mul(size.unwrap_or(1).max(1)));
        };
        let packs = if packs.text.is_empty() { 0 } else { self.whole(row, at, &packs)? };
        match size.unwrap_or(0) {
            0 if packs > 0 => Err(format!("it has packs of {} without a size; enter it", row.sku)),
            size => Ok(packs.saturating_mul(size).saturating_add(units)),
        }
    }

    /// Whether a column has the stock in the books of a program, which can be below zero.
    fn may_be_oversold(&self, column: usize) -> bool {
        self.header.as_ref().filter(|_| self.purpose == Purpose::Count).is_some_and(|header| {
            let column = &header.all[column];
            match header.is_inventory() {
                true => column.is(export::CURRENT),
                false => header.is_of_shop() || column.name == "expected" && header.is_own_export(),
            }
        })
    }

    fn whole(&self, row: &StockRow, column: usize, cell: &Cell<'_>) -> Result<u64, String> {
        let decimal = self.options.decimal.or(self.marks.decided());
        let decimal = if cell.kind == Kind::Text { decimal } else { Some(DecimalMark::Point) };
        number::whole(&cell.text, decimal).map_err(|why| {
            let name = self.header.as_ref().map_or("", |header| &header.all[column].name);
            format!("in {name:?}, {why}. Enter whole units for {}, 0 or more", row.sku)
        })
    }
}

pub(super) fn too_many(options: &StockOptions) -> Refusal {
    Refusal::too_large(format!(
        "The file has more than {} rows. Split it, and keep the rows of a SKU together.",
        options.rows_max
    ))
}

/// Names all refused lines, so that one run suffices to correct a file.
pub(super) fn refusal(mut faults: Vec<Fault>, columns: Vec<ImportColumn>) -> Refusal {
    faults.sort();
    faults.truncate(FAULTS_MAX);
    let (explained, others) = faults.split_at(faults.len().min(EXPLAINED_MAX));
    let mut texts: Vec<_> =
        explained.iter().map(|(line, why)| format!("Line {line} cannot be read: {why}.")).collect();
    let lines: Vec<_> = others.iter().map(|(line, _)| line.to_string()).collect();
    let more = if faults.len() == FAULTS_MAX { ", and perhaps more" } else { "" };
    texts.extend(
        (!lines.is_empty()).then(|| format!("Nor can the lines {}{more}.", lines.join(", "))),
    );
    Refusal { columns, ..Refusal::malformed(texts.join("\n")) }
}

fn shelf_of(row: &StockRow) -> (String, Option<String>) {
    (row.sku.clone(), row.location.as_deref().map(str::to_lowercase))
}

fn owned(cell: &Cell<'_>) -> Cell<'static> {
    Cell { text: short(cell.text.trim()).into(), kind: cell.kind }
}

fn is_listed(units: &str) -> bool {
    (1..=LISTED_DIGITS_MAX).contains(&units.len()) && units.bytes().all(|it| it.is_ascii_digit())
}

fn read_sku(cell: &Cell<'_>) -> Result<Option<String>, String> {
    let text = unmarked(&cell.text).replace(is_invisible, "");
    let (text, is_formatted) = (text.trim(), cell.kind == Kind::FormattedNumber);
    match cell.kind {
        Kind::Other(remedy) => Err(format!("is {}; {remedy}", short(text))),
        _ if text.len() > SKU_BYTES_MAX => {
            Err(format!("is longer than {SKU_BYTES_MAX} bytes; correct or remove the row"))
        }
        _ => fields::sku(Value { text, decimal: None, currency_decimals: 0, is_formatted }),
    }
}

/// A text that is cut stays too long for any location, so that the store refuses it.
fn read_label(cell: &Cell<'_>) -> Option<String> {
    let text: String = unmarked(&cell.text).trim().chars().take(LOCATION_CHARS_MAX + 1).collect();
    (!text.is_empty()).then_some(text)
}
