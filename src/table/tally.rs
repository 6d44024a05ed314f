//! The stock that the rows of one item have together, wherever they stand in the sample.
//!
//! Rows for different locations add up. Rows that contradict each other leave the stock unknown,
//! which must be clear before the first of them is stored.

use std::{
    collections::HashMap,
    hash::{BuildHasher, Hash, Hasher, RandomState},
};

use crate::{
    DecimalMark, ItemValues, Refusal,
    cells::{Cell, Kind, is_invisible},
    columns::Columns,
    fields::Field,
    marks::unmarked,
    number,
    profiles::{Origin, Role},
};

/// The most items that are compared, and the most further locations. They take 24 MiB.
const ENTRIES_MAX: usize = 225_000;

/// What the rows of an item say.
#[derive(Debug)]
struct Total {
    first_line: u64,
    /// The hashes of the first row's location, stock and other fields.
    first: [u64; 3],
    /// `None` if a row has no valid number.
    units: Option<i64>,
    /// The first line that does not fit the others, or 0.
    odd_line: u64,
    is_sum: bool,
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
    width: usize,
    hasher: RandomState,
    items: HashMap<u64, Total>,
    /// The hash of the stock of an item at each location but its first.
    parts: HashMap<u64, u64>,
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
        let is_by_title = !columns.has_key() && all().all(|(_, it)| it.role != Some(Role::Choice));
        Some(Self {
            id: place(Field::Id),
            sku: place(if is_by_title { Field::Title } else { Field::Sku }),
            stock: place(Field::Stock).filter(|_| !is_grouped)?,
            locations: locations.map(|(at, _)| at).collect(),
            others: others.map(|(at, _)| at).collect(),
            width: columns.all.len(),
            hasher: RandomState::new(),
            items: HashMap::new(),
            parts: HashMap::new(),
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
        let is_text = cells.get(self.stock).is_none_or(|cell| cell.kind == Kind::Text);
        let decimal = if is_text { decimal } else { Some(DecimalMark::Point) };
        let units = number::signed(stock, |text| number::whole(text, decimal)).ok();
        let units = units.and_then(|units| i64::try_from(units).ok()).filter(|_| is_whole);
        let others = if adds_up { &self.others[..] } else { &[] };
        let [location, others] = [&self.locations[..], others].map(|at| self.hash(cells, at));
        let own = self.hasher.hash_one(units.ok_or(stock));
        let Some(total) = self.items.get_mut(&key) else {
            if self.items.len() < ENTRIES_MAX {
                let first = [location, own, others];
                let total = Total { first_line: line, first, units, odd_line: 0, is_sum: false };
                self.items.insert(key, total);
            }
            return Ok(());
        };
        let part = self.hasher.hash_one((key, location));
        let earlier = Some(total.first[1]).filter(|_| location == total.first[0]);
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
                total.units = total.units.zip(units).and_then(|(sum, more)| sum.checked_add(more));
                total.is_sum = true;
                let has_no_stock = stock.is_empty() && own == total.first[1];
                others == total.first[2] && (total.units.is_some() || has_no_stock)
            }
        };
        if !fits && total.odd_line == 0 {
            total.odd_line = line;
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

    /// Two lines that disagree about the stock of this item.
    pub(crate) fn contradiction(&self, item: &ItemValues) -> Option<[u64; 2]> {
        let total = self.items.get(&self.key(item.id, item.sku.as_deref().unwrap_or_default())?)?;
        (total.odd_line > 0).then_some([total.first_line, total.odd_line])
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
