//! A test button must take the path of the real work, or it passes while every reply fails. Each
//! such method of the schema therefore names the code that it shares with that work.

use super::{assert_no_violations, read_files_with_endings, read_repository_file};

const TEST_VERBS: [&str; 3] = ["Test", "Try", "SendTest"];

/// A method, a piece of shared code, and the files under `services` of the test and of the real work.
const SHARED_PATHS: &[(&str, &str, [&str; 2])] = &[
    ("SendTestEmail", ".ask_for_answers(", [STAFF_EMAILS, CONVERSATION_EMAILS]),
    ("TestMailbox", ".send_email(", [STAFF_EMAILS, CONVERSATION_EMAILS]),
    (
        "SendTestPush",
        ".deliver_push(",
        ["courier/src/team/push/sender.rs", "courier/src/team/push/mod.rs"],
    ),
    (
        "TestAppPush",
        "sender.send_push(",
        ["courier/src/customers/app_push/mod.rs", "courier/src/customers/app_push/subscriber.rs"],
    ),
    (
        "TestChannel",
        ".call_platform(",
        [
            "courier/src/channels/messengers/connection.rs",
            "courier/src/channels/messengers/outgoing.rs",
        ],
    ),
    (
        "TestWebhook",
        ".send_by_themselves(",
        [
            "courier/src/integrations/webhooks/mod.rs",
            "courier/src/integrations/webhooks/receiver.rs",
        ],
    ),
    ("TestModel", ".chat(", [MODEL_CHECK, "assistant/src/service.rs"]),
    ("TestModel", "request_transcription(", [MODEL_CHECK, "courier/src/channels/voice/mod.rs"]),
    (
        "TryAssistant",
        ".compose_reply(",
        [
            "courier/src/knowledge/assistant/trial.rs",
            "courier/src/knowledge/assistant/live_turn.rs",
        ],
    ),
    (
        "TryRules",
        ".select_rules(",
        [
            "lib/desk-core/src/conversations/rule_replay.rs",
            "lib/conversation/src/automation/reactions/rules.rs",
        ],
    ),
];
const STAFF_EMAILS: &str = "courier/src/channels/email/outgoing/staff_emails.rs";
const CONVERSATION_EMAILS: &str = "courier/src/channels/email/outgoing/conversation_emails.rs";
const MODEL_CHECK: &str = "assistant/src/models/endpoint_check.rs";

#[test]
fn each_test_method_shares_the_code_of_the_real_work() {
    let mut violations = Vec::new();
    for file in read_files_with_endings(&[".proto"]) {
        let declarations = file.text.lines().filter_map(|line| line.trim().strip_prefix("rpc "));
        for method in declarations.filter_map(|rest| rest.split('(').next()) {
            let is_test = TEST_VERBS.iter().any(|verb| method.starts_with(verb));
            if is_test && SHARED_PATHS.iter().all(|(listed, ..)| *listed != method) {
                violations.push(format!("{}: add {method} to SHARED_PATHS", file.path));
            }
        }
    }

    for (method, code, paths) in SHARED_PATHS {
        for path in paths {
            let file = read_repository_file(&format!("services/{path}"));
            if !file.is_some_and(|file| file.text.contains(code)) {
                violations.push(format!("{method}: {path} no longer uses `{code}`"));
            }
        }
    }
    assert_no_violations("a test button must take the real path", violations);
}

#[test]
fn only_one_function_gives_meta_a_token() {
    let files = read_files_with_endings(&["adapters/messenger.rs", "adapters/whatsapp.rs"]);
    let with_own_token = files.into_iter().filter(|file| file.text.contains(".bearer("));

    let violations = with_own_token.map(|file| file.path).collect();
    assert_no_violations("use `meta::authorize`, which adds the proof of the secret", violations);
}
