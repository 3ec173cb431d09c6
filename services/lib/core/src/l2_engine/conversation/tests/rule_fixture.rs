//! A site with rules, and a conversation on it whose events are all recorded.

use super::*;
use crate::ids::Seq;
use crate::localized_text::LocalizedText;
use crate::rules::{
    AnswerInput, Question, QuestionChoice, QuestionKind, Rule, RuleEngine, RuleTrigger, SiteRules,
};
use crate::site::{QueueConfig, SiteConfig};
use crate::statistics::{
    CountStatistic, Dimension, DurationStatistic, Episode, FigureCounter, RecordBuilder,
    StatisticsRow, StatisticsTable,
};

pub(super) fn english(text: &str) -> LocalizedText {
    LocalizedText::new([("en".into(), text.into())].into()).unwrap()
}

pub(super) fn message_action(text: &str) -> RuleAction {
    RuleAction::Message(english(text))
}

pub(super) fn ask_action(question: &str) -> RuleAction {
    RuleAction::Ask(question.parse().unwrap())
}

pub(super) fn asking_rule(trigger: RuleTrigger, question: &str) -> Rule {
    Rule::new(question, trigger, vec![ask_action(question)])
}

pub(super) fn keyword_rule(word: &str, actions: Vec<RuleAction>) -> Rule {
    let mut rule = Rule::new(word, RuleTrigger::Message, actions);
    rule.conditions.visit.text = vec![word.to_owned()];
    rule
}

/// The rules, with one question of each kind.
pub(super) fn rules_with_questions(rules: Vec<Rule>) -> Arc<SiteRules> {
    let choice =
        |name: &str, actions| QuestionChoice { name: name.into(), label: english(name), actions };
    let question = |name: &str, kind, actions| Question {
        name: name.parse().unwrap(),
        kind,
        text: english(&format!("{name}?")),
        choices: vec![],
        actions,
    };

    let choices = vec![
        choice("hours", vec![message_action("9 to 5")]),
        choice("tax", vec![RuleAction::MoveToQueue(queue_id("support"))]),
        choice("order", vec![ask_action("code")]),
    ];

    let yes_or_no =
        vec![choice("yes", vec![RuleAction::Webhook("newsletter".into())]), choice("no", vec![])];
    let questions = vec![
        Question { choices, ..question("topic", QuestionKind::Choice, vec![]) },
        question("code", QuestionKind::Code, vec![]),
        question("text", QuestionKind::Text, vec![]),
        question("email", QuestionKind::Email, vec![]),
        question("phone", QuestionKind::Phone, vec![]),
        question("stars", QuestionKind::Stars, vec![ask_action("score")]),
        question("score", QuestionKind::Score, vec![]),
        Question { choices: yes_or_no, ..question("offers", QuestionKind::Choice, vec![]) },
    ];
    Arc::new(SiteRules { rules, questions, ..SiteRules::default() })
}

pub(super) fn engine_with_assistant(rules: Vec<Rule>) -> RuleEngine {
    let mut rules = rules_with_questions(rules);
    Arc::make_mut(&mut rules).assistant.enabled = true;
    RuleEngine::new(rules, BTreeMap::new())
}

pub(super) fn site_with_rules(rules: Arc<SiteRules>) -> SiteConfig {
    SiteConfig {
        id: SITE.parse().unwrap(),
        default_queue: queue_id("sales"),
        queues: ["sales", "support"].map(|q| QueueConfig::queue_with_defaults(queue_id(q))).into(),
        rules,
        ..SiteConfig::default()
    }
}

pub(super) fn answer_command(id: &str, ask_seq: Seq, value: &str, comment: &str) -> Command {
    let answer = AnswerInput { ask_seq, value: value.into(), comment: comment.into() };
    Command::Answer { client_msg_id: id.parse().unwrap(), answer, previous_message: None }
}

pub(super) fn macro_command(id: &str, name: &str) -> Command {
    Command::RunMacro { client_msg_id: id.parse().unwrap(), name: name.into(), seen_seq: None }
}

/// A short description of an event, for comparisons.
pub(super) fn describe_event(event: &Event) -> String {
    match &event.body {
        EventBody::Message { text, .. } => text.to_string(),
        EventBody::AssistantAsked => "assistant_asked".into(),
        EventBody::AssistantReplied(_) => "assistant_replied".into(),
        EventBody::AssistantConfirmed => "assistant_confirmed".into(),
        EventBody::AssistantHandedOver => "assistant_handed_over".into(),
        EventBody::ActionAdvanced { .. } | EventBody::ActionEnded(_) => "assistant_action".into(),
        EventBody::RuleFired(fired) => format!("rule {}", fired.rule),
        EventBody::Queued { queue, reason } => format!("{queue}: {reason:?}"),
        EventBody::MovedToInbox { queue, reason } => format!("inbox {queue}: {reason:?}"),
        EventBody::TagsChanged { tags } => format!("tags {}", tags.join(" ")),
        EventBody::Resolved { outcome } => format!("resolved {outcome:?}"),
        other => format!("{other:?}").chars().take_while(char::is_ascii_alphabetic).collect(),
    }
}

