//! Tests one process that runs all roles, as on a single machine.

pub(crate) mod access;
pub(crate) mod bad_input;
pub(crate) mod channels;
mod clients;
pub(crate) mod conversations;
mod customers;
mod harness;
mod integrations;
pub(crate) mod knowledge;
mod reports;
pub(crate) mod sites;
mod stored_formats;
mod task_panics;
pub(crate) mod team;

use frontdesk_tests::server::{ServerOptions, TestServer};

/// 69 bytes in Base64.
const PIXEL_PNG: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAIAAACQd1PeAAAADElEQVR4nGP4v5QBAARLAaU/Dnq2AAAAAElFTkSuQmCC";

pub(crate) async fn start_configured_server(options: ServerOptions, document: &str) -> TestServer {
    let server = options.start_server().await;
    server.apply_document(document);
    server
}

/// Whether any file of the server contains this text.
pub(crate) fn is_in_data_folder(server: &TestServer, text: &str) -> bool {
    let mut grep = std::process::Command::new("grep");
    grep.args(["--recursive", "--quiet", "--fixed-strings", "--", text]).arg(server.data_folder());
    grep.status().expect("cannot run grep").success()
}
