//! The calls about accounts and password links. The gateway answers those that issue a token.

use super::staff_accounts::{Accounts, NewAgent, is_last_administrator};
use crate::access::account_store::change_accounts_statement;
use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::validate;
use crate::sites::images::store_agent_picture;
use frontdesk_conversation_proto::participant_to_proto;
use frontdesk_core::principal::UserRole;
use frontdesk_core::problem;
use frontdesk_desk_core::access::identity::oidc_identity::OidcIdentity;
use frontdesk_desk_core::access::identity::password_link::LinkPurpose;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_core::sites::configuration::agents::default_capacity;
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::convert::password_link_to_proto;
use frontdesk_desk_rpc::link_secret::build_password_token;
use frontdesk_desk_rpc::people::PasswordLinkWithAccount;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use std::collections::{BTreeSet, HashMap};

/// Accounts cannot be deleted, and each version of the site's document lists them all.
const MAX_DISABLED_ACCOUNTS: usize = 1_000;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<Accounts>) {
    handlers.add(create_agent);
    handlers.add(disable_account);
    handlers.add(sign_out_account);
    handlers.add(unlink_provider);
    handlers.add(change_own_profile);
    handlers.add(create_password_link);
    handlers.add(list_password_links);
}

async fn create_agent(
    call: CallTo<Accounts>,
    request: v1::CreateAgentRequest,
) -> Result<v1::CreateAgentResponse, DeskError> {
    let describe = |account: &AgentAccount| {
        let agent = account.profile.to_participant(account.id);
        v1::CreateAgentResponse {
            agent: Some(participant_to_proto(&agent)),
            disabled: account.disabled,
        }
    };
    let site = call.site().clone();
    let email = validate::normalize_email(&request.email)?;
    let accounts = call.desk.store.list_accounts(&site).await?;
    if let Some(account) = accounts.iter().find(|account| account.email == email) {
        return Ok(describe(account));
    }

    // With an enabled account at their own address, a key's holder could reset its password.
    let disabled = call.caller.is_bot;
    if disabled && accounts.iter().filter(|other| other.disabled).count() >= MAX_DISABLED_ACCOUNTS {
        let reason = format!("a key cannot add to {MAX_DISABLED_ACCOUNTS} disabled accounts");
        return Err(ApiError::InvalidState(reason).into());
    }

    let queues: BTreeSet<_> = request.queues.iter().collect();
    let profile = AgentProfile {
        name: request.name.into(),
        capacity: if request.capacity == 0 { default_capacity() } else { request.capacity },
        queues: queues.iter().map(|queue| queue.parse()).collect::<Result<_, _>>()?,
        ..AgentProfile::default()
    };
    let agent = NewAgent { site, email, role: UserRole::Agent, profile, password: None };
    let account = call.feature.create_account(agent, disabled).await?.account;
    call.feature.documents.record_config_version(call.site(), (&call.author).into()).await;
    Ok(describe(&account))
}

async fn disable_account(
    call: CallTo<Accounts>,
    request: v1::DisableAccountRequest,
) -> Result<v1::DisableAccountResponse, DeskError> {
    let store = &call.desk.store;
    // The site's version rejects the change if another administrator is disabled meanwhile.
    let mut site = store.find_site(call.site()).await?.ok_or(DeskError::NotFound("site"))?;
    let account = call.feature.find_account_by_id_or_email(call.site(), &request.account).await?;
    let keys = site.value.sign_in.api_keys.iter().filter(|key| key.created_by == Some(account.id));
    let api_key_ids = keys.map(|key| key.id.to_string()).collect();
    let answer = v1::DisableAccountResponse { agent_id: account.id.to_string(), api_key_ids };

    if account.profile.bot {
        return Err(ApiError::invalid_field("account", "is a bot: revoke its keys instead").into());
    }
    if account.disabled {
        return Ok(answer);
    }
    if is_last_administrator(&store.list_accounts(call.site()).await?, account.id) {
        return Err(ApiError::Conflict(problem::last_administrator().into()).into());
    }

    call.audit(account.id, json!({ "email": account.email })).await?;
    let disabled = AgentAccount { disabled: true, ..account };
    site.value.update_reply_limits([&disabled]);
    let change = change_accounts_statement(call.site(), &[disabled]);
    store.put_site_together_with(&site.value, site.version, vec![change]).await?;
    call.feature.documents.record_config_version(call.site(), (&call.author).into()).await;
    Ok(answer)
}

