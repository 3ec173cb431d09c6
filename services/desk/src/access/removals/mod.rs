//! Keeps removed access removed, by writing it to the erasure log outside the database.
//!
//! A restore or a failover puts an older database in place, in which a leaver's account is still
//! enabled and a revoked key still works. No handler reports such removals, because the next handler
//! would forget to. Instead, each feature that gives access has an `AccessKind`, which describes
//! that access as named facts, such as "key 3 exists" or "this account is a supervisor". After each
//! change, the desk compares the site's facts with those of the last comparison, and logs the
//! difference (`recording`). It does so as a reader of the change feed, so the call that has made
//! the change is answered only afterwards, unless the log is slow.
//!
//! Each entry is also a row of `logged_erasures`. An entry without its row means that the database
//! is older than the log, so each kind removes that access again (`replay`). A desk does this
//! before it serves anybody, and as soon as a new primary answers (`schedule`). A replay brings back
//! no account, key or connection that the backup lacks, because a restore must also be able to undo
//! what an intruder has added.
//!
//! The row and the new digests are stored in one transaction, and the entry follows. After a crash
//! between any two steps, the next comparison finds the difference or the missing entry again.
//!
//! A test fails for a table or a setting of which nobody has said whether it gives access.

mod facts;
mod kind;
mod recording;
mod replay;
mod schedule;

pub(crate) use facts::{AccessFacts, LoggedFact, LoggedFacts, digest_of};
pub(crate) use kind::{AccessKind, change_site_again};
pub(crate) use recording::{RemovalLog, log_error};

use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_store::schema;

pub(crate) const FEATURE: Feature<RemovalLog> = Feature {
    tables: FeatureTables { schema: Some(schema!("removals")), personal_data: &[] },
    handlers: &[],
    jobs: &[recording::recording_job],
};
