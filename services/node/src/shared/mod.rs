//! The parts that the other folders have in common.

pub(crate) mod clock;
pub(crate) mod collector_client;
pub(crate) mod desk_schemas;
pub(crate) mod operator_identity;
pub(crate) mod os;
pub(crate) mod plural;
pub(crate) mod private_folder;
pub(crate) mod process_role;
