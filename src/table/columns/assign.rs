//! Gives each field of an item to a column, by the names in the header and the first values.

use super::{
    Columns, TableColumn,
    names::{self, CATALOG_TITLES},
    questions,
};
use crate::{
    chooser::{Question, Shape, best},
    fields::{COLUMNS, Field, Form},
    profiles::{Origin, Role},
    quantities::Units,
    skus::{self, OTHER_SKUS},
};

impl Columns {
    /// Finds the column of each field, and returns the questions about the unclear ones.
    pub(super) fn assign(&mut self) -> Vec<Question> {
        let mut questions = Vec::new();
        // The stock is that of all locations, unless the client names its columns.
        if self.is_mapped("/stock") {
            let others =
                self.all.iter_mut().filter(|it| it.role == Some(Role::Count) && !it.is_mapped);
            others.for_each(|column| (column.role, column.derived) = (Some(Role::Unused), None));
            // A single one is the stock as in any table, and says nothing about `track_stock`.
            let mut mapped = self.all.iter_mut().filter(|it| it.role == Some(Role::Count));
            if let (Some(only), None) = (mapped.next(), mapped.next()) {
                (only.field, only.role) = (only.derived.take(), None);
            }
        }
        // Otherwise `Low stock` would be offered as the stock.
        let mut fields: Vec<_> = COLUMNS.iter().map(|column| column.field).collect();
        fields.sort_by_key(|field| *field != Field::ReorderPoint);
        // The price in cents is found with the price.
        for field in fields {
            if !matches!(field, Field::PriceCents | Field::Codes) {
                questions.extend(self.assign_field(field).err());
            }
        }
        questions.extend(self.ask_about_delivery());
        let has_other_sku = self.assign_other_sku();
        if !self.has("/title") {
            self.assign_catalog_title(has_other_sku);
        }
        if !self.has("/title") {
            // Without another title, an option that the client maps to it is the title itself.
            let mut mapped =
                self.all.iter_mut().filter(|it| it.is_mapped && self.profile.is_generic());
            if let Some(title) = mapped.find(|it| it.derived == Some(Field::Title)) {
                (title.field, title.role) = (title.derived.take(), None);
            }
            self.leave_out_choices();
        }
        questions
    }

    /// Gives a table without a key the column that a count would take, if it has one of the other
    /// names of the SKU. Returns whether it has.
    fn assign_other_sku(&mut self) -> bool {
        let named = best(self.unknown(), |column| skus::NAMES.rank(&column.folded));
        let [only] = named[..] else { return false };
        let is_needed = !self.has_key() && self.profile.origin != Origin::Shop;
        let is_taken = is_needed && only.is(OTHER_SKUS) && !skus::numbers_lines(only);
        if is_taken {
            self.assume(only.at, Field::Sku);
        }
        is_taken
    }

    /// Gives a field to a column whose name is doubtful.
    fn assume(&mut self, at: usize, field: Field) {
        self.all[at].field = Some(field);
        self.assumed.push((self.all[at].name.clone(), field));
    }

    /// With a usual key and neither topics nor stock, programs rely on a table creating no items.
    fn assign_catalog_title(&mut self, has_other_sku: bool) {
        let has_stock = self.stock_units() == Some(Units::OnHand);
        let is_catalog = self.has_key()
            && self.has("/price_cents")
            && (self.has("/topic") || has_stock || has_other_sku);
        let has_name = self.all.iter().any(|it| it.is(CATALOG_TITLES));
        let is_described = has_other_sku && !has_name && !self.has("/topic");
        let names = if is_described { "description" } else { CATALOG_TITLES };
        let mut named = self.all.iter_mut().filter(|it| it.is_open() && it.is(names));
        if let (Some(only), None, true) = (named.next(), named.next(), is_catalog) {
            only.field = Some(Field::Title);
            self.keeps_titles = !self.has("/topic");
        }
    }

    /// Keeps the options of variants out of the titles.
    pub(crate) fn leave_out_choices(&mut self) {
        for column in self.all.iter_mut().filter(|column| column.role == Some(Role::Choice)) {
            column.derived = None;
            if self.profile.origin != Origin::Shop {
                column.role = Some(Role::Unused);
            }
        }
    }

