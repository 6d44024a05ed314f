//! The parameter `map`: the fields of columns, as the client decides them.

use crate::{cells::Cell, folded};

/// In a map, `(none)=topic` says that a table without topics is a catalog, `(none)=sku` that no
/// column has the SKUs, and `(none)=quantity` that each row is one unit.
pub(crate) const NO_COLUMN: &str = "(none)";

/// What a column can be mapped to.
pub(crate) trait Target: Copy + PartialEq {
    fn parse(name: &str) -> Option<Self>;

    /// The name that [`Target::parse`] accepts for it.
    fn map_name(self) -> String;

    /// All of those names, for a message.
    fn map_names() -> Vec<&'static str>;

    /// Whether a header would have a column with this name.
    fn is_known(name: &str, map: &Map<Self>) -> bool;
}

/// The names of columns as the client maps them. Of two pairs for a column the later one counts, so
/// that advice can be appended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Map<T>(Vec<Mapping<T>>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Mapping<T> {
    column: String,
    /// The name as [`folded`] returns it.
    folded: String,
    /// `None`: the column is left out.
    field: Option<T>,
}

impl<T> Default for Map<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Target> Map<T> {
    /// Parses pairs such as `Artikel=title,Notes=`, separated by commas. A column without a field
    /// is left out. The name of a column may contain commas and equal signs.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let (mut map, mut rest) = (Self::default(), text);
        while !rest.trim_matches([',', ' ']).is_empty() {
            let ends = rest.match_indices('=').find_map(|(at, _)| {
                let value = &rest[at + 1..];
                let (field, after) = value.split_once(',').unwrap_or((value, ""));
                let field = match field.trim() {
                    "" => None,
                    field => Some(T::parse(field)?),
                };
                Some((&rest[..at], field, after))
            });
            let Some((column, field, after)) = ends else {
                return Err(format!(
                    "{rest:?} does not name a field; write COLUMN=FIELD, where FIELD is one of {}, \
                     or empty to leave the column out",
                    T::map_names().join(", ")
                ));
            };
            map.push(column, field);
            rest = after;
        }
        Ok(map)
    }

    pub(super) fn push(&mut self, column: &str, field: Option<T>) {
        let column = column.trim().to_owned();
        self.0.push(Mapping { folded: folded(&column), column, field });
    }

    /// What the client says about a column with exactly this name. `None`: nothing.
    fn get_exact(&self, name: &str) -> Option<Option<T>> {
        self.0.iter().rfind(|mapping| mapping.column == name).map(|mapping| mapping.field)
    }

    /// What the client says about a column, in any spelling.
    pub(crate) fn get(&self, name: &str) -> Option<Option<T>> {
        self.get_exact(name.trim()).or_else(|| {
            let name = folded(name);
            self.0.iter().rfind(|mapping| mapping.folded == name).map(|mapping| mapping.field)
        })
    }

    /// Whether it gives this field to [`NO_COLUMN`].
    pub(crate) fn has_no_column_for(&self, field: T) -> bool {
        self.0.iter().any(|mapping| mapping.column == NO_COLUMN && mapping.field == Some(field))
    }

    /// The number of known names in a row, by which the header is found.
    pub(crate) fn count_known(&self, cells: &[Cell<'_>]) -> usize {
        cells.iter().filter(|cell| T::is_known(cell.text.trim(), self)).count()
    }

    /// The mapped columns that are not among these folded names.
    pub(super) fn missing(&self, names: &[String]) -> impl Iterator<Item = &str> {
        let missing = self.0.iter().filter(|mapping| !names.contains(&mapping.folded));
        missing.map(|mapping| mapping.column.as_str()).filter(|name| *name != NO_COLUMN)
    }
}
