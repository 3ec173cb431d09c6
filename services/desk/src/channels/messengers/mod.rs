//! The API of a site's channels. The desk stores them, and the courier knows their adapters. The
//! audit log must get only the names of settings.

use crate::customers::records::require_right_to_vouch;
use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::expected_version::check_expected_version;
use crate::shared::feature::Feature;
use frontdesk_conversation::{
    ConversationSummary, Disclosure, MAX_LANGUAGE_BYTES, MAX_NAME_CHARS, is_messenger,
    is_valid_channel_name,
};
use frontdesk_core::principal::UserRole;
use frontdesk_core::{problem, rejection};
use frontdesk_desk_core::channels::messengers::{ChannelConfig, MAX_CHANNELS};
use frontdesk_desk_core::shared::content_version::{NO_VERSION, content_version};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

const NO_SITE: DeskError = DeskError::NotFound("site");

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(|call: ApiCall, _: v1::ListChannelKindsRequest| async move {
        let kinds = call.courier.channels.list_channel_kinds().await;
        kinds.map(|kinds| v1::ListChannelKindsResponse { kinds })
    });
    handlers.add(|call: ApiCall, request: v1::TestChannelRequest| async move {
        call.courier.channels.test_channel(call.site(), &request.name).await
    });
    handlers.add(|call: ApiCall, request: v1::ListChannelTemplatesRequest| async move {
        let found = call.courier.channels.list_channel_templates(call.site(), &request.name).await;
        found.map(|templates| v1::ListChannelTemplatesResponse { templates })
    });
    handlers.add(list_channels);
    handlers.add(set_channel);
    handlers.add(delete_channel);
    handlers.add(get_reply_window);
    handlers.add(create_customer_link);
}

async fn list_channels(
    call: ApiCall,
    _: v1::ListChannelsRequest,
) -> Result<v1::ListChannelsResponse, DeskError> {
    let mut channels = call.courier.channels.list_channels(call.site()).await?;
    if call.caller.role != UserRole::Administrator || call.caller.is_bot {
        channels.iter_mut().for_each(|channel| channel.settings.clear());
    }
    let site = call.desk.store.find_site(call.site()).await?.ok_or(NO_SITE)?.value;
    let deleted_channels = site.deleted_channels.into_iter().collect();
    Ok(v1::ListChannelsResponse { channels, deleted_channels })
}

fn apply_fields(
    site: &SiteConfig,
    mut channel: ChannelConfig,
    request: &v1::SetChannelRequest,
) -> Result<ChannelConfig, ApiError> {
    channel.title = request.title.as_ref().unwrap_or(&channel.title).trim().into();
    channel.language = request.language.clone().unwrap_or(channel.language);
    if let Some(queue) = &request.queue_id {
        channel.queue = parse_optional("queue_id", queue)?;
    }

    let is_unknown = |queue| request.queue_id.is_some() && site.find_queue(queue).is_none();
    let (field, reason) = if !is_valid_channel_name(&channel.name) {
        return Err(ApiError::field_problem("name", &problem::invalid_channel_name()));
    } else if !is_messenger(&channel.name) {
        ("name", "is the name of a built-in channel")
    } else if !request.kind.is_empty() && request.kind != channel.kind {
        ("name", "is the name of a channel of another kind")
    } else if site.deleted_channels.get(&channel.name).is_some_and(|kind| *kind != channel.kind) {
        ("name", "is the name of a deleted channel of another kind, whose customers keep it")
    } else if channel.title.chars().count() > MAX_NAME_CHARS {
        ("title", "has at most 80 characters")
    } else if channel.language.len() > MAX_LANGUAGE_BYTES {
        ("language", "must be a tag such as pt-BR")
    } else if channel.queue.as_ref().is_some_and(is_unknown) {
        ("queue_id", "is not a queue of the site")
    } else {
        return Ok(channel);
    };
    Err(ApiError::invalid_field(field, reason))
}

