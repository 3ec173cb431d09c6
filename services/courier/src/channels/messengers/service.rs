//! Keeps the channels of the sites that this courier owns, and answers the calls about them.

use super::channel::{Channel, UNREADABLE_SECRETS, subscriber_name};
use super::incoming::count_item;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, FailureStreak, NextCall, Pace, Subscriber,
    SubscriberProfile, SubscriberStart, WorkPlace,
};
use frontdesk_conversation::{Event, EventBody, StaffOpening};
use frontdesk_core::{problem, rejection};

use super::removed::fail_waiting_answers;
use super::{ChannelTemplate, HookAnswer, HookRejection, HookRequest, TextLimit, links, settings};
use crate::{CourierContext, CourierStartError};
use frontdesk_core::addresses::EMAIL_CHANNEL;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_desk_core::channels::messengers::ChannelConfig;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::channels::{ChannelProblem, ChannelValues, Channels};
use frontdesk_macros::async_impl;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::{OutboundClient, OutboundPurpose};
use futures::future::{join_all, join3, try_join_all};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::watch;

/// The longest SMS takes 15 KB in a form.
const MAX_UNSIGNED_BYTES: usize = 32 * 1024;

#[derive(Clone)]
pub(crate) struct ChannelEngine {
    context: CourierContext,
    client: OutboundClient,
    sites: Arc<Mutex<HashMap<SiteId, Arc<SiteChannels>>>>,
}

#[derive(Default)]
struct SiteChannels {
    /// Counts the changes of the site.
    changes: watch::Sender<u64>,
    /// With the number of changes at which they were read.
    loaded: tokio::sync::Mutex<(Option<u64>, Vec<Arc<Channel>>)>,
}

impl ChannelEngine {
    pub(crate) fn new(context: &CourierContext) -> Result<Self, CourierStartError> {
        let client = context.settings.build_outbound_client()?;
        Ok(Self { context: context.clone(), client, sites: Arc::default() })
    }

    fn site_channels(&self, site: &SiteId) -> Arc<SiteChannels> {
        self.sites.lock().entry(site.clone()).or_default().clone()
    }

    fn note_change(&self, site: &SiteId) {
        self.site_channels(site).changes.send_modify(|count| *count += 1);
    }

    /// Reads the database itself, because a cached site may lack a secret that was just saved.
    async fn load_channels(&self, site: &SiteId) -> Result<Vec<Arc<Channel>>, ApiError> {
        let channels = self.site_channels(site);
        let mut loaded = channels.loaded.lock().await;
        let changes = Some(*channels.changes.borrow());
        if loaded.0 != changes {
            let found = self.context.store.find_site(site).await?;
            let site = Arc::new(found.ok_or_else(|| ApiError::NotFound("channel".into()))?.value);
            let build = |config: &ChannelConfig| {
                let previous = loaded.1.iter().find(|old| old.config.name == config.name);
                Some(Arc::new(Channel {
                    context: self.context.clone(),
                    client: self.client.for_site(&site.id, OutboundPurpose::Channels),
                    site: site.clone(),
                    config: config.clone(),
                    adapter: settings::find_adapter(&config.kind)?,
                    values: settings::decrypt_channel_values(&self.context.store, &site.id, config)
                        .unwrap_or_default(),
                    memory: previous.map(|old| old.memory.clone()).unwrap_or_default(),
                }))
            };
            *loaded = (changes, site.channels.iter().filter_map(build).collect());
        }
        Ok(loaded.1.clone())
    }

    pub(super) async fn find_channel(
        &self,
        site: &SiteId,
        name: &str,
    ) -> Result<Arc<Channel>, ApiError> {
        let mut channels = self.load_channels(site).await?.into_iter();
        channels
            .find(|one| one.config.name == name)
            .ok_or_else(|| ApiError::NotFound("channel".into()))
    }

    async fn run_timers(&self, site: &SiteId) {
        let mut failures = FailureStreak::default();
        let channels = loop {
            match self.load_channels(site).await {
                Ok(channels) => break channels,
                Err(error) => tokio::time::sleep(failures.record_failure("channels", &error)).await,
            }
        };
        let timers = channels.iter().map(|one| {
            join3(one.keep_checking(), one.keep_pulling(), one.keep_releasing_messages())
        });
        join_all(timers).await;
        std::future::pending().await
    }
}

#[async_impl]
impl CourierJob for ChannelEngine {
    /// Each channel has its own subscriber, so a slow platform delays no other.
    fn subscribers_of_site(&self, site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        self.note_change(&site.id);
        let subscribe = |config| Arc::new(ChannelSubscriber(self.clone(), config)) as _;
        site.channels.iter().cloned().map(subscribe).collect()
    }

    async fn finish_subscriber(&self, site: &SiteId, name: &str) -> Result<(), ApiError> {
        fail_waiting_answers(&self.context, site, name).await
    }

    async fn run_for_site(&self, site: &SiteId) {
        let mut changes = self.site_channels(site).changes.subscribe();
        loop {
            tokio::select! {
                _ = changes.changed() => {}
                () = self.run_timers(site) => {}
            }
        }
    }
}

