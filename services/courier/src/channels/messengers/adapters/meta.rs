//! The parts of Meta's Graph API that WhatsApp, Messenger and Instagram share.

use super::json::{first_text, join_texts};
use crate::channels::messengers::{
    ChannelItem, ChannelSetup, Hook, HookRejection, HookRequest, Platform, PlatformAnswer,
    PlatformError, PlatformRequest, PlatformResult, SettingType, TokenExpiry, is_same_secret,
};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_rpc::api_keys::encode_hex;
use ring::hmac;
use serde_json::Value;

type DeclaredSetting = (&'static str, SettingType, &'static str);

pub(super) const APP_SECRET: DeclaredSetting = (
    "app_secret",
    SettingType::Secret,
    "The secret of your app, with which Meta signs its requests.",
);
pub(super) const VERIFY_TOKEN: DeclaredSetting =
    ("verify_token", SettingType::Generated, "Paste it beside the callback URL.");
pub(super) const API_URL: DeclaredSetting =
    ("api_url", SettingType::Optional("https://graph.facebook.com"), "The address of the API.");
pub(super) const API_VERSION: DeclaredSetting =
    ("api_version", SettingType::Optional("v26.0"), "The version of the Graph API.");

pub(super) const REPLY_WINDOW: Millis = Millis::from_mins(24 * 60);

pub(super) fn graph_url(channel: &ChannelSetup, path: &str) -> String {
    format!("{}/{}/{path}", channel.setting("api_url"), channel.setting("api_version"))
}

/// Answers the address check, or passes a signed body to `read_events`.
pub(super) fn receive_signed(
    channel: &ChannelSetup,
    request: &HookRequest,
    read_events: impl FnOnce(&Value) -> Vec<ChannelItem>,
) -> Result<Hook, HookRejection> {
    if request.is_get {
        let token = request.query_value("hub.verify_token");
        let is_genuine = request.query_value("hub.mode") == "subscribe"
            && is_same_secret(token, channel.setting("verify_token"));
        let hook = Hook::default().with_answer("text/plain", request.query_value("hub.challenge"));
        return is_genuine.then_some(hook).ok_or(HookRejection::BadSignature);
    }

    let secret = channel.setting("app_secret");
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    let signature = format!("sha256={}", encode_hex(hmac::sign(&key, &request.body).as_ref()));
    if secret.is_empty() || !is_same_secret(request.header("x-hub-signature-256"), signature) {
        return Err(HookRejection::BadSignature);
    }
    let body = serde_json::from_slice(&request.body)?;
    Ok(Hook::of_items(read_events(&body)))
}

/// Every call to Meta passes here. An app with "Require App Secret" takes none without the proof.
/// Meta also rejects a wrong proof, so the channel's test finds a wrong app secret.
pub(super) fn authorize(
    channel: &ChannelSetup,
    token: &str,
    request: PlatformRequest,
) -> PlatformRequest {
    let key = hmac::Key::new(hmac::HMAC_SHA256, channel.setting("app_secret").as_bytes());
    let proof = encode_hex(hmac::sign(&key, token.as_bytes()).as_ref());
    request.query(&[("appsecret_proof", &proof)]).bearer(token)
}

pub(super) async fn describe_token(platform: &Platform) -> Option<Value> {
    let token = platform.setting("access_token");
    let request = PlatformRequest::get(graph_url(platform, "debug_token"));
    let request = authorize(platform, token, request.query(&[("input_token", token)]));
    platform.call(request).await.ok()?.json.get("data").cloned()
}

/// A temporary token passes every test, and ends after a day or after 60 days.
pub(super) async fn fetch_token_expiry(platform: &Platform) -> Option<TokenExpiry> {
    Some(match describe_token(platform).await?["expires_at"].as_u64()? {
        0 => TokenExpiry::Never,
        seconds => TokenExpiry::At(Timestamp::from_millis(seconds.saturating_mul(1_000))),
    })
}

/// Most errors have the status 400, so the code and the subcode decide.
pub(super) fn classify_graph_answer(answer: &PlatformAnswer) -> PlatformResult<()> {
    let error = &answer.json["error"];
    if !error["code"].is_i64() {
        return answer.classify_by_status("");
    }
    Err(classify_graph_error(error, matches!(answer.status, 429 | 500..)))
}

/// For answers and for receipts. `may_pass` decides about an unknown code.
pub(super) fn classify_graph_error(error: &Value, may_pass: bool) -> PlatformError {
    let words = describe_graph_error(error);
    let Some(code) = error["code"].as_i64() else { return PlatformError::Never(words) };
    match (code, error["error_subcode"].as_i64().unwrap_or_default()) {
        (131_047, _) | (_, 2_018_065 | 2_018_278 | 2_534_022) => PlatformError::WindowClosed(words),
        // The app is not approved for late replies. This error has no subcode.
        (10, _) if words.contains("Human Agent") => PlatformError::WindowClosed(words),
        // These concern one person, though their codes are those of missing permissions.
        (230 | 551, _) | (_, 1_545_041 | 2_018_108 | 2_018_300) => PlatformError::Never(words),
        // The token, its permissions, or a wrong id in the settings.
        (0 | 3 | 10 | 102 | 190 | 200..300, _) | (100, 33) => PlatformError::Broken(words),
        // The app secret has changed. This error has the code of any wrong parameter.
        (100, _) if words.contains("appsecret_proof") => PlatformError::Broken(words),
        // The account is blocked, unpaid or not registered.
        (368 | 131_005 | 131_031 | 131_042 | 131_045 | 133_010, _) => PlatformError::Broken(words),
        // Rate limits.
        (4 | 17 | 32 | 613 | 80_000..80_100 | 130_429 | 131_056, _) => {
            PlatformError::Later(words, None)
        }
        // Outages.
        (1 | 2 | 1_200 | 131_000 | 131_016 | 131_057, _) => PlatformError::Later(words, None),
        _ if may_pass => PlatformError::Later(words, None),
        _ => PlatformError::Never(words),
    }
}

fn describe_graph_error(error: &Value) -> String {
    let summary = first_text([&error["message"], &error["title"]]);
    join_texts([&summary.into(), &error["error_data"]["details"]], ": ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn subcode_tells_one_customers_error_from_a_broken_channel() {
        let classify = |code: u32, subcode: u32| {
            let json = json!({"error": {"code": code, "error_subcode": subcode}});
            classify_graph_answer(&PlatformAnswer { status: 403, json, ..Default::default() })
        };
        assert!(matches!(classify(10, 0), Err(PlatformError::Broken(_))));
        assert!(matches!(classify(10, 2_018_278), Err(PlatformError::WindowClosed(_))));
        assert!(matches!(classify(200, 2_018_028), Err(PlatformError::Broken(_))));
        assert!(matches!(classify(200, 1_545_041), Err(PlatformError::Never(_))));
        assert!(matches!(classify(100, 2_534_014), Err(PlatformError::Never(_))));
    }
}
