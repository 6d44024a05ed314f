//! Puts flags in place of the JSON fields that a message of the store names.

use super::Command;

/// A field, and the argument that sets it.
type Name = (&'static str, &'static str);

const OF_FACTS: [Name; 8] = [
    ("reference", "--reference"),
    ("unique_reference", "--unique-reference"),
    ("happened_at", "--happened-at"),
    ("channel", "--channel"),
    ("already_sold", "--already-sold"),
    ("handed_over", "--handed-over"),
    ("location", "--location"),
    ("tax_cents", "--tax"),
];

/// The names of one command.
pub(in crate::cli) struct FlagNames(Vec<Name>);

impl FlagNames {
    pub(in crate::cli) fn of(command: &Command) -> Self {
        let own: &[Name] = match command {
            Command::Cancel(_) | Command::Return(_) => &[("refund_cents", "--refund")],
            Command::Refund(_) => &[("refund_cents", "AMOUNT")],
            Command::Token(_) => &[("scopes", "--scope")],
            Command::Transfer(_) => &[
                ("from", "--from"),
                ("to", "--to"),
                ("already_moved", "--already-moved"),
                ("replace", "--replace"),
            ],
            Command::Receive(_) => {
                &[("replace", "--replace"), ("undo", "--undo"), ("expected", "--expected")]
            }
            Command::Count(_) => &[("part", "--part"), ("finish", "--finish")],
            Command::Stock(_) => &[
                ("delta", "--delta"),
                ("set", "--set"),
                ("reason", "--reason"),
                ("undo", "--undo"),
                ("note", "--note"),
            ],
            Command::Buy(_)
            | Command::SafetyStock(_)
            | Command::Minimum(_)
            | Command::Reserve(_)
            | Command::Ship(_)
            | Command::Orders(_)
            | Command::Reservations(_) => &[],
            // The fields of a batch, for example, are in a file of the user.
            _ => return Self(Vec::new()),
        };
        Self([own, &OF_FACTS].concat())
    }

    /// Replaces each field that is in backticks, or is a whole JSON pointer.
    pub(in crate::cli) fn apply(&self, message: &str) -> String {
        let replace = |word: &str| {
            let bare = word.trim_end_matches(['.', ',', ':', ' ', '\n']);
            let field =
                bare.strip_prefix('/').or_else(|| bare.strip_prefix('`')?.strip_suffix('`'));
            match self.0.iter().find(|(name, _)| Some(*name) == field) {
                Some((_, flag)) => word.replace(bare, flag),
                None => word.to_owned(),
            }
        };
        message.split_inclusive([' ', '\n']).map(replace).collect()
    }
}
