//! The HS256 secrets with which a site's back end signs JWTs. A secret is derived from a token key
//! and never stored, so a reader of the database cannot sign in as a customer.

use crate::identity::tokens::TokenIssuer;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::sign_in_settings::IdentitySecretRecord;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_rpc::api_keys::encode_hex;

/// Lets scanners recognise a leaked secret.
const SECRET_PREFIX: &str = "fds_";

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
pub(crate) fn derive_identity_secret(
    issuer: &TokenIssuer,
    site: &SiteId,
    record: &IdentitySecretRecord,
) -> Option<String> {
    let purpose = format!("identity secret/{site}/{}", record.id);
    let secret = issuer.derive_secret(&record.token_key, &purpose)?;
    Some(format!("{SECRET_PREFIX}{}", encode_hex(secret.as_ref())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::TokenKey;
    use crate::testing::{demo_site, hmac_key, test_token_key};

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
        let replaced = hmac_key("test", 9);
        let newer = hmac_key("newer", 9);
        let site = demo_site();
        let keys = [test_token_key()];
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
