//! Knowledge: the assistant, its actions, and the websites that become articles.

pub(crate) mod actions;
pub(crate) mod assistant;
pub(crate) mod websites;
