//! Turns the cells of a row into the values of an item.

use pygmy_client::api::TOPIC_BYTES_MAX;

use crate::{
    Fault, Inferred, ItemValues, Options, Refusal, Row,
    adjacent::{Adjacent, Link},
    amount::DecimalMark,
    cells::{Cell, Kind, is_invisible},
    closing,
    columns::Columns,
    currency,
    fields::{Field, Form, TOPIC_DEFAULT, Value},
    marks::unmarked,
    number,
    profiles::{self, LastProduct, Origin, Products, Remark, Role, SharedTitles, SourceRow},
    survey::Survey,
    tally::{Share, Tally},
};

const WITHOUT_TOPIC: Remark =
    Remark { rows: "Rows without a category", effect: "They got the topic Uncategorized." };
const WITHOUT_PRICE: Remark = Remark {
    rows: "Rows without a price",
    effect: "They were left out. Give them one, and import the file again.",
};
const WITHOUT_STOCK: Remark = Remark {
    rows: "Rows without a stock",
    effect: "A new item then has 0 units, and cannot be sold yet.",
};
const BELOW_ZERO: Remark =
    Remark { rows: "Rows with a stock below 0", effect: "Their stock was read as 0." };
const ON_SALE: Remark = Remark {
    rows: "Rows with a sale price",
    effect: "They have the regular price here. To reduce them, import a table with the columns sku \
             and price.",
};
const BACKORDERS: Remark = Remark {
    rows: "Rows that the other shop sells beyond their stock",
    effect: "To do that here, set their backorder_limit.",
};
const ODD_REORDER_POINT: Remark = Remark {
    rows: "Rows whose reorder point is not a whole number",
    effect: "They were read without it.",
};
const ODD_CODE: Remark = Remark {
    rows: "Rows with a barcode or another code that cannot be used",
    effect: "They were read without it. An item has up to 16 codes of 64 bytes.",
};
const SHORTENED_CODE: Remark = Remark {
    rows: "Rows with a barcode that a spreadsheet has shortened or rounded, as in 4.0123E+12",
    effect: "They were read without it. Export the file again, and open that column as text.",
};
const CLOSING: Remark =
    Remark { rows: "Closing lines such as totals", effect: "They were left out." };
const FURTHER_LOCATION: Remark = Remark {
    rows: "Rows for a further location of an item",
    effect: "Their units were added to those of its first row.",
};

/// Reads the rows of a table.
pub(super) struct RowReader {
    columns: Columns,
    /// The columns that have a role, in the order of the numbers in their names.
    roles: Vec<(usize, Role)>,
    is_catalog: bool,
    /// Whether a row of the sample has a number or a SKU. An empty column counts as none.
    has_key: bool,
    is_sampled: bool,
    /// The mark before decimals, if the client says it.
    decimal: Option<DecimalMark>,
    survey: Survey,
    /// The line and the text of the first number that was read only because others show the mark
    /// before decimals.
    decided: Option<(u64, String)>,
    currency: currency::Expected,
    products: Products,
    /// `None` if no row inherits from the one above it.
    last_product: Option<LastProduct>,
    /// `None` once it is decided whether options join the titles.
    shared_titles: Option<SharedTitles>,
    tally: Option<Tally>,
    /// Each remark with the number of its rows, and the line of the first.
    remarks: Vec<(Remark, u64, u64)>,
    /// How the last row depends on its neighbours.
    link: Option<Link>,
    adjacent: Adjacent,
}

