//! Links that open one conversation.

mod store;
#[cfg(test)]
mod store_tests;

use crate::access::passwords::random_characters;
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::site_records::SiteRecords;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::conversation_link::{
    CONVERSATION_LINK_LIFETIME, ConversationLink,
};
use frontdesk_desk_rpc::link_secret::{LINK_RANDOM_CHARS, build_link_secret};
use frontdesk_desk_store::desk::{FeatureTables, PersonalData};
use frontdesk_store::schema;
use sha2::{Digest as _, Sha256};

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables {
        schema: Some(schema!("conversation_links")),
        personal_data: PERSONAL_DATA,
    },
    handlers: &[],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Kept {
    tables: &["conversation_links"],
    reason: "a link expires, and opens only what the erasure has left",
}];

pub(crate) async fn store_conversation_link(
    desk: &SiteRecords,
    site: &SiteId,
    conversation: ConversationId,
    binding: &str,
    now: Timestamp,
) -> Result<String, DeskError> {
    let secret = build_link_secret(&random_characters(LINK_RANDOM_CHARS), binding);
    let expires_at = now + CONVERSATION_LINK_LIFETIME;
    let link = ConversationLink { site: site.clone(), conversation, expires_at };
    desk.store.add_conversation_link(Sha256::digest(&secret).into(), link, now).await?;
    Ok(secret)
}

pub(crate) async fn load_conversation_link(
    desk: &SiteRecords,
    secret: &str,
    now: Timestamp,
) -> Result<ConversationLink, DeskError> {
    let link = desk.store.find_conversation_link(Sha256::digest(secret).into()).await?;
    link.filter(|link| now < link.expires_at).ok_or(DeskError::NotFound("link"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{demo_site_id, start_demo_desk};
    use frontdesk_desk_rpc::desk::Desk as _;
    use frontdesk_rpc::ApiError;

    #[tokio::test]
    async fn link_opens_its_conversation_until_it_expires() {
        let (desk, _temp) = start_demo_desk().await;
        let site = demo_site_id();
        let id = ConversationId::from_uuid(uuid::Uuid::now_v7());
        let now = Timestamp::from_millis(1_000);
        let secret = desk.create_conversation_link(&site, id, "ada@shop.test", now).await.unwrap();
        let link = desk.read_conversation_link(&secret, now).await.unwrap();
        assert_eq!((&link.site, link.conversation), (&site, id));
        let no_link = Err(ApiError::NotFound("link".into()));
        assert_eq!(desk.read_conversation_link(&secret, link.expires_at).await, no_link);
        assert_eq!(desk.read_conversation_link(&secret[1..], now).await, no_link);
    }
}
