//! Plans a reply without a chat model. It keeps the topic for a follow-up, replies to each question
//! of a message, and must call a person rather than repeat itself.

use super::follow_up::find_passage;
use super::question_text::{
    TextTerm, is_fragment, names_topic, refers_back, refuses_title, split_questions,
    terms_of_question,
};
use super::{AnswerPolicy, AssistantOutcome, Transcript, choose_answer_language, close_matches};
use crate::knowledge::article_matcher::{ArticleMatch, PROBABLE_CONFIDENCE, cut_matched_text};
use crate::knowledge::articles::{Article, ArticleSection, ArticleText, SectionKey};
use frontdesk_conversation::{AssistantReply, CitedArticle};
use frontdesk_core::ids::ArticleId;
use frontdesk_core::shortened::Shortened;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

/// A message with more questions is matched as a whole.
const MAX_QUESTIONS: usize = 3;
/// The questions of a message share these buttons.
const MAX_OFFERS: usize = 4;
/// Leaves room for the follow-up in a matched text.
const MAX_TOPIC_BYTES: usize = 250;
/// A question with "it" and a weaker match needs the earlier question.
const OWN_TOPIC_CONFIDENCE: f32 = 0.3;

#[derive(Debug, Clone, Default)]
pub struct MatchedTexts {
    pub by_text: BTreeMap<String, Vec<ArticleMatch>>,
    pub policy: AnswerPolicy,
}

impl MatchedTexts {
    pub fn matches_of(&self, text: &str) -> &[ArticleMatch] {
        self.by_text.get(cut_matched_text(text)).map(Vec::as_slice).unwrap_or_default()
    }
}

/// A part of a public article, in the customer's language.
#[derive(Debug, Clone)]
pub struct ArticlePassage<'a> {
    pub article: &'a Article,
    pub text: &'a ArticleText,
    pub section: ArticleSection,
    pub is_follow_up: bool,
}

#[derive(Debug, Default)]
pub struct DialoguePlan<'a> {
    pub answers: Vec<ArticlePassage<'a>>,
    pub offers: Vec<ArticlePassage<'a>>,
    /// A question is left for the team, which takes over once no offer is open.
    pub needs_person: bool,
    /// The only offer covers all that was asked, so the customer can confirm it without a click.
    pub is_offer_complete: bool,
}

/// The latest questions of a transcript. After a click these are still the questions that led to
/// the offer, so the assistant needs no state of its own.
pub struct DialogueQuestions<'t> {
    transcript: &'t Transcript,
    questions: Vec<String>,
    /// The first article that is read decides it for the whole reply.
    language: OnceLock<String>,
}

impl<'t> DialogueQuestions<'t> {
    pub fn new(transcript: &'t Transcript, message: &str) -> Self {
        let mut questions = split_questions(message);
        if questions.len() > MAX_QUESTIONS {
            questions = vec![message.into()];
        }
        Self { transcript, questions, language: OnceLock::new() }
    }

    pub fn texts_to_match(&self) -> Vec<String> {
        let joined = self.questions.iter().filter_map(|question| self.join_with_topic(question));
        let texts = self.questions.iter().cloned().chain(joined);
        texts.map(|text| cut_matched_text(&text).to_owned()).collect()
    }

    pub fn articles_to_read(&self, matched: &MatchedTexts) -> Vec<ArticleId> {
        let found = matched.by_text.values().flatten().map(|found| found.article);
        let known =
            self.transcript.chosen_article().into_iter().chain(self.transcript.topic_article());
        Vec::from_iter(BTreeSet::from_iter(found.chain(known)))
    }

