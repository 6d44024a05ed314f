//! Converts amounts of money between cents and text.

use pygmy_client::api::AMOUNT_MAX;

/// Formats cents: 1999 becomes `19.99`.
pub fn cents(cents: u64) -> String {
    format!("{}.{:02}", cents / 100, cents % 100)
}

/// Parses `20`, `19.9` or `19.99` as cents. More than two decimal places are an error, not rounded.
pub fn parse_cents(text: &str) -> Result<u64, String> {
    let (whole, part) = text.split_once('.').unwrap_or((text, "0"));
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let parsed = (digits(whole) && digits(part) && part.len() <= 2)
        .then(|| {
            let whole = whole.parse::<u64>().ok()?.checked_mul(100)?;
            let part = format!("{part:0<2}").parse::<u64>().ok()?;
            whole.checked_add(part)
        })
        .flatten();
    match parsed {
        Some(cents) if cents <= AMOUNT_MAX => Ok(cents),
        Some(_) => Err(format!("an amount is at most {}", self::cents(AMOUNT_MAX))),
        None => Err("write the amount like 19.99".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_parsed_exactly() {
        for (text, expected) in [
            ("0", Some(0)),
            ("20", Some(2000)),
            ("19.9", Some(1990)),
            ("19.99", Some(1999)),
            ("0.05", Some(5)),
            ("10000000000", Some(AMOUNT_MAX)),
            ("10000000000.01", None),
            ("99999999999999999999", None),
            ("19.999", None),
            ("19.", None),
            (".99", None),
            ("-1", None),
            ("+1", None),
            ("1e3", None),
            ("19,99", None),
            ("", None),
        ] {
            assert_eq!(parse_cents(text).ok(), expected, "{text:?}");
            if let Some(amount) = expected {
                assert_eq!(
                    parse_cents(&cents(amount)),
                    Ok(amount),
                    "{text:?} formatted and parsed"
                );
            }
        }
    }
}
