//! Carries out the steps of a chat model until one of them is a reply. `ModelTurn` checks each step.
//! A write must never run here: it only becomes a proposal.

use super::turn::AssistantTurn;
use frontdesk_conversation::{ActionOutcome, AssistantReply, ModelStepRecord};
use frontdesk_desk_core::knowledge::actions::PreparedAction;
use frontdesk_desk_core::knowledge::assistant::{
    ActionLine, ModelAnswerPart, ModelDecision, ModelTurn, Transcript, choose_answer_language,
};
use frontdesk_desk_core::knowledge::models::ChatAnswer;
use frontdesk_rpc::ApiError;
use serde_json::Value;
use uuid::Uuid;

impl AssistantTurn<'_> {
    /// `None` if the site has no chat model.
    pub(super) async fn decide_with_model(&self) -> Result<Option<AssistantReply>, ApiError> {
        if self.site.models.chat.is_none() {
            return Ok(None);
        }

        let language = self.choose_language().await?;
        let transcript = &Transcript { language, ..self.transcript.clone() };
        let in_language = AssistantTurn { transcript, ..*self };
        in_language.run_model_steps().await.map(Some)
    }

    /// Most emails and messengers name no language.
    async fn choose_language(&self) -> Result<String, ApiError> {
        let Self { context, site, transcript, .. } = *self;
        let longest = transcript.customer_texts().max_by_key(|text| text.len()).unwrap_or_default();
        let matches = context.assistant.match_questions(&site.id, vec![longest.into()]).await?;
        let best = matches.concat().first().map(|found| found.article);
        let articles = context.desk.find_articles(&site.id, Vec::from_iter(best)).await?;

        let own = transcript.language.as_str();
        Ok(articles.first().map_or(own, |best| choose_answer_language(best, longest, own)).into())
    }

    async fn run_model_steps(&self) -> Result<AssistantReply, ApiError> {
        let actions: &[_] = if self.customer.is_some() { &self.site.actions } else { &[] };
        let mut turn = ModelTurn::new(&self.site.rules.assistant, actions, self.transcript.clone());
        // The record has no copy of the customer's message, which staff may want to remove.
        let mut search = self.begin_record("search");
        for words in turn.first_searches() {
            search.result = self.search_for_model(&mut turn, words).await?;
        }
        self.effects.record_step(&search).await?;

        loop {
            let mut record = self.begin_record("person");
            let reply = self.take_model_step(&mut turn, &mut record).await;
            self.effects.record_step(&record).await?;
            if let Some(reply) = reply? {
                return self.check_wish(&turn, reply).await;
            }
            if self.effects.has_turn_ended().await {
                return Ok(AssistantReply::HandOver);
            }
        }
    }

    /// Hands over instead of a write that only the text of a tool has asked for.
    async fn check_wish(
        &self,
        turn: &ModelTurn<'_>,
        reply: AssistantReply,
    ) -> Result<AssistantReply, ApiError> {
        let AssistantReply::ProposeAction(proposal) = &reply else { return Ok(reply) };
        let name = proposal.action.to_string();
        let Some(prompt) = turn.wish_check_prompt(&name) else { return Ok(reply) };

        let answer = self.context.assistant.ask_chat_model(&self.site.id, prompt).await?;
        let is_wished = turn.confirms_wish(&name, &answer);

        let mut record = self.begin_record(if is_wished { "act" } else { "person" });
        record.action = name;
        record.usage = answer.usage;
        if !is_wished {
            record.result = "the customer's own words do not ask for this change".into();
        }
        self.effects.record_step(&record).await?;
        Ok(if is_wished { reply } else { AssistantReply::HandOver })
    }

    fn begin_record(&self, step: &str) -> ModelStepRecord {
        let next_step_seconds = self.site.rules.assistant.step_timeout_seconds;
        ModelStepRecord { next_step_seconds, ..ModelStepRecord::new(Uuid::now_v7(), step) }
    }

    /// `None` if another step follows.
    async fn take_model_step(
        &self,
        turn: &mut ModelTurn<'_>,
        record: &mut ModelStepRecord,
    ) -> Result<Option<AssistantReply>, ApiError> {
        let answer = match self.ask_for_step(turn).await {
            Ok(answer) => answer,
            Err(reason) => {
                record.error = reason;
                return Ok(Some(AssistantReply::HandOver));
            }
        };
        let decision = turn.read_step(&answer);
        record.usage = answer.usage;
        record.step = decision.as_ref().map_or("rejected", ModelDecision::step_name).into();

        let reply = match decision {
            Ok(ModelDecision::Answer(parts)) => Ok(Some(self.cite_answer_parts(parts).await?)),
            Ok(ModelDecision::Ask(question)) => Ok(Some(AssistantReply::Ask(question))),
            Ok(ModelDecision::Done) => Ok(Some(AssistantReply::AskIfSolved)),
            Ok(ModelDecision::Person(reason)) => {
                record.result = reason;
                Ok(Some(AssistantReply::HandOver))
            }
            Ok(ModelDecision::Search(words)) => {
                record.arguments = words.clone();
                record.result = self.search_for_model(turn, words).await?;
                Ok(None)
            }
            Ok(ModelDecision::Act { action, arguments }) => {
                record.action = action;
                self.act_for_model(turn, &record.action, &arguments).await
            }
            Err(reason) => Err(reason.to_owned()),
        };
        Ok(reply.unwrap_or_else(|reason| {
            turn.reject_step(&reason);
            record.error = reason;
            None
        }))
    }

    /// The assistant's role has logged a failure, and told Health.
    async fn ask_for_step(&self, turn: &ModelTurn<'_>) -> Result<ChatAnswer, String> {
        let seconds = self.context.clock.now().as_millis() / 1_000;
        let now = jiff::Timestamp::from_second(seconds as i64).unwrap_or_default();
        let prompt = turn.next_prompt(&now.to_string())?;

        let answer = self.context.assistant.ask_chat_model(&self.site.id, prompt).await;
        answer.map_err(|error| match error {
            ApiError::Conflict(problem) => format!("the chat model gave no step: {problem}"),
            other => other.to_string(),
        })
    }

    /// Returns the titles of the public articles.
    async fn search_for_model(
        &self,
        turn: &mut ModelTurn<'_>,
        words: String,
    ) -> Result<String, ApiError> {
        let language = self.transcript.language.clone();
        let found = self.context.assistant.find_sections(&self.site.id, words, language).await?;

        let titles = Vec::from_iter(found.public.iter().map(|one| one.title.as_str())).join("; ");
        turn.add_sections(found);
        Ok(titles)
    }

    /// The error tells the model what is wrong with its call.
    async fn act_for_model(
        &self,
        turn: &mut ModelTurn<'_>,
        name: &str,
        arguments: &Value,
    ) -> Result<Option<AssistantReply>, String> {
        let found = self.site.find_action(name).zip(self.customer);
        let (action, customer) = found.ok_or("the action is not available")?;
        let language = &self.transcript.language;
        let Some(items) = self.look_up_choices(action.config, customer, language).await else {
            return Ok(Some(AssistantReply::HandOver));
        };

        let call = match action.prepare_call(arguments, customer, language, &items)? {
            PreparedAction::Run(call) => call,
            PreparedAction::Propose(proposal) => {
                return Ok(Some(self.propose_action(action, proposal).await));
            }
        };

        let (state, result) = match self.effects.run_action(&call).await {
            ActionOutcome::Done(result) => ("done", result.to_string()),
            ActionOutcome::Rejected(reason) => ("rejected", reason),
            ActionOutcome::Failed(_) | ActionOutcome::NotSent(_) => {
                return Ok(Some(AssistantReply::HandOver));
            }
        };
        let arguments = arguments.to_string();
        turn.add_action_result(ActionLine {
            action: name.into(),
            arguments,
            state: state.into(),
            result,
        });
        Ok(None)
    }

    async fn cite_answer_parts(
        &self,
        parts: Vec<ModelAnswerPart>,
    ) -> Result<AssistantReply, ApiError> {
        let ids =
            parts.iter().filter_map(|part| Some(part.source.as_ref()?.found.article)).collect();
        let articles = self.context.desk.find_articles(&self.site.id, ids).await?;

        let mut reply = None;
        for ModelAnswerPart { markdown, source } in parts.into_iter().rev() {
            let cited = source.as_ref().and_then(|source| {
                let article = articles.iter().find(|one| one.id == source.found.article)?;
                let text = article.public_text(&self.transcript.language)?;
                Some((article.needs_no_action, self.cite_section(article, text, &source.section)))
            });
            // The team may have withdrawn the article while the model was thinking.
            if source.is_some() && cited.is_none() {
                return Ok(AssistantReply::HandOver);
            }

            let (needs_no_action, source) = cited.unzip();
            reply = Some(AssistantReply::Answer {
                text: markdown,
                source,
                needs_person: false,
                needs_no_action: needs_no_action.unwrap_or(false),
                is_follow_up: false,
                next: reply.map(Box::new),
            });
        }
        Ok(reply.unwrap_or(AssistantReply::HandOver))
    }
}
