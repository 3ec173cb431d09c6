//! `frontdesk ctl import`: sends a file of JSON Lines in small, paced calls, so that live chats stay
//! fast. It keeps no state, because the server recognises what it has imported.

use super::ApiClient;
use super::error::CtlError;
use super::output::print_answer;
use crate::cli::OutputFormat;
use frontdesk_core::conversation::MAX_IMPORTS_PER_REQUEST;
use frontdesk_core::format::DataFormat;
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_proto::client_errors::grpc_retry_delay;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{
    ImportOutcome, ImportRecord, ImportRecordsRequest, ImportedFile, UploadImportPartRequest,
};
use indicatif::{ProgressBar, ProgressStyle};
use prost_reflect::DynamicMessage;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead as _, BufReader};
use std::num::NonZeroU32;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};
use tonic::{Code, Status};

pub(super) const RECORDS_FILE: &str = "records.jsonl";
pub(super) const DESCRIPTION_FILE: &str = "export.json";
pub(super) const FILES_FOLDER: &str = "files/";

const PART_BYTES: usize = 2 * 1024 * 1024;
/// With a person's default of 30 calls a second, this allows 6,000 messages a second.
const MESSAGES_PER_CALL: usize = 200;
const RETRY_PATIENCE: Duration = Duration::from_secs(60);
const PROGRESS_TEMPLATE: &str = "{wide_bar} {percent}%, {eta} left";

/// The content of `DESCRIPTION_FILE`.
#[derive(Serialize, Deserialize)]
pub(super) struct ExportDescription {
    pub(super) format: DataFormat,
}

/// A record with the number of its line.
type NumberedLine = (usize, ImportRecord);

#[derive(Default, Serialize)]
struct ImportCounts {
    imported: usize,
    updated: usize,
    messages: u32,
    files: u32,
    existing: usize,
    erased: usize,
    rejected: usize,
}

struct FileImport<'a> {
    api: &'a ApiClient,
    path: &'a Path,
    format: DataFormat,
    rate: NonZeroU32,
    next_call_at: Instant,
    progress: ProgressBar,
    counts: ImportCounts,
    batch: Vec<NumberedLine>,
}

pub(super) async fn import_file(
    api: &ApiClient,
    output: OutputFormat,
    path: &Path,
    rate: NonZeroU32,
) -> Result<(), CtlError> {
    if path.extension().is_some_and(|ending| ending == "zip") {
        return Err(CtlError::Usage("unpack the ZIP file, and import its folder".into()));
    }
    let records = if path.is_dir() { path.join(RECORDS_FILE) } else { path.to_owned() };
    let path = records.as_path();
    let format = read_export_format(path)?;

    let unreadable = |source| CtlError::File { file: path.display().to_string(), source };
    let file = std::fs::File::open(path).map_err(unreadable)?;
    let progress = ProgressBar::new(file.metadata().map_err(unreadable)?.len());
    let style = ProgressStyle::with_template(PROGRESS_TEMPLATE);
    progress.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));

    let lines = BufReader::new(progress.wrap_read(file)).split(b'\n');
    let next_call_at = Instant::now();
    let counts = ImportCounts::default();
    let mut import =
        FileImport { api, path, format, rate, next_call_at, progress, counts, batch: Vec::new() };
    for (number, line) in (1..).zip(lines) {
        let line = line.map_err(unreadable)?;
        match parse_line(&line) {
            Ok(record) => import.add_line(number, record).await?,
            Err(_) if line.trim_ascii().is_empty() => {}
            Err(error) => import.reject_line(number, &error.to_string().replace("line 1 ", "")),
        }
    }

    import.import_batch().await?;
    import.progress.finish_and_clear();
    let ImportCounts { imported, updated, messages, files, existing, erased, rejected } =
        import.counts;
    print_answer(output, &import.counts, |_| {
        println!(
            "Records imported: {imported}; updated: {updated}; messages: {messages}; files: {files}."
        );
        println!(
            "Imported earlier: {existing}; erased or expired: {erased}; rejected: {rejected}."
        );
    })?;

    match rejected {
        0 => Ok(()),
        _ => Err(CtlError::Usage("correct the rejected lines, and run the command again".into())),
    }
}

/// Exports of version 0.1, and files that people write themselves, have no description.
fn read_export_format(records: &Path) -> Result<DataFormat, CtlError> {
    let path = records.with_file_name(DESCRIPTION_FILE);
    if !records.ends_with(RECORDS_FILE) || !path.exists() {
        return Ok(DataFormat::FIRST);
    }

    let unusable = |source| CtlError::File { file: path.display().to_string(), source };
    let content = std::fs::read(&path).map_err(unusable)?;
    let ExportDescription { format } =
        serde_json::from_slice(&content).map_err(|error| unusable(error.into()))?;
    format.check_is_known().map_err(|error| unusable(io::Error::other(error)))?;
    Ok(format)
}

