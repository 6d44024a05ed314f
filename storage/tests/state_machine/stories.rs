//! Plays the stories in `storage/tests/stories`. The README there describes their language.

mod commands;
mod language;
mod player;

use std::{env, fs, panic, path::Path};

use self::player::Player;

/// goldenscript allows a colon only between quotes, so `time=09:00` becomes `time='09:00'`.
fn quote_times(story: &str) -> String {
    let words = story.split_inclusive(char::is_whitespace).map(|word| {
        let argument = word.trim_end();
        match argument.strip_prefix("time=") {
            Some(time) => format!("time='{time}'{}", &word[argument.len()..]),
            None => word.to_owned(),
        }
    });
    words.collect()
}

fn unquote_times(story: &str) -> String {
    let words = story.split_inclusive(char::is_whitespace).map(|word| {
        if word.starts_with("time=") { word.replace('\'', "") } else { word.to_owned() }
    });
    words.collect()
}

/// Returns the story with the answers that the store gives.
fn play(story: &str) -> Result<String, String> {
    let played =
        panic::catch_unwind(|| goldenscript::generate(&mut Player::default(), &quote_times(story)));
    let played = played.map_err(|_| "a command has panicked".to_owned())?;
    played.map(|text| unquote_times(&text)).map_err(|error| error.to_string())
}

fn compare(story: &str, played: &str) -> Result<(), String> {
    if story == played {
        return Ok(());
    }
    let equal = story.lines().zip(played.lines()).take_while(|(old, new)| old == new).count();
    let expected = story.lines().nth(equal).unwrap_or_default();
    let found = played.lines().nth(equal).unwrap_or_default();
    Err(format!("line {}: expected `{expected}`, found `{found}`", equal + 1))
}

#[expect(clippy::disallowed_methods, reason = "only the test reads the variable")]
fn check(path: &Path) -> Result<(), String> {
    let story = fs::read_to_string(path).unwrap();
    let played = play(&story)?;
    if env::var("UPDATE_GOLDENFILES").is_ok_and(|value| value == "1") {
        return fs::write(path, played).map_err(|error| error.to_string());
    }
    compare(&story, &played)
}

#[test]
fn store_answers_as_stories_say() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stories");
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut paths = Vec::from_iter(entries.filter(|path| path.extension() == Some("txt".as_ref())));
    paths.sort();
    assert!(!paths.is_empty(), "found no stories");
    let mut failures = Vec::new();
    for path in paths {
        if let Err(why) = check(&path) {
            failures.push(format!("{}: {why}", path.display()));
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

#[test]
fn wrong_answer_fails_story() {
    let story = "store\nsell 1 at=town time=10:00\n---\navailable=8\navailable=6\n";
    let why = compare(story, &play(story).unwrap()).unwrap_err();
    assert_eq!(why, "line 5: expected `available=6`, found `available=7`");
}
