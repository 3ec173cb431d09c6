CREATE TABLE conversation_links (
    secret_hash bytea PRIMARY KEY,
    site text NOT NULL REFERENCES sites (id),
    conversation uuid NOT NULL,
    expires_at bigint NOT NULL
);

CREATE INDEX conversation_links_by_expiry ON conversation_links (expires_at);
