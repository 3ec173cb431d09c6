//! Tests of an import job's decisions.

use super::*;

const NOW: Timestamp = Timestamp::from_millis(1_000_000);

#[test]
fn interrupted_page_counts_once() {
    let mut progress = ImportProgress::of_new_run(NOW);
    progress.begin_page();
    progress.current_tally().imported += 100;
    progress.finish_page(Some("2".into()), NOW);
    progress.begin_page();
    progress.current_tally().imported += 50;

    progress.begin_page();

    assert_eq!(progress.current_tally().imported, 100);
    assert_eq!(progress.cursor.as_deref(), Some("2"));
}

#[test]
fn time_left_follows_the_speed_of_conversations() {
    let tally =
        ImportTally { total: Some(400), imported: 100, spent_millis: 5_000, ..<_>::default() };
    let mut progress = ImportProgress::of_new_run(NOW);
    *progress.current_tally() = tally;
    assert_eq!(progress.estimate_time_left(NOW), None);

    progress.kind = ImportKind::Conversations;
    *progress.current_tally() = tally;
    assert_eq!(progress.estimate_time_left(NOW), Some(Millis::from_secs(15)));
}

#[test]
fn retry_never_comes_before_the_time_that_the_server_asks_for() {
    let hour = Millis::from_mins(60);
    let busy = ImportSourceFailure::Busy { retry_after: Some(hour) };

    assert_eq!(busy.wait_before_retry(ImportHost::Source, 9), Some(hour));
    assert_eq!(busy.wait_before_retry(ImportHost::Other, 0), None);
}

#[test]
fn only_passing_failures_are_retried_and_not_for_ever() {
    let lost = ImportSourceFailure::Unreachable("reset".into());

    assert_eq!(lost.wait_before_retry(ImportHost::Source, 2), Some(Millis::from_secs(4)));
    assert_eq!(lost.wait_before_retry(ImportHost::Source, 7), None);
    assert_eq!(ImportSourceFailure::Status(404).wait_before_retry(ImportHost::Source, 0), None);
}

#[test]
fn only_a_host_that_never_delivered_is_given_up() {
    let mut hosts = ImportFileHosts::default();
    hosts.record_success("https://files.example/1");

    for _ in 0..3 {
        hosts.record_outage("https://files.example/2");
        hosts.record_outage("https://gone.example/2");
    }

    assert!(!hosts.is_gone("https://files.example/3"));
    assert!(hosts.is_gone("https://gone.example/3"));
}
