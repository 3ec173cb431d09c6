//! The client for the few requests that are plain HTTP. It cannot use `https://`.

use reqwest::Client;
use rustls::{ClientConfig, RootCertStore};

pub(crate) fn build_plain_http_client() -> reqwest::Result<Client> {
    // reqwest needs TLS settings even for plain HTTP. These read no certificates from disk.
    let tls = ClientConfig::builder().with_root_certificates(RootCertStore::empty());
    Client::builder().tls_backend_preconfigured(tls.with_no_client_auth()).no_proxy().build()
}
