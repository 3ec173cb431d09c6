//! Creates a site for the operator, at any time.

use super::{DEFAULT_ADMINISTRATOR_NAME, NewSite, SiteSetup, new_administrator};
use crate::access::passwords::Password;
use crate::shared::error::DeskError;
use crate::shared::validate;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::sql;
use serde_json::json;

impl SiteSetup {
    /// Returns the site, and the temporary password of its administrator.
    pub async fn create_site(
        &self,
        name: &SiteId,
        title: &str,
        admin_email: &str,
        operator: AuditAuthor,
    ) -> Result<(SiteConfig, Password), DeskError> {
        let site = self.choose_unused_id(name).await?;
        let id = AgentId::from_uuid(uuid::Uuid::now_v7());
        let administrator =
            new_administrator(id, site.clone(), admin_email, DEFAULT_ADMINISTRATOR_NAME)?;
        let document = json!({ "title": validate::normalize_name(title)? }).to_string();
        let password = Password::temporary(operator.at);

        // The first site of an installation ends the setup link.
        let mark = sql!(
            "INSERT INTO setup SELECT TRUE, $1::text, $2::uuid
            WHERE NOT EXISTS (SELECT 1 FROM sites WHERE id NOT IN ($1, $3)) ON CONFLICT DO NOTHING",
            site,
            id,
            SiteId::platform()
        );
        let site = NewSite::with_password(&document, administrator, &password, mark);
        let created = self.store_new_site(site, operator).await?;
        Ok((created, password))
    }

    /// Tokens, links and the audit log name a deleted site's id, so its successor gets a number.
    pub(super) async fn choose_unused_id(&self, name: &SiteId) -> Result<SiteId, DeskError> {
        let mut id = name.clone();
        let mut number = 1_u32;
        while self.store.is_site_deleted(&id).await? {
            number += 1;
            id = format!("{name}-{number}").parse()?;
        }
        Ok(id)
    }
}
