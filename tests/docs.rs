//! Compares the documents with the repository: links, paths, `make` targets, subcommands, flags and
//! pictures.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use pygmy_harness::skipped;

/// Directories below the root whose files are generated.
const GENERATED: [&str; 2] = ["run", "target"];
/// Directories below the root. Code in a document that begins with one of them is a path.
const DIRECTORIES: [&str; 12] = [
    "base/",
    ".ci/",
    "bench/",
    "client/",
    "config/",
    "docs/",
    "examples/",
    "raft/",
    "scripts/",
    "src/",
    "storage/",
    "tests/",
];
/// Programs that can render a picture. The first one that is installed is used.
const BROWSERS: [&str; 4] =
    ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
/// Measures the texts of all pictures in a page, and prints their number and the defects. A text
/// with collapsed spaces is shorter than the same text with spaces that never collapse.
const MEASURE: &str = r#"<pre></pre><script>
    const texts = [...document.querySelectorAll("svg text")], defects = [];
    for (const text of texts) {
        const content = text.textContent, width = text.getComputedTextLength();
        const box = text.getBBox(), picture = text.ownerSVGElement.viewBox.baseVal;
        if (box.x < 0 || box.x + box.width > picture.width) defects.push("cut off: " + content);
        text.textContent = content.replaceAll(" ", "\u00a0");
        if (text.getComputedTextLength() > width + 1) defects.push("collapsed: " + content);
    }
    document.querySelector("pre").textContent = [texts.length, ...defects].join("\n");
</script>"#;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// All Markdown files: path below the root, and text.
fn documents() -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut directories = vec![root().to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(&directory).expect("a directory is readable") {
            let path = entry.expect("an entry is readable").path();
            let name = path.strip_prefix(root()).expect("is below the root").display().to_string();
            if path.is_dir() {
                if !name.starts_with('.') && !GENERATED.contains(&name.as_str()) {
                    directories.push(path);
                }
            } else if path.extension().is_some_and(|extension| extension == "md") {
                let text = fs::read_to_string(&path).expect("a document is readable");
                found.push((name, text));
            }
        }
    }
    assert!(found.iter().any(|(name, _)| name == "README.md"), "README.md is missing");
    found
}

/// The targets of `[text](target)`.
fn links(text: &str) -> Vec<&str> {
    text.match_indices("](")
        .filter_map(|(at, _)| text[at + 2..].split_once(')').map(|(target, _)| target))
        .collect()
}

/// The anchors of a document's headings, as GitHub derives them.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut fenced = false;
    let mut found = BTreeSet::new();
    for line in text.lines() {
        fenced ^= line.starts_with("```");
        if let Some(heading) = line.strip_prefix('#').filter(|_| !fenced) {
            let heading = heading.trim_start_matches('#').trim().to_lowercase();
            let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
            found.insert(kept.map(|c| if c == ' ' { '-' } else { c }).collect());
        }
    }
    found
}

/// The code in a text: the lines of fenced blocks, and the parts between backticks.
fn code(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut fenced = false;
    for line in text.lines() {
        if line.trim_start().starts_with("```") {
            fenced = !fenced;
        } else if fenced {
            found.push(line);
        } else {
            found.extend(line.split('`').skip(1).step_by(2));
        }
    }
    found
}

/// The arguments of each call of `command`.
fn calls<'a>(code: &[&'a str], command: &str) -> Vec<Vec<&'a str>> {
    let mut found = Vec::new();
    for line in code {
        for part in line.split('#').next().unwrap_or_default().split([';', '|', '&']) {
            let mut words = part.split_whitespace();
            let first = words.next().unwrap_or_default();
            if first == command || first.ends_with(&format!("/{command}")) {
                found.push(words.collect());
            }
        }
    }
    found
}

/// Whether Rust source defines `name`. For `Type::name`, it must also have an `impl` of the type.
fn defines(source: &str, name: &str) -> bool {
    fn words(line: &str) -> Vec<&str> {
        line.split(|c: char| !c.is_alphanumeric() && c != '_').collect()
    }
    if let Some((owner, method)) = name.split_once("::") {
        let is_impl = |line: &str| line.starts_with("impl") && words(line).contains(&owner);
        return source.lines().any(is_impl) && defines(source, method);
    }
    source.lines().filter(|line| !line.trim_start().starts_with("//")).any(|line| {
        words(line)
            .windows(2)
            .any(|pair| matches!(pair[0], "fn" | "struct" | "enum" | "trait") && pair[1] == name)
    })
}

