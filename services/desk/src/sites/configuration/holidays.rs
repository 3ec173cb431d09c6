//! Finds the holidays in an iCalendar file. The library reads the file and expands its repetitions.
//! This module only decides which events cover whole days, and must never close a day for a meeting.

use calcard::common::PartialDateTime;
use calcard::common::timezone::Tz;
use calcard::icalendar::dates::{CalendarEvent, TimeOrDelta};
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarParameterName,
    ICalendarParameterValue, ICalendarProperty, ICalendarStatus, ICalendarValue,
};
use calcard::{Entry, Parser};
use chrono::{
    DateTime, Datelike as _, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, Timelike as _,
};
use frontdesk_conversation::opening_hours::MAX_HOLIDAYS;
use frontdesk_core::problem;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::text_file::read_text;
use std::collections::{BTreeMap, BTreeSet};

const MAX_FILE_BYTES: usize = 2 * 1024 * 1024;
/// A yearly event has no end, and a calendar has room for `MAX_HOLIDAYS` dates.
const YEARS_AHEAD: u32 = 5;
/// A rule that never matches is only given up after a long search.
const MAX_REPEATING_EVENTS: usize = 500;
/// For one event. A weekly one reaches it after 38 years.
const MAX_REPETITIONS: usize = 2_000;

type Occurrence = CalendarEvent<DateTime<Tz>, TimeOrDelta<DateTime<Tz>, TimeDelta>>;

#[derive(Clone, Copy, strum::Display)]
#[strum(serialize_all = "snake_case")]
enum RejectionCause {
    PartOfDay,
    Observance,
    TooManyDays,
    InvalidDate,
}

impl RejectionCause {
    fn reason(self) -> &'static str {
        match self {
            Self::PartOfDay => "covers only a part of a day: add the date with its hours by hand",
            Self::Observance => "is marked as an observance: add the date by hand if you close",
            Self::TooManyDays => "covers too many days: change the hours of the week instead",
            Self::InvalidDate => {
                "has a date or a repetition that cannot be read: add its dates by hand"
            }
        }
    }
}

/// The days that can become holidays, in the time zone of the opening hours.
struct HolidayPeriod {
    zone: Tz,
    today: NaiveDate,
    last_day: NaiveDate,
}

pub(super) fn read_holidays(
    content: &[u8],
    zone: &str,
    now: Timestamp,
) -> Result<v1::PreviewHolidaysResponse, ApiError> {
    if content.len() > MAX_FILE_BYTES {
        return Err(ApiError::field_problem("content", &problem::long_text(MAX_FILE_BYTES)));
    }
    let text = read_text(content).map_err(|error| file_error(&error.to_string()))?;
    let period = HolidayPeriod::from_today(zone, now)
        .ok_or_else(|| ApiError::field_problem("zone", &problem::unknown_time_zone(zone)))?;

    let mut dates_by_title: BTreeMap<String, BTreeSet<NaiveDate>> = BTreeMap::new();
    let mut rejected = Vec::new();
    for (line, mut event) in split_into_events(&text)? {
        match period.list_closed_days(&mut event) {
            Ok(days) => {
                for (title, date) in days {
                    dates_by_title.entry(title).or_default().insert(date);
                }
            }
            Err(cause) => rejected.push(describe_rejection(&event, cause, line)),
        }
    }

    let mut holidays = Vec::new();
    for (title, dates) in dates_by_title {
        let dates = dates.iter().map(NaiveDate::to_string).collect();
        holidays.push(v1::CalendarHoliday { title, dates });
    }
    holidays.sort_by(|a, b| a.dates.cmp(&b.dates));
    Ok(v1::PreviewHolidaysResponse { holidays, rejected })
}

fn file_error(reason: &str) -> ApiError {
    ApiError::invalid_field("content", reason)
}

