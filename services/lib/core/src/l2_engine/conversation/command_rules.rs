//! Decides which commands are allowed and which events they cause. It reads the state and never
//! changes it.

use super::ECHO_PREFIX;
use super::automation::rule_reaction::events_for_macro;
use super::command::{Command, CommandError, CommandOutcome, StartRequest};
use super::customer::{clean_visitor_name, is_reserved_attribute};
use super::event::{Attachment, Consent, EventBody, OfferOutcome, QueuedReason, ReleasedReason};
use super::input_checks::{check_message_content, check_start_request};
use super::intent::MessageIntent;
use super::request::Closer;
use super::snooze::WakeReason;
use super::state::{Conversation, ConversationPhase, Offer};
use crate::ids::{AgentId, ClientMsgId, OfferId, QueueId, Seq};
use crate::principal::{Audience, Origin, Participant, UserRole};
use crate::protocol_limits::*;
use crate::rules::RuleEngine;
use crate::tickets::ConversationReference;
use crate::time::Timestamp;
use std::sync::Arc;

pub(super) struct CommandDecision {
    pub(super) by: Participant,
    pub(super) event_bodies: Vec<EventBody>,
    /// Set when there is nothing to append, so the outcome does not follow from the events.
    pub(super) outcome: Option<CommandOutcome>,
}

pub(super) fn placeholder_queue() -> QueueId {
    "none".parse().expect("the constant is a valid name")
}

/// Opens a conversation: `Started`, then the first message if there is one. The queue follows.
pub(super) fn events_for_start(
    origin: &Origin,
    start: &StartRequest,
    reference: ConversationReference,
    now: Timestamp,
) -> Result<(Participant, Vec<EventBody>), CommandError> {
    let Origin::Client(principal) = origin else {
        return Err(CommandError::NotFound);
    };
    if principal.role != UserRole::Visitor {
        return Err(CommandError::Forbidden("only a visitor can start a conversation"));
    }

    check_start_request(start, principal)?;
    let mut attributes = start.attributes.clone();
    attributes.retain(|key, _| !is_reserved_attribute(key));
    let mut event_bodies = vec![EventBody::Started {
        site: principal.site.clone(),
        reference,
        attributes,
        page: start.page.clone(),
        language: start.language.clone(),
        channel: start.channel.clone().unwrap_or_else(|| Arc::from("")),
        time_zone: start.time_zone.clone(),
        consent: start.consent_version.clone().map(|version| Consent { version, at: now }.into()),
        named_queue: start.is_queue_named.then(|| start.queue.clone()),
    }];

    event_bodies.extend(start.customer.clone().map(EventBody::CustomerIdentified));
    event_bodies.extend(start.visited_pages.clone().map(EventBody::Activity));
    if let Some((id, text)) = &start.first_message {
        check_message_content(text, &[])?;
        event_bodies.push(EventBody::text_message(id.clone(), text.clone(), None));
    }
    let name = clean_visitor_name(&principal.name);
    Ok((Participant { name, ..principal.to_participant() }, event_bodies))
}

