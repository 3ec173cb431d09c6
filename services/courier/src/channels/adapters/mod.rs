//! One adapter for each kind of channel.

mod generic;
mod qq;
mod tencent;
mod wechat;
mod wechat_envelope;
mod wecom;

use super::Adapter;

/// In the order of the settings page.
pub(super) const ADAPTERS: &[&dyn Adapter] = &[
    &wechat::WeChat,
    &wecom::WeCom,
    &qq::Qq,
    // For any other platform.
    &generic::Generic,
];
