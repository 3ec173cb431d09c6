//! Runs requests on the conversations in memory, and starts to load those that are missing.

use super::active_conversation::{
    ActiveConversation, EncodedEvent, EventEncoder, MAX_WAITING_REQUESTS, UncommittedPool,
};
use super::load;
use super::load::UnsettledAppends;
use super::shard_state::Shard;
use crate::actor_map::ActorState;
use crate::mailboxes::MailboxRequest as _;
use crate::shard_requests::{DeferredReply, PendingCommand, ShardRequest};
use crate::site_rules::SiteRuleEngines;
use frontdesk_conversation::access::ReadAuthority;
use frontdesk_conversation::content::payment_cards::MaskCardNumbers as _;
use frontdesk_conversation::tickets::ConversationReference;
use frontdesk_conversation::{
    AppliedCommand, Command, CommandError, CommandOutcome, Conversation, ConversationSummary,
    EventBody,
};
use frontdesk_conversation_rpc::api::sessions::{GatewayAttachReply, GatewayAttachRequest};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Audience, Origin, Principal, UserRole};
use frontdesk_core::rejection;
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::{ApiError, is_format_active};
use futures::FutureExt as _;
use std::collections::VecDeque;

const TOO_MANY_WAITING: &str = "too many commands wait for this conversation";
const NO_SETTINGS: &str = "the settings of the site are not loaded yet";
const SET_ASIDE: &str = "this conversation is set aside for some minutes because of a bug";

impl Shard {
    /// Runs a request, or queues it while its conversation is loaded or its appends must finish.
    pub(super) fn run_or_queue_request(&mut self, request: ShardRequest, now: Timestamp) {
        if self.fenced {
            self.reject_request(request, ApiError::OwnedByOtherNode);
            return;
        }

        let id = request.conversation_id();
        if self.quarantine.is_set_aside(&id) {
            return self.reject_request(request, ApiError::Internal(SET_ASIDE.into()));
        }
        self.quarantine.begin_work(id);

        if let ShardRequest::Hint { readers, encoded_frame, .. } = request {
            let sender = readers.excluded_agent().map(|agent| agent.as_uuid());
            self.queue_hint_for_gateways(id, sender.is_some(), sender, encoded_frame);
            return;
        }
        if let ShardRequest::Inspect(_, answer) = request {
            // Sending fails when the caller no longer waits, which is fine here.
            return drop(answer.send(Ok(self.inspect_conversation(id, now))));
        }
        if let ShardRequest::CheckJournal(_) = request {
            return self.schedule_journal_check(id);
        }
        let actor_state = match &request {
            // Being listed must not keep a conversation in memory.
            ShardRequest::ReadSummary { only_in_memory: true, .. } => self.actors.peek_actor(id),
            _ => self.actors.find_actor_and_mark_used(id, self.turn_started_at),
        };
        match actor_state {
            ActorState::InMemory(active) => match active.uncommitted.as_deref_mut() {
                Some(uncommitted)
                    if uncommitted.must_wait_for_appends(
                        self.late_appends.iter().any(|append| append.belongs_to_conversation(id)),
                    ) || repeats_activity_in(&uncommitted.draft.events, &request) =>
                {
                    if uncommitted.waiting_requests.len() < MAX_WAITING_REQUESTS {
                        uncommitted.waiting_requests.push_back(request);
                    } else {
                        self.reject_request(request, ApiError::unavailable(TOO_MANY_WAITING));
                    }
                }
                Some(uncommitted) if uncommitted.has_too_many_replies() => {
                    self.reject_request(request, ApiError::unavailable(TOO_MANY_WAITING));
                }
                _ => self.run_request(id, request, now),
            },
            ActorState::Loading => {
                if let Err(request) = self.actors.queue_request_until_loaded(id, request) {
                    self.reject_request(request, ApiError::unavailable(TOO_MANY_WAITING));
                }
            }
            ActorState::Absent => match request {
                ShardRequest::Detach(gateway, _, scope) => self.detach_gateway(&gateway, id, scope),
                ShardRequest::ReadSummary { only_in_memory: true, .. } => {
                    request.answer_with_error(ApiError::NotFound(
                        "the conversation is not in memory".into(),
                    ));
                }
                request if self.may_start_without_load(id, &request) => {
                    self.start_without_load(id, request, now)
                }
                request => {
                    self.start_loading(id, VecDeque::from([request]), UnsettledAppends::default())
                }
            },
        }
    }

