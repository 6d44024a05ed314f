//! Quantities that may count packs: the columns that show it, and the size in a cell.

use super::{
    header::{Columns, Field, StockColumn},
    locations::UnitsColumn,
};
use crate::{
    chooser::{Question, leave_out},
    folded,
    names::is_in,
    quantities::{self, Units},
};

/// The names of a column that says what the quantity counts, and the words there for several units.
const MEASURE_NAMES: &str = "uom unit unitofmeasure einheit mengeneinheit";
const PACK_WORDS: &str = "case* cs box* carton* ctn pack* pk karton* doz*";
/// Parts of the name of a column that counts packs, and parts that give it another meaning.
const PACKS_PARTS: &str = "case carton ctn box karton colis colli caja packs";
const NO_PACKS_PARTS: &str = "per size price cost weight code no nr number id upc ean gtin";
/// The words beside the size of a pack, as in `6 pk` and `Case of 12`.
const SIZE_WORDS: &str = "of er pc pcs pk ct ea st stk stuck units pack case cs box carton ctn";

/// The units of a pack that is written like `12/16 oz`, `6 x 330ml`, `6 pk` or `Case of 12`.
/// `None` for a content such as `500 g`, and for `4/6/12 oz`, which can mean 4 or 24.
pub(super) fn written_size(text: &str) -> Option<u64> {
    let text = text.to_lowercase();
    let is_times = |c| matches!(c, '/' | 'x' | '×' | '*');
    let is_digit = |c: char| c.is_ascii_digit();
    if let Some((size, content)) = text.split_once(is_times)
        && let Ok(size) = size.trim().parse()
    {
        let mut further = content.split(is_times).skip(1);
        return (!further.any(|rest| rest.trim_start().starts_with(is_digit))).then_some(size);
    }
    let (before, rest) = text.split_at(text.find(is_digit)?);
    let (size, after) = rest.split_at(rest.find(|c| !is_digit(c)).unwrap_or(rest.len()));
    let mut words = [before, after].into_iter().flat_map(str::split_whitespace);
    words.all(|word| is_in(SIZE_WORDS, &folded(word))).then(|| size.parse().ok())?
}

impl StockColumn {
    /// Whether its name is like `Delivered cases`.
    fn counts_packs(&self) -> bool {
        self.has_part(PACKS_PARTS)
            && !self.has_part(NO_PACKS_PARTS)
            && !self.is(Field::Pack.names().doubtful)
    }
}

impl Columns<'_> {
    /// A column that has the sizes of packs by its name and its values.
    pub(super) fn pack_size(&self) -> Option<&StockColumn> {
        let sizes = self.unmapped(|it| it.is(Field::Pack.names().doubtful));
        let has_packs = |column: &&StockColumn| {
            self.sample(column).iter().any(|text| self.size_in(text).is_some_and(|size| size > 1))
        };
        sizes.into_iter().find(has_packs)
    }

    fn size_in(&self, text: &str) -> Option<u64> {
        self.whole(text).or_else(|| written_size(text))
    }

    /// Beside the size of a pack, a quantity can mean packs or single units.
    pub(super) fn ask_about_packs(&self, units: &[UnitsColumn]) -> Option<Question> {
        if !self.with(Field::Pack).is_empty() {
            return None;
        }
        if let Some(pack) = self.pack_size() {
            let text = format!("It is unclear what {} counts.", self.all[units.first()?.0].shown());
            let question = Question::new(text).answer("it is single units", &leave_out(&[pack]));
            let condition = format!("it is packs of {}", pack.shown());
            return Some(question.answer(&condition, &format!("{}=pack", pack.name)));
        }
        let is_pack = |value: &String| is_in(PACK_WORDS, &folded(value));
        let measures = self.unmapped(|it| it.is(MEASURE_NAMES));
        let measure = measures.iter().find(|it| it.values.first.iter().any(is_pack))?;
        let text = format!("By {}, a quantity may count packs.", measure.shown());
        let question = Question::new(text)
            .answer("it counts the items of your catalog", &leave_out(&[measure]));
        Some(question.add(" Otherwise add a column Pack size to the file."))
    }

    /// A row can have full cases in one column, and in another the units that fill no case.
    pub(super) fn ask_about_loose_units(&self, chosen: &StockColumn) -> Option<Question> {
        if !self.with(Field::Packs).is_empty() {
            return None;
        }
        let size = self.with(Field::Pack).first().copied().or_else(|| self.pack_size());
        let is_other = |it: &StockColumn| {
            let is_of_fact = self.options.is_order || !quantities::may_be_ordered(&it.name);
            it != chosen && it.values.is_nonzero && is_of_fact
        };
        let is_single = |it: &StockColumn| it.units().is_some_and(|units| units != Units::Other);
        let pairs: Vec<_> = if chosen.counts_packs() {
            let loose = self.unmapped(|it| is_other(it) && is_single(it));
            loose.into_iter().map(|loose| (chosen, loose)).collect()
        } else {
            let packs = self.unmapped(|it| is_other(it) && it.counts_packs());
            packs.into_iter().map(|packs| (packs, chosen)).collect()
        };
        let (packs, loose) =
            pairs.into_iter().find(|(packs, loose)| self.has_loose_units(packs, loose, size))?;
        let other = if packs == chosen { loose } else { packs };
        let question = Question::new(format!(
            "A row may have full packs in {}, and further single units in {}.",
            packs.shown(),
            loose.shown()
        ));
        let both = format!("{}=packs,{}=quantity", packs.name, loose.name);
        let question = match size {
            Some(size) => question.answer("it has both", &format!("{both},{}=pack", size.name)),
            None => question.add(" If it has both, add a column Pack size to the file."),
        };
        let mut unused = vec![other];
        unused.extend(size.filter(|size| packs != chosen && !size.is_mapped));
        let condition = format!("{:?} alone has all goods", crate::short(&chosen.name));
        Some(question.answer(&condition, &leave_out(&unused)))
    }

    /// Whether a row has packs, and fewer single units than these packs would have.
    fn has_loose_units(
        &self,
        packs: &StockColumn,
        loose: &StockColumn,
        size: Option<&StockColumn>,
    ) -> bool {
        (0..self.sample_rows()).any(|row| {
            let count = |column| self.whole(&self.sample(column)[row]).unwrap_or(0);
            let (packs, loose) = (count(packs), count(loose));
            let size = size.and_then(|size| self.size_in(&self.sample(size)[row]));
            packs > 0 && loose != packs && loose < size.unwrap_or(packs)
        })
    }

    /// Full packs need their size, and one column for the single units.
    pub(super) fn ask_about_mapped_packs(&self, units: &[UnitsColumn]) -> Option<Question> {
        let packs = *self.with(Field::Packs).first()?;
        (self.with(Field::Pack).is_empty() || units.len() != 1).then(|| {
            Question::new(format!(
                "{} has full packs. Map the column with their size to pack, and the one with the \
                 further single units to quantity.",
                packs.shown()
            ))
        })
    }
}
