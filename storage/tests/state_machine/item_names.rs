//! One text means one item, whether it is a SKU, a code or a former SKU.

use pygmy_storage::{
    disk::Level,
    model::{Command, CreateItem, ItemId, NewCodes, Outcome, PatchItem},
};
use rand::{RngExt, SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;

use super::Machine;

/// Several forms of few names, so that they often meet.
const TEXTS: [&str; 22] = [
    "VASE",
    "VASE ",
    " VASE",
    "]A0VASE",
    "LAMP",
    "2040",
    "042100005264",
    "0042100005264",
    "42100005264",
    "04252614",
    "(01)00042100005264(10)LOT7",
    "04210000526412345",
    "9780306406157",
    "978-0-306-40615-7",
    "0306406152",
    "]E09780306406157",
    "978030640615701",
    "978030640615702",
    "2000000000015",
    "12000000000012",
    "96385074",
    "00000096385074",
];

fn create(sku: &str, codes: &[&str]) -> Command {
    let codes = Some(NewCodes::Only(codes.iter().map(|code| (*code).to_owned()).collect()));
    let [title, topic] = ["Title", "Topic"].map(str::to_owned);
    let sku = Some(sku.to_owned());
    Command::CreateItem(CreateItem { title, topic, sku, codes, ..CreateItem::default() })
}

fn add_code(id: ItemId, code: &str, takes: bool) -> Command {
    let codes = Some(NewCodes::Added(vec![code.to_owned()]));
    Command::PatchItem(PatchItem { id, codes, takes, ..PatchItem::default() })
}

fn rename(id: ItemId, sku: &str, takes: bool) -> Command {
    let sku = Some(Some(sku.to_owned()));
    Command::PatchItem(PatchItem { id, sku, takes, ..PatchItem::default() })
}

fn meanings(m: &Machine) -> [Option<ItemId>; TEXTS.len()] {
    TEXTS.map(|text| m.state().item_of_reported(text).map(|item| item.id))
}

fn assert_kept(before: &[Option<ItemId>], m: &Machine, cause: &str) {
    for ((text, before), now) in TEXTS.iter().zip(before).zip(meanings(m)) {
        assert!(before.is_none() || *before == now, "{text:?}: {before:?}, then {now:?}: {cause}");
    }
}

fn shared(m: &Machine, id: ItemId) -> Vec<(String, ItemId)> {
    let names = m.state().shared_names(m.state().item(id).unwrap());
    names.map(|(text, other)| (text.to_string(), other)).collect()
}

/// Each store begins at level 16, where two items can get one name. From the raise on, only the
/// office's renamings and takings may change the item of a text.
#[test]
fn writes_of_shops_redirect_no_text() {
    let (mut accepted, mut refused) = (0, 0);
    for seed in 0..300 {
        let (mut m, mut random) = (Machine::memory(), ChaCha8Rng::seed_from_u64(seed));
        m.run(Command::RaiseLevel(Level::SERVED));
        let raise_at = random.random_range(0..8);
        for step in 0..30 {
            let [text, code] = [(); 2].map(|()| *TEXTS.choose(&mut random).unwrap());
            let (item, before) = (random.random_range(1..=5), meanings(&m));
            let takes = step > raise_at && random.random();
            let (command, is_of_office) = match random.random_range(0..10) {
                _ if step == raise_at => (Command::RaiseLevel(Level::LATEST), false),
                0 => (rename(item, text, takes), true),
                1 => (add_code(item, code, takes), true),
                2 | 3 => (create(text, &[]), false),
                4 => (create(text, &[code]), false),
                _ => (add_code(item, code, false), false),
            };
            let is_refused = matches!(m.run(command.clone()), Outcome::Rejected(_));
            if step >= raise_at && !is_of_office {
                assert_kept(&before, &m, &format!("seed {seed}, {command:?}"));
                *if is_refused { &mut refused } else { &mut accepted } += 1;
            }
        }
        m.assert_consistent();
        let before = meanings(&m);
        assert_eq!(meanings(&m.restarted()), before, "seed {seed}");
    }
    assert!(accepted > 1000 && refused > 1000, "{accepted} accepted, {refused} refused");
}

#[test]
fn sku_in_other_capitals_needs_the_office() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::SERVED));
    for command in [create("Lamp-Red", &["Größe-1"]), create("ab", &[]), create("AB", &[])] {
        assert!(matches!(m.run(command), Outcome::Item(_)));
    }
    m.run(Command::RaiseLevel(Level::LATEST));
    let mut m = m.restarted();
    let mut is_accepted = |command| matches!(m.run(command), Outcome::Item(_));
    for sku in ["LAMP-RED", "lamp-red", " lAmp-red", "GRÖSSE-1", "Ab"] {
        assert!(!is_accepted(create(sku, &[])), "{sku}");
    }
    assert!(!is_accepted(rename(2, "LAMP-RED", false)));
    assert!(is_accepted(rename(2, "ab", false)), "an item keeps its SKU");
    assert!(is_accepted(rename(1, "LAMP-red", false)), "and changes its capitals");
    assert!(is_accepted(rename(3, "LAMP-RED", true)));
    let meant = |text| m.state().item_with_code(text).map(|item| item.id);
    assert_eq!(["Lamp-Red", "LAMP-RED", "lamp-red"].map(meant), [Some(1), Some(3), None]);
    m.assert_consistent();
}

#[test]
fn earlier_twins_open_and_are_listed() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::SERVED));
    for command in [
        create("VASE", &["042100005264"]),
        create("0042100005264", &[]),
        create("ATLAS", &["978-0-306-40615-7"]),
        create("BOOK", &["9780306406157"]),
        Command::RaiseLevel(Level::LATEST),
    ] {
        assert!(!matches!(m.run(command), Outcome::Rejected(_)));
    }
    let mut m = m.restarted();
    assert_eq!(shared(&m, 1), [("042100005264".to_owned(), 2)]);
    assert_eq!(shared(&m, 4), [("9780306406157".to_owned(), 3)]);
    // Each can keep what it has.
    assert!(matches!(m.run(rename(2, "0042100005264", false)), Outcome::Item(_)));
    assert!(matches!(m.run(add_code(3, "978-0-306-40615-7", false)), Outcome::Item(_)));

    assert!(matches!(m.run(add_code(1, "042100005264", true)), Outcome::Rejected(_)));
    m.run(rename(2, "TWIN", false));
    m.run(add_code(4, "9780306406157", true));
    assert!((1..=4).all(|id| shared(&m, id).is_empty()));
    let meant = ["0042100005264", "978-0-306-40615-7"].map(|it| m.state().item_with_code(it));
    assert_eq!(meant.map(|item| item.unwrap().id), [1, 4]);
    m.assert_consistent();
}
