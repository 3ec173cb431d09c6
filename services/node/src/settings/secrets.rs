//! Keeps secrets out of everything that the binary prints. A setting is either a secret, which is
//! always hidden, or it must not contain one, because logs and errors may show it.

use clap::error::{ContextKind, ContextValue};
use serde_json::Value;

/// Keys with one of these endings are secrets and are never printed.
const SECRET_ENDINGS: [&str; 6] =
    ["secret", "password", "token", "url", "secret_access_key", "operator_key"];
/// Names of groups and scopes may look like logins: `urn:group:staff@example.org`.
const FREE_TEXT_KEYS: [&str; 3] = ["grants", "scopes", "label"];
const HIDDEN: &str = "(hidden)";

pub(crate) fn is_secret_key(key: &str) -> bool {
    SECRET_ENDINGS.iter().any(|ending| key.ends_with(ending))
}

pub(crate) fn hide_secrets(value: &mut toml::Value) {
    match value {
        toml::Value::Table(table) => {
            for (key, value) in table.iter_mut() {
                if is_secret_key(key) {
                    *value = toml::Value::String(HIDDEN.into());
                } else {
                    hide_secrets(value);
                }
            }
        }
        toml::Value::Array(array) => array.iter_mut().for_each(hide_secrets),
        _ => {}
    }
}

/// The parser of the command line quotes a wrong argument in its error.
pub(crate) fn hide_secret_arguments(mut error: clap::Error) -> clap::Error {
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand]
    {
        if error.get(kind).is_some_and(|quoted| seems_to_contain_secret(&quoted.to_string())) {
            error.insert(kind, ContextValue::String(HIDDEN.into()));
        }
    }
    error
}

/// Returns the full name of a setting that is no secret but seems to contain one.
pub(crate) fn find_misplaced_secret(name: &str, value: &Value) -> Option<String> {
    match value {
        Value::Object(section) => section
            .iter()
            .filter(|(key, _)| !is_secret_key(key) && !FREE_TEXT_KEYS.contains(&key.as_str()))
            .find_map(|(key, value)| {
                find_misplaced_secret(format!("{name}.{key}").trim_start_matches('.'), value)
            }),
        Value::Array(array) => array.iter().find_map(|item| find_misplaced_secret(name, item)),
        Value::String(text) => seems_to_contain_secret(text).then(|| name.to_owned()),
        _ => None,
    }
}

/// Whether the text has a login (`user:password@host`), a URL with a query, or a private key.
pub(crate) fn seems_to_contain_secret(text: &str) -> bool {
    let has_in_order = |first: &str, second: char| {
        text.split_once(first).is_some_and(|(_, rest)| rest.contains(second))
    };
    has_in_order(":", '@') || has_in_order("://", '?') || text.contains("PRIVATE KEY")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_secrets_in_ordinary_settings_are_reported() {
        let find = |text: &str| find_misplaced_secret("", &toml::from_str(text).unwrap());
        assert_eq!(find("redis.cluster = ['a:1', ':pw@b']").as_deref(), Some("redis.cluster"));
        for harmless in [
            "postgres.url = 'postgresql://u:pw@db/f?sslmode=require'",
            "oidc.password_sign_in_emails = ['kim@shop.example']",
            "oidc.grants = [{ values = ['urn:group:staff@shop.example'] }]",
            "s3.endpoint = 'https://[::1]:9000'",
        ] {
            assert_eq!(find(harmless), None, "{harmless}");
        }
    }
}
