//! The checks that concern several settings at once: names must exist, and no setting may be
//! without effect. The type of a setting declares the bounds of its own value.

mod actions;
mod agents;
mod conditions;
mod platform;
mod queues;
mod references;
mod rules;
mod triggers;

use super::taken_addresses::TakenEmailAddresses;

use super::problems::Problems;
use crate::sites::configuration::documents::document_base::DocumentBase;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::tickets::{FieldKind, TicketSettings};
use frontdesk_core::principal::Audience;
use frontdesk_core::problem;
use frontdesk_desk_core::integrations::webhooks::{WebhookConfig, WebhookFormat};
use frontdesk_desk_core::knowledge::actions::{ActionConfig, ActionKind};
use frontdesk_desk_core::sites::configuration::{SiteConfig, SiteDocument};
use frontdesk_proto::v1::event::Body;
use references::{check_calendar_exists, check_queue_exists};
pub(crate) use rules::list_rejected_rules;
use rules::{check_has_choices, json_bytes};

/// As JSON. Every page of the site loads the texts.
const MAX_WIDGET_TEXTS_BYTES: usize = 6 * 1024;

pub(super) fn check_across_fields(
    document: &SiteDocument,
    base: &DocumentBase<'_>,
    problems: &mut Problems,
) {
    let site = &document.site;
    if site.queues.is_empty() {
        return problems.reject("queues", problem::no_queues());
    }

    if site.id.is_platform() {
        platform::check_platform(problems, document, base.site);
    }

    check_queue_exists(problems, "default_queue", &site.default_queue, site);
    problems.for_each("queues", &site.queues, |p, queue, _| queues::check_queue(p, queue, site));
    problems.for_each("webhooks", &site.webhooks, |p, webhook, _| check_webhook(p, webhook, site));
    problems
        .for_each("actions", &site.actions, |p, action, _| check_assistant_action(p, action, site));
    problems.within("email", |problems| check_email(problems, site, base.taken_addresses));
    if let Some(domain) = &site.help_centre.domain
        && base.taken_addresses.lacks_grant(domain, site)
    {
        problems.reject("help_centre.domain", problem::domain_not_granted(domain));
    }
    for queue in &site.rules.assistant.queues {
        check_queue_exists(problems, "assistant.queues", queue, site);
    }

    check_routes(problems, site);
    check_message_checks(problems, site);
    check_priorities_and_fields(problems, &site.tickets);
    rules::check_rules_and_questions(problems, site, base.site);
    agents::check_agents(problems, document, base);
    if json_bytes(&site.widget.texts) > MAX_WIDGET_TEXTS_BYTES {
        let reason = problem::long_widget_texts(MAX_WIDGET_TEXTS_BYTES);
        problems.reject("widget.texts", reason);
    }

    let retention = site.privacy.retention;
    if retention
        .resolved_conversations
        .is_some_and(|resolved| retention.attachments > Some(resolved))
    {
        let reason = problem::attachments_kept_too_long();
        problems.reject("retention.attachments", reason);
    }
}

fn check_routes(problems: &mut Problems, site: &SiteConfig) {
    problems.for_each("routes", &site.routes, |problems, route, earlier| {
        check_queue_exists(problems, "queue", &route.queue, site);
        check_calendar_exists(problems, "when.during", &route.conditions.during, site);
        if let Some(first) = earlier.iter().find(|e| e.conditions.is_implied_by(&route.conditions))
        {
            let reason = problem::unreachable_route(&first.name);
            problems.reject("when", reason);
        }
    });
}

fn check_message_checks(problems: &mut Problems, site: &SiteConfig) {
    problems.for_each("message_checks", &site.message_checks, |problems, check, _| {
        let finds_nothing = check.words.is_empty() && check.kinds.is_empty();
        problems.reject_if(finds_nothing, "words", problem::empty_text());
    });

    // A sender would wait for one receiver after the other.
    let is_before_send = |webhook: &WebhookConfig| webhook.format == WebhookFormat::BeforeSend;
    problems.for_each("webhooks", &site.webhooks, |problems, webhook, earlier| {
        let is_second = is_before_send(webhook) && earlier.iter().any(is_before_send);
        problems.reject_if(is_second, "format", problem::listed_twice("before_send"));
    });
}

fn check_email(problems: &mut Problems, site: &SiteConfig, taken: &TakenEmailAddresses) {
    let check_is_free = |problems: &mut Problems, field: &str, address: &EmailAddress| {
        if taken.has_address(address) {
            problems.reject(field, problem::address_of_other_site(address));
        } else if taken.needs_operator(address, site) && taken.lacks_grant(address.domain(), site) {
            problems.reject(field, problem::domain_not_granted(address.domain()));
        }
    };
    if let Some(address) = &site.email.sender_address {
        check_is_free(problems, "sender_address", address);
    }

    problems.for_each("addresses", &site.email.addresses, |problems, incoming, _| {
        check_is_free(problems, "address", &incoming.address);
        let has_tag = incoming.address.plus_tag().is_some();
        problems.reject_if(has_tag, "address", problem::plus_in_address());
        if let Some(queue) = &incoming.queue {
            check_queue_exists(problems, "queue", queue, site);
        }
    });
}

