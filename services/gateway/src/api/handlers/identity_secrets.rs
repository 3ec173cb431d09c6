//! Creates, lists and removes identity secrets. The desk keeps their records, and only the gateway
//! can derive their values.

use super::table::GatewayHandlers;
use crate::api::calls::Call;
use crate::api::state::ApiState;
use crate::identity::identity_secrets::derive_identity_secret;
use frontdesk_core::time::Millis;
use frontdesk_desk_core::access::identity::sign_in_settings::IdentitySecretRecord;
use frontdesk_desk_rpc::api_keys::encode_hex;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

/// Two secrets of a site with the same id would have the same value.
const SECRET_ID_BYTES: usize = 8;
/// A year.
const MAX_OVERLAP_SECONDS: u64 = 366 * 24 * 3_600;

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.signed_in.add(create_identity_secret);
    handlers.signed_in.add(list_identity_secrets);
    handlers.signed_in.add(remove_identity_secret);
}

async fn create_identity_secret(
    call: Call,
    request: v1::CreateIdentitySecretRequest,
) -> Result<v1::CreateIdentitySecretResponse, ApiError> {
    let now = call.author.at;
    let others_expire_at = match request.expire_others_in.map(|time| u64::try_from(time.seconds)) {
        None => None,
        Some(Ok(seconds @ 0..=MAX_OVERLAP_SECONDS)) => Some(now + Millis::from_secs(seconds)),
        Some(_) => {
            return Err(ApiError::InvalidArgument("expire_others_in is at most a year".into()));
        }
    };

    let keys_changed = || ApiError::unavailable("the token keys have just changed");
    let record = IdentitySecretRecord {
        id: encode_hex(&rand::random::<[u8; SECRET_ID_BYTES]>()).into(),
        token_key: call.token_issuer.signing_key_name().ok_or_else(keys_changed)?,
        created_at: now,
        expires_at: None,
    };
    let secret = derive_identity_secret(&call.token_issuer, call.site(), &record)
        .ok_or_else(keys_changed)?;
    let identity_secret = Some(identity_secret_to_proto(&call, &record));
    let asked = call.deps.desk.add_identity_secret(
        call.site(),
        record,
        others_expire_at,
        call.author.clone(),
    );
    asked.await?;
    Ok(v1::CreateIdentitySecretResponse { secret, identity_secret })
}

async fn list_identity_secrets(
    call: Call,
    _: v1::ListIdentitySecretsRequest,
) -> Result<v1::ListIdentitySecretsResponse, ApiError> {
    let config = call.deps.find_site(call.site()).await?;
    let records = config.iter().flat_map(|config| &config.sign_in.identity_secrets);
    let valid = records.filter(|record| record.is_valid_at(call.now()));
    let identity_secrets = valid.map(|record| identity_secret_to_proto(&call, record)).collect();
    Ok(v1::ListIdentitySecretsResponse { identity_secrets })
}

async fn remove_identity_secret(
    call: Call,
    request: v1::RemoveIdentitySecretRequest,
) -> Result<v1::IdentitySecret, ApiError> {
    let asked =
        call.deps.desk.remove_identity_secret(call.site(), &request.secret_id, call.author.clone());
    let removed = asked.await?;
    Ok(identity_secret_to_proto(&call, &removed))
}

fn identity_secret_to_proto(
    shared: &ApiState,
    record: &IdentitySecretRecord,
) -> v1::IdentitySecret {
    v1::IdentitySecret {
        id: record.id.to_string(),
        created_at: Some(timestamp_to_proto(record.created_at)),
        expires_at: record.expires_at.map(timestamp_to_proto),
        token_key: record.token_key.to_string(),
        token_key_removed: !shared.token_issuer.accepts_key(&record.token_key),
    }
}
