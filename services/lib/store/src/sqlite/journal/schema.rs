//! The schema of the journal's tables.

use crate::migrations::Schema;
use crate::sqlite::database_file::DatabaseFormat;

/// The name of the file in the data folder.
pub const JOURNAL_FILE_NAME: &str = "journal.db";

/// The module `checkpoint` makes the checkpoints, not the connection that writes.
pub const JOURNAL_FORMAT: DatabaseFormat = DatabaseFormat {
    auto_checkpoint_pages: 0,
    schemas: &[Schema::untranslated("journal", CREATE_JOURNAL_TABLES)],
};

pub const JOURNAL_SCHEMAS: &[Schema] = JOURNAL_FORMAT.schemas;

/// Many records are packed into one row. A group is one row of a `recent` table, so that it changes
/// only a few pages, however many conversations it contains. `compaction` later moves its records
/// into `segments`, where each row belongs to one conversation.
///
/// `overwrite_removed_data` explains the columns `padding`, and why rows of `segments` must not
/// move. An abandoned row of `segments` has no conversation.
const CREATE_JOURNAL_TABLES: &str = "
CREATE TABLE shards (
    shard INTEGER PRIMARY KEY,
    epoch INTEGER NOT NULL
);

CREATE TABLE recent_0 (
    id INTEGER PRIMARY KEY,
    records BLOB NOT NULL
);

CREATE TABLE recent_1 (
    id INTEGER PRIMARY KEY,
    records BLOB NOT NULL
);

CREATE TABLE segments (
    id INTEGER PRIMARY KEY,
    conversation BLOB,
    first INTEGER NOT NULL,
    last INTEGER NOT NULL,
    fingerprints BLOB NOT NULL,
    records BLOB NOT NULL
);

CREATE UNIQUE INDEX segments_of_conversation ON segments (conversation, first, last);

CREATE TABLE conversations (
    id BLOB NOT NULL UNIQUE,
    site TEXT NOT NULL,
    visitor BLOB NOT NULL,
    phase INTEGER NOT NULL,
    agent BLOB,
    last_agent BLOB,
    updated_at INTEGER NOT NULL,
    timer_at INTEGER NOT NULL DEFAULT 0,
    padding BLOB NOT NULL DEFAULT (zeroblob(4096)),
    summary BLOB NOT NULL
);

CREATE INDEX conversations_of_site ON conversations (site, updated_at, id);
CREATE INDEX conversations_of_visitor ON conversations (site, visitor, updated_at, id);
CREATE INDEX conversations_of_agent ON conversations (site, agent, updated_at, id)
    WHERE agent IS NOT NULL;
CREATE INDEX conversations_resolved_by ON conversations (site, last_agent, updated_at, id)
    WHERE phase = 3;
CREATE INDEX conversations_retained ON conversations (site, timer_at, id) WHERE phase = 3;
CREATE INDEX conversations_open ON conversations (updated_at, id) WHERE phase < 3;
CREATE INDEX conversations_timers ON conversations (timer_at, id) WHERE phase = 4;

CREATE TABLE snapshots (
    conversation BLOB NOT NULL UNIQUE,
    seq INTEGER NOT NULL,
    padding BLOB NOT NULL DEFAULT (zeroblob(4096)),
    payload BLOB NOT NULL
);

CREATE TABLE read_cursors (
    conversation BLOB PRIMARY KEY,
    visitor INTEGER NOT NULL,
    agent INTEGER NOT NULL
) WITHOUT ROWID;

CREATE TABLE pending_erasures (
    conversation BLOB PRIMARY KEY,
    site TEXT NOT NULL,
    reason TEXT NOT NULL,
    erased_up_to INTEGER NOT NULL
) WITHOUT ROWID;

CREATE TABLE commit_log (
    number INTEGER PRIMARY KEY,
    token INTEGER NOT NULL,
    written_at INTEGER NOT NULL,
    entries BLOB NOT NULL
);
";
