//! The character encoding of a file: by its byte order mark, else as the client says, else UTF-8.
//!
//! The bytes of one code page are valid in most others, with other letters, and a short catalog has
//! too few letters to tell them apart. So a file that is not UTF-8 is refused with a suggestion,
//! which the client can check by an example.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{CoderResult, Decoder, Encoding, UTF_8};

use crate::{Refusal, short};

/// The bytes from which an encoding is suggested.
const EXCERPT_BYTES: usize = 16 << 10;

/// Decodes text to UTF-8 as it arrives.
pub(super) enum TextDecoder {
    /// Invalid characters stay as they are: the rows with them are refused.
    Utf8,
    Other(Box<Decoder>),
}

impl TextDecoder {
    /// Returns the decoder of a file, and the text of its beginning. `is_whole`: the file has no
    /// further bytes.
    pub(super) fn open<'a>(
        beginning: &'a [u8],
        is_whole: bool,
        given: Option<&'static Encoding>,
    ) -> Result<(Self, Cow<'a, [u8]>), Refusal> {
        let (encoding, mark_bytes) = match (Encoding::for_bom(beginning), given) {
            (Some(marked), _) => marked,
            (None, Some(given)) => {
                check_code_page(beginning, is_whole, given)?;
                (given, 0)
            }
            (None, None) => {
                check_utf_8(beginning, is_whole)?;
                (UTF_8, 0)
            }
        };
        let mut decoder = match encoding == UTF_8 {
            true => Self::Utf8,
            false => Self::Other(Box::new(encoding.new_decoder_without_bom_handling())),
        };
        let text = decoder.decode(&beginning[mark_bytes..], is_whole)?;
        Ok((decoder, text))
    }

    /// Decodes the next bytes; `is_last` at the end of the file. Errors: they are not valid in the
    /// encoding.
    pub(super) fn decode<'a>(
        &mut self,
        bytes: &'a [u8],
        is_last: bool,
    ) -> Result<Cow<'a, [u8]>, Refusal> {
        let Self::Other(decoder) = self else { return Ok(bytes.into()) };
        let name = decoder.encoding().name();
        let invalid = || {
            Refusal::malformed(format!(
                "The file is not valid {name}. It may be damaged or cut off."
            ))
        };
        let length = decoder.max_utf8_buffer_length(bytes.len()).ok_or_else(invalid)?;
        let mut text = String::with_capacity(length);
        let (result, _, has_errors) = decoder.decode_to_string(bytes, &mut text, is_last);
        if has_errors || result != CoderResult::InputEmpty {
            return Err(invalid());
        }
        Ok(text.into_bytes().into())
    }
}

/// Decodes a whole file to UTF-8.
pub fn decode<'a>(
    file: &'a [u8],
    given: Option<&'static Encoding>,
) -> Result<Cow<'a, [u8]>, Refusal> {
    TextDecoder::open(file, true, given).map(|(_, text)| text)
}

/// Refuses UTF-8 under the name of a code page, in which every byte is valid. A scheduled import
/// would otherwise garble its titles when the supplier changes to UTF-8.
fn check_code_page(
    beginning: &[u8],
    is_whole: bool,
    given: &'static Encoding,
) -> Result<(), Refusal> {
    if given.is_single_byte() && !beginning.is_ascii() && utf_8_error(beginning, is_whole).is_none()
    {
        return Err(Refusal::malformed(format!(
            "The file is UTF-8, and its letters would be garbled as {}. Leave out the encoding.",
            given.name()
        )));
    }
    Ok(())
}

/// The position of the first byte that is not UTF-8. A beginning may end within a character.
fn utf_8_error(beginning: &[u8], is_whole: bool) -> Option<usize> {
    let error = str::from_utf8(beginning).err()?;
    (is_whole || error.error_len().is_some()).then_some(error.valid_up_to())
}

/// Refuses a file whose beginning is no text in UTF-8.
fn check_utf_8(beginning: &[u8], is_whole: bool) -> Result<(), Refusal> {
    // The ASCII characters of UTF-16 are valid UTF-8, each with a zero byte.
    let mut first_line = beginning.iter().take_while(|byte| !b"\r\n".contains(byte));
    if first_line.any(|byte| *byte == 0) {
        return Err(Refusal::malformed(
            "Line 1 has zero bytes, so the file is UTF-16 or no text. For UTF-16, set \
             encoding=utf-16le or encoding=utf-16be, or save the file as \"CSV UTF-8\".",
        ));
    }
    let Some(invalid) = utf_8_error(beginning, is_whole) else { return Ok(()) };
    let line = line_after(&beginning[..invalid]);
    let (name, word) = suggestion(beginning);
    Err(Refusal::malformed(format!(
        "Line {line} is not UTF-8. Read as {name}, the file has the word \"{word}\". If that is \
         right, set encoding={name}. Otherwise save the file as \"CSV UTF-8\", or name its \
         encoding, such as windows-1252 (Excel in Western countries), windows-1251 (Cyrillic), \
         macintosh, or utf-8 to skip damaged rows."
    )))
}

/// The number of the line on which a text ends. A line ends with LF, CR or both.
fn line_after(text: &[u8]) -> usize {
    let breaks = text.iter().filter(|byte| b"\r\n".contains(byte)).count();
    let pairs = text.windows(2).filter(|pair| pair == b"\r\n").count();
    1 + breaks - pairs
}

