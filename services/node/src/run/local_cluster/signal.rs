//! `frontdesk cluster signal`: sends a signal to processes of a cluster by name.

use super::error::LocalClusterError;
use super::process_list::{self, ProcessListEntry};
use super::supervised_process;
use crate::cli::{ProcessSignal, SendSignalArgs};
use rustix::process::{Pid, Signal, kill_process};

/// Stands for the voter that is the Raft leader.
const RAFT_LEADER_ALIAS: &str = "raft-leader";

pub(crate) async fn send_signal(args: &SendSignalArgs) -> Result<(), LocalClusterError> {
    let processes = process_list::read_process_list(&args.cluster.data)?;
    for name in &args.names {
        let process = find_process(&processes, name).await?;
        let pid = process.pid.and_then(Pid::from_raw);
        let pid =
            pid.ok_or_else(|| LocalClusterError::Settings(format!("{name} is not running")))?;
        kill_process(pid, process_signal_to_unix(args.signal)).map_err(std::io::Error::from)?;
        println!("{} {}", process.name, pid.as_raw_nonzero());
    }
    Ok(())
}

pub(super) async fn find_process<'p>(
    processes: &'p [ProcessListEntry],
    name: &str,
) -> Result<&'p ProcessListEntry, LocalClusterError> {
    if name != RAFT_LEADER_ALIAS {
        let found = processes.iter().find(|process| process.name == name);
        return found.ok_or_else(|| {
            LocalClusterError::Settings(format!(
                "there is no process {name}: processes.json lists them"
            ))
        });
    }

    for process in processes.iter().filter(|process| ["presence", "node"].contains(&&*process.kind))
    {
        let address = process.health.as_deref().and_then(|address| address.parse().ok());
        if let Some(address) = address
            && supervised_process::fetch_metric(address, "frontdesk_raft_is_leader").await
                == Some(1.0)
        {
            return Ok(process);
        }
    }
    Err(LocalClusterError::Settings("the voters have no leader at the moment".into()))
}

fn process_signal_to_unix(name: ProcessSignal) -> Signal {
    match name {
        ProcessSignal::Term => Signal::TERM,
        ProcessSignal::Int => Signal::INT,
        ProcessSignal::Quit => Signal::QUIT,
        ProcessSignal::Kill => Signal::KILL,
        ProcessSignal::Stop => Signal::STOP,
        ProcessSignal::Cont => Signal::CONT,
    }
}
