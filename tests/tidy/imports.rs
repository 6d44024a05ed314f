//! Which module of a crate uses which other one.
//!
//! The graph is read from tokens, not from a syntax tree, so that it includes the arguments of
//! macros and attributes. A module and its descendants count as one, so each import is an edge
//! between two siblings. Unit tests stand above the code that they test: the imports of a
//! `#[cfg(test)]` module count only among the modules inside it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The attributes of serde whose string is a path.
const SERDE_PATHS: [&str; 10] = [
    "default",
    "deserialize_with",
    "from",
    "getter",
    "into",
    "remote",
    "serialize_with",
    "skip_serializing_if",
    "try_from",
    "with",
];
/// The keywords before the name of an item.
const ITEMS: [&str; 7] = ["const", "enum", "fn", "static", "struct", "trait", "type"];

/// The segments of a path. The full path of a module begins with the root file of its crate.
type Path<'a> = Vec<&'a str>;

fn is_letter(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The length of the token, comment or literal at the start of `text`.
fn token_length(text: &str) -> usize {
    let through = |from: usize, end: &str| {
        text[from..].find(end).map_or(text.len(), |at| from + at + end.len())
    };
    let word = text.find(|c| !is_letter(c)).unwrap_or(text.len());
    let hashes = text[word..].bytes().take_while(|byte| *byte == b'#').count();
    if ["r", "br", "cr"].contains(&&text[..word]) && text[word + hashes..].starts_with('"') {
        return through(word + hashes + 1, &format!("\"{}", "#".repeat(hashes)));
    }
    match text.chars().take(3).collect::<Vec<_>>()[..] {
        ['/', '/', ..] => through(2, "\n"),
        ['/', '*', ..] => through(2, "*/"),
        [':', ':', ..] | ['.', '.', ..] => 2,
        ['\'', '\\', _] => through(3, "'"),
        ['\'', c, '\''] => c.len_utf8() + 2,
        ['\'', ..] => 1 + token_length(&text[1..]),
        ['"', ..] => {
            let mut at = 1;
            while text.as_bytes()[at] != b'"' {
                at += 1 + usize::from(text.as_bytes()[at] == b'\\');
            }
            at + 1
        }
        [c, ..] => word.max(c.len_utf8()),
        [] => 0,
    }
}

/// The tokens of a text, without its comments.
fn tokens(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_length(rest));
        let is_path = matches!(found[..], [.., "(" | ",", key, "="] if SERDE_PATHS.contains(&key));
        if is_path && token.starts_with('"') {
            found.extend(tokens(token.trim_matches('"')).into_iter().chain(["(", ")"]));
        } else if !token.starts_with("//") && !token.starts_with("/*") {
            found.push(token);
        }
        rest = after.trim_start();
    }
    found
}

#[derive(Default)]
struct Module<'a> {
    file: &'a str,
    /// The length of the path of the innermost `#[cfg(test)]` module around this code, or 0.
    test_depth: usize,
    items: BTreeSet<&'a str>,
    /// What each name of a `use` stands for. A glob has the name `*`.
    imports: Vec<(&'a str, Path<'a>)>,
    /// Each path of the code, as it is written.
    paths: BTreeSet<Path<'a>>,
}

impl<'a> Module<'a> {
    /// Reads the part of a `use` that follows `path`, and returns the tokens after it.
    fn read_use<'t>(&mut self, mut path: Path<'a>, tokens: &'t [&'a str]) -> &'t [&'a str] {
        let (last, name, rest) = match tokens {
            ["{", ..] => {
                let mut rest = tokens;
                while matches!(rest, ["{" | ",", ..]) {
                    rest = self.read_use(path.clone(), &rest[1..]);
                }
                return &rest[1..];
            }
            [] | ["}", ..] => return tokens,
            [segment, "::", rest @ ..] | [segment @ "::", rest @ ..] => {
                path.push(segment);
                return self.read_use(path, rest);
            }
            [last, "as", name, rest @ ..] => (*last, *name, rest),
            ["self", rest @ ..] => ("self", path[path.len() - 1], rest),
            [last, rest @ ..] => (*last, *last, rest),
        };
        path.push(last);
        self.paths.insert(path.clone());
        self.imports.push((name, path));
        rest
    }
}

