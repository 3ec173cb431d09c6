//! `frontdesk ctl apply` and `frontdesk ctl config`: apply and print a site's configuration.

use super::ApiClient;
use super::error::CtlError;
use super::holidays::import_holidays;
use crate::cli::{ApplyArgs, ConfigCommand, OutputFormat};
use crate::ctl::access::credentials::format_time;
use crate::ctl::printing::confirmation::confirm_destruction;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::terminal::replace_control_characters;
use crate::shared::plural::format_count;
use frontdesk_proto::grpc_error::error_of_status;
use frontdesk_proto::v1;
use frontdesk_runtime::text_file::{read_text, read_text_file};
use std::path::Path;
use std::time::Duration;

/// Enough for thousands of new accounts, each of which takes about 50 ms.
const APPLY_TIMEOUT: Duration = Duration::from_secs(300);

/// Prints the changes. Problems are printed as `FILE:LINE:COLUMN: reason (field)`.
pub(super) async fn apply_configuration_file(
    api: &ApiClient,
    output: OutputFormat,
    args: ApplyArgs,
) -> Result<(), CtlError> {
    let file = args.file.clone().or(args.path.clone()).unwrap_or_default();
    if file.is_dir() {
        return crate::ctl::knowledge::articles::apply_article_folder(api, output, &file, &args)
            .await;
    }
    let (file_name, document) = read_document(&file)?;
    let request = v1::ApplyConfigurationRequest {
        document,
        dry_run: args.dry_run,
        prune: args.prune,
        expected_version: args.expected_version.unwrap_or(0),
        confirm: args.yes,
        ..Default::default()
    };
    apply_and_print(api, output, &file_name, request).await
}

async fn apply_and_print(
    api: &ApiClient,
    output: OutputFormat,
    file_name: &str,
    mut request: v1::ApplyConfigurationRequest,
) -> Result<(), CtlError> {
    let api = &api.with_deadline(APPLY_TIMEOUT);
    let dry_run = request.dry_run;
    let mut answer = call_with_document(api, output, file_name, request.clone()).await;

    if let Err(CtlError::Rejected(status)) = &answer
        && error_of_status(status).is_some_and(|error| error.reason == "needs_confirmation")
    {
        // An error has no room for a long list.
        let plan =
            api.call(v1::ApplyConfigurationRequest { dry_run: true, ..request.clone() }).await?;
        let destroyed = plan.consequences.into_iter().filter(|it| it.kind == "destroys");
        confirm_destruction(&Vec::from_iter(destroyed.map(|it| it.text)))?;
        request.confirm = true;
        answer = call_with_document(api, output, file_name, request).await;
    }
    print_answer(output, &answer?, |answer| print_applied_changes(answer, dry_run))
}

fn print_applied_changes(answer: &v1::ApplyConfigurationResponse, dry_run: bool) {
    answer.changes.iter().for_each(|change| println!("{}", replace_control_characters(change)));
    for consequence in &answer.consequences {
        let kind = consequence.kind.replace('_', " ");
        println!("! {kind}: {}", replace_control_characters(&consequence.text));
    }
    for part in &answer.kept {
        println!("  kept {}; --prune deletes it", replace_control_characters(part));
    }
    for account in &answer.created_accounts {
        println!("  secret password of {}   {}", account.email, account.password);
    }
    if !answer.created_accounts.is_empty() {
        println!("  people must sign in with a browser within 7 days, and then choose their own");
    }

    let version = answer.version;
    let changes = match answer.changes.len() {
        0 => return println!("no changes; version {version} stays in force"),
        count => format_count(count, "change"),
    };
    match dry_run {
        true => println!("dry run: {changes} to version {version}, not applied"),
        false if answer.still_spreading => {
            println!("{changes} applied; version {version} is saved and still spreading");
        }
        false => println!("{changes} applied; version {version} is in force"),
    }
}

/// Prints the problems if the server rejects the request's document.
async fn call_with_document(
    api: &ApiClient,
    output: OutputFormat,
    file_name: &str,
    request: v1::ApplyConfigurationRequest,
) -> Result<v1::ApplyConfigurationResponse, CtlError> {
    let status = match api.call(request).await {
        Ok(answer) => return Ok(answer),
        Err(status) => status,
    };
    let error =
        error_of_status(&status).filter(|error| !error.problems.is_empty()).ok_or(status)?;
    print_answer(output, &error, |error| {
        for problem in &error.problems {
            let position = (problem.line.into(), problem.column.into());
            print_problem(file_name, position, &problem.field, &problem.reason);
        }
    })?;
    Err(CtlError::Document { file: file_name.to_owned(), problems: error.problems.len() })
}

pub(super) async fn run_config_command(
    api: &ApiClient,
    output: OutputFormat,
    command: ConfigCommand,
) -> Result<(), CtlError> {
    match command {
        ConfigCommand::Get { number } => {
            let answer = match number {
                None => api.call(v1::GetConfigurationRequest::default()).await?,
                Some(version) => api.call(v1::GetConfigurationVersionRequest { version }).await?,
            };
            // On standard error, so that a file in git changes only with the configuration.
            eprintln!("version {}", answer.version);
            match output {
                OutputFormat::Json => println!("{}", answer.json),
                OutputFormat::Text => print!("{}", answer.yaml),
            }
            Ok(())
        }
        ConfigCommand::Restore { number, dry_run, yes } => {
            let request = v1::ApplyConfigurationRequest {
                restore_version: number,
                dry_run,
                confirm: yes,
                ..Default::default()
            };
            apply_and_print(api, output, &format!("version {number}"), request).await
        }
        ConfigCommand::Holidays(args) => import_holidays(api, output, args).await,
        ConfigCommand::History { before, limit } => {
            // This method's page token is the version before which the page begins.
            let page_token = before.map(|version| version.to_string()).unwrap_or_default();
            let request = v1::ListConfigurationVersionsRequest { page_size: limit, page_token };
            let answer = api.call(request).await?;
            print_answer(output, &answer, |page| page.versions.iter().for_each(print_version))
        }
    }
}

fn print_version(version: &v1::ConfigurationVersion) {
    let number = version.version;
    let time = format_time(version.created_at.as_ref());
    let heading = format!("version {number}  {time}  {}", version.author_name);
    println!("{}", replace_control_characters(heading.trim_end()));
    for change in &version.changes {
        println!("  {}", replace_control_characters(change));
    }
}

fn print_problem(file_name: &str, (line, column): (u64, u64), field: &str, reason: &str) {
    let position = if line == 0 { String::new() } else { format!(":{line}:{column}") };
    let field = if field.is_empty() { String::new() } else { format!(" ({field})") };
    eprintln!("{file_name}{position}: {}", replace_control_characters(&format!("{reason}{field}")));
}

/// Reads a file, or standard input for `-`. Returns the name to show in problems, and the text.
pub(super) fn read_document(file: &Path) -> Result<(String, String), CtlError> {
    let (name, text) = if file == Path::new("-") {
        ("<stdin>".to_owned(), read_text(std::io::stdin()))
    } else {
        (file.display().to_string(), read_text_file(file))
    };
    let text = text.map_err(|source| CtlError::File { file: name.clone(), source })?;
    Ok((name, text))
}
