//! Searches free text for a customer's name. Anybody can choose a name, so a match must never lead
//! to an erasure or an export by itself.

use super::database::DeskDatabase;
use super::error::StoreResult;
use super::feature_tables::TextPlace;
use super::{Row, as_json};
use frontdesk_core::ids::SiteId;
use frontdesk_store::dialect::Dialect;
use std::collections::BTreeSet;
use uuid::Uuid;

/// For one place.
pub const MAX_FOUND_TEXTS: u32 = 200;

/// Makes a `PersonalData::Searched`. The query gets the site as `$1`, and has these columns:
///
/// 1. a name by which the staff finds the text;
/// 2. the text, or NULL if Frontdesk cannot or must not read it, which always matches;
/// 3. the visitor or the conversation with which the row is erased, or NULL;
/// 4. a JSON list of further such ids or references.
#[macro_export]
macro_rules! searched_texts {
    ($place:literal, $query:literal $(,)?) => {
        $crate::desk::PersonalData::Searched($crate::desk::TextPlace {
            name: $place,
            search: |site, words| {
                const TEXTS: &str = $query;
                $crate::sql!(
                    "WITH texts (name, body, source, links) AS ({TEXTS})
                    SELECT DISTINCT name, source, links FROM texts
                    WHERE body IS NULL OR EXISTS (SELECT 1
                        FROM /*sqlite json_each*/ /*postgres json_array_elements_text*/ ($2::text::json)
                        WHERE /*sqlite CAST(body AS text) LIKE value ESCAPE '!'*/
                            /*postgres strpos(lower(body), value) > 0*/)
                    LIMIT $3",
                    site,
                    words,
                    $crate::desk::MAX_FOUND_TEXTS,
                )
            },
        })
    };
}

pub struct FoundText {
    pub name: String,
    /// The text is erased together with any of these ids and references.
    pub sources: BTreeSet<String>,
}

impl DeskDatabase {
    /// Finds the texts that contain one of the words. It ignores the case of ASCII letters.
    pub async fn search_text_place(
        &self,
        site: &SiteId,
        place: TextPlace,
        words: &BTreeSet<String>,
    ) -> StoreResult<Vec<FoundText>> {
        let dialect = self.driver.dialect();
        let words = Vec::from_iter(words.iter().map(|word| to_searched_form(word, dialect)));
        self.fetch_all((place.search)(site, as_json(&words)).long_read(), read_found_text).await
    }
}

/// SQLite's `LIKE` ignores the case without copying each text, so it is faster than `instr`.
fn to_searched_form(word: &str, dialect: Dialect) -> String {
    // PostgreSQL rejects NUL.
    let word = word.replace('\0', " ").to_ascii_lowercase();
    match dialect {
        Dialect::Postgres => word,
        Dialect::Sqlite => {
            format!("%{}%", word.replace('!', "!!").replace('%', "!%").replace('_', "!_"))
        }
    }
}

fn read_found_text(row: &mut Row) -> StoreResult<FoundText> {
    let name = row.read()?;
    let source: Option<Uuid> = row.read()?;
    let mut sources: BTreeSet<String> = row.read_json()?;
    sources.extend(source.map(|id| id.to_string()));
    Ok(FoundText { name, sources })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::desk::{TestDatabase, add_sites};
    use crate::desk::PersonalData;
    use frontdesk_store::conformance::sample_data::site_id;

    crate::test_on_both_databases!(&[]; word_matches_only_as_written_but_in_any_case);

    async fn word_matches_only_as_written_but_in_any_case(desk: &mut TestDatabase<DeskDatabase>) {
        add_sites(desk, &["one"]).await;
        let PersonalData::Searched(place) = searched_texts!(
            "test",
            "SELECT id, 'Ask Ada_Lee! 50% of Zoë', NULL::uuid, '[]' FROM sites WHERE id = $1"
        ) else {
            unreachable!()
        };

        for (word, is_found) in [
            ("ADA_lee! 50%", true),
            ("of zoë", true),
            ("ask_ada", false),
            ("ask%zoë", false),
            ("!ask", false),
        ] {
            let words = BTreeSet::from(["nobody".to_owned(), word.to_owned()]);
            let found = desk.search_text_place(&site_id("one"), place, &words).await.unwrap();
            assert_eq!(found.len(), usize::from(is_found), "{word}");
        }
    }
}
