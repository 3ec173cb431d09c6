//! How the commands print their results, and ask for a confirmation.

pub(crate) mod confirmation;
pub(crate) mod output;
pub(crate) mod table;
pub(crate) mod terminal;
pub(crate) mod times;
