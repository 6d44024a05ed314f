//! Measures whole checkouts at a store, with the CPU time of its servers, and checks its books.

use std::{cell::Cell, rc::Rc};

use anyhow::{Result, ensure};
use pygmy_bench::{CART_ITEMS, Fault, Operation, Plan, Session, Target};

use crate::{
    cpu_time::{self, Servers},
    measured::{Measured, measure},
};

/// The sums over the items and orders of a store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Books {
    pub(crate) orders: u64,
    /// Units that have left the shelf.
    pub(crate) shipped: u64,
    /// Units that are sold, and not shipped.
    pub(crate) committed: u64,
    pub(crate) reserved: u64,
}

/// A store at which each purchase of its target is a whole checkout.
pub(crate) trait Shop {
    fn target(&self) -> &impl Target;
    async fn books(&self) -> Result<Books>;
    async fn servers(&self) -> Result<Servers>;
}

/// The checkouts of a run, also those before and after its measured time.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Counts {
    begun: u64,
    completed: u64,
}

impl Books {
    /// From the orders, and the shipped, promised and committed units of another store.
    #[cfg(feature = "baselines")]
    pub(crate) fn from_sums(sums: [i64; 4]) -> Result<Self> {
        let [orders, shipped, promised, committed] = sums;
        let reserved = promised - committed;
        let counts = [orders, shipped, committed, reserved];
        ensure!(
            counts.iter().all(|count| *count >= 0),
            "a count is negative: the sums are {sums:?}"
        );
        let [orders, shipped, committed, reserved] = counts.map(i64::cast_unsigned);
        Ok(Self { orders, shipped, committed, reserved })
    }

    /// Checks that each of these reports has returned one unit, and has changed nothing else.
    pub(crate) fn check_returns(self, before: Self, counts: Counts) -> Result<()> {
        let returned = before.shipped.checked_sub(self.shipped);
        let adds_up = Self { shipped: before.shipped, ..self } == before
            && returned.is_some_and(|units| (counts.completed..=counts.begun).contains(&units));
        ensure!(adds_up, "the returns do not add up: {counts:?} led from {before:?} to {self:?}");
        Ok(())
    }

    /// Checks that the changes since `before` are those of these checkouts. A failed one may have
    /// left its hold or its order.
    pub(crate) fn check(self, before: Self, counts: Counts) -> Result<()> {
        let Counts { begun, completed } = counts;
        let grown = |of: fn(Self) -> u64| i128::from(of(self)) - i128::from(of(before));
        let units = |checkouts: u64| i128::from(checkouts) * CART_ITEMS as i128;
        let (orders, shipped) = (grown(|books| books.orders), grown(|books| books.shipped));
        let sold = shipped + grown(|books| books.committed);
        let adds_up = sold == orders * CART_ITEMS as i128
            && (units(completed)..=sold).contains(&shipped)
            && sold + grown(|books| books.reserved).max(0) <= units(begun);
        ensure!(
            adds_up,
            "stock and orders do not add up: {counts:?} led from {before:?} to {self:?}"
        );
        Ok(())
    }
}

/// Measures checkouts, and fails unless the books agree with them.
pub(crate) async fn measure_checked(shop: &impl Shop, plan: &Plan) -> Result<Measured> {
    let before = shop.books().await?;
    let (measured, counts) = measure_counted(shop, &shop.servers().await?, plan).await?;
    shop.books().await?.check(before, counts)?;
    Ok(measured)
}

/// Measures checkouts. Sends no other request.
pub(crate) async fn measure_counted(
    shop: &impl Shop,
    servers: &Servers,
    plan: &Plan,
) -> Result<(Measured, Counts)> {
    let target = Counting { inner: shop.target(), counts: Rc::default() };
    let times = async {
        tokio::time::sleep(plan.warm_up).await;
        let before = cpu_time::of(servers);
        tokio::time::sleep(plan.length).await;
        (before, cpu_time::of(servers))
    };
    let (measured, (before, after)) = tokio::join!(measure(&target, plan), times);
    let mut measured = measured?;
    let checkouts = measured.outcome.total().finished().max(1) as f64;
    for (name, time) in after {
        let micros = time.saturating_sub(before[&name]).as_secs_f64() * 1e6 / checkouts;
        measured.server_cpu_us.insert(name, micros.round());
    }
    Ok((measured, target.counts.get()))
}

/// A target or a session that counts its operations.
struct Counting<T> {
    inner: T,
    counts: Rc<Cell<Counts>>,
}

impl<T: Target> Target for Counting<&T> {
    type Session = Counting<T::Session>;

    fn session(&self, client: u32) -> Self::Session {
        Counting { inner: self.inner.session(client), counts: Rc::clone(&self.counts) }
    }
}

impl<S: Session> Session for Counting<S> {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        self.counts.update(|counts| Counts { begun: counts.begun + 1, ..counts });
        self.inner.perform(operation).await?;
        self.counts.update(|counts| Counts { completed: counts.completed + 1, ..counts });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn books_must_match_returns() {
        let books = |(orders, shipped)| Books { orders, shipped, ..Books::default() };
        let counts = Counts { begun: 2, completed: 2 };
        let adds_up = |after| books(after).check_returns(books((3, 9)), counts).is_ok();
        assert_eq!([(3, 7), (3, 8), (3, 11), (4, 7)].map(adds_up), [true, false, false, false]);
    }

    #[test]
    fn books_must_match_checkouts() {
        let adds_up = |[orders, shipped, committed, reserved]: [u64; 4], begun| {
            let books = Books { orders, shipped, committed, reserved };
            books.check(Books::default(), Counts { begun, completed: 2 }).is_ok()
        };
        assert!(adds_up([2, 6, 0, 0], 2));
        assert!(adds_up([3, 6, 3, 3], 4), "two have failed on their way");
        for wrong in [[3, 9, 0, 0], [1, 3, 0, 0], [2, 5, 0, 0], [2, 3, 3, 0], [2, 6, 0, 1]] {
            assert!(!adds_up(wrong, 2), "{wrong:?}");
        }
    }
}