    fn may_start_without_load(&self, id: ConversationId, request: &ShardRequest) -> bool {
        let ShardRequest::Command(pending_command) = request else { return false };
        matches!(pending_command.envelope.command, Command::Start(_))
            && request.site().is_some_and(|site| self.deps.site_rules.are_loaded(site))
            && self.late_appends.is_empty()
            && !self.attached_gateways.contains_key(&id)
            && !self.unpublished_after.contains_key(&id)
            && !self.durable_heads.contains_key(&id)
    }

    /// If the conversation exists after all, the journal rejects the append, which causes a load.
    fn start_without_load(&mut self, id: ConversationId, start: ShardRequest, now: Timestamp) {
        self.actors.finish_load(id, Some(Box::new(ActiveConversation::new(None, Seq::ZERO))));
        self.deps.metrics.conversations_in_memory.increment(1.0);
        self.run_request(id, start, now);
        match self.actors.get_mut(id).and_then(|active| active.uncommitted.as_mut()) {
            Some(uncommitted) => uncommitted.is_assumed_new = true,
            None => {
                self.actors.remove_actor(id);
                self.deps.metrics.conversations_in_memory.decrement(1.0);
            }
        }
    }

    fn lacks_site_rules(&self, id: ConversationId, request: &ShardRequest) -> bool {
        let conversation = self.actors.get(id).and_then(|active| active.conversation.as_ref());
        let site = conversation.map(Conversation::site).or(request.site());
        site.is_some_and(|site| !self.deps.site_rules.are_loaded(site))
    }

    fn run_request(&mut self, id: ConversationId, request: ShardRequest, now: Timestamp) {
        if let ShardRequest::Command(pending_command) = &request
            && pending_command.envelope.command.needs_site_settings()
            && self.lacks_site_rules(id, &request)
        {
            return self.reject_request(request, ApiError::unavailable(NO_SETTINGS));
        }

        // An erasure is repeated when its steps fail, as they do if the journal has lost its event.
        if is_erasure(&request)
            && self.actors.get(id).is_some_and(|active| is_durably_erased(active))
        {
            self.schedule_journal_check(id);
        }

        let Some(active) = self.actors.get_mut(id) else { return };
        let reply = match request {
            ShardRequest::Command(pending_command)
                if requires_absent_visitor(&pending_command)
                    && self.visitor_presence.is_connected(id) =>
            {
                DeferredReply::Command(
                    pending_command,
                    Err(CommandError::InvalidState(rejection::VISITOR_CONNECTED)),
                )
            }
            ShardRequest::Command(mut pending_command) => {
                let trace = pending_command.end_mailbox_span();
                let reachability = self.deps.clock.reachability_at(now);
                let result = apply_command(
                    active,
                    (&mut pending_command, trace),
                    &self.deps.site_rules,
                    (self.visitor_presence.find_start_of_absence(id), reachability),
                    now,
                    &mut self.spare_boxes,
                    &mut self.event_encoder,
                );
                DeferredReply::Command(pending_command, result)
            }
            // The caller no longer waits, so it would never detach.
            ShardRequest::Attach(_, answer) if answer.is_closed() => return,
            ShardRequest::Attach(attach_request, answer) => {
                let mut result = build_gateway_attach_reply(active, &attach_request).map(Box::new);
                if let Ok(reply) = &mut result {
                    let gateways = self.attached_gateways.entry(id).or_default();
                    if attach_request.principal.role == UserRole::Visitor {
                        if !self.visitor_presence.is_connected(id) {
                            self.outgoing_batches.add_visitor_presence(gateways, id, None);
                        }
                        self.visitor_presence.record_connection(id, &attach_request.gateway);
                    } else {
                        self.visitor_presence.add_status_to_summary(&mut reply.summary);
                    }
                    gateways.attach_reader(&attach_request.gateway, &attach_request.principal);
                }
                DeferredReply::Attach(attach_request, answer, result)
            }
            ShardRequest::ReadSummary { conversation, authority, answer, .. } => {
                let mut result = summary_for_reader(active, &authority);
                if let Ok(summary) = &mut result
                    && authority.audience() == Audience::Internal
                {
                    self.visitor_presence.add_status_to_summary(summary);
                }
                DeferredReply::ReadSummary { conversation, authority, answer, result }
            }
            ShardRequest::Detach(gateway, _, scope) => {
                self.detach_gateway(&gateway, id, scope);
                return;
            }
            ShardRequest::Hint { .. }
            | ShardRequest::Inspect(..)
            | ShardRequest::CheckJournal(_) => return,
        };

        match &mut active.uncommitted {
            Some(uncommitted) => {
                // The first answer that depends on the events of this turn.
                if !uncommitted.draft.events.is_empty()
                    && uncommitted.draft.deferred_replies.is_empty()
                {
                    self.unsubmitted_conversations.push(id);
                }
                uncommitted.defer_reply(reply);
            }
            None => self.send_reply(id, reply),
        }
    }

