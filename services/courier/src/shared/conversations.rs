//! Reads and changes conversations for every channel, email included. Each change is safe to
//! repeat.

use super::files::StoredFiles;
use crate::CourierContext;
use crate::shared::event_pages::read_events;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    Activity, Command, CommandEnvelope, CommandOutcome, CompanyFacts, ConversationSummary,
    DeliveryReport, EventBody, LinkedSummaries, ReceivedMessage, StartRequest,
};
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::addresses::CustomerAddress;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ClientMsgId, ConversationId, QueueId, Seq, SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::WriteAttempt;
use frontdesk_core::principal::{Origin, Principal, ReadableQueues, UserRole};
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_desk_core::sites::configuration::AttachmentState::{Sending, Sent, Uploaded};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_rpc::ApiError;
use sha2::{Digest as _, Sha256};
use std::sync::Arc;

/// 32 hexadecimal digits.
pub(crate) fn hash_fields(fields: &[&[u8]]) -> String {
    encode_hex(&Sha256::digest(fields.join(&b'\n'))[..16])
}

/// The ids of other systems may be too long for a client message id.
pub(crate) fn hashed_message_id(word: &str, fields: &[&[u8]]) -> ClientMsgId {
    ClientMsgId::derived(format_args!("{word}:{}", hash_fields(fields)))
}

pub(crate) fn visitor_origin(site: &SiteId, visitor: VisitorId, name: &str) -> Origin {
    let site = site.clone();
    let id = visitor.as_uuid();
    let name = name.into();
    Origin::Client(Principal {
        site,
        role: UserRole::Visitor,
        id,
        name,
        is_bot: false,
        queues: ReadableQueues::All,
    })
}

/// The way by which the first message of a conversation has come.
pub(crate) struct Arrival<'a> {
    pub(crate) channel: &'a str,
    /// That of the address or the channel. It comes before the site's routes.
    pub(crate) queue: Option<&'a QueueId>,
    pub(crate) language: &'a str,
}

impl Arrival<'_> {
    pub(crate) fn to_start_request(&self, site: &SiteConfig) -> StartRequest {
        let Self { channel, queue, language } = *self;
        // Few emails name their language, and an unknown one gets English texts.
        let has_english = site.languages.iter().any(|one| one.as_str() == "en");
        let of_site = site.languages.first().filter(|_| language.is_empty() && !has_english);
        let language = of_site.map_or(language, |first| first.as_str());
        StartRequest {
            language: language.into(),
            channel: Some(channel.into()),
            ..StartRequest::for_named_or_routed_queue(queue, &site.default_queue)
        }
    }
}

impl CourierContext {
    pub(crate) async fn find_summary(
        &self,
        conversation: ConversationId,
    ) -> Result<Option<ConversationSummary>, ApiError> {
        match self
            .sessions
            .read_conversation_summary(conversation, SystemRight::Delivery.into())
            .await
        {
            Err(ApiError::NotFound(_)) => Ok(None),
            result => result.map(Some),
        }
    }

    pub(crate) async fn load_linked(
        &self,
        summary: &ConversationSummary,
    ) -> Result<LinkedSummaries, ApiError> {
        let mut linked = LinkedSummaries::default();
        let mut next = (!summary.links().is_empty()).then_some(summary.id);
        while let Some(id) = next {
            linked.add_summary(id, self.find_summary(id).await?);
            next = linked.next_to_load();
        }
        Ok(linked)
    }

    pub(crate) async fn find_current_owner(
        &self,
        site: &SiteId,
        first_owner: VisitorId,
    ) -> Result<VisitorId, ApiError> {
        Ok(self.store.find_current_owner(site, first_owner).await?)
    }

    /// `address` is one that the visitor's record may not have yet.
    pub(crate) async fn find_company_facts(
        &self,
        site: &SiteConfig,
        visitor: VisitorId,
        address: Option<CustomerAddress>,
    ) -> Result<Option<Arc<CompanyFacts>>, ApiError> {
        let mut customer = CustomerFacts::nothing_about(visitor, self.clock.now());
        customer.addresses.extend(address);
        Ok(self.store.find_company_facts(site, &customer).await?)
    }

