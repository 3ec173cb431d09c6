//! One request of each kind.

use super::{new_message, new_uuid};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::transfer_conversation::Target;
use frontdesk_proto::v1::{
    AcceptOffer, AddNote, AgentStatus, CloseConversation, Cursor, DeclineOffer, ForceRelease,
    GetHistory, Hello, InviteAgent, JoinConversation, LeaveConversation, ListConversations,
    ListMacros, ListTeam, ListTickets, MailTranscript, MarkRead, ParkConversation, Pong,
    ProvideContact, RateConversation, RefreshToken, ReopenConversation, RunMacro, SendWhisper,
    SetFields, SetPriority, SetStatus, SetTags, StartConversation, Subscribe, TakeOver, TicketView,
    TransferConversation, Typing, Unsubscribe, WakeConversation, WakesOn, WatchBoard,
};

/// `id` is the conversation for requests that need one.
pub(crate) fn sample_requests(id: &str, colleague_id: &str) -> Vec<Request> {
    [
        sample_connection_requests(),
        sample_visitor_requests(id),
        sample_participant_requests(id),
        sample_agent_requests(id, colleague_id),
        sample_supervisor_requests(id),
    ]
    .concat()
}

fn sample_connection_requests() -> Vec<Request> {
    vec![
        Request::Hello(Hello::default()),
        Request::RefreshToken(RefreshToken::default()),
        Request::Pong(Pong {}),
    ]
}

fn sample_visitor_requests(id: &str) -> Vec<Request> {
    let conversation_id = id.to_owned();
    vec![
        Request::Start(StartConversation {
            conversation_id: conversation_id.clone(),
            ..StartConversation::default()
        }),
        Request::Rate(RateConversation {
            conversation_id: conversation_id.clone(),
            score: 1,
            comment: String::new(),
        }),
        Request::ProvideContact(ProvideContact {
            conversation_id: conversation_id.clone(),
            email: "somebody@example.com".into(),
            ..ProvideContact::default()
        }),
        Request::Reopen(ReopenConversation { conversation_id }),
    ]
}

fn sample_participant_requests(id: &str) -> Vec<Request> {
    let conversation_id = id.to_owned();
    vec![
        Request::Send(new_message(id, "hello")),
        Request::Typing(Typing {
            conversation_id: conversation_id.clone(),
            typing: true,
            text: String::new(),
        }),
        Request::MarkRead(MarkRead { conversation_id: conversation_id.clone(), seq: 1 }),
        Request::MailTranscript(MailTranscript {
            conversation_id: conversation_id.clone(),
            email: "somebody@example.com".into(),
        }),
        Request::Subscribe(Subscribe {
            cursor: Some(Cursor {
                conversation_id: conversation_id.clone(),
                seq: 0,
                event_at: None,
            }),
        }),
        Request::Unsubscribe(Unsubscribe { conversation_id: conversation_id.clone() }),
        Request::GetHistory(GetHistory {
            conversation_id: conversation_id.clone(),
            ..GetHistory::default()
        }),
        Request::ListConversations(ListConversations::default()),
        Request::Close(CloseConversation { conversation_id }),
    ]
}

fn sample_agent_requests(id: &str, colleague_id: &str) -> Vec<Request> {
    let conversation_id = id.to_owned();
    vec![
        Request::SetStatus(SetStatus { status: AgentStatus::Online.into(), reason: String::new() }),
        Request::AcceptOffer(AcceptOffer {
            conversation_id: conversation_id.clone(),
            offer_id: new_uuid(),
        }),
        Request::DeclineOffer(DeclineOffer {
            conversation_id: conversation_id.clone(),
            offer_id: new_uuid(),
            reason: String::new(),
        }),
        Request::AddNote(AddNote {
            conversation_id: conversation_id.clone(),
            client_msg_id: new_uuid(),
            text: "psst".into(),
            ..AddNote::default()
        }),
        Request::SetTags(SetTags {
            conversation_id: conversation_id.clone(),
            tags: vec!["billing".into()],
        }),
        Request::Park(ParkConversation {
            conversation_id: conversation_id.clone(),
            wakes_on: WakesOn::Reply.into(),
            ..ParkConversation::default()
        }),
        Request::Wake(WakeConversation { conversation_id: conversation_id.clone() }),
        Request::SetFields(SetFields {
            conversation_id: conversation_id.clone(),
            values: [("order".to_owned(), String::new())].into(),
        }),
        Request::ListTickets(ListTickets { view: TicketView::Parked.into(), ..Default::default() }),
        Request::ListTeam(ListTeam {}),
        Request::ListMacros(ListMacros { conversation_id: conversation_id.clone() }),
        Request::RunMacro(RunMacro {
            conversation_id: conversation_id.clone(),
            client_msg_id: new_uuid(),
            name: "refund".into(),
        }),
        Request::Invite(InviteAgent {
            conversation_id: conversation_id.clone(),
            agent_id: colleague_id.to_owned(),
            note: String::new(),
        }),
        Request::Join(JoinConversation { conversation_id: conversation_id.clone() }),
        Request::Leave(LeaveConversation {
            conversation_id: conversation_id.clone(),
            agent_id: String::new(),
        }),
        Request::Transfer(TransferConversation {
            conversation_id,
            target: Some(Target::Queue("sales".into())),
            note: String::new(),
            warm: false,
        }),
    ]
}

fn sample_supervisor_requests(id: &str) -> Vec<Request> {
    let conversation_id = id.to_owned();
    vec![
        Request::Whisper(SendWhisper {
            conversation_id: conversation_id.clone(),
            client_msg_id: new_uuid(),
            text: "psst".into(),
        }),
        Request::SetPriority(SetPriority {
            conversation_id: conversation_id.clone(),
            extra_priority_minutes: 0,
        }),
        Request::TakeOver(TakeOver { conversation_id: conversation_id.clone() }),
        Request::ForceRelease(ForceRelease { conversation_id, ..ForceRelease::default() }),
        Request::WatchBoard(WatchBoard { enabled: true }),
    ]
}
