//! The call that reads a CSV file or a workbook for the page, and for other clients.

use super::api::{MAX_PART_BYTES, read_uploaded_parts};
use super::importer::ImportTargets;
use super::tables::{TableProblem, read_table};
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;

/// The gateway and the browser each hold the answer several times. It is enough for 200,000
/// customers with ten columns.
const MAX_ANSWER_BYTES: usize = 128 * 1024 * 1024;

pub(super) fn add_handlers(handlers: &mut FeatureHandlers<ImportTargets>) {
    handlers.add(read_import_table);
}

async fn read_import_table(
    call: CallTo<ImportTargets>,
    request: v1::ReadImportTableRequest,
) -> Result<v1::ImportTable, DeskError> {
    let v1::ReadImportTableRequest { content, part_ids, options } = request;
    if content.len() > MAX_PART_BYTES || !content.is_empty() && !part_ids.is_empty() {
        let reason = "has at most 2 MiB; upload all of a larger file in parts instead";
        return Err(ApiError::invalid_field("content", reason).into());
    }

    let turn = call.feature.table_turns.clone().acquire_owned().await;
    let turn = turn.map_err(|error| DeskError::Internal(error.to_string()))?;
    let bytes =
        if part_ids.is_empty() { content } else { read_uploaded_parts(&call, &part_ids).await? };
    let reading = spawn_blocking(move || {
        // Held until the work is done, even if the caller has given up.
        let _turn = turn;
        read_table_with_rows(&bytes, &options.unwrap_or_default())
    });
    let table = reading.await.map_err(|error| DeskError::Internal(error.to_string()))?;
    table.map_err(|error| DeskError::Internal(error.to_string()))
}

fn read_table_with_rows(
    bytes: &[u8],
    options: &v1::TableOptions,
) -> serde_json::Result<v1::ImportTable> {
    let (mut table, rows) = read_table(bytes, options);
    for row in rows.iter().flat_map(|rows| rows.iter()) {
        table.rows.push_str(&serde_json::to_string(&row)?);
        table.rows.push('\n');
        if table.rows.len() > MAX_ANSWER_BYTES {
            let problem = TableProblem::TooLarge("its rows take more than 128 MiB as records");
            return Ok(v1::ImportTable { problem: Some(problem.to_proto()), ..Default::default() });
        }
    }
    Ok(table)
}
