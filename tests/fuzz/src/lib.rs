//! All decoders for data from clients, other processes, files and operators, with valid samples and
//! the rules for decoded values. The test in `tests/fuzz/tests/seeded_fuzzing` runs the same
//! inputs each time; libFuzzer (`make bench WHAT=fuzz`) searches for new ones.

mod channel_decoders;
mod client_decoders;
mod cluster_decoders;
mod email_decoders;
mod fuzz_target;
mod loadtest_decoders;
mod openid_decoders;
mod operator_decoders;
mod round_trip;
mod saved_inputs;
mod storage_decoders;

pub use fuzz_target::FuzzTarget;
pub use saved_inputs::{InvalidSavedInput, escape_input, read_saved_inputs, unescape_input};

pub fn all_fuzz_targets() -> Vec<FuzzTarget> {
    [
        client_decoders::client_fuzz_targets(),
        openid_decoders::openid_fuzz_targets(),
        email_decoders::email_fuzz_targets(),
        channel_decoders::channel_fuzz_targets(),
        cluster_decoders::cluster_fuzz_targets(),
        storage_decoders::storage_fuzz_targets(),
        operator_decoders::operator_fuzz_targets(),
        loadtest_decoders::loadtest_fuzz_targets(),
    ]
    .into_iter()
    .flatten()
    .collect()
}
