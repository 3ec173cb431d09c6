//! `frontdesk cluster disconnect` and `reconnect`: interrupt and restore the network between the
//! processes of a cluster with namespaces.

use super::error::LocalClusterError;
use super::namespaces::NetworkNamespace;
use super::process_list::ProcessListEntry;
use super::signal::find_process;
use super::{namespaces, process_list};
use crate::cli::{ClusterFolderArgs, DisconnectArgs};

/// Disconnects each named process from some others, or from all.
pub(crate) async fn disconnect_processes(args: &DisconnectArgs) -> Result<(), LocalClusterError> {
    let processes = process_list::read_process_list(&args.cluster.data)?;
    let mut others = Vec::new();
    for name in &args.from {
        others.push(find_process(&processes, name).await?);
    }
    if others.is_empty() {
        others.extend(&processes);
    }

    for name in &args.names {
        let process = find_process(&processes, name).await?;
        for other in others.iter().filter(|other| other.name != process.name) {
            namespaces::block_packets_between_namespaces(
                require_namespace(process)?,
                require_namespace(other)?,
            )
            .await?;
        }
        println!("{}", process.name);
    }
    Ok(())
}

/// Restores all connections.
pub(crate) async fn reconnect_processes(args: &ClusterFolderArgs) -> Result<(), LocalClusterError> {
    for process in &process_list::read_process_list(&args.data)? {
        namespaces::reconnect_namespace(require_namespace(process)?).await?;
    }
    Ok(())
}

fn require_namespace(process: &ProcessListEntry) -> Result<&NetworkNamespace, LocalClusterError> {
    let no_namespace = || {
        let name = &process.name;
        LocalClusterError::Settings(format!(
            "{name} has no network namespace: start the cluster with --namespaces"
        ))
    };
    process.namespace.as_ref().ok_or_else(no_namespace)
}
