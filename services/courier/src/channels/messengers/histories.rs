//! Reads the history from which a channel plans its next step.
//!
//! A platform keeps one reply window for each customer, and knows nothing of our conversations.
//!
//! For example, Ada writes again eight days after her conversation was resolved, which starts a new
//! one. Her message has opened the window for the old conversation too. So a conversation whose own
//! window has closed looks at the one to which her messages go now.

use super::channel::Channel;
use crate::shared::event_pages::read_events;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_desk_core::channels::messengers::ChannelHistory;
use frontdesk_rpc::ApiError;

const EVENTS_PER_PAGE: u32 = 200;

impl Channel {
    /// Like `read_own_history`. If its window has closed, the customer may have opened another.
    pub(super) async fn read_history(
        &self,
        conversation: ConversationId,
        cursor: Seq,
    ) -> Result<ChannelHistory, ApiError> {
        let mut history = self.read_own_history(conversation, cursor).await?;
        if history.has_closed_window(self.context.clock.now()) {
            self.add_current_window(conversation, &mut history).await?;
        }
        Ok(history)
    }

    /// Reaches back to `cursor` and to a message of the customer. Empty before the conversation starts.
    async fn read_own_history(
        &self,
        conversation: ConversationId,
        cursor: Seq,
    ) -> Result<ChannelHistory, ApiError> {
        let channel = self.config.name.clone();
        let limits = self.adapter.limits(&self.setup());
        let mut history =
            ChannelHistory { channel, limits, events: Vec::new(), current_window: None };
        let mut oldest = Seq::ZERO;
        loop {
            let query = EventPageQuery::forwards(
                conversation,
                SystemRight::Delivery,
                oldest,
                EVENTS_PER_PAGE,
            );
            let page = read_events(&self.context, EventPageQuery { backwards: true, ..query });
            let (events, has_more) = match page.await {
                Err(ApiError::NotFound(_)) => return Ok(history),
                page => page?,
            };
            history.events.splice(..0, events);
            oldest = history.events.first().map_or(Seq::ZERO, |event| event.seq);
            if !has_more || oldest <= cursor && history.received_messages().next().is_some() {
                return Ok(history);
            }
        }
    }

    pub(super) async fn read_latest_history(
        &self,
        conversation: ConversationId,
    ) -> Result<ChannelHistory, ApiError> {
        self.read_history(conversation, Seq::new(u32::MAX)).await
    }

    /// Does nothing if the customer's messages still go to `conversation`.
    pub(super) async fn add_current_window(
        &self,
        conversation: ConversationId,
        history: &mut ChannelHistory,
    ) -> Result<(), ApiError> {
        if history.recipient().is_empty() || history.current_window.is_some() {
            return Ok(());
        }
        let thread = self.find_thread(history.recipient()).await?;
        let Some(thread) = thread.filter(|thread| thread.conversation != conversation) else {
            return Ok(());
        };

        let current = self.read_own_history(thread.conversation, Seq::new(u32::MAX)).await?;
        history.current_window = Some(current.describe_window());
        Ok(())
    }

    /// A receipt or an echo names only the customer, so it must be able to find this conversation.
    pub(super) async fn remember_earlier_conversation(
        &self,
        conversation: ConversationId,
        history: &ChannelHistory,
    ) -> Result<(), ApiError> {
        if history.current_window.is_none() {
            return Ok(());
        }
        let sender = self.find_current_owner(history.recipient()).await?;
        self.context.store.set_earlier_conversation(&self.site.id, sender, conversation).await
    }
}
