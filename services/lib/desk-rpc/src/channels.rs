//! The courier's calls for messengers. The caller has checked the permission.

use crate::base64_bytes::{decode_base64, encode_base64};
use frontdesk_conversation_rpc::api::courier::{any_courier_route, courier_owner_route};
use frontdesk_rpc::calls::ToCluster;
use frontdesk_rpc::role_calls;

use frontdesk_conversation::StaffOpening;
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId, VisitorId};
use frontdesk_desk_core::channels::messengers::ChannelConfig;
use frontdesk_proto::v1;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// For calls that may wait for a platform.
pub const CHANNEL_DEADLINE: Duration = Duration::from_secs(23);

/// Settings and secrets, by name.
pub type ChannelValues = BTreeMap<String, String>;
/// A field of the request, and what is wrong with it.
pub type ChannelProblem = (String, String);

/// A platform's request, unchanged, because its signature covers the bytes.
#[derive(Clone, Default, Serialize, Deserialize, schemars::JsonSchema)]
pub struct HookRequest {
    pub is_get: bool,
    pub query: String,
    /// By their names in lower case.
    pub headers: BTreeMap<String, String>,
    #[serde(serialize_with = "encode_base64", deserialize_with = "decode_base64")]
    #[schemars(with = "String")]
    pub body: Vec<u8>,
}

impl HookRequest {
    /// Empty if the header is absent.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    /// Empty if the parameter is absent.
    pub fn query_value(&self, name: &str) -> String {
        let mut pairs = url::form_urlencoded::parse(self.query.as_bytes());
        pairs.find(|(key, _)| key == name).map(|(_, value)| value.into()).unwrap_or_default()
    }
}

/// The body of an answer with the status 200.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct HookAnswer {
    pub media_type: String,
    pub body: Vec<u8>,
    /// The request was a signed link to this file, which the gateway sends instead.
    pub file: Option<AttachmentId>,
    /// Success alone proves no signature: anybody can send QQ's check of the address.
    pub has_signed_items: bool,
}

role_calls! {
    "frontdesk.internal.v1.Channels", ToCluster;
    pub trait Channels {
        /// Returns after the commit. Repeating it is harmless.
        async fn answer_hook(&site: SiteId, &name: str, request: HookRequest) -> HookAnswer
            => courier_owner_route(site).with_deadline(CHANNEL_DEADLINE);

        async fn list_channel_kinds() -> Vec<v1::ChannelKind> => any_courier_route();

        /// Checks and encrypts the values. The caller stores the result.
        async fn change_channel_values(&site: SiteId, config: ChannelConfig, values: ChannelValues)
            -> Result<ChannelConfig, ChannelProblem> => any_courier_route();

        async fn list_channels(&site: SiteId) -> Vec<v1::SiteChannel> => courier_owner_route(site);

        /// Reads the site again first.
        async fn test_channel(&site: SiteId, &name: str) -> v1::SiteChannel
            => courier_owner_route(site).with_deadline(CHANNEL_DEADLINE);

        /// Deletes the token and the state of a removed channel.
        async fn forget_channel(&site: SiteId, &name: str) -> () => courier_owner_route(site);

        async fn list_channel_templates(&site: SiteId, &name: str) -> Vec<v1::ChannelTemplate>
            => courier_owner_route(site).with_deadline(CHANNEL_DEADLINE);

        /// `opening.recipient` is as the author has typed it. Repeating the call is harmless.
        async fn write_first(
            &site: SiteId,
            conversation: ConversationId,
            &customer_name: str,
            opening: StaffOpening,
        ) -> () => courier_owner_route(site).with_deadline(CHANNEL_DEADLINE);

        async fn read_reply_window(
            &site: SiteId,
            &name: str,
            conversation: ConversationId,
            is_person: bool,
        ) -> v1::ReplyWindow => courier_owner_route(site);

        async fn create_customer_code(&site: SiteId, conversation: ConversationId) -> String
            => any_courier_route();

        /// The caller has verified the visitor's identity.
        async fn use_customer_code(&site: SiteId, &code: str, visitor: VisitorId) -> ()
            => any_courier_route();
    }
}
