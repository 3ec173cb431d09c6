//! Creates damaged copies of valid input. The same seed gives the same copies.

/// Bytes that often cause errors in decoders: lengths, nesting and text endings.
const HARMFUL_SEQUENCES: [&[u8]; 14] = [
    b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
    b"\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80",
    b"\x00",
    b"\x0b\x0b\x0b\x0b\x0b\x0b\x0b\x0b",
    b"\"",
    b"\\ud800",
    b"\xed\xa0\x80",
    b"[[[[[[[[[[[[[[[[",
    b"{\"a\":{\"a\":{\"a\":",
    b"-1e999",
    b"184467440737095516160",
    b"&a [*a, *a]",
    b"- - - - - - -",
    b"\xf0\x9f\xaa\x91",
];
const MAX_INPUT_BYTES: usize = 16 * 1024;

/// An endless series of damaged inputs.
pub(super) struct DamagedInputs<'a> {
    random_state: u64,
    samples: &'a [Vec<u8>],
}

impl<'a> DamagedInputs<'a> {
    pub(super) fn new(seed: u64, samples: &'a [Vec<u8>]) -> Self {
        assert!(!samples.is_empty(), "the target has no samples");
        Self { random_state: seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1, samples }
    }

    /// Xorshift: random enough to damage bytes, and the same on every machine.
    fn random_below(&mut self, bound: usize) -> usize {
        self.random_state ^= self.random_state << 13;
        self.random_state ^= self.random_state >> 7;
        self.random_state ^= self.random_state << 17;
        usize::try_from(self.random_state >> 33).unwrap_or(0) % bound.max(1)
    }

    pub(super) fn next_input(&mut self) -> Vec<u8> {
        let sample_index = self.random_below(self.samples.len());
        let mut input = self.samples[sample_index].clone();
        for _ in 0..=self.random_below(4) {
            self.damage_input(&mut input);
        }
        input.truncate(MAX_INPUT_BYTES);
        input
    }

    fn damage_input(&mut self, input: &mut Vec<u8>) {
        let start = self.random_below(input.len() + 1);
        let end = (start + 1 + self.random_below(16)).min(input.len());
        match self.random_below(7) {
            0 if start < input.len() => input[start] ^= 1 << self.random_below(8),
            1 if start < end => drop(input.drain(start..end)),
            2 => input.truncate(start),
            3 if start < end => {
                let part = input[start..end].to_vec();
                let repetitions = 1 + self.random_below(64);
                input.splice(start..start, part.repeat(repetitions));
            }
            4 => {
                let sequence = HARMFUL_SEQUENCES[self.random_below(HARMFUL_SEQUENCES.len())];
                let repetitions = 1 + self.random_below(300);
                input.splice(start..start, sequence.repeat(repetitions));
            }
            5 => {
                let other_sample = &self.samples[self.random_below(self.samples.len())];
                let other_start = self.random_below(other_sample.len() + 1);
                let part = other_sample[other_start..].to_vec();
                input.truncate(start);
                input.extend(part);
            }
            _ if start < input.len() => input[start] = [0, 0x7f, 0x80, 0xff][self.random_below(4)],
            _ => input.push(b'0'),
        }
    }
}

#[test]
fn same_seed_gives_same_inputs() {
    let samples = [b"a valid input".to_vec(), b"other".to_vec()];
    let generate_inputs = |seed| {
        let mut damaged_inputs = DamagedInputs::new(seed, &samples);
        (0..50).map(|_| damaged_inputs.next_input()).collect::<Vec<_>>()
    };
    assert_eq!(generate_inputs(7), generate_inputs(7));
    assert_ne!(generate_inputs(7), generate_inputs(8));
    assert!(generate_inputs(7).iter().any(|input| !samples.contains(input)));
}
