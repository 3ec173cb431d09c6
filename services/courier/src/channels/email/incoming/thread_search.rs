//! Finds the site of an email and the conversations to which it refers. Finding one gives the
//! sender no right: `threads.rs` decides that.

use super::parsing::automatic_email::EmailAuthor;
use super::parsing::email_identity::email_id_of_sender;
use super::parsing::parsed_email::ParsedEmail;
use super::receiver_state::EmailReceiver;
use super::threads::ThreadCandidate;
use crate::channels::email::outgoing::{EmailKey, EmailRecipient};
use crate::conversations::search::find_conversations_by_reference;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_conversation::tickets::ConversationReference;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_rpc::desk::list_sites_including;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// For each way to search. Each costs a call, and the sender chooses how many there are.
const MAX_CANDIDATES: usize = 4;

pub(super) struct FoundThread {
    pub(super) summary: ConversationSummary,
    /// The email has our Message-ID or plus-address for the conversation's present address. For a
    /// sender in Cc, any of our ids for the conversation counts.
    pub(super) is_signed: bool,
    pub(super) has_sender_in_copy: bool,
}

impl FoundThread {
    pub(super) fn has_address(&self, address: &EmailAddress) -> bool {
        self.summary.email_address.iter().any(|own| own.eq_ignore_ascii_case(address.as_str()))
    }

    pub(super) fn as_candidate(&self) -> ThreadCandidate<'_> {
        ThreadCandidate {
            id: self.summary.id,
            is_signed: self.is_signed,
            has_sender_in_copy: self.has_sender_in_copy,
            visitor: VisitorId::from_uuid(self.summary.visitor.id),
            email_address: self.summary.email_address.as_deref(),
            check: self.summary.email_check(),
            is_imported: self.summary.ticket.import.is_some(),
        }
    }
}

impl EmailReceiver {
    pub(super) async fn load_threads(
        &self,
        conversations: Vec<ConversationId>,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let mut distinct = Vec::new();
        for conversation in conversations {
            if !distinct.contains(&conversation) && distinct.len() < MAX_CANDIDATES {
                distinct.push(conversation);
            }
        }
        let mut threads = Vec::new();
        for conversation in distinct {
            let summary = self.context.find_summary(conversation).await?;
            threads.extend(summary.map(|summary| FoundThread {
                summary,
                is_signed: false,
                has_sender_in_copy: false,
            }));
        }
        Ok(threads)
    }

    /// By our Message-IDs, then by plus-addresses. They may belong to any site. One that went to an
    /// earlier address of its conversation counts as unsigned.
    pub(super) async fn find_signed_threads(
        &self,
        email: &ParsedEmail,
        key: &EmailKey,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let tokens = list_own_tokens(email, key);
        let conversations = tokens.iter().map(|(conversation, _)| *conversation).collect();
        let mut threads = self.load_threads(conversations).await?;

        for FoundThread { summary, is_signed, .. } in &mut threads {
            // Only the first one counts, so an email is one guess.
            if let Some((_, token)) = tokens.iter().find(|(id, _)| *id == summary.id)
                && let Some(to) = summary.email_address.as_deref()
                && key.was_sent_to(token, summary.id, to)
            {
                *is_signed = true;
            }
        }
        Ok(threads)
    }

    /// By the Message-IDs of another system: the latest that the email cites, and the first.
    async fn find_imported_threads(
        &self,
        site: &SiteId,
        email: &ParsedEmail,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let (latest, earlier) =
            email.references.split_at(email.references.len().min(MAX_CANDIDATES));
        let mut conversations = Vec::new();
        for id in latest.iter().chain(earlier.last()) {
            let call = find_conversations_by_reference(&self.context, site, format!("<{id}>"));
            conversations.extend(call.await?);
        }
        self.load_threads(conversations).await
    }

    /// By the sender's own earlier emails, then by the reference in the subject, then by imported
    /// ids.
    pub(super) async fn find_unsigned_threads(
        &self,
        site: &SiteId,
        email: &ParsedEmail,
        sender_key: &str,
    ) -> Result<Vec<FoundThread>, ApiError> {
        let mut conversations = Vec::new();
        for message_id in email.references.iter().take(MAX_CANDIDATES) {
            for passed_dmarc in [true, false] {
                let earlier_email =
                    email_id_of_sender(sender_key, passed_dmarc, message_id.as_bytes());
                let record = self.context.store.find_incoming_email(site, &earlier_email).await?;
                conversations.extend(record.map(|r| r.conversation));
            }
        }

        // Anybody can type an address and a reference into a form.
        let subject = if email.sent_by.is_none() { email.subject.as_str() } else { "" };
        let references: Vec<_> =
            ConversationReference::find_in_text(subject).take(MAX_CANDIDATES).collect();
        for reference in references {
            let call = find_conversations_by_reference(&self.context, site, reference.to_string());
            conversations.extend(call.await?);
        }

        let mut threads = self.load_threads(conversations).await?;
        threads.extend(self.find_imported_threads(site, email).await?);
        threads.retain(|thread| thread.summary.site == *site);
        Ok(threads)
    }

