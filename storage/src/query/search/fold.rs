//! Normalization of text for search and sorting: case folding, and removal of accents.

use std::cmp::Ordering;

use icu_casemap::CaseMapper;
use icu_normalizer::DecomposingNormalizerBorrowed;
use icu_properties::{
    CodePointMapData,
    props::{GeneralCategory, Script},
};

/// Characters of a word that are compared. Limits the size of one title in an index.
const WORD_CHARS_MAX: usize = 32;
/// Letters of scripts without spaces that an index stores of a word. Each such letter starts a
/// word, so whole words would take space in proportion to the square of a title's length.
const STEM_UNSPACED_MAX: usize = 2;
/// Characters that join the parts of a word, as in `O'Reilly`, `Wi-Fi` and `U.S.`, and in an ISBN.
const JOINERS: [char; 7] = ['\'', '`', '\u{2018}', '\u{2019}', '-', '\u{2010}', '.'];
/// An accent that is often typed as an apostrophe. Its normal form is a space.
const ACUTE_ACCENT: char = '\u{b4}';
/// Bytes of a title that are compared for sorting. Limits the size of a cursor.
const TITLE_KEY_BYTES_MAX: usize = 256;

/// Normalizes a text: decomposes compatibility forms (NFKD), folds case, removes marks and
/// invisible characters, and replaces the Latin letters that Unicode does not decompose by ASCII.
/// `Straße` becomes `strasse`, `Łódź` becomes `lodz`.
pub fn fold(text: &str) -> String {
    match text.is_ascii() {
        true => text.to_ascii_lowercase(),
        false => fold_any(text),
    }
}

fn fold_any(text: &str) -> String {
    let (nfkd, categories) =
        (DecomposingNormalizerBorrowed::new_nfkd(), CodePointMapData::<GeneralCategory>::new());
    let text = text.replace(ACUTE_ACCENT, "'");
    let decomposed = nfkd.normalize(&text);
    let cased = CaseMapper::new().fold_string(&decomposed);
    let mut folded = String::with_capacity(cased.len());
    // For a few characters, case folding returns composed letters again.
    for letter in nfkd.normalize(&cased).chars() {
        match (plain_letters(letter), categories.get(letter)) {
            (Some(letters), _) => folded.push_str(letters),
            (
                None,
                GeneralCategory::NonspacingMark
                | GeneralCategory::EnclosingMark
                | GeneralCategory::Format,
            ) => {}
            (None, _) => folded.push(letter),
        }
    }
    folded
}

/// The usual ASCII spelling of Latin letters that Unicode does not decompose, and of apostrophes
/// that count as letters, as in `Hawaiʻi`.
fn plain_letters(letter: char) -> Option<&'static str> {
    Some(match letter {
        'æ' => "ae",
        'đ' | 'ð' => "d",
        'ħ' => "h",
        'ı' => "i",
        'ĸ' => "k",
        'ł' => "l",
        'ŋ' => "n",
        'ø' => "o",
        'œ' => "oe",
        'ŧ' => "t",
        'þ' => "th",
        '\u{2bb}' | '\u{2bc}' => "'",
        _ => return None,
    })
}

/// A word of a query: a normalized sequence of letters and digits. A text has it if one of the
/// text's words begins with `prefix` or with `joined`.
///
/// `wi-fi` has the words `wi` and `fi`, both with `joined: wifi`. So it finds `Wi-Fi`, `wi fi` and
/// `WiFi`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct QueryWord {
    pub(super) prefix: String,
    /// The whole compound, if the word is a part of one.
    pub(super) joined: Option<String>,
}

impl QueryWord {
    /// The beginnings of words that are searched for.
    pub(super) fn beginnings(&self) -> impl Iterator<Item = &str> {
        std::iter::once(&*self.prefix).chain(self.joined.as_deref())
    }

    /// Whether a word of a text is this one.
    pub(super) fn begins(&self, word: &str) -> bool {
        self.beginnings().any(|beginning| word.starts_with(beginning))
    }

    /// Whether the stems of a text's words decide that the text has this word.
    pub(super) fn is_stem(&self) -> bool {
        self.beginnings().all(|beginning| stem(beginning) == beginning)
    }

    /// Words that begin a stem of each text with this word.
    pub(super) fn stems(&self) -> Vec<Self> {
        let joined = self.joined.as_deref().map(|joined| stem(joined).to_owned());
        let mut stems = vec![Self { prefix: stem(&self.prefix).to_owned(), joined }];
        if !self.is_stem() && self.joined.is_none() {
            // A single letter is part of the stem before it.
            let inner = inner_words(&self.prefix).filter(|word| word.chars().nth(1).is_some());
            stems.extend(inner.map(|word| Self { prefix: stem(word).to_owned(), joined: None }));
        }
        stems
    }
}

/// The words of a query.
pub(super) fn query_words(text: &str) -> Vec<QueryWord> {
    let folded = fold(text);
    let words = compounds(&folded).flat_map(|compound| {
        let joined = joined(compound).map(|joined| beginning(&joined).to_owned());
        let word =
            move |run| QueryWord { prefix: beginning(run).to_owned(), joined: joined.clone() };
        runs(compound).map(word)
    });
    words.collect()
}

