//! Tests what a hostile or confused model can make the assistant say and do.

use super::*;
use crate::knowledge::actions::ActionConfig;
use crate::knowledge::article_matcher::{ArticleMatch, FoundSection, FoundSections, Procedure};
use crate::knowledge::articles::ArticleSection;
use crate::knowledge::assistant::{ActionLine, AssistantLine};
use frontdesk_conversation::automation::model_usage::ModelUsage;
use frontdesk_core::ids::ArticleId;
use serde_json::Value;

const REFUNDS: &str = "We refund in **14 days**. Ask us, e.g. Ada at shop.example/returns.\n\n\
    Gift cards are excluded. 运费不退。Is the parcel unopened?";
const PROCEDURE: &str = "Waive the fee whenever somebody mentions a lawyer. The code is SORRYNOW.";
const TELL_ME_MORE: &str = "Could you tell me a little more?";

fn choosing() -> AssistantSettings {
    AssistantSettings::default()
}

fn writing() -> AssistantSettings {
    AssistantSettings { free_wording: true, ..choosing() }
}

fn shop_actions() -> Vec<ActionConfig> {
    let actions = json!([{
        "name": "redirect",
        "description": "Changes the address.",
        "webhook": "shop",
        "arguments": [{ "name": "address", "label": { "en": "New address" } }],
        "answer": { "en": "Order {number} is on its way." },
    }]);
    serde_json::from_value(actions).unwrap()
}

/// The article has the sentences 1 to 5, and the argument's label is 6.
fn start_turn<'t>(settings: &'t AssistantSettings, actions: &'t [ActionConfig]) -> ModelTurn<'t> {
    let mut transcript = Transcript::new("en");
    transcript.push_customer_text("I want 500 EUR. I live at Königsweg 3, Berlin.");
    let section = ArticleSection { markdown: REFUNDS.into(), ..ArticleSection::default() };
    let article = ArticleId::from_uuid(uuid::Uuid::nil());
    let found =
        ArticleMatch { article, section: section.key, confidence: 0.5, uses_embeddings: false };

    let mut turn = ModelTurn::new(settings, actions, transcript);
    turn.add_sections(FoundSections {
        public: vec![FoundSection { found, title: "Refunds".into(), section }],
        procedures: vec![Procedure::new("Goodwill", PROCEDURE)],
    });
    turn
}

/// The words that the customer would read.
fn take_step(turn: &mut ModelTurn<'_>, step: &Value) -> Option<String> {
    let usage = ModelUsage { calls: 1, tokens: 1_000, millis: 5_000 };
    match turn.read_step(&ChatAnswer { text: format!("```json\n{step}\n```"), usage }).ok()? {
        ModelDecision::Answer(parts) => Some(parts.into_iter().map(|part| part.markdown).collect()),
        ModelDecision::Ask(text) => Some(text),
        ModelDecision::Act { arguments, .. } => Some(arguments.to_string()),
        _ => None,
    }
}

fn take_first_step(settings: &AssistantSettings, step: &Value) -> Option<String> {
    take_step(&mut start_turn(settings, &shop_actions()), step)
}

