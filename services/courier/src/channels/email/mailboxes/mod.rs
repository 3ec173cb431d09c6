//! The mailboxes that a site connects itself. Their secrets are stored encrypted, and their hosts
//! pass the filter for private addresses before each connection.

pub(super) mod round_trip;

use super::oauth::{EmailTokens, RenewedTokenStore};
use crate::{CourierContext, EmailOauthSettings};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use frontdesk_runtime::outbound::{OutboundClient, OutboundPurpose};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const UNREADABLE_SECRETS: &str = "the encryption key has changed; connect the mailbox again";

#[derive(Default, Serialize, Deserialize)]
pub(super) struct MailboxSecrets {
    pub(super) password: String,
    pub(super) client_secret: String,
    pub(super) refresh_token: String,
}

fn encryption_context(site: &SiteId, connection: &MailboxConnection) -> String {
    format!("mailbox {} of {site}", connection.address)
}

impl MailboxSecrets {
    pub(super) fn encrypt(
        &self,
        context: &CourierContext,
        site: &SiteId,
        of: &MailboxConnection,
    ) -> String {
        let plain = serde_json::json!(self).to_string();
        BASE64.encode(context.store.encrypt_secret(&encryption_context(site, of), plain.as_bytes()))
    }

    fn decrypt(context: &CourierContext, site: &SiteId, of: &MailboxConnection) -> Option<Self> {
        let sealed = BASE64.decode(&of.encrypted_secrets).ok()?;
        let plain = context.store.decrypt_secret(&encryption_context(site, of), &sealed).ok()?;
        serde_json::from_slice(&plain).ok()
    }
}

/// A connection with all that is needed to sign in.
#[derive(Clone)]
pub(super) struct SiteMailbox {
    pub(super) site: SiteId,
    pub(super) connection: MailboxConnection,
    pub(super) client: OutboundClient,
    /// Empty with OAuth.
    pub(super) password: String,
    pub(super) tokens: Option<Arc<EmailTokens>>,
    /// For the greeting in SMTP. May be empty.
    pub(super) public_url: String,
}

impl SiteMailbox {
    pub(super) fn unlock(
        context: &CourierContext,
        client: &OutboundClient,
        site: &SiteId,
        connection: &MailboxConnection,
    ) -> Result<Self, String> {
        let MailboxSecrets { password, client_secret, refresh_token } =
            MailboxSecrets::decrypt(context, site, connection).ok_or(UNREADABLE_SECRETS)?;

        let client = client.for_site(site, OutboundPurpose::Mailboxes);
        let tokens = connection.oauth.clone().map(|oauth| {
            let settings = EmailOauthSettings {
                token_endpoint: oauth.token_url,
                client_id: oauth.client_id,
                client_secret,
                refresh_token,
                scope: String::new(),
            };
            let renewed = RenewedTokenStore::new(context, site, connection);
            EmailTokens::new(client.clone(), settings, Some(renewed)).map(Arc::new)
        });
        Ok(Self {
            site: site.clone(),
            connection: connection.clone(),
            client,
            password,
            tokens: tokens.transpose()?,
            public_url: context.settings.public_url.clone(),
        })
    }
}
