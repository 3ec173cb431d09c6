//! Runs the steps of a start that can fail, with the code of the start itself.

use super::finding::DoctorFinding;
use crate::ctl::VoterGroupConnection;
use crate::format_check::check_format_with_voters;
use crate::health_listener::AdminToken;
use crate::keys;
use crate::run::single_server::serve::parse_domain;
use crate::settings::FrontdeskSettings;
use crate::settings::server_mode::ServerMode;
use crate::shared::desk_schemas::all_desk_schemas;
use crate::shared::operator_identity::current_operator;
use crate::shared::process_role::ProcessRole;
use frontdesk_desk::{DeskSettings, StandaloneDesk};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_desk_store::postgres::{desk_has_sites, rehearse_desk_start, rehearse_journal_start};
use frontdesk_gateway::{Gateway, check_token_keys};
use frontdesk_store::postgres::ownership::list_owned_databases;
use frontdesk_store::sqlite::DataFolder;
use frontdesk_wiring::inspect_ownership;
use std::error::Error;
use std::net::{SocketAddr, TcpListener};

type RehearsalResult = Result<(), Box<dyn Error>>;

/// Without a role, the settings must suit all roles.
pub(super) async fn check_start_settings(
    settings: &FrontdeskSettings,
    role: Option<ProcessRole>,
) -> DoctorFinding {
    match rehearse_settings(settings, role).await {
        Ok(()) => DoctorFinding::new_passed("settings", "a start accepts them"),
        Err(error) => DoctorFinding::new_failed("settings", error.to_string()),
    }
}

pub(super) async fn check_postgres_start(
    connection: &VoterGroupConnection,
    role: Option<ProcessRole>,
) -> DoctorFinding {
    match rehearse_postgres(connection, role).await {
        Ok(()) => {
            DoctorFinding::new_passed("postgres start", "the login can set up and use the tables")
        }
        Err(error) => DoctorFinding::new_failed("postgres start", error.to_string()),
    }
}

pub(super) async fn check_database_owner(
    connection: &VoterGroupConnection,
    role: Option<ProcessRole>,
) -> DoctorFinding {
    let mut postgres = connection.settings.postgres.clone();
    if role.is_some_and(|role| !role.uses_desk_tables()) {
        postgres.desk_url = None;
    }

    let check = "postgres epochs";
    match inspect_ownership(&connection.cluster, &list_owned_databases(&postgres)).await {
        Ok(()) => DoctorFinding::new_passed(check, "no other cluster owns the database"),
        Err(error) => DoctorFinding::new_failed(check, error.to_string()),
    }
}

async fn rehearse_settings(
    settings: &FrontdeskSettings,
    role: Option<ProcessRole>,
) -> RehearsalResult {
    let includes = |wanted: ProcessRole| role.is_none_or(|role| role.includes(wanted));
    let mode = if settings.is_cluster() { ServerMode::Cluster } else { settings.serve_mode() };
    mode.reject_ignored_keys(&settings.given_keys)?;
    settings.log.check_level()?;
    crate::shared::collector_client::prepare_trace_export(&settings.telemetry.traces)?;
    AdminToken::new(&settings.telemetry.admin_token)?;

    if includes(ProcessRole::Gateway) {
        Gateway::check_tls_settings(&settings.gateway)?;
    }
    if includes(ProcessRole::Desk) {
        StandaloneDesk::check_settings(&settings.desk).await?;
    }
    if includes(ProcessRole::Courier) || includes(ProcessRole::Assistant) {
        settings.courier.build_outbound_client()?;
    }

    // Without a role, a cluster's doctor may run on any machine.
    if role.is_some() || !settings.is_cluster() {
        let gateway = includes(ProcessRole::Gateway).then_some(settings.gateway.listen);
        check_own_address("gateway.listen", gateway)?;
        check_own_address("cluster.listen", Some(settings.cluster.listen))?;
        check_own_address("cluster.health_listen", settings.cluster.health_listen)?;
    }
    if !settings.is_cluster() {
        return rehearse_one_machine(settings);
    }

    settings.cluster.check_port_is_protected()?;
    if includes(ProcessRole::Courier) {
        settings.courier.check_public_url()?;
    }
    if role.is_none_or(ProcessRole::uses_desk_tables) {
        settings.encryption.required_secret()?;
    }
    Ok(())
}

/// Takes any port, because the running server has the configured one.
fn check_own_address(setting: &str, address: Option<SocketAddr>) -> Result<(), String> {
    let Some(address) = address else { return Ok(()) };
    let bound = TcpListener::bind((address.ip(), 0));
    bound.map(drop).map_err(|error| format!("{setting}: cannot listen on {address}: {error}"))
}

/// One machine derives or creates each of these if it is not set.
fn rehearse_one_machine(settings: &FrontdeskSettings) -> RehearsalResult {
    if !settings.serve.domain.is_empty() {
        parse_domain(&settings.serve.domain)?;
    }
    if !settings.courier.public_url.is_empty() {
        settings.courier.check_public_url()?;
    }
    settings.encryption.find_secret(&settings.data)?;

    let mut gateway = settings.gateway.clone();
    keys::load_configured_token_keys(&mut gateway)?;
    keys::find_token_key(&settings.data)?;
    if !gateway.token_keys.is_empty() || gateway.token_keys_file.is_some() {
        check_token_keys(&gateway.token_keys)?;
    }
    Ok(())
}

async fn rehearse_postgres(
    connection: &VoterGroupConnection,
    role: Option<ProcessRole>,
) -> RehearsalResult {
    check_format_with_voters(connection.cluster.channel_pool(), &connection.settings.cluster)
        .await?;
    let mut postgres = connection.settings.postgres.clone();
    postgres.active_format = frontdesk_rpc::active_format();

    match role.is_none_or(ProcessRole::uses_desk_tables) {
        true => rehearse_desk_start(&postgres, &all_desk_schemas()).await?,
        false => rehearse_journal_start(&postgres).await?,
    }
    if role.is_none_or(|role| role.includes(ProcessRole::Desk))
        && !desk_has_sites(&postgres).await?
    {
        rehearse_first_site(&connection.settings.desk).await?;
    }
    Ok(())
}

/// Creates the site of `desk.setup` in a temporary database.
async fn rehearse_first_site(settings: &DeskSettings) -> RehearsalResult {
    // A pod has no writable folder, but it has passed this step if it runs.
    let Ok(temporary) = tempfile::tempdir() else { return Ok(()) };
    let folder = DataFolder::lock(temporary.path())?;
    let database = DeskDatabase::open_sqlite(&folder, &all_desk_schemas())?;

    let settings = DeskSettings { setup: settings.setup.clone(), ..DeskSettings::default() };
    let desk = StandaloneDesk::new(database, &settings).await?;
    Ok(desk.setup.set_up_from_settings(current_operator()).await?)
}