impl RowReader {
    /// Errors: the header names another currency than that of the store.
    pub(super) fn new(columns: Columns, options: &Options) -> Result<Self, Refusal> {
        let mut currency = currency::Expected::new(options.currency.as_deref());
        let price = columns.name("/price_cents");
        if let Some((_, codes)) = currency::split_name(price) {
            let checked = currency.check(codes, || "the header".to_owned());
            let price = crate::short(price);
            checked.map_err(|why| Refusal::malformed(format!("The column {price:?} {why}.")))?;
        }
        let roles = columns.all.iter().filter_map(|column| Some((column.at, column.role?)));
        let mut roles: Vec<(usize, Role)> = roles.collect();
        roles.sort_by_cached_key(|(at, _)| {
            columns.all[*at].name.replace(|c: char| !c.is_ascii_digit(), "").parse::<u32>().ok()
        });
        let choices = || columns.all.iter().filter(|column| column.role == Some(Role::Choice));
        let inherits = columns.profile.inherits && choices().next().is_some();
        let is_open = inherits && columns.profile.is_generic() && choices().all(|it| !it.is_mapped);
        Ok(Self {
            last_product: inherits.then(LastProduct::default),
            shared_titles: is_open.then(SharedTitles::default),
            tally: Tally::new(&columns),
            roles,
            is_catalog: columns.is_catalog(),
            has_key: columns.has_key()
                && (columns.profile.origin == Origin::Own || !columns.is_catalog()),
            is_sampled: false,
            columns,
            decimal: options.decimal,
            survey: Survey::new(options.currency_decimals),
            decided: None,
            currency,
            products: Products::default(),
            remarks: Vec::new(),
            link: None,
            adjacent: Adjacent::default(),
        })
    }

    pub(super) fn columns(&self) -> &Columns {
        &self.columns
    }

