//! Tests colleagues who join an agent's conversation: by invitation, by mention or by transfer.

use crate::server::conversations::{wait_for_agent_load, wait_for_agent_state};
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::transfer_conversation::Target;
use frontdesk_proto::v1::{
    AddNote, AgentStatus, ConversationPhase, ErrorCode, Event, InvitationPush, InviteAgent,
    JoinConversation, LeaveConversation, ListConversations, ListTeam, MentionPush, SkillTarget,
    TransferConversation,
};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{
    TestConnection, message_text, message_texts, new_message, new_uuid,
};
use std::time::Duration;
use tokio::time::sleep;

/// Alex has the visitor's conversation. Bea is online without free slots, so that she gets no
/// offers.
struct ConversationGuestFixture {
    server: TestServer,
    visitor: TestConnection,
    agent: TestConnection,
    colleague: TestConnection,
    colleague_id: String,
    conversation_id: String,
}

impl ConversationGuestFixture {
    async fn start(transport: Transport) -> Self {
        let server = ServerOptions::default().with_extra_agents(1).start_server().await;
        let mut visitor = server.connect_visitor(transport).await;
        let mut agent = server.connect_staff(transport, &server.agent_account(0)).await;
        let token = server.sign_in(&server.agent_account(1)).await.token;
        let (mut colleague, welcome) =
            server.connect_and_resume(Transport::Grpc, &token, Vec::new()).await;
        let colleague_id = welcome.participant.expect("Welcome names no participant").id;
        colleague.set_status(AgentStatus::Busy).await;
        agent.set_status(AgentStatus::Online).await;
        let conversation_id = visitor.start_conversation("Hello").await.conversation_id;
        agent.wait_for_offer_and_accept(&conversation_id).await;
        Self { server, visitor, agent, colleague, colleague_id, conversation_id }
    }

    /// Connects as Bea once more.
    async fn reload_page(&self, transport: Transport) -> TestConnection {
        self.server.connect_staff(transport, &self.server.agent_account(1)).await
    }

    fn invite_request(&self) -> InviteAgent {
        InviteAgent {
            conversation_id: self.conversation_id.clone(),
            agent_id: self.colleague_id.clone(),
            note: "You know taxes.".into(),
        }
    }

    fn join_request(&self) -> JoinConversation {
        JoinConversation { conversation_id: self.conversation_id.clone() }
    }

    fn leave_request(&self) -> LeaveConversation {
        LeaveConversation { conversation_id: self.conversation_id.clone(), agent_id: String::new() }
    }

    fn transfer_request(&self, target: Target) -> TransferConversation {
        let conversation_id = self.conversation_id.clone();
        let note = "over to you".into();
        TransferConversation { conversation_id, target: Some(target), note, warm: false }
    }
}

async fn wait_for_invitation(connection: &mut TestConnection) -> InvitationPush {
    connection.wait_for_push("an invitation", pick_frame!(Frame::Invitation(i) => i.clone())).await
}

async fn wait_for_mention(connection: &mut TestConnection) -> MentionPush {
    connection.wait_for_push("a mention", pick_frame!(Frame::Mention(m) => m.clone())).await
}

