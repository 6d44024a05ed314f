//! The character encoding of a file: by its byte order mark, by its bytes, or as the client says.
//!
//! Files of Western European spreadsheets are in Windows-1252, without a mark. Their bytes are also
//! valid in every other code page, with other letters. So Windows-1252 is assumed only if all
//! letters and signs stand where texts have them, and no language of Central Europe has these
//! letters or the header is in a Western European language. In files with the line ends of a
//! Macintosh, its code page is assumed by the same rule. Otherwise the client must name the
//! encoding.

use std::{borrow::Cow, collections::BTreeSet};

use encoding_rs::{
    CoderResult, Decoder, Encoding, MACINTOSH, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250,
    WINDOWS_1252,
};

use crate::cells::is_padding;

/// The letters and signs of Windows-1252 that Western European texts have, in lower case.
const WESTERN: &str = "àáâãäåæçèéêëìíîïñòóôõöøùúûüßœ¡¿ªº²³¼½¾£¥µ€‚„…‰‹‘’“”•–—™›§©«®°±´¶·»×\u{a0}";
/// The accented letters of Central European languages, in lower case: Czech and Slovak, Polish,
/// Hungarian, the South Slavic languages, and Romanian.
const CENTRAL: [&str; 5] = ["áčďěíľňóôřšťúůýž", "ąćęłńóśźż", "áíóőúű", "čćđšž", "ăâîşţ"];
/// Accented letters that occur in names everywhere.
const COMMON: &str = "äöüßé";
/// The price in Western European languages other than English, as columns are named.
const PRICES: [&str; 5] = ["preis", "prix", "precio", "prezzo", "prijs"];
/// The beginning of a file in which the name of the price is searched.
const HEADER_BYTES: usize = 1024;
/// More letters in a row than this have no Western European accents.
const ACCENTS_IN_A_ROW_MAX: usize = 2;
/// The bytes that show whether a file without a byte order mark is UTF-16.
const UTF_16_BYTES: usize = 64;

/// How a file is encoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Detected {
    pub(super) encoding: &'static Encoding,
    /// The length of the byte order mark.
    pub(super) mark_bytes: usize,
    /// Whether the encoding was assumed from the letters.
    pub(super) is_assumed: bool,
    /// Whether the names of the columns show a Western European language.
    is_western: bool,
}

/// Detects the encoding by the beginning of a file, which must end with a whole character. A file
/// in an unknown encoding counts as UTF-8; the rows that are not are refused one by one.
pub(super) fn detect(bytes: &[u8], given: Option<&'static Encoding>) -> Detected {
    let marked = Encoding::for_bom(bytes);
    if let Some((encoding, mark_bytes)) = marked {
        return Detected { encoding, mark_bytes, is_assumed: false, is_western: false };
    }
    let found =
        |encoding| Detected { encoding, mark_bytes: 0, is_assumed: false, is_western: false };
    if let Some(given) = given {
        return found(given);
    }
    if let Some(encoding) = utf_16(bytes) {
        return found(encoding);
    }
    let is_western = names_price(bytes);
    match code_page(bytes, is_western) {
        Some(encoding) => Detected { is_assumed: true, is_western, ..found(encoding) },
        None => found(UTF_8),
    }
}

/// UTF-16 by the zero bytes of its ASCII characters.
fn utf_16(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = &bytes[..bytes.len().min(UTF_16_BYTES) & !1];
    let zeros = |odd: usize| start.iter().skip(odd).step_by(2).filter(|byte| **byte == 0).count();
    let most = start.len() / 4;
    match (zeros(0), zeros(1)) {
        (0, odd) if odd > most => Some(UTF_16LE),
        (even, 0) if even > most => Some(UTF_16BE),
        _ => None,
    }
}

/// Whether a file begins with the name of a price in a Western European language.
fn names_price(bytes: &[u8]) -> bool {
    let mut words = bytes[..bytes.len().min(HEADER_BYTES)].split(|b| !b.is_ascii_alphabetic());
    words.any(|word| PRICES.iter().any(|price| word.eq_ignore_ascii_case(price.as_bytes())))
}

