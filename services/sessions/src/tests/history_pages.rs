//! Tests of reading pages of events, and of the right to read them.

use crate::first_records::FIRST_RECORDS_LIFETIME;
use crate::testing::*;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner as _, EventPageQuery, Sessions as _,
};
use frontdesk_core::ids::Seq;
use frontdesk_rpc::ApiError;

#[tokio::test(start_paused = true)]
async fn each_reader_gets_events_without_gaps() {
    let (fixture, id, visitor) = SessionsFixture::with_chat().await;
    fixture.submit_command(id, &test_agent(7), note_command("n1")).await.unwrap();
    fixture.submit_command(id, &visitor, message_command("m1")).await.unwrap();

    // Started, queued, offered (internal), assigned, note (internal), message.
    for (principal, seqs) in [(visitor, vec![1, 2, 4, 6]), (test_agent(7), vec![1, 2, 3, 4, 5, 6])]
    {
        let page =
            fixture.sessions.read_event_page(history_query(id, Some(principal))).await.unwrap();
        let mut cursor = Seq::ZERO;
        for event in &page.events {
            assert_eq!(event.previous_seq, cursor);
            cursor = event.seq;
        }
        assert_eq!(page.events.iter().map(|e| e.seq.get()).collect::<Vec<_>>(), seqs);
        assert!(!page.has_more);
    }
}

#[tokio::test(start_paused = true)]
async fn history_pages_work_in_both_directions() {
    let (fixture, id, _) = SessionsFixture::with_chat().await;
    let page = |after, backwards| {
        let query = EventPageQuery {
            exclusive_start: Seq::new(after),
            limit: 2,
            backwards,
            ..history_query(id, None)
        };
        async { fixture.sessions.read_event_page(query).await.unwrap() }
    };
    let seqs = |page: frontdesk_conversation_rpc::api::sessions::EventPage| {
        (page.events.iter().map(|e| e.seq.get()).collect::<Vec<_>>(), page.has_more)
    };
    assert_eq!(seqs(page(0, false).await), (vec![1, 2], true));
    assert_eq!(seqs(page(2, false).await), (vec![3, 4], false));
    assert_eq!(seqs(page(0, true).await), (vec![3, 4], true));
    assert_eq!(seqs(page(3, true).await), (vec![1, 2], false));
}

#[tokio::test(start_paused = true)]
async fn only_a_new_conversation_is_readable_without_the_journal() {
    let (fixture, id, _) = SessionsFixture::with_chat().await;
    fixture.journal.lock_state().reads_to_fail = 1;
    assert!(fixture.sessions.read_event_page(history_query(id, None)).await.is_ok());
    assert_eq!(fixture.journal.lock_state().load_count, 0);
    tokio::time::sleep(FIRST_RECORDS_LIFETIME * 2).await;
    let page = fixture.sessions.read_event_page(history_query(id, None)).await;
    assert!(matches!(page, Err(ApiError::Unavailable { .. })));
    assert!(fixture.sessions.read_event_page(history_query(id, None)).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn unrelated_users_get_not_found() {
    let (fixture, id, _) = SessionsFixture::with_chat().await;
    for principal in [test_visitor(2), test_agent(8)] {
        let page =
            fixture.sessions.read_event_page(history_query(id, Some(principal.clone()))).await;
        assert!(matches!(page, Err(ApiError::NotFound(_))));
        let summary = fixture.sessions.read_conversation_summary(id, (&principal).into()).await;
        assert!(matches!(summary, Err(ApiError::NotFound(_))));
    }
}
