//! The columns that matter in a delivery note or a count sheet, and the questions about them.

use pygmy_client::api::ImportColumn;

use super::{
    Purpose, export,
    header::{self, Choice, Field, Header, only},
    locations::{LOCATION_NAMES, UnitsColumn},
};
use crate::{
    Refusal,
    advice::{likeliest, quoted},
    folded,
    map::{Map, NO_COLUMN},
    profiles::is_in,
    quantities::Units,
    short, skus,
};

/// The most columns that one question offers.
const CHOICES_MAX: usize = 6;
/// Parts of names that may mean the SKU.
const SKU_PARTS: &str = "sku code item product arti part ref";
/// Parts of the names of numbers that are no units on a shelf.
const NO_UNITS: &str = "price preis prix cost value wert sku code ean gtin upc isbn location \
                        lagerort warehouse aisle bin reorder minimum lowstock date size weight";
const SAFETY_NAMES: &str = "safety safetystock sicherheitsbestand";
const PACK_NAMES: &str = "packsize casesize cartonsize boxsize casepack unitsperpack unitspercase \
                          unitsperbox unitspercarton qtyperpack qtypercase qtyperbox piecesperpack \
                          vpe verpackungseinheit pack packqty caseqty unitscase unitspack pcsctn \
                          inner innerqty";
/// The names of a column that says what the quantity counts, and the words there for several units.
const MEASURE_NAMES: &str = "uom unit unitofmeasure einheit mengeneinheit";
const PACK_WORDS: &str = "case* cs box* carton* ctn pack* pk karton* doz*";
/// Whether a header would have this name. A SKU such as `PACK-6` is no name.
pub(super) fn is_known(name: &str, map: &Map<Field>) -> bool {
    let name = short(name);
    map.get(&name).is_some()
        || skus::is_sku(&name)
        || is_in("item product productid itemid itemno code name description", &folded(&name))
        || Units::of(&name).is_some_and(|units| units != Units::Other)
        || is_in("available expected ordered cases", &folded(&name))
        || is_in(SAFETY_NAMES, &folded(&name))
}

/// The columns that are read.
#[derive(Default)]
pub(super) struct Layout {
    /// The place of each field, except for the quantity.
    places: [Option<usize>; Field::ALL.len()],
    /// Without any, each row is one unit.
    pub(super) units: Vec<UnitsColumn>,
    pub(super) time: Option<usize>,
}

impl Layout {
    /// That of a list without a header, whose lines have this many cells.
    pub(super) fn of_list(width: usize) -> Self {
        let mut layout =
            Self { units: Vec::from_iter((width > 1).then_some((1, None))), ..Self::default() };
        layout.places[Field::Sku as usize] = Some(0);
        layout
    }

    pub(super) fn place(&self, field: Field) -> Option<usize> {
        self.places[field as usize]
    }
}

