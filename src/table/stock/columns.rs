//! The columns that matter in a delivery note or a count sheet, and the questions about them.

use pygmy_client::api::ImportColumn;

use super::{
    Purpose,
    shopify::{self, Shopify},
};
use crate::{
    Refusal,
    advice::{likeliest, quoted},
    examples::Examples,
    folded,
    map::{Map, Target},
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
const LOCATION_NAMES: &str = "location locationname stocklocation warehouse branch store outlet \
                              lagerort standort filiale emplacement entrepot ubicacion almacen \
                              locatie magazijn";
const SAFETY_NAMES: &str = "safety safetystock sicherheitsbestand";
/// The columns of Pygmy's export of the stock, except for `on_hand`.
const EXPORTED: &str = "item sku title location pooled unbooked safetystock";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Sku,
    Quantity,
    Location,
}

impl Field {
    const ALL: [Self; 3] = [Self::Sku, Self::Quantity, Self::Location];
    const NEEDED: [Self; 2] = [Self::Sku, Self::Quantity];

    fn name(self) -> &'static str {
        ["sku", "quantity", "location"][self as usize]
    }
}

impl Target for Field {
    fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|field| field.name() == name)
    }

    fn names() -> Vec<&'static str> {
        Self::ALL.map(Self::name).into()
    }
}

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

/// The names of the columns, and what decides on them.
pub(super) struct Header<'a> {
    pub(super) names: Vec<String>,
    pub(super) purpose: Purpose,
    pub(super) map: &'a Map<Field>,
    pub(super) reads_locations: bool,
    pub(super) shopify: Option<Shopify>,
}

/// The place of a column, or the places between which the user must choose.
type Choice = Result<usize, Vec<usize>>;

