//! Reads an imported conversation: its times, its queue, and its agents with or without an account.

use super::derived_ids::{derive_uuid, imported_message_id};
use super::importer::Importer;
use crate::shared::api::parse_optional;
use crate::shared::validate::normalize_name;
use frontdesk_conversation::{
    AssistantOutcome, ConversationHistory, HistoricMessage, Outcome, SUBJECT_ATTRIBUTE,
    StartRequest,
};
use frontdesk_core::ids::{AgentId, Seq};
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

impl Importer<'_> {
    /// The result has no messages yet.
    pub(super) fn read_history(
        &self,
        given: &v1::ImportedConversation,
    ) -> Result<ConversationHistory, ApiError> {
        let fields = given
            .fields
            .iter()
            .filter_map(|(name, value)| Some((name.parse().ok()?, value.as_str().into())));
        // A bot would answer the customer.
        let assignee = given.assignee.as_ref().filter(|agent| {
            given.resolved_at.is_some()
                || self
                    .find_account(agent)
                    .is_some_and(|a| !a.disabled && !a.profile.bot && a.role.may_reply())
        });
        let score = given.rating.try_into().unwrap_or(u8::MAX);
        let comment = &given.rating_comment;
        Ok(ConversationHistory {
            external_id: given.external_id.clone(),
            number: given.number.clone(),
            previous_mark: Seq::ZERO,
            start: self.read_start(given)?,
            reply_channel: None,
            messages: Vec::new(),
            extra_priority_minutes: given.extra_priority_minutes,
            fields: fields.collect(),
            assignee: assignee.map(|agent| self.read_agent(agent)).transpose()?,
            tags: given.tags.iter().map(|tag| tag.as_str().into()).collect(),
            rating: (score != 0 || !comment.is_empty()).then(|| (score, comment.as_str().into())),
            resolved_at: given.resolved_at.as_ref().and_then(timestamp_from_proto),
            outcome: read_outcome(given)?,
            was_live: given.live,
            accepted_at: given.accepted_at.as_ref().and_then(timestamp_from_proto),
            answer_due_at: given.answer_due_at.as_ref().and_then(timestamp_from_proto),
            nps: given.nps,
            assistant_outcome: read_assistant_outcome(&given.assistant_outcome)?,
            snoozed_until: given.snoozed_until.as_ref().and_then(timestamp_from_proto),
            waiting_since: given.waiting_since.as_ref().and_then(timestamp_from_proto),
        })
    }

    fn read_start(&self, given: &v1::ImportedConversation) -> Result<StartRequest, ApiError> {
        let queue = parse_optional("queue", &given.queue)?;
        let queue = self.site.find_queue(queue.as_ref().unwrap_or(&self.site.default_queue));
        let queue = queue.ok_or_else(|| ApiError::invalid_field("queue", "does not exist"))?;
        let unless_empty = |text: &str| (!text.is_empty()).then(|| Arc::<str>::from(text));
        let subject =
            unless_empty(&given.subject).map(|subject| (SUBJECT_ATTRIBUTE.into(), subject));
        let attributes = given
            .attributes
            .iter()
            .map(|(key, value)| (Arc::<str>::from(key.as_str()), Arc::<str>::from(value.as_str())));
        Ok(StartRequest {
            attributes: attributes.chain(subject).collect(),
            language: given.language.as_str().into(),
            channel: unless_empty(&given.channel),
            ..StartRequest::for_queue(queue.id.clone())
        })
    }

    /// The result has no attachments yet.
    pub(super) fn read_message(
        &self,
        given: &v1::ImportedMessage,
    ) -> Result<HistoricMessage, ApiError> {
        let no_time = || ApiError::invalid_field("messages.at", "is missing");
        Ok(HistoricMessage {
            id: imported_message_id(&given.external_id),
            at: given.at.as_ref().and_then(timestamp_from_proto).ok_or_else(no_time)?,
            agent: given.agent.as_ref().map(|agent| self.read_agent(agent)).transpose()?,
            text: given.text.as_str().into(),
            is_note: given.note,
            attachments: Vec::new(),
            email_message_id: given.email_message_id.clone(),
        })
    }

    fn find_account(&self, agent: &v1::ImportedAgent) -> Option<&AgentAccount> {
        let account =
            self.accounts.iter().find(|account| account.email.eq_ignore_ascii_case(&agent.email));
        // A workflow may write in a person's name, but that person has not answered.
        account.filter(|account| account.profile.bot || !agent.bot)
    }

    /// A former agent has the same id in all conversations, and so one row in a report.
    fn read_agent(&self, agent: &v1::ImportedAgent) -> Result<Participant, ApiError> {
        if let Some(account) = self.find_account(agent) {
            return Ok(account.profile.to_participant(account.id));
        }
        let problem = "an agent without an account needs a name of 1 to 80 characters";
        let name =
            normalize_name(&agent.name).or(Err(ApiError::InvalidArgument(problem.into())))?;
        let key = if agent.email.is_empty() { &name } else { &agent.email };
        let id = derive_uuid(&self.site.id, "agent", &key.to_lowercase());
        let kind = if agent.bot { ParticipantKind::Bot } else { ParticipantKind::Agent };
        Ok(Participant { kind, ..Participant::agent_participant(AgentId::from_uuid(id), name) })
    }
}

pub(super) fn read_assistant_outcome(outcome: &str) -> Result<Option<AssistantOutcome>, ApiError> {
    let parsed = (!outcome.is_empty()).then(|| outcome.parse()).transpose();
    parsed.map_err(|_| ApiError::invalid_field("assistant_outcome", "is not valid"))
}

/// The other outcomes name something that only Frontdesk does.
pub(super) fn read_outcome(given: &v1::ImportedConversation) -> Result<Option<Outcome>, ApiError> {
    Ok(Some(match given.outcome() {
        v1::Outcome::Unspecified | v1::Outcome::Imported => return Ok(None),
        _ if given.resolved_at.is_none() => {
            return Err(ApiError::invalid_field("outcome", "needs resolved_at"));
        }
        v1::Outcome::Answered => Outcome::Answered,
        v1::Outcome::ClosedWithoutReply => Outcome::ClosedWithoutReply,
        v1::Outcome::Confirmed => Outcome::Confirmed,
        v1::Outcome::Withdrawn => Outcome::Withdrawn,
        v1::Outcome::Missed => Outcome::Missed,
        _ => return Err(ApiError::invalid_field("outcome", "cannot be imported")),
    }))
}
