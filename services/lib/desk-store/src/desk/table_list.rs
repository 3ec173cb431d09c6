//! Lists the tables that the registered schemas create, for work that must forget none of them.

use super::Schema;
use super::database::DeskDatabase;
use super::error::{DeskStoreError, StoreResult};
use frontdesk_runtime::tasks::spawn_blocking;
use frontdesk_store::dialect::Dialect;
use frontdesk_store::migrations::plan_migrations;
use rusqlite::Connection;

/// The depth of a table is its longest chain of references. The limit ends a cycle.
const SELECT_TABLES: &str = "WITH RECURSIVE chain (name, referenced, depth) AS (
        SELECT name, name, 0 FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'
        UNION
        SELECT name, parent.\"table\", depth + 1
        FROM chain, pragma_foreign_key_list(referenced) AS parent
        WHERE parent.\"table\" <> referenced AND depth < 32)
    SELECT name FROM chain GROUP BY name ORDER BY max(depth), name";
const SELECT_COLUMNS: &str = "SELECT name FROM pragma_table_info(?1) WHERE name <> 'padding'";
const SELECT_KEY: &str = "SELECT coalesce(group_concat(name), 'rowid')
    FROM (SELECT name FROM pragma_table_info(?1) WHERE pk > 0 ORDER BY pk)";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeskTable {
    pub name: String,
    /// Without SQLite's padding.
    pub columns: Vec<String>,
    /// The columns that identify a row on SQLite, with commas.
    pub sqlite_key: String,
}

impl DeskDatabase {
    /// Each table comes after those that it refers to. The search index is not among them.
    pub async fn list_tables(&self) -> StoreResult<Vec<DeskTable>> {
        let schemas = self.schemas.clone();
        let listing = spawn_blocking(move || list_tables_of_schemas(&schemas));
        listing.await.map_err(|error| DeskStoreError::Unavailable(error.to_string()))?
    }
}

/// Runs the migrations in memory, because only a database knows their result.
pub(crate) fn list_tables_of_schemas(schemas: &[Schema]) -> StoreResult<Vec<DeskTable>> {
    let migrations = plan_migrations(Dialect::Sqlite, schemas, &[])
        .map_err(|error| DeskStoreError::Damaged(error.to_string()))?;
    let scripts: Vec<String> = migrations.into_iter().map(|migration| migration.sql).collect();
    create_and_list_tables(&scripts).map_err(|error| DeskStoreError::Damaged(error.to_string()))
}

fn create_and_list_tables(scripts: &[String]) -> rusqlite::Result<Vec<DeskTable>> {
    let connection = Connection::open_in_memory()?;
    for script in scripts {
        connection.execute_batch(script)?;
    }

    let mut select_tables = connection.prepare(SELECT_TABLES)?;
    let mut select_columns = connection.prepare(SELECT_COLUMNS)?;
    let tables = select_tables.query_map([], |table| {
        let name: String = table.get(0)?;
        let columns: rusqlite::Result<Vec<String>> =
            select_columns.query_map([&name], |column| column.get(0))?.collect();
        let sqlite_key = connection.query_row(SELECT_KEY, [&name], |key| key.get(0))?;
        Ok(DeskTable { name, columns: columns?, sqlite_key })
    })?;
    tables.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_comes_after_those_that_it_refers_to() {
        let sql = "CREATE TABLE a (id text REFERENCES b, padding blob);
            CREATE TABLE b (id text PRIMARY KEY REFERENCES c, parent text REFERENCES b);
            CREATE TABLE c (id text PRIMARY KEY);";

        let tables = list_tables_of_schemas(&[Schema::new("test", sql)]).unwrap();

        let names: Vec<&str> = tables.iter().map(|table| table.name.as_str()).collect();
        assert_eq!(names, ["c", "b", "a"]);
        assert_eq!(tables[2].columns, ["id"]);
    }
}
