//! The section `webhooks` of a site's document. It must never accept or repeat a secret.

use super::change_lines::describe_object_changes;
use super::document_check::DocumentChecker;
use frontdesk_core::ids::WebhookId;
use frontdesk_core::principal::Audience;
use frontdesk_core::webhooks::{MAX_WEBHOOKS, WebhookConfig, WebhookEvents, parse_webhook_url};
use frontdesk_proto::v1::event::Body;
use serde::{Deserialize, Serialize};
use serde_saphyr::Spanned;

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a webhook")]
pub(super) struct YamlWebhook {
    pub(super) name: WebhookId,
    url: String,
    /// `public` if absent.
    #[serde(default)]
    audience: Option<Audience>,
    /// All types if empty.
    #[serde(default)]
    events: Vec<String>,
    /// The webhook gets only the events of rules that name it.
    #[serde(default)]
    only_from_rules: Option<bool>,
}

/// Keeps the secrets of `current`, which no document contains.
pub(super) fn check_and_convert_webhooks(
    checker: &mut DocumentChecker,
    yaml_webhooks: &[Spanned<YamlWebhook>],
    current: &[WebhookConfig],
) -> Vec<WebhookConfig> {
    if let Some(excess) = yaml_webhooks.get(MAX_WEBHOOKS) {
        let reason = format!("there are more than {MAX_WEBHOOKS} webhooks");
        checker.add_problem(excess.referenced, reason);
    }
    let mut webhooks: Vec<WebhookConfig> = Vec::new();
    for Spanned { value: webhook, referenced, .. } in yaml_webhooks.iter().take(MAX_WEBHOOKS) {
        let mut refuse = |field: &str, reason: String| {
            let reason = format!("webhook {}: {reason}", webhook.name);
            checker.add_field_problem(*referenced, field, reason);
        };
        if webhooks.iter().any(|earlier| earlier.id == webhook.name) {
            refuse("name", "the name is used twice".into());
        }
        if let Err(error) = parse_webhook_url(&webhook.url) {
            refuse("url", error.to_string());
        }
        let events = convert_events(webhook).unwrap_or_else(|reason| {
            refuse("events", reason);
            WebhookEvents::All
        });
        let (id, url) = (webhook.name.clone(), webhook.url.clone());
        let audience = webhook.audience.unwrap_or(Audience::Public);
        let stored = current.iter().find(|stored| stored.id == id);
        let secrets = stored.map(|stored| stored.secrets.clone()).unwrap_or_default();
        webhooks.push(WebhookConfig { id, url, audience, events, secrets });
    }
    webhooks
}

fn convert_events(webhook: &YamlWebhook) -> Result<WebhookEvents, String> {
    let types = &webhook.events;
    for (index, name) in types.iter().enumerate() {
        if !Body::TYPE_NAMES.contains(&name.as_str()) {
            return Err(format!("{name:?} is not one of {}", Body::TYPE_NAMES.join(", ")));
        }
        if types[..index].contains(name) {
            return Err(format!("{name} is listed twice"));
        }
    }
    match (webhook.only_from_rules == Some(true), types.is_empty()) {
        (true, true) => Ok(WebhookEvents::OnlyFromRules),
        (true, false) => Err("events cannot be used with only_from_rules".into()),
        (false, true) => Ok(WebhookEvents::All),
        (false, false) => Ok(WebhookEvents::OfTypes(types.clone())),
    }
}

pub(super) fn to_yaml_webhook(stored: &WebhookConfig) -> YamlWebhook {
    YamlWebhook {
        name: stored.id.clone(),
        url: stored.url.clone(),
        audience: Some(stored.audience).filter(|audience| *audience != Audience::Public),
        events: match &stored.events {
            WebhookEvents::OfTypes(types) => types.clone(),
            WebhookEvents::All | WebhookEvents::OnlyFromRules => Vec::new(),
        },
        only_from_rules: (stored.events == WebhookEvents::OnlyFromRules).then_some(true),
    }
}

pub(super) fn describe_webhook_changes(
    before: &[WebhookConfig],
    now: &[WebhookConfig],
) -> Vec<String> {
    let find = |list: &[WebhookConfig], id: &WebhookId| {
        list.iter().find(|webhook| webhook.id == *id).map(to_yaml_webhook)
    };
    let removed = before.iter().filter(|old| now.iter().all(|webhook| webhook.id != old.id));
    let describe = |WebhookConfig { id, .. }: &WebhookConfig| {
        let (old, new) = (find(before, id), find(now, id));
        describe_object_changes(&format!("webhook {id}"), old.as_ref(), new.as_ref())
    };
    now.iter().chain(removed).flat_map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configuration::preview_config;
    use frontdesk_rpc::SiteConfigProblem;

    fn preview(webhooks: &str) -> Result<Vec<WebhookConfig>, Vec<SiteConfigProblem>> {
        let agents = "agents: [{email: s@demo.example, name: Sam, role: supervisor}]";
        let text = format!("queues: [{{name: general}}]\n{agents}\nwebhooks: [{webhooks}]");
        Ok(preview_config(&text, &"demo".parse().unwrap(), &[])?.site.webhooks)
    }

    #[test]
    fn webhooks_that_cannot_work_are_refused() {
        let valid = "{name: a, url: 'https://a.example'}";
        let many = (0..=MAX_WEBHOOKS).map(|n| format!("{{name: w{n}, url: 'https://a'}}"));
        for (webhooks, reason) in [
            ("{name: a, url: 'file:///etc'}".to_owned(), "url must look like"),
            ("{name: a, url: 'https://u:p@a'}".to_owned(), "password"),
            ("{name: a, url: 'https://a', secret: b}".to_owned(), "secret"),
            ("{name: a, url: 'https://a', events: [mesage]}".to_owned(), "one of started, message"),
            ("{name: a, url: 'https://a', events: [note, note]}".to_owned(), "listed twice"),
            (
                "{name: a, url: 'https://a', events: [note], only_from_rules: true}".to_owned(),
                "only_from_rules",
            ),
            (format!("{valid}, {valid}"), "used twice"),
            (many.collect::<Vec<_>>().join(", "), "more than 32"),
        ] {
            let problems = format!("{:?}", preview(&webhooks).unwrap_err());
            assert!(problems.contains(reason), "{webhooks}: {problems}");
        }
    }

    #[test]
    fn changes_name_the_webhook_and_the_field() {
        let convert = |webhooks: &str| preview(webhooks).unwrap();
        let before = convert("{name: a, url: 'https://a'}, {name: b, url: 'https://b'}");
        let now =
            convert("{name: a, url: 'https://a', audience: internal}, {name: c, url: 'https://c'}");
        let expected = ["~ webhook a: audience null -> internal", "+ webhook c", "- webhook b"];
        assert_eq!(describe_webhook_changes(&before, &now), expected);
    }
}
