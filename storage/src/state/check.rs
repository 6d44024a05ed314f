//! The result of a check that derives data a second time.

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The name of the check.
    pub name: &'static str,
    /// The number of checked objects.
    pub counted: String,
    /// The first mismatches.
    pub mismatches: Vec<String>,
}

/// The most mismatches that a check reports.
const MISMATCHES_MAX: usize = 10;

#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) mismatches: Vec<String>,
}

impl Findings {
    pub(crate) fn expect(&mut self, holds: bool, reported: impl FnOnce() -> String) {
        if !holds && self.mismatches.len() < MISMATCHES_MAX {
            self.mismatches.push(reported());
        }
    }

    pub(crate) fn into_check(self, name: &'static str, counted: String) -> Check {
        Check { name, counted, mismatches: self.mismatches }
    }
}
