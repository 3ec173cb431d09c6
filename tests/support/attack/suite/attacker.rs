//! Gives each attack a network of its own, a pace, and a tally that proves that it took
//! place. An attack runs on its own thread, and everything that it opened ends with that thread.

use super::site::{ATTACKER_QUEUE, AttackedSite};
use super::{AttackPlan, cpu_cores};
use crate::attack::clients::{LiveConnection, NetworkClient, Rejection, new_chat_request};
use crate::test_connection::new_message;
use frontdesk_client::Transport;
use frontdesk_conversation::MAX_TEXT_BYTES;
use frontdesk_proto::v1::{Cursor, StartConversation};
use futures::future::LocalBoxFuture;
use futures::stream::{self, StreamExt as _};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, sleep_until};

/// How long an attacker keeps what it holds open. This bounds the number of its sockets.
const HOLD_TIME: Duration = Duration::from_secs(20);

pub struct Attack {
    pub name: &'static str,
    /// Runs until it is stopped. An error says that the attack could not be prepared.
    pub(crate) run: for<'a> fn(&'a Attacker) -> LocalBoxFuture<'a, Result<(), Rejection>>,
    pub(crate) proof: AttackProof,
    /// Some damage shows only when `queueing` loads what the attacker has left.
    pub(crate) restarts_queueing: bool,
}

/// The least that the server must have accepted and refused. An attack that does nothing fails, and
/// so does a server that lacks a limit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AttackProof {
    pub(crate) accepted: u64,
    pub(crate) rejected: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct AttackTally {
    pub(super) accepted: u64,
    pub(super) rejections: BTreeMap<String, u64>,
    /// A forbidden action that the server allowed, or the reason why the attack ended early.
    problem: Option<String>,
}

impl AttackTally {
    pub(super) fn rejected(&self) -> u64 {
        self.rejections.values().sum()
    }

