//! The suite `slow/models`: compares the vectors of real models with those of sentence-transformers.

use crate::tests::{assert_matches_reference, test_data};
use std::path::Path;
use std::process::Command;

fn assert_download_matches_reference(model: &str) {
    let fetched = Command::new(test_data("fetch-encoder.sh")).arg(model).output().unwrap();
    assert!(fetched.status.success(), "{}", String::from_utf8_lossy(&fetched.stderr));

    assert_matches_reference(model, Path::new(String::from_utf8(fetched.stdout).unwrap().trim()));
}

#[test]
fn granite_matches_the_reference_implementation() {
    assert_download_matches_reference("ibm-granite/granite-embedding-107m-multilingual");
}

#[test]
fn minilm_matches_the_reference_implementation() {
    assert_download_matches_reference(
        "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2",
    );
}
