//! The interface to an old desk. An adapter keeps no state and repeats no request.

use super::client::ImportSourceClient;
use async_trait::async_trait;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_desk_rpc::import_sources::{
    ImportSourceCredential, ImportSourcePage, ImportSourceRecords,
};
use frontdesk_proto::v1;
use serde_json::Value;
use url::Url;

pub(super) type ImportSourceResult<T> = Result<T, ImportSourceFailure>;

#[async_trait]
pub(super) trait ImportSourceAdapter: Sync {
    /// Makes the headers for all other requests from `client.login`. Called again when they expire.
    async fn authorize(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<Vec<ImportSourceCredential>>;

    /// Returns the totals, and the key and name of each agent and inbox.
    async fn read_preview(
        &self,
        client: &ImportSourceClient,
    ) -> ImportSourceResult<v1::ImportPreview>;

    /// `cursor` is `None` for the first page. A kind that the old desk lacks has one empty page.
    async fn list_page(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        cursor: Option<&str>,
    ) -> ImportSourceResult<ImportSourcePage>;

    /// Converts an item of a page, and fetches what the list has left out, such as its messages.
    /// A conversation's `queue` is the key of its inbox.
    async fn read_item(
        &self,
        client: &ImportSourceClient,
        kind: ImportKind,
        item: &Value,
        page_context: &Value,
    ) -> ImportSourceResult<ImportSourceRecords>;

    /// Customers choose the addresses of inline pictures. With the token, such an address could copy
    /// any answer of the API into their conversation, so only the paths of files may get it.
    fn file_needs_token(&self, _url: &Url) -> bool {
        false
    }

    /// For a desk that wraps the bytes of a file.
    fn decode_file(&self, _url: &Url, body: Vec<u8>) -> ImportSourceResult<Vec<u8>> {
        Ok(body)
    }
}