    pub fn plan_reply<'a>(
        &self,
        matched: &MatchedTexts,
        articles: &'a [Article],
    ) -> DialoguePlan<'a> {
        let mut plan = DialoguePlan::default();
        let chosen = self.transcript.chosen_article();
        let answered = self.transcript.answered_since_question();
        let served = self.assign_articles(matched, answered.iter().copied().chain(chosen));

        for (question, article) in self.questions.iter().zip(&served) {
            match article {
                None => self.plan_question(question, matched, articles, &mut plan),
                Some(found) if Some(found.article) == chosen => {
                    plan.answers.extend(self.read_passage(articles, found.article, found.section));
                }
                Some(_) => {}
            }
        }

        // The index may have changed since the offer.
        if let Some(id) = chosen.filter(|id| plan.answers.iter().all(|one| one.article.id != *id)) {
            let answers = Vec::from_iter(self.read_passage(articles, id, SectionKey::default()));
            return DialoguePlan { answers, ..DialoguePlan::default() };
        }
        plan.answers.dedup_by(|a, b| a.section.markdown == b.section.markdown);
        plan.is_offer_complete = self.questions.len() == 1 && plan.offers.len() == 1;
        plan
    }

    /// For each question, the one of these articles that answers it. An article answers the
    /// questions that rank it highest.
    fn assign_articles(
        &self,
        matched: &MatchedTexts,
        ids: impl Iterator<Item = ArticleId>,
    ) -> Vec<Option<ArticleMatch>> {
        let lists =
            Vec::from_iter(self.questions.iter().map(|one| self.matches_in_context(one, matched)));
        let mut served = vec![None; lists.len()];
        for id in ids {
            let ranks =
                lists.iter().filter_map(|list| list.iter().position(|one| one.article == id));
            let Some(best_rank) = ranks.min() else { continue };
            for (list, article) in lists.iter().zip(&mut served) {
                *article =
                    list.get(best_rank).copied().filter(|one| one.article == id).or(*article);
            }
        }
        served
    }

    fn plan_question<'a>(
        &self,
        question: &str,
        matched: &MatchedTexts,
        articles: &'a [Article],
        plan: &mut DialoguePlan<'a>,
    ) {
        if let Some(passage) = self.answer_follow_up(question, matched, articles) {
            let is_topic_accepted = self.transcript.has_answered_from(passage.article.id);
            if matched.policy.gives_answers() && is_topic_accepted {
                plan.answers.push(passage);
            } else {
                plan.offers.push(passage);
            }
            return;
        }

        let matches = self.matches_in_context(question, matched);
        let read = |found: &ArticleMatch| self.read_passage(articles, found.article, found.section);
        let best = matches.first().and_then(read);
        let is_repeated = best.as_ref().is_some_and(|best| self.has_sent(best));
        let is_refused =
            best.as_ref().is_some_and(|best| refuses_title(question, &best.text.title));
        match (AssistantOutcome::of_matches(matches, matched.policy), best) {
            (AssistantOutcome::HandOver, _) => plan.needs_person = true,
            _ if is_repeated || is_refused => plan.needs_person = true,
            (AssistantOutcome::Answer, Some(best)) => plan.answers.push(best),
            (_, Some(best)) if self.repeats_offer(question, best.article.id) => {
                plan.needs_person = true
            }
            _ => {
                let fresh = close_matches(matches)
                    .iter()
                    .filter_map(read)
                    .filter(|one| !self.has_sent(one));
                for offer in fresh.take(MAX_OFFERS / self.questions.len()) {
                    if plan.offers.iter().all(|other| other.article.id != offer.article.id) {
                        plan.offers.push(offer);
                    }
                }
            }
        }
    }

    /// The passage of the last article that a question about the same topic asks for.
    fn answer_follow_up<'a>(
        &self,
        question: &str,
        matched: &MatchedTexts,
        articles: &'a [Article],
    ) -> Option<ArticlePassage<'a>> {
        let topic = self
            .transcript
            .topic_article()
            .filter(|_| self.transcript.ends_with_customer_text())?;
        let terms = self.new_terms(question);
        let stays_on_topic = match matched.matches_of(question).first() {
            Some(best) if best.article == topic => true,
            Some(best) if best.confidence >= PROBABLE_CONFIDENCE && names_topic(question) => {
                is_fragment(question) || refers_back(question) && terms.len() > 1
            }
            _ => refers_back(question),
        };
        if !stays_on_topic || terms.is_empty() {
            return None;
        }

        let passage = self.read_passage(articles, topic, SectionKey::default())?;
        let earlier = || self.transcript.assistant_lines().map(|line| line.text.as_str());
        let section = find_passage(passage.text, &terms, &earlier().collect::<String>())?;
        let whole_answer = format!("{}\n", section.markdown);
        let is_repeated = earlier().any(|text| text.starts_with(&whole_answer))
            || self.has_shown(topic, &section);
        (!is_repeated).then_some(ArticlePassage { section, is_follow_up: true, ..passage })
    }

    fn join_with_topic(&self, question: &str) -> Option<String> {
        let topic = self.transcript.served_questions().find(|text| names_topic(text))?;
        let leans_on_topic = self.questions.len() == 1 && refers_back(question);
        // "How long" alone would lead to any article about times.
        let detail = if names_topic(question) { question } else { "" };
        leans_on_topic
            .then(|| format!("{} {detail}", Shortened::to_bytes(topic, MAX_TOPIC_BYTES).sample()))
    }

    fn matches_in_context<'m>(
        &self,
        question: &str,
        matched: &'m MatchedTexts,
    ) -> &'m [ArticleMatch] {
        let own = matched.matches_of(question);
        let stands_alone = names_topic(question)
            && own.first().is_some_and(|best| best.confidence >= OWN_TOPIC_CONFIDENCE);
        match self.join_with_topic(question) {
            Some(joined) if !stands_alone => matched.matches_of(&joined),
            _ => own,
        }
    }

    /// The terms that the previous question did not have.
    fn new_terms(&self, question: &str) -> BTreeSet<TextTerm> {
        let previous = self.transcript.served_questions().next().unwrap_or_default();
        &terms_of_question(question) - &terms_of_question(previous)
    }

    fn has_sent(&self, passage: &ArticlePassage<'_>) -> bool {
        let has_answered = self.transcript.assistant_lines().any(|line| {
            line.answered.contains(&passage.article.id)
                && line.text.contains(&passage.section.markdown)
        });
        has_answered || self.has_shown(passage.article.id, &passage.section)
    }

    /// Whether a complete offer has quoted exactly this passage.
    fn has_shown(&self, article: ArticleId, section: &ArticleSection) -> bool {
        let quotation = format!("{}\n", CitedArticle::quote_passage(&section.markdown));
        self.transcript.assistant_lines().any(|line| {
            self.transcript.shown_article(line) == Some(article) && line.text.contains(&quotation)
        })
    }

    /// A customer who adds a detail gets the same article once more.
    fn repeats_offer(&self, question: &str, best: ArticleId) -> bool {
        let offers = self
            .transcript
            .assistant_lines()
            .take_while(|line| line.offered.first() == Some(&best));
        let allowed = usize::from(!self.new_terms(question).is_empty());
        self.transcript.ends_with_customer_text() && offers.count() > allowed
    }

    fn read_passage<'a>(
        &self,
        articles: &'a [Article],
        id: ArticleId,
        key: SectionKey,
    ) -> Option<ArticlePassage<'a>> {
        let article = articles.iter().find(|article| article.id == id)?;
        let language = self.language.get_or_init(|| {
            // A follow-up is too short to tell its language.
            let written = Vec::from_iter(self.transcript.customer_texts()).join(" ");
            choose_answer_language(article, &written, &self.transcript.language).to_owned()
        });
        let (text, section) = article.public_section(key, language)?;
        Some(ArticlePassage { article, text, section, is_follow_up: false })
    }
}

/// Chains the replies to the questions of one message.
pub fn join_reply_parts(transcript: &Transcript, mut parts: Vec<AssistantReply>) -> AssistantReply {
    // The plan cannot know that an action gives the same result again.
    if let [only @ AssistantReply::Answer { .. }] = parts.as_slice() {
        let text = only.plain_text(&transcript.language);
        if transcript.assistant_lines().take(1).any(|line| line.text.starts_with(&text)) {
            return AssistantReply::HandOver;
        }
    }

    parts.sort_by_key(|part| !matches!(part, AssistantReply::Answer { .. }));
    let joined = parts.into_iter().rev().reduce(|later, mut part| {
        // Only one question can be open, and none may get lost.
        let AssistantReply::Answer { next, .. } = &mut part else {
            return AssistantReply::HandOver;
        };
        *next = Some(Box::new(later));
        part
    });
    joined.unwrap_or(AssistantReply::HandOver)
}
