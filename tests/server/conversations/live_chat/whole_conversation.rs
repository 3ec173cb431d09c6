//! Tests a whole conversation over each transport, from the first message to the rating and the
//! reopening. It includes two agents, a declined offer, transfers in both directions, a file and a
//! note.

use crate::server::conversations::{
    wait_for_agent_load, wait_for_queue_position, wait_until_queued,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::transfer_conversation::Target;
use frontdesk_proto::v1::{
    AgentStatus, ConversationPhase, DeclineOffer, ListTeam, MarkRead, OfferOutcome, QueuedReason,
    RateConversation, ReopenConversation, SetTags, TransferConversation, Typing,
};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_texts, new_note};
use std::collections::BTreeMap;

/// All participants.
struct WholeConversationFixture {
    server: TestServer,
    visitor: TestConnection,
    first_agent: TestConnection,
    second_agent: TestConnection,
    second_agent_id: String,
    conversation_id: String,
}

impl WholeConversationFixture {
    async fn start(transport: Transport) -> Self {
        let server = ServerOptions::default().with_extra_agents(1).start_server().await;
        let mut visitor = server.connect_visitor(transport).await;
        let first_agent = server.connect_staff(transport, &server.agent_account(0)).await;
        let token = server.sign_in(&server.agent_account(1)).await;
        let (second_agent, welcome) =
            server.connect_and_resume(transport, &token.token, Vec::new()).await;
        let attributes = BTreeMap::from([("plan".to_owned(), "gold".to_owned())]);
        let state = visitor
            .start_conversation_with_attributes("Hello, is anybody there?", attributes)
            .await;
        assert_eq!(state.phase(), ConversationPhase::Waiting);
        assert!(!state.attributes.contains_key("plan"), "a visitor must not see the attributes");

        let second_agent_id = welcome.participant.expect("Welcome names no participant").id;
        let conversation_id = state.conversation_id;
        Self { server, visitor, first_agent, second_agent, second_agent_id, conversation_id }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn whole_conversation_over_json_websocket() {
    run_whole_conversation(Transport::WebSocketJson).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn whole_conversation_over_protobuf_websocket() {
    run_whole_conversation(Transport::WebSocketProtobuf).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn whole_conversation_over_grpc() {
    run_whole_conversation(Transport::Grpc).await;
}

async fn run_whole_conversation(transport: Transport) {
    let mut fixture = WholeConversationFixture::start(transport).await;
    decline_and_accept_offer(&mut fixture).await;
    exchange_messages_and_notes(&mut fixture).await;
    transfer_to_queue(&mut fixture).await;
    transfer_to_agent(&mut fixture).await;
    resolve_and_rate(&mut fixture).await;
    reopen_and_check_history(&mut fixture).await;
}

async fn decline_and_accept_offer(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    let waiting = wait_for_queue_position(&mut fixture.visitor, &id, 1).await;
    assert!(!waiting.has_agents_online);

    assert_eq!(
        fixture.first_agent.set_status(AgentStatus::Online).await.status(),
        AgentStatus::Online
    );
    let offer = fixture.first_agent.wait_for_offer(&id).await;
    assert_eq!(offer.preview, "Hello, is anybody there?");
    assert!(offer.expires_at.is_some() && offer.waiting_since.is_some());

    fixture.second_agent.set_status(AgentStatus::Online).await;
    let decline = DeclineOffer {
        conversation_id: id.clone(),
        offer_id: offer.offer_id.clone(),
        reason: "lunch".into(),
    };
    fixture.first_agent.request_or_panic(decline).await;
    let select = pick_frame!(Frame::OfferRemoved(end) if end.conversation_id == id => end.clone());
    let closed = fixture.first_agent.wait_for_push("the end of the offer", select).await;
    assert_eq!((closed.offer_id, closed.outcome), (offer.offer_id, OfferOutcome::Declined.into()));

    let state = fixture.second_agent.wait_for_offer_and_accept(&id).await;
    assert_eq!(state.phase(), ConversationPhase::Assigned);
    assert_eq!(state.attributes["plan"], "gold");
    fixture.second_agent.wait_for_message("Hello, is anybody there?").await;
    fixture.visitor.wait_for_event_type("assigned").await;
}

async fn exchange_messages_and_notes(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    let hint = pick_frame!(Frame::Typing(push) if push.conversation_id == id && push.typing => ());
    let typing = Typing { conversation_id: id.clone(), typing: true, text: String::new() };
    fixture.visitor.send_request(Request::Typing(typing.clone())).await;
    fixture.second_agent.wait_for_push("the visitor's typing", hint).await;
    fixture.second_agent.send_request(Request::Typing(typing)).await;
    fixture.visitor.wait_for_push("the agent's typing", hint).await;

    let sent = fixture.second_agent.send_message(&id, "Yes: how can I help?").await;
    fixture.visitor.wait_for_message("Yes: how can I help?").await;
    fixture.visitor.request_or_panic(MarkRead { conversation_id: id.clone(), seq: sent.seq }).await;
    let read_seq = pick_frame!(Frame::ReadReceipt(read) if read.conversation_id == id => read.seq);
    assert_eq!(fixture.second_agent.wait_for_push("the read mark", read_seq).await, sent.seq);

    let note = new_note(&id, "A regular, be nice.");
    let first = fixture.second_agent.request_or_panic(note.clone()).await;
    let again = fixture.second_agent.request_or_panic(note).await;
    assert!(!first.duplicate && again.duplicate && first.seq == again.seq);
    fixture.second_agent.wait_for_event_type("note").await;

    let tags = vec!["urgent".to_owned(), "billing".to_owned()];
    fixture
        .second_agent
        .request_or_panic(SetTags { conversation_id: id.clone(), tags, seen_seq: 0 })
        .await;
    let Body::TagsChanged(changed) = fixture.second_agent.wait_for_event_type("tags_changed").await
    else {
        unreachable!()
    };
    assert_eq!(changed.tags, ["billing", "urgent"], "tags must be sorted");

    // If the visitor had received the note or the tags, the visitor's `EventChecker` would panic
    // here.
    fixture.second_agent.send_message(&id, "Let me look.").await;
    fixture.visitor.wait_for_message("Let me look.").await;
}

async fn transfer_to_queue(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    fixture.second_agent.set_status(AgentStatus::Away).await;
    send_transfer(&mut fixture.second_agent, &id, Target::Queue("sales".into()), "wants to buy")
        .await;
    wait_until_queued(&mut fixture.visitor, QueuedReason::Transferred).await;
    let offer = fixture.first_agent.wait_for_offer(&id).await;
    assert_eq!((offer.queue.as_str(), offer.transfer_note.as_str()), ("sales", "wants to buy"));
    let state = fixture.first_agent.accept_offer(&offer).await;
    assert_eq!(state.tags, ["billing", "urgent"]);
    fixture.first_agent.wait_for_event_type("note").await;
    fixture.first_agent.send_message(&id, "Hello from sales.").await;
    fixture.visitor.wait_for_message("Hello from sales.").await;
}

async fn transfer_to_agent(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    fixture.second_agent.set_status(AgentStatus::Online).await;
    let team = fixture.first_agent.request_or_panic(ListTeam::default()).await;
    assert_eq!(team.agents.len(), 2);
    assert!(team.queues.contains(&"general".to_owned()));

    send_transfer(
        &mut fixture.first_agent,
        &id,
        Target::AgentId(fixture.second_agent_id.clone()),
        "yours again",
    )
    .await;
    let offer = fixture.second_agent.wait_for_offer(&id).await;
    assert_eq!(offer.transfer_note, "yours again");

    fixture.second_agent.accept_offer(&offer).await;
    fixture.second_agent.send_message(&id, "Me again.").await;
    fixture.visitor.wait_for_message("Me again.").await;
}

async fn send_transfer(agent: &mut TestConnection, id: &str, target: Target, note: &str) {
    let conversation_id = id.to_owned();
    let target = Some(target);
    let note = note.to_owned();
    let request = TransferConversation { conversation_id, target, note, warm: false };
    agent.request_or_panic(request).await;
}

async fn resolve_and_rate(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    fixture.second_agent.resolve_conversation(&id).await;
    fixture.second_agent.resolve_conversation(&id).await;
    fixture.visitor.wait_for_event_type("resolved").await;
    let new_rating = |score| RateConversation {
        conversation_id: id.clone(),
        score,
        comment: "very kind".into(),
    };
    fixture.visitor.request_or_panic(new_rating(5)).await;
    assert!(fixture.visitor.request_reply(Request::Rate(new_rating(6))).await.is_err());
    // The wrap-up time uses the agent's slot for a while.
    assert!(fixture.second_agent.set_status(AgentStatus::Online).await.used_slots >= 1);
    wait_for_agent_load(&mut fixture.second_agent, 0).await;
}

async fn reopen_and_check_history(fixture: &mut WholeConversationFixture) {
    let id = fixture.conversation_id.clone();
    fixture.first_agent.set_status(AgentStatus::Away).await;
    let reopen = ReopenConversation { conversation_id: id.clone() };
    fixture.visitor.request_or_panic(reopen).await;
    fixture.second_agent.wait_for_offer_and_accept(&id).await;
    fixture.second_agent.send_message(&id, "Welcome back.").await;
    fixture.visitor.wait_for_message("Welcome back.").await;

    let staff_history = fixture.second_agent.read_history(&id).await;
    let seqs: Vec<u32> = staff_history.iter().flat_map(|p| &p.event).map(|e| e.seq).collect();
    assert_eq!(seqs, (1..=seqs.len() as u32).collect::<Vec<_>>());
    assert!(staff_history.iter().any(|p| matches!(
        p.event.as_ref().and_then(|e| e.body.as_ref()),
        Some(Body::Rated(rated)) if rated.score == 5
    )));
    let expected_texts = [
        "Hello, is anybody there?",
        "Yes: how can I help?",
        "Let me look.",
        "Hello from sales.",
        "Me again.",
        "Welcome back.",
    ];
    assert_eq!(message_texts(&fixture.visitor.read_history(&id).await), expected_texts);
    assert_eq!(message_texts(&staff_history), expected_texts);
    assert!(fixture.server.terminate().success(), "the server must stop without an error");
}
