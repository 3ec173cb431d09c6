//! Webhooks: sends the events of conversations to the receivers that a site has configured, and
//! to those of the platform, which get the events of all sites. A platform's webhook has its cursors in
//! each site, so one seller's backlog holds up no other.

mod before_send;
mod mailchimp;
mod receiver;
mod subscriber;
#[cfg(test)]
mod tests;
mod unread_replies;

use crate::cursors::records::SkipExtent;
use crate::customers::customer_cards::fetch_card;
use crate::follow::{CourierJob, Subscriber};
use crate::knowledge::actions::links::answer_action_link;
use crate::knowledge::actions::mcp::McpServer;
use crate::shared::signed_requests::{DeliveryError, WebhookRequest, WebhookSender};
use crate::{CourierContext, CourierStartError};
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::ids::{ConversationId, SiteId, WebhookId};
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::customers::customer_cards::CustomerCardIdentity;
use frontdesk_desk_core::integrations::webhooks::{WebhookConfig, WebhookFormat};
use frontdesk_desk_core::knowledge::actions::{ActionConfig, ActionForm, ActionPage};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::HealthSubject;
use frontdesk_desk_rpc::webhooks::{WebhookBacklog, Webhooks};
use frontdesk_macros::async_impl;
use frontdesk_proto::convert::{duration_to_proto, problem_to_cause};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use futures::{StreamExt as _, TryStreamExt as _, future, stream};
use mailchimp::MailchimpAudience;
use parking_lot::Mutex;
use receiver::WebhookReceiver;
use std::sync::Arc;
use subscriber::{WebhookSubscriber, subscriber_name};
use tokio::time::Instant;

const SITES_RESUMED_AT_ONCE: usize = 4;

pub(crate) struct WebhookService {
    context: CourierContext,
    pub(crate) sender: Arc<WebhookSender>,
    /// Those of the platform's newest settings.
    platform_receivers: Mutex<Vec<Arc<WebhookReceiver>>>,
}

impl WebhookService {
    pub(crate) fn new(context: &CourierContext) -> Result<Self, CourierStartError> {
        let client = context.settings.build_outbound_client()?;
        let sender = WebhookSender::new(client, (*context.store).clone(), context.clock.clone());
        Ok(Self {
            context: context.clone(),
            sender: Arc::new(sender),
            platform_receivers: Mutex::default(),
        })
    }

    fn create_receivers(&self, owner: &SiteConfig) -> Vec<Arc<WebhookReceiver>> {
        let webhooks = owner.webhooks.iter().filter(|webhook| webhook.format.gets_events());
        let sender = &self.sender;
        webhooks
            .map(|one| WebhookReceiver::new(owner.id.clone(), one.clone(), sender.clone()).into())
            .collect()
    }

    fn subscribe_receivers(&self, receivers: &[Arc<WebhookReceiver>]) -> Vec<Arc<dyn Subscriber>> {
        let subscribe = |receiver: &Arc<WebhookReceiver>| {
            let subscriber = WebhookSubscriber::new(receiver.clone(), self.context.clone())?;
            Some(Arc::new(subscriber) as Arc<dyn Subscriber>)
        };
        receivers.iter().filter_map(subscribe).collect()
    }

    /// The sites in which a webhook may have failed cursors, the oldest failure first.
    async fn list_failing_sites(
        &self,
        owner: &SiteId,
        name: &str,
    ) -> Result<Vec<SiteId>, ApiError> {
        if !owner.is_platform() {
            return Ok(vec![owner.clone()]);
        }
        Ok(self.context.store.list_sites_with_failures(name).await?)
    }

    async fn find_oldest_problem(
        &self,
        owner: &SiteId,
        name: &str,
    ) -> Result<Option<Problem>, ApiError> {
        let sites = self.list_failing_sites(owner, name).await?;
        let Some(site) = sites.first() else { return Ok(None) };
        let failing = self.context.cursors.list_failing(site, name, 1).await?;
        Ok(failing.first().and_then(|cursor| cursor.last_problem()))
    }

