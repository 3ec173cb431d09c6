//! Sends the records of an import in small, paced calls, so that live chats stay fast, and counts
//! what has become of them.

use super::import_threads::split_long_thread;
use crate::ctl::ApiClient;
use frontdesk_conversation::MAX_IMPORTS_PER_REQUEST;
use frontdesk_conversation::automation::rules::MAX_CANNED_REPLIES;
use frontdesk_core::format::DataFormat;
use frontdesk_desk::import_files::NumberCheck;
use frontdesk_proto::client_errors::grpc_retry_delay;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{
    ImportOutcome, ImportRecord, ImportRecordsRequest, ImportResult, ImportedConversation,
    PreviewImportRecordsRequest,
};
use indicatif::{ProgressBar, ProgressStyle};
use prost::Message as _;
use serde::Serialize;
use std::collections::HashSet;
use std::num::NonZeroU32;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};
use tonic::{Code, Status};

/// With a person's default of 30 calls a second, this allows 6,000 messages a second.
const MESSAGES_PER_CALL: usize = 200;
/// A call may have 4 MiB. All canned replies of a site fit into this, so they make one change.
const BYTES_PER_CALL: usize = 3 * 1024 * 1024;
/// Longer than the gateway waits for the desk, so that a slow call ends with an error to retry.
const CALL_DEADLINE: Duration = Duration::from_secs(65);
const RETRY_PATIENCE: Duration = Duration::from_secs(120);
const PROGRESS_TEMPLATE: &str = "{wide_bar} {percent}%, {eta} left";

#[derive(Default, Serialize)]
pub(crate) struct ImportCounts {
    pub(crate) imported: usize,
    pub(crate) updated: usize,
    pub(crate) messages: u32,
    pub(crate) files: u32,
    pub(crate) existing: usize,
    pub(crate) erased: usize,
    pub(crate) rejected: usize,
    /// Rows of a table that are no records.
    pub(crate) skipped: usize,
}

pub(crate) struct NumberedRecord {
    /// Of its line or row.
    pub(crate) number: usize,
    pub(crate) record: ImportRecord,
    /// An earlier row has the same key. A preview stores nothing, so it finds both new.
    pub(crate) completes_earlier_row: bool,
}

#[derive(Default)]
struct Batch {
    records: Vec<NumberedRecord>,
    canned_replies: usize,
    messages: usize,
    bytes: usize,
}

pub(crate) struct RecordSender<'a> {
    api: &'a ApiClient,
    path: &'a Path,
    rate: NonZeroU32,
    pub(crate) format: DataFormat,
    pub(crate) is_preview: bool,
    pub(crate) progress: ProgressBar,
    pub(crate) counts: ImportCounts,
    next_call_at: Instant,
    batch: Batch,
    /// The import does not repeat what its preview has said.
    previewed_problems: HashSet<String>,
}

/// Unlike `call_paced`, it also outlasts an outage, so the call must be idempotent.
pub(crate) async fn call_patiently<R: UnaryRequest + Clone>(
    api: &ApiClient,
    request: R,
) -> Result<R::Answer, Status> {
    let api = api.with_deadline(CALL_DEADLINE);
    let give_up_at = Instant::now() + RETRY_PATIENCE;
    let may_pass = |code| matches!(code, Code::Unavailable | Code::ResourceExhausted);
    loop {
        match api.call(request.clone()).await {
            Err(status) if may_pass(status.code()) && Instant::now() < give_up_at => {
                sleep(grpc_retry_delay(&status).unwrap_or(Duration::from_secs(1))).await;
            }
            answer => return answer,
        }
    }
}

fn is_invalid_request(status: &Status) -> bool {
    matches!(status.code(), Code::InvalidArgument | Code::OutOfRange)
}

impl<'a> RecordSender<'a> {
    pub(crate) fn new(api: &'a ApiClient, path: &'a Path, rate: NonZeroU32) -> Self {
        Self {
            api,
            path,
            rate,
            format: DataFormat::FIRST,
            is_preview: false,
            progress: ProgressBar::hidden(),
            counts: ImportCounts::default(),
            next_call_at: Instant::now(),
            batch: Batch::default(),
            previewed_problems: HashSet::new(),
        }
    }

    pub(crate) fn show_progress(&mut self, steps: u64) {
        let style = ProgressStyle::with_template(PROGRESS_TEMPLATE);
        self.progress = ProgressBar::new(steps);
        self.progress.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    }

    pub(crate) async fn add(&mut self, mut next: NumberedRecord) -> Result<(), Status> {
        if let Some(Record::Conversation(thread)) = &mut next.record.record
            && let Some(parts) = split_long_thread(thread)
        {
            self.flush().await?;
            return self.send_parts(next.number, parts).await;
        }

        let bytes = next.record.encoded_len();
        if self.batch.bytes + bytes > BYTES_PER_CALL {
            self.flush().await?;
        }
        let batch = &mut self.batch;
        batch.bytes += bytes;
        match &next.record.record {
            Some(Record::Conversation(thread)) => batch.messages += thread.messages.len(),
            Some(Record::CannedReply(_)) => batch.canned_replies += 1,
            _ => {}
        }
        batch.records.push(next);

        if batch.messages >= MESSAGES_PER_CALL
            || batch.canned_replies == MAX_CANNED_REPLIES
            || batch.records.len() - batch.canned_replies == MAX_IMPORTS_PER_REQUEST
        {
            self.flush().await?;
        }
        Ok(())
    }

