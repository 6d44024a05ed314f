//! The change history: in memory, packed and pruned.

use pygmy_storage::{
    Error,
    model::{Change, ChangeAction, ChangeKind, Changes, Command, DeleteItem, Policy, Precondition},
    persist::store,
};

use super::{Machine, at, batch, cancel, order, put, reserve};

/// All changes after an index, read page by page.
fn follow(m: &Machine, mut after: u64, limit: usize) -> Vec<Change> {
    let mut all: Vec<Change> = Vec::new();
    loop {
        let Changes::Page(page) = m.view().changes(after, limit).unwrap() else { panic!("gone") };
        let indexes: Vec<u64> = page.changes.iter().map(|change| change.index).collect();
        assert!(indexes.iter().all(|index| (after + 1..=page.next_after).contains(index)));
        all.extend(page.changes.iter().map(|row| row.change));
        if page.next_after == m.view().index() {
            return all;
        }
        after = page.next_after;
    }
}

fn keep(changes: u64) -> Command {
    Command::SetPolicy(Policy { change_history: changes, ..Policy::default() })
}

#[test]
fn every_change_has_its_log_index() {
    let mut m = Machine::memory();
    m.run(keep(1000));
    m.run(put(1, 1, 10));
    m.run(put(2, 1, 10));
    m.run(order(&[(1, 1), (2, 1)]));
    m.run(put(1, 2, 10));
    m.run(cancel(&m.view(), 1, None));
    m.run(reserve(&[(1, 1)], 1_000));
    m.run(Command::ConfirmReservation { id: 1 });
    m.run(reserve(&[(1, 1)], 1_000));
    m.run(Command::ReleaseReservation { id: 2 });
    m.run(reserve(&[(2, 1)], 1_000));
    m.apply(&super::at(5_000, Command::Tick));
    m.run(Command::DeleteItem(DeleteItem { id: 2, precondition: Precondition::None }));
    m.run(keep(1000));
    m.run(order(&[(2, 1)]));
    use {ChangeAction::*, ChangeKind::*};
    let expected = [
        (1, Item, 1, Created),
        (2, Item, 2, Created),
        (3, Item, 1, Changed),
        (3, Item, 2, Changed),
        (3, Order, 1, Created),
        (4, Item, 1, Changed),
        (5, Item, 1, Changed),
        (5, Item, 2, Changed),
        (5, Order, 1, ChangeAction::Cancelled),
        (6, Item, 1, Changed),
        (6, Reservation, 1, Created),
        (7, Item, 1, Changed),
        (7, Order, 2, Created),
        (7, Reservation, 1, Confirmed),
        (8, Item, 1, Changed),
        (8, Reservation, 2, Created),
        (9, Item, 1, Changed),
        (9, Reservation, 2, Released),
        (10, Item, 2, Changed),
        (10, Reservation, 3, Created),
        (11, Item, 2, Changed),
        (11, Reservation, 3, Expired),
        (12, Item, 2, Deleted),
        (13, Policy, 0, Changed),
    ];
    let expected =
        expected.map(|(index, kind, id, action)| Change { index, kind, id, action, event: None });
    for limit in [1, 2, 5, 100] {
        assert_eq!(follow(&m, 0, limit), expected, "limit {limit}");
    }
    m.assert_consistent();
}

#[test]
fn packed_changes_survive_restart_and_snapshot() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1_000_000));
    for _ in 0..6000 {
        m.run(order(&[(1, 1)]));
    }
    let all = follow(&m, 0, 1000);
    assert_eq!(all.len(), 12_000);
    m.checkpoint();
    assert!(!m.state().changes_are_in_memory(0));
    assert!(m.state().changes_are_in_memory(m.view().index()));
    assert_eq!(follow(&m, 0, 777), all);
    assert_eq!(follow(&m, 4321, 1), all[2 * 4321..]);
    let volume = m.volume.clone();
    drop(m);
    let mut m = Machine::open(volume).0;
    assert_eq!(follow(&m, 0, 1000), all);
    let (file, _) = store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
    m.install(&file);
    assert_eq!(follow(&m, 0, 1000), all, "a snapshot contains them");
    m.assert_consistent();
}