pub(super) struct ChatWithRules {
    pub(super) engine: RuleEngine,
    pub(super) conversation: Conversation,
    pub(super) events: Vec<Event>,
    pub(super) now_secs: u64,
}

impl ChatWithRules {
    /// Starts the conversation at 100 s.
    pub(super) fn start(rules: Vec<Rule>, first_message: Option<&str>) -> Self {
        let first_message = first_message.map(|text| ("first".parse().unwrap(), text.into()));
        Self::start_with_request(rules, StartRequest { first_message, ..start_request() })
    }

    pub(super) fn start_with_assistant(rules: Vec<Rule>, first_message: Option<&str>) -> Self {
        let first_message = first_message.map(|text| ("first".parse().unwrap(), text.into()));
        let start = StartRequest { first_message, ..start_request() };
        Self::start_with_engine(engine_with_assistant(rules), start)
    }

    pub(super) fn start_with_request(rules: Vec<Rule>, start: StartRequest) -> Self {
        let engine = RuleEngine::new(rules_with_questions(rules), BTreeMap::new());
        Self::start_with_engine(engine, start)
    }

    pub(super) fn start_with_engine(engine: RuleEngine, start: StartRequest) -> Self {
        Self::start_with_command(engine, &Command::Start(Box::new(start)))
    }

    pub(super) fn start_with_command(engine: RuleEngine, start: &Command) -> Self {
        let id = ConversationId::from_uuid(Uuid::from_u128(100));
        let (conversation, applied) = Conversation::start_with_rules(
            id,
            Default::default(),
            &visitor_origin(),
            start,
            Some(&engine),
            at_secs(100),
        )
        .unwrap();
        Self { engine, conversation, events: applied.events, now_secs: 100 }
    }

    pub(super) fn try_command(
        &mut self,
        origin: &Origin,
        command: &Command,
    ) -> Result<AppliedCommand, CommandError> {
        let rules = Some(&self.engine);
        let now = at_secs(self.now_secs);
        let applied = self.conversation.apply_with_rules(origin, command, rules, now)?;
        self.events.extend(applied.events.clone());
        Ok(applied)
    }

    /// Describes the events that the command causes.
    pub(super) fn run_command(&mut self, origin: &Origin, command: &Command) -> Vec<String> {
        self.try_command(origin, command).unwrap().events.iter().map(describe_event).collect()
    }

    /// Fires the rules that have waited for an Undo, as the courier does.
    pub(super) fn pass_undo_time(&mut self) -> Vec<String> {
        self.now_secs += UNDO_TIME.to_duration().as_secs();
        self.run_command(&Origin::System, &Command::FireResolveRules)
    }

    pub(super) fn send_as_visitor(&mut self, text: &str) -> Vec<String> {
        self.run_command(&visitor_origin(), &send_command(&format!("m{}", self.events.len()), text))
    }

    pub(super) fn answer_for_open_question(&self, value: &str, comment: &str) -> Command {
        let ask_seq =
            self.conversation.automation.open_question().map_or(Seq::ZERO, |(seq, _)| seq);
        answer_command(&format!("m{}", self.events.len()), ask_seq, value, comment)
    }

    pub(super) fn answer_question(&mut self, value: &str) -> Vec<String> {
        self.run_command(&visitor_origin(), &self.answer_for_open_question(value, ""))
    }

    pub(super) fn assign_to_agent(&mut self, agent: u128) {
        let expires_at = at_secs(self.now_secs + 30);
        self.run_command(&Origin::System, &offer_command(agent, agent, expires_at));
        self.run_command(&Origin::System, &accept_command(agent, agent));
    }

    pub(super) fn described_events(&self) -> Vec<String> {
        self.events.iter().map(describe_event).collect()
    }

    /// The figures of one agent, or those that count for nobody.
    fn reported_row(&self, agent: Option<u128>) -> StatisticsRow {
        let mut counter = FigureCounter::new(self.conversation.id());
        self.events.iter().for_each(|event| counter.apply_event(event));
        let cells = Vec::from_iter(
            counter.into_shares(&SiteConfig::default()).into_values().map(|share| share.cells),
        )
        .concat();

        let mut table = StatisticsTable::new(Vec::new());
        table.add_filter(
            Dimension::Agent,
            &agent.map(|id| agent_id(id).to_string()).unwrap_or_default(),
        );
        table.read_single_share(at_secs(0), &cells, None).unwrap()
    }

    pub(super) fn reported_count(&self, agent: Option<u128>, name: &str) -> u64 {
        let mut all = <CountStatistic as strum::IntoEnumIterator>::iter();
        self.reported_row(agent).count_of(all.find(|one| <&str>::from(*one) == name).unwrap())
    }

    /// The mean of a duration, if it was measured.
    pub(super) fn reported_secs(&self, agent: u128, name: &str) -> Option<u64> {
        let (_, statistic) = DurationStatistic::with_names().find(|one| one.0 == name).unwrap();
        let times = self.reported_row(Some(agent)).duration_distribution(statistic, false);
        (times.count > 0).then(|| times.mean.get() / 1_000)
    }

    pub(super) fn episodes(&self) -> Vec<Episode> {
        let mut builder = RecordBuilder::new(self.conversation.id());
        self.events.iter().for_each(|event| builder.apply_event(event));
        builder.into_record().episodes
    }
}