    /// `None` also if the conversation must not learn the name, because a forger may have begun it.
    async fn find_corrected_name(
        &self,
        visitor: &Principal,
        received: &ReceivedMessage,
    ) -> Result<Option<Arc<str>>, ApiError> {
        if !frontdesk_rpc::is_format_active(DataFormat::SECOND) {
            return Ok(None);
        }
        let id = VisitorId::from_uuid(visitor.id);
        let Some(record) = self.store.find_customer(&visitor.site, id).await? else {
            return Ok(None);
        };
        let Some(name) = record.corrected_name() else { return Ok(None) };

        let site = self.desk.find_site_config(&visitor.site).await?;
        let is_verified = received.start.is_some() && received.origin.sender_check.is_verified();
        let is_hidden = !is_verified && site.is_none_or(|site| site.may_hide_customer_names());
        Ok((!is_hidden).then(|| name.into()))
    }

    pub(crate) async fn is_blocked(&self, site: &SiteId, id: VisitorId) -> Result<bool, ApiError> {
        self.is_any_blocked(vec![WriteAttempt::of_visitor(site, id, None)]).await
    }

    pub(crate) async fn is_any_blocked(
        &self,
        attempts: Vec<WriteAttempt>,
    ) -> Result<bool, ApiError> {
        Ok(self.desk.are_visitors_blocked(attempts, self.clock.now()).await?.contains(&true))
    }

    pub(crate) async fn submit_command(
        &self,
        conversation: ConversationId,
        origin: Origin,
        command: Command,
    ) -> Result<CommandOutcome, ApiError> {
        self.sessions.submit_command(CommandEnvelope { conversation, origin, command }).await
    }

    /// Submits a message that names `files`. The sweep removes those of a rejected or repeated one.
    /// Returns false for a repeat.
    pub(crate) async fn append_message(
        &self,
        conversation: ConversationId,
        origin: Origin,
        mut command: Command,
        files: &StoredFiles,
    ) -> Result<bool, ApiError> {
        if let (Origin::Client(visitor), Command::ReceiveMessage(received)) =
            (&origin, &mut command)
        {
            received.customer_name = self.find_corrected_name(visitor, received).await?;
        }

        files.change_state(self, Uploaded, Sending).await?;
        let result = self.submit_command(conversation, origin, command).await;
        let state = match &result {
            Err(error) if error.is_retryable() => return Err(error.clone()),
            Err(ApiError::NotFound(_)) => {
                return Err(ApiError::unavailable("the visitor has signed in meanwhile"));
            }
            Err(_) => Uploaded,
            // This very call may have been repeated, so only the stored message tells.
            Ok(CommandOutcome::Sent { duplicate: true, seq, .. }) if !files.records.is_empty() => {
                let query = EventPageQuery::forwards(
                    conversation,
                    SystemRight::Delivery,
                    Seq::new(seq.get() - 1),
                    1,
                );
                match read_events(self, query).await?.0.pop().map(|event| event.body) {
                    Some(EventBody::Message { attachments, .. })
                        if attachments
                            .first()
                            .is_some_and(|file| file.id != files.records[0].id) =>
                    {
                        Uploaded
                    }
                    _ => Sent,
                }
            }
            Ok(_) => Sent,
        };

        if let Err(error) = files.change_state(self, Sending, state).await {
            tracing::debug!(%conversation, %error, "failed to change a file's state, leaving it");
        }
        Ok(!matches!(result?, CommandOutcome::Sent { duplicate: true, .. }))
    }
}

pub(crate) async fn record_activity(
    context: &CourierContext,
    conversation: ConversationId,
    activity: Activity,
) -> Result<(), ApiError> {
    submit_unless_erased(context, conversation, Command::RecordActivity(Box::new(activity))).await
}

pub(crate) async fn report_delivery(
    context: &CourierContext,
    conversation: ConversationId,
    report: DeliveryReport,
) -> Result<(), ApiError> {
    submit_unless_erased(context, conversation, Command::RecordDelivery(Box::new(report))).await
}

pub(crate) async fn submit_unless_erased(
    context: &CourierContext,
    conversation: ConversationId,
    command: Command,
) -> Result<(), ApiError> {
    match context.submit_command(conversation, Origin::System, command).await {
        Err(error) if error.is_retryable() => Err(error),
        // An erased conversation accepts no more events.
        Ok(_) | Err(_) => Ok(()),
    }
}
