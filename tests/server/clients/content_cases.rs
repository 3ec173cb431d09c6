//! Cases in which the connection works, but its frames are unusual or wrong.

use crate::server::clients::connection_cases::TIMER_TOLERANCE;
use crate::server::clients::driver::TestedClient;
use crate::server::clients::frame_proxy::{LastingFault, ProxyObservation};
use crate::server::clients::site::ConformanceSite;
use crate::server::clients::trial::Trial;
use crate::server::clients::{assert_only_packages_pass, assert_results};
use std::time::Duration;

const MAX_TEXT_BYTES: usize = 32 * 1_024;

/// Shows that the naive client fails the other cases because of their faults.
#[tokio::test(flavor = "multi_thread")]
async fn without_faults_even_the_naive_client_passes() {
    let site = ConformanceSite::start().await;
    let everybody = [&TestedClient::PACKAGES[..], &[TestedClient::Naive]].concat();
    assert_results(&everybody, &[], async |client| {
        let mut trial = Trial::open(&site, client, &[]).await?;
        trial.start_conversation().await?;
        trial.exchange_messages(5).await?;
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn events_dropped_repeated_and_swapped() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.proxy.set_fault(LastingFault::DisorderEvents);
        trial.exchange_messages(20).await?;
        let event_count = |trial: &Trial<'_>| trial.proxy.read_record(|r| r.disordered_event_count);
        trial.wait_until("21 events", |trial| (event_count(trial) >= 21).then_some(())).await?;
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn message_rejected_with_retry_after() {
    const WAIT: Duration = Duration::from_millis(1_500);
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.proxy.set_fault(LastingFault::RejectOneMessage(WAIT));
        trial.send("rejected").await?;
        trial.exchange_messages(3).await?;
        let rejection = ProxyObservation::MessageRejected("rejected".into());
        let (rejected, rejected_at, _) =
            trial.wait_for_observation("the refusal", 0, |o| *o == rejection).await?;
        let repeat = ProxyObservation::MessageSent("rejected".into());
        let (_, repeated_at, _) =
            trial.wait_for_observation("the repeat", rejected, |o| *o == repeat).await?;
        if repeated_at + TIMER_TOLERANCE < rejected_at + WAIT {
            return Err(format!("it waited only {:?}", repeated_at - rejected_at));
        }
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_fields_frames_and_events() {
    let site = ConformanceSite::start().await;
    assert_results(&TestedClient::PACKAGES, &[], async |client| {
        let mut trial = Trial::open(&site, client, &[]).await?;
        trial.proxy.set_fault(LastingFault::AddUnknownFields);
        trial.proxy.cut_connections();
        trial.start_conversation().await?;
        trial.exchange_messages(3).await?;
        trial.wait_for_message("question 3").await?;
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn texts_of_32_kib() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        // The texts wait together, so the client must divide them into batches.
        trial.proxy.set_fault(LastingFault::Unreachable);
        trial.proxy.cut_connections();
        for character in ["a", "é", "😀", "z"] {
            trial.send(&character.repeat(MAX_TEXT_BYTES / character.len())).await?;
        }
        trial.finish().await
    })
    .await;
}

/// A Rust string cannot hold half a surrogate pair.
#[tokio::test(flavor = "multi_thread")]
async fn half_surrogate_pairs() {
    let site = ConformanceSite::start().await;
    let clients = [TestedClient::TypeScript, TestedClient::TypeScriptHttp, TestedClient::Python];
    assert_results(&clients, &[], async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.send_json_text(r#""cut \ud83d""#, "cut \u{fffd}").await?;
        trial.send_json_text(r#""\ude00 and \ud83d\ude00""#, "\u{fffd} and 😀").await?;
        trial.finish().await
    })
    .await;
}