/// The name of the likeliest encoding, and the first word that is not ASCII as it reads in that
/// encoding. In UTF-8 with a damaged line, this word is garbled, which warns the client.
fn suggestion(bytes: &[u8]) -> (&'static str, String) {
    let ascii = &bytes[..Encoding::ascii_valid_up_to(bytes)];
    let word_start =
        ascii.iter().rposition(|byte| !byte.is_ascii_alphabetic()).map_or(0, |at| at + 1);
    let excerpt = &bytes[word_start..bytes.len().min(ascii.len() + EXCERPT_BYTES)];
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(excerpt, false);
    let encoding = detector.guess(None, Utf8Detection::Deny);
    let (text, _) = encoding.decode_without_bom_handling(excerpt);
    let word = text.split(|c: char| c.is_ascii() && !c.is_alphabetic()).next().unwrap_or_default();
    // A wrong encoding can yield control characters, which a terminal would obey.
    (encoding.name(), short(word).replace(char::is_control, "\u{fffd}"))
}

#[cfg(test)]
mod tests {
    use encoding_rs::{MACINTOSH, SHIFT_JIS, UTF_16LE, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252};

    use super::*;

    #[test]
    fn mark_precedes_given_encoding() {
        for file in [b"\xef\xbb\xbf\xc3\xa8".as_slice(), b"\xff\xfe\xe8\0", b"\xfe\xff\0\xe8"] {
            assert_eq!(decode(file, Some(WINDOWS_1250)).unwrap(), "è".as_bytes(), "{file:?}");
        }
        assert_eq!(decode(b"\xe8", Some(WINDOWS_1250)).unwrap(), "č".as_bytes());
    }

    #[test]
    fn other_encoding_is_refused_with_suggestion() {
        for (encoding, title, suggested, word) in [
            (WINDOWS_1252, "Alter Käse", "windows-1252", "Käse"),
            (WINDOWS_1250, "Příliš žluťoučký kůň", "windows-1250", "Příliš"),
            (WINDOWS_1251, "Хлеб ржаной", "windows-1251", "Хлеб"),
            (SHIFT_JIS, "コーヒー", "Shift_JIS", "コーヒー"),
            // The word shows that the suggestion is wrong.
            (MACINTOSH, "Käse", "windows-1252", "KŠse"),
            (MACINTOSH, "crème", "windows-1252", "cr\u{fffd}me"),
        ] {
            for line_break in ["\n", "\r\n", "\r"] {
                let text = format!("sku;title{line_break}A;Tea{line_break}B;{title}{line_break}");
                let (file, _, _) = encoding.encode(&text);
                let detail = decode(&file, None).unwrap_err().detail;
                let expected = format!(
                    "Line 3 is not UTF-8. Read as {suggested}, the file has the word \"{word}\". \
                     If that is right, set encoding={suggested}. "
                );
                assert!(detail.starts_with(&expected), "{detail}");
                assert_eq!(decode(&file, Some(encoding)).unwrap(), text.as_bytes());
            }
        }
    }

    #[test]
    fn utf_8_is_refused_as_code_page() {
        let detail = decode("Käse".as_bytes(), Some(WINDOWS_1252)).unwrap_err().detail;
        assert!(detail.starts_with("The file is UTF-8"), "{detail}");
        assert_eq!(decode(b"Tea", Some(WINDOWS_1252)).unwrap(), &b"Tea"[..]);
    }

    #[test]
    fn damaged_utf_8_shows_garbled_word() {
        let detail = decode(b"Caf\xc3\xa9\nCaf\xe9\n", None).unwrap_err().detail;
        assert!(detail.starts_with("Line 2 ") && !detail.contains("Café"), "{detail}");
    }

    #[test]
    fn utf_16_without_mark_is_refused() {
        for file in [b"i\0d\0\n\0", b"\0i\0d\0\n"] {
            let detail = decode(file, None).unwrap_err().detail;
            assert!(detail.contains("encoding=utf-16le"), "{detail}");
        }
    }

    #[test]
    fn only_beginning_may_end_within_character() {
        assert!(TextDecoder::open(b"Caf\xc3", false, None).is_ok());
        assert!(TextDecoder::open(b"Caf\xc3", true, None).is_err());
    }

    #[test]
    fn decoded_text_does_not_depend_on_chunks() {
        let text = "id\tTitle\r\n1\tCafé 钵 👩\r\n";
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for size in 1..=bytes.len() {
            let (mut decoder, _) = TextDecoder::open(b"", false, Some(UTF_16LE)).unwrap();
            let mut decoded = Vec::new();
            for chunk in bytes.chunks(size) {
                decoded.extend_from_slice(&decoder.decode(chunk, false).unwrap());
            }
            decoded.extend_from_slice(&decoder.decode(b"", true).unwrap());
            assert_eq!(String::from_utf8(decoded).unwrap(), text, "chunks of {size} bytes");
        }
        let detail = decode(b"i\0d", Some(UTF_16LE)).unwrap_err().detail;
        assert!(detail.contains("not valid UTF-16LE"), "{detail}");
    }
}
