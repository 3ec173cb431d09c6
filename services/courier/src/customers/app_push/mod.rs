//! Pushes to the customers' phones through Apple's APNs and Google's FCM.
//!
//! An app is closed most of the time, so its user learns of a reply only from a push, and the number
//! on its icon changes only through one. A site with credentials therefore has one more subscriber.
//! It lets a reply wait for three seconds, and then asks whether the customer has read it. If not,
//! each of her devices gets an alert with her inbox's total as the badge. A reading, a removal or an
//! erasure sends only the new total, and only to devices whose last badge was another.
//!
//! For example, Ben answers Ada, and her phone and her tablet ring and show 1. She reads the answer on
//! the website, which becomes the event `CustomerRead`, and both get a silent 0. In a live chat, quick
//! reading leaves no event. Such a reply may still have been counted in the badge of another
//! conversation's push, so the badge is also checked when a reply turns out to be read.
//!
//! All of a site's pushes leave from the courier that owns the site. It can thus send one customer's
//! badges in order, and use one connection to Apple. Registrations pass through it too, so it can
//! remember who has no device, and their messages cost no statement.
//!
//! The cursor passes a reply only when every device has it, or cannot get it. A crash therefore
//! repeats a push and loses none, and the phone replaces the first with the repeat. A device's stored
//! badge is unknown while a push is under way, so a crash cannot make a wrong one look right.

mod apns;
mod fcm;
mod message;
mod sender;
mod site_state;
mod subscriber;
mod texts;

use crate::follow::{CourierJob, Subscriber};
use crate::{CourierContext, CourierStartError};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_desk_core::customers::app_push::{AppDevice, hash_device_token};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::app_pushes::AppPushes;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use futures::future::join_all;
use message::{AppAlert, AppPush};
use sender::AppPushSender;
use site_state::SitePushStates;
use std::sync::Arc;
use subscriber::AppPushSubscriber;

#[derive(Clone)]
pub(crate) struct AppPushJob {
    context: CourierContext,
    sender: Arc<AppPushSender>,
    sites: Arc<SitePushStates>,
}

impl AppPushJob {
    pub(crate) fn new(context: &CourierContext) -> Result<Self, CourierStartError> {
        let sender = Arc::new(AppPushSender::new(context)?);
        Ok(Self { context: context.clone(), sender, sites: Arc::default() })
    }

    async fn load_site(&self, site: &SiteId) -> Result<Arc<SiteConfig>, ApiError> {
        let config = self.context.desk.find_site_config(site).await?;
        config.ok_or_else(|| ApiError::NotFound("site".into()))
    }
}

#[async_impl]
impl CourierJob for AppPushJob {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let Some(starts_at) = site.app_push.connected_since() else { return Vec::new() };
        let Self { context, sender, sites } = self.clone();
        vec![Arc::new(AppPushSubscriber::new(context, sender, sites, starts_at))]
    }

    fn subscribers_of_platform(&self, platform: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let Some(starts_at) = platform.app_push.connected_since() else { return Vec::new() };
        let Self { context, sender, sites } = self.clone();
        let subscriber = AppPushSubscriber::new(context, sender, sites, starts_at);
        vec![Arc::new(subscriber.for_buyers_of(platform.clone()))]
    }

    async fn run_for_site(&self, site: &SiteId) {
        let _ownership = self.sites.begin_ownership(site);
        std::future::pending::<()>().await;
    }
}

#[async_impl]
impl AppPushes for AppPushJob {
    async fn register_device(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        device: AppDevice,
    ) -> Result<(), ApiError> {
        let _change = self.sites.begin_device_change(site, visitor);
        Ok(self.context.store.put_device(site, visitor, &device, self.context.clock.now()).await?)
    }

    async fn unregister_device(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        token: &str,
    ) -> Result<(), ApiError> {
        let now = self.context.clock.now();
        Ok(self.context.store.sign_out_device(site, visitor, hash_device_token(token), now).await?)
    }

    async fn move_devices(
        &self,
        site: &SiteId,
        anonymous: VisitorId,
        customer: VisitorId,
    ) -> Result<(), ApiError> {
        let _change = self.sites.begin_device_change(site, customer);
        Ok(self.context.store.move_devices(site, anonymous, customer).await?)
    }

    async fn clear_badges(&self, site: &SiteId, devices: Vec<AppDevice>) -> Result<(), ApiError> {
        let config = self.load_site(site).await?;
        let connections = &self.sites.state_of(site).connections;
        let push = AppPush { badge: Some(0), alert: None };

        let reachable = devices.iter().filter(|device| config.app_push.reaches(device.platform));
        join_all(
            reachable.map(|device| self.sender.send_push(&config, connections, device, &push)),
        )
        .await;
        Ok(())
    }

    async fn send_test_app_push(
        &self,
        site: &SiteId,
        device: AppDevice,
    ) -> Result<Option<String>, ApiError> {
        let config = self.load_site(site).await?;
        let connections = &self.sites.state_of(site).connections;
        let push = AppPush { badge: None, alert: Some(AppAlert::without_text(&config)) };

        let result = self.sender.send_push(&config, connections, &device, &push).await;
        Ok(result.err().map(|failure| failure.reason))
    }
}
