//! The currencies that a file names: beside an amount, in the name of a column, or in a column of
//! their own. Nothing is converted, so all must be that of the store.

/// The signs that may stand before or after an amount, in lower case, each with the ISO 4217 codes
/// that it can mean. Of two signs that begin or end alike, the longer one is first.
const SIGNS: [(&str, &str); 19] = [
    ("€", "EUR"),
    ("us$", "USD"),
    ("r$", "BRL"),
    ("$", "USD CAD AUD NZD MXN SGD HKD CLP ARS COP TWD UYU BRL"),
    ("£", "GBP EGP"),
    ("¥", "JPY CNY"),
    ("￥", "JPY CNY"),
    ("円", "JPY"),
    ("₺", "TRY"),
    ("₹", "INR"),
    ("₩", "KRW"),
    ("₫", "VND"),
    ("zł", "PLN"),
    ("kč", "CZK"),
    ("euro", "EUR"),
    ("kr.", KRONER),
    ("fr.", "CHF XAF XOF"),
    ("ft", "HUF"),
    ("kd", "KWD"),
];
const KRONER: &str = "SEK NOK DKK ISK";
/// The codes that are signs, too.
const CODES: &str = "EUR USD GBP CHF SEK NOK DKK PLN CZK HUF RON BGN TRY CAD AUD NZD JPY CNY INR \
                     BRL MXN ZAR SGD HKD ILS ISK CLP VND KRW KWD BHD OMR JOD TND";

/// All signs in any case, each with its codes. `kr` is last, because `KRW` and `kr.` begin with it.
fn signs() -> impl Iterator<Item = (&'static str, &'static str)> {
    let codes = CODES.split(' ').map(|code| (code, code));
    SIGNS.into_iter().chain(codes).chain([("kr", KRONER)])
}

fn strip_suffix<'a>(text: &'a str, sign: &str) -> Option<&'a str> {
    let (rest, end) = text.split_at_checked(text.len().checked_sub(sign.len())?)?;
    is_sign(end, sign).then_some(rest)
}

fn is_sign(text: &str, sign: &str) -> bool {
    text.chars().flat_map(char::to_lowercase).eq(sign.chars().flat_map(char::to_lowercase))
}

/// Splits an amount into the number and the codes of the currency before or after it.
pub(super) fn split_amount(text: &str) -> Option<(&str, &'static str)> {
    signs().find_map(|(sign, codes)| {
        let start = text.split_at_checked(sign.len()).filter(|(start, _)| is_sign(start, sign));
        Some((start.map(|(_, rest)| rest).or_else(|| strip_suffix(text, sign))?.trim(), codes))
    })
}

/// Splits the name of a column, such as `Preis (EUR)`, into the rest and the codes.
pub(super) fn split_name(name: &str) -> Option<(&str, &'static str)> {
    let name = name.trim_end_matches([')', ']', ' ']);
    signs().find_map(|(sign, codes)| {
        let rest = strip_suffix(name, sign)?;
        // `Gift` does not end with forints, but `PriceEUR` with euros.
        let continues = rest.ends_with(char::is_alphabetic) && name.ends_with(char::is_lowercase);
        (!continues).then_some((rest, codes))
    })
}

/// The decimals of a currency by ISO 4217.
pub fn decimals(code: &str) -> u8 {
    let is_in = |codes: &str| codes.split(' ').any(|known| known == code);
    match is_in("BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF") {
        true => 0,
        false if is_in("BHD IQD JOD KWD LYD OMR TND") => 3,
        false => 2,
    }
}

/// The currency that all prices of a file must have.
#[derive(Debug)]
pub(super) struct Expected {
    /// The codes that agree with all so far. Empty while nothing has named a currency.
    codes: Vec<String>,
    /// Where they come from, as the subject of a sentence.
    origin: String,
}

impl Expected {
    /// `of_store`: the code in the policy.
    pub(super) fn new(of_store: Option<&str>) -> Self {
        let codes = of_store.map(str::to_owned).into_iter().collect();
        Self { codes, origin: "the store".to_owned() }
    }

    /// Checks the codes that a currency can mean. `origin` names its place, for later messages.
    /// The error is the rest of a sentence about the price.
    pub(super) fn check(
        &mut self,
        codes: &str,
        origin: impl FnOnce() -> String,
    ) -> Result<(), String> {
        let is_meant = |code: &String| codes.split(' ').any(|meant| meant == code);
        if self.codes.is_empty() {
            (self.codes, self.origin) = (codes.split(' ').map(str::to_owned).collect(), origin());
        } else if self.codes.iter().any(is_meant) {
            self.codes.retain(is_meant);
        } else {
            return Err(format!(
                "is in {}, but {} has {}; convert it, because an import does not",
                shown(codes.split(' ')),
                self.origin,
                shown(self.codes.iter().map(String::as_str)),
            ));
        }
        Ok(())
    }
}

fn shown<'a>(mut codes: impl Iterator<Item = &'a str>) -> String {
    let first = codes.next().unwrap_or_default();
    if codes.next().is_some() { format!("{first} or the like") } else { first.to_owned() }
}

/// The codes that a cell of a column of currencies can mean.
pub(super) fn of_cell(text: &str) -> Option<String> {
    let is_code = text.len() == 3 && text.bytes().all(|byte| byte.is_ascii_alphabetic());
    let sign = signs().find(|(sign, _)| is_sign(text, sign)).map(|(_, codes)| codes.to_owned());
    sign.or_else(|| is_code.then(|| text.to_ascii_uppercase()))
}
