//! Hashes by which a random run tells events apart. Unlike their numbers, these are the same in every space.

use std::hash::{Hash, Hasher};

/// How many nested variants make up a shape. The first is that of [`Event`](althing::Event), and the second may be a role.
const SHAPE_DEPTH: u8 = 4;

#[derive(Clone, Copy, Default)]
pub(crate) struct Signature {
    /// Of the first few enum variants in the value. All heartbeats have one shape, whatever their terms are.
    pub(crate) shape: u32,
    /// Of the whole value.
    pub(crate) contents: u32,
}

impl Signature {
    pub(crate) fn of(value: &impl Hash) -> Self {
        // From 0, leading zeros would leave no trace.
        let mut signer = Signer { contents: 1, ..Signer::default() };
        value.hash(&mut signer);
        Self { shape: signer.shape, contents: (signer.finish() >> 32) as u32 }
    }
}

/// A derived `Hash` writes the variant of an enum as an `isize`, which hardly anything else does. If a type hashes itself
/// differently, its values only have fewer shapes.
#[derive(Default)]
struct Signer {
    shape: u32,
    variants: u8,
    contents: u64,
}

impl Hasher for Signer {
    fn finish(&self) -> u64 {
        self.contents
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.contents = (self.contents.rotate_left(26) ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    #[inline]
    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    #[inline]
    fn write_isize(&mut self, variant: isize) {
        if self.variants < SHAPE_DEPTH {
            self.variants += 1;
            self.shape = self.shape << 8 | u32::from((variant as u8).wrapping_add(1));
        }
        self.write_u64(variant as u64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_one_variant_have_one_shape_and_different_contents() {
        let [one, two, other] =
            [Ok(Some(1)), Ok(Some(2)), Err::<Option<u8>, u8>(1)].map(|it| Signature::of(&it));
        assert!(one.shape == two.shape && one.shape != other.shape);
        assert!(one.contents != two.contents && one.contents != other.contents);
    }
}