    /// Starts to load a conversation that is not in memory. Must not be called while it is being
    /// loaded.
    pub(super) fn start_loading(
        &mut self,
        id: ConversationId,
        waiting_requests: VecDeque<ShardRequest>,
        mut unsettled_appends: UnsettledAppends,
    ) {
        self.deps.first_records.forget_conversation(id);
        let last_published = self.unpublished_after.remove(&id);
        unsettled_appends.last_published =
            unsettled_appends.last_published.into_iter().chain(last_published).min();
        self.unpublished_in_loads.extend(unsettled_appends.last_published.map(|seq| (id, seq)));

        let journal = self.deps.journal.clone();
        let site = waiting_requests.front().and_then(|request| request.site().cloned());
        self.sites_of_loads.extend(site.clone().map(|site| (id, site)));
        let permits = self.deps.load_turns.permits_of_site(site.clone());
        let loading = load::load_conversation(journal, permits, id, unsettled_appends);
        let site_rules = self.deps.site_rules.clone();
        let with_rules = async move {
            // Only the loaded conversation tells the site of a command that the system has sent.
            let loaded = loading.await;
            let state = loaded.result.as_ref().ok().and_then(|loaded| loaded.state.as_ref());
            if let Some(site) = state.map(|state| state.site().clone()).or(site) {
                site_rules.wait_for_first_load(&site).await;
            }
            loaded
        };
        self.loads_in_flight.push(with_rules.boxed());
        self.actors.begin_load(id, waiting_requests);
        self.deps.metrics.conversations_loaded.increment(1);
    }
}

/// Whether the command requires that the visitor is disconnected. The conversation itself does not
/// know this.
fn requires_absent_visitor(pending_command: &PendingCommand) -> bool {
    let command = &pending_command.envelope.command;
    matches!(command, Command::HandleAbsentVisitor { .. })
}

/// Only the journal knows the ids of activities, and it rejects an append that has an id twice.
fn repeats_activity_in(events: &[EncodedEvent], request: &ShardRequest) -> bool {
    let ShardRequest::Command(pending_command) = request else { return false };
    let command = &pending_command.envelope.command;
    matches!(
        command,
        Command::RecordActivity(_) | Command::RecordDelivery(_) | Command::RecordVoiceCall { .. }
    ) && {
        let key = pending_command.dedup_key();
        events.iter().any(|event| event.record.dedup_key == key)
    }
}

fn is_erasure(request: &ShardRequest) -> bool {
    let ShardRequest::Command(pending_command) = request else { return false };
    matches!(pending_command.envelope.command, Command::Erase { .. })
}

fn is_durably_erased(active: &ActiveConversation) -> bool {
    active.is_durable() && active.conversation.as_ref().is_some_and(Conversation::is_erased)
}

