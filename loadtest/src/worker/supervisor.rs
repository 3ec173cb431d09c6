//! A supervisor who watches some of the conversations and writes nothing.

use super::error::WorkerError;
use super::session_factory::{SessionFactory, VirtualUserId};
use super::worker_context::{GaugeGuard, RunStage, WorkerContext};
use super::workspace::{OpenPage, OpenWorkspace, drive_workspace, flush_workspace};
use crate::message_audit::{AuditFindings, ParticipantRecord, ReceivedMessageAuditor};
use crate::message_payload::is_by_bot;
use crate::results::{CountedEvent, MeasuredLatency};
use crate::test_accounts::StaffLogin;
use frontdesk_client::{ClientSession, SessionUpdate};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{Cursor, EventPush, Subscribe, Unsubscribe};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc, watch};

/// Conversations that one supervisor watches at once.
const MAX_WATCHED_CONVERSATIONS: usize = 500;

/// The queue of conversations to watch, shared by all supervisors of a worker.
pub(super) type SharedWatchQueue = Arc<Mutex<mpsc::Receiver<(String, u32)>>>;

pub(super) struct VirtualSupervisor {
    context: Arc<WorkerContext>,
    session: ClientSession,
    workspace: Option<OpenWorkspace>,
    supervisor_number: u32,
    watched_conversations: HashMap<String, (u32, ReceivedMessageAuditor)>,
    findings: AuditFindings,
}

impl VirtualSupervisor {
    pub(super) async fn sign_in(
        context: Arc<WorkerContext>,
        session_factory: &SessionFactory,
        supervisor_number: u32,
        login: &StaffLogin,
    ) -> Result<Self, WorkerError> {
        let (session, welcome) = session_factory
            .open_staff_session(&context, VirtualUserId::Supervisor(supervisor_number), login)
            .await?;
        let workspace =
            OpenWorkspace::open_page(OpenPage::Live, &context, supervisor_number, &welcome);

        let watched = HashMap::new();
        let findings = AuditFindings::default();
        Ok(Self {
            context,
            session,
            workspace,
            supervisor_number,
            watched_conversations: watched,
            findings,
        })
    }

    pub(super) async fn watch_conversations(
        mut self,
        mut stage: watch::Receiver<RunStage>,
        watch_queue: SharedWatchQueue,
    ) -> Result<(), WorkerError> {
        let context = self.context.clone();
        let _connection_gauge = GaugeGuard::new(&context.gauges.open_connections);
        while *stage.borrow_and_update() != RunStage::Ending {
            let has_room = self.watched_conversations.len() < MAX_WATCHED_CONVERSATIONS;
            flush_workspace(&mut self.workspace, &mut self.session);
            tokio::select! {
                biased;
                Ok(()) = stage.changed() => {}
                incoming = self.session.next_update() => self.handle_session_update(incoming?).await,
                () = drive_workspace(&mut self.workspace) => {}
                Some((id, number)) = async { watch_queue.lock().await.recv().await }, if has_room => {
                    self.subscribe_to_conversation(id, number);
                }
            }
        }

        let remaining_ids: Vec<String> = self.watched_conversations.keys().cloned().collect();
        for conversation in remaining_ids {
            self.stop_watching(&conversation, true).await;
        }
        Ok(())
    }

    fn subscribe_to_conversation(&mut self, conversation_id: String, conversation_number: u32) {
        let cursor =
            Some(Cursor { conversation_id: conversation_id.clone(), seq: 0, event_at: None });
        if self.session.queue_request(Request::Subscribe(Subscribe { cursor })).is_ok() {
            let message_audit = ReceivedMessageAuditor::new(
                self.context.run_id,
                conversation_number,
                conversation_id.clone(),
                "supervisor",
                None,
            );
            self.watched_conversations
                .insert(conversation_id, (conversation_number, message_audit));
        }
    }

    async fn handle_session_update(&mut self, incoming: SessionUpdate) {
        // The watched conversations are not part of the page Live.
        if let Some(workspace) = &mut self.workspace
            && !matches!(incoming, SessionUpdate::Event(_))
        {
            workspace.observe_update(&incoming);
        }

        match incoming {
            SessionUpdate::Event(push) => self.check_watched_event(&push).await,
            SessionUpdate::OrderViolation { conversation, violation } => {
                self.findings.record_order_violation(&conversation, violation, "supervisor");
            }
            SessionUpdate::Connected(_) => {
                self.context.record_welcome(self.supervisor_number, &self.session, None)
            }
            SessionUpdate::SubscriptionRejected { conversation, error } => {
                self.context.add_note(format!(
                    "a supervisor cannot watch a conversation: {}",
                    error.message
                ));
                self.stop_watching(&conversation, false).await;
            }
            SessionUpdate::RetryScheduled { .. } => {
                self.context.count_event(self.supervisor_number, CountedEvent::RequestRetried)
            }
            _ => {}
        }
    }

    async fn check_watched_event(&mut self, push: &EventPush) {
        let Some(event) = &push.event else { return };
        let Some((_, message_audit)) = self.watched_conversations.get_mut(&event.conversation_id)
        else {
            return;
        };

        match &event.body {
            Some(Body::Message(message)) if !is_by_bot(event) => {
                let received = message_audit.check_received_message(
                    &message.text,
                    event.seq,
                    &mut self.findings,
                );
                if let Some(payload) = received {
                    self.context.record_latency_until_now(
                        self.supervisor_number,
                        MeasuredLatency::PlannedToSupervisor,
                        payload.planned_at,
                    );
                }
            }
            Some(Body::Resolved(_)) => {
                let conversation = event.conversation_id.clone();
                self.stop_watching(&conversation, true).await;
            }
            _ => {}
        }
    }

    async fn stop_watching(&mut self, conversation_id: &str, is_complete: bool) {
        let Some((number, message_audit)) = self.watched_conversations.remove(conversation_id)
        else {
            return;
        };

        self.session.unfollow_conversation(conversation_id);
        let unsubscribe = Unsubscribe { conversation_id: conversation_id.to_owned() };
        self.session.queue_best_effort_request(Request::Unsubscribe(unsubscribe));
        self.context.add_findings(std::mem::take(&mut self.findings));
        let record = ParticipantRecord {
            conversation_number: number,
            conversation_id: conversation_id.to_owned(),
            participant_role: "supervisor".to_owned(),
            covers_whole_conversation: is_complete,
            sent_messages: BTreeMap::new(),
            received_messages: message_audit.into_received_messages(),
        };
        self.context.send_audit_record(record).await;
    }
}
