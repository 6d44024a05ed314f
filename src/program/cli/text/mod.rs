//! Amounts, tables and the text of other people, as all subcommands read and show them.

pub(super) mod amounts;
pub(super) mod layout;
pub(super) mod printable;
pub(super) mod show;
