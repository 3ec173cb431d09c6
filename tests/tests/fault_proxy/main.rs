//! Tests the fault proxy itself: it causes its planned fault and changes nothing else.

mod fault_injection;

use frontdesk_client::{
    ClientSession, ClientSessionSettings, EventOrderViolation, Login, SessionUpdate, Transport,
};
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{AgentStatus, ParticipantKind};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::fault_proxy::{FaultProxy, PlannedProxyFault, ProxyFault};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_uuid;
use std::time::Duration;
use tokio::time::Instant;

/// A visitor and an agent in a conversation. Both are connected through the proxy.
struct ProxiedChat {
    visitor: ClientSession,
    agent: ClientSession,
    conversation: String,
    proxy: FaultProxy,
    _server: TestServer,
}

impl ProxiedChat {
    async fn start_chat(fault: ProxyFault, transport: Transport) -> Self {
        let server = TestServer::start().await;
        let proxy = FaultProxy::start_for_server(
            server.listen_address(),
            PlannedProxyFault::new(fault, ParticipantKind::Visitor, 2),
        )
        .await;
        let (address, ready) = (proxy.client_address(), server.ready_message());
        let open_session = async |login| {
            let settings = ClientSessionSettings::sign_in(address.clone(), transport, login, "");
            ClientSession::new(settings.await.expect("cannot sign in"))
        };
        let account = server.agent_account(0);
        let password = account.password.as_deref().unwrap_or_default();
        let mut agent = open_session(Login::password(&ready.site, &account.email, password)).await;
        agent.set_status(AgentStatus::Online).await.expect("the agent cannot go online");
        let mut visitor = open_session(Login::visitor(&ready.site_key)).await;
        let conversation = visitor
            .start_conversation("")
            .await
            .expect("cannot start a conversation")
            .conversation_id;
        let offer = agent.next_offer().await.expect("the agent received no offer");
        agent.accept_offer(&offer).await.expect("cannot accept the offer");
        Self { visitor, agent, conversation, proxy, _server: server }
    }

    /// Sends a message as the visitor.
    async fn send_as_visitor(&mut self, text: &str) {
        let result = self.visitor.send_message(&self.conversation, &new_uuid(), text).await;
        result.expect("the message was not acknowledged");
    }

    /// All texts and protocol errors that the agent receives up to this message.
    async fn receive_as_agent_until(
        &mut self,
        last_text: &str,
    ) -> (Vec<String>, Vec<EventOrderViolation>) {
        with_step_timeout(last_text, receive_until(&mut self.agent, last_text)).await
    }
}

async fn receive_until(
    session: &mut ClientSession,
    last_text: &str,
) -> (Vec<String>, Vec<EventOrderViolation>) {
    let (mut texts, mut violations) = (Vec::new(), Vec::new());
    while texts.last().is_none_or(|text| text != last_text) {
        match session.next_update().await.expect("the session ended") {
            SessionUpdate::Event(push) => {
                if let Some(Body::Message(message)) = push.event.and_then(|event| event.body) {
                    texts.push(message.text);
                }
            }
            SessionUpdate::OrderViolation { violation, .. } => violations.push(violation),
            _ => {}
        }
    }
    (texts, violations)
}

const SENT_TEXTS: [&str; 3] = ["one", "two", "three"];

/// What the agent receives when the visitor sends three messages.
async fn send_texts_and_receive(
    fault: ProxyFault,
    transport: Transport,
) -> (Vec<String>, Vec<EventOrderViolation>, ProxiedChat) {
    let mut chat = ProxiedChat::start_chat(fault, transport).await;
    for text in SENT_TEXTS {
        chat.send_as_visitor(text).await;
    }
    let (texts, violations) = chat.receive_as_agent_until("three").await;
    (texts, violations, chat)
}

#[tokio::test(flavor = "multi_thread")]
async fn proxy_without_fault_changes_nothing_on_any_transport() {
    for transport in Transport::ALL {
        let (texts, violations, _) = send_texts_and_receive(ProxyFault::None, transport).await;
        assert_eq!((texts.as_slice(), violations.len()), (&SENT_TEXTS.map(str::to_owned)[..], 0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_message_is_not_noticed_by_the_client() {
    let (texts, violations, chat) =
        send_texts_and_receive(ProxyFault::LoseMessage, Transport::WebSocketProtobuf).await;
    assert_eq!(texts, ["one", "three"]);
    assert_eq!(violations, []);
    let applied_fault = chat.proxy.applied_fault();
    assert_eq!(
        (applied_fault.conversation, applied_fault.text),
        (chat.conversation, "two".to_owned())
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn gap_is_noticed_and_missing_event_is_loaded() {
    let (texts, violations, chat) =
        send_texts_and_receive(ProxyFault::LeaveGap, Transport::WebSocketProtobuf).await;
    assert_eq!(texts, SENT_TEXTS);
    let seq = chat.proxy.applied_fault().seq;
    assert_eq!(
        violations,
        [EventOrderViolation::Gap { last_seen_seq: seq - 1, seq: seq + 1, previous_seq: seq }]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn falsely_acknowledged_message_is_not_stored() {
    let (texts, violations, mut chat) = send_texts_and_receive(
        ProxyFault::AcknowledgeWithoutForwarding,
        Transport::WebSocketProtobuf,
    )
    .await;
    assert_eq!((texts.as_slice(), violations.len()), (&["one", "three"].map(str::to_owned)[..], 0));
    let page = chat
        .agent
        .read_events_before(&chat.conversation, 0)
        .await
        .expect("cannot read the history page");
    let stored_events = page.events.iter().filter_map(|push| push.event.as_ref()?.body.as_ref());
    let message_count = stored_events.filter(|body| matches!(body, Body::Message(_))).count();
    assert_eq!(message_count, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_proxy_keeps_the_order() {
    let delay = Duration::from_millis(150);
    let mut chat =
        ProxiedChat::start_chat(ProxyFault::DelayFrames(delay), Transport::WebSocketProtobuf).await;
    let started = Instant::now();
    for text in SENT_TEXTS {
        chat.send_as_visitor(text).await;
    }
    // Each message waits for its delayed acknowledgement.
    assert!(started.elapsed() >= delay * 3);
    assert_eq!(
        chat.receive_as_agent_until("three").await,
        (SENT_TEXTS.map(str::to_owned).to_vec(), Vec::new())
    );
}
