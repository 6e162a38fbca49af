//! The checker's 64-bit hash function. It identifies states, the hosts and sectors in them, and the keys of remembered
//! results. The checker mostly stores only the hash, so two values with the same hash count as equal.

use std::hash::{Hash, Hasher};

/// Returns 64 bits that depend only on the content of a value. They are the same in every run, well mixed, and never
/// zero, because zero marks a free slot in the tables.
///
/// These bits alone distinguish values, so the hash function must not have a structure of its own. With a polynomial
/// hash, a tick of the second host collided with an I/O of the first.
#[inline]
pub fn content_hash<T: Hash + ?Sized>(value: &T) -> u64 {
    let mut hasher = Lanes { next: CONSTANTS[0], last: CONSTANTS[1] };
    value.hash(&mut hasher);
    hasher.finish().max(1)
}

/// Mixes 64 bits, one to one (the finalizer of SplitMix64: Steele, Lea, Flood, *Fast splittable pseudorandom number
/// generators*, 2014).
#[inline]
pub const fn mix(bits: u64) -> u64 {
    let bits = bits.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ (bits >> 31)
}

/// Odd numbers without a pattern.
const CONSTANTS: [u64; 4] = [mix(1) | 1, mix(2) | 1, mix(3) | 1, mix(4) | 1];

/// Multiplies, and combines the halves of the product. Each bit of the result depends on the bits of both factors.
#[inline(always)]
const fn fold(left: u64, right: u64) -> u64 {
    let product = left as u128 * right as u128;
    product as u64 ^ (product >> 64) as u64
}

/// A hasher for values with many small fields: one multiplication for each field, and no branch. The fields go into two
/// lanes in turn, so that the processor can work on two of them at once.
struct Lanes {
    /// The lane (a running hash) into which the next word goes.
    next: u64,
    /// The lane into which the previous word went.
    last: u64,
}

macro_rules! as_word {
    ($($method:ident: $number:ty),*) => {$(
        #[inline(always)]
        fn $method(&mut self, number: $number) {
            self.write_u64(number as u64);
        }
    )*};
}

impl Hasher for Lanes {
    /// Mixes a word into the lane whose turn it is, and swaps the lanes.
    #[inline(always)]
    fn write_u64(&mut self, word: u64) {
        *self = Lanes { next: self.last, last: fold(self.next ^ word, CONSTANTS[2]) };
    }

    as_word!(write_u8: u8, write_u16: u16, write_u32: u32, write_usize: usize);

    /// Hashes bytes as little-endian words, and the remaining bytes as one more word.
    #[inline(always)]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.write_u64(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            // The leading 1 distinguishes rests of zeros that differ in length.
            self.write_u64(rest.iter().fold(1, |word, byte| word << 8 | u64::from(*byte)));
        }
    }

    /// Combines both lanes into the hash.
    #[inline(always)]
    fn finish(&self) -> u64 {
        fold(fold(self.next, CONSTANTS[3]) ^ self.last, CONSTANTS[1])
    }
}

#[cfg(test)]
mod tests {
    use super::content_hash;

    /// Returns how many of the hashes equal an earlier one in the bits of `mask`.
    fn repeated(hashes: &[u64], mask: u64) -> usize {
        let mut masked: Vec<u64> = hashes.iter().map(|hash| hash & mask).collect();
        masked.sort_unstable();
        masked.dedup();
        hashes.len() - masked.len()
    }

    // A weak hash would collide in 64 bits too rarely for a test. But its halves collide more often than random bits.
    #[test]
    #[ignore = "slow"]
    fn similar_keys_collide_as_rarely_as_random_numbers() {
        const KEYS: u64 = 1 << 20;
        let field = |key: u64, at: u64, bits: u64| key >> (at * bits) & ((1 << bits) - 1);
        let families: [&dyn Fn(u64) -> u64; 5] = [
            &|key| content_hash(&key),
            &|key| content_hash(&(key << 44)),
            &|key| content_hash(&[0, 1, 2, 3, 4].map(|at| field(key, at, 4))),
            &|key| content_hash(&[0, 1, 2, 3].map(|at| 1_u64 << (2 * field(key, at, 5) + 1))),
            &|key| content_hash(&(0..20).map(|at| field(key, at, 1) as u8).collect::<Vec<_>>()),
        ];
        for (index, family) in families.iter().enumerate() {
            let hashes: Vec<u64> = (0..KEYS).map(family).collect();
            assert_eq!(repeated(&hashes, u64::MAX), 0, "family {index}");
            // Random bits repeat 128 times on average, with a standard deviation of 11.
            for mask in [0xffff_ffff, 0xffff_ffff << 16, 0xffff_ffff << 32] {
                let repeated = repeated(&hashes, mask);
                assert!((80..180).contains(&repeated), "family {index}, bits {mask:x}: {repeated}");
            }
        }
    }
}
