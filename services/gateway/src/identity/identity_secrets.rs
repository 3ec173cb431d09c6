//! The HS256 secrets with which a site's back end signs JWTs. A secret is derived from a token key
//! and never stored, so a reader of the database cannot sign in as a customer.

use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::IdentityState;
use crate::identity::api_keys::{encode_hex, random_hex};
use crate::identity::tokens::TokenIssuer;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::sign_in_settings::IdentitySecretRecord;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SiteConfig};

/// Lets scanners recognise a leaked secret.
const SECRET_PREFIX: &str = "fds_";
/// Two secrets of a site with the same id would have the same value.
const SECRET_ID_BYTES: usize = 8;
/// A year.
const MAX_OVERLAP_SECONDS: u64 = 366 * 24 * 3_600;

/// The secrets that the site accepts now.
pub(crate) fn derive_valid_secrets(
    issuer: &TokenIssuer,
    site: &SiteConfig,
    now: Timestamp,
) -> Vec<String> {
    let records = site.sign_in.identity_secrets.iter().filter(|record| record.is_valid_at(now));
    records.filter_map(|record| derive_identity_secret(issuer, &site.id, record)).collect()
}

/// `None` if the secret's token key was removed.
fn derive_identity_secret(
    issuer: &TokenIssuer,
    site: &SiteId,
    record: &IdentitySecretRecord,
) -> Option<String> {
    let purpose = format!("identity secret/{site}/{}", record.id);
    let secret = issuer.derive_secret(&record.token_key, &purpose)?;
    Some(format!("{SECRET_PREFIX}{}", encode_hex(secret.as_ref())))
}

pub(crate) async fn create_identity_secret(
    shared: &IdentityState,
    (site, author): (SiteId, AuditAuthor),
    request: &v1::CreateIdentitySecretRequest,
) -> Result<v1::CreateIdentitySecretResponse, ApiError> {
    let now = author.at;
    let others_expire_at = match request.expire_others_in.map(|time| u64::try_from(time.seconds)) {
        None => None,
        Some(Ok(seconds @ 0..=MAX_OVERLAP_SECONDS)) => Some(now + Millis::from_secs(seconds)),
        Some(_) => {
            return Err(ApiError::InvalidArgument("expire_others_in is at most a year".into()));
        }
    };
    let keys_changed = || ApiError::unavailable("the token keys have just changed");
    let record = IdentitySecretRecord {
        id: random_hex::<SECRET_ID_BYTES>().into(),
        token_key: shared.token_issuer.signing_key_name().ok_or_else(keys_changed)?,
        created_at: now,
        expires_at: None,
    };
    let secret =
        derive_identity_secret(&shared.token_issuer, &site, &record).ok_or_else(keys_changed)?;
    let identity_secret = Some(identity_secret_to_proto(shared, &record));
    let call = shared.deps.desk.add_identity_secret(&site, record, others_expire_at, author);
    with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::CreateIdentitySecretResponse { secret, identity_secret })
}

pub(crate) async fn list_identity_secrets(
    shared: &IdentityState,
    site: &SiteId,
) -> Result<v1::ListIdentitySecretsResponse, ApiError> {
    let config =
        with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.find_site_config(site)).await?;
    let records = config.iter().flat_map(|config| &config.sign_in.identity_secrets);
    let valid = records.filter(|record| record.is_valid_at(shared.now()));
    let identity_secrets = valid.map(|record| identity_secret_to_proto(shared, record)).collect();
    Ok(v1::ListIdentitySecretsResponse { identity_secrets })
}

pub(crate) async fn remove_identity_secret(
    shared: &IdentityState,
    (site, author): (SiteId, AuditAuthor),
    id: &str,
) -> Result<v1::IdentitySecret, ApiError> {
    let call = shared.deps.desk.remove_identity_secret(&site, id, author);
    let removed = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(identity_secret_to_proto(shared, &removed))
}

fn identity_secret_to_proto(
    shared: &IdentityState,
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::TokenKey;
    use crate::testing::{demo_site, test_token_key};
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    #[test]
    fn secret_depends_on_site_id_and_token_key() {
        let record = IdentitySecretRecord {
            id: "a".into(),
            token_key: test_token_key().kid.into(),
            created_at: Timestamp::ZERO,
            expires_at: None,
        };
        let derive = |keys: &[TokenKey], site: &SiteId, record: &IdentitySecretRecord| {
            derive_identity_secret(&TokenIssuer::new(keys).unwrap(), site, record)
        };
        let replaced = TokenKey { secret: STANDARD.encode([9; 32]), ..test_token_key() };
        let newer = TokenKey { kid: "newer".into(), ..replaced.clone() };
        let (site, keys) = (demo_site(), [test_token_key()]);
        let secret = derive(&keys, &site, &record);
        assert_eq!(derive(&[newer.clone(), test_token_key()], &site, &record), secret);
        assert_eq!(derive(&[newer], &site, &record), None);
        assert_ne!(derive(&[replaced], &site, &record), secret);
        assert_ne!(derive(&keys, &"bank".parse().unwrap(), &record), secret);
        assert_ne!(
            derive(&keys, &site, &IdentitySecretRecord { id: "b".into(), ..record }),
            secret
        );
    }
}
