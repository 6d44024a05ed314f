//! The lists of commands in `pygmy help`, grouped by job. clap has no headings for subcommands.

use std::fmt::Write;

use clap::{Subcommand, builder::Styles};

use super::Command;

/// A heading, and its commands.
type Group = (&'static str, &'static str);

const DAILY: [Group; 4] = [
    ("Try it on this machine", "up down"),
    ("Items and stock", "items import receive count transfer stock"),
    ("Sales", "orders sales channels"),
    ("Run a store", "cluster token backup"),
];

const ALL: [Group; 12] = [
    ("Try it on this machine", "up status kill start down"),
    ("Items", "items item topics create-item put-item patch-item delete-item prices"),
    ("Stock", "stock receive count ledger location transfer safety-stock minimum losses"),
    ("Sales of all channels", "orders order sales channels"),
    (
        "Orders whose money Pygmy keeps",
        "buy order-batch edit-order patch-order ship unship cancel return refund journal prepare",
    ),
    ("Reservations", "reserve replace-lines confirm extend release reservations reservation"),
    ("Personal data", "erase-customer erase-order purge"),
    ("Files and changes", "import import-orders restore-prices export changes"),
    ("Run a cluster", "serve facade relay cluster policy maintenance certs token"),
    ("Check and back up", "wait verify backup restore bench"),
    ("The book store of the legacy API", "shop search lookup load"),
    ("Documentation", "completions manual help"),
];

const MORE: &str = "
`pygmy help --all` lists all commands, and `pygmy help COMMAND` has options and examples.
";

/// The template of `pygmy help`.
pub(super) fn daily() -> String {
    template(&DAILY, MORE)
}

/// The template of `pygmy help --all`.
pub(super) fn all() -> String {
    template(&ALL, "")
}

fn template(groups: &[Group], footer: &str) -> String {
    let commands = Command::augment_subcommands(clap::Command::new("pygmy"));
    let width = groups.iter().flat_map(|(_, names)| names.split(' ')).map(str::len).max();
    let (width, styles) = (width.unwrap_or_default(), Styles::default());
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in groups {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "\n{header}{heading}:{header:#}");
        for name in names.split(' ') {
            // clap adds `help` later.
            let about = commands.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map_or("Show the help of a command".to_owned(), ToString::to_string);
            let _ = writeln!(text, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    text + &format!("{footer}\n{header}Options:{header:#}\n{{options}}{{after-help}}")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn help_lists_connection_flags_apart() {
        let help = Cli::command().find_subcommand_mut("buy").unwrap().render_help().to_string();
        let (own, connection) = help.split_once("\nConnection:\n").unwrap();
        for flag in ["--url <", "--token-file <", "--ca-file <", "--timeout <"] {
            assert!(connection.contains(flag) && !own.contains(flag), "{flag}: {help}");
        }
        assert!(own.contains("--json"), "{help}");
    }

    #[test]
    fn daily_commands_exist() {
        let program = Cli::command();
        for name in DAILY.iter().flat_map(|(_, names)| names.split(' ')) {
            assert!(program.find_subcommand(name).is_some(), "{name}");
        }
    }

    #[test]
    fn whole_help_lists_each_command_once() {
        let mut program = Cli::command().help_template(all());
        let help = program.render_help().to_string();
        let mut listed: Vec<_> = ALL.iter().flat_map(|(_, names)| names.split(' ')).collect();
        let mut all: Vec<_> = program.get_subcommands().map(clap::Command::get_name).collect();
        listed.sort_unstable();
        all.sort_unstable();
        assert_eq!(listed, all);
        assert!(help.contains("\n\nStock:\n  stock           Change the stock of"), "{help}");
        assert!(help.contains("--version") && help.contains("Exit codes:"), "{help}");
        assert!(help.lines().all(|line| line.len() <= 100), "{help}");
    }
}
