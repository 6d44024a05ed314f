//! Creates the items of a run.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
    time::Duration,
};

use tokio::{task::JoinSet, time::sleep};

use crate::{
    mix::{Items, Kind, Operation},
    target::{Fault, Session, Target},
};

/// The stock of each item, in units: more than any run sells.
pub const STOCK: u64 = 1_000_000_000;
/// Clients that create items at the same time.
const CLIENTS: u32 = 64;
/// Attempts for one item. Together with the pauses they outlast an election.
const ATTEMPTS_MAX: u32 = 20;
/// The pause before a retry, and between two reports of the progress.
const PAUSE: Duration = Duration::from_millis(250);

/// Creates all items. `progress` gets their number so far, about every 250 ms. Call it inside a
/// `LocalSet`.
pub async fn prepare<T: Target>(
    target: &T,
    items: Items,
    progress: impl Fn(u32),
) -> Result<(), Fault> {
    let next = Rc::new(Cell::new(0));
    let failed = Rc::new(RefCell::new(None));
    let mut clients = JoinSet::new();
    for client in 0..CLIENTS.min(items.count) {
        let mut session = target.session(client);
        let (next, failed) = (Rc::clone(&next), Rc::clone(&failed));
        clients.spawn_local(async move {
            while next.get() < items.count && failed.borrow().is_none() {
                let position = next.replace(next.get() + 1);
                if let Err(fault) = put(&mut session, items.id(position), position).await {
                    *failed.borrow_mut() = Some(fault);
                }
            }
        });
    }
    loop {
        tokio::select! {
            ended = clients.join_next() => if ended.is_none() { break },
            () = sleep(PAUSE) => progress(next.get().min(items.count)),
        }
    }
    match failed.take() {
        Some(fault) => Err(fault),
        None => Ok(()),
    }
}

async fn put(session: &mut impl Session, item: u64, number: u32) -> Result<(), Fault> {
    let operation = Operation { kind: Kind::Put, items: &[item], number: number.into() };
    let mut attempts = 1;
    loop {
        match session.perform(&operation).await {
            Err(fault) if fault.is_outage && attempts < ATTEMPTS_MAX => {
                attempts += 1;
                sleep(PAUSE).await;
            }
            result => return result,
        }
    }
}
