//! Finds the rows whose other cells mean another item than their SKU does.
//!
//! Suppliers number their goods without regard to a shop's SKUs. If the supplier's `2040` is a
//! candle and the shop's is a lamp, only the barcode or the description of the row shows that.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::{
    catalog::{CATALOG_ADVICE, Catalog, CatalogItem},
    header::{Columns, Field, StockColumn},
};
use crate::{
    cells::Cell,
    chooser::{Question, leave_out},
    folded,
    marks::unmarked,
    short, skus,
};

const TITLE_NAMES: &str = "title titel name description desc product item productname itemname \
                           producttitle itemtitle productdescription itemdescription bezeichnung \
                           artikelbezeichnung designation libelle descripcion descrizione \
                           omschrijving";
/// A shorter number in a column of barcodes is a shop's or a supplier's own.
const BARCODE_DIGITS_MIN: usize = 8;
/// Shorter words, such as sizes, do not show that two titles mean the same goods.
const WORD_CHARS_MIN: usize = 3;
/// The rows that a refusal explains.
const EXPLAINED_MAX: usize = 30;

/// A row that may mean another item.
struct Suspect<'a> {
    line: u64,
    sku: String,
    /// The item that the row would book.
    item: CatalogItem<'a>,
    /// Its description, and the place of that column.
    title: Option<(String, usize)>,
    /// The place of a barcode that is another item's, and that item.
    barcode: Option<(usize, CatalogItem<'a>)>,
}

/// What speaks for another item.
#[derive(Clone, Copy)]
enum Witness {
    /// The barcode in the column at this place.
    Barcode(usize),
    /// The description in the column at this place.
    Title(usize),
    /// The supplier's number of the row, which the other item has as a code.
    Code,
    /// Another number of a supplier, which the item with the row's number as its SKU has.
    OwnNumber,
}

/// The number and the name of an item.
type Named = (u64, String);

/// The items that have the numbers of the suspects as codes, or their descriptions as titles.
#[derive(Default)]
struct Rivals {
    by_code: HashMap<String, (Named, String)>,
    by_title: HashMap<String, Named>,
}

/// Compares the rows of one file with the catalog.
pub(super) struct OtherItems<'a> {
    catalog: &'a dyn Catalog,
    /// The places of these columns.
    barcodes: Vec<usize>,
    titles: Vec<usize>,
    /// Whether the SKUs come from a column of a supplier's numbers.
    is_of_supplier: bool,
    suspects: Vec<Suspect<'a>>,
    /// The items whose SKU and barcode stand in one row.
    confirmed: HashSet<u64>,
}

impl<'a> OtherItems<'a> {
    /// `None` without a catalog, or if the SKUs of the file need no check.
    pub(super) fn new(columns: &Columns<'a>) -> Option<Self> {
        let catalog = columns.catalog.filter(|_| !columns.is_of_known_program())?;
        let sku = *columns.with(Field::Sku).first()?;
        if sku.has_part(skus::BARCODE_PARTS) {
            return None;
        }
        let places = |fits: &dyn Fn(&StockColumn) -> bool| {
            let open = columns.unmapped(|it| it.field.is_none() && fits(it));
            open.iter().map(|column| column.at).collect()
        };
        Some(Self {
            catalog,
            barcodes: places(&|it| it.has_part(skus::BARCODE_PARTS)),
            titles: places(&|it| it.is(TITLE_NAMES)),
            is_of_supplier: sku.has_part(skus::SUPPLIER_PARTS),
            suspects: Vec::new(),
            confirmed: HashSet::new(),
        })
    }

