//! The XML of one part, in bounded memory. Names are compared without their prefixes.

use std::{
    borrow::Cow,
    io::{BufReader, Read, Take},
};

use quick_xml::{
    Reader,
    encoding::DecodingReader,
    escape::{resolve_xml_entity, unescape},
    events::{BytesEnd, BytesStart, Event},
};

use super::{memory::TEXT_BYTES_MAX, unreadable};
use crate::Refusal;

/// The longest tag, text or comment. The parser buffers each as a whole.
const EVENT_BYTES_MAX: u64 = 4 << 20;
/// The most open elements, and the longest name of one. The parser keeps their names.
const DEPTH_MAX: usize = 256;
const NAME_BYTES_MAX: usize = 256;

/// A part as UTF-8.
type Decoded<'a> = DecodingReader<BufReader<Box<dyn Read + 'a>>>;

pub(super) struct Xml<'a> {
    reader: Reader<Take<Decoded<'a>>>,
    buffer: Vec<u8>,
    depth: usize,
}

/// The start or the end of an element, or something between them.
pub(super) enum Token<'a> {
    Start(Element<'a>),
    End(BytesEnd<'a>),
    Other,
}

impl Token<'_> {
    /// Whether it is the end of an element with this name.
    pub(super) fn ends(&self, name: &str) -> bool {
        matches!(self, Self::End(end) if end.local_name().as_ref() == name)
    }
}

/// The start tag of an element.
pub(super) struct Element<'a>(BytesStart<'a>);

impl Element<'_> {
    pub(super) fn name(&self) -> &str {
        self.0.local_name().into_inner()
    }

    /// The value of an attribute.
    pub(super) fn attribute(&self, name: &str) -> Result<Option<Cow<'_, str>>, Refusal> {
        // The check for duplicates keeps all names.
        for attribute in self.0.attributes().with_checks(false) {
            let attribute = attribute.map_err(unreadable)?;
            if attribute.key.local_name().as_ref() != name
                || attribute.key.as_namespace_binding().is_some()
            {
                continue;
            }
            // The parser borrows every value from the tag.
            let Cow::Borrowed(value) = attribute.value else { continue };
            return unescape(value).map(Some).map_err(unreadable);
        }
        Ok(None)
    }
}

impl<'a> Xml<'a> {
    pub(super) fn new(part: impl Read + 'a) -> Self {
        let part: Box<dyn Read> = Box::new(part);
        let mut reader = Reader::from_reader(DecodingReader::new(BufReader::new(part)).take(0));
        reader.config_mut().check_end_names = false;
        reader.config_mut().expand_empty_elements = true;
        Self { reader, buffer: Vec::new(), depth: 0 }
    }

    /// The next token. Callers stop at the end of an element, so the end of the part is an error.
    pub(super) fn next(&mut self) -> Result<Token<'_>, Refusal> {
        Ok(match self.event()? {
            Event::Start(start) => Token::Start(Element(start)),
            Event::End(end) => Token::End(end),
            _ => Token::Other,
        })
    }

    /// Reads the text up to the end of the current element. `None`: it is longer than
    /// [`TEXT_BYTES_MAX`].
    pub(super) fn text(&mut self) -> Result<Option<String>, Refusal> {
        let (depth, mut text) = (self.depth, Some(String::new()));
        while self.depth >= depth {
            let more = match self.event()? {
                Event::Text(more) => more.xml10_content(),
                Event::CData(more) => more.xml10_content(),
                Event::GeneralRef(entity) => match entity.resolve_char_ref().map_err(unreadable)? {
                    Some(character) => character.to_string().into(),
                    None => {
                        let name = entity.into_inner();
                        let unknown = || unreadable(format_args!("the entity {name} is unknown"));
                        resolve_xml_entity(&name).ok_or_else(unknown)?.into()
                    }
                },
                _ => continue,
            };
            append(&mut text, Some(&more));
        }
        Ok(text)
    }

    /// Reads up to the end of the current element.
    pub(super) fn skip(&mut self) -> Result<(), Refusal> {
        let depth = self.depth;
        while self.depth >= depth {
            self.event()?;
        }
        Ok(())
    }

    fn event(&mut self) -> Result<Event<'_>, Refusal> {
        self.buffer.clear();
        self.reader.get_mut().set_limit(EVENT_BYTES_MAX);
        let is_first = self.reader.buffer_position() == 0;
        let event = self.reader.read_event_into(&mut self.buffer);
        if self.reader.get_ref().limit() == 0 {
            return Err(Refusal::too_large(format!(
                "The workbook has a text or a tag of more than {EVENT_BYTES_MAX} bytes. Shorten \
                 the text, or save the workbook again."
            )));
        }
        let event = event.map_err(unreadable)?;
        match &event {
            // The decoder finds UTF-16 itself, and panics at a change after the first `>`.
            Event::Decl(declared) if is_first && !declared.contains('>') => {
                if let Some(encoding) = declared.encoder().filter(|it| it.is_ascii_compatible()) {
                    self.reader.get_mut().get_mut().set_encoding(encoding);
                }
            }
            Event::Start(_) if self.depth == DEPTH_MAX => {
                return Err(unreadable(format_args!("it nests more than {DEPTH_MAX} elements")));
            }
            Event::Start(start) if start.name().as_ref().len() > NAME_BYTES_MAX => {
                let cause = format!("the name of an element has more than {NAME_BYTES_MAX} bytes");
                return Err(unreadable(cause));
            }
            Event::Start(_) => self.depth += 1,
            Event::End(_) => self.depth = self.depth.saturating_sub(1),
            Event::Eof => return Err(unreadable("one of its parts ends too early")),
            _ => {}
        }
        Ok(event)
    }
}

/// Appends to a text. `None` stands for a text that is longer than [`TEXT_BYTES_MAX`].
pub(super) fn append(text: &mut Option<String>, more: Option<&str>) {
    match (text.as_mut(), more) {
        (Some(text), Some(more)) if text.len() + more.len() <= TEXT_BYTES_MAX => {
            text.push_str(more);
        }
        _ => *text = None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Token, Xml};

    fn first_text(part: &[u8]) -> Option<String> {
        let mut xml = Xml::new(part);
        while !matches!(xml.next().unwrap(), Token::Start(_)) {}
        xml.text().unwrap()
    }

    #[test]
    fn part_is_read_in_its_encoding() {
        let western = b"<?xml version='1.0' encoding='windows-1252'?><t>Caf\xe9</t>";
        let wide = "\u{feff}<?xml version='1.0' encoding='UTF-16'?><t>Café</t>".encode_utf16();
        let wide: Vec<u8> = wide.flat_map(u16::to_le_bytes).collect();
        assert_eq!(first_text(western).unwrap(), "Café");
        assert_eq!(first_text(&wide).unwrap(), "Café");
    }

    #[test]
    fn misplaced_declaration_changes_no_encoding() {
        let (space, western) = (" ".repeat(200), "encoding='windows-1252'?>");
        for start in [format!("<!---->{space}<?xml "), format!("<?xml version='>'{space}")] {
            let part = format!("{start}{western}<t>Café</t>");
            assert_eq!(first_text(part.as_bytes()).unwrap(), "Café");
        }
    }
}
