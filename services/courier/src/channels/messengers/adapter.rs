//! The interface between the engine and a messenger. An adapter only translates: it keeps no state,
//! and reaches its platform only through `Platform`.

use super::items::{ChannelItem, OutgoingPart, PlatformFile};
use super::platform::{Platform, PlatformAnswer, PlatformRequest};
use super::platform_error::{PlatformError, PlatformResult};
use super::setup::ChannelSetup;
use async_trait::async_trait;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::ChannelLimits;
use frontdesk_desk_rpc::channels::{HookAnswer, HookRequest};
use frontdesk_proto::v1::ChannelTemplate;

#[async_trait]
pub(crate) trait Adapter: Send + Sync {
    fn profile(&self) -> AdapterProfile;

    fn limits(&self, channel: &ChannelSetup) -> ChannelLimits;

    /// False if anybody can fake the sender.
    fn proves_sender(&self) -> bool {
        true
    }

    /// The text before the digits of a phone number in an address. `None` if the staff cannot write
    /// first. Customers then need no opt-out.
    fn number_prefix(&self) -> Option<&'static str> {
        None
    }

    /// True if the signature can be checked only after parsing. Large requests are then rejected.
    fn parses_unsigned_body(&self) -> bool {
        false
    }

    /// Checks the signature first. An item that cannot be read must not spoil the others.
    fn receive(&self, channel: &ChannelSetup, request: &HookRequest)
    -> Result<Hook, HookRejection>;

    /// Returns the platform's id of the part, which may be empty.
    async fn send(&self, platform: &Platform, part: &OutgoingPart) -> PlatformResult<String>;

    /// `Platform::call` applies it to every answer.
    fn classify(&self, answer: &PlatformAnswer) -> PlatformResult<()> {
        answer.classify_by_status(&answer.text())
    }

    /// Tries the secrets, and registers the channel's address if the platform has a call for that.
    /// Returns the name of the account. Also runs by timer, so it must be safe to repeat.
    async fn connect(&self, platform: &Platform) -> PlatformResult<String>;

    async fn fetch_file(
        &self,
        platform: &Platform,
        file: &PlatformFile,
    ) -> PlatformResult<PlatformAnswer> {
        platform.download(PlatformRequest::get(&file.reference)).await
    }

    /// Called for a new conversation whose first message names nobody.
    async fn fetch_name(&self, _platform: &Platform, _sender: &str) -> PlatformResult<String> {
        Ok(String::new())
    }

    /// `platform.token` is the previous token. It is empty after a change of the secrets.
    async fn renew_token(&self, _platform: &Platform) -> PlatformResult<Option<PlatformToken>> {
        Ok(None)
    }

    /// Asks when the token in the settings ends, for a platform that tells and cannot renew it.
    /// Runs after each successful `connect`. A failure says nothing about the channel.
    async fn fetch_token_expiry(&self, _platform: &Platform) -> Option<TokenExpiry> {
        None
    }

    /// The id that a `ChannelItem::Account` has for this channel. Runs after each successful
    /// `connect`. While it is unknown, the channel takes all items, so that none is lost.
    async fn fetch_account_id(&self, _platform: &Platform) -> Option<String> {
        None
    }

    /// The pause between two pulls. `None` if the channel does not pull.
    fn pull_pause(&self, _channel: &ChannelSetup) -> Option<Millis> {
        None
    }

    /// `cursor` is empty at first. `hint` is that of a `ChannelItem::Pull`, or empty.
    async fn pull(&self, _platform: &Platform, _cursor: &str, _hint: &str) -> PlatformResult<Pull> {
        Ok(Pull::default())
    }

    /// Answers a `ChannelItem::Acknowledge`. A failure is ignored.
    async fn acknowledge(&self, _platform: &Platform, _id: &str) -> PlatformResult<()> {
        Ok(())
    }

    async fn list_templates(&self, _platform: &Platform) -> PlatformResult<Vec<ChannelTemplate>> {
        Ok(Vec::new())
    }
}

/// The settings page, `ctl channels kinds` and the reference are made from it.
pub(crate) struct AdapterProfile {
    pub(crate) kind: &'static str,
    pub(crate) title: &'static str,
    /// Name, type, and one sentence for the administrator.
    pub(crate) settings: &'static [(&'static str, SettingType, &'static str)],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum SettingType {
    Required,
    /// With its default, which may be empty.
    Optional(&'static str),
    /// Off by default.
    Switch,
    /// Required. No answer of the API has it.
    Secret,
    OptionalSecret,
    /// A secret that administrators can read, to paste it at the platform. It is 32 random
    /// hexadecimal digits unless they set it.
    Generated,
}

/// The content of a platform's request. The answer leaves after the items are stored.
#[derive(Debug, Default)]
pub(crate) struct Hook {
    pub(crate) items: Vec<ChannelItem>,
    pub(crate) answer: HookAnswer,
}

impl Hook {
    pub(crate) fn of_items(items: Vec<ChannelItem>) -> Self {
        Self { items, ..Self::default() }
    }

    pub(crate) fn with_answer(self, media_type: &str, body: impl Into<Vec<u8>>) -> Self {
        let media_type = media_type.into();
        let body = body.into();
        Self { answer: HookAnswer { media_type, body, ..HookAnswer::default() }, ..self }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HookRejection {
    /// Status 403.
    BadSignature,
    /// Status 400.
    Malformed,
}

impl From<serde_json::Error> for HookRejection {
    fn from(_: serde_json::Error) -> Self {
        Self::Malformed
    }
}

pub(crate) struct PlatformToken {
    pub(crate) value: String,
    /// Shorter than the token's life. The engine then renews it, also while the channel is idle.
    pub(crate) renew_after: Millis,
    /// `None` if the channel's secrets can get a new token at any time.
    pub(crate) expiry: Option<TokenExpiry>,
}

/// The end of a token that only an administrator can replace once it has expired.
pub(crate) enum TokenExpiry {
    Never,
    At(Timestamp),
    /// The previous token stays in use. It lasts at most `lifetime` from its issue.
    NotRenewed {
        error: PlatformError,
        lifetime: Millis,
    },
}

#[derive(Debug, Default)]
pub(crate) struct Pull {
    pub(crate) items: Vec<ChannelItem>,
    /// Stored after the items.
    pub(crate) cursor: String,
    pub(crate) has_more: bool,
}

/// The time of the comparison reveals nothing about the secret.
pub(crate) fn is_same_secret(given: impl AsRef<[u8]>, expected: impl AsRef<[u8]>) -> bool {
    use ring::hmac::{HMAC_SHA256, Key, sign, verify};
    let key = Key::new(HMAC_SHA256, b"");
    let expected = expected.as_ref();
    !expected.is_empty() && verify(&key, given.as_ref(), sign(&key, expected).as_ref()).is_ok()
}

/// A string or a number as text, and anything else as the empty text.
pub(crate) fn json_text(value: &serde_json::Value) -> String {
    let number = || value.as_number().map(ToString::to_string);
    value.as_str().map(str::to_owned).or_else(number).unwrap_or_default()
}
