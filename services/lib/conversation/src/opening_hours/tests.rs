//! Compares opening hours with local time, minute by minute, through every kind of clock change.

use super::OpeningState::{Closed, Open};
use super::*;
use frontdesk_core::time::{Millis, Timestamp};
use jiff::civil::DateTime;
use proptest::prelude::*;

const MINUTE_MILLIS: u64 = 60_000;

fn local_timestamp(zone: &str, local: &str) -> Timestamp {
    let local: DateTime = local.parse().unwrap();
    let moment = local.to_zoned_datetime(TIME_ZONES.get(zone).unwrap()).unwrap().timestamp();
    Timestamp::from_millis(moment.as_millisecond().unsigned_abs())
}

fn state_at(hours: &OpeningHours, local: &str) -> OpeningState {
    hours.opening_state(local_timestamp(hours.time_zone_name(), local))
}

fn office_hours(zone: &str) -> OpeningHours {
    let mut hours = OpeningHours::new(zone).unwrap();
    hours.set_weekday_shifts("mon-fri", &["09:00-12:30", "13:30-18:00"]).unwrap();
    hours.set_weekday_shifts("sat", &["10:00-14:00"]).unwrap();
    hours.set_holiday_shifts("2026-12-24", &["09:00-12:00"]).unwrap();
    hours.set_holiday_shifts("2026-12-25", &[] as &[&str]).unwrap();
    hours
}

#[test]
fn closed_office_reports_next_opening() {
    let zone = "Europe/Berlin";
    let hours = office_hours("Europe/Berlin");
    let assert_closed_until = |local: &str, until: &str| {
        let until = Some(local_timestamp(zone, until));
        assert_eq!(state_at(&hours, local), Closed { until }, "{local}");
    };
    assert_closed_until("2026-11-23T12:30", "2026-11-23T13:30");
    assert_closed_until("2026-11-28T14:00", "2026-11-30T09:00");
    assert_closed_until("2026-12-24T12:00", "2026-12-26T10:00");
    let until = Some(local_timestamp(zone, "2026-11-23T12:30"));
    assert_eq!(state_at(&hours, "2026-11-23T09:00"), Open { until });
}

#[test]
fn shifts_join_across_midnight() {
    let mut hours = OpeningHours::new("UTC").unwrap();
    hours.set_weekday_shifts("mon", &["20:00-24:00"]).unwrap();
    hours.set_weekday_shifts("tue", &["00:00-04:00"]).unwrap();
    let until = Some(local_timestamp("UTC", "2026-11-24T04:00"));
    assert_eq!(state_at(&hours, "2026-11-23T21:00"), Open { until });
    let mut always = OpeningHours::new("America/New_York").unwrap();
    always.set_weekday_shifts("mon-sun", &["00:00-24:00"]).unwrap();
    assert_eq!(state_at(&always, "2026-11-23T21:00"), Open { until: None });
    let never = OpeningHours::new("UTC").unwrap();
    assert!(never.is_always_closed());
    assert_eq!(state_at(&never, "2026-11-23T21:00"), Closed { until: None });
}

#[test]
fn last_shift_of_calendar_ends() {
    let mut hours = OpeningHours::new("UTC").unwrap();
    hours.set_holiday_shifts("2026-11-23", &["09:00-17:00"]).unwrap();
    let until = Some(local_timestamp("UTC", "2026-11-23T17:00"));
    assert_eq!(state_at(&hours, "2026-11-23T10:00"), Open { until });
}

#[test]
fn skipped_local_time_starts_at_clock_change() {
    let mut hours = OpeningHours::new("Europe/Berlin").unwrap();
    hours.set_weekday_shifts("sun", &["02:30-04:00"]).unwrap();
    let night = local_timestamp("Europe/Berlin", "2026-03-29T00:00");
    let opens = local_timestamp("Europe/Berlin", "2026-03-29T03:00");
    assert_eq!(hours.opening_state(night), Closed { until: Some(opens) });
    let day = local_timestamp("Europe/Berlin", "2026-03-30T00:00");
    assert_eq!(hours.open_time_between(night, day), Millis::from_mins(60));
}

#[test]
fn hours_are_read_as_people_write_them() {
    let read = |days: &str, shift: &str| {
        let mut hours = OpeningHours::new("UTC").unwrap();
        hours.set_weekday_shifts(days, &[shift]).map(|()| hours)
    };
    let clean = read("mon-fri", "09:00-17:00").unwrap();

    for days in ["Mon-Fri", "MON – FRI", "Monday to Friday", "mon, Tues, wed-fri", "Mon.–Fri."]
    {
        for shift in [
            "9:00-17:00",
            "09:00 – 17:00",
            "9.00—17.00",
            "9am-5 PM",
            "9：00～17：00",
            "09:00:00-17:00:00",
        ] {
            assert_eq!(read(days, shift).as_ref(), Ok(&clean), "{days} {shift}");
        }
    }
    assert_eq!(read("sat", "12pm-12am"), read("sat", "12:00-24:00"));
}

