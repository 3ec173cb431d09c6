//! Decides who has written an email: its sender, the person in `Reply-To`, or a colleague in Cc.
//! Anybody can write these fields, so they verify an address only from a trusted relay.

use super::parsing::automatic_email::EmailAuthor;
use super::parsing::parsed_email::ParsedEmail;
use super::parsing::sender_check::check_sender;
use super::parsing::trusted_server::TrustedServer;
use super::personal_email::PersonalEmail;
use super::receiver_state::EmailReceiver;
use super::thread_search::FoundThread;
use super::threads::EmailSender;
use crate::channels::email::outgoing::EmailKey;
use crate::shared::event_pages::read_events_before;
use frontdesk_conversation::SenderCheck;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::Seq;
use frontdesk_desk_core::channels::email::copies::is_in_copy;
use frontdesk_desk_core::channels::email::{EmailSettings, IncomingAddress};
use frontdesk_rpc::ApiError;

/// Each costs several calls. "Reply to all" names the customer among the first.
const MAX_SEARCHED_RECIPIENTS: usize = 3;

pub(super) fn is_own_address(site: &EmailSettings, address: &EmailAddress) -> bool {
    site.sender_address.as_ref() == Some(address) || site.find_incoming_address(address).is_some()
}

impl ParsedEmail {
    /// No mail server checks `Reply-To`, or a `From` that can be read in several ways.
    pub(super) fn identify_sender(
        &mut self,
        site: &EmailSettings,
        threads: &[FoundThread],
        server: Option<&TrustedServer>,
    ) {
        let domain = self.from.as_ref().map_or("", EmailAddress::domain);
        let check_of_from = check_sender(&self.headers, domain, server);
        let is_relay = self.from.as_ref().is_some_and(|from| site.trusted_relays.contains(from));
        self.follow_reply_to(site, threads);

        self.check = match check_of_from {
            SenderCheck::Failed => SenderCheck::Failed,
            _ if self.has_ambiguous_sender || self.from.is_none() => SenderCheck::Claimed,
            _ if self.sent_by.is_none() => check_of_from,
            _ if is_relay => SenderCheck::Relayed,
            _ => SenderCheck::Claimed,
        };
    }

    /// Makes the person in `Reply-To` the sender, unless the email answers one that went to `From`.
    fn follow_reply_to(&mut self, site: &EmailSettings, threads: &[FoundThread]) {
        let Some((address, name)) = self.reply_to.take() else { return };
        let is_list = self.headers.values_of("list-id").next().is_some()
            && self.recipients.contains(&address);
        let is_answered =
            |from: &EmailAddress| threads.iter().any(|thread| thread.has_address(from));
        let keeps_from =
            self.from.as_ref().is_some_and(|from| *from == address || is_answered(from));
        if is_list || keeps_from || is_own_address(site, &address) {
            return;
        }

        // A robot with a new Reply-To in each answer would otherwise escape all limits of a sender.
        if self.author == EmailAuthor::Person && !threads.is_empty() && !is_answered(&address) {
            self.author = EmailAuthor::Machine;
        }

        // A mailbox without a name has its address as the name. A form's name is not the customer's.
        let is_form = self
            .from
            .as_ref()
            .is_none_or(|from| is_own_address(site, from) || site.trusted_relays.contains(from));
        if is_form || !name.contains('@') || self.sender_name.contains('@') {
            self.sender_name = name;
        }
        self.sent_by = Some(self.from.replace(address).map_or("<>".into(), String::from));
    }

    /// The site's addresses in To and Cc, each once. A field such as `Delivered-To` does not count,
    /// because it may name the one mailbox to which all addresses are forwarded.
    pub(super) fn list_named_mailboxes<'s>(
        &self,
        site: &'s EmailSettings,
    ) -> Vec<&'s IncomingAddress> {
        let mut named = Vec::new();
        for own in self.named_recipients.iter().filter_map(|to| site.find_incoming_address(to)) {
            if !named.contains(&own) {
                named.push(own);
            }
        }
        named
    }

    /// "Reply to all" adds these people.
    pub(super) fn other_recipients(&self, site: &EmailSettings) -> Vec<&EmailAddress> {
        let mut others = Vec::new();
        for to in &self.named_recipients {
            let is_sender =
                self.from.as_ref() == Some(to) || self.sent_by.as_deref() == Some(to.as_str());
            if !is_sender && !is_own_address(site, to) && !others.contains(&to) {
                others.push(to);
            }
        }
        others
    }
}

impl EmailReceiver {
    /// Our signed ids verify a reply only while nobody else can know them. A customer's "Reply to
    /// all" gives them to the other recipients.
    pub(super) async fn check_sender_in_thread(
        &self,
        sender: EmailSender<'_>,
        thread: &FoundThread,
    ) -> Result<SenderCheck, ApiError> {
        let check = sender.check_for_continuing(&thread.as_candidate()).unwrap_or(sender.check);
        if check == sender.check {
            return Ok(sender.check);
        }

        let (events, has_earlier) =
            read_events_before(&self.context, thread.summary.id, Seq::ZERO).await?;
        let mut emails = events.iter().filter_map(|event| event.body.email_facts());
        let had_copies = emails.any(|facts| !facts.cc.is_empty());
        Ok(if had_copies || has_earlier { sender.check } else { check })
    }

    /// The conversation in which the sender is in Cc. Its customer must be a recipient of this
    /// email, because the customer can read the conversation. A side conversation takes nobody
    /// else, because it is erased with the customer of its parent.
    pub(super) async fn find_thread_of_colleague(
        &self,
        personal: &PersonalEmail<'_>,
        key: &EmailKey,
        signed_threads: &[FoundThread],
    ) -> Result<Option<FoundThread>, ApiError> {
        let PersonalEmail { site, email, from, sender, .. } = *personal;
        let others = email.other_recipients(&site.email);
        let has_own_thread = signed_threads.iter().any(|thread| thread.has_address(from));
        if others.is_empty() || has_own_thread || sender.is_claimant() {
            return Ok(None);
        }

        let mut ids = Vec::from_iter(signed_threads.iter().map(|thread| thread.summary.id));
        ids.extend(
            email.references.iter().filter_map(|id| Some(key.parse_message_id(id)?.conversation)),
        );
        let signed_ids = ids.clone();
        for other in others.iter().take(MAX_SEARCHED_RECIPIENTS) {
            let threads = self.find_unsigned_threads(&site.id, email, other.as_str()).await?;
            ids.extend(threads.iter().map(|thread| thread.summary.id));
        }

        for thread in self.load_threads(ids).await? {
            let is_signed = signed_ids.contains(&thread.summary.id);
            let thread = FoundThread { is_signed, has_sender_in_copy: true, ..thread };
            let summary = &thread.summary;
            let is_addressed = others.iter().any(|to| thread.has_address(to));
            if summary.site == site.id
                && summary.verified_email().is_some()
                && is_addressed
                && !summary.is_side_conversation()
                && sender.check_for_continuing(&thread.as_candidate()).is_some()
            {
                let (events, _) = read_events_before(&self.context, summary.id, Seq::ZERO).await?;
                if is_in_copy(&events, from) {
                    return Ok(Some(thread));
                }
            }
        }
        Ok(None)
    }
}
