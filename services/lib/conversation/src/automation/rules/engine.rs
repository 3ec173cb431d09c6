//! A site's rules, prepared for the owner of its conversations. A message must not cost more with
//! each rule about words that it does not contain.

use super::conditions::{RuleCause, RuleFacts};
use super::reply_limits::ReplyLimits;
use super::trigger::RuleTrigger;
use super::{Rule, SiteRules};
use crate::automation::queue_routes::{ReceptionPolicy, VisitContext, WordFilter, WordIndex};
use crate::opening_hours::OpeningHours;
use crate::tickets::TicketPolicy;
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug)]
pub struct RuleEngine {
    site_rules: Arc<SiteRules>,
    calendars: BTreeMap<CalendarId, Arc<OpeningHours>>,
    ticket_policy: TicketPolicy,
    reception: Option<ReceptionPolicy>,
    reply_limits: ReplyLimits,
    /// The positions of the enabled rules that neither a message nor an agent causes.
    rules_for_other_causes: Vec<usize>,
    /// The positions of the message rules without a condition about words.
    rules_for_any_text: Vec<usize>,
    /// Finds the positions of the other message rules.
    rules_by_word: WordFilter,
}

impl RuleEngine {
    pub fn new(
        site_rules: Arc<SiteRules>,
        calendars: BTreeMap<CalendarId, Arc<OpeningHours>>,
    ) -> Self {
        let mut rules_for_other_causes = Vec::new();
        let mut rules_for_any_text = Vec::new();
        let mut rules_by_word = WordFilter::default();
        for (position, rule) in site_rules.rules.iter().enumerate() {
            if rule.trigger == RuleTrigger::Hand || rule.disabled {
                continue;
            }
            if rule.trigger != RuleTrigger::Message {
                rules_for_other_causes.push(position);
                continue;
            }
            let phrases = &rule.conditions.visit.text;
            if phrases.is_empty() {
                rules_for_any_text.push(position);
            }
            phrases.iter().for_each(|phrase| rules_by_word.add_phrase(phrase, position));
        }
        let ticket_policy = TicketPolicy::default();
        Self {
            site_rules,
            calendars,
            ticket_policy,
            reception: None,
            reply_limits: ReplyLimits::new(),
            rules_for_other_causes,
            rules_for_any_text,
            rules_by_word,
        }
    }

    pub fn with_ticket_policy(self, ticket_policy: TicketPolicy) -> Self {
        Self { ticket_policy, ..self }
    }

    pub fn with_reception(self, reception: Option<ReceptionPolicy>) -> Self {
        Self { reception, ..self }
    }

    pub fn with_reply_limits(self, reply_limits: ReplyLimits) -> Self {
        Self { reply_limits, ..self }
    }

    pub fn reply_limits(&self) -> &ReplyLimits {
        &self.reply_limits
    }

    pub fn reception(&self) -> Option<&ReceptionPolicy> {
        self.reception.as_ref()
    }

    pub fn ticket_policy(&self) -> &TicketPolicy {
        &self.ticket_policy
    }

    pub fn site_rules(&self) -> &SiteRules {
        &self.site_rules
    }

    pub fn calendars(&self) -> &BTreeMap<CalendarId, Arc<OpeningHours>> {
        &self.calendars
    }

    /// `None` if the queue is always open.
    pub(crate) fn hours_of_queue(&self, queue: &QueueId) -> Option<&OpeningHours> {
        self.calendars.get(self.ticket_policy.queue_hours.get(queue)?).map(Arc::as_ref)
    }

    /// The rules that fire for this cause, in their order. Most messages need no facts.
    pub(crate) fn select_rules<'c>(
        &self,
        cause: RuleCause<'_>,
        collect_facts: impl FnOnce() -> RuleFacts<'c>,
        now: Timestamp,
    ) -> Vec<&Rule> {
        let RuleCause::Message(text) = cause else {
            let positions = self.rules_for_other_causes.iter();
            let candidates = positions.map(|position| &self.site_rules.rules[*position]);
            return cause.select_rules(candidates, &collect_facts(), &self.calendars, now);
        };
        let mut positions = self.rules_by_word.find_candidates(text);
        positions.extend(&self.rules_for_any_text);
        if positions.is_empty() {
            return Vec::new();
        }
        positions.sort_unstable();
        positions.dedup();
        let candidates = positions.into_iter().map(|position| &self.site_rules.rules[position]);
        cause.select_rules(candidates, &collect_facts(), &self.calendars, now)
    }
}

impl RuleCause<'_> {
    /// Checks the trigger, and the conditions that belong to it.
    fn triggers_rule(self, rule: &Rule) -> bool {
        let when = &rule.conditions;
        match (self, rule.trigger) {
            (Self::Started { .. }, RuleTrigger::Started)
            | (Self::Message(_), RuleTrigger::Message)
            | (Self::Rated, RuleTrigger::Rated) => true,
            (Self::Answered(answer), RuleTrigger::Answered) => when.answer_holds(answer),
            (Self::Due(target), RuleTrigger::Due) => {
                when.target.is_empty() || when.target.contains(&target)
            }
            (Self::Overdue { kind, after }, _) => {
                let causing_alarm = rule.causing_alarm();
                causing_alarm == Some((kind, None)) || causing_alarm == Some((kind, Some(after)))
            }
            (Self::Resolved(side), RuleTrigger::Resolved) => {
                rule.after.is_none() && when.by.is_none_or(|by| by == side)
            }
            (Self::DelayEnded { side, chat_count }, RuleTrigger::Resolved) => {
                when.by.is_none_or(|by| by == side)
                    && when.chats.is_none_or(|range| range.contains(chat_count))
            }
            _ => false,
        }
    }

    /// The rules among `candidates` that fire, in their order.
    pub fn select_rules<'r>(
        self,
        candidates: impl Iterator<Item = &'r Rule>,
        facts: &RuleFacts<'_>,
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        now: Timestamp,
    ) -> Vec<&'r Rule> {
        let text = match self {
            Self::Started { first_message: text } | Self::Message(text) => text,
            _ => "",
        };
        let visit = VisitContext {
            page: facts.page,
            language: facts.language,
            attributes: &facts.attributes,
            text,
            channel: facts.channel,
            now,
            calendars,
        };

        let words = WordIndex::new(text);
        let fires = |rule: &&Rule| {
            let when = &rule.conditions;
            self.triggers_rule(rule)
                && when.state_holds(facts)
                && when.visit.find_failed_condition(&visit, &words).is_none()
                && when.hours_hold(calendars, now)
        };
        candidates.filter(fires).collect()
    }
}
