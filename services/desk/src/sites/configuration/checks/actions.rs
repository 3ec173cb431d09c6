//! Checks an action of a rule or a question, whatever causes it.

use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::automation::rules::{PriorityChange, RuleAction, RuleActionKind};
use frontdesk_core::problem::{self, Problem};
use frontdesk_desk_core::sites::configuration::SiteConfig;

/// `earlier` are the actions before it in its list.
pub(super) fn check_action(
    problems: &mut Problems,
    action: &RuleAction,
    earlier: &[RuleAction],
    site: &SiteConfig,
) {
    if let Some(reason) = find_missing_part(action, site).or(find_order_problem(action, earlier)) {
        problems.reject("", reason);
    }
}

fn find_missing_part(action: &RuleAction, site: &SiteConfig) -> Option<Problem> {
    Some(match action {
        RuleAction::Email(_) | RuleAction::Transcript if !site.email.sends_email() => {
            problem::action_without_sender(action.action_kind().as_str())
        }
        RuleAction::Email(name) if !site.email.templates.contains_key(name) => {
            problem::unknown_name("email template", name)
        }
        RuleAction::Webhook(name) if site.webhooks.iter().all(|w| w.id.as_str() != &**name) => {
            problem::unknown_name("webhook", name)
        }
        RuleAction::Webhook(name) => {
            let webhook = site.webhooks.iter().find(|w| w.id.as_str() == &**name)?;
            match webhook.only_unread_after {
                Some(_) => problem::not_with_only_unread_after(),
                None if !webhook.format.gets_events() => problem::webhook_without_events(name),
                None => return None,
            }
        }
        RuleAction::MoveToQueue(name) if site.find_queue(name).is_none() => {
            problem::unknown_name("queue", name)
        }
        RuleAction::Ask(name) if site.rules.find_question(name).is_none() => {
            problem::unknown_name("question", name)
        }
        RuleAction::Priority(PriorityChange::Named(name))
            if site.tickets.find_priority(name).is_none() =>
        {
            problem::unknown_name("priority", name)
        }
        RuleAction::Invite(invitation) if invitation.variants().next().is_none() => {
            problem::invite_without_text()
        }
        RuleAction::Invite(invitation) => {
            let mut texts = invitation.variants().flat_map(|(_, text)| text.iter_translations());
            texts.find(|(_, text)| text.contains("{name}"))?;
            problem::name_in_greeting()
        }
        _ => return None,
    })
}

fn find_order_problem(action: &RuleAction, earlier: &[RuleAction]) -> Option<Problem> {
    use RuleActionKind::{Ask, Discard, Message, Resolve, Snooze, Tag};
    let kind = action.action_kind();
    let name = action.action_kind().as_str();
    let follows = |kind| earlier.iter().any(|before| before.action_kind() == kind);
    Some(match kind {
        _ if follows(Resolve) || follows(Discard) => problem::action_after_resolve(name),
        _ if follows(Snooze) => problem::action_after_snooze(name),
        Resolve | Discard if follows(Ask) => problem::resolve_after_question(),
        Message | Tag => return None,
        _ if follows(kind) => problem::listed_twice(name),
        _ => return None,
    })
}
