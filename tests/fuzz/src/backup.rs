//! Backups, which are snapshots: verified, restored into an empty volume, and exported again.

use std::{
    io::{Cursor, Read},
    sync::Arc,
};

use pygmy_raft::{environment::Tokio, member::Member, restore::restore};
use pygmy_storage::{
    disk::{Level, MemoryVolume, Volume, codec},
    persist::{
        snapshot,
        store::{Origin, StateStore},
        verify,
    },
    query::View,
};

use crate::sample::{Sample, export};

/// The bytes of the magic number at the start of the file.
const MAGIC_BYTES: usize = 8;
/// The bytes of the length in front of a frame.
const LENGTH_BYTES: usize = 4;
/// The first byte in the body of the last frame.
const END: u8 = 0xff;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    vec![Sample::new().backup()]
}

pub(crate) fn run(input: &[u8]) -> bool {
    let is_valid = snapshot::verify(&mut &*input).is_ok();
    let file = with_checksums(input);
    if is_valid {
        assert_eq!(file, input, "a valid backup already has the right checksums");
    }
    let Some(view) = restored(file) else { return false };
    // The checks may find mismatches, but must not panic.
    drop(verify::verify(&view));
    let file = export(&view);
    let again = restored(file.clone()).expect("a backup of a restored store is valid");
    assert!(export(&again) == file, "a backup changes when it is restored");
    true
}

fn restored(file: Vec<u8>) -> Option<View> {
    let volume: Arc<dyn Volume> = Arc::new(MemoryVolume::new());
    let file: Arc<[u8]> = file.into();
    let mut open =
        || -> pygmy_storage::Result<Box<dyn Read>> { Ok(Box::new(Cursor::new(file.clone()))) };
    restore::<Tokio>(&volume, (1, Member::default()), u64::MAX, &mut open, &mut |_| ()).ok()?;
    let (_, view, origin) = StateStore::open(volume).expect("a restored volume can be opened");
    assert_eq!(origin, Origin::Checkpoint);
    Some(view)
}

/// The complete frames of a backup with the right checksums, and an end frame for them.
fn with_checksums(input: &[u8]) -> Vec<u8> {
    let (magic, mut rest) = input.split_at(input.len().min(MAGIC_BYTES));
    let mut file = magic.to_vec();
    let mut frames = 0u64;
    while let Some((length, after)) = rest.split_first_chunk::<LENGTH_BYTES>() {
        let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
        let Some((sealed, after)) = after.split_at_checked(length) else { break };
        let Some((header, body)) = sealed.split_at_checked(codec::HEADER_BYTES) else { break };
        if body.first() == Some(&END) {
            break;
        }
        put_frame(&mut file, Level::new(header[0]), body);
        (rest, frames) = (after, frames + 1);
    }
    let hash = blake3::hash(&file);
    let end = [&[END], &frames.to_le_bytes()[..], hash.as_bytes()].concat();
    put_frame(&mut file, Level::FIRST, &end);
    file
}

fn put_frame(file: &mut Vec<u8>, level: Level, body: &[u8]) {
    let sealed = codec::seal_body(level, body);
    let length = u32::try_from(sealed.len()).expect("a frame is no longer than the input");
    file.extend_from_slice(&length.to_le_bytes());
    file.extend_from_slice(&sealed);
}