    /// If the server rejects a whole call as invalid, its halves show which record is the cause.
    pub(crate) async fn flush(&mut self) -> Result<(), Status> {
        let batch = std::mem::take(&mut self.batch).records;
        let mut groups = vec![batch.as_slice()];
        while let Some(group) = groups.pop().filter(|group| !group.is_empty()) {
            match self.send(group.iter().map(|one| one.record.clone()).collect()).await {
                Ok(results) => {
                    for (sent, result) in group.iter().zip(results) {
                        self.count_result(sent.number, sent.completes_earlier_row, &result);
                    }
                }
                Err(status) if !is_invalid_request(&status) => return Err(status),
                Err(status) if group.len() == 1 => self.reject(group[0].number, status.message()),
                Err(_) => groups.extend(group.rchunks(group.len() / 2)),
            }
        }
        Ok(())
    }

    /// Sends the rest, and returns the counts since the last such call.
    pub(crate) async fn finish(&mut self) -> Result<ImportCounts, Status> {
        self.flush().await?;
        self.progress.finish_and_clear();
        Ok(std::mem::take(&mut self.counts))
    }

    /// The parts count as one record.
    async fn send_parts(
        &mut self,
        number: usize,
        parts: Vec<ImportedConversation>,
    ) -> Result<(), Status> {
        let mut whole =
            ImportResult { outcome: ImportOutcome::Exists.into(), ..Default::default() };
        for part in parts {
            let record = ImportRecord { record: Some(Record::Conversation(part)) };
            let result = match self.send(vec![record]).await {
                Ok(mut results) => results.pop().unwrap_or_default(),
                Err(status) if is_invalid_request(&status) => {
                    ImportResult { problem: status.message().into(), ..Default::default() }
                }
                Err(status) => return Err(status),
            };

            let outcome = result.outcome();
            whole.messages += result.messages;
            whole.files += result.files;
            whole.warnings.extend(result.warnings);
            match outcome {
                ImportOutcome::Exists => {}
                ImportOutcome::Updated if whole.outcome() == ImportOutcome::Imported => {}
                ImportOutcome::Imported | ImportOutcome::Updated => whole.set_outcome(outcome),
                _ => {
                    whole.set_outcome(outcome);
                    whole.problem = result.problem;
                    break;
                }
            }
        }
        whole.warnings.sort();
        whole.warnings.dedup();
        self.count_result(number, false, &whole);
        Ok(())
    }

    async fn send(&mut self, records: Vec<ImportRecord>) -> Result<Vec<ImportResult>, Status> {
        sleep_until(self.next_call_at).await;
        self.next_call_at = Instant::now();

        // The numbers were judged with the whole file in view, which the server does not have.
        let is_doubtful = |record| NumberCheck::default().describe_damage(record).is_some();
        let exact_numbers = records.iter().any(is_doubtful);
        let answer = if self.is_preview {
            call_patiently(self.api, PreviewImportRecordsRequest { records, exact_numbers }).await?
        } else {
            let request = ImportRecordsRequest { records, format: self.format.0, exact_numbers };
            call_patiently(self.api, request).await?
        };

        let messages: u32 = answer.results.iter().map(|result| result.messages).sum();
        self.next_call_at += Duration::from_secs(messages.into()) / self.rate.get();
        Ok(answer.results)
    }

    fn count_result(&mut self, number: usize, completes_earlier_row: bool, result: &ImportResult) {
        self.counts.messages += result.messages;
        self.counts.files += result.files;
        for warning in &result.warnings {
            self.print_problem(number, &format!("warning: {warning}"));
        }
        match result.outcome() {
            ImportOutcome::Imported if completes_earlier_row && self.is_preview => {
                self.counts.updated += 1;
            }
            ImportOutcome::Imported => self.counts.imported += 1,
            ImportOutcome::Updated => self.counts.updated += 1,
            ImportOutcome::Exists => self.counts.existing += 1,
            ImportOutcome::Erased => self.counts.erased += 1,
            _ => self.reject(number, &result.problem),
        }
    }

    pub(crate) fn reject(&mut self, number: usize, problem: &str) {
        self.counts.rejected += 1;
        self.print_problem(number, problem);
    }

    pub(crate) fn print_problem(&mut self, number: usize, problem: &str) {
        let line = format!("{}:{number}: {problem}", self.path.display());
        if !self.previewed_problems.contains(&line) {
            self.progress.suspend(|| eprintln!("{}", line.replace(char::is_control, " ")));
        }
        if self.is_preview {
            self.previewed_problems.insert(line);
        }
    }
}
