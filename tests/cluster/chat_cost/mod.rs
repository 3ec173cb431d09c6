//! Plays one whole chat on a quiet cluster, and fails if it causes more work than its budget.
//!
//! At the rates of a real team, most of a chat's cost is small round trips. Their number does not
//! depend on the machine, so a test can hold it, if it avoids two traps.
//!
//! A slow run contains more heartbeats, polls and audits. The processes mark that work at its
//! source (`WorkCause`), and the test leaves it out. A poll that lacks the mark shows as a cluster
//! that never comes to rest.
//!
//! Steps that follow each other quickly share statements and calls, which the steps of real people
//! do not. The cluster therefore runs with shortened timers, in which `COURIER_DELAY` stands for a
//! minute, and each step is followed by more than that time. So every message pays alone for the work
//! that the courier puts off. A busy machine may run two steps together, so the counts become smaller
//! and not larger.
//!
//! The courier's periodic round also writes rows for single chats, so triggers count the written rows
//! of all tables, whatever their cause.
//!
//! One form plays the chat again while its customer watches her inbox. Her row must travel with each
//! message, so no statement or call may be added. It compares the medians of single messages, because
//! the first reply and a late step change only a few of them.
//!
//! The test prints the counts by kind. To see them, run
//! `cargo test --test processes chat_cost -- --nocapture`. Lower a budget when a change saves work.

mod work_counts;

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    ListConversationsRequest, ListPush, PushedRow, RateConversation, WatchCustomerInbox,
    WatchInbox, WatchedList,
};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::STEP_TIMEOUT;
use frontdesk_tests::test_connection::TestConnection;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use work_counts::{WorkCounts, WorkUnit, count_written_rows_from_now_on};

const MESSAGES: usize = 12;
/// The setting `courier.check_secs`. Search and reports wait no longer either.
const COURIER_DELAY: Duration = Duration::from_secs(3);
/// The courier looks for due work once a second.
const STEP_TIME: Duration = COURIER_DELAY.saturating_add(Duration::from_millis(1_100));
/// Longer than the pauses in which the courier and the pushed lists gather work.
const REST_TIME: Duration = Duration::from_millis(450);
const PROCESS_FOR_EACH_ROLE: &str =
    "--presence 1 --sessions 1 --gateways 1 --queueing 1 --routing 1 --couriers 1 --assistants 1";

/// Statements, commits, written rows, calls and publishes.
type Budgets = [u64; 5];

