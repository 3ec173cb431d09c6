//! The settings and decisions of single features. None of them knows a whole site.

pub mod actions;
pub mod article_matcher;
pub mod articles;
pub mod assistant;
pub mod channels;
pub mod companies;
pub mod customer_cards;
pub mod customers;
pub mod email;
pub mod health;
pub mod identity;
pub mod import_jobs;
pub mod push;
pub mod reviews;
pub mod voice_calls;
pub mod webhooks;
pub mod websites;
