//! One client in one case: its driver, its proxy and its conversation. A broken promise is returned
//! as an error and does not panic, because the naive client must break them.

use crate::server::clients::driver::{DriverProcess, DriverReport, TestedClient};
use crate::server::clients::frame_proxy::{
    FrameProxy, LastingFault, LinkId, LinkOrder, ProxyObservation,
};
use crate::server::clients::site::ConformanceSite;
use frontdesk_client::v1::ParticipantKind;
use frontdesk_tests::test_connection::message_text;
use serde_json::json;
use std::fmt::Debug;
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

/// Time limit for one step. A client may pause for 30 s between attempts, on a busy machine.
const STEP_PATIENCE: Duration = Duration::from_secs(120);
/// Time limit for a step of the naive client after a fault. It is expected to fail anyway.
const NAIVE_PATIENCE: Duration = Duration::from_secs(3);
const FIRST_TEXT: &str = "first";
const LAST_TEXT: &str = "last";

pub(crate) type TrialResult<T = ()> = Result<T, String>;

pub(crate) struct Trial<'a> {
    pub(crate) client: TestedClient,
    pub(crate) driver: DriverProcess,
    pub(crate) proxy: FrameProxy,
    pub(crate) patience: Duration,
    site: &'a ConformanceSite,
    storage: TempDir,
    conversation: String,
    /// The texts that the server must have from the visitor, in order. `n` is the index.
    sent_texts: Vec<String>,
    /// Earlier messages were sent by a driver that has been killed, or with `start`.
    first_reported_n: usize,
}

impl<'a> Trial<'a> {
    /// Starts the driver, which has no conversation yet.
    pub(crate) async fn open(
        site: &'a ConformanceSite,
        client: TestedClient,
        env_variables: &[(String, String)],
    ) -> TrialResult<Self> {
        let mut trial = Self {
            client,
            driver: DriverProcess::start(client, env_variables),
            proxy: FrameProxy::start(site.server.listen_address()),
            patience: STEP_PATIENCE,
            site,
            storage: tempfile::tempdir().expect("cannot create a temporary folder"),
            conversation: String::new(),
            sent_texts: vec![FIRST_TEXT.to_owned()],
            first_reported_n: 1,
        };
        trial.open_client().await?;
        Ok(trial)
    }

    /// Starts the driver and a conversation, ready for a fault.
    pub(crate) async fn start(
        site: &'a ConformanceSite,
        client: TestedClient,
    ) -> TrialResult<Self> {
        let mut trial = Self::open(site, client, &[]).await?;
        trial.start_conversation().await?;
        trial.expect_faults();
        Ok(trial)
    }

    pub(crate) fn expect_faults(&mut self) {
        if self.client == TestedClient::Naive {
            self.patience = NAIVE_PATIENCE;
        }
    }

    async fn open_client(&mut self) -> TrialResult {
        let is_http = self.client == TestedClient::TypeScriptHttp;
        let open = json!({
            "do": "open",
            "url": self.proxy.base_url(),
            "siteKey": self.site.site_key(),
            "storage": self.storage.path(),
            "transport": if is_http { "http" } else { "websocket" },
        });
        self.driver.write_command(open).await;
        self.wait_for_report(&DriverReport::Opened).await
    }

    /// Returns when the client receives live events.
    pub(crate) async fn start_conversation(&mut self) -> TrialResult {
        self.driver.write_command(json!({ "do": "start", "text": FIRST_TEXT })).await;
        let started = self.wait_until("the start", |trial| {
            trial.driver.reports.lock().iter().find_map(|report| match report {
                DriverReport::Started { conversation } => Some(conversation.clone()),
                _ => None,
            })
        });
        self.conversation = started.await?;
        self.site.join_conversation(&self.conversation).await;
        self.site.answer_visitor(&self.conversation, "welcome").await;
        self.wait_for_message("welcome").await
    }