    /// For a mailbox that several sites share. An email to an address that two sites claim needs a
    /// signed thread, so that no site can take the email of another.
    pub(super) async fn find_addressed_site(
        &self,
        email: &ParsedEmail,
        signed_threads: &[FoundThread],
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        let desk = &*self.context.desk;
        let addresses = email.recipients.iter().chain(&self.mailbox_address);
        let mut sites =
            list_sites_including(desk, addresses.map(SiteMark::of_address).collect()).await?;
        let sites_of_threads: Vec<_> = signed_threads.iter().map(|t| &t.summary.site).collect();
        for id in &sites_of_threads {
            if sites.iter().all(|site| site.id != **id) {
                sites.extend(desk.find_site_config(id).await?);
            }
        }

        let site = choose_site_by_envelope_first(&sites, email, &sites_of_threads);
        let mailbox = self.mailbox_address.as_ref();
        let site = site.or_else(|| choose_mailbox_owner(&sites, &email.recipients, mailbox));

        // A site still lists an address after the operator has withdrawn the grant for its domain.
        let grants = &self.context.settings.domain_grants;
        let is_granted = |site: &SiteConfig| {
            email.recipients.iter().chain(mailbox).any(|to| {
                site.email.find_incoming_address(to).is_some()
                    && site.may_use_domain(to.domain(), grants)
            })
        };
        let Some(site) = site else { return Ok(None) };
        let may_read = sites.len() == 1 || sites_of_threads.contains(&&site.id) || is_granted(site);
        Ok(may_read.then(|| site.clone()))
    }

    pub(super) async fn list_likely_sites(
        &self,
        email: &ParsedEmail,
    ) -> Result<Vec<SiteId>, ApiError> {
        let recipients = email.recipients.iter().chain(&self.mailbox_address);
        let domains = Vec::from_iter(recipients.map(EmailAddress::domain));
        let marks = domains.iter().map(|domain| SiteMark::EmailDomain((*domain).to_owned()));

        let mut sites = list_sites_including(&*self.context.desk, marks.collect()).await?;
        sites.retain(|site| {
            site.email.addresses.iter().any(|own| domains.contains(&own.address.domain()))
        });
        Ok(sites.iter().map(|site| site.id.clone()).collect())
    }
}

/// Our Message-IDs and plus tags in the email, each with its conversation.
fn list_own_tokens<'e>(email: &'e ParsedEmail, key: &EmailKey) -> Vec<(ConversationId, &'e str)> {
    let by_id = email.references.iter().filter_map(|id| {
        let reference = key.parse_message_id(id)?;
        // The Message-ID of a transcript for a third party serves only to match a bounce.
        let is_usable = reference.recipient == EmailRecipient::Visitor
            || email.author == EmailAuthor::MailServer;
        is_usable.then_some((reference.conversation, id.as_str()))
    });
    let tags = email.recipients.iter().filter_map(EmailAddress::plus_tag);
    by_id.chain(tags.filter_map(|tag| Some((key.parse_plus_tag(tag)?, tag)))).collect()
}

/// The recipient for which the mail server has delivered this copy decides, also one in Bcc. The
/// others may be outsiders, whose addresses any site can list, and any site can start a thread.
fn choose_site_by_envelope_first<'s>(
    sites: &'s [Arc<SiteConfig>],
    email: &ParsedEmail,
    sites_of_threads: &[&SiteId],
) -> Option<&'s Arc<SiteConfig>> {
    let (named, delivered) = email.recipients.split_at(email.named_recipients.len());
    // The first field names the mailbox itself, which gets the emails of all sites.
    let is_alias = |to: &EmailAddress| delivered.first() != Some(to);
    let mut envelope = delivered.to_vec();
    envelope.retain(|to| named.contains(to) || is_alias(to));
    envelope.sort_by_key(|to| (!named.contains(to), !is_alias(to)));

    choose_addressed_site(sites, &envelope, &[])
        .or_else(|| choose_addressed_site(sites, &email.recipients, sites_of_threads))
}

/// An email in a site's own mailbox is that site's, also with support in Bcc or to an unlisted alias.
fn choose_mailbox_owner<'s>(
    sites: &'s [Arc<SiteConfig>],
    recipients: &[EmailAddress],
    mailbox: Option<&EmailAddress>,
) -> Option<&'s Arc<SiteConfig>> {
    if let [only] = sites {
        return Some(only);
    }
    let with_mailbox = Vec::from_iter(recipients.iter().chain(mailbox).cloned());
    choose_addressed_site(sites, &with_mailbox, &[])
}

