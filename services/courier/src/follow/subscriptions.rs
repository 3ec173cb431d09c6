//! The task of one site. It keeps the stored subscriptions and the running lanes in line with the
//! site's configuration.

use super::checks::{run_checks, run_live_checks};
use super::followed_site::FollowedSite;
use super::lane::run_lane;
use super::lane_handle::LaneHandle;
use super::pauses::FailureStreak;
use super::{CourierJob, Subscriber, SubscriberStart};
use crate::cursors::records::SiteSubscription;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::{Supervisor, with_clone};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// A check may run this long after a change of the configuration without knowing of it.
const CONFIG_DELAY: Millis = Millis::from_secs(3);

/// Time that a task gets to stop by itself. A shard must be released within some seconds.
pub(super) const STOP_GRACE: Duration = Duration::from_secs(4);

/// The configuration with which the lanes run.
type AppliedConfigSender = watch::Sender<Option<Arc<SiteConfig>>>;

struct SiteLanes {
    site: Arc<FollowedSite>,
    jobs: Arc<[Arc<dyn CourierJob>]>,
    config: watch::Receiver<Arc<SiteConfig>>,
    running: BTreeMap<String, (Arc<LaneHandle>, Supervisor)>,
    applied_config: AppliedConfigSender,
}

pub(super) async fn follow_site(
    site: Arc<FollowedSite>,
    jobs: Arc<[Arc<dyn CourierJob>]>,
    config: watch::Receiver<Arc<SiteConfig>>,
    applied_config: AppliedConfigSender,
    stop: CancellationToken,
) {
    let site_work = join_all(jobs.iter().map(|job| job.run_for_site(&site.id)));
    let config_work = join_all(jobs.iter().map(|job| job.follow_site_config(config.clone())));
    let mut lanes = SiteLanes {
        site: site.clone(),
        jobs: jobs.clone(),
        config,
        applied_config,
        running: BTreeMap::new(),
    };

    let following = async {
        lanes.apply_latest_config().await;
        let config_changes = async {
            while lanes.config.changed().await.is_ok() {
                lanes.apply_latest_config().await;
            }
        };
        let groups = site.groups.iter().map(|group| run_live_checks(&site, group));
        tokio::join!(config_changes, join_all(groups), run_checks(&site), site_work, config_work);
    };
    stop.run_until_cancelled(following).await;
    let tasks: Vec<_> = lanes.running.into_values().map(|(_, task)| task).collect();
    stop_all(tasks).await;
}

/// Unfinished work is safe to repeat.
pub(super) async fn stop_all(tasks: Vec<Supervisor>) {
    join_all(tasks.iter().map(Supervisor::stop)).await;
}

impl SiteLanes {
    async fn apply_latest_config(&mut self) {
        let mut failures = FailureStreak::default();
        loop {
            let config = self.config.borrow_and_update().clone();
            let Err(error) = self.apply_config(&config).await else { return };
            let pause = failures.record_failure("subscriptions", &error);
            tokio::time::sleep(pause).await;
        }
    }

    async fn apply_config(&mut self, config: &Arc<SiteConfig>) -> Result<(), ApiError> {
        let wanted = self.subscribers_by_name(config);
        let removed = self.running.extract_if(.., |name, _| !wanted.contains_key(name));
        let removed: Vec<_> = removed.map(|(_, (_, task))| task).collect();
        stop_all(removed).await;

        let store = self.site.context.store.clone();
        let id = self.site.id.clone();
        let stored = store.list_subscriptions(&id).await?;
        for (name, subscriber) in &wanted {
            if stored.iter().all(|subscription| subscription.name != *name) {
                let starts_at = resolve_start(subscriber.profile().start, &stored);
                let add =
                    store.add_subscription(&id, name, starts_at, self.site.context.clock.now());
                add.await?;
            }
        }

        // `finish_subscriber` looks for unfinished work in the table.
        for lane in self.site.lanes() {
            if !wanted.contains_key(&lane.profile.name) {
                let unfinished = lane.noticed.lock().list_all();
                self.site.store_noticed_heads(&lane, &unfinished).await?;
            }
        }

        self.start_or_update_lanes(wanted, config);
        self.applied_config.send_replace(Some(config.clone()));
        for subscription in &stored {
            if !self.running.contains_key(&subscription.name) {
                for job in self.jobs.iter() {
                    job.finish_subscriber(&id, &subscription.name).await?;
                }
                let remove = store.remove_subscription(&id, &subscription.name);
                remove.await?;
            }
        }
        Ok(())
    }

    fn subscribers_by_name(
        &self,
        config: &Arc<SiteConfig>,
    ) -> BTreeMap<String, Arc<dyn Subscriber>> {
        let subscribers = self.jobs.iter().flat_map(|job| job.subscribers_of_site(config));
        subscribers.map(|subscriber| (subscriber.profile().name, subscriber)).collect()
    }

    fn start_or_update_lanes(
        &mut self,
        wanted: BTreeMap<String, Arc<dyn Subscriber>>,
        config: &Arc<SiteConfig>,
    ) {
        let mut lanes = Vec::new();
        for (name, subscriber) in wanted {
            lanes.push(match self.running.get(&name) {
                Some((lane, _)) => {
                    lane.replace_subscriber(subscriber, config.clone());
                    lane.clone()
                }
                None => Arc::new(LaneHandle::new(subscriber, config.clone())),
            });
        }

        // A lane must get notices before it catches up, or events in between would be late.
        self.site.set_lanes(lanes.clone());
        for lane in lanes {
            self.running.entry(lane.profile.name.clone()).or_insert_with(|| {
                self.site.check_request.notify_one();
                let task = Supervisor::with_grace(STOP_GRACE);
                let state = (self.site.clone(), lane.clone(), task.stop_token());
                let run = with_clone(&state, |(site, lane, stop)| run_lane(site, lane, stop));
                task.spawn_isolated("courier.lane", run);
                (lane, task)
            });
        }
    }
}

fn resolve_start(start: SubscriberStart, others: &[SiteSubscription]) -> Timestamp {
    match start {
        SubscriberStart::Beginning => Timestamp::ZERO,
        SubscriberStart::At(time) => time,
        SubscriberStart::WhenAdded => {
            let last_check = others.iter().map(|other| other.checked_at).min();
            last_check.map_or(Timestamp::ZERO, |time| time - CONFIG_DELAY)
        }
    }
}
