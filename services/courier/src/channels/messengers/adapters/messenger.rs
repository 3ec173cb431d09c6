//! A Facebook page or an Instagram account. Both speak the protocol of Meta's Messenger Platform.

use super::json::first_text;
use super::messenger_events::{OWN_METADATA, read_events};
use super::meta::{self, graph_url};
use crate::channels::messengers::{
    Adapter, AdapterProfile, ChannelLimits, ChannelSetup, Hook, HookRejection, HookRequest,
    OutgoingPart, PartContent, Platform, PlatformAnswer, PlatformError, PlatformRequest,
    PlatformResult, PlatformToken, SettingType, TextLimit, TokenExpiry, json_text,
};
use frontdesk_core::time::Millis;
use frontdesk_macros::async_impl;
use serde_json::{Value, json};
use std::time::Duration;

const HUMAN_AGENT_WINDOW: Millis = Millis::from_mins(7 * 24 * 60);
/// Meta loads a file before it answers.
const FILE_SEND_TIMEOUT: Duration = Duration::from_secs(40);
const INSTAGRAM_TOKEN_LIFETIME: Millis = Millis::from_mins(60 * 24 * 60);
/// Instagram's token is therefore renewed after 6 days.
const RENEWALS_PER_TOKEN_LIFE: u64 = 10;
const RENEWAL_RETRY_PAUSE: Millis = Millis::from_mins(12 * 60);

#[derive(PartialEq, Eq)]
pub(super) enum MetaMessenger {
    Facebook,
    Instagram,
}

#[async_impl]
impl Adapter for MetaMessenger {
    fn profile(&self) -> AdapterProfile {
        use SettingType::{Optional, Secret, Switch};
        const HUMAN_AGENT: &str = "Meta has approved Human Agent, so people may reply for 7 days.";
        match self {
            Self::Facebook => AdapterProfile {
                kind: "messenger",
                title: "Messenger",
                settings: &[
                    ("access_token", Secret, "The access token of the page."),
                    meta::APP_SECRET,
                    meta::VERIFY_TOKEN,
                    ("human_agent", Switch, HUMAN_AGENT),
                    meta::API_URL,
                    meta::API_VERSION,
                ],
            },
            Self::Instagram => AdapterProfile {
                kind: "instagram",
                title: "Instagram",
                settings: &[
                    ("access_token", Secret, "The token of the account. Frontdesk renews it."),
                    meta::APP_SECRET,
                    meta::VERIFY_TOKEN,
                    ("human_agent", Switch, HUMAN_AGENT),
                    ("api_url", Optional("https://graph.instagram.com"), "The address of the API."),
                    meta::API_VERSION,
                ],
            },
        }
    }

    fn limits(&self, channel: &ChannelSetup) -> ChannelLimits {
        let limits = ChannelLimits {
            window: Some(meta::REPLY_WINDOW),
            window_for_people: channel.is_on("human_agent").then_some(HUMAN_AGENT_WINDOW),
            max_buttons: 13,
            max_label_chars: 20,
            files: &[("image/", 8_000_000), ("", 25_000_000)],
            ..ChannelLimits::of_text(TextLimit::Chars(2_000))
        };
        if *self == Self::Facebook {
            return limits;
        }

        let files = &[
            ("image/jpeg", 8_000_000),
            ("image/png", 8_000_000),
            ("audio/aac", 25_000_000),
            ("audio/mp4", 25_000_000),
            ("audio/wav", 25_000_000),
            ("application/pdf", 25_000_000),
        ];
        ChannelLimits { text: TextLimit::Bytes(1_000), files, ..limits }
    }

