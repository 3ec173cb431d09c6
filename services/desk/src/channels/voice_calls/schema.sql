-- Calls, from their offer until a few minutes after their end.
CREATE TABLE calls (
    agent_hash bytea PRIMARY KEY,
    customer_hash bytea NOT NULL UNIQUE,
    site text NOT NULL REFERENCES sites (id),
    -- NULL after the end, so that the next call can begin.
    open_in uuid UNIQUE,
    due_at bigint NOT NULL,
    version bigint NOT NULL,
    -- Encrypted, because it has the links' secrets and, for seconds, network addresses.
    state bytea NOT NULL
);
