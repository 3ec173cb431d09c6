-- The latest Web Push of each occasion in a conversation, so that repeated events do not send it
-- again.
CREATE TABLE sent_pushes (
    site text NOT NULL REFERENCES sites (id),
    conversation uuid NOT NULL,
    occasion text NOT NULL,
    seq bigint NOT NULL,
    event_at bigint NOT NULL,
    sent_at bigint NOT NULL,
    PRIMARY KEY (site, conversation, occasion)
);
