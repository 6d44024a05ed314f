//! Text of other people on a terminal.

/// A text without characters that control a terminal. Titles and messages can quote any text, and
/// an escape sequence or a change of the writing direction would also affect what follows it.
pub(crate) fn printable(text: &str) -> String {
    let is_safe = |c: char| match c {
        '\n' | '\t' => true,
        '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => false,
        _ => !c.is_control(),
    };
    if text.chars().all(is_safe) {
        return text.to_owned();
    }
    let shown = |c: char| if is_safe(c) { c.to_string() } else { c.escape_unicode().to_string() };
    text.chars().map(shown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(printable("Ü 日本 📚\n\tשלום"), "Ü 日本 📚\n\tשלום");
        assert_eq!(printable("\u{1b}[31mred\r"), "\\u{1b}[31mred\\u{d}");
        assert_eq!(printable("\u{202e}eman"), "\\u{202e}eman");
    }
}
