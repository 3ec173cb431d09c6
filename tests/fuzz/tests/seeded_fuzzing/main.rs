//! Feeds damaged input to all decoders for external data. The inputs are the same each time;
//! `FUZZ_SEED` selects others, and `FUZZ_ROUNDS` sets their number. A failure prints the seed and
//! the input. `make bench WHAT=fuzz` searches for more inputs with libFuzzer. This test also runs the inputs
//! that were saved in `tests/fuzz/corpus`.

mod damaged_inputs;

use damaged_inputs::DamagedInputs;
use frontdesk_fuzz::FuzzTarget;
use frontdesk_fuzz::{all_fuzz_targets, escape_input, read_saved_inputs, unescape_input};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// Inputs for each decoder. The suite `slow/seeds` tries five times as many.
const DEFAULT_ROUNDS: u64 = 300;
/// A decoder must handle an input of a few kilobytes within this CPU time. Time on the clock
/// says nothing here, because the suite `slow/seeds` waits while other suites use the CPU.
const MAX_DECODE_TIME: Duration = Duration::from_secs(1);

fn number_from_env(variable_name: &str, default_value: u64) -> u64 {
    let env_value = std::env::var(variable_name).ok();
    env_value.map_or(default_value, |text| {
        text.parse().unwrap_or_else(|e| panic!("{variable_name}: {e}"))
    })
}

#[test]
fn decoders_survive_damaged_inputs() {
    let seed = number_from_env("FUZZ_SEED", 1);
    let rounds = number_from_env("FUZZ_ROUNDS", DEFAULT_ROUNDS);
    for target in all_fuzz_targets() {
        for (n, input) in target.samples.iter().enumerate() {
            assert!((target.decode)(input), "{} does not accept its sample {n}", target.name);
        }
        let mut damaged_inputs = DamagedInputs::new(seed, &target.samples);
        for round in 0..rounds {
            let description = format!("FUZZ_SEED={seed}, round {round}");
            assert_decoder_handles_input(&target, &description, &damaged_inputs.next_input());
        }
    }
}

#[test]
fn decoders_survive_saved_inputs() {
    let targets = all_fuzz_targets();
    for target in &targets {
        for (n, input) in read_saved_inputs(target.name)
            .expect("the saved inputs are malformed")
            .iter()
            .enumerate()
        {
            assert_decoder_handles_input(target, &format!("saved input {n}"), input);
        }
    }

    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/corpus");
    for entry in
        std::fs::read_dir(folder).expect("cannot read the folder of saved inputs").flatten()
    {
        let name = entry.file_name().into_string().expect("the file name is not UTF-8");
        let has_target = targets.iter().any(|target| name == format!("{}.txt", target.name));
        assert!(has_target, "{name} belongs to no fuzz target");
    }
}

#[test]
fn saved_inputs_can_be_escaped_and_unescaped() {
    let all_bytes: Vec<u8> = (0..=255).collect();
    for input in [&all_bytes[..], b"# not a comment", b"", b"\\x41 \\"] {
        let line = escape_input(input);
        assert!(line.is_ascii() && !line.starts_with('#') && !line.contains('\n'), "{line}");
        assert_eq!(unescape_input(&line).as_deref(), Some(input), "{line}");
    }
    for malformed_line in ["\\", "\\x4", "\\xzz", "\\q"] {
        assert_eq!(unescape_input(malformed_line), None, "{malformed_line}");
    }
}

fn assert_decoder_handles_input(target: &FuzzTarget, input_description: &str, input: &[u8]) {
    let cpu_time_before = thread_cpu_time();
    let result = catch_unwind(AssertUnwindSafe(|| (target.decode)(input)));
    let duration = thread_cpu_time() - cpu_time_before;
    let description = format!("{} with {input_description}", target.name);
    assert!(result.is_ok(), "{description}: the decoder panicked on {}", escape_input(input));
    assert!(
        duration < MAX_DECODE_TIME,
        "{description}: the decoder took {duration:?} of CPU time for {}",
        escape_input(input)
    );
}

fn thread_cpu_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: The call writes only to `time`.
    let code = unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &raw mut time) };
    assert_eq!(code, 0, "cannot read the CPU time");
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}
