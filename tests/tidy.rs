//! Rules that no compiler checks: which file may name which library, which way the dependencies of
//! crates and modules point, and how text is written.

mod imports;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use self::imports::Modules;

/// The crates of the workspace, by directory.
const CRATES: [&str; 15] = [
    "",
    "base",
    "bench",
    "client",
    "raft",
    "src/facade",
    "src/http",
    "src/rest",
    "src/table",
    "storage",
    "tests/chaos",
    "tests/fuzz",
    "tests/harness",
    "tests/instructions",
    "tests/baselines",
];
/// The folders of `storage/src`, from the bottom up.
const STORAGE_LAYERS: [&str; 7] = ["disk", "model", "packed", "state", "apply", "query", "persist"];
const STORAGE_ROOT: &str = "storage/src/lib.rs";
/// Directories below the root whose files are generated.
const GENERATED: [&str; 2] = ["run", "target"];
/// The longest line, in characters.
const COLUMNS_MAX: usize = 100;
/// A word or phrase on each line, and after a colon what to write instead.
const BANNED_WORDS: &str = include_str!("banned-words.txt");
/// Names that users rely on, and that are therefore no findings.
const RELEASED_NAMES: [&str; 1] = [
    // A public field of `pygmy::client::Timeouts`, which programs build from all its fields.
    "nobody_there",
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The files with one of these extensions: path below the root, and text.
fn files(extensions: &[&str]) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut directories = vec![root().to_owned()];
    while let Some(directory) = directories.pop() {
        let entries = fs::read_dir(&directory);
        for entry in entries.unwrap_or_else(|e| panic!("{}: {e}", directory.display())) {
            let path = entry.expect("a directory's entry is readable").path();
            let name = path.strip_prefix(root()).expect("is below the root").display().to_string();
            let extension = path.extension().and_then(|extension| extension.to_str());
            if path.is_dir() {
                if !name.starts_with('.') && !GENERATED.contains(&name.as_str()) {
                    directories.push(path);
                }
            } else if extension.is_some_and(|extension| extensions.contains(&extension)) {
                let text = fs::read_to_string(&path).unwrap_or_else(|e| panic!("{name}: {e}"));
                found.insert(name, text);
            }
        }
    }
    found
}

/// Every Rust file.
fn sources() -> BTreeMap<String, String> {
    let found = files(&["rs"]);
    assert!(found.len() > 100, "found only {} source files", found.len());
    found
}

/// Every file whose text is checked.
fn texts() -> BTreeMap<String, String> {
    files(&["rs", "md", "toml", "sh"])
}

/// The code of a file without its comments, line by line, numbered from 1. A `//` in a string cuts
/// its line short, which no rule about names minds.
fn code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().map(|line| line.split("//").next().unwrap_or_default());
    (1..).zip(lines)
}

/// Whether `line` contains `word` as a whole name.
fn names(line: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        let ends = word.ends_with(':') || !line[at + word.len()..].starts_with(is_part);
        // A module of this project may have a library's name.
        let is_module = ["self::", "super::"].iter().any(|path| line[..at].ends_with(path));
        ends && !is_module && !line[..at].ends_with(is_part)
    })
}

/// Every use of one of `words` in a file that may not name it.
fn forbidden_uses(words: &[&str], is_allowed: impl Fn(&str) -> bool) -> Vec<String> {
    let mut found = Vec::new();
    for (file, text) in sources() {
        if is_allowed(&file) || file == "tests/tidy.rs" {
            continue;
        }
        for (number, line) in code(&text) {
            for word in words.iter().filter(|word| names(line, word)) {
                found.push(format!("{file}:{number}: {word}"));
            }
        }
    }
    found
}

fn expect_none(found: &[String], rule: &str) {
    assert!(found.is_empty(), "{rule}\n  {}", found.join("\n  "));
}

#[test]
fn sled_is_named_in_one_file() {
    // In the second file, `sled` is the module of that name.
    let allowed = ["storage/src/disk/engine/sled.rs", "storage/src/disk/engine/mod.rs"];
    let found = forbidden_uses(&["sled::"], |file| allowed.contains(&file));
    expect_none(&found, "only storage/src/disk/engine/sled.rs may name sled");
}

