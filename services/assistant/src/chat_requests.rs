//! Asks a chat model. Providers accept different options, so this finds a dialect that works, and
//! remembers it.

use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::models::{ChatPrompt, ModelAccess};
use frontdesk_desk_rpc::model_calls::requests::{read_model_answer, start_model_request};
use frontdesk_runtime::outbound::OutboundError::{self, Status, StatusWithReason, UnusableAnswer};
use frontdesk_runtime::outbound::{OutboundClient, OutboundPurpose};
use hashlink::LruCache;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::time::Duration;

const MAX_ANSWER_BYTES: usize = 256 << 10;
const MAX_REMEMBERED_SITES: usize = 10_000;
const THINKING_TOKENS: u32 = 4_000;
/// For a provider that reports no usage.
const BYTES_IN_A_TOKEN: usize = 3;

#[derive(Clone, Copy, Default, PartialEq)]
enum JsonFormat {
    #[default]
    StrictSchema,
    AnyObject,
    InstructionsOnly,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum TokenLimit {
    #[default]
    ForAnswer,
    WithThinking,
    /// Hosted models that reason reject `max_tokens` and `temperature`.
    ForCompletion,
}

#[derive(Clone, Copy, Default, PartialEq)]
struct ChatDialect {
    format: JsonFormat,
    limit: TokenLimit,
}

impl ChatDialect {
    /// This dialect, and then the others that make a different request.
    fn with_alternatives(self, prompt: &ChatPrompt) -> Vec<Self> {
        use JsonFormat::{AnyObject, InstructionsOnly, StrictSchema};
        let formats = [StrictSchema, AnyObject, InstructionsOnly].into_iter();
        let formats = formats.filter(|one| prompt.json_schema.is_some() || *one == self.format);
        let limits = [TokenLimit::ForAnswer, TokenLimit::ForCompletion];
        let all = formats.flat_map(|format| limits.map(|limit| Self { format, limit }));
        std::iter::once(self).chain(all.filter(|other| *other != self)).collect()
    }

    fn write_body(self, model: &str, prompt: &ChatPrompt) -> String {
        let with_thinking = prompt.max_tokens + THINKING_TOKENS;
        let mut body = match self.limit {
            TokenLimit::ForAnswer => json!({ "max_tokens": prompt.max_tokens, "temperature": 0 }),
            TokenLimit::WithThinking => json!({ "max_tokens": with_thinking, "temperature": 0 }),
            TokenLimit::ForCompletion => json!({ "max_completion_tokens": with_thinking }),
        };
        body["model"] = json!(model);
        body["messages"] = json!([
            { "role": "system", "content": prompt.instructions },
            { "role": "user", "content": prompt.input },
        ]);
        let Some(schema) = &prompt.json_schema else { return body.to_string() };

        body["response_format"] = match self.format {
            JsonFormat::StrictSchema => json!({
                "type": "json_schema",
                "json_schema": { "name": "answer", "strict": true, "schema": null },
            }),
            JsonFormat::AnyObject => json!({ "type": "json_object" }),
            JsonFormat::InstructionsOnly => return body.to_string(),
        };
        // A model writes the properties in the schema's order, which a `Value` would lose.
        body.to_string().replace(r#""schema":null"#, &format!(r#""schema":{schema}"#))
    }
}

pub(crate) struct ChatClient {
    client: OutboundClient,
    /// With the address and the name of the model that has accepted the dialect.
    dialects: Mutex<LruCache<SiteId, (String, ChatDialect)>>,
}

impl ChatClient {
    pub(crate) fn new(client: OutboundClient) -> Self {
        Self { client, dialects: Mutex::new(LruCache::new(MAX_REMEMBERED_SITES)) }
    }

    /// Rejects an answer that is empty or was cut off. Such answers add to `tokens` too.
    pub(crate) async fn request_chat(
        &self,
        site: &SiteId,
        access: &ModelAccess,
        prompt: &ChatPrompt,
        tokens: &mut u64,
    ) -> Result<String, OutboundError> {
        let model = format!("{} {}", access.url, access.model);
        let known = self.dialects.lock().get(site).filter(|one| one.0 == model).map(|one| one.1);

        let client = self.client.for_site(site, OutboundPurpose::Models);
        let mut call = ChatCall { client: &client, access, prompt, tokens };
        let answer = call.try_dialects(known.unwrap_or_default());
        let answer = tokio::time::timeout(Duration::from_millis(prompt.timeout_ms), answer).await;
        let (text, dialect) = answer.map_err(|_| OutboundError::TimedOut)??;

        self.dialects.lock().insert(site.clone(), (model, dialect));
        Ok(text)
    }
}

struct ChatCall<'c> {
    client: &'c OutboundClient,
    access: &'c ModelAccess,
    prompt: &'c ChatPrompt,
    tokens: &'c mut u64,
}

impl ChatCall<'_> {
    async fn try_dialects(
        &mut self,
        first: ChatDialect,
    ) -> Result<(String, ChatDialect), OutboundError> {
        let mut rejections = Vec::new();
        for mut dialect in first.with_alternatives(self.prompt) {
            let mut answer = self.send_request(dialect).await;
            if answer == Ok(None) && dialect.limit == TokenLimit::ForAnswer {
                dialect.limit = TokenLimit::WithThinking;
                answer = self.send_request(dialect).await;
            }
            match answer {
                Err(error @ (Status(400 | 422) | StatusWithReason(400 | 422, _))) => {
                    rejections.push(error);
                }
                other => return Ok((other?.ok_or(UnusableAnswer)?, dialect)),
            }
        }

        // A complaint about an option would hide the real cause, such as a lack of credit.
        Err(rejections.into_iter().min_by_key(names_an_option).unwrap_or(UnusableAnswer))
    }