    /// The open columns with the best name for a field: one of the profile, or else a certain one,
    /// or else a usual one.
    fn best_named(&self, field: Field) -> Vec<&TableColumn> {
        let profile = self.profile.fields;
        let rank = |column: &TableColumn| {
            let of_profile =
                profile.iter().position(|(of, names)| *of == field && column.is(names));
            let own = Field::parse(&column.name).or_else(|| names::own_field(&column.folded));
            let field = column.form_of(field, self.profile);
            let usual =
                if own == Some(field) { Some(0) } else { names::of(field).rank(&column.folded) };
            of_profile.or(usual.map(|rank| profile.len() + rank))
        };
        best(
            self.all.select(|it| {
                it.is_open() && (field != Field::Id || it.values.shape != Shape::Uuids)
            }),
            rank,
        )
    }

    /// The columns that a shop's export has for the stock. Shopify's inventory has both the units
    /// on hand, which include those of open orders, and the available ones.
    fn stocks_of_shop(&self) -> impl Iterator<Item = &TableColumn> {
        let is_stock = |column: &TableColumn| {
            let mut fields = self.profile.fields.iter();
            fields.any(|(field, names)| *field == Field::Stock && column.is(names))
        };
        let is_shop = self.profile.origin == Origin::Shop;
        self.all.iter().filter(move |column| is_shop && column.is_open() && is_stock(column))
    }

    /// Gives a field to the only column that may have it. Errors: the question.
    fn assign_field(&mut self, field: Field) -> Result<(), Question> {
        let is_same = |other: Field| other.column().pointer == field.column().pointer;
        match self.all.select(|column| column.field.is_some_and(is_same))[..] {
            [] => {}
            [_] => return Ok(()),
            [first, other, ..] => return Err(questions::mapped_twice(first, other, field)),
        }
        let mut candidates = self.best_named(field);
        let (is_named, mut is_clear) = (!candidates.is_empty(), true);
        // A missing text is only asked for if the table needs it.
        if !is_named && self.profile.origin != Origin::Shop && field.column().form != Form::Text {
            let names = names::of(field);
            let may_be = |it: &TableColumn| it.is(names.doubtful) || it.has_part(names.parts);
            candidates = self.all.select(|it| it.is_open() && may_be(it) && !it.is(OTHER_SKUS));
            // A list of a supplier has costs, too, but is no catalog.
            is_clear = candidates.iter().all(|it| it.is(names.doubtful) || shows_stock(it))
                && (field != Field::Price || self.is_catalog());
        }
        if field == Field::Stock {
            let may_be_count = self.sets_stock || !self.names_price();
            let mut rivals = self.with_units(Units::Counted);
            rivals.extend(self.stocks_of_shop().filter(|_| self.sets_stock));
            rivals.retain(|it| may_be_count && !candidates.contains(it));
            is_clear &= rivals.is_empty();
            candidates.extend(rivals);
            // Delivered units are added to the stock, and must not replace it.
            candidates.retain(|it| it.units() != Some(Units::Delivered));
        }
        if field == Field::ReorderPoint {
            // A column for each location, or one with yes and no, is no reason to refuse a catalog.
            let is_only = candidates.len() == 1;
            candidates.retain(|it| {
                names::own_field(&it.folded).is_some() || is_only && it.values.shape != Shape::Words
            });
        }
        // The values settle what the names leave unclear.
        let fits = |column: &&TableColumn| column.fits(field);
        if (candidates.len() > 1 || !is_clear) && (!is_named || candidates.iter().any(fits)) {
            candidates.retain(fits);
        }
        match candidates[..] {
            [] => {}
            [only] if is_clear && is_named => {
                let (at, field) = (only.at, only.form_of(field, self.profile));
                self.all[at].field = Some(field);
            }
            [only] if is_clear => self.assume(only.at, field),
            _ => return Err(self.which(&candidates, field)),
        }
        Ok(())
    }
}

/// Whether name and values are those of the present stock. `In stock` can also be a switch of 0 and
/// 1, and `Stock 2025` is history.
fn shows_stock(column: &TableColumn) -> bool {
    column.values.has_counts()
        && column.units() == Some(Units::OnHand)
        && !column.name.contains(char::is_numeric)
}
