//! Adds the address of a new mailbox to a site's document, with all checks of a document.

use super::site_documents::SiteDocuments;
use super::taken_addresses::MailboxServers;
use crate::shared::error::DeskError;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_rpc::ApiError;
use serde_json::json;

impl SiteDocuments {
    /// It also becomes the sender of a site that has none. Without `author`, this only checks.
    pub(crate) async fn add_email_address(
        &self,
        site: &SiteId,
        address: &EmailAddress,
        servers: MailboxServers,
        author: Option<AuditAuthor>,
    ) -> Result<(), DeskError> {
        let (mut document, options) = self.load_document_to_edit(site).await?;
        let mut email = document["email"].take();

        let mut addresses = email["addresses"].as_array().cloned().unwrap_or_default();
        if addresses.iter().all(|listed| listed["address"] != address.as_str()) {
            addresses.push(json!({ "address": address }));
        }
        email["addresses"] = addresses.into();
        if email["sender_address"].is_null() {
            email["sender_address"] = address.as_str().into();
        }

        let text = json!({ "email": email }).to_string();
        let applying =
            self.apply_with_mailbox(site, &text, options, author, Some((address, servers)));
        match applying.await?.problems.first() {
            Some(problem) => Err(ApiError::invalid_field("address", &problem.reason).into()),
            None => Ok(()),
        }
    }
}