#[test]
fn slices_divide_the_changes_of_an_index() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 100_000));
    for size in [3, 1000, 1, 1000, 1000, 900, 1000, 1000, 1000, 20] {
        m.run(Command::PlaceOrders(batch(&vec![(None, 1, 1); size])));
    }
    m.checkpoint();
    let (view, all) = (m.view(), follow(&m, 0, 1000));
    assert!(!view.state.changes_are_in_memory(3));
    for after in 0..=view.index() {
        let later: Vec<_> = all.iter().filter(|change| change.index > after).copied().collect();
        for (skip, limit) in [(0, 1), (0, 4), (7, 256), (1001, 2), (1020, 3000), (9000, 1)] {
            let Changes::Page(slice) = view.change_slice(after, skip as u64, limit).unwrap() else {
                panic!("gone")
            };
            let changes = later.iter().skip(skip).take(limit);
            assert!(slice.changes.iter().map(|row| &row.change).eq(changes));
            let next_after = later.get(skip + limit).map_or(view.index(), |next| next.index - 1);
            assert_eq!(slice.next_after, next_after);
        }
    }
}

#[test]
fn pruned_changes_are_reported_with_oldest_index() {
    let mut m = Machine::memory();
    m.run(keep(8000));
    m.run(put(1, 1, 1_000_000));
    let buy = |m: &mut Machine, orders| (0..orders).for_each(|_| drop(m.run(order(&[(1, 1)]))));
    buy(&mut m, 4000);
    m.checkpoint();
    let old = m.view();
    buy(&mut m, 4000);
    let Changes::Gone { oldest } = m.view().changes(0, 10).unwrap() else { panic!("not pruned") };
    assert_eq!(m.view().changes(oldest - 1, 10).unwrap(), Changes::Gone { oldest });
    let retained = follow(&m, oldest, 100).len();
    assert!((8000..8000 + 1024).contains(&retained), "{retained}");
    m.assert_consistent();

    // An old view keeps its changes until a checkpoint deletes them. A pin prevents that.
    let page_of_old_view = old.changes(1, 10).unwrap();
    assert!(
        matches!(&page_of_old_view, Changes::Page(page) if page.changes.len() == 10),
        "{page_of_old_view:?}"
    );
    let pin = old.pin().unwrap();
    m.checkpoint();
    assert_eq!(old.changes(1, 10).unwrap(), page_of_old_view);
    let mut bytes = Vec::new();
    pygmy_storage::persist::snapshot::export(&old, &mut bytes).unwrap();
    drop(pin);
    m.checkpoint();
    let Changes::Gone { oldest } = old.changes(1, 10).unwrap() else { panic!("not pruned") };
    assert!(matches!(old.changes(oldest, 10).unwrap(), Changes::Page(_) | Changes::Gone { .. }));
    assert!(matches!(old.pin(), Err(Error::Gone { .. })));
    let export = pygmy_storage::persist::snapshot::export(&old, &mut bytes);
    assert!(matches!(export, Err(Error::Gone { .. })), "{export:?}");
    m.assert_consistent();

    // A lowered limit takes effect one chunk at a time.
    m.run(keep(0));
    let gone = |m: &Machine| match m.view().changes(0, 1).unwrap() {
        Changes::Gone { oldest } => oldest,
        Changes::Page(page) => panic!("{page:?}"),
    };
    let first = gone(&m);
    m.run(Command::Tick);
    let second = gone(&m);
    assert!(first < second);
    for _ in 0..8 {
        m.run(Command::Tick);
    }
    let retained = follow(&m, gone(&m), 1000).len();
    assert!(retained < 1024, "{retained}");
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let m = Machine::open(volume).0;
    assert_eq!(follow(&m, gone(&m), 1000).len(), retained);
    m.assert_consistent();
}

/// An entry stores its source once in each chunk. An expiry before it has another one.
#[test]
fn each_change_has_source_of_its_entry() {
    let mut m = Machine::latest();
    m.run(put(1, 100, 5000));
    let mut hold = at(1000, reserve(&[(1, 1)], 1));
    hold.author.channel = Some("web".into());
    let after = m.apply(&hold).index;
    let mut sales = at(2000, Command::PlaceOrders(super::batch(&[(None, 1, 1); 1500])));
    sales.author.actor = Some("ada".into());
    m.apply(&sales);
    m.run(put(2, 100, 1));
    for is_packed in [false, true] {
        if is_packed {
            m.age_orders();
        }
        for (skip, actor, channel) in [
            (1, None, Some("web")),
            (700, Some("ada"), None),
            (1400, Some("ada"), None),
            (1503, None, None),
        ] {
            let view = m.view();
            for (found, at) in
                [(view.change_slice(after, skip as u64, 1), 0), (view.changes(after, 2000), skip)]
            {
                let Changes::Page(page) = found.unwrap() else { panic!("it is retained") };
                let source = page.changes[at].source.clone().unwrap_or_default();
                assert_eq!((source.actor.as_deref(), source.channel.as_deref()), (actor, channel));
            }
        }
    }
    m.assert_consistent();
}
