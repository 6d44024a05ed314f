//! The stock that the rows of one item have together, wherever they stand in the sample.
//!
//! Rows for different locations add up. Rows that contradict each other leave the stock unknown,
//! which must be clear before the first of them is stored.

use std::{
    collections::{BTreeMap, HashMap},
    hash::{BuildHasher, Hash, Hasher, RandomState},
};

use crate::{
    DecimalMark, ItemValues, Refusal,
    cells::{Cell, Kind, is_invisible},
    columns::{Columns, LocationColumn},
    fields::Field,
    marks::unmarked,
    number,
    profiles::{Origin, Role},
    short,
};

/// The most items that are compared, and the most further locations. They take 26 MiB, and up to
/// 30 MiB more if these locations are those of the store.
const ENTRIES_MAX: usize = 225_000;

/// What the rows of an item say.
#[derive(Debug)]
struct Total {
    first_line: u64,
    /// The hashes of the first row's location, stock and other fields.
    first: [u64; 3],
    /// That of its cells that feed nothing.
    unused: u32,
    /// `None` if a row has no valid number.
    units: Option<i64>,
    /// The first line that does not fit the others, or 0.
    odd_line: u64,
    is_sum: bool,
    /// Whether that line has the same stock, and differs only in cells that feed nothing.
    is_only_doubtful: bool,
}

/// What a row of a table with locations stands for.
pub(crate) enum Share {
    Itself,
    /// All locations of its item, which have these units.
    All(i64),
    /// Nothing, because an earlier row stands for it.
    Nothing,
}

#[derive(Debug)]
pub(crate) struct Tally {
    /// The places of these columns.
    id: Option<usize>,
    sku: Option<usize>,
    stock: usize,
    locations: Vec<usize>,
    others: Vec<usize>,
    unused: Vec<usize>,
    width: usize,
    hasher: RandomState,
    items: HashMap<u64, Total>,
    /// The hash of the stock of an item at each location but its first.
    parts: HashMap<u64, u64>,
    /// Whether the rows of an item differ both in their stock and in a cell that feeds nothing.
    /// That cell may name a place, so rows with equal stock can be parts, too.
    has_unnamed_parts: bool,
    /// The column of the store's locations, and the units of each item at those other than its
    /// first.
    store_locations: Option<LocationColumn>,
    shelves: HashMap<u64, Vec<(String, i64)>>,
}

impl Tally {
    /// `None` if the table has no stock, or its profile knows which rows belong together.
    pub(crate) fn new(columns: &Columns) -> Option<Self> {
        let all = || (0..).zip(columns.all.iter());
        let place = |field| all().find(|(_, it)| it.field == Some(field)).map(|(at, _)| at);
        let has_groups = all().any(|(_, it)| matches!(it.role, Some(Role::Location | Role::Kind)));
        let is_grouped = has_groups && columns.profile.origin == Origin::Shop;
        let locations = all().filter(|(_, it)| it.role == Some(Role::Location));
        let others = all().filter(|(_, it)| it.feeds().is_some_and(|it| it != Field::Stock));
        let unused = all().filter(|(_, it)| it.feeds().is_none());
        let is_by_title = !columns.has_key() && all().all(|(_, it)| it.role != Some(Role::Choice));
        Some(Self {
            id: place(Field::Id),
            sku: place(if is_by_title { Field::Title } else { Field::Sku }),
            stock: place(Field::Stock).filter(|_| !is_grouped)?,
            locations: locations.map(|(at, _)| at).collect(),
            others: others.map(|(at, _)| at).collect(),
            unused: unused.map(|(at, _)| at).collect(),
            width: columns.all.len(),
            hasher: RandomState::new(),
            items: HashMap::new(),
            parts: HashMap::new(),
            has_unnamed_parts: false,
            store_locations: columns.locations.clone(),
            shelves: HashMap::new(),
        })
    }

