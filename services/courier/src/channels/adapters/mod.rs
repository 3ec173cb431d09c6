//! One adapter for each kind of channel.

mod generic;

use super::Adapter;

/// In the order of the settings page.
pub(super) const ADAPTERS: &[&dyn Adapter] = &[
    // For any other platform.
    &generic::Generic,
];
