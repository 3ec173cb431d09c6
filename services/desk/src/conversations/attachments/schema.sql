-- The padding lets SQLite erase a name without a trace: see DeskDatabase::erase_rows.
CREATE TABLE attachments (
    id uuid PRIMARY KEY,
    site text NOT NULL REFERENCES sites (id),
    conversation uuid NOT NULL,
    media_type text NOT NULL,
    size bigint NOT NULL,
    created_at bigint NOT NULL,
    state text NOT NULL CHECK (state IN ('pending', 'uploaded', 'sending', 'sent', 'discarded')),
    is_from_staff boolean NOT NULL,
    /*sqlite padding blob NOT NULL DEFAULT (zeroblob(4096)),*/
    name text NOT NULL
);

CREATE INDEX attachments_of_conversation ON attachments (conversation);
CREATE INDEX unsent_attachments ON attachments (site, created_at, id) WHERE state <> 'sent';

-- ANALYZE would copy names into the planner's statistics, where they outlast an erasure.
/*postgres ALTER TABLE attachments ALTER COLUMN name SET STATISTICS 0;*/