fn choose_addressed_site<'s>(
    sites: &'s [Arc<SiteConfig>],
    recipients: &[EmailAddress],
    sites_of_threads: &[&SiteId],
) -> Option<&'s Arc<SiteConfig>> {
    let owners_of = |to: &EmailAddress| -> Vec<_> {
        // A site that reads an address at its own server has no claim to it in the shared mailbox.
        let is_shared =
            |site: &SiteConfig| site.find_mailbox(to).is_none_or(|own| own.imap.is_none());
        sites
            .iter()
            .filter(|site| site.email.find_incoming_address(to).is_some() && is_shared(site))
            .collect()
    };
    let owners: Vec<_> = recipients.iter().map(owners_of).collect();
    let is_contested = owners.iter().any(|owners| owners.len() > 1);
    let addressed = if is_contested { Vec::new() } else { owners.concat() };
    let has_thread = |site: &&Arc<SiteConfig>| sites_of_threads.contains(&&site.id);
    let site = addressed.iter().copied().find(has_thread).or(addressed.first().copied());
    site.or_else(|| sites.iter().find(has_thread))
}

#[cfg(test)]
mod tests {
    use super::super::parsing::parsed_email::parse_email;
    use super::*;
    use frontdesk_desk_core::channels::email::{EmailSettings, IncomingAddress};
    use frontdesk_desk_fakes::TestSite;
    use frontdesk_desk_rpc::incoming_email::RawEmail;

    fn site_with_addresses(id: &str, addresses: &[&str]) -> Arc<SiteConfig> {
        let to_incoming = |to: &&str| IncomingAddress::from(to.parse::<EmailAddress>().unwrap());
        let addresses = addresses.iter().map(to_incoming).collect();
        let email = Arc::new(EmailSettings { addresses, ..EmailSettings::default() });
        Arc::new(SiteConfig { id: id.parse().unwrap(), email, ..TestSite::default().config })
    }

    #[test]
    fn email_to_an_unknown_address_goes_to_the_owner_of_the_mailbox() {
        let sites = [
            site_with_addresses("one", &["both@x.example"]),
            site_with_addresses("two", &["both@x.example", "box@x.example"]),
        ];
        let mailbox: EmailAddress = "box@x.example".parse().unwrap();
        let choose = |count: usize, to: &str, mailbox| {
            choose_mailbox_owner(&sites[..count], &[to.parse().unwrap()], mailbox)
                .map(|site| site.id.as_str())
        };

        assert_eq!(choose(1, "alias@x.example", None), Some("one"));
        assert_eq!(choose(2, "alias@x.example", Some(&mailbox)), Some("two"));
        assert_eq!(choose(2, "alias@x.example", None), None);
        assert_eq!(choose(2, "both@x.example", Some(&mailbox)), None);
    }

    #[test]
    fn site_gets_no_foreign_email_by_listing_another_recipient() {
        let sites = [
            site_with_addresses("greedy", &["bob@y.example", "box@x.example"]),
            site_with_addresses("shop", &["shop@x.example"]),
        ];
        for field in ["Cc", "Bcc"] {
            let source = format!(
                "Delivered-To: box@x.example\r\nX-Original-To: shop@x.example\r\n\
                 To: bob@y.example\r\n{field}: shop@x.example\r\n\r\nHi"
            );
            let email = parse_email(RawEmail::from_bytes(source.into_bytes())).unwrap();

            let site = choose_site_by_envelope_first(&sites, &email, &[&sites[0].id]);

            assert_eq!(site.map(|site| site.id.as_str()), Some("shop"), "{field}");
        }
    }

    #[test]
    fn email_to_a_contested_address_needs_a_signed_thread() {
        let sites = [
            site_with_addresses("one", &["both@x.example", "one@x.example"]),
            site_with_addresses("two", &["both@x.example"]),
        ];
        let choose = |recipients: &[&str], sites_of_threads: &[&SiteId]| {
            let recipients: Vec<_> = recipients.iter().map(|to| to.parse().unwrap()).collect();
            choose_addressed_site(&sites, &recipients, sites_of_threads).map(|s| s.id.as_str())
        };
        assert_eq!(choose(&["one@x.example"], &[]), Some("one"));
        assert_eq!(choose(&["both@x.example"], &[]), None);
        assert_eq!(choose(&["both@x.example", "one@x.example"], &[]), None);
        assert_eq!(choose(&["both@x.example"], &[&sites[1].id]), Some("two"));
    }
}
