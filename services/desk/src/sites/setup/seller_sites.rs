//! Creates a site for the operator's API. It hashes no password, because that would take longer than
//! everything else together.

use super::{DEFAULT_ADMINISTRATOR_NAME, NewSite, SiteSetup, new_administrator};
use crate::access::platform_sign_in::link_account_statement;
use crate::shared::error::DeskError;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::operator_terms::OperatorTerms;

pub(crate) struct SellerSite {
    pub(crate) name: SiteId,
    pub(crate) title: Option<String>,
    pub(crate) template: String,
    pub(crate) owner_email: String,
    pub(crate) owner_name: Option<String>,
    pub(crate) owner_platform_id: Option<String>,
    pub(crate) terms: OperatorTerms,
}

impl SiteSetup {
    /// Returns the site that an earlier call with the same `creation_digest` has made, if there is one.
    pub(crate) async fn create_seller_site(
        &self,
        seller: SellerSite,
        operator: AuditAuthor,
    ) -> Result<SiteConfig, DeskError> {
        let id = self.choose_unused_id(&seller.name).await?;
        let owner_id = AgentId::from_uuid(uuid::Uuid::now_v7());
        let owner_name = seller.owner_name.as_deref().unwrap_or(DEFAULT_ADMINISTRATOR_NAME);
        let administrator =
            new_administrator(owner_id, id.clone(), &seller.owner_email, owner_name)?;
        let link = seller.owner_platform_id.map(|own| link_account_statement(&id, owner_id, &own));

        let digest = seller.terms.creation_digest.clone();
        let is_blank = seller.template.trim().is_empty();
        let new_site = NewSite {
            document: if is_blank { "{}".to_owned() } else { seller.template },
            title: seller.title,
            terms: seller.terms,
            administrator,
            password: None,
            further_changes: Vec::from_iter(link),
        };
        let error = match self.store_new_site(new_site, operator).await {
            Ok(site) => return Ok(site),
            Err(error) => error,
        };

        // The first attempt may have ended after its commit, or may have run beside this one.
        match self.store.find_site(&id).await? {
            Some(stored) if stored.value.terms.creation_digest == digest => Ok(stored.value),
            Some(_) => Err(DeskError::Taken("the name of the site")),
            None => Err(error),
        }
    }
}