#[test]
fn bincode_is_named_in_one_file() {
    let found = forbidden_uses(&["bincode::"], |file| file == "storage/src/disk/codec.rs");
    expect_none(&found, "only storage/src/disk/codec.rs may name bincode");
}

#[test]
fn openraft_is_named_in_one_crate() {
    let words = ["openraft::", "openraft_rt::", "openraft_rt_tokio::"];
    let found = forbidden_uses(&words, |file| file.starts_with("raft/"));
    expect_none(&found, "only raft/ may name openraft");
}

#[test]
fn storage_is_pure_and_synchronous() {
    let words = ["tokio", "async", "axum", "hyper", "reqwest", "SystemTime", "Instant", "env"];
    let found = forbidden_uses(&words, |file| !file.starts_with("storage/src/"));
    expect_none(&found, "storage/ has no clock, no network and no environment");
}

/// The direct dependencies of a crate, of every kind.
fn dependencies(directory: &str) -> BTreeSet<String> {
    let path = root().join(directory).join("Cargo.toml");
    let text = fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let manifest: toml::Table = text.parse().expect("a manifest is TOML");
    let kinds = ["dependencies", "dev-dependencies", "build-dependencies"];
    let tables = kinds.into_iter().filter_map(|kind| manifest.get(kind)?.as_table());
    tables.flat_map(|table| table.keys().cloned()).collect()
}

/// Every package that a package needs, directly or through others.
fn packages_below(package: &str) -> BTreeSet<String> {
    let text = fs::read_to_string(root().join("Cargo.lock")).expect("Cargo.lock is readable");
    let lock: toml::Table = text.parse().expect("Cargo.lock is TOML");
    let mut needs = BTreeMap::<&str, Vec<&str>>::new();
    for entry in lock["package"].as_array().expect("packages are an array") {
        let name = entry["name"].as_str().expect("a name is a string");
        let all = entry.get("dependencies").and_then(toml::Value::as_array).into_iter().flatten();
        // The version follows the name where the lock file has several.
        let all = all.filter_map(|dependency| dependency.as_str()?.split(' ').next());
        needs.entry(name).or_default().extend(all);
    }
    let mut found = BTreeSet::new();
    let mut pending = vec![package];
    while let Some(package) = pending.pop() {
        for needed in &needs[package] {
            if found.insert((*needed).to_owned()) {
                pending.push(needed);
            }
        }
    }
    found
}

/// The members of the workspace, so that a new crate cannot escape these rules.
fn members() -> BTreeSet<String> {
    let text = fs::read_to_string(root().join("Cargo.toml")).expect("the manifest is readable");
    let manifest: toml::Table = text.parse().expect("a manifest is TOML");
    let members = manifest["workspace"]["members"].as_array().expect("members are an array");
    members.iter().map(|member| member.as_str().expect("a path is a string").to_owned()).collect()
}

