//! Runs a test on a site of its own, and removes that site from PostgreSQL. It must never remove
//! entries of the audit log.

use super::LocalClusterError;
use frontdesk_core::ids::SiteId;
use frontdesk_desk::DeskError;
use frontdesk_runtime::changes::ChangeTopic;
use frontdesk_store::desk::DeskDatabase;
use frontdesk_store::sql;
use rustix::process::{Pid, Signal, kill_process};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};

/// The roles store read marks and search entries shortly after a conversation's last event.
const LATE_WRITES_DELAY: Duration = Duration::from_secs(3);

/// Passes SIGTERM on to the command, so that the caller can still clean up.
pub(super) async fn run_command_to_its_end(command: &[String]) -> Result<(), LocalClusterError> {
    let Some((program, arguments)) = command.split_first() else { return Ok(()) };
    let mut terminate = signal(SignalKind::terminate())?;
    eprintln!("waiting for {}", command.join(" "));
    let mut child = tokio::process::Command::new(program).args(arguments).spawn()?;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            _ = terminate.recv() => {}
        }
        if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
            kill_process(pid, Signal::TERM).map_err(std::io::Error::from)?;
        }
    };

    if status.success() {
        Ok(())
    } else {
        Err(LocalClusterError::CommandFailed(program.clone(), status))
    }
}

/// Finds the tables by their columns, so that a new feature needs no line here. One statement
/// deletes from all, so their references need no order. An open conversation keeps its site,
/// because its owner would report lost events.
pub(super) async fn remove_temporary_site(
    store: &DeskDatabase,
    site: &SiteId,
) -> Result<(), LocalClusterError> {
    tokio::time::sleep(LATE_WRITES_DELAY).await;
    let name_site = sql!("SELECT set_config('frontdesk.site', $1, true)", site);
    let remove_rows = sql!(
        "DO $$ DECLARE
            removed text := current_setting('frontdesk.site');
        BEGIN
            IF EXISTS (SELECT FROM conversations WHERE site = removed AND phase <> 3) THEN
                RAISE EXCEPTION 'the site has open conversations';
            END IF;
            EXECUTE (
                SELECT 'WITH ' || string_agg(format('%I AS (DELETE FROM %I WHERE %I IN (%s))',
                    'from_' || name, name, key, CASE key WHEN 'site' THEN '$1'
                        ELSE format('SELECT id FROM %ss WHERE site = $1', key) END), ', ')
                    || ', health AS (DELETE FROM health_entries WHERE scope = $1)'
                    || ' DELETE FROM sites WHERE id = $1'
                FROM (
                    SELECT table_name::text AS name, max(column_name::text) AS key
                    FROM information_schema.columns JOIN information_schema.tables
                        USING (table_schema, table_name)
                    WHERE table_schema = current_schema() AND table_type = 'BASE TABLE'
                        AND table_name <> 'audit'
                        AND column_name IN ('account', 'conversation', 'site')
                    GROUP BY table_name
                ) AS site_tables
            ) USING removed;
        END $$"
    );

    let remove_rows = remove_rows.changing(site, ChangeTopic::Settings);
    let name_site = name_site.changing(site, ChangeTopic::Accounts);
    store.transaction(vec![name_site, remove_rows]).await.map_err(DeskError::from)?;
    Ok(())
}
