//! Both ends of the calls between members.
//!
//! The messages and the calling end are in the private module `peer`, which the node uses. The
//! [`listener`] is above the node, because it passes each call to one.

pub mod listener;

pub use crate::peer::{
    CallError, OldVersion, PeerNetwork, PeerNetworkFactory, Refusal, Transport, http, inquiry,
    link, wire,
};
