//! `frontdesk ctl audit`: prints the audit log page by page, or exports a period of it.

use crate::cli::{AuditArgs, AuditCommand, AuditFilterArgs, OutputFormat};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use crate::ctl::printing::output::print_json;
use crate::ctl::printing::times::{find_time_zone, parse_date_time_or_age};
use crate::ctl::printing::{table, terminal};
use crate::shared::plural::format_count;
use frontdesk_core::shortened::Shortened;
use frontdesk_proto::v1::{AuditEntry, ListAuditEntriesRequest};
use serde_json::Value;
use std::fs::{self, OpenOptions};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// Entries that one request returns at most.
const MAX_PAGE_ENTRIES: usize = 100;
/// Length at which the table cuts off the details.
const MAX_DETAIL_CHARS: usize = 80;

pub(crate) async fn run_audit_command(
    api: &ApiClient,
    output: OutputFormat,
    args: AuditArgs,
) -> Result<(), CtlError> {
    let mut reader = AuditLogReader::new(api, args.filter)?;
    if let Some(AuditCommand::Export { output_file }) = args.command {
        return export_audit_log(reader, output_file.as_deref()).await;
    }

    let mut records = Vec::new();
    while records.len() < args.limit
        && let Some(page) = reader.fetch_next_audit_page(args.limit - records.len()).await?
    {
        records.extend(page);
    }

    match output {
        OutputFormat::Json => {
            print_json(&records.iter().map(audit_record_as_json).collect::<Result<Vec<_>, _>>()?)?
        }
        OutputFormat::Text => print_audit_table(&records),
    }
    Ok(())
}

/// Reads the log page by page.
struct AuditLogReader {
    api: ApiClient,
    request: ListAuditEntriesRequest,
    ended: bool,
}

impl AuditLogReader {
    fn new(api: &ApiClient, filter: AuditFilterArgs) -> Result<Self, CtlError> {
        let zone = find_time_zone(&filter.time_zone)?;
        let request = ListAuditEntriesRequest {
            from: Some(parse_date_time_or_age(&filter.from, &zone)?),
            to: filter.to.as_deref().map(|to| parse_date_time_or_age(to, &zone)).transpose()?,
            actor: filter.actor,
            action: filter.action,
            subject: filter.subject,
            ..ListAuditEntriesRequest::default()
        };
        Ok(Self { api: api.clone(), request, ended: false })
    }

    /// Returns up to `limit` entries; `None` after the last.
    async fn fetch_next_audit_page(
        &mut self,
        limit: usize,
    ) -> Result<Option<Vec<AuditEntry>>, CtlError> {
        if self.ended {
            return Ok(None);
        }
        self.request.page_size = u32::try_from(limit.min(MAX_PAGE_ENTRIES)).unwrap_or(1);
        let page = self.api.call(self.request.clone()).await?;
        self.request.page_token = page.next_page_token;
        self.ended = self.request.page_token.is_empty();
        Ok(Some(page.entries))
    }
}

/// Writes one entry per line. If this fails, the incomplete file is removed.
async fn export_audit_log(mut reader: AuditLogReader, file: Option<&Path>) -> Result<(), CtlError> {
    let Some(path) = file else {
        write_audit_lines(&mut reader, &mut io::stdout(), "standard output").await?;
        return Ok(());
    };

    let name = path.display().to_string();
    let failed = |source| CtlError::File { file: name.clone(), source };
    let opened = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    let mut writer = BufWriter::new(opened.map_err(failed)?);
    let written = async {
        let count = write_audit_lines(&mut reader, &mut writer, &name).await?;
        writer.flush().and_then(|()| writer.get_ref().sync_all()).map_err(failed)?;
        Ok::<_, CtlError>(count)
    };
    match written.await {
        Ok(count) => {
            println!("wrote {} to {name}", format_count(count, "entry"));
            Ok(())
        }
        Err(error) => {
            // An incomplete file would look like a complete one. Removing fails if the file is
            // already gone, which is fine.
            let _ = fs::remove_file(path);
            Err(error)
        }
    }
}

async fn write_audit_lines(
    reader: &mut AuditLogReader,
    writer: &mut impl Write,
    name: &str,
) -> Result<usize, CtlError> {
    let mut count = 0;
    while let Some(page) = reader.fetch_next_audit_page(MAX_PAGE_ENTRIES).await? {
        for record in &page {
            let line = audit_record_as_json(record)?.to_string();
            writeln!(writer, "{line}")
                .map_err(|source| CtlError::File { file: name.to_owned(), source })?;
            count += 1;
        }
    }
    Ok(count)
}

/// Inserts the details as JSON instead of a string.
fn audit_record_as_json(record: &AuditEntry) -> Result<Value, serde_json::Error> {
    let mut value = serde_json::to_value(record)?;
    if let Ok(details) = serde_json::from_str::<Value>(&record.details) {
        value["details"] = details;
    }
    Ok(value)
}

fn print_audit_table(records: &[AuditEntry]) {
    let rows = records.iter().map(|record| {
        let at = record.at.as_ref();
        let at = at.and_then(|at| jiff::Timestamp::new(at.seconds, 0).ok());
        vec![
            at.map(|at| at.to_string()).unwrap_or_default(),
            record.actor.as_ref().map(terminal::participant_name).unwrap_or_default(),
            record.action.clone(),
            record.subject.clone(),
            record.network_address.clone(),
            Shortened::to_chars(&record.details, MAX_DETAIL_CHARS).with_ellipsis().into_owned(),
        ]
    });
    table::print_table(
        &["TIME", "ACTOR", "ACTION", "SUBJECT", "ADDRESS", "DETAILS"],
        rows.collect(),
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn audit_details_are_json_or_text() {
        let record_with =
            |details: &str| AuditEntry { details: details.into(), ..AuditEntry::default() };
        assert_eq!(
            audit_record_as_json(&record_with(r#"{"version":3}"#)).unwrap()["details"]["version"],
            3
        );
        assert_eq!(audit_record_as_json(&record_with("no json")).unwrap()["details"], "no json");
    }
}