fn apply_command(
    active: &mut ActiveConversation,
    (pending_command, trace): (&mut PendingCommand, Option<TraceContext>),
    site_rules: &SiteRuleEngines,
    (visitor_left_at, reachability): (Option<Timestamp>, Reachability),
    now: Timestamp,
    spare_boxes: &mut UncommittedPool,
    encoder: &mut EventEncoder,
) -> Result<CommandOutcome, CommandError> {
    let envelope = &mut pending_command.envelope;
    let rules = match (&active.conversation, &envelope.origin) {
        (Some(conversation), _) => site_rules.engine_of_site(conversation.site()),
        (None, Origin::Client(principal)) => site_rules.engine_of_site(&principal.site),
        (None, Origin::System) => None,
    };
    let rules = rules.as_deref();
    if rules.is_none_or(|rules| !rules.ticket_policy().keep_card_numbers) {
        envelope.mask_card_numbers();
    }

    let list_fields = |c: &Conversation| {
        (
            c.has_preview(),
            c.remembered_alarm_count(),
            c.is_flagged_by_rule(),
            c.reply_route_inputs(),
        )
    };
    let before = active.conversation.as_ref().map(list_fields);
    let step = match &mut active.conversation {
        Some(conversation) => {
            let is_read_mark = matches!(envelope.command, Command::MarkRead { .. });
            let unread_before = if is_read_mark { conversation.unread_reply_count() } else { 0 };
            let mut step = conversation.apply_as_owner(
                &envelope.origin,
                &envelope.command,
                rules,
                visitor_left_at,
                reachability,
                now,
            )?;
            if is_read_mark
                && conversation.unread_reply_count() < unread_before
                && is_format_active(DataFormat::SECOND)
            {
                let pushes_to_apps =
                    rules.is_some_and(|rules| rules.ticket_policy().pushes_to_apps);
                step.events.extend(conversation.record_reading(pushes_to_apps, now));
            }
            step
        }
        None => {
            let (conversation, step) = Conversation::start_with_rules(
                envelope.conversation,
                ConversationReference::from_random_bits(rand::random()),
                &envelope.origin,
                &envelope.command,
                rules,
                now,
            )?;
            active.conversation = Some(conversation);
            step
        }
    };

    #[cfg(feature = "next-format")]
    let step = super::next_format::add_made_up_event(step, active.conversation.as_mut(), now);
    let AppliedCommand { events, outcome } = step;
    if events.is_empty() {
        return Ok(outcome);
    }

    let now = active.conversation.as_ref().map(list_fields);
    let is_live = active.conversation.as_ref().is_some_and(|c| c.phase().is_live());
    let is_for_courier =
        |c: &Conversation| events.iter().any(|event| c.is_answer_for_absent_visitor(event));
    let is_for_courier = active.conversation.as_ref().is_some_and(is_for_courier);
    let is_assigned = events.iter().any(|e| matches!(e.body, EventBody::Assigned { .. }));
    let readers =
        active.conversation.as_ref().filter(|_| is_assigned).map(Conversation::staff_reader_ids);
    let readers = readers.unwrap_or_default();
    let uncommitted =
        active.uncommitted.get_or_insert_with(|| spare_boxes.take_spare_or_allocate());
    uncommitted.draft.changes_summary |= !is_live
        || is_for_courier
        || now != before
        || events.iter().any(|e| !leaves_lists_unchanged(&e.body));
    if uncommitted.draft.events.is_empty() {
        // A turn usually has one event; growing by default would allocate room for four.
        uncommitted.draft.events.reserve_exact(events.len());
    }

    let encoded = events.iter().map(|event| EncodedEvent::new(event, &readers, encoder));
    uncommitted.draft.events.extend(encoded);
    if let (Some(trace), Some(last)) = (trace, uncommitted.draft.events.last_mut()) {
        last.trace = Some(Box::new(trace));
    }
    Ok(outcome)
}

/// Whether the event changes no field that lists, queues or routing use. The courier may skip it.
fn leaves_lists_unchanged(body: &EventBody) -> bool {
    match body {
        EventBody::Message { question: None, origin: None, delivery: None, .. }
        | EventBody::Whisper { .. } => true,
        EventBody::Note { mentions, .. } => mentions.is_empty(),
        EventBody::PagesVisited(_) => true,
        _ => false,
    }
}

fn build_gateway_attach_reply(
    active: &ActiveConversation,
    request: &GatewayAttachRequest,
) -> Result<GatewayAttachReply, ApiError> {
    let conversation = conversation_if_readable(active, &request.principal)?;
    let audience = request.principal.audience();
    let head = conversation.visible_head_seq(audience);
    if request.cursor > head {
        return Err(ApiError::InvalidArgument("the cursor is beyond the last event".into()));
    }
    Ok(GatewayAttachReply {
        summary: conversation.summary(),
        audience,
        visible_head: head,
        first_page: None,
    })
}

fn summary_for_reader(
    active: &ActiveConversation,
    authority: &ReadAuthority,
) -> Result<Box<ConversationSummary>, ApiError> {
    let conversation = match authority {
        ReadAuthority::Caller(principal) => conversation_if_readable(active, principal)?,
        ReadAuthority::System(_) => active.conversation.as_ref().ok_or(CommandError::NotFound)?,
    };
    Ok(Box::new(conversation.summary()))
}

fn conversation_if_readable<'a>(
    active: &'a ActiveConversation,
    principal: &Principal,
) -> Result<&'a Conversation, ApiError> {
    match &active.conversation {
        Some(conversation) if conversation.may_read_conversation(principal) => Ok(conversation),
        _ => Err(CommandError::NotFound.into()),
    }
}
