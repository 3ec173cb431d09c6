//! Keeps the newest mails of `frontdesk dev` in memory instead of sending them, and writes the
//! mails of a customer who answers them.

use super::mime::{AnswerParts, ComposedMail, MailAuthor, reply_subject};
use frontdesk_core::email_address::MailAddress;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::mail::copies::join_addresses;
use frontdesk_core::site::SiteConfig;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::{ApiError, DevMail, DevMailDraft};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

const MAX_MAILS: usize = 50;

struct KeptMail {
    number: u64,
    site: SiteId,
    conversation: Option<ConversationId>,
    at: Timestamp,
    mail: ComposedMail,
}

#[derive(Default)]
struct KeptMails {
    last_number: u64,
    newest_first: VecDeque<KeptMail>,
}

#[derive(Default)]
pub(super) struct DevMailbox(Mutex<KeptMails>);

impl DevMailbox {
    pub(super) fn add_mail(
        &self,
        site: SiteId,
        conversation: Option<ConversationId>,
        at: Timestamp,
        mut mail: ComposedMail,
    ) {
        mail.answer.files.clear();
        let mut kept = self.0.lock();
        kept.last_number += 1;
        let number = kept.last_number;
        kept.newest_first.truncate(MAX_MAILS - 1);
        kept.newest_first.push_front(KeptMail { number, site, conversation, at, mail });
    }

    pub(super) fn conversation_ids(&self) -> Vec<ConversationId> {
        self.0.lock().newest_first.iter().filter_map(|kept| kept.conversation).collect()
    }

    pub(super) fn remove_conversation_mails(&self, conversation: ConversationId) {
        self.0.lock().newest_first.retain(|kept| kept.conversation != Some(conversation));
    }

    pub(super) fn list_mails(&self) -> Vec<DevMail> {
        let describe = |KeptMail { number, at, mail, .. }: &KeptMail| DevMail {
            number: *number,
            at: *at,
            from: format!("{} <{}>", mail.from_name, mail.from),
            to: if mail.answer.is_copy {
                join_addresses(&mail.answer.cc)
            } else {
                mail.to.to_string()
            },
            subject: mail.subject.clone(),
            html: mail.html.clone().unwrap_or_default(),
            can_be_answered: mail.reply_to.is_some() && !mail.answer.is_copy,
        };
        self.0.lock().newest_first.iter().map(describe).collect()
    }

    /// The site that receives the mail, and its MIME text.
    pub(super) fn encode_draft(
        &self,
        draft: DevMailDraft,
        sites: &[Arc<SiteConfig>],
    ) -> Result<(SiteId, Vec<u8>), ApiError> {
        let (site, mail) = match draft {
            DevMailDraft::Reply { number, text } => self.compose_reply(number, &text)?,
            DevMailDraft::New { name, from, to, subject, text } => {
                let site = sites.iter().find(|s| s.mail.find_incoming_address(&to).is_some());
                let site =
                    site.ok_or_else(|| ApiError::NotFound("this incoming address".into()))?;
                let mail = compose_customer_mail(from, to, subject, text);
                (site.id.clone(), ComposedMail { from_name: name, ..mail })
            }
        };
        Ok((site, mail.to_mime_message().map_err(ApiError::InvalidArgument)?.formatted()))
    }

    /// Quotes the mail, as a mail program does.
    fn compose_reply(&self, number: u64, text: &str) -> Result<(SiteId, ComposedMail), ApiError> {
        let no_mail = || ApiError::NotFound("this mail".into());
        let kept = self.0.lock();
        let found = kept.newest_first.iter().find(|kept| kept.number == number);
        let KeptMail { site, mail, .. } = found.ok_or_else(no_mail)?;
        let quote: Vec<String> = mail.text.lines().map(|line| format!("> {line}")).collect();
        let text = format!("{text}\n\n{}\n", quote.join("\n"));
        let to = mail.reply_to.clone().ok_or_else(no_mail)?;
        let reply = compose_customer_mail(mail.to.clone(), to, reply_subject(&mail.subject), text);
        Ok((site.clone(), ComposedMail { references: vec![mail.message_id.clone()], ..reply }))
    }
}

fn compose_customer_mail(
    from: MailAddress,
    to: MailAddress,
    subject: String,
    text: String,
) -> ComposedMail {
    ComposedMail {
        message_id: format!("{}@{}", Uuid::now_v7(), from.domain()),
        from_name: String::new(),
        from,
        to,
        reply_to: None,
        bounces_to: None,
        subject,
        references: Vec::new(),
        author: MailAuthor::Person,
        unsubscribe_url: None,
        text,
        html: None,
        answer: AnswerParts::default(),
    }
}
