//! The section `mail` of a site's document: the sender, the incoming addresses and the templates.

use super::change_lines::describe_object_changes;
use super::document_check::DocumentChecker;
use super::rules::{YamlTexts, check_texts, from_yaml_texts, to_yaml_texts};
use super::yaml_format::{YamlDuration, without_position};
use crate::validate;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::mail::{
    DEFAULT_UNREAD_AFTER, IncomingAddress, MailAddress, MailSettings, MailTemplate,
};
use frontdesk_core::time::Millis;
use frontdesk_rpc::SiteConfig;
use serde::{Deserialize, Serialize};
use serde_saphyr::Spanned;
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

const MAX_INCOMING_ADDRESSES: usize = 32;
const MAX_TEMPLATES: usize = 64;
const MAX_SUBJECT_BYTES: usize = 200;
const MAX_TEMPLATE_TEXT_BYTES: usize = 8 * 1024;
const MIN_UNREAD_AFTER: Millis = Millis::from_secs(1);
const MAX_UNREAD_AFTER: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "the settings of mail")]
pub(super) struct YamlMail {
    sender_address: Option<Spanned<String>>,
    sender_name: Option<Spanned<String>>,
    unread_after: Option<Spanned<YamlDuration>>,
    addresses: Vec<Spanned<YamlIncomingAddress>>,
    templates: BTreeMap<String, Spanned<YamlMailTemplate>>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an incoming address")]
struct YamlIncomingAddress {
    address: Spanned<String>,
    #[serde(default)]
    queue: Option<QueueId>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mail template")]
struct YamlMailTemplate {
    #[serde(default)]
    subject: YamlTexts,
    #[serde(default)]
    text: YamlTexts,
}

/// The addresses at which other sites receive mail or bounces, without plus tags.
#[derive(Debug, Default)]
pub(super) struct TakenMailAddresses(HashSet<MailAddress>);

impl TakenMailAddresses {
    pub(super) fn of_other_sites<'a>(
        own_site: &SiteId,
        sites: impl Iterator<Item = &'a SiteConfig>,
    ) -> Self {
        let addresses = sites.filter(|site| site.id != *own_site).flat_map(|site| {
            let incoming = site.mail.addresses.iter().map(|incoming| &incoming.address);
            incoming.chain(&site.mail.sender_address)
        });
        Self(addresses.map(MailAddress::without_plus_tag).collect())
    }
}

pub(super) fn check_and_convert_mail(
    checker: &mut DocumentChecker,
    mail: Option<&Spanned<YamlMail>>,
    taken: &TakenMailAddresses,
    is_queue: impl Fn(&QueueId) -> bool,
) -> MailSettings {
    let Some(Spanned { value: mail, referenced, .. }) = mail else {
        return MailSettings::default();
    };
    for (field, count, most) in [
        ("addresses", mail.addresses.len(), MAX_INCOMING_ADDRESSES),
        ("templates", mail.templates.len(), MAX_TEMPLATES),
    ] {
        if count > most {
            let reason = format!("mail: there are more than {most} {field}");
            checker.add_field_problem(*referenced, field, reason);
        }
    }
    if let Some(delay) = &mail.unread_after
        && !(MIN_UNREAD_AFTER..=MAX_UNREAD_AFTER).contains(&delay.value.0)
    {
        let (least, most) = (YamlDuration(MIN_UNREAD_AFTER), YamlDuration(MAX_UNREAD_AFTER));
        let reason = format!("mail: unread_after {} is not within {least} to {most}", delay.value);
        checker.add_problem(delay.referenced, reason);
    }
    let sender_name = mail.sender_name.as_ref().and_then(|name| {
        validate::normalize_name(&name.value)
            .map_err(|reason| checker.add_problem(name.referenced, format!("mail: {reason}")))
            .ok()
    });
    let templates = mail.templates.iter();
    MailSettings {
        sender_address: mail.sender_address.as_ref().and_then(|a| check_address(checker, a, taken)),
        sender_name,
        unread_after: mail.unread_after.as_ref().map_or(DEFAULT_UNREAD_AFTER, |d| d.value.0),
        addresses: check_incoming_addresses(checker, &mail.addresses, taken, is_queue),
        templates: templates.filter_map(|(name, t)| check_template(checker, name, t)).collect(),
    }
}

fn check_address(
    checker: &mut DocumentChecker,
    text: &Spanned<String>,
    taken: &TakenMailAddresses,
) -> Option<MailAddress> {
    let mut refuse = |reason| checker.add_problem(text.referenced, reason);
    let parsed = text.value.trim().parse::<MailAddress>();
    let address = parsed.map_err(|reason| refuse(format!("mail: {reason}"))).ok()?;
    if taken.0.contains(&address.without_plus_tag()) {
        refuse(format!("mail: another site already uses {address}, choose another address"));
    }
    Some(address)
}

fn check_incoming_addresses(
    checker: &mut DocumentChecker,
    yaml_addresses: &[Spanned<YamlIncomingAddress>],
    taken: &TakenMailAddresses,
    is_queue: impl Fn(&QueueId) -> bool,
) -> Vec<IncomingAddress> {
    let mut addresses = Vec::<IncomingAddress>::new();
    for Spanned { value, referenced, .. } in yaml_addresses.iter().take(MAX_INCOMING_ADDRESSES) {
        if let Some(queue) = value.queue.as_ref().filter(|queue| !is_queue(queue)) {
            let reason = format!("mail: there is no queue {queue}");
            checker.add_field_problem(*referenced, "queue", reason);
        }
        let Some(address) = check_address(checker, &value.address, taken) else { continue };
        let at = value.address.referenced;
        if address.plus_tag().is_some() {
            checker.add_problem(at, "mail: an incoming address must not contain +".into());
        } else if addresses.iter().any(|earlier| earlier.address == address) {
            checker.add_problem(at, format!("mail: {address} is listed twice"));
        }
        addresses.push(IncomingAddress { address, queue: value.queue.clone() });
    }
    addresses
}

fn check_template(
    checker: &mut DocumentChecker,
    name: &str,
    Spanned { value: template, referenced, .. }: &Spanned<YamlMailTemplate>,
) -> Option<(Arc<str>, MailTemplate)> {
    if name.parse::<QueueId>().is_err() {
        let reason = "mail: the name of a template must have 1 to 64 characters: a-z, 0-9 and -";
        checker.add_problem(*referenced, reason.into());
    }
    for (field, texts, max_bytes) in [
        ("subject", &template.subject, MAX_SUBJECT_BYTES),
        ("text", &template.text, MAX_TEMPLATE_TEXT_BYTES),
    ] {
        if let Err(reason) = check_texts(&format!("template {name}: {field}"), texts, max_bytes) {
            checker.add_field_problem(*referenced, field, reason);
        }
    }
    let (subject, text) = (from_yaml_texts(&template.subject)?, from_yaml_texts(&template.text)?);
    Some((name.into(), MailTemplate { subject, text }))
}

/// `None` if everything has its default.
pub(super) fn to_yaml_mail(stored: &MailSettings) -> Option<YamlMail> {
    let to_yaml_address = |incoming: &IncomingAddress| {
        let address = without_position(incoming.address.to_string());
        without_position(YamlIncomingAddress { address, queue: incoming.queue.clone() })
    };
    let to_yaml_template = |(name, template): (&Arc<str>, &MailTemplate)| {
        let (subject, text) = (to_yaml_texts(&template.subject), to_yaml_texts(&template.text));
        (name.to_string(), without_position(YamlMailTemplate { subject, text }))
    };
    let unread_after = Some(stored.unread_after).filter(|delay| *delay != DEFAULT_UNREAD_AFTER);
    (*stored != MailSettings::default()).then(|| YamlMail {
        sender_address: stored.sender_address.as_ref().map(|a| without_position(a.to_string())),
        sender_name: stored.sender_name.clone().map(without_position),
        unread_after: unread_after.map(|delay| without_position(YamlDuration(delay))),
        addresses: stored.addresses.iter().map(to_yaml_address).collect(),
        templates: stored.templates.iter().map(to_yaml_template).collect(),
    })
}

pub(super) fn describe_mail_changes(before: &MailSettings, now: &MailSettings) -> Vec<String> {
    let [old_fields, new_fields] = [before, now].map(|mail| {
        serde_json::json!({
            "sender_address": mail.sender_address,
            "sender_name": mail.sender_name,
            "unread_after": YamlDuration(mail.unread_after),
            "addresses": mail.addresses,
        })
    });
    let mut changes = describe_object_changes("mail", Some(&old_fields), Some(&new_fields));
    let added = now.templates.keys().filter(|name| !before.templates.contains_key(*name));
    for name in before.templates.keys().chain(added) {
        let (old, new) = (before.templates.get(name), now.templates.get(name));
        changes.extend(describe_object_changes(&format!("mail template {name}"), old, new));
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::super::{export, preview_config};
    use super::*;
    use crate::tests::{demo_site_id, operator_author, start_desk};
    use frontdesk_rpc::{ApplyOptions, Desk as _, SiteConfigProblem};

    const REST: &str = "queues: [{ name: billing }]
agents: [{ email: sue@shop.example, name: Sue, role: supervisor }]";

    fn check_section(mail: &str) -> Result<SiteConfig, Vec<SiteConfigProblem>> {
        let document = format!("{REST}\nmail: {mail}");
        preview_config(&document, &"demo".parse().unwrap(), &[]).map(|preview| preview.site)
    }

    #[test]
    fn mail_section_round_trips_and_has_change_lines() {
        let site = check_section(
            "{ sender_address: Help@Shop.example, sender_name: Shop, unread_after: 2m,
  addresses: [{ address: pay@shop.example, queue: billing }],
  templates: { come-back: { subject: { en: Hello }, text: { en: \"Hi {name}\" } } } }",
        )
        .unwrap();
        let exported: serde_json::Value =
            serde_json::from_str(&export::export_json(&site, &[]).unwrap()).unwrap();
        assert_eq!(check_section(&exported["mail"].to_string()).unwrap().mail, site.mail);
        let changes = describe_mail_changes(&MailSettings::default(), &site.mail);
        for line in
            ["~ mail: sender_address null -> help@shop.example", "+ mail template come-back"]
        {
            assert!(changes.iter().any(|change| change == line), "{changes:?}");
        }
    }

    #[tokio::test]
    async fn address_of_another_site_is_refused_until_it_is_released() {
        let temp = tempfile::tempdir().unwrap();
        let desk = start_desk(temp.path()).await;
        let (owner, other) = (demo_site_id(), "other".parse::<SiteId>().unwrap());
        for site in [&owner, &other] {
            desk.ensure_example_site(site, &[]).await.unwrap();
        }
        let apply_mail = async |site: &SiteId, mail: &str| {
            let text = format!("queues: [{{ name: general }}]\nmail: {mail}");
            let options = ApplyOptions { prune: true, expected_version: None };
            let author = Some(operator_author());
            desk.apply_site_config(site, &text, options, author).await.unwrap().problems
        };
        let owned = "{ sender_address: out@a.example, addresses: [{ address: in@a.example }] }";
        for _ in 0..2 {
            assert_eq!(apply_mail(&owner, owned).await, []);
        }
        for (mail, field) in [
            ("{ addresses: [{ address: IN@a.example }] }", "mail.addresses[0].address"),
            ("{ addresses: [{ address: out@a.example }] }", "mail.addresses[0].address"),
            ("{ sender_address: out@a.example }", "mail.sender_address"),
            ("{ sender_address: in+tag@a.example }", "mail.sender_address"),
        ] {
            let problems = apply_mail(&other, mail).await;
            assert_eq!(problems.iter().map(|p| &*p.field).collect::<Vec<_>>(), [field]);
            assert!(problems[0].reason.contains("another site already uses"), "{problems:?}");
        }
        assert_eq!(apply_mail(&owner, "{}").await, []);
        assert_eq!(apply_mail(&other, owned).await, []);
    }

    #[test]
    fn mistakes_in_the_mail_section_name_their_field() {
        for (mail, field) in [
            ("{ sender_address: nobody }", "mail.sender_address"),
            ("{ unread_after: 3d }", "mail.unread_after"),
            ("{ addresses: [{ address: a+b@shop.example }] }", "mail.addresses[0].address"),
            ("{ addresses: [{ address: a@shop.example, queue: x }] }", "mail.addresses[0].queue"),
            ("{ templates: { a: { text: { en: Hi } } } }", "mail.templates.a.subject"),
        ] {
            let problems = check_section(mail).unwrap_err();
            assert_eq!(problems.iter().map(|p| &*p.field).collect::<Vec<_>>(), [field]);
        }
    }
}
