//! The copy of the state database for a purge: entries in the meantime, a crash, a full disk.

use std::{io::ErrorKind, sync::Arc};

use pygmy_storage::{
    disk::{MemoryVolume, Volume},
    model::{Command, PersonalFields, PlaceOrder},
    persist::store::{build_snapshot, remove_snapshots_before},
};

use super::{Machine, fingerprint, plain_order, put};

/// Places orders of a customer. The first of 5,200 leaves memory with the next checkpoint.
fn sell(m: &mut Machine, customer: &str, orders: u64) {
    for _ in 0..orders {
        let customer = Some(customer.to_owned());
        m.run(Command::PlaceOrder(PlaceOrder { customer, ..plain_order(&[(1, 1)]) }));
    }
}

fn erase(m: &mut Machine, customer: &str) {
    let fields = PersonalFields { customer: true, ..PersonalFields::default() };
    let (command, _) = m.view().plan_erasure(customer, fields, None).unwrap();
    m.run(Command::Erase(command));
}

/// The customers of the first two orders in the database.
fn stored(m: &Machine) -> [Option<String>; 2] {
    [0, 1].map(|row| m.history.order(row).unwrap().customer.as_deref().map(str::to_owned))
}

/// A machine with a pending purge, whose database still has Ada.
fn machine(volume: &MemoryVolume) -> Machine {
    let mut m = Machine::open(Arc::new(volume.clone())).0;
    m.run(put(1, 500, 1_000_000));
    for (customer, orders) in [("ada", 1), ("bob", 1), ("eve", 5200)] {
        sell(&mut m, customer, orders);
    }
    m.checkpoint();
    erase(&mut m, "ada");
    m.run(Command::Purge(()));
    assert_eq!(m.state().purge_index(), m.state().applied());
    m
}

#[test]
fn checkpoints_continue_in_copy() {
    let volume = MemoryVolume::new();
    let mut m = machine(&volume);
    let old = m.view();
    m.dirty.clear();
    let copy = m.store.copy(&old, &mut || ()).unwrap();
    erase(&mut m, "bob");
    sell(&mut m, "eve", 1100);
    let (history, packed) = m.store.switch_to(copy).unwrap();
    m.history = history;
    m.apply_state.evict_packed(packed);
    assert_eq!(stored(&m), [None, Some("bob".to_owned())]);
    assert_eq!(volume.engines().unwrap().len(), 1);
    assert_eq!(old.order(2).unwrap().unwrap().customer.as_deref(), Some("bob"));
    m.assert_consistent();

    m.checkpoint();
    let restarted = Machine::open(Arc::new(volume.fork())).0;
    assert_eq!(stored(&restarted), [None, None]);
    assert_eq!(fingerprint(&restarted), fingerprint(&m));
    restarted.assert_consistent();
}

#[test]
fn crash_before_switch_keeps_only_copy() {
    let volume = MemoryVolume::new();
    let m = machine(&volume);
    let _copy = m.store.copy(&m.view(), &mut || ()).unwrap();
    let restarted = Machine::open(Arc::new(volume.fork())).0;
    assert_eq!(restarted.volume.engines().unwrap().len(), 1);
    assert_eq!(stored(&restarted), [None, Some("bob".to_owned())]);
    assert_eq!(fingerprint(&restarted), fingerprint(&m));
    restarted.assert_consistent();
}

#[test]
fn failed_copy_changes_nothing() {
    let volume = MemoryVolume::new();
    let mut m = machine(&volume);
    let before = volume.engines().unwrap();
    volume.fail_new_data(Some(ErrorKind::StorageFull));
    assert!(m.store.copy(&m.view(), &mut || ()).unwrap_err().is_full());
    assert_eq!(volume.engines().unwrap(), before);
    m.checkpoint();
    assert_eq!(fingerprint(&Machine::open(Arc::new(volume.fork())).0), fingerprint(&m));
}

#[test]
fn only_snapshots_before_purge_are_removed() {
    let mut m = Machine::memory();
    m.run(Command::Purge(()));
    let (name, _) = build_snapshot(&*m.volume, &m.view(), &mut || ()).unwrap();
    remove_snapshots_before(&*m.volume, 0).unwrap();
    assert_eq!(m.volume.files().unwrap(), [name]);
    remove_snapshots_before(&*m.volume, 1).unwrap();
    assert!(m.volume.files().unwrap().is_empty());
}