/// Gives each event a calendar of its own, together with its changed repetitions. The library would
/// apply such a change to every event of that day. Each comes with its first line in the file.
fn split_into_events(text: &str) -> Result<Vec<(u32, ICalendar)>, ApiError> {
    if !text.trim_end().to_ascii_uppercase().ends_with("END:VCALENDAR") {
        return Err(file_error(
            "is no complete iCalendar file, because its last line is not END:VCALENDAR: export the \
             calendar again as .ics, and unpack it if it comes as .zip",
        ));
    }

    let mut events = Vec::new();
    let is_start = |line: &str| line.trim_end().eq_ignore_ascii_case("BEGIN:VEVENT");
    let mut first_lines = text.lines().zip(1_u32..).filter(|(line, _)| is_start(line));
    let mut parser = Parser::new(text);
    loop {
        let calendar = match parser.entry() {
            Entry::ICalendar(calendar) => calendar,
            Entry::Eof => break,
            _ => continue,
        };
        let mut by_uid: BTreeMap<String, (u32, ICalendar)> = BTreeMap::new();
        let zones = calendar.build_tz_resolver();
        for (index, component) in calendar.components.iter().enumerate() {
            if component.component_type != ICalendarComponentType::VEvent {
                continue;
            }
            let mut component = component.clone();
            // A changed repetition has a higher number than its event, which the library does not expect.
            component.entries.retain(|entry| entry.name != ICalendarProperty::Sequence);
            // Outlook's own names for zones are explained only by the whole calendar.
            for parameter in component.entries.iter_mut().flat_map(|entry| &mut entry.params) {
                if parameter.name == ICalendarParameterName::Tzid
                    && let Some(zone) =
                        parameter.value.as_text().and_then(|name| zones.resolve(name))
                    && let Some(name) = zone.name()
                {
                    parameter.value = ICalendarParameterValue::Text(name.into_owned());
                }
            }
            // Some generators give all events one UID, so only the parts of a series are joined.
            let uid = match component.uid() {
                Some(uid) if component.is_recurrent_or_override() => format!("series {uid}"),
                _ => index.to_string(),
            };
            let line = first_lines.next().map_or(0, |(_, number)| number);
            let (_, event) = by_uid.entry(uid).or_insert((line, ICalendar::default()));
            event.components.push(component);
        }
        events.extend(by_uid.into_values());
    }

    events.sort_by_key(|(line, _)| *line);

    let components = events.iter().flat_map(|(_, event)| &event.components);
    if components.filter(|it| it.has_property(&ICalendarProperty::Rrule)).count()
        > MAX_REPEATING_EVENTS
    {
        return Err(file_error(&format!(
            "has more than {MAX_REPEATING_EVENTS} repeating events: export only the holidays"
        )));
    }
    Ok(events)
}

impl HolidayPeriod {
    fn from_today(zone: &str, now: Timestamp) -> Option<Self> {
        let zone: Tz = zone.parse().ok()?;
        let now = DateTime::from_timestamp_millis(i64::try_from(now.as_millis()).ok()?)?;
        let today = now.with_timezone(&zone).date_naive();
        let last_day = today.checked_add_months(chrono::Months::new(12 * YEARS_AHEAD))?;
        Some(Self { zone, today, last_day })
    }

    /// Each day with its title. An event that lies outside the period has none, whatever its kind.
    fn list_closed_days(
        &self,
        event: &mut ICalendar,
    ) -> Result<Vec<(String, NaiveDate)>, RejectionCause> {
        for component in &mut event.components {
            check_dates_are_readable(component)?;
            self.end_repetitions(component);
        }
        let expanded = event.expand_dates(Tz::Floating, MAX_REPETITIONS);
        if !expanded.errors.is_empty() {
            return Err(RejectionCause::InvalidDate);
        }
        if expanded.events.len() >= MAX_REPETITIONS {
            return Err(RejectionCause::TooManyDays);
        }

        let mut days = Vec::new();
        for occurrence in &expanded.events {
            let Some(component) = event.component_by_id(occurrence.comp_id) else { continue };
            let [start, end] =
                self.find_local_times(occurrence, component).ok_or(RejectionCause::InvalidDate)?;
            if component.status() == Some(&ICalendarStatus::Cancelled)
                || start.date() > self.last_day
                || (start.date() < self.today && end <= self.today.into())
            {
                continue;
            }

            // Google's calendars of holidays also list days such as Halloween.
            if read_property(component, &ICalendarProperty::Description).starts_with("Observance") {
                return Err(RejectionCause::Observance);
            }
            let [first, after_last] =
                as_whole_days([start, end]).ok_or(RejectionCause::PartOfDay)?;
            let title = read_property(component, &ICalendarProperty::Summary);
            for day in first.max(self.today).iter_days().take_while(|day| *day < after_last) {
                if days.len() == MAX_HOLIDAYS {
                    return Err(RejectionCause::TooManyDays);
                }
                days.push((title.to_owned(), day));
            }
        }
        Ok(days)
    }

