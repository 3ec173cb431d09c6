//! Builds the headers with which the adapters sign in.

use crate::integrations::import::adapter::ImportSourceResult;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_core::integrations::import_jobs::ImportSourceFailure;
use frontdesk_desk_rpc::import_sources::ImportSourceCredential;
use serde_json::Value;

pub(super) fn header_credential(url: &str, header: &str, value: &str) -> ImportSourceCredential {
    ImportSourceCredential { url: url.into(), header: header.into(), value: value.into() }
}

pub(super) fn bearer_credential(url: &str, token: &str) -> ImportSourceCredential {
    header_credential(url, "authorization", &format!("Bearer {token}"))
}

pub(super) fn basic_credential(url: &str, user: &str, password: &str) -> ImportSourceCredential {
    let encoded = STANDARD.encode(format!("{user}:{password}"));
    header_credential(url, "authorization", &format!("Basic {encoded}"))
}

/// Reads the answer to an OAuth client's request for a token, which may reject the client with a 400.
pub(super) fn read_access_token(answer: ImportSourceResult<Value>) -> ImportSourceResult<String> {
    if matches!(answer, Err(ImportSourceFailure::Status(400 | 403))) {
        return Err(ImportSourceFailure::TokenRejected);
    }
    let token = answer?["access_token"].as_str().map(String::from);
    token.ok_or_else(|| ImportSourceFailure::Unusable("the answer lacks the token".into()))
}
