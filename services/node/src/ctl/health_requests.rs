//! Sends requests to a process's health listener, with the admin token.

use super::cluster;
use super::error::CtlError;
use crate::cli::{HealthListenerArgs, LogLevelArgs, OutputFormat};
use crate::ctl::printing::output::print_json;
use crate::settings;
use frontdesk_presence_core::NodeRole;
use futures::future::join_all;
use http_body_util::{BodyExt as _, Limited};
use reqwest::header::CONTENT_TYPE;
use reqwest::redirect::Policy;
use reqwest::{Body, Client, Method};
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Value, json};
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

/// Limit for an answer.
const HEALTH_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_ANSWER_BYTES: usize = 16 * 1024 * 1024;

/// Prints or changes the log levels of processes.
pub(super) async fn show_or_change_log_levels(
    args: LogLevelArgs,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let (method, body) = match args.level.as_deref() {
        None => (Method::GET, String::new()),
        Some("default") => (Method::DELETE, String::new()),
        Some(level) => {
            let body = json!({ "level": level, "seconds": args.duration.as_secs() });
            (Method::PUT, body.to_string())
        }
    };

    let HealthListenerArgs { health_addresses, admin_token } = &args.health_listener;
    for address in health_addresses {
        let answer =
            request_health_listener(admin_token, address, method.clone(), "/admin/log", &body)
                .await?;
        let answer: Value = serde_json::from_str(&answer)?;
        match output {
            OutputFormat::Json => print_json(&answer)?,
            OutputFormat::Text => println!("{address}\t{}", format_log_level(&answer)),
        }
    }
    Ok(())
}

fn format_log_level(answer: &Value) -> String {
    let text = |name: &str| answer[name].as_str().unwrap_or_default().to_owned();
    match answer["restored_in_seconds"].as_u64() {
        Some(seconds) => {
            format!("{} for {seconds} s, then {}", text("level"), text("configured"))
        }
        None => text("level"),
    }
}

/// Fetches a debug page from all processes of a role, and adds the field `process` to each row.
/// Without a cluster, the processes are those at the health addresses.
///
/// Operators need this most when something is broken. A process that does not answer is therefore
/// an error only if the others have no rows.
pub(super) async fn fetch_rows_of_role(
    role: NodeRole,
    path: String,
    listener: &HealthListenerArgs,
    config: Option<PathBuf>,
) -> Result<Vec<Value>, CtlError> {
    let settings = settings::load_settings_file(config)?;
    let token = match listener.admin_token.as_str() {
        "" => settings.telemetry.admin_token.clone(),
        given => given.to_owned(),
    };
    let processes = if settings.cluster.voters.is_empty() {
        let addresses = listener.health_addresses.iter();
        addresses.map(|address| (address.clone(), Ok(address.clone()))).collect()
    } else {
        cluster::fetch_role_health_addresses(role, settings).await?
    };

    let token = &token;
    let path = &path;
    let requests = processes.into_iter().map(|(name, address)| async move {
        let rows = async {
            let page = request_health_listener(token, &address?, Method::GET, path, "").await?;
            Ok::<Vec<Value>, CtlError>(serde_json::from_str(&page)?)
        };
        (name, rows.await)
    });

    let mut all_rows = Vec::new();
    let mut failures = Vec::new();
    for (name, rows) in join_all(requests).await {
        match rows {
            Ok(mut rows) => {
                rows.iter_mut().for_each(|row| row["process"] = json!(name));
                all_rows.append(&mut rows);
            }
            Err(error) => failures.push((name, error)),
        }
    }

    let fatal_failure = if all_rows.is_empty() { failures.pop() } else { None };
    for (name, error) in failures {
        eprintln!("warning: the result lacks {name}: {error}");
    }
    fatal_failure.map_or(Ok(all_rows), |(_, error)| Err(error))
}

/// Returns the body of a successful answer. Any other status is an error.
pub(crate) async fn request_health_listener(
    token: &str,
    address: &str,
    method: Method,
    path: &str,
    body: &str,
) -> Result<String, CtlError> {
    let unreachable = |error: &dyn Error| CtlError::Unreachable {
        address: address.to_owned(),
        cause: describe_root_cause(error),
    };
    let client = build_health_client().map_err(|error| unreachable(&error))?;
    let request = client
        .request(method, format!("http://{address}{path}"))
        .bearer_auth(token)
        .header(CONTENT_TYPE, "application/json")
        .body(body.to_owned());
    let response = request.send().await.map_err(|error| unreachable(&error))?;

    let status = response.status();
    let answer = Limited::new(Body::from(response), MAX_ANSWER_BYTES).collect().await;
    let answer = answer.map_err(|error| unreachable(&*error))?.to_bytes();
    let answer = String::from_utf8_lossy(&answer);
    if status.is_success() {
        return Ok(answer.into_owned());
    }

    let answer = format!("{}: {}", status.as_u16(), answer.trim());
    Err(CtlError::Denied { address: address.to_owned(), answer })
}

/// The admin token must reach no proxy and no other address.
#[expect(clippy::disallowed_methods, reason = "it calls only Frontdesk's own processes")]
fn build_health_client() -> reqwest::Result<Client> {
    // reqwest needs TLS settings even for plain HTTP. These read no certificates from the machine.
    #[expect(deprecated, reason = "it takes ring, the only provider that is built in")]
    let tls = ClientConfig::builder().with_root_certificates(RootCertStore::empty());
    let client = Client::builder().tls_backend_preconfigured(tls.with_no_client_auth());
    client.no_proxy().redirect(Policy::none()).timeout(HEALTH_REQUEST_TIMEOUT).build()
}

fn describe_root_cause(error: &dyn Error) -> String {
    error.source().map_or_else(|| error.to_string(), describe_root_cause)
}