    /// Lets a repetition end with the period. The library compares its end with local times, so an
    /// end in UTC becomes local too.
    fn end_repetitions(&self, component: &mut ICalendarComponent) {
        let Some(start) = component.property(&ICalendarProperty::Dtstart) else { return };
        let zone = start.tz_id().and_then(|name| name.parse().ok()).unwrap_or(self.zone);
        let start = start.values.first().and_then(ICalendarValue::as_partial_date_time);
        let Some(start) = start.and_then(PartialDateTime::to_date_time) else { return };

        let rule = component.property_mut(&ICalendarProperty::Rrule);
        let Some(ICalendarValue::RecurrenceRule(rule)) = rule.and_then(|it| it.values.first_mut())
        else {
            return;
        };
        let mut last_day = self.last_day;
        if let Some(until) = rule.until.as_ref().and_then(|it| it.to_date_time_with_tz(zone)) {
            let local = until.with_timezone(&zone).naive_local();
            // A series that was cut at a later start ends a second before that start.
            let is_before_start = local.time() < start.date_time.time();
            last_day = last_day.min((local - TimeDelta::days(is_before_start.into())).date());
        }
        let last_day = last_day.max(start.date_time.date());
        rule.until = Some(PartialDateTime {
            year: u16::try_from(last_day.year()).ok(),
            month: u8::try_from(last_day.month()).ok(),
            day: u8::try_from(last_day.day()).ok(),
            hour: Some(23),
            minute: Some(59),
            second: Some(59),
            ..PartialDateTime::default()
        });
    }

    /// The start and the end by the event's own clock, or else by that of the opening hours.
    fn find_local_times(
        &self,
        occurrence: &Occurrence,
        component: &ICalendarComponent,
    ) -> Option<[NaiveDateTime; 2]> {
        let start = occurrence.start.naive_local();
        let end = match occurrence.end {
            TimeOrDelta::Time(end) => end.naive_local(),
            TimeOrDelta::Delta(length) => start.checked_add_signed(length)?,
        };
        if end < start {
            return None;
        }
        if as_whole_days([start, end]).is_some() {
            return Some([start, end]);
        }

        // The library forgets that the start of a repeating event was in UTC.
        let written = component.property(&ICalendarProperty::Dtstart)?.values.first()?;
        let written_zone = written.as_partial_date_time()?.to_date_time()?.tz();
        let zone = written_zone.unwrap_or(occurrence.start.timezone());
        if zone.is_floating() {
            return Some([start, end]);
        }
        let to_local = |time: NaiveDateTime| {
            Some(time.and_local_timezone(zone).earliest()?.with_timezone(&self.zone).naive_local())
        };
        Some([to_local(start)?, to_local(end)?])
    }
}

/// The library passes over an end or a repetition that it cannot read, and repeats a lunar holiday by
/// the Gregorian calendar. Either would close on other days than the file says.
fn check_dates_are_readable(component: &ICalendarComponent) -> Result<(), RejectionCause> {
    for entry in &component.entries {
        let is_readable = match (&entry.name, entry.values.first()) {
            (ICalendarProperty::Rrule, Some(ICalendarValue::RecurrenceRule(rule))) => {
                rule.rscale.is_none()
            }
            (ICalendarProperty::Rrule, _) => false,
            (ICalendarProperty::Dtend | ICalendarProperty::Exdate, _) => {
                entry.values.iter().all(|value| {
                    value.as_partial_date_time().and_then(PartialDateTime::to_date_time).is_some()
                })
            }
            _ => true,
        };
        if !is_readable {
            return Err(RejectionCause::InvalidDate);
        }
    }
    Ok(())
}

/// The first day and the day after the last one, if the times lie at midnight.
fn as_whole_days([start, end]: [NaiveDateTime; 2]) -> Option<[NaiveDate; 2]> {
    if start.time() != NaiveTime::MIN {
        return None;
    }
    // Some calendars end a day at 23:59, and some give a single day its own date as the end.
    if (end.hour(), end.minute()) == (23, 59) || end == start {
        return Some([start.date(), end.date().succ_opt()?]);
    }
    if end.time() == NaiveTime::MIN { Some([start.date(), end.date()]) } else { None }
}

fn read_property<'c>(component: &'c ICalendarComponent, name: &ICalendarProperty) -> &'c str {
    let value = component.property(name).and_then(|entry| entry.values.first());
    value.and_then(ICalendarValue::as_text).unwrap_or_default().trim()
}

fn describe_rejection(event: &ICalendar, cause: RejectionCause, line: u32) -> v1::RejectedHoliday {
    let first = event.components.first();
    let title = first.map_or("", |it| read_property(it, &ICalendarProperty::Summary));
    v1::RejectedHoliday {
        title: title.to_owned(),
        cause: cause.to_string(),
        reason: cause.reason().to_owned(),
        line,
    }
}
