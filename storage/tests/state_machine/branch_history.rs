//! The reads of one branch must not need the history of the others.

use std::sync::Arc;

use pygmy_storage::{
    Error,
    disk::{Batch, Key, blob},
    model::{
        BookStock, Booking, ChangeStock, Command, Outcome, PlaceOrder, Precondition, SourceFilter,
        StockChange, StockReason,
    },
    packed::{CHUNK_ROWS, read_for},
    query::{OrderFilter, OrderListing, View, Work},
    state::RECENT_ORDERS,
};

use super::{
    Machine, at,
    channel_orders::{put_with_sku, report},
    locations::{receipt, set, sheet, shelf},
    stock_policy,
};

fn count(location: &str, units: u64, reference: &str) -> BookStock {
    let mut count = sheet(1, location, StockChange::Set(units), Booking::Units);
    count.reference = Some(reference.to_owned());
    count
}

fn report_unshipped_mug(m: &mut Machine, reference: u64, location: &str) {
    let mut command = report(reference, 1, &[(2, [1, 0, 0])].into(), false);
    let Command::ChannelOrder(request) = &mut command else { unreachable!() };
    request.location = Some(location.to_owned());
    m.view().search_reference(&mut command).unwrap();
    let outcome = m.run(command);
    assert!(matches!(outcome, Outcome::Amended(_)), "{outcome:?}");
}

/// Town counts 7 lamps at 1,000 ms, and sells 1 at the end. In between, only port sells and counts
/// lamps. A read of the chunks in the middle fails. At first, `main` also sells and loses a mug.
/// Port has open orders at the start and in the middle, and town has one at the end.
fn store_without_port() -> Machine {
    let mut m = Machine::latest();
    for command in [stock_policy(true), put_with_sku(1, 0), set("town", true), set("port", true)] {
        m.run(command);
    }
    m.run(Command::BookStock(count("town", 7, "town's")));
    m.run(put_with_sku(2, 9));
    let reference = Some("web:1050".to_owned());
    m.run(Command::PlaceOrder(PlaceOrder { reference, ..receipt(2, "main", 1) }));
    m.run(Command::ChangeStock(ChangeStock {
        item: 2,
        change: StockChange::Delta(-3),
        reason: StockReason::Stolen,
        reference: None,
        precondition: Precondition::None,
        fact: Default::default(),
    }));
    report_unshipped_mug(&mut m, 0, "port");
    for number in 0..4 * CHUNK_ROWS + RECENT_ORDERS {
        if number == 2 * CHUNK_ROWS {
            report_unshipped_mug(&mut m, 1, "port");
        }
        if number.is_multiple_of(100) {
            m.apply(&at(2000, Command::BookStock(count("port", 500, &format!("port's {number}")))));
        }
        m.apply(&at(2000, Command::PlaceOrder(receipt(1, "port", 1))));
    }
    m.apply(&at(3000, Command::PlaceOrder(receipt(1, "town", 1))));
    report_unshipped_mug(&mut m, 2, "town");
    let m = m.restarted();
    let (engine, mut batch) = (m.history.engine(), Batch::default());
    for key in (1..4).flat_map(|chunk| [Key::Orders(chunk), Key::Ledger(chunk)]) {
        blob::delete(&**engine, &mut batch, key).unwrap();
    }
    engine.write(batch).unwrap();
    m
}

fn papers(view: &View, reason: StockReason, location: Option<&str>) -> Result<Vec<String>, Error> {
    let mut found = Vec::new();
    view.paper_references((reason, location), (u64::MAX, 99), &mut |reference, _| {
        found.push(reference.to_string());
        Ok(true)
    })?;
    Ok(found)
}

#[test]
fn papers_read_only_their_kind_and_location() {
    let view = store_without_port().view();
    assert_eq!(papers(&view, StockReason::Count, Some("town")).unwrap(), ["town's"]);
    assert!(papers(&view, StockReason::Transfer, None).unwrap().is_empty());
    assert!(papers(&view, StockReason::Count, Some("port")).is_err());
}

