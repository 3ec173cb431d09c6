//! `frontdesk ctl webhooks`. A new secret is the only text on standard output, so that a script can
//! store it.

use crate::cli::{OutputFormat, WebhooksCommand};
use crate::ctl::ApiClient;
use crate::ctl::access::credentials::format_time;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table::print_table;
use crate::ctl::printing::terminal::{enum_value_label, replace_control_characters};
use crate::ctl::printing::times::{duration_in_seconds, parse_date_time_or_age};
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1::{self, WebhookState};
use jiff::tz::TimeZone;
use std::time::Duration;

/// A test waits up to 10 s for the receiver.
const CALL_TIMEOUT: Duration = Duration::from_secs(40);

pub(crate) async fn run_webhooks_command(
    api: &ApiClient,
    output: OutputFormat,
    command: WebhooksCommand,
) -> Result<(), CtlError> {
    let api = &api.with_deadline(CALL_TIMEOUT);
    match command {
        WebhooksCommand::List => {
            let answer = api.call(v1::ListWebhooksRequest {}).await?;
            print_answer(output, &answer, print_webhooks)
        }
        WebhooksCommand::CreateSecret { name, expire_previous_in } => {
            let expire_previous_in = Some(duration_to_proto(expire_previous_in));
            let request =
                v1::CreateWebhookSecretRequest { name, expire_previous_in, ..Default::default() };
            print_answer(output, &api.call(request).await?, |created| {
                eprintln!("Created the secret. Store it now: Frontdesk does not show it again.");
                println!("{}", created.secret);
            })
        }
        WebhooksCommand::SetSecret { name } => {
            let issued_secret = read_standard_input()?;
            let request =
                v1::CreateWebhookSecretRequest { name, issued_secret, ..Default::default() };
            print_answer(output, &api.call(request).await?, |_| println!("the secret is set"))
        }
        WebhooksCommand::SetHeaders { name } => {
            let mut request = v1::SetWebhookHeadersRequest { name, ..Default::default() };
            for line in read_standard_input()?.trim().lines() {
                let (name, value) = line.split_once(':').unwrap_or_default();
                request.headers.insert(name.into(), value.trim().into());
            }
            print_answer(output, &api.call(request).await?, |_| println!("the headers are set"))
        }
        WebhooksCommand::Test { name } => test_webhook(api, output, name).await,
        WebhooksCommand::Retry { name } => {
            let request = v1::RetryWebhookRequest { name };
            print_answer(output, &api.call(request).await?, |answer| {
                println!("conversations that are tried again now: {}", answer.conversations);
            })
        }
        WebhooksCommand::Replay { name, from } => {
            let from = Some(parse_date_time_or_age(&from, &TimeZone::UTC)?);
            let request = v1::ReplayWebhookRequest { name, from };
            print_answer(output, &api.call(request).await?, |_| {
                println!("the events since {} are being sent again", format_time(from.as_ref()));
            })
        }
        WebhooksCommand::Skip { name, all } => {
            let request = v1::SkipWebhookRequest { name, all_events: all };
            print_answer(output, &api.call(request).await?, |answer| {
                println!("conversations with skipped events: {}", answer.conversations);
            })
        }
    }
}

fn read_standard_input() -> Result<String, CtlError> {
    frontdesk_runtime::text_file::read_text(std::io::stdin())
        .map_err(|source| CtlError::File { file: "standard input".into(), source })
}

async fn test_webhook(api: &ApiClient, output: OutputFormat, name: String) -> Result<(), CtlError> {
    let result = api.call(v1::TestWebhookRequest { name }).await?;
    print_answer(output, &result, |result| {
        if result.error.is_empty() {
            let seconds = result.duration.as_ref().map_or(0.0, duration_in_seconds);
            println!("the receiver accepted the test after {:.0} ms", seconds * 1_000.0);
        }
    })?;
    match result.error.as_str() {
        "" => Ok(()),
        error => Err(CtlError::FailedTest(replace_control_characters(error))),
    }
}

fn print_webhooks(list: &v1::ListWebhooksResponse) {
    let heading =
        ["NAME", "STATE", "PENDING", "FAILING", "STUCK", "FAILING SINCE", "URL", "LAST ERROR"];
    print_table(&heading, list.webhooks.iter().map(webhook_row).collect());
}

fn webhook_row(webhook: &v1::WebhookStatus) -> Vec<String> {
    let state = match webhook.state() {
        WebhookState::Unspecified => "unknown (no courier answers)".into(),
        WebhookState::NoSecret => "no secret".into(),
        state => enum_value_label(state.as_str_name()),
    };
    vec![
        webhook.name.clone(),
        state,
        webhook.pending.to_string(),
        webhook.failing.to_string(),
        webhook.stuck.to_string(),
        format_time(webhook.failing_since.as_ref()),
        replace_control_characters(&webhook.url),
        replace_control_characters(&webhook.last_error),
    ]
}
