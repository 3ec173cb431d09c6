-- Fingerprints, never keys: of the key that encrypted the secrets, and of the key with which a server
-- last started.
CREATE TABLE encryption_keys (
    id bigint PRIMARY KEY CHECK (id = 1),
    expected bytea NOT NULL,
    in_use bytea NOT NULL
);
