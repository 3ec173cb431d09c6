//! Stops at a folder such as `hr` or `it`, whose name is a language's code but means a department.
//! Its English files would otherwise become Croatian or Italian texts, perhaps of other articles.

use super::article_folder::ArticleFolder;
use super::article_paths::find_language_folder;
use crate::ctl::error::CtlError;
use frontdesk_courier::detect_language;
use std::collections::BTreeMap;
use std::path::Path;

/// Counts the files of one folder. A short text counts as neither English nor foreign.
#[derive(Default)]
struct FolderEvidence {
    english: usize,
    foreign: usize,
    /// An English file has the same slug.
    with_original: usize,
}

pub(crate) fn check_language_folders(root: &Path, read: &ArticleFolder) -> Result<(), CtlError> {
    let mut folders: BTreeMap<&str, FolderEvidence> = BTreeMap::new();
    let mut has_english_articles = false;
    let mut has_english_folder = false;
    for (article, paths) in read.articles.values() {
        let has_original = article.texts.iter().any(|text| text.language.as_str() == "en");
        has_english_articles |= has_original;
        for (text, path) in article.texts.iter().zip(paths) {
            let Some(folder) = find_language_folder(root, path) else { continue };
            if text.language.as_str() == "en" {
                has_english_folder = true;
                continue;
            }

            let evidence = folders.entry(folder).or_default();
            evidence.with_original += usize::from(has_original);
            match detect_language(&text.body) {
                Some("en") => evidence.english += 1,
                Some(_) => evidence.foreign += 1,
                None => {}
            }
        }
    }

    for (folder, evidence) in folders {
        let reads_as_english = evidence.english > evidence.foreign;
        let translates_nothing = evidence.with_original == 0;
        let is_doubtful = if has_english_folder {
            // The author sorts by language, so English copies only wait for their translation.
            reads_as_english && translates_nothing
        } else {
            reads_as_english || has_english_articles && translates_nothing && evidence.foreign == 0
        };
        if is_doubtful {
            return Err(CtlError::Usage(format!(
                "the folder {folder} is named like a language, but its files do not look like \
                 translations; put all English articles into the folder en, such as en/{folder}"
            )));
        }
    }
    Ok(())
}