#[async_impl]
impl Channels for ChannelEngine {
    async fn answer_hook(
        &self,
        site: &SiteId,
        name: &str,
        request: HookRequest,
    ) -> Result<HookAnswer, ApiError> {
        if let Some(code) = request.query.strip_prefix("file=").filter(|_| request.is_get) {
            // A messenger's links end with its channel. Email needs no channel.
            if name != EMAIL_CHANNEL {
                self.find_channel(site, name).await?;
            }
            let file = Some(links::open_file_link(&self.context, site, code)?);
            return Ok(HookAnswer { file, ..HookAnswer::default() });
        }

        let channel = self.find_channel(site, name).await?;
        if channel.values.is_empty() {
            return Err(ApiError::unavailable(UNREADABLE_SECRETS));
        } else if channel.adapter.parses_unsigned_body() && request.body.len() > MAX_UNSIGNED_BYTES
        {
            return Err(ApiError::InvalidArgument("the body is too large".into()));
        }

        match channel.adapter.receive(&channel.setup(), &request) {
            Ok(hook) => {
                let answer = HookAnswer { has_signed_items: !hook.items.is_empty(), ..hook.answer };
                channel.receive_items(hook.items, false).await.map(|()| answer)
            }
            Err(HookRejection::Malformed) => {
                Err(ApiError::InvalidArgument("the request is malformed".into()))
            }
            Err(HookRejection::BadSignature) => {
                count_item("forged");
                channel.note_wrong_signature().await?;
                Err(ApiError::Forbidden("the signature is missing or wrong".into()))
            }
        }
    }

    async fn list_channel_kinds(&self) -> Result<Vec<v1::ChannelKind>, ApiError> {
        Ok(settings::list_channel_kinds())
    }

    async fn change_channel_values(
        &self,
        site: &SiteId,
        config: ChannelConfig,
        values: ChannelValues,
    ) -> Result<Result<ChannelConfig, ChannelProblem>, ApiError> {
        if self.context.settings.url_for_links().is_none() {
            return Err(ApiError::InvalidState(rejection::NO_PUBLIC_URL.into()));
        }
        Ok(settings::change_values(&self.context, site, config, &values))
    }

    async fn list_channels(&self, site: &SiteId) -> Result<Vec<v1::SiteChannel>, ApiError> {
        let channels = self.load_channels(site).await?;
        try_join_all(channels.iter().map(|channel| channel.describe())).await
    }

    async fn test_channel(&self, site: &SiteId, name: &str) -> Result<v1::SiteChannel, ApiError> {
        self.note_change(site);
        let channel = self.find_channel(site, name).await?;
        channel.test_connection(false).await?;
        channel.describe().await
    }

    async fn forget_channel(&self, site: &SiteId, name: &str) -> Result<(), ApiError> {
        self.note_change(site);
        self.context.store.delete_channel_entries(site, name).await
    }

    async fn list_channel_templates(
        &self,
        site: &SiteId,
        name: &str,
    ) -> Result<Vec<ChannelTemplate>, ApiError> {
        let templates = self.find_channel(site, name).await?.list_templates().await;
        templates.map_err(|error| ApiError::Conflict(problem::other_server_failed(error).into()))
    }

    async fn write_first(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        customer_name: &str,
        opening: StaffOpening,
    ) -> Result<(), ApiError> {
        let name = opening.start.channel.as_deref().unwrap_or_default();
        let channel = self.find_channel(site, name).await?;
        channel.write_first(conversation, customer_name, opening).await
    }

    async fn read_reply_window(
        &self,
        site: &SiteId,
        name: &str,
        conversation: ConversationId,
        is_person: bool,
    ) -> Result<v1::ReplyWindow, ApiError> {
        let channel = self.find_channel(site, name).await?;
        let mut history = channel.read_latest_history(conversation).await?;
        channel.add_current_window(conversation, &mut history).await?;
        // A client of the chat can name any channel.
        if history.recipient().is_empty() {
            return Err(ApiError::NotFound("channel".into()));
        }

        let is_opted_out = !history.allows_reply_after_opt_out(is_person)
            && channel.is_opted_out(history.recipient()).await?;
        let room = history.reply_allowance(is_person);
        let limits = history.limits;
        let (TextLimit::Chars(length) | TextLimit::Bytes(length)) = limits.text;
        Ok(v1::ReplyWindow {
            channel: name.into(),
            closes_at: room.closes_at.map(timestamp_to_proto),
            messages_left: room.parts_left,
            max_text_length: length.try_into().unwrap_or(u32::MAX),
            counts_bytes: matches!(limits.text, TextLimit::Bytes(_)),
            counts_sms_segments: limits.counts_sms_segments,
            has_templates: limits.has_templates,
            is_opted_out,
        })
    }

    async fn create_customer_code(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<String, ApiError> {
        links::create_customer_code(&self.context, site, conversation).await
    }

    async fn use_customer_code(
        &self,
        site: &SiteId,
        code: &str,
        visitor: VisitorId,
    ) -> Result<(), ApiError> {
        links::use_customer_code(&self.context, site, code, visitor).await
    }
}

struct ChannelSubscriber(ChannelEngine, ChannelConfig);

#[async_impl]
impl Subscriber for ChannelSubscriber {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: subscriber_name(&self.1.name),
            kind: "channel",
            pace: Pace::OnChange,
            runs_in: WorkPlace::SiteOwner,
            start: SubscriberStart::At(self.1.created_at),
            max_concurrency: 16,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let Self(engine, ChannelConfig { name, .. }) = self;
        let brings_work = |event: &Event| match &event.body {
            EventBody::Message { delivery: Some(way), .. } => *way.channel == **name,
            EventBody::Message { origin: Some(origin), .. } => {
                *origin.channel == **name && !origin.late_files.is_empty()
            }
            _ => false,
        };
        if batch.summary.erased || !batch.events.iter().any(brings_work) {
            return BatchOutcome::done(batch);
        }

        let work =
            async { engine.find_channel(&batch.site.id, name).await?.handle_batch(batch).await };
        match work.await {
            Ok(NextCall::OnNewEvents) => BatchOutcome::done(batch),
            Ok(next) => BatchOutcome::new(batch.cursor, next),
            Err(error) => BatchOutcome::done_or_retried(batch, Err(error)),
        }
    }
}
