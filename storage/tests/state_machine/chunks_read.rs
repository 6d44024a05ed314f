//! The chunks that an entry reads: few, however many old records its request names.

use pygmy_storage::{
    apply::CHUNKS_PER_ENTRY,
    disk::codec,
    model::{ChangeOrder, OrderChange, PastOrder, PersonalFields, RefundAmounts},
    query::Searches,
};

use super::{
    past_orders::{change, past},
    *,
};

const DAY_MS: u64 = 86_400_000;
const NOW_MS: u64 = 1000 * DAY_MS;
/// The chunks of old orders. More than the cache holds.
const CHUNKS: u64 = 20;
const ALL: PersonalFields =
    PersonalFields { customer: true, reference: true, metadata: true, reasons: true };

/// A cancelled order. The first one of each chunk is Ada's.
fn old_order(row: u64) -> PastOrder {
    let placed_ms = (1 + row / CHUNK_ROWS) * 10 * DAY_MS;
    let (mut order, mut cancellation) = (past(row, placed_ms), change(placed_ms, 0));
    cancellation.reason = Some("personal".to_owned());
    order.refunds = vec![cancellation];
    order.customer = row.is_multiple_of(CHUNK_ROWS).then(|| "ada".to_owned());
    order
}

/// A store after a start, whose first `CHUNKS` chunks of orders have left memory.
fn old_store() -> Machine {
    let mut m = Machine::latest();
    let orders = (0..CHUNKS * CHUNK_ROWS + RECENT_ORDERS).map(old_order);
    m.apply(&at(NOW_MS, Command::ImportOrders(orders.collect())));
    m.restarted()
}

/// The outcome of an entry, and the chunks that it has read.
fn counted(m: &mut Machine, command: Command) -> (Outcome, usize) {
    let before = m.history.chunks_read();
    let outcome = m.apply(&at(NOW_MS, command)).outcome;
    (outcome, usize::try_from(m.history.chunks_read() - before).unwrap())
}

#[test]
fn searched_import_reads_only_later_orders() {
    let mut m = old_store();
    let mut orders: Vec<_> = (0..CHUNKS).map(|chunk| old_order(chunk * CHUNK_ROWS + 7)).collect();
    orders[1].lines[0].unit_price_cents += 1;
    orders[2].misread_ms = Some(std::mem::replace(&mut orders[2].placed_ms, DAY_MS));
    // The store's own export, and that of another store with the same number.
    let own = m.view().order(9).unwrap().unwrap();
    for placed_ms in [own.date_ms(), DAY_MS] {
        let mut exported = past(0, placed_ms);
        (exported.number, exported.exported_index) = ("9".to_owned(), Some(own.index));
        orders.push(exported);
    }
    orders.extend([past(1 << 30, DAY_MS), past(1 << 31, DAY_MS)]);
    let (mut searches, mut searched) = (Searches::default(), orders.clone());
    searches.search(&m.view(), &mut searched).unwrap();

    // Another request is faster with one of the new orders, which then leaves memory.
    m.apply(&at(NOW_MS, Command::ImportOrders(vec![past(1 << 30, DAY_MS)])));
    m.age_orders();
    let m = m.restarted();
    let before = m.history.chunks_read();
    searches.search(&m.view(), &mut orders.clone()).unwrap();
    assert_eq!(m.history.chunks_read() - before, 1, "a retry continues the search");
    let expected = m.view().preview_import(&orders, NOW_MS).unwrap();
    assert_eq!([expected.created, expected.existing, expected.refused], [2, 20, 2]);
    let mut m = m.restarted();
    let expected = Outcome::OrdersImported(Arc::new(expected));
    assert_eq!(counted(&mut m, Command::ImportOrders(searched)), (expected, 1));
    m.assert_consistent();
}

#[test]
fn search_needs_its_level_and_has_golden_bytes() {
    let searched = |level| {
        let (mut m, mut orders) = (Machine::memory(), vec![past(1, 5)]);
        m.run(Command::RaiseLevel(Level::new(level)));
        m.run(Command::ImportOrders(orders.clone()));
        Searches::default().search(&m.view(), &mut orders).unwrap();
        hex(codec::seal(&Command::ImportOrders(orders)))
    };
    assert_eq!(searched(11), hex(codec::seal(&Command::ImportOrders(vec![past(1, 5)]))));
    assert_eq!(
        searched(12),
        "0c2001024e3100050000010101000003fbf401000000000000000000000001010101\
                              0105fbdc050000"
    );
}

#[test]
fn parts_of_erasure_read_few_chunks() {
    let mut m = old_store();
    m.run(put(1, 500, 1000));
    let Command::Reserve(plain) = reserve(&[(1, 1)], 60_000) else { unreachable!() };
    let hold = Command::Reserve(Reserve { customer: Some("ada".to_owned()), ..plain });
    let add_keys = |m: &mut Machine, chunks, first: &Command| {
        for row in 0..chunks * CHUNK_ROWS {
            let command = if row % CHUNK_ROWS == 0 { first.clone() } else { Command::Tick };
            m.apply(&keyed(&format!("{:?}", m.state().applied()), NOW_MS, command));
        }
        m.checkpoint();
    };
    add_keys(&mut m, 6, &hold);
    let (whole, _) = m.view().plan_erasure("ada", ALL, None).unwrap();
    // The records since the plan leave memory, too.
    add_keys(&mut m, 10, &Command::Tick);
    let mut erased = [0, 0];
    for part in whole.parts(m.state()) {
        let (outcome, chunks) = counted(&mut m, Command::Erase(part));
        let Outcome::Erased { orders, reservations } = outcome else { panic!("{outcome:?}") };
        assert!(chunks <= CHUNKS_PER_ENTRY, "{chunks} chunks");
        erased = [erased[0] + orders, erased[1] + reservations];
    }
    assert_eq!(erased, [CHUNKS + RECENT_ORDERS / CHUNK_ROWS, 6]);
    let (left, _) = m.view().plan_erasure("ada", ALL, None).unwrap();
    assert_eq!((left.orders.len(), left.keys.len()), (0, 0));
    m.assert_consistent();
}

#[test]
fn change_of_old_order_reads_expected_chunks() {
    let mut m = old_store();
    let (lines, refund) = (Vec::new(), RefundAmounts::new(Some(0), None));
    let refund = OrderChange::Return { lines, restock: false, refund, reason: None };
    for (order, chunks) in [(1, 2), (m.state().order_count(), 0)] {
        let command = Command::ChangeOrder(ChangeOrder::new(order, None, refund.clone()));
        assert_eq!(m.apply_state.chunks_to_read(None, &command, &Default::default()), chunks);
        assert_eq!(counted(&mut m, command).1, chunks);
    }
}
