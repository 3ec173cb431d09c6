//! The commands for articles.

pub(crate) mod article_folder;
pub(crate) mod article_front_matter;
pub(crate) mod article_languages;
pub(crate) mod article_paths;
pub(crate) mod articles;