fn check_webhook(problems: &mut Problems, webhook: &WebhookConfig, site: &SiteConfig) {
    let format = webhook.format;
    for (field, is_set, has_effect) in [
        ("agreed", webhook.agreed.is_some(), format == WebhookFormat::Mailchimp),
        ("audience", webhook.audience != Audience::Public, format == WebhookFormat::Events),
        ("events", !webhook.events.is_empty(), format == WebhookFormat::Events),
        ("only_from_rules", webhook.only_from_rules, format.gets_events()),
        ("only_unread_after", webhook.only_unread_after.is_some(), format == WebhookFormat::Events),
        ("in_batches", webhook.in_batches, format == WebhookFormat::Events),
        ("from", !webhook.from.is_both(), format == WebhookFormat::BeforeSend),
        ("allow_when_down", webhook.allow_when_down, format == WebhookFormat::BeforeSend),
    ] {
        problems.reject_if(is_set && !has_effect, field, problem::not_for_format());
    }

    for (field, is_set) in [
        ("audience", webhook.audience != Audience::Public),
        ("events", !webhook.events.is_empty()),
        ("only_from_rules", webhook.only_from_rules),
    ] {
        let is_ignored = is_set && webhook.only_unread_after.is_some();
        problems.reject_if(is_ignored, field, problem::not_with_only_unread_after());
    }

    let consent = match &webhook.agreed {
        Some(question) => conditions::check_visitor_can_agree(question, &site.rules),
        None if format == WebhookFormat::Mailchimp => Err(problem::needs_consent_question()),
        None => Ok(()),
    };
    if let Err(reason) = consent {
        problems.reject("agreed", reason);
    }
    if let Some(name) =
        webhook.events.iter().find(|name| !Body::TYPE_NAMES.contains(&name.as_str()))
    {
        problems.reject("events", problem::not_one_of(name, Body::TYPE_NAMES.join(", ")));
    }
    if webhook.only_from_rules && !webhook.events.is_empty() {
        problems.reject("events", problem::events_with_only_from_rules());
    }
}

fn check_assistant_action(problems: &mut Problems, action: &ActionConfig, site: &SiteConfig) {
    let is_read = action.kind == ActionKind::Read;
    if !is_read && action.confirmation.is_none() {
        problems.reject("confirmation", problem::missing_field("confirmation"));
    }

    problems.for_each("arguments", &action.arguments, |problems, argument, _| {
        let Some(choices) = &argument.choices else { return };
        let is_look_up = site.actions.iter().any(|other| {
            other.name == choices.action
                && other.kind == ActionKind::Read
                && other.arguments.iter().all(|argument| argument.optional)
        });
        problems.reject_if(!is_look_up, "choices", problem::choices_need_look_up());
    });

    let Some(webhook) = site.webhooks.iter().find(|webhook| webhook.id == action.webhook) else {
        return problems.reject("webhook", problem::unknown_name("webhook", &action.webhook));
    };
    let fits = match webhook.format {
        WebhookFormat::Events | WebhookFormat::Card | WebhookFormat::Mcp => true,
        WebhookFormat::Shopify => is_read && action.arguments.is_empty(),
        WebhookFormat::Mailchimp | WebhookFormat::BeforeSend => false,
    };
    problems.reject_if(!fits, "webhook", problem::webhook_unfit_for_action());

    let checked = match (&action.tool, webhook.format) {
        (Some(tool), WebhookFormat::Mcp) => tool.check_arguments(action, &site.actions),
        (Some(_), _) => Err(problem::not_for_format()),
        (None, WebhookFormat::Mcp) => Err(problem::missing_field("tool")),
        (None, _) => Ok(()),
    };
    if let Err(reason) = checked {
        problems.reject("tool", reason);
    }
}

fn check_priorities_and_fields(problems: &mut Problems, tickets: &TicketSettings) {
    problems.for_each("priorities", &tickets.priorities, |problems, priority, earlier| {
        // The action `priority` would read any other name as a duration.
        let is_word = priority.name.as_str().starts_with(char::is_alphabetic);
        problems.reject_if(!is_word, "name", problem::needs_first_letter());
        if let Some(same) = earlier.iter().find(|other| other.minutes == priority.minutes) {
            problems.reject("minutes", problem::same_priority(&same.name));
        }
    });
    problems.for_each("fields", &tickets.fields, |problems, field, _| {
        check_has_choices(problems, field.kind == FieldKind::Choice, &field.choices);
    });
}
