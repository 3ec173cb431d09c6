//! Finds what a site's routes and rules ask about a company. A conversation stores only that.

use crate::customers::companies::CompanyRecord;
use crate::customers::records::CustomerAttribute;
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::CompanyFacts;
use frontdesk_conversation::automation::queue_routes::{COMPANY_ATTRIBUTE_PREFIX, RouteConditions};
use frontdesk_core::shortened::Shortened;
use std::collections::BTreeMap;
use std::sync::Arc;

/// More than the value of a condition can have.
const MAX_FIELD_BYTES: usize = 300;

impl SiteConfig {
    /// With the name of each route and rule.
    fn named_conditions(&self) -> impl Iterator<Item = (&str, &RouteConditions)> {
        let of_routes = self.routes.iter().map(|route| (route.name.as_str(), &route.conditions));
        of_routes.chain(self.rules.rules.iter().map(|rule| (&*rule.name, &rule.conditions.visit)))
    }

    /// The first route or rule that would stop matching the company.
    pub fn find_condition_broken_by_rename(&self, old: &str, new: &str) -> Option<&str> {
        self.named_conditions()
            .find(|(_, when)| when.allows_company(Some(old)) && !when.allows_company(Some(new)))
            .map(|(name, _)| name)
    }

    pub fn facts_of_company(&self, company: &CompanyRecord) -> Arc<CompanyFacts> {
        let mut fields = BTreeMap::new();
        for key in self.named_conditions().flat_map(|(_, when)| when.attributes.keys()) {
            let name = key.strip_prefix(COMPANY_ATTRIBUTE_PREFIX);
            let value = match name.and_then(|name| company.attributes.get(name)) {
                Some(CustomerAttribute::Text(text)) => {
                    Shortened::to_bytes(text, MAX_FIELD_BYTES).sample().to_owned()
                }
                Some(CustomerAttribute::Number(number)) => number.to_string(),
                Some(CustomerAttribute::Flag(flag)) => flag.to_string(),
                Some(CustomerAttribute::Time(time)) => time.as_millis().to_string(),
                None => continue,
            };
            fields.insert(key.as_str().into(), value.into());
        }

        let priority = company.priority.as_ref().and_then(|name| self.tickets.find_priority(name));
        let priority_minutes = priority.map_or(0, |priority| priority.minutes);
        Arc::new(CompanyFacts { name: company.name.as_str().into(), priority_minutes, fields })
    }
}
