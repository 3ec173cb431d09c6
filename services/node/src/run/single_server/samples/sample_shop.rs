//! Connects the demo site to the sign-in, the card and the actions of the demo shop.

use super::sample_import::call_desk;
use crate::keys::derive_dev_key;
use crate::run::single_server::SingleServer;
use crate::run::single_server::error::SingleServerError;
use frontdesk_desk_core::access::identity::sign_in_settings::IdentityPublicKey;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::v1::{
    ApplyConfigurationRequest, CreateWebhookSecretRequest, SaveAssistantTestRequest,
};
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::json;
use std::net::{Ipv4Addr, SocketAddr};

const NAME: &str = "demo-orders";
const PATH: &str = "/demo/orders";

/// Returns the seed of the shop's key, if the site trusts that key.
pub(crate) async fn connect_sample_sign_in(
    server: &SingleServer,
    site: &SiteConfig,
    is_new_sample: bool,
) -> Result<Option<[u8; 32]>, SingleServerError> {
    let seed = derive_dev_key(server.storage.folder.path(), "demo shop")?;
    let Ok(pair) = Ed25519KeyPair::from_seed_unchecked(&seed) else { return Ok(None) };
    let key = IdentityPublicKey(std::array::from_fn(|index| pair.public_key().as_ref()[index]));
    if is_new_sample {
        let document = json!({ "identity": { "public_keys": [key] } }).to_string();
        let change = ApplyConfigurationRequest { document, ..Default::default() };
        call_desk(server, &site.id, change).await?;
    }
    Ok((is_new_sample || site.identity.public_keys.contains(&key)).then_some(seed))
}

/// A later start only follows the gateway to another port. A removed card stays removed.
pub(crate) async fn connect_sample_card(
    server: &SingleServer,
    site: &SiteConfig,
    mut gateway: SocketAddr,
    is_new_sample: bool,
) -> Result<(), SingleServerError> {
    if gateway.ip().is_unspecified() {
        gateway.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let url = format!("http://{gateway}{PATH}");
    let stored = site.active_customer_cards().find(|card| card.id.as_str() == NAME);
    if is_new_sample || stored.is_some_and(|card| card.url.ends_with(PATH) && card.url != url) {
        let title = stored.map_or("Orders", |card| card.card_title());
        let card = json!({ "name": NAME, "format": "card", "title": title, "url": url });
        let document = json!({ "webhooks": [card] }).to_string();
        let change = ApplyConfigurationRequest { document, ..Default::default() };
        call_desk(server, &site.id, change).await?;
    }

    if is_new_sample {
        let secret = CreateWebhookSecretRequest { name: NAME.into(), ..Default::default() };
        call_desk(server, &site.id, secret).await?;
        add_sample_actions_and_tests(server, site).await?;
    }
    Ok(())
}

async fn add_sample_actions_and_tests(
    server: &SingleServer,
    site: &SiteConfig,
) -> Result<(), SingleServerError> {
    let document = include_str!("sample_actions.yaml").into();
    let actions = ApplyConfigurationRequest { document, ..Default::default() };
    call_desk(server, &site.id, actions).await?;

    for line in include_str!("sample_tests.jsonl").lines() {
        let test = Some(serde_json::from_str(line)?);
        call_desk(server, &site.id, SaveAssistantTestRequest { test, ..Default::default() })
            .await?;
    }
    Ok(())
}
