//! Two colleagues write from their company's domain. The checker finds any text that reaches the other.

use crate::week::api::text_of;
use crate::week::ledger::Channel;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn ask_as_company_member(&mut self) -> Option<()> {
        let domain = format!("firm{}.example", self.ledger.customers.len());
        let company = json!({ "name": domain, "domains": [domain] });
        let company = self.api.call(&self.shop.owner, "POST /v1/companies", company).await;
        let query = format!("companyId={}", text_of(&company["companyId"]));

        for count in 1..=2 {
            let customer = self.ledger.add_customer(Channel::Email);
            self.ledger.customers[customer].address = format!("customer{customer}@{domain}");
            self.ask(customer, "Where is our invoice?", true).await;
            let screen = self.open_last_question().await?;

            let events = &self.threads[&screen.id].events;
            assert!(
                events.iter().any(|event| event["companyChanged"]["company"]["name"] == domain)
            );
            assert_eq!(self.api.list_conversations(&self.shop.owner, &query).await.len(), count);
        }
        Some(())
    }
}
