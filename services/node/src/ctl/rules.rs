//! `frontdesk ctl rules try`: prints how often the rules of a document would have fired.

use super::configuration::{displayed_file_name, print_problem, read_file_or_stdin};
use super::statistics::statistics_request_for_period;
use super::{AdminClient, CtlError, print_json, table};
use crate::cli::{OutputFormat, RulesCommand};
use frontdesk_proto::v1::{RuleFiringExample, TriedRule, TryRulesRequest, TryRulesResponse};
use std::time::Duration;
use tonic::Request;

/// The server reads for at most 10 s, after it has checked the document.
const TRY_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) async fn run_rules_command(
    mut admin: AdminClient,
    output: OutputFormat,
    command: RulesCommand,
) -> Result<(), CtlError> {
    let RulesCommand::Try { file, from } = command;
    let file_name = displayed_file_name(&file);
    let document = read_file_or_stdin(&file)
        .map_err(|source| CtlError::File { file: file_name.clone(), source })?;
    let from = statistics_request_for_period(&from, None, "UTC")?.from;
    let mut request = Request::new(TryRulesRequest { document, from, prune: false });
    request.set_timeout(TRY_TIMEOUT);
    let answer = admin.try_rules(request).await?.into_inner();
    match output {
        OutputFormat::Json => print_json(&answer)?,
        OutputFormat::Text if answer.problems.is_empty() => print_tried_rules(&answer),
        OutputFormat::Text => {
            for problem in &answer.problems {
                let position = (problem.line.into(), problem.column.into());
                print_problem(&file_name, position, &problem.field, &problem.reason);
            }
        }
    }
    match answer.problems.len() {
        0 => Ok(()),
        problems => Err(CtlError::Document { file: file_name, problems }),
    }
}

fn print_tried_rules(answer: &TryRulesResponse) {
    let count_row = |rule: &TriedRule| {
        let count = match rule.is_replayable {
            true => rule.fired_count.to_string(),
            false => "unknown: visit, event and hand cannot be replayed".to_owned(),
        };
        vec![rule.name.clone(), count]
    };
    table::print_table(&["RULE", "WOULD HAVE FIRED"], answer.rules.iter().map(count_row).collect());
    let examples = answer
        .rules
        .iter()
        .flat_map(|rule| rule.examples.iter().map(move |example| example_row(rule, example)));
    let examples: Vec<_> = examples.collect();
    if !examples.is_empty() {
        println!();
        table::print_table(&["EXAMPLE OF RULE", "TIME", "CONVERSATION"], examples);
    }
    let count = answer.conversation_count;
    match answer.is_partial {
        true => println!("\nconversations replayed: only the newest {count} of the period"),
        false => println!("\nconversations replayed: {count}"),
    }
}

fn example_row(rule: &TriedRule, example: &RuleFiringExample) -> Vec<String> {
    let time = example.at.and_then(|at| jiff::Timestamp::from_second(at.seconds).ok());
    let time = time.map(|time| time.to_string()).unwrap_or_default();
    vec![rule.name.clone(), time, example.conversation_id.clone()]
}
