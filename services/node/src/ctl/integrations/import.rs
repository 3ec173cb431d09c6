//! `frontdesk ctl import`: imports a table, an export or a file of JSON Lines. It keeps no state,
//! because the server recognises what it has imported.
//!
//! JSON Lines are read twice. The first pass finds what one line cannot show: a wrong encoding,
//! rounded ids, keys that differing lines share, and conversations with several lines.

use super::import_sender::{ImportCounts, NumberedRecord, RecordSender, call_patiently};
use super::import_table::import_table;
use super::import_threads::ThreadJoiner;
use crate::cli::{ImportArgs, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_answer;
use frontdesk_core::format::DataFormat;
use frontdesk_desk::import_files::{NumberCheck, SharedKeys, parse_encoding};
use frontdesk_desk_rpc::api_methods::api_methods;
use frontdesk_desk_rpc::json_messages::message_from_json;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{ImportRecord, ImportedFile, UploadImportPartRequest};
use frontdesk_runtime::text_file::{TextLines, read_text_file};
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, BufReader, Seek as _};
use std::path::Path;
use tonic::Status;

pub(crate) const RECORDS_FILE: &str = "records.jsonl";
pub(crate) const DESCRIPTION_FILE: &str = "export.json";
pub(crate) const FILES_FOLDER: &str = "files/";

const PART_BYTES: usize = 2 * 1024 * 1024;
/// The reader of tables explains what to do with the last three.
const TABLE_ENDINGS: [&str; 7] = ["csv", "tsv", "xlsx", "xlsm", "xls", "xlsb", "ods"];

/// The content of `DESCRIPTION_FILE`.
#[derive(Serialize, Deserialize)]
pub(crate) struct ExportDescription {
    pub(crate) format: DataFormat,
}

pub(crate) async fn import_file(
    api: &ApiClient,
    output: OutputFormat,
    args: &ImportArgs,
) -> Result<(), CtlError> {
    let ending = args.file.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    let is_table = args.kind.is_some() || TABLE_ENDINGS.contains(&ending.as_str());
    let has_table_options =
        args.dry_run || args.overwrite || args.sheet.is_some() || !args.columns.is_empty();
    let counts = if ending == "zip" {
        return Err(CtlError::Usage("unpack the ZIP file, and import its folder".into()));
    } else if is_table {
        import_table(api, args).await?
    } else if has_table_options {
        let advice = "--dry-run, --overwrite, --sheet and --column are for a table: add --kind if \
                      this file is one";
        return Err(CtlError::Usage(advice.into()));
    } else {
        import_lines(api, args).await?
    };

    let ImportCounts { imported, updated, messages, files, existing, erased, rejected, .. } =
        counts;
    print_answer(output, &counts, |_| {
        if args.dry_run {
            return println!("Nothing was imported, because this is a dry run.");
        }
        println!(
            "Records imported: {imported}; updated: {updated}; messages: {messages}; files: {files}."
        );
        println!(
            "Imported earlier: {existing}; erased or expired: {erased}; rejected: {rejected}."
        );
    })?;

    let noun = if is_table { "rows" } else { "lines" };
    match rejected {
        0 => Ok(()),
        _ => {
            Err(CtlError::Usage(format!("correct the rejected {noun}, and run the command again")))
        }
    }
}

async fn import_lines(api: &ApiClient, args: &ImportArgs) -> Result<ImportCounts, CtlError> {
    let path = &if args.file.is_dir() { args.file.join(RECORDS_FILE) } else { args.file.clone() };
    let export_format = read_export_format(path)?;
    let encoding = parse_encoding(args.encoding.as_deref().unwrap_or_default())
        .map_err(|problem| CtlError::Usage(problem.to_string()))?;
    let unreadable = |source| CtlError::File { file: path.display().to_string(), source };
    let mut file = open_for_two_passes(path).map_err(unreadable)?;

    let mut numbers = NumberCheck::new(args.exact_numbers);
    let mut keys = SharedKeys::default();
    let mut threads = ThreadJoiner::default();
    let mut line_count = 0;
    for line in TextLines::new(BufReader::new(&file), encoding) {
        line_count += 1;
        let Ok(record) = parse_line(&line.map_err(unreadable)?) else { continue };
        numbers.observe_record(&record);
        keys.add(line_count, &record);
        if let Some(Record::Conversation(thread)) = record.record {
            threads.last_lines.insert(thread.external_id, line_count);
        }
    }
    if line_count == 0 && export_format.is_none() {
        return Err(unreadable(io::Error::other("the file is empty: export the records again")));
    }
    let sharing = keys.finish();
    file.rewind().map_err(unreadable)?;

    let mut sender = RecordSender::new(api, path, args.rate);
    sender.format = export_format.unwrap_or_default();
    sender.show_progress(line_count as u64);
    for (number, line) in (1..).zip(TextLines::new(BufReader::new(&file), encoding)) {
        sender.progress.inc(1);
        let line = line.map_err(unreadable)?;
        let record = match parse_line(&line) {
            Ok(record) => record,
            Err(_) if line.trim().is_empty() => continue,
            Err(error) => {
                sender.reject(number, &describe_invalid_line(&line, &*error));
                continue;
            }
        };

        // An export has the ids with which the site has worked, whatever they look like.
        let damage = if export_format.is_some() { None } else { numbers.describe_damage(&record) };
        let contradiction = sharing.get(&number).and_then(|one| one.describe_contradiction("line"));
        if let Some(problem) = damage.or(contradiction) {
            sender.reject(number, &problem);
        } else if let Some(Record::Conversation(thread)) = record.record {
            let joined = threads.add(number, thread);
            if joined.is_repeated_message {
                sender.print_problem(
                    number,
                    "warning: equals an earlier message, and counts as a second one",
                );
            }
            for (number, thread) in joined.ready {
                add_record(api, &mut sender, path, number, Some(Record::Conversation(thread)))
                    .await?;
            }
        } else {
            add_record(api, &mut sender, path, number, record.record).await?;
        }
    }
    for (number, thread) in threads.finish() {
        add_record(api, &mut sender, path, number, Some(Record::Conversation(thread))).await?;
    }
    Ok(sender.finish().await?)
}

