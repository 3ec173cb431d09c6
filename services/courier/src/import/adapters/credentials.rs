//! Builds the headers with which the adapters sign in.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_desk_rpc::import_sources::ImportSourceCredential;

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
