//! What commit 993a832 adds to `pygmy_bench`.

use pygmy_bench::{Carts, Items, Store};
use std::fmt::Debug;

paths! {
    [pygmy_bench, pygmy::bench] {CART_ITEMS, Carts}
}

constants! {
    usize = pygmy_bench::CART_ITEMS;
}

traits! {
    [Debug + Send + Sync] for Carts;
}

functions! {
    (<Carts>) {
        fn new(items: Items, session: u64) -> Carts;
        fn fill(this: &mut Carts, first: u64) -> [u64; 3];
    }
    (<Store>) {
        fn checkouts(this: Store, items: Items) -> Store;
    }
}
