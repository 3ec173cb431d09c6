//! One simulated visitor with one conversation, from arrival to end.

use super::action_schedule::UserAction;
use super::disconnect_times::schedule_leaving_and_disconnects;
use super::error::WorkerError;
use super::precise_timer::sleep_until_if_set;
use super::session_factory::{SessionFactory, VirtualUserId};
use super::virtual_user::{UnansweredRequest, VirtualUser};
use super::worker_context::{GaugeGuard, RunStage, WorkerContext};
use crate::load_plan::RunTimeRange;
use crate::message_payload::{ChatSide, MAX_HEADER_BYTES};
use crate::results::{CountedEvent, MeasuredLatency};
use frontdesk_client::SessionUpdate;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{EventPush, RateConversation, SendMessage, StartConversation};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use uuid::Uuid;

/// How long a visitor waits at the end for the conversation to be resolved.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// A visitor has only one conversation, which gets the first key.
const CONVERSATION_KEY: u32 = 0;

/// The attribute that tells an agent which conversation this is: `RUN-NUMBER`, both in hexadecimal.
pub(super) const RUN_ATTRIBUTE: &str = "loadtest";

/// Runs the whole visit. Refused requests are counted, not returned as errors.
pub(super) async fn run_visit(
    context: Arc<WorkerContext>,
    session_factory: Arc<SessionFactory>,
    stage: watch::Receiver<RunStage>,
    conversation_number: u32,
    period: RunTimeRange,
) -> Result<(), WorkerError> {
    let user_id = VirtualUserId::Visitor(conversation_number);
    let Some(session) = session_factory.open_visitor_session(&context, user_id, &stage).await?
    else {
        return Ok(());
    };
    let user = VirtualUser::new(context, session, ChatSide::Visitor, conversation_number);
    let visitor = VirtualVisitor { user, period, is_assigned: false };
    visitor.run_until_conversation_ends(stage).await
}

struct VirtualVisitor {
    /// The user's number is also the number of the conversation.
    user: VirtualUser,
    /// From the planned arrival to the latest time of leaving.
    period: RunTimeRange,
    is_assigned: bool,
}

impl VirtualVisitor {
    async fn run_until_conversation_ends(
        mut self,
        stage: watch::Receiver<RunStage>,
    ) -> Result<(), WorkerError> {
        let context = self.user.context.clone();
        let _connection_gauge = GaugeGuard::new(&context.gauges.open_connections);
        self.start_conversation();
        let user_id = VirtualUserId::Visitor(self.user.user_number);
        schedule_leaving_and_disconnects(&mut self.user.schedule, &context, user_id, self.period);
        let result = self.handle_updates_until_end(&context, stage).await;
        // Audit the conversation even when the visitor failed.
        self.user.finish_conversation(CONVERSATION_KEY, result.is_ok()).await;
        result
    }

    /// Runs until the conversation is resolved and every request is answered.
    async fn handle_updates_until_end(
        &mut self,
        context: &WorkerContext,
        mut stage: watch::Receiver<RunStage>,
    ) -> Result<(), WorkerError> {
        let mut open_gauge = None;
        let mut waiting_gauge = None;
        let mut deadline = None;
        while !self.is_conversation_finished() {
            self.user.stage = *stage.borrow_and_update();
            if self.user.stage == RunStage::Ending && deadline.is_none() {
                let delay = context.plan.closing_delay(self.user.user_number);
                deadline = Some(Instant::now() + delay + CLOSE_TIMEOUT);
                self.user
                    .schedule
                    .add_action(context.time_since_start() + delay, UserAction::Leave);
            }

            tokio::select! {
                biased;
                Ok(()) = stage.changed() => {}
                incoming = self.user.next_update_or_action() => match incoming? {
                    None => self.perform_due_actions(),
                    Some(update) => {
                        self.handle_session_update(update);
                        while let Some(update) = self.user.session.next_buffered_update() {
                            self.handle_session_update(update);
                        }
                    }
                },
                () = sleep_until_if_set(deadline) => break,
            }

            if open_gauge.is_none() && self.is_conversation_started() {
                open_gauge = Some(GaugeGuard::new(&context.gauges.open_conversations));
                waiting_gauge = Some(GaugeGuard::new(&context.gauges.waiting_conversations));
            }
            waiting_gauge = waiting_gauge.filter(|_| !self.is_assigned);
        }
        Ok(())
    }

    fn start_conversation(&mut self) {
        let context = self.user.context.clone();
        let conversation_id = Uuid::now_v7().to_string();
        let number = self.user.user_number;
        let arrival = self.period.start;
        self.user.add_conversation(conversation_id.clone(), number);
        let Some(conversation) = self.user.conversations.get_mut(&CONVERSATION_KEY) else {
            return;
        };

        let text_bytes = conversation.script.first_message_bytes.max(MAX_HEADER_BYTES as u32);
        let (message_number, text) =
            conversation.create_and_record_message(&context, arrival, text_bytes);
        let client_msg_id = conversation.client_msg_id(&context, message_number);
        let request = StartConversation {
            conversation_id,
            attributes: [(RUN_ATTRIBUTE.to_owned(), format!("{:x}-{number:x}", context.run_id))]
                .into(),
            first_message: Some(SendMessage { client_msg_id, text, ..SendMessage::default() }),
            ..StartConversation::default()
        };
        self.user.submit_request(Request::Start(request), UnansweredRequest::StartConversation);
        self.user.count_event(CountedEvent::MessageSent);
    }

