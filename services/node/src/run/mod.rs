//! The commands that run Frontdesk: `serve`, `dev`, the processes of a cluster, and `cluster up`.

pub(crate) mod announcement;
pub(crate) mod certificate_expiry;
pub(crate) mod cluster;
pub(crate) mod demo_accounts;
pub(crate) mod disk_loss;
pub(crate) mod gateway_attachments;
pub(crate) mod initial_metrics;
pub(crate) mod local_cluster;
pub(crate) mod process;
pub(crate) mod single_server;
