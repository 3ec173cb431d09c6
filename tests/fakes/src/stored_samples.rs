//! Reads the values that released versions have stored. See `tests/stored/README.md`.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;
use std::error::Error;
use std::path::PathBuf;
use std::{env, fs};

/// Reads each line of `values/NAME.jsonl` of each version as a `T`, and writes it again. Panics if
/// a value is lost on the way, because a renamed field with a default causes no error.
pub fn check_stored_samples<T: Serialize + DeserializeOwned>(name: &str) {
    check_stored_samples_with(name, |line| {
        Ok(serde_json::to_string(&serde_json::from_str::<T>(line)?)?)
    });
}

/// For samples that need their own way to be read and written again.
pub fn check_stored_samples_with(
    name: &str,
    mut rewrite: impl FnMut(&str) -> Result<String, Box<dyn Error>>,
) {
    let usual = concat!(env!("CARGO_MANIFEST_DIR"), "/../stored");
    let versions = fs::read_dir(env::var("STORED_SAMPLES").unwrap_or(usual.into())).unwrap();
    let file = format!("values/{name}.jsonl");
    let mut rewritten = BTreeSet::new();
    let mut problems = Vec::new();
    for path in versions.map(|version| version.unwrap().path().join(&file)) {
        for (number, line) in (1..).zip(fs::read_to_string(&path).unwrap_or_default().lines()) {
            let loss = rewrite(line).and_then(|again| {
                rewritten.insert(format!("{again}\n"));
                Ok(find_lost_value(&line.parse()?, &again.parse()?))
            });
            let problem = loss.unwrap_or_else(|error| Some(error.to_string()));
            problems.extend(problem.map(|text| format!("{}:{number}: {text}", path.display())));
        }
    }
    assert!(problems.is_empty(), "stored data would break:\n{}", problems.join("\n"));
    assert!(!rewritten.is_empty(), "no version has {file}");

    if let Some(folder) = env::var_os("NEW_STORED_SAMPLES").map(PathBuf::from) {
        fs::write(folder.join(file), String::from_iter(rewritten)).unwrap();
    }
}

/// `new` may have more fields.
fn find_lost_value(old: &Value, new: &Value) -> Option<String> {
    match (old, new) {
        (Value::Object(fields), Value::Object(_)) => fields
            .iter()
            .find_map(|(key, old)| Some(format!(".{key}{}", find_lost_value(old, &new[key])?))),
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            old.iter().zip(new).find_map(|(old, new)| find_lost_value(old, new))
        }
        _ => (old != new).then(|| format!(" was {old}, and is now {new}")),
    }
}

/// Declares a test for each file of samples, with the type that reads it.
#[macro_export]
macro_rules! test_stored_samples {
    ($($name:ident: $type:ty),+ $(,)?) => {
        mod stored_samples {
            use super::*;
            $(
                #[test]
                fn $name() {
                    $crate::check_stored_samples::<$type>(stringify!($name));
                }
            )+
        }
    };
}
