//! Damage in packed history, and intact records that must not be taken for damage.

use std::{
    ops::RangeInclusive,
    sync::{
        Arc, Mutex,
        mpsc::{self, RecvTimeoutError},
    },
    time::Duration,
};

use pygmy_storage::{
    Result,
    disk::{Batch, Engine, KEY_BYTES, Key, MemoryVolume, Scan, Volume},
    model::{Command, PersonalFields, PlaceOrder},
    packed::History,
    persist::{
        checkpoint,
        store::{self, Origin},
    },
    state::packed_chunks,
};
use rand::{RngExt, SeedableRng, distr::Alphanumeric};
use rand_chacha::ChaCha8Rng;

use super::{Machine, at, keyed, order, plain_order, put};

const ENGINE: &str = "state-0000000001";

/// A machine whose first chunk of orders has left memory and has several parts.
fn with_packed_orders() -> (Machine, MemoryVolume) {
    let volume = MemoryVolume::new();
    let (mut m, _) = Machine::open(Arc::new(volume.clone()));
    let mut random = ChaCha8Rng::seed_from_u64(1);
    m.run(put(1, 500, 1_000_000));
    for number in 0..5200 {
        let length = if number < 1024 { 100 } else { 0 };
        let reference = (0..length).map(|_| char::from(random.sample(Alphanumeric))).collect();
        let (customer, reference) = (Some(format!("customer {number}")), Some(reference));
        m.run(Command::PlaceOrder(PlaceOrder { customer, reference, ..plain_order(&[(1, 1)]) }));
    }
    m.checkpoint();
    (m, volume)
}

fn damage_orders(volume: &MemoryVolume) {
    volume.engine(ENGINE).unwrap().corrupt(&Key::Orders(0).encode(1), vec![1; 40]);
}

fn restart(volume: &MemoryVolume) -> Machine {
    Machine::open(Arc::new(volume.clone())).0
}

#[test]
fn each_kind_of_read_marks_damage() {
    let (_, intact) = with_packed_orders();
    let reads: [fn(&Machine) -> Result<()>; 4] = [
        |m| m.view().order(1).map(drop),
        |m| m.view().list_orders(&Default::default(), None, 10).map(drop),
        |m| store::build_snapshot(&*m.volume, &m.view(), &mut || ()).map(drop),
        |m| packed_chunks(m.state()).try_for_each(|key| m.history.check_chunk(key)),
    ];
    for read in reads {
        let volume = intact.fork();
        damage_orders(&volume);
        let m = restart(&volume);
        assert_eq!(m.history.damage(), None, "a start reads only the newest orders");
        let error = read(&m).unwrap_err();
        assert!(error.is_damage() && error.to_string().contains("rebuilds it"), "{error}");
        assert!(restart(&volume).history.damage().is_some());
    }
}

#[test]
fn marked_state_is_rebuilt_only_without_loss() {
    let (m, marked) = with_packed_orders();
    let (snapshot, _) = store::build_snapshot(&marked, &m.view(), &mut || ()).unwrap();
    damage_orders(&marked);
    m.view().order(1).unwrap_err();
    let rebuild = |is_snapshot_damaged, log_from| {
        let volume = marked.fork();
        if is_snapshot_damaged {
            volume.corrupt_file(&snapshot, b"rubbish".to_vec());
        }
        let rebuilt = restart(&volume).store.rebuild(|from| from >= log_from).unwrap();
        let after = restart(&volume);
        let orders = rebuilt.map(|view| view.state.order_count());
        assert_eq!(after.history.damage().is_some(), orders != Some(5200));
        assert_eq!(after.state().order_count(), 5200);
        (orders, after)
    };
    let (orders, after) = rebuild(false, 100);
    assert_eq!(orders, Some(5200));
    after.assert_consistent();
    assert_eq!(rebuild(true, 0).0, Some(0), "the log has all entries");
    let (orders, after) = rebuild(true, 100);
    assert_eq!((orders, after.state().order_count()), (None, 5200), "the only copy stays");
}

