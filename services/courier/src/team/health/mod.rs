//! Watches the health of all sites: counts what is broken, and tells the administrators once, also
//! of what will expire. It remembers the push and the email separately, because either of them may
//! be the broken part.

pub(crate) mod store;

use crate::CourierContext;
use crate::channels::email::outgoing::OutgoingEmailService;
use crate::follow::{CourierJob, FailureStreak};
use crate::integrations::webhooks::WebhookService;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_core::team::health::HealthEntry;
use frontdesk_desk_rpc::staff_pushes::{StaffAlert, StaffPushes};
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::{WorkCause, metric_catalog};
use std::collections::HashMap;
use std::sync::Arc;
use store::NoticeMedium;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

const HEALTH_PAGE: &str = "#/settings/health";
/// A warning of an expiry begins days ahead, so it can wait for an hour.
const ROUNDS_PER_EXPIRY_CHECK: u64 = 60;

pub(crate) struct HealthMonitor {
    pub(crate) context: CourierContext,
    pub(crate) webhooks: Arc<WebhookService>,
    pub(crate) pushes: Arc<dyn StaffPushes>,
    pub(crate) outgoing_email: Arc<OutgoingEmailService>,
}

#[async_impl]
impl CourierJob for HealthMonitor {
    async fn run_singleton(&self, stop: CancellationToken) {
        publish_broken_counts(&[]);
        stop.run_until_cancelled(self.keep_checking()).await;
        // Another courier counts from now on.
        publish_broken_counts(&[]);
    }
}

impl HealthMonitor {
    fn check_interval(&self) -> Millis {
        Millis::from_secs(self.context.settings.health_check_secs)
    }

    async fn keep_checking(&self) {
        let mut failures = FailureStreak::default();
        for round in 1..u64::MAX {
            // After a start or a jump of the clock, overdue work gets this pause to catch up.
            let judged_at = self.context.clock.now();
            tokio::time::sleep(self.check_interval().to_duration()).await;
            match WorkCause::Periodic.apply_to(self.check_all_sites(round, judged_at)).await {
                Ok(()) => failures.reset(),
                Err(error) => tokio::time::sleep(failures.record_failure("health", &error)).await,
            }
        }
    }

    /// Leaves out the sellers' sites that have no trouble, because there may be thousands.
    async fn list_watched_sites(&self, round: u64) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        let CourierContext { desk, store, .. } = &self.context;
        let mut sites = desk.list_site_configs().await?;
        sites.retain(|site| !site.belongs_to_seller());

        let mut further = store.list_marked_site_ids(&SiteMark::Own).await?;
        further.extend(store.list_sites_to_check().await?);
        further.extend(
            store.list_troubled_health().await?.into_iter().filter_map(|one| one.subject.site),
        );
        if round.is_multiple_of(ROUNDS_PER_EXPIRY_CHECK) {
            further.extend(store.list_marked_site_ids(&SiteMark::Expiry).await?);
        }

