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
    engine::{Batch, Engine, MemoryEngine, Pair, Scan, SledEngine, VALUE_BYTES_MAX, WalEngine},
    error::{Error, Result},
    filter::Filter,
    key::{KEY_BYTES, Key},
    level::{Added, Level, Since},
    volume::{DirVolume, MemoryVolume, NewFile, Scratch, Volume, read_file, write_file},
};
pub(crate) use self::{damage::*, engine::*, throttle::*};
