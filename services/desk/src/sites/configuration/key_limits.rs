//! Limits the changes in the document of an API key. A key must never gain a way to read, redirect
//! or erase conversations, so each setting is closed to keys until it is listed here. For the same
//! reason, a person needs a recent sign-in for each change that is closed to keys.

use super::change_lines::field_names;
use super::history::CurrentConfig;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_rpc::ApiError;
use serde_json::Value;

/// Each with everything below it. `describe_closed_account_change` limits `agents` further.
const SETTINGS_OPEN_TO_KEYS: &[&str] = &[
    "agents",
    "assistant",
    "away_after_missed",
    "calendars",
    "default_queue",
    "email.sender_name",
    "email.templates",
    "email.unread_after",
    "fields",
    "languages",
    "outdated_translations",
    "priorities",
    "questions",
    "queues",
    "routes",
    "rules",
    "scorecards",
    "skill_titles",
    "title",
    "weekly_reviews",
    "widget.color",
    "widget.goals",
    "widget.hide_microphone",
    "widget.hide_reply_time",
    "widget.logo",
    "widget.position",
    "widget.team_picture",
    "widget.texts",
    "widget.theme",
];

/// Compares two exported documents. A key may repeat a closed setting with its current value.
pub(super) fn describe_closed_settings(
    before: &str,
    now: &str,
) -> Result<Option<String>, ApiError> {
    let parse =
        |json: &str| json.parse::<Value>().map_err(|error| ApiError::Internal(error.to_string()));
    let closed = find_closed_changes("", &parse(before)?, &parse(now)?);
    Ok((!closed.is_empty()).then(|| format!("change {}", closed.join(", "))))
}

fn find_closed_changes(path: &str, before: &Value, now: &Value) -> Vec<String> {
    if before == now || SETTINGS_OPEN_TO_KEYS.contains(&path) {
        return Vec::new();
    }
    if [before, now].iter().any(|value| !value.is_object() && !value.is_null()) {
        return vec![path.to_owned()];
    }

    let of_field = |name: &String| {
        let path = format!("{path}.{name}");
        find_closed_changes(path.trim_start_matches('.'), &before[name], &now[name])
    };
    field_names([before, now]).into_iter().flat_map(of_field).collect()
}

/// A new bot counts too, because it has a password.
pub(super) fn describe_closed_account_change(
    new: &AgentAccount,
    current: &CurrentConfig,
) -> Option<String> {
    let access = |account: &AgentAccount| (account.role, account.disabled, account.profile.bot);
    let queues_limit_reading = current.site.value.privacy.limit_agents_to_own_queues;
    let change = match current.accounts.iter().find(|old| old.email == new.email) {
        None => "create the account",
        Some(old) if old.disabled && !new.disabled => "enable",
        Some(old) if !old.role.includes_role(new.role) || old.profile.bot && !new.profile.bot => {
            "promote"
        }
        Some(old) if old.role == UserRole::Administrator && access(old) != access(new) => {
            "remove the administrator"
        }
        // A demoted supervisor's password link may leave through the team's mailbox.
        Some(old) if old.role == UserRole::Supervisor && access(old) != access(new) => {
            "remove the supervisor"
        }
        // The password would go on working, while `DisableAccount` rejects a bot.
        Some(old) if !old.profile.bot && new.profile.bot => "make a bot of",
        Some(old) if queues_limit_reading && old.profile.queues != new.profile.queues => {
            "change the readable queues of"
        }
        Some(_) => return None,
    };
    Some(format!("{change} {}", new.email))
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_desk_core::sites::configuration::schema::SITE_SCHEMA;

    #[test]
    fn setting_is_closed_to_keys_until_it_is_listed() {
        let check = |now| describe_closed_settings(r#"{ "origins": ["a"] }"#, now) == Ok(None);

        assert!(check(r#"{ "origins": ["a"], "title": "A", "widget": { "color": "red" } }"#));
        assert!(!check(r#"{ "origins": ["a"], "invented": true }"#));
        assert!(!check(r#"{ "origins": ["a"], "widget": { "invented": true } }"#));
        assert!(!check("{}"));
    }

    #[test]
    fn settings_open_to_keys_exist_and_are_in_the_handbook() {
        let handbook = include_str!("../../../../docs/api/calls.md");
        for path in SETTINGS_OPEN_TO_KEYS {
            let schema = path.split('.').fold(&*SITE_SCHEMA, |of, name| &of["properties"][name]);

            assert!(schema.is_object(), "{path}");
            assert!(handbook.contains(&format!("`{path}`")), "{path}");
        }
    }
}