/// The modules of all crates, by their full path.
pub(super) struct Modules<'a> {
    sources: &'a BTreeMap<String, String>,
    all: BTreeMap<Path<'a>, Module<'a>>,
}

impl<'a> Modules<'a> {
    /// Reads the texts of files, by name. A file that no `mod` declares is the root of a crate.
    pub(super) fn read(sources: &'a BTreeMap<String, String>) -> Self {
        let mut modules = Self { sources, all: BTreeMap::new() };
        let mut files: Vec<_> = sources.keys().collect();
        let is_root = |file: &str| file.ends_with("/lib.rs") || file.ends_with("/main.rs");
        files.sort_by_key(|file| (!is_root(file), file.matches('/').count()));
        for file in files {
            if modules.all.values().all(|module| module.file != file) {
                modules.read_module(vec![file], file, 0, &tokens(&sources[file]));
            }
        }
        modules
    }

    /// Reads a module with its descendants, and returns the tokens after it.
    fn read_module<'t>(
        &mut self,
        own: Path<'a>,
        file: &'a str,
        test_depth: usize,
        mut rest: &'t [&'a str],
    ) -> &'t [&'a str] {
        let mut module = Module { file, test_depth, ..Module::default() };
        let (mut depth, mut is_test) = (0, false);
        while let [token, after @ ..] = rest {
            rest = after;
            match (*token, after) {
                ("}", _) if depth == 0 => break,
                ("}", _) => (depth, is_test) = (depth - 1, false),
                ("{", _) => depth += 1,
                (";", _) => is_test = false,
                ("cfg", ["(", "test", ")", ..]) => is_test = true,
                ("cfg", ["(", "doc", ")", "]", "use", tree @ ..]) => {
                    rest = Module::default().read_use(Vec::new(), tree);
                }
                ("use", _) => rest = module.read_use(Vec::new(), after),
                ("mod", [name, end @ ("{" | ";"), body @ ..]) => {
                    let child = [&own[..], &[name]].concat();
                    let test_depth = if is_test { child.len() } else { test_depth };
                    is_test = false;
                    if *end == "{" {
                        rest = self.read_module(child, file, test_depth, body);
                    } else {
                        let (file, text) = self.source(&child);
                        self.read_module(child, file, test_depth, &tokens(text));
                    }
                }
                (_, [name, ..]) if depth == 0 && ITEMS.contains(token) => {
                    module.items.insert(name);
                }
                ("." | "::" | "fn", [name, after @ ..]) if name.starts_with(is_letter) => {
                    rest = after;
                }
                _ if token.starts_with(is_letter) => {
                    let mut path = vec![*token];
                    while let ["::", segment, after @ ..] = rest {
                        path.push(segment);
                        rest = after;
                    }
                    // Any other single name is taken for a variable.
                    let is_call = matches!(rest, ["(" | "!", ..]);
                    if path.len() > 1 || is_call || token.starts_with(char::is_uppercase) {
                        module.paths.insert(path);
                    }
                }
                _ => {}
            }
        }
        self.all.insert(own, module);
        rest
    }

    /// The name and the text of a module's file.
    fn source(&self, module: &[&str]) -> (&'a String, &'a String) {
        let directory = module[0].trim_end_matches(|c| c != '/');
        let stem = format!("{directory}{}", module[1..].join("/"));
        let find = |end| self.sources.get_key_value(&format!("{stem}{end}"));
        find(".rs").or(find("/mod.rs")).unwrap_or_else(|| panic!("{stem}.rs is missing"))
    }

    /// The module that defines what `path` means in the module `at`. `seen` ends circles of globs.
    fn resolve(
        &self,
        at: &[&'a str],
        path: &[&'a str],
        seen: &mut Vec<(Path<'a>, &'a str)>,
    ) -> Option<Path<'a>> {
        let (name, rest) = match path {
            [] | ["*"] => return Some(at.to_vec()),
            ["crate", rest @ ..] => return self.resolve(&at[..1], rest, seen),
            ["super", rest @ ..] => return self.resolve(&at[..at.len() - 1], rest, seen),
            ["self", rest @ ..] => return self.resolve(at, rest, seen),
            [name, rest @ ..] => (*name, rest),
        };
        let (module, child) = (&self.all[at], [at, &[name]].concat());
        let is_child = self.all.contains_key(&child);
        if is_child && !rest.is_empty() {
            // The item may come from a macro or from another crate.
            return self.resolve(&child, rest, seen).or(Some(child));
        }
        // A function may have the name of a module.
        let is_module = !rest.is_empty() && name.starts_with(char::is_lowercase);
        if module.items.contains(name) && !is_module {
            return Some(at.to_vec());
        }
        if seen.contains(&(at.to_vec(), name)) {
            return None;
        }
        seen.push((at.to_vec(), name));
        if let Some((_, import)) = module.imports.iter().find(|(known, _)| *known == name) {
            return self.resolve(at, &[import, rest].concat(), seen);
        }
        let mut globs = module.imports.iter().filter(|(name, _)| *name == "*");
        is_child.then_some(child).or_else(|| {
            globs.find_map(|(_, glob)| {
                self.resolve(&self.resolve(at, glob, &mut seen.clone())?, path, seen)
            })
        })
    }

    /// For each pair of siblings of which the first uses the second, the places, as `file: path`.
    fn edges(&self) -> BTreeMap<(Path<'a>, Path<'a>), BTreeSet<String>> {
        let mut edges = BTreeMap::<_, BTreeSet<_>>::new();
        for (user, module) in &self.all {
            for path in &module.paths {
                // A path also uses the modules that it passes, which may only re-export its item.
                let passed = (1..path.len()).map(|end| [&path[..end], &["self"]].concat());
                for part in passed.chain([path.clone()]) {
                    let used = self.resolve(user, &part, &mut Vec::new()).unwrap_or_default();
                    let fork = user.iter().zip(&used).position(|(a, b)| a != b);
                    if let Some(fork) = fork.filter(|fork| *fork >= module.test_depth) {
                        let pair = (user[..=fork].to_vec(), used[..=fork].to_vec());
                        let place = format!("{}: {}", module.file, path.join("::"));
                        edges.entry(pair).or_default().insert(place);
                        break;
                    }
                }
            }
        }
        edges
    }

    /// The shortest circle through each module that is in one, with a line for each step.
    pub(super) fn circles(&self) -> Vec<String> {
        let edges = self.edges();
        let mut circles = BTreeSet::new();
        for start in self.all.keys() {
            let mut pending = VecDeque::from([(start, BTreeSet::new())]);
            let mut seen = BTreeSet::new();
            while let Some((at, steps)) = pending.pop_front() {
                if at == start && !steps.is_empty() {
                    circles.insert(steps);
                    break;
                }
                for step in edges.keys().filter(|(from, to)| from == at && seen.insert(to)) {
                    pending.push_back((&step.1, steps.iter().copied().chain([step]).collect()));
                }
            }
        }
        let line = |step @ (from, to): &(Path<'a>, Path<'a>)| {
            let places: Vec<_> = edges[step].iter().take(3).map(String::as_str).collect();
            format!("{} uses {} ({})", from[1..].join("::"), to[1..].join("::"), places.join(", "))
        };
        let lines = |steps: BTreeSet<_>| steps.into_iter().map(line).collect::<Vec<_>>();
        circles.into_iter().map(|steps| lines(steps).join("\n    ")).collect()
    }

    /// The places where one of `layers`, which are modules of the crate `root`, uses a module that
    /// is not before it in the list.
    pub(super) fn upward_uses(&self, root: &str, layers: &[&str]) -> Vec<String> {
        let is_upward = |from: &[&str], to: &[&str]| {
            let layer = layers.iter().position(|layer| from == [root, layer]);
            layer.is_some_and(|layer| !layers[..layer].contains(&to[1]))
        };
        let upward = self.edges().into_iter().filter(|((from, to), _)| is_upward(from, to));
        upward.flat_map(|(_, places)| places).collect()
    }
}