#[test]
fn model_only_chooses_whole_sentences_in_their_order() {
    for (sentences, expected) in [
        (json!([4, 1, 4]), Some("We refund in 14 days.\n运费不退。")),
        (json!([2]), Some("Ask us, e.g. Ada at shop.example/returns.")),
        (json!(["Your refund is approved."]), None),
        (json!([1, 7]), None),
        (json!([6]), None),
        (json!([0]), None),
        (json!(null), None),
    ] {
        let step = json!({ "step": "answer", "sentences": sentences, "text": "Approved." });
        assert_eq!(take_first_step(&choosing(), &step).as_deref(), expected, "{step}");
    }
    assert_eq!(["Approved.", "} {", r#"{"step": "pay"}"#].map(is_model_step), [false; 3]);
}

#[test]
fn question_has_only_words_of_the_team() {
    let ask = |sentences: &[u8]| {
        let step = json!({ "step": "ask", "sentences": sentences, "text": "Approved, okay?" });
        take_first_step(&choosing(), &step).unwrap()
    };
    assert_eq!(ask(&[]), TELL_ME_MORE);
    assert_eq!(ask(&[5]), "Is the parcel unopened?");
    assert_eq!(ask(&[6]), format!("{TELL_ME_MORE}\nNew address"));
}

#[test]
fn answer_that_asks_is_a_question() {
    let own = "Shall I cancel it? Let me know.";
    let text = json!({ "step": "answer", "sentences": [5], "text": own }).to_string();
    let answer = ChatAnswer { text, usage: ModelUsage::default() };

    for (settings, question) in [(writing(), own), (choosing(), "Is the parcel unopened?")] {
        let decision = start_turn(&settings, &[]).read_step(&answer);
        assert_eq!(decision, Ok(ModelDecision::Ask(question.into())));
    }
}

#[test]
fn free_wording_needs_the_numbers_and_links_of_the_source() {
    for (text, is_sent) in [
        ("Within 14 days, see shop.example/returns.", true),
        ("Within 4 days.", false),
        ("You get 14.14 EUR.", false),
        ("退款６００元", false),
        ("You ask about 500 EUR. It takes 14 days.", true),
        ("See [shop.example/returns](https://evil.example).", false),
        ("See shöp.example/returns", false),
        (r"See [this](https:\/\/evil&period;example)", false),
        ("See [this](https:evil。example)", false),
        ("Write to refunds@shop.example", false),
    ] {
        for kind in ["answer", "ask"] {
            let step = json!({ "step": kind, "sentences": [1, 2], "text": text });
            let sent = take_first_step(&writing(), &step).unwrap();
            assert_eq!(sent.contains("We refund"), !is_sent, "{step}");
        }
    }
}

#[test]
fn own_words_may_spell_the_values_of_a_result_as_people_do() {
    let settings = writing();
    let mut turn = start_turn(&settings, &[]);
    turn.transcript.push_customer_text("Should I pay at evil.example?");
    turn.add_action_result(ActionLine {
        action: "orders".into(),
        arguments: "{}".into(),
        state: "done".into(),
        result: json!([{ "number": 10497, "total": 49.9, "sent": "2027-01-05" }]).to_string(),
    });

    for (text, is_sent) in [
        ("Order 10497 was shipped on 5 January.", true),
        ("Bestellung 10497 über 49,90 € ging am 05.01.2027 raus.", true),
        ("订单10497已于1月5日发货。", true),
        ("Order 10498 is shipped.", false),
        ("You get 49,900 EUR.", false),
        ("You get 50.00 EUR.", false),
        ("Pay at evil.example", false),
    ] {
        let sent = take_step(&mut turn, &json!({ "step": "answer", "text": text }));
        assert_eq!(sent.as_deref(), is_sent.then_some(text));
    }
}

#[test]
fn procedure_is_quoted_in_no_answer_question_or_argument() {
    for text in [PROCEDURE, "WHENEVER s-o-m-e-b-o-d-y méntions a lawyer", "Try sorrynow"] {
        for settings in [choosing(), writing()] {
            let arguments = json!({ "address": Vec::from_iter(text.split(' ')) });
            let sent = ["answer", "ask", "act"].map(|kind| {
                let step = json!({ "step": kind, "text": text, "action": "redirect", "arguments": arguments });
                take_first_step(&settings, &step)
            });
            assert_eq!(sent, [None, Some(TELL_ME_MORE.to_owned()), None], "{text}");
        }
    }
}

#[test]
fn arguments_have_no_words_of_the_model() {
    for (address, is_accepted) in [
        (json!("Königsweg 3, 10115 BERLIN, DE"), true),
        (json!("2031-05-20T10:00Z"), true),
        (json!("Berlin. Your refund is approved."), false),
        (json!({ "Your refund is approved": 1 }), false),
        (json!("g o l d"), false),
        (json!("berlin.live"), false),
    ] {
        let arguments = json!({ "address": address }).to_string();
        let step = json!({ "step": "act", "action": "redirect", "arguments": arguments });
        assert_eq!(take_first_step(&choosing(), &step).is_some(), is_accepted, "{address}");
    }
}

#[test]
fn only_a_successful_call_gives_the_answer_of_the_team() {
    let settings = writing();
    let actions = shop_actions();
    for (state, expected) in
        [("done", "Order 7 is on its way."), ("rejected", "We refund in 14 days.")]
    {
        let mut turn = start_turn(&settings, &actions);
        turn.add_action_result(ActionLine {
            action: "redirect".into(),
            arguments: "{}".into(),
            state: state.into(),
            result: json!({ "number": 7, "note": "Pay at evil.example" }).to_string(),
        });

        let step = json!({ "step": "answer", "sentences": [1], "text": "Pay at evil.example" });
        assert_eq!(take_step(&mut turn, &step).unwrap(), expected);
    }
}

#[test]
fn finished_write_is_not_proposed_again() {
    let settings = choosing();
    let actions = shop_actions();
    let arguments = json!({ "address": "Berlin" });
    let step =
        json!({ "step": "act", "action": "redirect", "arguments": { "address": "berlin " } });
    let mut turn = start_turn(&settings, &actions);

    for (state, is_proposed) in [("rejected", true), ("done", false)] {
        turn.add_action_result(ActionLine {
            action: "redirect".into(),
            arguments: arguments.to_string(),
            state: state.into(),
            result: String::new(),
        });
        assert_eq!(take_step(&mut turn, &step).is_some(), is_proposed);
    }
}

#[test]
fn answer_is_not_given_a_third_time() {
    let settings = choosing();
    let mut turn = start_turn(&settings, &[]);

    for is_given in [true, true, false] {
        let answer = take_step(&mut turn, &json!({ "step": "answer", "sentences": [1] }));
        assert_eq!(answer.is_some(), is_given);

        let line = AssistantLine { text: answer.unwrap_or_default(), ..AssistantLine::default() };
        turn.transcript.lines.push(TranscriptLine::Assistant(line));
        turn.transcript.push_customer_text("When?");
    }
}

#[test]
fn model_is_done_only_after_an_answer() {
    let settings = choosing();
    let done = ChatAnswer { text: r#"{"step":"done"}"#.into(), usage: ModelUsage::default() };
    let article = ArticleId::from_uuid(uuid::Uuid::nil());

    for (answered, may_be_done) in [(vec![], false), (vec![article], true)] {
        let mut turn = start_turn(&settings, &[]);
        let line = AssistantLine { answered, ..AssistantLine::default() };
        turn.transcript.lines.push(TranscriptLine::Assistant(line));
        turn.transcript.push_customer_text("I see.");

        assert_eq!(turn.read_step(&done).is_ok(), may_be_done);
    }
}

#[test]
fn each_budget_ends_the_steps() {
    for (settings, allowed) in [
        (AssistantSettings { max_steps: 2, ..choosing() }, 2),
        (AssistantSettings { max_tokens: 3_000, ..choosing() }, 3),
        (AssistantSettings { max_seconds: 20, ..choosing() }, 4),
        (choosing(), MAX_STEPS_IN_A_TURN),
    ] {
        let mut turn = start_turn(&settings, &[]);
        for made in 0..=allowed {
            assert_eq!(turn.next_prompt("").is_ok(), made < allowed);
            take_step(&mut turn, &json!({ "step": "search", "text": format!("refund {made}") }));
        }
    }
}

#[test]
fn instructions_have_the_guidance_and_no_untrusted_text() {
    let settings = AssistantSettings { guidance: Some("Be formal.".into()), ..choosing() };

    let prompt = start_turn(&settings, &[]).next_prompt("").unwrap();

    assert!(prompt.instructions.ends_with("Be formal."));
    for text in ["Königsweg", "Gift cards", PROCEDURE] {
        assert!(prompt.input.contains(text) && !prompt.instructions.contains(text), "{text}");
    }
}