/// A site with a webhook, and one agent whose workspace is open.
struct QuietDesk {
    cluster: TestCluster,
    webhook: WebhookReceiver,
    agent: TestConnection,
    queue: QueueKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum QueueKind {
    /// The assistant answers first, and then the chat is offered.
    Live,
    Messaging,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ChatPace {
    /// Only fills the caches.
    Hurried,
    RestAfterEachStep,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum CustomerInbox {
    Closed,
    Watched,
}

#[tokio::test(flavor = "multi_thread")]
async fn chat_on_three_nodes_stays_within_its_budgets() {
    let mut desk = QuietDesk::start("--nodes 3", QueueKind::Live).await;
    desk.check_budgets([145, 54, 150, 100, 116]).await;
    desk.cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn chat_in_a_queue_for_messaging_stays_within_its_budgets() {
    let mut desk = QuietDesk::start(PROCESS_FOR_EACH_ROLE, QueueKind::Messaging).await;
    desk.check_budgets([135, 45, 135, 92, 46]).await;
    desk.cluster.stop();
}

#[tokio::test(flavor = "multi_thread")]
async fn whole_chat_stays_within_its_budgets() {
    let mut desk = QuietDesk::start(PROCESS_FOR_EACH_ROLE, QueueKind::Live).await;
    let usual = desk.check_budgets([135, 54, 150, 115, 64]).await;

    let watched = desk.play_chat(6, ChatPace::RestAfterEachStep, CustomerInbox::Watched).await;
    for (first, writer) in ["agent", "customer"].into_iter().enumerate() {
        for unit in [WorkUnit::Statements, WorkUnit::Calls] {
            let [usual, watched] =
                [&usual, &watched].map(|work| median_of_writer(work, first, unit));
            println!(
                "{unit:?} of the {writer}'s message: {usual}; with a watched inbox: {watched}"
            );
            assert!(usual > 0, "{unit:?}: the {writer}'s messages were not counted");
            assert!(watched <= usual, "{unit:?}: a watched inbox adds to the {writer}'s message");
        }
    }
    desk.cluster.stop();
}

/// The writers take turns, and this one has written the message with the index `first`.
fn median_of_writer(work_of_messages: &[WorkCounts], first: usize, unit: WorkUnit) -> u64 {
    let own_messages = work_of_messages.iter().skip(first).step_by(2);
    let mut counts = Vec::from_iter(own_messages.map(|work| work.total(unit)));
    counts.sort_unstable();
    counts[(counts.len() - 1) / 2]
}

async fn wait_for_inbox_row(visitor: &mut TestConnection, text: &str) {
    let select = |frame: &Frame| {
        let Frame::CustomerInbox(inbox) = frame else { return None };
        let mut last_messages = inbox.rows.iter().filter_map(|row| row.last_message.as_ref());
        last_messages.find(|message| message.text == text).map(drop)
    };
    visitor.wait_for_push("the message in the inbox", select).await;
}

impl QuietDesk {
    async fn start(arguments: &str, queue: QueueKind) -> Self {
        let settings = [
            (
                "courier.private_endpoints".into(),
                r#"[{host="127.0.0.1",port=0,purposes=["webhooks","models"]}]"#.into(),
            ),
            ("courier.check_secs".into(), COURIER_DELAY.as_secs().to_string()),
        ];
        let arguments = Vec::from_iter(arguments.split(' '));
        let cluster = TestCluster::start_with_settings(&arguments, &settings).await;
        let gateway = cluster.gateway(0);

        let webhook = WebhookReceiver::start(Duration::ZERO).await;
        add_webhook(&gateway, "crm", &format!("url: '{}'", webhook.url()));
        let article =
            json!({ "texts": [{ "language": "en", "title": "Refunds", "body": "Soon." }] });
        gateway.supervisor().await.call_json("CreateArticle", json!({ "article": article })).await;
        cluster.apply_document_everywhere(match queue {
            QueueKind::Live => "assistant: { enabled: true }",
            QueueKind::Messaging => "queues: [{ name: general, messaging: true }]",
        });
        count_written_rows_from_now_on(&cluster);

        let last_gateway = cluster.gateway(cluster.gateway_urls().len() - 1);
        let mut agent = last_gateway.connect_online_agent(Transport::Grpc, 0).await;
        let assignee = if queue == QueueKind::Live { "me" } else { "" };
        let query = ListConversationsRequest { assignee: assignee.into(), ..Default::default() };
        let lists = vec![WatchedList { list_id: 1, query: Some(query), size: 0 }];
        agent
            .request_or_panic(WatchInbox { enabled: true, views: true, alerts: true, lists })
            .await;
        Self { cluster, webhook, agent, queue }
    }

    /// Returns the work of each message.
    async fn check_budgets(&mut self, budgets: Budgets) -> Vec<WorkCounts> {
        self.play_chat(2, ChatPace::Hurried, CustomerInbox::Closed).await;
        let before = self.wait_for_all_work().await;

        let pace = ChatPace::RestAfterEachStep;
        let messages = self.play_chat(MESSAGES, pace, CustomerInbox::Closed).await;
        let work = self.wait_for_all_work().await.since(&before);

        println!("{work}");
        for unit in WorkUnit::ALL {
            let medians = [0, 1].map(|first| median_of_writer(&messages, first, unit));
            println!("{unit:?} of the agent's and the customer's message: {medians:?}");
        }
        for (unit, budget) in WorkUnit::ALL.into_iter().zip(budgets) {
            let count = work.total(unit);
            assert!(count <= budget, "{unit:?}: {count}, but the budget is {budget}");
            // On nodes, the calls and publishes depend on the shard that the chat happens to get.
            let is_steady = self.cluster.gateway_urls().len() == 1 || unit < WorkUnit::Calls;
            assert!(
                count > budget / 2 || !is_steady,
                "{unit:?}: only {count}, so lower the budget of {budget}"
            );
        }
        messages
    }

    async fn accept_after_assistant(
        &mut self,
        visitor: &mut TestConnection,
        id: &str,
        pace: ChatPace,
    ) {
        let choices = "Did that help?\n1. Yes, thanks\n2. Talk to a person";
        visitor.wait_for_message(choices).await;
        self.end_step(pace).await;

        visitor.send_message(id, "2").await;
        let offer = self.agent.wait_for_offer(id).await;
        // An agent accepts within a few seconds.
        if pace == ChatPace::RestAfterEachStep {
            self.wait_for_rest().await;
        }
        self.agent.accept_offer(&offer).await;
    }

    /// Returns the work of each plain message, unless the chat is hurried.
    async fn play_chat(
        &mut self,
        messages: usize,
        pace: ChatPace,
        inbox: CustomerInbox,
    ) -> Vec<WorkCounts> {
        let mut visitor = self.cluster.gateway(0).connect_visitor(Transport::Grpc).await;
        if inbox == CustomerInbox::Watched {
            let watch = WatchCustomerInbox { enabled: true, page_size: 0 };
            let reply = visitor.request_reply(Request::WatchCustomerInbox(watch)).await;
            reply.expect("cannot watch the inbox");
        }
        let id = visitor.start_conversation("Refunds?").await.conversation_id;
        if self.queue == QueueKind::Live {
            self.accept_after_assistant(&mut visitor, &id, pace).await;
        }
        let is_own_row = |row: &PushedRow| {
            row.conversation.as_ref().is_some_and(|chat| chat.conversation_id == id)
        };
        self.wait_for_list_push("the chat's row", |push| push.rows.iter().any(is_own_row)).await;
        if self.queue == QueueKind::Messaging {
            self.agent.subscribe_to_conversation(&id).await;
        }
        let mut before_message = self.end_step(pace).await;

        let mut work_of_messages = Vec::new();
        for number in 0..messages {
            let mut people = [&mut self.agent, &mut visitor];
            people.rotate_left(number % 2);
            let [writer, reader] = people;
            let text = format!("Message {number} in {id}");
            let sent = writer.send_message(&id, &text).await;
            reader.wait_for_message(&text).await;
            if inbox == CustomerInbox::Watched {
                wait_for_inbox_row(&mut visitor, &text).await;
            }
            self.webhook.wait_for_event(&id, sent.seq).await;

            let after_message = self.end_step(pace).await;
            if let (Some(before), Some(after)) = (&before_message, &after_message) {
                work_of_messages.push(after.since(before));
            }
            before_message = after_message;
        }

        self.agent.resolve_conversation(&id).await;
        self.wait_for_list_push("the row's removal", |push| push.removed_ids.contains(&id)).await;
        self.end_step(pace).await;

        let rating =
            RateConversation { conversation_id: id.clone(), score: 5, comment: String::new() };
        visitor.request_or_panic(rating).await;
        visitor.wait_for_event_type("rated").await;
        self.webhook.wait_for_event(&id, visitor.cursor_after_last_event(&id).seq).await;
        work_of_messages
    }

    async fn wait_for_list_push(
        &mut self,
        description: &str,
        is_wanted: impl Fn(&ListPush) -> bool,
    ) {
        let select =
            |frame: &Frame| matches!(frame, Frame::List(push) if is_wanted(push)).then_some(());
        self.agent.wait_for_push(description, select).await;
    }

    async fn end_step(&mut self, pace: ChatPace) -> Option<WorkCounts> {
        match pace {
            ChatPace::Hurried => None,
            ChatPace::RestAfterEachStep => Some(self.wait_for_all_work().await),
        }
    }

    /// Also waits for the work that the courier has put off.
    async fn wait_for_all_work(&mut self) -> WorkCounts {
        self.agent.read_frames_until(sleep(STEP_TIME)).await;
        self.wait_for_rest().await
    }

    /// Returns the counts once they have stood still for `REST_TIME`.
    async fn wait_for_rest(&mut self) -> WorkCounts {
        let deadline = Instant::now() + STEP_TIMEOUT;
        let mut earlier = WorkCounts::read(&self.cluster).await;
        loop {
            self.agent.read_frames_until(sleep(REST_TIME)).await;
            let later = WorkCounts::read(&self.cluster).await;
            if later == earlier {
                return later;
            }
            assert!(
                Instant::now() < deadline,
                "the cluster never rests:\n{}",
                later.since(&earlier)
            );
            earlier = later;
        }
    }
}