    /// What was done with the columns, and with the rows so far.
    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let remarks =
            self.remarks.iter().map(|(Remark { rows, effect }, count, line)| match count {
                1 => format!("{rows}: 1, on line {line}. {effect}"),
                _ => format!("{rows}: {count}, the first on line {line}. {effect}"),
            });
        self.columns.notes().into_iter().chain(remarks)
    }

    /// The mark before decimals, as far as it is known.
    fn decimal(&self) -> Option<DecimalMark> {
        self.decimal.or(self.survey.decimal())
    }

    /// Surveys a row. Call before [`RowReader::read`], and for all rows of the sample first.
    ///
    /// Errors: the whole file must be refused, because the row shows that others would be misread.
    pub(super) fn survey(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<(), Refusal> {
        if self.is_closing(cells) {
            return Ok(());
        }
        let was_known = self.decimal().is_some();
        self.survey.note(line, cells, &self.columns)?;
        self.has_key = self.has_key || !self.is_sampled && has_key(&self.source_row(cells));
        if self.columns.profile.origin == Origin::Shop {
            (self.columns.profile.keep)(&self.source_row(cells), &mut self.products);
        }
        if let Some(mut titles) = self.shared_titles.take() {
            titles.note(&self.source_row(cells));
            self.shared_titles = Some(titles);
        }
        let decimal = self.decimal();
        if let Some(tally) = &mut self.tally {
            tally.note(line, cells, decimal, self.is_sampled)?;
        }
        match &self.decided {
            Some((first, number)) if was_known && self.decimal().is_none() => {
                Err(Refusal::malformed(format!(
                    "On line {line}, another mark begins the decimals than on the lines before. So \
                     {number:?} on line {first}, which was read like those, is unclear. Set \
                     decimal to point or comma, and import the whole file again."
                )))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Reads a row. `None` if it is empty or no item.
    pub(super) fn read(
        &mut self,
        line: u64,
        cells: &[Cell<'_>],
    ) -> Option<Result<ItemValues, Fault>> {
        if !std::mem::replace(&mut self.is_sampled, true) {
            self.products.forget_preceding();
        }
        if self.shared_titles.take().is_some_and(|titles| !titles.are_found) {
            self.columns.leave_out_choices();
            self.roles.retain(|(_, role)| *role != Role::Choice);
            self.last_product = None;
        }
        if cells.iter().all(|cell| cell.text.is_empty()) {
            return None;
        }
        if self.is_closing(cells) {
            self.remark(CLOSING, line);
            return None;
        }
        if let Some(fault) = self.misfit(cells) {
            self.forget_product();
            return Some(Err(fault));
        }
        let mut row = self.source_row(cells);
        if let Some(product) = &mut self.last_product {
            product.inherit(&mut row);
        }
        match self.tally.as_ref().map_or(Ok(Share::Itself), |tally| tally.share(line, cells)) {
            Ok(Share::Itself) => {}
            Ok(Share::All(units)) => row.set(Field::Stock, units.to_string()),
            Ok(Share::Nothing) => {
                if self.columns.locations.is_none() {
                    self.remark(FURTHER_LOCATION, line);
                }
                return None;
            }
            Err(detail) => {
                return Some(Err(Fault { column: self.columns.name("/stock").to_owned(), detail }));
            }
        }
        let read = self.item(line, &mut row).transpose();
        let read = read.map(|item| item.and_then(|item| self.locate_stock(item, cells)));
        self.link = row.link.take().filter(|_| read.is_some());
        if matches!(read, Some(Err(_))) {
            return read;
        }
        row.remarks.into_iter().for_each(|remark| self.remark(remark, line));
        read
    }

    /// Divides the stock of an item among the locations of its rows.
    fn locate_stock(&self, mut item: ItemValues, cells: &[Cell<'_>]) -> Result<ItemValues, Fault> {
        let Some(tally) = self.tally.as_ref().filter(|_| item.stock.is_some()) else {
            return Ok(item);
        };
        item.stock_at = tally.stock_at(cells, self.decimal()).map_err(Fault::row)?;
        let located = item.stock_at.iter().map(|(_, units)| *units).reduce(u64::saturating_add);
        item.stock = located.or(item.stock);
        Ok(item)
    }

    fn remark(&mut self, remark: Remark, line: u64) {
        match self.remarks.iter_mut().find(|(other, ..)| *other == remark) {
            Some((_, count, _)) => *count += 1,
            None => self.remarks.push((remark, 1, line)),
        }
    }

    /// Call after a row that cannot be read. It may be the product of the next variants.
    pub(super) fn forget_product(&mut self) {
        self.products.forget_preceding();
        self.last_product = self.last_product.take().map(|_| LastProduct::default());
    }

    /// Two lines that disagree about the stock of an item.
    pub(super) fn contradiction(&self, item: &ItemValues) -> Option<[u64; 2]> {
        self.tally.as_ref()?.contradiction(item)
    }

    fn is_closing(&self, cells: &[Cell<'_>]) -> bool {
        let mut named = cells.iter().zip(self.columns.all.iter());
        // With a key of digits, `Total` is the title of an item.
        !self.columns.is_exact
            && !named.any(|(cell, column)| {
                matches!(column.field, Some(Field::Id | Field::Sku))
                    && cell.text.contains(char::is_numeric)
            })
            && closing::is_closing(cells)
    }

    /// Takes each row that was read, and returns a complete one.
    pub(super) fn add_up(&mut self, row: Row) -> Option<Row> {
        self.adjacent.push(row, self.link.take())
    }

    /// The row that [`RowReader::add_up`] still has at the end of the file.
    pub(super) fn finish(&mut self) -> Option<Row> {
        self.adjacent.finish()
    }

    fn source_row<'a>(&self, cells: &'a [Cell<'_>]) -> SourceRow<'a> {
        let text = |cell: &'a Cell<'_>| match self.columns.is_exact {
            true => &*cell.text,
            false => unmarked(&cell.text),
        };
        let fields = cells.iter().zip(self.columns.all.iter()).filter_map(|(cell, column)| {
            Some((column.field?, Cell { text: text(cell).into(), kind: cell.kind }))
        });
        let roles = self.roles.iter().filter_map(|(at, role)| Some((*role, text(cells.get(*at)?))));
        SourceRow { fields: fields.collect(), roles: roles.collect(), ..SourceRow::default() }
    }

    /// The values of a row. `None` if it is no item.
    fn item(&mut self, line: u64, row: &mut SourceRow<'_>) -> Result<Option<ItemValues>, Fault> {
        let profile = self.columns.profile;
        let mut inferred = self.infer(row);
        // The survey may have evicted the product since.
        (profile.keep)(row, &mut self.products);
        if (profile.complete)(row, &self.products).map_err(Fault::row)? == profiles::Content::NoItem
        {
            return Ok(None);
        }
        if profile.origin == Origin::Shop && row.price() == Some("") {
            row.remarks = vec![WITHOUT_PRICE];
            return Ok(None);
        }
        let counted = self.add_locations(row);
        self.adapt(row);
        let currency = self.check_currency(line, row);
        let fault = |field: Field, detail| Fault {
            column: self.columns.name(field.column().pointer).to_owned(),
            detail,
        };
        currency.map_err(|detail| fault(Field::Price, detail))?;
        counted.map_err(|detail| fault(Field::Stock, detail))?;
        let has_default_topic = self.columns.has_default_topic;
        inferred.written_topic.take_if(|topic| topic == row.text(Field::Topic));
        let mut values = ItemValues { has_default_topic, inferred, ..ItemValues::default() };
        // A workbook can have a date or an error in any column.
        let is_code = |field: &Field, cell: &Cell<'_>| {
            *field != Field::Codes || !matches!(cell.kind, Kind::Other(_))
        };
        for (field, cell) in row.fields.iter().filter(|(field, cell)| is_code(field, cell)) {
            if let Err(detail) = self.set(&mut values, *field, cell) {
                if !self.columns.all.iter().any(|it| it.field == Some(*field) && it.is_incidental())
                {
                    return Err(fault(*field, detail));
                }
                let is_shortened =
                    number::is_shortened(&cell.text) || cell.kind == Kind::FormattedNumber;
                row.remarks.push(match field {
                    Field::Codes if is_shortened => SHORTENED_CODE,
                    Field::Codes => ODD_CODE,
                    _ => ODD_REORDER_POINT,
                });
            }
        }
        self.add_surcharge(row, &mut values).map_err(|detail| fault(Field::Price, detail))?;
        if self.decimal.is_none() && self.decided.is_none() {
            self.decided = ambiguous(row).map(|number| (line, number.to_owned()));
        }
        let is_counted = self.is_catalog && values.optional.track_stock != Some(false);
        let lacks_stock = is_counted && row.field(Field::Stock) == Some("");
        row.remarks.extend(lacks_stock.then_some(WITHOUT_STOCK));
        Ok(Some(values))
    }

    /// Gives a listing its number, and notes what the profile is about to choose for the row.
    fn infer(&self, row: &mut SourceRow<'_>) -> Inferred {
        let Columns { all, profile, keeps_titles, .. } = &self.columns;
        let mut inferred = Inferred { title: *keeps_titles, ..Inferred::default() };
        if !profile.inherits {
            return inferred;
        }
        let with = |role| all.iter().filter(move |column| column.role == Some(role));
        let is_listing = with(Role::Handle).any(|column| column.feeds() == Some(Field::Id))
            && row.field(Field::Id).is_none()
            && row.choices().is_empty();
        let number = row.role(Role::Handle).filter(|text| text.parse::<u64>().is_ok());
        if let Some(number) = number.filter(|_| is_listing) {
            row.set(Field::Id, number);
            inferred.id = true;
            inferred.sku = !self.columns.is_mapped("/sku") || row.text(Field::Sku).is_empty();
        }
        let is_asked_for = with(Role::Choice).any(|it| it.is_mapped && it.feeds().is_some());
        if !row.choices().is_empty() && !is_asked_for {
            inferred.written_title = row.field(Field::Title).map(str::to_owned);
        }
        if profile.origin == Origin::Shop {
            inferred.written_topic = row.field(Field::Topic).map(str::to_owned);
        }
        inferred
    }

    /// Sets the stock of a row that has a column for each location.
    fn add_locations(&self, row: &mut SourceRow<'_>) -> Result<(), String> {
        let mut sum = None;
        for text in row.all(Role::Count).filter(|text| !text.is_empty()) {
            *sum.get_or_insert(0) +=
                number::signed(text, |text| number::whole(text, self.decimal()))?;
        }
        if let Some(sum) = sum.filter(|_| row.field(Field::Stock).is_none()) {
            row.set(Field::Stock, sum.to_string());
        }
        Ok(())
    }

    fn add_surcharge(&self, row: &SourceRow<'_>, values: &mut ItemValues) -> Result<(), String> {
        let surcharge = row.role(Role::Surcharge).filter(|text| !text.is_empty());
        let Some((text, cents)) = surcharge.zip(values.price_cents.as_mut()) else { return Ok(()) };
        let amount =
            |text: &str| number::amount(text, self.decimal(), self.survey.currency_decimals);
        let sum = i128::from(*cents) + number::signed(text, amount)?;
        *cents = sum.try_into().map_err(|_| format!("is less than 0 with the surcharge {text}"))?;
        Ok(())
    }

    /// Replaces the values that other programs allow and items cannot have.
    fn adapt(&self, row: &mut SourceRow<'_>) {
        if !self.has_key && !has_key(row) {
            row.use_title_as_sku();
        }
        // An export has numbers, and the SKUs as they are stored.
        let is_export = self.columns.is_exact && row.field(Field::Id).is_some();
        let sku = row.text(Field::Sku);
        if !is_export && (sku.contains(is_invisible) || sku.trim().len() < sku.len()) {
            row.set(Field::Sku, sku.replace(is_invisible, "").trim().to_owned());
        }
        if self.columns.profile.origin == Origin::Own {
            return;
        }
        // Of a list of categories that is too long, the first one counts.
        let topic = row.text(Field::Topic);
        if self.columns.profile.origin == Origin::Shop && topic.len() > TOPIC_BYTES_MAX {
            row.set(Field::Topic, topic.split([',', ';']).next().unwrap_or(topic).to_owned());
        }
        if self.is_catalog && !self.columns.has_default_topic && row.text(Field::Topic).is_empty() {
            row.set(Field::Topic, TOPIC_DEFAULT);
            row.remarks.push(WITHOUT_TOPIC);
        }
        if number::below_zero(row.text(Field::Stock)).is_some() {
            let units = row.text(Field::Stock).trim().trim_start_matches(['-', '\u{2212}']);
            let units = number::whole(units, self.decimal()).unwrap_or(u64::MAX);
            if let Some(Link::Part { deficit, .. }) = &mut row.link {
                *deficit = units;
            }
            row.set(Field::Stock, "0");
            row.remarks.push(BELOW_ZERO);
        }
        let is_on_sale = row.role(Role::SalePrice).is_some_and(|price| !price.is_empty());
        let has_backorders = row.says(Role::Backorders, "continue true 1 notify") == Some(true);
        row.remarks.extend(is_on_sale.then_some(ON_SALE));
        row.remarks.extend(has_backorders.then_some(BACKORDERS));
    }

    fn check_currency(&mut self, line: u64, row: &SourceRow<'_>) -> Result<(), String> {
        let Some(price) = row.price() else { return Ok(()) };
        let of_column = row.role(Role::Currency).and_then(currency::of_cell);
        let mut named = number::currency(price).into_iter().chain(of_column.as_deref());
        named.try_for_each(|codes| self.currency.check(codes, || format!("line {line}")))
    }

    /// Why the cells do not fit the columns.
    fn misfit(&self, cells: &[Cell<'_>]) -> Option<Fault> {
        let width = self.columns.all.len();
        let has_more = cells.iter().skip(width).any(|cell| !cell.text.is_empty());
        if cells.len() < width || has_more {
            return Some(Fault::row(format!("has {} fields instead of {width}", cells.len())));
        }
        (1..).zip(cells.iter().zip(self.columns.all.iter())).find_map(|(number, (cell, column))| {
            let Cell { text, kind } = cell;
            match kind {
                _ if column.name.is_empty() && !column.is_mapped && !text.is_empty() => {
                    Some(Fault::row(format!(
                        "has {text:?} in column {number}, which has no name; name the column, or \
                         remove it"
                    )))
                }
                Kind::Other(remedy) if column.feeds().is_some() && !column.is_incidental() => {
                    Some(Fault {
                        column: column.name.clone(),
                        detail: format!("is {text}; {remedy}"),
                    })
                }
                _ => None,
            }
        })
    }

    fn set(&self, values: &mut ItemValues, field: Field, cell: &Cell<'_>) -> Result<(), String> {
        let decimal =
            if cell.kind == Kind::Text { self.decimal() } else { Some(DecimalMark::Point) };
        let is_formatted = cell.kind == Kind::FormattedNumber;
        let currency_decimals = self.survey.currency_decimals;
        let value = Value { text: &cell.text, decimal, currency_decimals, is_formatted };
        (field.column().read)(value, values)
    }
}

fn has_key(row: &SourceRow<'_>) -> bool {
    !row.text(Field::Id).is_empty() || !row.text(Field::Sku).is_empty()
}

/// The first number that has two values without the other numbers of the file.
fn ambiguous<'a>(row: &'a SourceRow<'_>) -> Option<&'a str> {
    let found = row.fields.iter().find(|(field, cell)| {
        matches!(field.column().form, Form::Count | Form::Amount)
            && cell.kind == Kind::Text
            && number::is_ambiguous(&cell.text)
    });
    found.map(|(_, cell)| &*cell.text)
}
