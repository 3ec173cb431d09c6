//! Carries a changed name through the settings.

pub(crate) mod renamed_choices;
pub(crate) mod renamed_company;
pub(crate) mod renamed_tag;
