//! The header of a stock file: the fields that its columns can have, and the names of those.

use pygmy_client::api::SKU_BYTES_MAX;

use super::{Purpose, StockOptions, catalog::Catalog};
use crate::{
    Refusal,
    cells::Cell,
    chooser::{Advice, Column, FirstRows, Header, Map, Question, Target},
    closing, folded,
    marks::unmarked,
    names::{fields, is_in},
    number,
    profiles::{Origin, Profile},
    quantities::Units,
    short, skus,
};

/// What Shopify writes for a location that does not carry a variant.
pub(super) const NOT_STOCKED: &str = "not stocked";
/// The columns of Pygmy's export of the stock, except for `on_hand`.
pub(super) const EXPORTED: &str = "item sku title location pooled unbooked safetystock";
/// Those of its export of a count's differences.
const DIFFERENCES: &str = "item sku title location expected counted difference time";
/// The first columns of its export of the items.
const ITEMS: [&str; 3] = ["id", "title", "topic"];
/// The sample has the first rows of a file, and fewer if they are wide.
const SAMPLE_ROWS_MAX: usize = 1000;
const SAMPLE_CELLS_MAX: usize = 100_000;
pub(super) const SAFETY_NAMES: &str = "safety safetystock sicherheitsbestand";
pub(super) const MINIMUM_NAMES: &str = "minimum min minstock minimumstock minqty minquantity \
                                        minimumquantity parlevel mindestbestand";
/// Names that mean no field, and still show that their row is a header.
const OTHER_NAMES: &str = "item product productid itemid itemno code name description available \
                           expected ordered cases";

fields! {
    /// Its names are [`skus::NAMES`].
    Sku = "sku" {}
    /// Its names depend on the purpose of the file; see [`Units`].
    Quantity = "quantity" {}
    Location = "location" {
        certain: "location locationname stocklocation warehouse branch store outlet lagerort \
                  standort filiale emplacement entrepot ubicacion almacen locatie magazijn shop \
                  shopname storename warehousename branchname",
        parts: "location warehouse branch store shop outlet site lager filiale deliverto",
    }
    From = "from" {
        certain: "from fromlocation fromstore fromwarehouse frombranch fromoutlet fromshop \
                  shipfrom transferfrom sourcelocation sourcewarehouse sourcestore von",
    }
    To = "to" {
        certain: "to tolocation tostore towarehouse tobranch tooutlet toshop shipto transferto \
                  destination* dest targetlocation nach ziel ziellager",
    }
    /// The single units in each of the quantity.
    Pack = "pack" {
        doubtful: "packsize casesize cartonsize boxsize casepack unitsperpack unitspercase \
                   unitsperbox unitspercarton qtyperpack qtypercase qtyperbox piecesperpack vpe \
                   verpackungseinheit pack packqty caseqty unitscase unitspack pcsctn inner \
                   innerqty gebinde ve colisage pcb udscaja",
    }
    /// The full packs that a row has beside the single units of its quantity.
    Packs = "packs" {}
    /// Its cells say which rows are cancelled. Several columns can have it.
    Status = "status" {}
}

impl Target for Field {
    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|field| field.name() == name)
    }

    fn map_name(self) -> String {
        self.name().to_owned()
    }

    fn map_names() -> Vec<&'static str> {
        Self::ALL.map(Self::name).into()
    }

    /// A SKU such as `PACK-6` is no name.
    fn is_known(name: &str, map: &Map<Self>) -> bool {
        let name = short(name);
        let folded = folded(&name);
        map.get(&name).is_some()
            || skus::NAMES.rank(&folded).is_some()
            || Units::of(&name).is_some_and(|units| units != Units::Other)
            || [SAFETY_NAMES, MINIMUM_NAMES, OTHER_NAMES].iter().any(|names| is_in(names, &folded))
    }
}

pub(super) type StockColumn = Column<Field>;

/// A column, or the columns between which the user must choose.
pub(super) type Choice<'a> = Result<&'a StockColumn, Vec<&'a StockColumn>>;

/// `None` without any column.
pub(super) fn only(columns: Vec<&StockColumn>) -> Option<Choice<'_>> {
    match columns[..] {
        [] => None,
        [column] => Some(Ok(column)),
        _ => Some(Err(columns)),
    }
}

/// The names of the columns, and what the rows so far show about them.
pub(super) struct Survey {
    names: Vec<String>,
    rows: FirstRows,
    /// For each column, whether any row has a value in it.
    filled: Vec<bool>,
    /// For each column, its cells in the first rows.
    sample: Vec<Vec<String>>,
}

