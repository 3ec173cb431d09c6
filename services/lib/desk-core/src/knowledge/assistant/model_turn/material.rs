//! Everything that the model reads for one step, sorted by who wrote it. The model's step is checked
//! against the same texts.

use super::decision::{ModelAnswerPart, ModelDecision};
use super::sentences::{NumberedSentences, SentenceSource, TeamSentence};
use super::step::ModelStep;
use super::turn_state::ModelTurn;
use crate::knowledge::actions::{ActionConfig, ActionKind};
use crate::knowledge::article_matcher::{FoundSection, Procedure};
use crate::knowledge::assistant::word_guard::{
    JsonWords, has_only_links_of, has_only_numbers_of, has_only_words_of, quotes_secret,
};
use crate::knowledge::assistant::{ActionLine, TranscriptLine};
use frontdesk_conversation::automation::rules::texts::{BuiltInText, built_in_text};
use frontdesk_conversation::content::messages::escape_markdown;
use frontdesk_conversation::content::text::fold_words;
use frontdesk_core::shortened::Shortened;
use serde_json::{Value, json};

const MAX_MESSAGE_BYTES: usize = 4_000;
const MAX_RESULT_BYTES: usize = 8_000;
const MAX_FREE_TEXT_BYTES: usize = 1_500;
const MAX_ARGUMENT_BYTES: usize = 4_000;

const QUESTION_MARKS: [char; 3] = ['?', '？', '؟'];
const TELL_ME_MORE: BuiltInText = [
    ("en", "Could you tell me a little more?"),
    ("de", "Können Sie mir etwas mehr dazu sagen?"),
    ("es", "¿Puedes darme algún detalle más?"),
    ("fr", "Pouvez-vous m’en dire un peu plus ?"),
    ("zh", "可以再提供一些信息吗？"),
    ("ar", "هل يمكنك إخباري بمزيد من التفاصيل؟"),
    ("it", "Puoi darmi qualche dettaglio in più?"),
    ("ja", "もう少し詳しく教えていただけますか？"),
    ("nl", "Kun je iets meer vertellen?"),
    ("pt", "Pode dar mais alguns detalhes?"),
];

pub(super) struct StepMaterial<'m> {
    pub(super) input: Value,
    turn: &'m ModelTurn<'m>,
    sentences: NumberedSentences,
    results: JsonWords,
}

impl<'m> StepMaterial<'m> {
    pub(super) fn of_turn(turn: &'m ModelTurn<'m>) -> Self {
        let sentences = NumberedSentences::default();
        let mut all = Self { input: Value::Null, turn, sentences, results: JsonWords::default() };

        let lines = Vec::from_iter(turn.transcript.lines.iter().map(|line| all.add_line(line)));
        let sections = turn.found.public.iter().enumerate();
        let articles = Vec::from_iter(sections.map(|(place, one)| all.add_article(place, one)));
        let actions = Vec::from_iter(turn.actions.iter().map(|action| all.add_action(action)));
        let procedures = Vec::from_iter(turn.found.procedures.iter().map(Procedure::for_prompt));

        all.input = json!({
            "actions": actions,
            "articles": articles,
            "conversation": lines,
            "procedures": procedures,
        });
        all
    }

    fn add_line(&mut self, line: &TranscriptLine) -> Value {
        let (speaker, text) = match line {
            TranscriptLine::Customer(text) => ("customer", text.as_str()),
            TranscriptLine::Choice(choice) => ("customer", &*choice.label),
            TranscriptLine::Assistant(reply) => ("assistant", reply.text.as_str()),
            TranscriptLine::Action(call) => return self.add_call(call),
        };
        json!({ speaker: Shortened::to_bytes(text, MAX_MESSAGE_BYTES).sample() })
    }

    fn add_call(&mut self, call: &ActionLine) -> Value {
        let parse =
            |text: &str| serde_json::from_str::<Value>(text).unwrap_or_else(|_| json!(text));
        let result = parse(&call.result);
        self.results.add_json(&result);

        let done = self.find_action(&call.action).filter(|_| call.state == "done");
        let answer = done.map_or(Vec::new(), |one| one.fill_answers(&result, self.language()));
        json!({
            "action": call.action,
            "arguments": parse(&call.arguments),
            "state": call.state,
            "result": parse(Shortened::to_bytes(&call.result, MAX_RESULT_BYTES).sample()),
            "sentences": self.sentences.add_texts(SentenceSource::ActionAnswer, answer),
        })
    }

    fn add_article(&mut self, place: usize, found: &FoundSection) -> Value {
        let sentences = self.sentences.add_section(place, &found.section.markdown);
        json!({ "title": found.title, "heading": found.section.heading, "sentences": sentences })
    }

    fn add_action(&mut self, action: &ActionConfig) -> Value {
        let language = self.language();
        let labels = action.arguments.iter().map(|argument| argument.label_in(language));
        json!({
            "name": action.name,
            "description": action.description,
            "changes_something": action.kind != ActionKind::Read,
            "schema": action.arguments_schema(),
            "details": self.sentences.add_texts(SentenceSource::ArgumentLabel, labels),
        })
    }