#[test]
fn tour_links_name_items_of_their_files() {
    let tour = root().join("docs/internals/tour.md");
    let text = fs::read_to_string(&tour).expect("the tour is readable");
    let mut seen = 0;
    for link in text.split("[`").skip(1) {
        let Some((name, rest)) = link.split_once("`](") else { continue };
        let (path, _) = rest.split_once(')').expect("a link ends with a parenthesis");
        let source = fs::read_to_string(tour.with_file_name(path)).expect(path);
        assert!(defines(&source, name), "{path} does not define {name}");
        seen += 1;
    }
    assert!(seen > 0, "no link was found");
}

#[test]
fn only_definitions_count_as_items() {
    let source = "impl<E> Log<E> {\n    // fn old\n    fn append_all() { sync() }\n}";
    assert!(defines(source, "Log::append_all"));
    for name in ["Node::append_all", "Log::append", "old", "sync"] {
        assert!(!defines(source, name), "{name}");
    }
}

#[test]
fn links_lead_to_files_and_headings() {
    let mut broken = Vec::new();
    let mut seen = 0;
    for (name, text) in documents() {
        for target in links(&text).into_iter().filter(|target| !target.contains("://")) {
            seen += 1;
            let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
            let file = match path {
                "" => root().join(&name),
                _ => root().join(&name).with_file_name(path),
            };
            let is_found = match anchor {
                "" => file.exists(),
                _ => fs::read_to_string(&file).is_ok_and(|text| anchors(&text).contains(anchor)),
            };
            if !is_found {
                broken.push(format!("{name}: {target}"));
            }
        }
    }
    assert!(seen > 0, "no link was found");
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn paths_in_documents_exist() {
    let mut broken = Vec::new();
    let mut seen = 0;
    for (name, text) in documents() {
        for path in code(&text) {
            let plain = path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c));
            if !plain || !DIRECTORIES.iter().any(|directory| path.starts_with(directory)) {
                continue;
            }
            seen += 1;
            // A module can be named without its `.rs`.
            let exists = |path: PathBuf| path.exists() || path.with_extension("rs").exists();
            if !exists(root().join(path)) {
                broken.push(format!("{name}: {path}"));
            }
        }
    }
    assert!(seen > 0, "no path was found");
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn make_targets_in_documents_exist() {
    let makefile = fs::read_to_string(root().join("Makefile")).expect("Makefile is readable");
    let targets: BTreeSet<&str> = makefile
        .lines()
        .filter(|line| !line.starts_with(['\t', '.', '#', ' ']))
        .filter_map(|line| line.split_once(':').filter(|(_, rest)| !rest.starts_with('=')))
        .map(|(target, _)| target)
        .collect();
    let mut seen = 0;
    for (name, text) in documents() {
        for words in calls(&code(&text), "make") {
            // Variables follow the targets. The value of one can contain spaces.
            for target in words.iter().take_while(|word| !word.contains('=')) {
                assert!(targets.contains(target), "{name}: make {target}; there are {targets:?}");
                seen += 1;
            }
        }
    }
    assert!(seen > 0, "no target was found");
}

#[test]
fn make_help_lists_every_target() {
    let makefile = fs::read_to_string(root().join("Makefile")).expect("Makefile is readable");
    let (_, phony) = makefile.split_once(".PHONY:").expect("targets are listed as phony");
    let phony = phony.split("\n\n").next().expect("a list ends with an empty line");
    for target in phony.split_whitespace().filter(|word| !["\\", "help"].contains(word)) {
        assert!(makefile.contains(&format!("@echo \"make {target}")), "help omits {target}");
    }
}

