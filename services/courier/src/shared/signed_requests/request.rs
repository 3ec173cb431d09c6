//! The id, the body and the signature of a request, after the Standard Webhooks specification.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use ring::hmac;
use uuid::Uuid;

pub(crate) struct WebhookRequest {
    /// The same for each repeat of an event. It must not contain a dot.
    pub(crate) id: String,
    pub(crate) payload: v1::WebhookPayload,
}

impl WebhookRequest {
    pub(crate) fn of_event(site: &SiteId, event: v1::Event) -> Self {
        let payload = v1::WebhookPayload {
            r#type: event.body.as_ref().map_or("", v1::event::Body::type_name).into(),
            timestamp: event.at,
            site: site.to_string(),
            conversation_id: event.conversation_id.clone(),
            ..Default::default()
        };
        let id = format!("{}_{}", event.conversation_id, event.seq);
        Self { id, payload: v1::WebhookPayload { data: Some(event), ..payload } }
    }

    /// Its id differs from the message's, because one receiver may get both.
    pub(crate) fn of_unread_reply(site: &SiteId, reply: v1::Event, unread_count: u32) -> Self {
        let Self { id, payload } = Self::of_event(site, reply);
        let payload = v1::WebhookPayload { r#type: "reply_unread".into(), unread_count, ..payload };
        Self { id: format!("{id}_unread"), payload }
    }

    pub(crate) fn test(site: &SiteId, now: Timestamp) -> Self {
        let payload = v1::WebhookPayload {
            r#type: "test".into(),
            timestamp: Some(timestamp_to_proto(now)),
            site: site.to_string(),
            ..Default::default()
        };
        Self { id: format!("test_{}", Uuid::now_v7()), payload }
    }
}

/// One entry of the header `webhook-signature`.
pub(crate) fn sign_request(key: &[u8], id: &str, unix_seconds: u64, body: &[u8]) -> String {
    let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, key));
    context.update(format!("{id}.{unix_seconds}.").as_bytes());
    context.update(body);
    format!("v1,{}", STANDARD.encode(context.sign()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signature_matches_the_example_of_standard_webhooks() {
        let key = STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let id = "msg_p5jXN8AQM9LWM0D4loKWxJek";
        let body = br#"{"test": 2432232314}"#;
        let expected = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";
        assert_eq!(sign_request(&key, id, 1_614_265_330, body), expected);
    }
}