    fn receive(
        &self,
        channel: &ChannelSetup,
        request: &HookRequest,
    ) -> Result<Hook, HookRejection> {
        meta::receive_signed(channel, request, read_events)
    }

    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String> {
        let mut body = json!({
            "recipient": {"id": part.recipient},
            "messaging_type": "RESPONSE",
            "message": build_message(&part.content)?,
        });
        if *self == Self::Facebook {
            body["message"]["metadata"] = format!("{OWN_METADATA}{}", part.id).into();
        }

        // Meta forbids the tag for automatic messages.
        let may_tag = part.is_by_person && platform.is_on("human_agent");
        if may_tag && part.since_customer_wrote >= meta::REPLY_WINDOW {
            body["messaging_type"] = "MESSAGE_TAG".into();
            body["tag"] = "HUMAN_AGENT".into();
        }

        let mut request = PlatformRequest::post(graph_url(platform, "me/messages")).json(&body);
        if matches!(part.content, PartContent::File(_)) {
            request = request.timeout(FILE_SEND_TIMEOUT);
        }
        Ok(json_text(&call_api(platform, request).await?["message_id"]))
    }

    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        meta::classify_graph_answer(answer)
    }

    async fn connect(&self, platform: &Platform) -> PlatformResult<String> {
        match self.fetch_profile_name(platform, "me").await {
            // The token is valid. Only the name of the page needs this permission.
            Err(error) if error.to_string().contains("pages_read_engagement") => Ok(String::new()),
            result => result,
        }
    }

    /// Meta hides many profiles. That says nothing about the state of the channel.
    async fn fetch_name(&self, platform: &Platform, sender: &str) -> PlatformResult<String> {
        if sender.parse::<u128>().is_err() {
            return Ok(String::new());
        }
        Ok(self.fetch_profile_name(platform, sender).await.unwrap_or_default())
    }

    /// A failure keeps the current token, because Instagram renews none in its first day.
    async fn renew_token(&self, platform: &Platform) -> PlatformResult<Option<PlatformToken>> {
        if *self == Self::Facebook {
            return Ok(None);
        }
        Ok(Some(renew_instagram_token(platform).await.unwrap_or_else(|error| PlatformToken {
            value: current_token(platform).into(),
            renew_after: RENEWAL_RETRY_PAUSE,
            expiry: Some(TokenExpiry::NotRenewed { error, lifetime: INSTAGRAM_TOKEN_LIFETIME }),
        })))
    }

    async fn fetch_account_id(&self, platform: &Platform) -> Option<String> {
        // Instagram's `id` is not the one in its webhooks.
        let field = if *self == Self::Facebook { "id" } else { "user_id" };
        let request = PlatformRequest::get(graph_url(platform, "me")).query(&[("fields", field)]);
        let id = match call_api(platform, request).await {
            Ok(profile) => json_text(&profile[field]),
            // A page's token may lack the permission to read the page, but it names the page.
            Err(_) if *self == Self::Facebook => {
                json_text(&meta::describe_token(platform).await?["profile_id"])
            }
            Err(_) => return None,
        };
        Some(id).filter(|id| !id.is_empty())
    }

    async fn fetch_token_expiry(&self, platform: &Platform) -> Option<TokenExpiry> {
        if *self == Self::Facebook { meta::fetch_token_expiry(platform).await } else { None }
    }
}

impl MetaMessenger {
    async fn fetch_profile_name(&self, platform: &Platform, id: &str) -> PlatformResult<String> {
        let fields = if *self == Self::Facebook { "name" } else { "name,username" };
        let request = PlatformRequest::get(graph_url(platform, id)).query(&[("fields", fields)]);
        let profile = call_api(platform, request).await?;
        Ok(first_text([&profile["name"], &profile["username"]]))
    }
}

async fn renew_instagram_token(platform: &Platform) -> PlatformResult<PlatformToken> {
    let url = format!("{}/refresh_access_token", platform.setting("api_url"));
    let query = [("grant_type", "ig_refresh_token"), ("access_token", current_token(platform))];
    let answer = call_api(platform, PlatformRequest::get(url).query(&query)).await?;
    let (value, seconds) = answer["access_token"]
        .as_str()
        .zip(answer["expires_in"].as_u64())
        .ok_or_else(|| PlatformError::Never("the platform's answer has no access token".into()))?;

    let life = Millis::new(seconds.saturating_mul(1_000));
    Ok(PlatformToken {
        value: value.into(),
        renew_after: Millis::new(life.get() / RENEWALS_PER_TOKEN_LIFE),
        expiry: Some(TokenExpiry::At(platform.now + life)),
    })
}

async fn call_api(platform: &Platform, request: PlatformRequest) -> PlatformResult<Value> {
    Ok(platform.call(meta::authorize(platform, current_token(platform), request)).await?.json)
}

fn current_token(platform: &Platform) -> &str {
    if platform.token.is_empty() { platform.setting("access_token") } else { &platform.token }
}

fn build_message(content: &PartContent) -> PlatformResult<Value> {
    match content {
        PartContent::Text(text) => Ok(json!({"text": text})),
        PartContent::Buttons { text, buttons } => {
            let replies = buttons.iter().map(|button| {
                json!({"content_type": "text", "title": button.label, "payload": button.data})
            });
            Ok(json!({"text": text, "quick_replies": Value::from_iter(replies)}))
        }
        PartContent::File(file) => {
            let kind =
                ["image", "audio"].into_iter().find(|kind| file.media_type.starts_with(kind));
            Ok(
                json!({"attachment": {"type": kind.unwrap_or("file"), "payload": {"url": file.url}}}),
            )
        }
        PartContent::Template { .. } => {
            Err(PlatformError::Never("the channel has no templates".into()))
        }
    }
}
