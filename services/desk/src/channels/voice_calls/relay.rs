//! The operator's TURN server, and passwords in the form of coturn's `use-auth-secret`.

use crate::settings::RelaySettings;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::v1;
use ring::hmac;

/// coturn checks the time only when a browser connects.
const PASSWORD_SECONDS: u64 = 300;

impl RelaySettings {
    pub(crate) fn to_checked(&self) -> Result<Self, String> {
        let is_turn = |url: &String| url.starts_with("turn:") || url.starts_with("turns:");
        if !self.urls.iter().all(|url| is_turn(url) && !url.contains('/')) {
            Err("desk.relay.urls must look like turn:relay.shop.example:3478".into())
        } else if !self.urls.is_empty() && self.secret.is_empty() {
            Err("desk.relay.urls needs desk.relay.secret".into())
        } else {
            Ok(self.clone())
        }
    }

    /// coturn counts its `user-quota` for each `user`.
    pub(super) fn grant_access(&self, user: &str, from: Timestamp) -> v1::CallRelay {
        let username = format!("{}:{user}", from.as_millis() / 1_000 + PASSWORD_SECONDS);
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, self.secret.as_bytes());
        let credential = STANDARD.encode(hmac::sign(&key, username.as_bytes()));
        v1::CallRelay { urls: self.urls.clone(), username, credential }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relay_password_lasts_five_minutes() {
        let access = RelaySettings::default().grant_access("call", Timestamp::from_millis(7_000));
        assert_eq!(access.username, "307:call");
    }
}
