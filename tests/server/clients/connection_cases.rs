//! Cases in which connections break, end, move or fall silent.

use crate::server::clients::driver::{DriverReport, TestedClient};
use crate::server::clients::frame_proxy::{LastingFault, LinkOrder, ProxyObservation};
use crate::server::clients::site::ConformanceSite;
use crate::server::clients::trial::{Trial, TrialResult};
use crate::server::clients::{assert_only_packages_pass, assert_results};
use frontdesk_client::protobuf_time::ProtoDuration;
use frontdesk_client::v1::Reconnect;
use frontdesk_client::v1::server_frame::Frame;
use frontdesk_tests::server::ServerOptions;
use futures::future::try_join_all;
use rustix::process::{Resource, getrlimit, setrlimit};
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The timers of some languages may fire slightly early.
pub(crate) const TIMER_TOLERANCE: Duration = Duration::from_millis(50);

fn is_hello(observation: &ProxyObservation) -> bool {
    matches!(observation, ProxyObservation::Hello(_))
}

fn is_welcome(observation: &ProxyObservation) -> bool {
    matches!(observation, ProxyObservation::Welcome(_))
}

/// Sends messages in both directions, and cuts the connection `cuts` times at this interval.
async fn chat_with_cuts(mut trial: Trial<'_>, cuts: u32, interval: Duration) -> TrialResult {
    for _ in 0..cuts {
        let cut_at = Instant::now() + interval;
        // The last message is still under way at the cut.
        loop {
            sleep(interval / 8).await;
            trial.exchange_messages(1).await?;
            if Instant::now() >= cut_at {
                break;
            }
        }
        trial.proxy.cut_connections();
    }
    trial.finish().await
}

#[tokio::test(flavor = "multi_thread")]
async fn connection_cut_every_200_ms() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        chat_with_cuts(Trial::start(&site, client).await?, 20, Duration::from_millis(200)).await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn connection_cut_20_times_a_minute() {
    let cuts =
        std::env::var("CLIENTS_CUTS").map_or(4, |n| n.parse().expect("invalid CLIENTS_CUTS"));
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        chat_with_cuts(Trial::start(&site, client).await?, cuts, Duration::from_secs(3)).await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn answers_lost_and_process_killed() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.proxy.set_fault(LastingFault::LoseAnswers);
        trial.exchange_messages(6).await?;
        let is_message = |o: &ProxyObservation| matches!(o, ProxyObservation::MessageSent(_));
        trial.wait_for_observation("a message", 0, is_message).await?;
        // These messages exist only in the storage.
        trial.proxy.set_fault(LastingFault::Unreachable);
        trial.proxy.cut_connections();
        trial.exchange_messages(6).await?;
        trial.kill_and_restart().await?;
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reconnect_frame_under_load() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.proxy.set_fault(LastingFault::DelayWelcome(Duration::from_millis(300)));
        for _ in 0..3 {
            change_gateway(&mut trial).await?;
        }
        trial.finish().await
    })
    .await;
}

async fn change_gateway(trial: &mut Trial<'_>) -> TrialResult {
    let delay = ProtoDuration { seconds: 0, nanos: 200_000_000 };
    let reconnect = Frame::Reconnect(Reconnect { reason: "draining".into(), delay: Some(delay) });
    let (ordered, ordered_at, old) = trial.carry_out(LinkOrder::Push(reconnect.into())).await?;
    for _ in 0..20 {
        trial.exchange_messages(1).await?;
        if trial.find_observation(ordered, is_welcome).is_some() {
            break;
        }
    }

    let (_, hello_at, _) = trial.wait_for_observation("a new Hello", ordered, is_hello).await?;
    let (welcomed, ..) = trial.wait_for_observation("a new Welcome", ordered, is_welcome).await?;
    let is_end = |o: &ProxyObservation| *o == ProxyObservation::LinkEnded(old);
    let (ended, ..) =
        trial.wait_for_observation("the old connection's end", ordered, is_end).await?;

    // A poll may end at any time, and the next one follows at once.
    if trial.client == TestedClient::TypeScriptHttp {
        return Ok(());
    }
    if hello_at + TIMER_TOLERANCE < ordered_at + Duration::from_millis(200) {
        return Err("it did not wait for the delay".into());
    }
    if ended < welcomed {
        return Err("it closed the old connection before the new Welcome".into());
    }
    Ok(())
}

/// Returns the time from the close code to the next Hello.
async fn close_and_wait_for_return(trial: &mut Trial<'_>, code: u16) -> TrialResult<Duration> {
    let (closed, closed_at, _) = trial.carry_out(LinkOrder::Close(code)).await?;
    let description = format!("a Hello after {code}");
    let (hello, hello_at, _) = trial.wait_for_observation(&description, closed, is_hello).await?;
    let token = trial.find_observation(closed, |o| *o == ProxyObservation::TokenRequested);
    if code >= 4200 && token.is_none_or(|(requested, ..)| requested > hello) {
        return Err(format!("it came back after {code} without a new token"));
    }
    trial.exchange_messages(2).await?;
    Ok(hello_at - closed_at)
}

