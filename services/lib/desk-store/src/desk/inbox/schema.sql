-- The highest `changed_at` of each site. A writer locks this row first, so changes become visible in
-- the order of their times.
CREATE TABLE inbox_clocks (
    site text PRIMARY KEY REFERENCES sites (id),
    changed_at bigint NOT NULL,
    -- The value before the courier's last write. `RETURNING` could not return it otherwise.
    previous_changed_at bigint NOT NULL DEFAULT 0
);

-- One `InboxRow` for each conversation. `terms` is JSON. `changed_at` is in microseconds, and unique
-- in its site. The row of an erased conversation stays until the conversation is deleted.
-- On PostgreSQL, the busy rows have a small partition, which autovacuum cleans often and quickly.
CREATE TABLE inbox (
    site text NOT NULL,
    conversation uuid NOT NULL,
    head bigint NOT NULL,
    visitor uuid NOT NULL,
    phase text NOT NULL,
    is_unresolved boolean NOT NULL,
    queue text NOT NULL,
    assignee uuid,
    flags bigint NOT NULL,
    terms text NOT NULL,
    started_at bigint NOT NULL,
    active_at bigint NOT NULL,
    unanswered_since bigint,
    waiting_since bigint,
    due_at bigint,
    wakes_at bigint,
    alert text,
    -- The `changed_at` of the write that has set `alert`.
    alerted_at bigint,
    overdue_targets bigint NOT NULL,
    changed_at bigint NOT NULL,
    PRIMARY KEY (conversation /*postgres , is_unresolved*/)
) /*postgres PARTITION BY LIST (is_unresolved)*/;

/*postgres
CREATE TABLE unresolved_inbox PARTITION OF inbox FOR VALUES IN (true) WITH (vacuum_truncate = false);
CREATE TABLE resolved_inbox PARTITION OF inbox FOR VALUES IN (false);
*/

CREATE INDEX inbox_erased ON inbox (site, changed_at) WHERE phase = 'erased';
CREATE INDEX inbox_changes ON inbox (site, changed_at);
CREATE INDEX inbox_alerts ON inbox (site, alerted_at, queue, assignee, alert, conversation)
    WHERE alert IS NOT NULL;
CREATE INDEX inbox_of_visitor ON inbox (visitor, site);
-- Has every column that a list needs, because the rows are scattered over the table.
CREATE INDEX inbox_unresolved ON inbox (site, conversation, flags, started_at, terms, active_at,
    waiting_since, due_at, wakes_at, is_unresolved) WHERE is_unresolved;

-- A resolved conversation once for each of its terms. A list reads the rows of its rarest term, and
-- checks its other conditions without a join.
CREATE TABLE resolved_by_term (
    site text NOT NULL,
    term bigint NOT NULL,
    started_at bigint NOT NULL,
    conversation uuid NOT NULL,
    flags bigint NOT NULL,
    terms text NOT NULL,
    PRIMARY KEY (site, term, started_at, conversation) /*postgres INCLUDE (flags, terms)*/
) /*sqlite WITHOUT ROWID*/;