/// The generated type would ignore a misspelt field, and publish a note as a reply.
fn parse_line(line: &[u8]) -> Result<ImportRecord, Box<dyn std::error::Error>> {
    let method = api_methods().ok().and_then(|methods| methods.first());
    let schema = method.ok_or("the schema is invalid")?.descriptor.parent_pool();
    let message = schema.get_message_by_name("frontdesk.v1.ImportRecord");
    let mut json = serde_json::Deserializer::from_slice(line);
    let parsed = DynamicMessage::deserialize(message.ok_or("the schema is invalid")?, &mut json)?;
    json.end()?;
    Ok(parsed.transcode_to()?)
}

/// Unlike `call_paced`, it also outlasts an outage, so the call must be idempotent.
pub(super) async fn call_patiently<R: UnaryRequest + Clone>(
    api: &ApiClient,
    request: R,
) -> Result<R::Answer, Status> {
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

fn files_of_record(record: &mut ImportRecord) -> Vec<&mut ImportedFile> {
    match &mut record.record {
        Some(Record::Conversation(one)) => {
            one.messages.iter_mut().flat_map(|m| &mut m.files).collect()
        }
        Some(Record::Article(one)) => one.pictures.iter_mut().collect(),
        _ => Vec::new(),
    }
}

fn count_messages(record: &ImportRecord) -> usize {
    match &record.record {
        Some(Record::Conversation(one)) => one.messages.len(),
        _ => 0,
    }
}

/// Records from a stranger must not upload other files of this machine.
fn read_exported_file(records: &Path, url: &str) -> io::Result<Vec<u8>> {
    let records = records.canonicalize()?;
    let path = records.with_file_name(url).canonicalize()?;
    if !path.starts_with(records.with_file_name(FILES_FOLDER)) {
        return Err(io::Error::other("it is outside the folder `files`"));
    }
    std::fs::read(path)
}

impl FileImport<'_> {
    /// A line with a missing file is rejected, because a later run could not add the file.
    async fn add_line(&mut self, number: usize, mut record: ImportRecord) -> Result<(), Status> {
        let files = files_of_record(&mut record);
        let has_files = !files.is_empty();
        for file in files {
            match read_exported_file(self.path, &file.url) {
                Ok(content) => file.part_ids = self.upload_parts(&content).await?,
                Err(error) => {
                    self.reject_line(number, &format!("cannot read {:?}: {error}", file.url));
                    return Ok(());
                }
            }
        }

        self.batch.push((number, record));
        let messages: usize = self.batch.iter().map(|(_, line)| count_messages(line)).sum();
        if has_files || messages >= MESSAGES_PER_CALL || self.batch.len() == MAX_IMPORTS_PER_REQUEST
        {
            self.import_batch().await?;
        }
        Ok(())
    }

    async fn upload_parts(&self, content: &[u8]) -> Result<Vec<String>, Status> {
        let mut ids = Vec::new();
        for part in content.chunks(PART_BYTES).chain(content.is_empty().then_some(content)) {
            let request = UploadImportPartRequest { content: part.to_vec() };
            ids.push(call_patiently(self.api, request).await?.part_id);
        }
        Ok(ids)
    }

    /// If the server rejects a whole call as invalid, its halves show which line is the cause.
    async fn import_batch(&mut self) -> Result<(), Status> {
        let batch = std::mem::take(&mut self.batch);
        let mut parts = vec![batch.as_slice()];
        while let Some(lines) = parts.pop() {
            let Err(status) = self.send_lines(lines).await else { continue };
            let is_invalid = matches!(status.code(), Code::InvalidArgument | Code::OutOfRange);
            match lines {
                [(number, _)] if is_invalid => self.reject_line(*number, status.message()),
                [_, ..] if is_invalid => parts.extend(lines.rchunks(lines.len() / 2)),
                _ => return Err(status),
            }
        }
        Ok(())
    }

    async fn send_lines(&mut self, lines: &[NumberedLine]) -> Result<(), Status> {
        sleep_until(self.next_call_at).await;
        self.next_call_at = Instant::now();
        let records = lines.iter().map(|(_, line)| line.clone()).collect();
        let request = ImportRecordsRequest { records, format: self.format.0 };
        let answer = call_patiently(self.api, request).await?;

        for ((number, _), result) in lines.iter().zip(answer.results) {
            self.counts.messages += result.messages;
            self.counts.files += result.files;
            self.next_call_at += Duration::from_secs(result.messages.into()) / self.rate.get();
            for warning in &result.warnings {
                self.print_problem(*number, &format!("warning: {warning}"));
            }
            match result.outcome() {
                ImportOutcome::Imported => self.counts.imported += 1,
                ImportOutcome::Updated => self.counts.updated += 1,
                ImportOutcome::Exists => self.counts.existing += 1,
                ImportOutcome::Erased => self.counts.erased += 1,
                _ => self.reject_line(*number, &result.problem),
            }
        }
        Ok(())
    }

    fn reject_line(&mut self, number: usize, problem: &str) {
        self.counts.rejected += 1;
        self.print_problem(number, problem);
    }

    fn print_problem(&self, number: usize, problem: &str) {
        self.progress.suspend(|| eprintln!("{}:{number}: {problem}", self.path.display()));
    }
}
