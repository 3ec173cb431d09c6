//! The team: who is at work, and what they are told.

pub mod expiry;
pub mod health;
pub mod notifications;
pub mod push;
pub mod push_plan;
pub mod team_roster;
pub mod work_alerts;
