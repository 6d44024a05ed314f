//! The carts of checkouts.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::mix::Items;

/// The number of items in a cart. Each has one unit.
pub const CART_ITEMS: usize = 3;

/// Fills the carts of one client.
#[derive(Debug)]
pub struct Carts {
    items: Items,
    random: ChaCha8Rng,
}

impl Carts {
    /// The carts of the session with this number.
    ///
    /// # Panics
    ///
    /// If there are fewer items than a cart has.
    pub fn new(items: Items, session: u64) -> Self {
        assert!(items.count as usize >= CART_ITEMS, "a cart needs {CART_ITEMS} different items");
        // `Picker` has the other streams.
        let mut random = ChaCha8Rng::seed_from_u64(session);
        random.set_stream(u64::MAX);
        Self { items, random }
    }

    /// A cart with this item and other random ones, all different.
    pub fn fill(&mut self, first: u64) -> [u64; CART_ITEMS] {
        let mut cart = [first; CART_ITEMS];
        for place in 1..CART_ITEMS {
            while cart[..place].contains(&cart[place]) {
                cart[place] = self.items.id(self.random.random_range(0..self.items.count));
            }
        }
        cart
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cart_has_different_items() {
        let items = Items { count: 3 };
        let mut carts = Carts::new(items, 1);
        for first in (0..30).map(|position| items.id(position % 3)) {
            let mut cart = carts.fill(first);
            assert_eq!(cart[0], first);
            cart.sort_unstable();
            assert_eq!(cart, [0, 1, 2].map(|position| items.id(position)));
        }
    }
}
