//! Tests email with Postfix and Dovecot: a claimed address gives no access to its owner's data, and
//! an undelivered reply shows in Health. `tests/slow/mail_servers` has the longer journeys.

mod formatted;
mod impostors;
mod limited_agents;
mod notifications;
mod readers;
mod shared_addresses;
mod undelivered;