#[test]
fn subcommands_and_flags_in_documents_exist() {
    let mut helps = BTreeMap::new();
    for (name, text) in documents() {
        for words in calls(&code(&text), "pygmy") {
            let Some(subcommand) = words.first() else { continue };
            if *subcommand == "help" || subcommand.starts_with('-') {
                continue;
            }
            let mut line = vec![*subcommand];
            if ["cluster", "certs", "location", "token"].contains(subcommand) {
                line.extend(words.get(1));
            }
            let output = helps.entry(line.join(" ")).or_insert_with(|| {
                let mut program = Command::new(env!("CARGO_BIN_EXE_pygmy"));
                program.args(&line).arg("--help").output().expect("the program runs")
            });
            assert!(output.status.success(), "{name}: there is no `pygmy {}`", line.join(" "));
            let help = String::from_utf8_lossy(&output.stdout);
            for flag in words.iter().filter(|word| word.starts_with("--")) {
                let flag = flag.split('=').next().unwrap_or_default();
                assert!(help.contains(flag), "{name}: `pygmy {}` has no {flag}", line.join(" "));
            }
        }
    }
    assert!(!helps.is_empty(), "no subcommand was found");
}

/// Renders each picture of the documents in a browser, which needs no network.
#[test]
fn pictures_show_their_whole_text() {
    let is_installed = |browser: &&str| Command::new(browser).arg("--version").output().is_ok();
    let Some(browser) = BROWSERS.into_iter().find(is_installed) else {
        let reason = "no browser; on Debian: apt-get install chromium-headless-shell";
        skipped::report("pictures of the documents", reason);
        return;
    };
    // Chromium refuses to start its sandbox as root.
    let is_root = rustix::process::geteuid().is_root();
    let directory = tempfile::tempdir().expect("a temporary directory");
    let page = directory.path().join("page.html");
    let mut pictures = BTreeSet::new();
    for (name, text) in documents() {
        let svg = links(&text).into_iter().filter(|target| target.ends_with(".svg"));
        pictures.extend(svg.map(|target| root().join(&name).with_file_name(target)));
    }
    assert!(!pictures.is_empty(), "no picture was found");
    for picture in pictures {
        let svg = fs::read_to_string(&picture).expect("a picture is readable");
        fs::write(&page, format!("<!doctype html><meta charset=utf-8>{svg}{MEASURE}"))
            .expect("the page is writable");
        let output = Command::new("timeout")
            .args(["60", browser, "--headless", "--disable-gpu", "--dump-dom"])
            .args(is_root.then_some("--no-sandbox"))
            .args(["--no-first-run", "--disable-background-networking", "--disable-sync"])
            .args(["--disable-component-update", "--host-resolver-rules=MAP * ~NOTFOUND"])
            .arg(format!("--user-data-dir={}", directory.path().join("profile").display()))
            .arg(&page)
            .output()
            .expect("the browser runs");
        let page = String::from_utf8_lossy(&output.stdout);
        let measured = page.split_once("<pre>").and_then(|(_, rest)| rest.split_once("</pre>"));
        let (texts, defects) = measured
            .map(|(found, _)| found.split_once('\n').unwrap_or((found, "")))
            .unwrap_or_else(|| panic!("{browser}: {}", String::from_utf8_lossy(&output.stderr)));
        let picture = picture.display();
        assert!(texts.parse::<usize>().is_ok_and(|texts| texts > 0), "{picture}: {texts} texts");
        assert!(defects.is_empty(), "{picture}:\n{defects}");
    }
}

#[test]
fn documents_are_parsed() {
    let text = "# Kill `a` node\n\nsee [a](b/c.md) and `make x`\n\
                ```sh\n# no heading\nmake y; target/release/pygmy buy 5 # no\n```\n";
    assert_eq!(links(text), ["b/c.md"]);
    assert_eq!(anchors(text), BTreeSet::from(["kill-a-node".to_owned()]));
    let code = code(text);
    assert_eq!(calls(&code, "make"), [["x"], ["y"]]);
    assert_eq!(calls(&code, "pygmy"), [["buy", "5"]]);
}

#[test]
fn manifests_pin_this_version() {
    for (file, before) in [("kustomization.yaml", "newTag: "), ("restore.yaml", "/pygmy:")] {
        let text = fs::read_to_string(root().join("config/kubernetes").join(file)).expect("a file");
        assert!(text.contains(&format!("{before}{}\n", env!("CARGO_PKG_VERSION"))), "{file}");
    }
}
