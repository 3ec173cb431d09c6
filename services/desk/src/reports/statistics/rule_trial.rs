//! Replays stored conversations against the rules of a document that is not in force. It changes
//! nothing, and reads only the newest conversations.

use super::report::saturate_to_u32;
use super::service::StatisticsService;
use crate::shared::error::DeskError;
use crate::sites::configuration::api::invalid_document_error;
use crate::sites::configuration::outcome::ApplyOptions;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::automation::rules::{Rule, RuleTrigger};
use frontdesk_conversation_proto::event_from_proto;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationPageStart, count_visitor_chats,
};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::principal::Audience;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::conversations::rule_replay::{RuleFiring, RuleReplay};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::Instant;

const DEFAULT_PERIOD: Millis = Millis::from_mins(30 * 24 * 60);
const MAX_CONVERSATIONS: u32 = 1_000;
/// Somebody waits in front of a form.
const MAX_READING_TIME: Duration = Duration::from_secs(10);
const MAX_EXAMPLES: usize = 10;

/// The firings of one rule.
#[derive(Default)]
struct FiringTally<'a> {
    count: u64,
    /// Newest first.
    examples: Vec<(Timestamp, &'a ConversationSummary)>,
}

impl<'a> FiringTally<'a> {
    fn add_firing(&mut self, at: Timestamp, conversation: &'a ConversationSummary) {
        self.count += 1;
        self.examples.push((at, conversation));
        self.examples.sort_by_key(|(at, _)| Reverse(*at));
        self.examples.truncate(MAX_EXAMPLES);
    }

    fn into_tried_rule(self, rule: &Rule) -> v1::TriedRule {
        let examples = self.examples.into_iter().map(|(at, conversation)| v1::RuleFiringExample {
            conversation_id: conversation.id.to_string(),
            at: Some(timestamp_to_proto(at)),
            visitor_name: conversation.visitor.name.to_string(),
        });
        v1::TriedRule {
            name: rule.name.to_string(),
            is_replayable: is_replayable(rule),
            fired_count: saturate_to_u32(self.count),
            examples: examples.collect(),
        }
    }
}

fn is_replayable(rule: &Rule) -> bool {
    !matches!(rule.trigger, RuleTrigger::Visit | RuleTrigger::Event | RuleTrigger::Hand)
}

impl StatisticsService {
    pub(crate) async fn replay_draft_rules(
        &self,
        site: &SiteId,
        request: &v1::TryRulesRequest,
    ) -> Result<v1::TryRulesResponse, ApiError> {
        let from = match &request.from {
            Some(from) => self.parse_statistics_period(Some(from), None)?.0,
            None => self.clock.now() - DEFAULT_PERIOD,
        };
        let options = ApplyOptions { prune: request.prune, ..Default::default() };
        let draft = self.documents.check_draft_site(site, &request.document, options).await?;
        let draft = draft.map_err(invalid_document_error)?;
        let deadline = Instant::now() + MAX_READING_TIME;
        // A delayed rule fires within the period for conversations that ended before it.
        let delays = draft.rules.delayed_rules().filter_map(Rule::delay_after_resolve);
        let active_since = from - delays.max().unwrap_or_default();
        let (newest, oldest) = self.list_newest_and_oldest(site, active_since).await?;
        let rules = &draft.rules.rules;
        let mut tallies: Vec<_> = rules.iter().map(|_| FiringTally::default()).collect();
        let mut conversation_count = 0;
        let mut is_partial = oldest.is_some();
        for conversation in &newest {
            let Some(firings) = self.replay_conversation(&draft, conversation, deadline).await?
            else {
                is_partial = true;
                break;
            };
            for firing in firings.iter().filter(|firing| firing.at >= from) {
                if let Some(index) = rules.iter().position(|rule| rule.name == firing.rule) {
                    tallies[index].add_firing(firing.at, conversation);
                }
            }
            conversation_count += 1;
            is_partial &= oldest != Some(conversation.id);
        }

        let rules = tallies.into_iter().zip(rules).map(|(tally, rule)| tally.into_tried_rule(rule));
        let rules = rules.collect();
        Ok(v1::TryRulesResponse { rules, conversation_count, is_partial })
    }

    /// The newest conversations with activity since `from`, and the oldest one of that period. The
    /// list is complete if it contains the oldest.
    async fn list_newest_and_oldest(
        &self,
        site: &SiteId,
        from: Timestamp,
    ) -> Result<(Vec<ConversationSummary>, Option<ConversationId>), ApiError> {
        let start = ConversationPageStart { changed_since: from, after_id: None };
        let oldest = self
            .sessions
            .list_changed_conversation_summaries(Some(site.clone()), start, 1, SystemRight::Reports)
            .await?;
        let filter = ConversationFilter::AllOfSite;
        let mut newest = self
            .sessions
            .list_conversation_summaries(
                site.clone(),
                filter,
                MAX_CONVERSATIONS,
                SystemRight::Reports,
            )
            .await?;
        newest.retain(|conversation| conversation.last_event_at >= from);
        Ok((newest, oldest.summaries.first().map(|conversation| conversation.id)))
    }

    /// `None` if the deadline passes first.
    async fn replay_conversation(
        &self,
        draft: &SiteConfig,
        conversation: &ConversationSummary,
        deadline: Instant,
    ) -> Result<Option<Vec<RuleFiring>>, DeskError> {
        let mut replay = RuleReplay::new(draft);
        if draft.rules.delayed_rules().any(|rule| rule.conditions.chats.is_some()) {
            replay =
                replay.with_chat_count(count_visitor_chats(&*self.sessions, conversation).await?);
        }

        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            if Instant::now() >= deadline {
                return Ok(None);
            }
            let page = self
                .sessions
                .scan_event_page(conversation.id, Audience::Internal, after, SystemRight::Reports)
                .await?;
            for event in page.events {
                // Rules do not depend on which events the visitor may see.
                let event = event_from_proto(event, Seq::ZERO);
                replay.apply_event(&event?);
            }
            next_page = page.next_page;
        }
        Ok(Some(replay.finish(self.clock.now())))
    }
}