/// Calls `take` for each word under which a text can be found. `O'Reilly` is found under its parts,
/// and as `oreilly`. In `DistributedSystems`, a word also starts at the second capital.
///
/// In scripts without spaces between words, such as Chinese or Thai, a word starts at each letter,
/// so that words inside a sequence of letters are found.
pub(super) fn each_word(text: &str, mut take: impl FnMut(&str)) {
    let folded = fold(text);
    for compound in compounds(&folded) {
        let mut parts = 0;
        for run in runs(compound) {
            parts += 1;
            take(beginning(run));
            inner_words(run).for_each(&mut take);
        }
        if parts > 1
            && let Some(joined) = joined(compound)
        {
            take(beginning(&joined));
            inner_words(&joined).for_each(&mut take);
        }
    }
    for run in runs(text) {
        let mut after_lowercase = false;
        for (at, letter) in run.char_indices() {
            if after_lowercase
                && letter.is_uppercase()
                && let Some(word) = runs(&fold(beginning(&run[at..]))).next()
            {
                take(beginning(word));
            }
            after_lowercase = letter.is_lowercase();
        }
    }
}

/// The words that start inside a sequence of letters: at each letter of a script without spaces,
/// and after it.
fn inner_words(run: &str) -> impl Iterator<Item = &str> {
    let letters = if run.is_ascii() { "" } else { run };
    let mut after_unspaced = false;
    letters.char_indices().filter_map(move |(at, letter)| {
        let unspaced = is_unspaced(letter);
        let starts = std::mem::replace(&mut after_unspaced, unspaced) || unspaced;
        (at > 0 && starts).then(|| beginning(&run[at..]))
    })
}

/// The beginning of a word that an index stores: the whole word, or a bigram in scripts without
/// spaces.
pub(super) fn stem(word: &str) -> &str {
    if word.is_ascii() {
        return word;
    }
    let mut unspaced = word.char_indices().filter(|(_, letter)| is_unspaced(*letter));
    match unspaced.nth(STEM_UNSPACED_MAX - 1) {
        Some((at, letter)) => &word[..at + letter.len_utf8()],
        None => word,
    }
}

/// Sequences of letters, digits and the characters that join them.
fn compounds(folded: &str) -> impl Iterator<Item = &str> {
    let separates = |c: char| !c.is_alphanumeric() && !JOINERS.contains(&c);
    folded.split(separates).filter(|compound| !compound.is_empty())
}

fn runs(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|run| !run.is_empty())
}

/// A compound without its joiners, as many people type it. `None` if it has one part only, and for
/// numbers like 3.5.
fn joined(compound: &str) -> Option<String> {
    let has_decimals =
        compound.split('.').skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_digit()));
    let is_joined = runs(compound).nth(1).is_some() && !has_decimals;
    is_joined.then(|| runs(compound).collect())
}

fn beginning(word: &str) -> &str {
    match word.char_indices().nth(WORD_CHARS_MAX) {
        Some((end, _)) => &word[..end],
        None => word,
    }
}

/// Whether the letter's script has no spaces between words.
fn is_unspaced(letter: char) -> bool {
    !letter.is_ascii()
        && [
            Script::Han,
            Script::Hiragana,
            Script::Katakana,
            Script::Khmer,
            Script::Lao,
            Script::Myanmar,
            Script::Thai,
        ]
        .contains(&CodePointMapData::<Script>::new().get(letter))
}

/// The sort key of a title.
pub(super) fn title_key(title: &str) -> String {
    let mut key = fold(title);
    let end = (0..=TITLE_KEY_BYTES_MAX.min(key.len())).rev().find(|end| key.is_char_boundary(*end));
    key.truncate(end.unwrap_or(0));
    key
}

