//! An external merge sort: sorts more records than fit into memory.
//!
//! Sorted runs go to temporary files without a name, which disappear with the process.

use std::{
    cmp::Reverse,
    collections::BinaryHeap,
    fs::File,
    io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write},
};

/// The bytes of a run in memory.
const RUN_BYTES: usize = 16 << 20;
/// The memory of a record besides its bytes.
const RECORD_BYTES: usize = 96;
/// This many runs are merged into one, which bounds the open files.
const RUNS_MAX: usize = 128;

/// A key and a value.
pub(super) type Record = (Vec<u8>, Vec<u8>);

/// Collects records.
pub(super) struct Sorter {
    records: Vec<Record>,
    bytes: usize,
    run_bytes: usize,
    runs: Vec<File>,
}

impl Sorter {
    pub(super) fn new() -> Self {
        Self { records: Vec::new(), bytes: 0, run_bytes: RUN_BYTES, runs: Vec::new() }
    }

    pub(super) fn push(&mut self, record: Record) -> io::Result<()> {
        self.bytes += RECORD_BYTES + record.0.len() + record.1.len();
        self.records.push(record);
        if self.bytes >= self.run_bytes {
            let merged = self.runs.len() >= RUNS_MAX;
            let runs = if merged { std::mem::take(&mut self.runs) } else { Vec::new() };
            let run = write_run(Sorted::new(std::mem::take(&mut self.records), runs)?)?;
            self.runs.push(run);
            self.bytes = 0;
        }
        Ok(())
    }

    /// The records in the order of their keys.
    pub(super) fn finish(self) -> io::Result<Sorted> {
        Sorted::new(self.records, self.runs)
    }
}

fn write_run(records: Sorted) -> io::Result<File> {
    let mut out = BufWriter::new(tempfile::tempfile()?);
    for record in records {
        for part in <[Vec<u8>; 2]>::from(record?) {
            out.write_all(&part.len().to_le_bytes())?;
            out.write_all(&part)?;
        }
    }
    let mut file = out.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.rewind()?;
    Ok(file)
}

type Run = Box<dyn Iterator<Item = io::Result<Record>> + Send>;

fn read_run(file: File) -> Run {
    let mut input = BufReader::new(file);
    let read_part = |input: &mut BufReader<File>| {
        let mut length = [0; size_of::<usize>()];
        input.read_exact(&mut length)?;
        let mut part = vec![0; usize::from_le_bytes(length)];
        input.read_exact(&mut part).map(|()| part)
    };
    let mut read = move || match input.fill_buf()?.is_empty() {
        true => Ok(None),
        false => Ok(Some((read_part(&mut input)?, read_part(&mut input)?))),
    };
    Box::new(std::iter::from_fn(move || read().transpose()))
}

/// Merges the runs.
pub(super) struct Sorted {
    runs: Vec<Run>,
    /// The next record of each run.
    heads: BinaryHeap<Reverse<(Record, usize)>>,
}

impl Sorted {
    fn new(mut records: Vec<Record>, files: Vec<File>) -> io::Result<Self> {
        records.sort_unstable();
        let mut runs: Vec<Run> = files.into_iter().map(read_run).collect();
        runs.push(Box::new(records.into_iter().map(Ok)));
        let mut sorted = Self { runs, heads: BinaryHeap::new() };
        (0..sorted.runs.len()).try_for_each(|run| sorted.advance(run))?;
        Ok(sorted)
    }

    /// The next record.
    pub(super) fn peek(&self) -> Option<&Record> {
        self.heads.peek().map(|Reverse((record, _))| record)
    }

    fn advance(&mut self, run: usize) -> io::Result<()> {
        let record = self.runs[run].next().transpose()?;
        self.heads.extend(record.map(|record| Reverse((record, run))));
        Ok(())
    }
}

impl Iterator for Sorted {
    type Item = io::Result<Record>;

    fn next(&mut self) -> Option<Self::Item> {
        let Reverse((record, run)) = self.heads.pop()?;
        Some(self.advance(run).map(|()| record))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_of_many_runs_are_sorted() {
        let record = |n: u32| ((n * 7919 % 1000).to_be_bytes().to_vec(), vec![1; n as usize % 3]);
        let mut expected: Vec<Record> = (0..1000).map(record).collect();
        let mut sorter = Sorter { run_bytes: 3 * RECORD_BYTES, ..Sorter::new() };
        for record in expected.clone() {
            sorter.push(record).unwrap();
            assert!(sorter.records.len() < 3 && sorter.runs.len() <= RUNS_MAX);
        }
        expected.sort();
        assert_eq!(sorter.finish().unwrap().map(Result::unwrap).collect::<Vec<_>>(), expected);
    }
}
