//! Keeps a site away from the addresses of other sites. The operator's mail servers serve all sites,
//! so no site may use them in the domain of another.

use frontdesk_core::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::site::SiteConfig;
use std::collections::HashSet;

#[derive(Debug, Default)]
pub(in crate::configuration) struct TakenEmailAddresses {
    /// Other sites receive emails or bounces there. Without plus tags.
    addresses: HashSet<EmailAddress>,
    domains: HashSet<String>,
    /// The site's own addresses that need no server of the operator, such as one at Gmail.
    independent: HashSet<EmailAddress>,
}

/// The mail servers through which an address sends and receives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MailboxServers {
    BothOwn,
    OfOperator,
}

impl MailboxServers {
    pub(crate) fn of_endpoints<T>(imap: Option<&T>, smtp: Option<&T>) -> Self {
        if imap.is_some() && smtp.is_some() { Self::BothOwn } else { Self::OfOperator }
    }
}

fn list_addresses(site: &SiteConfig) -> impl Iterator<Item = &EmailAddress> {
    site.email.addresses.iter().map(|incoming| &incoming.address).chain(&site.email.sender_address)
}

/// DMARC lets a domain's signature cover its subdomains, and the other way round.
fn are_related(domain: &str, other: &str) -> bool {
    let is_below =
        |one: &str, parent: &str| one.strip_suffix(parent).is_some_and(|rest| rest.ends_with('.'));
    domain == other || is_below(domain, other) || is_below(other, domain)
}

impl TakenEmailAddresses {
    pub(in crate::configuration) fn of_other_sites<'a>(
        own_site: &SiteId,
        sites: impl Iterator<Item = &'a SiteConfig>,
        shared_domains: &[String],
    ) -> Self {
        let (own, others): (Vec<_>, Vec<_>) = sites.partition(|site| site.id == *own_site);
        let mut taken = Self::default();
        for address in others.into_iter().flat_map(list_addresses) {
            taken.addresses.insert(address.without_plus_tag());
            taken.domains.insert(address.domain().to_owned());
        }
        for mailbox in own.iter().flat_map(|site| &site.mailboxes) {
            let servers =
                MailboxServers::of_endpoints(mailbox.imap.as_ref(), mailbox.smtp.as_ref());
            taken.set_servers(&mailbox.address, servers);
        }

        // A site keeps a domain in which it already uses the operator's servers.
        let served = own
            .into_iter()
            .flat_map(list_addresses)
            .filter(|address| !taken.independent.contains(&address.without_plus_tag()));
        let mut free = Vec::from_iter(served.map(|address| address.domain().to_owned()));
        free.extend(shared_domains.iter().map(|domain| domain.to_ascii_lowercase()));
        taken.domains.retain(|domain| !free.iter().any(|own| are_related(domain, own)));
        taken
    }

    pub(in crate::configuration) fn set_servers(
        &mut self,
        address: &EmailAddress,
        servers: MailboxServers,
    ) {
        match servers {
            MailboxServers::BothOwn => self.independent.insert(address.clone()),
            MailboxServers::OfOperator => self.independent.remove(address),
        };
    }

    pub(super) fn has_address(&self, address: &EmailAddress) -> bool {
        self.addresses.contains(&address.without_plus_tag())
    }

    /// A mailbox loses its servers when `site` no longer lists it.
    pub(super) fn has_domain_of(&self, address: &EmailAddress, site: &SiteConfig) -> bool {
        let listed = site.email.find_incoming_address(address);
        listed.is_none_or(|listed| !self.independent.contains(&listed.address))
            && self.domains.iter().any(|taken| are_related(taken, address.domain()))
    }
}
