//! The site's key for Web Push, and the subscriptions of the staff's browsers.

mod store;

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_desk_core::integrations::webhooks::parse_webhook_url;
use frontdesk_desk_core::team::push::{PushKey, PushRecipients, PushSubscription};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::json;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("push")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[],
};

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(ensure_push_key);
    handlers.add(set_own_push_subscription);
    handlers.add(delete_own_push_subscription);
    handlers.add(send_test_push);
}

/// Also replaces a key that has become unreadable. Pages then subscribe again by themselves.
async fn ensure_push_key(
    call: ApiCall,
    _: v1::EnsurePushKeyRequest,
) -> Result<v1::EnsurePushKeyResponse, DeskError> {
    let store = &call.desk.store;
    let context = PushKey::encryption_context(call.site());
    let change = call.desk.change_site_outside_document(call.site(), |config| {
        let is_readable =
            |key: &PushKey| store.decrypt_secret(&context, &key.encrypted_pair).is_ok();
        let key = config.push_key.take().filter(is_readable).or_else(|| generate_push_key(&call));
        let key = key.ok_or_else(|| DeskError::Internal("cannot generate a key".into()))?;
        let public_key = config.push_key.insert(key).public_key.clone();
        Ok((public_key, call.audit_entry(call.site(), json!({}))?))
    });
    change.await.map(|public_key| v1::EnsurePushKeyResponse { public_key })
}

fn generate_push_key(call: &ApiCall) -> Option<PushKey> {
    let algorithm = &ECDSA_P256_SHA256_FIXED_SIGNING;
    let random = SystemRandom::new();
    let encoded = EcdsaKeyPair::generate_pkcs8(algorithm, &random).ok()?;
    let pair = EcdsaKeyPair::from_pkcs8(algorithm, encoded.as_ref(), &random).ok()?;
    let context = PushKey::encryption_context(call.site());
    Some(PushKey {
        public_key: URL_SAFE_NO_PAD.encode(pair.public_key()),
        encrypted_pair: call.desk.store.encrypt_secret(&context, encoded.as_ref()),
        created_at: call.author.at,
    })
}

async fn set_own_push_subscription(
    call: ApiCall,
    request: v1::SetOwnPushSubscriptionRequest,
) -> Result<v1::SetOwnPushSubscriptionResponse, DeskError> {
    let url = parse_webhook_url(&request.endpoint)
        .map_err(|_| ApiError::invalid_field("endpoint", "must be the URL of a push service"))?;
    let subscription = PushSubscription {
        public_key: decode_key("public_key", &request.public_key, 65)?,
        auth_secret: decode_key("auth_secret", &request.auth_secret, 16)?,
        endpoint: request.endpoint,
    };

    let sign_in = call.sign_in.ok_or(DeskError::NotFound("sign-in"))?;
    let store = &call.desk.store;
    let site = call.site();
    let account = call.author.id;
    if store.is_push_endpoint_gone(site, &subscription.endpoint).await? {
        return Ok(v1::SetOwnPushSubscriptionResponse { gone: true });
    }

    let known = store.find_push_subscriptions(site, PushRecipients::Agent(account), call.author.at);
    // A page repeats its subscription whenever it loads.
    if !known.await?.contains(&subscription) {
        call.audit(account, json!({ "push_service": url.host_str() })).await?;
    }
    store.put_push_subscription(site, account, sign_in, &subscription).await?;
    Ok(v1::SetOwnPushSubscriptionResponse { gone: false })
}

fn decode_key(field: &str, text: &str, length: usize) -> Result<Vec<u8>, ApiError> {
    let key = URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok();
    let rejection =
        || ApiError::invalid_field(field, format!("must be {length} bytes in Base64url"));
    key.filter(|key| key.len() == length).ok_or_else(rejection)
}

async fn delete_own_push_subscription(
    call: ApiCall,
    _: v1::DeleteOwnPushSubscriptionRequest,
) -> Result<v1::DeleteOwnPushSubscriptionResponse, DeskError> {
    let delete = sql!(
        "DELETE FROM push_subscriptions WHERE site = $1 AND account = $2 AND sign_in = $3",
        call.site(),
        call.author.id,
        call.sign_in.unwrap_or_default().0,
    );
    call.desk.store.execute(delete).await?;
    Ok(v1::DeleteOwnPushSubscriptionResponse {})
}

async fn send_test_push(
    call: ApiCall,
    _: v1::SendTestPushRequest,
) -> Result<v1::SendTestPushResponse, DeskError> {
    let store = &call.desk.store;
    let sign_in = call.sign_in.unwrap_or_default();
    let device =
        store.find_subscription_of_sign_in(call.site(), call.author.id, sign_in, call.author.at);
    let error = match device.await? {
        Some(device) => call.courier.pushes.send_test_push(call.site(), device).await?,
        None => Some("this sign-in has no subscription".into()),
    };
    Ok(v1::SendTestPushResponse { error: error.unwrap_or_default() })
}
