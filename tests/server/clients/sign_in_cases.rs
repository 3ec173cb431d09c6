//! Cases about getting and renewing tokens.

use crate::server::clients::assert_only_packages_pass;
use crate::server::clients::driver::TestedClient;
use crate::server::clients::frame_proxy::ProxyObservation;
use crate::server::clients::site::ConformanceSite;
use crate::server::clients::trial::{Trial, TrialResult};
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::server::ServerOptions;
use futures::future::try_join;
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const TOKEN_SECONDS: u64 = 5;

#[tokio::test(flavor = "multi_thread")]
async fn tokens_of_5_seconds_with_clocks_13_hours_off() {
    let options =
        ServerOptions::default().with_setting("gateway.visitor_token_seconds", TOKEN_SECONDS);
    let site = ConformanceSite::start_with(options).await;
    assert_only_packages_pass(async |client| {
        let [ahead, behind] = [13, -13].map(|hours| chat_with_wrong_clock(&site, client, hours));
        try_join(ahead, behind).await.map(drop)
    })
    .await;
}

async fn chat_with_wrong_clock(
    site: &ConformanceSite,
    client: TestedClient,
    hours: i32,
) -> TrialResult {
    let clock = FakeClock::with_error(hours);
    let started_at = Instant::now();
    let mut trial = Trial::open(site, client, &clock.env_variables()).await?;
    trial.expect_faults();
    trial.start_conversation().await?;
    trial.exchange_messages(2).await?;
    let from = trial.observation_count();
    trial.wait_until("a renewal before the expiry", |t| find_timely_renewal(t, from)).await?;

    // The token expires while the machine sleeps.
    trial.driver.send_signal(Signal::STOP);
    sleep(Duration::from_secs(TOKEN_SECONDS + 1)).await;
    trial.driver.send_signal(Signal::CONT);
    trial.exchange_messages(2).await?;

    let renewals = trial.proxy.read_record(|record| {
        record.observations.iter().filter(|(_, o)| *o == ProxyObservation::TokenRequested).count()
    });
    if renewals as u64 > started_at.elapsed().as_secs() + 5 {
        return Err(format!("it asked for {renewals} tokens within {:?}", started_at.elapsed()));
    }
    trial.finish().await
}

/// A busy machine may make some renewals late, so one timely renewal is enough.
fn find_timely_renewal(trial: &Trial<'_>, from: usize) -> Option<()> {
    trial.proxy.read_record(|record| {
        let mut has_expired = false;
        for (index, (_, observation)) in record.observations.iter().enumerate() {
            match observation {
                ProxyObservation::TokenExpired => has_expired = true,
                ProxyObservation::Welcome(_) => has_expired = false,
                ProxyObservation::TokenRequested if !has_expired && index >= from => {
                    return Some(());
                }
                _ => {}
            }
        }
        None
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn site_requires_proof_of_work() {
    let site = ConformanceSite::start().await;
    let document = "proof_of_work_bits: 8\nqueues: [{ name: general }]\n";
    site.server.replace_document(document);
    let request = serde_json::json!({ "siteKey": site.site_key() });
    let answer = site.server.http_client().post_json("/v1/auth:issueVisitorToken", &request).await;
    assert_eq!(answer.status, http::StatusCode::CONFLICT);
    assert_only_packages_pass(async |client| Trial::start(&site, client).await?.finish().await)
        .await;
}
