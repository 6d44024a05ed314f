//! The refusal of an unclear header: all of its questions, and the maps that answer them.
//!
//! The guesses about texts are joined in one `map`. Money and units are never guessed, because the
//! advice gets pasted: their questions show values, and a `map` for each possible answer.
//!
//! An answer can raise another question. So the header is read again with the answers so far, until
//! it is clear, or has only questions that no guess answers.

use pygmy_client::api::{self, IMPORT_MAP_BYTES_MAX};

use super::map::{Map, Target};
use crate::short;

/// The most times that a header is read with further answers.
const ROUNDS_MAX: usize = 6;
const QUESTIONS_MAX: usize = 30;
/// The most columns that are offered for one field.
pub(crate) const CHOICES_MAX: usize = 6;

/// Something unclear in a header.
pub(crate) struct Question {
    text: String,
    /// The likeliest answer: columns with the names of their fields. Empty if there is no guess.
    guesses: Vec<(String, &'static str)>,
    /// Whether the user must choose, so that the answer only serves to find further questions.
    is_choice: bool,
    /// The parts of the text that a page replaces with controls.
    pub(crate) advice: Vec<api::Advice>,
}

impl From<String> for Question {
    fn from(text: String) -> Self {
        Self::new(text)
    }
}

impl Question {
    /// A question that only the user can answer.
    pub(crate) fn new(text: String) -> Self {
        Self { text, guesses: Vec::new(), is_choice: false, advice: Vec::new() }
    }

    /// A question whose text has the maps of all answers.
    pub(crate) fn choice(text: String) -> Self {
        Self { is_choice: true, ..Self::new(text) }
    }

    /// Adds a column to the answer. An empty field leaves it out.
    pub(crate) fn guess(mut self, column: &str, field: &'static str) -> Self {
        self.guesses.push((column.to_owned(), field));
        self
    }

    /// Appends sentences, which begin with a space, and names them.
    pub(crate) fn advise(mut self, code: &str, text: &str) -> Self {
        self.text += text;
        self.advice.push(api::Advice::new(code, text.trim_start()));
        self
    }

    /// Appends sentences, which begin with a space.
    pub(crate) fn add(mut self, text: &str) -> Self {
        self.text += text;
        self
    }

    /// Appends one of the possible answers, which a page shows as a button.
    pub(crate) fn answer(self, condition: &str, map: &str) -> Self {
        self.advise("answer", &format!(" If {condition}, add map={}.", quoted(map)))
    }

    pub(crate) fn has_guess(&self) -> bool {
        !self.guesses.is_empty()
    }

    pub(super) fn not_in_file(column: &str) -> Self {
        let column = short(column);
        Self::new(format!("The file does not have the column {column:?}; remove it from the map."))
    }

    /// Two columns have one field, and the first keeps it.
    pub(crate) fn twice(first: &str, other: &str, field: &str) -> Self {
        let [one, two] = [first, other].map(short);
        match first == other {
            true => Self::new(format!("Two columns are named {one:?}; rename or remove one.")),
            false => {
                Self::new(format!("{one:?} and {two:?} are both the {field}.")).guess(other, "")
            }
        }
    }
}

/// The questions about a header, with their likeliest answers.
pub(crate) struct Advice<T> {
    texts: Vec<String>,
    pub(crate) pairs: Vec<(String, &'static str)>,
    /// The client's map with these answers.
    pub(crate) map: Map<T>,
}

impl<T: Target> Advice<T> {
    /// Begins with the `questions` that the header has with `map`. `ask` gives those of another.
    pub(crate) fn new(
        mut questions: Vec<Question>,
        map: &Map<T>,
        ask: impl Fn(&Map<T>) -> Vec<Question>,
    ) -> Self {
        let mut advice = Self { texts: Vec::new(), pairs: Vec::new(), map: map.clone() };
        let mut bytes = 0;
        for _ in 0..ROUNDS_MAX {
            let before = bytes;
            for Question { text, guesses, is_choice, .. } in questions {
                if advice.texts.contains(&text) || advice.texts.len() == QUESTIONS_MAX {
                    continue;
                }
                advice.texts.push(text);
                for (column, field) in guesses {
                    bytes += column.len() + field.len() + 2;
                    if bytes <= IMPORT_MAP_BYTES_MAX {
                        advice.map.push(&column, T::parse(field));
                        advice.pairs.retain(|(other, _)| *other != column);
                        advice.pairs.extend((!is_choice).then_some((column, field)));
                    }
                }
            }
            if bytes == before || bytes > IMPORT_MAP_BYTES_MAX {
                break;
            }
            questions = ask(&advice.map);
        }
        advice
    }

    /// The questions and the guesses, with `separator` between them. `parameter`: what stands
    /// before a map.
    pub(crate) fn message(mut self, separator: &str, parameter: &str) -> String {
        let pairs: Vec<_> = self.pairs.iter().map(|(name, to)| format!("{name}={to}")).collect();
        self.texts.extend((!pairs.is_empty()).then(|| {
            let map = quoted(&pairs.join(","));
            format!("Check and add {parameter}{map}; an empty field leaves a column out.")
        }));
        self.texts.join(separator)
    }
}

/// A map as one argument for a shell.
pub(crate) fn quoted(map: &str) -> String {
    format!("'{}'", map.replace('\'', "'\\''"))
}
