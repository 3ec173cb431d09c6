//! Reads other support desks for the desk's import jobs, which keep all state and repeat requests.

mod adapter;
mod adapters;
mod client;
#[cfg(test)]
mod client_tests;
mod rate_limits;

use adapter::{ImportSourceAdapter, ImportSourceResult};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use client::ImportSourceClient;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::integrations::import_jobs::{ImportKind, ImportSourceFailure};
use frontdesk_desk_rpc::import_sources::{
    ImportSourceAccess, ImportSourceFile, ImportSourcePage, ImportSourceRecords, ImportSources,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::{OutboundClient, OutboundPurpose};
use rate_limits::ImportSourceHolds;
use serde_json::Value;

pub(crate) struct ImportSourceService {
    http: OutboundClient,
    holds: ImportSourceHolds,
}

impl ImportSourceService {
    pub(crate) fn new(http: OutboundClient) -> Self {
        Self { http, holds: ImportSourceHolds::default() }
    }

    fn connect(
        &self,
        access: ImportSourceAccess,
    ) -> Result<(&'static dyn ImportSourceAdapter, ImportSourceClient), ApiError> {
        let unknown = || ApiError::invalid_field("login.source", "is unknown");
        let adapter = adapters::find_adapter(access.login.source()).ok_or_else(unknown)?;
        let http = self.http.for_site(&access.site, OutboundPurpose::Imports);
        Ok((adapter, ImportSourceClient::new(http, self.holds.clone(), access)))
    }
}

#[async_impl]
impl ImportSources for ImportSourceService {
    async fn authorize_at_import_source(
        &self,
        site: &SiteId,
        login: v1::ImportLogin,
    ) -> Result<ImportSourceResult<ImportSourceAccess>, ApiError> {
        let (adapter, client) = self.connect(ImportSourceAccess {
            site: site.clone(),
            login,
            credentials: Vec::new(),
        })?;
        let credentials = adapter.authorize(&client).await;
        Ok(credentials.map(|credentials| ImportSourceAccess {
            site: site.clone(),
            login: client.login,
            credentials,
        }))
    }

    async fn preview_import_source(
        &self,
        access: ImportSourceAccess,
    ) -> Result<ImportSourceResult<v1::ImportPreview>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.read_preview(&client).await)
    }

    async fn list_import_source_page(
        &self,
        access: ImportSourceAccess,
        kind: ImportKind,
        cursor: Option<String>,
    ) -> Result<ImportSourceResult<ImportSourcePage>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.list_page(&client, kind, cursor.as_deref()).await)
    }

    async fn read_import_source_item(
        &self,
        access: ImportSourceAccess,
        kind: ImportKind,
        item: &Value,
        page_context: &Value,
    ) -> Result<ImportSourceResult<ImportSourceRecords>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.read_item(&client, kind, item, page_context).await)
    }

    async fn fetch_import_source_file(
        &self,
        access: ImportSourceAccess,
        url: &str,
        max_bytes: usize,
    ) -> Result<ImportSourceResult<ImportSourceFile>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(fetch_file(adapter, &client, url, max_bytes).await)
    }
}

async fn fetch_file(
    adapter: &dyn ImportSourceAdapter,
    client: &ImportSourceClient,
    address: &str,
    max_bytes: usize,
) -> ImportSourceResult<ImportSourceFile> {
    if address.starts_with("data:") {
        let bytes = address.split_once(";base64,").and_then(|(_, text)| STANDARD.decode(text).ok());
        let damaged = || ImportSourceFailure::Unusable("a pasted picture is damaged".into());
        return Ok(ImportSourceFile { bytes: bytes.ok_or_else(damaged)? });
    }

    let url = client.resolve_address(address)?;
    let needs_token = |url: &url::Url| adapter.file_needs_token(url);
    let body = client.get_file(url.clone(), &needs_token, max_bytes).await?;
    Ok(ImportSourceFile { bytes: adapter.decode_file(&url, body)? })
}