/// A pipe can be read only once, so it is copied into a file without a name.
fn open_for_two_passes(path: &Path) -> io::Result<File> {
    let mut file = File::open(path)?;
    if file.metadata()?.is_file() {
        return Ok(file);
    }
    let mut copy = tempfile::tempfile()?;
    io::copy(&mut file, &mut copy)?;
    copy.rewind()?;
    Ok(copy)
}

/// Exports of version 0.1, and files that people write themselves, have no description.
fn read_export_format(records: &Path) -> Result<Option<DataFormat>, CtlError> {
    let path = records.with_file_name(DESCRIPTION_FILE);
    if !records.ends_with(RECORDS_FILE) || !path.exists() {
        return Ok(None);
    }

    let unusable = |source| CtlError::File { file: path.display().to_string(), source };
    let content = read_text_file(&path).map_err(unusable)?;
    let ExportDescription { format } =
        serde_json::from_str(&content).map_err(|error| unusable(error.into()))?;
    format.check_is_known().map_err(|error| unusable(io::Error::other(error)))?;
    Ok(Some(format))
}

/// The generated type would ignore a misspelt field, and publish a note as a reply.
fn parse_line(line: &str) -> Result<ImportRecord, Box<dyn std::error::Error + Send + Sync>> {
    let method = api_methods().ok().and_then(|methods| methods.first());
    let schema = method.ok_or("the schema is invalid")?.descriptor.parent_pool();
    let message = schema.get_message_by_name("frontdesk.v1.ImportRecord");
    let json = serde_json::from_str(line)?;
    let parsed = message_from_json(message.ok_or("the schema is invalid")?, json)?;
    Ok(parsed.transcode_to()?)
}

fn describe_invalid_line(line: &str, error: &dyn std::error::Error) -> String {
    let reason = error.to_string().replace("line 1 ", "");
    if line.trim().starts_with('{') && line.trim().ends_with('}') {
        return reason;
    }
    format!(
        "{reason}. Each line must be one whole JSON object, as `jq -c` writes it. For a table, add \
         --kind"
    )
}

fn files_of_record(record: &mut Option<Record>) -> Vec<&mut ImportedFile> {
    match record {
        Some(Record::Conversation(one)) => {
            one.messages.iter_mut().flat_map(|m| &mut m.files).collect()
        }
        Some(Record::Article(one)) => one.pictures.iter_mut().collect(),
        _ => Vec::new(),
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

/// A line with a missing file is rejected, because a later run could not add the file.
async fn add_record(
    api: &ApiClient,
    sender: &mut RecordSender<'_>,
    path: &Path,
    number: usize,
    mut record: Option<Record>,
) -> Result<(), Status> {
    let files = files_of_record(&mut record);
    let has_files = !files.is_empty();
    for file in files {
        match read_exported_file(path, &file.url) {
            Ok(content) => file.part_ids = upload_parts(api, &content).await?,
            Err(error) => {
                sender.reject(number, &format!("cannot read {:?}: {error}", file.url));
                return Ok(());
            }
        }
    }

    let record = ImportRecord { record };
    sender.add(NumberedRecord { number, record, completes_earlier_row: false }).await?;
    if has_files {
        sender.flush().await?;
    }
    Ok(())
}

async fn upload_parts(api: &ApiClient, content: &[u8]) -> Result<Vec<String>, Status> {
    let mut ids = Vec::new();
    for part in content.chunks(PART_BYTES).chain(content.is_empty().then_some(content)) {
        let request = UploadImportPartRequest { content: part.to_vec() };
        ids.push(call_patiently(api, request).await?.part_id);
    }
    Ok(ids)
}
