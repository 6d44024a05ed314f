//! The currency of the store's amounts: a label. Nothing is converted.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An ISO 4217 code: three capital letters.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Currency([u8; 3]);

impl Currency {
    /// The currency with this code.
    pub fn parse(code: &str) -> Option<Self> {
        let letters: [u8; 3] = code.as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_uppercase).then_some(Self(letters))
    }

    /// The code.
    pub fn as_str(&self) -> &str {
        // A damaged record can hold any bytes.
        std::str::from_utf8(&self.0).unwrap_or("???")
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Currency({})", self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn currency_has_three_capital_letters() {
        for code in ["EUR", "USD", "CHF"] {
            assert_eq!(Currency::parse(code).unwrap().as_str(), code);
        }
        for text in ["", "EU", "EURO", "eur", "E R", "€", "EU1"] {
            assert_eq!(Currency::parse(text), None, "{text:?}");
        }
    }
}