impl Header<'_> {
    /// The places of the SKU and of the quantity. Examples can only add doubts.
    pub(super) fn places(&self, examples: &Examples) -> Result<[usize; 2], Refusal> {
        let choices = Field::NEEDED.map(|field| self.choose(field, examples));
        let names: Vec<_> = self.names.iter().map(|name| folded(name)).collect();
        let missing = self.map.missing(&names).map(|name| {
            format!("The file does not have the column {:?}; remove it from the map.", short(name))
        });
        let mut questions: Vec<_> = missing.collect();
        let rivals = self.choose(Field::Location, examples).err().unwrap_or_default();
        if self.reads_locations && !rivals.is_empty() {
            questions.push(self.ask(Field::Location, &rivals, examples));
        }
        if self.shopify.is_some() && self.purpose == Purpose::Count && choices[1].is_err() {
            questions.push(shopify::NEEDS_ALL_STATES.to_owned());
        }
        if let ([Ok(sku), Ok(quantity)], true) = (&choices, questions.is_empty()) {
            return Ok([*sku, *quantity]);
        }
        for (field, choice) in Field::NEEDED.into_iter().zip(&choices) {
            questions.extend(choice.as_ref().err().map(|places| self.ask(field, places, examples)));
        }
        let columns = self.reported(choices.map(Result::ok));
        Err(Refusal { columns, ..Refusal::malformed(questions.join(" ")) })
    }

    /// The place of the location, also if it is left out.
    pub(super) fn location(&self) -> Option<usize> {
        self.choose(Field::Location, &Examples::default()).ok()
    }

    pub(super) fn is_own_export(&self) -> bool {
        EXPORTED.split(' ').all(|own| self.names.iter().any(|name| folded(name) == own))
    }

    pub(super) fn reported(&self, [sku, units]: [Option<usize>; 2]) -> Vec<ImportColumn> {
        let places = [sku, units, self.location().filter(|_| self.reads_locations)];
        let report = |(at, name): (usize, &String)| {
            let mut column = ImportColumn::default();
            let field = Field::ALL.into_iter().find(|field| places[*field as usize] == Some(at));
            (column.name, column.field) = (name.clone(), field.map(|it| it.name().to_owned()));
            column
        };
        self.names.iter().enumerate().map(report).collect()
    }

    /// The places of the columns that fit, and that the map does not name.
    fn open(&self, fits: impl Fn(usize, &str) -> bool) -> Vec<usize> {
        let open = (0..).zip(&self.names).filter(|(_, name)| self.map.get(name).is_none());
        open.filter(|(at, name)| fits(*at, name)).map(|(at, _)| at).collect()
    }

    fn choose(&self, field: Field, examples: &Examples) -> Choice {
        let is_mapped = |at: &usize| self.map.get(&self.names[*at]) == Some(Some(field));
        let mapped = only((0..self.names.len()).filter(is_mapped).collect());
        mapped.unwrap_or_else(|| match field {
            Field::Sku => self.choose_sku(examples),
            Field::Quantity => self.choose_quantity(examples),
            Field::Location => only(self.open(|_, name| is_in(LOCATION_NAMES, &folded(name))))
                .unwrap_or(Err(Vec::new())),
        })
    }

    fn choose_sku(&self, examples: &Examples) -> Choice {
        let named = only(skus::best_named(self.open(|_, _| true), |at| &self.names[at]));
        let numbers_lines = |at: &usize| skus::numbers_lines(&self.names[*at], examples.of(*at));
        named.filter(|choice| !choice.as_ref().is_ok_and(numbers_lines)).unwrap_or_else(|| {
            let mut places = self.open(|_, name| Units::of(name).is_none());
            places.sort_by_key(|at| likeliest(&[&self.names[*at]], SKU_PARTS).is_none());
            Err(places)
        })
    }

    fn choose_quantity(&self, examples: &Examples) -> Choice {
        let is_count = self.purpose == Purpose::Count;
        let alone: &[Units] =
            if is_count { &[Units::Plain, Units::OnHand] } else { &[Units::Plain] };
        let certain = self.open(|_, name| match self.purpose {
            Purpose::Delivery | Purpose::Transfer => Units::of(name) == Some(Units::Delivered),
            Purpose::Count => Units::of(name) == Some(Units::Counted),
            Purpose::Safety => is_in(SAFETY_NAMES, &folded(name)),
        });
        let current =
            self.open(|_, name| is_count && self.shopify.is_some() && shopify::is_current(name));
        if let Some(choice) = only(certain).or(only(current)) {
            return choice;
        }
        let is_own_export = self.is_own_export();
        let is_other = |name: &str| {
            let is_pack = likeliest(&[name], "packsize casesize").is_some();
            skus::is_sku(name)
                || is_own_export && is_in(EXPORTED, &folded(name))
                || self.reads_locations && is_in(LOCATION_NAMES, &folded(name))
                || is_in("id no nr pos line row", &folded(name))
                || likeliest(&[name], NO_UNITS).is_some() && !is_pack
        };
        let named = self.open(|_, name| Units::of(name).is_some() && !is_other(name));
        let is_whole = |value: &String| value.bytes().all(|byte| byte.is_ascii_digit());
        let has_numbers = |at| examples.of(at).iter().map(is_whole).min() == Some(true);
        let unknown =
            self.open(|at, name| has_numbers(at) && !named.contains(&at) && !is_other(name));
        // A count may stand beside the figure of the books under any name, such as `Anna`.
        let has_rival = is_count && !unknown.is_empty();
        let suffices = |at: usize| Units::of(&self.names[at]).is_some_and(|it| alone.contains(&it));
        match named[..] {
            [at] if suffices(at) && !has_rival => Ok(at),
            _ => Err([named, unknown].concat()),
        }
    }

    fn ask(&self, field: Field, places: &[usize], examples: &Examples) -> String {
        let what = match (field, self.purpose) {
            (Field::Sku, _) => "the SKUs of this store",
            (Field::Quantity, Purpose::Delivery) => "the single units that were delivered",
            (Field::Quantity, Purpose::Count) => "the single units that were counted on the shelf",
            (Field::Quantity, Purpose::Transfer) => "the single units to move",
            (Field::Quantity, Purpose::Safety) => "the safety stocks",
            (Field::Location, _) => "the locations of this store",
        };
        let field = field.name();
        let offer = |at: &usize| {
            let (name, shown) = (&self.names[*at], examples.show(*at, &self.names[*at]));
            match self.names.iter().filter(|other| folded(other) == folded(name)).count() {
                1 => format!(" If it is {shown}, add map={}.", quoted(&format!("{name}={field}"))),
                _ => format!(" If it is {shown}, give that column a name of its own."),
            }
        };
        match places.iter().take(CHOICES_MAX).map(offer).collect::<String>().as_str() {
            "" => format!("No column has {what}. Add one with the name {field}."),
            offers => format!("It is unclear which one column has {what}.{offers}"),
        }
    }
}

/// `None` without any place.
fn only(places: Vec<usize>) -> Option<Choice> {
    match places[..] {
        [] => None,
        [at] => Some(Ok(at)),
        _ => Some(Err(places)),
    }
}
