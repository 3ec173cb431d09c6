//! `frontdesk ctl import`: sends a file of JSON Lines in small, paced calls, so that live chats stay
//! fast. It keeps no state, because the server recognises what it has imported.

use super::{ApiClient, CtlError, print_answer};
use crate::cli::OutputFormat;
use frontdesk_core::conversation::MAX_IMPORTS_PER_REQUEST;
use frontdesk_proto::api_methods::api_methods;
use frontdesk_proto::client_errors::grpc_retry_delay;
use frontdesk_proto::v1::{ImportConversationsRequest, ImportOutcome, ImportedConversation};
use indicatif::{ProgressBar, ProgressStyle};
use prost_reflect::DynamicMessage;
use serde::Serialize;
use std::io::{BufRead as _, BufReader};
use std::num::NonZeroU32;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};
use tonic::{Code, Status};

/// With a person's default of 30 calls a second, this allows 6,000 messages a second.
const MESSAGES_PER_CALL: usize = 200;
const RETRY_PATIENCE: Duration = Duration::from_secs(60);
const PROGRESS_TEMPLATE: &str = "{wide_bar} {percent}%, {eta} left";

/// A conversation with the number of its line.
type NumberedLine = (usize, ImportedConversation);

#[derive(Default, Serialize)]
struct ImportCounts {
    imported: usize,
    messages: usize,
    existing: usize,
    erased: usize,
    rejected: usize,
}

struct FileImport<'a> {
    api: &'a ApiClient,
    path: &'a Path,
    rate: NonZeroU32,
    next_call_at: Instant,
    progress: ProgressBar,
    counts: ImportCounts,
}

pub(super) async fn import_file(
    api: &ApiClient,
    output: OutputFormat,
    path: &Path,
    rate: NonZeroU32,
) -> Result<(), CtlError> {
    let unreadable = |source| CtlError::File { file: path.display().to_string(), source };
    let file = std::fs::File::open(path).map_err(unreadable)?;
    let progress = ProgressBar::new(file.metadata().map_err(unreadable)?.len());
    let style = ProgressStyle::with_template(PROGRESS_TEMPLATE);
    progress.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));

    let lines = BufReader::new(progress.wrap_read(file)).split(b'\n');
    let next_call_at = Instant::now();
    let counts = ImportCounts::default();
    let mut import = FileImport { api, path, rate, next_call_at, progress, counts };
    let mut batch: Vec<NumberedLine> = Vec::new();
    for (number, line) in (1..).zip(lines) {
        let line = line.map_err(unreadable)?;
        match parse_line(&line) {
            Ok(conversation) => batch.push((number, conversation)),
            Err(_) if line.trim_ascii().is_empty() => {}
            Err(error) => import.reject_line(number, &error.to_string().replace("line 1 ", "")),
        }
        let messages: usize = batch.iter().map(|(_, line)| line.messages.len()).sum();
        if messages >= MESSAGES_PER_CALL || batch.len() == MAX_IMPORTS_PER_REQUEST {
            import.import_batch(&std::mem::take(&mut batch)).await?;
        }
    }

    import.import_batch(&batch).await?;
    import.progress.finish_and_clear();
    let ImportCounts { imported, messages, existing, erased, rejected } = import.counts;
    print_answer(output, &import.counts, |_| {
        println!("Conversations imported: {imported}; their messages: {messages}.");
        println!("Imported earlier: {existing}; erased or expired: {erased}; refused: {rejected}.");
    })?;

    match rejected {
        0 => Ok(()),
        _ => Err(CtlError::Usage("correct the refused lines, and run the command again".into())),
    }
}

/// The generated type would ignore a misspelt field, and publish a note as a reply.
fn parse_line(line: &[u8]) -> Result<ImportedConversation, Box<dyn std::error::Error>> {
    let method = api_methods().ok().and_then(|methods| methods.first());
    let schema = method.ok_or("the schema is invalid")?.descriptor.parent_pool();
    let message = schema.get_message_by_name("frontdesk.v1.ImportedConversation");
    let mut json = serde_json::Deserializer::from_slice(line);
    let parsed = DynamicMessage::deserialize(message.ok_or("the schema is invalid")?, &mut json)?;
    json.end()?;
    Ok(parsed.transcode_to()?)
}

impl FileImport<'_> {
    /// If the server refuses a whole call as invalid, its halves show which line is the cause.
    async fn import_batch(&mut self, batch: &[NumberedLine]) -> Result<(), Status> {
        let mut parts = vec![batch];
        let give_up_at = Instant::now() + RETRY_PATIENCE;
        while let Some(lines) = parts.pop() {
            let Err(status) = self.send_lines(lines).await else { continue };
            let is_invalid = matches!(status.code(), Code::InvalidArgument | Code::OutOfRange);
            let may_pass = matches!(status.code(), Code::Unavailable | Code::ResourceExhausted);
            match lines {
                [(number, _)] if is_invalid => self.reject_line(*number, status.message()),
                [_, ..] if is_invalid => parts.extend(lines.rchunks(lines.len() / 2)),
                _ if may_pass && Instant::now() < give_up_at => {
                    sleep(grpc_retry_delay(&status).unwrap_or(Duration::from_secs(1))).await;
                    parts.push(lines);
                }
                _ => return Err(status),
            }
        }
        Ok(())
    }

    async fn send_lines(&mut self, lines: &[NumberedLine]) -> Result<(), Status> {
        sleep_until(self.next_call_at).await;
        self.next_call_at = Instant::now();
        let conversations = lines.iter().map(|(_, line)| line.clone()).collect();
        let answer = self.api.call(ImportConversationsRequest { conversations }).await?;
        for ((number, line), result) in lines.iter().zip(answer.results) {
            match result.outcome() {
                ImportOutcome::Imported => {
                    let messages = line.messages.len();
                    self.counts.imported += 1;
                    self.counts.messages += messages;
                    self.next_call_at += Duration::from_secs(messages as u64) / self.rate.get();
                }
                ImportOutcome::Exists => self.counts.existing += 1,
                ImportOutcome::Erased => self.counts.erased += 1,
                _ => self.reject_line(*number, &result.problem),
            }
        }
        Ok(())
    }

    fn reject_line(&mut self, number: usize, problem: &str) {
        self.counts.rejected += 1;
        self.progress.suspend(|| eprintln!("{}:{number}: {problem}", self.path.display()));
    }
}
