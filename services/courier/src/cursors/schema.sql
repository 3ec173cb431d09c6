-- The subscribers of each site: lists, search, email, each webhook and so on.
CREATE TABLE subscriptions (
    site text NOT NULL REFERENCES sites (id) ON DELETE CASCADE,
    name text NOT NULL,
    starts_at bigint NOT NULL,
    -- Counts the replays. The next two columns are set while one is unfinished.
    replays bigint NOT NULL DEFAULT 0,
    replay_from bigint,
    replay_progress text,
    PRIMARY KEY (site, name)
) /*sqlite WITHOUT ROWID*/;

-- The conversations in which a subscriber has unfinished work, a timer or a failure. In all others
-- it has handled the events up to the position of their shard.
CREATE TABLE cursors (
    site text NOT NULL,
    subscriber text NOT NULL,
    conversation uuid NOT NULL,
    shard bigint NOT NULL,
    seq bigint NOT NULL,
    head bigint NOT NULL,
    replay_from bigint,
    revision bigint NOT NULL,
    due_at bigint,
    attempts bigint NOT NULL DEFAULT 0,
    failing_since bigint,
    last_error text,
    PRIMARY KEY (site, subscriber, conversation),
    FOREIGN KEY (site, subscriber) REFERENCES subscriptions (site, name) ON DELETE CASCADE
) /*sqlite WITHOUT ROWID*/ /*postgres WITH (vacuum_truncate = false)*/;

-- With a plain column, PostgreSQL would also use this index to find the first cursor of one
-- subscriber, and pass over the backlogs of all others.
CREATE INDEX cursors_by_time ON cursors ((due_at + 0)) WHERE due_at IS NOT NULL;
CREATE INDEX due_cursors ON cursors (site, subscriber, due_at) WHERE due_at IS NOT NULL;
CREATE INDEX failed_cursors ON cursors (site, subscriber, failing_since)
    WHERE failing_since IS NOT NULL;

-- How far the couriers have followed the journal's commit log. positions.rs explains the columns.
CREATE TABLE stream_positions (
    generation bigint PRIMARY KEY,
    shards text NOT NULL,
    is_closed boolean NOT NULL DEFAULT false,
    database_run bigint NOT NULL,
    log_position text,
    read_at bigint NOT NULL DEFAULT 0
);
