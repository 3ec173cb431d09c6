//! The schema of the desk's tables.

use crate::sqlite::database_file::DatabaseFormat;

/// The name of the file in the data folder.
pub(in crate::sqlite) const DESK_FILE_NAME: &str = "desk.db";

/// With the usual page size, and a checkpoint after 1 MiB of log.
pub(super) const DESK_FORMAT: DatabaseFormat = DatabaseFormat {
    page_size_bytes: 4 * 1024,
    auto_checkpoint_pages: 256,
    migrations: &[CREATE_DESK_TABLES],
};

/// The newest format.
pub(in crate::sqlite) const NEWEST_DESK_FORMAT: u32 = DESK_FORMAT.migrations.len() as u32;

/// An account is linked to at most one identity of each provider. No entry of the audit log can be
/// changed, removed or replaced. Replacing needs a trigger of its own, because `INSERT OR REPLACE`
/// removes a row without running the trigger for removals. `overwrite_removed_data` explains the
/// column `padding`.
const CREATE_DESK_TABLES: &str = "
CREATE TABLE sites (
    id TEXT PRIMARY KEY,
    version INTEGER NOT NULL,
    key TEXT NOT NULL UNIQUE,
    settings TEXT NOT NULL
) WITHOUT ROWID;

CREATE TABLE config_versions (
    site TEXT NOT NULL REFERENCES sites (id),
    version INTEGER NOT NULL,
    size INTEGER NOT NULL,
    summary TEXT NOT NULL,
    document TEXT NOT NULL,
    PRIMARY KEY (site, version)
);

CREATE TABLE site_images (
    site TEXT NOT NULL REFERENCES sites (id),
    name TEXT NOT NULL,
    used_at INTEGER NOT NULL,
    content BLOB NOT NULL,
    PRIMARY KEY (site, name)
);

CREATE INDEX images_by_name ON site_images (name);

CREATE TABLE subscriptions (
    site TEXT NOT NULL REFERENCES sites (id) ON DELETE CASCADE,
    name TEXT NOT NULL,
    starts_at INTEGER NOT NULL,
    generation INTEGER NOT NULL DEFAULT 1,
    replay_from INTEGER NOT NULL,
    checked_at INTEGER NOT NULL,
    catch_up TEXT,
    PRIMARY KEY (site, name)
) WITHOUT ROWID;

CREATE TABLE subscribers (
    site TEXT NOT NULL,
    subscriber TEXT NOT NULL,
    conversation BLOB NOT NULL,
    seq INTEGER NOT NULL DEFAULT 0,
    head INTEGER NOT NULL,
    generation INTEGER NOT NULL DEFAULT 0,
    revision INTEGER NOT NULL DEFAULT 0,
    due_at INTEGER,
    attempts INTEGER NOT NULL DEFAULT 0,
    failing_since INTEGER,
    last_error TEXT,
    is_live INTEGER NOT NULL DEFAULT 0,
    erased_at INTEGER,
    PRIMARY KEY (site, subscriber, conversation),
    FOREIGN KEY (site, subscriber) REFERENCES subscriptions (site, name) ON DELETE CASCADE
) WITHOUT ROWID;

CREATE INDEX due_cursors ON subscribers (site, subscriber, due_at) WHERE due_at IS NOT NULL;
CREATE INDEX failed_cursors ON subscribers (site, subscriber, failing_since)
    WHERE failing_since IS NOT NULL;
CREATE INDEX live_cursors ON subscribers (site, conversation) WHERE is_live;
CREATE INDEX erased_cursors ON subscribers (site, erased_at) WHERE erased_at IS NOT NULL;

CREATE TABLE seen_origins (
    site TEXT NOT NULL REFERENCES sites (id),
    origin TEXT NOT NULL,
    seen_at INTEGER NOT NULL,
    PRIMARY KEY (site, origin)
) WITHOUT ROWID;

CREATE TABLE accounts (
    id BLOB PRIMARY KEY,
    site TEXT NOT NULL REFERENCES sites (id),
    email TEXT NOT NULL,
    role TEXT NOT NULL CHECK (role IN ('agent', 'supervisor')),
    profile TEXT NOT NULL,
    disabled INTEGER NOT NULL,
    password_hash TEXT NOT NULL,
    generation INTEGER NOT NULL DEFAULT 0,
    UNIQUE (site, email)
) WITHOUT ROWID;

CREATE TABLE identity_bindings (
    site TEXT NOT NULL,
    issuer TEXT NOT NULL,
    subject TEXT NOT NULL,
    account BLOB NOT NULL REFERENCES accounts (id),
    PRIMARY KEY (site, issuer, subject),
    UNIQUE (account, issuer)
) WITHOUT ROWID;

CREATE INDEX accounts_with_email ON accounts (email);

CREATE TABLE conversation_links (
    secret_hash BLOB PRIMARY KEY,
    site TEXT NOT NULL REFERENCES sites (id),
    conversation BLOB NOT NULL,
    expires_at INTEGER NOT NULL
) WITHOUT ROWID;