    /// Notes a row. `is_late`: it is beyond the sample, so earlier rows may be stored.
    pub(crate) fn note(
        &mut self,
        line: u64,
        cells: &[Cell<'_>],
        decimal: Option<DecimalMark>,
        is_late: bool,
    ) -> Result<(), Refusal> {
        let (stock, adds_up) = (text(cells, Some(self.stock)), !self.locations.is_empty());
        let is_whole = cells.len() >= self.width
            && cells.iter().skip(self.width).all(|cell| cell.text.is_empty());
        if !adds_up && (is_late || is_whole && stock.is_empty()) {
            return Ok(());
        }
        let Some(key) = self.key_of(cells) else { return Ok(()) };
        let units = self.units(cells, decimal).filter(|_| is_whole);
        let others = if adds_up { &self.others[..] } else { &[] };
        let [location, others] = [&self.locations[..], others].map(|at| self.hash(cells, at));
        let own = self.hasher.hash_one(units.ok_or(stock));
        #[allow(clippy::cast_possible_truncation, reason = "any bits of a hash serve")]
        let unused = self.hash(cells, &self.unused) as u32;
        let Some(total) = self.items.get_mut(&key) else {
            if self.items.len() < ENTRIES_MAX {
                let first = [location, own, others];
                let total = Total {
                    first_line: line,
                    first,
                    unused,
                    units,
                    odd_line: 0,
                    is_sum: false,
                    is_only_doubtful: false,
                };
                self.items.insert(key, total);
            }
            return Ok(());
        };
        let part = self.hasher.hash_one((key, location));
        let earlier = (location == total.first[0]).then_some(total.first[1]);
        let fits = match earlier.or_else(|| self.parts.get(&part).copied()) {
            Some(earlier) => earlier == own,
            None if is_late || self.parts.len() == ENTRIES_MAX => {
                return Err(Refusal::malformed(format!(
                    "Line {line} has a further location for the item of line {}, too far into the \
                     file to add them up. Split the file, or set the stock with pygmy count FILE.",
                    total.first_line
                )));
            }
            None => {
                self.parts.insert(part, own);
                if let Some(column) = &self.store_locations {
                    let shelf = (short(text(cells, Some(column.at))), units.unwrap_or(0));
                    self.shelves.entry(key).or_default().push(shelf);
                }
                total.units = total.units.zip(units).and_then(|(sum, more)| sum.checked_add(more));
                total.is_sum = true;
                let has_no_stock = stock.is_empty() && own == total.first[1];
                others == total.first[2] && (total.units.is_some() || has_no_stock)
            }
        };
        let is_other_row = !adds_up && unused != total.unused;
        self.has_unnamed_parts |= is_other_row && !fits;
        if !fits && (total.odd_line == 0 || total.is_only_doubtful) {
            (total.odd_line, total.is_only_doubtful) = (line, false);
        } else if is_other_row && total.odd_line == 0 && units != Some(0) {
            (total.odd_line, total.is_only_doubtful) = (line, true);
        }
        Ok(())
    }

    /// Errors: the locations of the row's item do not add up.
    pub(crate) fn share(&self, line: u64, cells: &[Cell<'_>]) -> Result<Share, String> {
        let key = if self.parts.is_empty() { None } else { self.key_of(cells) };
        match key.and_then(|key| self.items.get(&key)).filter(|total| total.is_sum) {
            None => Ok(Share::Itself),
            Some(Total { first_line, odd_line: odd_line @ 1.., .. }) => Err(format!(
                "lines {first_line} and {odd_line} of this item do not add up, so it stays as it \
                 is; give each location one row, with whole units and otherwise equal values"
            )),
            Some(total) if total.first_line != line => Ok(Share::Nothing),
            Some(total) => Ok(total.units.map_or(Share::Itself, Share::All)),
        }
    }

    /// The units of the row's item at each location of the store. Empty if all are at `main`.
    /// Errors: why the row is refused.
    pub(crate) fn stock_at(
        &self,
        cells: &[Cell<'_>],
        decimal: Option<DecimalMark>,
    ) -> Result<Vec<(String, u64)>, String> {
        let Some(column) = &self.store_locations else { return Ok(Vec::new()) };
        let further = self.key_of(cells).and_then(|key| self.shelves.get(&key));
        let further = further.into_iter().flatten().map(|(label, units)| (&**label, *units));
        let first = (text(cells, Some(column.at)), self.units(cells, decimal).unwrap_or(0));
        let mut shelves = BTreeMap::<&str, i128>::new();
        for (label, units) in further.chain([first]) {
            *shelves.entry(column.name(label)?).or_default() += i128::from(units);
        }
        if shelves.keys().all(|name| *name == LocationColumn::MAIN) {
            return Ok(Vec::new());
        }
        let shelf = |(name, units): (&str, i128)| (name.to_owned(), units.try_into().unwrap_or(0));
        Ok(shelves.into_iter().map(shelf).collect())
    }

    /// Two lines that disagree about the stock of this item.
    pub(crate) fn contradiction(&self, item: &ItemValues) -> Option<[u64; 2]> {
        let total = self.items.get(&self.key(item.id, item.sku.as_deref().unwrap_or_default())?)?;
        let counts = !total.is_only_doubtful || self.has_unnamed_parts;
        (total.odd_line > 0 && counts).then_some([total.first_line, total.odd_line])
    }

    fn units(&self, cells: &[Cell<'_>], decimal: Option<DecimalMark>) -> Option<i64> {
        let cell = cells.get(self.stock)?;
        let decimal = if cell.kind == Kind::Text { decimal } else { Some(DecimalMark::Point) };
        number::signed(&cell.text, |text| number::whole(text, decimal)).ok()?.try_into().ok()
    }

    fn key_of(&self, cells: &[Cell<'_>]) -> Option<u64> {
        let sku = unmarked(text(cells, self.sku)).replace(is_invisible, "");
        self.key(text(cells, self.id).parse().ok(), sku.trim())
    }

    fn key(&self, id: Option<u64>, sku: &str) -> Option<u64> {
        (id.is_some() || !sku.is_empty()).then(|| self.hasher.hash_one(id.ok_or(sku)))
    }

    fn hash(&self, cells: &[Cell<'_>], places: &[usize]) -> u64 {
        let mut hasher = self.hasher.build_hasher();
        places.iter().for_each(|at| text(cells, Some(*at)).hash(&mut hasher));
        hasher.finish()
    }
}

fn text<'a>(cells: &'a [Cell<'_>], place: Option<usize>) -> &'a str {
    place.and_then(|at| cells.get(at)).map_or("", |cell| &cell.text)
}
