//! Starts a conversation with a phone number, and leads the customer's reply into it. A phone shows
//! one chat, so a first message must not take the replies away from an unresolved conversation.

use super::PartContent;
use super::channel::Channel;
use super::outgoing::choose_template;
use super::store::SenderThread;
use crate::shared::conversations::visitor_origin;
use frontdesk_conversation::{Command, ConversationPhase, MessageSource, StaffOpening};
use frontdesk_core::ids::{ConversationId, VisitorId};
use frontdesk_core::limits::Resource;
use frontdesk_core::{problem, rejection};
use frontdesk_desk_core::channels::messengers::{
    CHANNEL_PATIENCE, comparable_address, parse_phone_number,
};
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_rpc::ApiError;

fn conflict_with(conversation: ConversationId) -> ApiError {
    ApiError::Conflict(problem::recipient_has_conversation(conversation).into())
}

impl Channel {
    pub(super) async fn write_first(
        &self,
        conversation: ConversationId,
        customer_name: &str,
        mut opening: StaffOpening,
    ) -> Result<(), ApiError> {
        let context = &self.context;
        let site = &self.site.id;
        let typed = opening.recipient.take().unwrap_or_default();
        let address = self.parse_recipient(&typed).await?;
        let phone =
            parse_phone_number(&typed).map(|digits| format!("+{digits}")).unwrap_or_default();

        // A rejection costs too, because it tells something about the number.
        let author_id = opening.author.id;
        let author = self.site.remote_requester().with_person(author_id);
        context.budgets.spend_budget(Resource::FirstMessages, &author, 1)?;
        if self.adapter.limits(&self.setup()).has_templates {
            self.mark_as_template(&mut opening).await?;
        }
        let thread = self.claim_thread(&address, conversation).await?;
        self.remember_thread_of_number(&address, thread).await?;

        opening.recipient = Some(address);
        if opening.start.language.is_empty() {
            opening.start.language = self.setup().language.into();
        }
        let customer = visitor_origin(site, thread.visitor, customer_name);
        context.submit_command(conversation, customer, Command::WriteFirst(opening.into())).await?;

        // The customer may have written in the same moment, and so have started the conversation.
        let summary = context.find_summary(conversation).await?;
        let history = self.read_latest_history(conversation).await?;
        let is_written = history.events.iter().any(|event| event.by.id == author_id);
        let summary = summary.filter(|_| is_written).ok_or_else(|| conflict_with(conversation))?;

        let facts = CustomerFacts { phone, ..CustomerFacts::of_conversation(&summary, &[]) };
        context.store.learn_customer_facts(site, &facts).await?;
        Ok(())
    }

    async fn parse_recipient(&self, typed: &str) -> Result<String, ApiError> {
        let Some(prefix) = self.adapter.number_prefix() else {
            return Err(ApiError::InvalidState(rejection::CHANNEL_CANNOT_WRITE_FIRST.into()));
        };
        if let Some(digits) = parse_phone_number(typed) {
            return Ok(format!("{prefix}{digits}"));
        }

        match self.find_record_of_sender(typed).await? {
            Some(_) => Ok(typed.into()),
            None => Err(ApiError::InvalidValue(problem::invalid_phone_number().into())),
        }
    }

    /// Fails unless the first message is a filled template.
    async fn mark_as_template(&self, opening: &mut StaffOpening) -> Result<(), ApiError> {
        let rejection = || ApiError::InvalidValue(problem::needs_template().into());
        let templates = self.list_templates().await;
        let templates = templates
            .map_err(|error| ApiError::Conflict(problem::other_server_failed(error).into()))?;
        let (_, text) = opening.start.first_message.as_ref().ok_or_else(rejection)?;
        let Ok(PartContent::Template { parameters, .. }) = choose_template(templates, text) else {
            return Err(rejection());
        };

        let has_gap = parameters.iter().any(|one| one.value.is_empty() || one.value.contains("{{"));
        if has_gap || !opening.attachments.is_empty() {
            return Err(rejection());
        }
        opening.source = Some(MessageSource::Template);
        Ok(())
    }