#[tokio::test(flavor = "multi_thread")]
async fn close_codes_that_mean_reconnect_now() {
    let site = ConformanceSite::start().await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        for code in [4000, 4001, 4002, 4003, 4077, 4200, 4201] {
            close_and_wait_for_return(&mut trial, code).await?;
        }
        trial.finish().await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn close_codes_that_mean_reconnect_later() {
    let site = &ConformanceSite::start().await;
    let close_with = async |client: TestedClient, code: u16| -> TrialResult {
        let mut trial = Trial::start(site, client).await?;
        let pause = close_and_wait_for_return(&mut trial, code).await?;
        if pause + TIMER_TOLERANCE < Duration::from_secs(5) {
            return Err(format!("it came back {pause:?} after {code}"));
        }
        trial.finish().await
    };
    assert_only_packages_pass(async |client| {
        try_join_all([4100, 4101, 4177].map(|code| close_with(client, code))).await.map(drop)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn close_codes_that_mean_stay_away() {
    let site = &ConformanceSite::start().await;
    let close_with = async |client: TestedClient, code: u16| -> TrialResult {
        let trial = Trial::start(site, client).await?;
        let (closed, ..) = trial.carry_out(LinkOrder::Close(code)).await?;
        let is_end = |report: &DriverReport| matches!(report, DriverReport::Ended { .. });
        let has_ended = |trial: &Trial<'_>| trial.driver.reports.lock().iter().any(is_end);
        let description = format!("the end after {code}");
        trial.wait_until(&description, |trial| has_ended(trial).then_some(())).await?;
        // Longer than the first pause of a client that reconnects.
        sleep(Duration::from_millis(1_500)).await;
        match trial.find_observation(closed, is_hello) {
            Some(_) => Err(format!("it came back after {code}")),
            None => Ok(()),
        }
    };
    assert_only_packages_pass(async |client| {
        let codes = [4202, 4203, 4205, 4277];
        try_join_all(codes.map(|code| close_with(client, code))).await.map(drop)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn endless_silence() {
    let options = ServerOptions::default().with_setting("gateway.ping_interval_seconds", 1);
    let site = ConformanceSite::start_with(options).await;
    assert_only_packages_pass(async |client| {
        let mut trial = Trial::start(&site, client).await?;
        trial.carry_out(LinkOrder::FallSilent).await?;
        trial.exchange_messages(3).await?;
        trial.finish().await
    })
    .await;
}

const CROWD_SIZE: usize = 1_000;
const OUTAGE: Duration = Duration::from_millis(500);

#[tokio::test(flavor = "multi_thread")]
async fn gateway_with_1000_clients_dies() {
    let mut open_files = getrlimit(Resource::Nofile);
    open_files.current = open_files.maximum;
    setrlimit(Resource::Nofile, open_files).expect("cannot raise the limit of open files");
    let site = ConformanceSite::start().await;
    // One after the other, because this case needs CPU time and does not wait.
    for client in [TestedClient::TypeScript, TestedClient::Python, TestedClient::Rust] {
        assert_results(&[client], &[], async |client| {
            lose_gateway_of_crowd(Trial::open(&site, client, &[]).await?).await
        })
        .await;
    }
}

async fn lose_gateway_of_crowd(mut trial: Trial<'_>) -> TrialResult {
    trial.patience *= 2;
    trial.driver.write_command(json!({ "do": "crowd", "count": CROWD_SIZE })).await;
    trial.wait_for_report(&DriverReport::Crowded).await?;
    let died = trial.observation_count();
    let died_at = Instant::now();
    trial.proxy.set_fault(LastingFault::Unreachable);
    trial.proxy.cut_connections();
    sleep(OUTAGE).await;
    trial.proxy.set_fault(LastingFault::None);
    trial
        .wait_until("the return of every client", |trial| {
            let welcomes = trial.proxy.read_record(|record| {
                record.observations[died..].iter().filter(|(_, o)| is_welcome(o)).count()
            });
            (welcomes >= CROWD_SIZE).then_some(())
        })
        .await?;

    // A busy machine only lowers this number. Random pauses of up to 1 s give about 560.
    let early_attempts = trial.proxy.read_record(|record| {
        let early = record.observations[died..].iter().filter(|(at, _)| *at < died_at + OUTAGE);
        early.filter(|(_, o)| *o == ProxyObservation::TcpAccepted).count()
    });
    println!("{}: {early_attempts} attempts within {OUTAGE:?}", trial.client.name());
    if early_attempts > CROWD_SIZE * 8 / 10 {
        return Err(format!("{early_attempts} attempts came within {OUTAGE:?}"));
    }
    Ok(())
}
