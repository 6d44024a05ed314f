//! The references, SKUs and carts of channel orders.

use pygmy_bench::{CART_ITEMS, Carts, Items};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The most reports that a till resends.
const RESENT_MAX: u64 = 100_000;
/// A prime above any number of orders, so its multiples reach each order once.
const STRIDE: u64 = 2_654_435_761;

pub(crate) fn sku(item: u64) -> String {
    format!("B-{item}")
}

/// `shop:` and 26 random characters.
pub(crate) fn reference(random: &mut impl RngExt) -> String {
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    let digits = random.random::<[u8; 26]>().map(|byte| DIGITS[usize::from(byte % 32)]);
    "shop:".chars().chain(digits.map(char::from)).collect()
}

/// An order of the old store, which was reported as shipped with revision 2.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OldOrder {
    pub(crate) reference: String,
    pub(crate) customer: String,
    pub(crate) cart: [u64; CART_ITEMS],
}

impl OldOrder {
    /// The order with a number from 0. Each customer has ten orders, in a store of any size.
    pub(crate) fn new(number: u64, items: Items) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(number);
        let first = items.id(random.random_range(0..items.count));
        Self {
            reference: reference(&mut random),
            customer: format!("customer-{}-{}", number / 100_000, number % 10_000),
            cart: Carts::new(items, number).fill(first),
        }
    }
}

/// The number of old orders. The oldest ones are resent, and the others get returns.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OldOrders(pub(crate) u64);

impl OldOrders {
    fn resendable(self) -> u64 {
        RESENT_MAX.min(self.0 / 2)
    }

    pub(crate) fn returnable(self) -> u64 {
        self.0 - self.resendable()
    }

    /// The order of the resent report with this position.
    pub(crate) fn resent(self, position: u64) -> u64 {
        position % self.resendable()
    }

    /// The order of the return with this position.
    pub(crate) fn returned(self, position: u64) -> u64 {
        self.resendable() + position * STRIDE % self.returnable()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_order_follows_from_its_number() {
        let of = |number| OldOrder::new(number, Items { count: 100 });
        assert_eq!(of(7), of(7));
        assert_ne!(of(7).reference, of(8).reference);
        assert_eq!(of(7).reference.len(), "shop:".len() + 26);
    }

    #[test]
    fn returns_reach_each_unsent_order_once() {
        let old = OldOrders(1000);
        let mut returned: Vec<_> = (0..old.returnable()).map(|at| old.returned(at)).collect();
        assert!(!returned.is_sorted());
        returned.sort_unstable();
        assert!(returned.into_iter().eq(500..1000));
        assert_eq!([0, 499, 500].map(|at| old.resent(at)), [0, 499, 0]);
    }
}