    /// Leads the address's next messages into `conversation`, if the staff may write to it.
    async fn claim_thread(
        &self,
        address: &str,
        conversation: ConversationId,
    ) -> Result<SenderThread, ApiError> {
        if self.is_opted_out(address).await? {
            return Err(ApiError::Conflict(problem::recipient_opted_out().into()));
        }

        let context = &self.context;
        let site = &self.site.id;
        let owner = self.find_current_owner(address).await?;
        let own = context.store.find_sender_thread(site, owner).await?;
        let of_number = context.store.find_sender_thread(site, self.number_id(address)).await?;
        for known in own.into_iter().chain(of_number) {
            if context.is_blocked(site, known.visitor).await? {
                return Err(ApiError::Conflict(problem::recipient_blocked().into()));
            }
            let summary = context.find_summary(known.conversation).await?;
            let is_over =
                summary.is_none_or(|one| matches!(one.phase, ConversationPhase::Resolved { .. }));
            if !is_over && known.conversation != conversation {
                return Err(conflict_with(known.conversation));
            }
        }

        let visitor = own.map_or(owner, |thread| thread.visitor);
        let wanted = SenderThread { visitor, conversation, earlier: None };
        let thread = self.replace_thread(owner, own, wanted).await?;
        if thread.conversation != conversation {
            return Err(conflict_with(thread.conversation));
        }
        Ok(thread)
    }

    /// Returns the thread in force.
    async fn replace_thread(
        &self,
        sender: VisitorId,
        known: Option<SenderThread>,
        wanted: SenderThread,
    ) -> Result<SenderThread, ApiError> {
        let earlier = known.map(|thread| thread.conversation);
        if earlier == Some(wanted.conversation) {
            return Ok(wanted);
        }
        let next = SenderThread { earlier, ..wanted };
        self.context.store.advance_sender_thread(&self.site.id, sender, next).await
    }

    /// Names a number's latest thread, whatever address the platform has for its owner.
    fn number_id(&self, number: &str) -> VisitorId {
        self.sender_id(&format!("number {}", comparable_address(number)))
    }

    pub(super) async fn remember_thread_of_number(
        &self,
        number: &str,
        thread: SenderThread,
    ) -> Result<(), ApiError> {
        if number.is_empty() || self.adapter.number_prefix().is_none() {
            return Ok(());
        }
        let id = self.number_id(number);
        let known = self.context.store.find_sender_thread(&self.site.id, id).await?;
        self.replace_thread(id, known, thread).await.map(drop)
    }

    /// WhatsApp takes a first message for a number, but names a user id in receipts and replies.
    /// That id replaces the number once, so that the number's next owner is another customer.
    pub(super) async fn identify_recipient(&self, number: &str, id: &str) -> Result<(), ApiError> {
        let context = &self.context;
        let site = &self.site.id;
        let thread = context.store.find_sender_thread(site, self.number_id(number)).await?;
        let Some(thread) = thread else { return Ok(()) };
        let Some(typed) = self.find_unanswered_recipient(thread.conversation).await? else {
            return Ok(());
        };
        if typed == id || comparable_address(&typed) != comparable_address(number) {
            return Ok(());
        }

        self.copy_opt_out(id, number).await?;
        let owner = self.find_current_owner(id).await?;
        let known = context.store.find_sender_thread(site, owner).await?;
        if context.is_blocked(site, known.map_or(owner, |known| known.visitor)).await? {
            return Ok(());
        }

        self.replace_thread(owner, known, thread).await?;
        self.record_address(thread, id).await?;
        match self.find_record_of_sender(&typed).await? {
            Some(record) => self.release_sender(record, &typed).await,
            None => Ok(()),
        }
    }

    /// `None` unless the staff has recently written first, and the customer has not replied.
    async fn find_unanswered_recipient(
        &self,
        conversation: ConversationId,
    ) -> Result<Option<String>, ApiError> {
        let Some(summary) = self.context.find_summary(conversation).await? else { return Ok(None) };
        let age = self.context.clock.now().since(summary.started_at);
        if summary.reader_history.is_address_final || age >= CHANNEL_PATIENCE {
            return Ok(None);
        }
        Ok(Some(self.read_latest_history(conversation).await?.recipient().to_owned()))
    }
}
