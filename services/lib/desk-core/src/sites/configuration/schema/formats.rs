//! The checks of single values for which JSON Schema has no keyword. A setting names its check with
//! `#[schemars(transform = Format::…)]`.

use crate::access::identity::page_origins::OriginRule;
use crate::access::identity::sign_in_settings::IdentityPublicKey;
use crate::integrations::webhooks::parse_webhook_url;
use crate::sites::configuration::agents::{normalize_email, normalize_name};
use crate::sites::images::ImageId;
use frontdesk_conversation::automation::rules::{NumberRange, PriorityChange};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::opening_hours::shift::parse_day_shifts;
use frontdesk_conversation::opening_hours::stored_format::StoredOpeningHours;
use frontdesk_conversation::opening_hours::{OpeningHours, parse_weekdays};
use frontdesk_conversation::{ArgumentSchema, is_valid_channel_name};
use frontdesk_core::ids::slug_problem;
use frontdesk_core::language::Language;
use frontdesk_core::problem;
use frontdesk_core::problem::Problem;
use frontdesk_core::setting_schema::text_forms::{MinutesText, PercentText, SnoozeText};
use frontdesk_core::setting_schema::{DurationText, Format};
use frontdesk_presence_core::skills::SkillRequirements;
use jiff::civil::Date;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Keeps a text short after the name is filled in.
const MAX_NAMES_IN_TEXT: usize = 3;

/// Returns the stored form of a text if it may differ, or what is wrong with the value.
pub fn check_value_format(format: Format, value: &Value) -> Result<Option<String>, Problem> {
    let text = value.as_str().unwrap_or_default();
    let checked = match format {
        Format::AccountEmail => return normalize_email(text).map(Some),
        Format::DisplayName => return normalize_name(text).map(Some),
        Format::Color => return check_color(text).map(|()| Some(text.to_ascii_lowercase())),
        Format::Domain => {
            let domain = url::Host::parse(text).map(|host| host.to_string()).ok();
            let domain = domain.filter(|domain| check_characters(domain, ".-").is_ok());
            return Ok(Some(domain.ok_or_else(problem::invalid_domain)?));
        }
        Format::FileExtension => {
            let extension = text.trim().trim_start_matches('*').trim_start_matches('.');
            return check_characters(extension, "").map(|()| Some(extension.to_ascii_lowercase()));
        }
        Format::EmailAddress => {
            let address =
                EmailAddress::parse_unquoted(text.trim()).map_err(|_| problem::invalid_email())?;
            return Ok(Some(address.into()));
        }
        Format::Calendar => {
            let hours = OpeningHours::try_from(read::<StoredOpeningHours>(value)?)?;
            require(!hours.is_always_closed(), problem::never_opens())
        }
        Format::Channel => require(is_valid_channel_name(text), problem::invalid_channel_name()),
        Format::Date => require(text.parse::<Date>().is_ok(), problem::invalid_date()),
        Format::Duration | Format::DurationOrNever => accept(DurationText::parse(text)),
        Format::Id => slug_problem(text).map_or(Ok(()), |why| Err(problem::invalid_slug(why))),
        Format::ImageId => accept(text.parse::<ImageId>().map_err(Problem::without_code)),
        Format::JsonSchema => {
            accept(ArgumentSchema::compile(text).map_err(problem::invalid_json_schema))
        }
        Format::KnownLanguageTag => {
            accept(text.split('-').next().unwrap_or(text).to_lowercase().parse::<Language>())
        }
        Format::Language => accept(text.parse::<Language>()),
        Format::LanguageCode => {
            accept(read::<Language>(value).map_err(|_| problem::unknown_language(text)))
        }
        Format::LanguageTag => require(is_language_tag(text), problem::invalid_language_tag()),
        Format::Line => require(!text.contains(char::is_control), problem::not_one_line()),
        Format::Link => require(text.is_empty() || is_web_address(text), problem::invalid_link()),
        Format::Message => require(
            text.matches("{name}").count() <= MAX_NAMES_IN_TEXT,
            problem::too_many_names(MAX_NAMES_IN_TEXT),
        ),
        Format::Minutes => accept(MinutesText::parse(text)),
        Format::NumberRange => accept(NumberRange::try_from(text.to_owned())),
        Format::Origin => accept(text.parse::<OriginRule>()),
        Format::PageParameter => check_characters(text, "_-.[]"),
        Format::Snooze => accept(SnoozeText::parse(text)),
        Format::Percent => accept(PercentText::parse(text)),
        Format::Priority => accept(PriorityChange::try_from(text.to_owned())),
        Format::PublicKey => accept(IdentityPublicKey::try_from(text.to_owned())),
        Format::Shifts => accept(parse_day_shifts(&read::<Vec<String>>(value)?)),
        Format::SkillSteps => accept(SkillRequirements::new(read(value)?)),
        Format::TimeZone => accept(OpeningHours::new(text)),
        Format::TrimmedLine => require(
            text.trim() == text && !text.contains(char::is_control),
            problem::not_trimmed_line(),
        ),
        Format::WebhookUrl => accept(parse_webhook_url(text)),
        Format::Weekdays => accept(parse_weekdays(text)),
    };
    checked.map(|()| None)
}

fn read<T: DeserializeOwned>(value: &Value) -> Result<T, Problem> {
    T::deserialize(value).map_err(Problem::without_code)
}

fn accept<T>(parsed: Result<T, impl Into<Problem>>) -> Result<(), Problem> {
    parsed.map(drop).map_err(Into::into)
}

fn require(holds: bool, problem: Problem) -> Result<(), Problem> {
    if holds { Ok(()) } else { Err(problem) }
}

fn check_color(text: &str) -> Result<(), Problem> {
    let digits = text.strip_prefix('#').unwrap_or_default();
    let is_color = digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    require(is_color, problem::invalid_color())
}

fn check_characters(text: &str, punctuation: &str) -> Result<(), Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || punctuation.contains(c);
    require(
        (1..=64).contains(&text.len()) && text.chars().all(is_allowed),
        problem::invalid_characters(text, punctuation),
    )
}

fn is_web_address(text: &str) -> bool {
    (text.starts_with("https://") || text.starts_with("http://")) && text.len() <= 500
}

fn is_language_tag(tag: &str) -> bool {
    let mut parts = tag.split('-');
    let is_word = |part: &str| {
        (1..=8).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_alphanumeric())
    };
    let is_language =
        |part: &str| (2..=3).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_alphabetic());
    parts.next().is_some_and(is_language) && parts.all(is_word)
}
