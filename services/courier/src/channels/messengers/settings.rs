//! Checks and encrypts the values of a channel, by the settings that its adapter declares.

use super::adapters::ADAPTERS;
use super::{Adapter, SettingType};
use crate::CourierContext;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::messengers::ChannelConfig;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_desk_rpc::channels::{ChannelProblem, ChannelValues};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_proto::v1;

const MAX_VALUE_BYTES: usize = 2_048;

pub(super) fn find_adapter(kind: &str) -> Option<&'static dyn Adapter> {
    ADAPTERS.iter().copied().find(|adapter| adapter.profile().kind == kind)
}

pub fn list_channel_kinds() -> Vec<v1::ChannelKind> {
    let describe = |&(name, setting, description): &(&str, SettingType, &str)| v1::ChannelSetting {
        name: name.into(),
        r#type: <&str>::from(setting).into(),
        default_value: setting.default_value().into(),
        description: description.into(),
    };
    let kinds = ADAPTERS.iter().map(|adapter| adapter.profile()).map(|profile| v1::ChannelKind {
        kind: profile.kind.into(),
        title: profile.title.into(),
        settings: profile.settings.iter().map(describe).collect(),
    });
    kinds.collect()
}

impl SettingType {
    pub(super) fn default_value(self) -> &'static str {
        if let Self::Optional(default) = self { default } else { "" }
    }

    pub(super) fn is_hidden(self) -> bool {
        matches!(self, Self::Secret | Self::OptionalSecret)
    }
}

fn encryption_context(site: &SiteId, config: &ChannelConfig) -> String {
    format!("channel {} of {site}", config.name)
}

/// `None` if the encryption key cannot read them.
pub fn decrypt_channel_values(
    store: &DeskDatabase,
    site: &SiteId,
    config: &ChannelConfig,
) -> Option<ChannelValues> {
    let sealed = BASE64.decode(&config.encrypted_values).ok()?;
    let plain = store.decrypt_secret(&encryption_context(site, config), &sealed).ok()?;
    serde_json::from_slice(&plain).ok()
}

pub(super) fn change_values(
    context: &CourierContext,
    site: &SiteId,
    mut config: ChannelConfig,
    given: &ChannelValues,
) -> Result<ChannelConfig, ChannelProblem> {
    let kinds = Vec::from_iter(super::adapters::ADAPTERS.iter().map(|one| one.profile().kind));
    let unknown = || ("kind".to_owned(), format!("must be one of {}", kinds.join(", ")));
    let profile = find_adapter(&config.kind).ok_or_else(unknown)?.profile();
    let old = decrypt_channel_values(&context.store, site, &config).unwrap_or_default();
    let plain = serde_json::json!(merge_values(profile.settings, &old, given)?).to_string();
    let sealed = context.store.encrypt_secret(&encryption_context(site, &config), plain.as_bytes());
    config.encrypted_values = BASE64.encode(sealed);
    if config.title.is_empty() {
        config.title = profile.title.into();
    }
    Ok(config)
}

fn merge_values(
    declared: &[(&str, SettingType, &str)],
    old: &ChannelValues,
    given: &ChannelValues,
) -> Result<ChannelValues, ChannelProblem> {
    let problem = |name: &str, reason: &str| Err((format!("settings.{name}"), reason.to_owned()));
    let mut values = old.clone();
    let mut has_new_url = false;
    for (name, value) in given {
        let Some((_, setting, _)) = declared.iter().find(|(known, ..)| *known == name.as_str())
        else {
            return problem(name, "is not a setting of this kind");
        };

        let is_url = name.ends_with("url");
        let value = value.trim();
        let value = if name.ends_with("_url") { value.trim_end_matches('/') } else { value };
        let previous = values.remove(name);
        if value.len() > MAX_VALUE_BYTES {
            return problem(name, "has at most 2048 bytes");
        } else if *setting == SettingType::Switch && !matches!(value, "" | "true" | "false") {
            return problem(name, "must be true or false");
        } else if is_url && !value.is_empty() && parse_webhook_url(value).is_err() {
            return problem(name, "must look like https://example.com");
        } else if !value.is_empty() && value != setting.default_value() {
            values.insert(name.clone(), value.into());
        }
        has_new_url |= is_url && previous.as_ref() != values.get(name);
    }

    for &(name, setting, _) in declared {
        // A stored secret never goes to another address.
        if has_new_url && setting.is_hidden() && old.contains_key(name) && !given.contains_key(name)
        {
            return problem(name, "must be given again after a change of the address");
        }
        match setting {
            _ if values.contains_key(name) => {}
            SettingType::Required | SettingType::Secret => return problem(name, "is required"),
            SettingType::Generated => {
                values.insert(name.into(), encode_hex(&rand::random::<[u8; 16]>()));
            }
            _ => {}
        }
    }
    Ok(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_stays_only_with_its_address() {
        let declared = [
            ("token", SettingType::Secret, ""),
            ("api_url", SettingType::Optional("https://a"), ""),
        ];
        let one = |name: &str, value: &str| ChannelValues::from([(name.into(), value.into())]);
        let old = one("token", "secret");
        assert_eq!(merge_values(&declared, &old, &one("api_url", "https://a/")), Ok(old.clone()));
        for given in [one("api_url", "https://b"), one("token", " ")] {
            assert_eq!(merge_values(&declared, &old, &given).unwrap_err().0, "settings.token");
        }
    }
}