async fn sign_out_account(
    call: CallTo<Accounts>,
    request: v1::SignOutAccountRequest,
) -> Result<v1::SignOutAccountResponse, DeskError> {
    let account = call.feature.find_account_by_id_or_email(call.site(), &request.account).await?;
    call.audit(account.id, json!({ "email": account.email })).await?;
    call.desk.store.revoke_account_tokens(call.site(), account.id).await?;
    Ok(v1::SignOutAccountResponse { agent_id: account.id.to_string(), email: account.email })
}

async fn unlink_provider(
    call: CallTo<Accounts>,
    request: v1::UnlinkProviderRequest,
) -> Result<v1::UnlinkProviderResponse, DeskError> {
    let desk = &call.desk;
    let site = call.site();
    let account = call.feature.find_account_by_id_or_email(site, &request.account).await?;
    let identities = desk.store.list_account_identities(site, account.id).await?;
    if !identities.is_empty() {
        let details = json!({ "email": account.email, "removed_identities": identities });
        call.audit(account.id, details).await?;
        desk.store.unbind_identities_and_revoke_tokens(site, account.id).await?;
    }

    let to_proto = |OidcIdentity { issuer, subject }| v1::ProviderIdentity { issuer, subject };
    Ok(v1::UnlinkProviderResponse {
        agent_id: account.id.to_string(),
        email: account.email,
        removed_identities: identities.into_iter().map(to_proto).collect(),
    })
}

async fn change_own_profile(
    call: CallTo<Accounts>,
    request: v1::ChangeOwnProfileRequest,
) -> Result<v1::Participant, DeskError> {
    let mut account = call.feature.load_own_account(call.site(), &call.author).await?;
    let name = validate::normalize_name(&request.name)?;
    check_expected_version(&request.expected_name, &account.profile.name, &name)?;
    account.profile.name = name.into();
    // The audit entry also stands for the picture, so it comes first.
    call.feature.audit_and_store_own_profile(&account, call.author.clone()).await?;
    if let Some(picture) = request.picture {
        let picture = Some(picture).filter(|content| !content.is_empty());
        store_agent_picture(&call.desk, call.site(), account.id, picture).await?;
    }
    Ok(participant_to_proto(&account.profile.to_participant(account.id)))
}

async fn create_password_link(
    call: CallTo<Accounts>,
    request: v1::CreatePasswordLinkRequest,
) -> Result<v1::CreatePasswordLinkResponse, DeskError> {
    let purpose = match request.purpose() {
        v1::PasswordLinkPurpose::Invitation => LinkPurpose::Invitation,
        v1::PasswordLinkPurpose::Reset => LinkPurpose::Reset,
        v1::PasswordLinkPurpose::Unspecified => {
            return Err(ApiError::invalid_field("purpose", "is missing").into());
        }
    };
    let token = build_password_token(&call.random_bytes);
    let hash = hash_secret(&token);
    let author = call.author.clone();
    let link =
        call.feature.store_password_link(call.site(), &request.account, purpose, hash, author);
    let link = Some(password_link_to_proto(&link.await?, call.author.at));
    Ok(v1::CreatePasswordLinkResponse { token, link })
}

