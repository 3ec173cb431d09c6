//! `frontdesk ctl export`: writes a whole site into a folder that `frontdesk ctl import` reads.

use super::import::{DESCRIPTION_FILE, ExportDescription, FILES_FOLDER, RECORDS_FILE};
use super::import_sender::call_patiently;
use crate::cli::OutputFormat;
use crate::ctl::ApiClient;
use crate::ctl::customers::{check_file_id, file_error_for_path};
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_answer;
use crate::shared::plural::format_count;
use frontdesk_core::format::DataFormat;
use frontdesk_proto::v1::import_record::Record;
use frontdesk_proto::v1::{
    ExportFileRequest, ExportRecordsRequest, GetConfigurationRequest, ImportRecord, RecordKind,
};
use indicatif::ProgressBar;
use serde::Serialize;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, FileExt as _};
use std::path::Path;
use tonic::Code;

const KINDS: [RecordKind; 5] = [
    RecordKind::Companies,
    RecordKind::Customers,
    RecordKind::CannedReplies,
    RecordKind::Articles,
    RecordKind::Conversations,
];

const LEFT_OUT_FILE: &str = "left-out.txt";

#[derive(Default, Serialize)]
struct ExportCounts {
    records: usize,
    files: usize,
}

/// Orders conversations by their ids, after all other records. Equal sites then give equal files.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LinePlace {
    conversation: Option<String>,
    offset: u64,
    length: usize,
}

struct FolderExport<'a> {
    api: &'a ApiClient,
    folder: &'a Path,
    unsorted: File,
    lines: Vec<LinePlace>,
    /// The lines of `LEFT_OUT_FILE`.
    left_out: Vec<String>,
    /// The newest format of any page.
    format: DataFormat,
    progress: ProgressBar,
    counts: ExportCounts,
}

pub(crate) async fn export_site(
    api: &ApiClient,
    output: OutputFormat,
    folder: &Path,
) -> Result<(), CtlError> {
    let document = api.call(GetConfigurationRequest::default()).await?.yaml;
    let unsorted = DirBuilder::new()
        .mode(0o700)
        .create(folder)
        .and_then(|()| fs::create_dir(folder.join(FILES_FOLDER)))
        .and_then(|()| fs::write(folder.join("site.yaml"), document))
        .and_then(|()| tempfile::tempfile_in(folder))
        .map_err(file_error_for_path(folder))?;

    let progress = ProgressBar::new_spinner();
    let mut export = FolderExport {
        api,
        folder,
        unsorted,
        lines: Vec::new(),
        left_out: Vec::new(),
        format: DataFormat::FIRST,
        progress,
        counts: ExportCounts::default(),
    };
    for kind in KINDS {
        export.write_records(kind).await?;
    }
    let description = serde_json::to_string(&ExportDescription { format: export.format })?;
    fs::write(folder.join(LEFT_OUT_FILE), export.left_out.join("\n") + "\n")
        .and_then(|()| fs::write(folder.join(DESCRIPTION_FILE), description + "\n"))
        .and_then(|()| export.write_sorted_lines())
        .map_err(file_error_for_path(folder))?;

    export.progress.finish_and_clear();
    print_answer(output, &export.counts, |counts| {
        let records = format_count(counts.records, "record");
        let files = format_count(counts.files, "file");
        println!("Exported {records} and {files} to {}.", folder.display());
        println!("{LEFT_OUT_FILE} lists what the export does not contain.");
    })
}

impl FolderExport<'_> {
    async fn write_records(&mut self, kind: RecordKind) -> Result<(), CtlError> {
        let mut page_token = String::new();
        loop {
            let request = ExportRecordsRequest { kind: kind.into(), page_token };
            let page = call_patiently(self.api, request).await?;
            self.format = self.format.max(DataFormat(page.format));
            self.left_out.extend(page.left_out);
            for record in &page.records {
                self.write_line(record).map_err(file_error_for_path(self.folder))?;
            }
            for (url, id) in &page.file_ids {
                self.write_file(url, id).await?;
            }

            self.counts.records += page.records.len();
            self.progress.set_message(format_count(self.counts.records, "record"));
            page_token = page.next_page_token;
            if page_token.is_empty() {
                return Ok(());
            }
        }
    }

    fn write_line(&mut self, record: &ImportRecord) -> io::Result<()> {
        let mut json = serde_json::to_value(record)?;
        json.sort_all_objects();
        let line = format!("{json}\n");

        let conversation = match &record.record {
            Some(Record::Conversation(one)) => Some(one.external_id.clone()),
            _ => None,
        };
        let offset = self.lines.last().map_or(0, |last| last.offset + last.length as u64);
        self.lines.push(LinePlace { conversation, offset, length: line.len() });
        self.unsorted.write_all(line.as_bytes())
    }

    /// The file gets its name last, so an interrupted export does not look complete.
    fn write_sorted_lines(&mut self) -> io::Result<()> {
        let mut sorted = tempfile::NamedTempFile::new_in(self.folder)?;
        self.lines.sort_unstable();
        for place in &self.lines {
            let mut line = vec![0; place.length];
            self.unsorted.read_exact_at(&mut line, place.offset)?;
            sorted.write_all(&line)?;
        }
        sorted.persist(self.folder.join(RECORDS_FILE))?.sync_all()
    }

    fn leave_out_file(&mut self, url: &str, reason: &str) {
        self.progress.suspend(|| eprintln!("{url} is left out: {reason}"));
        self.left_out.push(format!("{url}: {reason}"));
    }

    async fn write_file(&mut self, url: &str, id: &str) -> Result<(), CtlError> {
        let name = check_file_id(url.trim_start_matches(FILES_FOLDER))?;
        let mut content = Vec::new();
        let mut offset = 0;
        loop {
            let request = ExportFileRequest { file_id: id.into(), offset };
            let part = match call_patiently(self.api, request).await {
                Err(status) if status.code() == Code::NotFound => {
                    self.leave_out_file(url, "it no longer exists on the server");
                    return Ok(());
                }
                Err(status) if status.code() == Code::FailedPrecondition => {
                    self.leave_out_file(url, status.message());
                    return Ok(());
                }
                part => part?,
            };
            content.extend(part.content);
            offset = part.next_offset;
            if offset == 0 {
                break;
            }
        }

        let path = self.folder.join(FILES_FOLDER).join(name);
        self.counts.files += usize::from(!path.exists());
        fs::write(&path, content).map_err(file_error_for_path(&path))
    }
}