CREATE INDEX conversation_links_by_expiry ON conversation_links (expires_at);

CREATE TABLE password_links (
    account BLOB PRIMARY KEY REFERENCES accounts (id),
    site TEXT NOT NULL,
    token_hash BLOB NOT NULL UNIQUE,
    is_invitation INTEGER NOT NULL,
    generation INTEGER NOT NULL,
    expires_at INTEGER NOT NULL
) WITHOUT ROWID;

CREATE TABLE visitor_blocks (
    site TEXT NOT NULL REFERENCES sites (id),
    visitor BLOB NOT NULL,
    created_at INTEGER NOT NULL,
    ends_at INTEGER NOT NULL,
    padding BLOB NOT NULL DEFAULT (zeroblob(4096)),
    details TEXT NOT NULL,
    UNIQUE (site, visitor)
);

CREATE TABLE attachments (
    id BLOB NOT NULL UNIQUE,
    site TEXT NOT NULL REFERENCES sites (id),
    conversation BLOB NOT NULL,
    media_type TEXT NOT NULL,
    size INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    state TEXT NOT NULL CHECK (state IN ('pending', 'uploaded', 'sending', 'sent', 'discarded')),
    padding BLOB NOT NULL DEFAULT (zeroblob(4096)),
    name TEXT NOT NULL
);

CREATE INDEX attachments_of_conversation ON attachments (conversation);
CREATE INDEX unsent_attachments ON attachments (site, created_at, id) WHERE state <> 'sent';

CREATE TABLE mail_key (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    secret BLOB NOT NULL
);

CREATE TABLE sent_mails (
    site TEXT NOT NULL REFERENCES sites (id),
    message_id TEXT NOT NULL,
    class TEXT NOT NULL,
    address BLOB NOT NULL,
    conversation BLOB,
    at INTEGER NOT NULL,
    PRIMARY KEY (site, message_id)
);

CREATE INDEX sent_mails_by_time ON sent_mails (site, at, class);
CREATE INDEX sent_mails_to_address ON sent_mails (site, address, at);
CREATE INDEX sent_mails_of_conversation ON sent_mails (conversation);

CREATE TABLE mail_suppressions (
    site TEXT NOT NULL REFERENCES sites (id),
    address BLOB NOT NULL,
    PRIMARY KEY (site, address)
) WITHOUT ROWID;

CREATE TABLE incoming_mails (
    site TEXT NOT NULL REFERENCES sites (id),
    mail TEXT NOT NULL,
    conversation BLOB NOT NULL,
    is_appended INTEGER NOT NULL,
    received_at INTEGER NOT NULL,
    PRIMARY KEY (site, mail)
) WITHOUT ROWID;

CREATE INDEX incoming_mails_by_age ON incoming_mails (site, received_at);

CREATE TABLE mailbox_cursors (
    mailbox TEXT PRIMARY KEY,
    uid_validity INTEGER NOT NULL,
    last_uid INTEGER NOT NULL,
    renumbered_until_uid INTEGER NOT NULL,
    handled_until INTEGER NOT NULL
) WITHOUT ROWID;

CREATE TABLE postponed_mails (
    mailbox TEXT NOT NULL,
    uid INTEGER NOT NULL,
    site TEXT NOT NULL,
    handled_until INTEGER NOT NULL,
    PRIMARY KEY (mailbox, uid)
) WITHOUT ROWID;

CREATE TABLE rule_counts (
    site TEXT NOT NULL REFERENCES sites (id),
    day INTEGER NOT NULL,
    rule TEXT NOT NULL,
    variant TEXT NOT NULL,
    step TEXT NOT NULL CHECK (step IN ('shown', 'clicked', 'started', 'used')),
    count INTEGER NOT NULL,
    PRIMARY KEY (site, day, rule, variant, step)
) WITHOUT ROWID;

CREATE TABLE audit (
    id BLOB PRIMARY KEY,
    site TEXT NOT NULL REFERENCES sites (id),
    at INTEGER NOT NULL,
    actor BLOB NOT NULL,
    actor_name TEXT NOT NULL,
    actor_role TEXT NOT NULL CHECK (actor_role IN ('agent', 'supervisor')),
    action TEXT NOT NULL,
    subject TEXT NOT NULL,
    details TEXT NOT NULL,
    network_address TEXT NOT NULL
) WITHOUT ROWID;

CREATE INDEX audit_of_site ON audit (site, at, id);

CREATE TRIGGER audit_is_not_changed BEFORE UPDATE ON audit BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;

CREATE TRIGGER audit_is_not_removed BEFORE DELETE ON audit BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;

CREATE TRIGGER audit_is_not_replaced BEFORE INSERT ON audit
    WHEN EXISTS (SELECT 1 FROM audit WHERE id = NEW.id) BEGIN
    SELECT RAISE(ABORT, 'audit log entries cannot be changed or removed');
END;
";