    /// Takes a row that has units.
    pub(super) fn note(&mut self, line: u64, sku: &str, cells: &[Cell<'_>]) {
        let catalog = self.catalog;
        let Some(item) = catalog.item(sku) else { return };
        let texts = |places: &[usize]| -> Vec<_> {
            let text = |at: &usize| Some((unmarked(&cells.get(*at)?.text), *at));
            places.iter().filter_map(text).filter(|(text, _)| !text.is_empty()).collect()
        };
        let barcodes = texts(&self.barcodes).into_iter();
        let barcodes = barcodes.filter(|(text, _)| text.len() >= BARCODE_DIGITS_MIN);
        let scanned: Vec<_> =
            barcodes.filter_map(|(text, at)| Some((at, catalog.item(text)?))).collect();
        if scanned.iter().any(|(_, other)| other.id == item.id) {
            self.confirmed.insert(item.id);
            return;
        }
        let titles = texts(&self.titles);
        // Variants can share a barcode and a title, so the title must be that of this item alone.
        let names = |item: &CatalogItem<'_>| {
            titles.iter().any(|(text, _)| folded(text) == folded(item.title))
        };
        if names(&item) && !scanned.iter().any(|(_, other)| names(other)) {
            return;
        }
        let title = titles.first().map(|(text, at)| (short_title(text), *at));
        let barcode = scanned.first().copied();
        if title.is_some() || barcode.is_some() || self.is_of_supplier {
            self.suspects.push(Suspect { line, sku: sku.to_owned(), item, title, barcode });
        }
    }

    /// The question about all rows that mean another item.
    pub(super) fn question(&self, columns: &Columns<'_>) -> Option<Question> {
        let rivals = self.find_rivals();
        let judged = self.suspects.iter().filter_map(|row| Some((row, self.judge(row, &rivals)?)));
        let found: Vec<_> = judged.collect();
        if found.is_empty() {
            return None;
        }
        let sku_column = short(&columns.with(Field::Sku).first()?.name);
        let mut text = String::new();
        for (Suspect { line, sku, item, .. }, (witness, other)) in found.iter().take(EXPLAINED_MAX)
        {
            let evidence = match *witness {
                Witness::Barcode(at) | Witness::Title(at) => {
                    format!("its {:?} is that of", short(&columns.all[at].name))
                }
                Witness::Code => "it is also a code of".to_owned(),
                Witness::OwnNumber => "the supplier's number of that item is".to_owned(),
            };
            let own = named(item).1;
            text += &format!(" On line {line}, {sku:?} means {own}, but {evidence} {other}.");
        }
        let more = found.len().saturating_sub(EXPLAINED_MAX);
        text.extend((more > 0).then(|| format!(" So it is with {more} more rows.")));
        let question = Question::new("It is unclear which items the rows mean.".to_owned());
        let mut question = question.advise(CATALOG_ADVICE, &text);
        let (mut barcodes, mut has_titles, mut has_codes) = (BTreeSet::new(), false, false);
        for (_, (witness, _)) in &found {
            match witness {
                Witness::Barcode(at) => barcodes.extend([*at]),
                Witness::Title(_) => has_titles = true,
                Witness::Code | Witness::OwnNumber => has_codes = true,
            }
        }
        for column in barcodes.iter().map(|at| &columns.all[*at]) {
            let condition = format!("{:?} is right", short(&column.name));
            question = question.answer(&condition, &columns.map_to_sku(column));
        }
        if has_codes {
            let remedy = format!(" If {sku_column:?} has your own SKUs, name that column SKU.");
            question = question.advise("rename_column", &remedy);
        }
        if has_titles || !barcodes.is_empty() {
            // A description that a barcode has outranked would raise the next question.
            let places = barcodes.iter().chain(&self.titles);
            let witnesses: Vec<_> = places.map(|at| &columns.all[*at]).collect();
            question = question.answer(&format!("{sku_column:?} is right"), &leave_out(&witnesses));
        }
        Some(question.add(" Otherwise write your own SKU into each of these rows."))
    }

