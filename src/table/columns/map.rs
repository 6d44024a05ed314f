//! The parameter `map`: the fields of columns, as the client decides them.

use super::{NAME_CHARS_MAX, folded};
use crate::fields::{COLUMNS, Field};

/// The names of columns as the client maps them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ColumnMap(Vec<Mapping>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Mapping {
    column: String,
    /// The name as [`folded`] returns it.
    folded: String,
    /// `None`: the column is left out.
    field: Option<Field>,
}

impl ColumnMap {
    /// Parses pairs such as `Artikel=title,Notes=`, separated by commas. A column without a field
    /// is left out. The name of a column may contain commas and equal signs.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut pairs = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let ends = rest.match_indices('=').find_map(|(at, _)| {
                let value = &rest[at + 1..];
                let (field, after) = value.split_once(',').unwrap_or((value, ""));
                let field = match field.trim() {
                    "" => None,
                    field => Some(Field::parse(field)?),
                };
                Some((&rest[..at], field, after))
            });
            let Some((column, field, after)) = ends else {
                let names: Vec<_> = COLUMNS.iter().map(|column| column.name).collect();
                return Err(format!(
                    "{rest:?} does not name a field; write COLUMN=FIELD, where FIELD is one of {}, \
                     or empty to leave the column out",
                    names.join(", ")
                ));
            };
            let column = column.trim().to_owned();
            pairs.push(Mapping { folded: folded(&column), column, field });
            rest = after;
        }
        Ok(Self(pairs))
    }

    /// What the client says about a column. `None`: nothing.
    pub(super) fn get(&self, name: &str) -> Option<Option<Field>> {
        let exact = self.0.iter().find(|mapping| mapping.column == name);
        let similar = || {
            let name = folded(name);
            self.0.iter().find(|mapping| mapping.folded == name)
        };
        exact.or_else(similar).map(|mapping| mapping.field)
    }

    /// The first mapped column that is not among these folded names.
    pub(super) fn missing(&self, names: &[String]) -> Option<&str> {
        let missing = self.0.iter().find(|mapping| !names.contains(&mapping.folded));
        missing.map(|mapping| mapping.column.as_str())
    }
}

/// The `map` that gives each column this field, quoted for a shell. The command line turns it into
/// its flag.
pub(super) fn advice<'a>(columns: impl IntoIterator<Item = &'a str>, field: &str) -> String {
    let pair = |name: &str| {
        let name: String = name.chars().take(NAME_CHARS_MAX).collect();
        format!("{}={field}", name.replace('\'', "'\\''"))
    };
    let pairs: Vec<String> = columns.into_iter().take(crate::NAMES_MAX).map(pair).collect();
    format!("map='{}'", pairs.join(","))
}