impl Survey {
    pub(super) fn new(header: &[Cell<'_>]) -> Self {
        let names = header.iter().map(|cell| short(cell.text.trim())).collect();
        let (filled, sample) = (vec![false; header.len()], vec![Vec::new(); header.len()]);
        Self { names, rows: FirstRows::default(), filled, sample }
    }

    pub(super) fn note(&mut self, cells: &[Cell<'_>]) {
        for (is_filled, cell) in self.filled.iter_mut().zip(cells) {
            *is_filled |= !cell.text.is_empty() && !cell.text.eq_ignore_ascii_case(NOT_STOCKED);
        }
        if closing::is_closing(cells) {
            return;
        }
        self.rows.note(cells);
        let rows_max = SAMPLE_ROWS_MAX.min(SAMPLE_CELLS_MAX / self.sample.len().max(1));
        for (at, column) in self.sample.iter_mut().enumerate() {
            if column.len() == rows_max {
                break;
            }
            let text = cells.get(at).map_or("", |cell| unmarked(&cell.text).trim());
            column.push(text.chars().take(SKU_BYTES_MAX).collect());
        }
    }
}

/// The columns, and what decides on them.
pub(super) struct Columns<'a> {
    pub(super) all: Header<Field>,
    pub(super) purpose: Purpose,
    pub(super) options: &'a StockOptions,
    pub(super) profile: &'static Profile,
    pub(super) catalog: Option<&'a dyn Catalog>,
    filled: Vec<bool>,
    sample: Vec<Vec<String>>,
    /// Whether an import has given the rows their SKUs, so that they need no column.
    pub(super) has_imported_skus: bool,
    /// The place of the one column that an import takes as the stock.
    pub(super) imported_stock: Option<usize>,
}

impl<'a> Columns<'a> {
    pub(super) fn new(
        survey: Survey,
        purpose: Purpose,
        options: &'a StockOptions,
        catalog: Option<&'a dyn Catalog>,
    ) -> Self {
        let Survey { names, rows, filled, sample } = survey;
        let mut all = Header::new(&names, &rows, &options.map.0);
        let profile = Profile::of(false, &all.folded_names());
        for column in all.iter_mut() {
            column.role = profile.role_of(&column.folded).map(|(role, _)| role);
        }
        Self {
            all,
            purpose,
            options,
            profile,
            catalog,
            filled,
            sample,
            has_imported_skus: false,
            imported_stock: None,
        }
    }

    pub(super) fn is_own_export(&self) -> bool {
        self.all.has_all(EXPORTED) || self.has_differences()
    }

    /// Whether a profile or Pygmy itself says what the columns mean, so that no evidence is needed.
    pub(super) fn is_of_known_program(&self) -> bool {
        self.profile.origin == Origin::Shop || self.is_own_export()
    }

    /// The column with the item numbers of this store, which only its own exports have.
    pub(super) fn item_numbers(&self) -> Option<&StockColumn> {
        let has_price = self.all.has_all("price") || self.all.has_all("pricecents");
        let has_items = self.all.iter().map(|it| &*it.name).take(ITEMS.len()).eq(ITEMS);
        let name = match self.is_own_export() {
            true => "item",
            false if has_items && has_price => "id",
            false => return None,
        };
        self.all.iter().find(|column| column.name == name && !column.is_mapped)
    }

    /// The cells of a column in the first rows.
    pub(super) fn sample(&self, column: &StockColumn) -> &[String] {
        &self.sample[column.at]
    }

    pub(super) fn sample_rows(&self) -> usize {
        self.sample.first().map_or(0, Vec::len)
    }

    /// The whole number in a cell of the sample.
    pub(super) fn whole(&self, text: &str) -> Option<u64> {
        number::whole(text, self.options.decimal).ok()
    }

    /// Joins questions. Units are never guessed, so no guess could raise further ones.
    pub(super) fn refusal(&self, questions: Vec<Question>) -> Refusal {
        let advice = questions.iter().flat_map(|question| question.advice.clone()).collect();
        let map = &self.options.map.0;
        let detail = Advice::new(questions, map, |_| Vec::new()).message(" ", "map=");
        Refusal { advice, ..self.all.refusal(detail) }
    }

    pub(super) fn has_differences(&self) -> bool {
        self.all.has_all(DIFFERENCES)
    }

    pub(super) fn is_filled(&self, column: &StockColumn) -> bool {
        self.filled[column.at]
    }

    /// The columns that fit, and that the map does not name.
    pub(super) fn unmapped(&self, fits: impl Fn(&StockColumn) -> bool) -> Vec<&StockColumn> {
        self.all.select(|column| !column.is_mapped && fits(column))
    }

    /// The columns that have a field. Before it is chosen, they are those of the map.
    pub(super) fn with(&self, field: Field) -> Vec<&StockColumn> {
        self.all.select(|column| column.field == Some(field))
    }

    /// Gives a field to the columns at these places, and takes it from all others.
    pub(super) fn give(&mut self, field: Field, places: &[usize]) {
        self.all
            .iter_mut()
            .for_each(|column| column.field = column.field.filter(|it| *it != field));
        places.iter().for_each(|at| self.all[*at].field = Some(field));
    }
}