    fn find_rivals(&self) -> Rivals {
        let mut rivals = Rivals::default();
        if self.suspects.is_empty() {
            return rivals;
        }
        let numbers: HashSet<_> = self.suspects.iter().map(|row| row.sku.as_str()).collect();
        let described = self.suspects.iter().filter_map(|row| row.title.as_ref());
        let titles: HashSet<_> = described.map(|(title, _)| folded(title)).collect();
        self.catalog.each_item(&mut |item| {
            for code in item.codes.iter().filter(|code| numbers.contains(&***code)) {
                rivals.by_code.insert(code.to_string(), (named(&item), folded(item.title)));
            }
            let title = (!titles.is_empty()).then(|| folded(item.title));
            if let Some(title) = title.filter(|title| !title.is_empty() && titles.contains(title)) {
                rivals.by_title.entry(title).or_insert_with(|| named(&item));
            }
        });
        rivals
    }

    /// What speaks for another item, and the name of that item.
    fn judge(&self, row: &Suspect<'a>, rivals: &Rivals) -> Option<(Witness, String)> {
        // If another row has the barcode beside the SKU of its item, two items share the barcode.
        let barcode = row.barcode.filter(|(_, other)| !self.confirmed.contains(&other.id));
        if let Some((at, other)) = barcode {
            return Some((Witness::Barcode(at), named(&other).1));
        }
        let is_other = |(id, _): &Named| *id != row.item.id;
        let with_code = rivals.by_code.get(&row.sku).filter(|(other, _)| is_other(other));
        if let Some(((_, other), _)) = with_code.filter(|_| self.is_of_supplier) {
            return Some((Witness::Code, other.clone()));
        }
        let own_number = || Some((Witness::OwnNumber, format!("{:?}", self.other_number(row)?)));
        self.judge_title(row, rivals).or_else(own_number)
    }

    /// The supplier's number of an item that the row has found only by its SKU. The item that the
    /// row means cannot have the row's number as a code, because a text has one item.
    fn other_number(&self, row: &Suspect<'a>) -> Option<&'a str> {
        let CatalogItem { sku, title, codes, .. } = row.item;
        let has_title = row.title.as_ref().is_some_and(|(text, _)| share_word(text, title));
        let is_found_by_sku = sku == Some(&row.sku) && codes.iter().all(|it| **it != *row.sku);
        let mut numbers = codes.iter().filter(|code| !self.catalog.is_barcode(code));
        let is_doubtful = self.is_of_supplier && is_found_by_sku && !has_title;
        numbers.next().filter(|_| is_doubtful).map(|code| &**code)
    }

    /// The item that the description of a row names, if that is another one.
    fn judge_title(&self, row: &Suspect<'_>, rivals: &Rivals) -> Option<(Witness, String)> {
        let is_other = |(id, _): &Named| *id != row.item.id;
        let with_code = rivals.by_code.get(&row.sku).filter(|(other, _)| is_other(other));
        let (title, at) = row.title.as_ref()?;
        let plain = folded(title);
        let by_code = with_code.filter(|(_, title)| *title == plain).map(|(other, _)| other);
        let by_title = rivals.by_title.get(&plain).filter(|_| !share_word(title, row.item.title));
        let (_, other) = by_code.or(by_title).filter(|other| is_other(other))?;
        Some((Witness::Title(*at), other.clone()))
    }
}

/// An item for a message: `VASE (Glass vase)`.
fn named(item: &CatalogItem<'_>) -> Named {
    let key = item.sku.map_or_else(|| format!("item {}", item.id), str::to_owned);
    (item.id, format!("{key} ({})", short(item.title)))
}

/// A description that is cut is still longer than any title.
fn short_title(text: &str) -> String {
    text.chars().take(pygmy_client::api::TITLE_BYTES_MAX + 1).collect()
}

/// Whether two titles may be of the same goods, as `Vase` and `Glass vase, large` are.
fn share_word(one: &str, other: &str) -> bool {
    let (words, other) = (one.split(|c: char| !c.is_alphanumeric()), folded(other));
    let mut words = words.map(folded).filter(|word| word.chars().count() >= WORD_CHARS_MIN);
    other.contains(&folded(one)) || words.any(|word| other.contains(&word))
}