    /// Returns the number of conversations.
    async fn resume_failed(
        &self,
        owner: &SiteId,
        webhook: &WebhookId,
        skip: SkipExtent,
    ) -> Result<u64, ApiError> {
        let name = &subscriber_name(owner, webhook);
        let sites = self.list_failing_sites(owner, name).await?;
        let resume =
            |site: SiteId| async move { self.context.cursors.skip(&site, name, None, skip).await };
        let counts = stream::iter(sites).map(resume).buffer_unordered(SITES_RESUMED_AT_ONCE);
        counts.try_fold(0, |sum, count| future::ok(sum + count)).await
    }

    /// Judges by the cursors, so a delivery costs no report, and a success hides no stuck event.
    pub(crate) async fn report_webhook_health(&self, site: &SiteConfig) -> Result<(), ApiError> {
        let CourierContext { store, clock, .. } = &self.context;
        for webhook in site.webhooks.iter().filter(|webhook| webhook.format.gets_events()) {
            let name = subscriber_name(&site.id, &webhook.id);
            let failure = self.find_oldest_problem(&site.id, &name).await?;

            let subject =
                HealthSubject::of_site(&site.id, HealthKind::Webhook, webhook.id.as_str());
            store.report_attempt(&subject, failure.map(|problem| problem.text), clock.now()).await;
        }
        Ok(())
    }

    async fn fetch_and_report_card(
        &self,
        site: &SiteId,
        card: &WebhookConfig,
        customer: &CustomerCardIdentity,
        language: &str,
    ) -> Result<v1::CustomerCard, DeliveryError> {
        let loaded = fetch_card(&self.sender, site, card, customer, language).await;

        // The shop is not asked about an unverified customer.
        if !loaded.as_ref().is_ok_and(|loaded| loaded.unverified) {
            let subject = HealthSubject::of_site(site, HealthKind::Card, card.id.as_str());
            let failure = loaded.as_ref().err().map(ToString::to_string);
            self.context.store.report_attempt(&subject, failure, self.sender.now()).await;
        }
        loaded
    }

    async fn ask_and_report_before_send(
        &self,
        site: &SiteId,
        webhook: &WebhookConfig,
        message: &v1::BeforeSendRequest,
    ) -> Result<v1::BeforeSendAnswer, DeliveryError> {
        let answer = before_send::fetch_answer(&self.sender, site, webhook, message).await;

        let subject = HealthSubject::of_site(site, HealthKind::BeforeSend, webhook.id.as_str());
        let failure = answer.as_ref().err().map(ToString::to_string);
        self.context.store.report_attempt(&subject, failure, self.sender.now()).await;
        answer
    }

    async fn read_backlog(&self, site: &SiteId, name: &str) -> Result<WebhookBacklog, ApiError> {
        let context = &self.context;
        let counts = if site.is_platform() {
            context.store.count_cursors_of_all_sites(name, context.clock.now()).await?
        } else {
            context.cursors.count(site, name).await?
        };
        Ok(WebhookBacklog {
            pending: counts.pending,
            failing: counts.failing,
            stuck: counts.stuck,
            failing_since: counts.oldest_failure,
            last_error: self.find_oldest_problem(site, name).await?,
        })
    }
}

impl CourierJob for WebhookService {
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        self.subscribe_receivers(&self.create_receivers(site))
    }

    fn subscribers_of_platform(&self, platform: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let mut receivers = self.platform_receivers.lock();
        let wanted = platform.webhooks.iter().filter(|webhook| webhook.format.gets_events());
        if !receivers.iter().map(|receiver| &receiver.webhook).eq(wanted) {
            *receivers = self.create_receivers(platform);
        }
        self.subscribe_receivers(&receivers)
    }
}

#[async_impl]
impl Webhooks for WebhookService {
    async fn read_webhook_backlogs(
        &self,
        site: &SiteId,
        webhooks: Vec<WebhookId>,
    ) -> Result<Vec<WebhookBacklog>, ApiError> {
        let mut backlogs = Vec::new();
        for webhook in &webhooks {
            backlogs.push(self.read_backlog(site, &subscriber_name(site, webhook)).await?);
        }
        Ok(backlogs)
    }