#[test]
fn invalid_hours_are_rejected() {
    let mut hours = OpeningHours::new("UTC").unwrap();
    let mut rejected =
        |days: &str, shifts: &[&str]| hours.set_weekday_shifts(days, shifts).unwrap_err();
    assert_eq!(rejected("mo", &["09:00-10:00"]), problem::unknown_weekday("mo"));

    for bad in
        ["9-17", "09:00", "25:00-26:00", "09:60-10:00", "24:00-24:00", "1:00-5pm", "+9:00-10:00"]
    {
        assert_eq!(rejected("mon", &[bad]), problem::invalid_shift(bad));
    }
    for bad in ["22:00-06:00", "09:00-09:00"] {
        assert_eq!(rejected("mon", &[bad]), problem::shift_ends_too_early(bad));
    }
    let overlap = rejected("mon", &["12:00-14:00", "09:00-12:01"]);
    assert_eq!(overlap.to_string(), "the shifts 09:00-12:01 and 12:00-14:00 overlap");
    assert_eq!(
        rejected("mon", &["09:00-10:00"; 13]),
        problem::too_many_shifts(super::shift::MAX_SHIFTS)
    );

    hours.set_weekday_shifts("fri-mon", &["09:00-10:00"]).unwrap();
    let again = hours.set_weekday_shifts("sun", &["11:00-12:00"]).unwrap_err();
    assert_eq!(again, problem::listed_twice("sun"));
    let none: &[&str] = &[];
    assert!(hours.set_holiday_shifts("2026-02-30", none).is_err());

    hours.set_holiday_shifts("2026-02-28", none).unwrap();
    assert_eq!(
        hours.set_holiday_shifts("2026-02-28", none),
        Err(problem::listed_twice("2026-02-28"))
    );
    assert_eq!(
        OpeningHours::new("Mars/Olympus").unwrap_err(),
        problem::unknown_time_zone("Mars/Olympus")
    );
}

/// Time zones with moments near their clock changes, of every known kind.
fn any_clock_change() -> impl Strategy<Value = (&'static str, &'static str)> {
    prop_oneof![
        Just(("Europe/Berlin", "2026-03-29T00:00")),
        Just(("Europe/Berlin", "2026-10-25T00:00")),
        Just(("America/St_Johns", "2011-11-06T00:00")),
        Just(("America/Sao_Paulo", "2018-11-04T00:00")),
        Just(("Australia/Lord_Howe", "2026-04-05T00:00")),
        Just(("Pacific/Apia", "2011-12-29T00:00")),
        Just(("Asia/Kolkata", "2026-06-01T00:00")),
    ]
}

fn any_day_shifts() -> impl Strategy<Value = Vec<String>> {
    proptest::collection::btree_set(0_u16..=96, 0..6).prop_map(|marks| {
        let marks: Vec<u16> = marks.into_iter().map(|quarter| quarter * 15).collect();
        let pairs = marks.as_chunks::<2>().0.iter();
        pairs
            .map(|pair| OpeningShift { from_minute: pair[0], to_minute: pair[1] }.to_string())
            .collect()
    })
}

fn hours_of_week(zone: &str, days: &[Vec<String>]) -> OpeningHours {
    let mut hours = OpeningHours::new(zone).unwrap();
    for (day, shifts) in ["mon", "tue", "wed", "thu", "fri", "sat", "sun"].iter().zip(days) {
        hours.set_weekday_shifts(day, shifts).unwrap();
    }
    hours
}

/// Whether the local time is within a shift. `None` for a time that clocks show twice.
fn is_open_by_wall_clock(hours: &OpeningHours, moment: Timestamp) -> Option<bool> {
    let utc_moment = jiff::Timestamp::from_millisecond(moment.as_millis() as i64).unwrap();
    let local = hours.time_zone.to_datetime(utc_moment);
    if hours.time_zone.to_ambiguous_timestamp(local).is_ambiguous() {
        return None;
    }
    let minute = i16::from(local.hour()) * 60 + i16::from(local.minute());
    let minute = minute.unsigned_abs();
    Some(
        hours
            .shifts_on_date(local.date())
            .iter()
            .any(|s| s.from_minute <= minute && minute < s.to_minute),
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn opening_hours_follow_wall_clock(
        (zone, begin) in any_clock_change(),
        days in proptest::collection::vec(any_day_shifts(), 7),
    ) {
        let hours = hours_of_week(zone, &days);
        let begin = local_timestamp(zone, begin);
        let mut open_minutes = 0;
        for minute in 0..3 * 1_440 {
            let now = begin + Millis::from_mins(minute);
            let is_open = hours.is_open(now);
            open_minutes += u64::from(is_open);
            if let Some(expected) = is_open_by_wall_clock(&hours, now) {
                prop_assert_eq!(is_open, expected, "minute {}", minute);
            }
        }
        let end = begin + Millis::from_mins(3 * 1_440);
        prop_assert_eq!(hours.open_time_between(begin, end), Millis::new(open_minutes * MINUTE_MILLIS));
    }

    #[test]
    fn opening_state_lasts_until_reported_time(
        (zone, begin) in any_clock_change(),
        days in proptest::collection::vec(any_day_shifts(), 7),
        minute in 0_u64..4_320,
    ) {
        let hours = hours_of_week(zone, &days);
        let now = local_timestamp(zone, begin) + Millis::from_mins(minute);
        let (is_open, until) = match hours.opening_state(now) {
            Open { until } => (true, until),
            Closed { until } => (false, until),
        };
        prop_assert_eq!(hours.is_open(now), is_open);
        if let Some(until) = until {
            let span = hours.open_time_between(now, until);
            prop_assert_eq!(span, if is_open { until.since(now) } else { Millis::ZERO });
            prop_assert_eq!(hours.is_open(until), !is_open);
        }
    }

    #[test]
    fn opening_hours_survive_serialisation(days in proptest::collection::vec(any_day_shifts(), 7)) {
        let mut hours = hours_of_week("Asia/Kolkata", &days);
        hours.set_holiday_shifts("2026-01-26", &days[0]).unwrap();
        let text = serde_json::to_string(&hours).unwrap();
        prop_assert_eq!(serde_json::from_str::<OpeningHours>(&text).unwrap(), hours);
    }
}
