//! Exports a site in the import format, page by page. It keeps no state. A record must not contain
//! an id that an import changes, so that the export of the copy equals that of the original.
//!
//! The client holds the position, so any desk can answer the next page. `frontdesk ctl` writes the
//! records and their files into a folder (`services/node/src/ctl/integrations/export.rs`).

mod conversation_pages;
mod conversation_record;
mod directory;
mod files;
mod knowledge;
mod left_out;
mod page;
#[cfg(test)]
mod tests;

use crate::integrations::import::audit_once_an_hour;
use crate::knowledge::articles::ArticleCache;
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1::{self, ExportRecordsResponse, RecordKind};
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(crate) const FEATURE: Feature<ArticleCache> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers<ArticleCache>) {
    handlers.add(export_records);
    handlers.add(files::export_file);
}

async fn export_records(
    CallTo { call, feature: articles }: CallTo<ArticleCache>,
    request: v1::ExportRecordsRequest,
) -> Result<ExportRecordsResponse, DeskError> {
    let token = request.page_token.as_str();
    let kind = request.kind().as_str_name().trim_start_matches("RECORD_KIND_").to_lowercase();
    match token {
        "" => call.audit(call.site(), json!({ "kind": kind })).await?,
        _ => audit_once_an_hour(&call, &kind).await?,
    }

    let page = match request.kind() {
        RecordKind::Companies => directory::export_companies(&call, token).await,
        RecordKind::Customers => directory::export_customers(&call, token).await,
        RecordKind::CannedReplies => knowledge::export_canned_replies(&call).await,
        RecordKind::Articles => {
            let all = articles.load_site_articles(call.site()).await?;
            Ok(knowledge::export_articles(&all.articles, token))
        }
        RecordKind::Conversations => {
            let page = conversation_pages::export_conversations(&call, token).await?;
            let left_out = if token.is_empty() { left_out::describe_left_out() } else { vec![] };
            Ok(ExportRecordsResponse { left_out, ..page })
        }
        RecordKind::Unspecified => Err(ApiError::invalid_field("kind", "is missing").into()),
    }?;
    Ok(ExportRecordsResponse { format: frontdesk_rpc::active_format().0, ..page })
}
