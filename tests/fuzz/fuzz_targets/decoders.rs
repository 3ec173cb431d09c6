//! Runs the decoders under libFuzzer. All are in one program; `FUZZ_TARGET` selects one.
//! `tests/fuzz/run.sh` starts it. With `FUZZ_SEEDS` the program writes its samples to files; with
//! `FUZZ_SHOW` it prints an input as text for `tests/fuzz/corpus`.

#![no_main]

use frontdesk_fuzz::FuzzTarget;
use frontdesk_fuzz::{all_fuzz_targets, escape_input, read_saved_inputs};
use libfuzzer_sys::fuzz_target;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;
use std::{env, fs, process};

/// The maximum number of words in libFuzzer's dictionary.
const MAX_DICTIONARY_WORDS: usize = 400;

static SELECTED_TARGET: LazyLock<FuzzTarget> = LazyLock::new(|| {
    let target_name = env::var("FUZZ_TARGET").expect("FUZZ_TARGET must name a fuzz target");
    let target = all_fuzz_targets().into_iter().find(|target| target.name == target_name);
    target.unwrap_or_else(|| panic!("there is no fuzz target {target_name}"))
});

fuzz_target!(init: write_seeds_or_show_input(), |input| {
    (SELECTED_TARGET.decode)(input);
});

/// Writes the seeds or prints an input, if `run.sh` asks for it, and then ends the program.
fn write_seeds_or_show_input() {
    if let Some(folder) = env::var_os("FUZZ_SEEDS") {
        for target in all_fuzz_targets() {
            write_seeds(Path::new(&folder), &target);
            println!("{}", target.name);
        }
        process::exit(0);
    }
    if let Some(input_path) = env::var_os("FUZZ_SHOW") {
        println!("{}", escape_input(&fs::read(input_path).expect("cannot read the input file")));
        process::exit(0);
    }
}

/// Writes the samples and the saved inputs as files, with a dictionary of their words.
fn write_seeds(folder: &Path, target: &FuzzTarget) {
    let seeds_folder = folder.join(target.name);
    fs::create_dir_all(&seeds_folder).expect("cannot create the folder");
    let saved_inputs = read_saved_inputs(target.name).expect("the saved inputs are malformed");
    let inputs: Vec<_> = target.samples.iter().chain(&saved_inputs).collect();
    for (n, input) in inputs.iter().enumerate() {
        fs::write(seeds_folder.join(format!("seed-{n}")), input).expect("cannot write the file");
    }

    // Must not be empty, because libFuzzer refuses an empty dictionary.
    let mut words = BTreeSet::from([b"null".to_vec()]);
    for input in inputs {
        let parts = input.split(|byte| !byte.is_ascii_alphanumeric() && *byte != b'_');
        words.extend(parts.filter(|word| (2..=24).contains(&word.len())).map(<[u8]>::to_vec));
    }

    let words = words.iter().take(MAX_DICTIONARY_WORDS);
    let lines: String = words.map(|word| format!("\"{}\"\n", word.escape_ascii())).collect();
    fs::write(folder.join(format!("{}.words", target.name)), lines)
        .expect("cannot write the dictionary");
}