    /// Kills the driver, and starts another with the same storage.
    pub(crate) async fn kill_and_restart(&mut self) -> TrialResult {
        self.driver.kill().await;
        self.proxy.set_fault(LastingFault::None);
        self.driver = DriverProcess::start(self.client, &[]);
        self.first_reported_n = self.sent_texts.len();
        self.open_client().await?;
        let follow = json!({ "do": "follow", "conversation": self.conversation });
        self.driver.write_command(follow).await;
        Ok(())
    }

    /// Returns when the message is in the client's outbox.
    pub(crate) async fn send(&mut self, text: &str) -> TrialResult {
        self.send_json_text(&json!(text).to_string(), text).await
    }

    /// For texts that Rust cannot represent.
    pub(crate) async fn send_json_text(&mut self, json: &str, stored_text: &str) -> TrialResult {
        let n = self.sent_texts.len();
        self.sent_texts.push(stored_text.to_owned());
        self.driver.write_command(format!(r#"{{"do":"send","n":{n},"text":{json}}}"#)).await;
        self.wait_for_report(&DriverReport::Queued { n }).await
    }

    /// The visitor and the supervisor each send this many messages.
    pub(crate) async fn exchange_messages(&mut self, count: usize) -> TrialResult {
        for _ in 0..count {
            let n = self.sent_texts.len();
            self.send(&format!("question {n}")).await?;
            self.site.answer_visitor(&self.conversation, &format!("answer {n}")).await;
        }
        Ok(())
    }

    pub(crate) async fn wait_for_message(&self, expected: &str) -> TrialResult {
        let is_expected = |report: &DriverReport| match report {
            DriverReport::Event { text: Some(text), .. } => text == expected,
            _ => false,
        };
        self.wait_until(&format!("the message {expected:?}"), |trial| {
            trial.driver.reports.lock().iter().any(is_expected).then_some(())
        })
        .await
    }

    pub(crate) async fn wait_for_report(&self, expected: &DriverReport) -> TrialResult {
        self.wait_until(&format!("{expected:?}"), |trial| {
            trial.driver.reports.lock().contains(expected).then_some(())
        })
        .await
    }

    pub(crate) fn observation_count(&self) -> usize {
        self.proxy.read_record(|record| record.observations.len())
    }

    /// The first observation from index `from` on that `matches` accepts, with its index and time.
    pub(crate) fn find_observation(
        &self,
        from: usize,
        matches: impl Fn(&ProxyObservation) -> bool,
    ) -> Option<(usize, Instant, ProxyObservation)> {
        self.proxy.read_record(|record| {
            let mut observations = record.observations.iter().enumerate().skip(from);
            let (index, (at, observation)) = observations.find(|(_, (_, o))| matches(o))?;
            Some((index, *at, observation.clone()))
        })
    }

    pub(crate) async fn wait_for_observation(
        &self,
        description: &str,
        from: usize,
        matches: impl Fn(&ProxyObservation) -> bool,
    ) -> TrialResult<(usize, Instant, ProxyObservation)> {
        self.wait_until(description, |trial| trial.find_observation(from, &matches)).await
    }

    /// Returns the index and the time of the observation, and the link that has carried it out.
    pub(crate) async fn carry_out(
        &self,
        order: LinkOrder,
    ) -> TrialResult<(usize, Instant, LinkId)> {
        let from = self.observation_count();
        self.proxy.give_order(order);
        self.wait_until("a connection for the proxy's order", |trial| {
            let is_order = |o: &ProxyObservation| matches!(o, ProxyObservation::OrderCarriedOut(_));
            match trial.find_observation(from, is_order)? {
                (index, at, ProxyObservation::OrderCarriedOut(link)) => Some((index, at, link)),
                _ => None,
            }
        })
        .await
    }

    /// Fails at once when the driver reports something that can never be right.
    pub(crate) async fn wait_until<T>(
        &self,
        description: &str,
        check: impl Fn(&Self) -> Option<T>,
    ) -> TrialResult<T> {
        let deadline = Instant::now() + self.patience;
        loop {
            // In this order, so that a report that `check` waits for is never taken for an error.
            let problem = self.find_problem();
            if let Some(value) = check(self) {
                return Ok(value);
            }
            if let Some(problem) = problem {
                return Err(format!("while waiting for {description}: {problem}"));
            }
            if Instant::now() > deadline {
                return Err(format!("timed out; expected: {description}\n{}", self.describe()));
            }
            sleep(Duration::from_millis(20)).await;
        }
    }

    fn find_problem(&self) -> Option<String> {
        let mut last_seq = 0;
        for report in self.driver.reports.lock().iter() {
            match report {
                DriverReport::Event { seq, .. } if *seq > last_seq => last_seq = *seq,
                DriverReport::Event { seq, .. } => {
                    return Some(format!("event {seq} came after event {last_seq}"));
                }
                DriverReport::Failed { n, error } => return Some(format!("message {n}: {error}")),
                DriverReport::Ended { error } => return Some(format!("it gave up: {error}")),
                DriverReport::Broken(error) => return Some(format!("broken driver: {error}")),
                _ => {}
            }
        }

        let is_outside =
            |o: &ProxyObservation| matches!(o, ProxyObservation::RequestOutsideBasePath(_));
        self.find_observation(0, is_outside).map(|(.., request)| format!("{request:?}"))
    }

    fn describe(&self) -> String {
        let reports = describe_last_items(&self.driver.reports.lock()[..]);
        let observations = self.proxy.read_record(|record| {
            let ages: Vec<_> =
                record.observations.iter().map(|(at, o)| (at.elapsed(), o)).collect();
            describe_last_items(&ages)
        });
        format!("  last reports: {reports}\n  last observations, with their age: {observations}")
    }

    /// Ends the faults, lets the client catch up, and compares it with the server's transcript.
    pub(crate) async fn finish(mut self) -> TrialResult {
        self.proxy.set_fault(LastingFault::None);
        self.send(LAST_TEXT).await?;
        self.wait_for_message(LAST_TEXT).await?;
        for n in self.first_reported_n..self.sent_texts.len() {
            self.wait_for_report(&DriverReport::Stored { n }).await?;
        }
        let transcript = self.site.read_public_transcript(&self.conversation).await;
        let stored_texts: Vec<String> = transcript
            .iter()
            .filter(|e| e.by.as_ref().is_some_and(|by| by.kind() == ParticipantKind::Visitor))
            .filter_map(|event| message_text(event).map(str::to_owned))
            .collect();
        compare("stored messages", &self.sent_texts, &stored_texts)?;

        // Later events, such as a question for an address, may not have arrived yet.
        let up_to_last = |events: Vec<(u32, Option<String>)>| {
            let last = events.iter().position(|(_, text)| text.as_deref() == Some(LAST_TEXT));
            events[..last.map_or(0, |index| index + 1)].to_vec()
        };
        let stored = transcript.iter().map(|e| (e.seq, message_text(e).map(str::to_owned)));
        let reports = self.driver.reports.lock().clone();
        let reported = reports.into_iter().filter_map(|report| match report {
            DriverReport::Event { seq, text } => Some((seq, text)),
            _ => None,
        });
        compare("reported events", &up_to_last(stored.collect()), &up_to_last(reported.collect()))?;
        self.find_problem().map_or(Ok(()), Err)
    }
}

fn shorten(value: impl Debug) -> String {
    format!("{value:?}").chars().take(80).collect()
}

fn describe_last_items(items: &[impl Debug]) -> String {
    items[items.len().saturating_sub(15)..].iter().map(shorten).collect::<Vec<_>>().join(", ")
}

fn compare<T: PartialEq + Debug>(name: &str, expected: &[T], actual: &[T]) -> TrialResult {
    let length = expected.len().max(actual.len());
    let Some(index) = (0..length).find(|i| expected.get(*i) != actual.get(*i)) else {
        return Ok(());
    };
    let expected = shorten(expected.get(index));
    let actual = shorten(actual.get(index));
    Err(format!("{name} differ at index {index}: expected {expected}, found {actual}"))
}