#[test]
fn damaged_state_stays_until_replay_catches_up() {
    let (mut damaged, volume) = with_packed_orders();
    damage_orders(&volume);
    damaged.view().order(1).unwrap_err();
    let end = damaged.state().applied();
    let empty = damaged.store.rebuild(|_| true).unwrap().unwrap();
    let mut m = Machine::memory();
    (m.store, m.history) = (damaged.store, empty.history);
    m.run(put(1, 500, 10));
    m.checkpoint();
    assert_eq!(restart(&volume.fork()).state().order_count(), 5200, "a crash loses nothing");
    while m.state().applied() < end {
        m.run(Command::Tick);
    }
    m.checkpoint();
    assert_eq!(volume.engines().unwrap(), ["state-0000000002"]);
}

/// An engine that runs a function between the first two parts of the first chunk of orders.
struct Interrupted {
    engine: Arc<dyn Engine>,
    between: Mutex<Option<Box<dyn FnOnce() + Send>>>,
}

impl std::fmt::Debug for Interrupted {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.engine.fmt(f)
    }
}

impl Engine for Interrupted {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let between = self.between.lock().unwrap().take_if(|_| key == Key::Orders(0).encode(1));
        between.into_iter().for_each(|between| between());
        self.engine.get(key)
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        self.engine.scan(range)
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.engine.write(batch)
    }

    fn sync(&self) -> Result<()> {
        self.engine.sync()
    }

    fn disk_bytes(&self) -> u64 {
        self.engine.disk_bytes()
    }
}

#[test]
fn rewrite_waits_for_read_of_chunk() {
    let (mut m, volume) = with_packed_orders();
    let packed = m.store.checkpoint(m.apply_state.state(), &m.dirty, &mut || ()).unwrap();
    let all = PersonalFields { customer: true, reference: true, metadata: true, reasons: false };
    let (erase, _) = m.view().plan_erasure("customer 0", all, None).unwrap();
    m.run(Command::Erase(erase));

    let engine = volume.open_engine(ENGINE).unwrap();
    let engine = Arc::new(Interrupted { engine, between: Mutex::default() });
    let history = History::open(engine.clone(), packed, m.state().level(), &mut || ()).unwrap();
    let ((start, started), (end, ended)) = (mpsc::channel(), mpsc::channel());
    *engine.between.lock().unwrap() = Some(Box::new(move || {
        start.send(()).unwrap();
        // Only the absence of the write can be observed.
        let waited = ended.recv_timeout(Duration::from_millis(500));
        assert_eq!(waited, Err(RecvTimeoutError::Timeout), "the chunk changed during the read");
    }));
    let (history, state, dirty) = (&history, m.state(), &m.dirty);
    std::thread::scope(|scope| {
        scope.spawn(move || {
            started.recv().unwrap();
            checkpoint::write(history, state, dirty, packed, &mut || ()).unwrap();
            let _ = end.send(());
        });
        assert_eq!(history.order(1023).unwrap().id, 1024);
    });
    assert_eq!((&history.order(0).unwrap().customer, history.damage()), (&None, None));
}

#[test]
fn checkpoint_without_keys_is_intact() {
    let mut m = Machine::memory();
    m.apply(&keyed("key", 1000, put(1, 500, 10)));
    m.apply(&at(1000 + 25 * 3_600_000, order(&[(1, 1)])));
    assert_eq!(m.state().key_count(), 0);
    for _ in 0..2 {
        m.checkpoint();
        let (restarted, origin) = Machine::open(m.volume.clone());
        assert_eq!(origin, Origin::Checkpoint);
        assert_eq!(restarted.state().state_hash(), m.state().state_hash());
        m = restarted;
        m.apply(&keyed("later", 0, order(&[(1, 1)])));
    }
}