/// The code page of a text that is not UTF-8, if its letters show it for certain. `is_western`: the
/// language of its header is Western European.
fn code_page(bytes: &[u8], is_western: bool) -> Option<&'static Encoding> {
    // Valid characters show that the file is UTF-8 with a few damaged ones.
    let is_utf_8 = bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii());
    let longest = bytes.split(u8::is_ascii).map(<[u8]>::len).max().unwrap_or(0);
    if is_utf_8 || !(1..=ACCENTS_IN_A_ROW_MAX).contains(&longest) {
        return None;
    }
    let fits = |encoding: &'static Encoding| {
        let (text, _) = encoding.decode_without_bom_handling(bytes);
        has_western_letters(&text)
    };
    // Spreadsheets end the lines of "CSV (Macintosh)" with CR alone.
    let is_macintosh = bytes.contains(&b'\r') && !bytes.contains(&b'\n') && fits(MACINTOSH);
    match (fits(WINDOWS_1252), is_macintosh) {
        (true, false) if is_western || !is_central(&accents(bytes)) => Some(WINDOWS_1252),
        (false, true) => Some(MACINTOSH),
        _ => None,
    }
}

/// Whether all accented letters and signs stand where Western European texts have them. In another
/// code page, `Käse` reads `K„se` or `KŠse`.
fn has_western_letters(text: &str) -> bool {
    // The character before the current one, and the last of them that is no space.
    let (mut before, mut word) = (' ', ' ');
    for (at, c) in text.char_indices() {
        if !c.is_ascii() {
            let after = text[at + c.len_utf8()..].chars().next();
            if !is_in_place(word, before, c, after) {
                return false;
            }
        }
        before = c;
        word = if is_padding(c) { word } else { c };
    }
    true
}

/// Whether Western European texts have the character `c` in this place.
fn is_in_place(word: char, before: char, c: char, after: Option<char>) -> bool {
    let is_known = c.to_lowercase().all(|lower| WESTERN.contains(lower));
    let is_before = |is_kind: fn(char) -> bool| after.is_some_and(is_kind);
    let fits = match c {
        _ if c.is_uppercase() => {
            // A capital continues words of capitals only, and no currency is one.
            let continues =
                before.is_lowercase() || (before.is_uppercase() && is_before(char::is_lowercase));
            let is_currency = word.is_ascii_digit() && is_before(|next| !next.is_alphabetic());
            !continues && !is_currency
        }
        _ if c.is_alphabetic() => true,
        // `d’or`, `Andrea´s`, `col·lecció`
        '’' | '´' | '·' => true,
        '„' | '‚' | '¿' | '¡' => !before.is_alphanumeric(),
        '”' | '…' | '™' | '‰' => !is_before(char::is_alphabetic),
        _ => !(before.is_lowercase() && is_before(char::is_lowercase)),
    };
    is_known && fits
}

/// The bytes that are not ASCII.
fn accents(bytes: &[u8]) -> BTreeSet<u8> {
    bytes.iter().copied().filter(|byte| !byte.is_ascii()).collect()
}

/// Whether letters of Windows-1252 are other ones in Windows-1250, and a language has them all.
fn is_central(accents: &BTreeSet<u8>) -> bool {
    let letter = |encoding: &'static Encoding, byte: u8| {
        let byte = [byte];
        let (text, _) = encoding.decode_without_bom_handling(&byte);
        text.to_lowercase().chars().next().unwrap_or(char::REPLACEMENT_CHARACTER)
    };
    let (mut letters, mut has_two_readings) = (Vec::new(), false);
    for byte in accents {
        let (western, central) = (letter(WINDOWS_1252, *byte), letter(WINDOWS_1250, *byte));
        has_two_readings |= central != western;
        if central != western || (western.is_alphabetic() && !COMMON.contains(western)) {
            letters.push(central);
        }
    }
    let has_letters = |alphabet: &&str| letters.iter().all(|letter| alphabet.contains(*letter));
    has_two_readings && CENTRAL.iter().any(has_letters)
}