        for site in &sites {
            further.remove(&site.id);
        }
        for id in &further {
            sites.extend(desk.find_site_config(id).await?);
        }
        Ok(sites)
    }

    /// A failure in one site does not stop the others. Returns the first error.
    async fn check_all_sites(&self, round: u64, judged_at: Timestamp) -> Result<(), ApiError> {
        let sites = self.list_watched_sites(round).await?;
        let mut result = Ok(());
        for site in &sites {
            result = result.and(self.webhooks.report_webhook_health(site).await);
            self.report_expiring_settings(site).await;
        }

        let mut problems = self.prune_entries(&sites, judged_at).await?;
        problems.retain(HealthEntry::needs_attention);
        publish_broken_counts(&problems);

        problems.retain(|entry| entry.since + self.check_interval() <= self.context.clock.now());
        for site in &sites {
            result = result.and(self.notify_administrators(site, &problems).await);
        }
        result
    }

    async fn report_expiring_settings(&self, site: &SiteConfig) {
        let now = self.context.clock.now();
        for (subject, expiry) in site.list_expiries() {
            let coming = (now < expiry.at).then_some(expiry);
            self.context.store.report_validity(&subject, coming, now).await;
        }
    }

    /// Removes the entries that have ended or whose subject is gone, and returns the others.
    async fn prune_entries(
        &self,
        sites: &[Arc<SiteConfig>],
        judged_at: Timestamp,
    ) -> StoreResult<Vec<HealthEntry>> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let sites: HashMap<_, _> = sites.iter().map(|site| (&site.id, site)).collect();

        let mut current = Vec::new();
        for entry in store.list_health_of_sites(sites.keys().copied()).await? {
            let is_in_use = entry.subject.site.as_ref().is_none_or(|id| {
                sites.get(id).is_some_and(|site| site.has_health_subject(&entry.subject))
            });
            if is_in_use && let Some(entry) = entry.clone().into_current(judged_at) {
                current.push(entry);
            } else if entry.reported_at + self.check_interval() <= now {
                // A younger entry may belong to a channel that `sites` does not have yet.
                store.remove_health_entry(&entry.subject).await?;
            }
        }
        Ok(current)
    }

    async fn notify_administrators(
        &self,
        site: &SiteConfig,
        problems: &[HealthEntry],
    ) -> Result<(), ApiError> {
        let store = &self.context.store;
        let now = self.context.clock.now();
        let concerns_site = |entry: &&HealthEntry| site.has_health_subject(&entry.subject);
        let problems = Vec::from_iter(problems.iter().filter(concerns_site).cloned());

        for medium in [NoticeMedium::Push, NoticeMedium::Email] {
            let due = store.select_due_notices(&site.id, medium, &problems, now).await?;
            if !due.is_empty() && self.send_notice(site, medium, &due).await? {
                store.record_notices(&site.id, medium, &due, now).await?;
                log_notice(site, medium, &due);
            }
        }
        Ok(())
    }

    /// Returns whether the notice is done. Otherwise the next check tries again.
    async fn send_notice(
        &self,
        site: &SiteConfig,
        medium: NoticeMedium,
        entries: &[HealthEntry],
    ) -> Result<bool, ApiError> {
        let mut administrators = self.context.desk.list_site_accounts(&site.id).await?;
        administrators.retain(is_active_administrator);

        let mut is_done = false;
        for account in &administrators {
            is_done |= match medium {
                NoticeMedium::Push => {
                    let alert = build_health_alert(site);
                    self.pushes.push_staff_alert(&site.id, account.id, alert).await.is_ok()
                }
                NoticeMedium::Email => {
                    let email = &self.outgoing_email;
                    email.email_health_notice(site, &account.email, entries, HEALTH_PAGE).await
                }
            };
        }
        Ok(is_done)
    }
}

fn log_notice(site: &SiteConfig, medium: NoticeMedium, entries: &[HealthEntry]) {
    let titles = Vec::from_iter(entries.iter().map(|entry| entry.subject.title()));
    let medium: &str = medium.into();
    tracing::info!(site = %site.id, ?titles, medium, "Health has problems, telling the administrators");
}

fn is_active_administrator(account: &AgentAccount) -> bool {
    account.role == UserRole::Administrator && !account.disabled && !account.profile.bot
}

fn build_health_alert(site: &SiteConfig) -> StaffAlert {
    StaffAlert {
        topic: Uuid::nil().to_string(),
        occasion: "health".into(),
        href: HEALTH_PAGE.into(),
        name: site.title.clone(),
    }
}

fn publish_broken_counts(entries: &[HealthEntry]) {
    for &kind in metric_catalog::HEALTH_KIND.values {
        let broken = entries.iter().filter(|entry| entry.is_broken());
        let count = broken.filter(|entry| <&str>::from(entry.subject.kind) == kind).count();
        metric_catalog::HEALTH_BROKEN.with_labels([kind]).set(count as f64);
    }
}
