//! `frontdesk ctl tests`: runs the assistant's tests, and moves them between a site and files.

use crate::cli::{OutputFormat, TestsCommand};
use crate::ctl::ApiClient;
use crate::ctl::configuration::read_document;
use crate::ctl::error::CtlError;
use crate::ctl::knowledge::articles::call_paced;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::terminal::replace_control_characters;
use crate::shared::plural::format_count;
use frontdesk_desk_core::knowledge::articles::make_slug;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_proto::method::UnaryRequest as _;
use frontdesk_proto::v1;
use prost_reflect::DynamicMessage;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// A little more than the gateway waits for `TryAssistant`.
const TEST_TIMEOUT: Duration = Duration::from_secs(125);

pub(crate) async fn run_tests_command(
    api: &ApiClient,
    output: OutputFormat,
    command: TestsCommand,
) -> Result<(), CtlError> {
    let (count, verb) = match command {
        TestsCommand::Export { folder } => (export_tests(api, &folder).await?, "exported"),
        TestsCommand::Import { path } => (import_tests(api, &path).await?, "imported"),
        TestsCommand::Run { path, draft, prune } => {
            let tests = match path {
                Some(path) => read_test_files(&path)?,
                None => list_saved_tests(api).await?,
            };
            let (_, document) =
                draft.as_deref().map(read_document).transpose()?.unwrap_or_default();
            let settings = v1::TryAssistantRequest { test: None, document, prune };
            return run_tests(&api.with_deadline(TEST_TIMEOUT), output, &tests, &settings).await;
        }
    };
    print_answer(output, &json!({ verb: count }), |_| {
        println!("{} {verb}", format_count(count, "test"));
    })
}

async fn list_saved_tests(api: &ApiClient) -> Result<Vec<v1::AssistantTest>, CtlError> {
    Ok(api.call(v1::ListAssistantTestsRequest {}).await?.tests)
}

async fn run_tests(
    api: &ApiClient,
    output: OutputFormat,
    tests: &[v1::AssistantTest],
    settings: &v1::TryAssistantRequest,
) -> Result<(), CtlError> {
    // A wrong path must not look like a success.
    if tests.is_empty() {
        return Err(CtlError::Usage("there are no tests".into()));
    }

    let mut results = Vec::new();
    let mut failed = 0;
    for test in tests {
        let request = v1::TryAssistantRequest { test: Some(test.clone()), ..settings.clone() };
        let result = call_paced(api, request).await.map_err(|error| stopped_at(test, &error))?;
        if matches!(output, OutputFormat::Text) {
            print_test_result(test, &result);
        }
        failed += usize::from(!result.passed);
        results
            .push(json!({ "name": test.name, "passed": result.passed, "replies": result.replies }));
    }

    let passed = tests.len() - failed;
    print_answer(output, &results, |_| println!("{passed} passed, {failed} failed"))?;
    if failed > 0 {
        return Err(CtlError::Usage(format!("{} failed", format_count(failed, "test"))));
    }
    Ok(())
}

fn print_test_result(test: &v1::AssistantTest, result: &v1::TryAssistantResponse) {
    let print = |label: &str, text: &str| {
        println!("{label:<12}{}", replace_control_characters(&text.replace('\n', " ")));
    };
    print(if result.passed { "ok" } else { "FAILED" }, &test.name);

    let turns = test.turns.iter().zip(&result.replies);
    for (turn, reply) in turns.filter(|(_, reply)| !reply.unmet.is_empty()) {
        print("  customer", &turn.customer);
        for field in &reply.unmet {
            print("  expected", &format!("{field}: {}", json!(turn.expect)[field]));
        }
        print("  got", &format!("{} {}", reply.outcome, reply.articles.join(", ")));
        reply.steps.iter().for_each(|step| print("", &json!(step.data).to_string()));
        reply.messages.iter().for_each(|message| print("", message));
    }
}

fn stopped_at(test: &v1::AssistantTest, error: &CtlError) -> CtlError {
    CtlError::Usage(format!("stopped at the test {:?}: {error}", test.name))
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> CtlError {
    move |source| CtlError::File { file: path.display().to_string(), source }
}

async fn export_tests(api: &ApiClient, folder: &Path) -> Result<usize, CtlError> {
    fs::create_dir_all(folder).map_err(file_error(folder))?;

    let mut file_names = BTreeSet::new();
    for mut test in list_saved_tests(api).await? {
        let mut file_name = make_slug(&test.name);
        if file_name.is_empty() || file_names.contains(&file_name) {
            file_name.clone_from(&test.test_id);
        }
        // These values mean nothing on another site.
        test.test_id.clear();
        test.version.clear();
        test.conversation_id.clear();

        let path = folder.join(format!("{file_name}.json"));
        fs::write(&path, serde_json::to_string_pretty(&test)? + "\n").map_err(file_error(&path))?;
        file_names.insert(file_name);
    }
    Ok(file_names.len())
}

async fn import_tests(api: &ApiClient, path: &Path) -> Result<usize, CtlError> {
    let tests = read_test_files(path)?;
    if let Some([twin, _]) = tests.windows(2).find(|pair| pair[0].name == pair[1].name) {
        return Err(CtlError::Usage(format!("two tests have the name {:?}", twin.name)));
    }
    let saved = list_saved_tests(api).await?;

    for test in &tests {
        let replaced = saved.iter().find(|old| old.name == test.name.trim());
        let test_id = replaced.map(|old| old.test_id.clone()).unwrap_or_default();
        let named = v1::AssistantTest { test_id, ..test.clone() };
        let request = v1::SaveAssistantTestRequest { test: Some(named), ..Default::default() };
        call_paced(api, request).await.map_err(|error| stopped_at(test, &error))?;
    }
    Ok(tests.len())
}

fn read_test_files(path: &Path) -> Result<Vec<v1::AssistantTest>, CtlError> {
    if !path.is_dir() {
        let (name, text) = read_document(path)?;
        let mut test =
            parse_test(&text).map_err(|why| CtlError::Usage(format!("{name}: {why}")))?;
        if test.name.is_empty() {
            test.name = path.file_stem().unwrap_or_default().to_string_lossy().into();
        }
        return Ok(vec![test]);
    }

    let mut tests = Vec::new();
    for entry in fs::read_dir(path).map_err(file_error(path))? {
        let entry = entry.map_err(file_error(path))?;
        let child = entry.path();
        let ending = child.extension().and_then(|ending| ending.to_str());
        let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
        if is_folder || matches!(ending, Some("json" | "yaml" | "yml")) {
            tests.extend(read_test_files(&child)?);
        }
    }
    tests.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(tests)
}

/// The generated type ignores unknown fields, so a misspelt condition would always pass.
fn parse_test(text: &str) -> Result<v1::AssistantTest, Box<dyn Error>> {
    let mut methods = api_methods().into_iter().flatten();
    let saving = methods.find(|method| method.grpc_path == v1::SaveAssistantTestRequest::PATH);
    let schema = saving.ok_or("the schema has no tests")?.descriptor.output();

    // Customers say "yes" and "no".
    let options = serde_saphyr::options! { strict_booleans: true, };
    let value: Value = serde_saphyr::from_str_with_options(text, options)?;
    Ok(DynamicMessage::deserialize(schema, value)?.transcode_to()?)
}
