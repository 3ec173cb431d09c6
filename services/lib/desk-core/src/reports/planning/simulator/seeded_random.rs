//! Pseudorandom numbers. The same seed always gives the same numbers.

use frontdesk_core::time::Millis;

/// Steele, Lea, Flood: *Fast Splittable Pseudorandom Number Generators* (2014).
#[derive(Debug, Clone)]
pub struct SeededRandom(u64);

impl SeededRandom {
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn next_bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Between 0 and 1, both excluded.
    pub fn next_unit(&mut self) -> f64 {
        ((self.next_bits() >> 12) as f64 + 0.5) / (1_u64 << 52) as f64
    }

    /// Exponentially distributed.
    pub fn next_exponential(&mut self, mean_secs: f64) -> Millis {
        Millis::new((-self.next_unit().ln() * mean_secs * 1_000.0) as u64)
    }

    /// Below `n`, which is not 0.
    pub fn next_below(&mut self, n: usize) -> usize {
        ((self.next_unit() * n as f64) as usize).min(n - 1)
    }
}
