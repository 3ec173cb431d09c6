//! Tests webhooks, import and export.

mod export;
mod import;
mod webhooks;
