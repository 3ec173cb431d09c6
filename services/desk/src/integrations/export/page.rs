//! Collects the records of one answer, and knows when it is full.

use frontdesk_proto::v1;
use frontdesk_proto::v1::ExportRecordsResponse;
use frontdesk_proto::v1::import_record::Record;
use prost::Message as _;

/// A page ends with the record that exceeds this, which leaves that record room within 4 MiB.
pub(super) const FULL_PAGE_BYTES: usize = 512 * 1024;
pub(super) const RECORDS_PER_PAGE: u32 = 100;

#[derive(Default)]
pub(super) struct ExportPage {
    response: ExportRecordsResponse,
    bytes: usize,
}

impl ExportPage {
    pub(super) fn add_record(&mut self, record: Record) {
        let record = v1::ImportRecord { record: Some(record) };
        self.bytes += record.encoded_len();
        self.response.records.push(record);
    }

    pub(super) fn add_file(&mut self, path: &str, id: impl ToString) {
        self.response.file_ids.insert(path.into(), id.to_string());
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes > FULL_PAGE_BYTES
    }

    /// Without a token, it is the last page.
    pub(super) fn into_response(self, next_page_token: Option<String>) -> ExportRecordsResponse {
        ExportRecordsResponse {
            next_page_token: next_page_token.unwrap_or_default(),
            ..self.response
        }
    }
}