async fn wait_until_listed(connection: &mut TestConnection, id: &str) {
    loop {
        let list = connection.request_or_panic(ListConversations::default()).await;
        if list.conversations.iter().any(|c| c.conversation_id == id) {
            return;
        }
        sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invited_colleague_joins_speaks_and_leaves() {
    for transport in [Transport::WebSocketJson, Transport::WebSocketProtobuf] {
        let mut fixture = ConversationGuestFixture::start(transport).await;
        let id = fixture.conversation_id.clone();
        let join = fixture.join_request();
        assert_eq!(fixture.colleague.request_rejection(join).await, ErrorCode::NotFound);
        fixture.agent.request_or_panic(fixture.invite_request()).await;
        fixture.agent.request_or_panic(fixture.invite_request()).await;
        let invitation = wait_for_invitation(&mut fixture.colleague).await;
        assert_eq!(
            (invitation.conversation_id.as_str(), invitation.note.as_str()),
            (&*id, "You know taxes.")
        );
        assert_eq!(invitation.preview, "Hello");

        // She reloads the page before she answers. The server must send the request again.
        let repeated_invitation =
            wait_for_invitation(&mut fixture.reload_page(transport).await).await;
        assert_eq!(repeated_invitation, InvitationPush { is_repeat: true, ..invitation });

        let state = fixture.colleague.request_or_panic(fixture.join_request()).await;
        assert_eq!((state.phase(), state.guests.len()), (ConversationPhase::Assigned, 1));
        fixture.visitor.wait_for_event_type("guest_joined").await;
        fixture.colleague.send_message(&id, "I am here too.").await;
        fixture.visitor.wait_for_message("I am here too.").await;
        fixture.agent.wait_for_message("I am here too.").await;
        assert_eq!(
            fixture.colleague.set_status(AgentStatus::Busy).await.used_slots,
            0,
            "a guest must not use a slot"
        );

        // Simulates a reload of her page.
        with_step_timeout(
            "the conversation is in the guest's list",
            wait_until_listed(&mut fixture.colleague, &id),
        )
        .await;

        fixture.colleague.request_or_panic(fixture.leave_request()).await;
        fixture.colleague.request_or_panic(fixture.leave_request()).await;
        fixture.visitor.wait_for_event_type("guest_left").await;
        let late_message = new_message(&id, "One more thing");
        assert_eq!(
            fixture.colleague.request_rejection(late_message).await,
            ErrorCode::PermissionDenied
        );
        fixture.visitor.send_message(&id, "Thanks, both!").await;
        fixture.colleague.wait_for_message("Thanks, both!").await;
        let is_invited_event = |p: &Event| matches!(p.body, Some(Body::AgentInvited(_)));
        let history = fixture.agent.read_history(&id).await;
        assert_eq!(
            history.iter().flat_map(|p| &p.event).filter(|e| is_invited_event(e)).count(),
            1
        );
        assert_eq!(message_texts(&history), ["Hello", "I am here too.", "Thanks, both!"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mentioned_colleague_is_notified_and_may_read() {
    let mut fixture = ConversationGuestFixture::start(Transport::WebSocketProtobuf).await;
    let id = fixture.conversation_id.clone();
    let note = AddNote {
        conversation_id: id.clone(),
        client_msg_id: new_uuid(),
        text: "@Bea is this deductible?".into(),
        mention_agent_ids: vec![fixture.colleague_id.clone()],
        attachment_ids: vec![],
        ..Default::default()
    };
    let reply = fixture.agent.request_or_panic(note.clone()).await;
    assert!(fixture.agent.request_or_panic(note.clone()).await.duplicate);
    let mention = wait_for_mention(&mut fixture.colleague).await;
    assert_eq!((mention.seq, mention.text.as_str()), (reply.seq, "@Bea is this deductible?"));

    let mut reloaded_page = fixture.reload_page(Transport::WebSocketJson).await;
    let repeated_mention = wait_for_mention(&mut reloaded_page).await;
    assert_eq!(repeated_mention, MentionPush { is_repeat: true, ..mention });

    fixture.colleague.subscribe_to_conversation(&id).await;
    fixture.colleague.wait_for_message("Hello").await;
    fixture.colleague.request_or_panic(fixture.join_request()).await;
    // If the visitor had received the note, the visitor's `EventChecker` would panic here.
    fixture.visitor.wait_for_event_type("guest_joined").await;
    let note_to_unknown_agent =
        AddNote { mention_agent_ids: vec![new_uuid()], client_msg_id: new_uuid(), ..note };
    assert_eq!(fixture.agent.request_rejection(note_to_unknown_agent).await, ErrorCode::NotFound);
}

#[tokio::test(flavor = "multi_thread")]
async fn transfer_to_a_skill_reaches_a_skilled_agent() {
    let mut fixture = ConversationGuestFixture::start(Transport::Grpc).await;
    let id = fixture.conversation_id.clone();
    let skill_target =
        |level| Target::Skill(SkillTarget { skills: [("tax".to_owned(), level)].into() });
    let transfer = fixture.transfer_request(skill_target(3));
    assert_eq!(fixture.agent.request_rejection(transfer).await, ErrorCode::FailedPrecondition);

    let configuration = format!(
        "queues:\n  - {{ name: general }}\nagents:\n  - {{ email: {}, name: Bea, capacity: 7, \
         skills: {{ tax: 4 }} }}\n",
        fixture.server.agent_account(1).email
    );
    fixture.server.replace_document(&configuration);
    wait_for_agent_state(&mut fixture.colleague, "the new capacity", |s| s.capacity == 7).await;

    fixture.colleague.set_status(AgentStatus::Online).await;
    let team = fixture.agent.request_or_panic(ListTeam::default()).await;
    assert_eq!(
        team.skills,
        [("tax".to_owned(), 4)].into(),
        "the team list must contain the colleague's skills"
    );
    assert!(
        fixture.colleague.request_or_panic(ListTeam::default()).await.skills.is_empty(),
        "the list must not contain one's own skills"
    );

    let unavailable_level = fixture.transfer_request(skill_target(5));
    assert_eq!(
        fixture.agent.request_rejection(unavailable_level).await,
        ErrorCode::FailedPrecondition
    );

    fixture.agent.request_or_panic(fixture.transfer_request(skill_target(4))).await;
    fixture.colleague.wait_for_offer_and_accept(&id).await;
    fixture.colleague.send_message(&id, "Tax department, hello.").await;
    fixture.visitor.wait_for_message("Tax department, hello.").await;
    let transfer = fixture.agent.wait_for_event_type("transferred").await;
    assert!(matches!(transfer, Body::Transferred(to) if to.to_skills.get("tax") == Some(&4)));
}

#[tokio::test(flavor = "multi_thread")]
async fn dismissed_guest_receives_no_more_events() {
    let mut fixture = ConversationGuestFixture::start(Transport::WebSocketJson).await;
    let id = fixture.conversation_id.clone();
    fixture.agent.request_or_panic(fixture.invite_request()).await;
    fixture.colleague.request_or_panic(fixture.join_request()).await;
    // A guest who is dismissed while still reading the history gets an error instead of the event.
    fixture.colleague.wait_for_event_type("guest_joined").await;
    let agent_id = fixture.colleague_id.clone();
    let dismiss = LeaveConversation { agent_id, ..fixture.leave_request() };
    fixture.agent.request_or_panic(dismiss).await;
    fixture.colleague.wait_for_event_type("guest_left").await;
    fixture.visitor.send_message(&id, "Just between us").await;
    fixture.agent.wait_for_message("Just between us").await;
    let join = fixture.join_request();
    assert_eq!(fixture.colleague.request_rejection(join).await, ErrorCode::NotFound);

    let is_private_message = |frame: &Frame| match frame {
        Frame::Event(push) => push.event.as_ref().and_then(message_text) == Some("Just between us"),
        _ => false,
    };
    assert!(
        !fixture.colleague.unread_frames().any(is_private_message),
        "a dismissed guest received a later message"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn warm_transfer_keeps_both_agents() {
    let mut fixture = ConversationGuestFixture::start(Transport::WebSocketJson).await;
    let id = fixture.conversation_id.clone();
    fixture.colleague.set_status(AgentStatus::Online).await;
    let target = Target::AgentId(fixture.colleague_id.clone());
    let transfer = TransferConversation { warm: true, ..fixture.transfer_request(target) };
    fixture.agent.request_or_panic(transfer.clone()).await;
    fixture.agent.request_or_panic(transfer).await;
    let offer = fixture.colleague.wait_for_offer(&id).await;
    assert_eq!(offer.transfer_note, "over to you");

    let state = fixture.colleague.accept_offer(&offer).await;
    assert_eq!(state.guests.len(), 1, "Alex must stay as a guest");
    fixture.visitor.wait_for_event_type("guest_joined").await;
    fixture.agent.send_message(&id, "This is Bea.").await;
    fixture.colleague.wait_for_message("This is Bea.").await;
    wait_for_agent_load(&mut fixture.agent, 0).await;
    fixture.agent.request_or_panic(fixture.leave_request()).await;
    fixture.visitor.wait_for_event_type("guest_left").await;
    fixture.colleague.send_message(&id, "Now, where were we?").await;
    fixture.visitor.wait_for_message("Now, where were we?").await;
}