    fn reaches(&self, proof: AttackProof) -> bool {
        self.accepted >= proof.accepted && self.rejected() >= proof.rejected
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Pace {
    /// So many actions begin immediately, and no more ever run together.
    pub(crate) at_once: u32,
    pub(crate) per_second: u32,
}

pub(crate) struct Attacker {
    pub(crate) site: Arc<AttackedSite>,
    pub(crate) client: NetworkClient,
    pace_divisor: u32,
    tally: Arc<Mutex<AttackTally>>,
}

/// A new visitor with an open chat.
pub(crate) struct AttackerChat {
    pub(crate) token: String,
    pub(crate) connection: LiveConnection,
    pub(crate) id: String,
}

impl Attacker {
    /// Runs `action` with rising numbers until the attack is stopped, and counts the results.
    pub(crate) async fn repeat(
        &self,
        pace: Pace,
        action: impl AsyncFn(usize) -> Result<(), Rejection>,
    ) -> Result<(), Rejection> {
        let started_at = Instant::now();
        let action = &action;
        let period = Duration::from_secs(self.pace_divisor.into()) / pace.per_second;
        stream::iter(0..u32::MAX)
            .for_each_concurrent(pace.at_once as usize, |number| async move {
                sleep_until(started_at + period * (number + 1).saturating_sub(pace.at_once)).await;
                self.count(action(number as usize).await);
            })
            .await;
        Ok(())
    }

    pub(crate) fn count(&self, result: Result<(), Rejection>) {
        let mut tally = self.tally.lock();
        match result {
            Ok(()) => tally.accepted += 1,
            Err(rejection) => *tally.rejections.entry(rejection.label()).or_default() += 1,
        }
    }

    /// Counts the results of an action with many requests. `repeat` counts the one that is returned.
    pub(crate) fn count_all<T>(
        &self,
        mut results: Vec<Result<T, Rejection>>,
    ) -> Result<(), Rejection> {
        let last_result = results.pop().ok_or(Rejection::other("nothing was sent"))?;
        results.into_iter().for_each(|result| self.count(result.map(drop)));
        last_result.map(drop)
    }

    /// Fails the attack's test, whatever the bystanders notice.
    pub(crate) fn report_breach(&self, breach: String) {
        self.tally.lock().problem.get_or_insert(breach);
    }

    /// Keeps sockets or streams open without using them.
    pub(crate) fn hold_open(&self, held: impl Send + 'static) {
        tokio::spawn(async move {
            sleep(HOLD_TIME).await;
            drop(held);
        });
    }

    pub(crate) async fn fetch_visitor_token(&self) -> Result<String, Rejection> {
        self.client.fetch_visitor_token(&self.site.key).await
    }

    pub(crate) async fn connect(&self, token: &str) -> Result<LiveConnection, Rejection> {
        self.client.connect(Transport::WebSocketProtobuf, token, Vec::new()).await
    }

    pub(crate) fn chat_request(&self) -> StartConversation {
        StartConversation { queue: ATTACKER_QUEUE.into(), ..new_chat_request("Hello") }
    }

    pub(crate) async fn start_chat(&self) -> Result<AttackerChat, Rejection> {
        let token = self.fetch_visitor_token().await?;
        let mut connection = self.connect(&token).await?;
        let id = connection.request(self.chat_request()).await?.conversation_id;
        Ok(AttackerChat { token, connection, id })
    }

    /// A chat with more than one full page of history. As JSON it is six times as long.
    pub(crate) async fn start_long_chat(&self) -> Result<AttackerChat, Rejection> {
        let mut chat = self.start_chat().await?;
        let text = "\u{1}".repeat(MAX_TEXT_BYTES);
        for _ in 0..12 {
            chat.connection.request(new_message(&chat.id, &text)).await?;
        }
        Ok(chat)
    }
}

impl AttackerChat {
    pub(crate) fn first_cursor(&self) -> Cursor {
        Cursor { conversation_id: self.id.clone(), seq: 0, event_at: None }
    }
}

pub(super) struct RunningAttack {
    proof: AttackProof,
    tally: Arc<Mutex<AttackTally>>,
    stop: oneshot::Sender<()>,
    thread: thread::JoinHandle<()>,
}

impl RunningAttack {
    pub(super) fn start(
        attack: &'static Attack,
        plan: &AttackPlan,
        site: Arc<AttackedSite>,
        source: Ipv4Addr,
    ) -> Self {
        let tally = Arc::<Mutex<AttackTally>>::default();
        let client = site.client_from(source);
        let pace_divisor = plan.pace_divisor;
        let attacker = Attacker { site, client, pace_divisor, tally: tally.clone() };
        let (stop, stopped) = oneshot::channel();
        let core = plan.attacker_core;
        let thread = thread::spawn(move || {
            if let Some(core) = core {
                cpu_cores::pin_current_thread(&[core]);
            }
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.expect("cannot start the attacker's runtime").block_on(async {
                tokio::select! {
                    _ = stopped => {}
                    Err(rejection) = (attack.run)(&attacker) => {
                        attacker.report_breach(format!("the attack ended early: {rejection}"));
                    }
                }
            });
        });
        Self { proof: attack.proof, tally, stop, thread }
    }

    /// Whether waiting longer may still bring the proof.
    pub(super) fn lacks_proof(&self) -> bool {
        let tally = self.tally.lock();
        !tally.reaches(self.proof) && tally.problem.is_none() && !self.thread.is_finished()
    }

    /// Returns the tally and what was wrong with the attack.
    pub(super) async fn stop(self) -> (AttackTally, Vec<String>) {
        drop(self.stop);
        let joined = tokio::task::spawn_blocking(|| self.thread.join()).await;
        assert!(matches!(joined, Ok(Ok(()))), "the attacker panicked");
        let tally = self.tally.lock().clone();
        let mut problems = Vec::from_iter(tally.problem.clone());
        if !tally.reaches(self.proof) {
            let AttackProof { accepted, rejected } = self.proof;
            problems.push(format!("expected at least {accepted} accepted and {rejected} refused"));
        }
        (tally, problems)
    }
}