/// Decodes text to UTF-8 as it arrives.
pub(super) enum TextDecoder {
    /// Invalid characters stay as they are: the rows with them are refused.
    Utf8,
    Other(Box<Decoder>),
    /// The code page was assumed from the first letters. Unless the header shows the language, the
    /// set has all that were found so far.
    Assumed(Box<Decoder>, Option<BTreeSet<u8>>),
}

impl TextDecoder {
    pub(super) fn new(detected: Detected) -> Self {
        let Detected { encoding, is_assumed, is_western, .. } = detected;
        if encoding == UTF_8 {
            return Self::Utf8;
        }
        let decoder = Box::new(encoding.new_decoder_without_bom_handling());
        match is_assumed {
            true => Self::Assumed(decoder, (!is_western).then(BTreeSet::new)),
            false => Self::Other(decoder),
        }
    }

    /// Decodes the next bytes; `is_last` at the end of the file. Errors: they are not valid in the
    /// encoding, or show that it was assumed wrongly.
    pub(super) fn decode<'a>(
        &mut self,
        bytes: &'a [u8],
        is_last: bool,
    ) -> Result<Cow<'a, [u8]>, String> {
        let (decoder, found) = match self {
            Self::Utf8 => return Ok(bytes.into()),
            Self::Other(decoder) => (decoder, None),
            Self::Assumed(decoder, found) => (decoder, Some(found)),
        };
        let encoding = decoder.encoding();
        let name = encoding.name();
        let invalid = || format!("The file is not valid {name}. It may be damaged or cut off.");
        let length = decoder.max_utf8_buffer_length(bytes.len()).ok_or_else(invalid)?;
        let mut text = String::with_capacity(length);
        let (result, _, has_errors) = decoder.decode_to_string(bytes, &mut text, is_last);
        if has_errors || result != CoderResult::InputEmpty {
            return Err(invalid());
        }
        if let Some(found) = found {
            let is_central = found.as_mut().is_some_and(|found| {
                found.append(&mut accents(bytes));
                encoding == WINDOWS_1252 && is_central(found)
            });
            if is_central || !has_western_letters(&text) {
                return Err(format!(
                    "The file is not UTF-8. Its first lines were read as {name}, but the others do \
                     not fit. Save it as \"CSV UTF-8\", or set encoding, for example \
                     encoding=windows-1250, and import the whole file again."
                ));
            }
        }
        Ok(text.into_bytes().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encoding(bytes: &[u8]) -> &'static str {
        detect(bytes, None).encoding.name()
    }

    #[test]
    fn encodings_are_detected_by_marks_and_zeros() {
        for (bytes, name, mark_bytes) in [
            (b"\xef\xbb\xbfid".as_slice(), "UTF-8", 3),
            (b"\xff\xfei\0d\0".as_slice(), "UTF-16LE", 2),
            (b"\xfe\xff\0i\0d".as_slice(), "UTF-16BE", 2),
            (b"i\0d\0,\0t\0".as_slice(), "UTF-16LE", 0),
            (b"\0i\0d\0,\0t".as_slice(), "UTF-16BE", 0),
            ("id,Café".as_bytes(), "UTF-8", 0),
            (b"".as_slice(), "UTF-8", 0),
        ] {
            let found = detect(bytes, None);
            assert_eq!((found.encoding.name(), found.mark_bytes), (name, mark_bytes), "{bytes:?}");
        }
        assert_eq!(detect(b"Caf\xe9", Some(WINDOWS_1250)).encoding, WINDOWS_1250);
        assert_eq!(detect(b"\xef\xbb\xbfid", Some(WINDOWS_1250)).encoding, UTF_8);
    }

    #[test]
    fn western_code_page_is_assumed_only_if_certain() {
        for text in [
            "Café",
            "Müller, Äpfel und Weißwein für 5 €",
            "Crème brûlée à la française",
            "mañana, jamón y plátanos",
            "smørrebrød på æble",
        ] {
            let (bytes, _, has_errors) = WINDOWS_1252.encode(text);
            assert!(!has_errors, "{text}");
            assert_eq!(encoding(&bytes), "windows-1252", "{text}");
        }
        // The same bytes are `Crčme` in Central Europe.
        assert_eq!(encoding(b"Cr\xe8me"), "UTF-8");
        assert_eq!(encoding(b"Nom;Prix\nCr\xe8me;5\n"), "windows-1252");
        for (encoding_of_text, text) in [
            (WINDOWS_1250, "Příliš žluťoučký kůň"),
            (WINDOWS_1250, "řeč"),
            (WINDOWS_1250, "Łódź"),
            (WINDOWS_1250, "hűtő"),
            (encoding_rs::WINDOWS_1251, "Сита Пуваба"),
            (encoding_rs::WINDOWS_1253, "Καλημέρα"),
            (encoding_rs::GBK, "钵今饭故"),
            (encoding_rs::SHIFT_JIS, "凝柵表ェイ"),
        ] {
            let (bytes, _, _) = encoding_of_text.encode(text);
            assert_eq!(encoding(&bytes), "UTF-8", "{text}");
        }
        assert_eq!(encoding("é and \u{e9}".as_bytes()), "UTF-8");
        assert_eq!(encoding(b"\xc3\xa9 and \xe9"), "UTF-8", "one damaged character");
    }

    #[test]
    fn code_pages_of_dos_and_macintosh_are_not_misread() {
        for bytes in [
            // "Käse", "Möhre", "Öl" and "café" in the code page 850 of "CSV (MS-DOS)".
            b"K\x84se\r\n".as_slice(),
            b"M\x94hre\r\n",
            b"a;\x99l\r\n",
            b"caf\x82\r\n",
            // "España" and "Côte" in the code page of a Macintosh.
            b"Espa\x96a\r\n",
            b"C\x99te\r\n",
            // "12 €", too.
            b"12 \xdb\r\n",
        ] {
            assert_eq!(encoding(bytes), "UTF-8", "{bytes:?}");
        }
        for (encoding_of_text, text) in [
            (MACINTOSH, "Café crème\rCôte d’or\r"),
            (MACINTOSH, "España\r"),
            (WINDOWS_1252, "Müller\rÄpfel\r12 €\r"),
        ] {
            let (bytes, _, _) = encoding_of_text.encode(text);
            assert_eq!(encoding(&bytes), encoding_of_text.name(), "{text}");
        }
        for text in ["Lexikon A–Z", "BOÎTE À OUTILS", "Lego™, 2 à 4 ans", "„Öl“ – Andrea´s"]
        {
            let (bytes, _, has_errors) = WINDOWS_1252.encode(text);
            assert!(!has_errors && encoding(&bytes) == "windows-1252", "{text}");
        }
    }

    #[test]
    fn later_letters_confirm_assumed_code_page() {
        let detected = detect(b"Caf\xe9\n", None);
        assert_eq!((detected.encoding, detected.is_assumed), (WINDOWS_1252, true));
        let mut decoder = TextDecoder::new(detected);
        let text = decoder.decode(b"Caf\xe9 fran\xe7ais\n", false).unwrap();
        assert_eq!(&*text, "Café français\n".as_bytes());
        // `Käse` in another code page, and `čaj` in that of Central Europe.
        for later in [b"K\x84se".as_slice(), b"\xe8aj"] {
            let mut decoder = TextDecoder::new(detected);
            decoder.decode(b"Caf\xe9\n", false).unwrap();
            let error = decoder.decode(later, false).unwrap_err();
            assert!(error.contains("read as windows-1252, but"), "{error}");
        }
    }

    #[test]
    fn decoded_text_does_not_depend_on_chunks() {
        let text = "id\tTitle\r\n1\tCafé 钵 👩\r\n";
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for size in 1..=bytes.len() {
            let mut decoder = TextDecoder::new(detect(b"", Some(UTF_16LE)));
            let mut decoded = Vec::new();
            for chunk in bytes.chunks(size) {
                decoded.extend_from_slice(&decoder.decode(chunk, false).unwrap());
            }
            decoded.extend_from_slice(&decoder.decode(b"", true).unwrap());
            assert_eq!(String::from_utf8(decoded).unwrap(), text, "chunks of {size} bytes");
        }
        let mut decoder = TextDecoder::new(detect(b"", Some(UTF_16LE)));
        let error = decoder.decode(b"i\0d", true).unwrap_err();
        assert!(error.contains("not valid UTF-16LE"), "{error}");
    }
}
