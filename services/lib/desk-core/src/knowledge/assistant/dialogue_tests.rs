//! Tests conversations without a chat model. A keyword stands in for the matcher.

use super::*;
use crate::knowledge::articles::SectionKey;
use frontdesk_conversation::{AssistantReply, CitedArticle, OfferedChoice};
use frontdesk_core::ids::ArticleId;

const ABROAD: &str = "We ship to Norway for €14. Parcels need seven days.";
const DID_IT_HELP: &str = "Did that help?";
const PAYMENT: &str = "We accept cards.";
/// The title is the keyword.
const ARTICLES: [(&str, &str); 3] = [("Norway", ABROAD), ("pay", PAYMENT), ("long", "Two days.")];

struct KeywordChat {
    transcript: Transcript,
    articles: Vec<Article>,
    policy: AnswerPolicy,
}

fn clear_match(article: &Article) -> ArticleMatch {
    ArticleMatch {
        article: article.id,
        section: SectionKey::default(),
        confidence: 0.9,
        uses_embeddings: false,
    }
}

impl KeywordChat {
    fn that_offers() -> Self {
        let articles = ARTICLES.into_iter().zip(1..).map(|((title, body), number)| {
            let body = format!("{body}\n\n## Customs\n\nDuties may apply.");
            let text = ArticleText::new("en".parse().unwrap(), title, &body);
            Article::new(ArticleId::from_uuid(uuid::Uuid::from_u128(number)), title, vec![text])
        });
        let policy = AnswerPolicy::default();
        Self { transcript: Transcript::new("en"), articles: articles.collect(), policy }
    }

    fn that_answers() -> Self {
        let mut chat = Self::that_offers();
        chat.policy.threshold = Some(clear_match(&chat.articles[0]));
        chat
    }

    fn ask(&mut self, text: &str) -> Vec<String> {
        self.transcript.push_customer_text(text);
        self.reply()
    }

    fn click(&mut self, place: usize) -> Vec<String> {
        let value = self.transcript.open_offer()[place].to_string().into();
        self.transcript
            .lines
            .push(TranscriptLine::Choice(OfferedChoice { value, label: "".into() }));
        self.reply()
    }

    fn reply(&mut self) -> Vec<String> {
        let questions =
            DialogueQuestions::new(&self.transcript, self.transcript.latest_customer_text());
        let mut matched = MatchedTexts { policy: self.policy, ..MatchedTexts::default() };
        for text in questions.texts_to_match() {
            let found = self.articles.iter().filter(|one| text.contains(&one.texts[0].title));
            matched.by_text.insert(text.clone(), found.map(clear_match).collect());
        }
        let plan = questions.plan_reply(&matched, &self.articles);

        let mut said = Vec::from_iter(plan.answers.iter().map(|one| one.section.markdown.clone()));
        if plan.is_offer_complete {
            said.push(CitedArticle::quote_passage(&plan.offers[0].section.markdown));
            said.push(DID_IT_HELP.into());
        } else {
            said.extend(plan.offers.iter().map(|one| format!("offer {}", one.text.title)));
        }
        said.extend(plan.needs_person.then(|| "person".to_owned()));
        self.transcript.lines.push(TranscriptLine::Assistant(AssistantLine {
            text: said.join("\n") + "\n",
            answered: plan.answers.iter().map(|one| one.article.id).collect(),
            offered: plan.offers.iter().map(|one| one.article.id).collect(),
        }));
        said
    }
}

#[test]
fn follow_up_keeps_the_topic_until_the_customer_changes_it() {
    let mut chat = KeywordChat::that_answers();
    assert_eq!(chat.ask("Do you ship to Norway?"), [ABROAD]);
    assert_eq!(chat.ask("how long does it take?"), ["Parcels need seven days."]);
    assert_eq!(chat.ask("How much is that?"), ["We ship to Norway for €14."]);
    assert_eq!(chat.ask("What about customs?"), ["Duties may apply."]);
    assert_eq!(chat.ask("How do I pay for it?"), [PAYMENT]);
}

#[test]
fn site_without_proof_quotes_articles_also_for_follow_ups() {
    let mut chat = KeywordChat::that_offers();
    assert_eq!(chat.ask("Do you ship to Norway?"), [&format!("> {ABROAD}"), DID_IT_HELP]);
    assert_eq!(chat.ask("how long does it take?"), ["> Parcels need seven days.", DID_IT_HELP]);
    assert!(chat.transcript.open_offer().is_empty());
}

