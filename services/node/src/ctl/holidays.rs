//! `frontdesk ctl config holidays`: closes opening hours on the holidays of a calendar file.

use super::ApiClient;
use super::error::CtlError;
use crate::cli::{HolidaysArgs, OutputFormat};
use crate::ctl::printing::confirmation::ask_to_continue;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::terminal::replace_control_characters;
use frontdesk_proto::v1;
use frontdesk_runtime::text_file::read_text_file;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::IsTerminal as _;

/// The dates, each with the title of its first event.
#[derive(Default, Serialize)]
struct HolidayChanges {
    new: BTreeMap<String, String>,
    /// They have hours of their own so far.
    changed: BTreeMap<String, String>,
    unchanged: BTreeMap<String, String>,
    rejected: Vec<v1::RejectedHoliday>,
}

pub(super) async fn import_holidays(
    api: &ApiClient,
    output: OutputFormat,
    args: HolidaysArgs,
) -> Result<(), CtlError> {
    let file = args.file.display().to_string();
    let content = read_text_file(&args.file).map(String::into_bytes);
    let content = content.map_err(|source| CtlError::File { file: file.clone(), source })?;
    let current = api.call(v1::GetConfigurationRequest::default()).await?;
    let mut calendar = select_calendar(&current.json.parse()?, args.calendar.as_deref())?;

    let zone = calendar["zone"].as_str().unwrap_or_default().to_owned();
    let found = api.call(v1::PreviewHolidaysRequest { content, zone }).await?;
    let changes = compare_holidays(found, &calendar["holidays"], &args.skipped_titles)?;
    print_answer(output, &changes, |changes| print_changes(changes, &file))?;
    if args.dry_run || (changes.new.is_empty() && changes.changed.is_empty()) {
        return Ok(());
    }
    // A script may add dates, but must agree to replacing the hours of one.
    if !args.yes && (std::io::stdin().is_terminal() || !changes.changed.is_empty()) {
        ask_to_continue()?;
    }

    for date in changes.new.keys().chain(changes.changed.keys()) {
        calendar["holidays"][date] = json!([]);
    }
    let request = v1::ApplyConfigurationRequest {
        document: json!({ "calendars": [calendar] }).to_string(),
        expected_version: current.version,
        edited: true,
        ..Default::default()
    };
    eprintln!("version {} is in force", api.call(request).await?.version);
    Ok(())
}

fn select_calendar(document: &Value, name: Option<&str>) -> Result<Value, CtlError> {
    let calendars = document["calendars"].as_array().map_or(&[][..], Vec::as_slice);
    let found = match (name, calendars) {
        (_, []) => {
            return Err(CtlError::Usage("the site has no opening hours: set them first".into()));
        }
        (None, [only]) => Some(only),
        _ => calendars.iter().find(|calendar| calendar["name"].as_str() == name),
    };
    found.cloned().ok_or_else(|| {
        let names = Vec::from_iter(calendars.iter().filter_map(|it| it["name"].as_str()));
        CtlError::Usage(format!("add --calendar with one of these names: {}", names.join(", ")))
    })
}

fn compare_holidays(
    found: v1::PreviewHolidaysResponse,
    stored: &Value,
    skipped_titles: &[String],
) -> Result<HolidayChanges, CtlError> {
    // With a typing error here, the desk would close on a working day.
    let is_unknown = |title: &&String| found.holidays.iter().all(|it| it.title != **title);
    if let Some(title) = skipped_titles.iter().find(is_unknown) {
        return Err(CtlError::Usage(format!("--skip: the file has no holiday {title:?}")));
    }

    let mut changes = HolidayChanges { rejected: found.rejected, ..Default::default() };
    for holiday in found.holidays.into_iter().filter(|it| !skipped_titles.contains(&it.title)) {
        for date in holiday.dates {
            let dates = match stored[&date].as_array() {
                None => &mut changes.new,
                Some(shifts) if shifts.is_empty() => &mut changes.unchanged,
                Some(_) => &mut changes.changed,
            };
            dates.entry(date).or_insert_with(|| holiday.title.clone());
        }
    }
    Ok(changes)
}

fn print_changes(changes: &HolidayChanges, file: &str) {
    for (sign, dates) in [('+', &changes.new), ('~', &changes.changed)] {
        for (date, title) in dates {
            println!("{sign} {date} {}", replace_control_characters(title));
        }
    }
    for event in &changes.rejected {
        println!("{file}:{}: {:?} {}", event.line, event.title, event.reason);
    }
    println!(
        "dates in the next five years: {} new, {} changed, {} unchanged; events: {} rejected",
        changes.new.len(),
        changes.changed.len(),
        changes.unchanged.len(),
        changes.rejected.len(),
    );
}
