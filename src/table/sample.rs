//! Collects the beginning of a file, from which a [`Reader`] finds out how it is written.

use bytes::Bytes;

use crate::{Options, Reader, Refusal, input::Input, xlsx};

/// The sample of a file whose length is unknown. A client may wait for the effect of its first rows
/// before it sends the others, so this is not more than the server reads before it writes.
pub(crate) const SAMPLE_BYTES: usize = 32 * 1024;
/// The largest sample of a file whose length is known. It has about 150,000 items.
const SAMPLE_BYTES_MAX: usize = 8 << 20;

/// The beginning of a file.
pub struct Sample {
    options: Options,
    input: Input,
    bytes: Vec<u8>,
    wanted: usize,
}

impl Sample {
    /// `length`: that of the whole file, if it is known.
    pub fn new(options: Options, length: Option<u64>) -> Self {
        let input = Input::new(options.bytes_max);
        let wanted = if length.is_some() { SAMPLE_BYTES_MAX } else { SAMPLE_BYTES };
        Self { options, input, bytes: Vec::new(), wanted }
    }

    /// Takes the next chunk. Returns whether the sample is complete.
    pub fn push(&mut self, chunk: &[u8]) -> Result<bool, Refusal> {
        self.input.push(chunk);
        self.fill()
    }

    /// Call after the last chunk of the file.
    pub fn end(&mut self) -> Result<(), Refusal> {
        self.input.complete();
        self.fill().map(drop)
    }

    fn fill(&mut self) -> Result<bool, Refusal> {
        while !self.is_complete() {
            if !self.input.read(&mut self.bytes)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn is_complete(&self) -> bool {
        // A workbook can only be read as a whole.
        let is_workbook = self.bytes.starts_with(xlsx::MAGIC);
        self.bytes.len() > if is_workbook { xlsx::PACKED_BYTES_MAX } else { self.wanted }
    }

    /// Whether [`Sample::open`] takes long.
    pub fn takes_long(&self) -> bool {
        self.bytes.len() > 2 * SAMPLE_BYTES || self.bytes.starts_with(xlsx::MAGIC)
    }

    /// Finds out how the file is written, and reads a workbook as a whole.
    pub fn open(self) -> Result<Reader, Refusal> {
        let Self { options, input, mut bytes, wanted } = self;
        if bytes.starts_with(xlsx::MAGIC) {
            return Reader::of_workbook(&bytes, input, &options);
        }
        xlsx::refuse_old(&bytes)?;
        // The number of further bytes depends on the chunks, and the result must not.
        let rest = bytes.split_off(bytes.len().min(wanted));
        Reader::of_text(&bytes, rest, input, &options)
    }
}

/// Opens a copy of a file that is in memory.
pub fn open(file: &[u8], options: Options) -> Result<Reader, Refusal> {
    open_shared(Bytes::copy_from_slice(file), options)
}

/// Opens a file that is in memory, without copying it.
pub fn open_shared(file: Bytes, options: Options) -> Result<Reader, Refusal> {
    let mut sample = Sample::new(options, Some(file.len() as u64));
    sample.input.set(file);
    sample.end()?;
    sample.open()
}
