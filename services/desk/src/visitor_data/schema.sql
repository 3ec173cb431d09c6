-- Messages whose removal is not finished. `removal` has only ids.
CREATE TABLE pending_removals (
    conversation uuid NOT NULL,
    seq bigint NOT NULL,
    removal text NOT NULL,
    PRIMARY KEY (conversation, seq)
);