    fn language(&self) -> &'m str {
        &self.turn.transcript.language
    }

    fn find_action(&self, name: &str) -> Option<&'m ActionConfig> {
        self.turn.actions.iter().find(|action| action.name.as_str() == name)
    }

    fn find_section(&self, sentence: &TeamSentence) -> Option<&'m FoundSection> {
        let SentenceSource::Section(place) = sentence.source else { return None };
        self.turn.found.public.get(place)
    }

    pub(super) fn check_answer(&self, step: &ModelStep) -> Result<ModelDecision, &'static str> {
        const RULE: &str = "an answer needs one to eight sentences of articles or results";
        let mut chosen = self.sentences.find_chosen(&step.sentences).ok_or(RULE)?;
        chosen.retain(|sentence| sentence.source != SentenceSource::ArgumentLabel);
        let own = self.check_free_text(step, &chosen);

        // After an answer, the customer's "yes" would resolve the request.
        let last = chosen.last().filter(|one| one.source != SentenceSource::ActionAnswer);
        let ending = own.or(last.map(|one| one.text.as_str())).unwrap_or_default();
        if ending.contains(QUESTION_MARKS) {
            return Ok(self.check_question(step));
        }
        if let Some(text) = own {
            let markdown = Vec::from_iter(text.lines().map(escape_markdown)).join("\n");
            let source = chosen.iter().find_map(|one| self.find_section(one)).cloned();
            return Ok(ModelDecision::Answer(vec![ModelAnswerPart { markdown, source }]));
        }

        let mut parts = Vec::<ModelAnswerPart>::new();
        for sentence in chosen {
            let source = self.find_section(sentence).cloned();
            let markdown = if source.is_some() {
                escape_markdown(&sentence.text)
            } else {
                sentence.text.clone()
            };
            // The answers of actions come first, and join the first section.
            match parts.last_mut().filter(|last| last.source.is_none() || last.source == source) {
                Some(last) => {
                    last.markdown.extend(["\n", markdown.as_str()]);
                    last.source = source;
                }
                None => parts.push(ModelAnswerPart { markdown, source }),
            }
        }
        if parts.is_empty() { Err(RULE) } else { Ok(ModelDecision::Answer(parts)) }
    }

    /// A question can carry a promise too, so it gets the same checks as an answer.
    pub(super) fn check_question(&self, step: &ModelStep) -> ModelDecision {
        let mut chosen = self.sentences.find_chosen(&step.sentences).unwrap_or_default();
        chosen.retain(|sentence| sentence.source != SentenceSource::ActionAnswer);
        // Some channels show a question as Markdown and others as it is, so it cannot be escaped.
        let own =
            self.check_free_text(step, &chosen).filter(|text| !text.contains(['&', '<', '[']));
        if let Some(text) = own {
            return ModelDecision::Ask(text.into());
        }

        let lead = built_in_text(&TELL_ME_MORE, self.language());
        let mut lines = Vec::from_iter(chosen.iter().map(|sentence| sentence.text.as_str()));
        if !lines.iter().any(|line| line.contains(QUESTION_MARKS)) {
            lines.insert(0, &lead);
        }
        ModelDecision::Ask(lines.join("\n"))
    }

    /// The customer and a result may give numbers, such as that of an order. Neither may give a link,
    /// because the shop would seem to vouch for it, and customers can write into the shop's data.
    fn check_free_text<'s>(
        &self,
        step: &'s ModelStep,
        chosen: &[&TeamSentence],
    ) -> Option<&'s str> {
        let text = step.text.trim();
        let cited = Vec::from_iter(chosen.iter().map(|one| one.text.as_str())).join("\n");
        let asked = Vec::from_iter(self.turn.transcript.customer_texts()).join("\n");
        let facts = format!("{cited}\n{asked}\n{}", self.results.values.join("\n"));

        let is_usable = self.turn.settings.free_wording
            && (1..=MAX_FREE_TEXT_BYTES).contains(&text.len())
            && has_only_links_of(text, &cited)
            && has_only_numbers_of(text, &facts)
            && !self.quotes_procedure(text, &cited);
        is_usable.then_some(text)
    }

    /// The customer reads the arguments in the confirmation, and a result may repeat them.
    pub(super) fn check_action(&self, step: &ModelStep) -> Result<ModelDecision, &'static str> {
        let action = self.find_action(&step.action).ok_or("this customer has no such action")?;
        let arguments = step.read_arguments().ok_or("the arguments are not a JSON object")?;
        if arguments.to_string().len() > MAX_ARGUMENT_BYTES {
            return Err("the arguments are too long");
        }

        let mut known = Vec::from_iter(self.turn.transcript.customer_texts());
        let schema = action.arguments_schema().to_string();
        known.push(&schema);
        known.extend(self.results.names.iter().chain(&self.results.values).map(String::as_str));
        let known = known.join("\n");
        let folded = fold_words(&known);

        let mut words = JsonWords::default();
        words.add_json(&arguments);
        let texts = [words.names, words.values].concat();
        let said = texts.join("\n");
        let is_copied = || texts.iter().all(|text| has_only_words_of(text, &folded));
        let is_usable = (self.turn.settings.free_wording || is_copied())
            && has_only_links_of(&said, &known)
            && !self.quotes_procedure(&said, &known);
        if !is_usable {
            return Err(
                "the words of arguments must come from the customer, a result or the schema",
            );
        }
        Ok(ModelDecision::Act { action: step.action.clone(), arguments })
    }

    fn quotes_procedure(&self, text: &str, known: &str) -> bool {
        self.turn.found.procedures.iter().any(|one| quotes_secret(text, one.for_prompt(), known))
    }
}
