//! Finds tables that name a customer or a conversation, and that no erasure covers.

use crate::desk::{FeatureTables, PersonalData, SHARED_TABLES};
use frontdesk_store::dialect::Dialect;
use frontdesk_store::migrations::plan_migrations;
use std::collections::BTreeMap;

const PERSONAL_WORDS: [&str; 3] = ["customer", "visitor", "conversation"];
/// Only a table with personal text has this column, so its rows may not be kept.
const PADDING_COLUMN: &str = "padding";

/// Also checks the shared tables.
pub fn assert_erasure_covers(of_role: &[FeatureTables]) {
    let problems = find_erasure_problems(of_role);
    assert!(problems.is_empty(), "fix `personal_data` of these tables: {problems:#?}");
}

fn find_erasure_problems(of_role: &[FeatureTables]) -> Vec<String> {
    let features = [SHARED_TABLES, of_role].concat();
    let mut undeclared = read_columns_by_table(&features);
    let mut problems = Vec::new();

    for data in features.iter().flat_map(|feature| feature.personal_data) {
        let (PersonalData::Erased { tables, .. }
        | PersonalData::KeptUntilDeletion { tables, .. }
        | PersonalData::Kept { tables, .. }) = data
        else {
            continue;
        };
        for table in *tables {
            match (undeclared.remove(*table), data) {
                (None, _) => problems.push(format!("{table} is unknown or declared twice")),
                (
                    Some(columns),
                    PersonalData::Kept { .. } | PersonalData::KeptUntilDeletion { .. },
                ) if columns.contains(PADDING_COLUMN) => {
                    problems.push(format!("{table} keeps personal text"));
                }
                (Some(_), _) => {}
            }
        }
    }

    for (table, columns) in undeclared {
        let is_named = |word: &str| table.contains(word) || columns.contains(word);
        if PERSONAL_WORDS.into_iter().any(is_named) || columns.contains(PADDING_COLUMN) {
            problems.push(format!("{table} has no erasure"));
        }
    }
    problems
}

/// Runs the migrations, so that a column which was added later counts too.
fn read_columns_by_table(features: &[FeatureTables]) -> BTreeMap<String, String> {
    let schemas = Vec::from_iter(features.iter().filter_map(|feature| feature.schema));
    let database = rusqlite::Connection::open_in_memory().expect("cannot open SQLite");
    for migration in plan_migrations(Dialect::Sqlite, &schemas, &[]).expect("nothing has run") {
        database.execute_batch(&migration.sql).expect("cannot run a migration");
    }

    let select = "SELECT t.name, group_concat(c.name)
        FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' GROUP BY t.name";
    let mut select = database.prepare(select).expect("the query is valid");
    let rows = select.query_map([], |row| Ok((row.get(0)?, row.get(1)?)));
    rows.and_then(Iterator::collect).expect("cannot list the columns")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::desk::Schema;

    #[test]
    fn table_without_an_erasure_is_found() {
        let sql = "CREATE TABLE pins (conversation uuid); CREATE TABLE colours (name text);
            CREATE TABLE notes (visitor uuid, padding bytea); CREATE TABLE counts (visitor uuid);";
        let personal_data = &[PersonalData::Kept { tables: &["notes", "counts", "x"], reason: "" }];

        let problems = find_erasure_problems(&[FeatureTables {
            schema: Some(Schema::new("pins", sql)),
            personal_data,
        }]);

        assert_eq!(
            problems,
            ["notes keeps personal text", "x is unknown or declared twice", "pins has no erasure"]
        );
    }
}