    fn is_conversation_started(&self) -> bool {
        self.user.conversations.get(&CONVERSATION_KEY).is_some_and(|conversation| {
            !conversation.is_resolved
                && (conversation.is_sending || conversation.first_unanswered_message().is_none())
        })
    }

    /// Whether the conversation is resolved and every request is answered.
    fn is_conversation_finished(&self) -> bool {
        let resolved = self
            .user
            .conversations
            .get(&CONVERSATION_KEY)
            .is_none_or(|conversation| conversation.is_resolved);
        resolved && self.user.session.pending_request_count() == 0
    }

    fn perform_due_actions(&mut self) {
        while let Some(action) =
            self.user.schedule.take_due_action(self.user.context.time_since_start())
        {
            match action {
                UserAction::Disconnect => self.user.session.drop_connection_and_reconnect(),
                UserAction::Leave => self.user.resolve_conversation(CONVERSATION_KEY),
                _ if self.user.stage >= RunStage::Draining => {}
                UserAction::SendMessage(key) => self.user.send_due_message(key),
                UserAction::ShowTyping(key) => self.user.show_typing(key),
                UserAction::ResolveConversation(key) => self.user.resolve_conversation(key),
                UserAction::TransferConversation(_) | UserAction::AcceptOffer(..) => {}
            }
        }
    }

    fn handle_session_update(&mut self, incoming: SessionUpdate) {
        let starts = |id: &u32| {
            matches!(
                self.user.unanswered_requests.get(id),
                Some(UnansweredRequest::StartConversation)
            )
        };
        let is_started = matches!(&incoming, SessionUpdate::Answer { id, frame }
            if starts(id) && matches!(**frame, Frame::Conversation(_)));
        match self.user.handle_common_update(incoming) {
            Some(SessionUpdate::Event(push)) => self.handle_event(&push),
            Some(_) if is_started => self.handle_start_acknowledgement(),
            Some(SessionUpdate::SubscriptionRejected { error, .. }) => {
                self.user.context.add_note(format!(
                    "a visitor no longer receives the events of the conversation: {}",
                    error.message
                ));
            }
            _ => {}
        }
    }

    fn handle_start_acknowledgement(&mut self) {
        let arrive_at = self.period.start;
        let Some(conversation) = self.user.conversations.get_mut(&CONVERSATION_KEY) else {
            return;
        };
        if conversation.record_acknowledgement(1, None).is_none() {
            return;
        }

        let conversation_id = conversation.conversation_id.clone();
        let watched_share = self.user.context.scenario.load.supervisors.watched_share;
        if conversation.random.draw_bool(watched_share) {
            // Fails when all supervisors of this worker are busy; then nobody watches this
            // conversation.
            let _ =
                self.user.context.watch_sender.try_send((conversation_id, self.user.user_number));
        }
        self.user.count_event(CountedEvent::MessageAcknowledged);
        self.user.count_event(CountedEvent::ConversationStarted);
        self.user.record_latency(MeasuredLatency::ArrivalToStarted, arrive_at);
    }

    fn handle_event(&mut self, push: &EventPush) {
        self.user.audit_event(CONVERSATION_KEY, push);
        match push.event.as_ref().and_then(|event| event.body.as_ref()) {
            Some(Body::Assigned(_)) => self.handle_assignment(),
            Some(Body::Resolved(_)) => self.rate_resolved_conversation(),
            _ => {}
        }
    }

    fn handle_assignment(&mut self) {
        self.user.count_event(CountedEvent::ConversationAssigned);
        if std::mem::replace(&mut self.is_assigned, true) {
            return;
        }
        let arrive_at = self.period.start;
        self.user.record_latency(MeasuredLatency::ArrivalToAssigned, arrive_at);
        if self.user.stage < RunStage::Draining {
            let first_reply_after = self.user.context.scenario.load.conversation.first_reply_after;
            let start = (arrive_at + first_reply_after).max(self.user.context.time_since_start());
            self.user.start_sending(CONVERSATION_KEY, start);
        }
    }

    fn rate_resolved_conversation(&mut self) {
        self.user.count_event(CountedEvent::ConversationResolved);
        let Some(conversation) = self.user.conversations.get(&CONVERSATION_KEY) else {
            return;
        };
        let rating = conversation.script.ending.and_then(|ending| ending.rating);
        if let Some(score) = rating.filter(|_| self.user.stage < RunStage::Draining) {
            let conversation_id = conversation.conversation_id.clone();
            let request = RateConversation { conversation_id, score, comment: String::new() };
            self.user.submit_request(
                Request::Rate(request),
                UnansweredRequest::CountedRequest(CountedEvent::ConversationRated),
            );
        }
    }
}
