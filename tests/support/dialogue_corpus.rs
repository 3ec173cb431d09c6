//! Real dialogues in many languages from the package `chatterbot-corpus`.

use serde::Deserialize;
use std::fs;
use std::path::{Path, PathBuf};

/// The folder in which `tests/tools/install.sh corpus` puts the package, relative to the repository.
const CORPUS_FOLDER: &str = "target/tools/corpus/chatterbot_corpus/data";

#[derive(Deserialize)]
struct CorpusFile {
    #[serde(default)]
    conversations: Vec<CorpusEntry>,
}

/// A few entries are bare strings instead of dialogues.
#[derive(Deserialize)]
#[serde(untagged)]
enum CorpusEntry {
    Dialogue(Vec<String>),
    Other(serde::de::IgnoredAny),
}

/// Path of the repository.
pub fn repository_path() -> PathBuf {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    tests.parent().expect("the tests are not in the repository").to_owned()
}

/// Returns `per_language` dialogues of every language from all of its files, the longest first.
/// A dialogue has at least two lines, and none is empty.
pub fn load_dialogues(per_language: usize) -> Vec<Vec<String>> {
    let folder = repository_path().join(CORPUS_FOLDER);
    assert!(folder.is_dir(), "the corpus is not installed: run tests/tools/install.sh corpus");
    let mut dialogues = Vec::new();
    for language in sorted_folder_entries(&folder) {
        let mut files = sorted_folder_entries(&language);
        files.retain(|path| path.extension().is_some_and(|extension| extension == "yml"));
        let mut candidates = Vec::from_iter(files.iter().flat_map(|path| read_corpus_file(path)));
        // Longer dialogues have more messages that could be lost or reordered.
        candidates.sort_by_key(|lines| std::cmp::Reverse(lines.len()));
        candidates.dedup();
        dialogues.extend(candidates.into_iter().take(per_language));
    }
    dialogues
}

fn read_corpus_file(path: &Path) -> Vec<Vec<String>> {
    let text = fs::read_to_string(path).expect("cannot read the corpus file");
    let file: CorpusFile = serde_saphyr::from_str(&text)
        .unwrap_or_else(|e| panic!("cannot parse {}: {e}", path.display()));
    let usable_dialogue = |lines: CorpusEntry| match lines {
        CorpusEntry::Dialogue(lines) if lines.len() >= 2 && lines.iter().all(|l| !l.is_empty()) => {
            Some(lines)
        }
        CorpusEntry::Dialogue(_) | CorpusEntry::Other(_) => None,
    };
    file.conversations.into_iter().filter_map(usable_dialogue).collect()
}

/// The entries of a folder, sorted, so that every run uses the same dialogues.
fn sorted_folder_entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = match fs::read_dir(folder) {
        Ok(entries) => entries.filter_map(Result::ok).map(|e| e.path()).collect(),
        Err(_) => Vec::new(),
    };
    paths.sort();
    paths
}
