//! Checks who may read a conversation and who may send which command. A visitor must never get
//! access to internal events or commands.

use super::command::{Command, CommandError};
use super::state::{Conversation, ConversationPhase};
use crate::principal::{Participant, Principal, UserRole};

impl Conversation {
    /// Whether the caller may know of this conversation. Every agent of the site may read it while
    /// it is resolved or snoozed, so that a returning visitor need not repeat anything.
    pub fn may_read_conversation(&self, principal: &Principal) -> bool {
        let is_agent_of_site = principal.role == UserRole::Agent && principal.site == self.site;
        self.takes_part(principal) || (is_agent_of_site && !self.phase.is_live())
    }

    /// Whether the caller may send any command at all. A supervisor takes part in all conversations
    /// of the site. An agent takes part in those that it has, had last or is offered, and in those
    /// that it has joined or in which it was invited or mentioned.
    pub(super) fn takes_part(&self, principal: &Principal) -> bool {
        if principal.site != self.site {
            return false;
        }
        match principal.role {
            UserRole::Supervisor | UserRole::Administrator => true,
            UserRole::Visitor => principal.id == self.visitor.id,
            UserRole::Agent => {
                let is = |p: &Participant| p.id == principal.id;
                self.last_agent.as_ref().is_some_and(is)
                    || self.phase.assigned_or_offered_agent().is_some_and(is)
                    || self.involved_staff().is_staff_reader(principal.id)
            }
        }
    }

    pub(super) fn authorize_command(
        &self,
        principal: &Principal,
        command: &Command,
    ) -> Result<(), CommandError> {
        if !self.takes_part(principal) {
            return Err(CommandError::NotFound);
        }
        let is_visitor = principal.role == UserRole::Visitor;
        let is_supervisor = principal.role.may_supervise();
        match command {
            Command::Start(_)
            | Command::Reopen
            | Command::ReceiveMessage(_)
            | Command::Rate { .. }
            | Command::Answer { .. }
            | Command::ProvideContact(_) => {
                forbid_unless(is_visitor, "only the visitor may do this")
            }
            Command::Send { .. } | Command::Typing { .. } | Command::MarkRead { .. } => {
                let takes_part =
                    is_visitor || self.is_in_charge(principal) || self.is_guest(principal);
                forbid_unless(takes_part, "only the assigned agent or a guest may do this")
            }
            Command::Resolve => forbid_unless(
                is_visitor || self.is_in_charge(principal) || is_supervisor || self.is_resolved(),
                "only the assigned agent or a supervisor may do this",
            ),
            Command::Note { mentions, .. } => {
                forbid_unless(!is_visitor, "only the staff may do this")?;
                // A mention gives access that outlasts an offer.
                let has_more_than_offer = is_supervisor
                    || self.is_assigned_to(principal)
                    || self.last_agent.as_ref().is_some_and(|agent| agent.id == principal.id)
                    || self.involved_staff().is_staff_reader(principal.id);
                forbid_unless(
                    mentions.is_empty() || has_more_than_offer,
                    "accept the offer before you mention anybody",
                )
            }
            Command::RunMacro { .. } => {
                forbid_unless(self.is_in_charge(principal), "only the assigned agent may do this")
            }
            Command::SetTags { .. } | Command::SetFields { .. } | Command::RecordActivity(_) => {
                forbid_unless(!is_visitor, "only the staff may do this")
            }
            Command::Snooze(_) | Command::SetPriority { .. } => forbid_unless(
                self.is_in_charge(principal) || is_supervisor,
                "only the assigned agent or a supervisor may do this",
            ),
            // A repetition finds the conversation awake, and changes nothing.
            Command::Wake => forbid_unless(
                self.is_in_charge(principal)
                    || is_supervisor
                    || !is_visitor && self.phase.snooze().is_none(),
                "only the assignee or a supervisor may do this",
            ),
            Command::Transfer { target, note, warm } => {
                forbid_unless(!is_visitor, "only the staff may do this")?;
                forbid_unless(
                    self.is_assigned_to(principal)
                        || self.is_repeated_transfer(principal, target, note, *warm),
                    "only the assigned agent may do this",
                )
            }
            Command::Invite { .. } => forbid_unless(
                self.is_assigned_to(principal) || is_supervisor,
                "only the assigned agent or a supervisor may do this",
            ),
            Command::Join => {
                forbid_unless(!is_visitor, "only the staff may do this")?;
                let may_join = self.is_assigned_to(principal)
                    || self.involved_staff().is_staff_reader(principal.id);
                forbid_unless(
                    is_supervisor || may_join,
                    "only invited or mentioned agents may join",
                )
            }
            Command::Leave { agent } => {
                forbid_unless(!is_visitor, "only the staff may do this")?;
                let is_sender = agent.is_none_or(|agent| agent.as_uuid() == principal.id);
                let may_remove_others = self.is_assigned_to(principal) || is_supervisor;
                forbid_unless(
                    is_sender || may_remove_others,
                    "only the assigned agent or a supervisor may remove others",
                )
            }
            Command::Whisper { .. } | Command::ForceRelease { .. } => {
                forbid_unless(is_supervisor, "only a supervisor may do this")
            }
            Command::Offer { .. }
            | Command::Accept { .. }
            | Command::TakeOver { .. }
            | Command::EndOffer { .. }
            | Command::HandleUnserved { .. }
            | Command::FireDelayedRule { .. }
            | Command::RaiseAlarm(_)
            | Command::CheckTimers
            | Command::SnoozeForAbsentVisitor { .. }
            | Command::ReturnTransfer { .. }
            | Command::EndQuickReplies
            | Command::IdentifyCustomer(_)
            | Command::ResolveBlocked
            | Command::Erase { .. }
            | Command::AgentLost { .. } => {
                Err(CommandError::Forbidden("clients may not send this command"))
            }
        }
    }

    pub(super) fn is_resolved(&self) -> bool {
        matches!(self.phase, ConversationPhase::Resolved { .. })
    }

    fn is_assigned_to(&self, principal: &Principal) -> bool {
        matches!(&self.phase, ConversationPhase::Assigned { agent, .. } if agent.id == principal.id)
    }

    /// Whether the caller has the conversation, or owns it while it is snoozed.
    fn is_in_charge(&self, principal: &Principal) -> bool {
        let assignee = self.phase.snooze().and_then(|snooze| snooze.assignee.as_ref());
        self.is_assigned_to(principal)
            || assignee.is_some_and(|assignee| assignee.id == principal.id)
    }

    fn is_guest(&self, principal: &Principal) -> bool {
        principal.role != UserRole::Visitor && self.involved_staff().is_guest(principal.id)
    }
}

fn forbid_unless(ok: bool, reason: &'static str) -> Result<(), CommandError> {
    if ok { Ok(()) } else { Err(CommandError::Forbidden(reason)) }
}