    async fn send_test_webhook(
        &self,
        site: &SiteId,
        webhook: WebhookConfig,
    ) -> Result<v1::TestWebhookResponse, ApiError> {
        let context = &self.context;
        let sender = &*self.sender;
        let webhook = &webhook;
        let started_at = Instant::now();
        let result = match webhook.format {
            WebhookFormat::Events => {
                let receiver =
                    WebhookReceiver::new(site.clone(), webhook.clone(), self.sender.clone());
                receiver.send_by_themselves(vec![WebhookRequest::test(site, sender.now())]).await
            }
            WebhookFormat::Card | WebhookFormat::Shopify => {
                let email = Some("nobody@example.com".into());
                let customer = CustomerCardIdentity { email, ..CustomerCardIdentity::default() };
                self.fetch_and_report_card(site, webhook, &customer, "en").await.map(drop)
            }
            WebhookFormat::BeforeSend => {
                let message = before_send::build_test_request(site);
                self.ask_and_report_before_send(site, webhook, &message).await.map(drop)
            }
            WebhookFormat::Mailchimp => {
                MailchimpAudience { context, sender, site, webhook }.check_access().await
            }
            WebhookFormat::Mcp => {
                McpServer { context, sender, site, webhook }.list_tools().await.map(drop)
            }
        };

        let problem = result.err().map(DeliveryError::into_problem);
        Ok(v1::TestWebhookResponse {
            error_cause: problem.as_ref().and_then(problem_to_cause),
            error: problem.map(|problem| problem.text).unwrap_or_default(),
            duration: Some(duration_to_proto(started_at.elapsed())),
        })
    }

    async fn list_mcp_tools(
        &self,
        site: &SiteId,
        server: WebhookConfig,
        actions: Vec<ActionConfig>,
    ) -> Result<v1::ListMcpToolsResponse, ApiError> {
        let server =
            McpServer { context: &self.context, sender: &self.sender, site, webhook: &server };
        let reviewed = server.review_tools(&actions).await;
        reviewed.map_err(|error| ApiError::Conflict(error.into_problem().into()))
    }

    async fn load_card(
        &self,
        site: &SiteId,
        card: WebhookConfig,
        customer: CustomerCardIdentity,
        language: String,
    ) -> Result<v1::CustomerCard, ApiError> {
        let loaded = self.fetch_and_report_card(site, &card, &customer, &language).await;
        Ok(loaded.map_err(DeliveryError::into_problem).unwrap_or_else(|problem| v1::CustomerCard {
            error_cause: problem_to_cause(&problem),
            error: problem.text,
            ..Default::default()
        }))
    }

    async fn ask_before_send(
        &self,
        site: &SiteId,
        webhook: WebhookConfig,
        request: v1::BeforeSendRequest,
    ) -> Result<Option<v1::BeforeSendAnswer>, ApiError> {
        Ok(self.ask_and_report_before_send(site, &webhook, &request).await.ok())
    }

    async fn use_action_link(
        &self,
        conversation: ConversationId,
        secret: String,
        form: Option<ActionForm>,
    ) -> Result<ActionPage, ApiError> {
        answer_action_link(&self.context, conversation, &secret, form).await
    }

    async fn retry_webhook(&self, site: &SiteId, webhook: WebhookId) -> Result<u64, ApiError> {
        self.resume_failed(site, &webhook, SkipExtent::NoEvent).await
    }

    async fn replay_webhook(
        &self,
        site: &SiteId,
        webhook: WebhookId,
        from: Timestamp,
    ) -> Result<(), ApiError> {
        let name = subscriber_name(site, &webhook);
        if site.is_platform() {
            return self.context.cursors.replay_in_all_sites(&name, from).await;
        }
        self.context.cursors.replay_from(site, &name, from).await
    }

    async fn skip_webhook_events(
        &self,
        site: &SiteId,
        webhook: WebhookId,
        all_events: bool,
    ) -> Result<u64, ApiError> {
        let extent = if all_events { SkipExtent::AllEvents } else { SkipExtent::NextEvent };
        self.resume_failed(site, &webhook, extent).await
    }
}
