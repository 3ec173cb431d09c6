//! Determines which voter this process is: a founder of the presence group, or one that joined
//! later.
//!
//! A process with an empty disk must ask the others first. It must never take the id of an existing
//! voter: that voter may have voted already, and could then vote twice.

use super::error::ClusterRoleError;
use super::role_process::RoleProcess;
use crate::health_listener::DebugPages;
use crate::settings::cluster_settings::{ClusterSettingsSection, VoterSettings};
use crate::shared::private_folder::create_private_folder;
use frontdesk_presence::{FounderSettings, has_raft_log};
use frontdesk_presence_core::{FoundingProgress, FoundingStep, next_founding_step};
use frontdesk_rpc::api::process::ProcessCalls as _;
use frontdesk_rpc::api::voter::{Voter as _, VoterId, VoterStatus};
use frontdesk_rpc::{
    ChannelPool, ClusterClient, ClusterSettings, LocalRoles, VoterClient, write_file_durably,
};
use frontdesk_runtime::{Supervisor, WithPath as _};
use frontdesk_telemetry::WorkCause;
use futures::FutureExt as _;
use futures::future::join_all;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// Such a process is not ready, so that an orchestrator does not stop a real voter meanwhile.
pub(super) const NOT_A_VOTER: &str = "this process is not a voter";
/// Contains the id of a voter that joined later.
const VOTER_ID_FILE: &str = "voter-id";
/// Exists once this founder has reported that it is prepared.
const FOUNDING_PREPARED_FILE: &str = "founding";
/// Interval at which the other founders are asked for their state.
const FOUNDER_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Interval at which this process checks whether it has been added as a voter.
const GROUP_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval at which the log repeats what this process waits for.
const WAIT_LOG_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct VoterIdentity {
    pub(super) voter_id: VoterId,
    /// The founders of the group, if this voter is one of them. Empty for a voter that joined
    /// later.
    pub(super) founders: Vec<FounderSettings>,
}

/// Whether a node founds the group, has joined it earlier, or is told to join it.
pub(super) fn is_meant_to_vote(section: &ClusterSettingsSection, folder: &Path) -> bool {
    section.own_founder_entry().is_some()
        || section.auto_join
        || folder.join(VOTER_ID_FILE).exists()
}

/// Reads this voter's identity from the disk, or else asks the other founders and the group. `None`
/// if the process was stopped meanwhile. The listener is used only until the identity is known.
pub(super) async fn determine_voter_identity(
    process: &mut RoleProcess,
    folder: &Path,
) -> Result<Option<VoterIdentity>, ClusterRoleError> {
    let section = process.settings.cluster.clone();
    if let Some(voter) = read_voter_id(folder)? {
        return Ok(Some(VoterIdentity { voter_id: voter, founders: Vec::new() }));
    }
    let own_founder_entry = section.own_founder_entry();
    if let Some(founder) = own_founder_entry.filter(|_| has_raft_log(folder)) {
        return Ok(Some(VoterIdentity::from_founder_settings(founder, &section)));
    }

    let listener = process.bind_internal_listener().await?;
    let address = section.advertised_address(listener.listen_address());
    let prepared = folder.join(FOUNDING_PREPARED_FILE).exists();
    let (state_sender, own_state) =
        watch::channel(if prepared { FoundingProgress::Prepared } else { FoundingProgress::Empty });
    process.founding_state = Some(Arc::new(move || *own_state.borrow()));
    let roles = LocalRoles::default().add_process(Arc::new(process.build_process_info_service()));
    let readiness = Arc::new(|| std::future::ready(Err(NOT_A_VOTER.into())).boxed());
    let listeners =
        process.serve_roles_and_health(listener, roles, readiness, DebugPages::default()).await?;
    let lookup = VoterIdentityLookup::new(process, section.clone(), folder, state_sender)?;
    let resolving = lookup.resolve_voter_identity(own_founder_entry, &address);
    let outcome = process.wait_for_stop_signal_or(resolving).await;
    listeners.stop().await;
    outcome.transpose()
}

