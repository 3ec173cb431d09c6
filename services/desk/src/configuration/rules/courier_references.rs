//! Checks that the courier can carry out an action or a delay: the template or webhook must exist,
//! and the chat must not be erased before.

use super::YamlAction;
use crate::configuration::yaml_format::YamlDuration;
use frontdesk_core::mail::MailSettings;
use frontdesk_core::site::privacy::RetentionPeriods;
use frontdesk_core::time::Millis;
use frontdesk_core::webhooks::WebhookConfig;

pub(in crate::configuration) struct CourierReferences<'d> {
    pub(in crate::configuration) mail: &'d MailSettings,
    pub(in crate::configuration) webhooks: &'d [WebhookConfig],
    pub(in crate::configuration) retention: RetentionPeriods,
}

impl CourierReferences<'_> {
    pub(in crate::configuration) fn check_action(&self, action: &YamlAction) -> Result<(), String> {
        // The name comes from the document, and may have any length.
        let shorten = |name: &str| name[..name.floor_char_boundary(64)].to_owned();
        match action {
            YamlAction::Mail(_) | YamlAction::Transcript if !self.mail.sends_mail() => {
                Err(format!("{} needs a sender_address in the section mail", action.yaml_name()))
            }
            YamlAction::Mail(name) if !self.mail.templates.contains_key(name.as_str()) => {
                Err(format!("there is no mail template {}", shorten(name)))
            }
            YamlAction::Webhook(name) if self.webhooks.iter().all(|w| w.id.as_str() != name) => {
                Err(format!("there is no webhook {}", shorten(name)))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn check_delay(&self, delay: Millis) -> Result<(), String> {
        match self.retention.closed_conversations.filter(|period| *period <= delay) {
            Some(period) => {
                Err(format!("can never fire: chats are erased after {}", YamlDuration(period)))
            }
            None => Ok(()),
        }
    }
}