#[test]
fn old_count_reads_no_later_rows() {
    let rows = store_without_port().view().count_differences("town's").unwrap();
    assert!(rows.iter().map(|row| row.delta).eq([7]));
}

#[test]
fn late_count_reads_only_its_shelves() {
    let mut m = store_without_port();
    let mut late = count("town", 4, "late");
    late.fact.happened_ms = Some(1500);
    let mut command = Command::BookStock(late);
    m.view().search_reference(&mut command).unwrap();
    let outcome = m.apply(&at(3000, command)).outcome;
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    assert_eq!(shelf(&m, 1, "town"), 3);
}

#[test]
fn ledger_of_shelf_reads_only_its_rows() {
    let m = store_without_port();
    let in_town = SourceFilter { location: Some("town".into()), ..SourceFilter::default() };
    let page = m.view().ledger((1, &in_town), None, 9).unwrap();
    assert!(page.rows.iter().map(|row| row.delta).eq([-1, 7]));
}

#[test]
fn office_reads_only_what_it_seeks() {
    let view = store_without_port().view();
    let listed = |listing: OrderListing| -> Vec<u64> {
        let page = view.list_orders(&listing, None, 9).unwrap();
        page.rows.iter().map(|row| row.order.id).collect()
    };
    let shop_number = Some("1050".to_owned());
    assert_eq!(listed(OrderListing { shop_number, ..OrderFilter::default().into() }), [1]);
    let early = OrderFilter { to_ms: Some(1500), ..OrderFilter::default() };
    assert_eq!(listed(OrderListing { is_by_sale: true, ..early.into() }), [1, 2]);
    let losses = view.losses(&(0..u64::MAX), None).unwrap();
    assert!(losses.iter().map(|((reason, _), loss)| (*reason, loss.units)).eq([("stolen", 3)]));
}

#[test]
fn open_orders_are_counted_without_being_read() {
    let view = store_without_port().view();
    let groups = view.open_orders().unwrap();
    let counts = groups.iter().map(|group| (&*group.location, group.orders));
    assert!(counts.eq([("port", 2), ("town", 1)]), "{groups:?}");
    let open = OrderListing { work: Some(Work::Any), ..OrderFilter::default().into() };
    let in_town = OrderListing { fulfillment_location: Some("town".into()), ..open };
    assert_eq!(view.list_orders(&in_town, None, 9).unwrap().rows.len(), 1);
}

#[test]
fn read_ends_with_its_request() {
    let (view, request) = (store_without_port().view(), Arc::new(()));
    let own = Arc::downgrade(&request);
    assert!(read_for(own.clone(), || view.order(1)).is_ok());
    drop(request);
    assert!(matches!(read_for(own, || view.order(1)), Err(Error::Abandoned)));
    assert!(view.order(1).is_ok());
}

/// The cache shows what was decoded: another part of the same chunk must be read after the list.
#[test]
fn open_order_is_listed_from_its_part() {
    let mut m = Machine::latest();
    for command in [stock_policy(true), put_with_sku(2, 2 * CHUNK_ROWS)] {
        m.run(command);
    }
    let open = [3, 4, 300, CHUNK_ROWS];
    for id in 1..=CHUNK_ROWS {
        let shipped = u64::from(!open.contains(&id));
        let mut command = report(id, 1, &[(2, [1, shipped, 0])].into(), false);
        m.view().search_reference(&mut command).unwrap();
        m.run(command);
    }
    m.age_orders();
    let m = m.restarted();
    let listing = OrderListing { work: Some(Work::Any), ..OrderFilter::default().into() };
    let page = m.view().list_orders(&listing, None, 9).unwrap();
    assert!(page.rows.iter().map(|row| row.order.id).eq(open));
    let read = m.history.chunks_read();
    m.view().order(600).unwrap();
    assert_eq!(m.history.chunks_read(), read + 1);
}
