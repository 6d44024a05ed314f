//! What version 0.6.0 adds to `pygmy_bench`.

use pygmy_bench::Store;

functions! {
    (<Store>) {
        fn minimal_replies(this: Store) -> Store;
        fn channel_orders(this: Store) -> Store;
    }
}