#[test]
fn dependencies_point_one_way() {
    let own = |directory: &str| -> BTreeSet<String> {
        dependencies(directory).into_iter().filter(|name| name.starts_with("pygmy")).collect()
    };
    let set = |names: &[&str]| -> BTreeSet<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    };
    assert_eq!(own("storage"), set(&[]));
    assert_eq!(own("base"), set(&[]));
    assert_eq!(own("raft"), set(&["pygmy-base", "pygmy-storage"]));
    assert_eq!(own("client"), set(&[]));
    assert_eq!(own("bench"), set(&["pygmy-client"]));
    assert_eq!(own("src/table"), set(&["pygmy-client"]));
    let shared = ["pygmy-client", "pygmy-storage"];
    let above = |more: &[&str]| set(&[&shared, more].concat());
    assert_eq!(own("src/http"), above(&["pygmy-base"]));
    assert_eq!(own("src/rest"), above(&["pygmy-http", "pygmy-raft", "pygmy-table"]));
    // Only its tests use a node.
    assert_eq!(
        own("src/facade"),
        above(&["pygmy-base", "pygmy-harness", "pygmy-http", "pygmy-rest"])
    );
    let is_test = |file: &str| file.starts_with("src/facade/tests/");
    let found =
        forbidden_uses(&["pygmy_rest"], |file| !file.starts_with("src/facade/") || is_test(file));
    expect_none(&found, "the facade does not use the handlers of a node");
    let servers = ["pygmy-bench", "pygmy-facade", "pygmy-http", "pygmy-rest", "pygmy-table"];
    assert_eq!(
        own(""),
        above(&[&servers[..], &["pygmy-base", "pygmy-harness", "pygmy-raft"]].concat())
    );
    assert_eq!(own("tests/harness"), set(&["pygmy-client"]));
    assert_eq!(own("tests/chaos"), set(&["pygmy-bench", "pygmy-client", "pygmy-harness"]));
    assert_eq!(
        own("tests/fuzz"),
        set(&["pygmy", "pygmy-http", "pygmy-raft", "pygmy-rest", "pygmy-storage"])
    );
    assert_eq!(own("tests/instructions"), set(&["pygmy-raft", "pygmy-storage"]));
    assert_eq!(
        own("tests/baselines"),
        set(&[
            "pygmy-bench",
            "pygmy-chaos",
            "pygmy-client",
            "pygmy-harness",
            "pygmy-raft",
            "pygmy-storage"
        ])
    );
    assert_eq!(members(), set(&CRATES[1..]));
}

#[test]
fn modules_form_no_circle() {
    expect_none(&Modules::read(&sources()).circles(), "move what these modules share below them");
}

#[test]
fn storage_layers_point_one_way() {
    let sources = sources();
    let files = sources.keys().filter_map(|file| file.strip_prefix("storage/src/"));
    let top: BTreeSet<_> = files.filter_map(|file| file.split('/').next()).collect();
    assert_eq!(top, STORAGE_LAYERS.into_iter().chain(["lib.rs"]).collect());
    let found = Modules::read(&sources).upward_uses(STORAGE_ROOT, &STORAGE_LAYERS);
    expect_none(&found, &format!("each of {STORAGE_LAYERS:?} uses only those before it"));
}

/// The compiler then keeps all other code from writing them.
#[test]
fn parts_have_private_fields() {
    let mut sources = sources();
    let folders = ["storage/src/state/", "raft/src/node/"];
    sources.retain(|file, _| folders.iter().any(|folder| file.starts_with(folder)));
    let visible_fields = |name: &str| -> Vec<&str> {
        let start = format!(" struct {name} {{\n");
        let found = sources.values().find_map(|text| text.split_once(&start));
        let (_, fields) = found.unwrap_or_else(|| panic!("{name} is no part"));
        let fields = fields.lines().take_while(|line| *line != "}");
        fields.filter(|line| line.trim_start().starts_with("pub")).collect()
    };
    let parts = visible_fields("State");
    assert!(parts.len() >= 6, "{parts:?}");
    let types = parts.iter().map(|part| part.trim_end_matches(',').split(": ").nth(1).unwrap());
    let generic =
        ["Requests", "Leadership", "Health", "Upkeep"].map(|p| format!("{p}<E: Environment>"));
    let of_node = generic.iter().map(String::as_str).chain(["Standing", "Membership", "Integrity"]);
    for name in types.chain(of_node) {
        assert_eq!(visible_fields(name), [""; 0], "only the methods of {name} write its fields");
    }
}

