//! Layer 1: bytes. Files, engines, and the encoding of records. Knows no record of a shop.

pub mod blob;
pub mod codec;
mod damage;
mod disk_space;
pub(crate) mod draft;
mod engine;
mod error;
mod filter;
mod key;
pub mod level;
mod page_cache;
pub(crate) mod texts;
mod throttle;
mod volume;

pub use self::{
    codec::{Packer, Record},
    disk_space::Space,
    engine::*,
    error::*,
    filter::*,
    key::*,
    level::{Added, Level, Since},
    volume::*,
};
pub(crate) use self::{damage::*, throttle::*};