/// Waits until the group has added this address again, and returns its new id. Ids only rise, and
/// an address has one id at a time. So this proves that the group has removed `own_id`.
pub(super) async fn wait_for_newer_id(
    channels: &ChannelPool,
    section: &ClusterSettingsSection,
    own_address: &str,
    own_id: VoterId,
) -> VoterId {
    let is_newer = |v: &&VoterStatus| v.address == own_address && v.id > own_id && !v.can_vote;
    loop {
        for founder in &section.voters {
            sleep(GROUP_POLL_INTERVAL).await;
            if let Ok(channel) = channels.channel_to(&founder.address)
                && let Ok(status) = WorkCause::Periodic
                    .apply_to(VoterClient::new(channel).read_group_status())
                    .await
                && let Some(learner) = status.voters.iter().find(is_newer)
            {
                return learner.id;
            }
        }
    }
}

/// Replaces the data of a removed voter with a new id.
pub(super) fn reset_voter_folder(folder: &Path, new_id: VoterId) -> io::Result<()> {
    fs::remove_dir_all(folder).with_path(folder)?;
    create_private_folder(folder)?;
    write_file_durably(&folder.join(VOTER_ID_FILE), new_id.to_string().as_bytes())
}

impl VoterIdentity {
    fn from_founder_settings(
        own_settings: &VoterSettings,
        section: &ClusterSettingsSection,
    ) -> Self {
        let founders = section.voters.iter();
        let founders = founders.map(|v| FounderSettings { id: v.id, address: v.address.clone() });
        Self { voter_id: own_settings.id, founders: founders.collect() }
    }
}

/// A process with an empty disk that asks the others for its identity.
struct VoterIdentityLookup<'f> {
    section: ClusterSettingsSection,
    folder: &'f Path,
    own_state: watch::Sender<FoundingProgress>,
    cluster: Arc<ClusterClient>,
    tasks: Supervisor,
}

impl<'f> VoterIdentityLookup<'f> {
    fn new(
        process: &RoleProcess,
        section: ClusterSettingsSection,
        folder: &'f Path,
        own_state: watch::Sender<FoundingProgress>,
    ) -> Result<Self, ClusterRoleError> {
        let settings = ClusterSettings {
            node: section.name.parse()?,
            roles: Vec::new(),
            address: Arc::from(""),
            voter_addresses: section.voter_addresses(),
        };
        let (cluster, tasks) = ClusterClient::start_client(settings, process.channels.clone());
        Ok(Self { section, folder, own_state, cluster, tasks })
    }

    async fn resolve_voter_identity(
        self,
        founder: Option<&VoterSettings>,
        address: &str,
    ) -> Result<VoterIdentity, ClusterRoleError> {
        let founds_group = match founder {
            Some(founder) => self.decide_group_founding(founder).await?,
            None => false,
        };
        let identity = match founder.filter(|_| founds_group) {
            Some(founder) => VoterIdentity::from_founder_settings(founder, &self.section),
            None => {
                let assigned_id = self.wait_for_assigned_id(address).await;
                write_file_durably(
                    &self.folder.join(VOTER_ID_FILE),
                    assigned_id.to_string().as_bytes(),
                )?;
                VoterIdentity { voter_id: assigned_id, founders: Vec::new() }
            }
        };
        self.tasks.stop().await;
        Ok(identity)
    }

