//! Writes to carts with an item that has a limit for each customer.

use super::{ItemId, Lines, LogIndex};

/// The limited item. Only carts have it.
pub const CART_ITEM: ItemId = 1_000_000;
/// Its units at the start: enough for any run.
pub const CART_STOCK: u64 = 1 << 30;
/// Its limit for each customer.
pub const CART_LIMIT: u64 = 4;

impl Lines {
    /// Whether they have the limited item.
    pub fn are_of_cart(self) -> bool {
        self.as_slice().iter().any(|line| line.item == CART_ITEM)
    }
}

/// What a write asks for. Carts are named by the numbers of their reservations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CartRequest {
    /// A new cart.
    Reserve {
        /// The customer.
        customer: u64,
        /// Units of the item.
        units: u64,
    },
    /// Other lines.
    Replace {
        /// The cart.
        cart: u64,
        /// Units of the item.
        units: u64,
    },
    /// The confirmation of a cart.
    Confirm(u64),
    /// The release of a cart.
    Release(u64),
}

/// A write, after all its attempts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CartWrite {
    /// The request.
    pub request: CartRequest,
    /// The log index of its outcome. If that is unknown: an index before the first attempt.
    pub index: LogIndex,
    /// The reply.
    pub reply: CartReply,
}

/// The outcome of a [`CartWrite`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CartReply {
    /// It was applied to the cart or the order with this number.
    Accepted(u64),
    /// It was refused.
    Refused,
    /// No attempt got an outcome.
    Unknown,
}
