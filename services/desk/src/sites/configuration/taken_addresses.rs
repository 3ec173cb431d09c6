//! Keeps a site away from the addresses of other sites, and from domains that the operator has not
//! granted to it. This tells an administrator early. The courier checks the grants for each email.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::domain_grants::{DomainGrant, DomainRight};
use std::collections::HashSet;

#[derive(Debug, Default)]
pub(crate) struct TakenEmailAddresses {
    /// Other sites receive emails or bounces there. Without plus tags.
    addresses: HashSet<EmailAddress>,
    /// The site's own addresses that need no server of the operator, such as one at Gmail.
    independent: HashSet<EmailAddress>,
    grants: Vec<DomainGrant>,
    has_other_sites: bool,
    /// The domains in which the site already uses the operator's servers.
    used_domains: HashSet<String>,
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

impl TakenEmailAddresses {
    pub(in crate::sites::configuration) fn of_other_sites<'a>(
        own_site: &SiteId,
        sites: impl Iterator<Item = &'a SiteConfig>,
        grants: &[DomainGrant],
    ) -> Self {
        let (own, others): (Vec<_>, Vec<_>) = sites.partition(|site| site.id == *own_site);
        let mut taken = Self {
            grants: grants.to_vec(),
            has_other_sites: !others.is_empty(),
            ..Self::default()
        };
        for other in others {
            // Anybody can connect an address to servers of their own, so that reserves nothing.
            let claimed = list_addresses(other)
                .filter(|address| other.may_use_domain(address.domain(), grants));
            taken.addresses.extend(claimed.map(EmailAddress::without_plus_tag));
        }

        for site in own {
            for mailbox in &site.mailboxes {
                let servers =
                    MailboxServers::of_endpoints(mailbox.imap.as_ref(), mailbox.smtp.as_ref());
                taken.set_servers(&mailbox.address, servers);
            }
            for address in list_addresses(site) {
                if taken.needs_operator(address, site) {
                    taken.used_domains.insert(address.domain().to_owned());
                }
            }
            taken.used_domains.extend(site.help_centre.domain.clone());
        }
        taken
    }

    pub(in crate::sites::configuration) fn set_servers(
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
    pub(super) fn needs_operator(&self, address: &EmailAddress, site: &SiteConfig) -> bool {
        let listed = site.email.find_incoming_address(address);
        listed.is_none_or(|listed| !self.independent.contains(&listed.address))
    }

    /// Once it has neighbours, the first site keeps its domains, but needs a grant for a new one.
    pub(super) fn lacks_grant(&self, domain: &str, site: &SiteConfig) -> bool {
        match site.right_to_domain(domain, &self.grants) {
            DomainRight::Granted => false,
            DomainRight::OfFirstSite => self.has_other_sites && !self.used_domains.contains(domain),
            DomainRight::Denied => true,
        }
    }
}
