//! Collects all invalid values of a request, each with its place in the body.

use std::{fmt::Display, ops::RangeInclusive};

use pygmy_client::api::{
    FieldError, FieldLimit, METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, METADATA_KEY_BYTES_MAX,
    METADATA_VALUE_BYTES_MAX, Metadata, MetadataPatch, SKU_BYTES_MAX,
};
use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::model::barcode::FIELD_SEPARATOR;

// The store checks the result of a patch with limits of its own.
const _: () = assert!(
    METADATA_ENTRIES_MAX == pygmy_storage::model::METADATA_ENTRIES_MAX
        && METADATA_BYTES_MAX == pygmy_storage::model::METADATA_BYTES_MAX
);

/// The keys with which a scanner can end its text.
const FINAL_KEYS: [char; 3] = ['\r', '\n', '\t'];

/// Keeps a scanner's final key out of the text that the line of an order stores.
pub(super) fn drop_final_key(scan: &mut String) {
    scan.truncate(scan.trim_end_matches(FINAL_KEYS).len());
}

/// The invalid values found so far.
#[derive(Default)]
pub(super) struct Validator {
    errors: Vec<FieldError>,
    limits: Vec<FieldLimit>,
}

impl Validator {
    /// Records an error if the value is not valid. Pass `format_args!` for `pointer` and `detail`:
    /// they are formatted for an error only.
    pub(super) fn check(&mut self, is_valid: bool, pointer: impl Display, detail: impl Display) {
        if !is_valid {
            let (pointer, detail) = (pointer.to_string(), detail.to_string());
            self.errors.push(FieldError { pointer, detail });
        }
    }

    /// [`Self::check`] for a number, whose range the error then has as a field.
    pub(super) fn check_range(
        &mut self,
        number: u64,
        range: RangeInclusive<u64>,
        pointer: impl Display,
        detail: impl Display,
    ) {
        if !range.contains(&number) {
            self.limits.push(FieldLimit::new(pointer.to_string(), *range.start(), *range.end()));
            self.check(false, pointer, detail);
        }
    }

    /// Checks that a currency without hundredths comes with its decimals. They are not guessed,
    /// because some shops count such a currency in hundredths, too.
    pub(super) fn check_decimals_stated(
        &mut self,
        code: Option<&str>,
        decimals: Option<u8>,
        pointer: &str,
    ) {
        let Some(code) = code.filter(|_| decimals.is_none()) else { return };
        let usual = pygmy_table::usual_decimals(code);
        let detail = format_args!(
            "is missing, and {code} has {usual} decimals; state {usual}, or 2 if your amounts are \
             hundredths"
        );
        self.check(usual == pygmy_table::amount::DECIMALS_DEFAULT, pointer, detail);
    }

    /// Checks the length of a text and that it has no control characters.
    pub(super) fn check_text(&mut self, text: &str, min: usize, max: usize, pointer: impl Display) {
        let cause = match text.chars().find(|c| c.is_control()) {
            Some(control) => format!("has {control:?}"),
            None if (min..=max).contains(&text.len()) => return,
            None if text.is_empty() => "is empty".to_owned(),
            None => format!("has {} bytes", text.len()),
        };
        let detail =
            format_args!("must be {min} to {max} bytes without control characters, but {cause}");
        match (min..=max).contains(&text.len()) {
            true => self.check(false, pointer, detail),
            false => self.check_range(text.len() as u64, min as u64..=max as u64, pointer, detail),
        }
    }

    /// Checks the text by which a line names its item. A scanned GS1 label has separators, and a
    /// scanner ends its text with Enter or Tab. Both count as spaces.
    pub(super) fn check_scan(&mut self, text: &str, pointer: impl Display) {
        if !text.contains(char::is_control) {
            return self.check_text(text, 1, SKU_BYTES_MAX, pointer);
        }
        let scan = text.trim_end_matches(FINAL_KEYS);
        let spaced = scan.replace(FIELD_SEPARATOR, " ") + &" ".repeat(text.len() - scan.len());
        self.check_text(&spaced, 1, SKU_BYTES_MAX, pointer);
    }

    /// Checks metadata against its limits.
    pub(super) fn check_metadata(&mut self, metadata: &Metadata, pointer: impl Display) {
        let entries = metadata.iter().map(|(key, value)| (key.as_str(), Some(value.as_str())));
        self.check_entries(&entries.collect::<Vec<_>>(), METADATA_ENTRIES_MAX, pointer);
    }

    /// Checks a patch as far as this is possible without the metadata that it changes. It may
    /// replace all entries by others, so it has up to twice as many.
    pub(super) fn check_metadata_patch(&mut self, patch: &MetadataPatch, pointer: impl Display) {
        let entries = patch.iter().map(|(key, value)| (key.as_str(), value.as_deref()));
        self.check_entries(&entries.collect::<Vec<_>>(), 2 * METADATA_ENTRIES_MAX, pointer);
    }

    /// Checks entries of metadata, or removals of entries, which have no value.
    fn check_entries(
        &mut self,
        entries: &[(&str, Option<&str>)],
        entries_max: usize,
        pointer: impl Display,
    ) {
        let count = entries.len();
        let limit = format_args!("must have {entries_max} entries at most, not {count}");
        self.check(count <= entries_max, &pointer, limit);
        let set = entries.iter().filter_map(|&(key, value)| Some(key.len() + value?.len()));
        let bytes: usize = set.sum();
        let limit = format_args!("must have {METADATA_BYTES_MAX} bytes at most, not {bytes}");
        self.check(bytes <= METADATA_BYTES_MAX, &pointer, limit);
        let is_text =
            |text: &str, bytes_max| text.len() <= bytes_max && !text.chars().any(char::is_control);
        // With too many entries, a list of all errors could be as long as the body.
        for &(key, value) in entries.iter().take(entries_max) {
            self.check(
                !key.is_empty() && is_text(key, METADATA_KEY_BYTES_MAX),
                &pointer,
                format_args!(
                    "has the key {key:?}: keys are 1 to {METADATA_KEY_BYTES_MAX} bytes without \
                     control characters"
                ),
            );
            self.check(
                value.is_none_or(|value| is_text(value, METADATA_VALUE_BYTES_MAX)),
                format_args!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1")),
                format_args!(
                    "must be {METADATA_VALUE_BYTES_MAX} bytes at most without control characters"
                ),
            );
        }
    }

    /// Runs checks that call a list `lines`, for a list with another name.
    pub(super) fn with_lines_named<T>(
        &mut self,
        name: &str,
        check: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let (errors, limits, result) = (self.errors.len(), self.limits.len(), check(self));
        let errors = self.errors[errors..].iter_mut().map(|error| &mut error.pointer);
        for pointer in errors.chain(self.limits[limits..].iter_mut().map(|it| &mut it.pointer)) {
            *pointer = pointer.replacen("lines", name, 1);
        }
        result
    }

    /// The number of errors found so far.
    pub(super) fn error_count(&self) -> usize {
        self.errors.len()
    }

    /// The first error.
    pub(super) fn first_error(self) -> Option<FieldError> {
        self.errors.into_iter().next()
    }

    /// Returns an error that lists all invalid values, if there are any.
    pub(super) fn finish(self) -> Result<(), ApiError> {
        match self.errors.first() {
            None => Ok(()),
            Some(first) => {
                let place = if first.pointer.is_empty() { "The body" } else { &first.pointer };
                let detail = format!("{place} {}.", first.detail);
                Err(ApiError::new(Code::Invalid, detail).errors(self.errors).limits(self.limits))
            }
        }
    }
}
