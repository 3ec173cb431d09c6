-- Messages whose removal is not finished. `removal` has only ids.
CREATE TABLE pending_removals (
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    removal text NOT NULL,
    PRIMARY KEY (conversation, seq)
);

-- The entries of the erasure log that this database knows. `erasure` is a LoggedErasure as JSON.
-- A row outlives its site, as its entry does.
CREATE TABLE logged_erasures (
    id uuid PRIMARY KEY,
    is_done boolean NOT NULL,
    erasure text NOT NULL
);
