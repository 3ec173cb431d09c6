//! Makes all processes agree on whether the desk has a database of its own. A process with the
//! wrong setting must not start an empty desk, which would miss every export and erasure.

use frontdesk_store::migrations::Schema;
use frontdesk_store::postgres::connection_pool::PostgresConnection;
use frontdesk_store::postgres::error::to_unreachable_error;
use frontdesk_store::postgres::pooler_check::connect_with_own_session;
use frontdesk_store::postgres::schema_migration::migrate_schemas;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};

/// Marks the journal's database. An operator who moves the desk creates the table earlier.
pub(super) const SEPARATE_DESK: Schema =
    Schema::untranslated("separate_desk", "CREATE TABLE IF NOT EXISTS separate_desk ();");

/// Returns the settings that lead to the desk's tables.
pub(super) async fn locate_desk_tables(
    settings: &PostgresSettings,
) -> Result<PostgresSettings, PostgresOpenError> {
    check_desk_location(settings).await?;
    let Some(desk) = settings.separate_desk_settings() else { return Ok(settings.clone()) };
    migrate_schemas(settings, &[SEPARATE_DESK]).await?;
    Ok(desk)
}

/// Changes nothing.
pub async fn check_desk_location(settings: &PostgresSettings) -> Result<(), PostgresOpenError> {
    let journal = connect_with_own_session(settings).await?;
    let has_desk = has_table(&journal, "sites").await?;

    match settings.separate_desk_settings() {
        Some(_) if has_desk => Err(PostgresOpenError::DeskBesideJournal),
        Some(desk) => {
            let database = connect_with_own_session(&desk).await?;
            // In this order, because a site exists before its first conversation.
            if has_rows(&journal, "conversations").await? && !has_rows(&database, "sites").await? {
                return Err(PostgresOpenError::EmptyDesk);
            }
            Ok(())
        }
        None if !has_desk && has_table(&journal, "separate_desk").await? => {
            Err(PostgresOpenError::MissingDeskUrl)
        }
        None => Ok(()),
    }
}

pub async fn desk_has_sites(settings: &PostgresSettings) -> Result<bool, PostgresOpenError> {
    let desk = settings.separate_desk_settings().unwrap_or_else(|| settings.clone());
    has_rows(&connect_with_own_session(&desk).await?, "sites").await
}

async fn has_table(connection: &PostgresConnection, name: &str) -> Result<bool, PostgresOpenError> {
    is_true(connection, &format!("to_regclass('{name}') IS NOT NULL")).await
}

async fn has_rows(connection: &PostgresConnection, table: &str) -> Result<bool, PostgresOpenError> {
    Ok(has_table(connection, table).await?
        && is_true(connection, &format!("EXISTS (SELECT FROM {table})")).await?)
}

async fn is_true(
    connection: &PostgresConnection,
    condition: &str,
) -> Result<bool, PostgresOpenError> {
    let query = format!("SELECT {condition}");
    Ok(connection.query_text_unprepared(&query).await.map_err(to_unreachable_error)? == "t")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::desk::DeskDatabase;
    use frontdesk_store::postgres::test_database::{create_empty_database, execute_sql};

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

    #[tokio::test]
    async fn empty_desk_does_not_start_beside_a_used_journal() {
        let desk_url = Some(create_empty_database().await.url);
        let settings = PostgresSettings { desk_url, ..create_empty_database().await };
        locate_desk_tables(&settings).await.unwrap();
        let insert =
            "INSERT INTO conversations (shard, id, site, visitor, phase, updated_at, summary)
            VALUES (0, gen_random_uuid(), 'shop', gen_random_uuid(), 0, 0, '')";
        execute_sql(&settings, insert).await.unwrap();

        let error = locate_desk_tables(&settings).await.unwrap_err();

        assert!(matches!(error, PostgresOpenError::EmptyDesk), "{error}");
    }
}
