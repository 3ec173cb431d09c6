//! The conformance suite of the client packages. README.md describes the cases and the drivers.

mod connection_cases;
mod content_cases;
mod driver;
mod frame_proxy;
mod rust_package;
mod sign_in_cases;
mod site;
mod trial;

use driver::TestedClient;
use trial::TrialResult;

/// Runs a case for these clients side by side, and panics with every unexpected result.
async fn assert_results(
    passing: &[TestedClient],
    failing: &[TestedClient],
    case: impl AsyncFn(TestedClient) -> TrialResult,
) {
    let clients = passing.iter().chain(failing).copied().filter(|client| client.is_selected());
    let case = &case;
    let trials = clients.map(|client| async move {
        match (case(client).await, failing.contains(&client)) {
            (Ok(()), false) => None,
            (Ok(()), true) => Some(format!("{}: passed, so the case is too weak", client.name())),
            (Err(error), false) => Some(format!("{}: {error}", client.name())),
            (Err(error), true) => {
                println!("{} fails as expected: {error}", client.name());
                None
            }
        }
    });
    let problems: Vec<_> = futures::future::join_all(trials).await.into_iter().flatten().collect();
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

/// Every package must pass the case, and the naive client must fail it.
async fn assert_only_packages_pass(case: impl AsyncFn(TestedClient) -> TrialResult) {
    assert_results(&TestedClient::PACKAGES, &[TestedClient::Naive], case).await;
}
