//! The commands that work on the stored data and the keys, without asking a server.

pub(crate) mod key_rotation;
pub(crate) mod load_test_pass;
pub(crate) mod move_to_cluster;
pub(crate) mod recover;
pub(crate) mod sites;
