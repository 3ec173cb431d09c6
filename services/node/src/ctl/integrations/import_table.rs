//! `frontdesk ctl import` of a CSV file or a workbook: reads it as the page does, shows what would
//! change, and then imports it.

use super::import_sender::{ImportCounts, NumberedRecord, RecordSender};
use crate::cli::{ImportArgs, ImportedKind};
use crate::ctl::ApiClient;
use crate::ctl::error::CtlError;
use frontdesk_desk::import_files::{MAX_TABLE_FILE_BYTES, TableRows, read_table};
use frontdesk_proto::v1::{ImportTable, TableKind, TableOptions};
use frontdesk_runtime::text_file::read_input_line;
use std::fs::File;
use std::io::{self, IsTerminal as _, Read as _};
use tonic::Status;

/// With `--dry-run`, the counts are those of the preview.
pub(crate) async fn import_table(
    api: &ApiClient,
    args: &ImportArgs,
) -> Result<ImportCounts, CtlError> {
    let unusable = |source| CtlError::File { file: args.file.display().to_string(), source };
    let mut bytes = Vec::new();
    let file = File::open(&args.file).map_err(unusable)?;
    file.take(MAX_TABLE_FILE_BYTES as u64 + 1).read_to_end(&mut bytes).map_err(unusable)?;

    let (table, rows) = read_table(&bytes, &build_options(args)?);
    drop(bytes);
    let Some(rows) = rows else {
        for sample in &table.encodings {
            eprintln!("--encoding {:<13} reads {:?}", sample.encoding, sample.text);
        }
        return Err(unusable(io::Error::other(table.problem.unwrap_or_default().text)));
    };
    describe_table(&table);

    let mut sender = RecordSender::new(api, &args.file, args.rate);
    sender.is_preview = true;
    let preview = send_rows(&mut sender, &rows).await?;
    let ImportCounts { imported, updated, existing, erased, rejected, skipped, .. } = preview;
    eprintln!(
        "New: {imported}; changed: {updated}; unchanged: {existing}; rejected: {rejected}; skipped: {}.",
        skipped + erased
    );
    if args.dry_run || imported + updated == 0 {
        return Ok(preview);
    }

    if !args.yes && io::stdin().is_terminal() {
        eprint!("Import the new and changed rows? [y/N] ");
        let answer = read_input_line().map_err(unusable)?;
        if !["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) {
            return Err(CtlError::Usage("nothing was imported".into()));
        }
    }
    sender.is_preview = false;
    Ok(send_rows(&mut sender, &rows).await?)
}

fn build_options(args: &ImportArgs) -> Result<TableOptions, CtlError> {
    let kind = match args.kind {
        None => TableKind::Unspecified,
        Some(ImportedKind::Customers) => TableKind::Customers,
        Some(ImportedKind::Companies) => TableKind::Companies,
        Some(ImportedKind::CannedReplies) => TableKind::CannedReplies,
    };
    let mut options = TableOptions {
        kind: kind.into(),
        encoding: args.encoding.clone().unwrap_or_default(),
        sheet: args.sheet.clone().unwrap_or_default(),
        overwrite: args.overwrite,
        exact_numbers: args.exact_numbers,
        ..TableOptions::default()
    };
    for choice in &args.columns {
        let Some((column, target)) = choice.rsplit_once('=') else {
            return Err(CtlError::Usage("write --column as NAME=FIELD, such as Kunde=name".into()));
        };
        options.columns.insert(column.trim().to_owned(), target.trim().to_owned());
    }
    Ok(options)
}

fn describe_table(table: &ImportTable) {
    if table.sheets.len() > 1 {
        eprintln!(
            "Reading the sheet {:?} of {:?}. Choose another with --sheet.",
            table.sheet, table.sheets
        );
    }
    let kind = match table.kind() {
        TableKind::Companies => "Companies",
        TableKind::CannedReplies => "Canned replies",
        TableKind::Customers | TableKind::Unspecified => "Customers",
    };
    let columns =
        table.columns.iter().map(|column| format!("{:?} as {}", column.title, column.target));
    eprintln!("{kind}: {}.", Vec::from_iter(columns).join(", "));
}

async fn send_rows(
    sender: &mut RecordSender<'_>,
    rows: &TableRows,
) -> Result<ImportCounts, Status> {
    sender.show_progress(rows.count() as u64);
    for row in rows.iter() {
        sender.progress.inc(1);
        let number = row.number as usize;
        let problem = row.problem.unwrap_or_default().text;
        if let Some(record) = row.record {
            if !problem.is_empty() {
                sender.print_problem(number, &format!("warning: {problem}"));
            }
            let completes_earlier_row = row.completes_earlier_row;
            sender.add(NumberedRecord { number, record, completes_earlier_row }).await?;
        } else if row.skipped {
            sender.counts.skipped += 1;
            sender.print_problem(number, &format!("skipped, because it {problem}"));
        } else {
            sender.reject(number, &problem);
        }
    }
    sender.finish().await
}
