//! A push before it takes the form of one service, and the ways in which a service can reject it.

use super::texts::general_text;
use frontdesk_conversation::content::messages::markdown_to_text;
use frontdesk_conversation::{ConversationSummary, Event, EventBody};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_runtime::outbound::{Http2Client, OutboundError, read_limited_body};
use reqwest::RequestBuilder;
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// Both services take 4,096 bytes. JSON may double these two, and a key of 200 bytes may take 1,200.
const MAX_TITLE_BYTES: usize = 150;
const MAX_BODY_BYTES: usize = 1_000;
const MAX_ANSWER_BYTES: usize = 64 * 1024;
const MAX_REASON_BYTES: usize = 300;
const MAX_DEMANDED_PAUSE: Duration = Duration::from_secs(60 * 60);

#[derive(Clone)]
pub(super) struct AppPush {
    /// `None` leaves the badge as it is.
    pub(super) badge: Option<u32>,
    /// A push without one is silent.
    pub(super) alert: Option<AppAlert>,
}

#[derive(Clone)]
pub(super) struct AppAlert {
    /// May be empty. The phone shows the app's name anyway.
    pub(super) title: String,
    /// Empty if the device gets the general text.
    text: String,
    /// `None` in a test.
    pub(super) reply: Option<AlertedReply>,
}

#[derive(Clone)]
pub(super) struct AlertedReply {
    pub(super) conversation: ConversationId,
    key: Option<String>,
    /// Only for the platform's app, which must connect to that site.
    site_key: Option<String>,
    seq: Seq,
    /// Counts this conversation alone.
    pub(super) unread: u32,
}

impl AppAlert {
    pub(super) fn without_text(site: &SiteConfig) -> Self {
        Self { title: shorten(&site.title, MAX_TITLE_BYTES), text: String::new(), reply: None }
    }

    pub(super) fn of_reply(
        owner_of_app: &SiteConfig,
        site: &SiteConfig,
        summary: &ConversationSummary,
        reply: &Event,
    ) -> Self {
        let is_for_buyer = owner_of_app.id.is_platform();
        let mut alert = Self::without_text(site);
        alert.reply = Some(AlertedReply {
            conversation: summary.id,
            key: summary.key().map(String::from),
            site_key: is_for_buyer.then(|| site.widget_key.clone()),
            seq: reply.seq,
            unread: summary.inbox_count().unread,
        });

        if let EventBody::Message { text, .. } = &reply.body
            && !owner_of_app.app_push.hides_text
        {
            alert.text = shorten(&markdown_to_text(text), MAX_BODY_BYTES);
            // A buyer knows her sellers by their shops.
            if !reply.by.name.is_empty() && !is_for_buyer {
                alert.title = shorten(&reply.by.name, MAX_TITLE_BYTES);
            }
        }
        alert
    }

    pub(super) fn seq(&self) -> Seq {
        self.reply.as_ref().map_or(Seq::ZERO, |reply| reply.seq)
    }

    /// Both services have this form for the visible part.
    pub(super) fn to_title_and_body(&self, language: &str) -> Value {
        let body = if self.text.is_empty() { general_text(language) } else { &self.text };
        let mut shown = serde_json::json!({ "body": body });
        if !self.title.is_empty() {
            shown["title"] = self.title.as_str().into();
        }
        shown
    }
}

impl AppPush {
    pub(super) fn reply(&self) -> Option<&AlertedReply> {
        self.alert.as_ref()?.reply.as_ref()
    }

    /// For the app's own code. FCM allows only strings, so APNs gets the same.
    pub(super) fn to_app_data(&self) -> BTreeMap<&'static str, String> {
        let mut data = BTreeMap::new();
        data.extend(self.badge.map(|badge| ("badge", badge.to_string())));
        if let Some(reply) = self.reply() {
            data.insert("conversationId", reply.conversation.to_string());
            data.insert("seq", reply.seq.get().to_string());
            data.extend(reply.key.clone().map(|key| ("conversationKey", key)));
            data.extend(reply.site_key.clone().map(|key| ("siteKey", key)));
        }
        data
    }
}

/// JSON needs six bytes for a control character, so none but the line break stays.
fn shorten(text: &str, max_bytes: usize) -> String {
    let printable = text.replace(|c: char| c.is_control() && c != '\n', " ");
    Shortened::to_bytes(printable.trim(), max_bytes).with_ellipsis().into_owned()
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PushFailure {
    pub(super) kind: FailureKind,
    /// For the administrator. It has no token and no text of a reply.
    pub(super) reason: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FailureKind {
    /// No credentials could reach this token. APNs says since when.
    DeadToken { since: Option<Timestamp> },
    /// The same push would fail again. The device stays, because the settings may be what is wrong.
    Rejected,
    /// The service no longer takes our own token, and a new one may work at once.
    StaleAuthorization,
    /// The service is busy or away, or an administrator can still correct the credentials.
    Passing { demanded_pause: Option<Duration> },
}

impl FailureKind {
    pub(super) const PASSING: Self = Self::Passing { demanded_pause: None };

    pub(super) fn demanded_pause(self) -> Option<Duration> {
        let Self::Passing { demanded_pause } = self else { return None };
        demanded_pause.map(|pause| pause.clamp(Duration::from_secs(1), MAX_DEMANDED_PAUSE))
    }
}

impl PushFailure {
    pub(super) fn new(kind: FailureKind, reason: &str) -> Self {
        Self { kind, reason: shorten(reason, MAX_REASON_BYTES) }
    }

    pub(super) fn of_unreadable_key() -> Self {
        Self::new(FailureKind::PASSING, "the stored key cannot be read, so enter it again")
    }
}

impl From<OutboundError> for PushFailure {
    fn from(error: OutboundError) -> Self {
        Self::new(FailureKind::PASSING, &error.to_string())
    }
}

/// The answer of a service, with any status.
pub(super) struct ServiceAnswer {
    pub(super) status: u16,
    pub(super) retry_after: Option<Duration>,
    /// Null unless it is JSON, because a proxy may answer in the service's place.
    pub(super) body: Value,
}

impl ServiceAnswer {
    pub(super) async fn fetch(
        client: &Http2Client,
        request: RequestBuilder,
    ) -> Result<Self, PushFailure> {
        let response = client.fetch_response(request).await?;
        let status = response.status().as_u16();
        let retry_after = crate::shared::retry_after::read_retry_after(&response);
        let body = read_limited_body(response, MAX_ANSWER_BYTES).await?;

        let body = serde_json::from_slice(&body).unwrap_or_default();
        Ok(Self { status, retry_after: retry_after.map(|pause| pause.to_duration()), body })
    }
}
