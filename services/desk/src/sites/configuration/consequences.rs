//! Lists what a planned change adds to the site's access, and what it destroys, beyond the single
//! settings in `guarded_settings`. Changes nothing.

use super::outcome::Consequence;
use super::outcome::ConsequenceKind::{Destroys, WidensAccess, Withheld};
use frontdesk_core::setting_schema::DurationText;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_core::sites::configuration::privacy::RetentionPeriods;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};

/// New accounts and webhooks.
pub(super) fn list_new_access(
    before: &SiteConfig,
    now: &SiteConfig,
    new_accounts: &[AgentAccount],
    is_earlier_version: bool,
) -> Vec<Consequence> {
    let mut found = Vec::new();
    for account in new_accounts.iter().filter(|account| !account.disabled) {
        let text = format!("{} gets an account as {}", account.email, account.role.as_str());
        found.push(Consequence::new(WidensAccess, &["agents", account.email.as_str()], text));
    }

    for webhook in &now.webhooks {
        if before.webhooks.iter().any(|old| old.id == webhook.id) {
            continue;
        }
        let name = webhook.id.as_str();
        if is_earlier_version && webhook.secrets.newest_key().is_none() {
            let text = format!("webhook {name} returns without a secret, so give it a new one");
            found.push(Consequence::new(Withheld, &["webhooks", name, "secret"], text));
        } else {
            let url = parse_webhook_url(&webhook.url);
            let host = url.as_ref().map_or("", |url| url.authority());
            let text = format!("webhook {name} can send data to {host}");
            found.push(Consequence::new(WidensAccess, &["webhooks", name], text));
        }
    }
    found
}

/// The secrets that no version of the document can bring back.
pub(super) fn list_destroyed_secrets(before: &SiteConfig, now: &SiteConfig) -> Vec<Consequence> {
    let mut found = Vec::new();
    for webhook in before.webhooks_losing_secrets(now) {
        let name = webhook.id.as_str();
        let text = if now.inherits_secret_of(webhook) {
            format!("the secret headers of webhook {name} are deleted, because its server changes")
        } else {
            format!("the secret of webhook {name} is deleted")
        };
        found.push(Consequence::new(Destroys, &["webhooks", name], text));
    }
    for mailbox in before.mailboxes_losing_connection(now) {
        let address = mailbox.address.as_str();
        let text = format!("the mailbox {address} is disconnected, and its password is deleted");
        found.push(Consequence::new(Destroys, &["email", "addresses", address], text));
    }
    found
}

pub(super) fn list_shorter_retention(before: &SiteConfig, now: &SiteConfig) -> Vec<Consequence> {
    let [old, new] = [before, now].map(|site| site.privacy.retention);
    let of_conversations = RetentionPeriods { attachments: None, ..new };
    let of_files = RetentionPeriods { resolved_conversations: None, ..new };

    let mut found = Vec::new();
    for (name, old_period, new_period, periods) in [
        ("resolved", old.resolved_conversations, new.resolved_conversations, of_conversations),
        // Without a period of their own, files are erased with their conversations.
        ("attachments", old.attachments, new.attachments, of_files),
    ] {
        let Some(period) = new_period else { continue };
        if old_period.is_some_and(|old_period| old_period <= period) {
            continue;
        }
        let text = format!("retention {name} is shortened to {}", DurationText::print(period));
        let consequence = Consequence::new(Destroys, &["retention", name], text);
        found.push(Consequence { shorter_retention: Some(periods), ..consequence });
    }
    found
}