    /// `None` if the model has run out of tokens.
    async fn send_request(
        &mut self,
        dialect: ChatDialect,
    ) -> Result<Option<String>, OutboundError> {
        let body = dialect.write_body(&self.access.model, self.prompt);
        let sent_bytes = body.len();
        let request = start_model_request(self.client, self.access, "chat/completions")?;
        let request = request.header("content-type", "application/json").body(body);
        let request = request.timeout(Duration::from_millis(self.prompt.timeout_ms));
        let bytes = read_model_answer(self.client, self.access, request, MAX_ANSWER_BYTES).await?;

        let answer: Value = serde_json::from_slice(&bytes).map_err(|_| UnusableAnswer)?;
        let estimate = ((sent_bytes + bytes.len()) / BYTES_IN_A_TOKEN) as u64;
        let reported = answer["usage"]["total_tokens"].as_u64().filter(|count| *count > 0);
        *self.tokens += reported.unwrap_or(estimate).min(u64::from(u32::MAX));

        let choice = &answer["choices"][0];
        if choice["finish_reason"] == "length" {
            return Ok(None);
        }
        read_content(&choice["message"]["content"]).map(Some).ok_or(UnusableAnswer)
    }
}

fn names_an_option(error: &OutboundError) -> bool {
    let text = error.to_string();
    ["response_format", "schema", "_tokens", "temperature"].iter().any(|name| text.contains(name))
}

/// Leaves the model's reasoning out.
fn read_content(content: &Value) -> Option<String> {
    let text: String = match content.as_array() {
        Some(parts) => parts.iter().filter_map(|part| part["text"].as_str()).collect(),
        None => content.as_str()?.into(),
    };
    let answer = text.split_once("</think>").map_or(text.as_str(), |(_, rest)| rest).trim();
    (!answer.is_empty()).then(|| answer.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_desk_core::knowledge::assistant::ModelTurn;
    use frontdesk_desk_fakes::ScriptedModel;
    use frontdesk_fakes::demo_site;
    use frontdesk_runtime::outbound::PrivateEndpoint;

    fn start_client() -> ChatClient {
        ChatClient::new(OutboundClient::new(PrivateEndpoint::all_of_this_machine(), None).unwrap())
    }

    async fn ask_step(chat: &ChatClient, access: &ModelAccess) -> Result<String, OutboundError> {
        let timeout_ms = if access.model == "silent" { 100 } else { 30_000 };
        let prompt = ChatPrompt { timeout_ms, ..ModelTurn::sample_prompt() };
        chat.request_chat(&demo_site(), access, &prompt, &mut 0).await
    }

    #[tokio::test]
    async fn only_a_whole_answer_in_time_is_used() {
        let endpoint = ScriptedModel::start().await;
        let chat = start_client();
        for (script, expected) in [
            ("say:<think>Hm.</think> Hello", Ok("Hello".into())),
            ("cut:Hel", Err(UnusableAnswer)),
            ("wrong", Err(UnusableAnswer)),
            ("fail", Err(Status(500))),
            ("broke", Err(StatusWithReason(400, "Credit too low".into()))),
            ("silent", Err(OutboundError::TimedOut)),
        ] {
            assert_eq!(ask_step(&chat, &endpoint.access(script)).await, expected);
        }
    }

    #[tokio::test]
    async fn dialect_of_a_provider_is_found_once() {
        let chat = start_client();
        for (script, failures) in [
            ("say", 0),
            ("reason", 1),
            ("think", 1),
            ("busy", 1),
            ("no-schema", 2),
            ("no-format", 4),
        ] {
            let endpoint = ScriptedModel::start().await;
            let access = endpoint.access(&format!("{script}:Hello"));

            for answers in 1..=2 {
                assert_eq!(ask_step(&chat, &access).await, Ok("Hello".into()), "{script}");
                assert_eq!(endpoint.requests().len(), failures + answers, "{script}");
            }
        }
    }

    #[tokio::test]
    async fn query_of_the_address_reaches_the_provider() {
        let endpoint = ScriptedModel::start().await;
        let chat = start_client();
        for (end, is_found) in
            [("", false), ("?api-version=1", true), ("/chat/completions?api-version=1", true)]
        {
            let url = format!("{}{end}", endpoint.url);
            let access = ModelAccess { url, ..endpoint.access("versioned:Hello") };
            assert_eq!(ask_step(&chat, &access).await.is_ok(), is_found, "{end}");
        }
    }
}
