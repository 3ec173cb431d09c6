//! Tests that retention erases in time, and deletes the rows afterwards.

use super::*;
use frontdesk_conversation::access::SystemRight;
use frontdesk_desk_core::conversations::inbox::InboxRow;
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;

#[tokio::test]
async fn retention_erases_old_conversations_and_files_once() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    let set_day = |day: u64| sessions.clock.set(at_day(day));
    set_day(1);
    let [resolved, open] = [(); 2].map(|()| sessions.start_conversation(visitor, ""));
    sessions.resolve_conversation(resolved, visitor);
    let resolved_chat_file = fixture.upload_file(resolved).await;
    let open_chat_file = fixture.upload_file(open).await;
    set_day(1_000);
    fixture.check_retention().await.unwrap();
    assert_eq!(fixture.count_erasures(resolved), 0, "without a retention everything is kept");

    fixture.configure_retention("{ resolved: 10d, attachments: 10d }").await;
    set_day(10);
    fixture.check_retention().await.unwrap();
    assert_eq!(fixture.count_erasures(resolved), 0, "the retention time is not over yet");
    assert!(fixture.has_file(resolved_chat_file).await && fixture.has_file(open_chat_file).await);
    for day in [12, 13] {
        set_day(day);
        fixture.check_retention().await.unwrap();
        assert_eq!((fixture.count_erasures(resolved), fixture.count_erasures(open)), (1, 0));
        assert_eq!(
            (fixture.has_file(resolved_chat_file).await, fixture.has_file(open_chat_file).await),
            (false, false)
        );
    }
}

#[tokio::test]
async fn event_of_an_import_does_not_postpone_retention() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    fixture.configure_retention("{ resolved: 10d }").await;
    sessions.clock.set(at_day(20));
    let id = sessions.start_conversation(visitor, "");
    sessions.resolve_conversation(id, visitor);
    // A late rating stands for the activity that marks an import.
    sessions.clock.set(at_day(30));
    sessions.rate_conversation(id, visitor);
    fixture.check_retention().await.unwrap();
    assert_eq!(fixture.count_erasures(id), 1);
}

#[tokio::test]
async fn event_of_a_delayed_rule_does_not_postpone_retention() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    let rules = "rules: [{ name: later, on: resolved, after: 7d, do: [{ tag: old }] }]";
    fixture.configure_retention(&format!("{{ resolved: 10d }}\n{rules}")).await;
    sessions.clock.set(at_day(20));
    let id = sessions.start_conversation(visitor, "");
    sessions.resolve_conversation(id, visitor);
    // The fake has no rules, so a rating stands for the rule's event.
    sessions.clock.set(at_day(27));
    sessions.rate_conversation(id, visitor);

    for (day, erasures) in [(29, 0), (30, 1), (40, 1)] {
        sessions.clock.set(at_day(day));
        fixture.check_retention().await.unwrap();
        assert_eq!(fixture.count_erasures(id), erasures, "day {day}");
    }
}

#[tokio::test]
async fn failed_retention_is_repeated_and_blocks_no_other_data() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    sessions.clock.set(at_day(1));
    let chats = [(); 3].map(|()| sessions.start_conversation(visitor, ""));
    let mut files = Vec::new();
    for chat in chats {
        files.push(fixture.upload_file(chat).await);
    }

    let [first, second, _open] = chats;
    sessions.resolve_conversation(first, visitor);
    sessions.resolve_conversation(second, visitor);
    fixture.configure_retention("{ resolved: 10d, attachments: 10d }").await;
    sessions.clock.set(at_day(12));

    for locked_file in [Some(files[0]), None] {
        *fixture.files.locked_file.lock().unwrap() = locked_file;
        let result = fixture.check_retention().await;
        assert_eq!(result.is_err(), locked_file.is_some());
        assert_eq!(fixture.count_erasures(first), 1);
        assert_eq!(fixture.has_file(files[0]).await, locked_file.is_some());
        assert_eq!(fixture.count_erasures(second), 1);
        assert!(!fixture.has_file(files[1]).await && !fixture.has_file(files[2]).await);

        fixture.service.resume_pending_erasures().await.unwrap();
        let health = fixture.desk.store.list_health_entries(&demo_site_id()).await.unwrap();
        assert_eq!(health.iter().any(|entry| entry.failures > 0), locked_file.is_some());
    }
}

