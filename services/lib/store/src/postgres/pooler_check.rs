//! Detects a connection pooler that gives each transaction any of its server sessions, such as
//! PgBouncer in transaction mode. Frontdesk sets timeouts and `synchronous_commit` once for each
//! session. Behind such a pooler, an acknowledged message might therefore not be on disk.

use super::connection_pool::PostgresConnection;
use super::error::PostgresOpenError;
use super::settings::PostgresSettings;

/// A busy pooler can pass one round by chance.
const CHECK_ROUNDS: usize = 16;

/// Opens a connection, and makes sure that it has a server session of its own. It changes the
/// session only then, because a pooler would pass the settings on to other applications.
pub async fn connect_with_own_session(
    settings: &PostgresSettings,
) -> Result<PostgresConnection, PostgresOpenError> {
    let target = settings.connection_target()?;
    let connection = PostgresConnection::connect_without_setup(&target, settings).await?;
    let other_connection = PostgresConnection::connect_without_setup(&target, settings).await?;
    let own_session = read_session_id(&connection).await?;

    for _ in 0..CHECK_ROUNDS {
        // A pooler that takes its sessions in turn fails two requests in a row. A pooler that
        // prefers the session that it used last gives it to the other connection.
        for (asker, is_owner) in
            [(&connection, true), (&other_connection, false), (&connection, true)]
        {
            if (read_session_id(asker).await? == own_session) != is_owner {
                return Err(PostgresOpenError::SharedSessions);
            }
        }
    }

    connection.set_up_session(settings).await?;
    Ok(connection)
}

async fn read_session_id(connection: &PostgresConnection) -> Result<String, PostgresOpenError> {
    let session_id = connection.query_text_unprepared("SELECT pg_backend_pid()").await;
    session_id.map_err(|error| PostgresOpenError::Unreachable(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::super::local_server::postgres_command;
    use super::super::test_database::create_empty_database;
    use super::super::{PostgresJournal, examine_postgres};
    use super::*;
    use crate::free_port::reserve_free_port;
    use crate::test_server_folder::TestServerFolder;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;
    use std::process::{Child, Stdio};
    use std::time::Duration;

    /// A real PgBouncer before an empty database. Dropping it kills the process.
    struct TestPooler {
        process: Child,
        settings: PostgresSettings,
        _folder: TestServerFolder,
    }

    impl TestPooler {
        async fn start(pooler_settings: &str) -> Self {
            let mut settings = create_empty_database().await;
            let (server, database) = settings.url.rsplit_once('/').unwrap();
            let server_port = server.rsplit_once(':').unwrap().1;
            let folder = TestServerFolder::new("pid", "-KILL").unwrap();
            let port = reserve_free_port().unwrap().port();
            fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o711)).unwrap();

            let ini = format!(
                "[databases]\n* = host=127.0.0.1 port={server_port} user=postgres\n\
                 [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n\
                 auth_type = any\n{pooler_settings}\n"
            );
            fs::write(folder.path().join("pooler.ini"), ini).unwrap();
            let mut command = postgres_command("pgbouncer");
            let process = command.arg(folder.path().join("pooler.ini")).stderr(Stdio::null());
            let process = process.spawn().expect("the tests need pgbouncer");
            fs::write(folder.path().join("pid"), format!("{}\n", process.id())).unwrap();
            settings.url = format!("postgresql://postgres@127.0.0.1:{port}/{database}");

            let pooler = Self { process, settings, _folder: folder };
            for _ in 0..3_000 {
                if tokio::net::TcpStream::connect(("127.0.0.1", port)).await.is_ok() {
                    return pooler;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            panic!("pgbouncer did not start");
        }
    }

    impl Drop for TestPooler {
        fn drop(&mut self) {
            let _ = self.process.kill();
            let _ = self.process.wait();
        }
    }

    #[tokio::test]
    async fn pgbouncer_is_rejected_in_transaction_mode() {
        for reuse_order in ["server_round_robin = 0", "server_round_robin = 1\nmin_pool_size = 3"] {
            let pooler =
                TestPooler::start(&format!("pool_mode = transaction\n{reuse_order}")).await;
            let opened = PostgresJournal::open(&pooler.settings).await;
            assert!(matches!(opened, Err(PostgresOpenError::SharedSessions)), "{reuse_order}");
            let examined = examine_postgres(&pooler.settings).await;
            assert!(matches!(examined, Err(PostgresOpenError::SharedSessions)), "{reuse_order}");
        }
    }

    #[tokio::test]
    async fn rejected_pooler_keeps_no_setting_of_ours() {
        let pooler = TestPooler::start("pool_mode = transaction\ndefault_pool_size = 1").await;
        let settings = &pooler.settings;

        assert!(PostgresJournal::open(settings).await.is_err());
        assert!(super::super::schema_migration::migrate_schemas(settings, &[]).await.is_err());

        let target = settings.connection_target().unwrap();
        let neighbour = PostgresConnection::connect_without_setup(&target, settings).await.unwrap();
        assert_eq!(neighbour.query_text_unprepared("SHOW statement_timeout").await.unwrap(), "0");
    }

    #[tokio::test]
    async fn pgbouncer_works_in_session_mode() {
        let pooler = TestPooler::start("pool_mode = session").await;
        PostgresJournal::open(&pooler.settings).await.unwrap();
        assert_eq!(examine_postgres(&pooler.settings).await.unwrap().pending_migrations, Ok(0));
    }
}
