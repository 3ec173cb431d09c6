//! Tests activities, and the events that other roles record: transcripts, pages and copies.

use super::*;
use crate::channels::email::transcript::decide_transcript_request;
use crate::customers::visited_pages::clean_visited_pages;

#[test]
fn transcript_requests_are_checked_repeatable_and_limited() {
    let mut conversation = conversation_with_ann();
    let mut requests = Vec::new();
    let mut request = |email: &str| {
        let summary = conversation.summary();
        let decided = decide_transcript_request(&summary, &requests, UserRole::Visitor, email)?;
        if let Some(command) = decided {
            let applied = conversation.try_command(&Origin::System, &command, 120)?;
            requests.extend(applied.events);
        }
        Ok(requests.len())
    };
    assert!(request("").is_err() && request("a@b.example\nBcc: c@d.example").is_err());

    for count in 1..=5 {
        let address = format!("a{count}@b.example");
        assert_eq!([request(&address), request(&address)], [Ok(count); 2]);
    }
    assert_rejected!(request("z@b.example"), InvalidState);
}

#[test]
fn visitor_cannot_email_words_that_no_person_has_seen() {
    let summary = new_conversation().0.summary();
    let request = |role| decide_transcript_request(&summary, &[], role, "a@b.example");
    assert_rejected!(request(UserRole::Visitor), InvalidState);
    assert!(matches!(request(UserRole::Supervisor), Ok(Some(_))));
}

fn report_of_pages(is_on: bool, pages: &[&str]) -> Option<Box<VisitedPages>> {
    let mut site = crate::sites::configuration::SiteConfig::default();
    site.widget.show_visited_pages = is_on;
    let pages: Vec<String> = pages.iter().map(|page| (*page).to_owned()).collect();
    clean_visited_pages(&site, Uuid::nil(), &pages)
}

#[test]
fn visited_pages_are_optional_few_and_without_secrets() {
    let pages = ["https://ada:secret@a.example/b c?key=secret#secret", "javascript:x", "http://d"];
    assert_eq!(report_of_pages(false, &pages), None);
    let urls = |pages: &[&str]| report_of_pages(true, pages).unwrap().urls;
    assert_eq!(urls(&pages), ["https://a.example/b%20c", "http://d/"]);
    assert_eq!(urls(&["http://a", "http://b"].repeat(50)).len(), 20);
}

#[test]
fn pages_are_recorded_while_live_and_up_to_a_limit() {
    let view = Command::RecordPages(report_of_pages(true, &["http://a"]).unwrap());
    let record = |chat: &mut Conversation| {
        chat.try_command(&Origin::System, &view, 130).unwrap().events.len()
    };
    let mut live = conversation_with_ann();
    let mut resolved = conversation_with_ann();
    assert_eq!((0..110).map(|_| record(&mut live)).sum::<usize>(), 100);
    assert!(!live.summary().may_concern_email());
    resolved.try_command(&visitor_origin(), &Command::RESOLVE, 120).unwrap();
    assert_eq!(record(&mut resolved), 0);
}

/// The journal refuses an append that has an id twice.
#[test]
fn first_message_cannot_take_the_id_of_the_pages() {
    let visited_pages = report_of_pages(true, &["http://a"]);
    let first_message =
        visited_pages.as_ref().map(|pages| (pages.client_msg_id.clone(), "Hi".into()));
    let start =
        Command::Start(Box::new(StartRequest { visited_pages, first_message, ..start_request() }));
    assert!(try_start(&visitor_origin(), &start, 100).is_err());
}
