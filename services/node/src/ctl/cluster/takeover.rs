//! `frontdesk ctl take-over-database`: gives this cluster the databases of another one.

use super::CtlError;
use super::connection::VoterGroupConnection;
use super::format::activate_format_if_all_know_it;
use super::recorded_actions::write_audit_entry_per_site;
use crate::shared::desk_schemas::all_desk_schemas;
use frontdesk_core::format::DataFormat;
use frontdesk_desk::StandaloneDesk;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_desk_store::postgres::check_desk_location;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::ownership::list_owned_databases;
use frontdesk_store::postgres::schema_migration::check_database_is_usable;
use frontdesk_wiring::{OwnershipError, inspect_ownership, take_over_databases};
use serde_json::json;
use std::error::Error;

pub(super) async fn take_over_database(
    connection: &VoterGroupConnection,
    is_confirmed: bool,
) -> Result<(), CtlError> {
    let cluster = &connection.cluster;
    let postgres = &connection.settings.postgres;
    // Without the desk's URL, the former cluster would keep that database.
    check_database_is_usable(postgres).await.map_err(OwnershipError::from)?;
    check_desk_location(postgres).await.map_err(OwnershipError::from)?;

    let finding = match inspect_ownership(cluster, &list_owned_databases(postgres)).await {
        Err(OwnershipError::Foreign { database, reason }) => format!("{database} {reason}"),
        Err(error) => return Err(error.into()),
        Ok(()) => {
            println!("No other cluster owns the database, so nothing was changed.");
            return Ok(());
        }
    };
    if !is_confirmed {
        return Err(CtlError::Usage(format!(
            "{finding}. Nothing was changed. With --yes, this cluster takes the database over, and \
             the other one stops serving its chats"
        )));
    }

    if connection.fetch_cluster_view().await?.identity.is_none() {
        activate_format_if_all_know_it(cluster, DataFormat::SECOND).await?;
    }
    // No process of this cluster uses the database yet, so none can be too old for a migration.
    let postgres = PostgresSettings { active_format: DataFormat::NEWEST, ..postgres.clone() };
    take_over_databases(cluster, &list_owned_databases(&postgres)).await?;
    println!(
        "The database now belongs to this cluster. Its waiting processes start by themselves."
    );

    // This entry comes afterwards, because only the owner may write it.
    if let Err(error) = record_takeover(connection, &postgres, &finding).await {
        eprintln!("Warning: cannot write the takeover to the audit log: {error}");
    }
    Ok(())
}

async fn record_takeover(
    connection: &VoterGroupConnection,
    postgres: &PostgresSettings,
    finding: &str,
) -> Result<(), Box<dyn Error>> {
    let database = DeskDatabase::open_postgres(postgres, &all_desk_schemas()).await?;
    let desk = StandaloneDesk::new(database, &connection.settings.desk).await?;
    let action = AuditAction::TAKE_OVER_DATABASE;
    let details = json!({ "before": finding });
    Ok(write_audit_entry_per_site(connection, &desk, &action, "database", details).await?)
}
