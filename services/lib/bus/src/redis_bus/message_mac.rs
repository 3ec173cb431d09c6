//! Authenticates the messages in Redis. A person who controls Redis can drop, delay and repeat
//! them, but cannot forge one or move it to another channel.
//!
//! A message is followed by its HMAC-SHA-256. The key is derived from the gateway's key and the
//! name of the channel.

use bytes::Bytes;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::ids::NodeId;
use ring::hmac;
use std::sync::Arc;

pub(super) const MAC_BYTES: usize = 32;

/// Returns the key of a gateway, or `None` if the gateway is unknown. Must not block.
pub type FindDeliveryKeyFn = Arc<dyn Fn(&NodeId) -> Option<DeliveryKey> + Send + Sync>;

/// The key for the messages of one channel.
#[derive(Debug, Clone)]
pub(super) struct ChannelMacKey(hmac::Key);

impl ChannelMacKey {
    pub(super) fn derive(key: &DeliveryKey, channel: &str) -> Self {
        let derived =
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), channel.as_bytes());
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    pub(super) fn append_mac(&self, mut message: Vec<u8>) -> Vec<u8> {
        let mac = hmac::sign(&self.0, &message);
        message.extend_from_slice(mac.as_ref());
        message
    }

    /// Returns the message without its MAC; `None` if the MAC is wrong.
    pub(super) fn verify_and_remove_mac(&self, mut payload: Bytes) -> Option<Bytes> {
        let mac = payload.split_off(payload.len().checked_sub(MAC_BYTES)?);
        hmac::verify(&self.0, &payload, &mac).is_ok().then_some(payload)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn channel_key(key: u8, channel: &str) -> ChannelMacKey {
        ChannelMacKey::derive(&DeliveryKey::from_bytes([key; 32]), channel)
    }

    #[test]
    fn mac_covers_message_key_and_channel() {
        let key = channel_key(1, "a");
        let payload = Bytes::from(key.append_mac(b"hello".to_vec()));
        assert_eq!(key.verify_and_remove_mac(payload.clone()).unwrap(), "hello");
        assert_eq!(channel_key(2, "a").verify_and_remove_mac(payload.clone()), None);
        assert_eq!(channel_key(1, "b").verify_and_remove_mac(payload.clone()), None);
        for index in 0..payload.len() {
            let mut changed = payload.to_vec();
            changed[index] ^= 1;
            assert_eq!(key.verify_and_remove_mac(changed.into()), None);
            assert_eq!(key.verify_and_remove_mac(payload.slice(..index)), None);
        }
    }
}
