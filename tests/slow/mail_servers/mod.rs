//! Tests with Postfix and Dovecot that email arrives and leaves exactly once.

mod answers_by_email;
mod email_team;
mod keys_and_sites;
mod over_imap;
mod own_mailboxes;
mod portal;
mod to_staff;
mod to_visitors;
