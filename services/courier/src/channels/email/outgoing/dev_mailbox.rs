//! Keeps the newest emails of `frontdesk dev` in memory instead of sending them, and writes the
//! emails of a customer who answers them.

use super::mime::{AnswerParts, ComposedEmail, OutgoingAuthor, reply_subject};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::outgoing_email::{DevEmail, DevEmailDraft};
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

const MAX_EMAILS: usize = 50;

struct KeptEmail {
    number: u64,
    site: SiteId,
    conversation: Option<ConversationId>,
    at: Timestamp,
    email: ComposedEmail,
}

#[derive(Default)]
struct KeptEmails {
    last_number: u64,
    newest_first: VecDeque<KeptEmail>,
}

#[derive(Default)]
pub(super) struct DevMailbox(Mutex<KeptEmails>);

impl DevMailbox {
    pub(super) fn add_email(
        &self,
        site: SiteId,
        conversation: Option<ConversationId>,
        at: Timestamp,
        mut email: ComposedEmail,
    ) {
        email.answer.files.clear();
        let mut kept = self.0.lock();
        kept.last_number += 1;
        let number = kept.last_number;
        kept.newest_first.truncate(MAX_EMAILS - 1);
        kept.newest_first.push_front(KeptEmail { number, site, conversation, at, email });
    }

    pub(super) fn conversation_ids(&self) -> Vec<ConversationId> {
        self.0.lock().newest_first.iter().filter_map(|kept| kept.conversation).collect()
    }

    pub(super) fn remove_conversation_emails(&self, conversation: ConversationId) {
        self.0.lock().newest_first.retain(|kept| kept.conversation != Some(conversation));
    }

    pub(super) fn list_emails(&self) -> Vec<DevEmail> {
        let describe = |KeptEmail { number, at, email, .. }: &KeptEmail| DevEmail {
            number: *number,
            at: *at,
            from: format!("{} <{}>", email.from_name, email.from),
            to: email.recipient().to_string(),
            subject: email.subject.clone(),
            html: email.html.clone().unwrap_or_default(),
            can_be_answered: email.reply_to.is_some() && email.answer.copy_to.is_none(),
        };
        self.0.lock().newest_first.iter().map(describe).collect()
    }

    /// The site that receives the email, and its MIME text.
    pub(super) fn encode_draft(
        &self,
        draft: DevEmailDraft,
        sites: &[Arc<SiteConfig>],
    ) -> Result<(SiteId, Vec<u8>), ApiError> {
        let (site, email) = match draft {
            DevEmailDraft::Reply { number, text } => self.compose_reply(number, &text)?,
            DevEmailDraft::New { name, from, to, subject, text } => {
                let site = sites.iter().find(|s| s.email.find_incoming_address(&to).is_some());
                let site =
                    site.ok_or_else(|| ApiError::NotFound("this incoming address".into()))?;
                let email = compose_customer_email(from, to, subject, text);
                (site.id.clone(), ComposedEmail { from_name: name, ..email })
            }
        };
        Ok((site, email.to_mime_message().map_err(ApiError::InvalidArgument)?.formatted()))
    }

    /// Quotes the email, as an email client does.
    fn compose_reply(&self, number: u64, text: &str) -> Result<(SiteId, ComposedEmail), ApiError> {
        let no_email = || ApiError::NotFound("this email".into());
        let kept = self.0.lock();
        let found = kept.newest_first.iter().find(|kept| kept.number == number);
        let KeptEmail { site, email, .. } = found.ok_or_else(no_email)?;
        let quote: Vec<String> = email.text.lines().map(|line| format!("> {line}")).collect();
        let text = format!("{text}\n\n{}\n", quote.join("\n"));
        let to = email.reply_to.clone().ok_or_else(no_email)?;
        let reply =
            compose_customer_email(email.to.clone(), to, reply_subject(&email.subject), text);
        Ok((site.clone(), ComposedEmail { references: vec![email.message_id.clone()], ..reply }))
    }
}

fn compose_customer_email(
    from: EmailAddress,
    to: EmailAddress,
    subject: String,
    text: String,
) -> ComposedEmail {
    ComposedEmail {
        message_id: format!("{}@{}", Uuid::now_v7(), from.domain()),
        from_name: String::new(),
        from,
        to,
        reply_to: None,
        bounces_to: None,
        subject,
        references: Vec::new(),
        author: OutgoingAuthor::Person,
        unsubscribe_url: None,
        text,
        html: None,
        answer: AnswerParts::default(),
    }
}