#[tokio::test]
async fn retention_skips_failing_conversations_and_resumes_them() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    sessions.clock.set(at_day(1));
    let chats = [(); 13].map(|()| sessions.start_conversation(visitor, "ada@shop.example"));
    chats.iter().for_each(|chat| sessions.resolve_conversation(*chat, visitor));
    sessions.role.damaged_conversations.lock().extend(&chats[..12]);
    fixture.configure_retention("{ resolved: 10d }").await;
    sessions.clock.set(at_day(12));
    let has_content = |chat| format!("{:?}", sessions.role.events(chat)).contains("ada@");

    fixture.check_retention().await.unwrap();
    assert!(has_content(chats[0]) && !has_content(chats[12]));
    assert_eq!(sessions.role.pending_erasures.lock().len(), 12);
    sessions.role.damaged_conversations.lock().retain(|chat| *chat == chats[0]);
    fixture.service.resume_pending_erasures().await.unwrap();
    assert_eq!(chats.into_iter().filter(|chat| has_content(*chat)).collect::<Vec<_>>(), [chats[0]]);
    assert_eq!(sessions.role.pending_erasures.lock().len(), 1);
}

#[tokio::test]
async fn retention_that_is_behind_shows_in_health_until_it_catches_up() {
    let fixture = VisitorDataFixture::new().await;
    let sessions = &fixture.sessions;
    let visitor = new_visitor_id();
    sessions.clock.set(at_day(1));
    let chats = [(); 7].map(|()| sessions.start_conversation(visitor, ""));
    chats.iter().for_each(|chat| sessions.resolve_conversation(*chat, visitor));
    fixture.configure_retention("{ resolved: 10d }").await;
    sessions.clock.set(at_day(12));
    let is_broken = async || {
        let health = fixture.desk.store.list_health_entries(&demo_site_id()).await.unwrap();
        health.iter().any(|entry| entry.failures > 0)
    };

    fixture.service.erase_expired_data(Instant::now()).await.unwrap();
    assert!(is_broken().await);

    fixture.check_retention().await.unwrap();
    assert!(!is_broken().await);
    assert_eq!(chats.map(|chat| fixture.count_erasures(chat)), [1; 7]);
}

#[tokio::test]
async fn erased_conversation_is_deleted_after_a_week_and_stays_away() {
    let fixture = VisitorDataFixture::new().await;
    let VisitorDataFixture { sessions, desk, .. } = &fixture;
    let visitor = new_visitor_id();
    let store_row = async |summary| {
        let now = sessions.clock.now();
        let rows = [InboxRow::of_summary(&summary, now)];
        desk.store.write_inbox_rows(&demo_site_id(), &rows, now).await.unwrap();
    };
    sessions.clock.set(at_day(1));
    let id = sessions.start_conversation(visitor, "");
    let outdated = sessions.role.summary(id);
    sessions.resolve_conversation(id, visitor);
    fixture.configure_retention("{ resolved: 10d }").await;
    sessions.clock.set(at_day(12));
    fixture.check_retention().await.unwrap();
    store_row(sessions.role.summary(id)).await;

    for (day, exists) in [(18, true), (20, false)] {
        sessions.clock.set(at_day(day));
        fixture.check_retention().await.unwrap();
        store_row(outdated.clone()).await;

        let rows = desk.store.fetch_one(sql!("SELECT count(*) FROM inbox"), Row::read::<u32>).await;
        assert_eq!(rows, Ok(u32::from(exists)));
        assert_eq!(
            sessions
                .role
                .read_conversation_summary(id, SystemRight::Maintenance.into())
                .await
                .is_ok(),
            exists
        );
    }
}
