//! The commands that find problems: `doctor` and `cluster check`.

pub(crate) mod doctor;
pub(crate) mod settings_check;
