//! Signs people in through the operator's links, and lets them switch between sites.
//!
//! A seller with six shops has an account in each of six sites. The operator gives all of them the same
//! platform id, and asks for a link whenever the seller wants to open the workspace. An equal email
//! address links nothing, because any site can create an account with any address.
//!
//! A site's administrator can reset every password there, and so sign in to a shared account. The
//! gateway therefore lets only a token that began with a link ask for the other sites. Whenever an
//! account gets another platform id, its tokens and links end, so that they cannot reach the sites of
//! the new person.

pub(crate) mod access_kind;
mod store;

pub(crate) use store::link_account_statement;

use crate::access::audit::SignInMethod;
use crate::access::sign_in::SignIns;
use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::validate::normalize_email;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::password_link::LinkTokenHash;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::api_keys::{encode_hex, hash_secret};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("platform_sign_in")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[],
};

/// The platform sends the browser there at once.
const LINK_LIFETIME: Millis = Millis::from_mins(5);
const MAX_PLATFORM_ID_BYTES: usize = 255;

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(set_platform_id);
    handlers.add(create_sign_in_link);
}

/// `None` for an empty text.
pub(crate) fn parse_platform_id(field: &str, text: &str) -> Result<Option<String>, ApiError> {
    if text.is_empty() {
        return Ok(None);
    }
    if text.len() > MAX_PLATFORM_ID_BYTES || text.contains(char::is_control) {
        let reason = format!("has at most {MAX_PLATFORM_ID_BYTES} bytes, and no control character");
        return Err(ApiError::invalid_field(field, reason));
    }
    Ok(Some(text.to_owned()))
}

async fn set_platform_id(
    call: ApiCall,
    request: v1::SetPlatformIdRequest,
) -> Result<v1::SetPlatformIdResponse, DeskError> {
    let store = &call.desk.store;
    let site = call.parse_operated_site(&request.site)?;
    let platform_id = parse_platform_id("platform_id", &request.platform_id)?;
    let account = match request.account.parse() {
        Ok(id) => store.find_account(&site, id).await?,
        Err(_) => store.find_account_by_email(&site, &normalize_email(&request.account)?).await?,
    };
    let account = account.ok_or(DeskError::NotFound("account"))?;

    if store.find_platform_id(&site, account.id).await? != platform_id {
        store.replace_platform_id(&site, account.id, platform_id.as_deref()).await?;
    }
    Ok(v1::SetPlatformIdResponse {})
}

async fn create_sign_in_link(
    call: ApiCall,
    request: v1::CreateSignInLinkRequest,
) -> Result<v1::SignInLink, DeskError> {
    let site = call.parse_operated_site(&request.site)?;
    let platform_id = parse_platform_id("platform_id", &request.platform_id)?.unwrap_or_default();
    let token = encode_hex(&call.random_bytes);
    let now = call.author.at;
    let expires_at = now + LINK_LIFETIME;

    let store = &call.desk.store;
    store.add_sign_in_link(&site, &platform_id, hash_secret(&token), now..expires_at).await?;
    Ok(v1::SignInLink {
        path: format!("/#platform={token}"),
        token,
        expires_at: Some(timestamp_to_proto(expires_at)),
    })
}

impl SignIns {
    pub(crate) async fn sign_in_with_platform_link(
        &self,
        token_hash: LinkTokenHash,
        attempt: [u8; 32],
        origin: &SignInTimeAndAddress,
    ) -> Result<AgentAccount, DeskError> {
        let used = self.store.mark_sign_in_link_used(token_hash, attempt, origin.at).await?;
        let (site, id, generation) = used.ok_or(DeskError::NotFound("link"))?;
        let account = self.store.find_account(&site, id).await?;
        let account = account.filter(|account| account.token_generation == generation);

        self.admit_person_of_platform(account.ok_or(DeskError::NotFound("link"))?, origin).await
    }

    /// The gateway has checked that the caller's sign-in began with a link.
    pub(crate) async fn sign_in_to_linked_site(
        &self,
        (site, id): (&SiteId, AgentId),
        target: &SiteId,
        origin: &SignInTimeAndAddress,
    ) -> Result<AgentAccount, DeskError> {
        let account = self.store.find_linked_account(site, id, target).await?;
        self.admit_person_of_platform(account.ok_or(DeskError::NotFound("site"))?, origin).await
    }

    /// The entry names no other site, because this site's administrators read it.
    async fn admit_person_of_platform(
        &self,
        account: AgentAccount,
        origin: &SignInTimeAndAddress,
    ) -> Result<AgentAccount, DeskError> {
        if account.disabled || account.profile.bot {
            return Err(DeskError::NotFound("account"));
        }
        self.record_successful_sign_in(&account, &SignInMethod::Platform, origin).await?;
        Ok(account)
    }
}
