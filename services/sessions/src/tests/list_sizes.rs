//! Tests that large attributes do not make answers and notifications grow without a limit.

use crate::testing::{SessionsFixture, conversation_id, start_command, test_visitor};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Command, StartRequest};
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationPageStart, Sessions as _,
};
use frontdesk_core::time::Timestamp;

/// With the largest attributes, so many conversations take more than `MAX_LIST_BYTES`.
const CONVERSATION_COUNT: usize = 100;
const FIRST_PAGE: ConversationPageStart =
    ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };

async fn start_conversations_with_largest_attributes() -> SessionsFixture {
    let fixture = SessionsFixture::start().await;
    let Command::Start(plain) = start_command() else { unreachable!("it is a start") };
    let attributes = (0..8).map(|n| (n.to_string().into(), "\u{1}".repeat(1_023).into())).collect();
    let start = Command::Start(Box::new(StartRequest { attributes, ..*plain }));
    for n in 0..CONVERSATION_COUNT as u128 {
        fixture.submit_command(conversation_id(n), &test_visitor(n), start.clone()).await.unwrap();
    }
    fixture
}

#[tokio::test(start_paused = true)]
async fn lists_of_open_conversations_have_no_attributes() {
    let sessions = start_conversations_with_largest_attributes().await.sessions;
    let page = sessions
        .list_changed_conversation_summaries(None, FIRST_PAGE, 500, SystemRight::Maintenance)
        .await
        .unwrap();
    let site = test_visitor(0).site;
    let filter = ConversationFilter::AllOfSite;
    let waiting = sessions
        .list_conversation_summaries(site, filter, 500, SystemRight::Maintenance)
        .await
        .unwrap();
    for list in [page.summaries, waiting] {
        assert_eq!(list.len(), CONVERSATION_COUNT);
        assert!(list.iter().all(|summary| summary.attributes.is_empty()));
    }
}

#[tokio::test(start_paused = true)]
async fn pages_with_attributes_end_by_bytes() {
    let sessions = start_conversations_with_largest_attributes().await.sessions;
    let site = test_visitor(0).site;
    let page = sessions.list_changed_conversation_summaries(
        Some(site.clone()),
        FIRST_PAGE,
        500,
        SystemRight::Maintenance,
    );
    let page = page.await.unwrap();
    assert!(page.summaries.len() < CONVERSATION_COUNT);
    assert_eq!(page.next_page.unwrap().after_id, page.summaries.last().map(|last| last.id));
    let page = sessions.list_statistics_records(&site, FIRST_PAGE, 500, false).await.unwrap();
    assert!(page.records.len() < CONVERSATION_COUNT);
    assert_eq!(page.next_page.unwrap().after_id, page.records.last().map(|last| last.conversation));
}

#[tokio::test(start_paused = true)]
async fn skipped_chat_advances_the_page_and_appears_after_its_end() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    let list = || fixture.sessions.list_statistics_records(&visitor.site, FIRST_PAGE, 1, true);
    let page = list().await.unwrap();
    assert_eq!((page.records.len(), page.next_page.unwrap().after_id), (0, Some(id)));
    fixture.submit_command(id, &visitor, Command::RESOLVE).await.unwrap();
    assert_eq!(list().await.unwrap().records.len(), 1);
}
