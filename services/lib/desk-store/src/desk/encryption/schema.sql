-- One row for each key of the operator. `id` is a fingerprint, never the key. The data keys encrypt
-- the secrets. Their own key seals them at first, and the active key after a rotation.
CREATE TABLE encryption_keys (
    id text PRIMARY KEY,
    state text NOT NULL,
    added_at bigint NOT NULL,
    sealed_data_keys bytea NOT NULL
);

CREATE UNIQUE INDEX one_active_encryption_key ON encryption_keys (state) WHERE state = 'active';

-- The keys that each process has. A rotation waits for all. Spaces separate the ids.
CREATE TABLE encryption_key_holders (
    process text PRIMARY KEY,
    seen_at bigint NOT NULL,
    key_in_use text NOT NULL,
    usable_keys text NOT NULL
);
