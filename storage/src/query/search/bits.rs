//! A bit set of items in a segment.

use super::dictionary::to_usize;

/// A set of ordinals (positions of items in a segment).
#[derive(Debug, Clone)]
pub(super) struct Bits(Vec<u64>);

impl Bits {
    /// An empty set for `len` ordinals.
    pub(super) fn empty(len: usize) -> Self {
        Self(vec![0; len.div_ceil(64)])
    }

    /// The number of ordinals in the set.
    pub(super) fn count(&self) -> usize {
        self.0.iter().map(|word| to_usize(word.count_ones())).sum()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|word| *word == 0)
    }

    pub(super) fn has(&self, ordinal: usize) -> bool {
        self.0[ordinal / 64] & (1 << (ordinal % 64)) != 0
    }

    pub(super) fn add(&mut self, ordinal: usize) {
        self.0[ordinal / 64] |= 1 << (ordinal % 64);
    }

    /// The ordinals below `len` that are not in the set.
    pub(super) fn complement(&self, len: usize) -> Self {
        let mut complement: Vec<u64> = self.0.iter().map(|word| !word).collect();
        if let (Some(last), 1..) = (complement.last_mut(), len % 64) {
            *last &= (1 << (len % 64)) - 1;
        }
        Self(complement)
    }

    /// Keeps only ordinals that are also in the other set.
    pub(super) fn intersect(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, other)| *word &= other);
    }

    /// Keeps only ordinals for which `holds` is true.
    pub(super) fn retain(&mut self, holds: impl Fn(usize) -> bool) {
        for (at, word) in self.0.iter_mut().enumerate() {
            let mut left = *word;
            while left != 0 {
                let bit = left.trailing_zeros();
                left &= left - 1;
                if !holds(at * 64 + to_usize(bit)) {
                    *word &= !(1 << bit);
                }
            }
        }
    }

    /// Keeps only ordinals for whose value `holds` is true. `values` has one for each ordinal.
    pub(super) fn retain_where<T>(&mut self, values: &[T], holds: impl Fn(&T) -> bool) {
        for (word, values) in self.0.iter_mut().zip(values.chunks(64)) {
            let bits = values.iter().enumerate().map(|(bit, value)| u64::from(holds(value)) << bit);
            *word &= bits.fold(0, |mask, bit| mask | bit);
        }
    }

    /// Bytes in memory.
    pub(super) fn bytes(&self) -> usize {
        self.0.capacity() * size_of::<u64>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn set_operations_match_their_definition() {
        let in_it = |bits: &Bits| (0..130).filter(|at| bits.has(*at)).collect::<Vec<_>>();
        let mut some = Bits::empty(130);
        [0, 63, 64, 129, 64].iter().for_each(|at| some.add(*at));
        assert_eq!(in_it(&some), [0, 63, 64, 129]);
        let mut complement = some.complement(130);
        assert_eq!((in_it(&complement).len(), complement.count()), (126, 126));
        assert_eq!(Bits::empty(64).complement(64).count(), 64);
        complement.intersect(&some);
        assert_eq!(in_it(&complement), []);
        let values: Vec<usize> = (0..130).collect();
        some.retain_where(&values, |value| *value > 63);
        assert_eq!(in_it(&some), [64, 129]);
        some.retain(|at| at != 64);
        assert_eq!((in_it(&some), some.count()), (vec![129], 1));
    }
}