    /// Waits until all founders are equally far, or one of them knows an existing group. Returns
    /// whether to found the group.
    async fn decide_group_founding(
        &self,
        founder: &VoterSettings,
    ) -> Result<bool, ClusterRoleError> {
        let other_founders: Vec<&VoterSettings> =
            self.section.voters.iter().filter(|voter| voter.id != founder.id).collect();
        let mut last_logged_at: Option<Instant> = None;
        loop {
            let founder_states =
                join_all(other_founders.iter().map(|other| self.fetch_founder_state(other))).await;
            let prepared = *self.own_state.borrow() == FoundingProgress::Prepared;
            match next_founding_step(prepared, &founder_states) {
                FoundingStep::Prepare => {
                    write_file_durably(&self.folder.join(FOUNDING_PREPARED_FILE), b"")?;
                    self.own_state.send_replace(FoundingProgress::Prepared);
                    continue;
                }
                FoundingStep::Found => return Ok(true),
                FoundingStep::Reject => {
                    tracing::warn!(
                        event = "presence.group_already_founded",
                        "presence group exists, but this data folder is empty: waiting to be added"
                    );
                    return Ok(false);
                }
                FoundingStep::Wait => {}
            }

            if last_logged_at.is_none_or(|at| at.elapsed() >= WAIT_LOG_INTERVAL) {
                let missing =
                    other_founders.iter().zip(&founder_states).filter(|(_, state)| state.is_none());
                let missing_founders: Vec<&str> =
                    missing.map(|(other, _)| other.name.as_str()).collect();
                tracing::info!(?missing_founders, "waiting for founders of the presence group");
                last_logged_at = Some(Instant::now());
            }
            sleep(FOUNDER_POLL_INTERVAL).await;
        }
    }

    async fn fetch_founder_state(&self, founder: &VoterSettings) -> Option<FoundingProgress> {
        self.cluster.process_client_at(&founder.address).ok()?.read_founding_progress().await.ok()
    }

    /// Waits until an operator or a hook has added this address to the group. Returns the id that
    /// the group assigned.
    async fn wait_for_assigned_id(&self, address: &str) -> VoterId {
        let mut last_logged_at: Option<Instant> = None;
        loop {
            let status = self.cluster.any_voter_client().read_group_status().await;
            let own_entry = status.map(|s| s.voters.into_iter().find(|v| v.address == address));
            let should_log = last_logged_at.is_none_or(|at| at.elapsed() >= WAIT_LOG_INTERVAL);
            match own_entry {
                Ok(Some(learner)) if !learner.can_vote => return learner.id,
                Ok(Some(VoterStatus { id: voter, .. })) if should_log => {
                    tracing::error!(
                        event = "presence.voter_data_lost",
                        voter,
                        "voter lost its data: frontdesk ctl raft remove {voter}, then add {address}"
                    );
                }
                Ok(None) if should_log => {
                    tracing::info!(
                        "waiting to be added as a voter: run frontdesk ctl raft add {address}"
                    );
                }
                Err(error) if should_log => {
                    frontdesk_telemetry::warn_after_start!(
                        event = "presence.voter_id_unavailable",
                        %error,
                        "failed to ask the presence group for this voter's id, retrying"
                    );
                }
                Ok(_) | Err(_) => {}
            }

            if should_log {
                last_logged_at = Some(Instant::now());
            }
            sleep(GROUP_POLL_INTERVAL).await;
        }
    }
}

fn read_voter_id(folder: &Path) -> Result<Option<VoterId>, ClusterRoleError> {
    let file = folder.join(VOTER_ID_FILE);
    match fs::read_to_string(&file).with_path(&file) {
        Ok(text) => {
            let id = text.trim().parse().map(Some);
            id.map_err(|_| {
                ClusterRoleError::Settings(format!(
                    "{} does not contain the id of a voter",
                    file.display()
                ))
            })
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_voter_id_is_read_back() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(read_voter_id(folder.path()).unwrap(), None);
        write_file_durably(&folder.path().join(VOTER_ID_FILE), b"1017").unwrap();
        assert_eq!(read_voter_id(folder.path()).unwrap(), Some(1_017));
        write_file_durably(&folder.path().join(VOTER_ID_FILE), b"first").unwrap();
        assert!(read_voter_id(folder.path()).is_err());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
