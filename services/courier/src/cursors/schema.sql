-- The subscribers of each site: search, mail, delayed rules and each webhook.
CREATE TABLE subscriptions (
    site text NOT NULL REFERENCES sites (id) ON DELETE CASCADE,
    name text NOT NULL,
    starts_at bigint NOT NULL,
    generation bigint NOT NULL DEFAULT 1,
    replay_from bigint NOT NULL,
    checked_at bigint NOT NULL,
    catch_up text,
    PRIMARY KEY (site, name)
) /*sqlite WITHOUT ROWID*/;

-- The cursors that are live, due or failed, or have changed since the last check.
CREATE TABLE subscribers (
    site text NOT NULL,
    subscriber text NOT NULL,
    conversation uuid NOT NULL,
    seq bigint NOT NULL DEFAULT 0,
    head bigint NOT NULL,
    generation bigint NOT NULL DEFAULT 0,
    revision bigint NOT NULL DEFAULT 0,
    due_at bigint,
    attempts bigint NOT NULL DEFAULT 0,
    failing_since bigint,
    last_error text,
    is_live boolean NOT NULL DEFAULT false,
    PRIMARY KEY (site, subscriber, conversation),
    FOREIGN KEY (site, subscriber) REFERENCES subscriptions (site, name) ON DELETE CASCADE
) /*sqlite WITHOUT ROWID*/ /*postgres WITH (vacuum_truncate = false)*/;

CREATE INDEX due_cursors ON subscribers (site, subscriber, due_at) WHERE due_at IS NOT NULL;
CREATE INDEX failed_cursors ON subscribers (site, subscriber, failing_since)
    WHERE failing_since IS NOT NULL;
CREATE INDEX live_cursors ON subscribers (site, subscriber, conversation) WHERE is_live;

-- All other cursors. If both tables have a cursor, the higher revision counts.
CREATE TABLE settled_cursors (
    site text NOT NULL,
    subscriber text NOT NULL,
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    head bigint NOT NULL,
    generation bigint NOT NULL,
    revision bigint NOT NULL,
    PRIMARY KEY (site, subscriber, conversation)
) /*sqlite WITHOUT ROWID*/;
