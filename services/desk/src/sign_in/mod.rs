//! Signs staff in, with a password or through an identity provider.

pub(crate) mod known_networks;
pub(crate) mod open_sign_ins;
pub(crate) mod refusals;
pub(crate) mod second_factor;
pub(crate) mod settings;
mod store;
#[cfg(test)]
mod store_tests;
pub(crate) mod throttle;
pub(crate) mod with_password;
pub(crate) mod with_provider;
pub(crate) mod without_site;
