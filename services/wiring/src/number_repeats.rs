//! Repeats the latest numbers of this process's batches, so that a gateway notices a lost last one.

use frontdesk_bus::{NUMBER_REPEAT_INTERVAL, NumberedBus};
use frontdesk_rpc::ClusterClient;
use frontdesk_runtime::Job;
use std::sync::Arc;

pub(crate) fn number_repeat_job(bus: Arc<NumberedBus>, cluster: &ClusterClient) -> Job {
    let view = cluster.watch_cluster_view();
    Job::every("bus.number_repeats", NUMBER_REPEAT_INTERVAL, move || {
        let view = view.borrow().clone();
        let bus = bus.clone();
        // Only the work within the future counts as periodic.
        async move { bus.repeat_latest_numbers(|gateway| view.find_node(gateway).is_some()) }
    })
}