/// The lines that write a counter of an item, or know its shelves, its counts or its ledger.
fn stock_writes(text: &str) -> Vec<usize> {
    let known = "push_ledger( update_counts( item.shelves shelves_mut( needs_shelves( counted_ms \
        counted_at( is_counted_since( .discrepancies";
    let counters = "stock reserved received sold written_off owed allocated waiting unbooked";
    let counters = counters
        .split(' ')
        .flat_map(|name| ["=", "+=", "-="].map(|sign| format!("item.{name} {sign} ")));
    let methods = include_str!("../storage/src/model/catalog.rs").lines();
    let methods = methods.filter_map(|line| line.split_once("(&mut self")?.0.rsplit(' ').next());
    let all = known.split(' ').map(str::to_owned).chain(counters);
    let all: Vec<_> = all.chain(methods.map(|name| format!("item.{name}("))).collect();
    let found = code(text).filter(|(_, line)| all.iter().any(|one| line.contains(one)));
    found.map(|(number, _)| number).collect()
}

#[test]
fn one_module_moves_the_stock() {
    assert_eq!(stock_writes("item.sold += 1;\nitem.sold == 1;\nback.item.gain(2);"), [1, 3]);
    let (mut outside, mut inside) = (Vec::new(), Vec::new());
    for (file, text) in sources().iter().filter(|(file, _)| file.starts_with("storage/src/apply/"))
    {
        if file.contains("/stock/") {
            let found = code(text).filter(|(_, line)| line.contains(".source()."));
            inside.extend(found.map(|(number, _)| format!("{file}:{number}")));
        } else {
            outside.extend(stock_writes(text).iter().map(|number| format!("{file}:{number}")));
        }
    }
    expect_none(&outside, "give a Movement to storage/src/apply/stock");
    expect_none(&inside, "take place and time from the Movement, and not from the entry");
}

/// The parameters of a function, from the text that follows its `fn`.
fn parameters(signature: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    let mut depth = 0;
    let mut previous = ' ';
    for c in signature.chars() {
        let opens = "([{<".contains(c);
        let closes = ")]}".contains(c) || (c == '>' && previous != '-');
        previous = c;
        depth += i32::from(opens) - i32::from(closes);
        match found.last_mut() {
            None if c == '(' && depth == 1 => found.push(String::new()),
            // The name and the generics.
            None => {}
            Some(_) if depth == 0 => break,
            Some(_) if c == ',' && depth == 1 => found.push(String::new()),
            Some(parameter) => parameter.push(c),
        }
    }
    found
}

/// The characters of a text that no bracket encloses, with their positions.
fn outside_brackets(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut depth = 0;
    text.char_indices().filter(move |(_, c)| {
        depth += i32::from("([{".contains(*c)) - i32::from(")]}".contains(*c));
        depth == 0
    })
}

/// Whether the type of a parameter is a tuple or an array, or a reference to one.
fn is_tuple_or_array(parameter: &str) -> bool {
    let parameter = parameter.replace("::", "_");
    let Some((colon, _)) = outside_brackets(&parameter).find(|(_, c)| *c == ':') else {
        return false;
    };
    let written = &parameter[colon + 1..];
    let Some(bracket) = written.find(['(', '[']) else { return false };
    let mut before = written[..bracket].split([' ', '\n', '&']);
    if !before.all(|word| word.is_empty() || word == "mut" || word.starts_with('\'')) {
        return false;
    }
    let separator = if written[bracket..].starts_with('(') { ',' } else { ';' };
    outside_brackets(&written[bracket + 1..]).any(|(_, c)| c == separator)
}

/// The lines on which a function begins that takes a tuple or an array.
fn functions_with_tuples(text: &str) -> Vec<usize> {
    let text = Vec::from_iter(code(text).map(|(_, line)| line)).join("\n");
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    let functions = text.match_indices("fn ").filter(|(at, _)| !text[..*at].ends_with(is_name));
    functions
        .filter(|(at, _)| parameters(&text[*at..]).iter().any(|one| is_tuple_or_array(one)))
        .map(|(at, _)| text[..at].matches('\n').count() + 1)
        .collect()
}

