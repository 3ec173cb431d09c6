//! One adapter for each kind of channel.

pub(super) mod fuzzing;
mod generic;
mod json;
mod messenger;
mod messenger_events;
mod meta;
mod qq;
mod telegram;
mod tencent;
mod twilio;
mod twilio_calls;
mod twilio_webhooks;
mod wechat;
mod wechat_envelope;
mod wecom;
mod whatsapp;
mod whatsapp_events;

use super::Adapter;

/// In the order of the settings page.
pub(super) const ADAPTERS: &[&dyn Adapter] = &[
    &telegram::Telegram,
    &whatsapp::WhatsApp,
    &messenger::MetaMessenger::Facebook,
    &messenger::MetaMessenger::Instagram,
    &twilio::Twilio,
    &wechat::WeChat,
    &wecom::WeCom,
    &qq::Qq,
    // For any other platform.
    &generic::Generic,
];
