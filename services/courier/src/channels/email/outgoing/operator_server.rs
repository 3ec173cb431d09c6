//! Keeps a site to its granted domains in every header that tells the reader where an email from
//! the operator's server has come from: `From`, `Reply-To` and the sender's name.

use super::mime::ComposedEmail;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::domain_grants::DomainGrant;

/// The ordinary one, and the two others that Unicode has.
const AT_SIGNS: [char; 3] = ['@', '\u{ff20}', '\u{fe6b}'];

/// The connected mailbox at `reply_to`, if the operator's server would otherwise have to name it
/// without a grant. That mailbox then sends the email itself.
pub(super) fn find_ungranted_mailbox<'s>(
    site: &'s SiteConfig,
    grants: &[DomainGrant],
    reply_to: Option<&EmailAddress>,
) -> Option<&'s EmailAddress> {
    let mailbox = site.find_sending_mailbox(reply_to?)?;
    let is_ungranted = site.find_sending_mailbox(site.email.sender_address.as_ref()?).is_none()
        && !site.may_use_domain(mailbox.address.domain(), grants);
    is_ungranted.then_some(&mailbox.address)
}

/// Returns the domain that lacks a grant, if the email must not leave.
pub(super) fn apply_domain_grants(
    site: &SiteConfig,
    grants: &[DomainGrant],
    email: &mut ComposedEmail,
) -> Result<(), String> {
    let mut domains = email.reply_to.iter().chain([&email.from]).map(EmailAddress::domain);
    if let Some(domain) = domains.find(|domain| !site.may_use_domain(domain, grants)) {
        return Err(domain.to_owned());
    }

    // Many mail clients show only the name, so an address in it passes for the sender.
    let is_allowed = |word: &&str| {
        let address = word.parse::<EmailAddress>().ok();
        let domain = address.as_ref().map_or("", EmailAddress::domain);
        !word.contains(AT_SIGNS) || site.may_use_domain(domain, grants)
    };
    let words: Vec<&str> = email.from_name.split_whitespace().filter(is_allowed).collect();
    email.from_name = words.join(" ");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::channels::email::incoming::link_tests::build_context;
    use crate::channels::email::outgoing::dev_mailbox::DevMailbox;
    use crate::channels::email::outgoing::mailer::{EmailDraft, EmailTransport, Mailer};
    use crate::channels::email::outgoing::texts::texts_for_language;
    use frontdesk_desk_core::channels::email::EmailClass;
    use frontdesk_desk_fakes::TestSite;
    use frontdesk_fakes::{TestClock, at_minute};
    use std::sync::Arc;

    #[tokio::test]
    async fn reply_address_and_name_keep_to_the_granted_domains() {
        let (context, _roles, _folder) = build_context(TestClock::stopped_at(at_minute(100)));
        let mut site = TestSite::default().config;
        Arc::make_mut(&mut site.email).sender_address = "help@tea.example".parse().ok();
        context.store.put_site_if_unchanged(site.clone(), 0).await.unwrap();
        let grants = [DomainGrant { site: site.id.clone(), domain: "tea.example".into() }];
        let client = context.settings.build_outbound_client().unwrap();
        let mailer =
            Mailer::new(context, EmailTransport::DevMailbox(DevMailbox::default()), client);

        for (reply_to, name, sent_name) in [
            ("sales@tea.example", "Tea sales@tea.example", Some("Tea sales@tea.example")),
            ("sales@tea.example", "Bank <ceo@bank.example>", Some("Bank")),
            ("sales@tea.example", "ceo\u{ff20}bank.example", Some("")),
            ("sales@tea.example", "ceo@bank.example,x.tea.example", Some("")),
            ("ceo@bank.example", "Tea", None),
        ] {
            let to = "ada@customer.test".parse().unwrap();
            let admitted = mailer.admit_staff_email(&site, to, EmailClass::Staff).await.unwrap();
            let mut draft = EmailDraft::automatic(texts_for_language("en"), "Hello".into());
            draft.reply_to = reply_to.parse().ok();
            let mut email = mailer.compose_email(&site, &admitted, draft).await.unwrap();
            email.from_name = name.into();

            let result = apply_domain_grants(&site, &grants, &mut email);

            assert_eq!(result.is_ok().then_some(email.from_name.as_str()), sent_name, "{name}");
        }
    }
}
