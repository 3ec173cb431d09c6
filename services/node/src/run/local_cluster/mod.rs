//! `frontdesk cluster up`: runs a whole cluster on this machine, for trials and tests.
//!
//! Redis and PostgreSQL are the machine's installed programs, with their files in the cluster's
//! folder. Frontdesk processes are restarted when they end, as an orchestrator would do.

mod announcement;
mod cluster_files;
mod databases;
mod demo_site;
mod error;
mod layout;
mod namespaces;
mod partition;
mod process_list;
mod signal;
mod supervised_process;
mod temporary_site;

use crate::cli::ClusterUpArgs;
use crate::settings::load_settings_file;
use announcement::announce_cluster;
use cluster_files::ClusterFiles;
pub(crate) use demo_site::create_and_print_demo_site;
use error::LocalClusterError;
use layout::ClusterLayout;
pub(crate) use partition::{disconnect_processes, reconnect_processes};
use process_list::ProcessList;
pub(crate) use signal::send_signal;
use std::sync::Arc;
use std::time::Duration;
use supervised_process::{ProcessSpec, SupervisedProcess};
use tokio::signal::unix::{self, SignalKind};
use tokio::time::{Instant, sleep};

/// A process that is not ready after this time is reported.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Interval of readiness checks.
const READINESS_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs until SIGINT or SIGTERM.
pub(crate) async fn run_local_cluster(args: &ClusterUpArgs) -> Result<(), LocalClusterError> {
    let mut interrupt = unix::signal(SignalKind::interrupt())?;
    let mut terminate = unix::signal(SignalKind::terminate())?;
    let layout = ClusterLayout::plan_cluster_layout(args).await?;
    let files = ClusterFiles::create_cluster_files(&args.data, &layout)?;

    let process_list = Arc::new(ProcessList::new(&files.folder));
    let mut children = Vec::new();
    let start = start_all_processes(args, &layout, &files, &process_list, &mut children);
    let stop_signal = async {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    };
    let result = start_and_wait_for_stop(start, stop_signal).await;
    stop_all_processes(children).await;
    if let Some(network) = &layout.network {
        network.remove_namespaces().await;
    }
    result
}

/// Returns after the stop signal, which also ends an unfinished start, or when the start fails.
async fn start_and_wait_for_stop(
    start: impl Future<Output = Result<(), LocalClusterError>>,
    stop_signal: impl Future<Output = ()>,
) -> Result<(), LocalClusterError> {
    tokio::pin!(stop_signal);
    tokio::select! {
        started = start => started?,
        () = &mut stop_signal => return Ok(()),
    }
    stop_signal.await;
    Ok(())
}

async fn start_all_processes(
    args: &ClusterUpArgs,
    layout: &ClusterLayout,
    files: &ClusterFiles,
    process_list: &Arc<ProcessList>,
    children: &mut Vec<SupervisedProcess>,
) -> Result<(), LocalClusterError> {
    if let Some(network) = &layout.network {
        network.create_namespaces().await?;
    }
    databases::create_database_files(layout, files).await?;
    let delay = Duration::from_millis(args.restart_delay_ms);
    let start =
        |spec| SupervisedProcess::start_supervised_process(spec, delay, process_list.clone());
    children.push(start(databases::postgres_spec(layout, files))?);
    children.push(start(databases::redis_spec(layout, files))?);

    let settings = load_settings_file(Some(files.settings_file.clone()))
        .map_err(|error| LocalClusterError::Settings(error.to_string()))?;
    let desk_url = settings.postgres.desk_url.clone();
    let desk = databases::open_desk_store(layout, files, desk_url, READY_TIMEOUT).await?;
    let site_spec = demo_site::DemoSiteSpec {
        site: &demo_site::DEFAULT_SITE_NAME.parse()?,
        origins: &[],
        reset_passwords: args.accounts.reset_passwords,
        extra_agents: args.accounts.extra_agents,
        password_cost: settings.desk.password_cost,
    };

    let (site, accounts) = demo_site::create_demo_site(desk, site_spec).await?;
    for process in &layout.processes {
        children.push(start(ProcessSpec::from_planned_process(process, layout, files))?);
    }
    for child in children.iter() {
        wait_while_processes_run(&child.spec, process_list).await?;
    }
    Ok(announce_cluster(layout, files, &site, &accounts, &process_list.path, args.accounts.output)?)
}

/// On a busy machine a start may take any time, so only a process that has ended makes it fail.
async fn wait_while_processes_run(
    spec: &ProcessSpec,
    process_list: &ProcessList,
) -> Result<(), LocalClusterError> {
    loop {
        match wait_until_process_is_ready(spec).await {
            Err(_) if !process_list.has_lost_process() => {
                eprintln!("frontdesk: still waiting for {}: see {}", spec.name, spec.log.display());
            }
            result => return result,
        }
    }
}

/// Waits until a process reports that it is ready.
async fn wait_until_process_is_ready(spec: &ProcessSpec) -> Result<(), LocalClusterError> {
    let Some(address) = spec.process.as_ref().map(|p| p.health_address) else { return Ok(()) };
    let deadline = Instant::now() + READY_TIMEOUT;
    while Instant::now() < deadline {
        if supervised_process::fetch_health_page(address, "/readyz").await.is_some() {
            return Ok(());
        }
        sleep(READINESS_POLL_INTERVAL).await;
    }
    Err(LocalClusterError::NotReady {
        process: spec.name.clone(),
        log: spec.log.display().to_string(),
    })
}

/// Stops gateways first and the databases last, so that each process can finish its work.
async fn stop_all_processes(mut children: Vec<SupervisedProcess>) {
    while let Some(last) = children.pop() {
        // Processes of one kind stop together. Otherwise each would hand its shards to the next
        // one.
        let rank = last.spec.start_rank;
        let mut same_rank = vec![last];
        while children.last().is_some_and(|child| child.spec.start_rank == rank) {
            same_rank.extend(children.pop());
        }
        futures::future::join_all(same_rank.into_iter().map(SupervisedProcess::stop_process)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::{pending, ready};

    #[tokio::test(start_paused = true)]
    async fn one_stop_signal_ends_a_started_or_starting_cluster() {
        let started_at = Instant::now();
        let stop_signal = || sleep(Duration::from_secs(5));
        start_and_wait_for_stop(pending(), stop_signal()).await.unwrap();
        assert_eq!(started_at.elapsed().as_secs(), 5);
        start_and_wait_for_stop(ready(Ok(())), stop_signal()).await.unwrap();
        assert_eq!(started_at.elapsed().as_secs(), 10);
        let failed_start = ready(Err(LocalClusterError::Settings("no port".into())));
        assert!(start_and_wait_for_stop(failed_start, pending()).await.is_err());
    }
}
