//! Checks an action of a rule, a question or an alarm, whatever causes it.

use super::Problems;
use frontdesk_core::rules::{PriorityChange, RuleAction, RuleActionKind};
use frontdesk_core::site::SiteConfig;

/// `earlier` are the actions before it in its list.
pub(super) fn check_action(
    problems: &mut Problems,
    action: &RuleAction,
    earlier: &[RuleAction],
    site: &SiteConfig,
) {
    if let Some(reason) = find_missing_part(action, site).or(find_order_problem(action, earlier)) {
        problems.refuse("", reason);
    }
}

fn find_missing_part(action: &RuleAction, site: &SiteConfig) -> Option<String> {
    Some(match action {
        RuleAction::Mail(_) | RuleAction::Transcript if !site.mail.sends_mail() => {
            format!("{} needs a sender_address in the section mail", action.action_kind().as_str())
        }
        RuleAction::Mail(name) if !site.mail.templates.contains_key(name) => {
            format!("there is no mail template {name}")
        }
        RuleAction::Webhook(name) if site.webhooks.iter().all(|w| w.id.as_str() != &**name) => {
            format!("there is no webhook {name}")
        }
        RuleAction::Webhook(name) => {
            site.webhooks.iter().find(|w| w.id.as_str() == &**name && w.format.is_card())?;
            format!("the webhook {name} is a card, which gets no events")
        }
        RuleAction::MoveToQueue(name) if site.find_queue(name).is_none() => {
            format!("there is no queue {name}")
        }
        RuleAction::Ask(name) if site.rules.find_question(name).is_none() => {
            format!("there is no question {name}")
        }
        RuleAction::Priority(PriorityChange::Named(name))
            if site.tickets.find_priority(name).is_none() =>
        {
            format!("there is no priority {name}")
        }
        RuleAction::Invite(invitation) if invitation.variants().next().is_none() => {
            "invite needs a text, in the variant a".into()
        }
        RuleAction::Invite(invitation) => {
            let mut texts = invitation.variants().flat_map(|(_, text)| text.iter_translations());
            texts.find(|(_, text)| text.contains("{name}"))?;
            "an invitation cannot use {name}: the visitor is not known yet".into()
        }
        _ => return None,
    })
}

fn find_order_problem(action: &RuleAction, earlier: &[RuleAction]) -> Option<String> {
    use RuleActionKind::{Ask, Message, Resolve, Snooze, Tag};
    let (kind, name) = (action.action_kind(), action.action_kind().as_str());
    let follows = |kind| earlier.iter().any(|before| before.action_kind() == kind);
    Some(match kind {
        _ if follows(Resolve) => format!("{name} is not possible after resolve"),
        _ if follows(Snooze) => format!("{name} is not possible after snooze"),
        Resolve if follows(Ask) => {
            "resolve would end the question before the visitor can answer".into()
        }
        Message | Tag => return None,
        _ if follows(kind) => format!("{name} is listed twice"),
        _ => return None,
    })
}
