//! Helps a user to find a command: lists all of them, or names the one that is meant by a noun and
//! a verb, as in `pygmy order list`.

use std::ffi::OsString;

use clap::{
    CommandFactory, Parser,
    error::{ContextKind, ContextValue},
};

use super::{Cli, overview};

/// Each noun, with its commands for the rows of [`VERBS`].
const NOUNS: [(&str, [&str; 5]); 4] = [
    ("item", ["items", "item", "create-item", "patch-item", "delete-item"]),
    ("product", ["items", "item", "create-item", "patch-item", "delete-item"]),
    ("order", ["orders", "order", "buy", "patch-order", "cancel"]),
    ("reservation", ["reservations", "reservation", "reserve", "replace-lines", "release"]),
];
const VERBS: [&[&str]; 5] = [
    &["list", "ls"],
    &["show", "get"],
    &["create", "add", "new"],
    &["update", "set", "edit"],
    &["delete", "remove", "rm"],
];

impl Cli {
    /// Parses the command line of this process, or exits as [`Parser::parse`] does.
    pub fn parse_with_tips() -> Self {
        parse(&Vec::from_iter(std::env::args_os())).unwrap_or_else(|error| error.exit())
    }
}

fn parse(line: &[OsString]) -> Result<Cli, clap::Error> {
    let word = |at: usize| line.get(at)?.to_str();
    // clap's own subcommand `help` takes no flags.
    if let (Some("help" | "--help" | "-h"), Some("--all"), None) = (word(1), word(2), word(3)) {
        Cli::command().help_template(overview::all()).try_get_matches_from(["pygmy", "--help"])?;
    }
    Cli::try_parse_from(line).map_err(|mut error| {
        if let (Some(first), Some(second)) = (word(1), word(2))
            && let Some(name) = meant(first, second).or_else(|| meant(second, first))
        {
            let tip = format!("the command for that is 'pygmy {name}'; see 'pygmy help {name}'");
            error.remove(ContextKind::SuggestedSubcommand);
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
        }
        error
    })
}

fn meant(noun: &str, verb: &str) -> Option<String> {
    let noun = noun.strip_suffix('s').unwrap_or(noun);
    let (_, commands) = NOUNS.iter().find(|(known, _)| *known == noun)?;
    let usual = VERBS.iter().position(|row| row.contains(&verb)).map(|row| commands[row]);
    let program = Cli::command();
    let names = [format!("{verb}-{}", commands[1]), usual.unwrap_or(verb).to_owned()];
    names.into_iter().find(|name| program.find_subcommand(name).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_of(line: &str) -> String {
        parse(&Vec::from_iter(line.split(' ').map(OsString::from))).unwrap_err().to_string()
    }

    #[test]
    fn guess_names_the_command() {
        for (line, name) in [
            ("pygmy order list", "orders"),
            ("pygmy orders list", "orders"),
            ("pygmy list products", "items"),
            ("pygmy order create 5", "buy"),
            ("pygmy order cancel 1", "cancel"),
            ("pygmy order edit 1", "edit-order"),
            ("pygmy item delete 5", "delete-item"),
            ("pygmy reservation confirm 1", "confirm"),
        ] {
            let error = error_of(line);
            assert!(error.contains(&format!("is 'pygmy {name}';")), "{line}: {error}");
            assert_eq!(error.matches("tip:").count(), 1, "{line}: {error}");
        }
        assert!(!error_of("pygmy order first").contains("the command for that"));
    }

    #[test]
    fn each_advised_command_exists() {
        let program = Cli::command();
        for name in NOUNS.iter().flat_map(|(_, commands)| commands) {
            assert!(program.find_subcommand(name).is_some(), "{name}");
        }
    }
}