async fn set_channel(
    call: ApiCall,
    request: v1::SetChannelRequest,
) -> Result<v1::SiteChannel, DeskError> {
    let site = call.desk.store.find_site(call.site()).await?.ok_or(NO_SITE)?.value;
    let courier = &call.courier.channels;
    let name = &request.name;
    let old = site.channels.iter().find(|channel| channel.name == *name);
    let kind = request.kind.clone();
    let created_at = call.author.at;
    let new = ChannelConfig { name: name.clone(), kind, created_at, ..ChannelConfig::default() };
    let changed = apply_fields(&site, old.cloned().unwrap_or(new), &request)?;
    let values = request.settings.clone().into_iter().collect();
    let changed = courier.change_channel_values(&site.id, changed, values).await?;
    let changed = changed.map_err(|(field, reason)| ApiError::invalid_field(&field, &reason))?;
    let current = old.map_or(NO_VERSION.into(), content_version);
    check_expected_version(&request.expected_version, &current, &content_version(&changed))?;

    let change = call.desk.change_site_outside_document(&site.id, |config| {
        let previous = config.channels.extract_if(.., |channel| channel.name == *name).next();
        if previous.as_ref() != old {
            return Err(DeskError::Unavailable("another call has changed the channel".into()));
        } else if config.channels.len() >= MAX_CHANNELS {
            return Err(ApiError::Conflict(problem::too_many_channels(MAX_CHANNELS).into()).into());
        }
        config.deleted_channels.remove(name);
        config.channels.push(changed.clone());
        config.channels.sort_by_key(|channel| channel.created_at);
        let settings = Vec::from_iter(request.settings.keys());
        Ok(((), call.audit_entry(name, json!({ "kind": changed.kind, "settings": settings }))?))
    });
    change.await?;
    Ok(courier.test_channel(&site.id, name).await?)
}

async fn delete_channel(
    call: ApiCall,
    request: v1::DeleteChannelRequest,
) -> Result<v1::DeleteChannelResponse, DeskError> {
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        for channel in config.channels.extract_if(.., |channel| channel.name == request.name) {
            config.deleted_channels.insert(channel.name, channel.kind);
        }
        Ok(((), call.audit_entry(&request.name, json!({}))?))
    });
    change.await?;
    call.courier.channels.forget_channel(call.site(), &request.name).await?;
    Ok(v1::DeleteChannelResponse {})
}

async fn find_conversation(call: &ApiCall, id: &str) -> Result<ConversationSummary, DeskError> {
    call.read_summary(id.parse()?).await
}

async fn get_reply_window(
    call: ApiCall,
    request: v1::GetReplyWindowRequest,
) -> Result<v1::ReplyWindow, DeskError> {
    let summary = find_conversation(&call, &request.conversation_id).await?;
    let name = summary.channel.as_deref().unwrap_or_default();
    let is_person = !call.caller.is_bot;
    Ok(call.courier.channels.read_reply_window(call.site(), name, summary.id, is_person).await?)
}

async fn create_customer_link(
    call: ApiCall,
    request: v1::CreateCustomerLinkRequest,
) -> Result<v1::CustomerLink, DeskError> {
    let summary = find_conversation(&call, &request.conversation_id).await?;
    require_right_to_vouch(&call)?;
    if !summary.may_disclose(Disclosure::JoinCode) {
        return Err(ApiError::InvalidState(rejection::CODE_COULD_LEAK.into()).into());
    }

    let id = summary.id;
    call.audit(id, json!({})).await?;
    let site = call.desk.find_site_config(call.site()).await?.ok_or(NO_SITE)?;
    let code = call.courier.channels.create_customer_code(&site.id, id).await?;
    let page = site.origins.iter().cloned().map(String::from).find(|page| !page.contains('*'));
    let address = site.email.addresses.first().map(|incoming| &incoming.address);
    Ok(v1::CustomerLink {
        page_url: page.map(|page| format!("{page}/#frontdesk-link={code}")).unwrap_or_default(),
        email_url: address.map(|to| format!("mailto:{to}?subject={code}")).unwrap_or_default(),
        code,
    })
}
