//! The courier reads another support desk for an import job. Any courier can answer each call.

use crate::base64_bytes::{decode_base64, encode_base64};
use frontdesk_conversation_rpc::api::courier::any_courier_route;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_proto::v1;
use frontdesk_rpc::calls::{CallRoute, ToCluster};
use frontdesk_rpc::role_calls;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

/// Covers a large file, and a conversation with many pages.
pub const IMPORT_SOURCE_DEADLINE: Duration = Duration::from_secs(300);

/// A header with a secret, which only addresses below `url` may get.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportSourceCredential {
    pub url: String,
    pub header: String,
    pub value: String,
}

/// It has no `Debug`, because it contains secrets.
#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportSourceAccess {
    /// The site that imports. It decides which private endpoints are open.
    pub site: SiteId,
    pub login: v1::ImportLogin,
    pub credentials: Vec<ImportSourceCredential>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportSourcePage {
    /// In the old desk's own form. The report names an item by its `id`.
    pub items: Vec<Value>,
    /// Data that all items need, such as the names of fields.
    pub context: Value,
    /// It is stored, so it must name no customer.
    pub next_cursor: Option<String>,
}

/// One item of a page in the import format.
#[derive(Debug, Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportSourceRecords {
    pub records: Vec<v1::ImportRecord>,
    /// Lines for the report, which must name no customer.
    pub problems: Vec<String>,
}

#[derive(Clone, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ImportSourceFile {
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    pub bytes: Vec<u8>,
}

fn import_source_route() -> CallRoute {
    any_courier_route().with_deadline(IMPORT_SOURCE_DEADLINE)
}

role_calls! {
    "frontdesk.internal.v1.ImportSources", ToCluster;
    pub trait ImportSources {
        async fn authorize_at_import_source(
            &site: SiteId,
            login: v1::ImportLogin,
        ) -> Result<ImportSourceAccess, ImportSourceFailure> => import_source_route();

        async fn preview_import_source(
            access: ImportSourceAccess,
        ) -> Result<v1::ImportPreview, ImportSourceFailure> => import_source_route();

        async fn list_import_source_page(
            access: ImportSourceAccess,
            kind: ImportKind,
            cursor: Option<String>,
        ) -> Result<ImportSourcePage, ImportSourceFailure> => import_source_route();

        async fn read_import_source_item(
            access: ImportSourceAccess,
            kind: ImportKind,
            &item: Value,
            &page_context: Value,
        ) -> Result<ImportSourceRecords, ImportSourceFailure> => import_source_route();

        async fn fetch_import_source_file(
            access: ImportSourceAccess,
            &url: str,
            max_bytes: usize,
        ) -> Result<ImportSourceFile, ImportSourceFailure> => import_source_route();
    }
}