#[test]
fn apply_takes_no_tuples() {
    for forbidden in [
        "fn f(x: (A, B)) {}",
        "fn f(\n    &self,\n    (a, b): (A, B),\n) {}",
        "fn f<'a>(x: &'a mut (A, B)) {}",
        "fn f<F: Fn(A) -> B>(f: F, x: &(A, B)) {}",
        "fn f(x: [T; 4]) {}",
    ] {
        assert_eq!(functions_with_tuples(forbidden), [1], "{forbidden}");
    }
    for allowed in [
        "fn f(x: &[(A, B)], y: &[[T; 4]], (): ()) -> (A, B) {}",
        "fn f(x: impl Iterator<Item = (A, B)>, y: &(impl Fn(A, B) + Send)) {}",
    ] {
        assert!(functions_with_tuples(allowed).is_empty(), "{allowed}");
    }
    let mut found = Vec::new();
    for (file, text) in sources().iter().filter(|(file, _)| file.starts_with("storage/src/apply/"))
    {
        found.extend(functions_with_tuples(text).iter().map(|number| format!("{file}:{number}")));
    }
    expect_none(&found, "pass the values one by one, or as a struct that names them");
}

#[test]
fn rules_of_feature_levels_have_names() {
    let mut found = Vec::new();
    for (file, text) in sources().iter().filter(|(file, _)| !file.contains("tests")) {
        for (number, line) in code(text).take_while(|(_, line)| *line != "mod tests {") {
            if line.split("Level::new(").skip(1).any(|rest| rest.starts_with(char::is_numeric)) {
                found.push(format!("{file}:{number}"));
            }
        }
    }
    expect_none(&found, "give the rule a name in storage/src/disk/level.rs");
}

#[test]
fn handlers_are_above_their_crate() {
    let above =
        ["src/rest/handlers/", "src/rest/interface.rs", "src/rest/lib.rs", "src/rest/tests"];
    let found = forbidden_uses(&["handlers::"], |file| {
        !file.starts_with("src/rest/") || above.iter().any(|start| file.starts_with(start))
    });
    expect_none(&found, "the handlers use the other modules of their crate, not the reverse");
}

#[test]
fn libraries_stay_in_their_crates() {
    let expect_without = |directory: &str, unwanted: &[&str]| {
        let is_unwanted =
            |name: &String| unwanted.contains(&name.as_str()) || name.starts_with("openraft");
        let found: Vec<_> = dependencies(directory).into_iter().filter(is_unwanted).collect();
        expect_none(&found, &format!("{directory}/Cargo.toml may not depend on these"));
    };
    let network = ["tokio", "axum", "hyper", "hyper-util", "reqwest", "tower", "http", "futures"];
    expect_without("storage", &network);
    for directory in CRATES.into_iter().filter(|name| !["raft", "storage"].contains(name)) {
        expect_without(directory, &["sled", "bincode"]);
    }
    let raft = dependencies("raft");
    assert!(!raft.contains("sled") && !raft.contains("bincode"), "{raft:?}");
    assert!(raft.contains("openraft") && dependencies("storage").contains("sled"), "{raft:?}");
}

/// A program that only talks to a store does not build one.
#[test]
fn client_and_bench_need_no_server() {
    let is_server = |name: &String| {
        ["axum", "bincode", "sled"].contains(&name.as_str()) || name.starts_with("openraft")
    };
    for package in ["pygmy-client", "pygmy-bench"] {
        let found: Vec<_> = packages_below(package).into_iter().filter(is_server).collect();
        expect_none(&found, &format!("{package} may not need these, directly or through others"));
    }
    assert!(packages_below("pygmy").iter().any(is_server));
}

#[test]
fn rust_files_start_with_module_docs() {
    let found: Vec<String> = sources()
        .into_iter()
        .filter(|(_, text)| !text.starts_with("//! "))
        .map(|(file, _)| file)
        .collect();
    expect_none(&found, "every Rust file begins with `//!`");
}

#[test]
fn no_code_is_unfinished() {
    let mut found = Vec::new();
    let macros = ["dbg!", "todo!", "unimplemented!"];
    for (file, text) in sources().into_iter().filter(|(file, _)| file != "tests/tidy.rs") {
        for (number, line) in code(&text) {
            for name in macros.iter().filter(|name| line.contains(**name)) {
                found.push(format!("{file}:{number}: {name}"));
            }
        }
        for (number, line) in (1..).zip(text.lines()) {
            if ["TODO", "FIXME", "XXX"].iter().any(|mark| line.contains(mark)) {
                found.push(format!("{file}:{number}: {}", line.trim()));
            }
        }
    }
    expect_none(&found, "an open task is an issue, not a comment");
}