/// Compares the sort key of a title with another key. The first letters usually decide, so the key
/// is rarely computed: a page of a million titles compares each of them.
pub(super) fn compare_title(title: &str, key: &str) -> Ordering {
    for (letter, other) in title.bytes().zip(key.bytes()) {
        if !letter.is_ascii() {
            break;
        }
        match letter.to_ascii_lowercase().cmp(&other) {
            Ordering::Equal => {}
            decided => return decided,
        }
    }
    title_key(title).as_str().cmp(key)
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn case_accents_and_forms_are_normalized() {
        for (text, folded) in [
            ("Straße nach Oberhausen", "strasse nach oberhausen"),
            ("STRASSE", "strasse"),
            ("GROẞ", "gross"),
            ("Café", "cafe"),
            ("Cafe\u{301}", "cafe"),
            ("Ångström", "angstrom"),
            ("Łódź", "lodz"),
            ("København", "kobenhavn"),
            ("Ǿ", "o"),
            ("Þingvellir", "thingvellir"),
            ("Æsop, œuvre", "aesop, oeuvre"),
            ("İstanbul ISPARTA ısı", "istanbul isparta isi"),
            ("ﬁnal ﬀ", "final ff"),
            ("Ｆｕｌｌ　ｗｉｄｔｈ", "full width"),
            ("№ 5 ½ ² ™", "no 5 1⁄2 2 tm"),
            ("ΣΊΣΥΦΟΣ", "σισυφοσ"),
            ("Σίσυφος", "σισυφοσ"),
            ("Ёлка", "елка"),
            ("Tiếng Việt", "tieng viet"),
            ("Buch\u{ad}handel", "buchhandel"),
            ("ガラス", "カラス"),
            ("O´Neill, Hawaiʻi, OʼBrien", "o'neill, hawai'i, o'brien"),
            ("", ""),
        ] {
            assert_eq!(fold(text), folded, "{text:?}");
        }
    }

    #[test]
    fn words_are_sequences_of_letters_and_digits() {
        let words = |text| {
            let mut words = Vec::new();
            each_word(text, |word| words.push(word.to_owned()));
            words
        };
        assert_eq!(
            words("O'Reilly: C++ & TCP/IP, 2nd ed."),
            ["o", "reilly", "oreilly", "c", "tcp", "ip", "2nd", "ed"]
        );
        assert_eq!(words("U.S. 3.5 mm"), ["u", "s", "us", "3", "5", "mm"]);
        assert_eq!(words("rock-’n’-roll"), ["rock", "n", "roll", "rocknroll"]);
        assert_eq!(words("東京大学"), ["東京大学", "京大学", "大学", "学"]);
        assert_eq!(words("第3章x"), ["第3章x", "3章x", "章x", "x"]);
        assert_eq!(words("日本 Kyōto"), ["日本", "本", "kyoto"]);
        assert_eq!(
            words("HowToÜben: TCP"),
            ["howtouben", "tcp", "touben", "uben"],
            "capitals start words"
        );
        assert_eq!(words(" -- "), [""; 0]);
        assert_eq!(words(&"a".repeat(100)), ["a".repeat(32)]);
    }

    #[test]
    fn query_word_matches_parts_or_compound() {
        let matches = |query, text| {
            let mut missing = query_words(query);
            each_word(text, |word| missing.retain(|wanted| !wanted.begins(word)));
            missing.is_empty()
        };
        for (query, text) in [
            ("oreilly", "O'Reilly"),
            ("o'reilly", "OReilly"),
            ("O’Reilly", "O Reilly"),
            ("wifi", "Wi-Fi"),
            ("wi-fi", "WiFi"),
            ("Distributed-Systems", "Systems, distributed"),
            ("email", "E-Mail"),
            ("drivers", "Driver's licence"),
            ("oneill", "O´Neill"),
            ("o'neill", "O`Neill"),
            ("hawaii", "Hawaiʻi"),
            ("distributed sys", "DistributedSystems"),
            ("distributedsystems", "DistributedSystems"),
            ("us", "U.S. history"),
            ("9783161484100", "ISBN 978-3-16-148410-0"),
            ("978-3-16-148410-0", "ISBN 9783161484100"),
            ("978-3-16", "ISBN 9783161484100"),
        ] {
            assert!(matches(query, text), "{query:?} does not find {text:?}");
        }
        assert!(!matches("wi-fi", "Wi"));
        assert!(!matches("35", "3.5 mm"));
        assert!(!matches("stems", "DistributedSystems"));
    }

    #[test]
    fn fold_is_idempotent_and_equal_for_ascii() {
        let mut random = ChaCha8Rng::seed_from_u64(7);
        for _ in 0..20_000 {
            let text: String =
                (0..random.random_range(0..12)).map(|_| letter(&mut random)).collect();
            let folded = fold(&text);
            assert_eq!(fold(&folded), folded, "{text:?}");
            let ascii: String = text.chars().filter(char::is_ascii).collect();
            assert_eq!(fold(&ascii), fold_any(&ascii), "{ascii:?}");
        }
    }

    #[test]
    fn titles_compare_like_their_keys() {
        let mut random = ChaCha8Rng::seed_from_u64(8);
        for _ in 0..20_000 {
            let mut title = |most: usize| -> String {
                let common = ["", "Straße ", "the art of ", &"long ".repeat(60)];
                let begin = common[random.random_range(0..common.len())].to_owned();
                (0..random.random_range(0..most)).fold(begin, |mut text, _| {
                    text.push(letter(&mut random));
                    text
                })
            };
            let (one, other) = (title(3), title_key(&title(3)));
            assert_eq!(
                compare_title(&one, &other),
                title_key(&one).as_str().cmp(&other),
                "{one:?} and {other:?}"
            );
        }
    }

    fn letter(random: &mut ChaCha8Rng) -> char {
        match random.random_range(0..6) {
            0 => random.random_range('\u{80}'..='\u{24f}'),
            1 => random.random_range('\u{300}'..='\u{3ff}'),
            2 => random.random(),
            _ => random.random_range(' '..='~'),
        }
    }
}
