//! One decoder with its samples.

pub struct FuzzTarget {
    /// Lower case with `-`. Also the name of the file with saved inputs.
    pub name: &'static str,
    /// Valid inputs.
    pub samples: Vec<Vec<u8>>,
    /// Returns whether the input was valid. Panics when the decoded value breaks a rule.
    pub decode: fn(&[u8]) -> bool,
}

pub(crate) fn new_fuzz_target(
    name: &'static str,
    samples: impl IntoIterator<Item = impl Into<Vec<u8>>>,
    decode: fn(&[u8]) -> bool,
) -> FuzzTarget {
    FuzzTarget { name, samples: samples.into_iter().map(Into::into).collect(), decode }
}