#[test]
fn no_test_is_ignored() {
    let mut found = Vec::new();
    for (file, text) in sources().into_iter().filter(|(file, _)| file != "tests/tidy.rs") {
        for (number, line) in code(&text).filter(|(_, line)| line.contains("#[ignore")) {
            found.push(format!("{file}:{number}: {}", line.trim()));
        }
    }
    expect_none(&found, "a test that cannot run prints the reason itself");
}

/// The words of a text in lower case, each with its line. Identifiers are split at `_` and at
/// capitals. Punctuation ends a phrase and is an empty word; a new line of a comment is none.
fn words(text: &str) -> Vec<(usize, String)> {
    let mut words = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim().trim_start_matches(['/', '!', '#', '*', '>']).trim_end_matches('\\');
        let mut word = String::new();
        let mut previous = ' ';
        for c in line.chars().chain([' ']) {
            let is_next_word = c.is_uppercase() && previous.is_lowercase();
            if (is_next_word || !c.is_alphabetic()) && !word.is_empty() {
                words.push((number, std::mem::take(&mut word)));
            }
            if c.is_alphabetic() {
                word.extend(c.to_lowercase());
            } else if !c.is_whitespace() && !['_', '\''].contains(&c) {
                words.push((number, String::new()));
            }
            previous = c;
        }
    }
    words
}

/// The banned words, each with what to write instead.
fn banned_words() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = BANNED_WORDS.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split_once(": ").expect("a replacement follows after a colon"))
}

/// The banned words in a text, as `line: "word": replacement`.
fn banned_in(text: &str) -> Vec<String> {
    let text = RELEASED_NAMES.iter().fold(text.to_owned(), |text, name| text.replace(name, "."));
    let all = words(&text);
    let mut found = Vec::new();
    for (banned, instead) in banned_words() {
        let phrase: Vec<_> = words(banned).into_iter().map(|(_, word)| word).collect();
        for at in all.windows(phrase.len()) {
            if at.iter().map(|(_, word)| word).eq(&phrase) {
                found.push(format!("{}: \"{banned}\": write {instead}", at[0].0));
            }
        }
    }
    found
}

/// The numbers of the lines that are too long. In Markdown, tables, links and code blocks are
/// exempt.
fn long_lines(text: &str, is_markdown: bool) -> Vec<usize> {
    let mut found = Vec::new();
    let mut in_code_block = false;
    for (number, line) in (1..).zip(text.lines()) {
        let start = line.trim_start();
        in_code_block ^= is_markdown && (start.starts_with("```") || start.starts_with("~~~"));
        let is_exempt =
            is_markdown && (in_code_block || start.starts_with('|') || line.contains("]("));
        if !is_exempt && line.chars().count() > COLUMNS_MAX {
            found.push(number);
        }
    }
    found
}

#[test]
fn texts_have_no_banned_words() {
    let texts = texts();
    let in_file = |(file, text): (&String, &String)| {
        banned_in(text).into_iter().map(|found| format!("{file}:{found}")).collect::<Vec<_>>()
    };
    let found: Vec<_> = texts.iter().flat_map(in_file).collect();
    expect_none(&found, "standard terms lead to the code with one search");
}

#[test]
fn lines_end_at_column_100() {
    let mut found = Vec::new();
    for (file, text) in texts() {
        let lines = long_lines(&text, file.ends_with(".md"));
        found.extend(lines.into_iter().map(|line| format!("{file}:{line}")));
    }
    expect_none(&found, "a line has at most 100 columns");
}

