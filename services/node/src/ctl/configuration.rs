//! `frontdesk ctl apply` and `frontdesk ctl config`: apply and print a site's configuration.

use super::credentials::{format_time, print_answer};
use super::{AdminClient, CtlError, print_json};
use crate::chat::terminal::replace_control_characters;
use crate::cli::{ApplyArgs, ConfigCommand, OutputFormat};
use frontdesk_client::build_request_with_timeout;
use frontdesk_proto::v1;
use frontdesk_rpc::SiteConfigProblem;
use std::io::Read as _;
use std::path::Path;
use std::time::Duration;
use tonic::Request;

/// Enough for thousands of new accounts, each of which takes about 50 ms.
const APPLY_TIMEOUT: Duration = Duration::from_secs(300);

/// Prints the changes. Problems are printed as `FILE:LINE:COLUMN: reason (field)`.
pub(super) async fn apply_configuration_file(
    mut admin: AdminClient,
    output: OutputFormat,
    args: ApplyArgs,
) -> Result<(), CtlError> {
    let ApplyArgs { file, dry_run, prune, expected_version } = args;
    let file_name = displayed_file_name(&file);
    let document = read_file_or_stdin(&file)
        .map_err(|source| CtlError::File { file: file_name.clone(), source })?;
    let expected_version = expected_version.unwrap_or(0);
    let mut request =
        Request::new(v1::ApplyConfigurationRequest { document, dry_run, prune, expected_version });
    request.set_timeout(APPLY_TIMEOUT);
    let answer = admin.apply_configuration(request).await?.into_inner();
    if let OutputFormat::Json = output {
        print_json(&answer)?;
    } else {
        for problem in &answer.problems {
            let position = (problem.line.into(), problem.column.into());
            print_problem(&file_name, position, &problem.field, &problem.reason);
        }
        answer.changes.iter().for_each(|change| println!("{}", replace_control_characters(change)));
        for part in &answer.kept {
            println!("  kept {}; --prune deletes it", replace_control_characters(part));
        }
        for account in &answer.created_accounts {
            println!("  {}   {}", account.email, account.password);
        }
    }
    let problems = answer.problems.len();
    if problems > 0 {
        return Err(CtlError::Document { file: file_name, problems });
    }
    if let OutputFormat::Text = output {
        let version = answer.version;
        let changes = match answer.changes.len() {
            1 => "1 change".to_owned(),
            count => format!("{count} changes"),
        };
        match (answer.changes.is_empty(), dry_run) {
            (true, _) => println!("no changes; version {version} stays in force"),
            (false, true) => println!("dry run: {changes} to version {version}, not applied"),
            (false, false) => println!("{changes} applied; version {version} is in force"),
        }
    }
    Ok(())
}

pub(super) async fn run_config_command(
    mut admin: AdminClient,
    output: OutputFormat,
    command: ConfigCommand,
) -> Result<(), CtlError> {
    match command {
        ConfigCommand::Get { number } => {
            let answer = match number {
                None => {
                    let request = v1::GetConfigurationRequest::default();
                    admin.get_configuration(build_request_with_timeout(request)).await?
                }
                Some(version) => {
                    let request = v1::GetConfigurationVersionRequest { version };
                    admin.get_configuration_version(build_request_with_timeout(request)).await?
                }
            };
            // On standard error, so that a file in git changes only with the configuration.
            eprintln!("version {}", answer.get_ref().version);
            match output {
                OutputFormat::Json => println!("{}", answer.get_ref().json),
                OutputFormat::Text => print!("{}", answer.get_ref().yaml),
            }
            Ok(())
        }
        ConfigCommand::History { before, limit } => {
            let before_version = before.unwrap_or(0);
            let request = v1::ListConfigurationVersionsRequest { before_version, limit };
            let answer =
                admin.list_configuration_versions(build_request_with_timeout(request)).await?;
            print_answer(output, answer.get_ref(), |page| {
                page.versions.iter().for_each(print_version)
            })
        }
    }
}

fn print_version(version: &v1::ConfigurationVersion) {
    let (number, time) = (version.version, format_time(version.created_at.as_ref()));
    let heading = format!("version {number}  {time}  {}", version.author_name);
    println!("{}", replace_control_characters(heading.trim_end()));
    for change in &version.changes {
        println!("  {}", replace_control_characters(change));
    }
}

pub(super) fn print_problem(
    file_name: &str,
    (line, column): (u64, u64),
    field: &str,
    reason: &str,
) {
    let position = if line == 0 { String::new() } else { format!(":{line}:{column}") };
    let field = if field.is_empty() { String::new() } else { format!(" ({field})") };
    eprintln!("{file_name}{position}: {}", replace_control_characters(&format!("{reason}{field}")));
}

/// The file name shown in problems.
pub(super) fn displayed_file_name(file: &Path) -> String {
    if file == Path::new("-") { "<stdin>".into() } else { file.display().to_string() }
}

/// Prints the problems of a document.
pub(super) fn print_problems_and_build_error(
    name: &str,
    problems: &[SiteConfigProblem],
) -> CtlError {
    for problem in problems {
        print_problem(name, (problem.line, problem.column), &problem.field, &problem.reason);
    }
    CtlError::Document { file: name.to_owned(), problems: problems.len() }
}

pub(super) fn read_file_or_stdin(file: &Path) -> std::io::Result<String> {
    if file != Path::new("-") {
        return std::fs::read_to_string(file);
    }
    let mut text = String::new();
    std::io::stdin().read_to_string(&mut text)?;
    Ok(text)
}
