//! The API of a site's mailboxes. The desk stores the connections, and the courier uses them. No
//! answer and no audit entry contains a secret.

use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::sites::configuration::{MailboxServers, SiteDocuments};
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::mailbox::{MailEndpoint, MailboxConnection};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::health::{HealthEntry, HealthSubject};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;

pub(crate) const FEATURE: Feature<SiteDocuments> =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers<SiteDocuments>) {
    handlers.add(list_mailboxes);
    handlers.add(connect_mailbox);
    handlers.add(test_mailbox);
}

async fn load_site(call: &ApiCall) -> Result<SiteConfig, DeskError> {
    Ok(call.desk.store.find_site(call.site()).await?.ok_or(DeskError::NotFound("site"))?.value)
}

fn parse_address(text: &str) -> Result<EmailAddress, ApiError> {
    EmailAddress::parse_unquoted(text.trim())
        .map_err(|reason| ApiError::invalid_field("address", reason))
}

async fn list_mailboxes(
    call: ApiCall,
    _: v1::ListMailboxesRequest,
) -> Result<v1::ListMailboxesResponse, DeskError> {
    let site = load_site(&call).await?;
    let health = call.desk.store.list_health_entries(&site.id).await?;
    let forwarding_address = call.courier.incoming_email.find_forwarding_address().await?;
    let addresses =
        Vec::from_iter(site.email.addresses.iter().map(|listed| listed.address.clone()));
    let arrivals =
        call.courier.incoming_email.list_test_arrivals(&site.id, addresses.clone()).await?;
    let verifying = call
        .courier
        .incoming_email
        .list_verifying_mailboxes(&site.id, site.mailboxes.clone())
        .await?;

    let describe = |address: &EmailAddress| match site.find_mailbox(address) {
        Some(connection) => connection_to_proto(&site.id, connection, &health),
        None => v1::Mailbox { address: address.to_string(), ..v1::Mailbox::default() },
    };
    let mailboxes = addresses.iter().zip(arrivals).map(|(address, has_test_arrived)| v1::Mailbox {
        has_test_arrived,
        verifies_senders: verifying.contains(address),
        ..describe(address)
    });
    Ok(v1::ListMailboxesResponse {
        mailboxes: mailboxes.collect(),
        forwarding_address: forwarding_address.map(String::from).unwrap_or_default(),
    })
}

/// Any mailbox may send for a sender address that has no server of its own.
fn may_carry_password_links(site: &SiteConfig, address: &EmailAddress) -> bool {
    let sender = site.email.sender_address.as_ref().and_then(|own| site.find_sending_mailbox(own));
    sender.is_none_or(|sender| sender.address == address.without_plus_tag())
}

async fn connect_mailbox(
    call: CallTo<SiteDocuments>,
    request: v1::ConnectMailboxRequest,
) -> Result<v1::Mailbox, DeskError> {
    let site = call.site();
    let address = parse_address(&request.address)?;
    let servers = MailboxServers::of_endpoints(request.imap.as_ref(), request.smtp.as_ref());
    call.feature.add_email_address(site, &address, servers, None).await?;

    let config = load_site(&call).await?;
    // A listed address has conversations, whose replies would leave through the key's server.
    if call.caller.is_bot && config.email.find_incoming_address(&address).is_some() {
        let reason = "an API key only adds new addresses; an administrator changes this one";
        return Err(ApiError::invalid_field("address", reason).into());
    }
    if call.caller.is_bot && may_carry_password_links(&config, &address) {
        let reason = "an API key connects only further mailboxes; an administrator connects the sender address";
        return Err(ApiError::invalid_field("address", reason).into());
    }

    let old = config.find_mailbox(&address).cloned();
    let prepared = call.courier.incoming_email.prepare_mailbox(site, old, request).await?;
    let connection = prepared.map_err(|(field, words)| ApiError::invalid_field(&field, &words))?;

    let servers = MailboxServers::of_endpoints(connection.imap.as_ref(), connection.smtp.as_ref());
    call.feature.add_email_address(site, &address, servers, Some(call.author.clone())).await?;
    let change = call.desk.change_site_outside_document(site, |config| {
        config.email.find_incoming_address(&address).ok_or(DeskError::NotFound("mailbox"))?;
        match config.mailboxes.iter_mut().find(|stored| stored.address == address) {
            Some(stored) => stored.clone_from(&connection),
            None => config.mailboxes.push(connection.clone()),
        }
        let servers = json!({ "imap": connection.imap, "smtp": connection.smtp });
        Ok(((), call.audit_entry(&address, servers)?))
    });
    change.await?;
    Ok(connection_to_proto(site, &connection, &[]))
}

async fn test_mailbox(
    call: ApiCall,
    request: v1::TestMailboxRequest,
) -> Result<v1::TestMailboxResponse, DeskError> {
    let address = parse_address(&request.address)?;
    Ok(call.courier.outgoing_email.test_mailbox(call.site(), address, &request.language).await?)
}

fn connection_to_proto(
    site: &SiteId,
    connection: &MailboxConnection,
    health: &[HealthEntry],
) -> v1::Mailbox {
    let words_about = |subject: HealthSubject| {
        Some(health.iter().find(|entry| entry.subject == subject)?.words.clone())
    };
    let to_proto = |server: &MailEndpoint| v1::MailboxServer {
        host: server.host.clone(),
        port: server.port.into(),
        encryption: server.encryption.to_string(),
    };

    let oauth = connection.oauth.as_ref();
    v1::Mailbox {
        address: connection.address.to_string(),
        imap: connection.imap.as_ref().map(to_proto),
        smtp: connection.smtp.as_ref().map(to_proto),
        user: connection.user.clone(),
        folder: connection.folder.clone(),
        oauth_token_url: oauth.map(|client| client.token_url.clone()).unwrap_or_default(),
        oauth_client_id: oauth.map(|client| client.client_id.clone()).unwrap_or_default(),
        read_since: Some(timestamp_to_proto(connection.read_since)),
        has_test_arrived: None,
        verifies_senders: false,
        receive_error: words_about(connection.receiving_health(site)).unwrap_or_default(),
        send_error: words_about(connection.sending_health(site)).unwrap_or_default(),
    }
}
