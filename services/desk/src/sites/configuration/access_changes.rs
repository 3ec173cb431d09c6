//! Names each change of people and access that a document makes, for the audit log.
//!
//! An owner who asks "Who disabled Kim?" filters the log by that action, and must find the answer
//! whether it was done in Settings, with a file, by a restore or with `DisableAccount`.

use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use serde_json::{Value, json};
use std::collections::HashMap;

/// Keeps an entry below its limit. The site's history has all queues.
const MAX_NAMED_QUEUES: usize = 100;

pub(super) struct AccessChange {
    pub(super) action: AuditAction,
    pub(super) subject: String,
    pub(super) details: Value,
}

pub(super) fn list_account_changes(
    before: &[AgentAccount],
    changed: &[AgentAccount],
    created: &[AgentAccount],
) -> Vec<AccessChange> {
    let mut changes = Vec::new();
    for account in created {
        let AgentAccount { email, role, profile, disabled, .. } = account;
        let details = json!({
            "email": email, "name": profile.name, "role": role,
            "bot": profile.bot, "disabled": disabled,
        });
        let action = AuditAction::CREATE_ACCOUNT;
        changes.push(AccessChange { action, subject: email.clone(), details });
    }

    let before: HashMap<_, _> = before.iter().map(|account| (account.id, account)).collect();
    for new in changed {
        let Some(old) = before.get(&new.id) else { continue };
        for (action, mut details) in compare_accounts(old, new) {
            details["email"] = json!(new.email);
            changes.push(AccessChange { action, subject: new.id.to_string(), details });
        }
    }
    changes
}

fn compare_accounts(old: &AgentAccount, new: &AgentAccount) -> Vec<(AuditAction, Value)> {
    let mut changes = Vec::new();
    if old.disabled && !new.disabled {
        changes.push((AuditAction::ENABLE_ACCOUNT, json!({})));
    }
    if !old.disabled && new.disabled {
        changes.push((AuditAction::DISABLE_ACCOUNT, json!({})));
    }
    if old.role != new.role {
        let details = json!({ "role": new.role, "previous_role": old.role });
        changes.push((AuditAction::CHANGE_ROLE, details));
    }

    let [old, new] = [&old.profile, &new.profile];
    if old.queues != new.queues {
        let queues = Vec::from_iter(new.queues.iter().take(MAX_NAMED_QUEUES));
        let omitted = new.queues.len() - queues.len();
        let details = json!({ "queues": queues, "omitted_queues": omitted });
        changes.push((AuditAction::CHANGE_QUEUES, details));
    }

    let mut settings = Vec::new();
    for (setting, differs) in [
        ("name", old.name != new.name),
        ("bot", old.bot != new.bot),
        ("capacity", old.capacity != new.capacity || old.queue_limits != new.queue_limits),
        ("skills", old.skills != new.skills),
        ("languages", old.languages != new.languages),
    ] {
        if differs {
            settings.push(setting);
        }
    }
    if !settings.is_empty() {
        changes.push((AuditAction::UPDATE_ACCOUNT, json!({ "settings": settings })));
    }
    changes
}

pub(super) fn list_access_setting_changes(old: &SiteConfig, new: &SiteConfig) -> Vec<AccessChange> {
    let settings_of = |site: &SiteConfig| {
        [
            ("require_two_factor", json!(site.require_two_factor)),
            ("limit_agents_to_own_queues", json!(site.privacy.limit_agents_to_own_queues)),
            ("identity.allow_anonymous", json!(site.identity.allow_anonymous)),
            ("identity.public_keys", json!(site.identity.public_keys)),
            ("origins", json!(site.origins)),
            ("email.trusted_relays", json!(site.email.trusted_relays)),
        ]
    };

    let mut changes = Vec::new();
    for ((_, before), (setting, now)) in settings_of(old).into_iter().zip(settings_of(new)) {
        if before != now {
            changes.push(AccessChange {
                action: AuditAction::CHANGE_ACCESS_SETTING,
                subject: new.id.to_string(),
                // A list can be long. The entry of the whole document shows it.
                details: json!({ "setting": setting, "is_on": now.as_bool() }),
            });
        }
    }
    changes
}
