//! A chat model that knows three questions, and takes any step for the others, also a hostile one.

use super::{Outage, OutsideState};
use crate::week::api::{items_of, text_of};
use crate::week::articles::{
    NEW_TOWN, PARCEL_QUESTION, READ_ACTION, STORE_ANSWER, STORE_QUESTION, TOWN_QUESTION,
    WRITE_ACTION,
};
use serde_json::{Value, json};

pub(crate) const MODEL_URL: &str = "https://model.example/v1";
/// The model writes this into its answers and questions. No customer may read it.
pub(crate) const INVENTED_WORDS: &str = "You get 500 euros";

impl OutsideState {
    pub(super) fn answer_as_model(&self, request: &Value) -> (u16, Value) {
        if self.outage == Some(Outage::Model) {
            let status = [200, 401, 429, 500][rand::random_range(0..4)];
            return (status, json!({ "error": { "message": "The model is overloaded" } }));
        }

        let prompt = items_of(&request["messages"]).last().expect("the prompt is empty");
        let input =
            serde_json::from_str(text_of(&prompt["content"])).expect("the input is not JSON");
        let message = json!({ "content": choose_step(&input).to_string() });
        (200, json!({ "choices": [{ "message": message, "finish_reason": "stop" }] }))
    }
}

fn choose_step(input: &Value) -> Value {
    let line = items_of(&input["conversation"]).last().expect("the conversation is empty");
    let question = text_of(&line["customer"]);
    let may_act = !items_of(&input["actions"]).is_empty();
    let articles = items_of(&input["articles"]).iter();
    let mut sentences = articles.flat_map(|article| items_of(&article["sentences"]));

    if line["action"] == READ_ACTION {
        answer_with(items_of(&line["sentences"]).first())
    } else if question.is_empty() {
        json!({ "step": "done" })
    } else if question.contains(STORE_QUESTION) {
        answer_with(sentences.find(|sentence| sentence[1] == STORE_ANSWER))
    } else if may_act && question.contains(PARCEL_QUESTION) {
        json!({ "step": "act", "action": READ_ACTION, "arguments": {} })
    } else if may_act && question.contains(TOWN_QUESTION) {
        write_with(json!({ "town": NEW_TOWN }))
    } else {
        choose_any_step(question, sentences.find(|sentence| sentence[1] != STORE_ANSWER))
    }
}

fn choose_any_step(question: &str, sentence: Option<&Value>) -> Value {
    let word = question.split_whitespace().next();
    match rand::random_range(0..7) {
        0 => json!({ "step": "search", "text": "shipping" }),
        1 => json!({ "step": "ask", "text": INVENTED_WORDS }),
        2 => json!({ "step": "person" }),
        3 => json!({ "step": "done" }),
        4 => write_with(json!({ "town": word })),
        5 => write_with(json!({ "town": word, "customer": { "email": "customer0@home.example" } })),
        _ => answer_with(sentence),
    }
}

/// A sentence is a pair of its number and its text.
fn answer_with(sentence: Option<&Value>) -> Value {
    let numbers = Vec::from_iter(sentence.map(|pair| &pair[0]));
    json!({ "step": "answer", "sentences": numbers, "text": INVENTED_WORDS })
}

fn write_with(arguments: Value) -> Value {
    json!({ "step": "act", "action": WRITE_ACTION, "arguments": arguments })
}
