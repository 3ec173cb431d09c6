//! Reads other support desks for the desk's import jobs, which keep all state and repeat requests.

mod adapter;
mod adapters;
mod client;
#[cfg(test)]
mod client_tests;
mod rate_limits;

use adapter::{OldDeskAdapter, OldDeskResult};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use client::OldDeskClient;
use frontdesk_desk_core::import_jobs::{ImportKind, OldDeskFailure};
use frontdesk_desk_rpc::old_desks::{
    OldDeskAccess, OldDeskFile, OldDeskPage, OldDeskRecords, OldDesks,
};
use frontdesk_macros::async_impl;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::OutboundClient;
use rate_limits::OldDeskHolds;
use serde_json::Value;

pub(crate) struct OldDeskService {
    http: OutboundClient,
    holds: OldDeskHolds,
}

impl OldDeskService {
    pub(crate) fn new(http: OutboundClient) -> Self {
        Self { http, holds: OldDeskHolds::default() }
    }

    fn connect(
        &self,
        access: OldDeskAccess,
    ) -> Result<(&'static dyn OldDeskAdapter, OldDeskClient), ApiError> {
        let unknown = || ApiError::invalid_field("login.source", "is unknown");
        let adapter = adapters::find_adapter(access.login.source()).ok_or_else(unknown)?;
        Ok((adapter, OldDeskClient::new(self.http.clone(), self.holds.clone(), access)))
    }
}

#[async_impl]
impl OldDesks for OldDeskService {
    async fn authorize_at_old_desk(
        &self,
        login: v1::ImportLogin,
    ) -> Result<OldDeskResult<OldDeskAccess>, ApiError> {
        let (adapter, client) = self.connect(OldDeskAccess { login, credentials: Vec::new() })?;
        let credentials = adapter.authorize(&client).await;
        Ok(credentials.map(|credentials| OldDeskAccess { login: client.login, credentials }))
    }

    async fn preview_old_desk(
        &self,
        access: OldDeskAccess,
    ) -> Result<OldDeskResult<v1::ImportPreview>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.read_preview(&client).await)
    }

    async fn list_old_desk_page(
        &self,
        access: OldDeskAccess,
        kind: ImportKind,
        cursor: Option<String>,
    ) -> Result<OldDeskResult<OldDeskPage>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.list_page(&client, kind, cursor.as_deref()).await)
    }

    async fn read_old_desk_item(
        &self,
        access: OldDeskAccess,
        kind: ImportKind,
        item: &Value,
        page_context: &Value,
    ) -> Result<OldDeskResult<OldDeskRecords>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(adapter.read_item(&client, kind, item, page_context).await)
    }

    async fn fetch_old_desk_file(
        &self,
        access: OldDeskAccess,
        url: &str,
        max_bytes: usize,
    ) -> Result<OldDeskResult<OldDeskFile>, ApiError> {
        let (adapter, client) = self.connect(access)?;
        Ok(fetch_file(adapter, &client, url, max_bytes).await)
    }
}

async fn fetch_file(
    adapter: &dyn OldDeskAdapter,
    client: &OldDeskClient,
    address: &str,
    max_bytes: usize,
) -> OldDeskResult<OldDeskFile> {
    if address.starts_with("data:") {
        let bytes = address.split_once(";base64,").and_then(|(_, text)| STANDARD.decode(text).ok());
        let damaged = || OldDeskFailure::Unusable("a pasted picture is damaged".into());
        return Ok(OldDeskFile { bytes: bytes.ok_or_else(damaged)? });
    }

    let url = client.resolve_address(address)?;
    let needs_token = |url: &url::Url| adapter.file_needs_token(url);
    let body = client.get_file(url.clone(), &needs_token, max_bytes).await?;
    Ok(OldDeskFile { bytes: adapter.decode_file(&url, body)? })
}