async fn list_password_links(
    call: ApiCall,
    _: v1::ListPasswordLinksRequest,
) -> Result<v1::ListPasswordLinksResponse, DeskError> {
    let links = call.desk.store.list_password_links(call.site()).await?.into_iter();
    let mut links: HashMap<_, _> = links.map(|link| (link.account, link)).collect();
    let describe_link = |account: AgentAccount| {
        let link = PasswordLinkWithAccount { link: links.remove(&account.id)?, account };
        Some(password_link_to_proto(&link, call.author.at))
    };
    let accounts = call.desk.store.list_accounts(call.site()).await?.into_iter();
    Ok(v1::ListPasswordLinksResponse { links: accounts.filter_map(describe_link).collect() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::test_api::TestApi;
    use crate::tests::{demo_site_id, operator_author, sample_new_agent};
    use frontdesk_desk_rpc::desk::Desk as _;
    use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;

    #[tokio::test]
    async fn agent_that_a_key_creates_cannot_reset_the_password() {
        let api = TestApi::start().await;
        let site = demo_site_id();
        for (email, is_key) in [("kim@demo.example", false), ("thief@else.example", true)] {
            let request = v1::CreateAgentRequest {
                email: email.into(),
                name: "Kim".into(),
                ..Default::default()
            };
            let created =
                api.call_with(request.clone(), |call| call.caller.is_bot = is_key).await.unwrap();
            assert_eq!(api.call(request).await, Ok(created), "a repetition changes nothing");
            let origin =
                SignInTimeAndAddress { at: operator_author().at, client_address: String::new() };
            let link =
                api.desk.create_requested_password_link(&site, email, hash_secret(email), origin);
            assert_eq!(link.await.is_err(), is_key);
        }
    }

    #[tokio::test]
    async fn leaver_is_disabled_once_and_the_last_administrator_never() {
        let api = TestApi::start().await;
        let disable = |account: &str| v1::DisableAccountRequest { account: account.into() };

        let id = api.call(disable("Agent@demo.example")).await.unwrap().agent_id;
        api.call(disable(&id)).await.unwrap();
        let last = api.call(disable("supervisor@demo.example")).await;

        let account = api.desk.find_agent_account(&demo_site_id(), id.parse().unwrap()).await;
        let account = account.unwrap().unwrap();
        assert_eq!((account.disabled, account.token_generation), (true, 1));
        assert_eq!(last, Err(ApiError::Conflict(problem::last_administrator().into())));
    }

    #[tokio::test]
    async fn sign_out_and_new_password_end_earlier_tokens() {
        let api = TestApi::start().await;
        let site = demo_site_id();
        let kim = api
            .desk
            .accounts
            .create_agent(sample_new_agent("kim@demo.example"))
            .await
            .unwrap()
            .account;

        let sign_out = |account: &str| v1::SignOutAccountRequest { account: account.into() };
        assert!(api.desk.list_token_revocations(&site).await.unwrap().is_empty());
        for (generation, account) in (1..).zip([&kim.id.to_string(), "Kim@demo.example"]) {
            assert_eq!(api.call(sign_out(account)).await.unwrap().agent_id, kim.id.to_string());
            let account = api.desk.find_agent_account(&site, kim.id).await.unwrap().unwrap();
            assert_eq!(account.token_generation, generation);
        }
        api.desk.accounts.reset_password(&site, &kim.email, operator_author()).await.unwrap();
        assert_eq!(api.desk.list_token_revocations(&site).await.unwrap()[&kim.id].generation, 3);

        let log = api.call(v1::ListAuditEntriesRequest::default()).await.unwrap().entries;
        let actions: Vec<_> = log.iter().map(|entry| &entry.action).collect();
        assert_eq!(actions, ["change_password", "sign_out_account", "sign_out_account"]);
        for unknown in [&uuid::Uuid::now_v7().to_string(), "nobody@demo.example", "x"] {
            assert!(api.call(sign_out(unknown)).await.is_err(), "{unknown}");
        }
        let stranger = api.call_with(sign_out(&kim.id.to_string()), |call| {
            call.caller.site = "other".parse().unwrap()
        });
        assert!(stranger.await.is_err());
    }

    #[tokio::test]
    async fn link_ends_when_it_expires_or_its_account_is_signed_out() {
        let api = TestApi::start().await;
        let account = "agent@demo.example".to_owned();
        let purpose = v1::PasswordLinkPurpose::Reset.into();
        let created = api.call(v1::CreatePasswordLinkRequest { account: account.clone(), purpose });
        let hash = hash_secret(&created.await.unwrap().token);
        let now = operator_author().at;
        let link = api.desk.read_password_link(hash, now).await.unwrap().link;
        let no_link = Err(ApiError::NotFound("link".into()));
        assert_eq!(api.desk.read_password_link(hash, link.expires_at).await, no_link);
        api.call(v1::SignOutAccountRequest { account }).await.unwrap();
        assert_eq!(api.desk.read_password_link(hash, now).await, no_link);
    }
}
