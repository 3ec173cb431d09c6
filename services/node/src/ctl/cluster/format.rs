//! Shows which data formats the processes know, and activates a new one once all of them do.

use super::CtlError;
use super::connection::VoterGroupConnection;
use super::recorded_actions::record_action_in_audit_log;
use crate::cli::OutputFormat;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use frontdesk_core::format::DataFormat;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_presence_core::{PresenceAction, PresenceReply, node_name};
use frontdesk_rpc::api::process::ProcessCalls as _;
use frontdesk_rpc::api::voter::Voter as _;
use frontdesk_rpc::{ApiError, ClusterClient};
use serde::Serialize;
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const RETRY_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Default, Serialize)]
struct FormatStatus {
    active: DataFormat,
    processes: Vec<ProcessFormat>,
}

#[derive(Serialize)]
struct ProcessFormat {
    name: String,
    /// `None` for a voter that does not answer.
    newest: Option<DataFormat>,
}

async fn fetch_format_status(cluster: &ClusterClient) -> Result<FormatStatus, ApiError> {
    // This read needs a leader, so the voter that lists the others below is up to date.
    let view = cluster.any_voter_client().read_cluster_view().await?;
    let mut status = FormatStatus::default();
    for voter in cluster.any_voter_client().read_group_status().await?.voters {
        let info = cluster.process_client_at(&voter.address)?.read_process_info().await;
        status.processes.push(match info {
            Ok(info) => {
                status.active = status.active.max(info.active_format);
                ProcessFormat { name: info.name, newest: Some(info.newest_format) }
            }
            Err(_) => ProcessFormat { name: voter.address, newest: None },
        });
    }

    status.processes.extend(view.nodes().map(|node| ProcessFormat {
        name: node_name(&node.id).to_owned(),
        newest: Some(node.newest_format),
    }));
    Ok(status)
}

pub(super) async fn print_format_status(
    connection: &VoterGroupConnection,
    output: OutputFormat,
) -> Result<(), CtlError> {
    print_answer(output, &fetch_format_status(&connection.cluster).await?, |status| {
        println!("data format {} is active", status.active);
        let rows = status.processes.iter().map(|ProcessFormat { name, newest }| {
            vec![name.clone(), newest.map_or("no answer".to_owned(), |format| format.to_string())]
        });
        table::print_table(&["NAME", "NEWEST FORMAT"], rows.collect());
    })
}

pub(super) async fn activate_newest_format(
    connection: &VoterGroupConnection,
    timeout: Duration,
) -> Result<(), CtlError> {
    let started_at = Instant::now();
    loop {
        match try_activation(connection, DataFormat::NEWEST).await {
            Ok(active) => {
                println!("data format {active} is active");
                return Ok(());
            }
            Err(error) if started_at.elapsed() >= timeout => return Err(error),
            Err(error) => eprintln!("waiting: {error}"),
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// Returns the format that is active afterwards.
async fn try_activation(
    connection: &VoterGroupConnection,
    format: DataFormat,
) -> Result<DataFormat, CtlError> {
    let status = fetch_format_status(&connection.cluster).await?;
    if status.active >= format {
        return Ok(status.active);
    }

    require_all_to_know(status, format)?;
    record_action_in_audit_log(
        connection,
        AuditAction::ACTIVATE_FORMAT,
        format.to_string(),
        json!({}),
    )
    .await?;
    propose_activation(&connection.cluster, format).await.map(|()| format)
}

/// For a step that cannot go on without the format, and that comes before any desk runs.
pub(crate) async fn activate_format_if_all_know_it(
    cluster: &ClusterClient,
    format: DataFormat,
) -> Result<(), CtlError> {
    let status = fetch_format_status(cluster).await?;
    if status.active < format {
        require_all_to_know(status, format)?;
        propose_activation(cluster, format).await?;
    }
    frontdesk_rpc::learn_active_format(format);
    Ok(())
}

fn require_all_to_know(status: FormatStatus, format: DataFormat) -> Result<(), CtlError> {
    let behind = status.processes.into_iter().filter(|process| process.newest < Some(format));
    let names: Vec<String> = behind.map(|process| process.name).collect();
    if names.is_empty() {
        return Ok(());
    }
    let names = names.join(", ");
    Err(CtlError::Usage(format!(
        "not all processes report data format {format}: upgrade or start {names}"
    )))
}

async fn propose_activation(cluster: &ClusterClient, format: DataFormat) -> Result<(), CtlError> {
    match cluster.propose_action(PresenceAction::ActivateFormat { format }).await? {
        PresenceReply::Rejected(reason) => Err(CtlError::Usage(reason.to_string())),
        _ => Ok(()),
    }
}
