//! Turns the comments of Rust types into descriptions for readers of the interface.

/// The suffixes of types that have the schema of another one.
const SUFFIXES: [&str; 2] = ["Body", "Details"];

/// A comment without Rust examples, links, line breaks within a paragraph, and names of types that
/// are not in the document.
pub(super) fn from_comment(comment: &str) -> String {
    let text = comment.split("```").next().unwrap_or_default().trim_end();
    let paragraphs = text.split("\n\n").map(|paragraph| paragraph.replace('\n', " "));
    let mut text = paragraphs.collect::<Vec<_>>().join("\n\n");
    for suffix in SUFFIXES {
        text = text.replace(&format!("{suffix}`]"), "`]");
    }
    text.replace("[`", "`").replace("`]", "`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comment_becomes_description() {
        for (comment, description) in [
            ("Units in stock.", "Units in stock."),
            (
                "`PUT /x`, with\na break.\n\nMore.\n\n```\nlet x = 1;\n```",
                "`PUT /x`, with a break.\n\nMore.",
            ),
            ("One line of a [`NewOrderBody`].", "One line of a `NewOrder`."),
        ] {
            assert_eq!(from_comment(comment), description);
        }
    }
}
