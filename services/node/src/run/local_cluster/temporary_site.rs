//! Runs a test on a site of its own, and deletes that site.

use super::error::LocalClusterError;
use crate::maintain::sites::wait_for_site_deletion;
use crate::shared::operator_identity::current_operator;
use frontdesk_core::ids::SiteId;
use frontdesk_desk::{DeskSettings, StandaloneDesk};
use frontdesk_desk_store::desk::DeskDatabase;
use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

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

pub(super) async fn remove_temporary_site(
    store: &DeskDatabase,
    site: &SiteId,
) -> Result<(), LocalClusterError> {
    let desk = StandaloneDesk::new(store.clone(), &DeskSettings::default()).await?;
    desk.begin_site_deletion(site, current_operator()).await?;
    Ok(wait_for_site_deletion(&desk, site).await.map_err(std::io::Error::other)?)
}
