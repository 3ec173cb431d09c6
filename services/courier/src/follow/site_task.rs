//! The work that only the owner of a site does: it runs the site's jobs, removes the subscriptions
//! that its settings no longer have, finds the conversations for replays, and reports to Health.
//!
//! The last two wait until the follower finds that the site needs a check. Only the operator's own sites
//! are checked regularly, so that Health also shows when no courier runs at all.

use super::call::PAUSE_WHILE_SUSPENDED;
use super::pauses::{FailureStreak, with_jitter};
use super::scans::{CONVERSATIONS_PER_PAGE, scan_next_page};
use super::site_catalog::FollowedSite;
use super::site_health::report_site_health;
use super::stream_link::StreamDeps;
use super::subscription::Subscription;
use crate::cursors::records::{ScanStage, UnfinishedReplay};
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};

/// A replay lists further conversations only while fewer are due, so that new events never wait
/// behind a million old ones.
const MAX_DUE_DURING_REPLAY: u32 = 3 * CONVERSATIONS_PER_PAGE;
/// Limits a replay to 2,000 conversations a second, so that it does not delay messages.
const PAUSE_BETWEEN_PAGES: Duration = Duration::from_millis(100);

const SAVE_TIME_OF_OTHERS: Duration = Duration::from_secs(3);

type SiteUpdates = watch::Receiver<Arc<FollowedSite>>;

/// Returns when the site is deleted.
pub(super) async fn run_site(deps: StreamDeps, id: SiteId) {
    let Some(updates) = deps.sites.watch_site(&id) else { return };
    let config = watch::Sender::new(updates.borrow().config.clone());
    let check_due = updates.borrow().check_due.clone();
    let (replay_due, health_due) = (Notify::new(), Notify::new());
    let jobs = &deps.sites.jobs;
    let site_work = join_all(jobs.iter().map(|job| job.run_for_site(&id)));
    let config_work = join_all(jobs.iter().map(|job| job.follow_site_config(config.subscribe())));

    let endless_work = async {
        tokio::join!(
            site_work,
            config_work,
            keep_removing_subscriptions(&deps, updates.clone()),
            resume_after_suspensions(&deps, updates.clone()),
            pass_on_checks(&check_due, [&replay_due, &health_due]),
            keep_replaying(&deps, &id, &replay_due),
            keep_reporting_health(&deps, updates.clone(), &health_due),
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

async fn pass_on_checks(check_due: &Notify, listeners: [&Notify; 2]) {
    loop {
        check_due.notified().await;
        listeners.iter().for_each(|listener| listener.notify_one());
    }
}

/// The task cannot know whether the change that has woken its site was the end of a suspension, so it
/// also looks at its start.
async fn resume_after_suspensions(deps: &StreamDeps, mut updates: SiteUpdates) {
    let context = &deps.context;
    let mut failures = FailureStreak::default();
    let mut handled = None;
    loop {
        let site = updates.borrow_and_update().config.clone();
        if let Some(resumed_at) = site.terms.resumed_at
            && handled != Some(resumed_at)
            && context.clock.now().since(resumed_at) < Millis::from(PAUSE_WHILE_SUSPENDED * 2)
        {
            // Every courier must have stored the calls that it has put off.
            sleep(SAVE_TIME_OF_OTHERS).await;
            let now = context.clock.now();
            let latest = resumed_at + Millis::from(PAUSE_WHILE_SUSPENDED * 2);
            if let Err(error) = context.store.make_timers_due(&site.id, now, latest).await {
                sleep(failures.record_failure("resume", &error.into())).await;
                continue;
            }
            handled = Some(resumed_at);
        }

        if updates.changed().await.is_err() {
            return;
        }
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
    let versions = store.find_site_versions(&[id.clone(), SiteId::platform()].into()).await?;
    let version_sum = site.version + site.platform_version;
    if versions.iter().map(|(_, version)| version).sum::<u64>() != version_sum {
        return Ok(());
    }

    for subscription in former {
        for job in &deps.sites.jobs {
            job.finish_subscriber(id, &subscription.name).await?;
        }
        store.remove_subscription(id, &subscription.name, version_sum).await?;
    }
    Ok(())
}

async fn keep_replaying(deps: &StreamDeps, id: &SiteId, check_due: &Notify) {
    let mut failures = FailureStreak::default();
    loop {
        let pause = match WorkCause::Periodic.apply_to(advance_replays(deps, id)).await {
            Ok(true) => {
                failures.reset();
                PAUSE_BETWEEN_PAGES
            }
            Ok(false) => {
                failures.reset();
                Duration::MAX
            }
            Err(error) => failures.record_failure("replay", &error),
        };
        // The pause may end early.
        let _ = timeout(pause, check_due.notified()).await;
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

async fn keep_reporting_health(deps: &StreamDeps, updates: SiteUpdates, check_due: &Notify) {
    let context = &deps.context;
    let interval = context.settings.check_interval();
    let mut failures = FailureStreak::default();
    let mut previous_check = context.clock.now() - interval.into();
    let mut is_regular = !updates.borrow().config.is_further_site;
    loop {
        if !is_regular {
            check_due.notified().await;
            previous_check = context.clock.now() - interval.into();
        }
        let site = updates.borrow().clone();
        let now = context.clock.now();
        let report = report_site_health(deps, &site, previous_check.min(now));
        match WorkCause::Periodic.apply_to(report).await {
            Ok(has_trouble) => is_regular = has_trouble || !site.config.is_further_site,
            Err(error) => {
                is_regular = true;
                sleep(failures.record_failure("check", &error)).await;
                continue;
            }
        }

        failures.reset();
        previous_check = now;
        sleep(with_jitter(interval)).await;
    }
}
