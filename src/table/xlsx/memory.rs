//! The memory of a workbook: a budget, and containers that grow by blocks. A `Vec` that doubles
//! needs up to three times the size of its content while it grows.

use crate::Refusal;

/// The values in one block of [`Blocks`].
const BLOCK_VALUES: usize = 4096;
/// The size of one block of [`Texts`].
const TEXT_BLOCK_BYTES: usize = 1 << 20;
/// The longest text that is kept. A cell of Excel has 32,767 characters at most.
pub(super) const TEXT_BYTES_MAX: usize = 128 << 10;
/// An upper bound for an entry of a map or a list, with its spare capacity and without its texts.
pub(super) const ENTRY_BYTES: usize = 256;

/// A number of bytes that a workbook must not exceed.
pub(super) struct Budget {
    left: u64,
    max: u64,
    /// How the bytes are counted, for the message.
    measure: &'static str,
}

impl Budget {
    pub(super) fn new(max: u64, measure: &'static str) -> Self {
        Self { left: max, max, measure }
    }

    pub(super) fn left(&self) -> u64 {
        self.left
    }

    pub(super) fn spend(&mut self, bytes: impl TryInto<u64>) -> Result<(), Refusal> {
        let Self { left, max, measure } = self;
        let less = bytes.try_into().ok().and_then(|bytes| left.checked_sub(bytes));
        *left = less.ok_or_else(|| {
            Refusal::too_large(format!(
                "The workbook is larger than {max} bytes {measure}. Save it as \"CSV UTF-8\", \
                 which can have any length."
            ))
        })?;
        Ok(())
    }
}

/// A list that only grows.
pub(super) struct Blocks<T>(Vec<Vec<T>>);

impl<T> Default for Blocks<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Copy> Blocks<T> {
    pub(super) fn len(&self) -> usize {
        self.0.last().map_or(0, |last| (self.0.len() - 1) * BLOCK_VALUES + last.len())
    }

    pub(super) fn get(&self, index: usize) -> Option<T> {
        self.0.get(index / BLOCK_VALUES)?.get(index % BLOCK_VALUES).copied()
    }

    pub(super) fn push(&mut self, value: T, kept: &mut Budget) -> Result<(), Refusal> {
        if let Some(last) = self.0.last_mut().filter(|last| last.len() < BLOCK_VALUES) {
            last.push(value);
            return Ok(());
        }
        kept.spend(BLOCK_VALUES * size_of::<T>())?;
        let mut block = Vec::with_capacity(BLOCK_VALUES);
        block.push(value);
        self.0.push(block);
        Ok(())
    }
}

/// A list of texts that takes four bytes for each besides its characters.
#[derive(Default)]
pub(super) struct Texts {
    /// No text continues in the next block.
    blocks: Vec<String>,
    /// The end of each text: the start of its block plus its end there.
    ends: Blocks<u32>,
}

impl Texts {
    /// Adds a text of at most [`TEXT_BLOCK_BYTES`], and returns its number, from 0.
    pub(super) fn push(&mut self, text: &str, kept: &mut Budget) -> Result<u32, Refusal> {
        if self.blocks.last().is_none_or(|last| last.len() + text.len() > TEXT_BLOCK_BYTES) {
            kept.spend(TEXT_BLOCK_BYTES)?;
            self.blocks.push(String::with_capacity(TEXT_BLOCK_BYTES));
        }
        let last = self.blocks.len() - 1;
        self.blocks[last].push_str(text);
        let narrow = |number| u32::try_from(number).expect("the budget is less than 4 GiB");
        self.ends.push(narrow(last * TEXT_BLOCK_BYTES + self.blocks[last].len()), kept)?;
        Ok(narrow(self.ends.len() - 1))
    }

    /// The text with this number. Empty if there is none.
    pub(super) fn get(&self, number: u32) -> &str {
        let end_of = |number: u32| self.ends.get(number as usize).unwrap_or(0) as usize;
        let (before, end) = (number.checked_sub(1).map_or(0, end_of), end_of(number));
        if end <= before {
            return "";
        }
        let block = (end - 1) / TEXT_BLOCK_BYTES;
        let base = block * TEXT_BLOCK_BYTES;
        &self.blocks[block][before.saturating_sub(base)..end - base]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_kept_across_blocks() {
        let mut kept = Budget::new(u64::MAX, "");
        let mut texts = Texts::default();
        let (full, most) = ("a".repeat(TEXT_BLOCK_BYTES), "é".repeat(TEXT_BLOCK_BYTES / 2 - 1));
        let mut all = vec!["", &full, "", "b", &most, "cd", ""];
        all.extend(["e", "fg"].repeat(BLOCK_VALUES));
        let numbers: Vec<_> = all.iter().map(|text| texts.push(text, &mut kept).unwrap()).collect();
        assert!(numbers.into_iter().map(|number| texts.get(number)).eq(all));
    }
}
