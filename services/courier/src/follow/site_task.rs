//! The work that only the owner of a site does: it runs the site's jobs, removes the subscriptions
//! that its settings no longer have, finds the conversations for replays, and reports to Health.

use super::pauses::{FailureStreak, with_jitter};
use super::scans::{CONVERSATIONS_PER_PAGE, scan_next_page};
use super::site_catalog::FollowedSite;
use super::site_health::report_site_health;
use super::stream_link::StreamDeps;
use super::subscription::Subscription;
use crate::cursors::records::{ScanStage, UnfinishedReplay};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// A replay lists further conversations only while fewer are due, so that new events never wait
/// behind a million old ones.
const MAX_DUE_DURING_REPLAY: u32 = 3 * CONVERSATIONS_PER_PAGE;
/// Limits a replay to 2,000 conversations a second, so that it does not delay messages.
const PAUSE_BETWEEN_PAGES: Duration = Duration::from_millis(100);

type SiteUpdates = watch::Receiver<Arc<FollowedSite>>;

/// Returns when the site is deleted.
pub(super) async fn run_site(deps: StreamDeps, id: SiteId) {
    let Some(updates) = deps.sites.watch_site(&id) else { return };
    let config = watch::Sender::new(updates.borrow().config.clone());
    let jobs = &deps.sites.jobs;
    let site_work = join_all(jobs.iter().map(|job| job.run_for_site(&id)));
    let config_work = join_all(jobs.iter().map(|job| job.follow_site_config(config.subscribe())));

    let endless_work = async {
        tokio::join!(
            site_work,
            config_work,
            keep_removing_subscriptions(&deps, updates.clone()),
            keep_replaying(&deps, &id),
            keep_reporting_health(&deps, updates.clone()),
        )
    };
    tokio::select! {
        biased;
        () = pass_on_configs(updates.clone(), &config) => {}
        _ = endless_work => {}
    }
}

async fn pass_on_configs(mut updates: SiteUpdates, config: &watch::Sender<Arc<SiteConfig>>) {
    while updates.changed().await.is_ok() {
        config.send_replace(updates.borrow_and_update().config.clone());
    }
}

async fn keep_removing_subscriptions(deps: &StreamDeps, mut updates: SiteUpdates) {
    let mut failures = FailureStreak::default();
    loop {
        let site = updates.borrow_and_update().clone();
        if let Err(error) = remove_former_subscriptions(deps, &site).await {
            sleep(failures.record_failure("subscriptions", &error)).await;
            continue;
        }

        failures.reset();
        if updates.changed().await.is_err() {
            return;
        }
    }
}

async fn remove_former_subscriptions(
    deps: &StreamDeps,
    site: &FollowedSite,
) -> Result<(), ApiError> {
    let store = &deps.context.store;
    let id = &site.config.id;
    let mut former = store.list_subscriptions(id).await?;
    former.retain(|stored| site.find_subscription(&stored.name).is_none());
    if former.is_empty() {
        return Ok(());
    }

    // `finish_subscriber` looks for unfinished work in the table. The running round may have passed
    // its save already.
    let saves = deps.link.status.borrow().saves;
    deps.link.wait_for_status(|status| status.saves >= saves + 2).await;
    // Another courier may know of a newer version, which has added these.
    let versions = store.find_site_versions(&[id.clone()].into()).await?;
    if versions.iter().all(|(_, version)| *version != site.version) {
        return Ok(());
    }

    for subscription in former {
        for job in &deps.sites.jobs {
            job.finish_subscriber(id, &subscription.name).await?;
        }
        store.remove_subscription(id, &subscription.name, site.version).await?;
    }
    Ok(())
}

async fn keep_replaying(deps: &StreamDeps, id: &SiteId) {
    let new_replay = deps.context.cursors.create_replay_signal(id);
    let mut failures = FailureStreak::default();
    loop {
        let pause = match WorkCause::Periodic.apply_to(advance_replays(deps, id)).await {
            Ok(has_replay) => {
                failures.reset();
                let idle_pause = with_jitter(deps.context.settings.check_interval());
                if has_replay { PAUSE_BETWEEN_PAGES } else { idle_pause }
            }
            Err(error) => failures.record_failure("replay", &error),
        };
        // The pause may end early.
        let _ = timeout(pause, new_replay.notified()).await;
    }
}

/// Takes one step of each replay. Returns whether there is one.
async fn advance_replays(deps: &StreamDeps, id: &SiteId) -> Result<bool, ApiError> {
    let Some(site) = deps.sites.find_site(id) else { return Ok(false) };
    let mut has_replay = false;
    for stored in deps.context.store.list_subscriptions(id).await? {
        if let Some((subscription, replay)) =
            site.find_subscription(&stored.name).zip(stored.replay)
        {
            advance_replay(deps, subscription, replay).await?;
            has_replay = true;
        }
    }
    Ok(has_replay)
}

async fn advance_replay(
    deps: &StreamDeps,
    subscription: &Subscription,
    UnfinishedReplay { number, from, progress }: UnfinishedReplay,
) -> Result<(), ApiError> {
    let context = &deps.context;
    let store = &context.store;
    let site = &subscription.site;
    let name = &subscription.profile.name;
    let now = context.clock.now();

    if progress.stage == ScanStage::Listed {
        // The clock may have been set back since the lists ended.
        let due = store.list_due_cursors(site, name, progress.reached.min(now), 1).await?;
        if due.is_empty() {
            store.save_replay_progress(site, name, number, None).await?;
            tracing::debug!(%site, subscriber = %name, "a replay has ended");
        }
        return Ok(());
    }

    let due = store.list_due_cursors(site, name, now, MAX_DUE_DURING_REPLAY).await?;
    if due.len() < MAX_DUE_DURING_REPLAY as usize {
        let (conversations, next) = scan_next_page(context, site, from, progress).await?;
        let own = conversations.iter().filter(|one| one.site == *site);
        let rewinds = own.map(|one| (subscription.cursor_key(one.id), from));
        // After a slow scan, the search for newly due rows would have passed `now`.
        store.rewind_cursors(rewinds.collect(), context.clock.now()).await?;
        store.save_replay_progress(site, name, number, Some(next)).await?;
    }
    Ok(())
}

async fn keep_reporting_health(deps: &StreamDeps, updates: SiteUpdates) {
    let context = &deps.context;
    let interval = context.settings.check_interval();
    let mut failures = FailureStreak::default();
    let mut previous_check = context.clock.now() - interval.into();
    loop {
        let site = updates.borrow().clone();
        let now = context.clock.now();
        let report = report_site_health(deps, &site, previous_check.min(now));
        if let Err(error) = WorkCause::Periodic.apply_to(report).await {
            sleep(failures.record_failure("check", &error)).await;
            continue;
        }

        failures.reset();
        previous_check = now;
        sleep(with_jitter(interval)).await;
    }
}
