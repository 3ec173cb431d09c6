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

-- The cursor of each subscriber in each conversation.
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
    erased_at bigint,
    PRIMARY KEY (site, subscriber, conversation),
    FOREIGN KEY (site, subscriber) REFERENCES subscriptions (site, name) ON DELETE CASCADE
) /*sqlite WITHOUT ROWID*/;

CREATE INDEX due_cursors ON subscribers (site, subscriber, due_at) WHERE due_at IS NOT NULL;
CREATE INDEX failed_cursors ON subscribers (site, subscriber, failing_since)
    WHERE failing_since IS NOT NULL;
CREATE INDEX live_cursors ON subscribers (site, subscriber, conversation) WHERE is_live;
CREATE INDEX erased_cursors ON subscribers (site, erased_at) WHERE erased_at IS NOT NULL;
