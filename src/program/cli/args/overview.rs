//! The list of commands in `pygmy help`, grouped by job. clap has no headings for subcommands.

use std::fmt::Write;

use clap::{Subcommand, builder::Styles};

use super::Command;

/// Each heading, and its commands.
const GROUPS: [(&str, &str); 11] = [
    ("Try it on this machine", "up status kill start down shop"),
    ("Items", "items item search lookup topics create-item put-item patch-item delete-item prices"),
    ("Stock", "stock receive count ledger location transfer safety-stock minimum losses"),
    ("Orders", "buy order-batch orders order edit-order patch-order ship unship prepare channels"),
    ("Refunds and books", "cancel return refund journal sales"),
    ("Reservations", "reserve replace-lines confirm extend release reservations reservation"),
    ("Personal data", "erase-customer erase-order purge"),
    ("Files and changes", "import import-orders load restore-prices export changes"),
    ("Run a cluster", "serve facade relay cluster policy maintenance certs token"),
    ("Check and back up", "wait verify backup restore bench"),
    ("Documentation", "completions manual help"),
];

/// The template of the program's help.
pub(super) fn template() -> String {
    let commands = Command::augment_subcommands(clap::Command::new("pygmy"));
    let width = commands.get_subcommands().map(|command| command.get_name().len()).max();
    let (width, styles) = (width.unwrap_or_default(), Styles::default());
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "\n{header}{heading}:{header:#}");
        for name in names.split(' ') {
            // clap adds `help` later.
            let about = commands.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map_or("Show the help of a command".to_owned(), ToString::to_string);
            let _ = writeln!(text, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    text + &format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}")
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
    fn help_lists_each_command_once() {
        let mut program = Cli::command();
        let help = program.render_help().to_string();
        let mut listed: Vec<_> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        let mut all: Vec<_> = program.get_subcommands().map(clap::Command::get_name).collect();
        listed.sort_unstable();
        all.sort_unstable();
        assert_eq!(listed, all);
        assert!(help.contains("\n\nStock:\n  stock           Change the stock of"), "{help}");
        assert!(help.contains("--version") && help.contains("Exit codes:"), "{help}");
        assert!(help.lines().all(|line| line.len() <= 100), "{help}");
    }
}
