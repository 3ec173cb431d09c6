//! Makes all processes agree on whether the desk has a database of its own. A process with the
//! wrong setting must not start an empty desk, which would miss every export and erasure.

use super::connection_pool::PostgresConnection;
use super::error::PostgresOpenError;
use super::schema_migration::{migrate_schemas, to_unreachable_error};
use super::settings::PostgresSettings;
use crate::migrations::Schema;

/// Marks the journal's database.
const SEPARATE_DESK: Schema =
    Schema::untranslated("separate_desk", "CREATE TABLE separate_desk ();");

/// Returns the settings that lead to the desk's tables.
pub(super) async fn locate_desk_tables(
    settings: &PostgresSettings,
) -> Result<PostgresSettings, PostgresOpenError> {
    let journal = PostgresConnection::connect(&settings.connection_target()?, settings).await?;
    let has_desk = has_table(&journal, "sites").await?;

    match settings.separate_desk_settings() {
        Some(_) if has_desk => Err(PostgresOpenError::DeskBesideJournal),
        Some(desk) => {
            migrate_schemas(settings, &[SEPARATE_DESK]).await?;
            Ok(desk)
        }
        None if !has_desk && has_table(&journal, "separate_desk").await? => {
            Err(PostgresOpenError::MissingDeskUrl)
        }
        None => Ok(settings.clone()),
    }
}

async fn has_table(connection: &PostgresConnection, name: &str) -> Result<bool, PostgresOpenError> {
    let query = format!("SELECT to_regclass('{name}') IS NOT NULL");
    Ok(connection.query_text_unprepared(&query).await.map_err(to_unreachable_error)? == "t")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::desk::DeskDatabase;
    use crate::postgres::test_database::create_empty_database;

    #[tokio::test]
    async fn process_with_the_wrong_setting_starts_no_second_desk() {
        let journal = create_empty_database().await;
        let desk = create_empty_database().await;
        let separate = PostgresSettings { desk_url: Some(desk.url.clone()), ..journal.clone() };
        let swapped = PostgresSettings { desk_url: Some(journal.url.clone()), ..desk };

        DeskDatabase::open_postgres(&separate, &[]).await.unwrap();

        assert!(locate_desk_tables(&separate).await.is_ok());
        let error = locate_desk_tables(&journal).await.unwrap_err();
        assert!(matches!(error, PostgresOpenError::MissingDeskUrl), "{error}");
        let error = locate_desk_tables(&swapped).await.unwrap_err();
        assert!(matches!(error, PostgresOpenError::DeskBesideJournal), "{error}");
    }
}
