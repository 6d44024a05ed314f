//! The currency of the store's amounts: a label, and the decimals of its minor unit. Amounts are
//! integers of that unit. Nothing is converted.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::disk::Since;

/// An ISO 4217 code of three capital letters, with the decimals of its amounts.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Currency {
    code: [u8; 3],
    #[serde(with = "Since::<8>")]
    decimals: Decimals,
}

/// An enum, so that a damaged record cannot hold another number.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Decimals {
    #[default]
    Two,
    Zero,
    Three,
}

impl Currency {
    /// The decimals of amounts without a currency, and of all amounts below feature level 8.
    pub const DECIMALS_DEFAULT: u8 = 2;

    /// The currency with this code and two decimals.
    pub fn parse(code: &str) -> Option<Self> {
        let code: [u8; 3] = code.as_bytes().try_into().ok()?;
        code.iter().all(u8::is_ascii_uppercase).then_some(Self { code, decimals: Decimals::Two })
    }

    /// The same code with these decimals. `None` unless they are 0, 2 or 3.
    pub fn with_decimals(self, decimals: u8) -> Option<Self> {
        let decimals = match decimals {
            0 => Decimals::Zero,
            2 => Decimals::Two,
            3 => Decimals::Three,
            _ => return None,
        };
        Some(Self { decimals, ..self })
    }

    /// The decimals of its amounts: with 3, the amount 1250 means 1.250.
    pub fn decimals(&self) -> u8 {
        match self.decimals {
            Decimals::Zero => 0,
            Decimals::Two => 2,
            Decimals::Three => 3,
        }
    }

    /// The decimals of the amounts of a policy, an order or a reservation with this currency.
    pub fn decimals_of(currency: Option<Self>) -> u8 {
        currency.map_or(Self::DECIMALS_DEFAULT, |currency| currency.decimals())
    }

    /// The code.
    pub fn as_str(&self) -> &str {
        // A damaged record can hold any bytes.
        std::str::from_utf8(&self.code).unwrap_or("???")
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Currency({}, {} decimals)", self.as_str(), self.decimals())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Record, codec};

    #[test]
    fn currency_has_three_capital_letters() {
        for code in ["EUR", "USD", "CHF"] {
            assert_eq!(Currency::parse(code).unwrap().as_str(), code);
        }
        for text in ["", "EU", "EURO", "eur", "E R", "€", "EU1"] {
            assert_eq!(Currency::parse(text), None, "{text:?}");
        }
    }

    #[test]
    fn currency_has_zero_two_or_three_decimals() {
        let yen = Currency::parse("JPY").unwrap();
        let accepted = (0..=u8::MAX).filter_map(|decimals| yen.with_decimals(decimals));
        assert_eq!(accepted.map(|yen| yen.decimals()).collect::<Vec<_>>(), [0, 2, 3]);
        assert_eq!((yen.with_decimals(2), Currency::decimals_of(None)), (Some(yen), 2));
    }

    #[test]
    fn decimals_have_golden_bytes() {
        for (decimals, level, golden) in
            [(2, 1, &b"JPY"[..]), (0, 8, b"JPY\x01\x08"), (3, 8, b"JPY\x02\x08")]
        {
            let currency = Currency::parse("JPY").unwrap().with_decimals(decimals).unwrap();
            let record = Record::of(&currency);
            assert_eq!(record.level.number(), level);
            assert_eq!(record.decode::<Currency>("it").unwrap(), currency);
            assert_eq!(codec::encode(&currency), golden);
        }
    }
}
