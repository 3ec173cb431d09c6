//! The suite `slow/models`: tests against the servers that its `with-models.sh` starts.

use crate::AssistantService;
use crate::matcher::tests::{article, shop_examples};
use frontdesk_desk_core::knowledge::article_matcher::MIN_OFFER_CONFIDENCE;
use frontdesk_desk_core::knowledge::assistant::{ModelTurn, is_model_step};
use frontdesk_desk_core::knowledge::models::{ChatPrompt, ModelEndpoint};
use frontdesk_desk_fakes::FakeDesk;
use frontdesk_desk_rpc::assistant::Assistant as _;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_fakes::demo_site;
use frontdesk_runtime::outbound::{OutboundClient, PrivateEndpoint};
use std::sync::Arc;

/// Its site has only English examples.
fn start_assistant() -> AssistantService {
    let endpoint = |variable| {
        let url = std::env::var(variable).expect("run `make test SUITES=slow/models`");
        Some(ModelEndpoint { url, model: "local".into(), encrypted_key: None })
    };
    let desk = FakeDesk::default();
    desk.change_config(|config| config.models.chat = endpoint("CHAT_URL"));
    desk.change_config(|config| config.models.embeddings = endpoint("EMBEDDINGS_URL"));
    let english = shop_examples().chunks(4).flat_map(|texts| texts[..2].to_vec()).collect();
    desk.passages.lock().public = english;
    let client = OutboundClient::new(PrivateEndpoint::all_of_this_machine(), None).unwrap();
    AssistantService::new(<dyn Desk>::from_stand_in(Arc::new(desk)), client)
}

#[tokio::test]
async fn embeddings_find_english_articles_from_other_languages() {
    let questions = ["我要退款", "Wann kommt die Sendung?", "J'ai oublié mon mot de passe"];
    let mut questions = questions.map(String::from).to_vec();
    // The model would refuse the whole request for either of these.
    questions.extend([String::new(), "1;".repeat(2_000)]);
    // Repetitions cost no call, and give a busy machine more time.
    questions.resize(300, String::new());
    let assistant = start_assistant();
    assistant.embed_articles(&demo_site()).await;
    let matches = assistant.match_questions(&demo_site(), questions).await.unwrap();
    for (expected, found) in (1..=3).zip(matches) {
        assert_eq!(found[0].article, article(expected));
        assert!(found[0].confidence > MIN_OFFER_CONFIDENCE, "{found:?}");
    }
}

#[tokio::test]
async fn chat_model_returns_a_step_and_its_usage() {
    let prompt = ChatPrompt { timeout_ms: 500_000, ..ModelTurn::sample_prompt() };

    let answer = start_assistant().ask_chat_model(&demo_site(), prompt).await.unwrap();

    assert!(is_model_step(&answer.text), "{}", answer.text);
    assert!(answer.usage.tokens > 100, "{:?}", answer.usage);
}
