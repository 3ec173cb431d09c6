//! The courier reads another support desk for an import job. Any courier can answer each call.

use crate::base64_bytes::{decode_base64, encode_base64};
use frontdesk_desk_core::import_jobs::{ImportKind, OldDeskFailure};
use frontdesk_proto::v1;
use frontdesk_rpc::api::courier::any_courier_route;
use frontdesk_rpc::calls::{CallRoute, ToCluster};
use frontdesk_rpc::role_calls;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

/// Covers a large file, and a conversation with many pages.
pub const OLD_DESK_DEADLINE: Duration = Duration::from_secs(300);

/// A header with a secret, which only addresses below `url` may get.
#[derive(Clone, Serialize, Deserialize)]
pub struct OldDeskCredential {
    pub url: String,
    pub header: String,
    pub value: String,
}

/// It has no `Debug`, because it contains secrets.
#[derive(Clone, Serialize, Deserialize)]
pub struct OldDeskAccess {
    pub login: v1::ImportLogin,
    pub credentials: Vec<OldDeskCredential>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct OldDeskPage {
    /// In the old desk's own form. The report names an item by its `id`.
    pub items: Vec<Value>,
    /// Data that all items need, such as the names of fields.
    pub context: Value,
    /// It is stored, so it must name no customer.
    pub next_cursor: Option<String>,
}

/// One item of a page in the import format.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct OldDeskRecords {
    pub records: Vec<v1::ImportRecord>,
    /// Lines for the report, which must name no customer.
    pub problems: Vec<String>,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct OldDeskFile {
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    pub bytes: Vec<u8>,
}

fn old_desk_route() -> CallRoute {
    any_courier_route().with_deadline(OLD_DESK_DEADLINE)
}

role_calls! {
    "frontdesk.internal.v1.OldDesks", ToCluster;
    pub trait OldDesks {
        async fn authorize_at_old_desk(
            login: v1::ImportLogin,
        ) -> Result<OldDeskAccess, OldDeskFailure> => old_desk_route();

        async fn preview_old_desk(
            access: OldDeskAccess,
        ) -> Result<v1::ImportPreview, OldDeskFailure> => old_desk_route();

        async fn list_old_desk_page(
            access: OldDeskAccess,
            kind: ImportKind,
            cursor: Option<String>,
        ) -> Result<OldDeskPage, OldDeskFailure> => old_desk_route();

        async fn read_old_desk_item(
            access: OldDeskAccess,
            kind: ImportKind,
            &item: Value,
            &page_context: Value,
        ) -> Result<OldDeskRecords, OldDeskFailure> => old_desk_route();

        async fn fetch_old_desk_file(
            access: OldDeskAccess,
            &url: str,
            max_bytes: usize,
        ) -> Result<OldDeskFile, OldDeskFailure> => old_desk_route();
    }
}
