//! Checks values that people type. Each error says what is wrong and names the limit.

use crate::access::passwords::Password;
use crate::shared::error::DeskError;
use frontdesk_core::ids::QueueId;
use frontdesk_core::principal::UserRole;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::{problem, size_limits};
use frontdesk_desk_core::sites::configuration::{SiteConfig, agents};
use frontdesk_desk_rpc::people::{MAX_PASSWORD_BYTES, WEAK_PASSWORD_PROBLEM};
use frontdesk_presence_core::limits::MAX_CAPACITY;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn_blocking;

const MIN_PASSWORD_BYTES: usize = 10;
/// The time of a rating grows faster than the square of this length.
const MAX_RATED_PASSWORD_CHARS: usize = 32;
const MAX_FILE_NAME_BYTES: usize = 200;

fn invalid_value_error<T>(reason: impl Into<String>) -> Result<T, DeskError> {
    Err(DeskError::Invalid(reason.into()))
}

pub(crate) fn normalize_email(typed: &str) -> Result<String, DeskError> {
    Ok(agents::normalize_email(typed)?)
}

pub(crate) fn normalize_name(typed: &str) -> Result<String, DeskError> {
    Ok(agents::normalize_name(typed)?)
}

pub(crate) fn check_agent_capacity(slots: u32) -> Result<u32, DeskError> {
    if (1..=MAX_CAPACITY).contains(&slots) {
        Ok(slots)
    } else {
        Err(DeskError::InvalidValue(problem::out_of_range("capacity", slots, 1, MAX_CAPACITY)))
    }
}

pub(crate) fn check_account_role(account_role: UserRole) -> Result<(), DeskError> {
    if account_role == UserRole::Visitor {
        invalid_value_error("a visitor cannot have an account")
    } else {
        Ok(())
    }
}

pub(crate) fn check_queues_exist(
    queue_ids: &[QueueId],
    site: &SiteConfig,
) -> Result<(), DeskError> {
    match queue_ids.iter().find(|id| site.queues.iter().all(|queue| queue.id != **id)) {
        Some(unknown) => invalid_value_error(format!("site {} has no queue {unknown}", site.id)),
        None => Ok(()),
    }
}

/// Checks a password that a person has chosen. zxcvbn must estimate 100 million guesses for it.
pub(crate) async fn check_new_password(typed: &str, email: &str) -> Result<Password, DeskError> {
    if !(MIN_PASSWORD_BYTES..=MAX_PASSWORD_BYTES).contains(&typed.len()) {
        return invalid_value_error(format!(
            "the password must have {MIN_PASSWORD_BYTES} to {MAX_PASSWORD_BYTES} bytes"
        ));
    }

    let email = normalize_email(email)?;
    let contains_email = typed.to_lowercase().contains(&email);
    let start = Shortened::to_chars(typed, MAX_RATED_PASSWORD_CHARS).sample().to_owned();
    let rating = spawn_blocking(move || {
        let words = email.split('@').chain(email.split(['@', '.'])).chain(["frontdesk"]);
        zxcvbn::zxcvbn(&start, &words.collect::<Vec<_>>()).score()
    });
    let score = rating.await?;
    if contains_email || score < zxcvbn::Score::Three {
        return invalid_value_error(WEAK_PASSWORD_PROBLEM);
    }
    Ok(Password::from_typed_text(typed))
}

pub(crate) fn check_file_name(name: &str) -> Result<(), DeskError> {
    if name.is_empty() || name.len() > MAX_FILE_NAME_BYTES {
        return invalid_value_error(format!(
            "the file name must have 1 to {MAX_FILE_NAME_BYTES} bytes"
        ));
    }
    if name.chars().any(|c| c.is_control() || c == '/' || c == '\\') {
        return invalid_value_error("the file name contains a path or control characters");
    }
    Ok(())
}

pub(crate) fn check_filter_text(field: &'static str, text: String) -> Result<String, ApiError> {
    size_limits::SEARCH_FILTER.check_text(field, &text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emails_are_trimmed_and_lowercased() {
        assert_eq!(normalize_email(" Ana@Shop.Example ").unwrap(), "ana@shop.example");
        for bad in ["", "ana", "@host", "ana@", "a b@c", "a@b@c", &"a".repeat(260)] {
            assert!(normalize_email(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn invalid_names_and_capacities_are_rejected() {
        assert_eq!(normalize_name(" Zoë ").unwrap(), "Zoë");
        for bad in ["", "  ", "a\u{7}b", &"ä".repeat(81)] {
            assert!(normalize_name(bad).is_err(), "{bad:?}");
        }
        assert!(check_agent_capacity(1).is_ok() && check_agent_capacity(100).is_ok());
        assert!(check_agent_capacity(0).is_err() && check_agent_capacity(101).is_err());
    }

    #[test]
    fn file_names_with_paths_are_rejected() {
        assert!(check_file_name("Rechnung März.pdf").is_ok());
        for bad in ["", "../a", "a\\b", "a\0", &"a".repeat(201)] {
            assert!(check_file_name(bad).is_err(), "{bad:?}");
        }
    }
}
