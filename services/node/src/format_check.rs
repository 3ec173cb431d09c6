//! Stops a program that is too old for the active data format of its cluster, or that skips a release.

use crate::settings::cluster_settings::ClusterSettingsSection;
use frontdesk_core::format::BinaryTooOld;
use frontdesk_rpc::api::process::ProcessCalls as _;
use frontdesk_rpc::{ChannelPool, ProcessClient, active_format, learn_active_format};
use futures::future::join_all;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A voter that does not answer delays a start by this time.
const VOTER_TIMEOUT: Duration = Duration::from_secs(1);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const OWN_VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Debug, thiserror::Error)]
pub(crate) enum VersionMismatch {
    #[error(transparent)]
    TooOld(#[from] BinaryTooOld),
    #[error(
        "{voter} runs version {version}, which does not work with {own}: change all processes by \
         one minor version at a time, and run `frontdesk ctl format activate` after each upgrade",
        own = OWN_VERSION
    )]
    SkippedRelease { voter: String, version: String },
}

/// Passes if no voter answers, because processes may start in any order.
pub(crate) async fn check_format_with_voters(
    channels: &ChannelPool,
    section: &ClusterSettingsSection,
) -> Result<(), VersionMismatch> {
    let channels = section.voters.iter().flat_map(|voter| channels.channel_to(&voter.address));
    let voters: Vec<_> = channels.map(ProcessClient::new).collect();
    let calls = voters.iter().map(|voter| timeout(VOTER_TIMEOUT, voter.read_process_info()));
    for info in join_all(calls).await.into_iter().flatten().flatten() {
        learn_active_format(info.active_format);
        if !are_adjacent_versions(&info.version, OWN_VERSION) {
            return Err(VersionMismatch::SkippedRelease {
                voter: info.name,
                version: info.version,
            });
        }
    }
    Ok(active_format().check_is_known()?)
}

/// The numbers do not tell which minor version is the last before a new major one, so any passes.
pub(crate) fn are_adjacent_versions(one: &str, other: &str) -> bool {
    let Some((one, other)) = parse_major_minor(one).zip(parse_major_minor(other)) else {
        return true;
    };
    let (major, minor) = one.min(other);
    [(major, minor), (major, minor + 1), (major + 1, 0)].contains(&one.max(other))
}

fn parse_major_minor(version: &str) -> Option<(u64, u64)> {
    let mut parts = version.split('.');
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// For a process that learns the format late, such as after a network partition. The presence
/// group does not let it join meanwhile.
pub(crate) async fn wait_until_too_old() -> BinaryTooOld {
    loop {
        sleep(CHECK_INTERVAL).await;
        if let Err(error) = active_format().check_is_known() {
            return error;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skipped_release_is_noticed_in_both_directions() {
        for (older, newer, are_adjacent) in [
            ("1.2.0", "1.2.7", true),
            ("1.9.3", "1.10.0", true),
            ("0.9.0", "1.0.1", true),
            ("1.2.0", "1.4.0", false),
            ("0.9.0", "1.1.0", false),
        ] {
            assert_eq!(are_adjacent_versions(older, newer), are_adjacent, "{older} {newer}");
            assert_eq!(are_adjacent_versions(newer, older), are_adjacent, "{newer} {older}");
        }
    }
}
