//! Tests when the courier proposes delayed rules, against a conversation in memory.

use super::*;
use bytes::Bytes;
use frontdesk_core::conversation::{Conversation, EventBody, StartRequest};
use frontdesk_core::ids::{ConversationId, NodeId, SiteId, VisitorId};
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::rules::{NumberRange, RuleAction, RuleEngine, RuleTrigger};
use frontdesk_rpc::{
    CommandReplyFuture, ConversationOwner, ConversationPageStart, ConversationSummaryPage,
    EventPage, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use uuid::Uuid;

const HOUR: u64 = 60;
const DAY: u64 = 24 * HOUR;

fn at_minute(minute: u64) -> Timestamp {
    Timestamp::ZERO + Millis::from_mins(minute)
}

fn delayed_rule(name: &str, after_minutes: u64) -> Rule {
    let rule = Rule::new(name, RuleTrigger::Closed, vec![RuleAction::Transcript]);
    Rule { after: Some(Millis::from_mins(after_minutes)), ..rule }
}

/// Started and ended by its visitor at this minute.
fn closed_conversation(minute: u64) -> Conversation {
    let visitor = Origin::Client(Principal {
        site: "demo".parse().unwrap(),
        role: UserRole::Visitor,
        id: Uuid::from_u128(1),
        name: "".into(),
        is_bot: false,
    });
    let start = Command::Start(StartRequest {
        queue: "general".parse().unwrap(),
        attributes: BTreeMap::new(),
        page: "".into(),
        language: "".into(),
        channel: None,
        time_zone: None,
        extra_priority_minutes: 0,
        consent_version: None,
        first_message: None,
        customer: None,
        invitation: None,
    });
    let (id, now) = (ConversationId::from_uuid(Uuid::now_v7()), at_minute(minute));
    let (mut conversation, _) =
        Conversation::start_conversation(id, &visitor, &start, now).unwrap();
    conversation.apply_command(&visitor, &Command::Close, now).unwrap();
    conversation
}

/// Owns one conversation, which has ended at minute 10.
struct OwnerOfClosedChat {
    engine: RuleEngine,
    state: Mutex<ClosedChatState>,
}

struct ClosedChatState {
    conversation: Conversation,
    earlier_chats: Vec<ConversationSummary>,
    now: Timestamp,
    is_frozen: bool,
    fired_rules: Vec<String>,
}

impl OwnerOfClosedChat {
    fn new(rules: Vec<Rule>) -> Arc<Self> {
        let rules = Arc::new(SiteRules { rules, questions: Vec::new() });
        let state = ClosedChatState {
            conversation: closed_conversation(10),
            earlier_chats: Vec::new(),
            now: Timestamp::ZERO,
            is_frozen: false,
            fired_rules: Vec::new(),
        };
        Arc::new(Self { engine: RuleEngine::new(rules, BTreeMap::new()), state: state.into() })
    }

    fn subscriber(self: &Arc<Self>) -> Option<DelayedRuleSubscriber> {
        let sessions: Arc<dyn Sessions> = self.clone();
        DelayedRuleSubscriber::for_rules(&sessions, self.engine.site_rules())
    }

    async fn call_subscriber_at(self: &Arc<Self>, minute: u64) -> NextCall {
        let now = at_minute(minute);
        self.state.lock().now = now;
        let summary = self.state.lock().conversation.summary();
        let subscriber = self.subscriber().unwrap();
        subscriber.propose_due_rules(self.engine.site_rules(), &summary, 0, now).await
    }

    fn fired_rules(&self) -> Vec<String> {
        self.state.lock().fired_rules.clone()
    }
}

#[async_trait]
impl ConversationOwner for OwnerOfClosedChat {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let state = &mut *self.state.lock();
        if state.is_frozen {
            return CommandReplyFuture::from_future(std::future::pending());
        }
        let CommandEnvelope { origin, command, .. } = &envelope;
        let applied =
            state.conversation.apply_with_rules(origin, command, Some(&self.engine), state.now);
        let applied = applied.unwrap();
        for event in &applied.events {
            if let EventBody::RuleFired(fired) = &event.body {
                state.fired_rules.push(fired.rule.to_string());
            }
        }
        CommandReplyFuture::from_future(std::future::ready(Ok(applied.outcome)))
    }

    async fn attach_gateway(
        &self,
        _: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        Err(ApiError::Unimplemented("attach_gateway".into()))
    }

    async fn detach_gateway(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, _: EventPageQuery) -> Result<EventPage, ApiError> {
        Err(ApiError::Unimplemented("read_event_page".into()))
    }

    fn send_hint_to_gateways(&self, _: ConversationId, _: bool, _: Bytes) {}
}

