//! Stops a program that is too old for the active data format of its cluster.

use crate::cluster_settings::ClusterSettingsSection;
use frontdesk_core::format::BinaryTooOld;
use frontdesk_rpc::{
    ChannelPool, ProcessCalls as _, ProcessClient, active_format, learn_active_format,
};
use futures::future::join_all;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A voter that does not answer delays a start by this time.
const VOTER_TIMEOUT: Duration = Duration::from_secs(1);
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Passes if no voter answers, because processes may start in any order.
pub(crate) async fn check_format_with_voters(
    channels: &ChannelPool,
    section: &ClusterSettingsSection,
) -> Result<(), BinaryTooOld> {
    let channels = section.voters.iter().flat_map(|voter| channels.channel_to(&voter.address));
    let voters: Vec<_> = channels.map(ProcessClient::new).collect();
    let calls = voters.iter().map(|voter| timeout(VOTER_TIMEOUT, voter.read_process_info()));
    for info in join_all(calls).await.into_iter().flatten().flatten() {
        learn_active_format(info.active_format);
    }
    active_format().check_is_known()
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
