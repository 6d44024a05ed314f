//! The named parts of a refusal, or of the notes of an import.

use serde::{Deserialize, Serialize};

/// A part of a message, which a program can replace with its own words or with a button.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Advice {
    /// A stable name. Later versions may add names.
    pub code: String,
    /// As it stands in the message.
    pub text: String,
}

impl Advice {
    #[doc(hidden)]
    pub fn new(code: &str, text: impl Into<String>) -> Self {
        Self { code: code.to_owned(), text: text.into() }
    }
}