#[async_trait]
impl Sessions for OwnerOfClosedChat {
    async fn list_visitor_conversation_summaries(
        &self,
        _: &SiteId,
        _: VisitorId,
        _: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        let summaries = self.state.lock().earlier_chats.clone();
        Ok(ConversationSummaryPage { summaries, next_page: None })
    }
}

#[test]
fn only_sites_with_delayed_rules_are_followed() {
    let at_once = Rule { after: None, ..delayed_rule("at once", 0) };
    let disabled = Rule { disabled: true, ..delayed_rule("off", DAY) };
    assert!(OwnerOfClosedChat::new(vec![at_once, disabled]).subscriber().is_none());

    let rules = [7, 5].map(|m| Rule { in_force_since: at_minute(m), ..delayed_rule("r", DAY) });
    let profile = OwnerOfClosedChat::new(rules.into()).subscriber().unwrap().profile();
    assert_eq!(profile.start, SubscriberStart::At(at_minute(5)));
}

#[tokio::test]
async fn each_rule_sets_a_timer_and_fires_once() {
    let owner =
        OwnerOfClosedChat::new(vec![delayed_rule("week", 7 * DAY), delayed_rule("day", DAY)]);
    assert_eq!(owner.call_subscriber_at(10).await, NextCall::At(at_minute(10 + DAY)));
    assert!(owner.fired_rules().is_empty());
    for _ in 0..2 {
        assert_eq!(owner.call_subscriber_at(10 + DAY).await, NextCall::At(at_minute(10 + 7 * DAY)));
    }
    assert_eq!(owner.call_subscriber_at(10 + 7 * DAY).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["day", "week"]);
}

#[tokio::test]
async fn courier_that_was_away_skips_outdated_and_newer_rules() {
    let newer = Rule { in_force_since: at_minute(11), ..delayed_rule("newer", 3 * DAY) };
    let rules = vec![delayed_rule("outdated", DAY), delayed_rule("late", 3 * DAY), newer];
    let owner = OwnerOfClosedChat::new(rules);
    assert_eq!(owner.call_subscriber_at(3 * DAY + 5 * HOUR).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["late"]);
}

#[tokio::test]
async fn returning_visitors_are_counted() {
    let mut rule = delayed_rule("discount", DAY);
    rule.conditions.chats = Some(NumberRange { min: Some(2), max: None });
    for (other_chat_minute, firings) in [(5, 1), (20, 0)] {
        let owner = OwnerOfClosedChat::new(vec![rule.clone()]);
        owner.state.lock().earlier_chats = vec![closed_conversation(other_chat_minute).summary()];
        owner.call_subscriber_at(10 + DAY).await;
        assert_eq!(owner.fired_rules().len(), firings);
    }
}

#[tokio::test(start_paused = true)]
async fn unanswered_proposal_is_retried() {
    let owner = OwnerOfClosedChat::new(vec![delayed_rule("day", DAY)]);
    owner.state.lock().is_frozen = true;
    let next = owner.call_subscriber_at(10 + DAY).await;
    assert!(matches!(next, NextCall::Retry { at, .. } if at > at_minute(10 + DAY)), "{next:?}");
    owner.state.lock().is_frozen = false;
    assert_eq!(owner.call_subscriber_at(11 + DAY).await, NextCall::OnNewEvents);
    assert_eq!(owner.fired_rules(), ["day"]);
    assert!(retry_pause(u32::MAX) <= Millis::from_secs(64));
}
