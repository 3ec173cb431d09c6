//! `frontdesk ctl explain`: prints why an agent got a conversation.

use crate::cli::OutputFormat;
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_json;
use crate::ctl::printing::table;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::ExplainAssignmentRequest;

/// Prints the requirements, and the result for each agent.
pub(crate) async fn explain_assignment(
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
