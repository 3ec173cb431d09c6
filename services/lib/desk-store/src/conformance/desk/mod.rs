//! Runs the tests of a feature's tables on a real SQLite and a real PostgreSQL.

mod erasure_check;
mod lossy_proxy;
#[cfg(test)]
mod search_index;

pub use erasure_check::assert_erasure_covers;
pub use lossy_proxy::LossyProxy;

use crate::desk::{DeskDatabase, Schema};
use crate::sqlite::desk::DESK_FILE_NAME;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_store::conformance::sample_data::site_id;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::test_database::{create_empty_database, execute_sql};
use frontdesk_store::sqlite::DataFolder;
use std::ops::Deref;
use tempfile::TempDir;

/// Makes two tests of each named `async fn(&mut TestDatabase<_>)`, one for each database. The first
/// argument is the list of schemas.
#[macro_export]
macro_rules! test_on_both_databases {
    ($schemas:expr; $($name:ident),+ $(,)?) => {
        $crate::test_on_both_databases!(@module on_sqlite, $schemas; $($name),+);
        $crate::test_on_both_databases!(@module on_postgres, $schemas; $($name),+);
    };
    (@module $database:ident, $schemas:expr; $($name:ident),+) => {
        mod $database {
            use $crate::conformance::desk::TestDatabase;
            $(
                #[tokio::test]
                async fn $name() {
                    super::$name(&mut TestDatabase::$database($schemas).await).await;
                }
            )+
        }
    };
}

/// An empty database, which behaves as the store `S` of a role. All tests of a process share one
/// PostgreSQL server.
pub struct TestDatabase<S> {
    store: Option<S>,
    location: DatabaseLocation,
    schemas: &'static [Schema],
}

enum DatabaseLocation {
    Sqlite(TempDir),
    Postgres(PostgresSettings),
}

impl<S: From<DeskDatabase>> TestDatabase<S> {
    pub async fn on_sqlite(schemas: &'static [Schema]) -> Self {
        Self::open(DatabaseLocation::Sqlite(tempfile::tempdir().expect("a folder")), schemas).await
    }

    pub async fn on_postgres(schemas: &'static [Schema]) -> Self {
        Self::open(DatabaseLocation::Postgres(create_empty_database().await), schemas).await
    }

    pub async fn on_postgres_behind_proxy(schemas: &'static [Schema]) -> (Self, LossyProxy) {
        let (proxy, settings) = LossyProxy::start(create_empty_database().await).await;
        (Self::open(DatabaseLocation::Postgres(settings), schemas).await, proxy)
    }

    async fn open(location: DatabaseLocation, schemas: &'static [Schema]) -> Self {
        let mut database = Self { store: None, location, schemas };
        database.crash_and_reopen().await;
        database
    }

    /// Ends the store without warning and opens it again on the same storage.
    pub async fn crash_and_reopen(&mut self) {
        self.reopen_with_schemas(self.schemas).await.expect("cannot open the database");
    }

    pub(crate) async fn reopen_with_schemas(&mut self, schemas: &[Schema]) -> Result<(), String> {
        self.store = None;
        let database = match &self.location {
            DatabaseLocation::Sqlite(temp) => DataFolder::lock(temp.path())
                .and_then(|folder| DeskDatabase::open_sqlite(&folder, schemas))
                .map_err(|error| error.to_string()),
            DatabaseLocation::Postgres(settings) => {
                DeskDatabase::open_postgres(settings, schemas).await.map_err(|e| e.to_string())
            }
        };
        self.store = Some(database?.into());
        Ok(())
    }

    /// Runs statements directly, like a person with write access to the database.
    pub async fn execute_sql(&self, sql: &str) -> Result<(), String> {
        match &self.location {
            DatabaseLocation::Sqlite(_) => {
                self.open_sqlite_file().execute_batch(sql).map_err(|error| error.to_string())
            }
            DatabaseLocation::Postgres(settings) => execute_sql(settings, sql).await,
        }
    }

    pub fn open_sqlite_file(&self) -> rusqlite::Connection {
        rusqlite::Connection::open(self.sqlite_folder().join(DESK_FILE_NAME)).expect("a connection")
    }

    pub fn any_sqlite_file_contains(&self, text: &str) -> bool {
        std::fs::read_dir(self.sqlite_folder()).expect("a folder").flatten().any(|file| {
            let bytes = std::fs::read(file.path()).expect("a file");
            bytes.windows(text.len()).any(|part| part == text.as_bytes())
        })
    }

    fn sqlite_folder(&self) -> &std::path::Path {
        let DatabaseLocation::Sqlite(temp) = &self.location else { panic!("this is not SQLite") };
        temp.path()
    }
}

impl<S> Deref for TestDatabase<S> {
    type Target = S;

    fn deref(&self) -> &S {
        self.store.as_ref().expect("the database is not open")
    }
}

/// A site with one queue.
pub fn sample_site(name: &str, key: &str) -> SiteConfig {
    SiteConfig {
        id: site_id(name),
        title: "Möbel & mehr".into(),
        widget_key: key.into(),
        origins: vec!["https://shop.example".parse().expect("an origin")],
        queues: vec![QueueConfig::queue_with_defaults("general".parse().expect("a queue"))],
        away_after_missed: Some(3),
        ..SiteConfig::default()
    }
}

/// Adds sites, each with a key of its own. Panics if that fails.
pub async fn add_sites(desk: &DeskDatabase, names: &[&str]) {
    for name in names {
        let site = sample_site(name, &format!("pk_{name}"));
        assert_eq!(desk.put_site_if_unchanged(site, 0).await, Ok(1));
    }
}

/// Text that is difficult to encode. All of it must be kept, except the text with NUL.
pub const HARD_TO_ENCODE_TEXTS: [&str; 6] =
    ["", "  ", "'\"\\ %s $1 {}", "line\r\n\ttab\u{1}\u{7f}", "größer 🪑 \u{10ffff}", "[],{NULL}"];