impl Header<'_> {
    /// Errors: all questions about the header.
    pub(super) fn layout(&self) -> Result<Layout, Refusal> {
        let names: Vec<_> = self.names.iter().map(|name| folded(name)).collect();
        let missing = self.options.map.0.missing(&names).map(|name| {
            format!("The file does not have the column {:?}; remove it from the map.", short(name))
        });
        let (mut questions, mut layout) = (Vec::from_iter(missing), Layout::default());
        for field in [Field::Sku, Field::Pack, Field::From, Field::To, Field::Location] {
            let taken: Vec<_> = layout.places.iter().flatten().copied().collect();
            let choice = only(self.mapped(field)).or_else(|| match field {
                Field::Sku => {
                    Some(self.choose_sku()).filter(|it| it.is_ok() || !self.has_imported_skus)
                }
                Field::Pack | Field::Quantity => None,
                _ => self.choose_location(field, &taken),
            });
            match choice {
                Some(Ok(at)) => layout.places[field as usize] = Some(at),
                // A store with one location only notes that it adds them up.
                Some(Err(_)) if field == Field::Location && !self.options.has_locations => {}
                Some(Err(places)) => questions.push(self.ask(field, &places)),
                None => {}
            }
        }
        match self.choose_units(&layout) {
            Ok(units) => layout.units = units,
            Err(question) => questions.push(question),
        }
        layout.time =
            names.iter().position(|name| name == "time").filter(|_| self.has_differences());
        match questions.is_empty() {
            true => Ok(layout),
            false => Err(Refusal {
                columns: self.reported(&layout),
                ..Refusal::malformed(questions.join(" "))
            }),
        }
    }

    pub(super) fn reported(&self, layout: &Layout) -> Vec<ImportColumn> {
        let report = |(at, name): (usize, &String)| {
            let is_at = |field: &Field| match field {
                Field::Quantity => layout.units.iter().any(|(place, _)| *place == at),
                Field::Location if !self.options.has_locations => false,
                _ => layout.place(*field) == Some(at),
            };
            let mut column = ImportColumn::default();
            column.field = Field::ALL.into_iter().find(is_at).map(|it| it.name().to_owned());
            column.name = name.clone();
            column
        };
        self.names.iter().enumerate().map(report).collect()
    }

    fn choose_sku(&self) -> Choice {
        let named = only(skus::best_named(self.open(|_, _| true), |at| &self.names[at]));
        let numbers_lines =
            |at: &usize| skus::numbers_lines(&self.names[*at], self.examples.of(*at));
        named.filter(|choice| !choice.as_ref().is_ok_and(numbers_lines)).unwrap_or_else(|| {
            let mut places = self.open(|_, name| Units::of(name).is_none());
            places.sort_by_key(|at| likeliest(&[&self.names[*at]], SKU_PARTS).is_none());
            Err(places)
        })
    }

    /// Errors: the question.
    fn choose_units(&self, layout: &Layout) -> Result<Vec<UnitsColumn>, String> {
        let is_transfer = self.purpose == Purpose::Transfer;
        let located =
            |at: usize| (at, self.location_in(at).filter(|_| !is_transfer).map(|it| it.0));
        let mapped = self.mapped(Field::Quantity);
        let chosen: Vec<_> = mapped.iter().copied().map(located).collect();
        if chosen.len() > 1 && chosen.iter().any(|(_, location)| location.is_none()) {
            return Err(self.ask(Field::Quantity, &mapped));
        }
        if !chosen.is_empty()
            || self.options.map.0.get_exact(NO_COLUMN) == Some(Some(Field::Quantity))
        {
            return Ok(chosen);
        }
        let by_location = self.columns_of_locations()?;
        let is_stock = matches!(self.purpose, Purpose::Count | Purpose::Delivery);
        let places = Vec::from_iter(by_location.iter().map(|(at, _)| *at));
        let is_added = |at: &usize| self.role(*at).is_none() && !self.has_new_units(*at);
        let units = match self.choose_quantity(layout) {
            Err(_) if self.is_inventory() && self.purpose == Purpose::Count => {
                return Err(export::NEEDS_ALL_STATES.to_owned());
            }
            Ok(at) if places.is_empty() || places == [at] => vec![located(at)],
            Ok(at) if !self.is_of_shop() || places.iter().all(is_added) => {
                let (name, first) = (&self.names[at], self.shown(places[0]));
                let [plain, wide] =
                    ["=quantity", "="].map(|field| quoted(&format!("{name}{field}")));
                let wide = is_stock
                    .then(|| format!(" To book each such column at its location, add map={wide}."));
                return Err(format!(
                    "{first} has the name of a location. To book only {}, add map={plain}.{}",
                    self.shown(at),
                    wide.unwrap_or_default()
                ));
            }
            choice if is_stock && !places.is_empty() => {
                // Beside the columns of locations, a further one of numbers may be misspelled.
                let is_odd =
                    |at: &usize| !places.contains(at) && Units::of(&self.names[*at]).is_none();
                let odd = choice.err().into_iter().flatten().find(is_odd);
                odd.filter(|_| !self.is_of_shop())
                    .map_or(Ok(by_location), |at| Err(self.ask_about_place(at)))?
            }
            choice => {
                return Err(
                    self.ask(Field::Quantity, &choice.map_or_else(|all| all, |at| vec![at]))
                );
            }
        };
        self.check_packs(&units, layout).map(|()| units)
    }

    /// The place of a column that has the sizes of packs by its name and its values.
    fn pack_size(&self) -> Option<usize> {
        let has_packs =
            |at: usize| self.examples.of(at).iter().any(|it| it.parse().is_ok_and(|n: u64| n > 1));
        self.open(|at, name| is_in(PACK_NAMES, &folded(name)) && has_packs(at)).first().copied()
    }

    /// Beside the size of a pack, a quantity can mean packs or single units.
    fn check_packs(&self, units: &[UnitsColumn], layout: &Layout) -> Result<(), String> {
        let says_packs = |at| self.examples.of(at).iter().any(|it| is_in(PACK_WORDS, &folded(it)));
        let measures = self.open(|at, name| is_in(MEASURE_NAMES, &folded(name)) && says_packs(at));
        if let (Some(&at), None, None) =
            (measures.first(), self.pack_size(), layout.place(Field::Pack))
        {
            let map = quoted(&format!("{}=", self.names[at]));
            return Err(format!(
                "By {}, a quantity may count packs. If it counts the items of your catalog, add \
                 map={map}. Otherwise add a column Pack size to the file.",
                self.shown(at)
            ));
        }
        let (Some(pack), Some((at, _)), None) =
            (self.pack_size(), units.first(), layout.place(Field::Pack))
        else {
            return Ok(());
        };
        let [single, packed] =
            ["=", "=pack"].map(|field| quoted(&format!("{}{field}", self.names[pack])));
        Err(format!(
            "It is unclear what {} counts. If it is single units, add map={single}. If it is packs \
             of {}, add map={packed}.",
            self.shown(*at),
            self.shown(pack)
        ))
    }

    fn choose_quantity(&self, layout: &Layout) -> Choice {
        let is_count = self.purpose == Purpose::Count;
        let alone: &[Units] =
            if is_count { &[Units::Plain, Units::OnHand] } else { &[Units::Plain] };
        // Shopify's current units are only what the books expected, unless no count is filled in.
        let current =
            self.open(|_, name| is_count && self.is_inventory() && export::is_current(name));
        let certain = self.open(|at, name| match self.purpose {
            Purpose::Delivery | Purpose::Transfer => Units::of(name) == Some(Units::Delivered),
            Purpose::Count => {
                Units::of(name) == Some(Units::Counted)
                    && (current.is_empty() || self.is_filled(at))
            }
            Purpose::Safety => is_in(SAFETY_NAMES, &folded(name)),
        });
        let imported = self.imported_stock.filter(|_| is_count).map(Ok);
        if let Some(choice) = only(certain).or(only(current)).or(imported) {
            return choice;
        }
        let is_other = |at: usize, name: &str| {
            skus::is_sku(name)
                || layout.places.contains(&Some(at))
                || self.is_own_export() && is_in(header::EXPORTED, &folded(name))
                || self.options.has_locations && is_in(LOCATION_NAMES, &folded(name))
                || is_in("id no nr pos line row", &folded(name))
                || is_in(PACK_NAMES, &folded(name))
                || likeliest(&[name], NO_UNITS).is_some()
        };
        let named = self.open(|at, name| Units::of(name).is_some() && !is_other(at, name));
        let unknown = self
            .open(|at, name| self.has_numbers(at) && !named.contains(&at) && !is_other(at, name));
        // A count may stand beside the figure of the books under any name, such as `Anna`.
        let has_rival = is_count && !unknown.is_empty();
        let suffices = |at: usize| Units::of(&self.names[at]).is_some_and(|it| alone.contains(&it));
        match named[..] {
            [at] if suffices(at) && !has_rival => Ok(at),
            _ => Err([named, unknown].concat()),
        }
    }

    fn ask(&self, field: Field, places: &[usize]) -> String {
        let what = match (field, self.purpose) {
            (Field::Sku, _) => "the SKUs of this store",
            (Field::Quantity, Purpose::Delivery) => "the single units that were delivered",
            (Field::Quantity, Purpose::Count) => "the single units that were counted on the shelf",
            (Field::Quantity, Purpose::Transfer) => "the single units to move",
            (Field::Quantity, Purpose::Safety) => "the safety stocks",
            (Field::Location, _) => "the locations of this store",
            (Field::From, _) => "the locations that give the units",
            (Field::To, _) => "the locations that get the units",
            (Field::Pack, _) => "the size of a pack",
        };
        let is_named = |at: &usize| Units::of(&self.names[*at]).is_some();
        // The log of a scanner has a row for each unit.
        let each_row = (field == Field::Quantity
            && self.purpose != Purpose::Safety
            && !places.iter().any(is_named))
        .then(|| format!(" If each row is one unit, add map='{NO_COLUMN}=quantity'."));
        let packs = self.pack_size().filter(|_| field == Field::Quantity).map(|at| {
            let map = quoted(&format!("{}=pack", self.names[at]));
            format!(" If that column counts packs of {}, also add map={map}.", self.shown(at))
        });
        let none = (field == Field::Location).then(|| {
            let pairs: Vec<_> = places.iter().map(|at| format!("{}=", self.names[*at])).collect();
            format!(" If none has them, add map={}.", quoted(&pairs.join(",")))
        });
        let field = field.name();
        let offer = |at: &usize| {
            let (name, shown) = (&self.names[*at], self.shown(*at));
            match self.names.iter().filter(|other| folded(other) == folded(name)).count() {
                1 => format!(" If it is {shown}, add map={}.", quoted(&format!("{name}={field}"))),
                _ => format!(" If it is {shown}, give that column a name of its own."),
            }
        };
        let question = match places.iter().take(CHOICES_MAX).map(offer).collect::<String>().as_str()
        {
            "" => format!("No column has {what}. Add one with the name {field}."),
            offers => format!("It is unclear which one column has {what}.{offers}"),
        };
        question + &none.or(packs).or(each_row).unwrap_or_default()
    }
}
