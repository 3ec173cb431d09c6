//! `frontdesk ctl imports`: starts and watches the imports that the server fetches from another desk.

use crate::cli::{ImportSourceArgs, ImportSourceArgument, ImportsCommand, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::access::credentials::format_time;
use crate::ctl::error::CtlError;
use crate::ctl::knowledge::articles::call_paced;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table::print_table;
use crate::ctl::printing::terminal::replace_control_characters;
use frontdesk_proto::v1::{self, ImportJobState};
use indicatif::ProgressBar;
use std::path::PathBuf;
use std::time::Duration;

/// A preview waits up to 30 s for the old desk.
const CALL_TIMEOUT: Duration = Duration::from_secs(40);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) async fn run_imports_command(
    api: &ApiClient,
    output: OutputFormat,
    command: ImportsCommand,
) -> Result<(), CtlError> {
    let api = &api.with_deadline(CALL_TIMEOUT);
    let import_id = match command {
        ImportsCommand::Preview(args) => {
            let (_, preview) = preview_import_source(api, args).await?;
            return print_answer(output, &preview, print_preview);
        }
        ImportsCommand::List => {
            let list = api.call(v1::ListImportsRequest {}).await?;
            return print_answer(output, &list, |list| print_import_jobs(&list.imports));
        }
        ImportsCommand::Report(import) => {
            return print_import_report(api, output, &import.id).await;
        }
        ImportsCommand::Cancel(import) => {
            let job = api.call(v1::CancelImportRequest { import_id: import.id }).await?;
            return print_answer(output, &job, print_import_outcome);
        }
        ImportsCommand::Start(args) => {
            let (login, v1::ImportPreview { agents, inboxes, .. }) =
                preview_import_source(api, args).await?;
            let request = v1::StartImportRequest { login: Some(login), agents, inboxes };
            let job = call_paced(api, request).await?;
            eprintln!("Import {} runs on the server, also after Ctrl-C.", job.import_id);
            job.import_id
        }
        ImportsCommand::Resume { import, token_file, docs_token_file } => {
            let token = read_token_file(token_file)?;
            let docs_token = read_token_file(docs_token_file)?;
            let request = v1::ResumeImportRequest { import_id: import.id, token, docs_token };
            api.call(request).await?.import_id
        }
        ImportsCommand::Undo(import) => {
            api.call(v1::UndoImportRequest { import_id: import.id }).await?.import_id
        }
        ImportsCommand::Follow(import) => import.id,
    };

    let job = follow_import(api, &import_id).await?;
    print_answer(output, &job, print_import_outcome)?;
    let advice = match job.state() {
        ImportJobState::Finished | ImportJobState::Undone => return Ok(()),
        ImportJobState::NeedsToken => format!("imports resume {import_id} --token-file FILE"),
        ImportJobState::Paused => format!("imports resume {import_id}"),
        _ => "imports start".into(),
    };
    Err(CtlError::Usage(format!("the import is not complete: continue it with `{advice}`")))
}

/// Empty without a file.
fn read_token_file(path: Option<PathBuf>) -> Result<String, CtlError> {
    let Some(path) = path else { return Ok(String::new()) };
    let unreadable = |source| CtlError::File { file: path.display().to_string(), source };
    frontdesk_runtime::text_file::read_secret_file(&path).map_err(unreadable)
}

async fn preview_import_source(
    api: &ApiClient,
    args: ImportSourceArgs,
) -> Result<(v1::ImportLogin, v1::ImportPreview), CtlError> {
    let source = match args.source {
        ImportSourceArgument::Zendesk => v1::ImportSource::Zendesk,
        ImportSourceArgument::Intercom => v1::ImportSource::Intercom,
        ImportSourceArgument::HelpScout => v1::ImportSource::HelpScout,
        ImportSourceArgument::Chatwoot => v1::ImportSource::Chatwoot,
    };
    let login = v1::ImportLogin {
        source: source.into(),
        url: args.url,
        user: args.user.unwrap_or_default(),
        token: read_token_file(Some(args.token_file))?,
        docs_token: read_token_file(args.docs_token_file)?,
    };

    let mut preview =
        call_paced(api, v1::PreviewImportRequest { login: Some(login.clone()) }).await?;
    choose_targets(&mut preview.agents, &args.agents)?;
    choose_targets(&mut preview.inboxes, &args.inboxes)?;
    Ok((login, preview))
}

fn choose_targets(mappings: &mut [v1::ImportMapping], choices: &[String]) -> Result<(), CtlError> {
    for choice in choices {
        let reject = |reason: &str| CtlError::Usage(format!("`{choice}` {reason}"));
        let (old, target) = choice.rsplit_once('=').ok_or_else(|| reject("must be OLD=NEW"))?;
        let mut named = mappings.iter_mut().filter(|one| one.key == old || one.name == old);
        let (Some(mapping), None) = (named.next(), named.next()) else {
            return Err(reject("must name exactly one line of `imports preview`"));
        };
        mapping.target = target.into();
    }
    Ok(())
}

