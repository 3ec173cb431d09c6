//! `frontdesk ctl explain` and `test-routing`: print why an agent got a conversation, and which
//! queue the rules choose for a new one.

use super::statistics::parse_date_time_or_age;
use super::{ApiClient, CtlError, print_json, table};
use crate::cli::{OutputFormat, TestRoutingArgs};
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::{ExplainAssignmentRequest, ExplainQueueChoiceRequest};
use jiff::tz::TimeZone;

/// Prints the requirements, and the result for each agent.
pub(super) async fn explain_assignment(
    api: &ApiClient,
    output: OutputFormat,
    conversation: String,
) -> Result<(), CtlError> {
    let request = ExplainAssignmentRequest { conversation_id: conversation };
    let answer = api.call(request).await?;
    if let OutputFormat::Json = output {
        return Ok(print_json(&answer)?);
    }

    let seconds = |t: Option<&ProtoTimestamp>| t.map_or(0, |t| t.seconds);
    let waited = seconds(answer.decided_at.as_ref()) - seconds(answer.waiting_since.as_ref());
    let mut required: Vec<String> =
        answer.required_skills.iter().map(|(skill, level)| format!("{skill} {level}")).collect();
    required.sort();
    if !answer.required_language.is_empty() {
        required.push(format!("language {}", answer.required_language));
    }

    let required = if required.is_empty() { "nothing".into() } else { required.join(", ") };
    println!("queue {}; waited {waited} s; required: {required}", answer.queue);
    let rows = answer.candidates.into_iter();
    let rows = rows.map(|c| vec![c.name, c.verdict.replace('_', " "), c.agent_id]).collect();
    table::print_table(&["AGENT", "VERDICT", "ID"], rows);
    Ok(())
}

/// Prints the queue. With `--explain` also the matching rule, and why earlier rules do not match.
pub(super) async fn explain_queue_choice(
    api: &ApiClient,
    output: OutputFormat,
    args: TestRoutingArgs,
) -> Result<(), CtlError> {
    let TestRoutingArgs { page, language, attributes, text, channel, at, explain } = args;
    let at = at.map(|at| parse_date_time_or_age(&at, &TimeZone::UTC)).transpose()?;
    let attributes = attributes.into_iter().collect();
    let request =
        ExplainQueueChoiceRequest { page, language, attributes, first_message: text, channel, at };
    let answer = api.call(request).await?;
    if let OutputFormat::Json = output {
        return Ok(print_json(&answer)?);
    }

    println!("{}", answer.queue);
    if explain {
        let missed = answer.rejected_routes.into_iter();
        let mut rows: Vec<Vec<String>> = missed
            .map(|rule| {
                vec![rule.route, "no".into(), format!("not met: {}", rule.failed_condition)]
            })
            .collect();
        let rule = if answer.route.is_empty() { "(default)".into() } else { answer.route };
        let priority = match answer.extra_priority_minutes {
            0 => String::new(),
            minutes => format!("priority {minutes}m"),
        };
        rows.push(vec![rule, "yes".into(), priority]);
        table::print_table(&["RULE", "MATCHES", "DETAILS"], rows);
    }
    Ok(())
}
