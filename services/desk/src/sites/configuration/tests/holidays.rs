//! Tests holidays from calendar files in the forms that Google, Outlook and Apple export.

use crate::sites::configuration::holidays::read_holidays;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use std::collections::BTreeSet;

/// 2027-01-05 12:00 UTC.
const NOW: Timestamp = Timestamp::from_millis(1_799_150_400_000);

const OUTLOOK_ZONE: &str = "BEGIN:VTIMEZONE\nTZID:W. Europe Standard Time\nBEGIN:STANDARD
DTSTART:16011028T030000\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10\nTZOFFSETFROM:+0200
TZOFFSETTO:+0100\nEND:STANDARD\nEND:VTIMEZONE\n";

fn calendar(events: &[&str]) -> String {
    let events = events.iter().map(|lines| format!("BEGIN:VEVENT\n{lines}\nEND:VEVENT\n"));
    let text = format!(
        "BEGIN:VCALENDAR\nVERSION:2.0\n{OUTLOOK_ZONE}{}END:VCALENDAR\n",
        String::from_iter(events)
    );
    text.replace('\n', "\r\n")
}

fn read(events: &[&str]) -> v1::PreviewHolidaysResponse {
    read_holidays(calendar(events).as_bytes(), "Europe/Berlin", NOW).unwrap()
}

#[track_caller]
fn assert_dates(events: &[&str], expected: &str) {
    let found = read(events);
    let dates = BTreeSet::from_iter(found.holidays.into_iter().flat_map(|holiday| holiday.dates));
    assert_eq!(Vec::from_iter(dates).join(" "), expected, "{events:?}");
    assert_eq!(found.rejected, [], "{events:?}");
}

#[test]
fn whole_days_are_found_in_every_form() {
    let zone = "TZID=\"W. Europe Standard Time\"";
    for event in [
        "DTSTART;VALUE=DATE:20271224\nDTEND;VALUE=DATE:20271226",
        "DTSTART:20271224\nDURATION:P2D",
        &format!("DTSTART;{zone}:20271224T000000\nDTEND;{zone}:20271226T000000"),
        "DTSTART;TZID=America/New_York:20271224T000000\nDTEND;TZID=America/New_York:20271226T000000",
        "DTSTART:20271223T230000Z\nDTEND:20271225T230000Z",
        "DTSTART:20271224T000000\nDTEND:20271225T235959",
        "DTSTART;VALUE=DATE:20271224\nRDATE;VALUE=DATE:20271225",
        "DTSTART;VALUE=DATE:20271224\nRRULE:FREQ=DAILY;COUNT=2",
        "DTSTART;VALUE=DATE:2027\n 1224\nDTEND;VALUE=DATE:20271226\nBEGIN:VALARM\nTRIGGER:-P1D\nEND:VALARM",
    ] {
        assert_dates(&[event], "2027-12-24 2027-12-25");
    }
    assert_dates(
        &["DTSTART;VALUE=DATE:20270101\nDTEND;VALUE=DATE:20270107"],
        "2027-01-05 2027-01-06",
    );
    // The clocks change on this day.
    assert_dates(&["DTSTART:20270327T230000Z\nDTEND:20270328T220000Z"], "2027-03-28");
}

#[test]
fn repetitions_follow_their_rules_and_exceptions() {
    let thanksgiving = "UID:t\nDTSTART;VALUE=DATE:19761125\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH";
    let all = "2027-11-25 2028-11-23 2029-11-22 2030-11-28 2031-11-27";
    assert_dates(&[thanksgiving], all);
    assert_dates(
        &["DTSTART;VALUE=DATE:20261126\nRRULE:FREQ=YEARLY;BYDAY=TH;BYMONTH=11;BYSETPOS=4"],
        all,
    );

    let with_gap = format!("{thanksgiving}\nEXDATE;VALUE=DATE:20281123,20291122");
    let moved = "UID:t\nSEQUENCE:2\nRECURRENCE-ID;VALUE=DATE:20301128\nDTSTART;VALUE=DATE:20301129";
    let cancelled =
        "UID:t\nRECURRENCE-ID;VALUE=DATE:20311127\nDTSTART;VALUE=DATE:20311127\nSTATUS:CANCELLED";
    assert_dates(&[&with_gap, moved, cancelled], "2027-11-25 2030-11-29");

    let zone = "TZID=W. Europe Standard Time";
    let christmas = format!("DTSTART;{zone}:20261225T000000\nDTEND;{zone}:20261226T000000");
    let until = format!(
        "{christmas}\nRRULE:FREQ=YEARLY;UNTIL=20291224T230000Z\nEXDATE;{zone}:20281225T000000"
    );
    assert_dates(&[&until], "2027-12-25 2029-12-25");
}

#[test]
fn other_events_close_no_day() {
    let found = read(&[
        "SUMMARY:Party\nDTSTART:20271217T120000Z\nDTEND:20271217T170000Z",
        "SUMMARY:Halloween\nDTSTART;VALUE=DATE:20271031\nDESCRIPTION:Observance\\nTo hide them",
        "SUMMARY:Daily\nDTSTART;VALUE=DATE:20270101\nRRULE:FREQ=DAILY",
        "SUMMARY:Slip\nDTSTART;VALUE=DATE:20270230",
        "SUMMARY:Cancelled\nDTSTART;VALUE=DATE:20270301\nSTATUS:CANCELLED",
        "SUMMARY:Past\nDTSTART:20200101T120000Z",
        "SUMMARY:Tag der Arbeit\\, Büro\n  zu\nDTSTART;VALUE=DATE:20270501",
    ]);

    let causes = Vec::from_iter(found.rejected.iter().map(|it| (it.line, it.cause.as_str())));
    assert_eq!(
        causes,
        [(12, "part_of_day"), (17, "observance"), (22, "too_many_days"), (27, "invalid_date")]
    );
    let [holiday] = &found.holidays[..] else { panic!("{found:?}") };
    assert_eq!(holiday.title, "Tag der Arbeit, Büro zu");
}

#[test]
fn event_that_is_only_partly_understood_is_rejected() {
    for line in ["RRULE:RSCALE=CHINESE;FREQ=YEARLY", "RRULE:FREQ=SOMETIMES", "DTEND:20270299"] {
        let found = read(&[&format!("DTSTART;VALUE=DATE:20270206\n{line}")]);

        assert_eq!((found.holidays.len(), found.rejected.len()), (0, 1), "{line}");
    }
}

#[test]
fn incomplete_file_is_rejected() {
    let whole = calendar(&["DTSTART;VALUE=DATE:20270501"]);
    for text in ["", "date,name\n2027-05-01,May", &whole[..whole.len() - 20]] {
        assert!(read_holidays(text.as_bytes(), "UTC", NOW).is_err(), "{text}");
    }
}