impl Conversation {
    pub(super) fn decide_command(
        &self,
        origin: &Origin,
        command: &Command,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<CommandDecision, CommandError> {
        let by = match origin {
            // The visitor keeps the name from the start of the conversation, even if the token
            // contains another one.
            Origin::Client(principal) if principal.role == UserRole::Visitor => {
                self.visitor.clone()
            }
            Origin::Client(principal) => principal.to_participant(),
            Origin::System => match command {
                // Routing sends this command, but the staff acts.
                Command::Assign { request, .. } => request.by.to_participant(),
                Command::SendScheduledReply { seq } => self.author_of_scheduled_reply(*seq),
                Command::IdentifyCustomer(sign_in) => self.visitor_after_sign_in(sign_in),
                _ => Participant::system_participant(),
            },
        };

        // Checked before the permissions. A stored message is acknowledged even if its sender no
        // longer has the conversation.
        if let Some(stored_outcome) = self.find_stored_outcome(origin, command) {
            return Ok(CommandDecision { by, event_bodies: vec![], outcome: Some(stored_outcome) });
        }

        if let Origin::Client(principal) = origin {
            self.authorize_command(principal, command)?;
        }
        if let outcome @ Some(_) = self.find_resend_by_colleague(&by, command) {
            return Ok(CommandDecision { by, event_bodies: vec![], outcome });
        }
        self.check_ticket_policy(origin, &by, command, rules)?;
        self.check_seen_seq_exists(&by, command)?;
        self.check_closing_command(&by, command, rules)?;

        let mut event_bodies = self.events_for_command(&by, command, rules, now)?;
        if matches!(origin, Origin::Client(_)) {
            self.check_side_keeps_queue(&event_bodies)?;
        }
        if let (Origin::Client(sender), Some(first)) = (origin, event_bodies.first())
            && let Some(consequence) = self.event_after_reply(sender, first)
        {
            event_bodies.push(consequence);
        }
        if !event_bodies.is_empty() && self.erased {
            return Err(CommandError::InvalidState("the conversation was erased"));
        }
        if !event_bodies.is_empty() && self.length_limit_forbids_command(origin, command) {
            return Err(CommandError::InvalidState(
                "the conversation has reached its maximum length",
            ));
        }
        let outcome = event_bodies.is_empty().then_some(CommandOutcome::Done);
        Ok(CommandDecision { by, event_bodies, outcome })
    }

    /// A conversation of the maximum length accepts no more events, except its end and its release
    /// by an agent who goes offline.
    fn length_limit_forbids_command(&self, origin: &Origin, command: &Command) -> bool {
        self.head_seq.get() >= MAX_CONVERSATION_EVENTS
            && matches!(origin, Origin::Client(_))
            && !matches!(command, Command::Resolve { .. } | Command::MarkSpam { .. })
    }

    fn events_for_command(
        &self,
        by: &Participant,
        command: &Command,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        Ok(match command {
            // A retried start: the conversation exists and belongs to the caller.
            Command::Start(_) | Command::WriteFirst(_) | Command::StartLinked(_) => vec![],
            Command::FollowGroup { head, step } => self.events_for_group_step(*head, step, now),
            Command::Send { client_msg_id, text, attachments, previous_message, seen_seq } => {
                self.check_message_order(by, previous_message.as_ref())?;
                self.latest_messages.check_all_seen(by, *seen_seq)?;
                self.events_for_message(by, client_msg_id, text, attachments)?
            }
            Command::ScheduleReply { content, time, seen_seq } => {
                self.latest_messages.check_all_seen(by, *seen_seq)?;
                self.events_for_scheduling(content, *time, now)?
            }
            Command::SendScheduledReply { seq } => self.events_for_scheduled_send(*seq)?,
            Command::CancelScheduledReply { seq } => self.events_for_cancelled_reply(*seq)?,
            Command::ReceiveMessage(received) => self.events_for_received_message(received, now)?,
            Command::Answer { client_msg_id, answer, previous_message } => {
                self.check_message_order(by, previous_message.as_ref())?;
                self.events_for_answer_command(client_msg_id, answer)?
            }
            Command::RunMacro { client_msg_id, name, .. } => {
                events_for_macro(rules, client_msg_id, name)?
            }
            Command::FireResolveRules => self.events_for_resolve_rules(now)?,
            Command::FireDelayedRule { name, chat_count } => {
                self.events_for_delayed_rule(rules, name, *chat_count, now)?
            }
            Command::ReplyAsAssistant { turn, reply } => {
                self.events_for_assistant_reply(*turn, reply, now)
            }
            Command::ConfirmActionByLink { ask_seq, form } => {
                self.events_for_action_link(*ask_seq, form, now)?
            }
            Command::DecideAction { ask_seq, is_approved } => {
                self.events_for_action_decision(*ask_seq, *is_approved, now)?
            }
            Command::FinishAction(report) => self.events_for_action_report(report),
            Command::Note { client_msg_id, text, mentions, attachments } => {
                self.events_for_note(client_msg_id, text, mentions, attachments)?
            }
            Command::Whisper { client_msg_id, text } => {
                self.events_for_whisper(client_msg_id, text)?
            }
            Command::MarkRead { seq } => self.check_read_seq(by, *seq)?,
            Command::MarkUnread => self.events_for_unread_mark(),
            Command::MarkSpam { .. } => self.events_for_spam()?,
            Command::Typing { .. } => vec![],
            Command::Resolve { .. } if by.id == self.visitor.id => {
                self.events_for_close(Closer::Customer)
            }
            Command::Resolve { .. } => self.events_for_close(Closer::Staff),
            Command::ResolveBlocked => self.events_for_close(Closer::Block),
            Command::Reopen if by.id == self.visitor.id => {
                let queue = self.queue.clone();
                self.events_for_return(
                    EventBody::Queued { queue, reason: QueuedReason::Reopened },
                    now,
                )
            }
            Command::Reopen => self.events_for_reopen_in_inbox(),
            Command::Rate { score, comment } => self.events_for_rate_command(*score, comment)?,
            Command::Transfer { target, note, warm } => {
                self.events_for_transfer(target, note, *warm)?
            }
            Command::Invite { agent, note } => self.events_for_invitation(agent, note)?,
            Command::Join => self.events_for_join(by)?,
            Command::Leave { agent } => self.events_for_leave(by, *agent),
            Command::Unassign { agent } => self.events_for_unassignment(by, *agent),
            Command::UnassignAbsent { agent, reason } => {
                self.events_for_absent_assignee(*agent, *reason)
            }
            Command::Follow { is_following } => self.events_for_following(by, *is_following)?,
            Command::MoveToQueue { queue } => self.events_for_queue_change(queue.clone()),
            Command::SetPriority { extra_priority_minutes } => {
                self.events_for_priority(*extra_priority_minutes)?
            }
            Command::SetTags { tags } => self.events_for_tags(tags.clone())?,
            Command::ChangeTags { add, remove } => {
                let kept = self.labels.tags().iter().filter(|tag| !remove.contains(tag));
                self.events_for_tags(kept.chain(add).cloned().collect())?
            }
            Command::SetFields { values } => self.events_for_fields(values, rules)?,
            Command::Snooze(request) => self.events_for_snooze_request(request, now)?,
            Command::Wake => self.event_for_waking(WakeReason::Staff).into_iter().collect(),
            Command::CheckTimers if self.is_kept_no_longer(now) => {
                self.events_for_close(Closer::Neglect)
            }
            Command::CheckTimers => self.events_for_ended_timers(rules, now),
            Command::HandleAbsentVisitor { quiet_since } => {
                self.events_for_absent_visitor(*quiet_since, now)
            }
            Command::Offer { offer, agent, expires_at } => {
                self.events_for_offer(*offer, agent, *expires_at, now)?
            }
            Command::Accept { offer, agent } => self.events_for_acceptance(*offer, *agent, now)?,
            Command::Assign { request, has_reservation } => {
                self.events_for_assign_request(request, *has_reservation)?
            }
            Command::AssignInTurn { .. } if self.waits_for_assistant(now) => vec![],
            Command::AssignInTurn { .. } if self.awaits_question_for_assistant(rules, now) => {
                vec![]
            }
            Command::AssignInTurn { assignee } => self.events_for_assignment_in_turn(assignee),
            Command::EndOffer { offer, outcome, reason } => {
                self.events_for_ended_offer(*offer, *outcome, reason)?
            }
            Command::AgentLost { agent } => self.events_for_lost_agent(*agent),
            Command::RemoveMessage { seq, audience } => self.events_for_removal(*seq, *audience)?,
            Command::Erase { reason: erased_reason } => self.events_for_erasure(*erased_reason),
            Command::IdentifyCustomer(sign_in) => self.events_for_customer_sign_in(sign_in)?,
            Command::ResolveAsMissed => self.events_for_missed_request(),
            Command::ReturnTransfer { transferred_at } => {
                self.events_for_returned_transfer(*transferred_at)
            }
            Command::ProvideContact(contact) => self.events_for_contact_details(contact)?,
            // `apply_with_rules` takes it, because its events have many authors.
            Command::Import(_) => vec![],
            Command::RecordActivity(activity) if self.has_removed_source_of(activity) => vec![],
            Command::RecordActivity(activity) if self.ignores_pages_in(activity) => vec![],
            Command::RecordActivity(activity) if self.ticket.has_subject_of(activity) => vec![],
            Command::RecordActivity(activity) => self.events_for_activity(activity)?,
            Command::RecordDelivery(report) => self.events_for_delivery_report(report),
            Command::SetEmailCopies { addresses } => self.events_for_copies(addresses)?,
            Command::SetVerification(address) => self.events_for_verification(address),
            Command::CorrectAddress(correction) => self.events_for_address_correction(correction),
            Command::HandleUnserved { queue, reason: unserved_reason, action, opens_at } => {
                self.events_for_unserved_conversation(queue, *unserved_reason, action, *opens_at)
            }
        })
    }

    /// Finds the outcome of a repeated command. Only the original sender gets it. The caller is not
    /// authorised yet, so the caller's own id is compared.
    fn find_stored_outcome(&self, origin: &Origin, command: &Command) -> Option<CommandOutcome> {
        let client_msg_id = command.client_msg_id()?;
        let sender = match origin {
            Origin::Client(principal) if principal.site != self.site => return None,
            Origin::Client(principal) => principal.id,
            Origin::System => Participant::system_participant().id,
        };
        let (seq, at) = self.recent_messages.find_seq_and_time(sender, client_msg_id)?;
        Some(CommandOutcome::Sent { seq, at, duplicate: true })
    }

    /// Rejects a message that arrives before the message that it follows.
    fn check_message_order(
        &self,
        by: &Participant,
        previous_message: Option<&ClientMsgId>,
    ) -> Result<(), CommandError> {
        match previous_message {
            Some(previous_message)
                if self.recent_messages.find_seq_and_time(by.id, previous_message).is_none() =>
            {
                Err(CommandError::OutOfOrder("the previous message has not arrived yet, retry"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn events_for_message(
        &self,
        by: &Participant,
        id: &ClientMsgId,
        text: &Arc<str>,
        attachments: &[Attachment],
    ) -> Result<Vec<EventBody>, CommandError> {
        // The customer already has an answer that was written in the platform's own app.
        if self.is_resolved() && !(self.is_in_messenger() && id.as_str().starts_with(ECHO_PREFIX)) {
            return Err(CommandError::InvalidState("the conversation is resolved"));
        }

        check_message_content(text, attachments)?;
        if by.id == self.visitor.id
            && attachments.is_empty()
            && let Some(choice) = self.choice_from_plain_text(text)
        {
            return self.events_for_answer(id, &choice);
        }

        Ok(vec![EventBody::Message {
            client_msg_id: id.clone(),
            text: text.clone(),
            attachments: attachments.to_vec(),
            question: None,
            origin: None,
            delivery: None,
            intent: MessageIntent::Question,
        }])
    }

    /// A number beyond the last event would pass every check for unseen messages.
    fn check_seen_seq_exists(
        &self,
        by: &Participant,
        command: &Command,
    ) -> Result<(), CommandError> {
        match command.seen_seq() > Some(self.head_seq) && by.id != self.visitor.id {
            true => Err(CommandError::Invalid("seen_seq is beyond the last event")),
            false => Ok(()),
        }
    }

    fn check_read_seq(&self, by: &Participant, seq: Seq) -> Result<Vec<EventBody>, CommandError> {
        let audience = if by.id == self.visitor.id { Audience::Public } else { Audience::Internal };
        if seq > self.visible_head_seq(audience) {
            return Err(CommandError::Invalid("seq is beyond the last event"));
        }
        Ok(vec![])
    }

    pub(super) fn events_for_tags(
        &self,
        mut tags: Vec<Arc<str>>,
    ) -> Result<Vec<EventBody>, CommandError> {
        tags.sort();
        tags.dedup();
        if tags.len() > MAX_TAGS {
            return Err(CommandError::Invalid("too many tags"));
        }
        if tags.iter().any(|t| t.trim().is_empty() || t.len() > MAX_TAG_BYTES) {
            return Err(CommandError::Invalid("a tag is empty or too long"));
        }
        Ok(if *tags == *self.labels.tags() {
            vec![]
        } else {
            vec![EventBody::TagsChanged { tags }]
        })
    }

    fn events_for_offer(
        &self,
        offer: OfferId,
        agent: &Participant,
        expires_at: Timestamp,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        if agent.agent_id().is_none() {
            return Err(CommandError::Invalid("only an agent can get an offer"));
        }
        match &self.phase {
            ConversationPhase::Offered(open_offer) if open_offer.id == offer => Ok(vec![]),
            // This also prevents a late repetition from reviving an old offer.
            _ if now >= expires_at => Err(CommandError::InvalidState("the offer has expired")),
            ConversationPhase::Waiting if !self.is_in_quick_replies() => {
                Ok(vec![EventBody::Offered { offer, agent: agent.clone(), expires_at }])
            }
            _ => Err(CommandError::InvalidState("the conversation is not waiting")),
        }
    }

    fn events_for_acceptance(
        &self,
        offer: OfferId,
        agent: AgentId,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        match &self.phase {
            ConversationPhase::Assigned { agent: assigned, .. }
                if assigned.agent_id() == Some(agent) =>
            {
                Ok(vec![])
            }
            ConversationPhase::Offered(open_offer)
                if open_offer.id == offer && open_offer.agent.agent_id() == Some(agent) =>
            {
                if now >= open_offer.expires_at {
                    return Err(CommandError::InvalidState("the offer has expired"));
                }
                Ok(self.events_for_assignment(&open_offer.agent))
            }
            _ => Err(CommandError::InvalidState("the offer has ended")),
        }
    }

    fn events_for_ended_offer(
        &self,
        offer: OfferId,
        outcome: OfferOutcome,
        reason: &Arc<str>,
    ) -> Result<Vec<EventBody>, CommandError> {
        if reason.len() > MAX_REASON_BYTES {
            return Err(CommandError::Invalid("the reason is longer than 200 bytes"));
        }
        Ok(match &self.phase {
            ConversationPhase::Offered(open_offer) if open_offer.id == offer => {
                vec![offer_ended_event(open_offer, outcome, reason)]
            }
            // The offer has ended already, so a repetition changes nothing.
            _ => vec![],
        })
    }

    fn events_for_lost_agent(&self, agent: AgentId) -> Vec<EventBody> {
        let mut bodies = match &self.phase {
            ConversationPhase::Offered(open_offer)
                if open_offer.agent.agent_id() == Some(agent) =>
            {
                vec![offer_ended_event(open_offer, OfferOutcome::Withdrawn, "")]
            }
            ConversationPhase::Assigned { agent: assigned, .. }
                if assigned.agent_id() == Some(agent) =>
            {
                vec![
                    EventBody::Released {
                        agent: assigned.clone(),
                        reason: ReleasedReason::AgentLost,
                        next_agent_name: None,
                    },
                    EventBody::Queued {
                        queue: self.queue.clone(),
                        reason: QueuedReason::AgentLost,
                    },
                ]
            }
            _ => vec![],
        };

        // A guest may have an open offer as well.
        bodies.extend(self.event_for_lost_guest(agent));
        bodies
    }
}

pub(super) fn offer_ended_event(offer: &Offer, outcome: OfferOutcome, reason: &str) -> EventBody {
    EventBody::OfferEnded {
        offer: offer.id,
        agent: offer.agent.clone(),
        outcome,
        reason: Arc::from(reason),
    }
}