#[test]
fn rules_about_names_detect_violations() {
    assert!(names("tokio::spawn", "tokio") && names("tokio", "tokio"));
    assert!(names("use sled::Db;", "sled::") && !names("super::sled::sync_dir", "sled::"));
    assert!(!names("fn untrammelled_sledge()", "sled") && !names("handsled", "sled"));
    let lines: Vec<_> = code("//! sled\nlet a = 1; // sled\nsled::open()").collect();
    assert_eq!(lines, [(1, ""), (2, "let a = 1; "), (3, "sled::open()")]);
}

/// A crate in which `c` uses `b`, `b` uses `a`, and `a::inner` has this code.
fn crate_with(code: &str) -> BTreeMap<String, String> {
    let files = [
        ("x/lib.rs", "mod a; mod b; mod c; pub use c::{C as Renamed, deep::*}; struct Root;"),
        ("x/a/mod.rs", "mod inner; use super::*; pub struct A(inner::Inner);"),
        ("x/a/inner.rs", code),
        ("x/b.rs", "use crate::a::A;"),
        ("x/c.rs", "pub struct C(super::b::B); pub mod deep { pub fn globbed() {} }"),
    ];
    files.map(|(file, text)| (file.to_owned(), text.to_owned())).into()
}

#[test]
fn rules_about_imports_detect_violations() {
    let counts = |code| {
        let sources = crate_with(code);
        let modules = Modules::read(&sources);
        (modules.circles().len(), modules.upward_uses("x/lib.rs", &["a", "b", "c"]).len())
    };
    for code in [
        "use crate::{Root, c::{self as other},};",
        "pub use super::super::c::*;",
        "use crate::Renamed;",
        "use super::*; fn f() { globbed() }",
        "fn f<'a>() { g('\"', r#\"\\\"#, \"//\", S { ..crate::c::new() }) }",
        "macro_rules! m { () => { $crate::c::C } }",
        "struct S { #[serde(default, with = \"crate::c\")] field: u8 }",
        "#[cfg(test)] mod tests {} mod other { use crate::c; }",
    ] {
        assert_eq!(counts(code), (1, 1), "{code}");
    }
    for code in [
        "use {super::A, crate::Root};",
        "/// [`crate::c`]\nconst TEXT: &str = \"crate::c\"; /* crate::c */",
        "#[cfg(doc)] use crate::c::C;",
        "use super::*; struct Renamed; fn f(c: Renamed) { c.globbed() }",
        "#[cfg(test)] mod tests { use crate::c::C; }",
    ] {
        assert_eq!(counts(code), (0, 0), "{code}");
    }
    let in_tests = "#[cfg(test)] mod tests { mod p { use super::q; } mod q { use super::p; } }";
    assert_eq!(counts(in_tests), (1, 0));

    let circle = "a uses b (x/a/inner.rs: crate::b)\n    b uses a (x/b.rs: crate::a::A)";
    assert_eq!(Modules::read(&crate_with("use crate::b;")).circles(), [circle]);
}

#[test]
fn rules_about_text_detect_violations() {
    for (banned, _) in banned_words() {
        let parts: Vec<_> = banned.split([' ', '\'']).collect();
        let wrapped = format!("    /// A node: {}\n", parts.join("\n    /// "));
        let name = format!("fn is_{}_now() {{}}", parts.join("_"));
        let string = format!("\"{}\"", banned.to_uppercase());
        for text in [wrapped, name, string] {
            assert_eq!(banned_in(&text).len(), 1, "{text}");
        }
        assert_eq!(banned_in(&format!("x{banned} {banned}x")), [""; 0]);
        assert!(parts.len() == 1 || banned_in(&parts.join(", ")).is_empty(), "{banned}");
    }
    assert_eq!(banned_in(&RELEASED_NAMES.join(" ")), [""; 0]);

    let long = "x".repeat(COLUMNS_MAX + 1);
    assert_eq!(long_lines(&format!("é{}\n{long}", &long[2..]), false), [2]);
    let markdown = format!("| {long}\n[a]({long})\n```\n{long}\n```\n{long}");
    assert_eq!(long_lines(&markdown, true), [6]);
    assert_eq!(long_lines(&markdown, false), [1, 2, 4, 6]);
}