#[test]
fn only_a_fitting_proof_or_the_owner_allows_an_answer() {
    let best = clear_match(&KeywordChat::that_offers().articles[0]);
    let of_other_method = ArticleMatch { uses_embeddings: true, ..best };
    let stricter = ArticleMatch { confidence: 0.95, ..best };

    for (threshold, answers_without_proof, expected) in [
        (None, false, AssistantOutcome::Offer),
        (Some(of_other_method), false, AssistantOutcome::Offer),
        (Some(stricter), true, AssistantOutcome::Offer),
        (Some(best), false, AssistantOutcome::Answer),
        (None, true, AssistantOutcome::Answer),
    ] {
        let policy = AnswerPolicy { threshold, answers_without_proof };
        assert_eq!(AssistantOutcome::of_matches(&[best], policy), expected, "{policy:?}");
    }
}

#[test]
fn offer_cannot_be_confirmed_while_another_question_is_open() {
    let said = KeywordChat::that_offers().ask("Are you hiring? How do I pay?");
    assert_eq!(said, ["offer pay", "person"]);
}

#[test]
fn article_that_the_customer_refuses_is_not_sent() {
    assert_eq!(KeywordChat::that_answers().ask("I don't want to pay"), ["person"]);
}

#[test]
fn only_close_articles_make_a_menu_and_weak_ones_get_a_person() {
    let decide = |confidences: &[f32]| {
        let found = clear_match(&KeywordChat::that_answers().articles[0]);
        let matches = confidences.iter().map(|&confidence| ArticleMatch { confidence, ..found });
        let matches = Vec::from_iter(matches);
        let policy = KeywordChat::that_answers().policy;
        (AssistantOutcome::of_matches(&matches, policy), close_matches(&matches).len())
    };

    assert_eq!(decide(&[0.9, 0.05]).0, AssistantOutcome::Answer);
    assert_eq!(decide(&[0.5, 0.3, 0.1]), (AssistantOutcome::Offer, 2));
    assert_eq!(decide(&[0.75, 0.12]), (AssistantOutcome::Offer, 1));
    assert_eq!(decide(&[0.25, 0.2, 0.15]), (AssistantOutcome::HandOver, 0));
}

#[test]
fn repeated_question_gets_a_person() {
    for mut chat in [KeywordChat::that_answers(), KeywordChat::that_offers()] {
        chat.ask("Do you ship to Norway?");
        assert_eq!(chat.ask("Do you ship to Norway?"), ["person"]);
    }
}

#[test]
fn each_question_gets_an_answer_or_a_person() {
    let ask = |text: &str| KeywordChat::that_answers().ask(text);
    assert_eq!(ask("Do you ship to Norway and how do I pay?"), [ABROAD, PAYMENT]);
    assert_eq!(ask("Are you hiring? How do I pay?"), [PAYMENT, "person"]);
}

#[test]
fn other_question_is_offered_again_after_a_click() {
    let mut chat = KeywordChat::that_offers();
    assert_eq!(chat.ask("Do you ship to Norway? How do I pay?"), ["offer Norway", "offer pay"]);
    assert_eq!(chat.click(1), [PAYMENT, "offer Norway"]);
    assert_eq!(chat.click(0), [ABROAD]);
}

#[test]
fn article_that_is_now_for_staff_is_not_quoted() {
    let mut chat = KeywordChat::that_answers();
    chat.ask("Do you ship to Norway?");
    chat.articles[0].staff_only = true;
    assert!(chat.ask("What about customs?").is_empty());
}

#[test]
fn only_sure_thanks_after_the_question_confirm() {
    for (prompt, is_sure, expected) in [
        (AssistantReply::AskIfSolved, true, Some(AssistantReply::AcceptThanks)),
        (AssistantReply::AskIfSolved, false, None),
        (AssistantReply::Ask("Is it order 7?".into()), true, None),
    ] {
        let mut transcript = Transcript::new("en");
        let line = AssistantLine { text: prompt.plain_text("en"), ..AssistantLine::default() };
        transcript.lines.push(TranscriptLine::Assistant(line));
        transcript.push_customer_text("yep, thanks");
        let reading =
            MessageReading { class: MessageClass::Thanks, is_sure, question: String::new() };

        assert_eq!(reading.reply_before_model(&transcript), expected);
    }
}