async fn follow_import(api: &ApiClient, id: &str) -> Result<v1::ImportJob, CtlError> {
    let spinner = ProgressBar::new_spinner();
    loop {
        let jobs = call_paced(api, v1::ListImportsRequest {}).await?.imports;
        let job = jobs.into_iter().find(|job| job.import_id == id);
        let job =
            job.ok_or_else(|| CtlError::Usage(format!("`imports list` has no import {id}")))?;
        if !matches!(job.state(), ImportJobState::Running | ImportJobState::Undoing) {
            spinner.finish_and_clear();
            return Ok(job);
        }

        spinner.set_message(describe_import_progress(&job));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn describe_import_progress(job: &v1::ImportJob) -> String {
    let read: u32 =
        job.counts.iter().map(|n| n.imported + n.updated + n.skipped + n.rejected).sum();
    let mut parts = vec![match job.state() {
        ImportJobState::Undoing | ImportJobState::Undone => {
            format!("conversations removed: {}; kept: {}", job.removed, job.kept)
        }
        _ => format!("records read: {read}"),
    }];
    parts
        .extend(job.seconds_left.map(|seconds| format!("about {} min left", seconds.div_ceil(60))));
    parts.extend((!job.problem.is_empty()).then(|| replace_control_characters(&job.problem)));
    parts.join("; ")
}

fn print_preview(preview: &v1::ImportPreview) {
    for count in &preview.counts {
        println!("{}: {}", count.kind, count.total());
    }

    for (heading, mappings, fallback) in [
        (["KEY", "AGENT", "ACCOUNT"], &preview.agents, "(former agent)"),
        (["KEY", "INBOX", "QUEUE"], &preview.inboxes, "(default queue)"),
    ] {
        let rows = mappings.iter().map(|one| {
            let target = if one.target.is_empty() { fallback } else { one.target.as_str() };
            [one.key.as_str(), one.name.as_str(), target].map(replace_control_characters).to_vec()
        });
        println!();
        print_table(&heading, rows.collect());
    }
}

fn print_import_jobs(jobs: &[v1::ImportJob]) {
    let rows = jobs.iter().map(|job| {
        vec![
            job.import_id.clone(),
            job.login.as_ref().map(|login| login.url.clone()).unwrap_or_default(),
            format_time(job.started_at.as_ref()),
            job.state().as_str_name().trim_start_matches("IMPORT_JOB_STATE_").to_lowercase(),
            describe_import_progress(job),
        ]
    });
    print_table(&["ID", "OLD DESK", "STARTED", "STATE", "PROGRESS"], rows.collect());
}

fn print_import_outcome(job: &v1::ImportJob) {
    print_import_jobs(std::slice::from_ref(job));
    if job.state() == ImportJobState::Undone {
        return;
    }

    let rows = job.counts.iter().map(|count| {
        let figures = [count.imported, count.updated, count.skipped, count.rejected];
        Vec::from_iter(std::iter::once(count.kind.clone()).chain(figures.map(|n| n.to_string())))
    });
    println!();
    print_table(&["KIND", "NEW", "UPDATED", "SKIPPED", "REJECTED"], rows.collect());
    println!("\nLines in `imports report {}`: {}", job.import_id, job.report_lines);
}

async fn print_import_report(
    api: &ApiClient,
    output: OutputFormat,
    id: &str,
) -> Result<(), CtlError> {
    let request = |page_token| v1::GetImportReportRequest { import_id: id.into(), page_token };
    let mut report = call_paced(api, request(String::new())).await?;
    while !report.next_page_token.is_empty() {
        let page = call_paced(api, request(report.next_page_token)).await?;
        report.lines.extend(page.lines);
        report.next_page_token = page.next_page_token;
    }

    print_answer(output, &report, |report| {
        let rows = report.lines.iter().map(|line| {
            let cells = [&line.kind, &line.external_id, &line.problem];
            cells.map(|cell| replace_control_characters(cell)).to_vec()
        });
        print_table(&["KIND", "OLD ID", "PROBLEM"], rows.collect());
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn choice_names_one_inbox_by_key_or_name() {
        let mut inboxes = [("1", "Sales"), ("2", "Help"), ("3", "Help")].map(|(key, name)| {
            v1::ImportMapping { key: key.into(), name: name.into(), target: "old".into() }
        });

        choose_targets(&mut inboxes, &["Sales=shop".into(), "2=".into()]).unwrap();
        for wrong in ["Help=shop", "4=shop", "Sales"] {
            assert!(choose_targets(&mut inboxes, &[wrong.into()]).is_err(), "{wrong}");
        }

        assert_eq!(inboxes.map(|inbox| inbox.target), ["shop", "", "old"]);
    }
}
