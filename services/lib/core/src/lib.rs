//! The rules of Frontdesk as pure, deterministic state machines.
//!
//! Nothing here is async, reads a clock, draws a random number or does I/O. Times and ids come with
//! the commands.
//!
//! The folders are layers: a module uses only its own layer and lower ones. Paths leave the layer
//! out, as in `frontdesk_core::ids`.
//!
//! | layer | holds |
//! |---|---|
//! | `l5_workflows` | work across features or with a whole site: lists, search, reports, plans |
//! | `l4_site` | a site's configuration, which assembles the settings of all lower layers |
//! | `l3_features` | single features, such as articles, customers, email and messengers |
//! | `l2_engine` | presence, rules, conversations, queues and agent matching |
//! | `l1_basics` | ids, times, texts, limits, languages and opening hours |
//!
//! Some subjects have their rules here and act in a role under another name:
//!
//! - Load shedding is `limits/start_throttle.rs`, and the gateway's `admission/overload.rs`.
//! - Limited and restricted agents are the conversation's `decisions/permissions.rs`,
//!   `site/queue_limit.rs`, and the gateway's `live/requests/request_scopes.rs`.
//! - Rules and macros are `rules` and the conversation's `reactions`. The role `sessions` loads
//!   them in `site_rules.rs`.
//! - Staffing plans and the simulation of past chats are `planning`, and the desk's `statistics`.
//! - Emails to agents who have not looked are `notifications`, and the courier's
//!   `email/outgoing/notifications.rs`.
//! - The help centre is `help`, the desk's `help`, and the gateway's `pages/help`.

mod l1_basics;
mod l2_engine;
mod l3_features;
mod l4_site;
mod l5_workflows;
#[cfg(test)]
mod test_support;

pub use l1_basics::*;
pub use l2_engine::*;
pub use l3_features::*;
pub use l4_site::*;
pub use l5_workflows::*;
