//! Tests that only a confirmed action becomes a call, with its own arguments and customer.

use super::fixtures::channels::received_email;
use super::*;
use crate::knowledge::actions::{ActionCall, OwnItems, PreparedAction};
use crate::sites::configuration::SiteConfig;
use frontdesk_core::ids::Seq;
use serde_json::{Value, json};

const PROMPT: &str = "Cancel it?\n\n- order: 7\n1. Confirm\n2. No, thanks\n3. Talk to a person";

struct ShopChat {
    chat: ChatWithRules,
    site: SiteConfig,
    customer: ActionCustomer,
    ask_seq: Seq,
}

impl ShopChat {
    fn new(kind: &str, chat: ChatWithRules, origin: Option<&MessageOrigin>) -> Self {
        let site = json!({
            "webhooks": [{ "name": "shop", "url": "https://shop.example" }],
            "actions": [{
                "name": "cancel", "webhook": "shop", "kind": kind,
                "confirmation": { "en": "Cancel it?" },
                "arguments": [
                    { "name": "order", "schema": r#"{"type": "integer"}"# },
                    { "name": "note", "optional": true },
                ],
            }],
        });
        let customer = ActionCustomer::of_asker(&chat.conversation.summary(), origin).unwrap();
        Self { chat, site: serde_json::from_value(site).unwrap(), customer, ask_seq: Seq::ZERO }
    }

    fn in_widget(kind: &str) -> Self {
        let start = StartRequest {
            first_message: Some(("first".parse().unwrap(), "Cancel my order".into())),
            customer: Some(Arc::new(SignedCustomer {
                id: "4711".into(),
                ..SignedCustomer::default()
            })),
            ..start_request()
        };
        Self::new(
            kind,
            ChatWithRules::start_with_engine(engine_with_assistant(vec![]), start),
            None,
        )
    }

    fn on_channel(kind: &str, channel: &str, check: SenderCheck) -> Self {
        let mut first = ReceivedMessage { start: Some(start_request()), ..received_email("first") };
        first.origin.channel = channel.into();
        first.origin.sender_check = check;
        first.contact.take_if(|_| channel != "email");
        let command = Command::ReceiveMessage(Box::new(first.clone()));
        let chat = ChatWithRules::start_with_command(engine_with_assistant(vec![]), &command);
        Self::new(kind, chat, Some(&first.origin))
    }

    fn prepare(&self, arguments: &Value) -> Result<PreparedAction, String> {
        self.site.find_action("cancel").unwrap().prepare_call(
            arguments,
            &self.customer,
            "en",
            &OwnItems::default(),
        )
    }

    fn propose(mut self, prepared: PreparedAction) -> Self {
        let PreparedAction::Propose(proposal) = prepared else { panic!("it runs unasked") };
        let turn = self.chat.conversation.request().assistant_turn().unwrap();
        let reply = Box::new(AssistantReply::ProposeAction(proposal));
        self.chat.run_command(&Origin::System, &Command::ReplyAsAssistant { turn, reply });
        self.ask_seq = self.chat.conversation.summary().ticket.action.as_ref().unwrap().ask_seq();
        self
    }

    fn with_proposal(self) -> Self {
        let prepared = self.prepare(&json!({ "order": 7 })).unwrap();
        self.propose(prepared)
    }

    fn with_form(self) -> Self {
        let prepared = self.site.find_action("cancel").unwrap().prepare_form(
            "",
            &self.customer,
            "en",
            &OwnItems::default(),
        );
        self.propose(prepared.unwrap())
    }

    fn press_confirm(&mut self) -> bool {
        let press =
            answer_command(&format!("p{}", self.chat.events.len()), self.ask_seq, "confirm", "");
        self.chat.try_command(&visitor_origin(), &press).is_ok()
    }

    fn submit_link(&mut self, order: &str) -> bool {
        let form = [("order".into(), order.into())].into();
        let command = Command::ConfirmActionByLink { ask_seq: self.ask_seq, form };
        self.chat.try_command(&Origin::System, &command).is_ok()
    }

    fn finish(&mut self, outcome: ActionOutcome, next: AfterAction) -> Vec<String> {
        let report = ActionReport { ask_seq: self.ask_seq, outcome, answer: None, next };
        self.chat.run_command(&Origin::System, &Command::FinishAction(Box::new(report)))
    }

    /// As a new owner of the conversation would find it.
    fn due_call(&self) -> Option<ActionCall> {
        let pending = replay_events(&self.chat.events).summary().ticket.action?;
        self.site.find_action("cancel")?.confirmed_call(&pending, at_secs(self.chat.now_secs)).ok()
    }
}

#[test]
fn write_runs_once_after_the_button() {
    let mut shop = ShopChat::in_widget("write").with_proposal();
    assert!(shop.chat.described_events().contains(&PROMPT.to_owned()));
    assert_eq!(shop.due_call(), None);

    assert_eq!([shop.press_confirm(), shop.press_confirm()], [true, false]);

    let call = shop.due_call().unwrap();
    assert_eq!(call.arguments(), json!({ "order": 7 }));
    assert_eq!(call.customer().external_id(), Some("4711"));
    let done = ActionOutcome::Done(json!({}));
    assert_eq!(shop.finish(done.clone(), AfterAction::AskModel)[1], "That is done.");
    assert!(shop.finish(done, AfterAction::AskModel).is_empty());

    let old_button = shop.ask_seq;
    let mut next = ShopChat { ask_seq: old_button, ..shop.with_proposal() };
    assert!(!next.press_confirm() && !next.submit_link("7"));
}

#[test]
fn typed_words_confirm_no_action() {
    let mut shop = ShopChat::in_widget("write").with_proposal();
    for text in ["1", "Confirm", "Yes please!"] {
        assert!(shop.chat.conversation.is_with_assistant());
        shop.chat.send_as_visitor(text);
        assert_eq!(shop.due_call(), None);
    }
    assert!(!shop.chat.conversation.is_with_assistant());
}

#[test]
fn form_asks_again_for_a_value_that_does_not_fit() {
    let mut shop = ShopChat::in_widget("write").with_form();
    assert!(shop.chat.answer_question("7x").contains(&"Please enter: order".to_owned()));
    assert!(shop.chat.send_as_visitor("#7").contains(&PROMPT.to_owned()));

    assert_eq!(shop.chat.answer_question("decline")[2], "I have not changed anything.");
    assert_eq!(shop.chat.conversation.summary().ticket.action, None);
}

#[test]
fn form_has_a_button_for_a_person() {
    let mut shop = ShopChat::in_widget("write").with_form();
    assert!(shop.chat.answer_question("person").contains(&"assistant_handed_over".to_owned()));
    assert_eq!(shop.chat.conversation.summary().ticket.action, None);
}

#[test]
fn form_takes_an_unambiguous_number_from_the_question() {
    let shop = ShopChat::in_widget("write");
    for (question, arguments) in [
        ("Cancel the 2 mugs of #10533, please", json!({ "order": 10533 })),
        ("取消订单10533", json!({ "order": 10533 })),
        ("Cancel 10533, not 10528", json!({})),
    ] {
        let prepared = shop.site.find_action("cancel").unwrap().prepare_form(
            question,
            &shop.customer,
            "en",
            &OwnItems::default(),
        );
        let Ok(PreparedAction::Propose(proposal)) = prepared else { panic!("it runs unasked") };
        assert_eq!(proposal.arguments(), arguments);
    }
}

#[test]
fn thanks_after_two_actions_resolve_the_chat() {
    let mut shop = ShopChat::in_widget("write");
    for text in ["And the other order", "Yes, thanks"] {
        shop = shop.with_proposal();
        assert!(shop.press_confirm());
        shop.finish(ActionOutcome::Done(json!({})), AfterAction::AskIfSolved);
        shop.chat.send_as_visitor(text);
    }
    assert_eq!(shop.chat.conversation.request().outcome(), Some(Outcome::Confirmed));
}

#[test]
fn link_fills_only_missing_arguments_and_works_once() {
    let email = || ShopChat::on_channel("write", "email", SenderCheck::Verified);
    let mut form = email().with_form();
    assert_eq!(["x", "8", "9"].map(|order| form.submit_link(order)), [false, true, false]);
    assert_eq!(form.due_call().unwrap().arguments(), json!({ "order": 8 }));

    let mut complete = email().with_proposal();
    assert!(!complete.press_confirm() && complete.submit_link("8"));
    assert_eq!(complete.due_call().unwrap().arguments(), json!({ "order": 7 }));
}

#[test]
fn action_link_ends_when_the_conversation_moves_on() {
    let copies = Command::SetEmailCopies {
        addresses: vec!["eve@other.example".parse().unwrap()],
        seen_seq: None,
    };
    for (origin, command, now_secs) in [
        (visitor_origin(), Command::ReceiveMessage(Box::new(received_email("second"))), 101),
        (agent_origin(ANN), send_command("reply", "I have cancelled it."), 101),
        (agent_origin(ANN), Command::Resolve { seen_seq: None }, 101),
        (agent_origin(ANN), copies, 101),
        (Origin::System, Command::CheckTimers, 100 + 86_400),
    ] {
        let mut shop =
            ShopChat::on_channel("write", "email", SenderCheck::Verified).with_proposal();
        shop.chat.now_secs = now_secs;
        shop.chat.run_command(&origin, &command);
        assert!(!shop.submit_link("7"), "{command:?}");
    }
}

#[test]
fn sms_needs_the_link_even_for_a_read() {
    let verified = ShopChat::on_channel("read", "telegram", SenderCheck::Verified);
    assert!(matches!(verified.prepare(&json!({ "order": 7 })), Ok(PreparedAction::Run(_))));

    let mut sms = ShopChat::on_channel("read", "sms", SenderCheck::Unverified).with_proposal();
    assert!(!sms.press_confirm() && sms.due_call().is_none());
    assert!(sms.submit_link("") && sms.due_call().is_some());
}

#[test]
fn approval_needs_both_the_customer_and_an_agent() {
    for is_approved in [true, false] {
        let mut shop = ShopChat::in_widget("approved_write").with_proposal();
        let decision = Command::DecideAction { ask_seq: shop.ask_seq, is_approved };
        assert!(shop.chat.try_command(&supervisor_origin(), &decision).is_err());
        assert!(shop.press_confirm() && shop.due_call().is_none());
        assert!(shop.chat.try_command(&visitor_origin(), &decision).is_err());

        shop.chat.assign_to_agent(ANN);
        shop.chat.run_command(&agent_origin(ANN), &decision);

        assert_eq!(shop.due_call().is_some(), is_approved);
    }
}

#[test]
fn changed_settings_or_a_long_outage_stop_the_call() {
    let changes: [fn(&mut ShopChat); 3] = [
        |shop| shop.site.actions[0].kind = ActionKind::ApprovedWrite,
        |shop| shop.site.webhooks[0].url.push_str("/other"),
        |shop| shop.chat.now_secs += 601,
    ];
    for change in changes {
        let mut shop = ShopChat::in_widget("write").with_proposal();
        assert!(shop.press_confirm());
        change(&mut shop);
        assert_eq!(shop.due_call(), None);
    }
}

#[test]
fn unknown_outcome_brings_a_resolved_conversation_back() {
    let mut shop = ShopChat::in_widget("write").with_proposal();
    assert!(shop.press_confirm());
    shop.chat.run_command(&visitor_origin(), &Command::Resolve { seen_seq: None });

    shop.finish(ActionOutcome::Failed("timed out".into()), AfterAction::AskIfSolved);

    assert!(matches!(shop.chat.conversation.request().turn(), Turn::Team { .. }));
}

#[test]
fn arguments_must_fit_their_schemas() {
    let shop = ShopChat::in_widget("write");
    for arguments in [
        json!([7]),
        json!({}),
        json!({ "order": "7" }),
        json!({ "order": 7, "customer": { "externalId": "1" } }),
        json!({ "order": 7, "note": "\u{202e}21" }),
        json!({ "order": 7, "note": "a".repeat(2_000) }),
    ] {
        assert!(shop.prepare(&arguments).is_err(), "{arguments}");
    }
}
