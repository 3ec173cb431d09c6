//! Tests which messages of rooms go with retention, and with a customer's export and erasure,
//! and who sees a room.

use crate::shared::test_api::TestApi;
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_desk_rpc::desk::Desk as _;
use frontdesk_desk_rpc::desk_api::ForwardedCall;
use frontdesk_desk_rpc::visitor_data::VisitorData as _;
use frontdesk_fakes::test_principal;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::{Clock as _, SystemClock};

async fn ensure_room(api: &TestApi) -> String {
    let room = v1::EnsureRoomRequest { name: "All".into(), ..Default::default() };
    api.call(room).await.unwrap().room_id
}

async fn post(api: &TestApi, text: &str, days_ago: u64) {
    let room_id = ensure_room(api).await;
    let post = v1::PostToRoomRequest { room_id, text: text.into(), ..Default::default() };
    let at = SystemClock.now() - Millis::from_mins(days_ago * 24 * 60);
    api.call_with(post, |call| call.author.at = at).await.unwrap();
}

async fn list_seqs(api: &TestApi) -> Vec<u32> {
    let read = v1::ReadRoomRequest { room_id: ensure_room(api).await, ..Default::default() };
    api.call(read).await.unwrap().messages.iter().map(|message| message.seq).collect()
}

#[tokio::test]
async fn retention_erases_only_old_messages() {
    let api = TestApi::start().await;
    post(&api, "old", 11).await;
    post(&api, "new", 9).await;
    for (text, kept) in [("title: Shop", &[2, 1][..]), ("retention: { resolved: 10d }", &[2])] {
        let change = v1::ApplyConfigurationRequest {
            document: text.into(),
            confirm: true,
            ..Default::default()
        };
        api.call(change).await.unwrap();
        api.visitor_data.erase_all_expired_data().await.unwrap();
        assert_eq!(list_seqs(&api).await, kept);
    }
}

#[tokio::test]
async fn export_and_erasure_find_links_to_both_of_two_merged_customers() {
    let api = TestApi::start().await;
    let create_and_link = async |name: &str| {
        let new = v1::CreateCustomerRequest { name: name.into(), ..Default::default() };
        let id = api.call(new).await.unwrap().customer_id;
        post(&api, &format!("[See](https://desk.example/#/customers/{id})"), 0).await;
        id
    };
    let customer_id = create_and_link("Ada").await;
    let other_customer_id = create_and_link("Ada L.").await;
    create_and_link("Bob").await;

    let merged = api.call(v1::MergeCustomerRequest { customer_id, other_customer_id }).await;
    let customer_id = merged.unwrap().customer_id;
    let site = "demo".parse().unwrap();
    for (include_notes, expected) in [(false, 0), (true, 2)] {
        let customer_id = customer_id.clone();
        let request =
            v1::ExportCustomerRequest { customer_id, include_notes, ..Default::default() };
        let (export, _) = api.visitor_data.begin_customer_export(&site, request).await.unwrap();
        assert_eq!(export.staff_comments.len(), expected);
    }
    api.call(v1::EraseCustomerRequest { customer_id, ..Default::default() }).await.unwrap();
    assert_eq!(list_seqs(&api).await, [3]);
}

#[tokio::test]
async fn each_change_raises_the_revision_for_workspaces() {
    let api = TestApi::start().await;
    let site = "demo".parse().unwrap();
    let read = async || api.desk.read_room_changes(&site, 0).await.unwrap();
    assert_eq!(read().await.revision, 0);

    post(&api, "Hello", 0).await;
    let changes = read().await;
    assert_eq!(changes.revision, 2, "one for the room, and one for the message");
    assert_eq!(changes.team_rooms[0].last_seq, 1);

    let room_id = changes.team_rooms[0].room_id.clone();
    api.call(v1::DeleteRoomMessageRequest { room_id, seq: 1 }).await.unwrap();
    assert_eq!(read().await.team_rooms[0].erasure_count, 1);
}

#[tokio::test]
async fn direct_message_concerns_only_its_two_members() {
    let api = TestApi::start().await;
    let site = "demo".parse().unwrap();
    let accounts = api.desk.list_accounts(&site).await.unwrap();
    let author = accounts[0].id;
    let colleague = accounts[1].id;
    let room = v1::EnsureRoomRequest { colleague_id: colleague.to_string(), ..Default::default() };
    let room_id = api.call_with(room, |call| call.author.id = author).await.unwrap().room_id;

    let post = v1::PostToRoomRequest { room_id, text: "Hello".into(), ..Default::default() };
    api.call_with(post, |call| call.author.id = author).await.unwrap();

    let changes = api.desk.read_room_changes(&site, 1).await.unwrap();
    assert!(changes.team_rooms.is_empty());
    assert_eq!(changes.own_revisions, [(author, 2), (colleague, 2)].into());
    assert!(api.desk.read_room_changes(&site, 2).await.unwrap().own_revisions.is_empty());
}

#[tokio::test]
async fn restricted_agent_sees_only_the_team_rooms_to_which_they_were_added() {
    let api = TestApi::start().await;
    let document = "agents: [{ email: rita@x.example, name: Rita, role: restricted_agent }]".into();
    api.call(v1::ApplyConfigurationRequest { document, ..Default::default() }).await.unwrap();
    post(&api, "Hello", 0).await;
    let room_id = ensure_room(&api).await;
    let members = v1::ListRoomMembersRequest { room_id: room_id.clone() };
    let colleague_id =
        api.call(members.clone()).await.unwrap().restricted_agents[0].colleague_id.clone();
    let as_rita = |call: &mut ForwardedCall| {
        call.author.id = colleague_id.parse().unwrap();
        call.caller = test_principal(UserRole::RestrictedAgent, call.author.id.as_uuid());
    };
    let check_access = async |is_member: bool| {
        let rooms = api.call_with(v1::ListRoomsRequest {}, as_rita).await.unwrap().rooms;
        let read = v1::ReadRoomRequest { room_id: room_id.clone(), ..Default::default() };
        let may_read = api.call_with(read, as_rita).await.is_ok();
        let is_listed = api.call(members.clone()).await.unwrap().restricted_agents[0].is_member;
        assert_eq!([!rooms.is_empty(), may_read, is_listed], [is_member; 3]);
    };

    check_access(false).await;
    for is_member in [true, false] {
        let room_id = room_id.clone();
        let colleague_id = colleague_id.clone();
        api.call(v1::SetRoomMemberRequest { room_id, colleague_id, is_member }).await.unwrap();
        check_access(is_member).await;
    }

    let by_name = v1::EnsureRoomRequest { name: "All".into(), ..Default::default() };
    assert!(matches!(api.call_with(by_name, as_rita).await, Err(ApiError::Forbidden(_))));
}

#[tokio::test]
async fn renamed_room_keeps_its_messages() {
    let api = TestApi::start().await;
    post(&api, "hello", 0).await;
    let room_id = ensure_room(&api).await;
    api.call(v1::EnsureRoomRequest { name: "Sales".into(), ..Default::default() }).await.unwrap();
    let rename = |name: &str| v1::RenameRoomRequest {
        room_id: room_id.clone(),
        name: name.into(),
        ..Default::default()
    };

    assert!(api.call(rename("Sales")).await.is_err());
    api.call(rename("夜班")).await.unwrap();

    let rooms = api.call(v1::ListRoomsRequest {}).await.unwrap().rooms;
    let room = rooms.iter().find(|room| room.room_id == room_id).unwrap();
    assert_eq!((room.name.as_str(), room.last_seq), ("夜班", 1));
}
